package io.moorage.protocol.bulk;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * A stream that borrows buffers, so that pooled memory reaches a socket or a decoder without a copy. Not thread-safe.
 *
 * <p>The lender reuses a buffer for other users' bytes as soon as {@link #accept} returns <b>or throws</b>. By then, nothing may read it any
 * more.
 */
@NullMarked
public abstract class BufferOutputStream extends OutputStream implements ByteSink {

    /** Returns the stream itself if it borrows buffers, and otherwise one that copies them into an array for it. */
    public static BufferOutputStream of(OutputStream out) {
        return out instanceof BufferOutputStream borrowing ? borrowing : new Copying(out);
    }

    @Override
    public final void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public final void write(byte[] bytes, int offset, int length) throws IOException {
        accept(ByteBuffer.wrap(bytes, offset, length));
    }

    /** Returns the next bytes of a buffer as a buffer of their own, and moves its position past them. */
    protected static ByteBuffer take(ByteBuffer bytes, int length) {
        ByteBuffer part = bytes.slice(bytes.position(), length);
        bytes.position(bytes.position() + length);
        return part;
    }

    private static final class Copying extends BufferOutputStream {
        /** Few enough bytes to stay in the processor's cache. */
        private static final int MAX_ARRAY_BYTES = 128 << 10;

        private final OutputStream out;
        private byte[] array = new byte[0];

        Copying(OutputStream out) {
            this.out = out;
        }

        @Override
        public void accept(ByteBuffer bytes) throws IOException {
            if (bytes.hasArray()) {
                int offset = bytes.arrayOffset() + bytes.position();
                out.write(bytes.array(), offset, bytes.remaining());
                return;
            }
            while (bytes.hasRemaining()) {
                int length = Math.min(MAX_ARRAY_BYTES, bytes.remaining());
                if (array.length < length) {
                    array = new byte[length];
                }
                bytes.get(array, 0, length);
                out.write(array, 0, length);
            }
        }

        @Override
        public void flush() throws IOException {
            out.flush();
        }

        @Override
        public void close() throws IOException {
            out.close();
        }
    }
}
