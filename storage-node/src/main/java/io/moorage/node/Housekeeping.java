package io.moorage.node;

import io.moorage.node.config.NodeConfig;
import io.moorage.node.disk.DiskSpace;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.raft.group.LeaderWatch;
import io.moorage.node.replica.Checkpoints;
import io.moorage.node.replica.FreeingPace;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.StateDamage;
import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.RecurringTask;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.tasks.TimeScale;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ExpireLeases;
import io.moorage.protocol.v1.VerifyState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recurring tasks of a node. {@link #start} lists them. A task has long steps if it compacts or opens a replica, or takes the lock of
 * the membership, which is held while a replica is opened or rewritten.
 */
final class Housekeeping {
    private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);
    private static final int EXPIRE_LIMIT = 100;

    /** A group without other commands compares its states only in every so many rounds: each comparison wakes all its members. */
    private static final int QUIET_COMPARISON_ROUNDS = 10;

    /** Records that the audits of all replicas compare in one round: about 800 a second, which takes less than 1% of a core. */
    private static final int AUDIT_RECORDS = 4000;

    private static final int MIN_AUDIT_RECORDS = 100;

    private static final long SLOW_ROUND_MS =
            TimeScale.pause(Duration.ofSeconds(5)).toMillis();

    /** Pauses between the runs of a job while the node is idle; the last is that of a node without peers. */
    private static final long PEERS_IDLE_MS =
            TimeScale.pause(Duration.ofSeconds(3)).toMillis();

    private static final long COMMANDS_IDLE_MS =
            TimeScale.pause(Duration.ofSeconds(10)).toMillis();
    private static final long SOLE_IDLE_MS = 10_000;

    private final RaftHost raft;
    private final DiskSpace space;
    private final Checkpoints checkpoints;
    private final NodeConfig config;
    private final TaskRunner tasks;
    private final FreeingPace pace;
    private final PeerClient peers;
    private final DiskFaults faults;

    /** By group: the log index whose state this node has last proposed for comparison. */
    private final Map<UUID, Long> comparedIndexes = new HashMap<>();

    private long comparisons;
    private long lastAuditNanos = System.nanoTime();

    Housekeeping(
            RaftHost raft,
            PeerClient peers,
            DiskSpace space,
            Checkpoints checkpoints,
            NodeConfig config,
            StorageDirectory directory,
            TaskRunner tasks) {
        this.faults = new DiskFaults(raft, directory, System::nanoTime);
        this.raft = raft;
        this.peers = peers;
        this.space = space;
        this.checkpoints = checkpoints;
        this.config = config;
        this.tasks = tasks;
        this.pace = new FreeingPace(space::isScarce, tasks::isIdle, System::nanoTime, LockSupport::parkNanos);
    }

    /** @param completions runs what follows a step of a clone or a restore */
    void start(Executor completions) {
        raft.onActivity(tasks::noteActivity);
        if (!config.network().isInProcess()) {
            forPeers(1000, "reconnecting to other nodes", peers::reconnect);
            forPeers(1000, "looking up the addresses of other nodes", raft::checkPeerAddresses);
            forPeers(1000, "restoring lost terms", raft.lostTerms()::restore).allowLongSteps();
            forPeers(2000, "handing over from failed disks", () -> forEachReplica(faults::handOver))
                    .allowLongSteps();
            add(SLOW_ROUND_MS, 3 * SLOW_ROUND_MS, "checking for superseded groups", raft::checkSupersession)
                    .allowLongSteps();
            forPeers(2000, "finishing recoveries", raft.recovery()::finishInterrupted)
                    .allowLongSteps();
            forPeers(SLOW_ROUND_MS, "replacing stopped replicas with damaged states", raft::replaceStranded)
                    .allowLongSteps();
        }
        long idleWatchMs = config.network().isInProcess()
                ? SOLE_IDLE_MS
                : raft.leaderWatch().idlePeriodMs();
        add(LeaderWatch.PERIOD_MS, idleWatchMs, "watching leaders", this::watchLeaders);
        forPeers(1000, "checking free space and failed replicas", this::checkReplicas)
                .allowLongSteps();
        forPeers(1000, "recording the floors of logs", raft::recordFloors).allowLongSteps();
        forPeers(500, "asking for the keys of locked replicas", raft.encrypted()::maintain)
                .allowLongSteps();
        forPeers(1000, "starting downloads of missing extents", () -> forEachReplica(Replica::repair));
        forPeers(SLOW_ROUND_MS, "freeing extents", this::freeExtents).allowLongSteps();
        forPeers(
                        SLOW_ROUND_MS,
                        "freeing small files",
                        () -> forEachReplica(replica -> replica.reclaimState(space.usableBytes())))
                .allowLongSteps();
        forPeers(2000, "rebuilding damaged states", () -> forEachReplica(faults::repairState))
                .allowLongSteps();
        everyMillis(
                TimeScale.pause(Duration.ofSeconds(15)).toMillis(),
                "looking for deleted directories",
                () -> forEachReplica(faults::checkFiles));
        everyMillis(60_000, "closing idle checkpoints", checkpoints::closeIdle);
        // Proposed by each group's leader, and applied by all its members.
        forCommands(200, "expiring leases", () -> forEachLedGroup(this::expireLeases));
        forCommands(100, "raising store formats", () -> forEachLedGroup(raft.formatUpgrade()::run));
        forCommands(2000, "recording superseded groups", () -> forEachLedGroup(raft.recovery()::replicatePredecessors));
        forCommands(500, "correcting the time", () -> forEachLedGroup(raft::correctTime));
        HistorySweeper history = new HistorySweeper(raft);
        forCommands(5000, "sweeping history", () -> forEachLedGroup(history::run));
        forCommands(100, "sweeping the history of released snapshots", () -> forEachLedGroup(history::runIfUrgent));
        VolumeSteps steps = new VolumeSteps(raft, space, completions);
        forCommands(100, "continuing clones and restores", () -> forEachLedGroup(steps::run));
        everyMillis(60_000, "comparing states", this::compareStates);
    }

    /** Also wakes the other jobs of a follower, and those of a new leader. */
    private void watchLeaders() {
        LeaderWatch watch = raft.leaderWatch();
        if (watch.run(tasks.isIdle() ? watch.idlePeriodMs() : LeaderWatch.PERIOD_MS)) {
            tasks.noteActivity();
        }
    }

    private void checkReplicas() throws IOException {
        space.update();
        for (UUID group : raft.groups()) {
            stopIfNeeded(group);
        }
        if (hasRoomToReopen()) {
            raft.reopenStopped();
        }
        if (config.network().isInProcess()) {
            space.adjustSpareSpace();
        }
    }

    private boolean hasRoomToReopen() throws IOException {
        return config.network().isInProcess() ? space.hasRoomToOpen() : space.hasRoomForLogs();
    }

    private void stopIfNeeded(UUID group) throws IOException {
        Replica replica;
        boolean mustYield;
        boolean isClosedByRatis;
        try {
            replica = raft.replica(group);
            if (faults.awaitsSalvage(replica)) {
                return;
            }
            // No other member can take over from the only one. Its reads need no space, and its log is preallocated.
            mustYield = space.isExhausted() && !raft.isOnlyMember(group);
            isClosedByRatis = raft.isClosedMember(group);
        } catch (CallException e) {
            // The group is being opened or removed.
            return;
        }
        if (replica.hasFailed() && replica.isOutOfSpace()) {
            raft.stopped().stopForSpace(group, replica.failure());
        } else if (replica.hasFailed()) {
            String reason = replica.failure() + "; restart the node when the cause is fixed";
            boolean isDamaged = replica.stateDamage().isAtLeast(StateDamage.Level.FATAL);
            if (isDamaged) {
                raft.membership().stopDamaged(group, replica.failure());
            }
            if (faults.mayRecover(replica)) {
                raft.stopped().stopForNow(group, replica.failure());
            } else if (isDamaged) {
                raft.stopped().stopStranded(group, reason);
            } else {
                raft.stopped().stop(group, reason);
            }
        } else if (isClosedByRatis) {
            raft.stopped().stopForNow(group, "Raft has stopped");
        } else if (mustYield) {
            raft.stopped()
                    .stopForSpace(
                            group,
                            "only " + space.freeBytes()
                                    + " bytes are free, too few to write its log: delete other files "
                                    + "from the disk, or give the node a larger one");
        }
    }

    private void freeExtents() throws IOException {
        boolean isAuditDue = System.nanoTime() - lastAuditNanos
                > config.extents().auditInterval().toNanos();
        if (isAuditDue) {
            lastAuditNanos = System.nanoTime();
        }
        boolean isScarce = space.isScarce();
        int records = Math.max(
                MIN_AUDIT_RECORDS, AUDIT_RECORDS / Math.max(1, raft.groups().size()));
        Map<Replica, Double> rates = new HashMap<>();
        Optional<IOException> failure = tryEachGroup(group -> {
            Replica replica = raft.replica(group);
            rates.put(replica, replica.neededFreeingRate());
        });
        try (FreeingPace.Round round = pace.begin(rates.values())) {
            forEachReplica(replica -> {
                int limit = round.limit(rates.getOrDefault(replica, 0.0));
                replica.maintain(
                        isAuditDue, records, raft.isStateCurrent(replica.group()), isScarce, limit, round::endStep);
            });
        }
        rethrow(failure);
    }

    private void expireLeases(UUID group) {
        GroupStore store = raft.replica(group).store();
        if (store.nextLeaseEndMs() == GroupStore.NO_LEASES) {
            return;
        }
        // Asking for the proposer counts as activity, so the node stays awake while it has leases.
        if (raft.proposer(group).isLeaseExpiryDue(store.position().leaseMs(), store.nextLeaseEndMs())) {
            raft.propose(
                    group,
                    Command.newBuilder()
                            .setExpireLeases(ExpireLeases.newBuilder().setLimit(EXPIRE_LIMIT))
                            .build());
        }
    }

    private void compareStates() throws IOException {
        comparisons++;
        comparedIndexes.keySet().retainAll(raft.groups());
        forEachLedGroup(this::verifyState);
    }

    /** Sends a hash of the leader's state through the log. A member whose state has another hash at that index halts. */
    private void verifyState(UUID group) {
        Versions.Position position = raft.replica(group).store().position();
        Long former = comparedIndexes.get(group);
        boolean isOnlyComparisonNew = former != null && position.index() == former + 1;
        if (isOnlyComparisonNew && comparisons % QUIET_COMPARISON_ROUNDS != 0) {
            return;
        }
        comparedIndexes.put(group, position.index());
        raft.propose(
                group,
                Command.newBuilder()
                        .setVerifyState(VerifyState.newBuilder()
                                .setIndex(position.index())
                                .setHash(position.hash()))
                        .build());
    }

    private interface Job<T> {
        void run(T subject) throws IOException;
    }

    private void forEachReplica(Job<Replica> job) throws IOException {
        rethrow(tryEachGroup(group -> job.run(raft.replica(group))));
    }

    private void forEachLedGroup(Job<UUID> job) throws IOException {
        rethrow(tryEachGroup(group -> {
            if (raft.isLeader(group)) {
                job.run(group);
            }
        }));
    }

    /** A failure may concern one replica, so the others still get their turn. Returns the failures as one. */
    private Optional<IOException> tryEachGroup(Job<UUID> job) {
        List<String> reasons = new ArrayList<>();
        Throwable last = null;
        for (UUID group : raft.groups()) {
            try {
                job.run(group);
            } catch (CallException e) {
                LOG.debug("group {}: {}", group, e.getMessage());
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                reasons.add("group " + group + ": " + Reasons.of(e));
                last = e;
            }
        }
        return Optional.ofNullable(last).map(e -> new IOException(String.join("; ", reasons), e));
    }

    private static void rethrow(Optional<IOException> failure) throws IOException {
        if (failure.isPresent()) {
            throw failure.get();
        }
    }

    private void everyMillis(long millis, String name, TaskRunner.Step job) {
        add(millis, millis, name, job);
    }

    /** For work that follows from commands which this node proposes. */
    private void forCommands(long millis, String name, TaskRunner.Step job) {
        add(millis, Math.max(millis, config.network().isInProcess() ? SOLE_IDLE_MS : COMMANDS_IDLE_MS), name, job);
    }

    /** For work that other nodes can cause at any time, if there are any. */
    private RecurringTask forPeers(long millis, String name, TaskRunner.Step job) {
        return add(millis, Math.max(millis, config.network().isInProcess() ? SOLE_IDLE_MS : PEERS_IDLE_MS), name, job);
    }

    private RecurringTask add(long activeMs, long idleMs, String name, TaskRunner.Step job) {
        return tasks.add(name, Duration.ofMillis(activeMs), Duration.ofMillis(idleMs), job);
    }
}
