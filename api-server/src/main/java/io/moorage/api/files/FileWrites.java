package io.moorage.api.files;

import com.google.common.io.ByteStreams;
import com.google.common.io.CountingInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.javalin.http.Context;
import io.moorage.api.errors.Problem;
import io.moorage.api.history.SnapshotPath;
import io.moorage.api.history.StateSelector;
import io.moorage.api.history.StateSelector.SelectedKey;
import io.moorage.api.http.EntryPath;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.volume.FileOperations;
import io.moorage.client.volume.VolumeReplication;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.protocol.v1.StandbyResponse;
import io.moorage.protocol.v1.TreeChange;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** PUT, POST and DELETE of files and directories. A path that ends with "/" is a directory. */
public final class FileWrites {
    private static final int MAX_STANDBY_REQUEST_BYTES = 256 << 10;

    private static final String METADATA_PREFIX = "x-moorage-meta-";
    private static final int MAX_NAME_BYTES = 1024;

    private final AuthorizedVolumes volumes;
    private final ObjectFields objects;
    private final Predicate<String> storesOwners;
    private final PartVerifications verifications = new PartVerifications();

    /** @param storesOwners tests the name of a volume that exists */
    public FileWrites(AuthorizedVolumes volumes, ObjectFields objects, Predicate<String> storesOwners) {
        this.storesOwners = storesOwners;
        this.volumes = volumes;
        this.objects = objects;
    }

    public void put(HttpExchange exchange) throws IOException {
        Context context = exchange.context();
        EntryPath path = EntryPath.ofFile(exchange);
        FileOperations store = volumes.store(exchange, path.volume());
        Precondition condition = condition(exchange, path);
        if (path.key().isEmpty()) {
            throw Problem.invalid("the path names no file; put its key after /files/");
        }
        checkName("the path", path.key());
        List<MetadataItem> attributes = objects.attributes(exchange);
        if (path.key().endsWith("/")) {
            Digests.ofUpload(context).verify();
            PutOptions options =
                    new PutOptions(path.key(), "", metadata(context), condition, List::of).withAttributes(attributes);
            DirectoryOptions directory = asDirectory(withOwnership(exchange, path, options));
            VolumeStore allowed = volumes.storeForWriting(exchange, path.volume(), path.key());
            answer(exchange, path, allowed.versions().putDirectory(directory, once(exchange)));
            return;
        }
        Digests digests = Digests.ofUpload(context);
        PutOptions options = withOwnership(
                exchange,
                path,
                new PutOptions(
                        path.key(), objects.contentType(exchange), metadata(context), condition, digests::verify));
        volumes.chargeUpload(exchange, path.volume(), path.key());
        CountingInputStream body = new CountingInputStream(exchange.bodyStream());
        // The store asks for the attributes after the last byte, and before it commits.
        PutOptions whole = options.withAttributesAtEnd(() -> {
            if (body.getCount() == 0 && digests.isEmpty()) {
                checkEmptyBody(volumes, exchange, path);
            }
            return attributes;
        });
        answer(
                exchange,
                path,
                store.put(
                        objects.withEncryption(exchange, path.volume(), whole, body::getCount),
                        digests.compute(body),
                        context.req().getContentLengthLong(),
                        once(exchange)));
    }

    /** Whether the sender knows neither the length that it sends nor the file that it replaces, as with {@code curl -T -}. */
    private static boolean isBlindStream(Context context) {
        return (context.header("Transfer-Encoding") != null
                        || context.header(HttpExchange.SENT_TRANSFER_ENCODING) != null)
                && context.header("If-Match") == null
                && context.header("If-None-Match") == null;
    }

    /**
     * Checks a PUT of a file or key whose body was empty. A pipe is empty if its writer has failed at once. That must not cost the last
     * good content.
     *
     * @throws Problem 400
     */
    public static void checkEmptyBody(AuthorizedVolumes volumes, HttpExchange exchange, EntryPath path) {
        if (isBlindStream(exchange.context())
                && volumes.storeForWriting(exchange, path.volume(), path.key())
                        .stat(path.key(), exchange.callOptions().withConsistency(Consistency.CONSISTENCY_STRONG))
                        .filter(present -> present.getSize() > 0)
                        .isPresent()) {
            throw Problem.invalid("the chunked body is empty, so '" + path.key()
                    + "' stays as it is; to empty it, send Content-Length: 0");
        }
    }

    private Precondition condition(HttpExchange exchange, EntryPath path) {
        return EntityConditions.ofWrite(
                exchange.context(),
                () -> volumes.entryForCondition(exchange, path.volume(), path.key(), exchange.callOptions()));
    }

    private PutOptions withOwnership(HttpExchange exchange, EntryPath path, PutOptions options) throws IOException {
        String header = exchange.context().header(PosixBody.HEADER);
        if (header == null) {
            return options;
        }
        PosixFields fields = PosixBody.ofHeader(header).toFields(path.key(), options.metadata(), Instant.now());
        // The right comes first, so that a refusal reveals nothing about the volume.
        volumes.storeForWriting(exchange, path.volume(), path.key());
        if (!storesOwners.test(path.volume())) {
            throw PosixBody.notMountable(path.volume());
        }
        return options.withPosix(fields);
    }

    static DirectoryOptions asDirectory(PutOptions options) {
        return new DirectoryOptions(
                options.key(),
                "",
                options.metadata(),
                options.attributes().get(),
                options.precondition(),
                options.posix());
    }

    public void post(HttpExchange exchange) throws IOException {
        EntryPath path = EntryPath.ofFile(exchange);
        FileOperations store = volumes.store(exchange, path.volume());
        String operation = exchange.query("op");
        exchange.audit().setOperation(operation);
        switch (operation) {
            case "append" -> append(exchange, path, store);
            case "move", "copy" -> moveOrCopy(exchange, path, store, operation.equals("move"));
            case "begin-upload" -> {
                FileUploads upload = new FileUploads(volumes, exchange, path);
                upload.begin(withOwnership(exchange, path, upload.optionsOfHeaders(metadata(exchange.context()))));
            }
            case "upload-part" -> new FileUploads(volumes, exchange, path).putPart();
            case "move-parts" ->
                answer(
                        exchange,
                        path,
                        new FileUploads(volumes, exchange, path).complete(metadata(exchange.context()), verifications));
            case "abort-upload" -> new FileUploads(volumes, exchange, path).abort();
            default ->
                throw Problem.invalid("op '" + operation
                        + "' must be append, move or copy, or begin-upload, upload-part, move-parts or abort-upload");
        }
    }

    private void append(HttpExchange exchange, EntryPath path, FileOperations store) throws IOException {
        checkName("the path", path.key());
        Context context = exchange.context();
        Precondition.Builder condition = condition(exchange, path).toBuilder();
        String offset = context.header("X-Append-Offset");
        if (offset != null) {
            condition.setSize(HttpExchange.number("X-Append-Offset", offset, 0, Long.MAX_VALUE));
        }

        volumes.chargeUpload(exchange, path.volume(), path.key());
        try {
            answer(
                    exchange,
                    path,
                    store.append(
                            path.key(),
                            exchange.header("Content-Type"),
                            condition.build(),
                            exchange.bodyStream(),
                            context.req().getContentLengthLong(),
                            once(exchange)));
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_PRECONDITION_FAILED) {
                // Finds out which condition failed only now, to save successful appends a call.
                store.stat(path.key(), exchange.callOptions()).ifPresent(EncryptedEntries::refuse);
            }
            throw e;
        }
    }

    private void moveOrCopy(HttpExchange exchange, EntryPath path, FileOperations store, boolean move)
            throws IOException {
        String to = exchange.query("to");
        if (to.isEmpty()) {
            throw Problem.invalid(
                    "the query parameter 'to' is missing: the key to " + (move ? "move" : "copy") + " to");
        }
        checkName("to", to);
        exchange.audit().setTransfer(path.volume(), path.key(), path.volume(), to);
        Precondition target = conditionOfTarget(exchange);
        TreeChange change;
        if (move) {
            checkNotInSnapshot(exchange, path);
            change = store.rename(path.key(), to, condition(exchange, path), target, once(exchange));
        } else {
            SelectedKey from = new StateSelector(volumes, exchange, path.volume()).select(path.key());
            Precondition source = EntityConditions.ofWrite(
                    exchange.context(),
                    () -> volumes.entryForCondition(exchange, path.volume(), from.key(), from.call()));
            change = store.copy(from.key(), to, source, target, "", null, exchange.once(from.call()));
        }
        exchange.json(200, new FileListing.Transferred(change.getEntries()));
    }

    private static Precondition conditionOfTarget(HttpExchange exchange) {
        String version = exchange.queryOrNull("toVersion");
        boolean overwrites = exchange.flag("overwrite");
        return version == null
                ? Precondition.newBuilder().setMustNotExist(!overwrites).build()
                : Precondition.newBuilder()
                        .addVersionAnyOf(HttpExchange.number("toVersion", version, 1, Long.MAX_VALUE))
                        .build();
    }

    static void requireSession(HttpExchange exchange, String option) {
        if (exchange.header("X-Moorage-Session").isEmpty()) {
            throw Problem.invalid(
                    option + " needs the header X-Moorage-Session, which tells a repetition from a new request");
        }
    }

    static CallOptions once(HttpExchange exchange) {
        return exchange.once(exchange.callOptions());
    }

    public void delete(HttpExchange exchange) throws IOException {
        EntryPath path = EntryPath.ofFile(exchange);
        FileOperations store = volumes.store(exchange, path.volume());
        Precondition condition = condition(exchange, path);
        checkNotInSnapshot(exchange, path);
        boolean directory = path.key().isEmpty() || path.key().endsWith("/");
        boolean isOnce = exchange.query("recursive").equals("once");
        if (isOnce) {
            requireSession(exchange, "recursive=once");
        }
        boolean isRecursive = isOnce || exchange.flag("recursive");
        boolean ignoresMissing = exchange.flag("ignoreMissing");
        if (directory && isRecursive) {
            TreeDeletion.run(exchange, path, store);
        } else if (directory) {
            try {
                store.removeDirectory(path.key(), condition, once(exchange));
            } catch (MoorageException e) {
                if (!ignoresMissing || e.code() != ErrorCode.ERROR_CODE_NOT_FOUND) {
                    throw e;
                }
            }
            exchange.context().status(204);
        } else {
            EntryChange change = store.delete(path.key(), condition, once(exchange));
            if (!change.getReplaced() && !ignoresMissing) {
                throw path.notFound();
            }
            exchange.context().status(204);
        }
    }

    private void checkNotInSnapshot(HttpExchange exchange, EntryPath path) {
        if (new StateSelector(volumes, exchange, path.volume())
                .snapshotPath(path.key())
                .isPresent()) {
            throw Problem.invalid("the path " + SnapshotPath.readOnlyMessage(path.key()));
        }
    }

    private void answer(HttpExchange exchange, EntryPath path, EntryChange change) throws IOException {
        Context context = exchange.context();
        context.header("ETag", EntityConditions.etag(change.getEntry()));
        context.header("Location", "/storage/volumes/" + path.volume() + "/files/" + EntryPath.encode(path.key()));
        exchange.json(
                change.getReplaced() ? 200 : 201,
                EntryJson.of(
                        change.getEntry(),
                        null,
                        objects.shown(change.getEntry(), exchange.authorizer(), path.volume(), path.key())));
    }

    private static List<MetadataItem> metadata(Context context) {
        List<MetadataItem> items = new ArrayList<>();
        for (String name : Collections.list(context.req().getHeaderNames())) {
            String lower = name.toLowerCase(Locale.ROOT);
            if (lower.startsWith(METADATA_PREFIX) && lower.length() > METADATA_PREFIX.length()) {
                items.add(MetadataItem.newBuilder()
                        .setName(lower.substring(METADATA_PREFIX.length()))
                        .setValue(decode(name, context.header(name)))
                        .build());
            }
        }
        return items;
    }

    /** Headers are ASCII, so clients percent-encode other characters. */
    private static String decode(String name, String value) {
        try {
            return value.contains("%") ? URLDecoder.decode(value.replace("+", "%2B"), StandardCharsets.UTF_8) : value;
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(name + " '" + value + "' is not percent-encoded UTF-8");
        }
    }

    /**
     * Refuses names that a file system or a URL would misread. S3 may create keys with such names, which can be read and deleted here.
     *
     * @param field names the faulty part of the request in the error
     */
    static void checkName(String field, String key) {
        if (SnapshotPath.isReserved(key)) {
            throw Problem.invalid(field + " " + SnapshotPath.readOnlyMessage(key));
        }
        int length = key.getBytes(StandardCharsets.UTF_8).length;
        if (length > MAX_NAME_BYTES) {
            throw Problem.invalid(field + " has " + length + " bytes; at most " + MAX_NAME_BYTES + " are allowed");
        }
        for (int i = 0; i < key.length(); i++) {
            char c = key.charAt(i);
            if (Character.isISOControl(c)) {
                throw Problem.invalid(String.format(
                        Locale.ROOT,
                        "%s has the control character U+%04X at position %d; remove it",
                        field,
                        (int) c,
                        i));
            }
        }
        String[] segments = key.split("/", -1);
        for (int i = 0; i < segments.length; i++) {
            boolean last = i == segments.length - 1;
            if (segments[i].isEmpty() && !last || segments[i].equals(".") || segments[i].equals("..")) {
                throw Problem.invalid(field + " '" + key + "' has '" + segments[i] + "' as segment " + (i + 1)
                        + "; write the path without it");
            }
        }
    }

    /** The S3 front end implements this, because it has the rules of policies and uses this package. */
    public interface Denials {
        /**
         * Changes the policy of a standby that has accepted a round, unless it has the statements.
         *
         * @param denials as in {@code StandbyRequest.denials}
         * @return why the policy lacks them; empty if it has them
         */
        String store(HttpExchange exchange, String volume, String denials);
    }

    /** Serves a request of the volume's other site, as standby.proto defines it. Needs an Admin grant for the whole volume. */
    public void replicate(HttpExchange exchange, Denials denials) throws IOException {
        VolumeReplication replication =
                volumes.store(exchange, exchange.pathParam("volume")).replication();
        InputStream body = exchange.bodyStream();
        StandbyRequest.Builder request = StandbyRequest.newBuilder();
        try {
            request.mergeDelimitedFrom(ByteStreams.limit(body, MAX_STANDBY_REQUEST_BYTES));
        } catch (InvalidProtocolBufferException e) {
            throw Problem.invalid("the body must begin with a StandbyRequest: " + e.getMessage());
        }
        exchange.audit().setOperation(request.getOperationCase().name().toLowerCase(Locale.ROOT));
        checkReplicatedKey(exchange, request.build());
        boolean refusesBase = request.hasGreet()
                && !exchange.authorizer()
                        .forEarlierStates()
                        .allows(Permission.READ, Scope.below(exchange.pathParam("volume"), ""));
        StandbyResponse.Builder response =
                replication.receive(request.build(), body).toBuilder().setRefusesBase(refusesBase);
        if (request.hasBegin() && request.hasDenials()) {
            response.setDenialsProblem(denials.store(exchange, exchange.pathParam("volume"), request.getDenials()));
        }
        exchange.context()
                .contentType("application/x-protobuf")
                .result(response.build().toByteArray());
    }

    /** Applies the policy of the volume to the key that the other site changes, by the actions that S3 has for replication. */
    private static void checkReplicatedKey(HttpExchange exchange, StandbyRequest request) {
        String base = request.getContent().getBaseKey();
        if (!base.isEmpty()) {
            // This copies from an earlier state.
            exchange.authorizer().requireGrants();
            exchange.authorizer().check(Permission.READ, Scope.key(exchange.pathParam("volume"), base));
        }
        String key = switch (request.getOperationCase()) {
            case PUT -> request.getPut().getKey();
            case COMPLETE_UPLOAD -> request.getCompleteUpload().getKey();
            default -> request.getDelete();
        };
        if (!key.isEmpty()) {
            String volume = exchange.pathParam("volume");
            exchange.authorizer()
                    .checkNotDenied(
                            request.hasDelete() ? "s3:ReplicateDelete" : "s3:ReplicateObject", Scope.key(volume, key));
            exchange.auditKey(volume, key);
        }
    }
}
