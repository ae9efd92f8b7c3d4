package io.moorage.operator.volume;

import io.moorage.client.cluster.GroupKeys;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Encryption;
import io.moorage.crds.VolumeStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GroupIds;
import io.moorage.operator.common.RetryDelays.NextRound;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.keys.KeySources;
import io.moorage.operator.volume.VolumeCatalog.GroupVolumes;
import io.moorage.operator.volume.VolumeLocator.VolumeLocation;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/** What the keys of its group mean for a volume. {@code KeyTasks} changes them. Pure. */
final class VolumeEncryption {
    static final String KEY_UNAVAILABLE = "KeyUnavailable";

    private static final Explanation SHARED_GROUP = new Explanation(
            "SharedGroup",
            "spec.encryption is set, but the data of this name is in a Raft group with other volumes; remove the field, and copy the data into an encrypted Volume of another name");

    private VolumeEncryption() {}

    /** Keeps a new Volume with spec.encryption from being created or adopted until its group is encrypted. */
    static Optional<VolumeAssessment> awaitGroup(Volume resource, StorageCluster cluster, VolumeLocation location) {
        GroupVolumes group = null;
        if (location instanceof VolumeLocation.Assigned assigned) {
            group = assigned.group();
        } else if (location instanceof VolumeLocation.Existing existing) {
            group = existing.group();
        }
        if (group == null || resource.getSpec().encryption() == null) {
            return Optional.empty();
        }
        GroupKeys keys = group.group().keys();
        if (keys.ring().getCompleteGeneration() > 0 && keys.activeGeneration() > 0) {
            return Optional.empty();
        }
        Optional<Explanation> problem = problem(resource, cluster, group);
        if (problem.equals(Optional.of(SHARED_GROUP))) {
            return problem.map(VolumeAssessment::unavailable);
        }
        return Optional.of(
                problem.isPresent()
                        ? VolumeAssessment.creating(group, NextRound.AFTER_BACK_OFF, problem.get())
                        : VolumeAssessment.creating(
                                group,
                                NextRound.SOON,
                                "encrypting its group " + group.id()
                                        + ", which needs all members, in this version of Moorage"));
    }

    /** Extents get new keys only when no replica would store these under the former data key. */
    static VolumeSpec apply(VolumeSpec spec, GroupVolumes group) {
        GroupKeys keys = group.group().keys();
        if (!keys.exist()) {
            return spec;
        }
        FormPolicy form = spec.getForm().toBuilder()
                .setKeyGeneration(keys.ring().getCompleteGeneration())
                .build();
        VolumeSpec.Builder next = spec.toBuilder().setDedicated(true);
        return (form.equals(FormPolicy.getDefaultInstance()) ? next.clearForm() : next.setForm(form)).build();
    }

    /** Why the volume cannot be encrypted, or would stay locked after a restart of its nodes. */
    static Optional<Explanation> problem(Volume resource, StorageCluster cluster, GroupVolumes group) {
        GroupKeys keys = group.group().keys();
        if (resource.getSpec().encryption() != null
                && !keys.exist()
                && GroupIds.recovered(cluster).isOfPool(cluster, group.id())) {
            return Optional.of(SHARED_GROUP);
        }
        return Optional.of(keys.notes().getProblem())
                .filter(problem -> !problem.isEmpty())
                .map(problem -> new Explanation(KEY_UNAVAILABLE, problem));
    }

    /** Adds keyGeneration and the condition EncryptionReady to the status of a volume that is, was or will be encrypted. */
    static VolumeStatus report(
            Volume resource, StorageCluster cluster, VolumeAssessment assessment, VolumeStatus status, Instant now) {
        if (resource.getSpec().encryption() == null
                && status.keyGeneration() == null
                && assessment
                        .group()
                        .filter(group -> group.group().keys().exist())
                        .isEmpty()) {
            return status;
        }
        VolumeStatusBuilder next = VolumeStatusBuilder.builder(status);
        StatusConditions conditions =
                new StatusConditions(status.conditions(), resource.getMetadata().getGeneration(), now);
        if (assessment.volume().isEmpty()) {
            conditions.set(Moorage.ENCRYPTION_READY, false, assessment.readiness());
        } else {
            GroupVolumes group = assessment.group().orElseThrow();
            int active = assessment.volume().get().getSpec().getForm().getKeyGeneration();
            Optional<Explanation> pending = problem(resource, cluster, group)
                    .or(() -> remainingWork(resource, group, assessment.volume().get())
                            .map(work -> new Explanation("Rewriting", work)));
            next.keyGeneration(active == 0 ? null : active);
            conditions.set(
                    Moorage.ENCRYPTION_READY,
                    pending.isEmpty(),
                    pending.orElse(
                            active == 0
                                    ? new Explanation(
                                            "Decrypted", "no data is encrypted, and the key is not needed any more")
                                    : new Explanation(
                                            "Encrypted", "all data is encrypted with key generation " + active)));
        }
        return next.conditions(conditions.list()).build();
    }

    /** Whether the status may change soon without a change of any resource. */
    static boolean isChanging(VolumeStatus status) {
        return StatusConditions.find(status.conditions(), Moorage.ENCRYPTION_READY)
                .filter(condition ->
                        status.volumeId() != null && condition.getStatus().equals("False"))
                .isPresent();
    }

    private static Optional<String> remainingWork(
            Volume resource, GroupVolumes group, io.moorage.protocol.v1.Volume stored) {
        GroupKeys keys = group.group().keys();
        Encryption spec = resource.getSpec().encryption();
        KeyRing ring = keys.ring();
        int complete = ring.getCompleteGeneration();
        boolean isPending = spec == null
                ? complete > 0
                        && ring.getOwnerUid().equals(resource.getMetadata().getUid())
                : complete < Objects.requireNonNullElse(spec.keyGeneration(), 1);
        if (isPending
                || complete != keys.activeGeneration()
                || complete != stored.getSpec().getForm().getKeyGeneration()) {
            return Optional.of("its replicas are rewritten one after the other, while all of them are healthy");
        }
        if (keys.rings().size() > 1 || spec != null && !ring.getSource().equals(KeySources.sourceOf(spec))) {
            return Optional.of("its data key is being wrapped anew; keep the former wrapping key");
        }
        // A clone reads extents of its source.
        long outdated = stored.getLoansCount() > 0
                ? Math.max(
                        stored.getOutdatedExtents(),
                        group.group().description().getKeys().getOutdatedExtents())
                : stored.getOutdatedExtents();
        return outdated == 0 ? Optional.empty() : Optional.of(outdated + " extents are still to be rewritten");
    }
}
