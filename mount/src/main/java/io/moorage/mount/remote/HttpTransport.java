package io.moorage.mount.remote;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.moorage.mount.control.ApiAccess;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiConnection;
import io.moorage.sdk.internal.ConnectionPool;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.PortOwner;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Posts the calls of one mount to an API server, on a pool of {@link ApiConnection}s. Thread-safe. */
@NullMarked
public final class HttpTransport implements Transport {
    private static final int MAX_IDLE_CONNECTIONS = 8;
    private static final int MAX_PROBLEM_BYTES = 16 * 1024;
    private static final Map<String, String> HEADERS =
            Map.of("User-Agent", "moorage-mount", "Content-Type", "application/octet-stream");

    private final String path;
    private final ResponseMemory responseMemory;
    private final ConnectionPool pool = new ConnectionPool(CaCertificates::context, MAX_IDLE_CONNECTIONS, false);

    public HttpTransport(String volume, ResponseMemory responseMemory) {
        this.path = "/mounts/" + PercentCoding.encode(volume);
        this.responseMemory = responseMemory;
    }

    @Override
    public MountResponse send(Attempt attempt) throws Failure {
        ApiAccess access = attempt.access();
        PortOwner owner = access.portOwner().isEmpty() ? null : PortOwner.decode(access.portOwner());
        ApiConnection connection = pool.take(
                new Endpoint(access.url(), access.certificateAuthority(), access.authorization(), "", owner),
                silentMs -> silentMs > attempt.silenceMs() || attempt.waiter().hasGivenUp());
        Stage stage = Stage.UNSENT;
        boolean isRead = false;
        try {
            pool.open(connection);
            stage = Stage.SENT;
            int status = post(connection, attempt);
            if (status != 200 || !connection.origin().isMoorage()) {
                throw refusal(status, connection);
            }
            stage = Stage.ANSWERED;
            MountResponse response = read(attempt, connection);
            isRead = true;
            return response;
        } catch (GeneralSecurityException e) {
            throw new Failure("the CA certificates cannot be read: " + Reasons.of(e), stage, 0, false);
        } catch (OutOfMemoryError e) {
            // Repeated failures in the stage ANSWERED end a call, and the writes that it carries are then dropped.
            throw new Failure(Reasons.of(e), stage == Stage.ANSWERED ? Stage.SENT : stage, 0, false);
        } catch (IOException e) {
            boolean timedOut = connection.wasStuck() && !attempt.waiter().hasGivenUp();
            String reason = connection.isPeerDead() ? "its machine acknowledges no packets" : Reasons.of(e);
            throw new Failure(timedOut ? "no answer in time" : reason, stage, 0, timedOut);
        } finally {
            pool.release(connection, isRead);
        }
    }

    /** The answer of a gateway is no refusal, whatever its status: the cluster may have carried the call out, or may do so later. */
    private static Failure refusal(int status, ApiConnection connection) throws IOException {
        boolean hasProblem = status >= 300 && connection.origin() != AnswerOrigin.OTHER_REQUEST;
        ApiException error =
                ApiException.of(status, hasProblem ? connection.body().readNBytes(MAX_PROBLEM_BYTES) : new byte[0], "");
        return error.isFromMoorage()
                ? new Failure(error.getMessage(), status == 500 ? Stage.ANSWERED : Stage.SENT, status, false)
                : new Failure(error.getMessage(), Stage.SENT, 0, false);
    }

    /** Posts the message with its length before it, and the payload after it. Returns the status. */
    private int post(ApiConnection connection, Attempt attempt) throws IOException {
        int size = attempt.request().getSerializedSize();
        ByteBuffer message = ByteBuffer.allocate(CodedOutputStream.computeUInt32SizeNoTag(size) + size);
        CodedOutputStream.newInstance(message.array()).writeMessageNoTag(attempt.request());
        MountClient.Payload payload = attempt.payload();
        MountClient.Payload.Reader reader = payload == null ? buffer -> {} : payload.open();
        long length = message.capacity() + (payload == null ? 0 : payload.length());
        return connection
                .send("POST", path, HEADERS, length, buffer -> {
                    int count = Math.min(message.remaining(), buffer.remaining());
                    buffer.put(message.array(), message.position(), count);
                    message.position(message.position() + count);
                    if (count == 0) {
                        reader.fill(buffer);
                    }
                })
                .getCode();
    }

    private MountResponse read(Attempt attempt, ApiConnection connection) throws IOException {
        InputStream body = connection.body();
        int length = CodedInputStream.readRawVarint32(body.read(), body);
        MountResponse response;
        try (ResponseMemory.Reservation reserved = responseMemory.reserve(attempt.waiter(), length)) {
            byte[] message = new byte[length];
            ByteStreams.readFully(body, message);
            response = MountResponse.parseFrom(message);
            if (response.getError() == MountError.MOUNT_ERROR_UNSPECIFIED) {
                attempt.receiver().receive(response, connection::receiveInto);
            }
        }
        // Reads what the receiver has left, so that the connection can be used again.
        body.close();
        return response;
    }

    @Override
    public void tick() {
        pool.tick();
    }

    @Override
    public void closeIdle() {
        pool.closeIdle();
    }
}
