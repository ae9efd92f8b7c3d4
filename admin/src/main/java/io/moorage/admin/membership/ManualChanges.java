package io.moorage.admin.membership;

import io.moorage.admin.membership.MembershipStep.MoveLeader;
import io.moorage.admin.membership.MembershipStep.Prepare;
import io.moorage.admin.membership.MembershipStep.Reconfigure;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Plans one change of a group's members or leader that a person asked for, as steps in the order that is safe: a new
 * member starts empty and copies the group before it votes, a leader transfers leadership before it leaves, and a
 * healthy majority stays. A change that is not safe is refused with {@code UNSAFE}, the reason and the remedy. Pure.
 */
public final class ManualChanges {
    private static final String WHY = "it was requested manually";

    private final ClusterSnapshot cluster;
    private final GroupSnapshot group;
    private final String leaderId;

    /** @throws MoorageException UNAVAILABLE if the group has no leader: only the leader can change members */
    public ManualChanges(ClusterSnapshot cluster, GroupId id) {
        this.cluster = cluster;
        Optional<GroupSnapshot> found = cluster.group(id);
        this.group = found.filter(each -> each.leader().isPresent())
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "group " + id + " has no leader among the nodes that answer, so its members cannot be changed:"
                                + " start the nodes of its members "
                                + found.map(each -> each.replicas().keySet().toString())
                                        .orElse("[]")
                                + "; if a majority is lost permanently, see `moorage recover`"));
        this.leaderId = group.leaderId().orElseThrow();
    }

    /**
     * Adds a member.
     *
     * @param node name or id
     * @param force adds it although a member is down or incomplete, if a majority of the new members keeps up
     */
    public List<MembershipStep> add(String node, boolean force) {
        NodeReport target = cluster.answering().values().stream()
                .filter(each -> isNamed(node, each.info().orElseThrow().getId()))
                .findFirst()
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_NOT_FOUND,
                        "there is no node '" + node + "' among those that answer: "
                                + cluster.answering().keySet()));
        NodeInfo info = target.info().orElseThrow();
        Optional<String> sameName = group.memberIds().stream()
                .filter(id -> Members.nameOf(id).equals(info.getName()))
                .findFirst();
        if (sameName.isPresent()) {
            throw sameName.get().equals(info.getId())
                    ? new MoorageException(ErrorCode.ERROR_CODE_ALREADY_EXISTS, info.getId() + " is a member already")
                    : unsafe(sameName.get()
                            + ", which had this node's name and address before it lost its disk, is still"
                            + " a member: remove that one first, by its id");
        }
        if (target.isFull()) {
            throw unsafe("the disk of " + node + " is full: free space there, or choose another node");
        }
        int members = group.members().size();
        if (!group.areAll(ReplicaHealth.HEALTHY) && !force) {
            throw unsafe("its members " + unhealthy(group.memberIds())
                    + " are down, or incomplete: wait, or remove one that is down;"
                    + " --force adds the new one nevertheless, if a majority keeps up");
        }
        int following = group.count(ReplicaHealth.FOLLOWING);
        if (following + 1 <= (members + 1) / 2) {
            throw unsafe("only " + following + " of its " + members + " members keep up, and with " + (members + 1)
                    + " members that is no majority: bring the others back first");
        }
        List<MembershipStep> steps = new ArrayList<>();
        ReplicaState present =
                group.replica(info.getId()).map(ReplicaInfo::getState).orElse(null);
        boolean waits = present == ReplicaState.REPLICA_STATE_JOINING;
        if (present != null && !waits && present != ReplicaState.REPLICA_STATE_DAMAGED) {
            steps.add(MembershipPlanner.clear(group, target, WHY));
        }
        if (!waits) {
            steps.add(new Prepare(group.id(), target.address(), MembershipPlanner.neededPredecessors(group), WHY));
        }
        List<Member> next = new ArrayList<>(group.members());
        next.add(Members.on(info, 0));
        steps.add(new Reconfigure(group.id(), group.memberIds(), next, WHY));
        return steps;
    }

    /** Removes a member, which need not answer. @param node name or id */
    public List<MembershipStep> remove(String node) {
        String id = member(node);
        if (group.members().size() == 1) {
            throw unsafe(id + " is its only member, and has the only copy: add another one first");
        }
        List<String> others =
                group.memberIds().stream().filter(other -> !other.equals(id)).toList();
        List<String> unhealthy = unhealthy(others);
        int healthy = others.size() - unhealthy.size();
        // A healthy member takes part in the decision to remove it, so that all others suffice even without a majority.
        boolean safe =
                healthy > group.members().size() / 2 || unhealthy.isEmpty() && group.is(ReplicaHealth.HEALTHY, id);
        if (!safe) {
            throw unsafe("without " + id + " only " + healthy + " of " + others.size()
                    + " members would have all data, because " + unhealthy
                    + " are down or incomplete: bring them back, or wait");
        }
        group.shards().filter(shards -> !shards.isEmpty()).ifPresent(shards -> checkShardsWithout(shards, id));
        List<MembershipStep> steps = new ArrayList<>();
        if (leaderId.equals(id)) {
            String next = others.stream()
                    .filter(other -> group.is(ReplicaHealth.HEALTHY, other))
                    .findFirst()
                    .orElseThrow();
            steps.add(new MoveLeader(group.id(), next, WHY));
        }
        List<Member> rest = group.members().stream()
                .filter(member -> !member.getNodeId().equals(id))
                .toList();
        steps.add(new Reconfigure(group.id(), group.memberIds(), rest, WHY));
        return steps;
    }

    /** An owner that answers must have been replaced by its successor, and one that does not must leave enough shards. */
    private void checkShardsWithout(GroupShards shards, String id) {
        if (!shards.isOwner(id) && shards.hasEnough()) {
            return;
        }
        if (cluster.node(id).isEmpty()
                ? !shards.hasEnough()
                : new SlotPlanner(shards, cluster)
                        .replacedOwner()
                        .filter(id::equals)
                        .isEmpty()) {
            throw unsafe(id + " has shards that no other member has, and " + shards.countComplete() + " of "
                    + shards.code().width() + " are complete: drain the node instead, which copies them first");
        }
    }

    /** Transfers leadership; returns no steps if the node leads already. @param node name or id of a member */
    public List<MembershipStep> transfer(String node) {
        String id = member(node);
        if (leaderId.equals(id)) {
            return List.of();
        }
        if (!group.is(ReplicaHealth.FOLLOWING, id)) {
            throw unsafe(id + " is down or too far behind to lead: bring it back first, or wait");
        }
        return List.of(new MoveLeader(group.id(), id, WHY));
    }

    private String member(String node) {
        return group.memberIds().stream()
                .filter(id -> isNamed(node, id))
                .findFirst()
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_NOT_FOUND,
                        "'" + node + "' is no member of group " + group.id() + "; its members are "
                                + group.memberIds().stream().sorted().collect(Collectors.joining(", "))));
    }

    private static boolean isNamed(String node, String id) {
        return id.equals(node) || Members.nameOf(id).equals(node);
    }

    private List<String> unhealthy(List<String> ids) {
        return ids.stream().filter(id -> !group.is(ReplicaHealth.HEALTHY, id)).toList();
    }

    private MoorageException unsafe(String why) {
        return new MoorageException(ErrorCode.ERROR_CODE_UNSAFE, "group " + group.id() + ": " + why);
    }
}
