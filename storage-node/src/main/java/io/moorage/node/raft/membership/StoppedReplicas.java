package io.moorage.node.raft.membership;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.extent.Disk;
import io.moorage.node.raft.group.LocalGroups;
import io.moorage.node.raft.log.ClosedLogs;
import io.moorage.node.raft.log.ExpectedFiles;
import io.moorage.node.raft.log.LogInspection;
import io.moorage.node.raft.log.OpenedDirectories;
import io.moorage.node.raft.ratis.RatisClient;
import io.moorage.node.replica.Replica;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.errors.Overload;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.ExponentialBackoff;
import io.moorage.protocol.tree.SystemFiles;
import io.moorage.protocol.v1.ClosedLog;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicas on this node's disk that take no part in their groups. To the other members it is as if this node were down.
 *
 * <pre>
 *                ┌──▶ OUT_OF_SPACE ──(enough space; back-off 2 s, doubling to 1 min)──┐
 *  LocalGroups ──┼──▶ FAILED ────────(restart of the node)────────────────────────────┼──▶ LocalGroups
 *                ├──▶ TRANSIENT ─────(its files are in place; the same back-off)──────┤
 *                ├──▶ LOCKED ────────(data keys from a member or the operator)────────┤
 *                ├──▶ REWRITING ─────(log and state have the new key)─────────────────┤
 *                ├──▶ SALVAGING ─────(the state is rebuilt from its readable records)─┤
 *                ├──▶ TERM_LOST ─────(all other members have reported their terms)────┤
 *                └──▶ DAMAGED ───────(rebuilt from the other members)─────────────────┘
 * </pre>
 *
 * A replica is stopped so that a leader without a working log does not stay the leader, and so that a full disk does not cut off a
 * write. Changes hold the monitor of this object, also while Ratis opens or closes a log. Thread-safe.
 */
public final class StoppedReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(StoppedReplicas.class);
    private static final ExponentialBackoff BACK_OFF = ExponentialBackoff.ofSeconds(2, 60);
    private static final String DISMISSED =
            "this node is no longer a member of the group; its replica is to be removed";
    private static final String MOVED =
            "its files were moved or deleted after it had stopped for lack of space; move them back, or restart the node when their copy is complete";

    enum Cause {
        /** The log or the state cannot be written, or the replica is being removed. The next start of the node opens it again. */
        FAILED,
        /** Like FAILED, for a damaged state that the other members cannot replace yet. Becomes DAMAGED when they can. */
        STRANDED,
        /** Lacked disk space, or the memory or a thread to open. Opens again when there is space. */
        OUT_OF_SPACE,
        /** Has failed for a cause that may go away, and the disk has reported no error. Opens again when its files are in place. */
        TRANSIENT,
        /** Opens again when it has its data keys. */
        LOCKED,
        /** Its files are being rewritten with another key, or without a volume that has migrated. */
        REWRITING,
        /** Its damaged state is being rebuilt from the readable records, or its files are being checked after a recovery. */
        SALVAGING,
        /** Is intact except for its term and vote; see {@link LostTerms}. Counts as damaged, so a healthy majority may replace it. */
        TERM_LOST,
        /** Lacks data that it has acknowledged, so it must not open again. */
        DAMAGED
    }

    /**
     * @param sinceNanos when the replica stopped or last failed to open, by System.nanoTime()
     * @param files what must be on the disk before the replica opens by itself
     */
    private record Stopped(Cause cause, String reason, int attempts, long sinceNanos, Optional<ExpectedFiles> files) {
        private static Stopped now(Cause cause, String reason) {
            return new Stopped(cause, reason, 0, System.nanoTime(), Optional.empty());
        }

        private static Stopped of(LogInspection.Problem problem) {
            return now(
                    problem.isOnlyCopy() ? Cause.FAILED : problem.lacksOnlyTerm() ? Cause.TERM_LOST : Cause.DAMAGED,
                    problem.reason());
        }

        private Stopped afterFailedAttempt(String newReason) {
            return new Stopped(cause, newReason, attempts + 1, System.nanoTime(), files);
        }

        private boolean isDue() {
            long retryNanos = sinceNanos + BACK_OFF.delay(attempts).toNanos();
            return (cause == Cause.OUT_OF_SPACE || cause == Cause.TRANSIENT) && System.nanoTime() - retryNanos >= 0;
        }
    }

    /** Asks other nodes whether a group was superseded, and if so sets its replica aside. */
    public interface SuccessorCheck {
        void run(UUID group) throws IOException;
    }

    /** @param state FAILED, DAMAGED, LOCKED or REWRITING */
    public record Status(ReplicaState state, String reason) {}

    /** @param possibleMembers empty unless the replica has lost its term */
    record Log(ReplicaInfo info, List<Member> possibleMembers) {
        private static final Log UNREAD = new Log(ReplicaInfo.getDefaultInstance(), List.of());
        private static final Log UNREADABLE = unreadable(false);
        private static final Log UNREADABLE_WITHOUT_TERM = unreadable(true);

        private static Log unreadable(boolean awaitsTerms) {
            return new Log(
                    ReplicaInfo.newBuilder()
                            .setClosedLog(ClosedLog.newBuilder().setAwaitsTerms(awaitsTerms))
                            .build(),
                    List.of());
        }

        boolean isRead() {
            return this != UNREAD && this != UNREADABLE && this != UNREADABLE_WITHOUT_TERM;
        }
    }

    private final RatisClient client;
    private final LocalGroups groups;
    private final LogInspection inspection;
    private final Map<UUID, Stopped> stopped = new ConcurrentHashMap<>();
    private final Cache<Stopped, Log> closedLogs = Caffeine.newBuilder()
            .weakKeys()
            .expireAfter(Expiry.<Stopped, Log>creating(
                    (replica, log) -> log.isRead() ? Duration.ofDays(365) : Duration.ofSeconds(30)))
            .build();

    /** By group: the recent calls of {@link #stopForNow}. The back-off also grows for a replica that opens, and soon fails again. */
    private final Cache<UUID, Integer> recentStops =
            Caffeine.newBuilder().expireAfterWrite(Duration.ofMinutes(5)).build();

    /** @param problems of the replicas that {@code inspection} has kept from opening */
    public StoppedReplicas(
            RatisClient client,
            LocalGroups groups,
            LogInspection inspection,
            Map<UUID, LogInspection.Problem> problems) {
        this.client = client;
        this.groups = groups;
        this.inspection = inspection;
        problems.forEach((group, problem) -> stopped.put(group, Stopped.of(problem)));
    }

    public Map<UUID, Status> status() {
        Map<UUID, Status> all = new HashMap<>();
        stopped.forEach((group, each) -> all.put(
                group,
                new Status(
                        switch (each.cause) {
                            case DAMAGED, TERM_LOST -> ReplicaState.REPLICA_STATE_DAMAGED;
                            case LOCKED -> ReplicaState.REPLICA_STATE_LOCKED;
                            case REWRITING, SALVAGING -> ReplicaState.REPLICA_STATE_REWRITING;
                            case FAILED, STRANDED, OUT_OF_SPACE, TRANSIENT -> ReplicaState.REPLICA_STATE_FAILED;
                        },
                        each.reason)));
        return all;
    }

    boolean contains(UUID group) {
        return stopped.containsKey(group);
    }

    /** Whether a stopped replica can open again, unlike a damaged one. */
    boolean containsUndamaged(UUID group) {
        Stopped replica = stopped.get(group);
        return replica != null && replica.cause != Cause.DAMAGED && replica.cause != Cause.TERM_LOST;
    }

    /** Stops a replica that cannot go on, and keeps its data. The next start of the node opens it again. */
    public void stop(UUID group, String reason) throws IOException {
        stop(group, reason, Cause.FAILED);
    }

    /** Stops a replica for a cause that may go away, and keeps its data, until {@link #reopen} finds its files in place. */
    public synchronized void stopForNow(UUID group, String cause) throws IOException {
        Replica replica;
        RaftServer.Division division;
        OpenedDirectories directories;
        try {
            replica = groups.replica(group);
            division = groups.division(group);
            directories = groups.directories(group);
        } catch (CallException e) {
            // It was stopped or removed meanwhile.
            return;
        }
        if (groups.isDismissed(group)) {
            stop(group, DISMISSED);
            return;
        }
        // This reason remains if a step below fails.
        stop(group, cause + "; restart the node if the replica stays stopped");
        // Closing may have met an error of the disk.
        if (replica.hasOnlyTransientFailures() && !directories.isAnyEmptied()) {
            int attempts = recentStops.asMap().merge(group, 1, Integer::sum) - 1;
            Optional<ExpectedFiles> files = Optional.of(ExpectedFiles.of(directories, division));
            String reason = cause
                    + "; it opens again by itself when that has passed, but if files are lost or copied back, restart the node";
            stopped.put(group, new Stopped(Cause.TRANSIENT, reason, attempts, System.nanoTime(), files));
        } else {
            stopped.put(group, Stopped.now(Cause.FAILED, cause + "; restart the node when the cause is fixed"));
        }
    }

    /** Stops a replica whose state is damaged while the other members are not healthy either, and keeps its data. */
    public void stopStranded(UUID group, String reason) throws IOException {
        stop(group, reason, Cause.STRANDED);
    }

    /** Returns what the log holds if the replica has stopped for damage. */
    public Optional<ClosedLog> closedLog(UUID group) {
        return Optional.of(describeLog(group)).filter(ReplicaInfo::hasClosedLog).map(ReplicaInfo::getClosedLog);
    }

    /** Returns the term and the last entry of a stopped replica, and its {@link #closedLog}. What cannot be read is left empty. */
    public ReplicaInfo describeLog(UUID group) {
        return log(group).info();
    }

    /** Reads the log once for each stop, and again 30 s after a failure. Locked logs are left out, because each start would then read them twice. */
    Log log(UUID group) {
        Stopped replica = stopped.get(group);
        return replica == null || replica.cause == Cause.LOCKED || areFilesInUse(group)
                ? Log.UNREAD
                : closedLogs.get(replica, any -> read(group, replica.cause));
    }

    private Log read(UUID group, Cause cause) {
        boolean isDamaged = cause != Cause.FAILED && cause != Cause.OUT_OF_SPACE && cause != Cause.TRANSIENT;
        ClosedLogs logs = inspection.closedLogs();
        try {
            ReplicaInfo.Builder info = (isDamaged ? logs.describe(group) : logs.describeEnd(group)).toBuilder();
            if (cause != Cause.TERM_LOST) {
                return new Log(info.build(), List.of());
            }
            List<Member> members = logs.readPossibleMembers(group);
            info.getClosedLogBuilder()
                    .setAwaitsTerms(true)
                    .addAllAwaited(
                            members.stream().map(Member::getNodeId).distinct().toList());
            return new Log(info.build(), members);
        } catch (IOException | RuntimeException e) {
            LOG.warn("group {}: cannot read the log of its stopped replica: {}", group, e.toString());
            return cause == Cause.TERM_LOST ? Log.UNREADABLE_WITHOUT_TERM : isDamaged ? Log.UNREADABLE : Log.UNREAD;
        }
    }

    /** Opens a replica that has lost its term. The caller must know that it has never acted in a later one. */
    synchronized void restoreTerm(UUID group, long term) throws IOException {
        LOG.warn("group {}: this node's replica had lost its term, and continues in term {}", group, term);
        inspection.restoreTerm(group, term);
        inspectAndOpen(group);
    }

    /**
     * Stops a replica, and keeps its data, until {@link #reopen} finds enough space and the same directories. A person who makes room may be
     * copying them to another disk.
     */
    public synchronized void stopForSpace(UUID group, String reason) throws IOException {
        Optional<ExpectedFiles> files = Optional.empty();
        try {
            files = Optional.of(ExpectedFiles.ofFullDisk(groups.directories(group)));
        } catch (CallException e) {
            LOG.debug("group {}: its replica has not opened, or has stopped meanwhile", group);
        }
        stop(group, reason, Cause.OUT_OF_SPACE, files);
    }

    private void stop(UUID group, String reason, Cause cause) throws IOException {
        stop(group, reason, cause, Optional.empty());
    }

    private synchronized void stop(UUID group, String reason, Cause cause, Optional<ExpectedFiles> files)
            throws IOException {
        if (groups.contains(group)) {
            LOG.error("group {}: stopping this node's replica: {}", group, reason);
            noteState(group);
            stopped.put(group, new Stopped(cause, reason, 0, System.nanoTime(), files));
            try {
                groups.stop(group);
            } finally {
                // The log may have been read while it still grew.
                stopped.put(group, new Stopped(cause, reason, 0, System.nanoTime(), files));
            }
        }
    }

    private void noteState(UUID group) {
        try {
            Replica replica = groups.replica(group);
            Versions.Position applied = replica.store().position();
            inspection.closedLogs().noteState(group, applied.term(), applied.index(), true, replica.stateDamage());
        } catch (CallException e) {
            LOG.debug("group {}: its state is not open", group);
        }
    }

    boolean is(UUID group, Cause cause) {
        Stopped replica = stopped.get(group);
        return replica != null && replica.cause == cause;
    }

    /** Stops a replica if it runs, and sets the cause. A damaged one stays damaged. */
    synchronized void suspend(UUID group, Cause cause, String reason) throws IOException {
        if (!is(group, Cause.DAMAGED) && !is(group, cause)) {
            LOG.info("group {}: this node's replica is stopped: {}", group, reason);
            stopped.put(group, Stopped.now(cause, reason));
            try {
                if (groups.contains(group)) {
                    groups.stop(group);
                }
            } catch (IOException | RuntimeException e) {
                stopped.put(
                        group,
                        Stopped.now(Cause.FAILED, "it did not stop cleanly; restart the node: " + Reasons.of(e)));
                throw e;
            }
        }
    }

    /** Checks the log of a suspended replica as a start of the node does, and opens it. */
    synchronized void resume(UUID group) {
        if (is(group, Cause.LOCKED) || areFilesInUse(group)) {
            inspectAndOpen(group);
        }
    }

    /** Stops a replica with a damaged state, and opens it as a start does, which salvages an only copy. Blocks that long, but not the changes of other replicas. */
    public void salvage(UUID group) throws IOException {
        synchronized (this) {
            if (!groups.contains(group)) {
                return;
            }
            suspend(group, Cause.SALVAGING, "its state is damaged, and is being salvaged");
        }
        inspectAndOpen(group);
    }

    /** Whether a rewrite or a salvage is changing the files of a stopped replica. */
    boolean areFilesInUse(UUID group) {
        return is(group, Cause.REWRITING) || is(group, Cause.SALVAGING);
    }

    /** See {@link LogInspection#acceptLoss}. */
    public void acceptLoss(UUID group) throws IOException {
        inspection.acceptLoss(group);
    }

    /** See {@link LogInspection#acceptMissingExtents}. */
    public void acceptMissingExtents(UUID group) throws IOException {
        inspection.acceptMissingExtents(group);
    }

    /** Stops a replica if it runs, and keeps it from opening under its present id. */
    public void stopForRecovery(UUID group) throws IOException {
        suspend(group, Cause.FAILED, "it is being recovered");
    }

    /** Opens a replica again after {@link #stopForRecovery}; if the disk is full, as soon as it has space. */
    public synchronized void cancelRecovery(UUID group) {
        inspectAndOpen(group);
    }

    /** Notes that a recovery has moved the files of a replica to another group, which waits for {@link #openRecovered}. */
    public synchronized void movedTo(UUID group, UUID successor) {
        stopped.put(successor, Stopped.now(Cause.SALVAGING, "it was recovered, and its files are being checked"));
        stopped.remove(group);
    }

    /** Opens a replica that a recovery has made its group's only copy, after a salvage if it is damaged. Blocks that long. */
    public void openRecovered(UUID group) {
        inspectAndOpen(group);
    }

    private void inspectAndOpen(UUID group) {
        try {
            Optional<LogInspection.Problem> problem = inspection.inspect(group);
            if (problem.isEmpty()) {
                open(group);
            } else {
                keepClosed(group, problem.get());
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            LOG.error("group {}: cannot open this node's replica", group, e);
            groups.discard(group);
            stopped.put(
                    group,
                    Stopped.now(
                            Disk.isFull(e) || Overload.failedAllocation(e).isPresent()
                                    ? Cause.OUT_OF_SPACE
                                    : Cause.FAILED,
                            "it could not be opened: " + Reasons.of(e)));
        }
    }

    private void keepClosed(UUID group, LogInspection.Problem problem) throws IOException {
        if (problem.needsQuarantine()) {
            stopDamaged(group, problem.reason());
        } else {
            LOG.error("group {}: {}", group, problem.reason());
            stopped.put(group, Stopped.of(problem));
        }
    }

    /** Stops a replica whose data is damaged. It has to be rebuilt, as after the loss of a disk. */
    synchronized void stopDamaged(UUID group, String reason) throws IOException {
        stop(group, reason);
        Path quarantine = inspection.quarantine(group);
        stopped.put(
                group,
                Stopped.now(
                        Cause.DAMAGED, "its data is damaged, and its log was moved to " + quarantine + ": " + reason));
    }

    /** Stops the replica of a former member, and sets its log aside. */
    synchronized void dropLog(UUID group) throws IOException {
        checkNotRewriting(group);
        String reason = "it has left the group, and keeps its shards until it joins again";
        suspend(group, Cause.FAILED, reason);
        inspection.quarantine(group);
        stopped.put(group, Stopped.now(Cause.DAMAGED, reason));
    }

    /**
     * Opens the replicas that were stopped for lack of space or for now, if their back-off has passed. To be called when there is space.
     *
     * @param successors runs before each opening, without the monitor
     */
    public void reopen(SuccessorCheck successors) {
        stopped.forEach((group, replica) -> {
            try {
                if (replica.isDue() && mayReopen(group, replica)) {
                    successors.run(group);
                    inspectAndReopen(group, replica);
                }
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                LOG.warn("group {}: cannot open the stopped replica yet: {}", group, e.toString());
                String reason = "it could not be opened again: " + Reasons.of(e) + "; restart the node if that lasts";
                stopped.replace(group, replica, replica.afterFailedAttempt(reason));
            }
        });
    }

    private synchronized boolean mayReopen(UUID group, Stopped replica) throws IOException {
        if (!replica.equals(stopped.get(group))) {
            return false;
        }
        // Ratis reports a dismissal only after it has closed the replica, so the stop may have come first.
        if (groups.isDismissed(group)) {
            stopped.put(group, Stopped.now(Cause.FAILED, DISMISSED));
            return false;
        }
        if (replica.files.isPresent() && !inspection.has(group, replica.files.get())) {
            stopped.put(
                    group, replica.afterFailedAttempt(replica.cause == Cause.OUT_OF_SPACE ? MOVED : replica.reason));
            return false;
        }
        return true;
    }

    private synchronized void inspectAndReopen(UUID group, Stopped replica) throws IOException {
        // The replica or its files may have gone while other nodes were asked.
        if (!mayReopen(group, replica)) {
            return;
        }
        try {
            // The full disk may have cut off a write.
            Optional<LogInspection.Problem> problem = inspection.inspect(group);
            if (problem.isEmpty()) {
                open(group);
            } else if (problem.get().isOnlyCopy()) {
                throw new IOException(problem.get().reason());
            } else {
                keepClosed(group, problem.get());
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            groups.discard(group);
            replica.files.ifPresent(files -> files.directories().noteRebuilt());
            throw e;
        }
    }

    /** Opens the log and state that are on disk. */
    synchronized void open(UUID group) throws IOException {
        // The group is given without members: they are in the log.
        RaftClientReply reply = client.addGroup(RaftGroup.valueOf(RaftGroupId.valueOf(group)));
        if (!reply.isSuccess()) {
            throw reply.getException();
        }
        stopped.remove(group);
        LOG.info("group {}: opened this node's replica", group);
    }

    /**
     * Deletes a stopped replica with its data. A crash in between leaves one that counts as damaged.
     *
     * @param data directory of its state and extents
     */
    synchronized void delete(UUID group, Path data) throws IOException {
        checkNotRewriting(group);
        if (contains(group)) {
            inspection.quarantine(group);
            DurableFiles.deleteTree(data);
            inspection.deleteQuarantined(group);
            stopped.remove(group);
            LOG.info("group {}: deleted a stopped replica", group);
        }
    }

    /** Deletes a locked replica. Its keys go last: after a crash, their notes still say that it can be erased. */
    synchronized void erase(UUID group, Path data) throws IOException {
        checkNotRewriting(group);
        stopDamaged(group, "it is being erased");
        for (Path part : SystemFiles.listOthers(data)) {
            if (Files.isDirectory(part)) {
                DurableFiles.deleteTree(part);
            }
        }
        inspection.deleteQuarantined(group);
        delete(group, data);
    }

    private void checkNotRewriting(UUID group) {
        if (areFilesInUse(group)) {
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "the replica of group " + group + " is being rewritten; try again later");
        }
    }

    /** Forgets a damaged replica that was replaced by a new, empty one, and deletes its log. */
    synchronized void replaced(UUID group) throws IOException {
        Stopped replica = stopped.get(group);
        // The new replica may have been stopped already.
        if (replica != null && replica.cause == Cause.DAMAGED) {
            stopped.remove(group);
            inspection.deleteQuarantined(group);
        }
    }

    /** Forgets a replica whose files were moved away. */
    public synchronized void movedAway(UUID group) {
        stopped.remove(group);
    }
}
