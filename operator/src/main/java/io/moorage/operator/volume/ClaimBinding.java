package io.moorage.operator.volume;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.CSIPersistentVolumeSource;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.ClaimUsers;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import java.net.HttpURLConnection;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a Volume in step with the PersistentVolumes that name it. Thread-safe.
 *
 * <p>While a claim is bound, or a VolumeSnapshot exists, the Volume has an annotation for which API servers and the chart's admission policy
 * refuse to delete it. A finalizer would keep namespaces from being deleted. A Volume that the CSI driver has created also follows the reclaim policy Retain, and
 * gets back its label and its StorageUser if it was brought back or restored.
 */
@NullMarked
final class ClaimBinding {
    /** The provisioner's names begin so. No other Volume is handed to the driver, which could then delete it. */
    private static final String PROVISIONED = "pvc-";

    private final EventRecorder events;

    ClaimBinding(EventRecorder events) {
        this.events = events;
    }

    /**
     * Returns the Volume with its changes. A failure becomes an event, and the next round tries again.
     *
     * @param user the StorageUser of the same name with the label of a CSI driver
     * @param snapshots of the Volume; those with the label of a CSI driver stand for VolumeSnapshots
     */
    Volume step(
            Volume volume,
            List<PersistentVolume> naming,
            Optional<StorageUser> user,
            Collection<Snapshot> snapshots,
            KubernetesClient kubernetes) {
        // Until the volume exists, it may still inherit the settings of a deleted one.
        Optional<PersistentVolume> provisioned = naming.stream()
                .filter(each -> volume.getStatus() != null && volume.getStatus().volumeId() != null)
                .filter(each -> isProvisionedFor(each, volume))
                .findFirst();
        ObjectNode patch = JSON.createObjectNode();
        annotate(volume, VolumeMarks.BOUND_CLAIM, boundClaim(naming.stream()), patch);
        Optional<String> ownClaim = boundClaim(naming.stream().filter(each -> isProvisionedFor(each, volume)));
        if (ownClaim.isPresent()) {
            annotate(volume, VolumeMarks.CLAIM, ownClaim, patch);
        }
        annotate(
                volume,
                VolumeMarks.BOUND_SNAPSHOT,
                snapshots.stream()
                        .filter(each -> CustomResources.labels(each).containsKey(VolumeMarks.CSI_DRIVER))
                        .map(each -> each.getMetadata().getName())
                        .min(Comparator.naturalOrder()),
                patch);
        provisioned.ifPresent(persistent -> follow(persistent, volume, patch));
        try {
            provisioned.ifPresent(
                    persistent -> keepUser(volume, persistent.getSpec().getCsi().getDriver(), user, kubernetes));
        } catch (KubernetesClientException e) {
            report(volume, e);
        }
        if (patch.isEmpty()) {
            return volume;
        }
        patch.withObject("/metadata").put("uid", volume.getMetadata().getUid());
        try {
            return kubernetes.resource(volume).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
        } catch (KubernetesClientException e) {
            report(volume, e);
            return volume;
        }
    }

    private static Optional<String> boundClaim(Stream<PersistentVolume> persistent) {
        return persistent
                .filter(each -> each.getStatus() != null
                        && "Bound".equals(each.getStatus().getPhase()))
                .map(each -> each.getSpec().getClaimRef())
                .filter(Objects::nonNull)
                .map(reference -> reference.getNamespace() + "/" + reference.getName())
                .findFirst();
    }

    /** An empty value removes the annotation. */
    private static void annotate(Volume volume, String name, Optional<String> value, ObjectNode patch) {
        if (!value.equals(
                Optional.ofNullable(CustomResources.annotations(volume).get(name)))) {
            patch.withObject("/metadata/annotations").put(name, value.orElse(null));
        }
    }

    private void report(Volume volume, KubernetesClientException failure) {
        if (failure.getCode() != HttpURLConnection.HTTP_CONFLICT
                && failure.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
            events.stopped(
                    volume, Reason.CLAIM_NOT_FOLLOWED, "cannot follow its PersistentVolume: " + Reasons.of(failure));
        }
    }

    private static boolean isProvisionedFor(PersistentVolume persistent, Volume volume) {
        CSIPersistentVolumeSource csi = persistent.getSpec().getCsi();
        String name = volume.getMetadata().getName();
        return name.startsWith(PROVISIONED)
                && csi.getVolumeHandle().equals(volume.getMetadata().getNamespace() + "/" + name)
                && name.equals(csi.getNodePublishSecretRef().getName());
    }

    private static void follow(PersistentVolume persistent, Volume volume, ObjectNode patch) {
        boolean isRetained = "Retain".equals(persistent.getSpec().getPersistentVolumeReclaimPolicy());
        if (isRetained && volume.getSpec().deletionPolicy() == DeletionPolicy.DELETE) {
            patch.withObject("/spec").put("deletionPolicy", "Retain");
            patch.withObject("/metadata/annotations")
                    .put(VolumeMarks.RETAINED_FOR, persistent.getMetadata().getName());
        }
        if (CustomResources.labels(volume).containsKey(VolumeMarks.CSI_DRIVER)) {
            return;
        }
        patch.withObject("/metadata/labels")
                .put(VolumeMarks.CSI_DRIVER, persistent.getSpec().getCsi().getDriver());
        // An empty volume leaves no settings to inherit.
        patch.withObject("/spec").put("mountable", true);
        Quantity size = persistent.getSpec().getCapacity().get("storage");
        if (volume.getSpec().size() == null && size != null) {
            patch.withObject("/spec").put("size", size.toString());
            // Only this field could replace a value that someone has set since the Volume was read.
            patch.withObject("/metadata")
                    .put("resourceVersion", volume.getMetadata().getResourceVersion());
        }
    }

    private void keepUser(Volume volume, String driver, Optional<StorageUser> user, KubernetesClient kubernetes) {
        StorageUser desired = ClaimUsers.of(volume, driver);
        if (user.isEmpty()) {
            kubernetes.resource(desired).create();
            events.normal(volume, Reason.CLAIM_USER_CREATED, "created the StorageUser by which pods mount its claim");
        } else if (user.get().getMetadata().getOwnerReferences().isEmpty()) {
            ObjectNode patch = JSON.createObjectNode();
            patch.putObject("metadata")
                    .put("resourceVersion", user.get().getMetadata().getResourceVersion())
                    .set(
                            "ownerReferences",
                            JSON.valueToTree(desired.getMetadata().getOwnerReferences()));
            kubernetes.resource(user.get()).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
        }
    }
}
