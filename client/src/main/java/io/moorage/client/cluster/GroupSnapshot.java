package io.moorage.client.cluster;

import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Emigrant;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Volume;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One Raft group as its replicas report it. A replica need not belong to a member: it may wait to be added (JOINING),
 * or be left over from a former member. Immutable.
 */
public final class GroupSnapshot {
    private final GroupId id;
    private final SortedMap<String, ReplicaInfo> replicas = new TreeMap<>();
    private final Map<String, NodeReport> nodes;
    private final Optional<ReplicaInfo> leader;
    private final ReplicaInfo description;

    /**
     * @param replicas at least one, by node id
     * @param nodes the nodes that answered, by id
     */
    GroupSnapshot(GroupId id, Map<String, ReplicaInfo> replicas, Map<String, NodeReport> nodes) {
        this.id = id;
        this.replicas.putAll(replicas);
        this.nodes = nodes;
        // A deposed leader reports itself as leader until it hears of the later term.
        this.leader = this.replicas.values().stream()
                .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
                .max(Comparator.comparingLong(ReplicaInfo::getTerm));
        this.description = leader.orElseGet(() -> this.replicas.values().stream()
                .max(Comparator.comparing(GroupSnapshot::knowsMembers)
                        .thenComparingLong(ReplicaInfo::getTerm)
                        .thenComparingInt(ReplicaInfo::getMembersCount))
                .orElseThrow());
    }

    public GroupId id() {
        return id;
    }

    /** Names a full disk on which a replica has stopped, and the remedy; empty if there is none. */
    public Optional<String> fullDisk() {
        return replicas.entrySet().stream()
                .filter(replica -> replica.getValue().getState() == ReplicaState.REPLICA_STATE_FAILED)
                .flatMap(replica -> Stream.ofNullable(nodes.get(replica.getKey())))
                .filter(NodeReport::isFull)
                .flatMap(node -> node.info().stream())
                .findFirst()
                .map(node -> "the disk of node " + node.getName() + " is full ("
                        + ByteSize.format(node.getFreeBytes())
                        + " free): delete other files from that disk, or enlarge it; the node then continues by itself,"
                        + " but needs a restart if a salvage has failed");
    }

    public GroupKeys keys() {
        return new GroupKeys(this);
    }

    /** The leader's replica; empty if no node that answers leads the group. */
    public Optional<ReplicaInfo> leader() {
        return leader;
    }

    /** Node id of the leader. */
    public Optional<String> leaderId() {
        return leader.map(ReplicaInfo::getLeaderNodeId);
    }

    /**
     * The best description of the group: the leader's replica, or without a leader the one of the latest term that
     * knows members.
     */
    public ReplicaInfo description() {
        return description;
    }

    /** The members by the best description; empty if only replicas that wait to be added answer. */
    public List<Member> members() {
        return description.getMembersList();
    }

    public List<String> memberIds() {
        return Members.ids(members());
    }

    /** The erasure code of a striped group; empty for a group of copies. */
    public Optional<ErasureCode> code() {
        return ErasureCode.of(id);
    }

    /** Who has which shard; empty for a group of copies. */
    public Optional<GroupShards> shards() {
        return code().map(code -> new GroupShards(this, code));
    }

    /** Whether the group has other than its {@link #replicationFactor} of members, as while one is replaced. */
    public boolean isChangingMembers() {
        return members().size() != replicationFactor();
    }

    /**
     * How many members the group has at full strength. A group of copies that has not stored this, as before store format 14, has an odd
     * number; with an even one, this is the next higher.
     */
    public int replicationFactor() {
        int copies = description.getRedundancy().getCopies();
        return code().map(ErasureCode::width)
                .orElse(copies > 0 ? copies : members().size() + 1 - members().size() % 2);
    }

    /** How many replicas the extents of a volume of this group should have. */
    public int replicasOf(Volume volume) {
        int wanted = volume.getSpec().getReplicas();
        // A lender stores data of its borrowers, so it needs as many replicas as any of them.
        int forBorrowers = volume.getBorrowerReplicas();
        if (volume.hasTombstone() && forBorrowers > 0) {
            return forBorrowers;
        }
        return Math.max(forBorrowers, wanted == 0 ? replicationFactor() : wanted);
    }

    /** All replicas on nodes that answer, by node id. */
    public SortedMap<String, ReplicaInfo> replicas() {
        return Collections.unmodifiableSortedMap(replicas);
    }

    public Optional<ReplicaInfo> replica(String nodeId) {
        return Optional.ofNullable(replicas.get(nodeId));
    }

    /** Whether a member's node runs with another disk, and so under another id. That member returns only with its former disk. */
    public boolean hasLostDisk(String memberId) {
        return !nodes.containsKey(memberId)
                && nodes.keySet().stream().map(Members::nameOf).anyMatch(Members.nameOf(memberId)::equals);
    }

    /** Returns how many committed log entries the replica has to apply yet. */
    public long lag(ReplicaInfo replica) {
        return Math.max(0, description.getCommitIndex() - replica.getAppliedIndex());
    }

    /** Whether the replica on a node reaches a level; false if there is none, or the node does not answer. */
    public boolean is(ReplicaHealth level, String nodeId) {
        ReplicaInfo replica = replicas.get(nodeId);
        return replica != null && level.isReachedBy(replica, isCutOff(nodeId) ? Long.MAX_VALUE : lag(replica));
    }

    /** Whether the leader gets no answers from a member. In a group with few writes, its lag would not show that. */
    private boolean isCutOff(String nodeId) {
        return description.getFollowersList().stream()
                .anyMatch(
                        follower -> follower.getSilent() && follower.getNodeId().equals(nodeId));
    }

    /** Whether the replicas of all members reach a level. */
    public boolean areAll(ReplicaHealth level) {
        return members().stream().allMatch(member -> is(level, member.getNodeId()));
    }

    /** Returns how many members reach a level. */
    public int count(ReplicaHealth level) {
        return (int) members().stream()
                .filter(member -> is(level, member.getNodeId()))
                .count();
    }

    /**
     * Whether the group has members and no majority of them answers. Counts by the replica with the longest log, which
     * knows the members best, and does not rely on a leader having noticed.
     */
    public boolean hasLostMajority() {
        List<Member> members = longestLog().getMembersList();
        long voting = members.stream()
                .filter(member -> is(ReplicaHealth.VOTING, member.getNodeId())
                        || replica(member.getNodeId())
                                .filter(GroupSnapshot::isSuspended)
                                .isPresent())
                .count();
        boolean hasMembers = replicas.values().stream()
                .anyMatch(replica ->
                        knowsMembers(replica) || replica.getClosedLog().getMembersCount() > 1);
        return hasMembers && voting <= members.size() / 2;
    }

    /** Whether a replica is stopped because of its keys, and will return with all its data. */
    public static boolean isSuspended(ReplicaInfo replica) {
        return replica.getState() == ReplicaState.REPLICA_STATE_LOCKED
                || replica.getState() == ReplicaState.REPLICA_STATE_REWRITING;
    }

    /** Of the replicas that know members, the one with the longest log: the latest term and then the highest index. */
    public ReplicaInfo longestLog() {
        return replicas.values().stream()
                .max(Comparator.comparing(GroupSnapshot::knowsMembers)
                        .thenComparingLong(ReplicaInfo::getLastLogTerm)
                        .thenComparingLong(ReplicaInfo::getLastLogIndex)
                        .thenComparingInt(ReplicaInfo::getMembersCount))
                .orElseThrow();
    }

    /** Replicas that wait to be added, or have stopped, report no members: they say nothing about the group. */
    private static boolean knowsMembers(ReplicaInfo replica) {
        return replica.getMembersCount() > 0;
    }

    /** Ids under which the group was known before it was recovered from the loss of its majority. */
    public Set<GroupId> predecessors() {
        return replicas.values().stream()
                .flatMap(replica -> replica.getPredecessorsList().stream())
                .map(GroupId::of)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Whether the disk of a member's node is full, so that the group refuses new data at times. */
    public boolean hasFullMember() {
        return memberNodes().anyMatch(NodeReport::isFull);
    }

    /** Whether the group has a store format in which it serves clients. A new group has one within moments. */
    public boolean hasServedFormat() {
        return description().getStoreFormat() >= StoreFormat.LAST_RELEASED;
    }

    /** Whether the group can store copies of extents for volumes of other groups. */
    public boolean isSharedDataGroup() {
        return leader.isPresent()
                && hasServedFormat()
                && code().isEmpty()
                && !leader.get().getDedicated()
                && !isClosed();
    }

    /** Returns the volumes that have migrated to other groups, or are migrating. */
    public Stream<Emigrant> departures() {
        return Stream.concat(description().getLeavingList().stream(), description().getEmigrantsList().stream());
    }

    /** Whether the group takes nothing new, because it is to be removed. */
    public boolean isClosed() {
        return leader.filter(ReplicaInfo::getClosed).isPresent();
    }

    /** Whether the group can store extents, in this number of replicas, of a volume whose home group is given. */
    public boolean canStoreFor(GroupSnapshot home, int replicas) {
        return !isChangingMembers() && replicationFactor() == replicas && (id.equals(home.id) || isSharedDataGroup());
    }

    /** Whether the group is striped with this code, and all its members can store new shards now. */
    public boolean canStoreShards(ErasureCode code) {
        return shards().filter(shards -> shards.code().equals(code) && shards.areAllComplete())
                        .isPresent()
                && leader.isPresent()
                && !isChangingMembers()
                && !isClosed()
                && !hasFullMember();
    }

    /** Whether so many disks are full that no majority takes new data. */
    public boolean hasFullMajority() {
        return memberNodes().filter(NodeReport::isFull).count() > (members().size() - 1) / 2;
    }

    /** Free space in percent on the fullest disk of the members; 100 if none of them answers. */
    public int freePercent() {
        return memberNodes().mapToInt(NodeReport::freePercent).min().orElse(100);
    }

    private Stream<NodeReport> memberNodes() {
        return memberIds().stream().filter(replicas::containsKey).map(nodes::get);
    }

    /**
     * Explains in a clause why the group is not at full strength.
     *
     * @param desiredMembers how many members it should have
     * @return empty if it has a leader and that many members, all {@link ReplicaHealth#UP_TO_DATE}
     */
    public Optional<String> problem(int desiredMembers) {
        if (leader.isEmpty()) {
            return fullDisk().or(new DamagedReplicas(this)::advice).or(() -> Optional.of("it has no leader"));
        }
        if (members().size() < desiredMembers) {
            return Optional.of("it has " + members().size() + " of " + desiredMembers + " replicas");
        }
        return memberIds().stream()
                .filter(member -> !is(ReplicaHealth.UP_TO_DATE, member))
                .findFirst()
                .map(member -> "its replica on " + member + " " + problemOf(member))
                .or(() -> shards().flatMap(GroupShards::problem));
    }

    /**
     * Explains in a clause that some of the group's bytes may be unreadable now: too many members do not answer, or lack extents that
     * they cannot fetch. Members that are still fetching or checking their extents do not count as lacking; see {@link #problem} for those.
     */
    public Optional<String> possibleLoss() {
        if (code().isEmpty()) {
            return memberIds().stream().anyMatch(this::mayHaveAll)
                    ? Optional.empty()
                    : Optional.of("no replica of group " + id + " that answers has all its data");
        }
        long slots = description.getRedundancy().getSlotsList().stream()
                .filter(slot -> mayHaveAll(slot.getOwner()) || mayHaveAll(slot.getSuccessor()))
                .count();
        int needed = code().orElseThrow().data();
        return slots >= needed || shards().orElseThrow().isEmpty()
                ? Optional.empty()
                : Optional.of("group " + id + " has at most " + slots + " complete shards, and reads need " + needed);
    }

    /** Whether the members that answer are known to have all extents of the group. Unlike in {@link #possibleLoss}, doubt counts. */
    public boolean hasAllBytes() {
        return shards().map(GroupShards::hasEnough).orElseGet(() -> count(ReplicaHealth.COMPLETE) > 0);
    }

    /** Returns the members that know of extents of a volume that a cold store has lost. */
    public List<Member> membersWithColdLoss(long volume) {
        return members().stream()
                .filter(member -> replica(member.getNodeId())
                        .filter(replica -> replica.getColdLossVolumesList().contains(volume))
                        .isPresent())
                .toList();
    }

    /** A node with a full disk tries no download, so it never learns whether its missing extents can be fetched. */
    private boolean mayHaveAll(String nodeId) {
        return memberIds().contains(nodeId)
                && is(ReplicaHealth.VOTING, nodeId)
                && replicas.get(nodeId).getUnavailableExtents() == 0
                && (replicas.get(nodeId).getMissingExtents() == 0
                        || !nodes.get(nodeId).isFull());
    }

    /**
     * Whether a majority of healthy members remains when any one member stops. Always true for a group of one, so that its node can be
     * restarted at all. A striped group must also have all its shards.
     */
    public boolean canLoseMember() {
        return leader.isPresent()
                && (members().size() == 1 || healthyMembers() > majority())
                && shards().flatMap(GroupShards::problem).isEmpty();
    }

    /** Whether a majority of the members is healthy, and in a striped group has enough shards, so that nothing is lost with the others. */
    public boolean hasHealthyMajority() {
        return leader.isPresent()
                && healthyMembers() >= majority()
                && shards().map(GroupShards::hasEnough).orElse(true);
    }

    private int majority() {
        return members().size() / 2 + 1;
    }

    private long healthyMembers() {
        return memberIds().stream()
                .filter(member -> is(ReplicaHealth.HEALTHY, member))
                .count();
    }

    private String problemOf(String nodeId) {
        ReplicaInfo replica = replicas.get(nodeId);
        if (replica == null) {
            return "does not answer";
        }
        if (ReplicaHealth.COMPLETE.isReachedBy(replica, 0)) {
            return isCutOff(nodeId) ? "is not reachable for the leader" : "is " + lag(replica) + " log entries behind";
        }
        return "is not complete yet" + (replica.getReason().isEmpty() ? "" : ": " + replica.getReason());
    }
}
