package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.moorage.admin.membership.MembershipPolicy;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupKeys;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.Remedies;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.MaintenanceMode;
import io.moorage.crds.StorageClusterStatus.TlsStatus;
import io.moorage.crds.Volume;
import io.moorage.operator.cluster.groups.GroupPlan;
import io.moorage.operator.cluster.outside.OutsideAccess;
import io.moorage.operator.cluster.resources.UnappliableException;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.GroupIds;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.OneProcess;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ReplicaInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One round of the {@link StorageClusterReconciler} for one cluster: what it observed, and what it has found and done
 * so far. Used by one thread.
 */
final class ClusterRound {
    final StorageCluster cluster;
    /** Null if there are no certificates: then the operator cannot call the storage nodes. */
    final TlsStatus tls;

    final ClusterSnapshot snapshot;
    final List<Pod> nodePods;
    final List<Pod> apiPods;
    final List<PersistentVolumeClaim> claims;
    final NodeCount nodeCount;
    /** Storage nodes that move their replicas away: for scaling, for spec.maintenance, or because their machines are drained. */
    final Set<String> draining = new HashSet<>();

    final GroupPlan plan;
    final ClusterFormat format;
    final Instant now;

    /** The sum of size times replicas of all Volumes. */
    final long promisedBytes;
    /** Why groups are not at full strength, one sentence for each such group. */
    final List<String> groupProblems;

    /** Why the pod of the mover cannot run; empty if it runs or is starting. */
    final Optional<String> moverProblem;

    /** Why Kubernetes does not create a pod of a storage node, of an API server, and of the mover. */
    Optional<String> nodeRefusal = Optional.empty();

    final Optional<String> apiRefusal;
    final Optional<String> moverRefusal;

    /** How the cluster differs from its spec. */
    final List<Explanation> problems = new ArrayList<>();
    /** What Kubernetes has to finish before the next step. */
    final List<String> pendingObjects = new ArrayList<>();

    /** The state of the ways in from outside. Their problems delay no other work. */
    OutsideAccess.Outcome outside;

    /** Which workload Kubernetes has not rolled out; empty if all their pods are ready. */
    Optional<String> rollout = Optional.empty();

    /** Whether Kubernetes should accept a change of spec.storage.storageClassName. */
    boolean isStorageClassEditable;

    /** Why groups that have to change do not, one clause each. */
    Map<GroupId, String> groupWaits = Map.of();

    Optional<RollingUpdate> update = Optional.empty();
    UpdateTurn turn;

    /** Present if the cluster has no pods. */
    Optional<OneProcess> oneProcess = Optional.empty();
    /** Whether pods stay as they are, although the spec or the operator's release has changed their template. */
    boolean updateWaits;
    /** Whether a Kubernetes object was created or changed in this round. */
    boolean objectsChanged;
    /** Whether something is being changed, so that the next round should follow soon. */
    boolean busy;

    /** Whether keys are being changed. Unlike {@link #busy}, this does not delay autoscaling, which they may need. */
    boolean keysChange;

    /** Whether no group is changing its members, so that data may move between groups. */
    boolean areGroupsSettled;

    ClusterRound(
            StorageCluster cluster,
            TlsStatus tls,
            ClusterSnapshot snapshot,
            Map<Boolean, List<Pod>> podsByIsNode,
            NodeCount nodeCount,
            ClusterInformers informers,
            Instant now) {
        this.cluster = cluster;
        this.tls = tls;
        this.snapshot = snapshot;
        this.nodePods = podsByIsNode.get(true);
        this.apiPods = podsByIsNode.get(false);
        this.claims = informers.get(cluster, PersistentVolumeClaim.class);
        this.nodeCount = nodeCount;
        this.now = now;
        this.promisedBytes =
                PromisedSpace.totalBytes(informers.get(cluster, Volume.class).stream(), PromisedSpace::grantedBytes);
        draining.addAll(nodeCount.leaving());
        cluster.getSpec().maintenance().stream()
                .filter(maintenance -> maintenance.mode() == MaintenanceMode.DRAIN)
                .forEach(maintenance -> draining.add(maintenance.node()));
        this.plan = GroupPlan.of(
                cluster, informers.get(cluster, Volume.class), GroupIds.recovered(cluster, snapshot.successors()));
        this.format = ClusterFormat.of(cluster, snapshot);
        this.groupProblems = groupProblems();
        this.moverProblem =
                PodProblems.ofMover(informers.get(cluster, Deployment.class), informers.get(cluster, Pod.class), now);
        this.apiRefusal = PodRefusals.ofDeployment(informers.get(cluster, Deployment.class), Names.API_SERVER)
                .map(why -> "Kubernetes cannot create the pod of an API server: " + why);
        this.moverRefusal = PodRefusals.ofDeployment(informers.get(cluster, Deployment.class), Names.MOVER)
                .map(why -> "Kubernetes cannot create the pod of the mover: " + why);
        this.turn = UpdateTurn.unchanged(cluster);
        this.outside = OutsideAccess.Outcome.unchanged(cluster);
    }

    /** Whether any one storage node can stop without costing a group its majority, and without losing its disk. */
    boolean canLoseNode() {
        return ClusterProblems.deletedClaims(nodePods, claims).isEmpty()
                && groups().stream()
                        .allMatch(id -> isLocked(id)
                                || snapshot.group(id)
                                        .filter(group -> group.canLoseMember() && !hasLastKey(group))
                                        .isPresent());
    }

    /** Whether a majority of the members of each group is healthy, so that nothing is lost with the others. */
    boolean hasHealthyMajorities() {
        return groups().stream()
                .allMatch(id -> snapshot.group(id)
                        .filter(group -> group.hasHealthyMajority()
                                || group.keys().isLocked() && !group.members().isEmpty() && !group.hasLostMajority())
                        .isPresent());
    }

    /** Considers the planned groups, the existing ones, and the ones in the last status. */
    private Set<GroupId> groups() {
        Set<GroupId> groups = new LinkedHashSet<>();
        // The group of a single volume counts only when it exists. It is never created if the volume asks for too many
        // replicas. The same holds for a striped group.
        plan.desired().stream()
                .filter(group ->
                        !group.dedicated() && ErasureCode.of(group.id()).isEmpty())
                .forEach(group -> groups.add(group.id()));
        snapshot.groups().stream()
                .filter(group -> group.replicas().values().stream().anyMatch(replica -> replica.getMembersCount() > 0))
                .forEach(group -> groups.add(group.id()));
        if (cluster.getStatus() != null) {
            cluster.getStatus().groups().stream()
                    .map(group -> GroupId.parse(group.id()))
                    .filter(group -> !plan.isRemoved(group, snapshot))
                    .forEach(groups::add);
        }
        return groups;
    }

    private List<String> groupProblems() {
        List<String> groupProblems = new ArrayList<>();
        for (GroupId id : groups()) {
            Optional<GroupSnapshot> group = snapshot.group(id);
            Optional<String> problem = group.isEmpty()
                    ? Optional.of("it has no leader")
                    : group.get()
                            .problem(desiredReplicas(id))
                            .or(() -> group.filter(ClusterRound::hasLastKey)
                                    .map(only -> "its only replica could not be unlocked after a restart: "
                                            + only.keys().notes().getProblem()));
            problem.filter(why -> !isLocked(id)).ifPresent(why -> groupProblems.add("group " + id + ": " + why));
        }
        return groupProblems;
    }

    /** Whether the memory of one node may have the only usable copy of a group's data key. */
    private static boolean hasLastKey(GroupSnapshot group) {
        return group.members().size() == 1 && group.keys().notes().getOnlyInMemory();
    }

    /** Whether a group cannot be unlocked. It serves no requests, so restarting its nodes does no harm. */
    private boolean isLocked(GroupId id) {
        return snapshot.group(id)
                .map(GroupSnapshot::keys)
                .filter(GroupKeys::isKeyUnavailable)
                .isPresent();
    }

    /** How many members a group should have. */
    private int desiredReplicas(GroupId id) {
        return plan.replicas(
                id, snapshot.group(id).flatMap(GroupSnapshot::leader).orElse(ReplicaInfo.getDefaultInstance()));
    }

    /** Whether storage nodes are being restarted. */
    boolean isUpdating() {
        return update.flatMap(RollingUpdate::status)
                        .filter(status -> status.nodeStartedTime() != null)
                        .isPresent()
                || nodePods.stream().anyMatch(Pod::isMarkedForDeletion);
    }

    /** Whether storage nodes of a version before TLS run. */
    boolean hasNodesWithoutCertificate() {
        return nodePods.stream().anyMatch(RollingUpdate::lacksCertificate);
    }

    /** The rules for moving replicas, from spec.selfHealing, spec.maintenance and the draining nodes. */
    MembershipPolicy membershipPolicy() {
        Set<String> cordoned = new HashSet<>(draining);
        cluster.getSpec().maintenance().forEach(maintenance -> cordoned.add(maintenance.node()));
        return new MembershipPolicy(
                this::desiredReplicas,
                GoDuration.parse(cluster.getSpec().selfHealing().replaceAfter()),
                cordoned,
                draining);
    }

    /** Adds a problem to the status and records a warning event. */
    void report(EventRecorder events, Reason reason, String message) {
        problems.add(new Explanation(reason, message));
        events.warning(cluster, reason, message);
    }

    /** Runs a step, and returns whether it was done. A refusal by Kubernetes becomes a problem, so that the other steps still run. */
    boolean attempt(EventRecorder events, Runnable step) {
        try {
            step.run();
            return true;
        } catch (UnappliableException e) {
            report(events, e.reason(), e.getMessage());
            return false;
        }
    }

    Remedies remedies() {
        return new Remedies(oneProcess.isPresent());
    }
}
