package io.moorage.api.http;

import io.moorage.protocol.bulk.BulkMessage;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.Semaphore;
import org.eclipse.jetty.io.RetainableByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Lends long direct buffers for the reads and writes of clients' sockets. A system call costs as much as encrypting many kilobytes, so
 * quick clients get few and long ones. When the memory for those is used up, connections continue with short buffers. Thread-safe.
 */
@NullMarked
final class SocketBuffers {
    static final SocketBuffers OF_PROCESS =
            new SocketBuffers(ProcessSize.current().bytes(MemoryLimit.SOCKET_BUFFERS));

    private final long capacityBytes;
    private final Semaphore freeBytes;

    private SocketBuffers(long bytes) {
        capacityBytes = bytes;
        freeBytes = new Semaphore(Math.toIntExact(bytes));
    }

    /** Returns an empty buffer of a capacity, which the caller must release; null if too many are lent. */
    RetainableByteBuffer.@Nullable Mutable tryTake(int bytes) {
        if (!freeBytes.tryAcquire(bytes)) {
            return null;
        }
        ByteBuf memory;
        try {
            memory = BulkMessage.BUFFERS.directBuffer(bytes, bytes);
        } catch (OutOfMemoryError e) {
            freeBytes.release(bytes);
            return null;
        }
        return RetainableByteBuffer.wrap(memory.nioBuffer(0, bytes).limit(0), () -> {
                    memory.release();
                    freeBytes.release(bytes);
                })
                .asMutable();
    }

    /** Whether more than half of the memory is lent. */
    boolean isScarce() {
        return lentBytes() > capacityBytes / 2;
    }

    long lentBytes() {
        return capacityBytes - freeBytes.availablePermits();
    }
}
