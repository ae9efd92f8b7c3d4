package io.moorage.client.transfer;

import com.google.protobuf.ByteString;
import io.moorage.protocol.bulk.BufferOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;

/**
 * Inserts holes and bytes that are at hand between those that arrive from storage nodes. The stored parts of a file can so be requested
 * together, however many holes are between them. List the parts in order, then call {@link #begin}. Not thread-safe.
 */
@NullMarked
final class InterleavingStream extends BufferOutputStream {

    private static final byte[] ZEROS = new byte[64 << 10];

    /** @param after number of arriving bytes before it */
    private record Insertion(long after, ByteString bytes, int zeros) {}

    private final BufferOutputStream out;
    private final Queue<Insertion> insertions = new ArrayDeque<>();
    private long expected;
    private long arrived;
    private long inserted;

    InterleavingStream(OutputStream out) {
        this.out = BufferOutputStream.of(out);
    }

    /** Returns how many bytes the stream below has got. */
    long written() {
        return arrived + inserted;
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

    /** Writes what comes before the first expected byte. */
    void begin() throws IOException {
        insertDue();
    }

    @Override
    public void accept(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            Insertion next = insertions.peek();
            int part = next == null ? bytes.remaining() : (int) Math.min(bytes.remaining(), next.after - arrived);
            out.accept(take(bytes, part));
            arrived += part;
            insertDue();
        }
    }

    private void insertDue() throws IOException {
        while (!insertions.isEmpty() && insertions.element().after == arrived) {
            Insertion due = insertions.remove();
            due.bytes.writeTo(out);
            inserted += due.bytes.size();
            for (int left = due.zeros; left > 0; left -= ZEROS.length) {
                int length = Math.min(left, ZEROS.length);
                out.write(ZEROS, 0, length);
                inserted += length;
            }
        }
    }
}
