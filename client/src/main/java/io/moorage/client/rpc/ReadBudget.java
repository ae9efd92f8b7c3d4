package io.moorage.client.rpc;

import io.moorage.client.MoorageException;
import io.moorage.protocol.SharedLimit;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;

/**
 * Bounds the memory of one client for downloads: data that was requested and that no reader has taken yet, in pieces of
 * {@link #PIECE_BYTES}. Every download waits in line for its first piece. It gets more, to read ahead, only
 * while half of the ordinary pieces are free, so that the other half serves as many slow readers. A fifth of all pieces is the reserve
 * of a {@link SharedLimit}, so that one user's slow readers cannot lock out other users. Thread-safe.
 */
public final class ReadBudget {
    public static final int PIECE_BYTES = 256 * 1024;

    private final SharedLimit pieces;

    /** @param pieces at least 4 */
    public ReadBudget(int pieces) {
        this.pieces = new SharedLimit(pieces * 4 / 5);
    }

    /**
     * Takes a piece, and waits for it if necessary.
     *
     * @throws MoorageException SLOW_DOWN if no piece becomes free within the timeout
     */
    public void take(String user, Duration timeout) {
        try {
            if (pieces.tryAcquire(user, 1, timeout)) {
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

    /** Returns how many downloads wait for a piece. */
    public int waiting() {
        return pieces.waiting();
    }

    /** Takes a piece for reading ahead if enough are free. */
    public boolean takeSpare(String user) {
        return pieces.tryAcquireSpare(user, 1);
    }

    /** Returns pieces that were taken. */
    public void release(String user, int count) {
        pieces.release(user, count);
    }
}
