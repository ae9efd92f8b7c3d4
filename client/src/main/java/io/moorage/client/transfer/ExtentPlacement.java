package io.moorage.client.transfer;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Volume;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the groups that store the extents of new content, so that a volume grows with the cluster. Every group with as many
 * members as the volume wants replicas qualifies, unless a disk of it is full, or it belongs to one volume alone. Of two random
 * ones, the one with more free space gets the content ("the power of two choices", Mitzenmacher 2001): disks fill evenly, and no
 * group gets all the load. Groups on the same nodes as the home group are no choice, because they would only add work. Without any
 * choice, the home group stores the extents. Thread-safe.
 */
final class ExtentPlacement {
    private static final int MAX_KNOWN = 10_000;
    /** How long the number of replicas, the form and the default encryption that a volume wants may be out of date. */
    private static final long KNOWN_FOR_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * Where extents go.
     *
     * @param group as a volume: the home group with the volume's id, or a data group with its owner id
     * @param owner describes the volume to a data group; empty for the home group
     * @param maxExtentBytes how long an extent may be there
     */
    record Place(VolumeRef group, Optional<ExtentOwner> owner, int maxExtentBytes) {
        /** A group that holds extents of a volume as a data group. */
        static Place held(GroupId group, VolumeRef volume, Volume state) {
            return new Place(
                    new VolumeRef(volume.name(), group, state.getOwnerId(), volume.consistency()),
                    Optional.of(ExtentCalls.ownerOf(volume.group(), state)),
                    StoreLimits.MAX_EXTENT_BYTES);
        }
    }

    /** A volume as its home group described it. */
    private record Known(Volume state, long sinceNanos) {}

    private final GroupDirectory directory;
    private final GroupCalls calls;
    private final Map<VolumeRef, Known> known = new ConcurrentHashMap<>();

    ExtentPlacement(GroupDirectory directory, GroupCalls calls) {
        this.directory = directory;
        this.calls = calls;
    }

    /** Chooses a group for the next extents of a volume. */
    Place choose(VolumeRef named, CallOptions options) {
        Volume state = describe(named, options);
        VolumeRef volume = directory.redirects().current(named);
        directory.checkUnlockable(volume.group());
        ClusterSnapshot cluster = directory.recentSnapshot();
        Optional<GroupSnapshot> home = cluster.group(volume.group());
        // A command that names extents without their group cannot follow a volume that migrates.
        Place atHome = state.hasMigration() || !volume.equals(named)
                ? Place.held(volume.group(), volume, state)
                : new Place(volume, Optional.empty(), StoreLimits.MAX_EXTENT_BYTES);
        List<GroupSnapshot> candidates =
                home.filter(group -> group.leader().isPresent()).isEmpty() || state.getOwnerId() == 0
                        ? List.of()
                        : cluster.ledGroups().stream()
                                .filter(group ->
                                        takes(group, home.get(), home.get().replicasOf(state)))
                                .toList();
        if (candidates.isEmpty()) {
            // The home group then says which disk is full.
            return atHome;
        }
        ThreadLocalRandom random = ThreadLocalRandom.current();
        GroupSnapshot one = candidates.get(random.nextInt(candidates.size()));
        GroupSnapshot other = candidates.get(random.nextInt(candidates.size()));
        GroupId chosen = (one.freePercent() >= other.freePercent() ? one : other).id();
        return chosen.equals(volume.group()) ? atHome : Place.held(chosen, volume, state);
    }

    /** Whether a group can store extents for a volume that wants so many replicas. */
    private static boolean takes(GroupSnapshot group, GroupSnapshot home, int replicas) {
        return group.canStoreFor(home, replicas)
                && !group.hasFullMember()
                && (group.id().equals(home.id())
                        || !new HashSet<>(group.memberIds()).equals(new HashSet<>(home.memberIds()))
                                && group.areAll(ReplicaHealth.VOTING));
    }

    /** Whether a group can take extents of the volume now, after the one that was asked had a full disk. */
    boolean hasRoom(VolumeRef volume, CallOptions options) {
        directory.refresh();
        ClusterSnapshot cluster = directory.recentSnapshot();
        if (cluster.nodes().size() == 1) {
            // Its last report may be older than its refusal.
            return false;
        }
        Optional<GroupSnapshot> home = cluster.group(volume.group());
        if (home.isEmpty() || !home.get().hasFullMajority()) {
            return home.isPresent();
        }
        int replicas = home.get().replicasOf(describe(volume, options));
        return cluster.ledGroups().stream().anyMatch(group -> takes(group, home.get(), replicas));
    }

    void forget(String name) {
        known.keySet().removeIf(volume -> volume.name().equals(name));
    }

    /** Returns a recent state of a volume. */
    Volume describe(VolumeRef volume, CallOptions options) {
        Known earlier = known.get(volume);
        if (earlier != null && System.nanoTime() - earlier.sinceNanos() < KNOWN_FOR_NANOS) {
            return earlier.state();
        }
        List<Volume> volumes = calls.listVolumes(
                        volume.group(),
                        ListVolumesRequest.newBuilder().setId(volume.id()),
                        options.withConsistency(Consistency.CONSISTENCY_QUORUM))
                .getVolumesList();
        if (volumes.isEmpty()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND, "there is no volume '" + volume.name() + "'");
        }
        if (known.size() >= MAX_KNOWN) {
            known.clear();
        }
        known.put(volume, new Known(volumes.get(0), System.nanoTime()));
        return volumes.get(0);
    }
}
