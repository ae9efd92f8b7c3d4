package io.moorage.client.transfer;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;

/**
 * Inserts holes and bytes that are at hand between those that arrive from storage nodes. The stored parts of a file can so be requested
 * together, however many holes are between them. List the parts in order, then call {@link #begin}. Not thread-safe.
 */
@NullMarked
final class InterleavingStream extends OutputStream {

    private static final byte[] ZEROS = new byte[64 << 10];

    /** @param after number of arriving bytes before it */
    private record Insertion(long after, ByteString bytes, int zeros) {}

    private final OutputStream out;
    private final Queue<Insertion> insertions = new ArrayDeque<>();
    private long expected;
    private long arrived;

    InterleavingStream(OutputStream out) {
        this.out = out;
    }

    void expect(int length) {
        expected += length;
    }

    void add(ByteString bytes) {
        insertions.add(new Insertion(expected, bytes, 0));
    }

    void addZeros(int length) {
        insertions.add(new Insertion(expected, ByteString.EMPTY, length));
    }

    /** Writes what comes before the first expected byte. Returns the stream for the expected ones. */
    OutputStream begin() throws IOException {
        insertDue();
        return insertions.isEmpty() ? out : this;
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            Insertion next = insertions.peek();
            int part = next == null ? length - done : (int) Math.min(length - done, next.after - arrived);
            out.write(bytes, offset + done, part);
            done += part;
            arrived += part;
            insertDue();
        }
    }

    private void insertDue() throws IOException {
        while (!insertions.isEmpty() && insertions.element().after == arrived) {
            Insertion due = insertions.remove();
            due.bytes.writeTo(out);
            for (int left = due.zeros; left > 0; left -= ZEROS.length) {
                out.write(ZEROS, 0, Math.min(left, ZEROS.length));
            }
        }
    }
}
