package io.moorage.mount.remote;

import io.moorage.mount.linux.Errno;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** Decides how long a call waits. Calls have no time limit of their own: while the cluster is away, they wait until their waiter gives up. */
@FunctionalInterface
@NullMarked
public interface Waiter {
    /** Waits look at their waiter at least this often. */
    long SLICE_MS = 100;

    /** Whether the call should end with EINTR. Any thread may ask. */
    boolean hasGivenUp();

    default MountClock clock() {
        return MountClock.SYSTEM;
    }

    /** Names what the next waits are for, for the log of slow calls. */
    default void waitsFor(String what) {}

    /** Called by the waiting thread before it blocks. Must not block. */
    default void willBlock() {}

    /** Announces a wait, or throws EINTR. */
    default void check() {
        if (hasGivenUp()) {
            throw new Errno(Errno.EINTR);
        }
        willBlock();
    }

    /** Waits on a monitor that the caller holds, until a condition is true. */
    default void await(Object monitor, BooleanSupplier condition) {
        await(monitor, condition, Long.MAX_VALUE);
    }

    /** As {@link #await(Object, BooleanSupplier)}, but also returns after a time. */
    default void await(Object monitor, BooleanSupplier condition, long timeoutMs) {
        long start = clock().nanos();
        for (long leftMs = timeoutMs;
                leftMs > 0 && !condition.getAsBoolean();
                leftMs = timeoutMs - TimeUnit.NANOSECONDS.toMillis(clock().nanos() - start)) {
            check();
            try {
                clock().await(monitor, Math.min(leftMs, SLICE_MS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new Errno(Errno.EINTR);
            }
        }
    }

    default void sleep(long millis) {
        Object monitor = new Object();
        synchronized (monitor) {
            await(monitor, () -> false, millis);
        }
    }

    /** Returns a waiter that gives up when a condition is true. */
    static Waiter until(MountClock clock, BooleanSupplier hasGivenUp) {
        return new Waiter() {
            @Override
            public boolean hasGivenUp() {
                return hasGivenUp.getAsBoolean();
            }

            @Override
            public MountClock clock() {
                return clock;
            }
        };
    }

    /** Returns a waiter that gives up with this one, or after a time. */
    default Waiter atMost(Duration timeout) {
        long deadline = clock().nanos() + timeout.toNanos();
        return until(clock(), () -> hasGivenUp() || clock().nanos() > deadline);
    }

    /** Returns a waiter that gives up after a time. */
    static Waiter upTo(Duration timeout) {
        return until(MountClock.SYSTEM, () -> false).atMost(timeout);
    }
}
