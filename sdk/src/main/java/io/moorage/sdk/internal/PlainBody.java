package io.moorage.sdk.internal;

import io.moorage.sdk.internal.wire.ArrayReadingStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import org.apache.hc.core5.http.io.SessionInputBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * A response's body of known length on a connection without TLS. Unlike HttpCore's stream, it can read from the socket into a direct buffer,
 * which spares two copies of each byte. Closing reads the rest. Not thread-safe.
 */
@NullMarked
final class PlainBody extends ArrayReadingStream {
    private final SessionInputBuffer buffered;
    private final InputStream stream;
    private final ReadableByteChannel channel;
    private long left;

    /** The stream and the channel are of the same socket, and {@code buffered} has what was read with the headers. */
    PlainBody(long length, SessionInputBuffer buffered, InputStream stream, ReadableByteChannel channel) {
        this.left = length;
        this.buffered = buffered;
        this.stream = stream;
        this.channel = channel;
    }

    /** Whether the next bytes are in the socket, so that {@link #readInto} may be used. */
    boolean isAtSocket() {
        return left > 0 && buffered.length() == 0;
    }

    void readInto(ByteBuffer target) throws IOException {
        int count = counted(channel.read(target.slice(target.position(), (int) Math.min(left, target.remaining()))));
        target.position(target.position() + count);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        return left == 0 ? -1 : counted(buffered.read(target, offset, (int) Math.min(left, length), stream));
    }

    private int counted(int count) throws EOFException {
        if (count < 0) {
            throw new EOFException("the connection has ended " + left + " bytes before the end of the response");
        }
        left -= count;
        return count;
    }

    @Override
    public void close() throws IOException {
        if (left > 0) {
            transferTo(OutputStream.nullOutputStream());
        }
    }
}
