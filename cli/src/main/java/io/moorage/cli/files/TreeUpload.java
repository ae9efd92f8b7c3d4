package io.moorage.cli.files;

import com.google.common.base.Suppliers;
import io.moorage.cli.files.SyncSide.ItemType;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Stores the items of a plan, the small ones in batches. */
final class TreeUpload {
    private final TransferRun run;
    private final FileUpload upload;
    private final Progress progress;
    private final Transfers transfers;
    private final LocalSide side;
    private final RemotePath target;
    private final Supplier<BatchUpload> batches;

    TreeUpload(TransferRun run, FileUpload upload, LocalSide side, RemotePath target) {
        this.run = run;
        this.upload = upload;
        this.progress = run.progress();
        this.transfers = run.transfers();
        this.side = side;
        this.target = target.directory();
        this.batches = Suppliers.memoize(() -> new BatchUpload(run.api(), upload, progress, transfers, this.target));
    }

    /** Waits until all queued items are stored. */
    void flush() {
        if (!run.choices().isDryRun()) {
            batches.get().flush();
        }
        transfers.awaitAll();
    }

    /** Queues one item of the tree. */
    void add(SyncSide.TreeItem item) {
        ItemType kind = item.type();
        Path source = side.resolve(item.path());
        RemotePath path = target.child(item.path());
        // The replacement character stands for bytes that Java could not decode.
        if (item.path().indexOf('\ufffd') >= 0) {
            transfers.addFailure(
                    source.toString(), Failure.usage("the name is not valid UTF-8; rename the file to store it"));
            return;
        }
        Transfers.Task guard = () -> side.checkNotRedirected(item);
        if (run.choices().isDryRun()) {
            transfers.run(source.toString(), side.unlessVanished(item, () -> {
                TargetChecks.checkName(path);
                if (kind != ItemType.FILE || !upload.skips(source, path)) {
                    run.addPlanned("write", path);
                }
            }));
            transfers.checkNotEnded();
            return;
        }
        Map<String, String> marks =
                side.mountAt(item.path(), null) == SyncSide.Mount.PRESENT ? Map.of(MountPoints.MARK, "true") : Map.of();
        Transfers.Task alone = switch (kind) {
            case FILE -> () -> store(source, path, guard);
            case LINK -> () -> storeLink(source, path);
            case OTHER -> throw new IllegalArgumentException(source + " cannot be stored");
            case DIRECTORY ->
                () -> upload.owners()
                        .send(
                                path,
                                RequestBody.NONE,
                                WriteOptions.NONE
                                        .withMetadata(upload.owners().metadataOf(source, LocalFile.of(source)))
                                        .withMetadata(marks),
                                source,
                                false);
        };
        batches.get()
                .add(
                        new BatchUpload.Item(kind, source, path, marks, side.unlessVanished(item, alone), guard),
                        item.size());
    }

    private void store(Path file, RemotePath path, Transfers.Task guard) throws IOException {
        Optional<FileInfo> entry = upload.put(file, path, guard);
        if (entry.isPresent()) {
            transfers.addDone(entry.get().size());
        } else {
            transfers.addSkipped();
            progress.expect(-Files.size(file));
        }
    }

    private void storeLink(Path link, RemotePath path) throws IOException {
        byte[] text = LocalFile.linkTarget(link);
        upload.owners()
                .send(
                        path,
                        RequestBody.of(text),
                        WriteOptions.NONE.withMetadata(LocalFile.linkMetadata(link)),
                        link,
                        true);
        transfers.addDone(text.length);
    }
}
