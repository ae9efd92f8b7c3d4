package io.moorage.node.raft.group;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a group's next batch of commands is proposed. This is group commit as in PostgreSQL ({@code commit_delay},
 * {@code commit_siblings}):
 *
 * <ul>
 *   <li>While a batch is in flight, new commands wait for the next one. A further batch is sent beside it only when
 *       {@value #LARGE_COMMANDS} commands or 256 KiB wait.
 *   <li>Clients that send one request after another send the next one just after a batch is answered. So after a batch of
 *       {@value #MIN_SIBLINGS} or more commands the next one is delayed until as many commands wait as were answered or waited
 *       then. Without the delay half of the clients would always wait for the other half.
 *   <li>The delay ends after the duration of the last batch, and after 2 ms at the latest.
 *   <li>Concurrent uploads commit one by one, and a round for each would be a sixth of their CPU time. So when several have met, the
 *       next ones are delayed likewise, for up to 30 ms. Any other command ends that delay.
 * </ul>
 *
 * Not thread-safe: {@link Proposer} calls it under the lock of its queue.
 */
final class BatchScheduler {
    static final int LARGE_COMMANDS = 128;
    static final int LARGE_BYTES = 256 << 10;

    /** After a smaller batch, a delay would cost more than it saves. */
    static final int MIN_SIBLINGS = 16;

    private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final long MAX_UPLOAD_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

    private final int maxInFlight;
    private int inFlight;
    /** Commands that should wait before the next batch is sent. */
    private int expected;

    private long delayedUntilNanos;
    private boolean delaysUploads;

    /** @param maxInFlight batches, at least one */
    BatchScheduler(int maxInFlight) {
        this.maxInFlight = maxInFlight;
    }

    /**
     * Whether to send a batch now.
     *
     * @param waiting number of commands that wait, of {@code bytes} bytes
     * @param now by System.nanoTime()
     */
    boolean maySend(int waiting, long bytes, long now) {
        if (waiting >= LARGE_COMMANDS || bytes >= LARGE_BYTES) {
            return inFlight < maxInFlight;
        }
        return inFlight == 0 && waiting > 0 && (waiting >= expected || now - delayedUntilNanos >= 0);
    }

    /** Records that a command waits which does not commit an upload. */
    void otherCommandWaits() {
        if (delaysUploads) {
            expected = 0;
        }
    }

    void sent() {
        inFlight++;
    }

    /**
     * Records that a batch succeeded or failed.
     *
     * @param commands in the batch
     * @param waiting commands that wait now
     * @param areUploads whether all of these, and those of the batch, commit uploads
     * @param durationNanos since it was sent
     * @return the delay of the next batch in nanoseconds, after which the caller must look again; 0 for none
     */
    long answered(int commands, int waiting, boolean areUploads, long durationNanos, long now) {
        inFlight--;
        delaysUploads = areUploads && commands + waiting > 1;
        expected = commands < MIN_SIBLINGS ? 0 : Math.min(LARGE_COMMANDS, commands + waiting);
        expected = delaysUploads ? LARGE_COMMANDS : expected;
        if (waiting >= expected) {
            return 0;
        }
        long delay = Math.min(delaysUploads ? MAX_UPLOAD_DELAY_NANOS : MAX_DELAY_NANOS, durationNanos);
        delayedUntilNanos = now + delay;
        return delay;
    }
}
