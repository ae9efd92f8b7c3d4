package io.moorage.operator.volume;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.moorage.admin.findings.VolumeLimits;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.common.StoredLabels;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Lists the volumes on the storage nodes, including those whose Volume was deleted. Thread-safe. */
@NullMarked
public final class StoredVolumes {
    /** The rounds of Volumes refresh the catalog as often. */
    private static final Duration RECENT = Duration.ofSeconds(30);

    /**
     * A volume on the storage nodes.
     *
     * @param claimedBy see {@link VolumeMarks#CLAIMED_BY}; "" for other volumes
     * @param heldBytes its data with the noncurrent versions, or its quota if that is more: uploads that have begun can still fill it
     * @param expires whether the data is deleted some time after its Volume
     */
    public record StoredVolume(String name, String claimedBy, long heldBytes, boolean expires) {}

    private final VolumeCatalogs catalogs;

    public StoredVolumes(VolumeCatalogs catalogs) {
        this.catalogs = catalogs;
    }

    /** Returns a list that is up to a minute old, and may lack groups; empty if there is none yet. */
    public Optional<List<StoredVolume>> recent(StorageCluster cluster) {
        return cluster.getStatus() == null
                ? Optional.empty()
                : catalogs.recent(cluster, RECENT).map(StoredVolumes::list);
    }

    /** Asks the storage nodes now. Returns empty if another query takes long, or a group that may hold one of these names does not answer. */
    public Optional<List<StoredVolume>> current(StorageCluster cluster, List<String> names) {
        return catalogs.current(cluster)
                .filter(catalog -> names.stream()
                        .allMatch(name -> VolumeLocator.isConclusive(
                                named(name), cluster, catalog, catalogs.operations(cluster))))
                .map(StoredVolumes::list);
    }

    private static Volume named(String name) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName(name).build());
        volume.setSpec(VolumeSpecBuilder.builder().build());
        return volume;
    }

    private static List<StoredVolume> list(VolumeCatalog catalog) {
        return catalog.groups().stream()
                .flatMap(group -> group.volumes().stream())
                .filter(volume -> !volume.hasTombstone())
                .map(volume -> new StoredVolume(
                        volume.getSpec().getName(),
                        StoredLabels.get(volume.getSpec(), VolumeMarks.CLAIMED_BY)
                                .orElse(""),
                        Math.max(
                                new VolumeLimits(volume).usedBytes(),
                                volume.getSpec().getQuotaBytes()),
                        StoredLabels.hasDeletePolicy(volume.getSpec())))
                .toList();
    }
}
