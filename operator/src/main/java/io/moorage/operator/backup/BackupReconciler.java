package io.moorage.operator.backup;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.MoorageClient;
import io.moorage.crds.Backup;
import io.moorage.crds.Backup.BackupStatus;
import io.moorage.crds.BackupStatusBuilder;
import io.moorage.crds.Moorage;
import io.moorage.crds.Snapshot.SnapshotStatus;
import io.moorage.operator.backup.BackupState.NotReadyException;
import io.moorage.operator.backup.CopyTasks.CopyTask;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.RetryDelays;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.v1.Pin;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Reconciles Backups: copies the volume in the background, and reports the progress. A failed copy is tried again until the deadline
 * has passed. Thread-safe.
 */
@ControllerConfiguration(
        name = "backup",
        fieldManager = Names.OPERATOR,
        generationAwareEventProcessing = false,
        triggerReconcilerOnAllEvents = true,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class BackupReconciler implements Reconciler<Backup> {
    /** Reason of a Ready condition: the backup was given up. */
    static final String GIVEN_UP = "DeadlineExceeded";

    private static final int SHOWN_KEYS = 100;

    private final KubernetesClient kubernetes;
    private final ClusterClients clients;
    private final RepositoryAccess repositories;
    private final CopyTasks tasks;
    private final EventRecorder events;
    private final InstantSource clock;
    private final RetryDelays retryDelays = new RetryDelays();
    /** What finished copies found, by UID, until it is in the status. */
    private final Map<String, Copied> results = new ConcurrentHashMap<>();

    private record Copied(StoredBackup backup, VolumeBackup.Progress progress) {}

    public BackupReconciler(
            KubernetesClient kubernetes,
            ClusterClients clients,
            RepositoryAccess repositories,
            CopyTasks tasks,
            EventRecorder events,
            InstantSource clock) {
        this.kubernetes = kubernetes;
        this.clients = clients;
        this.repositories = repositories;
        this.tasks = tasks;
        this.events = events;
        this.clock = clock;
    }

    /** Whether nothing more will happen: it is complete, or was given up. */
    static boolean hasEnded(Backup backup) {
        BackupStatus status = backup.getStatus();
        return status != null
                && (status.completionTime() != null
                        || StatusConditions.find(status.conditions(), Moorage.READY)
                                .filter(ready -> GIVEN_UP.equals(ready.getReason()))
                                .isPresent());
    }

    @Override
    public UpdateControl<Backup> reconcile(Backup backup, Context<Backup> context) {
        String uid = backup.getMetadata().getUid();
        if (context.isPrimaryResourceDeleted()) {
            tasks.end(uid);
            results.remove(uid);
            retryDelays.forget(backup);
            return UpdateControl.noUpdate();
        }
        if (backup.isMarkedForDeletion() || CustomResources.isPaused(backup) || hasEnded(backup)) {
            return UpdateControl.noUpdate();
        }
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        BackupStatusBuilder status = backup.getStatus() == null
                ? BackupStatusBuilder.builder()
                : BackupStatusBuilder.builder(backup.getStatus());
        if (status.startTime() == null) {
            status.startTime(now.toString());
        }
        Instant end = Instant.parse(status.startTime())
                .plus(GoDuration.parse(backup.getSpec().deadline()));
        Optional<CopyTask> task = tasks.find(uid);
        Copied copied = results.get(uid);
        if (task.isPresent() && task.get().isDone() && copied != null) {
            tasks.end(uid);
            results.remove(uid);
            return write(backup, complete(backup, status, copied, now), Duration.ZERO);
        }
        Optional<String> failure = task.filter(CopyTask::isDone)
                .map(done -> done.failure().map(CopyTasks::explain).orElse("it was interrupted"));
        if (now.isAfter(end)) {
            tasks.end(uid);
            Explanation why = new Explanation(
                    GIVEN_UP,
                    "it was not complete after spec.deadline, "
                            + backup.getSpec().deadline()
                            + failure.map(last -> "; the last attempt failed: " + last)
                                    .orElse(""));
            events.warning(backup, why.reason(), why.message());
            return write(backup, conditions(backup, status, why, StatusConditions.IDLE, now), Duration.ZERO);
        }
        if (failure.isPresent()) {
            tasks.end(uid);
            Explanation why = new Explanation("CopyFailed", failure.get());
            events.warning(backup, why.reason(), why.message());
            return write(backup, conditions(backup, status, why, why, now), retryDelays.backOff(backup));
        }
        if (task.isEmpty()) {
            try {
                BackupState state = BackupState.find(kubernetes, backup);
                task = Optional.of(tasks.start(uid, progress -> copy(backup, state, progress)));
            } catch (NotReadyException e) {
                Explanation why = new Explanation("SourceNotReady", e.getMessage());
                return write(backup, conditions(backup, status, why, why, now), retryDelays.backOff(backup));
            }
        }
        Explanation progress = new Explanation("Copying", task.get().progress());
        return write(
                backup,
                conditions(backup, status, progress, progress, now),
                task.get().pollInterval());
    }

    private BackupStatus conditions(
            Backup backup, BackupStatusBuilder status, Explanation notReady, Explanation progress, Instant now) {
        Long generation = backup.getMetadata().getGeneration();
        return status.observedGeneration(generation)
                .conditions(new StatusConditions(status.conditions(), generation, now)
                        .set(Moorage.READY, false, notReady)
                        .set(Moorage.PROGRESSING, progress != StatusConditions.IDLE, progress)
                        .list())
                .build();
    }

    private BackupStatus complete(Backup backup, BackupStatusBuilder status, Copied copied, Instant now) {
        VolumeBackup.Progress progress = copied.progress();
        String size = ByteSize.formatQuantity(progress.bytes());
        Explanation ready = new Explanation(
                "Complete",
                "backup " + copied.backup().id().substring(0, 8) + " has " + progress.entries()
                        + (progress.entries() == 1 ? " entry (" : " entries (") + size + "); "
                        + ByteSize.formatQuantity(progress.copiedBytes()) + " had changed and were read");
        List<String> unreadable = progress.unreadable();
        Explanation missing = new Explanation(
                "FilesMissing",
                unreadable.size() + " files could not be read and are missing: "
                        + unreadable.subList(0, Math.min(3, unreadable.size())) + "; see status.unreadable");
        Long generation = backup.getMetadata().getGeneration();
        StatusConditions conditions = new StatusConditions(status.conditions(), generation, now)
                .set(Moorage.READY, true, ready)
                .set(Moorage.PROGRESSING, false, StatusConditions.IDLE)
                .set(Moorage.DEGRADED, !unreadable.isEmpty(), unreadable.isEmpty() ? ready : missing);
        if (unreadable.isEmpty()) {
            events.normal(backup, ready.reason(), ready.message());
        } else {
            events.warning(backup, missing.reason(), missing.message());
        }
        return status.observedGeneration(generation)
                .conditions(conditions.list())
                .backupId(copied.backup().id())
                .version(copied.backup()
                        .tag(StoredBackup.VERSION)
                        .map(Long::valueOf)
                        .orElse(null))
                .entries(progress.entries())
                .size(new Quantity(size))
                .copiedBytes(progress.copiedBytes())
                .unreadable(unreadable.subList(0, Math.min(SHOWN_KEYS, unreadable.size())))
                .completionTime(now.toString())
                .build();
    }

    private static UpdateControl<Backup> write(Backup backup, BackupStatus status, Duration next) {
        UpdateControl<Backup> control = status.equals(backup.getStatus())
                ? UpdateControl.noUpdate()
                : UpdateControl.patchStatus(CustomResources.statusPatch(backup, new Backup(), status));
        return next.isZero() ? control : control.rescheduleAfter(next);
    }

    private void copy(Backup backup, BackupState state, Consumer<String> onProgress) throws Exception {
        String uid = backup.getMetadata().getUid();
        MoorageClient client = clients.get(state.cluster(), kubernetes);
        try (Repository repository = repositories.open(
                backup.getMetadata().getNamespace(), backup.getSpec().repository(), Repository.Access.APPEND)) {
            if (state.snapshot().isPresent()) {
                SnapshotStatus snapshot = state.snapshot().get();
                copy(
                        backup,
                        state,
                        client,
                        repository,
                        snapshot.version(),
                        Instant.parse(snapshot.creationTime()),
                        onProgress);
            } else {
                try (BackupPin pin = new BackupPin(client, state.volume(), uid, tasks)) {
                    Pin pinned = pin.pin();
                    Instant time = Instant.ofEpochMilli(pinned.getCreatedAtMs());
                    copy(backup, state, client, repository, pinned.getVersion(), time, onProgress);
                }
            }
        }
    }

    private void copy(
            Backup backup,
            BackupState state,
            MoorageClient client,
            Repository repository,
            long version,
            Instant time,
            Consumer<String> onProgress)
            throws Exception {
        VolumeBackup copy = new VolumeBackup(
                client.store(state.volume()),
                repository,
                version,
                Quantity.getAmountInBytes(backup.getSpec().bytesPerSecond()).doubleValue(),
                progress -> onProgress.accept(progress.entries() + " entries ("
                        + ByteSize.formatQuantity(progress.bytes()) + ") are listed so far, of which "
                        + ByteSize.formatQuantity(progress.copiedBytes()) + " were read"));
        List<String> tags = new ArrayList<>(List.of(
                StoredBackup.VERSION + "=" + version,
                RepositoryMaintenance.VOLUME_UID_TAG + "="
                        + state.resource().getMetadata().getUid()));
        Optional.ofNullable(CustomResources.annotations(backup).get(ScheduledBackupReconciler.SCHEDULE))
                .ifPresent(schedule -> tags.add(RepositoryMaintenance.SCHEDULE_TAG + "=" + schedule));
        if (CustomResources.isEncrypted(state.resource())) {
            tags.add(VolumeBackup.ENCRYPTED + "=true");
        }
        StoredBackup stored =
                copy.run(time, state.cluster().getMetadata().getName(), SavedResources.yaml(kubernetes, state), tags);
        results.put(backup.getMetadata().getUid(), new Copied(stored, copy.progress()));
    }
}
