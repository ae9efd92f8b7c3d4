package io.moorage.api.s3.object;

import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.ObjectKeys;
import io.moorage.api.s3.http.ReadConditions.EntityTags;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.http.XmlCharacters;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlReader.Fields;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VersionSelector;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * DeleteObject and DeleteObjects. What a delete does depends on the bucket's versioning (Amazon S3 user guide,
 * "Deleting object versions from a versioning-enabled bucket"):
 *
 * <ul>
 *   <li>With a version id, that version is removed permanently. If it was the newest, the one before it becomes
 *       current; removing a delete marker therefore restores the object.
 *   <li>Without a version id, the object is gone if versioning was never enabled. If it is enabled, all versions stay
 *       and a delete marker becomes the newest one. If it is suspended, the marker replaces the null version.
 *   <li>Deleting a key that ends with "/" leaves the objects below it.
 * </ul>
 *
 * <p>Deleting what does not exist succeeds. DeleteObjects runs up to 32 deletes at a time, so that they share entries
 * of the Raft log. Thread-safe.
 */
public final class ObjectDeletes implements AutoCloseable {
    private static final int PARALLEL_DELETES = 32;
    private static final int MAX_OBJECTS = 1000;
    private static final String IF_SIZE = "x-amz-if-match-size";
    /** 1,000 keys of 1,024 bytes, each of which may be written as a character reference. */
    private static final int MAX_DOCUMENT_BYTES = 8 << 20;

    private final Authorization authorization;
    private final ExecutorService workers =
            Executors.newFixedThreadPool(PARALLEL_DELETES, DaemonThreads.named("s3-delete"));

    public ObjectDeletes(Authorization authorization) {
        this.authorization = authorization;
    }

    /**
     * An Object element of DeleteObjects.
     *
     * @param version empty: the current version
     * @param etag that the object must have, as must the next two
     * @param size in bytes
     */
    record Deletion(
            String key,
            Optional<String> version,
            Optional<String> etag,
            Optional<Instant> lastModified,
            Optional<Long> size) {}

    /** @param quiet the response lists errors only */
    record DeleteRequest(boolean quiet, List<Deletion> objects) {}

    /**
     * Outcome of one deletion.
     *
     * @param version that the request names
     * @param marker the delete marker that was created or removed
     * @param error why nothing was deleted
     */
    record Outcome(String key, Optional<String> version, Optional<String> marker, Optional<S3Exception> error) {}

    /** Serves DeleteObject. */
    public void delete(S3Exchange exchange, Bucket bucket) {
        if (exchange.headers().has("If-None-Match")) {
            throw S3Exception.notImplemented("If-None-Match of a delete is not implemented; use If-Match.");
        }
        Deletion deletion = new Deletion(
                exchange.key(),
                exchange.versionId(),
                exchange.header("If-Match"),
                exchange.dateHeader("x-amz-if-match-last-modified-time"),
                exchange.header(IF_SIZE).map(ObjectDeletes::size));
        deletion.version().ifPresent(version -> exchange.http().auditKey(bucket.name(), deletion.key(), version, null));
        Outcome outcome = delete(bucket, deletion, Authorization.bypassesGovernance(exchange));
        outcome.version().or(outcome::marker).ifPresent(version -> exchange.setHeader("x-amz-version-id", version));
        if (outcome.marker().isPresent()) {
            exchange.setHeader("x-amz-delete-marker", "true");
        }
        exchange.respond(204);
    }

    private static long size(String header) {
        if (!header.matches("\\d{1,18}")) {
            throw S3Exception.invalidArgument(IF_SIZE + " must be a number of bytes", IF_SIZE, header);
        }
        return Long.parseLong(header);
    }

    /** @throws MoorageException LOCKED @throws S3Exception PreconditionFailed, ConditionalRequestConflict */
    private static Outcome delete(Bucket bucket, Deletion deletion, boolean bypassGovernance) {
        String key = deletion.key();
        Optional<String> version = deletion.version();
        VersionSelector selector = ObjectKeys.selector(version);
        String entryKey = ObjectKeys.entryKey(bucket, key, selector);
        Precondition.Builder precondition = Precondition.newBuilder();
        boolean isConditional = deletion.etag().isPresent()
                || deletion.size().isPresent()
                || deletion.lastModified().isPresent();
        if (isConditional) {
            Optional<Entry> matching = findMatching(bucket, deletion, selector);
            if (matching.isEmpty()) {
                return new Outcome(key, version, Optional.empty(), Optional.empty());
            }
            precondition.addVersionAnyOf(matching.get().getVersion());
            // A write may replace the null version.
            selector = VersionedStore.version(matching.get().getVersion());
        }
        VersionedStore versions = bucket.store().versions();
        if (version.isPresent()) {
            EntryChange change = versions.deleteVersion(entryKey, selector, bypassGovernance, bucket.options());
            boolean removedMarker =
                    change.getReplaced() && change.getPrevious().getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER;
            return new Outcome(key, version, removedMarker ? version : Optional.empty(), Optional.empty());
        }
        EntryChange change;
        try {
            change = entryKey.endsWith("/")
                    ? versions.deleteDirectoryMarker(entryKey, precondition.build(), bucket.options())
                    : bucket.store().delete(entryKey, precondition.build(), bucket.options());
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                throw e;
            }
            findMatching(bucket, deletion, VersionedStore.newest());
            throw new S3Exception(S3ErrorCode.CONDITIONAL_REQUEST_CONFLICT);
        }
        ObjectKeys.deleteMarkerBeside(bucket, entryKey);
        Optional<String> marker = change.hasDeleteMarker()
                ? Optional.of(new StoredObject(change.getDeleteMarker()).versionId())
                : Optional.empty();
        return new Outcome(key, Optional.empty(), marker, Optional.empty());
    }

    /** Serves DeleteObjects. Each key counts as a request for rights, rate limits and the audit log. */
    public void deleteAll(S3Exchange exchange, Bucket bucket) throws IOException {
        requireDigest(exchange);
        DeleteRequest request = read(new ByteArrayInputStream(exchange.document(MAX_DOCUMENT_BYTES)));
        boolean bypassGovernance = Authorization.bypassesGovernance(exchange);
        chargeVolume(exchange, bucket, request.objects());
        List<CompletableFuture<Outcome>> running = request.objects().stream()
                .map(deletion -> CompletableFuture.supplyAsync(
                        () -> delete(exchange, bucket, deletion, bypassGovernance), workers))
                .toList();
        List<Outcome> outcomes = running.stream().map(CompletableFuture::join).toList();
        int refused = (int) outcomes.stream()
                .filter(outcome -> outcome.error()
                        .filter(error -> error.status() == HttpURLConnection.HTTP_FORBIDDEN)
                        .isPresent())
                .count();
        exchange.http().chargeOnCredit(outcomes.size() - refused - 1, refused);
        for (Outcome outcome : outcomes) {
            exchange.http()
                    .auditKey(
                            bucket.name(),
                            outcome.key(),
                            outcome.version().orElse(""),
                            outcome.error().map(S3Exception::outcome).orElse(null));
        }
        exchange.respond(200, document(outcomes, request.quiet()));
    }

    /** The first check that succeeds applies the rate limits. They must refuse the whole request, before any key is deleted. */
    private void chargeVolume(S3Exchange exchange, Bucket bucket, List<Deletion> deletions) {
        for (Deletion deletion : deletions) {
            try {
                check(exchange, bucket, deletion);
                return;
            } catch (S3Exception | MoorageException e) {
                // The outcome of this deletion will report it.
            }
        }
    }

    private void check(S3Exchange exchange, Bucket bucket, Deletion deletion) {
        S3Target.checkKeyLength(deletion.key());
        authorization.checkDelete(exchange, bucket, deletion.key(), deletion.version());
    }

    /** Like AWS, insists on some digest of the list. */
    private static void requireDigest(S3Exchange exchange) {
        boolean hasDigest = exchange.header("Content-MD5").isPresent()
                || exchange.header("x-amz-trailer").isPresent()
                || exchange.headers().names().stream()
                        .anyMatch(name -> name.toLowerCase(Locale.ROOT).startsWith("x-amz-checksum-"))
                || exchange.hasSignedBody();
        if (!hasDigest) {
            throw new S3Exception(S3ErrorCode.INVALID_REQUEST, "Missing required header for this request: Content-MD5");
        }
    }

    private Outcome delete(S3Exchange exchange, Bucket bucket, Deletion deletion, boolean bypassGovernance) {
        try {
            check(exchange, bucket, deletion);
            return delete(bucket, deletion, bypassGovernance);
        } catch (S3Exception e) {
            return new Outcome(deletion.key(), deletion.version(), Optional.empty(), Optional.of(e));
        } catch (MoorageException e) {
            return new Outcome(deletion.key(), deletion.version(), Optional.empty(), Optional.of(S3Exception.of(e)));
        }
    }

    /**
     * Returns the version that meets the conditions of a deletion. Empty if there is no object, unless the deletion names an ETag (Amazon S3
     * user guide, "How to perform conditional deletes").
     *
     * @throws S3Exception PreconditionFailed, also for a delete marker; NoSuchKey
     */
    private static Optional<Entry> findMatching(Bucket bucket, Deletion deletion, VersionSelector selector) {
        VersionedStore.Found found = ObjectKeys.find(bucket, deletion.key(), selector);
        Optional<StoredObject> object = found.entry().map(StoredObject::new).filter(each -> !each.isDeleteMarker());
        if (object.isEmpty()) {
            if (deletion.etag().isEmpty()) {
                return found.entry();
            }
            throw found.entry().or(found::deleteMarker).isPresent()
                    ? new S3Exception(S3ErrorCode.PRECONDITION_FAILED).with("Condition", "If-Match")
                    : new S3Exception(S3ErrorCode.NO_SUCH_KEY).with("Key", deletion.key());
        }
        StoredObject current = object.get();
        boolean differs = deletion.etag()
                        .filter(tags -> !EntityTags.parse(tags).contains(current.etag()))
                        .isPresent()
                || deletion.size().filter(size -> size != current.size()).isPresent()
                || deletion.lastModified()
                        .filter(time ->
                                time.getEpochSecond() != current.lastModified().getEpochSecond())
                        .isPresent();
        if (differs) {
            throw new S3Exception(S3ErrorCode.PRECONDITION_FAILED);
        }
        return found.entry();
    }

    /** Reads a Delete document with 1 to 1,000 objects. @throws S3Exception MalformedXML */
    static DeleteRequest read(InputStream body) throws IOException {
        return XmlReader.readMasked(body, "Delete", xml -> {
            boolean[] quiet = {false};
            List<Deletion> objects = new ArrayList<>();
            xml.children(name -> {
                switch (name) {
                    case "Quiet" -> quiet[0] = xml.isTrue(name);
                    case "Object" -> {
                        if (objects.size() == MAX_OBJECTS) {
                            throw XmlReader.malformed("a Delete has at most " + MAX_OBJECTS + " objects");
                        }
                        objects.add(deletion(xml.fields("Key", "VersionId", "ETag", "LastModifiedTime", "Size")));
                    }
                    default -> throw XmlReader.unexpected(name);
                }
            });
            if (objects.isEmpty()) {
                throw XmlReader.malformed("a Delete must have at least one Object");
            }
            return new DeleteRequest(quiet[0], List.copyOf(objects));
        });
    }

    private static Deletion deletion(Fields fields) {
        return new Deletion(
                fields.text("Key")
                        .map(XmlCharacters::unmask)
                        .filter(key -> !key.isEmpty())
                        .orElseThrow(() -> XmlReader.malformed("an Object must have a Key")),
                fields.text("VersionId").filter(version -> !version.isEmpty()),
                fields.text("ETag").map(EntityTags::unquote),
                fields.date("LastModifiedTime"),
                fields.size("Size"));
    }

    /** The DeleteResult document. */
    static XmlDocument document(List<Outcome> outcomes, boolean quiet) {
        return xml -> xml.root("DeleteResult", () -> {
            for (Outcome outcome : outcomes) {
                if (outcome.error().isPresent()) {
                    xml.element("Error", () -> {
                        xml.echo("Key", outcome.key());
                        xml.optional("VersionId", outcome.version());
                        xml.text("Code", outcome.error().get().code().code());
                        xml.echo("Message", outcome.error().get().getMessage());
                    });
                } else if (!quiet) {
                    xml.element("Deleted", () -> {
                        xml.echo("Key", outcome.key());
                        xml.optional("VersionId", outcome.version());
                        outcome.marker().ifPresent(marker -> {
                            xml.text("DeleteMarker", true);
                            xml.text("DeleteMarkerVersionId", marker);
                        });
                    });
                }
            }
        });
    }

    @Override
    public void close() {
        workers.shutdown();
    }
}
