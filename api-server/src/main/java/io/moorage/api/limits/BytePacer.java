package io.moorage.api.limits;

import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Slows the bodies of one request down to the byte limits of its users and its volume.
 *
 * <p>A transfer moves one quantum at a time, which the code calls a turn. It takes the bytes of 1/16 s from every bucket, on credit if
 * necessary, sleeps until that debt is paid, and then moves those bytes. Transfers therefore alternate, and one of any size ends. The debt
 * of a bucket is the queue of its transfers. A new transfer is refused while that queue is longer than a second, which is about 16 large
 * transfers. This keeps the pauses far below the timeouts of clients, and keeps a limited client from occupying all of
 * {@code limits.concurrent-uploads}.
 *
 * <p>Without limits a quantum is 64 MiB, and moving bytes costs a subtraction. Not thread-safe.
 */
@NullMarked
final class BytePacer {
    static final long UNKNOWN_LENGTH = -1;

    private static final int TURNS_PER_SECOND = 16;
    /** A running transfer notices a new limit after at most this many bytes. */
    private static final long MAX_TURN_BYTES = 64 << 20;
    /** For a body of unknown length, the quantum begins with this size and doubles, so that a short body reserves little. */
    private static final long FIRST_TURN_BYTES = 4096;

    private final RateLimiter limiter;
    private final Supplier<List<RateBucket>> presentBuckets;

    /** Those that {@link #credit} was taken from. */
    private List<RateBucket> buckets = List.of();
    /** Bytes that are paid for and not moved yet. */
    private long credit;

    private long length;
    private long moved;
    private long waitedNanos;

    BytePacer(RateLimiter limiter, Supplier<List<RateBucket>> presentBuckets) {
        this.limiter = limiter;
        this.presentBuckets = presentBuckets;
    }

    /**
     * Begins a body, and waits for its first quantum.
     *
     * @throws LimitExceededException if {@code mayRefuse}, and too many transfers wait
     */
    void begin(long bodyLength, boolean mayRefuse) {
        end();
        length = bodyLength;
        moved = 0;
        if (length != 0) {
            takeTurn(mayRefuse);
        }
    }

    /** Whether the next bytes may have to wait. */
    boolean isTurnOver() {
        return credit == 0 && moved != length && !buckets.isEmpty();
    }

    /** Whether the whole body can move without another wait. */
    boolean isPaid() {
        return buckets.isEmpty() || (length != UNKNOWN_LENGTH && moved + credit >= length);
    }

    /** Waits until some bytes may move. @return how many of the wanted ones */
    int await(int wanted) {
        if (moved == length) {
            // A read that finds the end of the body.
            return wanted;
        }
        if (credit == 0) {
            takeTurn(false);
        }
        return (int) Math.min(wanted, credit);
    }

    void moved(int bytes) {
        moved += bytes;
        credit = Math.max(0, credit - bytes);
    }

    /** Returns unused bytes to the buckets. */
    void end() {
        for (RateBucket bucket : buckets) {
            bucket.giveBack(credit);
        }
        credit = 0;
    }

    long waitedNanos() {
        return waitedNanos;
    }

    private void takeTurn(boolean mayRefuse) {
        buckets = presentBuckets.get();
        long bytes = turnBytes();
        long waitNanos = 0;
        for (int i = 0; i < buckets.size(); i++) {
            RateBucket bucket = buckets.get(i);
            long nanos = mayRefuse ? bucket.takeUnlessBacklogged(bytes) : bucket.take(bytes);
            if (nanos < 0) {
                buckets.subList(0, i).forEach(paid -> paid.giveBack(bytes));
                throw limiter.refusal(bucket);
            }
            waitNanos = Math.max(waitNanos, nanos);
        }
        credit = bytes;
        if (waitNanos > 0) {
            sleep(waitNanos);
        }
    }

    private long turnBytes() {
        if (buckets.isEmpty()) {
            return MAX_TURN_BYTES;
        }
        long bytes = Math.min(MAX_TURN_BYTES, length > moved ? length - moved : Math.max(FIRST_TURN_BYTES, moved));
        for (RateBucket bucket : buckets) {
            // Hundreds of transfers may be running when a limit is set. Smaller quanta keep their pauses short.
            int turns = bucket.debtSeconds() > 2 ? TURNS_PER_SECOND * TURNS_PER_SECOND : TURNS_PER_SECOND;
            bytes = Math.min(bytes, Math.max(1, bucket.limit().perSecond() / turns));
        }
        return bytes;
    }

    private void sleep(long nanos) {
        long start = limiter.nanoTime();
        try {
            limiter.sleep(nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "this API server is stopping; retry");
        }
        waitedNanos += limiter.nanoTime() - start;
    }
}
