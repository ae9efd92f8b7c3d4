package io.moorage.mount.budget;

import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.Reasons;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A limited number of direct buffers of one size. They are allocated when first needed, and the most recent one is reused first. Thread-safe. */
@NullMarked
public final class BufferPool {
    private static final Logger LOG = LoggerFactory.getLogger(BufferPool.class);

    private final int bufferBytes;
    private final Deque<ByteBuffer> free = new ArrayDeque<>();
    private int available;

    public BufferPool(int count, int bufferBytes) {
        this.available = count;
        this.bufferBytes = bufferBytes;
    }

    public synchronized ByteBuffer take(Waiter waiter) {
        waiter.waitsFor("a buffer");
        waiter.await(this, () -> available > 0 && hasFree());
        return next();
    }

    /** Returns a buffer if more than {@code reserve} are available; else null. */
    public synchronized @Nullable ByteBuffer poll(int reserve) {
        return available > reserve && hasFree() ? next() : null;
    }

    /** Allocates a buffer if none is free. Returns false if there is no memory for it now. */
    private boolean hasFree() {
        try {
            if (free.isEmpty()) {
                free.push(ByteBuffer.allocateDirect(bufferBytes));
            }
            return true;
        } catch (OutOfMemoryError e) {
            LOG.warn("A call has to wait for a buffer, or do without: {}", Reasons.of(e));
            return false;
        }
    }

    private ByteBuffer next() {
        available--;
        return free.pop().clear();
    }

    public synchronized void give(ByteBuffer buffer) {
        free.push(buffer);
        available++;
        notifyAll();
    }

    public synchronized int available() {
        return available;
    }
}
