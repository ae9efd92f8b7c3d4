package io.moorage.operator.cluster.groups;

import com.google.common.math.IntMath;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.GroupPool;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.common.GroupIds;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ReplicaInfo;
import java.math.RoundingMode;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Which groups a cluster should have: those of its pools (spec.groups), one for each dedicated or encrypted volume,
 * striped ones for the erasure codes of its volumes, and those that exist already. A group is obsolete if it holds no volume, and was dedicated to a deleted one or is more than
 * spec.groups asks for. Without spec.groups, no shared group is removed: the default follows the number of nodes, and a change of
 * that should not move more data than needed. A striped group is obsolete if no volume has its code, and is removed once it is empty.
 * Immutable.
 */
public final class GroupPlan {
    /** Each group costs its members threads and heartbeats. A code gets more only if nodes would have fewer than two of its groups. */
    private static final int USUAL_STRIPED_GROUPS = 12;

    /**
     * A group that the cluster should have.
     *
     * @param replicas how many members it should have
     * @param dedicated whether it belongs to a single volume
     */
    public record DesiredGroup(GroupId id, int replicas, boolean dedicated) {}

    /** In the order in which groups are created. */
    private final Map<GroupId, DesiredGroup> desired = new LinkedHashMap<>();
    /** How many members the groups have in the cluster's status. */
    private final Map<GroupId, Integer> previousReplicas = new HashMap<>();

    private final Set<GroupId> obsolete = new HashSet<>();
    private final GroupIds ids;

    private GroupPlan(StorageCluster cluster, Collection<Volume> volumes, GroupIds ids) {
        this.ids = ids;
        if (cluster.getStatus() != null) {
            for (GroupStatus group : cluster.getStatus().groups()) {
                if (group.replicas() != null) {
                    previousReplicas.put(ids.current(GroupId.parse(group.id())), group.replicas());
                }
            }
        }
        for (GroupPool pool : pools(cluster)) {
            // New volumes need a group with the replicas of the pool, also if all its groups got more members.
            boolean takesVolumes = false;
            for (int ordinal = 0; ordinal < pool.count() || !takesVolumes; ordinal++) {
                GroupId id = ids.current(GroupIds.ofPool(cluster, pool.replicas(), ordinal));
                desired.put(id, new DesiredGroup(id, pool.replicas(), false));
                takesVolumes |= previousReplicas.getOrDefault(id, 0) <= pool.replicas();
            }
        }
        volumes.stream()
                .filter(volume -> !volume.isMarkedForDeletion())
                .filter(volume -> volume.unreadable().isEmpty()
                        || volume.getStatus() != null && volume.getStatus().group() != null)
                .sorted(Comparator.comparing(volume -> volume.getMetadata().getName()))
                .forEach(volume -> ownGroup(cluster, volume)
                        .ifPresent(id -> desired.put(id, new DesiredGroup(id, replicasOf(volume, id), true))));
        addStriped(cluster, volumes);
        findObsolete(cluster, volumes);
    }

    /**
     * Each code gets the fewest groups with which all nodes store equally many shards, at most 12 or two for each node. Existing groups stay,
     * unless their removal has begun: their last replica may be gone already, and no group is created twice.
     */
    private void addStriped(StorageCluster cluster, Collection<Volume> volumes) {
        Map<ErasureCode, Long> epochs = new TreeMap<>(Comparator.comparing(ErasureCode::toString));
        for (Volume volume : volumes) {
            Optional.ofNullable(volume.getStatus())
                    .map(VolumeStatus::erasureCoding)
                    .map(VolumeStatus.ErasureCodingStatus::code)
                    .flatMap(ErasureCode::parse)
                    .ifPresent(code -> epochs.merge(
                            code,
                            (long) Objects.hash(
                                    volume.getMetadata().getUid(),
                                    volume.getMetadata().getGeneration()),
                            Long::sum));
        }
        int nodes = DesiredNodes.of(cluster);
        epochs.forEach((code, epoch) -> {
            Set<GroupId> groups = new TreeSet<>(Comparator.comparing(GroupId::toString));
            previousReplicas.keySet().stream()
                    .filter(id -> ErasureCode.of(id).equals(Optional.of(code)))
                    .filter(id -> previousReplicas.get(id) >= code.width())
                    .forEach(groups::add);
            int most = Math.max(USUAL_STRIPED_GROUPS, IntMath.divide(2 * nodes, code.width(), RoundingMode.CEILING));
            int count = nodes < code.width() ? 0 : Math.min(nodes / IntMath.gcd(nodes, code.width()), most);
            for (int ordinal = 0; groups.size() < count; ordinal++) {
                GroupId id = ids.current(GroupIds.ofStripe(cluster, code, epoch, ordinal));
                if (!previousReplicas.containsKey(id)) {
                    groups.add(id);
                }
            }
            groups.forEach(id -> desired.put(id, new DesiredGroup(id, code.width(), false)));
        });
    }

    /** The group of an unreadable volume keeps its members. */
    private int replicasOf(Volume volume, GroupId group) {
        int replicas = volume.getSpec().replicas();
        return volume.unreadable().isPresent() ? previousReplicas.getOrDefault(group, replicas) : replicas;
    }

    /** The group that a volume has or will have for itself. */
    private Optional<GroupId> ownGroup(StorageCluster cluster, Volume volume) {
        return ids.migrationTarget(cluster, volume)
                .or(() -> GroupIds.isDedicated(volume)
                        ? Optional.of(ids.current(GroupIds.ofDedicated(volume)))
                        : Optional.empty());
    }

    private void findObsolete(StorageCluster cluster, Collection<Volume> volumes) {
        if (cluster.getStatus() == null) {
            return;
        }
        Set<String> used = new HashSet<>();
        for (Volume volume : volumes) {
            ownGroup(cluster, volume).ifPresent(id -> used.add(id.toString()));
            if (volume.unreadable().isPresent()) {
                // It may be migrating there.
                used.add(ids.current(GroupIds.ofUid(volume)).toString());
            }
            if (volume.getStatus() != null && volume.getStatus().group() != null) {
                used.add(ids.current(GroupId.parse(volume.getStatus().group())).toString());
            }
        }
        cluster.getStatus().groups().stream()
                .filter(group -> !Boolean.TRUE.equals(group.system()))
                .filter(group -> (Boolean.TRUE.equals(group.dedicated())
                                || group.erasureCode() != null
                                || !cluster.getSpec().groups().isEmpty())
                        && Integer.valueOf(0).equals(group.volumes())
                        && !used.contains(group.id()))
                .map(group -> GroupId.parse(group.id()))
                .filter(id -> !desired.containsKey(id))
                .forEach(obsolete::add);
    }

    /** @param volumes those that name this cluster */
    static GroupPlan of(StorageCluster cluster, Collection<Volume> volumes) {
        return of(cluster, volumes, GroupIds.recovered(cluster));
    }

    /** @param ids knows the present ids of groups that were recovered */
    public static GroupPlan of(StorageCluster cluster, Collection<Volume> volumes, GroupIds ids) {
        return new GroupPlan(cluster, volumes, ids);
    }

    /** The present id of a group that may have been recovered. */
    public GroupId current(GroupId id) {
        return ids.current(id);
    }

    /** Whether the group ended because it was recovered under another id. */
    public boolean isFormer(GroupId id) {
        return ids.isFormer(id);
    }

    /**
     * Default without spec.groups: as many groups of three as there are nodes, so that each node has three replicas; groups of one below three
     * nodes.
     */
    private static List<GroupPool> pools(StorageCluster cluster) {
        if (!cluster.getSpec().groups().isEmpty()) {
            return cluster.getSpec().groups().stream()
                    .sorted(Comparator.comparing(GroupPool::replicas).reversed())
                    .toList();
        }
        int nodes = DesiredNodes.of(cluster);
        return List.of(new GroupPool(nodes >= 3 ? 3 : 1, nodes));
    }

    /** The groups, in the order in which they are created. The first one holds the cluster's system volume. */
    public List<DesiredGroup> desired() {
        return List.copyOf(desired.values());
    }

    public Optional<DesiredGroup> desired(GroupId id) {
        return Optional.ofNullable(desired.get(id));
    }

    /** Whether the group has to be removed. */
    public boolean isObsolete(GroupId id) {
        return obsolete.contains(id);
    }

    /** Whether an obsolete group has been removed: every node answers and none has a replica. */
    public boolean isRemoved(GroupId id, ClusterSnapshot snapshot) {
        return isObsolete(id) && snapshot.isComplete() && snapshot.group(id).isEmpty();
    }

    /** Whether the cluster's status lists the group with members: then it may hold data. */
    public static boolean existedBefore(StorageCluster cluster, GroupId id) {
        return cluster.getStatus() != null
                && cluster.getStatus().groups().stream()
                        .anyMatch(group -> group.id().equals(id.toString())
                                && !group.members().isEmpty());
    }

    /**
     * How many members a group should have: as many as spec.groups says, or more if one of its volumes wants more replicas. A group
     * that is not in the spec has as many as its volumes want, or else as many as before, at least an odd number. An obsolete group
     * keeps its number when it has no data any more.
     *
     * @param group as its replicas describe it
     */
    public int replicas(GroupId id, ReplicaInfo group) {
        int members = Math.max(1, group.getMembersCount());
        int wanted = group.getWantedReplicas();
        if (isObsolete(id) && group.getExtentOwners() == 0) {
            return members;
        }
        Optional<ErasureCode> code = ErasureCode.of(id);
        if (code.isPresent()) {
            return code.get().width();
        }
        return desired(id)
                .map(each -> Math.max(each.replicas(), wanted))
                .orElseGet(() -> wanted > 0 ? wanted : previousReplicas.getOrDefault(id, members + 1 - members % 2));
    }
}
