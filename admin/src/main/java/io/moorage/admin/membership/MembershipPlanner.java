package io.moorage.admin.membership;

import io.moorage.admin.membership.MembershipStep.Blocked;
import io.moorage.admin.membership.MembershipStep.MoveLeader;
import io.moorage.admin.membership.MembershipStep.Prepare;
import io.moorage.admin.membership.MembershipStep.Reconfigure;
import io.moorage.admin.membership.MembershipStep.Remove;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Heals groups: replaces members that are lost, damaged or on a draining node, adds missing ones, removes those above the
 * number that the policy says, and deletes leftover replicas.
 *
 * <p>The planner is a pure function of a snapshot: equal input gives an equal plan, and nothing is remembered between
 * two plans. It can therefore be stopped at any point, and a step that failed is simply planned again. A replacement
 * takes several plans:
 *
 * <pre>
 *   node draining:               Prepare new replica -> Reconfigure with it -> wait until it has all extents
 *                                -> Reconfigure without the old replica -> Remove that
 *   node silent:                 Prepare new replica -> Reconfigure old for new -> Remove the old replica
 *   node lost its disk or log:   Reconfigure without it -> Prepare new replica -> Reconfigure with it
 * </pre>
 *
 * <p>The last order matters. A node that lost its disk returns with the same name and address but a new node id.
 * While its former self is still a member, the group sends messages to that address, and the new one would answer for
 * entries it does not have.
 *
 * <p>Invariants:
 * <ul>
 *   <li>At most one step per group, and a step adds, removes or replaces one member.
 *   <li>The {@link ReplicaHealth#HEALTHY} members that stay are a majority of the present members. The only exception
 *       is a draining member of a group whose members are all healthy: it takes part until its successor has joined.
 *       Extents that no member delivers keep a group neither from dropping a member whose disk is gone, nor from adding one.
 *   <li>In a striped group, whose slots {@link SlotPlanner} assigns, that majority need only follow the log. But a member that answers
 *       and has its data leaves only when no shard is missing without it, and no shards are deleted while any is missing.
 *   <li>In a group of copies, the replica of a former member is deleted only while a member has all extents.
 *   <li>A node gets a replica only if it fits, see {@link ReplicaRoom}.
 *   <li>Only groups with a leader are planned for; nothing can be changed in the others.
 * </ul>
 *
 * <p>{@link MembershipWaits} explains the groups that get no step.
 */
public final class MembershipPlanner {
    private final MembershipPolicy policy;
    private final ClusterSnapshot cluster;
    private final Map<String, NodeReport> byName = new HashMap<>();

    /** @param cluster with {@link ClusterSnapshot#silentFor()}, or silent nodes are never replaced */
    public MembershipPlanner(MembershipPolicy policy, ClusterSnapshot cluster) {
        this.policy = policy;
        this.cluster = cluster;
        cluster.answering()
                .values()
                .forEach(node -> byName.put(node.info().orElseThrow().getName(), node));
    }

    public List<MembershipStep> plan() {
        List<MembershipStep> steps = new ArrayList<>();
        ReplicaRoom room = new ReplicaRoom(cluster);
        for (GroupSnapshot group : cluster.ledGroups()) {
            Optional<MembershipStep> step = next(group, room);
            step.ifPresent(steps::add);
            step.flatMap(this::receivingNode).ifPresent(node -> room.take(group, node));
        }
        return steps;
    }

    /** Returns the node to which a step gives a replica. */
    private Optional<NodeReport> receivingNode(MembershipStep step) {
        if (step instanceof Prepare prepare) {
            return cluster.nodes().stream()
                    .filter(node -> node.address().equals(prepare.nodeAddress()))
                    .findFirst();
        }
        return step instanceof Reconfigure change
                ? change.joining().stream().findFirst().flatMap(cluster::node)
                : Optional.empty();
    }

    /** Plans that groups of copies store their number of members, once they have all of them. These steps are not urgent. */
    public List<MembershipStep> storeCopies() {
        List<MembershipStep> steps = new ArrayList<>();
        for (GroupSnapshot group : cluster.ledGroups()) {
            Redundancy present = group.description().getRedundancy();
            int copies = policy.replicas().applyAsInt(group.id());
            if (group.code().isEmpty()
                    && !group.isClosed()
                    && group.hasServedFormat()
                    && group.members().size() == copies
                    && present.getCopies() != copies) {
                steps.add(new MembershipStep.StoreRedundancy(
                        group.id(),
                        present,
                        Redundancy.newBuilder().setCopies(copies).build(),
                        "it has as many members"));
            }
        }
        return steps;
    }

    private Optional<MembershipStep> next(GroupSnapshot group, ReplicaRoom room) {
        Optional<MembershipStep> surplus = slotsOf(group)
                .map(slots -> slots.next(leavesFirst(group)).or(() -> removeSurplus(group, slots)))
                .orElseGet(() -> removeSurplus(group));
        if (surplus.isPresent()) {
            return surplus;
        }
        // A member that cannot be replaced now must not keep another one from being replaced.
        Optional<MembershipStep> blocked = Optional.empty();
        for (Member member : group.members()) {
            Optional<MembershipStep> step = replaceIfNeeded(group, member, room);
            if (isPossible(step)) {
                return step;
            }
            blocked = blocked.or(() -> step);
        }
        // Leftover replicas wait until the group has all its members, unless that is blocked.
        Optional<MembershipStep> missing =
                addIfShort(group, room).or(() -> slotsOf(group).flatMap(SlotPlanner::waitForOwners));
        Optional<MembershipStep> rest = isPossible(missing)
                ? missing
                : removeLeftover(group).or(() -> moveLeaderIfUnfit(group)).or(() -> missing);
        return isPossible(rest) ? rest : blocked.or(() -> rest);
    }

    /** Empty for a group of copies, and for an empty striped group that is being removed. */
    private Optional<SlotPlanner> slotsOf(GroupSnapshot group) {
        return group.shards()
                .filter(shards -> !group.isClosed() || !shards.isEmpty())
                .map(shards -> new SlotPlanner(shards, cluster));
    }

    /** Removes a member from a striped group that has too many: an owner whose slot is taken over, or one that cannot take part. */
    private Optional<MembershipStep> removeSurplus(GroupSnapshot group, SlotPlanner slots) {
        if (!hasSurplus(group)) {
            return Optional.empty();
        }
        String why = "it has " + group.members().size() + " members and needs " + group.replicationFactor();
        GroupShards shards = slots.shards();
        Predicate<String> isUseless = id -> isSilent(group, id)
                || !shards.isOwner(id)
                        && !group.is(ReplicaHealth.HEALTHY, id)
                        && (isFull(id) || isDraining(id))
                        && shards.hasEnough();
        return slots.replacedOwner()
                .or(() -> group.memberIds().stream().filter(isUseless).findFirst())
                .filter(id -> isSafeWithout(group, id))
                .flatMap(id ->
                        isLeader(group, id) ? moveLeader(group, false, why) : Optional.of(without(group, id, why)));
    }

    /** A member that still answers its leader is only too slow for the operator's calls, or out of their reach. */
    private boolean isSilent(GroupSnapshot group, String nodeId) {
        return cluster.node(nodeId).isEmpty()
                && group.description().getFollowersList().stream()
                        .noneMatch(follower -> follower.getNodeId().equals(nodeId) && !follower.getSilent())
                && cluster.silentFor().getOrDefault(nodeId, Duration.ZERO).compareTo(policy.replaceAfter()) > 0;
    }

    private static boolean isPossible(Optional<MembershipStep> step) {
        return step.isPresent() && !(step.get() instanceof Blocked);
    }

    private Optional<MembershipStep> replaceIfNeeded(GroupSnapshot group, Member member, ReplicaRoom room) {
        String nodeId = member.getNodeId();
        String name = Members.nameOf(nodeId);
        Optional<String> successor = Optional.ofNullable(byName.get(name))
                .map(MembershipPlanner::idOf)
                .filter(id -> !id.equals(nodeId));
        boolean damaged = group.replica(nodeId)
                .filter(replica -> replica.getState() == ReplicaState.REPLICA_STATE_DAMAGED)
                .isPresent();
        if (successor.isPresent() || damaged) {
            String why = successor
                    .map(id -> "node " + name + " came back without its data, as " + id)
                    .orElse("the log of node " + name + " is damaged");
            // A member without its disk has nothing that the others could still get from it.
            boolean isSafe = successor.isPresent()
                            && countSettled(group) > group.members().size() / 2
                    || isSafeWithout(group, nodeId);
            return Optional.of(
                    isSafe
                            ? without(group, nodeId, why)
                            : new Blocked(
                                    group.id(),
                                    why + "; it joins again when a majority of the others is healthy"
                                            + adviceOnLoss(group)));
        }
        // A closed group without data is being removed anyway.
        boolean draining = isDraining(nodeId)
                && !hasSurplus(group)
                && !(group.isClosed() && group.description().getExtentOwners() == 0);
        boolean silent = isSilent(group, nodeId);
        if (!silent && !draining) {
            return Optional.empty();
        }
        return replace(
                group,
                member,
                draining,
                "node " + name + (silent ? " has been silent for too long" : " is being drained"),
                room);
    }

    /** Empty if the member is the leader, is draining, and every other member drains or is not healthy either. */
    private Optional<MembershipStep> replace(
            GroupSnapshot group, Member old, boolean draining, String why, ReplicaRoom room) {
        if (group.members().size() == 1) {
            // An upload that began before the move would have its only copy on the old node.
            return Optional.of(new Blocked(
                    group.id(),
                    why + ", but the only replica of a group cannot move: set spec.replicas of its volumes to 3"));
        }
        Optional<NodeReport> target = nodeForReplica(group, room);
        if (target.isEmpty()) {
            return lackOfRoom(group, why)
                    .or(() -> Optional.of(new Blocked(
                            group.id(),
                            why + ", and no other node can take its replica: add a node, or uncordon one")));
        }
        boolean safe = isSafeWithout(group, old.getNodeId()) || draining && group.areAll(ReplicaHealth.HEALTHY);
        if (!safe) {
            return Optional.of(new Blocked(
                    group.id(),
                    why + "; its replica is replaced when a majority of the others is healthy" + adviceOnLoss(group)));
        }
        Optional<String> lack = group.shards()
                .filter(shards -> !isSilent(group, old.getNodeId()) && !shards.areCompleteBeside(old.getNodeId()))
                .flatMap(GroupShards::problem);
        if (lack.isPresent()) {
            return Optional.of(new Blocked(group.id(), why + "; it keeps its shards while only " + lack.get()));
        }
        if (draining && isLeader(group, old.getNodeId())) {
            return moveLeader(group, false, why);
        }
        NodeInfo info = target.get().info().orElseThrow();
        if (!isWaiting(group, info.getId())) {
            return Optional.of(prepare(group, target.get(), why));
        }
        List<Member> members = new ArrayList<>(group.members());
        if (group.areAll(ReplicaHealth.HEALTHY) || group.code().isPresent() && !isSilent(group, old.getNodeId())) {
            members.add(Members.on(info, 0));
        } else {
            members.set(members.indexOf(old), Members.on(info, old.getPriority()));
        }
        return Optional.of(new Reconfigure(group.id(), group.memberIds(), members, why));
    }

    private static MembershipStep without(GroupSnapshot group, String nodeId, String why) {
        List<Member> rest = group.members().stream()
                .filter(member -> !member.getNodeId().equals(nodeId))
                .toList();
        return new Reconfigure(group.id(), group.memberIds(), rest, why);
    }

    /**
     * Removes a member from a group that has too many: first one that is not healthy, then a draining one, the one without which
     * the {@link Spread} is safest, one on a cordoned node, and one on the node with the most replicas. Empty if none can be removed safely.
     */
    private Optional<MembershipStep> removeSurplus(GroupSnapshot group) {
        if (!hasSurplus(group) || isCopying(group)) {
            return Optional.empty();
        }
        int replicas = policy.replicas().applyAsInt(group.id());
        return group.memberIds().stream()
                .filter(id -> !isLeader(group, id) && !isNeededForDrain(group, id))
                .filter(id -> isSafeWithout(group, id) || group.areAll(ReplicaHealth.HEALTHY))
                .min(leavesFirst(group))
                .map(id -> without(group, id, "it has " + group.members().size() + " members and needs " + replicas));
    }

    private Comparator<String> leavesFirst(GroupSnapshot group) {
        return Comparator.<String, Boolean>comparing(id -> group.is(ReplicaHealth.HEALTHY, id))
                .thenComparing(id -> !isDraining(id))
                .thenComparing(id -> Spread.of(
                        policy, cluster, group.id(), group.memberIds().stream().filter(other -> !other.equals(id))))
                .thenComparing(id -> policy.takesReplicas(Members.nameOf(id)))
                .thenComparing(id -> -memberships(id))
                .thenComparing(Comparator.reverseOrder());
    }

    /** Counts as {@link RebalancePlanner} does. If leftover replicas counted, its moves would be undone and begun again without end. */
    private long memberships(String nodeId) {
        return cluster.ledGroups().stream()
                .filter(group -> group.memberIds().contains(nodeId))
                .count();
    }

    /** Whether a replica is being moved, and a member that has room for its missing extents is still fetching them. */
    private boolean isCopying(GroupSnapshot group) {
        return group.isChangingMembers()
                && group.members().size() == policy.replicas().applyAsInt(group.id()) + 1
                && group.areAll(ReplicaHealth.FOLLOWING)
                && group.memberIds().stream()
                        .anyMatch(id -> !group.is(ReplicaHealth.HEALTHY, id) && !isFull(id) && !isDraining(id));
    }

    private boolean hasSurplus(GroupSnapshot group) {
        return group.members().size() > policy.replicas().applyAsInt(group.id());
    }

    /** During a drain, only a failed member may leave, or a draining one whose successor has all data. */
    private boolean isNeededForDrain(GroupSnapshot group, String nodeId) {
        if (group.memberIds().stream().noneMatch(this::isDraining) || !group.is(ReplicaHealth.VOTING, nodeId)) {
            return false;
        }
        return !isDraining(nodeId)
                || group.memberIds().stream()
                        .anyMatch(id -> !id.equals(nodeId) && !group.is(ReplicaHealth.UP_TO_DATE, id));
    }

    /**
     * Adds a member to a group that has too few: a node that already has an empty replica, or else the best one. A striped group that
     * lacks too many shards takes the owner of a slot back even if it has all members.
     */
    private Optional<MembershipStep> addIfShort(GroupSnapshot group, ReplicaRoom room) {
        int replicas = policy.replicas().applyAsInt(group.id());
        Optional<NodeReport> owner = slotsOf(group).flatMap(SlotPlanner::returningOwner);
        boolean isShort = group.members().size() < replicas;
        if (!isShort && (owner.isEmpty() || group.shards().orElseThrow().hasEnough())) {
            return Optional.empty();
        }
        String why = isShort
                ? "it has " + group.members().size() + " of " + replicas + " members"
                : "it needs the shards of " + idOf(owner.orElseThrow());
        Optional<NodeInfo> prepared = owner.map(List::of).orElse(cluster.nodes()).stream()
                .filter(node -> owner.isPresent() || node.reachable() && room.fits(group, node))
                .flatMap(node -> node.info().stream())
                .filter(node -> isWaiting(group, node.getId()) && (owner.isPresent() || !isDraining(node.getId())))
                .findFirst();
        if (prepared.isEmpty()) {
            return owner.or(() -> nodeForReplica(group, room))
                    .map(node -> prepare(group, node, why))
                    .or(() -> lackOfRoom(group, why));
        }
        // Members of a striped group heal side by side, so that it lacks shards for the shortest time.
        if (owner.isEmpty()
                && (group.code().isPresent()
                        ? !group.areAll(ReplicaHealth.FOLLOWING)
                        : countSettled(group) < group.members().size())) {
            return Optional.of(new Blocked(group.id(), why + "; another one joins when the present ones are healthy"));
        }
        boolean hasPreferredLeader = group.members().stream().anyMatch(member -> member.getPriority() > 0);
        List<Member> members = new ArrayList<>(group.members());
        members.add(Members.on(prepared.get(), hasPreferredLeader ? 0 : 1));
        return Optional.of(new Reconfigure(group.id(), group.memberIds(), members, why));
    }

    private MembershipStep prepare(GroupSnapshot group, NodeReport node, String why) {
        if (group.code().isEmpty()
                && mayNeedLeftovers(group)
                && group.replica(idOf(node))
                        .filter(MembershipPlanner::isLeftover)
                        .isPresent()) {
            return new Blocked(
                    group.id(),
                    why + "; " + idOf(node)
                            + " keeps its former replica while no member has all data: wait, or delete the"
                            + " files that `moorage fsck` names");
        }
        return mustBeRemovedFirst(group, node)
                ? clear(group, node, idOf(node) + " is to join the group, and has a leftover replica of it")
                : new Prepare(group.id(), node.address(), neededPredecessors(group), why);
    }

    /**
     * Returns the former ids whose files a new replica should take over. Fresh copies are verified, so they are better if a member has all
     * extents. A survivor knows that only after it has applied its log.
     */
    static Set<GroupId> neededPredecessors(GroupSnapshot group) {
        ReplicaInfo leader = group.description();
        boolean isReplaying = group.members().size() == 1 && leader.getAppliedIndex() < leader.getLastLogIndex();
        return group.code().isPresent() || isReplaying || mayNeedLeftovers(group) ? group.predecessors() : Set.of();
    }

    /** Returns the step after which a node with a leftover replica can get a new one. */
    static MembershipStep clear(GroupSnapshot group, NodeReport node, String why) {
        return group.code().isPresent()
                ? new MembershipStep.DropLog(group.id(), node.address(), group.members(), why)
                : remove(group, node, why);
    }

    /**
     * A damaged replica is replaced in place by {@link Prepare}; every other leftover replica has to be removed before.
     */
    private static boolean mustBeRemovedFirst(GroupSnapshot group, NodeReport node) {
        return group.replica(idOf(node))
                .filter(replica -> isLeftover(replica) && replica.getState() != ReplicaState.REPLICA_STATE_DAMAGED)
                .isPresent();
    }

    /** Whether the replica of a former member may have the last good copy of an extent, or a shard that is needed. */
    private static boolean mayNeedLeftovers(GroupSnapshot group) {
        return group.shards()
                .map(shards -> shards.problem().isPresent())
                .orElseGet(() -> group.count(ReplicaHealth.HEALTHY) == 0);
    }

    private Optional<MembershipStep> removeLeftover(GroupSnapshot group) {
        if (mayNeedLeftovers(group)) {
            return Optional.empty();
        }
        return group.replicas().entrySet().stream()
                .filter(replica -> !group.memberIds().contains(replica.getKey()))
                .filter(replica -> isLeftover(replica.getValue()) || isDraining(replica.getKey()))
                .findFirst()
                .map(replica -> remove(
                        group,
                        cluster.node(replica.getKey()).orElseThrow(),
                        replica.getKey() + " is not a member any more"));
    }

    /**
     * Whether the replica of a node that is no member is left over from a former membership. A replica that waits to be
     * added knows no members yet. A stopped one does not report its members, but was one.
     */
    static boolean isLeftover(ReplicaInfo replica) {
        return replica.getMembersCount() > 0
                || replica.getState() == ReplicaState.REPLICA_STATE_LOCKED
                || replica.getState() == ReplicaState.REPLICA_STATE_FAILED
                || replica.getState() == ReplicaState.REPLICA_STATE_DAMAGED;
    }

    private static MembershipStep remove(GroupSnapshot group, NodeReport node, String why) {
        return new Remove(group.id(), node.address(), group.members(), false, why);
    }

    /** Ratis lets the member with the highest priority lead; it does not know which nodes are draining or full. */
    private Optional<MembershipStep> moveLeaderIfUnfit(GroupSnapshot group) {
        String leader = group.leaderId().orElseThrow();
        if (isDraining(leader)) {
            return moveLeader(group, false, "its leader is on a node that is being drained");
        }
        // A leader without space refuses writes that a majority of the others could take.
        return isFull(leader) ? moveLeader(group, true, "its leader's disk is full") : Optional.empty();
    }

    private Optional<MembershipStep> moveLeader(GroupSnapshot group, boolean needsSpace, String why) {
        return group.memberIds().stream()
                .filter(id -> !isLeader(group, id)
                        && !isDraining(id)
                        && !(needsSpace && isFull(id))
                        && group.is(ReplicaHealth.HEALTHY, id))
                .findFirst()
                .map(to -> new MoveLeader(group.id(), to, why));
    }

    /** Counts the members that are healthy, or lack only extents that no member delivers. One lost file must not keep the others from healing. */
    private static long countSettled(GroupSnapshot group) {
        boolean hasLoss = group.possibleLoss().isPresent();
        return group.memberIds().stream()
                .filter(id -> group.is(ReplicaHealth.HEALTHY, id)
                        || hasLoss
                                && group.is(ReplicaHealth.FOLLOWING, id)
                                && group.replica(id)
                                        .filter(replica ->
                                                replica.getMissingExtents() == replica.getUnavailableExtents())
                                        .isPresent())
                .count();
    }

    private static String adviceOnLoss(GroupSnapshot group) {
        return group.possibleLoss().isPresent()
                ? ". It may have the only copy of files that `moorage fsck` names: bring it back, give the node an empty disk, or delete these files"
                : "";
    }

    /** Whether the healthy members without this one are a majority of the present members. */
    private static boolean isSafeWithout(GroupSnapshot group, String nodeId) {
        ReplicaHealth level = group.code().isPresent() ? ReplicaHealth.FOLLOWING : ReplicaHealth.HEALTHY;
        int healthy = group.count(level) - (group.is(level, nodeId) ? 1 : 0);
        return healthy > group.members().size() / 2;
    }

    /**
     * Chooses the node for a new replica: one without a leftover replica, then the one with the safest {@link Spread},
     * then one that is prepared already, then one with room to spare, then the one with the fewest replicas.
     */
    Optional<NodeReport> nodeForReplica(GroupSnapshot group, ReplicaRoom room) {
        Map<NodeReport, Spread> spreads = new IdentityHashMap<>();
        return candidates(group)
                .filter(node -> room.fits(group, node))
                .min(Comparator.<NodeReport, Boolean>comparing(node -> mustBeRemovedFirst(group, node))
                        .thenComparing(node -> spreads.computeIfAbsent(node, each -> spreadWith(group, each)))
                        // The empty replica that the previous step prepared would otherwise count as load of its node.
                        .thenComparing(node -> !isWaiting(group, idOf(node)))
                        // Headers and padding add up to half to small extents.
                        .thenComparing(
                                node -> room.bytesOn(node) < group.description().getStoredBytes() * 3 / 2)
                        .thenComparingInt(node -> node.replicas().size())
                        .thenComparing(NodeReport::address));
    }

    /** Returns the nodes that could get a replica of the group, if it fits. */
    Stream<NodeReport> candidates(GroupSnapshot group) {
        List<String> members = group.memberIds().stream().map(Members::nameOf).toList();
        return cluster.nodes().stream()
                .filter(node -> node.info()
                        .map(NodeInfo::getName)
                        .filter(name -> !members.contains(name) && policy.takesReplicas(name))
                        .isPresent());
    }

    /** Explains that the replica fits on none of the candidates; empty if there are none. */
    private Optional<MembershipStep> lackOfRoom(GroupSnapshot group, String why) {
        List<String> names =
                candidates(group).map(node -> Members.nameOf(idOf(node))).toList();
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of(new Blocked(
                        group.id(),
                        why + ", and a replica of "
                                + ByteSize.format(group.description().getStoredBytes())
                                + " does not fit on " + String.join(", ", names)
                                + " beside storage.reserve-bytes and the data that other groups are copying:"
                                + " enlarge a disk, add a node, or delete data"));
    }

    /** Rates the group with a new member, and without those that are being drained. */
    private Spread spreadWith(GroupSnapshot group, NodeReport node) {
        Stream<String> staying = group.memberIds().stream().filter(id -> !isDraining(id));
        return Spread.of(policy, cluster, group.id(), Stream.concat(staying, Stream.of(idOf(node))));
    }

    /** Whether the node has an empty replica that waits to be added. */
    private static boolean isWaiting(GroupSnapshot group, String nodeId) {
        return group.replica(nodeId)
                .filter(replica -> replica.getState() == ReplicaState.REPLICA_STATE_JOINING)
                .isPresent();
    }

    private boolean isDraining(String nodeId) {
        return policy.draining().contains(Members.nameOf(nodeId));
    }

    private boolean isFull(String nodeId) {
        return cluster.node(nodeId).filter(NodeReport::isFull).isPresent();
    }

    private static boolean isLeader(GroupSnapshot group, String nodeId) {
        return group.leaderId().equals(Optional.of(nodeId));
    }

    private static String idOf(NodeReport node) {
        return node.info().orElseThrow().getId();
    }
}
