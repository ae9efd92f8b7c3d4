package io.moorage.mount.exclusive;

import io.moorage.mount.linux.Errno;
import io.moorage.protocol.StoreLimits;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when the next batch of a log leaves, and how many changes it has. Guarded by the mount's lock.
 *
 * <p>A batch leaves when a call waits for it, when it is large, or when its first record is 300 ms old. After a refusal it leaves every 2 s.
 */
@NullMarked
final class BatchPacing {
    static final int DUE_BYTES = 4 << 20;

    private static final int DUE_RECORDS = 256;
    private static final long MAX_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** What the next batch has. */
    private enum Content {
        /** Up to {@link #maxChanges}. */
        MANY_CHANGES,
        /** After a refusal, which the bytes of a later change may have caused. */
        ONE_CHANGE,
        /** After the refusal of a tentative write to a file that has too many extents. */
        WITHDRAWAL
    }

    private final ChangeLog log;
    private Content content = Content.MANY_CHANGES;

    /** Follows what the cluster takes of a batch. Under a rate limit, the bytes of the other changes would be sent again and again. */
    private int maxChanges = StoreLimits.MAX_BATCH_CHANGES;

    /** The last record that a call waits for. */
    private long wantedRecord;

    /** Attempts are numbered from 1. */
    private long wantedAttempt;

    private long startedAttempt;
    private long answeredAttempt;
    private long refusedAt;

    BatchPacing(ChangeLog log) {
        this.log = log;
    }

    void wantCommitOf(long sequence) {
        wantedRecord = Math.max(wantedRecord, sequence);
    }

    /** Asks for an attempt that has not begun yet, and returns its number. */
    long wantAttempt() {
        wantedAttempt = startedAttempt + 1;
        return wantedAttempt;
    }

    boolean isAnswered(long attempt) {
        return answeredAttempt >= attempt;
    }

    boolean isDue(long now) {
        return wantedAttempt > answeredAttempt
                || wantedRecord > log.committed()
                || log.records().size() >= DUE_RECORDS
                || log.storedBytes() >= DUE_BYTES
                || log.ageNanos(now) >= MAX_AGE_NANOS;
    }

    boolean isRetryDue(long now) {
        return wantedAttempt > startedAttempt || now - refusedAt >= RETRY_NANOS;
    }

    Batch start() {
        startedAttempt++;
        return switch (content) {
            case MANY_CHANGES -> new Batch(log.records(), maxChanges);
            case ONE_CHANGE -> new Batch(log.records(), 1);
            case WITHDRAWAL -> Batch.insteadOf(log.records().iterator().next());
        };
    }

    void answered(Batch batch, long applied) {
        int taken = batch.changesUpTo(applied);
        maxChanges = Math.min(
                StoreLimits.MAX_BATCH_CHANGES, 2 * (taken < batch.changes() ? Math.max(1, taken) : maxChanges));
        answeredAttempt = startedAttempt;
        content = Content.MANY_CHANGES;
    }

    /** Returns whether another batch is worth an attempt at once. */
    boolean refused(Batch batch, Errno cause, long now) {
        boolean withdraws = content != Content.WITHDRAWAL
                && cause.number() == Errno.EFBIG
                && log.records().stream()
                        .limit(1)
                        .anyMatch(first ->
                                first.header.isTentative() && first.step().hasWrite());
        content = withdraws ? Content.WITHDRAWAL : Content.ONE_CHANGE;
        refusedAt = now;
        return withdraws || batch.changes() > 1;
    }

    /** For a tentative record that its call has taken back. */
    void retracted() {
        wantedRecord = Math.min(wantedRecord, log.last());
    }
}
