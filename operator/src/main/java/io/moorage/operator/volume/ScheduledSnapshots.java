package io.moorage.operator.volume;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.moorage.admin.jobs.DeletionLog;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Snapshot;
import io.moorage.crds.Snapshot.SnapshotSpec;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.SnapshotSchedule;
import io.moorage.crds.VolumeStatus;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.OldResources;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Creates and deletes the Snapshots that a Volume's schedule asks for. */
final class ScheduledSnapshots {
    private static final DateTimeFormatter NAME_SUFFIX =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmm").withZone(ZoneOffset.UTC);

    /** Annotation of a scheduled snapshot: "true" if the cluster's schedule created it. That schedule deletes no others. */
    private static final String BY_CLUSTER = "moorage.io/scheduled-by-cluster";

    private final KubernetesClient kubernetes;
    private final Consumer<Snapshot> release;
    private final EventRecorder events;

    /** @param release frees the state of a snapshot on the storage nodes */
    ScheduledSnapshots(KubernetesClient kubernetes, Consumer<Snapshot> release, EventRecorder events) {
        this.kubernetes = kubernetes;
        this.release = release;
        this.events = events;
    }

    /**
     * @param status the given status with the times of the schedule
     * @param nextDue time until the next snapshot is due; empty if none will be
     */
    record ScheduleResult(VolumeStatus status, Optional<Duration> nextDue) {
        static ScheduleResult nothingDue(VolumeStatus status) {
            return new ScheduleResult(
                    VolumeStatusBuilder.builder(status).nextSnapshotTime(null).build(), Optional.empty());
        }
    }

    /** Returns the schedule of a volume, or else that of its cluster. @param cluster null if it does not exist */
    static Optional<SnapshotSchedule> scheduleOf(Volume volume, StorageCluster cluster) {
        return Optional.ofNullable(volume.getSpec().snapshots())
                .or(() -> Optional.ofNullable(cluster)
                        .map(present -> present.getSpec().snapshots()));
    }

    /** Names the field that has the schedule of a volume, for messages. */
    static String fieldOf(Volume volume) {
        return volume.getSpec().snapshots() == null ? "the StorageCluster's spec.snapshots" : "spec.snapshots";
    }

    /** Creates the snapshot that is due and deletes expired ones. @param status new status of the volume */
    ScheduleResult run(
            Volume volume, StorageCluster cluster, VolumeStatus status, Collection<Snapshot> scheduled, Instant now) {
        Optional<SnapshotSchedule> schedule = scheduleOf(volume, cluster);
        if (schedule.isEmpty()) {
            return ScheduleResult.nothingDue(status);
        }
        // A schedule that is new or was suspended does not catch up on earlier times.
        boolean running = volume.getStatus() != null && volume.getStatus().nextSnapshotTime() != null;
        Instant since =
                running ? Instant.parse(volume.getStatus().nextSnapshotTime()).minusSeconds(1) : now;
        List<Snapshot> managed = scheduled.stream()
                .filter(snapshot -> volume.getSpec().snapshots() != null
                        || Boolean.parseBoolean(
                                CustomResources.annotations(snapshot).get(BY_CLUSTER)))
                .toList();
        SnapshotPlan plan;
        try {
            plan = SnapshotPlan.of(schedule.get(), since, managed, now);
        } catch (IllegalArgumentException e) {
            events.warning(volume, Reason.INVALID_SCHEDULE, fieldOf(volume) + ": " + e.getMessage());
            return ScheduleResult.nothingDue(status);
        }
        VolumeStatusBuilder times = VolumeStatusBuilder.builder(status)
                .nextSnapshotTime(plan.next().map(Instant::toString).orElse(null));
        if (plan.due().isPresent()) {
            Instant due = plan.due().get();
            if (attempt(volume, "create the Snapshot that is due", () -> create(volume, due))) {
                times.lastSnapshotTime(due.toString());
            } else {
                times.nextSnapshotTime(due.toString());
            }
        }
        if (!plan.skipped().isEmpty()) {
            events.warning(volume, Reason.SNAPSHOT_SKIPPED, plan.skipped());
        }
        for (Snapshot snapshot : plan.expired()) {
            // The resource goes first: if Kubernetes refuses that, the Snapshot must still have its state.
            if (!attempt(
                    volume,
                    "delete Snapshot " + snapshot.getMetadata().getName(),
                    kubernetes.resource(snapshot)::delete)) {
                break;
            }
            DeletionLog.record(
                    "deleted Snapshot " + Cache.metaNamespaceKeyFunc(snapshot) + " of Volume "
                            + volume.getMetadata().getName(),
                    fieldOf(volume) + ".keep");
            events.normal(
                    volume,
                    Reason.SNAPSHOT_EXPIRED,
                    "deleted Snapshot " + snapshot.getMetadata().getName() + ", because " + fieldOf(volume)
                            + ".keep does not keep it");
            release.accept(snapshot);
        }
        return new ScheduleResult(
                times.build(),
                plan.next().map(next -> Duration.between(now, next).plusMillis(50)));
    }

    /**
     * Removes the owner that earlier versions set, so that Kubernetes keeps the Snapshots of a deleted Volume: its data may stay or be
     * brought back. {@link SnapshotReconciler} deletes them with the data.
     */
    void disown(Volume volume, Collection<Snapshot> scheduled) {
        for (Snapshot snapshot : scheduled) {
            if (OldResources.hasFormerOwner(snapshot)) {
                attempt(
                        volume,
                        "remove the owner of Snapshot " + snapshot.getMetadata().getName(),
                        () -> kubernetes.resource(snapshot).edit(current -> {
                            current.getMetadata().setOwnerReferences(null);
                            return current;
                        }));
            }
        }
    }

    /** Returns whether Kubernetes has made the change. A refusal must not end the round, which also ends the leases of lost machines. */
    private boolean attempt(Volume volume, String action, Runnable change) {
        try {
            change.run();
            return true;
        } catch (KubernetesClientException e) {
            events.stopped(volume, Reason.SCHEDULE_REFUSED, "cannot " + action + ": " + Reasons.of(e));
            return false;
        }
    }

    /** Idempotent, because the name contains the time at which the snapshot was due. */
    private void create(Volume volume, Instant due) {
        Snapshot snapshot = new Snapshot();
        String name = volume.getMetadata().getName();
        snapshot.setMetadata(new ObjectMetaBuilder()
                .withName(name + "-" + NAME_SUFFIX.format(due))
                .withNamespace(volume.getMetadata().getNamespace())
                .withLabels(Map.of(SnapshotPlan.SCHEDULE_LABEL, name, Names.MANAGED_BY, Names.OPERATOR))
                .withAnnotations(Map.of(
                        SnapshotPlan.DUE_ANNOTATION,
                        due.toString(),
                        BY_CLUSTER,
                        Boolean.toString(volume.getSpec().snapshots() == null)))
                .build());
        snapshot.setSpec(new SnapshotSpec(new Reference(name), null, null));
        try {
            kubernetes.resource(snapshot).create();
            events.normal(
                    volume,
                    Reason.SNAPSHOT_SCHEDULED,
                    "created Snapshot " + snapshot.getMetadata().getName());
        } catch (KubernetesClientException e) {
            if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
                throw e;
            }
        }
    }
}
