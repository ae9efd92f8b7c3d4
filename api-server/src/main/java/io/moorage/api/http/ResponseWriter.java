package io.moorage.api.http;

import io.javalin.http.Context;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.ee10.servlet.ServletApiResponse;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.ee10.servlet.ServletCoreResponse;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.Invocable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes a body of a known length to a client without blocking. Not thread-safe.
 *
 * <p>Jetty keeps the buffer of a write until the client has taken it. By then a pool may have lent that buffer to another user, so Jetty
 * gets only copies. Those are long for a quick client, as long as there are {@link SocketBuffers}.
 */
@NullMarked
final class ResponseWriter implements AutoCloseable {
    /** With the headers and after its encryption, such a write still fits into the pool's size of 512 KiB. */
    static final int LONG_WRITE_BYTES = 480 << 10;
    /** The longest write while more than half of the {@link SocketBuffers} are lent. */
    private static final int SCARCE_WRITE_BYTES = 64 << 10;
    /** One record of TLS. */
    private static final int COPIED_BYTES = TlsConnection.RECORD_BYTES;

    /** A client that is expected to be slow gets shorter records, because the last one waits in memory. */
    private static final int SLOW_COPIED_BYTES = 4 << 10;

    private static final byte[] NO_BYTES = {};

    private final Response response;
    private final ClientSocket socket;

    /** Goes out with the first bytes; empty afterwards. */
    private byte[] prefix;

    private long leftBytes;
    private boolean expectsSlowClient;
    private ByteBuffer shortCopy = ByteBuffer.wrap(NO_BYTES);
    private CompletableFuture<?> write = CompletableFuture.completedFuture(null);

    private ResponseWriter(Response response, ClientSocket socket, byte[] prefix, long length) {
        this.response = response;
        this.socket = socket;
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
        return new ResponseWriter(
                ServletCoreResponse.wrap(request, context.res(), false),
                ClientSocket.of(request.getConnectionMetaData().getConnection()),
                prefix,
                length);
    }

    /** Chooses small buffers for a client in a crowd, or large ones for speed. */
    void setExpectsSlowClient(boolean isSlow) {
        socket.setSmallBuffer(isSlow);
        expectsSlowClient = isSlow;
    }

    /**
     * Takes at least one byte, and returns how many. The last write must have ended. Neither moves the buffer's position, nor keeps a reference to it.
     *
     * @param isClientSlow whether the client has kept this response waiting, and so should not hold a long buffer
     */
    int offer(ByteBuffer bytes, boolean isClientSlow) {
        int length = Math.min(
                bytes.remaining(), SocketBuffers.OF_PROCESS.isScarce() ? SCARCE_WRITE_BYTES : LONG_WRITE_BYTES);
        RetainableByteBuffer lent = length > COPIED_BYTES && !expectsSlowClient && !isClientSlow
                ? SocketBuffers.OF_PROCESS.tryTake(prefix.length + length)
                : null;
        if (lent == null) {
            length = Math.min(length, expectsSlowClient ? SLOW_COPIED_BYTES : COPIED_BYTES);
            if (shortCopy.capacity() < prefix.length + length) {
                shortCopy = ByteBuffer.allocate(prefix.length + length);
            }
        }
        ByteBuffer copy = lent == null ? shortCopy : lent.getByteBuffer();
        copy.clear().put(prefix).put(bytes.slice(bytes.position(), length)).flip();
        prefix = NO_BYTES;
        leftBytes -= length;
        Callback.Completable ended = new Callback.Completable(Invocable.InvocationType.NON_BLOCKING);
        write = ended;
        response.write(leftBytes == 0, copy, lent == null ? ended : Callback.from(lent::release, ended));
        return length;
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
            if (e.getCause() instanceof ClosedChannelException) {
                throw new EofException(e.getCause());
            }
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the download was interrupted");
        }
    }

    /** Cuts the connection if a write is pending. Jetty would forget that write when the handler returns, and keep its buffer lent. */
    @Override
    public void close() {
        if (!write.isDone()) {
            socket.close();
            // Unlike get, join ignores an interrupt. A write fails at once on a closed socket.
            var _ = write.handle((done, failure) -> true)
                    .completeOnTimeout(false, 10, TimeUnit.SECONDS)
                    .join();
        }
    }
}
