package io.moorage.cli.files;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.graph.Traverser;
import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tree.FileModes;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A local directory as a side of a sync. A listing holds one part of a directory for each level in memory. */
@NullMarked
public final class LocalSide implements SyncSide {
    private static final String ATTRIBUTES = "unix:mode,size,ino,lastModifiedTime,ctime";
    private static final int TYPE_BITS = 0170000;

    /** A large directory is read in sorted parts. A put compares no listings, so it need not merge them. */
    private static final int NAMES_PER_PART = 10_000;

    private static final int NAMES_PER_MERGED_PART = 100_000;

    /** Further paths that vanish during a listing are failures, which keep all copies too. */
    private static final int MAX_MISSED = 100_000;

    private static final Comparator<TreeItem> BY_PATH = Comparator.comparing(TreeItem::path, StoreLimits.KEY_ORDER);

    private final TransferRun run;
    private final Path argument;
    private final Path top;
    private final boolean followsLinks;
    private final LocalOwners owners;
    private final Excludes excludes;
    private final boolean isOfPut;
    private final boolean skipsExisting;
    private final DataDirectories dataDirectories;
    private final MountPoints mountPoints;
    private final FullNames.LocalTop names;
    /** The paths that have vanished during the listing. They may have got names that the listing has passed. */
    private final Set<String> missed = new HashSet<>();

    private boolean isSource;

    /** The directory need not exist. It is followed if it is a link itself. */
    public LocalSide(TransferRun run, Path directory, boolean followsLinks) throws IOException {
        this(run, directory, followsLinks, run.choices().excludes(), false, false);
    }

    /** For {@code put}, a link without a target is left out, and an invalid name is a usage error. */
    static LocalSide ofPut(TransferRun run, UploadSources.Placed placed, boolean followsLinks) throws IOException {
        return new LocalSide(run, placed.source(), followsLinks, placed.excludes(), true, false);
    }

    static LocalSide ofGet(TransferRun run, Path directory, boolean skipsExisting) throws IOException {
        return new LocalSide(run, directory, false, run.choices().excludes(), false, skipsExisting);
    }

    private LocalSide(
            TransferRun run,
            Path directory,
            boolean followsLinks,
            Excludes excludes,
            boolean isOfPut,
            boolean skipsExisting)
            throws IOException {
        this.excludes = excludes;
        this.isOfPut = isOfPut;
        this.skipsExisting = skipsExisting;
        this.run = run;
        this.argument = directory;
        this.top = Files.exists(directory) ? directory.toRealPath() : directory;
        this.dataDirectories = new DataDirectories(run, top);
        this.mountPoints = new MountPoints(top, Path.of("/etc/fstab"));
        this.names = FullNames.LocalTop.of(directory, Path.of(""));
        this.followsLinks = followsLinks;
        this.owners = new LocalOwners(run.transfers(), run.choices().carriesOwners());
    }

    /** Returns the directory as the user named it. */
    Path argument() {
        return argument;
    }

    Path resolve(String path) {
        return top.resolve(path);
    }

    /** Resolves the links of a path whose last parts may not exist. */
    public static Path realPath(Path path) throws IOException {
        Path absolute = path.toAbsolutePath();
        return Files.exists(absolute)
                ? absolute.toRealPath()
                : realPath(Objects.requireNonNull(absolute.getParent()))
                        .resolve(absolute.getFileName())
                        .normalize();
    }

    @Override
    public boolean admitAsSource(boolean hasOthers) throws IOException {
        isSource = true;
        if (dataDirectories.isOne("")) {
            if (hasOthers) {
                run.transfers().addLeftOut(show(""), "is Moorage's own directory");
                return false;
            }
            throw Failure.usage(show("") + " is Moorage's own directory; " + (isOfPut ? "exclude it, or " : "")
                    + "choose another source");
        }
        dataDirectories
                .findAbove()
                .ifPresent(data -> run.warn(show("") + " is in Moorage's own directory " + data
                        + ", so its copy may hold keys, and is no usable backup"));
        return true;
    }

    @Override
    public void admitAsTarget(boolean isCompared) throws IOException {
        dataDirectories.findAbove().ifPresent(data -> {
            throw Failure.usage(top + " is in Moorage's own directory " + data + "; choose another target");
        });
    }

    @Override
    public boolean isInDataDirectory(String path, Use use) {
        return dataDirectories.contain(path, use);
    }

    @Override
    public Mount mountAt(String path, @Nullable TreeItem copy) {
        if (mountPoints.contains(path)) {
            return Mount.PRESENT;
        }
        return (copy != null && copy.isCopyOfMountPoint()) || mountPoints.isConfigured(path)
                ? Mount.FORMER
                : Mount.NONE;
    }

    @Override
    public boolean wasMissed(String path) {
        // The type of a name that vanished before it was examined is unknown, so it may have been a directory.
        for (int slash = path.indexOf('/'); slash >= 0 && !missed.isEmpty(); slash = path.indexOf('/', slash + 1)) {
            if (missed.contains(path.substring(0, slash)) || missed.contains(path.substring(0, slash + 1))) {
                return true;
            }
        }
        return missed.contains(path);
    }

    @Override
    public boolean probablyHas(TreeItem item) {
        return skipsExisting && new File(show(item.path())).exists();
    }

    @Override
    public boolean isUpdatedInPlace() {
        return true;
    }

    @Override
    public String whyLeftOut(boolean isLink) {
        if (!isLink) {
            return "is neither a file nor a directory";
        }
        return isOfPut ? "is a symbolic link (--follow-links)" : VolumeSide.UNSTORED_LINK;
    }

    @Override
    public void fill(SyncSide source, SyncPlan plan) throws IOException {
        TreeDownload download = new TreeDownload(run, (VolumeSide) source, this, skipsExisting);
        if (run.choices().isDryRun()) {
            plan.steps.forEach(download::print);
            return;
        }
        download.write(plan.changesMuch(), writer -> plan.steps.forEach(writer));
    }

    @Override
    public void write(SyncSide source, boolean listsContents, Pass pass) throws IOException {
        new TreeDownload(run, (VolumeSide) source, this, skipsExisting).write(listsContents, pass);
    }

    @Override
    public void sendTo(VolumeSide target, boolean listsContents, Pass pass) throws IOException {
        TreeUpload tree = new TreeUpload(run, target.upload(), this, target.resolve(""));
        pass.feed(step -> {
            if (step.lack() != Lack.NOTHING) {
                tree.add(step.item());
            }
        });
        tree.flush();
    }

    @Override
    public void finishSync(SyncSide source, SyncPlan plan) throws IOException {
        if (run.transfers().deleted() > 0) {
            write(source, false, plan.only(path -> false));
        } else if (!Files.isDirectory(top)) {
            Files.createDirectories(top);
        }
    }

    @Override
    public boolean isFullName(Excludes.IdlePattern pattern, boolean isOnlyArgument) throws IOException {
        return FullNames.isLocal(pattern, argument, Path.of(""), isOnlyArgument);
    }

    @Override
    public void noteFullName(Excludes patterns, String path, boolean isOwn) {
        // A local name may be meant to protect a file from being replaced, or its copy from being deleted.
        patterns.noteFullName(names, path);
    }

    /** Throws if a file of the plan has become a symbolic link, or now lies below one. */
    void checkNotRedirected(TreeItem item) throws IOException {
        if (!followsLinks) {
            checkNotRedirected(resolve(item.path()), item);
        }
    }

    static void checkNotRedirected(Path file, TreeItem planned) throws IOException {
        // Resolving a path is slow, so an unchanged file skips it. The inode number alone proves nothing, because ext4
        // reuses it.
        TreeItem now = describe(file, planned.path(), false);
        boolean isUnchanged = now.type() == planned.type()
                && now.id() == planned.id()
                && Objects.equals(now.changedAt(), planned.changedAt());
        // On macOS, the bytes of two paths may differ only in their Unicode normalization, which their texts hide.
        if (!isUnchanged && !file.toRealPath().toString().equals(file.toString())) {
            throw new IOException(file + " was replaced by a symbolic link meanwhile; run the command again");
        }
    }

    LocalOwners owners() {
        return owners;
    }

    @Override
    public String show(String path) {
        return top + "/" + path;
    }

    @Override
    public boolean isFileSystem() {
        return true;
    }

    /** Records each part that cannot be read as a failure. */
    @Override
    public Iterator<TreeItem> list() throws IOException {
        return Files.notExists(top)
                ? Collections.emptyIterator()
                : Traverser.<TreeItem>forTree(this::children)
                        .depthFirstPreOrder(describeListed(""))
                        .iterator();
    }

    private Iterable<TreeItem> children(TreeItem parent) {
        if (parent.hasContent() || excludes.covers(parent.path()) || dataDirectories.isOne(parent.path())) {
            return List.of();
        }
        return () -> isOfPut
                ? Iterators.concat(new DirectoryParts(parent.path()))
                : Spool.merge(run.spools(), TreeItem.class, new DirectoryParts(parent.path()), BY_PATH);
    }

    /** Reads a directory in sorted parts. The directory is closed before its last part is returned. */
    private final class DirectoryParts extends AbstractIterator<Iterator<TreeItem>> {
        private final String path;
        private @Nullable DirectoryStream<Path> stream;
        private Iterator<Path> files = Collections.emptyIterator();
        private boolean hasMore;

        DirectoryParts(String path) {
            this.path = path;
            run.transfers().run(show(path), this::open);
        }

        @SuppressWarnings("StreamResourceLeak") // computeNext closes the stream.
        private void open() throws IOException {
            try {
                checkNoLoop(resolve(path));
                stream = Files.newDirectoryStream(resolve(path));
            } catch (IOException e) {
                if (noteIfMissed(path, e)) {
                    return;
                }
                throw e;
            }
            files = stream.iterator();
            hasMore = true;
        }

        @Override
        protected @Nullable Iterator<TreeItem> computeNext() {
            if (!hasMore) {
                return endOfData();
            }
            hasMore = false;
            List<TreeItem> items = new ArrayList<>();
            run.transfers().run(show(path), () -> {
                while (files.hasNext() && items.size() < (isOfPut ? NAMES_PER_PART : NAMES_PER_MERGED_PART)) {
                    addChild(items, path + files.next().getFileName());
                }
                hasMore = files.hasNext();
            });
            if (!hasMore) {
                run.transfers().run(show(path), Objects.requireNonNull(stream)::close);
            }
            items.sort(BY_PATH);
            return items.iterator();
        }
    }

    private void addChild(List<TreeItem> items, String path) {
        try {
            items.add(describeListed(path));
        } catch (IOException e) {
            if (noteIfMissed(path, e)) {
                return;
            }
            if (excludes.covers(path)) {
                items.add(new TreeItem(path, ItemType.OTHER, 0, null, -1, 0, null, null));
            } else if (isOfPut && path.contains("\ufffd")) {
                run.transfers()
                        .addFailure(
                                show(path), Failure.usage("the name is not valid UTF-8; rename the file to store it"));
            } else if (isOfPut && followsLinks && Files.isSymbolicLink(resolve(path))) {
                run.transfers().addLeftOut(show(path), "is a symbolic link whose target does not exist");
            } else {
                // The replacement character stands for bytes that Java could not decode.
                String reason =
                        path.contains("\ufffd") ? "the name is not valid UTF-8; rename the file" : Reasons.of(e);
                run.transfers().addFailure(show(path), Failure.of(ExitCode.FAILED, reason, e));
            }
        }
    }

    /** Returns whether a failure of the listing only means that a path has vanished. */
    private boolean noteIfMissed(String path, IOException failure) {
        if (!hasVanished(path, failure) || missed.size() >= MAX_MISSED) {
            return false;
        }
        if (isSource && !excludes.covers(path)) {
            run.transfers().addVanished(show(path));
            if (!isOfPut) {
                missed.add(path);
            }
        }
        return true;
    }

    @Override
    public Transfers.Task unlessVanished(TreeItem item, Transfers.Task task) {
        return () -> {
            try {
                task.run();
            } catch (IOException e) {
                if (!hasVanished(item.path(), e) && !isNowDirectory(item)) {
                    throw e;
                }
                run.transfers().addVanished(show(item.path()));
                run.progress().expect(-item.size());
            }
        };
    }

    private boolean isNowDirectory(TreeItem item) {
        return item.hasContent() && Files.isDirectory(resolve(item.path()), LinkOption.NOFOLLOW_LINKS);
    }

    /**
     * Whether a failure means that a program has removed a listed path. A name that Java cannot decode, a link without a target, and the
     * files of a disk that was unmounted meanwhile cannot be found either, but they must keep --delete from deleting.
     */
    private boolean hasVanished(String path, IOException failure) {
        if (path.contains("\ufffd") || !mountPoints.areInPlaceAbove(path)) {
            return false;
        }
        Path file = resolve(path);
        for (Path each = file; each != null && !each.equals(top); each = each.getParent()) {
            if (followsLinks && Files.isSymbolicLink(each) && !Files.exists(each)) {
                return false;
            }
            boolean wasDirectory = !each.equals(file) || path.endsWith("/");
            if (wasDirectory && Files.isRegularFile(each, LinkOption.NOFOLLOW_LINKS)) {
                return true;
            }
        }
        // The name may exist again by now, because some editors remove a file before they write it anew.
        return failure instanceof NoSuchFileException;
    }

    private void checkNoLoop(Path directory) throws IOException {
        for (Path above = directory.getParent();
                followsLinks && above != null && above.startsWith(top);
                above = above.getParent()) {
            if (Files.isSameFile(above, directory)) {
                throw new IOException("a symbolic link leads back to " + above + "; leave it out with --exclude");
            }
        }
    }

    private TreeItem describeListed(String path) throws IOException {
        TreeItem item = describe(path);
        if (!item.hasContent()) {
            mountPoints.note(item.path());
        }
        return item;
    }

    private TreeItem describe(String path) throws IOException {
        return describe(resolve(path), path, followsLinks);
    }

    private static TreeItem describe(Path file, String path, boolean followsLinks) throws IOException {
        Map<String, Object> stat = followsLinks
                ? Files.readAttributes(file, ATTRIBUTES)
                : Files.readAttributes(file, ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
        Function<String, Object> field = name -> Objects.requireNonNull(stat.get(name));
        int mode = (int) field.apply("mode");
        ItemType type = switch (mode & TYPE_BITS) {
            case FileModes.REGULAR -> ItemType.FILE;
            case FileModes.DIRECTORY -> ItemType.DIRECTORY;
            case FileModes.LINK -> ItemType.LINK;
            default -> ItemType.OTHER;
        };
        boolean isDirectory = type == ItemType.DIRECTORY;
        return new TreeItem(
                isDirectory && !path.isEmpty() ? path + "/" : path,
                type,
                isDirectory ? 0 : (long) field.apply("size"),
                ((FileTime) field.apply("lastModifiedTime")).toInstant(),
                mode & (isDirectory ? 07777 : 0777),
                (long) field.apply("ino"),
                ((FileTime) field.apply("ctime")).toInstant(),
                null);
    }

    @Override
    public int modeOfCopy(TreeItem item) {
        return LocalOwners.modeWithoutAcl(resolve(item.path()), item.mode());
    }

    @Override
    public byte[] sha256(TreeItem item) throws IOException {
        Path file = resolve(item.path());
        return item.type() == ItemType.LINK
                ? Hashes.newSha256().digest(LocalFile.linkTarget(file))
                : LocalFile.sha256(file);
    }

    @Override
    public void checkReadable(TreeItem item) throws IOException {
        sha256(item);
    }

    /** Refuses a directory on another device than the top. Files are not compared, because overlayfs gives them other devices. */
    @Override
    public void checkDeletableIn(String directory) throws IOException {
        if (mountPoints.contains(directory)
                && !Objects.equals(
                        Files.getAttribute(top, "unix:dev"), Files.getAttribute(resolve(directory), "unix:dev"))) {
            throw Failure.usage("--delete would reach into another file system at " + show(directory)
                    + ", so nothing was changed; exclude that directory, and sync it separately");
        }
    }

    @Override
    public Optional<Ownership> ownership(TreeItem item) throws IOException {
        return owners.read(resolve(item.path()), item.type() == ItemType.LINK);
    }

    @Override
    public synchronized boolean delete(TreeItem item) throws IOException {
        try {
            // A file system that ignores case may have put a fetched file under this name.
            TreeItem now = describe(item.path());
            if (item.hasContent()
                    ? now.id() != item.id() || now.size() != item.size() || !Objects.equals(now.mtime(), item.mtime())
                    : now.hasContent()) {
                return false;
            }
            deleteUnlocking(resolve(item.path()));
            return true;
        } catch (NoSuchFileException e) {
            return true;
        } catch (DirectoryNotEmptyException e) {
            return false;
        }
    }

    /** An earlier sync may have copied a mode that forbids changes in the directory. */
    private static void deleteUnlocking(Path file) throws IOException {
        try {
            Files.delete(file);
        } catch (AccessDeniedException e) {
            Path directory = Objects.requireNonNull(file.getParent());
            Map<String, String> before = LocalFile.of(directory).metadata();
            LocalFile.unlock(directory, before);
            try {
                Files.delete(file);
            } finally {
                LocalFile.restore(directory, before, true);
            }
        }
    }
}
