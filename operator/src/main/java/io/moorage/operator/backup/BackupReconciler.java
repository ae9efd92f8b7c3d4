package io.moorage.operator.backup;

import static io.moorage.protocol.text.Mappers.LENIENT_JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.client.MoorageException;
import io.moorage.crds.Backup;
import io.moorage.crds.Backup.BackupStatus;
import io.moorage.crds.BackupStatusBuilder;
import io.moorage.crds.CommonTypes.BackupRepository;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.Moorage;
import io.moorage.crds.PromisedSpace;
import io.moorage.operator.backup.BackupState.NotReadyException;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.Origin;
import io.moorage.operator.common.RetryDelays;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.mover.Movers;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.text.Plurals;
import io.moorage.protocol.v1.BackupResult;
import io.moorage.protocol.v1.BackupWork;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Reconciles Backups: has the cluster's mover copy the volume, and reports the progress. The mover tries a failed copy again until the
 * deadline has passed. Thread-safe.
 */
@ControllerConfiguration(
        name = "backup",
        fieldManager = Names.OPERATOR,
        generationAwareEventProcessing = false,
        triggerReconcilerOnAllEvents = true,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class BackupReconciler implements Reconciler<Backup> {
    /** Annotation: "true" lets a Backup create its repository, although earlier Backups were stored at that URL. */
    public static final String NEW_REPOSITORY = "moorage.io/new-repository";

    /** Annotation of a Volume: the id of the lost server from which it was restored. The backups of both count as those of one server. */
    public static final String SUCCEEDS = "moorage.io/succeeds";

    /** Annotation: the status of a Backup that has ended, with its first {@link #SAVED_KEYS} unreadable keys. */
    private static final String RESULT = "moorage.io/result";

    private static final int SAVED_KEYS = 10;

    /** The round that follows the last status forgets the job. */
    private static final Duration CLEAN_UP_DELAY = Duration.ofSeconds(1);

    private final KubernetesClient kubernetes;
    private final Movers movers;
    private final EventRecorder events;
    private final InstantSource clock;
    private final RetryDelays retryDelays = new RetryDelays();

    public BackupReconciler(KubernetesClient kubernetes, Movers movers, EventRecorder events, InstantSource clock) {
        this.kubernetes = kubernetes;
        this.movers = movers;
        this.events = events;
        this.clock = clock;
    }

    /** Whether nothing more will happen: it is complete, or was given up. */
    static boolean hasEnded(Backup backup) {
        BackupStatus status = backup.getStatus();
        return status != null
                && (status.completionTime() != null
                        || StatusConditions.find(status.conditions(), Moorage.READY)
                                .filter(ready -> Reason.DEADLINE_EXCEEDED.is(ready.getReason()))
                                .isPresent());
    }

    /** Whether the copy runs or is queued. That includes the time in which its mover restarts. */
    static boolean isCopying(Backup backup) {
        return backup.getStatus() != null
                && StatusConditions.find(backup.getStatus().conditions(), Moorage.READY)
                        .filter(ready ->
                                Reason.COPYING.is(ready.getReason()) || Reason.MOVER_UNAVAILABLE.is(ready.getReason()))
                        .isPresent();
    }

    @Override
    public UpdateControl<Backup> reconcile(Backup backup, Context<Backup> context) {
        String job = "backup/" + backup.getMetadata().getName();
        if (context.isPrimaryResourceDeleted() || hasEnded(backup)) {
            movers.cancel(backup, job);
            retryDelays.forget(backup);
            if (!context.isPrimaryResourceDeleted()) {
                if (!saveResult(backup)) {
                    return UpdateControl.<Backup>noUpdate().rescheduleAfter(Origin.RETRY_AFTER);
                }
                if (!CustomResources.isPaused(backup)
                        && !Objects.equals(
                                backup.getStatus().observedGeneration(),
                                backup.getMetadata().getGeneration())) {
                    return write(backup, forPresentGeneration(backup), CLEAN_UP_DELAY);
                }
            }
            return UpdateControl.noUpdate();
        }
        Optional<BackupStatus> saved = savedResult(backup);
        if (saved.isPresent()) {
            return write(backup, saved.get(), Duration.ZERO);
        }
        if (backup.isMarkedForDeletion() || CustomResources.isPaused(backup)) {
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
        Explanation why;
        Duration next;
        try {
            JobStatus copy = movers.want(backup, job, backup.getSpec(), () -> request(backup, context));
            if (copy.getState() == JobState.JOB_STATE_DONE) {
                return write(backup, complete(backup, status, copy.getBackup(), now), CLEAN_UP_DELAY);
            }
            boolean hasFailed = !copy.getError().isEmpty();
            why = hasFailed
                    ? new Explanation(Reason.COPY_FAILED, copy.getError())
                    : new Explanation(
                            Reason.COPYING,
                            CopyProgress.describe(copy, copy.getBackup().getEntries() + " entries"));
            next = hasFailed ? CopyProgress.POLL_INTERVAL : CopyProgress.pollInterval(status.startTime(), now);
        } catch (IOException e) {
            why = new Explanation(
                    e instanceof NotReadyException ? Reason.SOURCE_NOT_READY : Reason.COPY_FAILED, Reasons.of(e));
            next = retryDelays.backOff(backup);
        } catch (MoorageException e) {
            why = new Explanation(Reason.MOVER_UNAVAILABLE, e.getMessage());
            next = CopyProgress.POLL_INTERVAL;
        }
        if (now.isAfter(end)) {
            movers.cancel(backup, job);
            Explanation givenUp = new Explanation(
                    Reason.DEADLINE_EXCEEDED,
                    "it was not complete after spec.deadline, "
                            + backup.getSpec().deadline()
                            + (why.reason() == Reason.COPYING ? "" : "; the last attempt failed: " + why.message()));
            events.warning(backup, givenUp.reason(), givenUp.message());
            return write(backup, conditions(backup, status, givenUp, StatusConditions.IDLE, now), CLEAN_UP_DELAY);
        }
        if (why.reason() == Reason.COPY_FAILED) {
            events.warning(backup, why.reason(), why.message());
        }
        return write(backup, conditions(backup, status, why, why, now), next);
    }

    /** The result of a Backup stands although its deadline or rate is edited later. Deployment tools wait until the status says so. */
    private static BackupStatus forPresentGeneration(Backup backup) {
        Long generation = backup.getMetadata().getGeneration();
        return BackupStatusBuilder.builder(backup.getStatus())
                .observedGeneration(generation)
                .conditions(backup.getStatus().conditions().stream()
                        .map(condition -> condition
                                .edit()
                                .withObservedGeneration(generation)
                                .build())
                        .toList())
                .build();
    }

    /** Without its status, a Backup that is restored with Kubernetes would copy the present state under its former name. */
    private boolean saveResult(Backup backup) {
        BackupStatus brief = BackupStatusBuilder.builder(backup.getStatus())
                .unreadable(backup.getStatus().unreadable().stream()
                        .limit(SAVED_KEYS)
                        .toList())
                .build();
        return Origin.record(
                backup,
                kubernetes,
                events,
                Map.of(RESULT, kubernetes.getKubernetesSerialization().asJson(brief)));
    }

    private static Optional<BackupStatus> savedResult(Backup backup) {
        String result = CustomResources.annotations(backup).get(RESULT);
        try {
            return result == null || !Origin.isRestored(backup)
                    ? Optional.empty()
                    : Optional.ofNullable(LENIENT_JSON.readValue(result, BackupStatus.class));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    private BackupStatus conditions(
            Backup backup, BackupStatusBuilder status, Explanation notReady, Explanation progress, Instant now) {
        Long generation = backup.getMetadata().getGeneration();
        return status.observedGeneration(generation)
                .conditions(new StatusConditions(status.conditions(), generation, now)
                        .set(Moorage.READY, false, notReady)
                        .set(Moorage.PROGRESSING, progress != StatusConditions.IDLE, progress)
                        .summarizeReady(Set.of(Reason.DEADLINE_EXCEEDED))
                        .list())
                .build();
    }

    private BackupStatus complete(Backup backup, BackupStatusBuilder status, BackupResult result, Instant now) {
        String size = ByteSize.formatQuantity(result.getLogicalBytes());
        Explanation ready = new Explanation(
                Reason.COMPLETE,
                "backup " + result.getId().substring(0, 8) + " has " + Plurals.count(result.getEntries(), "entry")
                        + " (" + ByteSize.format(result.getLogicalBytes()) + ")"
                        + (result.getNoncurrentVersions() == 0
                                ? ""
                                : " and " + Plurals.count(result.getNoncurrentVersions(), "noncurrent version"))
                        + "; " + ByteSize.format(result.getCopiedBytes()) + " had changed and were read");
        List<String> unreadable = result.getUnreadableList();
        long count = Math.max(unreadable.size(), result.getMissingFiles());
        Explanation missing = new Explanation(
                Reason.FILES_MISSING,
                count + " files could not be read and are missing: "
                        + unreadable.subList(0, Math.min(3, unreadable.size())) + "; see status.unreadable"
                        + (count > unreadable.size()
                                ? " for the first ones, and the file VOLUME.missing of the backup for all"
                                : ""));
        Long generation = backup.getMetadata().getGeneration();
        StatusConditions conditions = new StatusConditions(status.conditions(), generation, now)
                .set(Moorage.READY, true, ready)
                .set(Moorage.PROGRESSING, false, StatusConditions.IDLE)
                .set(Moorage.DEGRADED, !unreadable.isEmpty(), unreadable.isEmpty() ? ready : missing)
                .summarizeReady(Set.of());
        if (unreadable.isEmpty()) {
            events.normal(backup, ready.reason(), ready.message());
        } else {
            events.warning(backup, missing.reason(), missing.message());
        }
        return status.observedGeneration(generation)
                .conditions(conditions.list())
                .backupId(result.getId())
                .version(result.getVersion())
                .entries(result.getEntries())
                .size(new Quantity(size))
                .copiedBytes(result.getCopiedBytes())
                .unreadable(List.copyOf(unreadable))
                .completionTime(now.toString())
                .build();
    }

    private static UpdateControl<Backup> write(Backup backup, BackupStatus status, Duration next) {
        UpdateControl<Backup> control = status.equals(backup.getStatus())
                ? UpdateControl.noUpdate()
                : UpdateControl.patchStatus(CustomResources.statusPatch(backup, new Backup(), status));
        return next.isZero() ? control : control.rescheduleAfter(next);
    }

    /** Whether another Backup of the namespace was stored in the same repository, or the volume was restored from there. */
    private static boolean expectsRepository(Backup backup, BackupState state, Context<Backup> context) {
        String address = addressOf(backup.getSpec().repository());
        boolean isOrigin = Optional.ofNullable(state.resource().getSpec().restoreFrom())
                .filter(origin -> addressOf(origin.repository()).equals(address))
                .isPresent();
        return !Boolean.parseBoolean(CustomResources.annotations(backup).get(NEW_REPOSITORY))
                && (isOrigin
                        || context.getPrimaryCache()
                                .list(backup.getMetadata().getNamespace())
                                .filter(other ->
                                        isStored(other) && other.unreadable().isEmpty())
                                .anyMatch(other ->
                                        addressOf(other.getSpec().repository()).equals(address)));
    }

    static boolean isStored(Backup backup) {
        return backup.getStatus() != null && backup.getStatus().backupId() != null;
    }

    private static String addressOf(BackupRepository repository) {
        return (repository.endpoint() + "/ " + repository.url() + "/").replaceAll("/+", "/");
    }

    private Movers.JobRequest request(Backup backup, Context<Backup> context) throws IOException {
        BackupState state = BackupState.find(kubernetes, backup);
        BackupWork.Builder work = BackupWork.newBuilder()
                .setVolume(Movers.volume(state.volume()))
                .setRepository(movers.credentials()
                        .repository(state.cluster(), backup.getSpec().repository()))
                .setBytesPerSecond(PromisedSpace.bytes(backup.getSpec().bytesPerSecond()))
                .setCluster(state.cluster().getMetadata().getName())
                .setResources(SavedResources.yaml(kubernetes, state))
                .setExpectsRepository(expectsRepository(backup, state, context))
                .setVolumeUid(state.resource().getMetadata().getUid())
                .setSchedule(CustomResources.annotations(backup).getOrDefault(ScheduledBackupReconciler.SCHEDULE, ""))
                .setSucceeds(CustomResources.annotations(state.resource()).getOrDefault(SUCCEEDS, ""))
                .setNodes(DesiredNodes.of(state.cluster()))
                .setEncrypted(CustomResources.isEncrypted(state.resource()));
        state.snapshot()
                .ifPresent(snapshot -> work.setSnapshotVersion(snapshot.version())
                        .setSnapshotTimeMs(
                                Instant.parse(snapshot.creationTime()).toEpochMilli()));
        return new Movers.JobRequest(state.cluster(), JobSpec.newBuilder().setBackup(work));
    }
}
