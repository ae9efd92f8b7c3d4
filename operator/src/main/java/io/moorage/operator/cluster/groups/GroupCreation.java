package io.moorage.operator.cluster.groups;

import io.moorage.admin.membership.MembershipPolicy;
import io.moorage.admin.membership.Spread;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.Remedies;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.cluster.groups.GroupPlan.DesiredGroup;
import io.moorage.operator.common.ReplicaLimit;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.LogEnd;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Plans which groups to create now, and on which nodes. A group is created only when every storage node answers and
 * none has a replica of it. Otherwise a silent node might hold the group, and a second group with the same id would
 * lose its data.
 */
final class GroupCreation {
    /**
     * Create replicas of a group.
     *
     * @param addresses gRPC addresses of the nodes that have no replica yet
     * @param members all members of the group
     */
    record NewGroup(GroupId id, List<String> addresses, List<Member> members) {}

    /** @param waiting why other groups cannot be created now; empty if there are none */
    record CreationPlan(List<NewGroup> groups, Optional<String> waiting) {}

    private final StorageCluster cluster;
    private final GroupPlan plan;
    private final ClusterSnapshot snapshot;
    private final MembershipPolicy policy;
    /** Replicas on each node, by node id, including those that this plan adds. */
    private final Map<String, Integer> replicaCounts = new HashMap<>();
    /** Groups of which each node is the preferred leader. */
    private final Map<String, Integer> preferredCounts = new HashMap<>();

    GroupCreation(StorageCluster cluster, GroupPlan plan, ClusterSnapshot snapshot, MembershipPolicy policy) {
        this.cluster = cluster;
        this.plan = plan;
        this.snapshot = snapshot;
        this.policy = policy;
        snapshot.groups()
                .forEach(group -> group.replicas().values().stream()
                        .map(ReplicaInfo::getMembersList)
                        .max(Comparator.comparingInt(Collection::size))
                        .ifPresent(this::count));
    }

    private void count(List<Member> members) {
        for (Member member : members) {
            replicaCounts.merge(member.getNodeId(), 1, Integer::sum);
            if (member.getPriority() > 0) {
                preferredCounts.merge(member.getNodeId(), 1, Integer::sum);
            }
        }
    }

    CreationPlan plan() {
        List<NewGroup> groups = new ArrayList<>();
        Optional<String> waiting = Optional.empty();
        for (DesiredGroup desired : plan.desired()) {
            Optional<GroupSnapshot> existing = snapshot.group(desired.id());
            if (existing.isPresent()) {
                completion(existing.get()).ifPresent(groups::add);
                continue;
            }
            Optional<String> obstacle = obstacle(desired);
            if (obstacle.isPresent()) {
                waiting = obstacle;
            } else if (candidates(desired).size() >= desired.replicas()) {
                // Otherwise the Volume reports the ReplicaLimit. The cluster must go on, if only to restart with more
                // memory.
                groups.add(newGroup(desired));
            }
        }
        return new CreationPlan(groups, waiting);
    }

    private Optional<String> obstacle(DesiredGroup desired) {
        List<String> silent = snapshot.nodes().stream()
                .filter(node -> !node.reachable())
                .map(NodeReport::address)
                .toList();
        if (!silent.isEmpty()) {
            return Optional.of(
                    "groups are created only while all storage nodes answer; these do not answer: " + silent);
        }
        if (GroupPlan.existedBefore(cluster, desired.id())) {
            return Optional.of("group " + desired.id() + " may have held data, and no storage node has a replica of it."
                    + " The operator does not create it anew; bring back the disks of its storage nodes");
        }
        if (snapshot.nodes().size() < DesiredNodes.of(cluster)) {
            return Optional.of("groups are created when all " + DesiredNodes.of(cluster) + " storage nodes exist; "
                    + snapshot.nodes().size() + " exist now");
        }
        int candidates = candidates().size();
        return candidates < desired.replicas()
                ? Optional.of("a group of " + desired.replicas() + " replicas needs as many storage nodes that accept"
                        + " replicas, and " + candidates + " of the cluster do; "
                        + new Remedies(snapshot.isOneProcess()).moreNodes() + " or end spec.maintenance")
                : Optional.empty();
    }

    private List<NodeInfo> candidates() {
        return snapshot.nodes().stream()
                .limit(DesiredNodes.of(cluster))
                .flatMap(node -> node.info().stream())
                .filter(info -> policy.takesReplicas(info.getName()))
                .toList();
    }

    private List<NodeInfo> candidates(DesiredGroup desired) {
        return candidates().stream()
                .filter(info -> !desired.dedicated()
                        || ReplicaLimit.allowsMore(info, replicaCounts.getOrDefault(info.getId(), 0)))
                .toList();
    }

    /** Gives the members the safest {@link Spread}, and among equals the nodes with the fewest replicas. */
    private NewGroup newGroup(DesiredGroup desired) {
        List<NodeInfo> chosen = new ArrayList<>();
        List<NodeInfo> candidates = new ArrayList<>(candidates(desired));
        while (chosen.size() < desired.replicas()) {
            NodeInfo next = candidates.stream()
                    .min(Comparator.<NodeInfo, Spread>comparing(info -> Spread.of(
                                    desired.id(), desired.replicas(), Stream.concat(chosen.stream(), Stream.of(info))))
                            .thenComparingInt(info -> replicaCounts.getOrDefault(info.getId(), 0))
                            .thenComparing(NodeInfo::getName))
                    .orElseThrow();
            chosen.add(next);
            candidates.remove(next);
        }
        String leader = chosen.stream()
                .min(Comparator.<NodeInfo>comparingInt(info -> preferredCounts.getOrDefault(info.getId(), 0))
                        .thenComparing(NodeInfo::getName))
                .orElseThrow()
                .getId();
        List<Member> members = chosen.stream()
                .map(info -> Members.on(info, info.getId().equals(leader) ? 1 : 0))
                .toList();
        count(members);
        // The preferred leader comes last, so that all members answer its first election. Groups then also begin on
        // different nodes.
        List<String> addresses =
                new ArrayList<>(members.stream().map(this::address).toList());
        Collections.rotate(
                addresses, -1 - members.stream().map(Member::getNodeId).toList().indexOf(leader));
        return new NewGroup(desired.id(), addresses, members);
    }

    /**
     * Completes a group whose creation was interrupted: a member answers but has no replica. The member cannot have
     * lost one, because a node that loses its disk gets another id. Creating a replica that exists already changes
     * nothing.
     */
    private Optional<NewGroup> completion(GroupSnapshot group) {
        boolean neverStarted = group.leader().isEmpty()
                && !group.keys().exist()
                && group.replicas().values().stream()
                        .allMatch(replica -> replica.getMembersCount() > 0
                                && LogEnd.isEmpty(replica)
                                && replica.getLeaderNodeId().isEmpty());
        if (group.leader().isEmpty() && !neverStarted) {
            return Optional.empty();
        }
        List<Member> missing = group.members().stream()
                .filter(member -> group.replica(member.getNodeId()).isEmpty()
                        && !address(member).isEmpty())
                .toList();
        return missing.isEmpty()
                ? Optional.empty()
                : Optional.of(new NewGroup(
                        group.id(), missing.stream().map(this::address).toList(), group.members()));
    }

    /** The gRPC address of a member's node; "" if the node does not answer. */
    private String address(Member member) {
        return snapshot.node(member.getNodeId()).map(NodeReport::address).orElse("");
    }
}
