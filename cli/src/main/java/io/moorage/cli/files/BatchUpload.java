package io.moorage.cli.files;

import io.moorage.cli.files.SyncSide.ItemType;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.StoreLimits;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.FileBatch;
import io.moorage.sdk.model.WithValue;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Collects small files, links and directories, and stores many with one request. One thread adds them; the threads of the
 * {@link Transfers} read and send them.
 *
 * <p>Whatever a batch has not stored is sent again alone. That one rule covers files that change while they are read, rate limits,
 * refusals with their messages and exit codes, and API servers that have no batches.
 */
@NullMarked
final class BatchUpload {
    private static final int MAX_FILES = 256;

    /** Larger bodies would cost a round trip for "100 Continue". */
    private static final int MAX_BODY_BYTES = 1_000_000;

    /** About what the JSON of a file has besides its content. */
    private static final int DESCRIPTION_BYTES = 350;

    /**
     * Something to store.
     *
     * @param marks metadata besides the time and the mode
     * @param alone stores the item with a request of its own, and records the result
     * @param guard throws if a symbolic link has replaced the file, or a directory above it
     */
    record Item(
            ItemType kind,
            Path source,
            RemotePath target,
            Map<String, String> marks,
            Transfers.Task alone,
            Transfers.Task guard) {}

    /** @param unsent ownership that the volume does not take */
    private record Encoded(Item item, FileBatch.Item json, int jsonBytes, int size, Optional<Ownership> unsent) {}

    private final MoorageApi api;
    private final FileUpload upload;
    private final OwnershipUpload owners;
    private final Progress progress;
    private final Transfers transfers;
    private final FilesClient files;
    private volatile boolean isSupported = true;

    private List<Item> pending = new ArrayList<>();
    private long pendingBytes;

    BatchUpload(MoorageApi api, FileUpload upload, Progress progress, Transfers transfers, RemotePath target) {
        this.api = api;
        this.upload = upload;
        this.owners = upload.owners();
        this.progress = progress;
        this.transfers = transfers;
        this.files = target.files(api);
        // A server without the route would not read a full batch, and the sender would see a broken connection.
        post(List.of());
    }

    /** Queues an item, in a batch if it is small. @throws Failure if an earlier failure ended the command */
    void add(Item item, long size) {
        if (!isSupported || size > StoreLimits.MAX_INLINE_BYTES) {
            transfers.submit(item.source.toString(), item.alone);
            return;
        }
        long bytes = size * 4 / 3 + DESCRIPTION_BYTES + item.target.key().length();
        if (pending.size() == MAX_FILES || pendingBytes + bytes > MAX_BODY_BYTES) {
            flush();
        }
        pending.add(item);
        pendingBytes += bytes;
    }

    /** Queues the items that wait for their batch to fill. */
    void flush() {
        List<Item> items = pending;
        pending = new ArrayList<>();
        pendingBytes = 0;
        if (!items.isEmpty()) {
            transfers.submitBatch(items.get(0).source.toString(), () -> store(items));
        }
    }

    private void store(List<Item> items) {
        List<Encoded> batch = new ArrayList<>();
        SiblingLookup existing = new SiblingLookup(api);
        int bytes = 0;
        for (Item item : items) {
            Optional<Encoded> encoded = isSupported ? encodeOrFinish(item, existing) : finishAlone(item);
            if (encoded.isPresent()) {
                // Extended attributes may have made the items larger than they were estimated.
                if (bytes + encoded.get().jsonBytes > MAX_BODY_BYTES) {
                    send(batch);
                    batch.clear();
                    bytes = 0;
                }
                batch.add(encoded.get());
                bytes += encoded.get().jsonBytes;
            }
        }
        send(batch);
    }

    /** Returns empty if the item has its result already. */
    private Optional<Encoded> encodeOrFinish(Item item, SiblingLookup existing) {
        try {
            if (item.kind == ItemType.FILE
                    && upload.skipsExisting()
                    && upload.isStored(item.source, existing.find(item.target))) {
                progress.expect(-Files.size(item.source));
                transfers.addSkipped();
                return Optional.empty();
            }
            Optional<Encoded> encoded = encode(item);
            if (encoded.isPresent()) {
                return encoded;
            }
        } catch (IOException | RuntimeException e) {
            // Any other failure belongs to this item, and must not drop the rest of its batch.
            if (e instanceof ApiException.Unavailable unavailable) {
                throw unavailable;
            }
        }
        return finishAlone(item);
    }

    private Optional<Encoded> finishAlone(Item item) {
        transfers.checkNotEnded();
        transfers.run(item.source.toString(), item.alone);
        return Optional.empty();
    }

    /** Returns empty if a file has changed since it was added, or while it was read. */
    private Optional<Encoded> encode(Item item) throws IOException {
        byte[] content = new byte[0];
        Map<String, String> metadata;
        if (item.kind == ItemType.LINK) {
            content = LocalFile.linkTarget(item.source);
            metadata = LocalFile.linkMetadata(item.source);
        } else {
            LocalFile before = LocalFile.of(item.source);
            metadata = new TreeMap<>(owners.metadataOf(item.source, before));
            metadata.putAll(item.marks);
            if (item.kind == ItemType.FILE) {
                try (InputStream in = Files.newInputStream(item.source)) {
                    content = in.readNBytes(StoreLimits.MAX_INLINE_BYTES);
                }
                item.guard.run();
                if (content.length != before.size()
                        || !LocalFile.of(item.source).equals(before)) {
                    return Optional.empty();
                }
            }
        }
        Optional<Ownership> ownership = owners.read(item.source, item.kind == ItemType.LINK);
        boolean isWanted = ownership.isPresent() && owners.isWanted();
        boolean isFile = item.kind == ItemType.FILE;
        FileBatch.Item json = new FileBatch.Item(
                item.target.key(),
                WithValue.base64(content),
                isFile ? Files.probeContentType(item.source) : null,
                isFile && upload.verifies()
                        ? WithValue.base64(Hashes.newSha256().digest(content))
                        : null,
                metadata,
                isWanted ? ownership.get().toOwner() : null);
        return Optional.of(new Encoded(
                item,
                json,
                Wire.JSON.writeValueAsBytes(json).length,
                content.length,
                isWanted ? Optional.empty() : ownership));
    }

    private void send(List<Encoded> batch) {
        if (batch.isEmpty()) {
            return;
        }
        transfers.checkNotEnded();
        List<FileBatch.Result> results = post(batch);
        for (int i = 0; i < batch.size(); i++) {
            Encoded each = batch.get(i);
            if (i < results.size()
                    && results.get(i).status() == 200
                    && results.get(i).key().equals(each.item.target.key())) {
                addStored(each);
            } else {
                finishAlone(each.item);
            }
        }
    }

    private void addStored(Encoded stored) {
        stored.unsent.ifPresent(ownership -> owners.addUnwanted(stored.item.source, ownership));
        if (stored.item.kind == ItemType.FILE) {
            progress.moved(stored.size);
            progress.fileDone();
        }
        if (stored.item.kind != ItemType.DIRECTORY) {
            transfers.addDone(stored.size);
        }
    }

    /** Returns the results; none if the request was refused as a whole. */
    private List<FileBatch.Result> post(List<Encoded> batch) {
        try {
            return files.putAll(batch.stream().map(Encoded::json).toList());
        } catch (ApiException e) {
            if (e instanceof ApiException.Unavailable) {
                throw e;
            }
            // A user without grants may not send an empty batch, but a bucket policy may allow the files.
            if (!e.code().equals("forbidden")) {
                isSupported = false;
            }
            return List.of();
        }
    }
}
