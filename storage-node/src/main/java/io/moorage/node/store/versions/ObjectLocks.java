package io.moorage.node.store.versions;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.GroupTime;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.Retention;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.protocol.v1.RetentionRule;
import io.moorage.protocol.v1.VersioningState;
import java.time.Duration;

/**
 * Enforces S3 Object Lock: legal holds and retention periods that forbid to delete a version permanently
 * (docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html). All times are group time.
 */
public final class ObjectLocks {
    private ObjectLocks() {}

    /** Returns the lock that a volume's default retention gives a version now; the default instance if there is none. */
    public static ObjectLock defaultLock(io.moorage.protocol.v1.VolumeSpec spec, CommandContext context) {
        RetentionRule rule = spec.getDefaultRetention();
        if (context.format() < StoreFormat.RULES
                || rule.getDays() <= 0
                || spec.getVersioning() != VersioningState.VERSIONING_STATE_ENABLED) {
            return ObjectLock.getDefaultInstance();
        }
        long lengthMs = Duration.ofDays(rule.getDays()).toMillis();
        // A clock that is behind must not shorten the lock, and one that was years ahead at most doubles it.
        long startMs = Math.min(GroupTime.latestMs(context), context.timeMs() + lengthMs);
        return ObjectLock.newBuilder()
                .setModeValue(rule.getModeValue())
                .setRetainUntilMs(startMs + lengthMs)
                .build();
    }

    /** Gives a file the retention of a lock, unless it has one. Directories have no content to protect. */
    public static Entry orDefault(Entry entry, ObjectLock lock) {
        return lock.getRetainUntilMs() == 0
                        || entry.getKind() != EntryKind.ENTRY_KIND_FILE
                        || entry.getLock().getRetainUntilMs() != 0
                ? entry
                : entry.toBuilder().mergeLock(lock).build();
    }

    /** @throws Refusal LOCKED if a legal hold, or a retention that is not bypassed, forbids to delete this version */
    public static void checkRemovable(String key, Entry entry, long nowMs, boolean bypassGovernance) {
        ObjectLock lock = entry.getLock();
        if (lock.getLegalHold()) {
            throw locked(key, entry, "is under legal hold: end the hold first");
        }
        if (isRetained(lock, nowMs)) {
            boolean governance = lock.getMode() == RetentionMode.RETENTION_MODE_GOVERNANCE;
            if (!governance || !bypassGovernance) {
                throw Refusal.because(
                        governance
                                ? RefusalReason.REFUSAL_REASON_GOVERNANCE_RETENTION
                                : RefusalReason.REFUSAL_REASON_COMPLIANCE_RETENTION,
                        VersionRecords.show(entry),
                        KeyRules.show(key),
                        lock.getRetainUntilMs());
            }
        }
    }

    /**
     * Checks that a new retention does not weaken one that is in force.
     *
     * @throws Refusal LOCKED if it does; INVALID_ARGUMENT if the new one has already ended
     */
    public static void checkChange(String key, Entry entry, Retention next, long nowMs, boolean bypassGovernance) {
        checkFuture(next.getMode(), next.getRetainUntilMs(), nowMs);
        ObjectLock lock = entry.getLock();
        boolean weaker = next.getMode() != lock.getMode() || next.getRetainUntilMs() < lock.getRetainUntilMs();
        boolean bypassed = lock.getMode() == RetentionMode.RETENTION_MODE_GOVERNANCE && bypassGovernance;
        if (isRetained(lock, nowMs) && weaker && !bypassed) {
            throw Refusal.because(
                    RefusalReason.REFUSAL_REASON_WEAKER_RETENTION,
                    VersionRecords.show(entry),
                    KeyRules.show(key),
                    lock.getRetainUntilMs());
        }
    }

    /** @throws Refusal INVALID_ARGUMENT if the retention has already ended */
    public static void checkFuture(RetentionMode mode, long retainUntilMs, long nowMs) {
        if (mode != RetentionMode.RETENTION_MODE_UNSPECIFIED && retainUntilMs <= nowMs) {
            throw Refusal.because(RefusalReason.REFUSAL_REASON_PAST_RETENTION, retainUntilMs, nowMs);
        }
    }

    /** Whether a lock forbids all that a former one forbids now. */
    public static boolean covers(ObjectLock next, ObjectLock former, long nowMs) {
        boolean isAsStrict =
                next.getMode() == former.getMode() || next.getMode() == RetentionMode.RETENTION_MODE_COMPLIANCE;
        return (next.getLegalHold() || !former.getLegalHold())
                && (!isRetained(former, nowMs) || (isAsStrict && next.getRetainUntilMs() >= former.getRetainUntilMs()));
    }

    private static boolean isRetained(ObjectLock lock, long nowMs) {
        return lock.getMode() != RetentionMode.RETENTION_MODE_UNSPECIFIED && lock.getRetainUntilMs() > nowMs;
    }

    private static Refusal locked(String key, Entry entry, String why) {
        return Refusal.of(
                ErrorCode.ERROR_CODE_LOCKED,
                "version " + VersionRecords.show(entry) + " of " + KeyRules.show(key) + " " + why);
    }
}
