package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.JsonText;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.cli.rest.RequestBody;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.StoreLimits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

    enum Kind {
        FILE,
        LINK,
        DIRECTORY
    }

    /** @param alone stores the item with a request of its own, and records the result */
    record Item(Kind kind, Path source, RemotePath target, Transfers.Task alone) {}

    /** @param unsent ownership that the volume does not take */
    private record Encoded(Item item, ByteString json, int size, Optional<Ownership> unsent) {}

    private final ApiClient api;
    private final FileUpload upload;
    private final OwnershipUpload owners;
    private final Progress progress;
    private final Transfers transfers;
    private final String url;
    private volatile boolean isSupported = true;

    private List<Item> pending = new ArrayList<>();
    private long pendingBytes;

    BatchUpload(ApiClient api, FileUpload upload, Progress progress, Transfers transfers, RemotePath target) {
        this.api = api;
        this.upload = upload;
        this.owners = upload.owners();
        this.progress = progress;
        this.transfers = transfers;
        this.url = target.volumeUrl() + "/batch";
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
                if (bytes + encoded.get().json.size() > MAX_BODY_BYTES) {
                    send(batch);
                    batch.clear();
                    bytes = 0;
                }
                batch.add(encoded.get());
                bytes += encoded.get().json.size();
            }
        }
        send(batch);
    }

    /** Returns empty if the item has its result already. */
    private Optional<Encoded> encodeOrFinish(Item item, SiblingLookup existing) {
        try {
            if (item.kind == Kind.FILE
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
            if (e instanceof Failure failure && failure.exitCode() == ExitCode.UNAVAILABLE) {
                throw failure;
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
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("key", item.target.key());
        byte[] content = new byte[0];
        if (item.kind == Kind.LINK) {
            content = LocalFile.linkTarget(item.source);
            json.put("metadata", LocalFile.linkMetadata(item.source));
        } else {
            LocalFile before = LocalFile.of(item.source);
            json.put("metadata", before.metadata());
            if (item.kind == Kind.FILE) {
                try (InputStream in = Files.newInputStream(item.source)) {
                    content = in.readNBytes(StoreLimits.MAX_INLINE_BYTES);
                }
                if (content.length != before.size()
                        || !LocalFile.of(item.source).equals(before)) {
                    return Optional.empty();
                }
                describeContent(item.source, content, json);
            }
        }
        json.put("content", content);
        Optional<Ownership> ownership = owners.read(item.source, item.kind == Kind.LINK);
        boolean isWanted = ownership.isPresent() && owners.isWanted();
        if (isWanted) {
            json.put("posix", ownership.get());
        }
        return Optional.of(new Encoded(
                item,
                UnsafeByteOperations.unsafeWrap(JsonText.mapper().writeValueAsBytes(json)),
                content.length,
                isWanted ? Optional.empty() : ownership));
    }

    private void describeContent(Path source, byte[] content, Map<String, Object> json) throws IOException {
        String type = Files.probeContentType(source);
        if (type != null) {
            json.put("contentType", type);
        }
        if (upload.verifies()) {
            json.put("sha256", Hashes.newSha256().digest(content));
        }
    }

    private void send(List<Encoded> batch) {
        if (batch.isEmpty()) {
            return;
        }
        transfers.checkNotEnded();
        JsonNode results = post(batch);
        for (int i = 0; i < batch.size(); i++) {
            Encoded each = batch.get(i);
            JsonNode result = results.path(i);
            if (result.path("status").asInt() == 200
                    && result.path("key").asText().equals(each.item.target.key())) {
                addStored(each);
            } else {
                finishAlone(each.item);
            }
        }
    }

    private void addStored(Encoded stored) {
        stored.unsent.ifPresent(ownership -> owners.addUnwanted(stored.item.source, ownership));
        if (stored.item.kind == Kind.FILE) {
            progress.moved(stored.size);
            progress.fileDone();
        }
        if (stored.item.kind != Kind.DIRECTORY) {
            transfers.addDone(stored.size);
        }
    }

    /** Returns the results; a missing node if the request was refused as a whole. */
    private JsonNode post(List<Encoded> batch) {
        ByteString body = ByteString.copyFromUtf8("{\"files\":[");
        for (int i = 0; i < batch.size(); i++) {
            body = body.concat(ByteString.copyFromUtf8(i == 0 ? "" : ",")).concat(batch.get(i).json);
        }
        body = body.concat(ByteString.copyFromUtf8("]}"));
        try {
            return api.send(ApiRequest.of("POST", url)
                            .header("Content-Type", "application/json")
                            .body(RequestBody.of(body.toByteArray())))
                    .path("results");
        } catch (Failure e) {
            if (e.exitCode() == ExitCode.UNAVAILABLE) {
                throw e;
            }
            // A user without grants may not send an empty batch, but a bucket policy may allow the files.
            if (!e.problem().equals("forbidden")) {
                isSupported = false;
            }
            return MissingNode.getInstance();
        }
    }
}
