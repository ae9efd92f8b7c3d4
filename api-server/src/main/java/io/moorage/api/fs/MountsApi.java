package io.moorage.api.fs;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.moorage.api.errors.Problem;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.history.StateSelector;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.kv.Watchers;
import io.moorage.api.limits.LimitExceededException;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.BodyLengthException;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeMounts;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tree.MountErrors;
import io.moorage.protocol.v1.DeferredChange;
import io.moorage.protocol.v1.DescribeCall;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountTasks;
import io.moorage.protocol.v1.RequestId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Serves the calls of mount daemons. A call names files by their ids, so the sender needs its rights for the whole mounted directory, as for
 * a recursive operation of the REST API. The home group then confines the call to that directory. Thread-safe.
 */
@NullMarked
public final class MountsApi {

    private static final int MAX_HOLDER_NAME_BYTES = 512;

    private static final int HOLDER_BYTES = 16;

    /** Bounds how long a mount that has died keeps its directory and its locks. Daemons ask for 90 s. */
    private static final int MAX_TTL_MS = 600_000;

    private static final Set<MountRequest.CallCase> READER_CHANGES = Set.of(
            MountRequest.CallCase.OPEN_SESSION,
            MountRequest.CallCase.RENEW_SESSION,
            MountRequest.CallCase.CLOSE_SESSION,
            MountRequest.CallCase.SET_LOCK);

    /** Takes the reports of mounts about their recurring tasks. */
    public interface Reports {
        void add(String user, String volume, MountTasks report);
    }

    private final AuthorizedVolumes volumes;
    private final Reports reports;
    private final MountPolls polls;

    public MountsApi(AuthorizedVolumes volumes, Watchers watchers, Reports reports) {
        this.reports = reports;
        this.volumes = volumes;
        this.polls = new MountPolls(watchers);
    }

    public void serve(HttpExchange exchange) throws IOException {
        InputStream body = exchange.bodyStream();
        MountRequest request = MountRequest.getDefaultInstance();
        try {
            request = parse(exchange.counted(body, StoreLimits.MAX_MOUNT_REQUEST_BYTES));
        } finally {
            exchange.chargeSender(request.hasRenewSession());
        }
        exchange.setOperation(
                exchange.operation() + " " + request.getCallCase().name().toLowerCase(Locale.ROOT));
        try {
            new Call(exchange, request, body).run();
        } catch (MoorageException e) {
            Optional<MountError> error = e instanceof BodyLengthException ? Optional.empty() : MountErrors.of(e.code());
            if (error.isEmpty() || exchange.context().res().isCommitted()) {
                throw e;
            }
            exchange.context().res().resetBuffer();
            auditRefusal(exchange, request, error.get());
            respond(exchange, refusal(error.get(), Reasons.of(e)), 0);
        }
    }

    private static MountRequest parse(InputStream body) throws IOException {
        try {
            MountRequest request =
                    MountRequest.parseDelimitedFrom(ByteStreams.limit(body, StoreLimits.MAX_MOUNT_REQUEST_BYTES));
            if (request == null || request.getCallCase() == MountRequest.CallCase.CALL_NOT_SET) {
                throw Problem.invalid(
                        "the body has no call that this server knows; send a MountRequest, or upgrade the API servers");
            }
            return request;
        } catch (InvalidProtocolBufferException e) {
            throw Problem.invalid("the body must begin with a MountRequest of at most 1 MiB: " + Reasons.of(e));
        }
    }

    /** The response has the status 200, so the line gets the status that the REST API has for the cause. */
    private static void auditRefusal(HttpExchange exchange, MountRequest request, MountError error) {
        int status = switch (error) {
            case MOUNT_ERROR_QUOTA, MOUNT_ERROR_NO_SPACE -> 507;
            case MOUNT_ERROR_NOT_FOUND, MOUNT_ERROR_STALE -> 404;
            case MOUNT_ERROR_DENIED -> 403;
            case MOUNT_ERROR_OUTCOME_UNKNOWN -> 503;
            default -> 409;
        };
        exchange.auditKey(
                exchange.pathParam("volume"),
                request.getRoot() + "*",
                "",
                error == MountError.MOUNT_ERROR_DENIED
                        ? RequestOutcome.refused(status, "the mount may not make this change")
                        : RequestOutcome.of(status));
    }

    private static MountResponse refusal(MountError error, String message) {
        return MountResponse.newBuilder().setError(error).setMessage(message).build();
    }

    /** Writes a response, and returns the stream for the bytes that follow it. */
    private static OutputStream respond(HttpExchange exchange, MountResponse response, long moreBytes)
            throws IOException {
        int size = response.getSerializedSize();
        long length = CodedOutputStream.computeUInt32SizeNoTag(size) + size + moreBytes;
        exchange.context().contentType("application/x-protobuf").res().setContentLengthLong(length);
        OutputStream out = exchange.responseStream(length);
        response.writeDelimitedTo(out);
        return out;
    }

    private final class Call {

        private final HttpExchange exchange;
        private final MountRequest request;
        private final InputStream body;
        private final String volume;
        private final Scope mounted;
        private final boolean isReader;
        private int admitted;

        Call(HttpExchange exchange, MountRequest request, InputStream body) {
            this.exchange = exchange;
            // The holder tells storage nodes all that they need, also those that do not know the field.
            this.request = request.toBuilder().clearAsReader().build();
            this.isReader = request.getAsReader();
            this.body = body;
            this.volume = exchange.pathParam("volume");
            this.mounted = Scope.below(volume, request.getRoot());
        }

        void run() throws IOException {
            if (!request.hasWrite() && !request.hasBatch() && body.read() >= 0) {
                throw Problem.invalid("bytes follow the request, and only a write has some");
            }
            if (request.getStateVersion() != 0
                    || !request.getDescribe().getState().isEmpty()) {
                exchange.authorizer().requireGrants();
            }
            List<Permission> toChange = permissionsToChange();
            if (isReader && !toChange.isEmpty() && !READER_CHANGES.contains(request.getCallCase())) {
                throw Problem.invalid(
                        "as_reader is set, and " + request.getCallCase().name().toLowerCase(Locale.ROOT)
                                + " needs the session of a writer; leave the field out");
            }
            if (toChange.isEmpty()
                    || request.hasRenewSession()
                    || (request.hasBatch() && request.getBatch().getChangesCount() == 0)) {
                exchange.setRoutine();
            }
            exchange.authorizer().check(Permission.LIST, mounted);
            toChange.forEach(permission -> exchange.authorizer().check(permission, mounted));
            VolumeRef found = volumes.find(exchange, volume, request.getRoot());
            VolumeMounts mounts =
                    volumes.volumes().stores().apply(found).mounts().of(exchange.share());
            if (request.hasRead()) {
                read(mounts);
            } else if (request.getLookup().getMaxBytes() != 0) {
                lookUpWithBytes(mounts);
            } else if (request.hasPoll()) {
                respond(exchange, polls.await(exchange, volumes.keys(exchange, volume), request), 0);
            } else if (request.getDescribe().hasReport()) {
                reports.add(
                        exchange.authorizer().principal().name(),
                        volume,
                        request.getDescribe().getReport());
                respond(exchange, MountResponse.getDefaultInstance(), 0);
            } else if (request.hasDescribe()) {
                respond(exchange, describe(mounts), 0);
            } else {
                respond(exchange, toChange.isEmpty() ? mounts.query(request, holder()) : audited(change(mounts)), 0);
            }
        }

        /** An anonymous reader gets no session, because its locks could stop the writers. */
        private List<Permission> permissionsToChange() {
            return switch (request.getCallCase()) {
                case DESCRIBE, LOOKUP, STAT, LIST, READ, POLL, SEEK, TEST_LOCK, CALL_NOT_SET -> List.of();
                case OPEN_SESSION, RENEW_SESSION, CLOSE_SESSION, SET_LOCK ->
                    List.of(
                            isReader && !exchange.authorizer().principal().isAnonymous()
                                    ? Permission.LIST
                                    : Permission.WRITE);
                case CREATE, WRITE, RELEASE, CREATE_UNNAMED, LINK, COPY -> List.of(Permission.WRITE);
                // A deferred removal could not be refused in time.
                case REMOVE, MOVE, EXCHANGE, OPEN_EXCLUSIVE, BATCH -> List.of(Permission.WRITE, Permission.DELETE);
            };
        }

        private void read(VolumeMounts mounts) throws IOException {
            VolumeMounts.RangeRead range = mounts.read(request, holder());
            ByteArrayOutputStream prefix = new ByteArrayOutputStream();
            range.response().writeDelimitedTo(prefix);
            exchange.context().contentType("application/x-protobuf");
            exchange.download(
                    prefix.toByteArray(), range.bytes(), 0, range.response().getLength());
        }

        /** A file whose bytes cannot be read still has a name. Its reader gets the error. */
        private void lookUpWithBytes(VolumeMounts mounts) throws IOException {
            VolumeMounts.RangeRead range = mounts.read(request, holder());
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try {
                range.bytes().transferTo(0, range.response().getLength(), bytes);
            } catch (MoorageException | IOException e) {
                bytes.reset();
            }
            MountResponse response =
                    range.response().toBuilder().setLength(bytes.size()).build();
            OutputStream out = respond(exchange, response, bytes.size());
            bytes.writeTo(out);
            out.flush();
        }

        private MountResponse describe(VolumeMounts mounts) {
            String state = request.getDescribe().getState();
            long version = state.isEmpty()
                    ? request.getStateVersion()
                    : new StateSelector(volumes, exchange, volume).version("state", state);
            MountResponse.Builder response = mounts
                    .query(
                            request.toBuilder()
                                    .setStateVersion(version)
                                    .setDescribe(DescribeCall.getDefaultInstance())
                                    .build(),
                            holder())
                    .toBuilder();
            if (response.hasInfo() && version == 0 && !exchange.authorizer().allows(Permission.WRITE, mounted)) {
                response.getInfoBuilder()
                        .setLocksAsReader(response.getInfo().getReadOnlyReason().isEmpty())
                        .setReadOnlyReason(
                                "user '" + exchange.authorizer().principal().name() + "' may only read " + mounted
                                        + "; ask an administrator for a grant");
            }
            return response.build();
        }

        private MountResponse audited(MountResponse response) {
            response.getChangedKeysList().stream().distinct().forEach(key -> exchange.auditKey(volume, key));
            if (response.getError() != MountError.MOUNT_ERROR_UNSPECIFIED) {
                auditRefusal(exchange, request, response.getError());
            }
            return response.toBuilder().clearChangedKeys().build();
        }

        /** Counts each step of a batch as a request. The call itself has paid for the first. */
        private boolean admits(DeferredChange change) {
            try {
                if (admitted > 0) {
                    exchange.chargeBatched(true);
                }
            } catch (LimitExceededException e) {
                exchange.auditKey(volume, request.getRoot() + "*", "", RequestOutcome.refused(429, Reasons.of(e)));
                return false;
            }
            admitted++;
            exchange.chargeOnCredit(change.getStepsCount() - 1);
            return true;
        }

        private void checkTtl() {
            int ttlMs = request.hasOpenExclusive()
                    ? request.getOpenExclusive().getTtlMs()
                    : request.getOpenSession().getTtlMs();
            if (Integer.compareUnsigned(ttlMs, MAX_TTL_MS) > 0) {
                throw Problem.invalid("ttl_ms is " + Integer.toUnsignedString(ttlMs) + "; ask for at most " + MAX_TTL_MS
                        + ", and renew the session");
            }
        }

        private MountResponse change(VolumeMounts mounts) throws IOException {
            checkTtl();
            if (request.getStateVersion() != 0) {
                return refusal(
                        MountError.MOUNT_ERROR_READ_ONLY, "an earlier state cannot change; mount the present one");
            }
            if (request.hasBatch()) {
                return mounts.exclusive().apply(request, holder(), body, this::admits);
            }
            Optional<String> objection =
                    request.hasSetLock() ? LockRules.objection(mounts, request, holder(), isReader) : Optional.empty();
            if (objection.isPresent()) {
                return refusal(MountError.MOUNT_ERROR_DENIED, objection.get());
            }
            MountResponse.Builder described = request.hasOpenSession() || request.hasOpenExclusive()
                    ? describe(mounts).toBuilder()
                    : MountResponse.newBuilder();
            if (described.getError() != MountError.MOUNT_ERROR_UNSPECIFIED) {
                return described.build();
            }
            MountResponse response = mounts.change(withUser(withOwnRequestId()), holder(), body);
            if (request.hasRenewSession() && response.getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                // A mount that only writes makes no read from which it would learn this.
                return response.toBuilder().setIsEncrypted(mounts.isEncrypted()).build();
            }
            if (response.hasInfo() && request.hasOpenExclusive()) {
                // The mount keeps the answer, and others could change the directory until now.
                described = describe(mounts).toBuilder();
            }
            return response.hasInfo() ? described.mergeFrom(response).build() : response;
        }

        /** Adds the part of a holder's name that its sender cannot choose. */
        private MountRequest withUser(MountRequest call) {
            if (!call.hasOpenExclusive()) {
                return call;
            }
            int bytes = call.getOpenExclusive().getHolderNameBytes().size();
            if (bytes == 0 || bytes > MAX_HOLDER_NAME_BYTES) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                        "holder_name has " + bytes + " bytes; give 1 to " + MAX_HOLDER_NAME_BYTES);
            }
            MountRequest.Builder named = call.toBuilder();
            named.getOpenExclusiveBuilder()
                    .setHolderName(call.getOpenExclusive().getHolderName() + " (user '"
                            + exchange.authorizer().principal().name() + "')");
            return named.build();
        }

        /** Keeps a sender from getting or displacing the results of others. */
        private MountRequest withOwnRequestId() {
            if (!request.hasRequest()) {
                return request;
            }
            RequestId id = request.getRequest();
            ByteBuffer client = ByteBuffer.wrap(hash(id.getClientHigh() + " " + id.getClientLow()));
            return request.toBuilder()
                    .setRequest(id.toBuilder()
                            .setClientHigh(client.getLong())
                            .setClientLow(client.getLong())
                            .clearKey())
                    .build();
        }

        private ByteString holder() {
            return ByteString.copyFrom(hash(isReader ? "reader" : "holder"), 0, HOLDER_BYTES);
        }

        /** Only the last part, the root, may have a line break. */
        private byte[] hash(String purpose) {
            String text =
                    String.join("\n", purpose, exchange.authorizer().principal().name(), volume, request.getRoot());
            return Hashes.newSha256().digest(text.getBytes(StandardCharsets.UTF_8));
        }
    }
}
