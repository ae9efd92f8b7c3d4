package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.DeploymentStatus;
import io.moorage.admin.membership.NodeLoss;
import io.moorage.client.cluster.DamagedReplicas;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.crds.Moorage;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.Remedies;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.crds.StorageClusterStatus.UpdateStatus;
import io.moorage.operator.cluster.groups.GroupPlan;
import io.moorage.operator.cluster.groups.GroupPlan.DesiredGroup;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.ReplicaLimit;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.stripe.ErasureCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The conditions of a StorageCluster, and the events about their changes. */
final class ClusterConditions {
    /** Reasons that every new cluster passes through. They are no warnings until the cluster has had groups. */
    private static final Set<Reason> STARTUP_REASONS =
            Set.of(Reason.GROUPS_NOT_READY, Reason.API_NOT_READY, Reason.NODES_SILENT, Reason.REPLICAS_NOT_READY);
    /** Reasons for which the reconciler records an event itself, in every round. */
    private static final Set<Reason> RECORDED_REASONS = Set.of(
            Reason.GROUPS_BLOCKED,
            Reason.INVALID_SCHEDULE,
            Reason.SCALE_DOWN_REFUSED,
            Reason.NAME_TAKEN,
            Reason.REJECTED_BY_KUBERNETES);

    private static final Set<Reason> BLOCKING_REASONS =
            Set.of(Reason.REJECTED_BY_KUBERNETES, Reason.NAME_TAKEN, Reason.AWAITING_RESTORE);

    private ClusterConditions() {}

    static List<Condition> conditions(
            ClusterRound round, List<NodeStatus> nodes, Optional<Deployment> api, boolean paused) {
        StorageCluster cluster = round.cluster;
        StatusConditions conditions = new StatusConditions(
                cluster.getStatus() == null ? null : cluster.getStatus().conditions(),
                cluster.getMetadata().getGeneration(),
                round.now);
        Optional<String> podProblem = PodProblems.first(round.nodePods, round.claims);
        setReady(conditions, round, api, podProblem);
        setProgressing(conditions, round, paused);
        Optional<Explanation> problem =
                ClusterProblems.of(round, nodes).stream().findFirst();
        conditions.set(
                Moorage.DEGRADED,
                problem.isPresent(),
                problem.orElse(new Explanation(Reason.WHOLE, "all replicas of all groups are up to date")));
        setSpaceLow(
                conditions,
                cluster,
                nodes,
                round.promisedBytes,
                NodeLoss.lackOfRoom(round.membershipPolicy(), round.snapshot),
                round.remedies());
        Optional<String> unfinished = round.rollout
                .map(workload -> podProblem
                        .or(() -> PodProblems.first(round.apiPods, List.of()))
                        .or(() -> round.moverProblem)
                        .orElse(workload))
                .or(() -> round.groupProblems.stream().filter(any -> !paused).findFirst());
        List<Explanation> problems = Stream.concat(round.problems.stream(), round.outside.problems().stream())
                .toList();
        ClusterSummary.set(conditions, cluster, problems, unfinished, round.now);
        return conditions.list();
    }

    /**
     * Ready: every group has a leader and serves, none may have lost data, and an API server answers. A cluster that is Ready stays so while it gets more
     * groups, because nothing is stored in them yet.
     */
    private static void setReady(
            StatusConditions conditions, ClusterRound round, Optional<Deployment> api, Optional<String> podProblem) {
        List<DesiredGroup> groups = round.plan.desired();
        StorageClusterStatus previous = round.cluster.getStatus();
        boolean wasReady = previous != null
                && StatusConditions.find(previous.conditions(), Moorage.READY)
                        .filter(Moorage::isServing)
                        .isPresent();
        List<GroupId> leaderless = groups.stream()
                // A volume that is refused its own group reports that itself.
                .filter(group -> !group.dedicated()
                        || round.snapshot.group(group.id()).isPresent()
                        || GroupPlan.existedBefore(round.cluster, group.id())
                        || ReplicaLimit.refusal(round.snapshot, group.replicas())
                                .isEmpty())
                .map(DesiredGroup::id)
                .filter(group -> !round.snapshot.hasLeader(group))
                .filter(group -> ErasureCode.of(group).isEmpty()
                        || round.snapshot.group(group).isPresent())
                // An encrypted group depends on its key. Its Volume reports that.
                .filter(group -> round.snapshot
                        .group(group)
                        .filter(found -> found.keys().exist() && !found.hasLostMajority())
                        .isEmpty())
                .filter(group -> !wasReady
                        || previous.groups().stream()
                                .anyMatch(known -> round.plan
                                        .current(GroupId.parse(known.id()))
                                        .equals(group)))
                .toList();
        boolean apiAnswers = round.oneProcess.isPresent()
                || round.cluster.getSpec().api().replicas() == 0
                || api.map(Deployment::getStatus)
                                .map(DeploymentStatus::getReadyReplicas)
                                .orElse(0)
                        > 0;
        Optional<Explanation> blocker = round.nodeRefusal
                .map(why -> new Explanation(Reason.PODS_REFUSED, why))
                .or(() -> findBlocker(round).filter(any -> round.nodePods.isEmpty() || round.tls == null));
        Optional<String> loss = round.snapshot.ledGroups().stream()
                .flatMap(group -> group.possibleLoss().stream())
                .findFirst();
        Optional<GroupSnapshot> upgrading = round.snapshot.ledGroups().stream()
                .filter(group -> !group.hasServedFormat() && group.description().getVolumes() > 0)
                .findFirst();
        if (!leaderless.isEmpty() && blocker.isPresent()) {
            conditions.set(Moorage.READY, false, blocker.get());
        } else if (!leaderless.isEmpty()) {
            String advice = leaderless.stream()
                    .flatMap(id -> round.snapshot.group(id).stream())
                    .flatMap(group -> new DamagedReplicas(group).advice().stream())
                    .findFirst()
                    .map(text -> "; " + text)
                    .orElse("");
            conditions.set(
                    Moorage.READY,
                    false,
                    podProblem.isPresent() ? Reason.PODS_NOT_RUNNING : Reason.GROUPS_NOT_READY,
                    podProblem.orElse(leaderless.size() + " of " + groups.size()
                                    + " groups have no leader, for example group " + leaderless.get(0))
                            + advice);
        } else if (upgrading.isPresent()) {
            conditions.set(
                    Moorage.READY,
                    false,
                    Reason.FORMAT_TOO_OLD,
                    "group " + upgrading.get().id() + " has store format "
                            + upgrading.get().description().getStoreFormat()
                            + ", so its backups, snapshots and replication have stopped, and API servers of this release do not serve it;"
                            + " update all storage nodes, and remove an old spec.image or a lower storage.max-format");
        } else if (!apiAnswers && round.apiRefusal.isPresent()) {
            conditions.set(Moorage.READY, false, Reason.PODS_REFUSED, round.apiRefusal.get());
        } else if (!apiAnswers) {
            conditions.set(
                    Moorage.READY,
                    false,
                    Reason.API_NOT_READY,
                    PodProblems.first(round.apiPods, List.of()).orElse("no API server is ready"));
        } else if (loss.isPresent()) {
            conditions.set(
                    Moorage.READY,
                    false,
                    Reason.DATA_UNAVAILABLE,
                    "requests are served, but files may be unreadable: " + loss.get()
                            + "; see the conditions of the Volumes");
        } else {
            conditions.set(
                    Moorage.READY,
                    true,
                    Reason.READY,
                    groups.size() + " groups on " + round.snapshot.nodes().size() + " storage nodes serve reads"
                            + (round.snapshot.fullNodes().isEmpty() ? " and writes" : ", but a disk is full"));
        }
    }

    /** Finds what keeps the operator from creating or changing an object. */
    private static Optional<Explanation> findBlocker(ClusterRound round) {
        return round.problems.stream()
                .filter(problem -> BLOCKING_REASONS.contains(problem.reason()))
                .findFirst();
    }

    private static void setProgressing(StatusConditions conditions, ClusterRound round, boolean paused) {
        Optional<String> stuck = round.update.flatMap(RollingUpdate::stuck);
        Optional<UpdateStatus> update = round.update.flatMap(RollingUpdate::status);
        Optional<Explanation> blocker = round.nodeRefusal
                .or(() -> round.apiRefusal)
                .or(() -> round.moverRefusal)
                .map(why -> new Explanation(Reason.PODS_REFUSED, why))
                .or(() -> findBlocker(round));
        String formatWait = round.format.waitsFor().map(why -> "; " + why).orElse("");
        if (paused) {
            conditions.set(
                    Moorage.PROGRESSING, false, Reason.PAUSED, "the operator changes nothing while it is paused");
        } else if (blocker.isPresent()) {
            conditions.set(Moorage.PROGRESSING, false, blocker.get());
        } else if (stuck.isPresent()) {
            conditions.set(Moorage.PROGRESSING, false, Reason.UPDATE_STUCK, stuck.get() + formatWait);
        } else if (round.updateWaits) {
            conditions.set(
                    Moorage.PROGRESSING,
                    false,
                    Reason.UPDATE_WAITS,
                    "an update waits: " + round.turn.waitsFor().orElseThrow() + formatWait);
        } else if (update.isPresent()) {
            conditions.set(
                    Moorage.PROGRESSING, true, Reason.UPDATING, update.get().message() + formatWait);
        } else if (!round.nodeCount.leaving().isEmpty()) {
            conditions.set(
                    Moorage.PROGRESSING,
                    true,
                    Reason.SCALING_DOWN,
                    "draining storage nodes before their removal: " + round.nodeCount.leaving() + formatWait);
        } else if (!round.pendingObjects.isEmpty()) {
            conditions.set(Moorage.PROGRESSING, true, Reason.WAITING, round.pendingObjects.get(0) + formatWait);
        } else if (round.turn.updatingTo() != null) {
            conditions.set(
                    Moorage.PROGRESSING,
                    true,
                    Reason.UPDATING,
                    PodProblems.first(round.apiPods, List.of()).orElse("API servers are being replaced") + formatWait);
        } else if (!round.outside.pending().isEmpty()) {
            conditions.set(
                    Moorage.PROGRESSING,
                    true,
                    Reason.WAITING,
                    round.outside.pending().get(0) + formatWait);
        } else if (round.busy) {
            conditions.set(
                    Moorage.PROGRESSING, true, Reason.CHANGING, "changing groups or Kubernetes objects" + formatWait);
        } else if (round.format.waitsFor().isPresent()) {
            conditions.set(
                    Moorage.PROGRESSING,
                    false,
                    Reason.FORMAT_WAITS,
                    round.format.waitsFor().get());
        } else {
            conditions.set(
                    Moorage.PROGRESSING,
                    false,
                    Reason.SETTLED,
                    NodeAutoscaler.describeChoice(round.cluster).orElse("nothing to change"));
        }
    }

    static void setSpaceLow(
            StatusConditions conditions,
            StorageCluster cluster,
            List<NodeStatus> nodes,
            long promisedBytes,
            Optional<String> noRoomToHeal,
            Remedies remedies) {
        StorageClusterSpec spec = cluster.getSpec();
        int warnPercent = spec.storage().warnUsedPercentOrDefault();
        List<String> filling = nodes.stream()
                .filter(node -> usedPercent(node) >= warnPercent || node.state().equals("Full"))
                .map(node -> node.name() + " (" + usedPercent(node) + "%)")
                .toList();
        long limitBytes = PromisedSpace.limitBytes(cluster, nodes).orElse(Long.MAX_VALUE);
        if (!filling.isEmpty()) {
            conditions.set(
                    Moorage.SPACE_LOW,
                    true,
                    Reason.DISKS_FILLING,
                    "disks fill up: " + String.join(", ", filling) + "; " + remedies.warningThreshold(warnPercent)
                            + "; " + remedies.moreSpace(spec) + ", or delete data"
                            + noRoomToHeal.map(why -> ". Also, " + why).orElse(""));
        } else if (noRoomToHeal.isPresent()) {
            conditions.set(Moorage.SPACE_LOW, true, Reason.NO_ROOM_TO_HEAL, noRoomToHeal.get());
        } else if (promisedBytes > limitBytes) {
            conditions.set(
                    Moorage.SPACE_LOW,
                    true,
                    Reason.OVERCOMMITTED,
                    "volumes were promised " + ByteSize.formatQuantity(promisedBytes)
                            + ", but spec.storage.overcommitPercent of "
                            + spec.storage().overcommitPercent() + " allows " + ByteSize.formatQuantity(limitBytes)
                            + "; " + remedies.moreToPromise());
        } else {
            conditions.set(
                    Moorage.SPACE_LOW,
                    false,
                    Reason.ENOUGH_SPACE,
                    "no storage node reports that " + warnPercent + "% of its disk is used");
        }
    }

    /** 0 if the node does not answer. */
    private static long usedPercent(NodeStatus node) {
        Long capacity = node.capacityBytes();
        return capacity == null || capacity == 0 ? 0 : 100 * (capacity - node.freeBytes()) / capacity;
    }

    /**
     * Records an event for Ready, Degraded and SpaceLow if their status or reason changed, and when an update begins to wait. {@link EventRecorder} merges two
     * events that say the same.
     */
    static void recordChanges(EventRecorder events, StorageCluster cluster, StorageClusterStatus next) {
        List<Condition> previous =
                cluster.getStatus() == null ? null : cluster.getStatus().conditions();
        StatusConditions.findChanged(previous, next.conditions(), Moorage.READY)
                .ifPresent(ready -> recordChange(events, cluster, ready, "True"));
        StatusConditions.findChanged(previous, next.conditions(), Moorage.DEGRADED)
                .ifPresent(degraded -> recordChange(events, cluster, degraded, "False"));
        StatusConditions.findChanged(previous, next.conditions(), Moorage.SPACE_LOW)
                .ifPresent(low -> recordChange(events, cluster, low, "False"));
        StatusConditions.findChanged(previous, next.conditions(), Moorage.PROGRESSING)
                .filter(progressing -> Reason.UPDATE_WAITS.is(progressing.getReason()))
                .ifPresent(progressing -> events.normal(cluster, Reason.UPDATE_WAITS, progressing.getMessage()));
    }

    /** @param healthy the status of the condition when all is well */
    private static void recordChange(
            EventRecorder events, StorageCluster cluster, Condition condition, String healthy) {
        boolean hasHadGroups =
                cluster.getStatus() != null && !cluster.getStatus().groups().isEmpty();
        Reason reason = Reason.of(condition.getReason());
        if (condition.getStatus().equals(healthy)) {
            if (hasHadGroups) {
                events.normal(cluster, reason, condition.getMessage());
            }
        } else if (!RECORDED_REASONS.contains(reason) && (hasHadGroups || !STARTUP_REASONS.contains(reason))) {
            events.warning(cluster, reason, condition.getMessage());
        }
    }
}
