package io.moorage.backup.replication;

import io.moorage.backup.replication.ChangedKeys.ChangedKey;
import io.moorage.client.VolumeRef;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.replication.WriteLeases;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeReplication;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.BeginRound;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import io.moorage.protocol.v1.SiteCheckpoint;
import io.moorage.protocol.v1.SiteRole;
import io.moorage.protocol.v1.UnsentKey;
import io.moorage.protocol.v1.UnsentList;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import software.amazon.awssdk.core.exception.SdkException;

/**
 * Sends a volume to the other site in rounds, as ZFS and Ceph RBD mirror snapshots.
 *
 * <ol>
 *   <li>The sites exchange their states. A sender that learns of a later epoch becomes read-only.
 *   <li>The sender pins its present state as the pending checkpoint.
 *   <li>It sends the keys that differ from the base, which is the latest checkpoint that both sites have.
 *   <li>The target commits, and the pending checkpoint becomes the base at both sites.
 * </ol>
 *
 * <p>So the target moves through states of the primary in their order, and a key that changes many times in a round is sent once. The
 * checkpoints are in the volume and the position within a round is in the target: this class keeps nothing that a restart must
 * not lose. Keys that cannot be sent do not stop a round: see {@link UnsentKeys}. Thread-safe, with one caller of {@link #send} at a time.
 */
public final class ReplicationSender {
    /** An idle volume gets a checkpoint this often, so that the standby can tell silence from a broken link. */
    private static final Duration HEARTBEAT = Duration.ofMinutes(1);
    /** A volume that has shrunk by more than this factor since the target's checkpoint counts as emptied. */
    private static final int MASS_DELETION_FACTOR = 10;
    /** Inboxes and tests empty their volumes on purpose. So the guard protects only a target with this many entries, or with a few old ones. */
    private static final int MANY_ENTRIES = 1000;

    private static final int FEW_ENTRIES = 10;
    private static final Duration OLD = Duration.ofDays(7);

    /** How long fsck waits for one call of {@link #send}, which finishes a long file however long that takes. */
    private static final Duration MAX_BUSY = Duration.ofHours(1);

    private static final Duration MIN_RETRY_PAUSE = Duration.ofSeconds(20);
    /** Retries of unsent keys delay the other keys. So the pause after the retries lasts at least this many times as long as they took. */
    private static final int RETRY_PAUSE_FACTOR = 10;

    /** After so many attempts without progress, a failure is taken to be about the file and not about the link. */
    private static final int STUCK_AFTER_ATTEMPTS = 3;

    /** What a call of {@link #send} has reached. */
    public enum SendResult {
        /** The target has a new checkpoint, or there was nothing to send. */
        DONE,
        /** The round has used its time slice; the next call continues it. */
        MORE,
        /** The target is rolling back. */
        TARGET_RESYNCING,
        /** The target accepts writes too, and no epoch decides between the two. */
        TWO_PRIMARIES,
        /** Nothing was sent, because it would delete more than 90% of the target's entries. */
        SOURCE_EMPTIED,
        /** Nothing was sent, because the target has a later checkpoint than this volume remembers. */
        SOURCE_OUTDATED
    }

    /**
     * What the target's latest checkpoint lacks.
     *
     * @param bytes sum of the whole sizes of these entries
     */
    public record Backlog(long entries, long bytes) {}

    /** @param maxLagMs duration of the {@linkplain WriteLeases write lease}; 0: clients can write at any lag */
    public record SendPolicy(boolean allowsMassDeletion, long maxLagMs) {
        private long heartbeatMs() {
            return maxLagMs == 0 ? HEARTBEAT.toMillis() : Math.min(HEARTBEAT.toMillis(), maxLagMs / 4);
        }
    }

    private final VolumeStore store;
    private final VolumeReplication replication;
    private final ChangedKeys changes;
    private final BucketComparison comparison;
    /** See {@link KeyTransfer}. */
    private final Set<String> renamed = ConcurrentHashMap.newKeySet();

    private volatile long nextRetryNanos = System.nanoTime();

    /** Where the latest attempt began, and how many in a row began there. */
    private ReplicationRound attempted = ReplicationRound.getDefaultInstance();

    private long attempts;

    public ReplicationSender(MoorageClient client, VolumeRef volume) {
        this.store = client.store(volume);
        this.replication = store.replication();
        this.changes = new ChangedKeys(store, client.kv(volume));
        this.comparison = new BucketComparison(store);
    }

    /** Returns the comparison whose findings the rounds of this sender mend and record. */
    public BucketComparison comparison() {
        return comparison;
    }

    /**
     * Measures the backlog without asking the target.
     *
     * @param volume as just read by this client
     * @throws MoorageException COMPACTED if a round has ended meanwhile
     */
    public Backlog backlog(Volume volume) {
        if (!volume.getReplication().hasBase()) {
            return new Backlog(volume.getUsage().getEntries(), volume.getUsage().getLogicalBytes());
        }
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        changedSince(volume.getReplication().getBase()).forEachRemaining(key -> sizes.accept(key.size()));
        return new Backlog(sizes.getCount(), sizes.getSum());
    }

    private Iterator<ChangedKey> changedSince(SiteCheckpoint base) {
        return changes.between(base.getVersion(), ChangedKeys.PRESENT, "");
    }

    /** Runs or continues one round. Does nothing unless the volume is a primary or is being demoted. */
    public SendResult send(ReplicationTarget target, SendPolicy policy) throws IOException, InterruptedException {
        try {
            return trySend(target, policy);
        } catch (IOException | SdkException e) {
            replication.update(own -> busyUntil(own, 0));
            throw e;
        }
    }

    /** Lets fsck tell a long round from replication that has stopped. */
    private static ReplicationState busyUntil(ReplicationState own, long timeMs) {
        return own.hasBucket()
                ? own.toBuilder()
                        .setBucket(own.getBucket().toBuilder().setBusyUntilMs(timeMs))
                        .build()
                : own;
    }

    private SendResult trySend(ReplicationTarget target, SendPolicy policy) throws IOException, InterruptedException {
        ReplicationState before = replication.read().getReplication();
        if (!RoleChanges.isSender(before)) {
            return SendResult.DONE;
        }
        ReplicationState peer = target.greet(RoleChanges.forPeer(before));
        // Read after the target's state: otherwise a stalled sender could miss their common checkpoint, and begin a
        // full copy.
        ReplicationState own =
                replication.update(state -> noteKind(acknowledge(RoleChanges.observe(state, peer), peer), target));
        if (!RoleChanges.isSender(own)) {
            return SendResult.DONE;
        }
        if (peer.getRole() == SiteRole.SITE_ROLE_RESYNCING) {
            return SendResult.TARGET_RESYNCING;
        }
        if (RoleChanges.isRival(own, peer)) {
            return SendResult.TWO_PRIMARIES;
        }
        if (isIdle(own, peer, policy)) {
            return SendResult.DONE;
        }
        boolean isResumed = own.hasPending()
                && own.getPending().getId()
                        == peer.getIncoming().getCheckpoint().getId();
        if (!isResumed) {
            renamed.clear();
            if (isOutdated(own, peer)) {
                return SendResult.SOURCE_OUTDATED;
            }
            own = replication.set(own.toBuilder()
                    .setPending(WriteLeases.newCheckpoint(leaseToAsk(own, peer, policy)))
                    .build());
            if (!policy.allowsMassDeletion && isEmptied(own, peer)) {
                return SendResult.SOURCE_EMPTIED;
            }
        }
        ReplicationState restricted =
                busyUntil(WriteLeases.beforeSending(own), System.currentTimeMillis() + MAX_BUSY.toMillis());
        return runRound(target, restricted.equals(own) ? own : replication.set(restricted), peer, isResumed);
    }

    private static ReplicationState noteKind(ReplicationState own, ReplicationTarget target) {
        return (target instanceof BucketMirror
                        ? own.toBuilder().setBucket(own.getBucket())
                        : own.toBuilder().clearBucket())
                .build();
    }

    /** Catches up with a commit whose answer was lost. */
    private static ReplicationState acknowledge(ReplicationState own, ReplicationState peer) {
        return RoleChanges.findCheckpoint(peer, own.getPending().getId())
                .map(committed -> committed(own, committed))
                .orElse(own);
    }

    private static ReplicationState committed(ReplicationState own, SiteCheckpoint atTarget) {
        SiteCheckpoint.Builder checkpoint = UnsentKeys.copy(atTarget, own.getPending().toBuilder());
        boolean isRefused = atTarget.getUnsent().getKeysList().stream()
                .anyMatch(key -> key.getCause() == UnsentKey.Cause.CAUSE_REFUSED);
        if (isRefused && !own.hasBucket() && own.hasLease() && checkpoint.hasLease()) {
            // A failover would lose the refused writes, so the lease keeps its start.
            checkpoint.setLease(own.getLease().toBuilder()
                    .setDurationMs(checkpoint.getLease().getDurationMs()));
        }
        return busyUntil(
                WriteLeases.commit(own.toBuilder(), checkpoint.build())
                        .clearPending()
                        .build(),
                System.currentTimeMillis());
    }

    /** Returns the duration of the next write lease, or 0. The first one waits until the target has caught up, or it would end at once. */
    private static long leaseToAsk(ReplicationState own, ReplicationState peer, SendPolicy policy) {
        boolean hasCaughtUp = own.hasLease() || ageMs(own.getBase()) < policy.maxLagMs / 2;
        return isFollowing(own, peer) && hasCaughtUp ? policy.maxLagMs : 0;
    }

    private static boolean isFollowing(ReplicationState own, ReplicationState peer) {
        return own.hasBase()
                && peer.getRole() == SiteRole.SITE_ROLE_STANDBY
                && !peer.getHasOwnWrites()
                && peer.getBase().getId() == own.getBase().getId();
    }

    /** Negative if this machine's clock is behind the group time. */
    private static long ageMs(SiteCheckpoint checkpoint) {
        return System.currentTimeMillis() - checkpoint.getTimeMs();
    }

    private boolean isIdle(ReplicationState own, ReplicationState peer, SendPolicy policy) {
        return own.getRole() == SiteRole.SITE_ROLE_PRIMARY
                && !own.hasPending()
                && isFollowing(own, peer)
                && own.getLease().getDurationMs() == policy.maxLagMs
                && (own.hasLease() || !peer.hasLease())
                && Math.abs(ageMs(own.getBase())) < policy.heartbeatMs()
                && !hasRetries(peer.getBase().getUnsent())
                && comparison
                        .findings()
                        .filter(found -> found.isUrgent(own.getBucket()))
                        .isEmpty()
                && !changedSince(own.getBase()).hasNext();
    }

    private boolean hasRetries(UnsentList unsent) {
        return (System.nanoTime() - nextRetryNanos >= 0
                        && unsent.getKeysList().stream().anyMatch(UnsentKeys::isRetried))
                || new UnsentKeys(unsent).canNarrowRange();
    }

    /** Detects a volume that went back in time, as after the recovery of a lost majority. The target has the only copy of some writes. */
    private static boolean isOutdated(ReplicationState own, ReplicationState peer) {
        return own.getLineage() == peer.getLineage()
                && own.hasBase()
                && !peer.getHasOwnWrites()
                && peer.getBase().getTimeMs() > own.getBase().getTimeMs();
    }

    private boolean isEmptied(ReplicationState own, ReplicationState peer) {
        long left = own.getPending().getEntries();
        long former = peer.getBase().getEntries();
        if (own.getLineage() != peer.getLineage() || left * MASS_DELETION_FACTOR >= former || former < FEW_ENTRIES) {
            return false;
        }
        if (former >= MANY_ENTRIES || own.getBase().getId() != peer.getBase().getId()) {
            return true;
        }
        long oldMs = own.getPending().getTimeMs() - OLD.toMillis();
        return countFilesBefore(oldMs, own.getBase()) - countFilesBefore(oldMs, own.getPending()) >= FEW_ENTRIES;
    }

    private long countFilesBefore(long timeMs, SiteCheckpoint state) {
        return store
                .list("", "", "", MANY_ENTRIES, ChangedKeys.READ.withAsOfVersion(state.getVersion()))
                .getEntriesList()
                .stream()
                .filter(entry -> entry.getKind() == EntryKind.ENTRY_KIND_FILE && entry.getCreatedAtMs() < timeMs)
                .count();
    }

    /** Returns the checkpoint that a round starts from; the default instance for a full copy. */
    private static SiteCheckpoint commonCheckpoint(ReplicationState own, ReplicationState peer) {
        return RoleChanges.findCheckpoint(peer, own.getBase().getId())
                // A former primary that missed the answer to its commit does not know what was unsent.
                .map(common -> common.hasUnsent() ? common : own.getBase())
                // It may have files that this site lacks and cannot name.
                .filter(common -> !peer.getHasOwnWrites()
                        || (common.getUnsent().getUnlistedFirst().isEmpty()
                                && !common.getUnsent().getHasLeftovers()))
                .orElse(SiteCheckpoint.getDefaultInstance());
    }

    private SendResult runRound(
            ReplicationTarget target, ReplicationState own, ReplicationState peer, boolean isResumed)
            throws IOException, InterruptedException {
        SiteCheckpoint common = commonCheckpoint(own, peer);
        BeginRound begin = BeginRound.newBuilder()
                .setSender(RoleChanges.forPeer(own))
                .setExpectedRevision(peer.getRevision())
                .setRound(ReplicationRound.newBuilder()
                        .setBaseId(common.getId())
                        .setCheckpoint(UnsentKeys.copy(common, own.getPending().toBuilder())))
                .build();
        ReplicationState session = target.begin(begin);
        // During a full copy, the former base, lease and comparisons say nothing about this target.
        ReplicationState sending = session.getIncoming().getBaseId() == 0 && own.hasBase()
                ? replication.set(noteKind(
                        own.toBuilder().clearBase().clearLease().clearBucket().build(), target))
                : own;
        if (session.getRole() == SiteRole.SITE_ROLE_RESYNCING) {
            return SendResult.TARGET_RESYNCING;
        }
        RoundTransfer transfer = new RoundTransfer(
                store, sending, target, session, renamed, countAttempt(session.getIncoming()) > STUCK_AFTER_ATTEMPTS);
        if (!transfer.sendChanges(changes, isResumed)) {
            return SendResult.MORE;
        }
        retryUnsent(transfer);
        if (target instanceof BucketMirror bucket) {
            transfer.deleteLeftovers(bucket);
        }
        Optional<BucketComparison.Findings> findings = comparison.findings();
        ReplicationState.Builder mended = sending.toBuilder();
        if (findings.isPresent() && target instanceof BucketMirror mirror) {
            mended.setBucket(findings.get().mend(sending.getBucket(), transfer, mirror));
        }
        ReplicationState next = committed(mended.build(), transfer.commit());
        // A resumed checkpoint may have been pinned while clients could still write.
        boolean isLast =
                !isResumed && own.getRole() == SiteRole.SITE_ROLE_DEMOTING && UnsentKeys.count(next.getBase()) == 0;
        // The compare-and-set fails if the role has changed since the checkpoint was pinned.
        replication.set(
                isLast && session.getCopyId() != 0 ? RoleChanges.completeDemotion(next, session.getCopyId()) : next);
        findings.ifPresent(comparison::forget);
        return SendResult.DONE;
    }

    private synchronized long countAttempt(ReplicationRound round) {
        boolean isRepeated = RoleChanges.isSameRound(attempted, round)
                && attempted.getLastKey().equals(round.getLastKey());
        attempted = round;
        attempts = isRepeated ? attempts + 1 : 1;
        return attempts;
    }

    private void retryUnsent(RoundTransfer transfer) throws IOException, InterruptedException {
        long start = System.nanoTime();
        if (start - nextRetryNanos >= 0) {
            transfer.retryListed();
            long end = System.nanoTime();
            nextRetryNanos = end + Math.max(MIN_RETRY_PAUSE.toNanos(), (end - start) * RETRY_PAUSE_FACTOR);
        }
        transfer.retryUnlisted();
    }
}
