package io.moorage.client.rpc;

import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the memory of one client for downloads: data that was requested and that no reader has taken yet, in pieces of
 * {@link #PIECE_BYTES}. Every download waits in line for its first piece. It gets more, to read ahead, only
 * while half of all pieces are free, so that the other half serves as many slow readers. Thread-safe.
 */
public final class ReadBudget {
    public static final int PIECE_BYTES = 512 * 1024;

    private final Semaphore pieces;
    private final int reserve;

    /** @param pieces at least 4 */
    public ReadBudget(int pieces) {
        this.pieces = new Semaphore(pieces, true);
        this.reserve = pieces / 2;
    }

    /**
     * Takes a piece, and waits for it if necessary.
     *
     * @throws MoorageException SLOW_DOWN if no piece becomes free within the timeout
     */
    public void take(Duration timeout) {
        try {
            if (pieces.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw MoorageException.retryable(
                ErrorCode.ERROR_CODE_SLOW_DOWN,
                "too many downloads are running; try again in a moment",
                Duration.ofSeconds(1));
    }

    /** Takes a piece for reading ahead if enough are free. */
    public boolean takeSpare() {
        return pieces.availablePermits() > reserve && pieces.tryAcquire();
    }

    /** Returns pieces that were taken. */
    public void release(int count) {
        pieces.release(count);
    }
}
