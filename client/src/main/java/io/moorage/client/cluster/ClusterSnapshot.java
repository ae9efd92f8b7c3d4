package io.moorage.client.cluster;

import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Volume;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The storage cluster as its nodes reported it when they were queried together.
 *
 * <p>A group that lost its majority and was recovered continues under another id, its successor. Replicas of the former
 * group are worthless, whatever their nodes report, so that the former group is not among the groups of a snapshot.
 *
 * <p>Nodes are not queried at the very same instant: a member that has just joined or left may look like a leftover
 * replica for a moment. Immutable.
 */
public final class ClusterSnapshot {
    private static final int MAX_VOLUME_VIEWS = 32;

    private final List<NodeReport> nodes;
    private final Map<String, Duration> silentFor;

    /** The replicas that name the volumes whose files they have lost. */
    private final List<ReplicaInfo> hitReplicas;

    /** The results of {@link #forVolume}, by the indexes of the hit replicas that are complete in them. Most volumes share one result. */
    private final Map<BitSet, ClusterSnapshot> volumeViews = new ConcurrentHashMap<>();

    private final Map<String, NodeReport> answering = new TreeMap<>();
    private final Map<GroupId, GroupId> successors = new HashMap<>();
    private final Map<GroupId, GroupSnapshot> groups = new TreeMap<>(Comparator.comparing(GroupId::toString));

    /** @param nodes a report for every node of the cluster, also for those that did not answer */
    public ClusterSnapshot(List<NodeReport> nodes) {
        this(nodes, Map.of());
    }

    /** @param silentFor ids of members that do not answer, and for how long they have not */
    public ClusterSnapshot(List<NodeReport> nodes, Map<String, Duration> silentFor) {
        this.nodes = List.copyOf(nodes);
        this.silentFor = Map.copyOf(silentFor);
        this.hitReplicas = nodes.stream()
                .flatMap(node -> node.replicas().stream())
                .filter(replica -> replica.getUnavailableOwnersCount() > 0)
                .toList();
        Map<GroupId, Map<String, ReplicaInfo>> replicas = new HashMap<>();
        for (NodeReport node : nodes) {
            node.info().ifPresent(info -> {
                answering.put(info.getId(), node);
                for (ReplicaInfo replica : node.replicas()) {
                    GroupId group = GroupId.of(replica.getGroupId());
                    replicas.computeIfAbsent(group, id -> new HashMap<>()).put(info.getId(), replica);
                    replica.getPredecessorsList().forEach(former -> successors.put(GroupId.of(former), group));
                }
            });
        }
        replicas.keySet().removeAll(successors.keySet());
        replicas.forEach((group, each) -> groups.put(group, new GroupSnapshot(group, each, answering)));
    }

    /**
     * Returns this snapshot with zones for the nodes that report none. Before Kubernetes 1.35 only the operator can learn them.
     *
     * @param zones by node name
     */
    public ClusterSnapshot withZones(Map<String, String> zones) {
        return new ClusterSnapshot(
                nodes.stream()
                        .map(node -> new NodeReport(
                                node.address(),
                                node.info()
                                        .map(info -> info.getZone().isEmpty()
                                                ? info.toBuilder()
                                                        .setZone(zones.getOrDefault(info.getName(), ""))
                                                        .build()
                                                : info),
                                node.replicas(),
                                node.error()))
                        .toList(),
                silentFor);
    }

    /** The reports of all nodes, in the order in which they are configured. */
    public List<NodeReport> nodes() {
        return nodes;
    }

    /** The nodes that answered, and of those that share a disk only the first. Sums of disk space go over these. */
    public List<NodeReport> onePerDisk() {
        Set<String> seen = new HashSet<>();
        return nodes().stream()
                .filter(node -> node.info()
                        .filter(info -> info.getDiskId().isEmpty() || seen.add(info.getDiskId()))
                        .isPresent())
                .toList();
    }

    /** Ids of members that do not answer, and for how long they have not; empty if the caller does not track that. */
    public Map<String, Duration> silentFor() {
        return silentFor;
    }

    /** Returns the report of a node; empty if none with that id answered. */
    public Optional<NodeReport> node(String nodeId) {
        return Optional.ofNullable(answering.get(nodeId));
    }

    /** The reports of the nodes that answered, by node id. */
    public Map<String, NodeReport> answering() {
        return Collections.unmodifiableMap(answering);
    }

    /** Whether every node answered: a group that is not in the snapshot exists nowhere then. */
    public boolean isComplete() {
        return !nodes.isEmpty() && nodes.stream().allMatch(NodeReport::reachable);
    }

    /** Names of the nodes that refuse new data because their disks are full. */
    public List<String> fullNodes() {
        return nodes.stream()
                .filter(NodeReport::isFull)
                .map(node -> node.info().orElseThrow().getName())
                .toList();
    }

    /** Lists the nodes that did not answer as "address (error), ..."; "" if all did. */
    public String describeUnreachable() {
        return nodes.stream()
                .filter(node -> !node.reachable())
                .map(node -> node.address() + " (" + node.error() + ")")
                .collect(Collectors.joining(", "));
    }

    /** All groups of which a node that answers has a replica, ordered by id. */
    public Collection<GroupSnapshot> groups() {
        return Collections.unmodifiableCollection(groups.values());
    }

    /** The groups that have a leader, ordered by id. Nothing can be changed in the others. */
    public List<GroupSnapshot> ledGroups() {
        return groups.values().stream()
                .filter(group -> group.leader().isPresent())
                .toList();
    }

    public Optional<GroupSnapshot> group(GroupId id) {
        return Optional.ofNullable(groups.get(id));
    }

    public boolean hasLeader(GroupId id) {
        return groups.containsKey(id) && groups.get(id).leader().isPresent();
    }

    /** The group that holds the cluster's own volume. */
    public Optional<GroupSnapshot> systemGroup() {
        return groups.values().stream()
                .filter(group -> group.replicas().values().stream().anyMatch(ReplicaInfo::getSystem))
                .findFirst();
    }

    /** Groups that were recovered, and the ids under which they continue. */
    public Map<GroupId, GroupId> successors() {
        return Collections.unmodifiableMap(successors);
    }

    /** The id under which a group continues, if it was recovered; otherwise its own. */
    public GroupId current(GroupId group) {
        GroupId current = group;
        while (successors.containsKey(current)) {
            current = successors.get(current);
        }
        return current;
    }

    /**
     * Explains in a clause why part of a volume's data is not at full strength: a group other than its home group that stores extents of
     * it lacks a leader or a replica. Empty if all is well.
     */
    public Optional<String> problemOfData(Volume volume) {
        return dataGroups(volume)
                .flatMap(id -> {
                    Optional<GroupSnapshot> group = group(id);
                    Optional<String> problem = group.isEmpty()
                            ? Optional.of("no storage node that answers has it")
                            : group.get().problem(membersForData(group.get(), volume));
                    return problem.map(why -> "group " + id + " stores part of its data, and " + why).stream();
                })
                .findFirst();
    }

    /** Explains that files of a volume may be unreadable now, and how to find them; see {@link GroupSnapshot#possibleLoss}. */
    public Optional<String> possibleLoss(GroupId home, Volume volume) {
        return new VolumeLosses(current(home), volume)
                .explain(this)
                .map(why -> describeLoss(volume.getSpec().getName(), why));
    }

    /** Whether each group that a node has reported has all its bytes, and no cold store is known to have lost any. */
    public boolean hasAllBytes() {
        return groups().stream()
                .allMatch(group -> group.hasAllBytes()
                        && group.replicas().values().stream()
                                .allMatch(replica -> replica.getColdLossVolumesCount() == 0));
    }

    /** Whether this is the cluster of {@code moorage serve}. */
    public boolean isOneProcess() {
        return nodes().stream().anyMatch(node -> InProcess.isAddress(node.address()));
    }

    /** Explains that files of a volume may be unreadable for a cause, and how to find them. */
    public static String describeLoss(String volume, String why) {
        return "files may be unreadable: " + why + "; `moorage fsck " + volume + "` names those of this volume";
    }

    /** Like {@link #describeLoss}, for objects whose key is lost. */
    public static String describeLostKey(String volume) {
        return describeLoss(volume, "objects need a key for SSE-S3 that the cluster lacks");
    }

    /** Returns this snapshot as it concerns one volume: a replica that has lost only files of other volumes is complete in it. */
    public ClusterSnapshot forVolume(GroupId home, Volume volume) {
        VolumeLosses losses = new VolumeLosses(current(home), volume);
        BitSet complete = new BitSet();
        for (int i = 0; i < hitReplicas.size(); i++) {
            complete.set(i, losses.lacksOnlyOthers(hitReplicas.get(i)));
        }
        if (complete.isEmpty()) {
            return this;
        }
        if (volumeViews.size() > MAX_VOLUME_VIEWS) {
            volumeViews.clear();
        }
        return volumeViews.computeIfAbsent(
                complete,
                key -> new ClusterSnapshot(
                        nodes.stream().map(losses::withoutOthers).toList(), silentFor));
    }

    /** Returns the groups other than its home group that store extents of a volume, or of its lenders. */
    public Stream<GroupId> dataGroups(Volume volume) {
        return Stream.concat(
                        ColdPlaces.inGroups(volume).stream().map(ExtentPlacement::getGroupId),
                        volume.getLenderGroupsList().stream())
                .map(id -> current(GroupId.of(id)));
    }

    /** Only a group between two sizes lacks a member for the volume. Data in a group of another size is relocated instead. */
    private static int membersForData(GroupSnapshot group, Volume volume) {
        if (group.code().isPresent()) {
            return group.replicationFactor();
        }
        return Math.max(
                group.members().size(),
                Math.min(group.replicationFactor(), volume.getSpec().getReplicas()));
    }

    /**
     * Explains in a clause that a group has too few members, as after a recovery or while one is replaced; empty if it has enough. All
     * its members may be healthy nevertheless.
     *
     * @param wanted how many it should have. Members for which the cluster has no nodes are not missed
     */
    public Optional<String> missingMembers(GroupId id, int wanted) {
        int possible =
                Math.min(wanted, ErasureCode.of(id).isPresent() ? nodes.size() : nodes.size() - 1 + nodes.size() % 2);
        return group(id)
                .map(group -> group.members().size())
                .filter(members -> members > 0 && members < possible)
                .map(members -> "it has " + members + " of " + wanted + " replicas");
    }

    /** Every member that any replica reports, former groups included; several of them may have the same node id. */
    public List<Member> members() {
        return nodes.stream()
                .flatMap(node -> node.replicas().stream())
                .flatMap(replica -> replica.getMembersList().stream())
                .distinct()
                .toList();
    }

    /** Node ids of {@link #members()}. */
    public Set<String> memberIds() {
        return members().stream().map(Member::getNodeId).collect(Collectors.toUnmodifiableSet());
    }

    /** Names of the nodes that have replicas, none of them of a group with a leader. */
    public Set<String> nodesWithoutLeader() {
        return nodes.stream()
                .filter(node -> !node.replicas().isEmpty()
                        && node.replicas().stream().noneMatch(replica -> hasLeader(GroupId.of(replica.getGroupId()))))
                .flatMap(node -> node.info().stream())
                .map(NodeInfo::getName)
                .collect(Collectors.toUnmodifiableSet());
    }
}
