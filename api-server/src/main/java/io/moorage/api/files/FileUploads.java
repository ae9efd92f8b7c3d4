package io.moorage.api.files;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.moorage.admin.lifecycle.UploadDirectory;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.EntryPath;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.ComposeOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.sdk.model.FileParts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Serves one request of an upload in parts. The upload is the same {@link UploadDirectory} as a multipart upload of S3, so S3 lists and
 * aborts it, and quotas and lifecycle rules apply. Each step but the abort is one command, and obeys X-Moorage-Session.
 */
@NullMarked
final class FileUploads {
    /** Tells these uploads from those of S3, whose parts may be encrypted with a client's key. */
    private static final MetadataItem MARK =
            MetadataItem.newBuilder().setName("rest.upload").setValue("1").build();

    /** The headers that take effect with the completion. An upload's record names those that its first request had. */
    private static final List<String> OF_COMPLETION =
            List.of("If-Match", "If-None-Match", "Content-Digest", "Repr-Digest", PosixBody.HEADER);

    private static final int MAX_COMPLETION_BYTES = 512 << 10;

    private final HttpExchange exchange;
    private final String key;
    private final VolumeStore store;
    private final CallOptions reading;

    FileUploads(AuthorizedVolumes volumes, HttpExchange exchange, EntryPath path) {
        this.exchange = exchange;
        this.key = path.key();
        if (key.isEmpty() || key.endsWith("/")) {
            throw Problem.invalid("'" + key + "' names a directory, which has no content; name a file");
        }
        FileWrites.checkName("the path", key);
        this.reading = exchange.callOptions().withConsistency(Consistency.CONSISTENCY_STRONG);
        this.store = volumes.storeForWriting(exchange, path.volume(), key);
    }

    /** Reads the headers as a PUT does, so that a wrong one is refused before any part is sent. */
    PutOptions optionsOfHeaders(List<MetadataItem> metadata) {
        return new PutOptions(
                key,
                exchange.header("Content-Type"),
                metadata,
                condition(),
                Digests.ofUpload(exchange.context())::verify);
    }

    private Precondition condition() {
        return EntityConditions.ofWrite(exchange.context(), () -> store.stat(key, reading));
    }

    /** Keeps the content type and the metadata. Condition, digests and owner take effect with the completion. */
    void begin(PutOptions file) throws IOException {
        PutOptions record = new PutOptions(
                new UploadDirectory(key, UploadDirectory.newId(Instant.now())).path() + StoreLimits.UPLOAD_RECORD,
                file.contentType(),
                file.metadata(),
                Precondition.getDefaultInstance(),
                List::of,
                () -> Stream.concat(
                                OF_COMPLETION.stream().filter(this::hasHeader).map(FileUploads::markOf),
                                Stream.of(MARK))
                        .toList(),
                ObjectLock.getDefaultInstance());
        // A repetition gets the entry of the first attempt, and with it that id.
        answer(store.hidden().put(record, InputStream.nullInputStream(), 0, FileWrites.once(exchange)));
    }

    private boolean hasHeader(String name) {
        return exchange.context().header(name) != null;
    }

    private static MetadataItem markOf(String header) {
        return MARK.toBuilder()
                .setName("rest." + header.toLowerCase(Locale.ROOT))
                .build();
    }

    /** Refuses a completion that would drop a header of the upload's first request, or its own metadata. */
    private void checkAgrees(Entry record, List<MetadataItem> metadata) {
        for (String header : OF_COMPLETION) {
            if (record.getAttributesList().contains(markOf(header)) && !hasHeader(header)) {
                throw Problem.invalid("op=begin-upload had the header " + header
                        + ", which takes effect only with op=move-parts; send it with this request too");
            }
        }
        for (MetadataItem item : metadata) {
            if (!record.getMetadataList().contains(item)) {
                throw Problem.invalid("X-Moorage-Meta-" + item.getName() + " '" + item.getValue()
                        + "' was not given with op=begin-upload, which sets the metadata; leave it out, or begin anew");
            }
        }
    }

    void putPart() throws IOException {
        UploadDirectory upload = upload();
        long number = HttpExchange.number("part", exchange.query("part"), 1, StoreLimits.MAX_PARTS);
        long length = exchange.context().req().getContentLengthLong();
        Digests digests = Digests.ofUpload(exchange.context());
        PutOptions part = new PutOptions(
                upload.path() + partName(number),
                findRecord(upload).orElseThrow(() -> missing(upload)).getContentType(),
                List.of(),
                Precondition.getDefaultInstance(),
                digests::verify,
                List::of,
                ObjectLock.getDefaultInstance(),
                (number - 1) * Math.max(0, length),
                "");
        answer(store.hidden().put(part, digests.compute(exchange.bodyStream()), length, FileWrites.once(exchange)));
    }

    private void answer(EntryChange change) throws IOException {
        Entry stored = change.getEntry();
        UploadDirectory upload = UploadDirectory.containing(stored.getKey())
                .orElseThrow(() ->
                        Problem.invalid("another write has had the number in X-Moorage-Session; take the next one"));
        exchange.json(200, new FileParts.Step(upload.id(), stored.getVersion()));
    }

    EntryChange complete(List<MetadataItem> metadata, PartVerifications verifications) throws IOException {
        UploadDirectory upload = upload();
        List<Part> parts = readParts();
        Optional<Entry> found = findRecord(upload);
        found.ifPresent(begun -> checkAgrees(begun, metadata));
        Entry record = found.orElse(Entry.getDefaultInstance());
        String owner = exchange.context().header(PosixBody.HEADER);
        // Without a record, only the group knows whether this request has completed the upload before.
        // The command asks it, and cannot succeed anew.
        ComposeOptions file = new ComposeOptions(
                key,
                upload.path(),
                found.isPresent()
                        ? parts
                        : List.of(Part.newBuilder()
                                .setName(partName(0))
                                .setVersion(1)
                                .build()),
                record.getContentType(),
                record.getMetadataList(),
                List.of(),
                found.isPresent() ? verifyDigests(upload, parts, verifications) : List.of(),
                ObjectLock.getDefaultInstance(),
                condition(),
                owner == null
                        ? PosixFields.getDefaultInstance()
                        : PosixBody.ofHeader(owner).toFields(key, record.getMetadataList(), Instant.now()));
        try {
            return store.hidden().versions().compose(file, FileWrites.once(exchange));
        } catch (MoorageException e) {
            if (found.isEmpty() && e.code() == ErrorCode.ERROR_CODE_NOT_FOUND) {
                throw missing(upload);
            }
            throw e;
        }
    }

    private List<Part> readParts() throws IOException {
        exchange.requireJson();
        List<Part> parts = new ArrayList<>();
        exchange.withBody(MAX_COMPLETION_BYTES, body -> {
            for (String version : Objects.requireNonNullElse(
                    HttpExchange.parse(body, FileParts.class).versions(), List.<String>of())) {
                parts.add(Part.newBuilder()
                        .setName(partName(parts.size() + 1L))
                        .setVersion(HttpExchange.number(
                                "versions[" + parts.size() + "]", String.valueOf(version), 1, Long.MAX_VALUE))
                        .build());
            }
        });
        if (parts.isEmpty() || parts.size() > StoreLimits.MAX_PARTS) {
            throw Problem.invalid(
                    "versions has " + parts.size() + " items; give those of 1 to " + StoreLimits.MAX_PARTS + " parts");
        }
        return parts;
    }

    /** Reads all parts if the request announces a digest. The group refuses the completion if a part is gone or replaced. */
    private List<Digest> verifyDigests(UploadDirectory upload, List<Part> parts, PartVerifications verifications)
            throws IOException {
        Digests digests = Digests.ofUpload(exchange.context());
        if (digests.isEmpty()) {
            return List.of();
        }
        Hasher subject = Hashing.sha256().newHasher();
        Stream.of(store.volume(), upload.path(), exchange.header("Content-Digest"), exchange.header("Repr-Digest"))
                .forEach(field -> subject.putUnencodedChars(field + "\0"));
        parts.forEach(part -> subject.putLong(part.getVersion()));
        return verifications.verify(subject.hash(), () -> read(upload, parts, digests));
    }

    private List<Digest> read(UploadDirectory upload, List<Part> parts, Digests digests) throws IOException {
        OutputStream sink = digests.sink();
        for (Part part : parts) {
            Optional<EntryReader> opened = store.hidden().open(upload.path() + part.getName(), reading);
            if (opened.isEmpty()) {
                return List.of();
            }
            try (EntryReader reader = opened.get()) {
                if (reader.entry().getVersion() != part.getVersion()) {
                    return List.of();
                }
                reader.transferTo(0, reader.entry().getSize(), sink);
            }
        }
        return digests.verify();
    }

    /** A missing upload is no error, so a repetition is harmless. The header of a session is only validated. */
    void abort() {
        FileWrites.once(exchange);
        UploadDirectory upload = upload();
        if (findRecord(upload).isPresent()) {
            upload.delete(store, exchange.callOptions());
        }
        exchange.context().status(204);
    }

    private UploadDirectory upload() {
        String id = exchange.query("upload");
        if (!UploadDirectory.ID.matcher(id).matches()) {
            throw Problem.invalid("upload '" + id + "' must be the id that op=begin-upload has returned");
        }
        return new UploadDirectory(key, id);
    }

    /** @throws Problem 404 if the upload is one of S3 */
    private Optional<Entry> findRecord(UploadDirectory upload) {
        Optional<Entry> record = store.hidden().stat(upload.path() + StoreLimits.UPLOAD_RECORD, reading);
        if (record.isPresent() && !record.get().getAttributesList().contains(MARK)) {
            throw missing(upload);
        }
        return record;
    }

    private Problem missing(UploadDirectory upload) {
        return Problem.notFound(
                "'" + key + "' has no upload " + upload.id() + "; it is complete or was aborted, so begin a new one");
    }

    private static String partName(long number) {
        return String.format(Locale.ROOT, "%05d", number);
    }
}
