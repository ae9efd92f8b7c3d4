package io.moorage.operator.cluster;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.Names;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides how many storage nodes there are at this moment. New nodes are added at once. Nodes that spec.nodes no longer
 * asks for are drained first; each is removed when it holds no replica any more, the highest ordinal first.
 *
 * @param replicas of the StatefulSet
 * @param leaving names of nodes that are being drained or removed
 * @param refused why nodes cannot be removed; empty unless the spec asks for it
 */
record NodeCount(int replicas, Set<String> leaving, Optional<String> refused) {
    /** Share of the remaining nodes' free space that moved replicas may fill. */
    private static final double MAX_FILL = 0.9;

    /**
     * @param present current replicas of the StatefulSet; 0 if there is none
     * @param snapshot with all present nodes, including those that are leaving
     */
    static NodeCount decide(StorageCluster cluster, int present, ClusterSnapshot snapshot) {
        int target = cluster.getSpec().nodes();
        if (target >= present) {
            return new NodeCount(target, Set.of(), Optional.empty());
        }
        Optional<String> refusal = refusal(cluster, snapshot);
        if (refusal.isPresent()) {
            return new NodeCount(present, Set.of(), refusal);
        }
        int count = present;
        while (count > target && isEmpty(Names.node(cluster, count - 1), count - 1, snapshot)) {
            count--;
        }
        Set<String> leaving = new HashSet<>();
        // Includes nodes that are removed now: until their pods are gone they answer, and would get new replicas.
        for (int ordinal = target; ordinal < present; ordinal++) {
            leaving.add(Names.node(cluster, ordinal));
        }
        return new NodeCount(count, leaving, Optional.empty());
    }

    private static Optional<String> refusal(StorageCluster cluster, ClusterSnapshot snapshot) {
        int target = cluster.getSpec().nodes();
        int mostMembers = snapshot.ledGroups().stream()
                .mapToInt(group -> replicas(cluster, group))
                .max()
                .orElse(0);
        Optional<ErasureCode> tooWide = snapshot.ledGroups().stream()
                .flatMap(group -> group.code().stream())
                .filter(code -> code.width() > target)
                .findFirst();
        if (tooWide.isPresent()) {
            return Optional.of(
                    "spec.nodes is " + target + ", but data with the erasure code " + tooWide.get() + " needs "
                            + tooWide.get().width()
                            + " storage nodes; they stay until its Volumes, also deleted ones, have a narrower"
                            + " spec.erasureCoding and their data has moved");
        }
        if (mostMembers > target) {
            return Optional.of("spec.nodes is " + target + ", but groups have " + mostMembers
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
                ? Optional.of("spec.nodes is " + target + ", but the " + staying.size()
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

    /** Whether a node answers, holds no replica, and is not a member of any group. */
    private static boolean isEmpty(String name, int ordinal, ClusterSnapshot snapshot) {
        boolean isMember = snapshot.memberIds().stream().anyMatch(id -> id.startsWith(name + "."));
        boolean hasNoReplicas = ordinal < snapshot.nodes().size()
                && snapshot.nodes().get(ordinal).reachable()
                && snapshot.nodes().get(ordinal).replicas().isEmpty();
        // Only a leader knows all members for certain.
        boolean allMembersKnown =
                snapshot.groups().stream().allMatch(group -> group.leader().isPresent());
        return !isMember && hasNoReplicas && allMembersKnown;
    }
}
