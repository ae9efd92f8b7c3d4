package io.moorage.operator.volume;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.client.VolumeRef;
import io.moorage.crds.Moorage;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.backup.VolumeRestores;
import io.moorage.operator.common.ApiEndpoints;
import io.moorage.operator.common.CopiedDenials;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.FormerUserMarks;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.OldResources;
import io.moorage.operator.common.Origin;
import io.moorage.operator.common.ReferenceWatch;
import io.moorage.operator.common.RetryDelays;
import io.moorage.operator.common.RetryDelays.NextRound;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.replication.VolumeSites;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.Consistency;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Reconciles Volumes.
 *
 * <p>A Volume is created in two steps: the first writes the selected group to the status, the second creates the volume
 * there. So an operator that is killed in between, or whose call is not answered, finds the volume again instead
 * of creating a second one. From then on, rounds apply changed settings, report usage every 30 s, and create scheduled
 * snapshots. A Volume is deleted without the operator; {@link DeletedVolumes} takes care of the data.
 *
 * <p>Java Operator SDK runs rounds of many volumes in parallel, but at most one for each volume. Thread-safe.
 */
@ControllerConfiguration(
        name = "volume",
        fieldManager = Names.OPERATOR,
        generationAwareEventProcessing = false,
        triggerReconcilerOnAllEvents = true,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class VolumeReconciler implements Reconciler<Volume> {
    /** Minimal time between two statuses that differ only in usage. */
    private static final Duration USAGE_INTERVAL = Duration.ofSeconds(20);

    private static final Duration CHANGE_INTERVAL = Duration.ofSeconds(5);

    private final VolumeCatalogs catalogs;
    private final VolumeRestores restores;
    private final VolumeSites sites;
    private final EventRecorder events;
    private final InstantSource clock;
    private volatile VolumeLifecycle lifecycle;
    private final SnapshotLifecycle snapshotLifecycle;
    private volatile IndexerResourceCache<Volume> cache;
    private volatile PersistentVolumes persistentVolumes;
    private volatile OutOfServiceMachines outOfService;
    private final ClaimBinding claims;
    private final SizeAdmission sizes = new SizeAdmission(namespace -> cache.list(namespace));
    private final RetryDelays retryDelays = new RetryDelays();
    private final Map<String, Instant> statusWrittenByUid = new ConcurrentHashMap<>();

    /** @param catalogs shared by all reconcilers that query storage nodes */
    public VolumeReconciler(
            VolumeCatalogs catalogs,
            VolumeRestores restores,
            VolumeSites sites,
            EventRecorder events,
            InstantSource clock) {
        this.catalogs = catalogs;
        this.restores = restores;
        this.sites = sites;
        this.events = events;
        this.clock = clock;
        this.claims = new ClaimBinding(events);
        this.snapshotLifecycle = new SnapshotLifecycle(catalogs, events);
    }

    @Override
    public List<EventSource<?, Volume>> prepareEventSources(EventSourceContext<Volume> context) {
        cache = context.getPrimaryCache();
        lifecycle = new VolumeLifecycle(catalogs, restores, events, sizes, context.getClient());
        persistentVolumes =
                new PersistentVolumes(context.getClient(), id -> cache.get(id).isPresent(), clock);
        outOfService = new OutOfServiceMachines(context.getClient());
        return List.of(
                persistentVolumes,
                outOfService,
                new InformerEventSource<>(
                        InformerEventSourceConfiguration.from(StorageUser.class, Volume.class)
                                .withName("users-of-claims")
                                .withLabelSelector(VolumeMarks.CSI_DRIVER)
                                .withSecondaryToPrimaryMapper(user -> Set.of(ResourceID.fromResource(user)))
                                .build(),
                        context),
                new InformerEventSource<>(
                        InformerEventSourceConfiguration.from(Snapshot.class, Volume.class)
                                .withName("snapshots-of-claims")
                                .withLabelSelector(VolumeMarks.CSI_DRIVER)
                                .withSecondaryToPrimaryMapper(VolumeReconciler::volumeOf)
                                .build(),
                        context),
                ReferenceWatch.create(
                        context,
                        StorageCluster.class,
                        Volume.class,
                        "clusters-of-volumes",
                        volume -> volume.getSpec().clusterRef().name(),
                        VolumeReconciler::concernsVolumes,
                        catalogs::invalidate),
                new InformerEventSource<>(
                        InformerEventSourceConfiguration.from(Snapshot.class, Volume.class)
                                .withName("scheduled-snapshots")
                                .withLabelSelector(SnapshotPlan.SCHEDULE_LABEL)
                                .withSecondaryToPrimaryMapper(snapshot -> Set.of(new ResourceID(
                                        snapshot.getMetadata().getLabels().get(SnapshotPlan.SCHEDULE_LABEL),
                                        snapshot.getMetadata().getNamespace())))
                                .build(),
                        context));
    }

    private static Set<ResourceID> volumeOf(Snapshot snapshot) {
        return snapshot.getSpec() == null || snapshot.getSpec().volumeRef() == null
                ? Set.of()
                : Set.of(new ResourceID(
                        snapshot.getSpec().volumeRef().name(),
                        snapshot.getMetadata().getNamespace()));
    }

    /** Whether a change of a StorageCluster concerns its volumes. Most changes of its status are only numbers. */
    private static boolean concernsVolumes(StorageCluster now, StorageCluster previous) {
        return CustomResources.isChangedByUser(now, previous)
                || !groups(now).equals(groups(previous))
                || !VolumeStatusAssembler.volumesWithLostKeys(now)
                        .equals(VolumeStatusAssembler.volumesWithLostKeys(previous))
                || !ApiEndpoints.rest(now).equals(ApiEndpoints.rest(previous))
                || !ApiEndpoints.s3(now).equals(ApiEndpoints.s3(previous));
    }

    /** Of each group: id, desired and ready replicas, leader, and whether it is dedicated. */
    private static List<List<Object>> groups(StorageCluster cluster) {
        return Optional.ofNullable(cluster.getStatus()).stream()
                .flatMap(status -> status.groups().stream())
                .map(group -> Arrays.<Object>asList(
                        group.id(), group.replicas(), group.readyReplicas(), group.leader(), group.dedicated()))
                .toList();
    }

    @Override
    public UpdateControl<Volume> reconcile(Volume volume, Context<Volume> context) {
        Optional<StorageCluster> cluster = context.getSecondaryResource(StorageCluster.class);
        if (context.isPrimaryResourceDeleted()) {
            retryDelays.forget(volume);
            sizes.forget(volume);
            outOfService.forget(volume);
            statusWrittenByUid.remove(volume.getMetadata().getUid());
            restores.cancel(volume);
            sites.forget(volume);
            cluster.ifPresent(present -> lifecycle.recordLastPolicy(volume, present));
            return UpdateControl.noUpdate();
        }
        OldResources.removeFormerFinalizers(volume, context);
        if (volume.isMarkedForDeletion() || CustomResources.isPaused(volume)) {
            sites.pause(volume);
            return UpdateControl.noUpdate();
        }
        FormerUserMarks.removeUnnamed(context.getClient(), volume);
        CopiedDenials.reportKept(events, volume);
        return step(followClaims(volume, context), cluster, context);
    }

    private Volume followClaims(Volume volume, Context<Volume> context) {
        Optional<List<PersistentVolume>> naming = persistentVolumes.of(volume);
        if (naming.isPresent()) {
            return claims.step(
                    volume,
                    naming.get(),
                    context.getSecondaryResource(StorageUser.class),
                    context.getSecondaryResources(Snapshot.class),
                    context.getClient());
        }
        if (CustomResources.labels(volume).containsKey(VolumeMarks.CSI_DRIVER)
                && persistentVolumes.isStillForbidden()) {
            events.stopped(
                    volume,
                    Reason.CLAIM_NOT_FOLLOWED,
                    "it is not protected from deletion; let the operator list and watch PersistentVolumes");
        }
        return volume;
    }

    private UpdateControl<Volume> step(Volume volume, Optional<StorageCluster> cluster, Context<Volume> context) {
        Instant now = clock.instant();
        Optional<VolumeAssessment> assessed = cluster.isEmpty()
                ? Optional.of(VolumeAssessment.unavailable(clusterNotFound(volume)))
                : cluster.get().unreadable().isPresent()
                        ? Optional.of(VolumeAssessment.unavailable(new Explanation(
                                Reason.CLUSTER_UNREADABLE,
                                cluster.get().unreadable().get().message())))
                        : lifecycle.step(volume, cluster.get());
        if (assessed.isEmpty()) {
            return UpdateControl.<Volume>noUpdate().rescheduleAfter(retryDelays.soon());
        }
        VolumeAssessment assessment = assessed.get();
        if (assessment.volume().isPresent()
                && (volume.getStatus() == null || volume.getStatus().volumeId() == null)) {
            // Before the status names the volume, and clients can use it.
            FormerBucket.of(volume).ifPresent(bucket -> bucket.extendGrants(context.getClient(), volume, events));
        }
        assessment
                .volume()
                .ifPresent(stored -> Origin.record(
                        volume,
                        context.getClient(),
                        events,
                        Map.of(
                                VolumeMarks.DATA_SINCE,
                                Instant.ofEpochMilli(stored.getCreatedAtMs()).toString())));
        VolumeStatus status = VolumeStatusAssembler.status(volume, cluster.orElse(null), assessment, now);
        if (assessment.next() == NextRound.IMMEDIATE) {
            // The selected group is in the status now; the next step creates the volume there.
            return reconcile(writeAtOnce(volume, status, context), context);
        }
        boolean isCopying = assessment
                .volume()
                .filter(io.moorage.protocol.v1.Volume::hasCopying)
                .isPresent();
        if (isCopying) {
            // Most clones have their records within a moment, and only then is their use known.
            catalogs.invalidate(cluster.orElseThrow());
        }
        Duration next = isCopying || VolumeEncryption.isChanging(status)
                ? CHANGE_INTERVAL
                : retryDelays.until(assessment.next(), volume);
        if (assessment.volume().isPresent()
                && (volume.getStatus() == null || volume.getStatus().volumeId() == null)
                && persistentVolumes
                        .of(volume)
                        .filter(naming -> !naming.isEmpty())
                        .isPresent()) {
            // The volume of a claim is back. ClaimBinding needs a round with this status.
            next = retryDelays.soon();
        }
        if (assessment.ready()) {
            ScheduledSnapshots snapshots = new ScheduledSnapshots(
                    context.getClient(), snapshot -> snapshotLifecycle.release(snapshot, name -> cluster), events);
            Set<Snapshot> scheduled = context.getSecondaryResources(Snapshot.class).stream()
                    .filter(each -> CustomResources.labels(each).containsKey(SnapshotPlan.SCHEDULE_LABEL))
                    .collect(Collectors.toSet());
            snapshots.disown(volume, scheduled);
            ScheduledSnapshots.ScheduleResult result =
                    snapshots.run(volume, cluster.orElseThrow(), status, scheduled, now);
            status = result.status();
            Duration routine = next;
            next = result.nextDue().filter(due -> due.compareTo(routine) < 0).orElse(routine);
        }
        if (assessment.volume().isPresent()) {
            status = sites.step(
                    volume, cluster.orElseThrow(), assessment.volume().get(), status);
            Optional<Duration> failover = failOverClaims(volume, cluster.orElseThrow(), assessment, context);
            next = Collections.min(
                    List.of(next, VolumeSites.refreshInterval(status).orElse(next), failover.orElse(next)));
        } else {
            status = sites.suspend(volume, status, assessment.readiness());
        }
        recordChanges(volume, status);
        return write(volume, status, now).rescheduleAfter(next);
    }

    private Optional<Duration> failOverClaims(
            Volume volume, StorageCluster cluster, VolumeAssessment assessment, Context<Volume> context) {
        VolumeRef stored = new VolumeRef(
                volume.getMetadata().getName(),
                assessment.group().orElseThrow().id(),
                assessment.volume().orElseThrow().getId(),
                Consistency.CONSISTENCY_STRONG);
        return new ClaimFailover(context.getClient(), outOfService, events)
                .step(
                        volume,
                        persistentVolumes.of(volume).orElse(List.of()),
                        stored,
                        () -> catalogs.operations(cluster));
    }

    /** Writes a status in the middle of a round. */
    private static Volume writeAtOnce(Volume volume, VolumeStatus status, Context<Volume> context) {
        return context.getClient()
                .resource(CustomResources.statusPatch(volume, new Volume(), status))
                .subresource("status")
                .patch(new PatchContext.Builder()
                        .withPatchType(PatchType.SERVER_SIDE_APPLY)
                        .withFieldManager(Names.OPERATOR)
                        .withForce(true)
                        .build());
    }

    private static Explanation clusterNotFound(Volume volume) {
        return new Explanation(
                Reason.CLUSTER_NOT_FOUND,
                "StorageCluster " + volume.getSpec().clusterRef().name() + " does not exist in namespace "
                        + volume.getMetadata().getNamespace()
                        + "; create it, or create the Volume anew with another spec.clusterRef.name");
    }

    private UpdateControl<Volume> write(Volume volume, VolumeStatus status, Instant now) {
        VolumeStatus previous = volume.getStatus();
        String uid = volume.getMetadata().getUid();
        if (previous != null && !VolumeStatusAssembler.isSignificantChange(previous, status)) {
            boolean tooSoon = statusWrittenByUid
                    .getOrDefault(uid, Instant.EPOCH)
                    .plus(USAGE_INTERVAL)
                    .isAfter(now);
            if (tooSoon || !VolumeStatusAssembler.isChange(previous, status)) {
                return UpdateControl.noUpdate();
            }
        }
        statusWrittenByUid.put(uid, now);
        return UpdateControl.patchStatus(CustomResources.statusPatch(volume, new Volume(), status));
    }

    /**
     * Records an event when the status or reason of Ready or Degraded changes, other than while the volume is created.
     */
    private void recordChanges(Volume volume, VolumeStatus status) {
        VolumeStatus previous = volume.getStatus();
        boolean created = previous != null && previous.volumeId() != null;
        List<Condition> conditions = previous == null ? null : previous.conditions();
        StatusConditions.findChanged(conditions, status.conditions(), Moorage.READY)
                .filter(ready -> !Reason.CREATING.is(ready.getReason()))
                .ifPresent(ready -> recordChange(volume, ready, "True", "False", created));
        StatusConditions.findChanged(conditions, status.conditions(), Moorage.DEGRADED)
                .ifPresent(degraded -> recordChange(volume, degraded, "False", "True", created));
        StatusConditions.findChanged(conditions, status.conditions(), Moorage.SPACE_LOW)
                .ifPresent(low -> recordChange(volume, low, "False", "True", created));
    }

    private void recordChange(Volume volume, Condition condition, String healthy, String unhealthy, boolean created) {
        if (condition.getStatus().equals(unhealthy)) {
            events.warning(volume, Reason.of(condition.getReason()), condition.getMessage());
        } else if (condition.getStatus().equals(healthy) && created) {
            events.normal(volume, Reason.of(condition.getReason()), condition.getMessage());
        }
    }
}
