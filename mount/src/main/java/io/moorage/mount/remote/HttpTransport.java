package io.moorage.mount.remote;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import io.moorage.mount.control.ApiAccess;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.net.ssl.SSLContext;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Posts the calls of one mount to an API server, on a pool of {@link ApiConnection}s. Thread-safe. */
@NullMarked
public final class HttpTransport implements Transport {
    private static final long MAX_IDLE_MS = 15_000;
    private static final int MAX_IDLE_CONNECTIONS = 8;

    private final String path;
    private final ResponseMemory responseMemory;
    private final Deque<ApiConnection> idle = new ConcurrentLinkedDeque<>();
    private final Set<ApiConnection> busy = ConcurrentHashMap.newKeySet();
    private @Nullable SSLContext tls;
    private String tlsTrusts = "";

    public HttpTransport(String volume, ResponseMemory responseMemory) {
        this.path = "/mounts/" + PercentCoding.encode(volume);
        this.responseMemory = responseMemory;
    }

    @Override
    public MountResponse send(Attempt attempt) throws Failure {
        ApiConnection connection = takeConnection(attempt.access());
        Stage stage = Stage.UNSENT;
        boolean reusable = false;
        try {
            connection.begin(attempt.waiter(), attempt.silenceMs());
            busy.add(connection);
            if (!connection.isConnected()) {
                connection.connect(tlsFor(connection.access()));
                connection.begin(attempt.waiter(), attempt.silenceMs());
            }
            stage = Stage.SENT;
            ClassicHttpResponse http = connection.post(path, attempt.request(), attempt.payload());
            stage = http.getCode() == 200 || http.getCode() == 500 ? Stage.ANSWERED : Stage.SENT;
            if (http.getCode() != 200) {
                throw new Failure(RemoteErrors.detail(http), stage, http.getCode(), false);
            }
            MountResponse response = read(attempt, connection, http);
            reusable = !http.containsHeader("Connection")
                    || !http.getFirstHeader("Connection").getValue().equalsIgnoreCase("close");
            return response;
        } catch (IOException e) {
            boolean timedOut = connection.hasTimedOut();
            throw new Failure(timedOut ? "no answer in time" : Reasons.of(e), stage, 0, timedOut);
        } finally {
            busy.remove(connection);
            if (reusable && idle.size() < MAX_IDLE_CONNECTIONS) {
                idle.push(connection);
            } else {
                connection.close();
            }
        }
    }

    private MountResponse read(Attempt attempt, ApiConnection connection, ClassicHttpResponse http) throws IOException {
        InputStream body = http.getEntity().getContent();
        int length = CodedInputStream.readRawVarint32(body.read(), body);
        MountResponse response;
        try (ResponseMemory.Reservation reserved = responseMemory.reserve(attempt.waiter(), length)) {
            byte[] message = new byte[length];
            ByteStreams.readFully(body, message);
            response = MountResponse.parseFrom(message);
            if (response.getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                attempt.receiver().receive(response, target -> connection.receiveInto(body, target));
            }
        }
        // Reads what the receiver has left, so that the connection can be used again.
        body.close();
        return response;
    }

    private ApiConnection takeConnection(ApiAccess access) {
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

    @Override
    public void tick() {
        busy.forEach(ApiConnection::closeIfStuck);
        closeIdle(MAX_IDLE_MS);
    }

    @Override
    public void closeIdle() {
        closeIdle(0);
    }

    private void closeIdle(long idleMs) {
        for (ApiConnection connection : List.copyOf(idle)) {
            if (connection.silentMs() >= idleMs && idle.remove(connection)) {
                connection.close();
            }
        }
    }
}
