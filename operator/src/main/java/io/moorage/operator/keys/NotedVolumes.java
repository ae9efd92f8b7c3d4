package io.moorage.operator.keys;

import com.google.protobuf.ByteString;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.DeletedVolume;
import io.moorage.crds.Volume;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.StoredLabels;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.KeyNotes;
import io.moorage.protocol.v1.NotedVolume;
import io.moorage.protocol.v1.PendingRelease;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Decides what the notes of a group say about its volumes. For a locked group this takes the place of {@code DeletedVolumes}. Pure. */
public final class NotedVolumes {
    private NotedVolumes() {}

    /**
     * For a group that has listed its volumes.
     *
     * @param resources the Volumes that are or will be in the group
     */
    static Collection<NotedVolume> ofRunning(List<io.moorage.protocol.v1.Volume> stored, List<Volume> resources) {
        Map<String, NotedVolume> noted = new TreeMap<>();
        for (Volume resource : resources) {
            String name = resource.getMetadata().getName();
            boolean existsElsewhere =
                    resource.getStatus() != null && resource.getStatus().volumeId() != null;
            noted.put(
                    name,
                    NotedVolume.newBuilder()
                            .setName(name)
                            .setArriving(existsElsewhere && stored.isEmpty())
                            .build());
        }
        for (io.moorage.protocol.v1.Volume volume : stored) {
            if (volume.hasTombstone()) {
                continue;
            }
            io.moorage.protocol.v1.VolumeSpec spec = volume.getSpec();
            noted.put(
                    spec.getName(),
                    NotedVolume.newBuilder()
                            .setName(spec.getName())
                            .setExpires(StoredLabels.hasDeletePolicy(spec))
                            .setDeletedAtMs(StoredLabels.deletedSince(spec)
                                    .orElse(Instant.EPOCH)
                                    .toEpochMilli())
                            .setHistoryWindowMs(spec.getHistoryWindowMs())
                            .setHeldUntilMs(volume.getLegalHolds() > 0 ? Long.MAX_VALUE : volume.getComplianceUntilMs())
                            .build());
        }
        // An empty list would mean that the volumes are unknown.
        return noted.isEmpty()
                ? List.of(NotedVolume.newBuilder().setAbandoned(true).build())
                : noted.values();
    }

    /** Returns the cold stores and owner ids under which a group has objects, also of tombstones and of releases that are pending. */
    static List<Extent> coldOwners(List<io.moorage.protocol.v1.Volume> stored, List<PendingRelease> releases) {
        return Stream.concat(
                        stored.stream()
                                .flatMap(volume -> volume.getPlacementsList().stream()
                                        .map(placement -> owner(placement.getGroupId(), volume.getOwnerId()))),
                        releases.stream()
                                .map(pending -> owner(
                                        pending.getGroupId(),
                                        pending.getRelease().getOwnerId())))
                .filter(ColdPlaces::isCold)
                .distinct()
                .toList();
    }

    private static Extent owner(ByteString place, long ownerId) {
        return Extent.newBuilder().setGroupId(place).setOwnerId(ownerId).build();
    }

    /**
     * For a locked group: follows the deletionPolicy, and abandons a deleted volume when its time is over and the key is gone.
     *
     * @param isDeleted asks the Kubernetes API whether a user has deleted the Volume of a name
     * @param isTarget whether a volume may be migrating to the group, or may have done so
     */
    static List<NotedVolume> ofLocked(
            KeyNotes notes,
            List<Volume> resources,
            StorageCluster cluster,
            Predicate<String> isDeleted,
            boolean isTarget,
            Instant now) {
        List<NotedVolume> next = new ArrayList<>();
        for (NotedVolume volume : notes.getVolumesList()) {
            NotedVolume.Builder noted = volume.toBuilder();
            Optional<Volume> resource = resources.stream()
                    .filter(each -> each.getMetadata().getName().equals(volume.getName()))
                    .findFirst();
            if (resource.isPresent()) {
                noted.clearDeletedAtMs().setExpires(resource.get().getSpec().deletionPolicy() == DeletionPolicy.DELETE);
            } else if (volume.getArriving() && !isTarget) {
                // Its migration was cancelled, and the source still has it.
                noted.setAbandoned(true);
            } else if (!volume.getAbandoned() && isDeleted.test(volume.getName())) {
                noted.setDeletedAtMs(
                        volume.getDeletedAtMs() == 0
                                ? now.truncatedTo(ChronoUnit.SECONDS).toEpochMilli()
                                : volume.getDeletedAtMs());
                noted.setAbandoned(notes.getRevoked()
                        && volume.getHeldUntilMs() <= now.toEpochMilli()
                        && expiration(noted.build(), cluster)
                                .filter(end -> !now.isBefore(end))
                                .isPresent());
            }
            next.add(noted.build());
        }
        return next;
    }

    /** Lists the deleted volumes of a locked group for the cluster's status. */
    public static List<DeletedVolume> deleted(GroupSnapshot group, StorageCluster cluster) {
        return group.keys().keptVolumes().stream()
                .filter(volume -> volume.getDeletedAtMs() != 0)
                .map(volume -> new DeletedVolume(
                        volume.getName(),
                        group.id().toString(),
                        null,
                        null,
                        Instant.ofEpochMilli(volume.getDeletedAtMs()).toString(),
                        expiration(volume, cluster).map(Instant::toString).orElse(null),
                        null))
                .toList();
    }

    private static Optional<Instant> expiration(NotedVolume volume, StorageCluster cluster) {
        long keepMs =
                Math.max(GoDuration.parse(cluster.getSpec().keepDeletedFor()).toMillis(), volume.getHistoryWindowMs());
        return volume.getExpires()
                ? Optional.of(Instant.ofEpochMilli(volume.getDeletedAtMs() + keepMs))
                : Optional.empty();
    }
}
