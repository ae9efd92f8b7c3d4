package io.moorage.protocol.stripe;

import static io.moorage.protocol.stripe.ErasureCode.CELL_BYTES;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * The arithmetic of one stripe, as in RAID-6 (Anvin, "The mathematics of RAID-6", 2011). Bytes are elements of GF(2^8) with the polynomial
 * 0x11d, so adding is XOR. For the data cells d0 to d(k-1), padded with zeros:
 *
 * <pre>
 *   P = d0 + d1 + ... + d(k-1)
 *   Q = 2^(k-1) d0 + 2^(k-2) d1 + ... + d(k-1)
 * </pre>
 *
 * <p>The first cell has the highest power, so that Horner's rule takes the cells in the order in which they arrive. The loops work on eight
 * bytes at once, in arrays, which is fast with either compiler of the JVM. Not thread-safe.
 */
@NullMarked
final class Parity {
    private static final int WORDS = CELL_BYTES / Long.BYTES;
    private static final long LOW_BITS = 0x0101010101010101L;
    private static final int POLYNOMIAL = 0x11d;

    private final int data;
    private final long[] p = new long[WORDS];
    private final long[] q = new long[WORDS];
    private final long[] cell = new long[WORDS];
    private boolean needsQ;

    /** @param data the number of data cells in a stripe */
    Parity(int data) {
        this.data = data;
    }

    /** Begins a stripe. Without Q, adding a cell takes half the time. */
    void begin(boolean withQ) {
        needsQ = withQ;
        Arrays.fill(p, 0);
        if (withQ) {
            Arrays.fill(q, 0);
        }
    }

    /** Adds the next data cell. It has no bytes if it is lost, or beyond the end of the extent. */
    void add(ByteBuffer bytes) {
        load(bytes);
        long[] from = cell;
        long[] sum = p;
        long[] weighted = q;
        if (needsQ) {
            for (int i = 0; i < WORDS; i++) {
                long word = from[i];
                long before = weighted[i];
                long carries = (before >>> 7) & LOW_BITS;
                sum[i] ^= word;
                weighted[i] = ((before << 1) & ~LOW_BITS) ^ (carries * (POLYNOMIAL & 0xff)) ^ word;
            }
        } else {
            xor(sum, from);
        }
    }

    /** Appends so many bytes of a parity cell to a buffer, after all data cells. {@code which} is 0 for P and 1 for Q. */
    void write(int which, int length, ByteBuffer out) {
        store(which == 0 ? p : q, length, out);
    }

    /** Subtracts a stored parity cell, after all data cells. What remains is the parity of the lost cells alone. */
    void subtract(int which, ByteBuffer stored) {
        load(stored);
        xor(which == 0 ? p : q, cell);
    }

    /** Solves for one lost cell, after Q alone was subtracted. {@code write(1, ...)} returns it. With P, {@code write(0, ...)} has it already. */
    void solveByQ(int lost) {
        multiply(q, inverse(weight(lost)));
    }

    /** Solves for two lost cells, after P and Q were subtracted. {@code write(1, ...)} returns the first, {@code write(0, ...)} the second. */
    void solve(int first, int second) {
        // P = x + y and Q = a x + b y, so x = (Q + b P) / (a + b).
        int divisor = inverse(weight(first) ^ weight(second));
        System.arraycopy(p, 0, cell, 0, WORDS);
        multiply(cell, weight(second));
        xor(q, cell);
        multiply(q, divisor);
        xor(p, q);
    }

    private int weight(int index) {
        return 1 << (data - 1 - index);
    }

    private static void xor(long[] sum, long[] other) {
        for (int i = 0; i < WORDS; i++) {
            sum[i] ^= other[i];
        }
    }

    /** Each bit of a byte selects one multiple of the factor. An ordinary multiplication spreads that over the byte, without a carry. */
    private static void multiply(long[] words, int factor) {
        if (factor == 1) {
            return;
        }
        long f0 = factor;
        long f1 = times(factor, 2);
        long f2 = times(factor, 4);
        long f3 = times(factor, 8);
        long f4 = times(factor, 16);
        long f5 = times(factor, 32);
        long f6 = times(factor, 64);
        long f7 = times(factor, 128);
        for (int i = 0; i < WORDS; i++) {
            long word = words[i];
            words[i] = ((word & LOW_BITS) * f0)
                    ^ (((word >>> 1) & LOW_BITS) * f1)
                    ^ (((word >>> 2) & LOW_BITS) * f2)
                    ^ (((word >>> 3) & LOW_BITS) * f3)
                    ^ (((word >>> 4) & LOW_BITS) * f4)
                    ^ (((word >>> 5) & LOW_BITS) * f5)
                    ^ (((word >>> 6) & LOW_BITS) * f6)
                    ^ (((word >>> 7) & LOW_BITS) * f7);
        }
    }

    private static int times(int one, int other) {
        int product = 0;
        for (int bit = 7; bit >= 0; bit--) {
            product = (product << 1) ^ ((product >>> 7) * POLYNOMIAL) ^ (((other >>> bit) & 1) * one);
        }
        return product;
    }

    private static int inverse(int value) {
        int candidate = 1;
        while (times(value, candidate) != 1) {
            candidate++;
        }
        return candidate;
    }

    private void load(ByteBuffer bytes) {
        ByteBuffer source = bytes.slice().order(ByteOrder.LITTLE_ENDIAN);
        int whole = source.remaining() / Long.BYTES;
        source.asLongBuffer().get(cell, 0, whole);
        Arrays.fill(cell, whole, WORDS, 0);
        for (int at = whole * Long.BYTES; at < source.limit(); at++) {
            cell[whole] |= (source.get(at) & 0xffL) << (at % Long.BYTES * Byte.SIZE);
        }
    }

    private static void store(long[] words, int length, ByteBuffer out) {
        int whole = length / Long.BYTES;
        out.slice().order(ByteOrder.LITTLE_ENDIAN).asLongBuffer().put(words, 0, whole);
        out.position(out.position() + whole * Long.BYTES);
        for (int at = whole * Long.BYTES; at < length; at++) {
            out.put((byte) (words[whole] >>> (at % Long.BYTES * Byte.SIZE)));
        }
    }
}
