package io.moorage.api.http;

import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.NullMarked;

/** The socket of a client, with what a {@link ResponseWriter} needs beyond Jetty's own, and with an idle timeout that spares slow readers. */
@NullMarked
final class ClientSocket extends SocketChannelEndPoint {
    private static final long SENT_BYTES_PER_TIMEOUT = 2 << 20;
    private static final long MAX_TIMEOUTS = 10;

    /** Linux doubles both sizes, and limits the large one to net.core.wmem_max. */
    private static final int SMALL_BUFFER_BYTES = 64 << 10;

    private static final int LARGE_BUFFER_BYTES = 2 << 20;

    /** Bytes that {@link #sendAhead} has sent, and that Jetty has not written yet. */
    private volatile int aheadBytes;

    private volatile boolean hasSmallBuffer;

    ClientSocket(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
        super(channel, selector, key, scheduler);
    }

    /**
     * Sends as many bytes as the kernel takes at once, and returns their number. No write of Jetty may be pending. The caller must then pass
     * the same bytes to Jetty, which counts them but does not send them again.
     */
    int sendAhead(ByteBuffer bytes) throws IOException {
        try {
            int sent = getChannel().write(bytes.duplicate());
            aheadBytes = sent;
            return sent;
        } catch (IOException e) {
            throw new EofException(e);
        }
    }

    /** Whether Jetty has caught up with {@link #sendAhead}. */
    boolean isInStep() {
        return aheadBytes == 0;
    }

    @Override
    public boolean flush(ByteBuffer... buffers) throws IOException {
        int ahead = aheadBytes;
        if (ahead == 0) {
            return super.flush(buffers);
        }
        boolean hasMore = false;
        for (ByteBuffer buffer : buffers) {
            int skipped = Math.min(ahead, buffer.remaining());
            buffer.position(buffer.position() + skipped);
            ahead -= skipped;
            hasMore |= buffer.hasRemaining();
        }
        aheadBytes = ahead;
        notIdle();
        return !hasMore || super.flush(buffers);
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
        if (getWriteFlusher().isPending()) {
            getWriteFlusher().completeWrite();
            long timeouts = Math.min(MAX_TIMEOUTS, 1 + getConnection().getBytesOut() / SENT_BYTES_PER_TIMEOUT);
            if (getIdleFor() < timeouts * getIdleTimeout()) {
                return getIdleTimeout();
            }
        }
        return super.checkIdleTimeout();
    }
}
