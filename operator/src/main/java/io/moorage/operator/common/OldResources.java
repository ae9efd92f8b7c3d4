package io.moorage.operator.common;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.PrimaryUpdateAndCacheUtils;
import io.moorage.crds.Moorage;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Reads and repairs what only earlier releases wrote into resources and the labels of volumes, with one function for each. */
@NullMarked
public final class OldResources {
    private OldResources() {}

    /**
     * Removes the finalizers that earlier versions of the operator added. Without them a deletion never waits for the operator, which
     * may have been uninstalled, or have lost its rights in a namespace that is being deleted.
     */
    public static <R extends HasMetadata> void removeFormerFinalizers(R resource, Context<R> context) {
        for (String finalizer : List.copyOf(resource.getFinalizers())) {
            if (finalizer.startsWith(Moorage.GROUP + "/")) {
                PrimaryUpdateAndCacheUtils.removeFinalizer(context, finalizer);
            }
        }
    }

    /** Whether a scheduled Snapshot still has its Volume as the owner, with which Kubernetes would delete it. */
    public static boolean hasFormerOwner(HasMetadata snapshot) {
        return !snapshot.getMetadata().getOwnerReferences().isEmpty() && !snapshot.isMarkedForDeletion();
    }

    /** Returns the fields of a Volume's spec that the storage nodes know, for a volume without the label that saves its settings. */
    public static ObjectNode specOf(io.moorage.protocol.v1.Volume volume) {
        VolumeSpec stored = volume.getSpec();
        ObjectNode spec = JsonNodeFactory.instance.objectNode();
        if (stored.getQuotaBytes() > 0) {
            spec.put("size", Long.toString(stored.getQuotaBytes()));
        }
        if (stored.getQuotaEntries() > 0) {
            spec.put("maxEntries", stored.getQuotaEntries());
        }
        if (stored.getReplicas() > 0) {
            spec.put("replicas", stored.getReplicas());
        }
        spec.put(
                "consistency",
                switch (stored.getConsistency()) {
                    case CONSISTENCY_STRONG -> "Strong";
                    case CONSISTENCY_EVENTUAL -> "Eventual";
                    default -> "Quorum";
                });
        if (stored.getVersioning() == VersioningState.VERSIONING_STATE_SUSPENDED) {
            spec.put("versioning", "Suspended");
        } else if (stored.getVersioning() == VersioningState.VERSIONING_STATE_ENABLED) {
            spec.put("versioning", "Enabled");
        }
        if (volume.getLegalHolds() > 0 || volume.getComplianceUntilMs() > 0) {
            spec.putObject("objectLock").put("enabled", true);
        }
        if (stored.hasForm()) {
            spec.put("deduplication", stored.getForm().getDeduplicate())
                    .put(
                            "compression",
                            switch (stored.getForm().getCodec()) {
                                case CODEC_LZ4 -> "Lz4";
                                case CODEC_ZSTD -> "Zstd";
                                default -> "None";
                            });
        }
        if (stored.getChanges().getOff() || stored.getChanges().getMaxCount() > 0) {
            spec.withObjectProperty("changes")
                    .put("maxCount", stored.getChanges().getMaxCount());
        }
        if (stored.getChanges().getMaxValueBytes() > 0) {
            spec.withObjectProperty("changes")
                    .put("maxValueSize", Long.toString(stored.getChanges().getMaxValueBytes()));
        }
        if (StoredLabels.hasDeletePolicy(stored)) {
            spec.put("deletionPolicy", "Delete");
        }
        return spec;
    }
}
