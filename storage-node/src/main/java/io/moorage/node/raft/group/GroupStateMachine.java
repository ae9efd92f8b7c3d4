package io.moorage.node.raft.group;

import io.moorage.node.raft.log.LogDirectory;
import io.moorage.node.raft.log.LogInspection;
import io.moorage.node.raft.log.LogRewrite;
import io.moorage.node.raft.log.OpenedDirectories;
import io.moorage.node.raft.log.TermFile;
import io.moorage.node.raft.ratis.UpdaterSignal;
import io.moorage.node.replica.Replica;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.CommandBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adapts a {@link Replica} to Ratis' state machine interface.
 *
 * <p><b>Apply path.</b> One thread per group, Ratis' StateMachineUpdater, calls {@link #applyTransaction} for each committed entry in log
 * order, and the other methods that read or flush the state between two entries. An entry is applied before the call returns, so
 * the applied index has no gaps. On the leader the {@link Proposer}'s batch is applied without parsing; elsewhere the log data
 * is parsed. A follower that has applied everything committed pauses up to 50 ms before the next entry, unless a reader waits.
 *
 * <p><b>Failures.</b> Errors of a command are results, not exceptions. An exception means that this replica cannot follow the others: it
 * halts, and no later entry may be applied, or its state would differ. {@code Housekeeping} then stops the replica.
 *
 * <p><b>Snapshots.</b> The store is its own snapshot at whatever index it has applied, so taking one means to flush. The
 * {@link SnapshotFlusher} flushes on another thread and then asks Ratis for a snapshot, for which nothing is left to do; only a
 * snapshot at another time, as when the node stops, flushes here.
 *
 * <p><b>State transfer.</b> The leader notifies a member that is behind the leader's log ({@link #notifyInstallSnapshotFromLeader}).
 * The member downloads another member's state. Then Ratis calls {@link #pause} on one of its threads and {@link #reinitialize}
 * on the updater.
 */
final class GroupStateMachine extends BaseStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(GroupStateMachine.class);
    private static final int LAST_PURGE_SECONDS = 2;

    private final LocalGroups groups;
    private final Replica replica;
    private final LeaderLease lease;
    private volatile Path log;
    private volatile OpenedDirectories directories;
    private volatile Proposer proposer;
    private volatile ReadIndex readIndex;
    private volatile SnapshotFlusher flusher;
    /** Position of the latest snapshot. */
    private volatile TermIndex snapshot = TermIndex.INITIAL_VALUE;

    /** Of the last snapshot that this process took. For the apply thread. */
    private long previousSnapshotIndex = RaftLog.INVALID_LOG_INDEX;

    private volatile long nextSlownessWarningNanos = System.nanoTime();
    private final ReplayTimer replay = new ReplayTimer();
    private final ReplayGoal replayGoal = new ReplayGoal();

    GroupStateMachine(LocalGroups groups, Replica replica, LeaderLease lease) {
        this.lease = lease;
        this.groups = groups;
        this.replica = replica;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage) throws IOException {
        super.initialize(server, groupId, storage);
        log = storage.getStorageDir().getRoot().toPath();
        TermFile.install(storage, e -> replica.fail("the term cannot be written: " + Reasons.of(e), e));
        getLifeCycle().startAndTransition(() -> {
            replica.open();
            directories = groups.newOpenedDirectories(replica.group());
            LogInspection.forgetConsent(log);
            LogRewrite.trackKeys(log, replica.logCipher());
            flusher = groups.newSnapshotFlusher(replica);
            // A member that is being rewritten must catch up from the log: a copy of this state has the former key.
            flusher.deferWhile(replica::usesFormerKey);
            adoptPosition();
            readIndex = groups.newReadIndex(replica.group(), lease);
            proposer = groups.newProposer(groupId, replica.logCipher());
        });
    }

    /** Null until the group is initialized. */
    Proposer proposer() {
        return proposer;
    }

    OpenedDirectories directories() {
        return directories;
    }

    ReadIndex readIndex() {
        return readIndex;
    }

    ReplayGoal replayGoal() {
        return replayGoal;
    }

    Replica replica() {
        return replica;
    }

    @Override
    public LifeCycle.State getLifeCycleState() {
        return getLifeCycle().getCurrentState();
    }

    @Override
    public void pause() {
        getLifeCycle().transition(LifeCycle.State.PAUSING);
        replica.closeState();
        getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    @Override
    public void reinitialize() throws IOException {
        try {
            replica.reopenState();
        } finally {
            directories.noteNewState();
        }
        adoptPosition();
        if (getLifeCycleState() == LifeCycle.State.PAUSED) {
            getLifeCycle().transition(LifeCycle.State.STARTING);
            getLifeCycle().transition(LifeCycle.State.RUNNING);
        }
    }

    private void adoptPosition() {
        Versions.Position position = replica.store().position();
        snapshot = TermIndex.valueOf(position.term(), position.index());
        flusher.reset(snapshot);
        setLastAppliedTermIndex(snapshot);
        LOG.info("{}: opened the state at term {}, log index {}", getGroupId(), position.term(), position.index());
    }

    /** Called on the leader before a request is appended to the log. */
    @Override
    public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
        TransactionContext context = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .build();
        Proposer.Batch batch = proposer.batchOf(request.getClientId(), request.getCallId());
        if (batch == null) {
            context.setException(new IOException("only this node's proposer may append to the log"));
        } else {
            batch.start();
        }
        return context;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        RaftProtos.LogEntryProto entry = transaction.getLogEntry();
        if (!replica.canApply()) {
            return skipped(entry.getIndex());
        }
        RaftProtos.StateMachineLogEntryProto logged = entry.getStateMachineLogEntry();
        Proposer.Batch proposed = proposer.batchOf(ClientId.valueOf(logged.getClientId()), logged.getCallId());
        if (proposed == null && isFollowerAtCommitIndex(entry.getIndex())) {
            replica.waiters().pause();
        }
        try {
            ByteBuffer data = logged.getLogData().asReadOnlyByteBuffer();
            replica.logCipher().track(data);
            CommandBatch commands = proposed != null
                    ? proposed.commands()
                    : CommandBatch.parseFrom(replica.logCipher().decrypt(data));
            ApplyOutcome outcome = replica.apply(entry.getTerm(), entry.getIndex(), commands);
            if (proposed != null) {
                proposed.applied(outcome.results(), lease.afterPredecessors(entry.getTerm()));
            }
        } catch (RuntimeException | IOException e) {
            if (proposed != null) {
                replica.stateDamage().setFirstUnanswered(entry.getIndex());
            }
            replica.halt("log entry " + entry.getIndex() + " cannot be applied: " + Reasons.of(e), e);
            if (isClosing()) {
                return skipped(entry.getIndex());
            }
            throw new IllegalStateException("replica halted at log index " + entry.getIndex(), e);
        }
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        flusher.applied(getLastAppliedTermIndex(), logged.getLogData().size());
        replay.applied(entry.getIndex());
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    /**
     * Whether the division is being closed. Then an exception must not be thrown: Ratis would answer it by closing the division,
     * which waits for the updater, while the updater waits for the last entry to be applied
     * ({@code docs/development/upstream/ratis.md#updater-loop}).
     */
    private boolean isClosing() {
        try {
            return division().getInfo().getLifeCycleState().isClosingOrClosed();
        } catch (IOException e) {
            return true;
        }
    }

    private static CompletableFuture<Message> skipped(long index) {
        return CompletableFuture.failedFuture(
                new IOException("log entry " + index + " is not applied: this replica has halted"));
    }

    /** Whether another member leads, and no entry after this one is known to be committed. */
    private boolean isFollowerAtCommitIndex(long index) {
        try {
            RaftServer.Division division = division();
            return !division.getInfo().isLeader() && division.getRaftLog().getLastCommittedIndex() <= index;
        } catch (IOException e) {
            return false;
        }
    }

    /** @throws IOException if the division has been removed */
    private RaftServer.Division division() throws IOException {
        return getServer().join().getDivision(getGroupId());
    }

    /** Called after Ratis has tried to store the members. If that has failed, the entry stays unapplied, so that the log keeps it. */
    @Override
    public void notifyConfigurationChanged(long term, long index, RaftProtos.RaftConfigurationProto members) {
        try {
            LogDirectory.ensureMembers(log, term, index, members);
        } catch (IOException e) {
            replica.halt("the members cannot be written: " + Reasons.of(e), e);
            if (!isClosing()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Called for entries without commands, such as membership changes. */
    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        // Each term begins with such an entry. Beginning the wait here spares the first request of a quiet group.
        lease.afterPredecessors(term);
        if (!replica.canApply()) {
            return;
        }
        try {
            replica.advance(term, index);
        } catch (RuntimeException e) {
            replica.halt("log entry " + index + " cannot be applied: " + Reasons.of(e), e);
            if (isClosing()) {
                return;
            }
            throw e;
        }
        updateLastAppliedTermIndex(term, index);
        flusher.applied(getLastAppliedTermIndex(), 0);
        replay.applied(index);
    }

    /** Returns no index, because Ratis would purge the log up to it. Ratis learns of the snapshot by {@link #getLatestSnapshot}. */
    @Override
    public long takeSnapshot() throws IOException {
        snapshot = durablePosition();
        LOG.debug("{}: took a snapshot at log index {}", getGroupId(), snapshot.getIndex());
        try {
            purgeLog(division());
        } catch (IOException e) {
            LOG.debug("{}: removed before its log was purged", getGroupId());
        }
        previousSnapshotIndex = snapshot.getIndex();
        return RaftLog.INVALID_LOG_INDEX;
    }

    /**
     * A member that stops keeps no entries for members that may join later, because its next start would have to read them all. The only
     * member of a group keeps them, because they can help to salvage its state.
     */
    private void purgeLog(RaftServer.Division division) {
        boolean isLastPurge = isClosing()
                && division.getRaftConf().getCurrentPeers().size() > 1
                && !replica.hasFailed()
                && !replica.usesFormerKey();
        long index = snapshot.getIndex();
        CompletableFuture<Long> purged = groups.logRetention()
                .purge(division, index, isLastPurge ? index : previousSnapshotIndex, copiedIndex());
        if (isLastPurge) {
            // Ratis closes the log next, and drops its queued tasks. It logs a failure itself.
            purged.exceptionally(failure -> index)
                    .completeOnTimeout(index, LAST_PURGE_SECONDS, TimeUnit.SECONDS)
                    .join();
        }
    }

    /** A copy holds no log on a disk that fills up, nor under a former key, for which snapshots are deferred already. */
    private long copiedIndex() {
        long index = replica.logHolds().countSnapshot(System.nanoTime());
        return index == Long.MAX_VALUE || replica.usesFormerKey() || !groups.hasRoomToHoldLog()
                ? Long.MAX_VALUE
                : index;
    }

    /** Flushes the state, unless the {@link SnapshotFlusher} has done so since the last snapshot. */
    private TermIndex durablePosition() throws IOException {
        TermIndex flushed = flusher.flushed();
        if (flushed.getIndex() > snapshot.getIndex()) {
            return flushed;
        }
        TermIndex applied = getLastAppliedTermIndex();
        try {
            replica.flush();
        } catch (IOException | RuntimeException e) {
            replica.fail("the state cannot be flushed: " + Reasons.of(e), e);
            // After any other exception the updater would try again without end, and never stop:
            // docs/development/upstream/ratis.md#updater-loop
            throw new IOException("the state cannot be flushed: " + e.getMessage(), e);
        }
        return applied;
    }

    @Override
    public SnapshotInfo getLatestSnapshot() {
        TermIndex at = snapshot;
        return at.getIndex() < 0 ? null : new FileListSnapshotInfo(List.of(), at.getTerm(), at.getIndex());
    }

    @Override
    public CompletableFuture<TermIndex> notifyInstallSnapshotFromLeader(
            RaftProtos.RoleInfoProto role, TermIndex firstInLog) {
        // A new member does not know the others yet, but it knows the leader that has just called it.
        String leader = role.getFollowerInfo().getLeaderInfo().getId().getClientAddress();
        return replica.downloadState(firstInLog.getIndex(), leader)
                .thenApply(position -> TermIndex.valueOf(position.term(), position.index()));
    }

    @Override
    public void notifyLogFailed(Throwable cause, RaftProtos.LogEntryProto failedEntry) {
        replica.fail("the log cannot be written: " + Reasons.of(cause), cause);
    }

    /** Ratis calls this for a single division after it has closed a candidate that is no member any more. */
    @Override
    public void notifyServerShutdown(RaftProtos.RoleInfoProto role, boolean isWholeServer) {
        if (!isWholeServer) {
            groups.noteDismissed(replica.group());
        }
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId newLeader) {
        LOG.info("{}: the leader is {}", getGroupId(), newLeader);
        Proposer present = proposer;
        if (present != null) {
            present.leaderChanged();
        }
        try {
            UpdaterSignal.install(groups.division(replica.group()));
        } catch (CallException e) {
            LOG.debug("{} is being removed", getGroupId());
        } catch (ReflectiveOperationException e) {
            LOG.warn("{}: the updater keeps polling, which costs some CPU: {}", getGroupId(), e.toString());
        }
    }

    @Override
    public void notifyFollowerSlowness(RaftProtos.RoleInfoProto leaderInfo, RaftPeer slowFollower) {
        // Ratis calls this at each attempt to reach the follower.
        if (System.nanoTime() - nextSlownessWarningNanos >= 0) {
            nextSlownessWarningNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
            LOG.warn("{}: follower {} has not answered for a minute or more", getGroupId(), slowFollower.getId());
        }
    }

    @Override
    public void notifyExtendedNoLeader(RaftProtos.RoleInfoProto role) {
        LOG.warn("{}: no leader for 30 s; check that a majority of the members runs and is reachable", getGroupId());
    }

    @Override
    public void close() {
        if (getLifeCycleState() != LifeCycle.State.CLOSED) {
            getLifeCycle().checkStateAndClose(replica::close);
        }
    }

    /** Logs once how long this member took after its start to apply the log that it had. For the apply thread. */
    private final class ReplayTimer {
        private long firstIndex = -1;
        private long lastIndex;
        private long startNanos;

        void applied(long index) {
            if (firstIndex < 0) {
                firstIndex = index;
                startNanos = System.nanoTime();
                try {
                    lastIndex = division().getRaftLog().getNextIndex() - 1;
                } catch (IOException e) {
                    LOG.debug("{}: removed before its log was replayed", getGroupId());
                }
            } else if (index == lastIndex) {
                LOG.info(
                        "{}: replayed {} log entries in {} ms",
                        getGroupId(),
                        lastIndex - firstIndex + 1,
                        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
            }
        }
    }
}
