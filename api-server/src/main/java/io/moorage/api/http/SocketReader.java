package io.moorage.api.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.eclipse.jetty.util.BufferUtil;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads a socket in long steps while its client sends faster than Jetty reads. Jetty's own buffers must be short, because each waiting
 * upload keeps them. This class holds one of the {@link SocketBuffers} only until Jetty has taken its bytes. Thread-safe.
 */
@NullMarked
final class SocketReader {
    private static final int READ_BYTES = 256 << 10;

    /** Reads as {@link org.eclipse.jetty.io.EndPoint#fill} does, without blocking. */
    interface Source {
        int fill(ByteBuffer target) throws IOException;
    }

    private final Source socket;

    /** Null unless it has bytes. */
    @GuardedBy("this")
    private @Nullable RetainableByteBuffer ahead;

    /** Whether the last read has filled its target, so that the socket is likely to have more. */
    @GuardedBy("this")
    private boolean isBehind;

    @GuardedBy("this")
    private boolean isClosed;

    SocketReader(Source socket) {
        this.socket = socket;
    }

    /** Appends bytes to the target, and returns their number; -1 at the end of the stream. For one thread at a time. */
    int fill(ByteBuffer target) throws IOException {
        int space = BufferUtil.space(target);
        int bytes = takeAhead(target);
        if (bytes > 0 || hasBytes()) {
            return bytes;
        }
        // The socket is read without the lock, because it closes itself at the end of the stream.
        RetainableByteBuffer lent = wantsLongRead() ? SocketBuffers.OF_PROCESS.tryTake(READ_BYTES) : null;
        if (lent == null) {
            bytes = socket.fill(target);
            setBehind(bytes > 0 && bytes == space);
            return bytes;
        }
        try {
            bytes = socket.fill(lent.getByteBuffer());
            setBehind(bytes >= space);
        } finally {
            keep(lent);
        }
        return bytes > 0 ? takeAhead(target) : bytes;
    }

    /** Downloads gain more from the buffers, so reads leave half of them. */
    private synchronized boolean wantsLongRead() {
        return isBehind && !SocketBuffers.OF_PROCESS.isScarce();
    }

    private synchronized void setBehind(boolean value) {
        isBehind = value;
    }

    private synchronized void keep(RetainableByteBuffer lent) {
        ahead = lent;
        releaseIfUnused();
    }

    private synchronized int takeAhead(ByteBuffer target) {
        int bytes = ahead == null ? 0 : BufferUtil.append(target, ahead.getByteBuffer());
        releaseIfUnused();
        return bytes;
    }

    synchronized boolean hasBytes() {
        return ahead != null;
    }

    /** Drops the bytes that were read ahead. */
    synchronized void close() {
        isClosed = true;
        releaseIfUnused();
    }

    @GuardedBy("this")
    private void releaseIfUnused() {
        if (ahead != null && (isClosed || ahead.isEmpty())) {
            ahead.release();
            ahead = null;
        }
    }
}
