package io.moorage.operator.cluster.groups;

import io.moorage.admin.membership.MembershipStep;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Plans the removal of obsolete groups. A group is first closed, so that it takes nothing new. When the extents that it stores for
 * volumes of other groups have moved, its members are removed one at a time. Only while every node answers: a node that came back
 * later with a replica of a forgotten group would keep it forever. Pure.
 */
final class GroupRemoval {
    private static final String REASON = "it holds no volume and is not needed any more";

    private GroupRemoval() {}

    /** Returns the groups that have to be closed, or opened again because they are needed after all. Coded data of deleted volumes stays where it is. */
    static List<GroupSnapshot> toCloseOrOpen(GroupPlan plan, ClusterSnapshot snapshot) {
        return snapshot.ledGroups().stream()
                .filter(group -> group.isClosed()
                        != (plan.isObsolete(group.id())
                                && !isHome(group)
                                && group.shards().map(GroupShards::isEmpty).orElse(true)))
                .toList();
    }

    private static boolean isHome(GroupSnapshot group) {
        ReplicaInfo leader = group.leader().orElseThrow();
        return leader.getVolumes() > 0 || leader.getSystem();
    }

    /** At most one step for each group. */
    static List<MembershipStep> plan(GroupPlan plan, ClusterSnapshot snapshot) {
        List<MembershipStep> steps = new ArrayList<>();
        for (GroupSnapshot group : snapshot.ledGroups()) {
            if (plan.isObsolete(group.id())
                    && group.isClosed()
                    && obstacle(plan, snapshot, group).isEmpty()) {
                next(group, snapshot).ifPresent(steps::add);
            }
        }
        return steps;
    }

    /** Explains in a clause why an obsolete group that has a leader is not removed now; empty for other groups. */
    static Optional<String> obstacle(GroupPlan plan, ClusterSnapshot snapshot, GroupSnapshot group) {
        if (!plan.isObsolete(group.id()) || group.leader().isEmpty()) {
            return Optional.empty();
        }
        ReplicaInfo leader = group.leader().get();
        if (isHome(group) || leader.getExtentOwners() > 0) {
            return Optional.of("it is removed when its data has moved or been deleted");
        }
        if (leader.getHasReleases() || leader.getHasColdReleases()) {
            return Optional.of("it is removed when the mover has freed its data in other places");
        }
        return snapshot.isComplete() ? Optional.empty() : Optional.of("it is removed when all storage nodes answer");
    }

    private static Optional<MembershipStep> next(GroupSnapshot group, ClusterSnapshot snapshot) {
        List<Member> members = group.members();
        List<String> ids = group.memberIds();
        if (members.size() == 1) {
            // Leftover replicas are dropped first, because that needs the word of a leader.
            return group.replicas().size() == 1
                    ? snapshot.node(ids.get(0))
                            .map(node -> new MembershipStep.Remove(group.id(), node.address(), members, true, REASON))
                    : Optional.empty();
        }
        return ids.stream()
                .filter(id -> !id.equals(group.leaderId().orElseThrow()))
                .max(Comparator.naturalOrder())
                .map(leaving -> new MembershipStep.Reconfigure(
                        group.id(),
                        ids,
                        members.stream()
                                .filter(member -> !member.getNodeId().equals(leaving))
                                .toList(),
                        REASON));
    }
}
