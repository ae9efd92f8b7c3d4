package io.moorage.operator.common;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.CustomResource;
import io.javaoperatorsdk.operator.processing.event.source.filter.OnUpdateFilter;
import io.moorage.crds.Moorage;
import io.moorage.crds.MoorageResource;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Retention;
import io.moorage.protocol.v1.KeptPeriods;
import java.util.Map;
import java.util.Objects;

/** Helpers for any custom resource: pausing, metadata that may be null, change detection, status patches. */
public final class CustomResources {
    private CustomResources() {}

    /** Whether the operator has to leave the resource as it is: the annotation moorage.io/pause says so, or it is unreadable. */
    public static boolean isPaused(HasMetadata resource) {
        return MoorageResource.isUnreadable(resource)
                || "true".equals(annotations(resource).get(Moorage.PAUSE_ANNOTATION));
    }

    /** Whether the annotation or spec.paused tells the operator to change nothing in the cluster. */
    public static boolean isPaused(StorageCluster cluster) {
        return isPaused((HasMetadata) cluster)
                || Boolean.TRUE.equals(cluster.getSpec().paused());
    }

    /**
     * Whether Helm or Flux has applied the resource. Both wait while Ready is False, so such a resource has no Ready while it is unready on
     * purpose. Other resources keep that condition for the programs that read it.
     */
    public static boolean isDeployedByHelmOrFlux(HasMetadata resource) {
        return annotations(resource).containsKey("meta.helm.sh/release-name")
                || labels(resource).containsKey("kustomize.toolkit.fluxcd.io/name");
    }

    /** Never null. */
    public static Map<String, String> annotations(HasMetadata resource) {
        Map<String, String> annotations = resource.getMetadata().getAnnotations();
        return annotations == null ? Map.of() : annotations;
    }

    /** Never null. */
    public static Map<String, String> labels(HasMetadata resource) {
        Map<String, String> labels = resource.getMetadata().getLabels();
        return labels == null ? Map.of() : labels;
    }

    /**
     * Whether a user changed something that a reconciler acts on: spec, annotations, finalizers, or a deletion. False
     * if only the status or fields of other controllers changed.
     */
    public static boolean isChangedByUser(HasMetadata now, HasMetadata previous) {
        return !Objects.equals(
                        now.getMetadata().getGeneration(),
                        previous.getMetadata().getGeneration())
                || !Objects.equals(
                        now.getMetadata().getUid(), previous.getMetadata().getUid())
                || !annotations(now).equals(annotations(previous))
                || isDeployedByHelmOrFlux(now) != isDeployedByHelmOrFlux(previous)
                || !Objects.equals(
                        now.getMetadata().getFinalizers(),
                        previous.getMetadata().getFinalizers())
                || !Objects.equals(
                        now.getMetadata().getDeletionTimestamp(),
                        previous.getMetadata().getDeletionTimestamp());
    }

    /** Event filter that drops the operator's own status updates. */
    public static final class UserChangeFilter implements OnUpdateFilter<HasMetadata> {
        @Override
        public boolean accept(HasMetadata now, HasMetadata previous) {
            return isChangedByUser(now, previous);
        }
    }

    /**
     * The object to apply when a status is written: identity and status only, so that the operator owns no other field.
     *
     * @param empty a new object of the resource's type, which becomes the patch
     */
    public static <S, R extends CustomResource<?, S>> R statusPatch(R resource, R empty, S status) {
        empty.setMetadata(new ObjectMetaBuilder()
                .withName(resource.getMetadata().getName())
                .withNamespace(resource.getMetadata().getNamespace())
                .build());
        empty.setStatus(status);
        return empty;
    }

    /** Whether a volume is encrypted, or is to be. A clone of an encrypted volume is encrypted although its spec has no such field. */
    public static boolean isEncrypted(Volume volume) {
        return volume.getSpec().encryption() != null
                || volume.getStatus() != null && volume.getStatus().keyGeneration() != null;
    }

    public static boolean allowsUnencryptedCopy(Volume volume) {
        return "true".equals(annotations(volume).get(Moorage.ALLOW_UNENCRYPTED_COPY));
    }

    /** Returns a retention in the form that {@link io.moorage.admin.jobs.RetentionRules} takes. */
    public static KeptPeriods periods(Retention keep) {
        return KeptPeriods.newBuilder()
                .setLast(Objects.requireNonNullElse(keep.last(), 0))
                .setHourly(Objects.requireNonNullElse(keep.hourly(), 0))
                .setDaily(Objects.requireNonNullElse(keep.daily(), 0))
                .setWeekly(Objects.requireNonNullElse(keep.weekly(), 0))
                .setMonthly(Objects.requireNonNullElse(keep.monthly(), 0))
                .setYearly(Objects.requireNonNullElse(keep.yearly(), 0))
                .build();
    }
}
