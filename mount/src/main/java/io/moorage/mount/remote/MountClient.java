package io.moorage.mount.remote;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import io.moorage.mount.control.ApiAccess;
import io.moorage.mount.control.MountSettings;
import io.moorage.mount.linux.Errno;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLContext;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of one mount. Thread-safe; calls block.
 *
 * <p>A call is repeated until it is answered or its {@link Waiter} gives up, with a back-off from 10 ms to 0.5 s. It fails with {@link
 * Errno}. Something must call {@link #tick} a few times a second, which ends exchanges that are stuck.
 */
@NullMarked
public final class MountClient {
    private static final long MAX_SILENCE_MS = 20_000;
    private static final long MAX_IDLE_MS = 15_000;
    private static final int MAX_IDLE_CONNECTIONS = 8;
    private static final long MAX_BACK_OFF_MS = 500;
    private static final Duration WARN_AFTER = Duration.ofSeconds(5);

    /** Rotated credentials may arrive a little after the old ones have ended. Until then, accepted writes must not be dropped. */
    private static final Duration CREDENTIALS_GRACE = Duration.ofSeconds(10);

    /** A call that a server fails this often, with status 500 or in its response, will not succeed by waiting. */
    private static final int MAX_SERVER_FAILURES = 10;

    /** The bytes that follow a request. */
    public interface Payload {
        long length();

        /** Starts at the first byte, for each attempt. */
        Reader open();

        /** Yields the bytes in order. */
        interface Reader {
            /** Fills the buffer, as far as bytes are left. */
            void fill(ByteBuffer buffer);
        }
    }

    /** The bytes that follow a response. */
    @FunctionalInterface
    public interface Body {
        /** Moves at least one byte to the buffer. */
        void readSome(ByteBuffer target) throws IOException;
    }

    /** Takes a successful response while it arrives. If its connection breaks, it is called again with the next response. */
    @FunctionalInterface
    public interface Receiver {
        void receive(MountResponse response, Body body) throws IOException;
    }

    private final MountSettings settings;
    private final long stateVersion;
    private final LongSupplier session;
    private final ResponseMemory responseMemory;
    private final Consumer<String> warnings;
    private final Deque<ApiConnection> idle = new ConcurrentLinkedDeque<>();
    private final Set<ApiConnection> busy = ConcurrentHashMap.newKeySet();
    private volatile ApiAccess access;
    private volatile String problem = "";
    /** The credentials that got status 401, until a call succeeds. */
    private volatile @Nullable ApiAccess refused;

    private volatile long failingSince;
    private volatile long lastProgress = System.nanoTime();
    private @Nullable SSLContext tls;
    private String tlsTrusts = "";

    /** The session is sent with all calls that name none: reads need it for unlinked files. */
    public MountClient(
            MountSettings settings,
            long stateVersion,
            LongSupplier session,
            ResponseMemory responseMemory,
            Consumer<String> warnings) {
        this.settings = settings;
        this.stateVersion = stateVersion;
        this.session = session;
        this.responseMemory = responseMemory;
        this.warnings = warnings;
        this.access = settings.access();
    }

    public void setAccess(ApiAccess renewed) {
        access = renewed;
    }

    /** Why the latest attempt of any call has failed; empty if it was answered. */
    public String problem() {
        return problem;
    }

    /** How long all attempts have failed. */
    public Duration failingFor() {
        long since = failingSince;
        return since == 0 ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - since);
    }

    /** The System.nanoTime() of the last answer to a call that a program can wait for. */
    public long lastProgress() {
        return lastProgress;
    }

    public MountResponse call(Waiter waiter, MountRequest.Builder request) {
        return call(waiter, request, null, (response, body) -> {});
    }

    /** Returns the response, unless it has an error. */
    public MountResponse call(
            Waiter waiter, MountRequest.Builder request, @Nullable Payload payload, Receiver receiver) {
        return RemoteErrors.check(exchange(waiter, request, payload, receiver), warnings);
    }

    /** Returns the response, also if it has an error. */
    MountResponse exchange(Waiter waiter, MountRequest.Builder request, @Nullable Payload payload, Receiver receiver) {
        request.setRoot(settings.directory()).setStateVersion(stateVersion);
        if (request.getSession() == 0) {
            request.setSession(session.getAsLong());
        }
        long silenceMs = MAX_SILENCE_MS;
        int serverFailures = 0;
        for (long backOffMs = 0; ; backOffMs = Math.min(MAX_BACK_OFF_MS, Math.max(10, 2 * backOffMs))) {
            waiter.sleep(backOffMs);
            waiter.check();
            ApiConnection connection = takeConnection();
            boolean sent = false;
            boolean answered = false;
            boolean reusable = false;
            try {
                connection.begin(waiter, silenceMs);
                busy.add(connection);
                if (!connection.isConnected()) {
                    connection.connect(tlsFor(connection.access()));
                    connection.begin(waiter, silenceMs);
                }
                sent = true;
                ClassicHttpResponse http =
                        connection.post("/mounts/" + PercentCoding.encode(settings.volume()), request.build(), payload);
                answered = http.getCode() == 200 || http.getCode() == 500;
                if (http.getCode() != 200) {
                    throw refusal(http, connection.access(), request.hasDescribe());
                }
                MountResponse response = read(waiter, connection, http, receiver);
                reusable = !http.containsHeader("Connection")
                        || !http.getFirstHeader("Connection").getValue().equalsIgnoreCase("close");
                succeeded(request);
                return response;
            } catch (IOException e) {
                waiter.check();
                failed(access.url() + ": " + (connection.hasTimedOut() ? "no answer in time" : Reasons.of(e)));
                if (answered && ++serverFailures >= MAX_SERVER_FAILURES) {
                    warnings.accept(problem);
                    throw new Errno(Errno.EIO, problem);
                }
                if (sent && connection.hasTimedOut()) {
                    // A rate limit may keep a server silent for longer.
                    silenceMs = Math.min(2 * silenceMs, 16 * MAX_SILENCE_MS);
                }
                if (sent && request.hasRequest()) {
                    request.getRequestBuilder().setAttempt(request.getRequest().getAttempt() + 1);
                }
                closeIdle(0);
            } finally {
                busy.remove(connection);
                if (reusable && idle.size() < MAX_IDLE_CONNECTIONS) {
                    idle.push(connection);
                } else {
                    connection.close();
                }
            }
        }
    }

    private MountResponse read(Waiter waiter, ApiConnection connection, ClassicHttpResponse http, Receiver receiver)
            throws IOException {
        InputStream body = http.getEntity().getContent();
        int length = CodedInputStream.readRawVarint32(body.read(), body);
        MountResponse response;
        try (ResponseMemory.Reservation reserved = responseMemory.reserve(waiter, length)) {
            byte[] message = new byte[length];
            ByteStreams.readFully(body, message);
            response = MountResponse.parseFrom(message);
            if (response.getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                receiver.receive(response, target -> connection.receiveInto(body, target));
            }
        }
        // Reads what the receiver has left, so that the connection can be used again.
        body.close();
        return response;
    }

    /** Returns the exception for a status that may pass; throws for any other. */
    private IOException refusal(ClassicHttpResponse http, ApiAccess used, boolean describes) throws IOException {
        String reason = RemoteErrors.detail(http);
        // A server answers 429 to credentials that it has refused often. Waiting would not make them valid.
        int status = http.getCode() == 429 && used.equals(refused) ? 401 : http.getCode();
        refused = status == 401 ? used : refused;
        boolean mayBeRenewed = status == 401 && !describes && failingFor().compareTo(CREDENTIALS_GRACE) < 0;
        if (mayBeRenewed || RemoteErrors.isTemporary(status)) {
            return new IOException(reason);
        }
        problem = reason;
        warnings.accept(reason);
        throw new Errno(RemoteErrors.errnoOfStatus(status), reason);
    }

    private void succeeded(MountRequest.Builder request) {
        if (!request.hasPoll() && !request.hasRenewSession()) {
            lastProgress = System.nanoTime();
        }
        if (failingFor().compareTo(WARN_AFTER) > 0) {
            warnings.accept("the cluster answers again");
        }
        failingSince = 0;
        refused = null;
        problem = "";
    }

    private void failed(String reason) {
        problem = reason;
        if (failingSince == 0) {
            failingSince = System.nanoTime();
        } else if (failingFor().compareTo(WARN_AFTER) > 0) {
            warnings.accept("calls wait for the cluster: " + reason);
        }
    }

    private ApiConnection takeConnection() {
        for (ApiConnection connection = idle.poll(); connection != null; connection = idle.poll()) {
            if (connection.access().equals(access)) {
                return connection;
            }
            connection.close();
        }
        return new ApiConnection(access);
    }

    private synchronized @Nullable SSLContext tlsFor(ApiAccess server) throws IOException {
        if (!server.url().startsWith("https:")) {
            return null;
        }
        String trusted = server.certificateAuthority();
        if (tls == null || !tlsTrusts.equals(trusted)) {
            try {
                tls = trusted.isEmpty() ? SSLContext.getDefault() : CaCertificates.context(trusted);
            } catch (GeneralSecurityException e) {
                throw new IOException("the CA certificates cannot be read: " + Reasons.of(e), e);
            }
            tlsTrusts = trusted;
        }
        return tls;
    }

    public void tick() {
        busy.forEach(ApiConnection::closeIfStuck);
        closeIdle(MAX_IDLE_MS);
    }

    /** Closes the connections that were idle for at least a time. */
    public void closeIdle(long idleMs) {
        for (ApiConnection connection : List.copyOf(idle)) {
            if (connection.silentMs() >= idleMs && idle.remove(connection)) {
                connection.close();
            }
        }
    }
}
