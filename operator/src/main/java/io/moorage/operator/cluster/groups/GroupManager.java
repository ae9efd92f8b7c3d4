package io.moorage.operator.cluster.groups;

import io.moorage.admin.audit.DoubtfulExtents;
import io.moorage.admin.membership.MembershipPlanner;
import io.moorage.admin.membership.MembershipPolicy;
import io.moorage.admin.membership.MembershipStep;
import io.moorage.admin.membership.MembershipWaits;
import io.moorage.admin.membership.RebalancePlanner;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.DamagedReplicas;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.cluster.groups.GroupPlan.DesiredGroup;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.EventRecorder;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.SetClosed;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Starts the next changes of a cluster's groups, and says which changes are blocked. In this order of priority: create
 * groups, heal them, remove obsolete ones, and, when nothing else is to do, balance replicas and leaders. Thread-safe.
 */
public final class GroupManager {
    /** Moves of replicas at the same time: each copies a whole group from its other members. */
    private static final int MAX_MOVES = 2;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    /** Time for a relieved node to settle before its load is judged again. */
    private static final Duration RELIEF_INTERVAL = Duration.ofMinutes(10);

    private final GroupTasks tasks;
    private final EventRecorder events;
    private final Part<StepDelays> delays;
    private final Part<Long> lastReliefNanos;

    public GroupManager(ClusterMemories memories, GroupTasks tasks, EventRecorder events) {
        this.tasks = tasks;
        this.delays = memories.newPart();
        this.lastReliefNanos = memories.newPart();
        this.events = events;
    }

    /**
     * @param busy whether something is being changed, or will be soon
     * @param blocked changes that are needed but unsafe or impossible now, one sentence each
     * @param waits for each group that is not as it should be and gets no step, a clause that says why
     */
    public record GroupChanges(boolean busy, List<String> blocked, Map<GroupId, String> waits) {}

    /**
     * Starts what is to be done next, in the background. Returns at once.
     *
     * @param onTaskEnd called when a change that was started has ended
     */
    public GroupChanges manage(
            StorageCluster cluster,
            MoorageClient client,
            GroupPlan plan,
            MembershipPolicy policy,
            ClusterSnapshot snapshot,
            Runnable onTaskEnd) {
        List<String> blocked = new ArrayList<>();
        GroupCreation.CreationPlan creation = new GroupCreation(cluster, plan, snapshot, policy).plan();
        creation.waiting().ifPresent(blocked::add);
        creation.groups().forEach(group -> create(cluster, client, group, onTaskEnd));
        boolean creatingSystemVolume = createSystemVolume(cluster, client, plan, snapshot, onTaskEnd);
        boolean busy = !creation.groups().isEmpty() || creatingSystemVolume;

        resolveDoubts(cluster, client, snapshot, onTaskEnd);
        MembershipPlanner planner = new MembershipPlanner(policy, snapshot);
        List<MembershipStep> healing = planner.plan();
        for (MembershipStep step : healing) {
            if (step instanceof MembershipStep.Blocked) {
                blocked.add("group " + step.group() + ": " + step.reason());
                continue;
            }
            busy = true;
            if (!(step instanceof MembershipStep.Remove) || isDue(cluster, step)) {
                start(cluster, client, step, onTaskEnd);
            }
        }
        Set<GroupId> healed = healing.stream().map(MembershipStep::group).collect(Collectors.toSet());
        GroupRemoval.toCloseOrOpen(plan, snapshot)
                .forEach(group -> setClosed(cluster, client, group.id(), !group.isClosed(), onTaskEnd));
        for (MembershipStep step : GroupRemoval.plan(plan, snapshot)) {
            if (!healed.contains(step.group())) {
                busy = true;
                start(cluster, client, step, onTaskEnd);
            }
        }
        Map<GroupId, String> waits = waits(plan, policy, snapshot, healing);
        // Replicas that move to the new disks would be gone when the former disks are put back.
        List<GroupId> needFormerDisks = snapshot.groups().stream()
                .filter(group -> new DamagedReplicas(group).needsFormerDisks())
                .map(GroupSnapshot::id)
                .toList();
        needFormerDisks.forEach(
                group -> waits.put(
                        group,
                        "it has lost its majority with its disks; no group is rebalanced until they are back or it is recovered"));
        if (!busy
                && creation.waiting().isEmpty()
                && healing.isEmpty()
                && snapshot.isComplete()
                && needFormerDisks.isEmpty()) {
            List<MembershipStep> moves = balance(cluster, policy, snapshot);
            moves.forEach(step -> start(cluster, client, step, onTaskEnd));
            busy = !moves.isEmpty();
            if (!busy) {
                new RebalancePlanner(policy, snapshot)
                        .moveWithoutRoom()
                        .ifPresent(move -> waits.putIfAbsent(move.group(), move.reason()));
            }
        }
        boolean running = snapshot.groups().stream()
                .anyMatch(group -> tasks.running(cluster, group.id()).isPresent());
        if (!creatingSystemVolume) {
            planner.storeCopies().stream()
                    .filter(step -> !healed.contains(step.group()) && !plan.isObsolete(step.group()))
                    .forEach(step -> tasks.start(
                            cluster, step.group(), step.what(), () -> step.execute(client.admin()), onTaskEnd));
        }
        return new GroupChanges(busy || running, blocked, waits);
    }

    private static Map<GroupId, String> waits(
            GroupPlan plan, MembershipPolicy policy, ClusterSnapshot snapshot, List<MembershipStep> healing) {
        Map<GroupId, String> waits = new HashMap<>();
        MembershipWaits membership = new MembershipWaits(policy, snapshot);
        for (GroupSnapshot group : snapshot.groups()) {
            membership
                    .reason(group)
                    .or(() -> GroupRemoval.obstacle(plan, snapshot, group))
                    .ifPresent(why -> waits.put(group.id(), why));
        }
        for (MembershipStep step : healing) {
            if (step instanceof MembershipStep.Blocked) {
                waits.put(step.group(), step.reason());
            } else {
                waits.remove(step.group());
            }
        }
        return waits;
    }

    /** Runs beside the changes of a group, so that a home group that does not answer delays none of them. */
    private void resolveDoubts(
            StorageCluster cluster, MoorageClient client, ClusterSnapshot snapshot, Runnable onTaskEnd) {
        DoubtfulExtents doubts = new DoubtfulExtents(client, snapshot, home -> GroupPlan.existedBefore(cluster, home));
        for (GroupSnapshot group : doubts.groups()) {
            tasks.startSlow(
                    cluster,
                    "extents of group " + group.id(),
                    "asking their home groups whether they are in use",
                    () -> doubts.resolve(group),
                    onTaskEnd);
        }
    }

    /** Moves replicas first, then leaders to their preferred nodes, then load away from a node that asks for relief. */
    private List<MembershipStep> balance(StorageCluster cluster, MembershipPolicy policy, ClusterSnapshot snapshot) {
        RebalancePlanner planner = new RebalancePlanner(policy, snapshot);
        List<MembershipStep> moves = planner.moveReplicas(MAX_MOVES);
        if (moves.isEmpty()) {
            moves = planner.moveLeaders().stream()
                    .filter(step -> isDue(cluster, step))
                    .filter(step -> delays(cluster).mayTransferLeadership(step.group()))
                    .toList();
        }
        if (moves.isEmpty() && isReliefDue(cluster)) {
            moves = planner.relieveBusiestLeader();
            if (!moves.isEmpty()) {
                lastReliefNanos.replace(cluster, tasks::nanoTime);
            }
        }
        return moves;
    }

    /** Whether 10 minutes have passed since the last relief, or since the first round after a start of the operator. */
    private boolean isReliefDue(StorageCluster cluster) {
        return tasks.nanoTime() - lastReliefNanos.get(cluster, tasks::nanoTime) > RELIEF_INTERVAL.toNanos();
    }

    private StepDelays delays(StorageCluster cluster) {
        return delays.get(cluster, () -> new StepDelays(tasks::nanoTime));
    }

    private boolean isDue(StorageCluster cluster, MembershipStep step) {
        if (tasks.running(cluster, step.group()).isPresent()) {
            // The members are changing: what looks like a leftover replica may belong to a joining member.
            delays(cluster).forget(step);
            return false;
        }
        return delays(cluster).isDue(step);
    }

    private void create(
            StorageCluster cluster, MoorageClient client, GroupCreation.NewGroup group, Runnable onTaskEnd) {
        String description = "creating it on " + group.addresses();
        boolean started = tasks.start(
                cluster,
                group.id(),
                description,
                () -> group.addresses()
                        .forEach(address -> client.admin().createGroup(address, group.id(), group.members())),
                onTaskEnd);
        if (started) {
            events.normal(cluster, Reason.GROUP_CREATED, "group " + group.id() + ": " + description);
        }
    }

    /**
     * Creates the cluster's system volume in the first group, as soon as that has a leader.
     *
     * @return whether there is none yet
     */
    private boolean createSystemVolume(
            StorageCluster cluster,
            MoorageClient client,
            GroupPlan plan,
            ClusterSnapshot snapshot,
            Runnable onTaskEnd) {
        // The status remembers a system volume in a group that does not answer now.
        boolean exists = snapshot.systemGroup().isPresent()
                || cluster.getStatus() != null
                        && cluster.getStatus().groups().stream().anyMatch(group -> Boolean.TRUE.equals(group.system()));
        Optional<GroupId> first = plan.desired().stream().map(DesiredGroup::id).findFirst();
        if (exists || first.isEmpty() || !snapshot.hasLeader(first.get())) {
            return false;
        }
        tasks.start(
                cluster,
                first.get(),
                "creating the cluster's system volume in it",
                () -> createSystemVolume(client, first.get()),
                onTaskEnd);
        return true;
    }

    private static void createSystemVolume(MoorageClient client, GroupId group) {
        Command create = Command.newBuilder()
                .setCreateVolume(CreateVolume.newBuilder()
                        .setSpec(VolumeSpec.newBuilder()
                                .setName(VolumeRef.SYSTEM)
                                .setConsistency(Consistency.CONSISTENCY_STRONG)))
                .build();
        try {
            client.submit(group, create, CallOptions.DEFAULT.withDeadline(CALL_TIMEOUT));
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_ALREADY_EXISTS) {
                throw e;
            }
        }
    }

    private void setClosed(
            StorageCluster cluster, MoorageClient client, GroupId group, boolean closed, Runnable onTaskEnd) {
        String description = closed
                ? "closing it, because it holds no volume and is not needed any more"
                : "opening it again, because it is needed";
        Command command = Command.newBuilder()
                .setSetClosed(SetClosed.newBuilder().setClosed(closed))
                .build();
        boolean started = tasks.start(
                cluster,
                group,
                description,
                () -> client.submit(group, command, CallOptions.DEFAULT.withDeadline(CALL_TIMEOUT)),
                onTaskEnd);
        if (started) {
            events.normal(
                    cluster, closed ? Reason.GROUP_CLOSED : Reason.GROUP_OPENED, "group " + group + ": " + description);
        }
    }

    private void start(StorageCluster cluster, MoorageClient client, MembershipStep step, Runnable onTaskEnd) {
        String description = step.what() + ", because " + step.reason();
        boolean copiesGroup = step instanceof MembershipStep.Reconfigure change && change.adds();
        boolean started = copiesGroup
                ? tasks.startSlow(cluster, step.group(), description, () -> step.execute(client.admin()), onTaskEnd)
                : tasks.start(cluster, step.group(), description, () -> step.execute(client.admin()), onTaskEnd);
        if (started) {
            events.normal(
                    cluster, Reason.of(step.getClass().getSimpleName()), "group " + step.group() + ": " + description);
        }
    }

    /**
     * Delays steps whose cause may resolve by itself. A replica that looks left over may be about to join, because
     * nodes are not queried at the same instant. Leaders usually find their preferred node without help. And what an
     * administrator did by hand should not be undone within seconds. Thread-safe.
     */
    static final class StepDelays {
        /** A step is due after it has been planned in every round for this long. */
        static final Duration DELAY = Duration.ofSeconds(10);
        /** A failing leadership transfer blocks writes to the group for up to 5 s, so that it is tried rarely. */
        static final Duration TRANSFER_INTERVAL = Duration.ofMinutes(5);

        private final LongSupplier nanoTime;
        private final Map<MembershipStep, Long> plannedSince = new ConcurrentHashMap<>();
        private final Map<GroupId, Long> lastTransfer = new ConcurrentHashMap<>();

        StepDelays(LongSupplier nanoTime) {
            this.nanoTime = nanoTime;
        }

        /** Whether the step was planned for longer than {@link #DELAY}. The time restarts after three times as long. */
        boolean isDue(MembershipStep step) {
            long now = nanoTime.getAsLong();
            plannedSince.values().removeIf(since -> now - since > 3 * DELAY.toNanos());
            long since = plannedSince.computeIfAbsent(step, key -> now);
            return now - since > DELAY.toNanos();
        }

        void forget(MembershipStep step) {
            plannedSince.remove(step);
        }

        /** Returns true at most once in {@link #TRANSFER_INTERVAL} for each group. */
        boolean mayTransferLeadership(GroupId group) {
            long now = nanoTime.getAsLong();
            lastTransfer.values().removeIf(at -> now - at > TRANSFER_INTERVAL.toNanos());
            return lastTransfer.putIfAbsent(group, now) == null;
        }
    }
}
