package io.moorage.client;

import io.moorage.protocol.ProcessSize;
import io.moorage.protocol.SharedLimit;
import io.moorage.protocol.v1.ErrorCode;
import java.io.FilterInputStream;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The bytes of an entry as the body of an upload. All such streams of a process share a limit for their buffers, because each client of a
 * server may ask for a copy. Not thread-safe. Closing it returns the memory, and does not close the reader.
 */
@NullMarked
public final class CopiedRange extends FilterInputStream {
    private static final int WINDOW_BYTES = 2 << 20;
    private static final SharedLimit BUFFERS =
            new SharedLimit(ProcessSize.heldBytes(Runtime.getRuntime().maxMemory()));

    private final SharedLimit buffers;
    private final String user;
    private int heldBytes;

    /**
     * Waits for memory. The caller must not hold a permit for an upload meanwhile.
     *
     * @throws MoorageException SLOW_DOWN if there is none until the deadline
     */
    public CopiedRange(EntryReader reader, long offset, long length, CallOptions call) {
        this(reader, offset, length, call, BUFFERS);
    }

    CopiedRange(EntryReader reader, long offset, long length, CallOptions call, SharedLimit buffers) {
        super(new RangeInputStream(reader, offset, length, WINDOW_BYTES));
        this.buffers = buffers;
        this.user = call.user();
        int bytes = (int) Math.min(length, WINDOW_BYTES);
        try {
            if (bytes == 0 || buffers.tryAcquire(user, bytes, call.deadline())) {
                heldBytes = bytes;
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw MoorageException.retryable(
                ErrorCode.ERROR_CODE_SLOW_DOWN,
                "too many copies are running; try again in a moment",
                Duration.ofSeconds(1));
    }

    @Override
    public void close() {
        if (heldBytes > 0) {
            buffers.release(user, heldBytes);
            heldBytes = 0;
        }
    }
}
