package io.moorage.operator.testing;

import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.operator.volume.VolumeOperations;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.VolumeUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Groups and volumes in memory, on nodes that can be stopped. The leader of a group is its first running member. */
public final class FakeVolumeOperations implements VolumeOperations {
    private static final class Group {
        private final List<String> members;
        private final Map<Long, Volume> volumes = new TreeMap<>();
        private final Map<String, Pin> pins = new TreeMap<>();

        private Group(List<String> members) {
            this.members = members;
        }
    }

    private final Map<GroupId, Group> groups = new LinkedHashMap<>();
    private final Set<String> nodes = new TreeSet<>();
    private final Set<String> down = new TreeSet<>();
    private final Set<String> full = new TreeSet<>();
    private final Set<String> withdrawn = new TreeSet<>();
    private final Set<String> mounted = new TreeSet<>();
    private final Map<Long, Lease> exclusiveMounts = new TreeMap<>();
    private long next = 4096;
    private int described;

    public synchronized GroupId group(String... members) {
        GroupId id = GroupId.random();
        return group(id, members);
    }

    public synchronized GroupId group(GroupId id, String... members) {
        nodes.addAll(List.of(members));
        groups.put(id, new Group(List.of(members)));
        return id;
    }

    /** Adds or replaces a session, which all volumes then have. */
    public synchronized void putExclusiveMount(Lease lease) {
        exclusiveMounts.put(lease.getId(), lease);
    }

    @Override
    public synchronized List<Lease> exclusiveMounts(VolumeRef volume) {
        return List.copyOf(exclusiveMounts.values());
    }

    @Override
    public synchronized void endMount(VolumeRef volume, long lease) {
        exclusiveMounts.remove(lease);
    }

    public synchronized void dropGroup(GroupId id) {
        groups.remove(id);
    }

    public synchronized void down(String... names) {
        down.addAll(List.of(names));
    }

    public synchronized void up(String... names) {
        List.of(names).forEach(down::remove);
    }

    public synchronized void full(String... names) {
        full.addAll(List.of(names));
    }

    /** Fills disks so far that the nodes stop their replicas. */
    public synchronized void brimful(String... names) {
        full(names);
        withdrawn.addAll(List.of(names));
    }

    public synchronized void free(String... names) {
        List.of(names).forEach(full::remove);
        List.of(names).forEach(withdrawn::remove);
    }

    /** Sets the usage of a volume. */
    public synchronized void fill(GroupId group, String volume, long entries, long bytes) {
        Volume present = named(group, volume).orElseThrow();
        groups.get(group)
                .volumes
                .put(
                        present.getId(),
                        present.toBuilder()
                                .setUsage(VolumeUsage.newBuilder()
                                        .setEntries(entries)
                                        .setLogicalBytes(bytes)
                                        .setStoredBytes(bytes))
                                .build());
    }

    /** Makes a volume a clone that is still copying its records, or one that has them all and shares 1 KiB with its source. */
    public synchronized void copying(GroupId group, String volume, boolean isCopying) {
        Volume.Builder changed = named(group, volume).orElseThrow().toBuilder().clearCopying();
        if (isCopying) {
            changed.getCopyingBuilder().setVersion(1);
        } else {
            changed.addLoansBuilder().setStoredBytes(1024);
        }
        groups.get(group).volumes.put(changed.getId(), changed.build());
    }

    /** Puts versions of a volume under legal hold, or none. */
    public synchronized void hold(GroupId group, String volume, long versions) {
        Volume present = named(group, volume).orElseThrow();
        groups.get(group)
                .volumes
                .put(
                        present.getId(),
                        present.toBuilder().setLegalHolds(versions).build());
    }

    public synchronized Optional<Volume> named(GroupId group, String name) {
        return groups.get(group).volumes.values().stream()
                .filter(volume -> volume.getSpec().getName().equals(name))
                .findFirst();
    }

    public synchronized Set<String> pins(GroupId group) {
        return new TreeSet<>(groups.get(group).pins.keySet());
    }

    /** Makes a volume keep noncurrent versions. */
    public synchronized void keepVersions(GroupId id, String name, long versions) {
        Volume.Builder volume = named(id, name).orElseThrow().toBuilder();
        volume.getUsageBuilder().setKeptVersions(versions);
        groups.get(id).volumes.put(volume.getId(), volume.build());
    }

    public synchronized void setMountedExclusively(String name, boolean isMounted) {
        if (isMounted) {
            mounted.add(name);
        } else {
            mounted.remove(name);
        }
    }

    public synchronized int described() {
        return described;
    }

    private Optional<String> leader(Group group) {
        List<String> up = group.members.stream()
                .filter(name -> !down.contains(name) && !withdrawn.contains(name))
                .toList();
        return up.size() > group.members.size() / 2 ? Optional.of(up.get(0)) : Optional.empty();
    }

    private Group require(GroupId id) {
        Group group = groups.get(id);
        if (group == null || leader(group).isEmpty()) {
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "group " + id + " is not available");
        }
        return group;
    }

    private static Volume require(Group group, long volume) {
        Volume present = group.volumes.get(volume);
        if (present == null) {
            throw new MoorageException(ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND, "there is no volume " + volume);
        }
        return present;
    }

    @Override
    public synchronized List<NodeReport> describe() {
        described++;
        List<NodeReport> views = new ArrayList<>();
        for (String node : nodes) {
            if (down.contains(node)) {
                views.add(new NodeReport(node + ":9200", Optional.empty(), List.of(), "connection refused"));
                continue;
            }
            List<ReplicaInfo> replicas = new ArrayList<>();
            groups.forEach((id, group) -> {
                if (group.members.contains(node)) {
                    replicas.add(replica(id, group, node));
                }
            });
            NodeInfo info = NodeInfo.newBuilder()
                    .setId(node + ".1")
                    .setName(node)
                    .setCapacityBytes(100)
                    .setFreeBytes(50)
                    .setState(full.contains(node) ? NodeState.NODE_STATE_FULL : NodeState.NODE_STATE_READY)
                    .build();
            views.add(new NodeReport(node + ":9200", Optional.of(info), replicas, ""));
        }
        return views;
    }

    private ReplicaInfo replica(GroupId id, Group group, String node) {
        if (withdrawn.contains(node)) {
            // A stopped replica reports its state only.
            return ReplicaInfo.newBuilder()
                    .setGroupId(id.toBytes())
                    .setState(ReplicaState.REPLICA_STATE_FAILED)
                    .build();
        }
        boolean leads = leader(group).filter(node::equals).isPresent();
        return ReplicaInfo.newBuilder()
                .setGroupId(id.toBytes())
                .setRole(leads ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                .setTerm(1)
                .setStoreFormat(StoreFormat.NEWEST)
                .setLeaderNodeId(leader(group).map(name -> name + ".1").orElse(""))
                .setState(ReplicaState.REPLICA_STATE_READY)
                .addAllMembers(group.members.stream()
                        .map(name -> Member.newBuilder().setNodeId(name + ".1").build())
                        .toList())
                .build();
    }

    @Override
    public synchronized List<Volume> volumes(GroupId id, Consistency consistency) {
        Group group = groups.get(id);
        if (consistency != Consistency.CONSISTENCY_EVENTUAL) {
            require(id);
        } else if (group == null
                || group.members.stream().allMatch(name -> down.contains(name) || withdrawn.contains(name))) {
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica of " + id + " answers");
        }
        return List.copyOf(group.volumes.values());
    }

    @Override
    public synchronized ListVolumesResponse volumesWithSnapshots(GroupId id) {
        Group group = require(id);
        return ListVolumesResponse.newBuilder()
                .addAllVolumes(group.volumes.values())
                .addAllSnapshots(group.pins.values())
                .build();
    }

    @Override
    public synchronized Volume create(GroupId id, VolumeSpec spec) {
        Group group = require(id);
        return named(id, spec.getName()).orElseGet(() -> {
            long version = next++;
            Volume volume = Volume.newBuilder()
                    .setId(version)
                    .setVersion(version)
                    .setSpec(spec)
                    .build();
            group.volumes.put(version, volume);
            return volume;
        });
    }

    @Override
    public Volume startClone(VolumeRef source, CloneSource state, VolumeSpec spec) {
        throw new UnsupportedOperationException("test clones on real storage nodes");
    }

    @Override
    public Volume continueClone(GroupId group, long volume) {
        throw new UnsupportedOperationException("test clones on real storage nodes");
    }

    @Override
    public synchronized Volume update(GroupId id, long volume, VolumeSpec spec, long expectedVersion) {
        Group group = require(id);
        Volume present = require(group, volume);
        if (present.getVersion() != expectedVersion) {
            throw new MoorageException(ErrorCode.ERROR_CODE_PRECONDITION_FAILED, "changed meanwhile");
        }
        if (mounted.contains(spec.getName())
                && spec.getVersioning() != present.getSpec().getVersioning()) {
            throw new MoorageException(ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY, "mounted exclusively by pod db-0");
        }
        Volume updated = present.toBuilder().setSpec(spec).setVersion(next++).build();
        group.volumes.put(volume, updated);
        return updated;
    }

    @Override
    public synchronized void delete(GroupId id, long volume, boolean force) {
        Group group = require(id);
        Volume present = require(group, volume);
        if (!force && present.getUsage().getEntries() > 0) {
            throw new MoorageException(ErrorCode.ERROR_CODE_NOT_EMPTY, "it holds entries");
        }
        group.volumes.remove(volume);
        group.pins.values().removeIf(pin -> pin.getVolumeId() == volume);
    }

    /** These volumes have no directories. */
    @Override
    public synchronized boolean moveTree(GroupId id, long volume, MoveTree move) {
        require(require(id), volume);
        return false;
    }

    @Override
    public synchronized Pin pin(GroupId id, long volume, String name) {
        Group group = require(id);
        Volume present = require(group, volume);
        return group.pins.computeIfAbsent(
                name,
                absent -> Pin.newBuilder()
                        .setName(name)
                        .setVolumeId(volume)
                        .setVersion(next++)
                        .setCreatedAtMs(System.currentTimeMillis())
                        .setEntries(present.getUsage().getEntries())
                        .setLogicalBytes(present.getUsage().getLogicalBytes())
                        .build());
    }

    /** Only notes the delay, in {@link #releases}. */
    @Override
    public synchronized void releaseAfter(GroupId id, long volume, String name, Duration delay) {
        require(id)
                .pins
                .computeIfPresent(
                        name,
                        (same, pin) ->
                                pin.toBuilder().setExpiresAtMs(delay.toMillis()).build());
    }

    /** After how long each pin is released; zero: never. */
    public synchronized Collection<Duration> releases(GroupId id) {
        return groups.get(id).pins.values().stream()
                .map(pin -> Duration.ofMillis(pin.getExpiresAtMs()))
                .toList();
    }

    @Override
    public synchronized void release(GroupId id, long volume, String name) {
        require(id).pins.remove(name);
    }
}
