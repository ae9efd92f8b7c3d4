package io.moorage.cli.files;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.PosixMetadata;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A directory of a volume as a side of a sync. */
@NullMarked
public final class VolumeSide implements SyncSide {
    private static final int PAGE = 1000;

    private final MoorageApi api;
    private final RemotePath top;
    private final FilesClient files;
    private final OwnershipUpload owners;
    private final LostFiles lost;

    /** Lists with strong consistency, because a stale listing would hide a change, or cause a deletion. */
    public VolumeSide(TransferRun run, RemotePath directory) {
        this(run, directory, directory.files(run.api()).withConsistency("strong"), ownersOf(run, directory));
    }

    private VolumeSide(TransferRun run, RemotePath directory, FilesClient files, OwnershipUpload owners) {
        this.api = run.api();
        this.top = directory.directory();
        this.lost = new LostFiles(api, List.of(top), run::warn);
        this.files = files;
        this.owners = owners;
    }

    /** Lists with the volume's own consistency, so that an eventual volume can be fetched without a majority. */
    static VolumeSide ofGet(TransferRun run, RemotePath directory) {
        return new VolumeSide(run, directory, directory.files(run.api()), ownersOf(run, directory));
    }

    /** The directories of one put share their owners, so that the volume's settings are read once. */
    static VolumeSide ofPut(TransferRun run, RemotePath directory, OwnershipUpload owners) {
        return new VolumeSide(run, directory, directory.files(run.api()), owners);
    }

    private static OwnershipUpload ownersOf(TransferRun run, RemotePath directory) {
        return new OwnershipUpload(
                run.api(), run.transfers(), directory.volume(), run.choices().carriesOwners());
    }

    RemotePath resolve(String path) {
        return top.child(path);
    }

    void prefetchLost() {
        lost.prefetch();
    }

    boolean isLost(TreeItem item) {
        return lost.contains(item.info().key());
    }

    boolean wouldShareLostBytes(TreeItem item, VolumeSide target, boolean replaces) {
        return top.volume().equals(target.top.volume()) && SharedBytes.areLost(api, lost, top, item.info(), replaces);
    }

    @Override
    public boolean isFullName(Excludes.IdlePattern pattern) {
        return FullNames.isRemote(pattern, top);
    }

    OwnershipUpload owners() {
        return owners;
    }

    @Override
    public String show(String path) {
        return resolve(path).toString();
    }

    @Override
    public boolean isFileSystem() {
        return owners.isMountable();
    }

    @Override
    public Iterator<TreeItem> list() {
        return Iterators.transform(entries(false), this::describe);
    }

    /** Lists the entries, and asks for each page while the one before is used. */
    Iterator<FileInfo> entries(boolean withContents) {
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

    /** Reads the file if the volume has no digest of it, as after a write by S3 or a mount. */
    @Override
    public byte[] sha256(TreeItem item) throws IOException {
        RemoteFiles.Entry entry = item.entry();
        if (entry.sha256().isPresent()) {
            return entry.sha256().get();
        }
        try (InputStream in = entry.open(files, Long.MAX_VALUE)) {
            return LocalFile.sha256(in, entry.size());
        }
    }

    @Override
    public void checkReadable(TreeItem item) throws IOException {
        try (InputStream in = item.entry().open(files, Long.MAX_VALUE)) {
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
