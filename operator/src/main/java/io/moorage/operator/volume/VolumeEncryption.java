package io.moorage.operator.volume;

import io.moorage.admin.placement.RelocationRules;
import io.moorage.client.cluster.GroupKeys;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Encryption;
import io.moorage.crds.VolumeStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GroupIds;
import io.moorage.operator.common.ReplicaLimit;
import io.moorage.operator.common.RetryDelays.NextRound;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.keys.KeySources;
import io.moorage.operator.volume.VolumeCatalog.GroupVolumes;
import io.moorage.operator.volume.VolumeLocator.VolumeLocation;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/** What the keys of its group mean for a volume. {@code KeyTasks} changes them, and the mover takes the volume out of a shared group. Pure. */
final class VolumeEncryption {
    private VolumeEncryption() {}

    /** Keeps a new Volume with spec.encryption from being created or adopted until its group is encrypted. Data in a shared group is adopted at once, and migrates. */
    static Optional<VolumeAssessment> awaitGroup(Volume resource, StorageCluster cluster, VolumeLocation location) {
        GroupVolumes group = null;
        if (location instanceof VolumeLocation.Assigned assigned) {
            group = assigned.group();
        } else if (location instanceof VolumeLocation.Existing existing) {
            group = existing.group();
        }
        if (group == null || resource.getSpec().encryption() == null || hasToMigrate(resource, cluster, group)) {
            return Optional.empty();
        }
        GroupKeys keys = group.group().keys();
        if (keys.ring().getCompleteGeneration() > 0 && keys.activeGeneration() > 0) {
            return Optional.empty();
        }
        Optional<Explanation> problem = keyProblem(group.group());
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
    static Optional<Explanation> problem(
            Volume resource, StorageCluster cluster, GroupVolumes group, io.moorage.protocol.v1.Volume stored) {
        if (!hasToMigrate(resource, cluster, group)) {
            return keyProblem(group.group()).or(() -> otherKey(resource, group, stored));
        }
        return GroupIds.recovered(cluster)
                .migrationTarget(cluster, resource)
                .flatMap(target -> group.cluster().group(target).isPresent()
                        ? group.cluster().group(target).flatMap(VolumeEncryption::keyProblem)
                        : ReplicaLimit.refusal(
                                group.cluster(), resource.getSpec().replicas()));
    }

    private static boolean hasToMigrate(Volume resource, StorageCluster cluster, GroupVolumes group) {
        return resource.getSpec().encryption() != null
                && !group.group().keys().exist()
                && GroupIds.recovered(cluster).isShared(cluster, resource, group.id());
    }

    /** A group has one key, so spec.encryption of a clone has no effect while the Volume of its encrypted source decides. */
    private static Optional<Explanation> otherKey(
            Volume resource, GroupVolumes group, io.moorage.protocol.v1.Volume stored) {
        Encryption spec = resource.getSpec().encryption();
        KeyRing ring = group.group().keys().ring();
        if (spec == null
                || ring.getOwnerUid().isEmpty()
                || ring.getOwnerUid().equals(resource.getMetadata().getUid())
                || ring.getSource().equals(KeySources.sourceOf(spec))
                        && ring.getCompleteGeneration() >= Objects.requireNonNullElse(spec.keyGeneration(), 1)) {
            return Optional.empty();
        }
        return group.volumes().stream()
                .filter(other -> other.getId() < stored.getId() && !other.hasTombstone())
                .findFirst()
                .map(source -> new Explanation(
                        Reason.SHARES_KEY,
                        "it is encrypted already, as a clone with the key of volume "
                                + source.getSpec().getName()
                                + ", and its own spec.encryption takes effect only when that Volume is deleted. Remove"
                                + " spec.encryption, or copy the files into a new encrypted Volume"));
    }

    private static Optional<Explanation> keyProblem(GroupSnapshot group) {
        return Optional.of(group.keys().notes().getProblem())
                .filter(problem -> !problem.isEmpty())
                .map(problem -> new Explanation(Reason.KEY_UNAVAILABLE, problem));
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
            io.moorage.protocol.v1.Volume stored = assessment.volume().get();
            int active = stored.getSpec().getForm().getKeyGeneration();
            Optional<Explanation> pending = problem(resource, cluster, group, stored)
                    .or(() -> hasToMigrate(resource, cluster, group)
                            ? Optional.of(new Explanation(Reason.MIGRATING, describeMigration(group, stored)))
                            : Optional.empty())
                    .or(() -> remainingWork(resource, group, stored)
                            .map(work -> new Explanation(Reason.REWRITING, work)));
            next.keyGeneration(active == 0 ? null : active);
            conditions.set(
                    Moorage.ENCRYPTION_READY,
                    pending.isEmpty(),
                    pending.orElse(
                            active == 0
                                    ? new Explanation(
                                            Reason.DECRYPTED,
                                            "no data is encrypted, and the key is not needed any more")
                                    : new Explanation(
                                            Reason.ENCRYPTED, "all data is encrypted with key generation " + active)));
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

    private static String describeMigration(GroupVolumes group, io.moorage.protocol.v1.Volume stored) {
        Optional<io.moorage.protocol.v1.Volume> clone = RelocationRules.unfinishedClone(stored, group.volumes());
        if (clone.isPresent()) {
            return "it waits until clone " + clone.get().getSpec().getName() + " has all its records";
        }
        if (!stored.hasMigration()) {
            return "it needs a Raft group of its own, which is being created and encrypted";
        }
        if (RelocationRules.sharesData(stored)) {
            return "the data that it shares with other volumes is being copied; "
                    + (stored.getBorrowedExtents() + stored.getLentExtents()) + " shared extents are left"
                    + RelocationRules.obstacle(group.cluster(), group.id(), stored)
                            .map(obstacle -> ", and wait because " + obstacle)
                            .orElse(", to be copied at the pace of spec.rebalancing");
        }
        long extents = RelocationRules.extentsAtHome(stored);
        return "it is being copied to group " + GroupId.of(stored.getMigration().getTargetGroupId())
                + (extents == 0
                        ? ", which takes over when both groups have all members"
                        : "; " + extents + " extents are still to be copied at the pace of spec.rebalancing");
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
        long outdated = stored.getLoansCount() > 0 || stored.hasCopying()
                ? Math.max(
                        stored.getOutdatedExtents(),
                        group.group().description().getKeys().getOutdatedExtents())
                : stored.getOutdatedExtents();
        if (outdated > 0) {
            return Optional.of(outdated + " extents are still to be rewritten");
        }
        return group.cluster().groups().stream()
                .filter(former -> former.departures()
                        .anyMatch(left -> left.getOwnerId() == stored.getOwnerId() && !left.getPurged()))
                .findFirst()
                .map(former -> "the replicas of its former group " + former.id()
                        + " are rewritten one after the other, while all of them are healthy");
    }
}
