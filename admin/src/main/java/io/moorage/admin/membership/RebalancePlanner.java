package io.moorage.admin.membership;

import io.moorage.admin.membership.MembershipStep.MoveLeader;
import io.moorage.admin.membership.MembershipStep.Prepare;
import io.moorage.admin.membership.MembershipStep.Reconfigure;
import io.moorage.admin.membership.MembershipStep.Remove;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Spreads replicas and leaders evenly over the nodes, a few moves at a time. Use it only when {@link MembershipPlanner}
 * has nothing to do, and ask in this order, each only if the one before returned nothing:
 *
 * <ol>
 *   <li>{@link #moveReplicas}: no move gives a group a safer {@link Spread}, and every node holds about as many replicas as the others,
 *   <li>{@link #moveLeaders}: every node is the preferred leader of about as many groups, and preferred leaders lead,
 *   <li>{@link #relieveBusiestLeader}: load, where numbers are even already.
 * </ol>
 *
 * <p>This class moves replicas. {@code SpaceBalance} moves extents to emptier disks, at the rate of spec.rebalancing.bytesPerSecond. Only
 * groups whose members are all {@link ReplicaHealth#COMPLETE} change. Like the membership planner this is a pure function of a snapshot,
 * and a move that was begun is recognised by its empty replica and continued.
 */
public final class RebalancePlanner {
    /** Smallest difference that a move can reduce. */
    private static final int MIN_DIFFERENCE = 2;
    /** Smallest difference of free space, in percent of the disks, at which large replicas are moved first. */
    private static final int MIN_SPACE_DIFFERENCE = 10;
    /** A leadership transfer blocks writes until the next leader has the rest of the log: at most this many entries. */
    private static final long MAX_TRANSFER_LAG = ReplicaHealth.UP_TO_DATE.maxLag();

    private final MembershipPolicy policy;
    private final ClusterSnapshot cluster;
    private final ReplicaRoom room;
    private final boolean areDomainsComparable;
    private final Map<String, Integer> replicasOn = new HashMap<>();
    private final Map<String, Integer> preferredOn = new HashMap<>();

    public RebalancePlanner(MembershipPolicy policy, ClusterSnapshot cluster) {
        this.policy = policy;
        this.cluster = cluster;
        this.room = new ReplicaRoom(cluster);
        this.areDomainsComparable = Spread.isComparableIn(cluster);
        cluster.ledGroups().forEach(group -> {
            group.memberIds().forEach(id -> replicasOn.merge(id, 1, Integer::sum));
            preferredLeader(group).ifPresent(id -> preferredOn.merge(id, 1, Integer::sum));
        });
    }

    /**
     * Plans moves of replicas.
     *
     * @param maxMoves how many replicas may be moving at once, those included that already are
     */
    public List<MembershipStep> moveReplicas(int maxMoves) {
        List<MembershipStep> steps = new ArrayList<>();
        int moving = 0;
        for (GroupSnapshot group : cluster.ledGroups()) {
            boolean complete = isComplete(group);
            Optional<String> waiting = waitingNode(group);
            if (!complete || waiting.isPresent()) {
                moving++;
            }
            if (complete && waiting.isPresent()) {
                steps.add(continueMove(group, waiting.get()));
            }
        }
        if (moving < maxMoves) {
            startMove(true).ifPresent(steps::add);
        }
        return steps;
    }

    /** Explains a move that {@link #moveReplicas} would begin if the disks had more room. Ask it when that has returned nothing. */
    public Optional<MembershipStep.Blocked> moveWithoutRoom() {
        return startMove(true).isPresent()
                ? Optional.empty()
                : startMove(false)
                        .map(move -> new MembershipStep.Blocked(
                                move.group(), move.reason() + ", whose disk has too little room for a replica"));
    }

    /**
     * Changes at most one preferred leader, and transfers leadership to preferred leaders that do not lead. Ratis makes
     * that transfer itself only at a moment when the preferred leader has the whole log, and under constant writes
     * there is no such moment.
     */
    public List<MembershipStep> moveLeaders() {
        List<MembershipStep> steps = new ArrayList<>();
        boolean settled = cluster.ledGroups().stream().allMatch(this::isSettled);
        if (settled) {
            changePreferredLeader().ifPresent(steps::add);
        }
        for (GroupSnapshot group : cluster.ledGroups()) {
            boolean changed = steps.stream().anyMatch(step -> step.group().equals(group.id()));
            if (!changed && isComplete(group)) {
                transferToPreferred(group).ifPresent(steps::add);
            }
        }
        return steps;
    }

    /**
     * Takes load off the busiest node by a leadership transfer, or by swapping two groups; see {@link LeaderLoads}.
     * Leave some minutes between two calls that return steps, for the load to settle.
     */
    public List<MembershipStep> relieveBusiestLeader() {
        boolean settled = cluster.ledGroups().stream()
                .allMatch(group -> isComplete(group) && preferredLeader(group).equals(group.leaderId()));
        if (!settled) {
            return List.of();
        }
        Map<GroupId, ReplicaInfo> leaders = new HashMap<>();
        cluster.ledGroups().forEach(group -> leaders.put(group.id(), group.description()));
        List<LeaderLoads.Move> moves =
                new LeaderLoads(leaders, id -> mayLead(id) && cluster.node(id).isPresent()).relieveBusiest();
        boolean quick = moves.stream()
                .allMatch(
                        move -> hasAppliedAlmostAll(cluster.group(move.group()).orElseThrow(), move.to()));
        return quick
                ? moves.stream()
                        .<MembershipStep>map(move -> new MoveLeader(move.group(), move.to(), move.why()))
                        .toList()
                : List.of();
    }

    /**
     * Adds the node with the empty replica to the members, or drops that replica. {@link MembershipPlanner} removes the former
     * member when the new one has all extents, so a move never lowers the number of copies.
     */
    private MembershipStep continueMove(GroupSnapshot group, String to) {
        Optional<String> leaving = group.memberIds().stream()
                .filter(id -> canLeave(group, id))
                .filter(id -> makesSafer(group, id, to)
                        || replicasOn(id) - replicasOn(to) >= MIN_DIFFERENCE && !crowds(group, id, to))
                .min(Comparator.<String, Spread>comparing(id -> spreadAfter(group, id, to))
                        .thenComparing(id -> -replicasOn(id))
                        .thenComparing(Comparator.reverseOrder()));
        if (leaving.isEmpty() || group.members().size() == 1) {
            return new Remove(
                    group.id(),
                    cluster.node(to).orElseThrow().address(),
                    group.members(),
                    false,
                    "its replica was to move to " + to + ", which is not needed now");
        }
        String from = leaving.get();
        String why = reason(group, from, to);
        // The steps that are planned after this one count the move as done.
        replicasOn.merge(from, -1, Integer::sum);
        replicasOn.merge(to, 1, Integer::sum);
        if (group.leaderId().equals(Optional.of(from)) || preferredLeader(group).equals(Optional.of(from))) {
            return leadElsewhere(group, from, why);
        }
        List<Member> members = new ArrayList<>(group.members());
        members.add(Members.on(cluster.node(to).orElseThrow().info().orElseThrow(), 0));
        return new Reconfigure(group.id(), group.memberIds(), members, why);
    }

    /** Transfers leadership first, because a leader is not removed. */
    private MembershipStep leadElsewhere(GroupSnapshot group, String from, String why) {
        return group.memberIds().stream()
                .filter(id -> !id.equals(from))
                .min(Comparator.comparing(this::isFull)
                        .thenComparing(id -> !mayLead(id))
                        .thenComparing(this::preferredOn)
                        .thenComparing(id -> id))
                .<MembershipStep>map(id -> new MoveLeader(group.id(), id, why))
                .orElseThrow();
    }

    private Optional<MembershipStep> startMove(boolean needsRoom) {
        List<String> takers = cluster.answering().values().stream()
                .map(node -> node.info().orElseThrow())
                .filter(node -> policy.takesReplicas(node.getName()))
                .map(NodeInfo::getId)
                .sorted(Comparator.<String>comparingInt(this::replicasOn).thenComparing(id -> id))
                .toList();
        List<String> givers = cluster.answering().keySet().stream()
                .sorted(Comparator.<String>comparingInt(id -> -replicasOn(id)).thenComparing(id -> id))
                .toList();
        return startRepair(takers, needsRoom).or(() -> startBalancing(givers, takers, needsRoom));
    }

    /** Begins the move that makes a group safest. Like healing, it needs only the room for the replica. */
    private Optional<MembershipStep> startRepair(List<String> takers, boolean needsRoom) {
        record Move(String from, String to, Spread after) {}
        for (GroupSnapshot group : cluster.ledGroups()) {
            if (!areDomainsComparable
                    || !isSettled(group)
                    || group.isClosed()
                    || spread(group).isBest()) {
                continue;
            }
            Optional<Move> best = takers.stream()
                    .filter(to -> group.replica(to).isEmpty())
                    .filter(to ->
                            !needsRoom || room.fits(group, cluster.node(to).orElseThrow()))
                    .flatMap(to -> group.memberIds().stream()
                            .filter(from -> canLeave(group, from))
                            .map(from -> new Move(from, to, spreadAfter(group, from, to))))
                    .min(Comparator.comparing(Move::after))
                    .filter(move -> move.after().isSaferThan(spread(group)));
            if (best.isPresent()) {
                return best.map(move -> prepare(group, move.from(), move.to()));
            }
        }
        return Optional.empty();
    }

    private MembershipStep prepare(GroupSnapshot group, String from, String to) {
        return new Prepare(group.id(), cluster.node(to).orElseThrow().address(), reason(group, from, to));
    }

    private String reason(GroupSnapshot group, String from, String to) {
        return makesSafer(group, from, to)
                ? from + " shares a zone, machine or disk with more members than " + to
                : from + " holds more replicas than " + to;
    }

    private Optional<MembershipStep> startBalancing(List<String> givers, List<String> takers, boolean needsRoom) {
        Map<String, List<GroupSnapshot>> movable = new HashMap<>();
        cluster.ledGroups().stream()
                .filter(group -> isSettled(group) && group.members().size() > 1)
                .forEach(group -> group.memberIds()
                        .forEach(id -> movable.computeIfAbsent(id, key -> new ArrayList<>())
                                .add(group)));
        for (String from : givers) {
            // On full disks and with unequal zones no pair of nodes has a move. Most are ruled out without a look at
            // each group.
            List<GroupSnapshot> groups = movable.getOrDefault(from, List.of());
            long leastBytes = groups.stream()
                    .mapToLong(group -> group.description().getStoredBytes())
                    .min()
                    .orElse(0);
            Map<String, List<GroupSnapshot>> byZone = new HashMap<>();
            for (String to : takers) {
                if (replicasOn(from) - replicasOn(to) < MIN_DIFFERENCE) {
                    break;
                }
                if (needsRoom && !hasRoom(leastBytes, from, to)) {
                    continue;
                }
                List<GroupSnapshot> suitable = byZone.computeIfAbsent(
                        zoneOf(to),
                        zone -> groups.stream()
                                .filter(group -> !crowdsZone(group, from, zone))
                                .toList());
                Optional<GroupSnapshot> group =
                        suitable.isEmpty() ? Optional.empty() : groupToMove(suitable, from, to, needsRoom);
                if (group.isPresent()) {
                    return Optional.of(prepare(group.get(), from, to));
                }
            }
        }
        return Optional.empty();
    }

    /** Chooses the smallest group, because it is copied fastest; but the largest one if that helps to even out the disks. */
    private Optional<GroupSnapshot> groupToMove(List<GroupSnapshot> groups, String from, String to, boolean needsRoom) {
        boolean evensOut = cluster.node(to).orElseThrow().freePercent()
                        - cluster.node(from).orElseThrow().freePercent()
                > MIN_SPACE_DIFFERENCE;
        Comparator<GroupSnapshot> bySize =
                Comparator.comparingLong(group -> group.description().getStoredBytes());
        return groups.stream()
                .filter(group -> group.replica(to).isEmpty())
                .filter(group -> !needsRoom || hasRoom(group.description().getStoredBytes(), from, to))
                .filter(group -> canLeave(group, from) && !crowds(group, from, to))
                .min((evensOut ? bySize.reversed() : bySize)
                        .thenComparing(group -> group.id().toString()));
    }

    /** A move is optional. So the replica must fit, and leave room for as much again, or as much room as its present node has. */
    private boolean hasRoom(long bytes, String from, String to) {
        long leftBytes = room.bytesOn(cluster.node(to).orElseThrow()) - bytes;
        return leftBytes >= 0
                && leftBytes >= Math.min(bytes, room.bytesOn(cluster.node(from).orElseThrow()));
    }

    /** Whether {@link #crowds} is certain for every node of a zone. */
    private boolean crowdsZone(GroupSnapshot group, String from, String zone) {
        return !zone.isEmpty()
                && group.memberIds().stream()
                        .anyMatch(id -> !id.equals(from) && zoneOf(id).equals(zone))
                && spread(group).isBest();
    }

    private String zoneOf(String id) {
        return cluster.node(id).flatMap(NodeReport::info).map(NodeInfo::getZone).orElse("");
    }

    private boolean crowds(GroupSnapshot group, String from, String to) {
        return spread(group).isSaferThan(spreadAfter(group, from, to));
    }

    private boolean makesSafer(GroupSnapshot group, String from, String to) {
        return areDomainsComparable && spreadAfter(group, from, to).isSaferThan(spread(group));
    }

    private Spread spread(GroupSnapshot group) {
        return Spread.of(policy, cluster, group.id(), group.memberIds().stream());
    }

    private Spread spreadAfter(GroupSnapshot group, String from, String to) {
        return Spread.of(policy, cluster, group.id(), group.memberIds().stream().map(id -> id.equals(from) ? to : id));
    }

    private Optional<MembershipStep> changePreferredLeader() {
        for (GroupSnapshot group : cluster.ledGroups()) {
            Optional<String> now = preferredLeader(group);
            Optional<String> better = group.memberIds().stream()
                    .filter(this::mayLead)
                    .filter(id -> hasAppliedAlmostAll(group, id))
                    .min(Comparator.<String>comparingInt(this::preferredOn).thenComparing(id -> id));
            if (better.isEmpty() || now.equals(better)) {
                continue;
            }
            boolean unfit = now.isEmpty() || !policy.takesReplicas(Members.nameOf(now.get()));
            if (unfit || preferredOn(now.get()) - preferredOn(better.get()) >= MIN_DIFFERENCE) {
                return Optional.of(new MoveLeader(
                        group.id(),
                        better.get(),
                        better.get() + " leads fewer groups than " + now.orElse("the others")));
            }
        }
        return Optional.empty();
    }

    private Optional<MembershipStep> transferToPreferred(GroupSnapshot group) {
        String leader = group.leaderId().orElseThrow();
        return preferredLeader(group)
                .filter(id -> !id.equals(leader) && mayLead(id) && hasAppliedAlmostAll(group, id))
                .map(id -> new MoveLeader(
                        group.id(), id, id + " is its preferred leader and up to date, and " + leader + " leads it"));
    }

    private boolean mayLead(String id) {
        return policy.takesReplicas(Members.nameOf(id)) && !isFull(id);
    }

    private boolean isFull(String id) {
        return cluster.node(id).filter(NodeReport::isFull).isPresent();
    }

    /** The only member with free space cannot leave, because {@link MembershipPlanner} gives leadership back to it. */
    private boolean canLeave(GroupSnapshot group, String member) {
        return isFull(member) || group.memberIds().stream().anyMatch(id -> !id.equals(member) && !isFull(id));
    }

    /** A new leader serves nothing until it has applied its log. */
    private static boolean hasAppliedAlmostAll(GroupSnapshot group, String id) {
        return group.replica(id).orElseThrow().getAppliedIndex()
                >= group.description().getAppliedIndex() - MAX_TRANSFER_LAG;
    }

    /** Whether the group is complete and no replica is about to join. */
    private boolean isSettled(GroupSnapshot group) {
        return isComplete(group) && waitingNode(group).isEmpty();
    }

    /** Whether all members have all data, and there are no other replicas but one that waits to be added. */
    private static boolean isComplete(GroupSnapshot group) {
        return group.areAll(ReplicaHealth.COMPLETE)
                && group.shards()
                        .map(shards -> shards.areAllComplete() && !group.isChangingMembers())
                        .orElse(true)
                && group.replicas().entrySet().stream()
                        .allMatch(replica ->
                                group.memberIds().contains(replica.getKey()) || isWaiting(replica.getValue()));
    }

    /** Returns the node on which a move has created an empty replica. */
    private static Optional<String> waitingNode(GroupSnapshot group) {
        return group.replicas().entrySet().stream()
                .filter(replica -> isWaiting(replica.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private static boolean isWaiting(ReplicaInfo replica) {
        return replica.getState() == ReplicaState.REPLICA_STATE_JOINING;
    }

    private static Optional<String> preferredLeader(GroupSnapshot group) {
        return group.members().stream()
                .filter(member -> member.getPriority() > 0)
                .max(Comparator.comparingInt(Member::getPriority))
                .map(Member::getNodeId);
    }

    private int replicasOn(String id) {
        return replicasOn.getOrDefault(id, 0);
    }

    private int preferredOn(String id) {
        return preferredOn.getOrDefault(id, 0);
    }
}
