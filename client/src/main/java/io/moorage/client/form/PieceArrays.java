package io.moorage.client.form;

import java.lang.ref.WeakReference;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.NullMarked;

/**
 * Lends the arrays for the large buffers of uploads, plain or compressed. An array has the bytes of its last borrower. The pool refers to
 * free ones weakly, so it is empty after a full collection, and an array that is not returned is only garbage. Thread-safe.
 */
@NullMarked
final class PieceArrays {
    private static final int ARRAY_BYTES = ExtentEncoder.PIECE_BYTES + FrameCodec.MAX_GROWTH_BYTES;

    /** A short body gets an array of its own size. */
    private static final int MIN_LENT_BYTES = 128 << 10;

    private static final Queue<WeakReference<byte[]>> FREE = new ArrayBlockingQueue<>(64);

    private PieceArrays() {}

    /** Returns an array of at least this length. */
    static byte[] borrow(int length) {
        if (length < MIN_LENT_BYTES || length > ARRAY_BYTES) {
            return new byte[length];
        }
        for (WeakReference<byte[]> free = FREE.poll(); free != null; free = FREE.poll()) {
            byte[] array = free.get();
            if (array != null) {
                return array;
            }
        }
        return new byte[ARRAY_BYTES];
    }

    /** Takes back an array to which nothing refers any more. */
    static void release(byte[] array) {
        if (array.length == ARRAY_BYTES) {
            FREE.offer(new WeakReference<>(array));
        }
    }
}
