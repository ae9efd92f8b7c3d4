package io.moorage.admin.audit;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.Lenders;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Emigrant;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Audits the volumes of a home group against the data groups: frees what these hold for deleted volumes, tells them of migrated ones, and
 * runs a {@link VolumeAudit} for each other one. Thread-safe.
 */
public final class ExtentAudit {
    /** Twice the longest upload. */
    public static final Duration DEFAULT_GRACE = Duration.ofHours(24);

    private final MoorageClient client;
    private final ExtentCalls extents;
    private final GroupCalls calls;
    private final Duration grace;
    private final boolean mends;

    /**
     * What an audit found, as numbers of extents; see {@link VolumeAudit}.
     *
     * @param extents that data groups store for the volumes
     */
    public record Findings(long extents, long lost, long leftOver) {
        public static final Findings NONE = new Findings(0, 0, 0);

        public Findings plus(Findings other) {
            return new Findings(extents + other.extents, lost + other.lost, leftOver + other.leftOver);
        }
    }

    /**
     * @param grace age at which an extent without a reference is left over; shorter than {@link #DEFAULT_GRACE} only if there are no
     *     uploads
     * @param mends false: only counts differences
     */
    public ExtentAudit(MoorageClient client, Duration grace, boolean mends) {
        this.client = client;
        this.extents = client.extents();
        this.calls = client.calls();
        this.grace = grace;
        this.mends = mends;
    }

    /**
     * Audits all volumes of a group.
     *
     * @throws MoorageException if a group does not answer; nothing is assumed about it
     */
    public Findings audit(ClusterSnapshot cluster, GroupId home) {
        return begin(cluster, home).stream().map(Supplier::get).reduce(Findings.NONE, Findings::plus);
    }

    /** Frees what data groups hold for deleted volumes, and returns the rest of {@link #audit}: a step for each volume. */
    public List<Supplier<Findings>> begin(ClusterSnapshot cluster, GroupId home) {
        Map<GroupId, List<ExtentOwner>> owners = new HashMap<>();
        for (GroupSnapshot group : cluster.ledGroups()) {
            owners.put(
                    group.id(),
                    extents.owners(group.id()).stream()
                            .filter(owner -> cluster.current(GroupId.of(owner.getHomeGroupId()))
                                    .equals(home))
                            .toList());
        }
        // Read after the owners: otherwise a volume that was created in between would be taken for a deleted one.
        ListVolumesResponse state = volumes(home);
        List<Supplier<Findings>> steps = new ArrayList<>();
        if (state.hasImporting()) {
            return steps;
        }
        Map<GroupId, Set<Long>> ownersIn = new HashMap<>();
        for (Map.Entry<GroupId, List<ExtentOwner>> group : owners.entrySet()) {
            for (ExtentOwner owner : group.getValue()) {
                boolean exists = state.getVolumesList().stream().anyMatch(v -> v.getOwnerId() == owner.getId());
                Optional<Emigrant> emigrant = state.getEmigrantsList().stream()
                        .filter(left -> left.getOwnerId() == owner.getId())
                        .findFirst();
                if (emigrant.isPresent()) {
                    handOver(group.getKey(), owner, emigrant.get());
                } else if (exists) {
                    ownersIn.computeIfAbsent(group.getKey(), id -> new HashSet<>())
                            .add(owner.getId());
                } else {
                    steps.add(() -> new Findings(owner.getExtents(), 0, owner.getExtents()));
                    release(
                            group.getKey(),
                            ReleaseExtents.newBuilder()
                                    .setOwnerId(owner.getId())
                                    .setAll(true));
                }
            }
        }
        for (Volume volume : state.getVolumesList()) {
            Set<GroupId> groups = new HashSet<>();
            ownersIn.forEach((group, ids) -> {
                if (ids.contains(volume.getOwnerId())) {
                    groups.add(group);
                }
            });
            steps.add(() -> run(prepare(cluster, home, volume, groups)));
        }
        return steps;
    }

    /** Tells a data group the new home of a volume that has migrated, so that the audits of that group cover its extents. */
    private void handOver(GroupId group, ExtentOwner owner, Emigrant emigrant) {
        if (mends) {
            HoldExtents.Builder hold = HoldExtents.newBuilder()
                    .setOwner(owner.toBuilder()
                            .setHomeGroupId(emigrant.getTargetGroupId())
                            .setMigrations(emigrant.getMigrations()));
            calls.submit(group, Command.newBuilder().setHoldExtents(hold).build(), CallOptions.DEFAULT);
        }
    }

    /** Audits one volume, and those from which it borrows extents. */
    public Findings audit(ClusterSnapshot cluster, VolumeRef ref) {
        return new Lenders(volumes(ref.group()).getVolumesList())
                .withLenders(ref.id()).stream()
                        .map(volume -> run(prepare(cluster, ref.group(), volume.getId())))
                        .reduce(Findings.NONE, Findings::plus);
    }

    /** Prepares the audit of one volume; empty if it has nothing in data groups, is gone, or is migrating. */
    Optional<VolumeAudit> prepare(ClusterSnapshot cluster, GroupId home, long volumeId) {
        return volumes(home).getVolumesList().stream()
                .filter(volume -> volume.getId() == volumeId)
                .findFirst()
                .flatMap(volume -> {
                    Set<GroupId> groups = new HashSet<>();
                    for (GroupSnapshot group : cluster.ledGroups()) {
                        if (extents.owners(group.id()).stream()
                                .anyMatch(owner -> owner.getId() == volume.getOwnerId())) {
                            groups.add(group.id());
                        }
                    }
                    return prepare(cluster, home, volume, groups);
                });
    }

    /** @param owning groups that hold extents of the volume */
    private Optional<VolumeAudit> prepare(ClusterSnapshot cluster, GroupId home, Volume volume, Set<GroupId> owning) {
        Set<GroupId> groups = new HashSet<>(owning);
        ColdPlaces.inGroups(volume)
                .forEach(placement -> groups.add(cluster.current(GroupId.of(placement.getGroupId()))));
        if (groups.isEmpty() || volume.getMigration().getSealed()) {
            return Optional.empty();
        }
        List<ByteString> covered = groups.stream().map(GroupId::toBytes).toList();
        return Optional.of(new VolumeAudit(client, cluster, home, volume, covered, grace, mends));
    }

    private static Findings run(Optional<VolumeAudit> audit) {
        try {
            return audit.isEmpty() ? Findings.NONE : audit.get().run().findings();
        } catch (IOException e) {
            // Only cold stores throw this.
            throw new UncheckedIOException(e);
        }
    }

    private ListVolumesResponse volumes(GroupId home) {
        // Linearizable: a replica that is behind must not say that an extent is unknown.
        return calls.listVolumes(
                home,
                ListVolumesRequest.newBuilder(),
                CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG));
    }

    private void release(GroupId group, ReleaseExtents.Builder release) {
        if (mends) {
            calls.submit(group, Command.newBuilder().setReleaseExtents(release).build(), CallOptions.DEFAULT);
        }
    }
}
