package io.moorage.operator.importing;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.admin.control.NotificationHandover;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.Import;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.GroupIds;
import io.moorage.operator.common.ImportFences;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.importing.ImportPlan.PlannedBucket;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Creates the Volumes of an import, and opens them at its end. Each method does the next step, and returns what it then waits for.
 *
 * <p>The annotation {@link VolumeMarks#IMPORT} becomes the volume's fencing token on the storage nodes. One update removes it and sets the
 * final spec, so no client writes before the rules apply, and the import never writes afterwards.
 */
@NullMarked
record VolumeImporter(KubernetesClient kubernetes, MoorageClient client, StorageCluster cluster, Import task) {
    /** Makes the Volume of a bucket ready for the copy. */
    Optional<String> prepare(PlannedBucket bucket) {
        Volume present = bucket.resource();
        String origin = ImportPlan.origin(task, bucket.name());
        if (present == null) {
            Volume volume = new Volume();
            volume.setMetadata(new ObjectMetaBuilder()
                    .withName(bucket.volume())
                    .withNamespace(task.getMetadata().getNamespace())
                    .addToAnnotations(VolumeMarks.IMPORT, task.getMetadata().getName())
                    .addToAnnotations(VolumeMarks.IMPORTED_FROM, origin)
                    .build());
            volume.setSpec(bucket.settings().whileCopying());
            kubernetes.resource(volume).create();
            return Optional.of("volume " + bucket.volume() + " is being created");
        }
        if (!CustomResources.annotations(present).containsKey(VolumeMarks.IMPORTED_FROM)) {
            Optional<String> obstacle =
                    awaitFence(present, ImportFences.of(present)).or(() -> findContent(present));
            if (obstacle.isPresent()) {
                return obstacle;
            }
        }
        // The quotas of a Volume that its user has made stay.
        VolumeSpec wanted = VolumeSpecBuilder.builder(bucket.settings().whileCopying())
                .size(present.getSpec().size())
                .maxEntries(present.getSpec().maxEntries())
                .build();
        if (!wanted.equals(present.getSpec())
                || !CustomResources.annotations(present).containsKey(VolumeMarks.IMPORTED_FROM)) {
            Map<String, String> annotations = new HashMap<>(CustomResources.annotations(present));
            annotations.put(VolumeMarks.IMPORTED_FROM, origin);
            return update(present, wanted, annotations);
        }
        return awaitFence(present, ImportFences.of(present));
    }

    /** Before store format 20, clients could write to a volume although its user had annotated it. */
    private Optional<String> findContent(Volume volume) {
        VolumeUsage usage = client.store(locate(volume)).replication().read().getUsage();
        return Optional.of("volume " + volume.getMetadata().getName() + " is not empty; remove its annotation "
                        + VolumeMarks.IMPORT)
                .filter(any -> usage.getEntries() + usage.getKeptVersions() > 0);
    }

    /** Gives a Volume its final settings, and lets clients write. */
    Optional<String> open(Volume present, VolumeSpec finished, Map<String, String> marks) {
        if (ImportFences.of(present) == 0) {
            return awaitFence(present, 0);
        }
        Map<String, String> annotations = new HashMap<>(CustomResources.annotations(present));
        annotations.remove(VolumeMarks.IMPORT);
        if (!marks.isEmpty()) {
            annotations.putAll(
                    NotificationHandover.withStart(marks, present.getMetadata().getUid(), client, locate(present)));
        }
        return update(present, finished, annotations);
    }

    /** Fails if the Volume has changed since it was read. */
    private Optional<String> update(Volume present, VolumeSpec spec, Map<String, String> annotations) {
        Volume next = kubernetes.getKubernetesSerialization().clone(present);
        next.setSpec(spec);
        next.getMetadata().setAnnotations(annotations);
        kubernetes.resource(next).update();
        return Optional.of("volume " + present.getMetadata().getName() + " is getting its settings");
    }

    private Optional<String> awaitFence(Volume volume, long fence) {
        String name = "volume " + volume.getMetadata().getName();
        if (volume.getStatus() == null
                || volume.getStatus().volumeId() == null
                || !Objects.equals(
                        volume.getStatus().observedGeneration(),
                        volume.getMetadata().getGeneration())
                || !StatusConditions.isTrue(volume.getStatus().conditions(), Moorage.READY)) {
            return Optional.of(name + " is not ready" + explain(volume, Moorage.READY, "False"));
        }
        return client.store(locate(volume)).replication().read().getSpec().getImportFence() == fence
                ? Optional.empty()
                : Optional.of(name + " is getting its settings" + explain(volume, Moorage.DEGRADED, "True"));
    }

    private static String explain(Volume volume, String type, String status) {
        return StatusConditions.find(
                        volume.getStatus() == null
                                ? List.of()
                                : volume.getStatus().conditions(),
                        type)
                .filter(condition -> status.equals(condition.getStatus()))
                .map(condition -> ": " + condition.getMessage())
                .orElse("");
    }

    /** Needs a Volume that has been ready. */
    VolumeRef locate(Volume volume) {
        return new VolumeRef(
                volume.getMetadata().getName(),
                GroupIds.recovered(cluster)
                        .current(GroupId.parse(volume.getStatus().group())),
                volume.getStatus().volumeId(),
                Consistency.CONSISTENCY_QUORUM);
    }
}
