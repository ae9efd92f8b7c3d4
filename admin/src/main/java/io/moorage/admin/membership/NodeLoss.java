package io.moorage.admin.membership;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Foresees whether the other nodes could take the replicas of a node that is lost, by placing them as {@link MembershipPlanner} would. A
 * replica moves whole, so it may fit nowhere although the cluster has much free space.
 *
 * <p>Groups that room would not help do not count: those of one member, and those with a member on every node that takes replicas. Pure.
 */
@NullMarked
public final class NodeLoss {
    private NodeLoss() {}

    /** Names the first node whose replicas would not fit on the others, and the remedy; empty if there is none. */
    public static Optional<String> lackOfRoom(MembershipPolicy policy, ClusterSnapshot cluster) {
        Map<String, List<GroupSnapshot>> groupsByNode = new TreeMap<>();
        for (GroupSnapshot group : cluster.ledGroups()) {
            // A group with a surplus member is moving a replica, and has the room for it already.
            if (group.members().size() > 1
                    && group.members().size() <= policy.replicas().applyAsInt(group.id())) {
                group.memberIds()
                        .forEach(id -> groupsByNode
                                .computeIfAbsent(Members.nameOf(id), name -> new ArrayList<>())
                                .add(group));
            }
        }
        ReplicaRoom room = new ReplicaRoom(cluster);
        return groupsByNode.entrySet().stream()
                .filter(node -> !fitElsewhere(node.getValue(), without(node.getKey(), policy, cluster), room.copy()))
                .findFirst()
                .map(node -> "if storage node " + node.getKey()
                        + " were lost, the others would have no room to rebuild its replicas, each of which needs one disk;"
                        + " raise spec.storage.size or spec.nodes, or delete data");
    }

    private static MembershipPlanner without(String node, MembershipPolicy policy, ClusterSnapshot cluster) {
        Set<String> leaving = new HashSet<>(policy.draining());
        leaving.add(node);
        return new MembershipPlanner(
                new MembershipPolicy(policy.replicas(), policy.replaceAfter(), policy.cordoned(), leaving), cluster);
    }

    private static boolean fitElsewhere(List<GroupSnapshot> groups, MembershipPlanner planner, ReplicaRoom room) {
        long largestBytes = groups.stream()
                .mapToLong(group -> group.description().getStoredBytes())
                .max()
                .orElse(0);
        // The usual case needs no plan: wherever the other replicas go, each group has room left.
        if (groups.stream()
                .allMatch(group -> room.takesAtLeast(groups.size(), largestBytes, planner.candidates(group)))) {
            return true;
        }
        for (GroupSnapshot group : groups) {
            Optional<NodeReport> target = planner.nodeForReplica(group, room);
            if (target.isEmpty() && planner.candidates(group).findAny().isPresent()) {
                return false;
            }
            target.ifPresent(node -> room.take(group, node));
        }
        return true;
    }
}
