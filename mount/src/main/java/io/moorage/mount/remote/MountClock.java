package io.moorage.mount.remote;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** The time of a daemon. All its waits pass through here, so that a simulation can run the other work on the waiting thread. Thread-safe. */
@NullMarked
public interface MountClock {
    MountClock SYSTEM = new MountClock() {
        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public Instant now() {
            return Instant.now();
        }

        @Override
        @SuppressWarnings("WaitNotInLoop") // Waiter.await has the loop.
        public void await(Object monitor, long timeoutMs) throws InterruptedException {
            monitor.wait(timeoutMs);
        }
    };

    /** As {@link System#nanoTime}. */
    long nanos();

    /** The time that files get. */
    Instant now();

    /** As {@link Object#wait(long)}: it may return early. */
    void await(Object monitor, long timeoutMs) throws InterruptedException;
}
