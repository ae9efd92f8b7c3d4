package io.moorage.node.raft.group;

import io.moorage.node.store.GroupStore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures the time that a leader adds to its group's lease clock with each batch, by a monotonic clock. Leases (of the KV API) end by
 * that clock, which all members share through the log. It stands still while there is no leader or nothing is proposed, so a
 * lease may last longer than granted, but never ends early ({@code docs/development/design/raft.md}). Thread-safe.
 */
final class LeaseClock {
    /** The most that one batch adds: a leader that proposed nothing for longer was probably not running. */
    private static final long MAX_STEP_MS = 10_000;
    /** While there are leases, a batch is due at least this often, so that no step exceeds the maximum. */
    private static final long MAX_PENDING_MS = 5000;

    private final LongSupplier nanoTime;
    private boolean running;
    private long lastNanos;

    LeaseClock(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** To be called when a leader is elected, also another one: the time until then must not be counted twice. */
    synchronized void restart() {
        running = false;
    }

    /** Returns the milliseconds since the last call; 0 for the first one after a restart. */
    synchronized int step() {
        long now = nanoTime.getAsLong();
        if (!running) {
            running = true;
            lastNanos = now;
            return 0;
        }
        long elapsedMs = TimeUnit.NANOSECONDS.toMillis(now - lastNanos);
        lastNanos += TimeUnit.MILLISECONDS.toNanos(elapsedMs);
        return (int) Math.min(elapsedMs, MAX_STEP_MS);
    }

    /**
     * Whether the leader should propose a command that ends leases: one seems to have run out, or the clock has to advance. The
     * command itself advances the clock, and decides by it.
     *
     * @param appliedMs the group's lease clock as it was applied
     * @param nextEndMs when the next lease ends by that clock, or {@link GroupStore#NO_LEASES}
     */
    boolean isExpiryDue(long appliedMs, long nextEndMs) {
        if (nextEndMs == GroupStore.NO_LEASES) {
            return false;
        }
        long pending = pendingMs();
        return pending < 0 || pending >= MAX_PENDING_MS || appliedMs + pending >= nextEndMs;
    }

    /** Milliseconds that the next step would add; -1 if the clock does not run yet. */
    private synchronized long pendingMs() {
        return running ? Math.min(TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - lastNanos), MAX_STEP_MS) : -1;
    }
}
