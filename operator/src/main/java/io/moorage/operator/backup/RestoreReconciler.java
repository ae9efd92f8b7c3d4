package io.moorage.operator.backup;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.backup.RestoreReport;
import io.moorage.backup.RestoreReport.Outcome;
import io.moorage.backup.VolumeBackup;
import io.moorage.crds.Moorage;
import io.moorage.crds.Restore;
import io.moorage.crds.Restore.RestoreSpec;
import io.moorage.crds.Restore.RestoreStatus;
import io.moorage.crds.Restore.RestoredKeys;
import io.moorage.crds.RestoreStatusBuilder;
import io.moorage.operator.backup.CopyTasks.CopyTask;
import io.moorage.operator.backup.RestoreSteps.Prepared;
import io.moorage.operator.backup.RestoreSteps.RefusedException;
import io.moorage.operator.backup.RestoreSteps.Result;
import io.moorage.operator.backup.RestoreSteps.Snapshotted;
import io.moorage.operator.backup.RestoreSteps.Written;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.RetryDelays;
import io.moorage.operator.common.StatusConditions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Reconciles Restores: runs {@link RestoreSteps} in the background, and reports. The status is the only state: {@code backupId} and
 * {@code undoSnapshot} say which steps are done, and {@code completionTime} that the restore has ended. Thread-safe.
 */
@ControllerConfiguration(
        name = "restore",
        fieldManager = Names.OPERATOR,
        generationAwareEventProcessing = false,
        triggerReconcilerOnAllEvents = true,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class RestoreReconciler implements Reconciler<Restore> {
    /** Reason of the Ready condition: an attempt has failed, and another one follows. */
    public static final String RETRYING = "CopyFailed";
    /** Reason: the restore cannot be carried out, and has ended. */
    public static final String REFUSED = "Refused";
    /** Reason: the restore has ended, and could not write or delete some keys. */
    public static final String INCOMPLETE = "Incomplete";
    /** Reason: the restore was given up. */
    public static final String GIVEN_UP = BackupReconciler.GIVEN_UP;

    private static final String COMPLETE = "Complete";
    private static final int KEYS_IN_MESSAGE = 5;

    private final KubernetesClient kubernetes;
    private final RestoreSteps steps;
    private final CopyTasks tasks;
    private final EventRecorder events;
    private final InstantSource clock;
    private final RetryDelays retryDelays = new RetryDelays();
    /** The results of finished steps, by UID, until they are in the status. */
    private final Map<String, Result> results = new ConcurrentHashMap<>();

    public RestoreReconciler(
            KubernetesClient kubernetes,
            ClusterClients clients,
            RepositoryAccess repositories,
            CopyTasks tasks,
            EventRecorder events,
            InstantSource clock) {
        this.kubernetes = kubernetes;
        this.steps = new RestoreSteps(kubernetes, clients, repositories);
        this.tasks = tasks;
        this.events = events;
        this.clock = clock;
    }

    @Override
    public UpdateControl<Restore> reconcile(Restore cached, Context<Restore> context) {
        String uid = cached.getMetadata().getUid();
        // The cache may lack the last status, and a step must not start from an earlier one.
        Restore restore = context.isPrimaryResourceDeleted() || hasEnded(cached)
                ? null
                : kubernetes.resource(cached).get();
        if (restore == null
                || !uid.equals(restore.getMetadata().getUid())
                || restore.isMarkedForDeletion()
                || CustomResources.isPaused(restore)
                || hasEnded(restore)) {
            endTask(uid);
            retryDelays.forget(cached);
            return UpdateControl.noUpdate();
        }
        RestoreStatusBuilder status = restore.getStatus() == null
                ? RestoreStatusBuilder.builder().startTime(now().toString())
                : RestoreStatusBuilder.builder(restore.getStatus());
        Optional<CopyTask> task = tasks.find(uid);
        Optional<Explanation> failure = Optional.empty();
        if (task.isPresent() && task.get().isDone()) {
            Result result = results.get(uid);
            failure = task.get().failure().map(RestoreReconciler::explain);
            endTask(uid);
            if (failure.isEmpty()) {
                return record(restore, status, result);
            }
            if (failure.get().reason().equals(REFUSED)) {
                return end(restore, status, failure.get());
            }
        }
        String deadline = restore.getSpec().deadline();
        if (now().isAfter(Instant.parse(status.startTime()).plus(GoDuration.parse(deadline)))) {
            endTask(uid);
            String last = failure.map(Explanation::message)
                    .or(() -> StatusConditions.find(status.conditions(), Moorage.READY)
                            .filter(ready -> RETRYING.equals(ready.getReason()))
                            .map(Condition::getMessage))
                    .map(message -> "; the last attempt failed: " + message)
                    .orElse("; its events name earlier failures");
            return end(
                    restore,
                    status,
                    new Explanation(GIVEN_UP, "it was not complete after spec.deadline, " + deadline + last));
        }
        if (failure.isPresent()) {
            events.warning(restore, RETRYING, failure.get().message());
            return progress(restore, status, failure.get(), retryDelays.backOff(restore));
        }
        CopyTask running = task.orElseGet(() -> start(restore));
        return progress(restore, status, new Explanation("Restoring", running.progress()), running.pollInterval());
    }

    static boolean hasEnded(Restore restore) {
        return restore.getStatus() != null && restore.getStatus().completionTime() != null;
    }

    private static Explanation explain(Throwable failure) {
        return new Explanation(failure instanceof RefusedException ? REFUSED : RETRYING, CopyTasks.explain(failure));
    }

    private CopyTask start(Restore restore) {
        String uid = restore.getMetadata().getUid();
        return tasks.start(
                uid,
                onProgress ->
                        results.put(uid, steps.next(restore, report -> onProgress.accept(counts(report) + " so far"))));
    }

    private void endTask(String uid) {
        tasks.end(uid);
        results.remove(uid);
    }

    private UpdateControl<Restore> record(Restore restore, RestoreStatusBuilder status, Result result) {
        if (result instanceof Prepared prepared) {
            status.backupId(prepared.backup().id())
                    .backupTime(prepared.backup().at().toString())
                    .volumeUid(prepared.volumeUid());
        } else if (result instanceof Snapshotted snapshot) {
            status.undoSnapshot(snapshot.name());
        }
        if (!(result instanceof Written written)) {
            return progress(restore, status, new Explanation("Restoring", "has begun"), Duration.ofMillis(1));
        }
        RestoreReport report = written.report();
        status.added(keys(report, Outcome.ADDED))
                .overwritten(keys(report, Outcome.OVERWRITTEN))
                .deleted(keys(report, Outcome.DELETED))
                .skipped(keys(report, Outcome.SKIPPED))
                .failed(keys(report, Outcome.DAMAGED, Outcome.LOCKED))
                .unchanged(report.count(Outcome.UNCHANGED));
        return end(restore, status, summarize(restore.getSpec(), written));
    }

    private static RestoredKeys keys(RestoreReport report, Outcome... outcomes) {
        return new RestoredKeys(
                Stream.of(outcomes).mapToLong(report::count).sum(),
                Stream.of(outcomes)
                        .flatMap(outcome -> report.keys(outcome).stream())
                        .toList());
    }

    private static String counts(RestoreReport report) {
        return report.count(Outcome.ADDED) + " added, " + report.count(Outcome.OVERWRITTEN) + " overwritten, "
                + report.count(Outcome.DELETED) + " deleted, " + report.count(Outcome.UNCHANGED) + " unchanged";
    }

    private static Explanation summarize(RestoreSpec spec, Written written) {
        RestoreReport report = written.report();
        List<String> clauses = new ArrayList<>(List.of((spec.dryRun() ? "dry run with" : "restored from")
                + " the backup of " + written.backup().at() + ": " + counts(report)));
        some(report, Outcome.SKIPPED)
                .ifPresent(keys -> clauses.add("left alone because of a lease or a newer write: " + keys));
        Optional<String> locked = some(report, Outcome.LOCKED);
        locked.ifPresent(keys -> clauses.add("protected by an object lock: " + keys));
        Optional<String> damaged = some(report, Outcome.DAMAGED);
        damaged.ifPresent(keys -> clauses.add("damaged in the backup, so try an older one for these: " + keys));
        Optional<String> missing = written.backup().tag(VolumeBackup.MISSING);
        missing.ifPresent(count -> clauses.add("the backup lacks " + count + " files that were unreadable"));
        boolean omitsDeletions = spec.delete() && (damaged.isPresent() || missing.isPresent());
        if (omitsDeletions) {
            clauses.add("files that are not in the backup were kept, because it is not whole");
        }
        boolean isComplete = locked.isEmpty() && damaged.isEmpty() && !omitsDeletions;
        return new Explanation(isComplete ? COMPLETE : INCOMPLETE, String.join("; ", clauses));
    }

    /** Names the first keys with an outcome; empty if there are none. */
    private static Optional<String> some(RestoreReport report, Outcome outcome) {
        List<String> keys = report.keys(outcome).stream().limit(KEYS_IN_MESSAGE).toList();
        long more = report.count(outcome) - keys.size();
        return keys.isEmpty()
                ? Optional.empty()
                : Optional.of(String.join(", ", keys) + (more > 0 ? " and " + more + " more" : ""));
    }

    private UpdateControl<Restore> progress(
            Restore restore, RestoreStatusBuilder status, Explanation why, Duration next) {
        return patch(restore, status, why).rescheduleAfter(next);
    }

    private UpdateControl<Restore> end(Restore restore, RestoreStatusBuilder status, Explanation why) {
        retryDelays.forget(restore);
        if (why.reason().equals(COMPLETE)) {
            events.normal(restore, why.reason(), why.message());
        } else {
            events.warning(restore, why.reason(), why.message());
        }
        return patch(restore, status.completionTime(now().toString()), why);
    }

    private UpdateControl<Restore> patch(Restore restore, RestoreStatusBuilder status, Explanation why) {
        Long generation = restore.getMetadata().getGeneration();
        boolean isRunning = status.completionTime() == null;
        RestoreStatus next = status.observedGeneration(generation)
                .conditions(new StatusConditions(status.conditions(), generation, now())
                        .set(Moorage.READY, why.reason().equals(COMPLETE), why)
                        .set(Moorage.PROGRESSING, isRunning, isRunning ? why : StatusConditions.IDLE)
                        .list())
                .build();
        return next.equals(restore.getStatus())
                ? UpdateControl.noUpdate()
                : UpdateControl.patchStatus(CustomResources.statusPatch(restore, new Restore(), next));
    }

    private Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.SECONDS);
    }
}
