package io.moorage.client.form;

import io.moorage.client.BodyLengthException;
import io.moorage.protocol.StoreLimits;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The next bytes of a body. Checks its announced length. Reads one byte more than it is asked for, because the last frame of an extent
 * must know that it is the last. Not thread-safe.
 */
public final class BodyBuffer {
    /** A body that holds up to one block of its own while it waits for its source. */
    public interface BufferedSource {}

    /** A quick body delivers a piece within this time. */
    private static final long PIECE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final InputStream body;
    private final long announced;
    private byte[] bytes = new byte[0];
    private int start;
    private int end;
    private long consumed;
    private boolean hasEnded;
    private boolean isQuick = true;

    /** @param announced length, or -1 if unknown */
    public BodyBuffer(InputStream body, long announced) {
        this.body = body;
        this.announced = announced;
    }

    /**
     * Makes bytes available at {@link #offset}, and returns their number: fewer than wanted only at the end of the body.
     *
     * @throws BodyLengthException if the body has another length than announced
     */
    public int fill(int wanted) throws IOException {
        int needed = (int) Math.min(wanted, remaining()) + 1;
        if (!hasEnded && end - start < needed) {
            reserve(wanted);
            long beganNanos = System.nanoTime();
            int missing = needed - end;
            end += body.readNBytes(bytes, end, missing);
            isQuick = System.nanoTime() - beganNanos
                    < PIECE_NANOS * Math.max(missing, StoreLimits.BLOCK_BYTES) / ExtentEncoder.PIECE_BYTES;
            hasEnded = end < needed;
            long read = consumed + end;
            if (announced >= 0 && (read > announced || hasEnded && read < announced)) {
                throw new BodyLengthException("length mismatch: " + announced + " bytes were announced, but "
                        + (read > announced ? "more" : read) + " came; nothing was stored");
            }
        }
        return Math.min(wanted, end - start);
    }

    /** Makes room for so many bytes, so that filling them in steps moves nothing. */
    public void reserve(int wanted) {
        int needed = (int) Math.min(wanted, remaining()) + 1;
        if (bytes.length < needed || start > 0) {
            moveTo(bytes.length < needed ? PieceArrays.borrow(needed) : bytes);
        }
    }

    private void moveTo(byte[] next) {
        System.arraycopy(bytes, start, next, 0, end - start);
        if (next != bytes) {
            PieceArrays.release(bytes);
        }
        bytes = next;
        end -= start;
        start = 0;
    }

    /** Gives up a large array. Returns false if more than a block is available, which must be consumed first. */
    public boolean shrinkToBlock() {
        int capacity = StoreLimits.BLOCK_BYTES + 1;
        if (end - start <= capacity && bytes.length > capacity) {
            moveTo(new byte[capacity]);
        }
        return bytes.length <= capacity;
    }

    /** Whether the latest bytes have arrived at 512 KiB/s or faster, or the body has ended. */
    public boolean isQuick() {
        return isQuick || hasEnded;
    }

    public boolean hasBufferedSource() {
        return body instanceof BufferedSource;
    }

    /** Makes a range of the next bytes available. Returns its length, which is less at the end, if it has only zeros; else 0. */
    public int zerosAt(int from, int wanted) throws IOException {
        int length = fill(from + wanted) - from;
        int first = start + from;
        boolean areZeros = length > 0
                && bytes[first] == 0
                && Arrays.equals(bytes, first, first + length - 1, bytes, first + 1, first + length);
        return areZeros ? length : 0;
    }

    /** Whether the body ends after so many of the available bytes. */
    public boolean endsAfter(int length) {
        return hasEnded && start + length == end;
    }

    public byte[] bytes() {
        return bytes;
    }

    public int offset() {
        return start;
    }

    /** Drops available bytes. */
    public void consume(int length) {
        start += length;
        consumed += length;
    }

    /** Drops the available bytes, and lets other bodies use their memory. The caller must not keep {@link #bytes}. */
    public void release() {
        PieceArrays.release(bytes);
        bytes = new byte[0];
        start = 0;
        end = 0;
    }

    public long consumed() {
        return consumed;
    }

    /** Returns the number of bytes that are not consumed; {@link Long#MAX_VALUE} while it is unknown. */
    public long remaining() {
        return hasEnded ? end - start : announced < 0 ? Long.MAX_VALUE : announced - consumed;
    }
}
