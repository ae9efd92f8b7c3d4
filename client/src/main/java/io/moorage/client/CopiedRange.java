package io.moorage.client;

import io.moorage.protocol.memory.MemoryLimit;
import java.io.FilterInputStream;
import org.jspecify.annotations.NullMarked;

/**
 * The bytes of an entry as the body of an upload. All such streams of a process share a limit for their buffers, because each client of a
 * server may ask for a copy. Not thread-safe. Closing it returns the memory, and does not close the reader.
 */
@NullMarked
public final class CopiedRange extends FilterInputStream {
    private static final int WINDOW_BYTES = 2 << 20;

    /** The size of the buffer while other copies have taken half of the memory. */
    private static final int SHORT_WINDOW_BYTES = 128 << 10;

    private static final NamedLimit BUFFERS = NamedLimit.of(MemoryLimit.COPIES, "copies");

    private final NamedLimit.Held window;

    /**
     * Waits for memory. The caller must not have begun its upload yet.
     *
     * @throws MoorageException SLOW_DOWN if there is none until the deadline
     */
    public CopiedRange(EntryReader reader, long offset, long length, CallOptions call) {
        this(reader, offset, length, call, BUFFERS);
    }

    CopiedRange(EntryReader reader, long offset, long length, CallOptions call, NamedLimit buffers) {
        super(null);
        NamedLimit.Held spare = buffers.takeSpare(call.user(), Math.min(length, WINDOW_BYTES));
        window = spare != null
                ? spare
                : buffers.take(call.user(), Math.min(length, SHORT_WINDOW_BYTES), call.deadline());
        in = new RangeInputStream(reader, offset, length, spare != null ? WINDOW_BYTES : SHORT_WINDOW_BYTES);
    }

    @Override
    public void close() {
        window.close();
    }
}
