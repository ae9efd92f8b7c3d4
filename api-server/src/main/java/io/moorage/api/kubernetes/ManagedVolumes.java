package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.api.model.Condition;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.DeletedVolume;
import io.moorage.crds.ValidationRules;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeStatus;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.text.DurationText;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.NotedVolume;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** Builds the {@link ManagedVolume}s that the REST API shows from Volume resources and the reports of storage nodes. */
final class ManagedVolumes {
    private ManagedVolumes() {}

    /** The volume as the REST API shows it: the spec from the resource, usage and health from its home group. */
    static ManagedVolume of(Volume resource, LiveCluster live, Optional<StorageCluster> cluster) {
        Optional<VolumeRef> home = VolumeResources.home(resource);
        int replicas = resource.getSpec().replicas();
        if (VolumeResources.isBeingDeleted(resource)) {
            return new ManagedVolume(
                    merged(resource, home, live),
                    home.map(VolumeRef::group).orElse(null),
                    replicas,
                    ManagedVolume.Phase.DELETING,
                    reason(resource, "it is being deleted"),
                    List.of());
        }
        if (resource.unreadable().isPresent()) {
            return new ManagedVolume(
                    merged(resource, home, live),
                    home.map(VolumeRef::group).orElse(null),
                    replicas,
                    ManagedVolume.Phase.UNAVAILABLE,
                    resource.unreadable().get().message(),
                    List.of());
        }
        if (home.isEmpty()) {
            return new ManagedVolume(
                    merged(resource, home, live),
                    null,
                    replicas,
                    ManagedVolume.Phase.PENDING,
                    reason(resource, "the operator has not created it yet"),
                    List.of());
        }
        ManagedVolume status =
                ManagedVolume.of(merged(resource, home, live), home.get().group(), replicas, live.snapshot());
        // Only the operator knows whether a key is lost.
        Optional<String> lostKey = lostKey(resource.getMetadata().getName(), cluster);
        Optional<String> refused =
                lostKey.or(() -> VolumeProgress.refusal(resource).map(Condition::getMessage));
        Optional<String> unapplied = lostKey.or(() -> VolumeProgress.pending(resource))
                .or(() -> refused)
                .or(() -> importFence(resource, home.get(), live));
        if (status.phase() == ManagedVolume.Phase.READY && unapplied.isPresent()) {
            // It works, but not with all settings of its spec.
            return new ManagedVolume(
                            status.volume(),
                            status.group(),
                            replicas,
                            refused.isPresent() ? ManagedVolume.Phase.DEGRADED : ManagedVolume.Phase.READY,
                            unapplied.get(),
                            status.members())
                    .withUnreadableFiles(lostKey.isPresent());
        }
        return status;
    }

    /** Says that an import keeps other writers out; empty if none does. An earlier store format does not enforce that. */
    private static Optional<String> importFence(Volume resource, VolumeRef home, LiveCluster live) {
        return Optional.ofNullable(resource.getMetadata().getAnnotations())
                .map(annotations -> annotations.get(VolumeMarks.IMPORT))
                .filter(name -> live.snapshot().group(home.group()).stream()
                        .allMatch(group -> group.description().getStoreFormat() >= StoreFormat.IMPORTS))
                .map(name -> "only the import " + name + " writes to it, until you finish that import");
    }

    /** Says that objects of a volume cannot be decrypted; empty unless the operator has found such objects. */
    static Optional<String> lostKey(String volume, Optional<StorageCluster> cluster) {
        return cluster.map(StorageCluster::getStatus)
                .filter(status -> status.volumesWithLostKeys().contains(volume))
                .map(status -> ClusterSnapshot.describeLostKey(volume));
    }

    /** A volume that does not exist any more, and whose data the storage nodes have. */
    static ManagedVolume of(DeletedVolume deleted) {
        var volume = io.moorage.protocol.v1.Volume.newBuilder()
                .setSpec(io.moorage.protocol.v1.VolumeSpec.newBuilder().setName(deleted.name()))
                .setUsage(VolumeUsage.newBuilder()
                        .setEntries(deleted.entries() == null ? 0 : deleted.entries())
                        .setLogicalBytes(deleted.logicalBytes() == null ? 0 : deleted.logicalBytes()));
        String fate = deleted.message() != null
                ? "its data cannot be deleted: " + deleted.message()
                : deleted.expirationTime() != null
                        ? "its data will be deleted at " + deleted.expirationTime()
                        : "its data stays, because its deletionPolicy was Retain";
        return new ManagedVolume(
                volume.build(),
                GroupId.parse(deleted.group()),
                0,
                ManagedVolume.Phase.DELETED,
                fate + "; a new volume of this name has it again",
                List.of());
    }

    /** A deleted volume that has no room in the cluster's status, which lists those first whose data is deleted next. */
    static ManagedVolume ofUnreported(io.moorage.protocol.v1.Volume stored, GroupId group) {
        return new ManagedVolume(
                io.moorage.protocol.v1.Volume.newBuilder()
                        .setSpec(io.moorage.protocol.v1.VolumeSpec.newBuilder()
                                .setName(stored.getSpec().getName()))
                        .setUsage(stored.getUsage())
                        .build(),
                group,
                0,
                ManagedVolume.Phase.DELETED,
                "its data is still stored; if and when it is deleted is known only for the first "
                        + StorageClusterStatus.MAX_DELETED_VOLUMES + " deleted volumes",
                List.of());
    }

    /** An encrypted volume that does not exist any more, and that the operator has not reported yet. */
    static ManagedVolume of(NotedVolume noted, GroupId group) {
        return new ManagedVolume(
                io.moorage.protocol.v1.Volume.newBuilder()
                        .setSpec(io.moorage.protocol.v1.VolumeSpec.newBuilder().setName(noted.getName()))
                        .build(),
                group,
                0,
                ManagedVolume.Phase.DELETED,
                "its data is still stored; a new volume of this name has it again",
                List.of());
    }

    private static io.moorage.protocol.v1.Volume merged(Volume resource, Optional<VolumeRef> home, LiveCluster live) {
        var spec = io.moorage.protocol.v1.VolumeSpec.newBuilder()
                .setName(resource.getMetadata().getName())
                .setQuotaBytes(VolumeResources.quotaBytes(resource.getSpec()))
                .setQuotaEntries(VolumeResources.quotaEntries(resource.getSpec()))
                .setConsistency(VolumeResources.consistency(resource.getSpec().consistency()))
                .setChanges(VolumeResources.retention(resource.getSpec().changes()))
                .setVersioning(
                        switch (resource.getSpec().versioning()) {
                            case DISABLED -> VersioningState.VERSIONING_STATE_UNVERSIONED;
                            case ENABLED -> VersioningState.VERSIONING_STATE_ENABLED;
                            case SUSPENDED -> VersioningState.VERSIONING_STATE_SUSPENDED;
                        });
        new TreeMap<>(VolumeResources.labels(resource))
                .forEach((name, value) ->
                        spec.addLabels(MetadataItem.newBuilder().setName(name).setValue(value)));
        io.moorage.protocol.v1.Volume known = home.map(
                        ref -> live.volumes(ref.group()).get(ref.id()))
                // The cache may be older than the last step of a clone.
                .filter(cached -> !cached.hasCloning())
                .orElseGet(() -> fromStatus(resource));
        spec.getFormBuilder()
                .setCodec(Codec.valueOf(
                        "CODEC_" + resource.getSpec().compression().name()))
                .setDeduplicate(resource.getSpec().deduplication());
        spec.setMountable(Boolean.TRUE.equals(resource.getSpec().mountable()));
        spec.setErasureCode(Optional.ofNullable(resource.getStatus())
                .map(VolumeStatus::erasureCoding)
                .map(VolumeStatus.ErasureCodingStatus::code)
                .orElse(""));
        // A client may send the shown window back, so it must not read 0 while the group does not answer.
        String window = resource.getSpec().historyWindow();
        spec.setHistoryWindowMs(
                window == null || !window.matches(ValidationRules.DURATION)
                        ? known.getSpec().getHistoryWindowMs()
                        : DurationText.parseSaturating(window).toMillis());
        return known.toBuilder().setSpec(spec).build();
    }

    /** Usage as the operator last wrote it to the status. */
    private static io.moorage.protocol.v1.Volume fromStatus(Volume resource) {
        io.moorage.protocol.v1.Volume.Builder volume =
                io.moorage.protocol.v1.Volume.newBuilder().setCreatedAtMs(VolumeResources.createdAt(resource));
        var status = resource.getStatus();
        if (status != null) {
            volume.setId(status.volumeId() == null ? 0 : status.volumeId())
                    .setUsage(VolumeUsage.newBuilder()
                            .setEntries(status.entries() == null ? 0 : status.entries())
                            .setLogicalBytes(status.logicalBytes() == null ? 0 : status.logicalBytes())
                            .setStoredBytes(status.usedBytes() == null ? 0 : status.usedBytes()));
        }
        return volume.build();
    }

    private static String reason(Volume resource, String otherwise) {
        return VolumeResources.ready(resource)
                .filter(ready -> !"True".equals(ready.getStatus()))
                .map(ready -> ready.getReason() + ": " + ready.getMessage())
                .orElse(otherwise);
    }
}
