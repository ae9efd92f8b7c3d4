package io.moorage.client.placement;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cold.ColdObjects;
import io.moorage.client.cold.ColdTier;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.transfer.TierMover;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListExtentsResponse;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Compares the extents of one volume with the names of its objects in one cold store, as {@link ExtentAudit} does with data groups.
 *
 * <ul>
 *   <li><b>lost</b>: the home group refers to objects that are not there
 *   <li><b>orphan</b>: objects that the home group does not refer to, and that are too old for any command to do so
 *   <li><b>moved</b>: the home group was recovered from a state before an extent changed its tier, and the former copy is gone. The audit
 *       tells it where the extent is; without mending it counts as lost
 * </ul>
 *
 * <p>Both sides are read in shards of at most about 50,000 extents. Not thread-safe; runs once.
 */
public final class ColdAudit {
    private static final int PAGE = 5000;
    private static final int SHARD_EXTENTS = 50_000;
    private static final int MAX_ORPHANS = 10_000;
    private static final int MAX_LOST = 100;

    private final ExtentCalls extents;
    private final GroupCalls calls;
    private final ClusterSnapshot cluster;
    private final GroupId home;
    private final Volume volume;
    private final boolean mends;
    private final List<Extent> lost = new ArrayList<>();
    private final List<Extent> orphans = new ArrayList<>();
    private long listedAtMs;

    /**
     * Places in the cold store.
     *
     * @param lost the first 100
     * @param orphans the first 10,000. They may have been released a moment ago, so that readers still need them
     */
    public record Differences(List<Extent> lost, List<Extent> orphans) {}

    public ColdAudit(
            ExtentCalls extents,
            GroupCalls calls,
            ClusterSnapshot cluster,
            GroupId home,
            Volume volume,
            boolean mends) {
        this.extents = extents;
        this.calls = calls;
        this.cluster = cluster;
        this.home = home;
        this.volume = volume;
        this.mends = mends;
    }

    public static String describeLoss(Extent place) {
        return "the cold store lacks objects below " + ColdObjects.directory(place)
                + "; restore them there, or the file from a backup";
    }

    /** @throws IOException if the cold store fails */
    public Differences run(ColdTier tier, ByteString store) throws IOException {
        ColdObjects objects = tier.objects(store);
        Extent owner = Extent.newBuilder()
                .setGroupId(store)
                .setOwnerId(volume.getOwnerId())
                .build();
        int depth = 0;
        while (depth < ColdObjects.MAX_DEPTH && volume.getUsage().getExtents() >> (4 * depth) > SHARD_EXTENTS) {
            depth++;
        }
        for (int shard = 0; shard < 1 << (4 * depth); shard++) {
            // Records before objects: an extent that is offloaded in between then has young objects, and is neither
            // lost nor an orphan.
            List<StoredExtent> known = records(depth, shard);
            Map<Extent, Integer> unmatched = objects.list(owner, depth, shard);
            Map<Long, StoredExtent> elsewhere = new HashMap<>();
            for (StoredExtent extent : known) {
                Integer parts = unmatched.remove(extent.getPlace());
                if (parts == null || parts < ColdObjects.parts(extent.getExtent())) {
                    elsewhere.put(extent.getExtent().getIdHigh(), extent);
                    if (extent.getPlace().getGroupId().equals(store) && lost.size() < MAX_LOST && isUnchanged(extent)) {
                        mend(extent, copyInGroups(extent), extent.getPlace());
                    }
                }
            }
            for (Extent place : unmatched.keySet()) {
                examine(objects, place, elsewhere.get(place.getIdHigh()));
            }
        }
        return new Differences(lost, orphans);
    }

    /** @param extent of which the objects may be a copy; null if there is none, or its own objects were found */
    private void examine(ColdObjects objects, Extent place, StoredExtent extent) {
        if (extent == null || hasCopyOnNodes(extent)) {
            if (ColdObjects.createdAtMs(place) < listedAtMs - ExtentAudit.DEFAULT_GRACE.toMillis()
                    && orphans.size() < MAX_ORPHANS) {
                orphans.add(place);
            }
        } else if (!ColdPlaces.isCold(extent.getPlace()) && isUnchanged(extent) && !hasReleases(place.getGroupId())) {
            try {
                objects.verify(extent.getExtent().toBuilder().mergeFrom(place).build());
                mend(extent, Optional.of(place), place);
            } catch (IOException e) {
                mend(extent, Optional.empty(), place);
            }
        }
    }

    private void mend(StoredExtent extent, Optional<Extent> copy, Extent coldPlace) {
        if (mends && copy.isPresent()) {
            calls.submit(home, TierMover.swap(volume, extent, copy.get(), listedAtMs), CallOptions.DEFAULT);
        } else if (lost.size() < MAX_LOST) {
            lost.add(coldPlace);
        }
    }

    /** Whether copies in a place may be about to be freed. The home group must not refer to one of them again. */
    private boolean hasReleases(ByteString place) {
        return extents.releases(home).stream()
                .anyMatch(release -> release.getGroupId().equals(place));
    }

    private Optional<Extent> copyInGroups(StoredExtent extent) {
        Extent wanted = extent.getExtent();
        return cluster.ledGroups().stream()
                .filter(group -> !hasReleases(group.id().toBytes()))
                .flatMap(group -> withHighHalf(group.id(), volume.getOwnerId(), wanted, 0)
                        .map(held -> held.getExtent().toBuilder()
                                .setGroupId(group.id().toBytes())
                                .setOwnerId(volume.getOwnerId())
                                .build()))
                .filter(copy ->
                        copy.getStoredLength() == wanted.getStoredLength() && copy.getCrc32C() == wanted.getCrc32C())
                .filter(copy -> hasCopyOnNodes(extent.toBuilder().setPlace(copy).build()))
                .findFirst();
    }

    private boolean hasCopyOnNodes(StoredExtent extent) {
        GroupId group =
                extent.hasPlace() ? cluster.current(GroupId.of(extent.getPlace().getGroupId())) : home;
        long owner = extent.hasPlace() ? extent.getPlace().getOwnerId() : volume.getId();
        List<Extent> id = List.of(ExtentCalls.id(extent.hasPlace() ? extent.getPlace() : extent.getExtent()));
        return cluster.group(group).map(GroupSnapshot::members).orElse(List.of()).stream()
                .anyMatch(member ->
                        extents.missing(member, group.toBytes(), owner, id).isEmpty());
    }

    /** Looks again: the extent may have been released or moved while the lists were read. */
    private boolean isUnchanged(StoredExtent extent) {
        return withHighHalf(home, volume.getId(), extent.getExtent(), presentVersion())
                .anyMatch(extent::equals);
    }

    private Stream<StoredExtent> withHighHalf(GroupId group, long owner, Extent id, long minVersion) {
        return extents
                .list(
                        group,
                        owner,
                        Extent.newBuilder().setIdHigh(id.getIdHigh()).build(),
                        10,
                        minVersion)
                .getExtentsList()
                .stream()
                .filter(found -> found.getExtent().getIdHigh() == id.getIdHigh());
    }

    private List<StoredExtent> records(int depth, int shard) {
        List<StoredExtent> records = new ArrayList<>();
        long version = presentVersion();
        Extent after = Extent.newBuilder()
                .setIdHigh((long) shard << (Long.SIZE - 4 * depth))
                .build();
        listedAtMs = Long.MAX_VALUE;
        while (true) {
            ListExtentsResponse page = extents.list(home, volume.getId(), after, PAGE, version);
            listedAtMs = Math.min(listedAtMs, page.getNowMs());
            for (StoredExtent extent : page.getExtentsList()) {
                after = extent.getExtent();
                if (ColdObjects.shard(after, depth) != shard) {
                    return records;
                }
                records.add(extent);
            }
            if (!page.getMore()) {
                return records;
            }
        }
    }

    /** Linearizable: a replica that is behind must not say that an extent is unknown. */
    private long presentVersion() {
        return calls.listVolumes(
                        home,
                        ListVolumesRequest.newBuilder().setId(volume.getId()),
                        CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG))
                .getAppliedVersion();
    }
}
