package io.moorage.cli.files;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import io.moorage.cli.files.ItemComparison.Lack;
import io.moorage.cli.files.SyncPlan.SyncStep;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.tree.PosixMetadata;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A directory of a volume as a side of a sync. */
@NullMarked
public final class VolumeSide implements SyncSide {
    static final String UNSTORED_LINK = "is a symbolic link, which only a mountable volume stores,";

    private static final int PAGE = 1000;

    private final TransferRun run;
    private final MoorageApi api;
    private final RemotePath top;
    private final FilesClient files;
    private final FileUpload upload;
    private final boolean replaces;
    private final LostFiles lost;

    /** Lists with strong consistency, because a stale listing would hide a change, or cause a deletion. */
    public VolumeSide(TransferRun run, RemotePath directory) {
        this(run, directory, strong(run, directory), uploadTo(run, directory), true);
    }

    private VolumeSide(TransferRun run, RemotePath directory, FilesClient files, FileUpload upload, boolean replaces) {
        this.run = run;
        this.api = run.api();
        this.top = directory.directory();
        this.lost = new LostFiles(api, List.of(top), run::warn);
        this.files = files;
        this.upload = upload;
        this.replaces = replaces;
    }

    /** Lists with the volume's own consistency, so that an eventual volume can be fetched without a majority. */
    static VolumeSide ofGet(TransferRun run, RemotePath directory) {
        return new VolumeSide(run, directory, directory.files(run.api()), uploadTo(run, directory), true);
    }

    /** The directories of one put share their upload, so that the volume's settings are read once. */
    static VolumeSide ofPut(TransferRun run, RemotePath directory, FileUpload upload) {
        return new VolumeSide(run, directory, directory.files(run.api()), upload, true);
    }

    /** Returns the target of {@code cp -r}. */
    static VolumeSide ofCopy(TransferRun run, RemotePath directory, boolean replaces) {
        return new VolumeSide(run, directory, strong(run, directory), uploadTo(run, directory), replaces);
    }

    private static FilesClient strong(TransferRun run, RemotePath directory) {
        return directory.files(run.api()).withConsistency("strong");
    }

    private static FileUpload uploadTo(TransferRun run, RemotePath directory) {
        return new FileUpload(
                run,
                null,
                new OwnershipUpload(
                        run.api(),
                        run.transfers(),
                        directory.volume(),
                        run.choices().carriesOwners()));
    }

    RemotePath resolve(String path) {
        return top.child(path);
    }

    @Override
    public void admitAsTarget(boolean isCompared) {
        if (isCompared) {
            lost.prefetch();
        }
    }

    @Override
    public boolean isWholeVolume() {
        return top.isVolume();
    }

    @Override
    public void noteFullName(Excludes excludes, String path, boolean isOwn) {
        if (isOwn) {
            excludes.noteKey(top.key(), path);
        }
    }

    @Override
    public void checkName(String path) {
        TargetChecks.checkName(resolve(path));
    }

    @Override
    public boolean isUpdatedInPlace() {
        return false;
    }

    @Override
    public String whyLeftOut(boolean isLink) {
        return isLink ? UNSTORED_LINK : "is neither a file, a directory nor a symbolic link";
    }

    @Override
    public boolean isLost(TreeItem item) {
        return lost.contains(item.info().key());
    }

    @Override
    public boolean isFullName(Excludes.IdlePattern pattern, boolean isOnlyArgument) {
        return FullNames.isRemote(pattern, top, isOnlyArgument);
    }

    FileUpload upload() {
        return upload;
    }

    @Override
    public void fill(SyncSide source, SyncPlan plan) throws IOException {
        TargetChecks checks = new TargetChecks(api, run::warn);
        boolean mayMakeNamesakes = !isFileSystem() && checks.isInUse(top);
        if (isFileSystem()) {
            // Each new name changes the time of its directory, so the directories that have contents are stored last.
            write(source, false, writer -> feedParentsOrRest(plan, false, writer));
            write(source, false, writer -> feedParentsOrRest(plan, true, writer));
        } else {
            write(source, false, plan.steps::forEach);
        }
        if (mayMakeNamesakes) {
            // A few files must not cost the listing of a huge target.
            checks.warnOfNamesakes(top, 2 * plan.steps.size() + 5000);
        }
    }

    /** Passes the writer either the directories that have contents, or all other steps. */
    private static void feedParentsOrRest(SyncPlan plan, boolean wantsParents, Consumer<SyncStep> writer)
            throws IOException {
        Deque<SyncStep> previous = new ArrayDeque<>();
        plan.steps.forEach(next -> {
            SyncStep step = previous.poll();
            if (step != null
                    && wantsParents
                            == (!step.item().hasContent()
                                    && next.item().path().startsWith(step.item().path()))) {
                writer.accept(step);
            }
            previous.add(next);
        });
        if (!wantsParents) {
            previous.forEach(writer);
        }
    }

    @Override
    public void write(SyncSide source, boolean listsContents, Pass pass) throws IOException {
        source.sendTo(this, listsContents, pass);
    }

    @Override
    public void sendTo(VolumeSide target, boolean listsContents, Pass pass) throws IOException {
        Function<TreeItem, FileInfo> newest = describer(listsContents);
        RemoteCopy copy = new RemoteCopy(run, target);
        pass.feed(step -> {
            String path = step.item().path();
            if (step.lack() != Lack.NOTHING) {
                FileInfo file = newest.apply(step.item());
                run.transfers()
                        .submit(
                                show(path),
                                unlessVanished(
                                        step.item(),
                                        () -> copy.copy(
                                                resolve(path),
                                                file,
                                                target.resolve(path),
                                                target.replaces || file.isDirectory())));
            }
        });
        run.transfers().awaitAll();
    }

    @Override
    public void finishSync(SyncSide source, SyncPlan plan) throws IOException {
        if (plan.touched.size() > 0 && !run.transfers().hasFailed() && isFileSystem()) {
            write(
                    source,
                    false,
                    writer -> plan.touched.forEach(directory -> {
                        if (!plan.isWithheld(directory.path()) && !plan.missingDisks.contains(directory.path())) {
                            writer.accept(new SyncStep(directory, Lack.ALL, true));
                        }
                    }));
        }
    }

    /** Returns the newest descriptions of items, which must come in order. With {@code listsContents}, small files have their bytes. */
    Function<TreeItem, FileInfo> describer(boolean listsContents) {
        if (!listsContents) {
            return TreeItem::info;
        }
        PeekingIterator<FileInfo> contents = Iterators.peekingIterator(entries(true));
        return item -> withContent(item, contents);
    }

    private static FileInfo withContent(TreeItem item, PeekingIterator<FileInfo> contents) {
        String key = item.info().key();
        while (contents.hasNext()) {
            FileInfo listed = Objects.requireNonNull(contents.peek());
            int order = StoreLimits.KEY_ORDER.compare(listed.key(), key);
            if (order >= 0) {
                return order == 0 ? listed : item.info();
            }
            contents.next();
        }
        return item.info();
    }

    @Override
    public String show(String path) {
        return resolve(path).toString();
    }

    @Override
    public boolean isFileSystem() {
        return upload.owners().isMountable();
    }

    @Override
    public Iterator<TreeItem> list() {
        return Iterators.transform(entries(false), this::describe);
    }

    /** Lists the entries, and asks for each page while the one before is used. */
    private Iterator<FileInfo> entries(boolean withContents) {
        return Iterators.concat(new AbstractIterator<Iterator<FileInfo>>() {
            private @Nullable Future<FileListing> coming = ask("", withContents);

            @Override
            protected @Nullable Iterator<FileInfo> computeNext() {
                if (coming == null) {
                    return endOfData();
                }
                FileListing page = await(coming);
                coming = page.truncated() ? ask(page.next(), withContents) : null;
                return page.items().iterator();
            }
        });
    }

    private Future<FileListing> ask(String after, boolean withContents) {
        FutureTask<FileListing> page = new FutureTask<>(() -> files.page(new FilesClient.Query(
                top.key(), true, withContents, after, withContents ? RemoteFiles.PAGE_WITH_CONTENTS : PAGE)));
        DaemonThreads.named("list").newThread(page).start();
        return page;
    }

    private static FileListing await(Future<FileListing> page) {
        try {
            return Objects.requireNonNull(Futures.getUnchecked(page));
        } catch (UncheckedExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    private TreeItem describe(FileInfo file) {
        RemoteFiles.Entry entry = RemoteFiles.Entry.of(file);
        ItemType type = entry.isDirectory()
                ? ItemType.DIRECTORY
                : entry.isLink() ? ItemType.LINK : entry.isFifoOrSocket() ? ItemType.OTHER : ItemType.FILE;
        return new TreeItem(
                file.key().substring(top.key().length()),
                type,
                file.size(),
                PosixMetadata.mtime(entry.metadata()).orElse(null),
                PosixMetadata.mode(entry.metadata(), entry.isDirectory()).orElse(-1),
                file.version(),
                file.modifiedAt(),
                file);
    }

    @Override
    public Transfers.Task unlessVanished(TreeItem item, Transfers.Task task) {
        return () -> {
            try {
                task.run();
            } catch (ApiException.NotFound | ApiException.ConditionFailed | Failure e) {
                // The files of a snapshot vanish only with the whole snapshot.
                boolean isPresentState = top.state().isEmpty() && !top.key().startsWith(".snapshot/");
                if (!isPresentState || files.find(item.info().key()).isPresent()) {
                    throw e;
                }
                checkStillExists();
                run.transfers().addVanished(show(item.path()));
                run.progress().expect(-item.size());
            }
        };
    }

    @Override
    public void checkStillExists() {
        FileListing first = files.page(new FilesClient.Query(top.key(), true, false, "", 1));
        if (first.items().isEmpty() && !first.truncated()) {
            throw Failure.of(
                    ExitCode.FAILED,
                    "all of " + show("") + " has vanished during the run; check whether it was moved or removed");
        }
    }

    /** Reads the file if the volume has no digest of it, as after a write by S3 or a mount. */
    @Override
    public byte[] sha256(TreeItem item) throws IOException {
        RemoteFiles.Entry entry = item.entry();
        if (entry.sha256().isPresent()) {
            return entry.sha256().get();
        }
        try (InputStream in = entry.open(files, 0)) {
            return LocalFile.sha256(in, entry.size());
        }
    }

    @Override
    public void checkReadable(TreeItem item) throws IOException {
        try (InputStream in = item.entry().open(files, 0)) {
            in.transferTo(OutputStream.nullOutputStream());
        }
    }

    @Override
    public Optional<Ownership> ownership(TreeItem item) {
        return Ownership.of(item.info());
    }

    @Override
    public boolean delete(TreeItem item) {
        try {
            files.delete(item.info().key(), item.hasContent() ? WriteOptions.ifVersion(item.id()) : WriteOptions.NONE);
            return true;
        } catch (ApiException e) {
            if (e instanceof ApiException.ConditionFailed || e.code().equals("not-empty")) {
                return files.find(item.info().key()).isEmpty();
            }
            throw e;
        }
    }
}
