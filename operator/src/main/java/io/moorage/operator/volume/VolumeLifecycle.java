package io.moorage.operator.volume;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.crds.Moorage;
import io.moorage.crds.PolicyText;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.Remedies;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.backup.VolumeRestores;
import io.moorage.operator.backup.VolumeRestores.RestoreState;
import io.moorage.operator.common.CopiedDenials;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.FormerUserMarks;
import io.moorage.operator.common.GroupIds;
import io.moorage.operator.common.RetryDelays.NextRound;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.common.StoredLabels;
import io.moorage.operator.tiering.TierPolicies;
import io.moorage.operator.user.KnownUsers;
import io.moorage.operator.volume.VolumeCatalog.GroupVolumes;
import io.moorage.operator.volume.VolumeLocator.VolumeLocation;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeUsage;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes a volume one step closer to its spec, and assesses its state. Thread-safe. */
final class VolumeLifecycle {
    /**
     * Maximal age of the catalog for a volume that is ready, and for the first look at a new one: the catalog has the volumes
     * that this operator created since.
     */
    private static final Duration ROUTINE_AGE = Duration.ofSeconds(10);

    private static final Duration CHANGING_AGE = Duration.ofSeconds(1);
    /** Longest time that one round moves a bucket, in portions of 1000 entries. */
    private static final long CARRY_OVER_NANOS = Duration.ofSeconds(2).toNanos();

    /** Repeating the same update does not help after these. */
    private static final Set<ErrorCode> PERMANENT_REFUSALS =
            Set.of(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, ErrorCode.ERROR_CODE_TOO_LARGE);

    private static final Logger LOG = LoggerFactory.getLogger(VolumeLifecycle.class);

    private final VolumeCatalogs catalogs;
    private final VolumeRestores restores;
    private final EventRecorder events;
    private final SizeAdmission sizes;
    private final KubernetesClient kubernetes;

    VolumeLifecycle(
            VolumeCatalogs catalogs,
            VolumeRestores restores,
            EventRecorder events,
            SizeAdmission sizes,
            KubernetesClient kubernetes) {
        this.kubernetes = kubernetes;
        this.catalogs = catalogs;
        this.restores = restores;
        this.events = events;
        this.sizes = sizes;
    }

    /** @return empty if there is no catalog that is new enough: try again soon */
    Optional<VolumeAssessment> step(Volume volume, StorageCluster cluster) {
        VolumeStatus status = volume.getStatus();
        boolean created = status != null && status.volumeId() != null;
        if (!created && cluster.getStatus() == null) {
            return Optional.of(VolumeAssessment.unavailable(new Explanation(
                    Reason.CLUSTER_NOT_READY,
                    "StorageCluster " + cluster.getMetadata().getName() + " has not been created yet")));
        }
        boolean settled = created
                && StatusConditions.isTrue(status.conditions(), Moorage.READY)
                && !VolumeEncryption.isChanging(status);
        Optional<VolumeCatalog> catalog = created
                ? catalogs.recent(cluster, settled ? ROUTINE_AGE : CHANGING_AGE)
                : catalogs.fresh(cluster, status == null ? ROUTINE_AGE : CHANGING_AGE);
        if (catalog.isEmpty()) {
            return Optional.empty();
        }

        try {
            return step(volume, cluster, catalog.get(), created);
        } catch (KubernetesClientException e) {
            return e.getCode() == HttpURLConnection.HTTP_CONFLICT
                    ? Optional.empty()
                    : Optional.of(VolumeAssessment.unavailable(new Explanation(
                            Reason.CANNOT_INHERIT_SETTINGS,
                            "cannot give it the settings of the Volume whose data it gets: " + Reasons.of(e)
                                    + "; to do without them, annotate it with " + VolumeMarks.INHERIT_SETTINGS
                                    + "=false")));
        }
    }

    private Optional<VolumeAssessment> step(
            Volume volume, StorageCluster cluster, VolumeCatalog catalog, boolean created) {
        boolean paused = CustomResources.isPaused(cluster);
        VolumeLocation location = locate(volume, cluster, catalog);
        Optional<VolumeLocation.Existing> found = created ? Optional.empty() : findStored(volume, location);
        Optional<Explanation> conflict =
                found.flatMap(stored -> VolumeSource.findConflict(volume, cluster, stored.volume()));
        if (conflict.isPresent()) {
            return !paused && deleteIfEmpty(cluster, found.get())
                    ? Optional.empty()
                    : conflict.map(VolumeAssessment::unavailable);
        }
        boolean isPatched = found.isPresent()
                ? inheritSettings(volume, cluster, found.get())
                : !created && copyProtection(volume, catalog);
        if (isPatched) {
            return Optional.empty();
        }
        Optional<VolumeAssessment> waiting =
                created ? Optional.empty() : VolumeEncryption.awaitGroup(volume, cluster, location);
        if (waiting.isPresent()) {
            return waiting;
        }
        if (location instanceof VolumeLocation.Unavailable unavailable) {
            return Optional.of(VolumeAssessment.unavailable(unavailable.why(), unavailable.group()));
        } else if (location instanceof VolumeLocation.Existing existing) {
            return Optional.of(update(volume, cluster, existing, paused));
        } else if (location instanceof VolumeLocation.Outdated) {
            catalogs.invalidate(cluster);
            return Optional.empty();
        } else if (paused) {
            return Optional.of(VolumeAssessment.unavailable(new Explanation(
                    Reason.CLUSTER_PAUSED,
                    "StorageCluster " + cluster.getMetadata().getName()
                            + " is paused; the volume will be created when it is resumed")));
        } else if (location instanceof VolumeLocation.Selected selected) {
            Optional<Explanation> refusal = sizes.admit(volume, cluster, catalog.remedies());
            if (refusal.isPresent()) {
                return refusal.map(VolumeAssessment::unavailable);
            }
            selected.group().plan();
            return Optional.of(VolumeAssessment.creating(
                    selected.group(),
                    NextRound.IMMEDIATE,
                    "creating it in group " + selected.group().id()));
        } else {
            return Optional.of(create(volume, cluster, ((VolumeLocation.Assigned) location).group()));
        }
    }

    /** Returns the stored volume that a Volume without one is about to take. */
    private static Optional<VolumeLocation.Existing> findStored(Volume volume, VolumeLocation location) {
        if (location instanceof VolumeLocation.Assigned assigned) {
            return assigned.group()
                    .volume(volume.getMetadata().getName())
                    .map(stored -> new VolumeLocation.Existing(assigned.group(), stored, false));
        }
        return location instanceof VolumeLocation.Existing existing ? Optional.of(existing) : Optional.empty();
    }

    /** Makes way for a restore or a clone. {@link DeletedVolumes} would have deleted an empty volume, but now finds a Volume for it. */
    private boolean deleteIfEmpty(StorageCluster cluster, VolumeLocation.Existing stored) {
        VolumeUsage usage = stored.volume().getUsage();
        if (usage.getEntries() + usage.getKeptVersions() + usage.getHistoryEntries() > 0
                || stored.volume().hasCopying()) {
            return false;
        }
        try {
            catalogs.operations(cluster)
                    .delete(stored.group().id(), stored.volume().getId(), false);
            stored.group().remove(stored.volume().getId());
            return true;
        } catch (MoorageException e) {
            LOG.debug("volume {} stays: {}", stored.volume().getSpec().getName(), e.getMessage());
            return false;
        }
    }

    /** Returns whether the Volume has just received settings of a deleted one, or marks for the users that were deleted since. */
    private boolean inheritSettings(Volume volume, StorageCluster cluster, VolumeLocation.Existing stored) {
        Optional<SettingsInheritance> inheritance = SettingsInheritance.of(
                volume, stored.volume(), stored.group().group().keys().ring());
        if (inheritance.isEmpty()) {
            return false;
        }
        SavedSettings saved =
                SavedSettings.read(stored.volume().getSpec()).orElseGet(() -> SavedSettings.derive(stored.volume()));
        VolumeSpec former = saved.rules(volume.getMetadata().getName());
        Function<VolumeSpec, List<String>> formerUsers =
                rules -> KnownUsers.findFormer(kubernetes, cluster, rules, saved.changedAt());
        LeftOutSettings.removeRights(inheritance.get().leftOut(), formerUsers.apply(former));
        VolumeSpec carriedOver = VolumeSpecBuilder.builder(former)
                .policy(PolicyText.carriedOver(volume.getSpec().policy(), former.policy()))
                .build();
        return inheritance.get().apply(kubernetes, volume, events)
                || FormerUserMarks.addAll(kubernetes, volume, formerUsers.apply(carriedOver));
    }

    /**
     * Returns whether a clone or a restored copy has just received the present protection of its source. A restore adds each Deny of
     * its backup when it has chosen one.
     */
    private boolean copyProtection(Volume copy, VolumeCatalog catalog) {
        String source = copy.getSpec().cloneFrom() != null
                ? copy.getSpec().cloneFrom().volume()
                : copy.getSpec().restoreFrom() != null
                        ? copy.getSpec().restoreFrom().volume()
                        : null;
        if (source == null || source.equals(copy.getMetadata().getName())) {
            return false;
        }
        return new CopySources(kubernetes, catalogs)
                .find(copy, source, () -> catalog.groups().stream().flatMap(group -> group.volume(source).stream()))
                .filter(rules ->
                        CopiedDenials.add(kubernetes, copy, rules.spec().policy(), source)
                                || CopiedDenials.addS3Protection(
                                        kubernetes, copy, rules.spec().s3())
                                || CopiedDenials.addAclsSince(kubernetes, copy, rules.aclsSince()))
                .isPresent();
    }

    /** Data that is found here is not deleted any more: {@link DeletedVolumes} sees that it has a Volume. */
    private VolumeLocation locate(Volume volume, StorageCluster cluster, VolumeCatalog catalog) {
        catalogs.deletions().readLock().lock();
        try {
            return VolumeLocator.locate(volume, cluster, catalog, catalogs.operations(cluster));
        } finally {
            catalogs.deletions().readLock().unlock();
        }
    }

    /** The status names no volume until the clone is usable, so that API servers do not use it before. */
    private VolumeAssessment cloneInto(Volume resource, StorageCluster cluster, GroupVolumes group) {
        catalogs.deletions().readLock().lock();
        try {
            return new VolumeCloning(catalogs.operations(cluster), events, resource, group)
                    .step(
                            VolumeEncryption.apply(SpecMapping.desiredSpec(resource, cluster), group),
                            complete -> update(
                                    resource, cluster, new VolumeLocation.Existing(group, complete, false), false));
        } finally {
            catalogs.deletions().readLock().unlock();
        }
    }

    private VolumeAssessment create(Volume volume, StorageCluster cluster, GroupVolumes group) {
        if (volume.getSpec().cloneFrom() != null) {
            return cloneInto(volume, cluster, group);
        }
        io.moorage.protocol.v1.VolumeSpec desired =
                VolumeEncryption.apply(SpecMapping.desiredSpec(volume, cluster), group);
        catalogs.deletions().readLock().lock();
        try {
            io.moorage.protocol.v1.Volume created = catalogs.operations(cluster)
                    .create(
                            group.id(),
                            FormerBucket.of(volume)
                                    .map(bucket -> bucket.addLabel(desired))
                                    .orElseGet(() -> VolumeRestores.addLabel(desired, volume)));
            if (group.volume(created.getId()).isEmpty()) {
                events.normal(
                        volume,
                        Reason.CREATED,
                        "created as volume " + created.getId() + " in group " + group.id()
                                + group.leader()
                                        .map(name -> " with leader " + name)
                                        .orElse(""));
            }
            group.put(created);
            return update(volume, cluster, new VolumeLocation.Existing(group, created, false), false);
        } catch (MoorageException e) {
            catalogs.invalidate(cluster);
            return VolumeAssessment.creating(
                    group, NextRound.AFTER_BACK_OFF, "cannot create it in group " + group.id() + ": " + e.getMessage());
        } finally {
            catalogs.deletions().readLock().unlock();
        }
    }

    /** Applies quotas, consistency, versioning and change feed of the spec if they differ. */
    private VolumeAssessment update(
            Volume resource, StorageCluster cluster, VolumeLocation.Existing existing, boolean paused) {
        GroupVolumes group = existing.group();
        io.moorage.protocol.v1.Volume volume = existing.volume();
        if (volume.hasCloning()) {
            return paused
                    ? VolumeAssessment.unavailable(new Explanation(
                            Reason.CLUSTER_PAUSED,
                            "StorageCluster " + cluster.getMetadata().getName()
                                    + " is paused; cloning continues when it is resumed"))
                    : cloneInto(resource, cluster, group);
        }
        Optional<FormerBucket> unfinished = FormerBucket.unfinished(volume.getSpec());
        if (unfinished.isPresent()) {
            return carryOver(resource, cluster, existing, unfinished.get(), paused);
        }
        if (VolumeRestores.isUnfinished(volume.getSpec())) {
            return restore(resource, cluster, existing, paused);
        }
        if (existing.adopted()) {
            events.normal(
                    resource,
                    Reason.TAKEN_UP,
                    "adopted the existing volume of this name in group " + group.id() + " with "
                            + volume.getUsage().getEntries() + " entries ("
                            + ByteSize.formatQuantity(volume.getUsage().getLogicalBytes()) + ")");
        }
        io.moorage.protocol.v1.VolumeSpec desired =
                VolumeEncryption.apply(SpecMapping.desiredSpec(volume.getSpec(), resource, cluster), group);
        long quotaBytes = volume.getSpec().getQuotaBytes();
        // A first size only restricts a volume, and is never refused.
        Optional<Explanation> refusal = quotaBytes > 0 && desired.getQuotaBytes() > quotaBytes
                ? sizes.admit(resource, cluster, new Remedies(group.cluster().isOneProcess()))
                : Optional.empty();
        if (refusal.isPresent()) {
            desired = desired.toBuilder().setQuotaBytes(quotaBytes).build();
        }
        Optional<Explanation> versionsKept = versionsKept(volume, desired);
        if (versionsKept.isPresent()) {
            desired = desired.toBuilder()
                    .setVersioning(volume.getSpec().getVersioning())
                    .build();
        }
        refusal = refusal.or(() -> versionsKept);
        // The catalog may be from before the last update. A new spec is in effect only when the group has compared its
        // version.
        boolean isUnconfirmed = !paused && hasNewSpec(resource);
        boolean changesBehavior = isUnconfirmed || SavedSettings.differBesidesLabel(desired, volume.getSpec());
        if ((desired.equals(volume.getSpec()) && !isUnconfirmed) || paused) {
            Explanation waiting = new Explanation(
                    Reason.CLUSTER_PAUSED,
                    "StorageCluster " + cluster.getMetadata().getName()
                            + " is paused; the settings will change when it is resumed");
            return VolumeAssessment.existing(
                            resource, cluster, group, volume, changesBehavior ? Optional.of(waiting) : Optional.empty())
                    .orDegradedBy(refusal);
        }
        try {
            VolumeOperations operations = catalogs.operations(cluster);
            io.moorage.protocol.v1.Volume updated;
            Optional<Explanation> waiting = Optional.empty();
            try {
                updated = operations.update(group.id(), volume.getId(), desired, volume.getVersion());
            } catch (MoorageException e) {
                if (e.code() != ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY) {
                    throw e;
                }
                // Only versioning waits. The mount may need another setting, such as a larger quota.
                waiting = Optional.of(new Explanation(
                        Reason.UPDATING,
                        "spec.versioning waits, because it makes mounts read-only: " + e.getMessage()));
                desired = desired.toBuilder()
                        .setVersioning(volume.getSpec().getVersioning())
                        .build();
                updated = operations.update(group.id(), volume.getId(), desired, volume.getVersion());
            }
            group.put(updated);
            if (!SpecMapping.describe(desired).equals(SpecMapping.describe(volume.getSpec()))) {
                events.normal(resource, Reason.UPDATED, "changed its settings to " + SpecMapping.describe(desired));
            }
            return VolumeAssessment.existing(resource, cluster, group, updated, waiting)
                    .orDegradedBy(refusal);
        } catch (MoorageException e) {
            catalogs.invalidate(cluster);
            if (!changesBehavior || PERMANENT_REFUSALS.contains(e.code())) {
                LOG.debug(
                        "Volume {}: cannot change its settings",
                        volume.getSpec().getName(),
                        e);
                Explanation refused = new Explanation(
                        Reason.SETTINGS_REFUSED,
                        "the storage nodes refuse its settings, and keep the former ones: " + e.getMessage()
                                + "; undo the last change of the spec");
                return VolumeAssessment.existing(resource, cluster, group, volume, Optional.empty())
                        .orDegradedBy(changesBehavior ? Optional.of(refused) : refusal);
            }
            String cause = e.code() == ErrorCode.ERROR_CODE_PRECONDITION_FAILED
                    ? "another client changed them at the same time"
                    : e.getMessage();
            return VolumeAssessment.existing(
                    resource,
                    cluster,
                    group,
                    volume,
                    Optional.of(new Explanation(Reason.UPDATING, "cannot change its settings yet: " + cause)));
        }
    }

    /** Whether the spec of an existing volume was edited, and the storage nodes have not taken it yet. */
    private static boolean hasNewSpec(Volume resource) {
        VolumeStatus status = resource.getStatus();
        return status != null
                && status.volumeId() != null
                && (!Objects.equals(
                                status.observedGeneration(),
                                resource.getMetadata().getGeneration())
                        || StatusConditions.isTrue(status.conditions(), Moorage.PROGRESSING));
    }

    /** The storage nodes would refuse the whole spec, so this one field stays as it is. */
    private static Optional<Explanation> versionsKept(
            io.moorage.protocol.v1.Volume volume, io.moorage.protocol.v1.VolumeSpec desired) {
        long kept = volume.getUsage().getKeptVersions();
        if (kept == 0
                || desired.getVersioning() != VersioningState.VERSIONING_STATE_UNVERSIONED
                || desired.getVersioning() == volume.getSpec().getVersioning()) {
            return Optional.empty();
        }
        return Optional.of(new Explanation(
                Reason.VERSIONS_KEPT,
                "spec.versioning is Disabled, but versioning stays on, because the volume keeps " + kept
                        + " versions that were replaced or deleted; set it to Enabled or Suspended. To disable it later,"
                        + " first delete these versions, for example by a rule in spec.lifecycle with noncurrentDays"));
    }

    /**
     * Moves a bucket of an earlier release into its volume, for up to {@link #CARRY_OVER_NANOS}. The status names no volume until
     * everything has moved, so that API servers do not use it before.
     */
    private VolumeAssessment carryOver(
            Volume resource,
            StorageCluster cluster,
            VolumeLocation.Existing existing,
            FormerBucket bucket,
            boolean paused) {
        GroupVolumes group = existing.group();
        long id = existing.volume().getId();
        String from = bucket.volume() + ":" + bucket.directory() + "/";
        Optional<io.moorage.protocol.v1.Volume> origin = group.volume(bucket.volume());
        if (paused || origin.isEmpty()) {
            return VolumeAssessment.carryingOver(
                    group,
                    NextRound.AFTER_BACK_OFF,
                    paused
                            ? "StorageCluster " + cluster.getMetadata().getName() + " is paused; the objects of " + from
                                    + " will move when it is resumed"
                            : "cannot move the objects of " + from + ": group " + group.id() + " has no volume "
                                    + bucket.volume());
        }
        VolumeOperations operations = catalogs.operations(cluster);
        try {
            boolean more = false;
            long end = System.nanoTime() + CARRY_OVER_NANOS;
            for (MoveTree move : bucket.moves(id)) {
                do {
                    more = operations.moveTree(group.id(), origin.get().getId(), move);
                } while (more && System.nanoTime() < end);
                if (more) {
                    break;
                }
            }
            // Moving has changed the usage, and may have changed the versioning.
            io.moorage.protocol.v1.Volume volume = read(operations, group, id);
            long moved = volume.getUsage().getEntries() + volume.getUsage().getKeptVersions();
            if (more) {
                return VolumeAssessment.carryingOver(
                        group, NextRound.SOON, "moved " + moved + " entries and versions of " + from + " so far");
            }
            volume = operations.update(group.id(), id, FormerBucket.removeLabel(volume.getSpec()), volume.getVersion());
            group.put(volume);
            events.normal(resource, Reason.CARRIED_OVER, "moved all " + moved + " entries and versions of " + from);
            return update(resource, cluster, new VolumeLocation.Existing(group, volume, false), false);
        } catch (MoorageException e) {
            catalogs.invalidate(cluster);
            return VolumeAssessment.carryingOver(
                    group, NextRound.AFTER_BACK_OFF, "cannot move the objects of " + from + " now: " + e.getMessage());
        }
    }

    /**
     * Tells the storage nodes the last deletionPolicy and settings of a deleted Volume, if they were changed just before. {@link
     * DeletedVolumes} applies the policy.
     */
    void recordLastPolicy(Volume volume, StorageCluster cluster) {
        VolumeStatus status = volume.getStatus();
        if (status == null || status.volumeId() == null) {
            return;
        }
        GroupId group = GroupIds.recovered(cluster).current(GroupId.parse(status.group()));
        // The generation does not tell: labels change without it.
        boolean isRecorded = catalogs.latest(cluster)
                .flatMap(catalog -> catalog.group(group))
                .flatMap(volumes -> volumes.volume(status.volumeId()))
                .filter(stored ->
                        lastSettings(stored.getSpec(), volume, cluster).equals(stored.getSpec()))
                .isPresent();
        if (isRecorded) {
            return;
        }
        VolumeOperations operations = catalogs.operations(cluster);
        try {
            for (io.moorage.protocol.v1.Volume stored : operations.volumes(group, Consistency.CONSISTENCY_STRONG)) {
                io.moorage.protocol.v1.VolumeSpec desired = lastSettings(stored.getSpec(), volume, cluster);
                if (stored.getId() == status.volumeId() && !desired.equals(stored.getSpec())) {
                    operations.update(group, stored.getId(), desired, stored.getVersion());
                }
            }
        } catch (MoorageException e) {
            LOG.warn(
                    "Volume {}: cannot write its last deletionPolicy to group {}; the one before applies: {}",
                    volume.getMetadata().getName(),
                    group,
                    e.getMessage());
        }
    }

    /** Leaves a volume alone that another Volume has adopted since. */
    private static io.moorage.protocol.v1.VolumeSpec lastSettings(
            io.moorage.protocol.v1.VolumeSpec stored, Volume deleted, StorageCluster cluster) {
        boolean isAdopted = SavedSettings.read(stored)
                .filter(saved -> !saved.uid().equals(deleted.getMetadata().getUid()))
                .isPresent();
        return isAdopted
                ? stored
                : SavedSettings.save(
                        StoredLabels.setPolicy(stored, deleted.getSpec().deletionPolicy()), deleted, cluster);
    }

    /** A restore that has run into the volume's size continues when that is raised. */
    private void growForRestore(
            Volume resource, StorageCluster cluster, GroupVolumes group, io.moorage.protocol.v1.Volume volume) {
        long present = volume.getSpec().getQuotaBytes();
        long desired = PromisedSpace.bytes(resource.getSpec().size());
        if (present > 0
                && (desired == 0 || desired > present)
                && sizes.admit(resource, cluster, new Remedies(group.cluster().isOneProcess()))
                        .isEmpty()) {
            try {
                group.put(editSpec(
                        cluster,
                        group,
                        volume.getId(),
                        spec -> spec.toBuilder().setQuotaBytes(desired).build()));
            } catch (MoorageException e) {
                // The next round tries again.
                catalogs.invalidate(cluster);
            }
        }
    }

    /** Fills a new volume from a backup. The status names no volume until everything is there, so that API servers do not use it before. */
    private VolumeAssessment restore(
            Volume resource, StorageCluster cluster, VolumeLocation.Existing existing, boolean paused) {
        GroupVolumes group = existing.group();
        io.moorage.protocol.v1.Volume volume = existing.volume();
        if (paused) {
            return VolumeAssessment.restoring(
                    group,
                    NextRound.AFTER_BACK_OFF,
                    "StorageCluster " + cluster.getMetadata().getName()
                            + " is paused; the backup will be restored when it is resumed");
        }
        growForRestore(resource, cluster, group, volume);
        // Each edit saves the source anew, which may have been corrected since the volume was created.
        VolumeRestores.RestoreStep step = restores.step(
                kubernetes,
                resource,
                cluster,
                new VolumeRef(volume.getSpec().getName(), group.id(), volume.getId(), Consistency.CONSISTENCY_QUORUM),
                volume.getSpec(),
                change -> {
                    io.moorage.protocol.v1.Volume changed = editSpec(
                            cluster,
                            group,
                            volume.getId(),
                            spec -> change.apply(
                                    SavedSettings.save(withVersioning(spec, resource, cluster), resource, cluster)));
                    group.put(changed);
                    return changed.getSpec();
                });
        // A tiered volume may be larger than the disks, which then fill for want of its cold store.
        Optional<Explanation> coldStore = TierPolicies.findProblem(resource, cluster, volume)
                .filter(problem -> problem.reason() != Reason.INVALID_SCHEDULE);
        if (step.state() == RestoreState.RUNNING) {
            return VolumeAssessment.restoring(group, NextRound.SOON, step.message())
                    .orDegradedBy(coldStore);
        }
        if (step.state() != RestoreState.COMPLETE) {
            String cause = coldStore
                    .filter(problem -> step.state() == RestoreState.FAILED)
                    .map(problem ->
                            ". Without its cold store, all its data must fit on the disks: " + problem.message())
                    .orElse("");
            Explanation why = new Explanation(step.state().reason(), step.message() + cause);
            events.warning(resource, why.reason(), why.message());
            return VolumeAssessment.creating(group, NextRound.AFTER_BACK_OFF, why)
                    .orDegradedBy(coldStore);
        }
        try {
            io.moorage.protocol.v1.Volume complete = editSpec(
                    cluster,
                    group,
                    volume.getId(),
                    spec -> VolumeRestores.removeLabel(SavedSettings.save(spec, resource, cluster)));
            group.put(complete);
            events.normal(resource, step.state().reason(), step.message());
            return update(resource, cluster, new VolumeLocation.Existing(group, complete, false), false);
        } catch (MoorageException e) {
            catalogs.invalidate(cluster);
            return VolumeAssessment.restoring(
                    group, NextRound.AFTER_BACK_OFF, "cannot complete it now: " + e.getMessage());
        }
    }

    /** A restore writes the saved versions only if the storage nodes have the versioning that the Volume has got from its backup. */
    private static io.moorage.protocol.v1.VolumeSpec withVersioning(
            io.moorage.protocol.v1.VolumeSpec stored, Volume resource, StorageCluster cluster) {
        return VolumeRestores.isUndecided(stored)
                ? stored.toBuilder()
                        .setVersioning(
                                SpecMapping.desiredSpec(resource, cluster).getVersioning())
                        .build()
                : stored;
    }

    /** Changes the spec of a volume whose version in the catalog is out of date, because a restore has changed its usage. */
    private io.moorage.protocol.v1.Volume editSpec(
            StorageCluster cluster,
            GroupVolumes group,
            long id,
            UnaryOperator<io.moorage.protocol.v1.VolumeSpec> change) {
        VolumeOperations operations = catalogs.operations(cluster);
        io.moorage.protocol.v1.Volume present = read(operations, group, id);
        return operations.update(group.id(), id, change.apply(present.getSpec()), present.getVersion());
    }

    /** Returns the present state of a volume, as its leader has it. */
    private static io.moorage.protocol.v1.Volume read(VolumeOperations operations, GroupVolumes group, long id) {
        return operations.volumes(group.id(), Consistency.CONSISTENCY_STRONG).stream()
                .filter(volume -> volume.getId() == id)
                .findFirst()
                .orElseThrow(() ->
                        new MoorageException(ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND, "volume " + id + " was deleted"));
    }
}
