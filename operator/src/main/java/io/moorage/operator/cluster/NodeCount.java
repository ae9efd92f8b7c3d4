package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimSpec;
import io.fabric8.kubernetes.api.model.Pod;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.operator.common.Names;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides how many storage nodes there are at this moment. New nodes are added at once. Nodes beyond {@link DesiredNodes}
 * are drained first; each is removed when it holds no replica any more, the highest ordinal first. A node that does not answer is
 * removed when all groups have healed without it.
 *
 * @param replicas of the StatefulSet
 * @param leaving names of nodes that are being drained or removed
 * @param refused why nodes cannot be removed; empty unless the spec asks for it
 */
record NodeCount(int replicas, Set<String> leaving, Optional<String> refused) {
    /** Share of the remaining nodes' free space that moved replicas may fill. */
    private static final double MAX_FILL = 0.9;

    /**
     * Returns how many storage nodes may hold data while the StatefulSet is missing, as it is when disks grow. A new StatefulSet with fewer
     * replicas would remove the others without a drain. If the status lists no nodes, the cluster may continue with the disks of a deleted one.
     */
    static int withoutStatefulSet(StorageCluster cluster, List<Pod> pods, List<PersistentVolumeClaim> claims) {
        List<NodeStatus> listed = listedNodes(cluster);
        Stream<String> known = listed.isEmpty()
                ? claims.stream()
                        .filter(claim -> mayHaveData(claim) && !claim.isMarkedForDeletion())
                        .map(claim -> claim.getMetadata().getName().replaceFirst("^" + Names.claim(""), ""))
                : listed.stream().map(NodeStatus::name);
        Stream<String> running = pods.stream()
                .filter(pod -> !pod.isMarkedForDeletion())
                .map(pod -> pod.getMetadata().getName());
        return Stream.concat(known, running)
                .mapToInt(node -> Names.ordinal(cluster, node) + 1)
                .max()
                .orElse(0);
    }

    private static List<NodeStatus> listedNodes(StorageCluster cluster) {
        return cluster.getStatus() == null ? List.of() : cluster.getStatus().nodes();
    }

    private static boolean hasAnswered(String name, StorageCluster cluster) {
        return listedNodes(cluster).stream().anyMatch(node -> node.name().equals(name) && node.id() != null);
    }

    /** A claim that is restored from a snapshot may stay unbound until its pod starts. */
    private static boolean mayHaveData(PersistentVolumeClaim claim) {
        PersistentVolumeClaimSpec spec = claim.getSpec();
        return spec.getVolumeName() != null
                || spec.getDataSource() != null
                || spec.getDataSourceRef() != null
                || spec.getSelector() != null;
    }

    /**
     * @param present current replicas of the StatefulSet, or {@link #withoutStatefulSet}
     * @param snapshot with all present nodes, including those that are leaving
     */
    static NodeCount decide(
            StorageCluster cluster, int present, ClusterSnapshot snapshot, List<PersistentVolumeClaim> claims) {
        int target = DesiredNodes.of(cluster);
        if (target >= present) {
            return new NodeCount(target, Set.of(), Optional.empty());
        }
        Optional<String> refusal = refusal(cluster, snapshot);
        if (refusal.isPresent()) {
            return new NodeCount(present, Set.of(), refusal);
        }
        int count = present;
        while (count > target) {
            String last = Names.node(cluster, count - 1);
            boolean answers = count <= snapshot.nodes().size()
                    && snapshot.nodes().get(count - 1).reachable();
            refusal = answers ? Optional.empty() : findDataOfSilentNode(last, cluster, snapshot, claims);
            if (refusal.isPresent()
                    || !(answers ? isEmpty(last, count - 1, snapshot) : isReplaced(last, cluster, snapshot))) {
                break;
            }
            count--;
        }
        Set<String> leaving = new HashSet<>();
        // Includes nodes that are removed now: until their pods are gone they answer, and would get new replicas.
        for (int ordinal = target; ordinal < present; ordinal++) {
            leaving.add(Names.node(cluster, ordinal));
        }
        return new NodeCount(count, leaving, refusal);
    }

    private static Optional<String> refusal(StorageCluster cluster, ClusterSnapshot snapshot) {
        int target = DesiredNodes.of(cluster);
        String wish =
                (DesiredNodes.annotationFor(cluster, target).isEmpty() ? "spec.nodes is " : "autoscaling asks for ")
                        + target;
        int mostMembers = snapshot.ledGroups().stream()
                .mapToInt(group -> replicas(cluster, group))
                .max()
                .orElse(0);
        Optional<ErasureCode> tooWide = snapshot.ledGroups().stream()
                .flatMap(group -> group.code().stream())
                .filter(code -> code.width() > target)
                .findFirst();
        if (tooWide.isPresent()) {
            return Optional.of(wish + ", but data with the erasure code " + tooWide.get() + " needs "
                    + tooWide.get().width()
                    + " storage nodes; they stay until its Volumes, also deleted ones, have a narrower"
                    + " spec.erasureCoding and their data has moved");
        }
        if (mostMembers > target) {
            return Optional.of(wish + ", but groups have " + mostMembers
                    + " replicas, each on another storage node; set spec.nodes to at least " + mostMembers);
        }
        List<NodeReport> nodes = snapshot.nodes();
        List<NodeReport> staying = nodes.subList(0, Math.min(target, nodes.size()));
        List<NodeReport> removed = nodes.subList(staying.size(), nodes.size());
        long bytesToMove = removed.stream()
                .flatMap(node -> node.replicas().stream())
                // Skips groups with a surplus member: the new replica is already using space on a remaining node.
                .filter(replica -> snapshot.group(GroupId.of(replica.getGroupId()))
                        .filter(group -> group.members().size() > replicas(cluster, group))
                        .isEmpty())
                .mapToLong(ReplicaInfo::getStoredBytes)
                .sum();
        long freeBytes = staying.stream()
                .flatMap(node -> node.info().stream())
                .mapToLong(NodeInfo::getFreeBytes)
                .sum();
        return bytesToMove > freeBytes * MAX_FILL
                ? Optional.of(wish + ", but the " + staying.size()
                        + " remaining storage nodes have "
                        + ByteSize.format(freeBytes) + " free, too little for the " + ByteSize.format(bytesToMove)
                        + " on the others; raise"
                        + " spec.nodes or spec.storage.size, or delete data")
                : Optional.empty();
    }

    /** How many members a group should have. During a drain it has one more. */
    private static int replicas(StorageCluster cluster, GroupSnapshot group) {
        return Optional.ofNullable(cluster.getStatus()).stream()
                .flatMap(status -> status.groups().stream())
                .filter(status -> status.id().equals(group.id().toString()))
                .findFirst()
                .map(status -> status.replicas())
                .orElse(group.members().size());
    }

    /** Returns why the disk of a node that does not answer may have the only copy of some data. */
    private static Optional<String> findDataOfSilentNode(
            String name, StorageCluster cluster, ClusterSnapshot snapshot, List<PersistentVolumeClaim> claims) {
        StorageClusterStatus status = cluster.getStatus();
        if (status == null) {
            return Optional.empty();
        }
        for (GroupStatus group : status.groups()) {
            if (group.members().stream().anyMatch(member -> name.equals(member.node()))
                    && snapshot.group(GroupId.parse(group.id())).isEmpty()) {
                return Optional.of("storage node " + name
                        + " stays, because it does not answer and may have the only replica of group " + group.id()
                        + "; start it again. If its disk is lost, delete its pod and the claim " + Names.claim(name));
            }
        }
        Optional<PersistentVolumeClaim> disk = claims.stream()
                .filter(claim -> claim.getMetadata().getName().equals(Names.claim(name)) && mayHaveData(claim))
                .findFirst();
        if (disk.isEmpty() || hasAnswered(name, cluster)) {
            return Optional.empty();
        }
        String stays = "storage node " + name
                + " stays, because it has never answered, and the content of its disk is unknown; start it";
        if (!creationTime(disk.get()).isAfter(creationTime(cluster))) {
            // An earlier cluster may have left the only replica of a group there.
            return Optional.of(stays + ". If its disk is lost, or was drained earlier, delete its pod and the claim "
                    + Names.claim(name));
        }
        return cluster.getSpec().storage().whenScaled() == DeletionPolicy.DELETE
                ? Optional.of(stays + ", or set spec.storage.whenScaled to Retain")
                : Optional.empty();
    }

    private static Instant creationTime(HasMetadata resource) {
        return Instant.parse(resource.getMetadata().getCreationTimestamp());
    }

    /** Whether all groups are known to have all their data on other nodes. */
    private static boolean isReplaced(String name, StorageCluster cluster, ClusterSnapshot snapshot) {
        if (cluster.getStatus() == null) {
            return false;
        }
        if (snapshot.groups().isEmpty()) {
            // The first groups wait for all nodes, including one that Kubernetes has no room for.
            return !hasAnswered(name, cluster)
                    && snapshot.nodes().stream().limit(DesiredNodes.of(cluster)).allMatch(NodeReport::reachable);
        }
        return snapshot.groups().stream().allMatch(group -> group.leader().isPresent())
                && MachineDrains.isUnused(name, snapshot);
    }

    /**
     * Whether a pod belongs to a removed node, and has outlived its grace period. On a dead machine, it remains until the machine is deleted,
     * so nothing may wait for it.
     */
    static boolean isAbandoned(Pod pod, StorageCluster cluster, int present, Instant now) {
        return Names.ordinal(cluster, pod.getMetadata().getName()) >= present
                && pod.isMarkedForDeletion()
                && Instant.parse(pod.getMetadata().getDeletionTimestamp()).isBefore(now);
    }

    /** Whether a node that answers holds no replica, and is not a member of any group. */
    private static boolean isEmpty(String name, int ordinal, ClusterSnapshot snapshot) {
        boolean isMember = snapshot.memberIds().stream().anyMatch(id -> id.startsWith(name + "."));
        boolean hasNoReplicas = snapshot.nodes().get(ordinal).replicas().isEmpty();
        // Only a leader knows all members for certain.
        boolean allMembersKnown =
                snapshot.groups().stream().allMatch(group -> group.leader().isPresent());
        return !isMember && hasNoReplicas && allMembersKnown;
    }
}
