package io.moorage.api.http;

import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The socket of a client, with buffers that suit the client's pace. It also decides how long its client may be silent.
 * Jetty's idle timeout only says how often that is checked, because a stopping Jetty shortens it for all connections alike.
 */
@NullMarked
final class ClientSocket extends SocketChannelEndPoint {
    /** Outlasts the pools of nginx (60 s), Go (90 s) and Caddy (2 min). A request fails if it is sent while the server closes its connection. */
    private static final long BETWEEN_REQUESTS_MS = 180_000;

    private static final long SENT_BYTES_PER_TIMEOUT = 2 << 20;
    private static final long MAX_TIMEOUTS = 10;

    /** Linux doubles both sizes, and limits the large one to net.core.wmem_max. */
    private static final int SMALL_BUFFER_BYTES = 64 << 10;

    private static final int LARGE_BUFFER_BYTES = 2 << 20;

    private final SocketReader reader = new SocketReader(super::fill);
    private final Executor executor;
    private final Object writeLock = new Object();
    private volatile boolean hasSmallBuffer;

    private final long maxPauseMs;
    private final BooleanSupplier isStopping;

    /** Whether the client is between two requests. */
    private volatile BooleanSupplier isBetweenRequests = () -> true;

    /** @param maxPauseMs how long the client may be silent within a request; negative for no limit */
    ClientSocket(
            SocketChannel channel,
            ManagedSelector selector,
            SelectionKey key,
            Scheduler scheduler,
            Executor executor,
            long maxPauseMs,
            BooleanSupplier isStopping) {
        super(channel, selector, key, scheduler);
        this.maxPauseMs = maxPauseMs < 0 ? Long.MAX_VALUE / MAX_TIMEOUTS : maxPauseMs;
        this.isStopping = isStopping;
        this.executor = executor;
    }

    /** Returns the socket below the layers of TLS and of the PROXY protocol. */
    static ClientSocket of(Connection connection) {
        return below(connection.getEndPoint());
    }

    static ClientSocket below(EndPoint layer) {
        EndPoint end = layer;
        while (end instanceof EndPoint.Wrapper wrapper) {
            end = wrapper.unwrap();
        }
        return (ClientSocket) end;
    }

    /** Starts the time between two requests, which ends with the first byte of the next one. */
    void awaitRequest(Connection http) {
        long receivedBytes = http.getBytesIn();
        isBetweenRequests = () -> http.getBytesIn() == receivedBytes;
    }

    void beginRequest() {
        isBetweenRequests = () -> false;
    }

    /**
     * After a connection's last answer, the request lasts until the client closes. The kernel may still hold megabytes of that answer, which
     * are lost if the pod ends.
     */
    void endRequest(Connection http) {
        if (!isOutputShutdown()) {
            awaitRequest(http);
        }
    }

    @Override
    public boolean flush(ByteBuffer... buffers) throws IOException {
        synchronized (writeLock) {
            return super.flush(buffers);
        }
    }

    /** Runs an action while the kernel reads no buffer for this socket. Writes never block, so this waits only for a system call. */
    void betweenWrites(Runnable action) {
        synchronized (writeLock) {
            action.run();
        }
    }

    @Override
    public int fill(ByteBuffer target) throws IOException {
        int bytes = reader.fill(target);
        if (bytes > 0) {
            notIdle();
        }
        return bytes;
    }

    /** The selector knows nothing of the bytes that were read ahead. */
    @Override
    protected void needsFillInterest() {
        if (reader.hasBytes()) {
            executor.execute(() -> getFillInterest().fillable());
        } else {
            super.needsFillInterest();
        }
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
        reader.close();
        super.onClose(cause);
    }

    /**
     * Limits the kernel's buffer, or lifts that limit. The kernel would keep up to 4 MiB for each slow reader, and a container pays for that
     * memory. A socket keeps the kernel's own tuning until its buffer is first made small.
     */
    void setSmallBuffer(boolean isSmall) {
        if (isSmall != hasSmallBuffer) {
            hasSmallBuffer = isSmall;
            try {
                getChannel()
                        .setOption(StandardSocketOptions.SO_SNDBUF, isSmall ? SMALL_BUFFER_BYTES : LARGE_BUFFER_BYTES);
            } catch (IOException e) {
                // The socket is closed, which the next write reports.
            }
        }
    }

    /**
     * Returns the milliseconds until the next check. Buffers hide a reader's progress in two ways:
     *
     * <ul>
     *   <li>Linux reports a socket as writable only when a third of its buffer is free, but accepts bytes sooner. So the check for
     *       idleness first retries the blocked write.
     *   <li>The client's kernel and proxies also ask for more only when much of their buffers is free. They hold no more than was sent,
     *       so a blocked write may wait longer on a connection that has sent more.
     * </ul>
     */
    @Override
    protected long checkIdleTimeout() {
        long allowedMs = maxPauseMs;
        if (getWriteFlusher().isPending()) {
            getWriteFlusher().completeWrite();
            allowedMs *= Math.min(MAX_TIMEOUTS, 1 + getConnection().getBytesOut() / SENT_BYTES_PER_TIMEOUT);
        } else if (isBetweenRequests.getAsBoolean()) {
            allowedMs = isStopping.getAsBoolean() || isOutputShutdown() ? 0 : Math.max(allowedMs, BETWEEN_REQUESTS_MS);
        }
        long leftMs = allowedMs - getIdleFor();
        return leftMs > 0 ? Math.min(leftMs, getIdleTimeout()) : super.checkIdleTimeout();
    }
}
