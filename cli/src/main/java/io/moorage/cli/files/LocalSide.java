package io.moorage.cli.files;

import com.google.common.graph.Traverser;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.protocol.FileModes;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.StoreLimits;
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
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** A local directory as a side of a sync. A listing holds the names of one directory for each level in memory. */
@NullMarked
public final class LocalSide implements SyncSide {
    private static final String ATTRIBUTES = "unix:mode,size,ino,lastModifiedTime,ctime";
    private static final int TYPE_BITS = 0170000;

    private final TransferRun run;
    private final Path top;
    private final boolean followsLinks;
    private final LocalOwners owners;

    /** The directory need not exist. It is followed if it is a link itself. */
    public LocalSide(TransferRun run, Path directory, boolean followsLinks) throws IOException {
        this.run = run;
        this.top = Files.exists(directory) ? directory.toRealPath() : directory;
        this.followsLinks = followsLinks;
        this.owners = new LocalOwners(run.transfers(), run.choices().carriesOwners());
    }

    Path resolve(String path) {
        return top.resolve(path);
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
                        .depthFirstPreOrder(describe(""))
                        .iterator();
    }

    private List<TreeItem> children(TreeItem parent) {
        if (parent.hasContent() || run.choices().excludes().covers(parent.path())) {
            return List.of();
        }
        List<TreeItem> items = new ArrayList<>();
        run.transfers().run(show(parent.path()), () -> {
            Path directory = resolve(parent.path());
            checkNoLoop(directory);
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
                files.forEach(file -> addChild(items, parent.path() + file.getFileName()));
            }
        });
        items.sort(Comparator.comparing(TreeItem::path, StoreLimits.KEY_ORDER));
        return items;
    }

    private void addChild(List<TreeItem> items, String path) {
        try {
            items.add(describe(path));
        } catch (IOException e) {
            if (run.choices().excludes().covers(path)) {
                items.add(new TreeItem(path, ItemType.OTHER, 0, null, -1, 0, null, null));
            } else {
                // The replacement character stands for bytes that Java could not decode.
                String reason =
                        path.contains("\ufffd") ? "the name is not valid UTF-8; rename the file" : Reasons.of(e);
                run.transfers().addFailure(show(path), Failure.of(ExitCode.FAILED, reason, e));
            }
        }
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

    private TreeItem describe(String path) throws IOException {
        Map<String, Object> stat = followsLinks
                ? Files.readAttributes(resolve(path), ATTRIBUTES)
                : Files.readAttributes(resolve(path), ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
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
    void checkNotMounted(String directory) throws IOException {
        if (!Objects.equals(Files.getAttribute(top, "unix:dev"), Files.getAttribute(resolve(directory), "unix:dev"))) {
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
