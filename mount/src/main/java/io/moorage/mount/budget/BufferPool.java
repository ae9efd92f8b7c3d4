package io.moorage.mount.budget;

import io.moorage.mount.remote.Waiter;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A limited number of direct buffers of one size. They are allocated when first needed, and the most recent one is reused first. Thread-safe. */
@NullMarked
public final class BufferPool {
    private final int bufferBytes;
    private final Deque<ByteBuffer> free = new ArrayDeque<>();
    private int available;

    public BufferPool(int count, int bufferBytes) {
        this.available = count;
        this.bufferBytes = bufferBytes;
    }

    public synchronized ByteBuffer take(Waiter waiter) {
        waiter.waitsFor("a buffer");
        waiter.await(this, () -> available > 0);
        return next();
    }

    /** Returns a buffer if more than {@code reserve} are available; else null. */
    public synchronized @Nullable ByteBuffer poll(int reserve) {
        return available > reserve ? next() : null;
    }

    private ByteBuffer next() {
        available--;
        return free.isEmpty()
                ? ByteBuffer.allocateDirect(bufferBytes)
                : free.pop().clear();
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
