package io.moorage.api.http;

import io.javalin.http.Context;
import io.moorage.protocol.bulk.BulkMessage;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.ee10.servlet.ServletApiResponse;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.ee10.servlet.ServletCoreResponse;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes a body of a known length to a client without blocking. Not thread-safe.
 *
 * <p>Jetty keeps the buffer of a write until the client has taken it. By then a pool may have lent that buffer to another user, so Jetty
 * gets only short copies. On a plain connection, all other bytes go to the socket directly and without a copy; see {@link
 * ClientSocket#sendAhead}.
 */
@NullMarked
final class ResponseWriter {
    /** One record of TLS. */
    private static final int COPIED_BYTES = 16 << 10;

    /** A client that is expected to be slow gets shorter records, because the last one waits in memory. */
    private static final int SLOW_COPIED_BYTES = 4 << 10;

    /** A write to a full socket serves only to learn when the socket has room again. */
    private static final int PROBE_BYTES = 512;

    private static final int MAX_SCRATCH_BYTES = 128 << 10;

    private final Response response;
    private final ClientSocket socket;
    private final boolean isPlain;

    /** Goes out with the first bytes; null afterwards. */
    private byte @Nullable [] prefix;

    private long leftBytes;
    private int copiedBytes = COPIED_BYTES;
    private byte[] copy = new byte[0];
    private CompletableFuture<?> write = CompletableFuture.completedFuture(null);

    private ResponseWriter(Response response, ClientSocket socket, boolean isPlain, byte[] prefix, long length) {
        this.response = response;
        this.socket = socket;
        this.isPlain = isPlain;
        this.prefix = prefix;
        this.leftBytes = length;
    }

    /**
     * Sets the length of a response, and returns its writer. Returns null if the body must go to the servlet's stream, as for a request
     * that the console makes for itself.
     *
     * @param length of the bytes that follow the prefix
     */
    static @Nullable ResponseWriter of(Context context, byte[] prefix, long length) {
        context.res().setContentLengthLong(prefix.length + length);
        ServletContextRequest request = ServletContextRequest.getServletContextRequest(context.req());
        if (!(context.res() instanceof ServletApiResponse)
                || request.isHead()
                || request.getServletContextResponse().isWritingOrStreaming()) {
            return null;
        }
        EndPoint end = request.getConnectionMetaData().getConnection().getEndPoint();
        boolean isPlain = true;
        while (end instanceof EndPoint.Wrapper wrapper) {
            isPlain &= !end.isSecure();
            end = wrapper.unwrap();
        }
        return end instanceof ClientSocket socket
                ? new ResponseWriter(
                        ServletCoreResponse.wrap(request, context.res(), false), socket, isPlain, prefix, length)
                : null;
    }

    /** Chooses small buffers for a client in a crowd, or large ones for speed. */
    void setExpectsSlowClient(boolean isSlow) {
        socket.setSmallBuffer(isSlow);
        copiedBytes = isSlow ? SLOW_COPIED_BYTES : COPIED_BYTES;
    }

    /** Takes at least one byte, and returns how many. The last write must have ended. Keeps no reference to the buffer. */
    int offer(ByteBuffer bytes) throws IOException {
        if (!isPlain || (prefix != null && bytes.remaining() <= copiedBytes)) {
            return writeCopy(bytes, copiedBytes);
        }
        int from = bytes.position();
        ByteBuffer head = prefix == null ? null : takeCopy(bytes, PROBE_BYTES);
        int sent = bytes.isDirect() ? sendAhead(head, bytes) : sendAheadFromHeap(head, bytes);
        if (sent == 0) {
            return head == null ? writeCopy(bytes, PROBE_BYTES) : PROBE_BYTES;
        }
        // The kernel has taken the head, and Jetty touches no socket for the other bytes. So both writes end at once.
        await();
        start(bytes.slice(bytes.position(), sent), sent);
        await();
        if (!socket.isInStep()) {
            socket.close();
            throw new IllegalStateException("Jetty has not counted the bytes that were sent ahead of it");
        }
        bytes.position(bytes.position() + sent);
        return bytes.position() - from;
    }

    /** The head is the start of the body, with which Jetty sends the headers. It is null if those have been sent. */
    private int sendAhead(@Nullable ByteBuffer head, ByteBuffer bytes) throws IOException {
        return head == null
                ? socket.sendAhead(bytes)
                : socket.sendAheadAfter(() -> start(head, PROBE_BYTES), head, bytes);
    }

    /** The JDK would copy an array into a temporary buffer of the same size, and keep that for each platform thread. */
    private int sendAheadFromHeap(@Nullable ByteBuffer head, ByteBuffer bytes) throws IOException {
        int length = Math.min(bytes.remaining(), MAX_SCRATCH_BYTES);
        ByteBuf scratch = BulkMessage.BUFFERS.directBuffer(length, length);
        try {
            return sendAhead(
                    head,
                    scratch.writeBytes(bytes.slice(bytes.position(), length)).nioBuffer());
        } finally {
            scratch.release();
        }
    }

    private int writeCopy(ByteBuffer bytes, int maxBytes) {
        int length = Math.min(bytes.remaining(), maxBytes);
        start(takeCopy(bytes, length), length);
        return length;
    }

    /** Returns the prefix, unless it has been sent, and a copy of the next bytes. */
    private ByteBuffer takeCopy(ByteBuffer bytes, int length) {
        int at = prefix == null ? 0 : prefix.length;
        if (isPlain || copy.length < at + length) {
            copy = new byte[at + length];
        }
        if (prefix != null) {
            System.arraycopy(prefix, 0, copy, 0, at);
            prefix = null;
        }
        bytes.get(copy, at, length);
        return ByteBuffer.wrap(copy, 0, at + length);
    }

    private void start(ByteBuffer bytes, int countedBytes) {
        leftBytes -= countedBytes;
        Callback.Completable ended = new Callback.Completable(Invocable.InvocationType.NON_BLOCKING);
        write = ended;
        response.write(leftBytes == 0, bytes, ended);
    }

    /** Waits until the last write has ended. The idle timeout of the connection bounds the wait. */
    void await() throws IOException {
        await(Long.MAX_VALUE);
    }

    /**
     * Returns whether the last write has ended within a time.
     *
     * @throws IOException if the client has left, or has stalled for the idle timeout
     */
    boolean await(long nanos) throws IOException {
        if (nanos == 0 && !write.isDone()) {
            return false;
        }
        try {
            write.get(nanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the download was interrupted");
        }
    }
}
