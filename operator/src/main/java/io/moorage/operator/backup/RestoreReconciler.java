package io.moorage.operator.backup;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.client.MoorageException;
import io.moorage.crds.Moorage;
import io.moorage.crds.Restore;
import io.moorage.crds.Restore.RestoreSpec;
import io.moorage.crds.Restore.RestoreStatus;
import io.moorage.crds.Restore.RestoredKeys;
import io.moorage.crds.RestoreStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.operator.backup.RestoreSteps.Prepared;
import io.moorage.operator.backup.RestoreSteps.RefusedException;
import io.moorage.operator.backup.RestoreSteps.Result;
import io.moorage.operator.backup.RestoreSteps.Snapshotted;
import io.moorage.operator.backup.RestoreSteps.Unfinished;
import io.moorage.operator.backup.RestoreSteps.Written;
import io.moorage.operator.common.ClusterClients;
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
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.KeyTally;
import io.moorage.protocol.v1.RestoreOutcome;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reconciles Restores: follows {@link RestoreSteps}, and reports. The status is the only state: {@code backupId} and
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
    private static final int KEYS_IN_MESSAGE = 5;

    private final KubernetesClient kubernetes;
    private final RestoreSteps steps;

    private final EventRecorder events;
    private final InstantSource clock;
    private final RetryDelays retryDelays = new RetryDelays();

    /** Finds the present rules of the volume whose backup is restored. */
    public interface Sources {
        /** Returns a spec with the policy of the source; empty if the cluster has neither its Volume nor its data. */
        Optional<VolumeSpec> find(Volume copy, StorageCluster cluster, String source);
    }

    public RestoreReconciler(
            KubernetesClient kubernetes,
            ClusterClients clients,
            Movers movers,
            Sources sources,
            EventRecorder events,
            InstantSource clock) {
        this.kubernetes = kubernetes;
        this.steps = new RestoreSteps(kubernetes, clients, movers, sources);
        this.events = events;
        this.clock = clock;
    }

    @Override
    public UpdateControl<Restore> reconcile(Restore cached, Context<Restore> context) {
        String uid = cached.getMetadata().getUid();
        if (!context.isPrimaryResourceDeleted()) {
            Origin.record(cached, kubernetes, events);
        }
        // The cache may lack the last status, and a step must not start from an earlier one.
        Restore restore = context.isPrimaryResourceDeleted() || hasEnded(cached)
                ? null
                : kubernetes.resource(cached).get();
        if (restore == null
                || !uid.equals(restore.getMetadata().getUid())
                || restore.isMarkedForDeletion()
                || CustomResources.isPaused(restore)
                || hasEnded(restore)) {
            steps.cancel(cached);
            retryDelays.forget(cached);
            return UpdateControl.noUpdate();
        }
        RestoreStatusBuilder status = restore.getStatus() == null
                ? RestoreStatusBuilder.builder()
                : RestoreStatusBuilder.builder(restore.getStatus());
        if (status.startTime() == null || status.startTime().equals(Moorage.NOT_STARTED)) {
            status.startTime(now().toString());
        }
        if (Origin.isRestored(restore)) {
            return end(
                    restore,
                    status,
                    new Explanation(
                            Reason.REFUSED,
                            "it is a copy of an earlier Restore, and would overwrite what was written since. To restore again,"
                                    + " create it without the annotation " + Origin.ANNOTATION));
        }
        Explanation why;
        Duration next = CopyProgress.POLL_INTERVAL;
        try {
            Result result = steps.next(restore);
            if (!(result instanceof Unfinished unfinished)) {
                return record(restore, status, result);
            }
            JobStatus job = unfinished.job();
            why = job.getError().isEmpty()
                    ? new Explanation(Reason.RESTORING, CopyProgress.describe(job, counts(job.getRestore())))
                    : new Explanation(Reason.COPY_FAILED, job.getError());
            next = job.getError().isEmpty() ? CopyProgress.pollInterval(status.startTime(), now()) : next;
        } catch (RefusedException e) {
            return end(restore, status, new Explanation(Reason.REFUSED, e.getMessage()));
        } catch (IOException e) {
            why = new Explanation(Reason.COPY_FAILED, Reasons.of(e));
            next = retryDelays.backOff(restore);
        } catch (MoorageException e) {
            why = new Explanation(Reason.MOVER_UNAVAILABLE, e.getMessage());
        }
        String deadline = restore.getSpec().deadline();
        if (now().isAfter(Instant.parse(status.startTime()).plus(GoDuration.parse(deadline)))) {
            steps.cancel(restore);
            String last = why.reason() == Reason.RESTORING
                    ? "; its events name earlier failures"
                    : "; the last attempt failed: " + why.message();
            return end(
                    restore,
                    status,
                    new Explanation(
                            Reason.DEADLINE_EXCEEDED, "it was not complete after spec.deadline, " + deadline + last));
        }
        if (why.reason() == Reason.COPY_FAILED) {
            events.warning(restore, Reason.COPY_FAILED, why.message());
        }
        return progress(restore, status, why, next);
    }

    static boolean hasEnded(Restore restore) {
        return restore.getStatus() != null && restore.getStatus().completionTime() != null;
    }

    private UpdateControl<Restore> record(Restore restore, RestoreStatusBuilder status, Result result) {
        if (result instanceof Prepared prepared) {
            status.backupId(prepared.choice().getBackupId())
                    .backupTime(prepared.choice().getBackupTime())
                    .volumeUid(prepared.volumeUid());
        } else if (result instanceof Snapshotted snapshot) {
            status.undoSnapshot(snapshot.name());
        }
        if (!(result instanceof Written written)) {
            return progress(restore, status, new Explanation(Reason.RESTORING, "has begun"), Duration.ofMillis(1));
        }
        RestoreOutcome outcome = written.outcome();
        status.added(keys(outcome.getAdded()))
                .overwritten(keys(outcome.getOverwritten()))
                .deleted(keys(outcome.getDeleted()))
                .skipped(keys(outcome.getSkipped()))
                .failed(keys(outcome.getDamaged(), outcome.getLocked(), outcome.getLacking()))
                .unchanged(outcome.getUnchanged().getCount());
        return end(restore, status, summarize(restore.getSpec(), outcome));
    }

    private static RestoredKeys keys(KeyTally... tallies) {
        return new RestoredKeys(
                Stream.of(tallies).mapToLong(KeyTally::getCount).sum(),
                Stream.of(tallies)
                        .flatMap(tally -> tally.getKeysList().stream())
                        .toList());
    }

    private static String counts(RestoreOutcome outcome) {
        return outcome.getAdded().getCount() + " added, "
                + outcome.getOverwritten().getCount() + " overwritten, "
                + outcome.getDeleted().getCount() + " deleted, "
                + outcome.getUnchanged().getCount() + " unchanged";
    }

    private static Explanation summarize(RestoreSpec spec, RestoreOutcome outcome) {
        List<String> clauses = new ArrayList<>(List.of((spec.dryRun() ? "dry run with" : "restored from")
                + " the backup of " + outcome.getBackupTime() + ": " + counts(outcome)));
        some(outcome.getSkipped())
                .ifPresent(keys -> clauses.add("left alone because of a lease or a newer write: " + keys));
        Optional<String> locked = some(outcome.getLocked());
        locked.ifPresent(keys -> clauses.add("protected by an object lock: " + keys));
        Optional<String> damaged = some(outcome.getDamaged());
        damaged.ifPresent(keys -> clauses.add("damaged in the backup, so try an older one for these: " + keys));
        if (outcome.getMissingFiles() > 0) {
            clauses.add("the backup lacks " + outcome.getMissingFiles() + " files that were unreadable"
                    + some(outcome.getLacking())
                            .map(keys -> ", so try an older one for these: " + keys)
                            .orElse(""));
        }
        boolean omitsDeletions = spec.delete() && (damaged.isPresent() || outcome.getMissingFiles() > 0);
        if (omitsDeletions) {
            clauses.add("files that are not in the backup were kept, because it is not whole");
        }
        long savedVersions = outcome.getKeptVersions() + outcome.getLeftOutVersions();
        if (savedVersions > 0) {
            clauses.add("the volume " + (spec.dryRun() ? "would have " : "has ") + outcome.getKeptVersions()
                    + " of the "
                    + savedVersions + " saved noncurrent versions and delete markers"
                    + (outcome.getLeftOutVersions() == 0 ? "" : ", so restore into a new volume for the others"));
        }
        if (outcome.getUnreadFiles() > 0) {
            clauses.add(outcome.getUnreadFiles() + " of the unchanged files "
                    + (outcome.getUnreadFiles() == 1 ? "was" : "were")
                    + " not read; to find and replace damaged ones, run `moorage fsck "
                    + spec.volumeRef().name() + "` and then restore again");
        }
        boolean isComplete = locked.isEmpty()
                && damaged.isEmpty()
                && !omitsDeletions
                && outcome.getLacking().getCount() == 0;
        return new Explanation(isComplete ? Reason.COMPLETE : Reason.INCOMPLETE, String.join("; ", clauses));
    }

    /** Names the first keys with an outcome; empty if there are none. */
    private static Optional<String> some(KeyTally tally) {
        List<String> keys = tally.getKeysList().stream().limit(KEYS_IN_MESSAGE).toList();
        long more = tally.getCount() - keys.size();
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
        if (why.reason() == Reason.COMPLETE) {
            events.normal(restore, why.reason(), why.message());
        } else {
            events.warning(restore, why.reason(), why.message());
        }
        // The next round forgets the jobs, when the status has their result.
        return patch(restore, status.completionTime(now().toString()), why).rescheduleAfter(CopyProgress.POLL_INTERVAL);
    }

    private UpdateControl<Restore> patch(Restore restore, RestoreStatusBuilder status, Explanation why) {
        Long generation = restore.getMetadata().getGeneration();
        boolean isRunning = status.completionTime() == null;
        RestoreStatus next = status.observedGeneration(generation)
                .conditions(new StatusConditions(status.conditions(), generation, now())
                        .set(Moorage.READY, why.reason() == Reason.COMPLETE, why)
                        .set(Moorage.PROGRESSING, isRunning, isRunning ? why : StatusConditions.IDLE)
                        .summarizeReady(Set.of(Reason.REFUSED, Reason.INCOMPLETE, Reason.DEADLINE_EXCEEDED))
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
