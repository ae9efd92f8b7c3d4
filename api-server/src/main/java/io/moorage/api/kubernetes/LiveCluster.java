package io.moorage.api.kubernetes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyNotes;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NotedVolume;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** The state of the storage nodes and the volumes of their groups, queried from the nodes and cached for 1 s. Thread-safe. */
final class LiveCluster {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration MAX_AGE = Duration.ofSeconds(1);
    private static final int MAX_NODES = 100;
    private static final CallOptions QUORUM =
            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM).withDeadline(TIMEOUT);

    private final MoorageClient client;
    private final Object querying = new Object();
    private final Cache<GroupId, Map<Long, Volume>> volumes =
            Caffeine.newBuilder().expireAfterWrite(MAX_AGE).maximumSize(1000).build();
    /** Volumes that were found by querying all groups. */
    private final Cache<String, VolumeRef> found = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofSeconds(30))
            .maximumSize(10_000)
            .build();

    private volatile ClusterSnapshot snapshot = new ClusterSnapshot(List.of());
    private volatile long queriedNanos = System.nanoTime() - TimeUnit.HOURS.toNanos(1);

    LiveCluster(MoorageClient client) {
        this.client = client;
    }

    List<NodeReport> nodes() {
        return snapshot().nodes();
    }

    ClusterSnapshot snapshot() {
        synchronized (querying) {
            if (System.nanoTime() - queriedNanos > MAX_AGE.toNanos()) {
                snapshot = new ClusterSnapshot(client.admin().describe(TIMEOUT));
                queriedNanos = System.nanoTime();
            }
            return snapshot;
        }
    }

    /** Makes the next call query the nodes again. */
    void invalidate() {
        volumes.invalidateAll();
        queriedNanos = System.nanoTime() - TimeUnit.HOURS.toNanos(1);
    }

    /** The volumes of a group by id; empty if the group does not answer. */
    Map<Long, Volume> volumes(GroupId group) {
        return volumes.get(group, id -> {
            try {
                return byId(id, QUORUM);
            } catch (MoorageException e) {
                // Its volumes are then shown without usage, and as unavailable.
                return Map.of();
            }
        });
    }

    /**
     * Counts the entries and noncurrent versions of a volume, linearizably. Returns 0 if the group has no such volume.
     *
     * @throws MoorageException UNAVAILABLE if the group does not answer
     */
    long entriesNow(GroupId group, long volumeId) {
        Volume volume = byId(group, QUORUM.withConsistency(Consistency.CONSISTENCY_STRONG))
                .get(volumeId);
        return volume == null
                ? 0
                : volume.getUsage().getEntries() + volume.getUsage().getKeptVersions();
    }

    /** Deletes a volume and its data. @throws MoorageException NOT_EMPTY without force, LOCKED even with it */
    void delete(VolumeRef volume, boolean force) {
        client.submit(
                volume.group(),
                Command.newBuilder()
                        .setVolumeId(volume.id())
                        .setDeleteVolume(DeleteVolume.newBuilder().setForce(force))
                        .build(),
                CallOptions.DEFAULT);
        invalidate();
    }

    /**
     * Marks a volume that cannot be unlocked as deleted. The operator erases its group when all volumes of it are.
     *
     * @param isHome selects the groups to look in
     * @return false if there is no such volume
     * @throws MoorageException NOT_EMPTY without force
     */
    boolean abandonIfLocked(String name, Predicate<GroupId> isHome, boolean force) {
        ClusterSnapshot cluster = snapshot();
        boolean isFound = false;
        for (GroupSnapshot group : cluster.groups()) {
            KeyNotes.Builder notes = group.keys().notes().toBuilder();
            Optional<NotedVolume.Builder> noted = notes.getVolumesBuilderList().stream()
                    .filter(volume -> volume.getName().equals(name))
                    .findFirst();
            if (noted.isPresent() && isHome.test(group.id()) && group.keys().isKeyUnavailable()) {
                if (!force) {
                    throw new MoorageException(
                            ErrorCode.ERROR_CODE_NOT_EMPTY,
                            "volume '" + name + "' is locked and may hold entries; bring back its key, or use force");
                }
                if (!notes.getRevoked() && noted.get().getHeldUntilMs() > System.currentTimeMillis()) {
                    throw new MoorageException(
                            ErrorCode.ERROR_CODE_LOCKED,
                            "Object Lock protects volume '" + name + "', and its key may still exist; bring it back");
                }
                noted.get().setAbandoned(true);
                group.replicas()
                        .keySet()
                        .forEach(node -> client.admin()
                                .setKeyNotes(cluster.node(node).orElseThrow().address(), group.id(), notes.build()));
                isFound = true;
            }
        }
        return isFound;
    }

    /** The volumes of a name on the storage nodes that answer, whether or not Kubernetes has a Volume. */
    List<VolumeRef> stored(String name) {
        invalidate();
        return groups().stream()
                .flatMap(group -> volumes(group).values().stream()
                        .filter(volume -> volume.getSpec().getName().equals(name))
                        .map(volume -> ref(group, volume)))
                .toList();
    }

    /**
     * Returns the volumes of a name that the storage nodes have now. Unlike {@link #stored}, it never takes a silent group for an empty one.
     *
     * @param expected the groups that the StorageCluster lists, except striped ones
     * @throws MoorageException UNAVAILABLE if a group that may have such a volume does not answer
     */
    List<Volume> requireStored(String name, List<GroupId> expected) {
        invalidate();
        ClusterSnapshot cluster = snapshot();
        if (!cluster.isComplete()
                && (cluster.groups().isEmpty()
                        || expected.stream().anyMatch(id -> cluster.group(id).isEmpty()))) {
            throw unknownName(name, "these storage nodes do not answer: " + cluster.describeUnreachable());
        }
        List<Volume> stored = new ArrayList<>();
        for (GroupSnapshot group : cluster.groups()) {
            if (group.keys().exist() && group.leader().isEmpty()) {
                // The group may be locked. Its notes name its volumes.
                if (group.keys().keeps(name)) {
                    throw unknownName(name, "the encrypted group " + group.id() + " has no leader");
                }
            } else if (group.code().isEmpty() && !group.members().isEmpty()) {
                stored.addAll(named(name, group));
            }
        }
        return stored;
    }

    private List<Volume> named(String name, GroupSnapshot group) {
        CallOptions options = QUORUM.withConsistency(
                group.leader().isPresent() ? Consistency.CONSISTENCY_STRONG : Consistency.CONSISTENCY_EVENTUAL);
        try {
            return client.volumes(group.id(), options).stream()
                    .filter(volume -> volume.getSpec().getName().equals(name))
                    .toList();
        } catch (MoorageException e) {
            throw unknownName(name, "group " + group.id() + " does not answer");
        }
    }

    private static MoorageException unknownName(String name, String why) {
        return unavailable(
                "it is not known whether a deleted volume '" + name + "' has left data, because " + why + "; retry");
    }

    /** Returns the settings of the stored volume of this name, if it has entries and its group answers. */
    Optional<VolumeSpec> storedSpec(String name) {
        invalidate();
        return snapshot().ledGroups().stream()
                .flatMap(group -> volumes(group.id()).values().stream())
                .filter(volume ->
                        !volume.hasTombstone() && volume.getSpec().getName().equals(name))
                .filter(volume ->
                        volume.getUsage().getEntries() + volume.getUsage().getKeptVersions() > 0)
                .map(Volume::getSpec)
                .findFirst();
    }

    /** Whether a group has a volume of this name, or does not answer. */
    boolean mayStore(GroupId group, String name) {
        Map<Long, Volume> stored = volumes(group);
        return stored.isEmpty() && !hasLeader(group)
                || stored.values().stream()
                        .anyMatch(volume -> volume.getSpec().getName().equals(name));
    }

    private Map<Long, Volume> byId(GroupId group, CallOptions options) {
        Map<Long, Volume> byId = new HashMap<>();
        client.volumes(group, options).forEach(volume -> byId.put(volume.getId(), volume));
        return byId;
    }

    /**
     * Finds a volume by querying all groups.
     *
     * @throws MoorageException UNAVAILABLE if it is not found, but a node or group that may have it does not answer
     */
    Optional<VolumeRef> find(String name) {
        VolumeRef known = found.getIfPresent(name);
        if (known != null) {
            return Optional.of(known);
        }
        List<VolumeRef> candidates = new ArrayList<>();
        String unreachable = nodes().stream()
                .filter(node -> !node.reachable())
                .map(NodeReport::address)
                .findFirst()
                .map(address -> "node " + address + " does not answer")
                .orElse("");
        for (GroupId group : groups()) {
            Map<Long, Volume> held = volumes(group);
            if (held.isEmpty() && !hasLeader(group)) {
                unreachable = "group " + group + " has no leader";
            }
            held.values().stream()
                    .filter(volume -> volume.getSpec().getName().equals(name))
                    .forEach(volume -> candidates.add(ref(group, volume)));
        }
        if (candidates.size() == 1) {
            found.put(name, candidates.get(0));
            return Optional.of(candidates.get(0));
        }
        if (candidates.size() > 1) {
            throw unavailable("volume '" + name + "' is in " + candidates.size()
                    + " groups, and only the Kubernetes API, which does not answer, knows which one is valid");
        }
        if (!unreachable.isEmpty()) {
            throw unavailable("volume '" + name + "' was not found, but " + unreachable
                    + ", and the Kubernetes API has not answered since this server started");
        }
        return Optional.empty();
    }

    /** The volumes of all groups but {@code system}, sorted by name: for when the Volume resources are not known. */
    List<ManagedVolume> reportedVolumes() {
        return groups().stream()
                .flatMap(group -> volumes(group).values().stream()
                        .filter(volume -> !volume.getSpec().getName().equals(VolumeRef.SYSTEM))
                        .map(volume -> ManagedVolume.of(volume, group, 0, snapshot())))
                .sorted(Comparator.comparing(status -> status.volume().getSpec().getName()))
                .toList();
    }

    /** A volume as its group reports it; empty if the group does not answer. */
    Optional<ManagedVolume> reportedVolume(VolumeRef ref) {
        return Optional.ofNullable(volumes(ref.group()).get(ref.id()))
                .map(volume -> ManagedVolume.of(volume, ref.group(), 0, snapshot()));
    }

    /** The volume {@code system}; empty if the cluster has none. */
    Optional<VolumeRef> system() {
        return systemGroup()
                .flatMap(group -> volumes(group).values().stream()
                        .filter(volume -> volume.getSpec().getName().equals(VolumeRef.SYSTEM))
                        .map(volume -> ref(group, volume))
                        .findFirst());
    }

    /**
     * Returns if a leader answers: that of the group with the volume {@code system}, or of any group if there is none.
     *
     * @throws MoorageException UNAVAILABLE if none answers
     */
    void probe(Duration timeout) {
        GroupId group = systemGroup()
                .or(() -> groups().stream().filter(this::hasLeader).findFirst())
                .orElseThrow(() -> unavailable(fullDisk()
                        .orElse("no group of the cluster has a leader among the nodes that answer; the cluster"
                                + " is starting, or too many nodes are down")));
        client.volumes(group, QUORUM.withDeadline(timeout));
    }

    private Optional<String> fullDisk() {
        return snapshot().groups().stream()
                .flatMap(group -> group.fullDisk().stream())
                .findFirst();
    }

    /** Addresses of members of groups that are not queried yet. */
    List<String> unknownMembers() {
        Set<String> known = new LinkedHashSet<>(client.admin().addresses());
        return snapshot().members().stream()
                .map(Member::getServiceAddress)
                .filter(address -> !address.isEmpty() && !known.contains(address))
                .distinct()
                .limit(MAX_NODES)
                .toList();
    }

    private List<GroupId> groups() {
        return snapshot().groups().stream().map(GroupSnapshot::id).toList();
    }

    private boolean hasLeader(GroupId group) {
        return snapshot().hasLeader(group);
    }

    private Optional<GroupId> systemGroup() {
        return snapshot().systemGroup().map(GroupSnapshot::id);
    }

    private static VolumeRef ref(GroupId group, Volume volume) {
        Consistency consistency = volume.getSpec().getConsistency();
        return new VolumeRef(
                volume.getSpec().getName(),
                group,
                volume.getId(),
                consistency == Consistency.CONSISTENCY_UNSPECIFIED ? Consistency.CONSISTENCY_QUORUM : consistency);
    }

    private static MoorageException unavailable(String message) {
        return new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, message, 0, false, Duration.ofSeconds(2), null);
    }
}
