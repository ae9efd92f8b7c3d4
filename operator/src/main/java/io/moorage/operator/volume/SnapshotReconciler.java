package io.moorage.operator.volume;

import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.admin.jobs.DeletionLog;
import io.moorage.crds.Moorage;
import io.moorage.crds.Snapshot;
import io.moorage.crds.Snapshot.SnapshotStatus;
import io.moorage.crds.SnapshotStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.OldResources;
import io.moorage.operator.common.Origin;
import io.moorage.operator.common.ReferenceWatch;
import io.moorage.operator.common.RetryDelays;
import io.moorage.operator.common.RetryDelays.NextRound;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.errors.Reason;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Reconciles Snapshots: pins the states of volumes on the storage nodes, and deletes the Snapshot when it expires. {@link DeletedVolumes}
 * releases the state when the Snapshot was deleted. Thread-safe.
 */
@ControllerConfiguration(
        name = "snapshot",
        fieldManager = Names.OPERATOR,
        generationAwareEventProcessing = false,
        triggerReconcilerOnAllEvents = true,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class SnapshotReconciler implements Reconciler<Snapshot> {
    private final EventRecorder events;
    private final InstantSource clock;
    private final SnapshotLifecycle lifecycle;
    private final ClusterWideSnapshots clusterWide;
    private final RetryDelays retryDelays = new RetryDelays();

    /** @param catalogs shared by all reconcilers that query storage nodes */
    public SnapshotReconciler(VolumeCatalogs catalogs, EventRecorder events, InstantSource clock) {
        this.events = events;
        this.clock = clock;
        this.lifecycle = new SnapshotLifecycle(catalogs, events);
        this.clusterWide = new ClusterWideSnapshots(catalogs, events);
    }

    @Override
    public List<EventSource<?, Snapshot>> prepareEventSources(EventSourceContext<Snapshot> context) {
        return List.of(ReferenceWatch.create(
                context,
                Volume.class,
                Snapshot.class,
                "volumes-of-snapshots",
                snapshot -> isClusterWide(snapshot)
                        ? ""
                        : snapshot.getSpec().volumeRef().name(),
                SnapshotReconciler::concernsSnapshots,
                volume -> {}));
    }

    private static boolean isClusterWide(Snapshot snapshot) {
        return snapshot.getSpec().clusterRef() != null;
    }

    /** Whether a Volume was created, deleted, placed, or has become ready or unready. */
    private static boolean concernsSnapshots(Volume now, Volume previous) {
        return !Objects.equals(
                        now.getMetadata().getUid(), previous.getMetadata().getUid())
                || !Objects.equals(
                        now.getMetadata().getDeletionTimestamp(),
                        previous.getMetadata().getDeletionTimestamp())
                || !placement(now).equals(placement(previous));
    }

    private static String placement(Volume volume) {
        return volume.getStatus() == null
                ? ""
                : volume.getStatus().group() + "/" + volume.getStatus().volumeId() + "/"
                        + StatusConditions.isTrue(volume.getStatus().conditions(), Moorage.READY);
    }

    @Override
    public UpdateControl<Snapshot> reconcile(Snapshot snapshot, Context<Snapshot> context) {
        if (context.isPrimaryResourceDeleted()) {
            retryDelays.forget(snapshot);
            return UpdateControl.noUpdate();
        }
        OldResources.removeFormerFinalizers(snapshot, context);
        if (snapshot.isMarkedForDeletion() || CustomResources.isPaused(snapshot)) {
            return UpdateControl.noUpdate();
        }
        Instant now = clock.instant();
        String expireAfter = snapshot.getSpec().expireAfter();
        if (SnapshotLifecycle.expiration(snapshot.getStatus(), expireAfter)
                .filter(expiration -> !expiration.isAfter(now))
                .isPresent()) {
            return delete(snapshot, context, Reason.EXPIRED, "it is older than spec.expireAfter");
        }
        if (isClusterWide(snapshot)) {
            SnapshotStatusBuilder status = snapshot.getStatus() == null
                    ? SnapshotStatusBuilder.builder()
                    : SnapshotStatusBuilder.builder(snapshot.getStatus());
            SnapshotLifecycle.SnapshotStep step = clusterWide.step(
                    snapshot, status, name -> findCluster(snapshot, name, context), context.getClient());
            boolean isRecorded = recordOrigin(snapshot, step, context);
            return write(snapshot, step, step.status(snapshot, status, step.ready(), now), !isRecorded, now);
        }
        SnapshotLifecycle.SnapshotStep step = lifecycle.step(
                snapshot, context.getSecondaryResource(Volume.class), name -> findCluster(snapshot, name, context));
        boolean isOrphan = !step.ready() && CustomResources.labels(snapshot).containsKey(SnapshotPlan.SCHEDULE_LABEL);
        boolean isRecorded = recordOrigin(snapshot, step, context);
        if (isOrphan && step.readiness().reason() == Reason.STATE_LOST) {
            // Its schedule would wait for it for ever.
            return delete(snapshot, context, Reason.STATE_LOST, "its state is gone");
        }
        if (isOrphan && lifecycle.isDataDeleted(snapshot, name -> findCluster(snapshot, name, context))) {
            return delete(snapshot, context, Reason.VOLUME_DELETED, "the data of its Volume was deleted");
        }
        return write(snapshot, step, step.status(snapshot, now), isOrphan || !isRecorded, now);
    }

    private boolean recordOrigin(Snapshot snapshot, SnapshotLifecycle.SnapshotStep step, Context<Snapshot> context) {
        return !step.ready() || Origin.record(snapshot, context.getClient(), events);
    }

    /** Writes the status if it has changed, and schedules the next round. */
    private UpdateControl<Snapshot> write(
            Snapshot snapshot,
            SnapshotLifecycle.SnapshotStep step,
            SnapshotStatus status,
            boolean needsRounds,
            Instant now) {
        UpdateControl<Snapshot> control = UpdateControl.noUpdate();
        if (!status.equals(snapshot.getStatus())) {
            recordChange(snapshot, step);
            control = UpdateControl.patchStatus(CustomResources.statusPatch(snapshot, new Snapshot(), status));
        }
        if (step.next() != NextRound.ROUTINE) {
            return control.rescheduleAfter(retryDelays.until(step.next(), snapshot));
        }
        if (needsRounds) {
            // A ready snapshot only lacks its origin.
            return control.rescheduleAfter(
                    step.ready() ? Origin.RETRY_AFTER : retryDelays.until(NextRound.ROUTINE, snapshot));
        }
        // A snapshot that is ready needs no routine checks, only a timer for its expiration.
        retryDelays.forget(snapshot);
        Optional<Instant> expiration =
                SnapshotLifecycle.expiration(status, snapshot.getSpec().expireAfter());
        return expiration.isEmpty() ? control : control.rescheduleAfter(RetryDelays.timer(now, expiration.get()));
    }

    /** Records a warning when the snapshot begins to wait for something else than before. */
    private void recordChange(Snapshot snapshot, SnapshotLifecycle.SnapshotStep step) {
        Explanation readiness = step.readiness();
        boolean known = snapshot.getStatus() != null
                && StatusConditions.find(snapshot.getStatus().conditions(), Moorage.READY)
                        .filter(condition -> readiness.reason().is(condition.getReason()))
                        .isPresent();
        if (!known && step.next() == NextRound.AFTER_BACK_OFF) {
            events.warning(snapshot, readiness.reason(), readiness.message());
        }
    }

    private static Optional<StorageCluster> findCluster(Snapshot snapshot, String name, Context<Snapshot> context) {
        return Optional.ofNullable(context.getClient()
                .resources(StorageCluster.class)
                .inNamespace(snapshot.getMetadata().getNamespace())
                .withName(name)
                .get());
    }

    /** Frees the space at once; after a deletion by others it stays for spec.keepDeletedFor of the StorageCluster. */
    private UpdateControl<Snapshot> delete(Snapshot snapshot, Context<Snapshot> context, Reason reason, String why) {
        events.normal(snapshot, reason, "deleting it, because " + why);
        // The resource goes first: if Kubernetes refuses that, the Snapshot must still have its state.
        context.getClient().resource(snapshot).delete();
        DeletionLog.record("deleted Snapshot " + Cache.metaNamespaceKeyFunc(snapshot), why);
        if (isClusterWide(snapshot)) {
            clusterWide.release(snapshot, name -> findCluster(snapshot, name, context), context.getClient());
        } else {
            lifecycle.release(snapshot, name -> findCluster(snapshot, name, context));
        }
        return UpdateControl.noUpdate();
    }
}
