package io.moorage.client;

import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.memory.SharedLimit;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A {@link SharedLimit} whose refusals are SLOW_DOWN, and name the limit. An amount above the limit counts as the whole limit, so the
 * largest request can always run alone. Thread-safe.
 */
@NullMarked
public final class NamedLimit {
    /** The wait of a transfer that has begun. It ends when the callers before it in the queue have been served. */
    public static final Duration IN_LINE = Duration.ofDays(1);

    private final SharedLimit shared;
    private final int limit;
    private final String refusal;

    /** A part of the limit. Closing returns it, and any thread may do so more than once. */
    public final class Held implements AutoCloseable {
        private final String user;
        private final AtomicInteger amount;

        private Held(String user, int amount) {
            this.user = user;
            this.amount = new AtomicInteger(amount);
        }

        @Override
        public void close() {
            int returned = amount.getAndSet(0);
            if (returned > 0) {
                shared.release(user, returned);
            }
        }
    }

    /** The refusal says what is exhausted, and names the limit. */
    public NamedLimit(int limit, String refusal) {
        this.shared = new SharedLimit(limit);
        this.limit = limit;
        this.refusal = refusal;
    }

    /** Returns a limit of bytes from this process' table. {@code holders} is a plural, such as "uploads". */
    public static NamedLimit of(MemoryLimit row, String holders) {
        return new NamedLimit(ProcessSize.current().sharedBytes(row), refusal(row, holders));
    }

    /** Returns the words for an exhausted row of the table. */
    public static String refusal(MemoryLimit row, String holders) {
        return "too many " + holders + " are running for this server's memory (limit '" + row.label() + "')";
    }

    /**
     * Takes an amount, and waits in line for it.
     *
     * @throws MoorageException SLOW_DOWN after the wait, or if the thread is interrupted
     */
    public Held take(String user, long amount, Duration wait) {
        int counted = counted(amount);
        try {
            if (counted == 0 || shared.tryAcquire(user, counted, wait)) {
                return new Held(user, counted);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw MoorageException.retryable(
                ErrorCode.ERROR_CODE_SLOW_DOWN, refusal + "; try again in a moment", Duration.ofSeconds(1));
    }

    /** Takes an amount if it is free now. */
    public @Nullable Held tryTake(String user, long amount) {
        int counted = counted(amount);
        return shared.tryAcquire(user, counted) ? new Held(user, counted) : null;
    }

    /** Takes an amount that the user can do without, but only from the first half of the limit. */
    public @Nullable Held takeSpare(String user, long amount) {
        int counted = counted(amount);
        return shared.tryAcquireSpare(user, counted) ? new Held(user, counted) : null;
    }

    /** Whether no caller waits, and the others leave a quarter of the limit free. {@code own} is null if the caller holds nothing. */
    public boolean isPlentiful(@Nullable Held own) {
        int ofOthers = shared.taken() - (own == null ? 0 : own.amount.get());
        return waiting() == 0 && ofOthers <= limit / 4 * 3;
    }

    /** Returns how many callers wait. */
    public int waiting() {
        return shared.waiting();
    }

    /** Returns how much of the limit an amount takes. */
    public int counted(long amount) {
        return (int) Math.min(amount, limit);
    }
}
