package io.moorage.operator.importing;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Suppliers;
import com.google.common.collect.Sets;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.client.MoorageException;
import io.moorage.crds.BucketImportRules;
import io.moorage.crds.Import;
import io.moorage.crds.Import.ImportStage;
import io.moorage.crds.Import.ImportStatus;
import io.moorage.crds.ImportStatusBuilder;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.UserImportRules;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.Origin;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.importing.ImportPlan.ImportRules;
import io.moorage.operator.importing.ImportSteps.ImportServices;
import io.moorage.operator.mover.Movers;
import io.moorage.operator.volume.StoredVolumes;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Reconciles Imports: follows {@link ImportSteps}, and reports. Thread-safe. */
@NullMarked
@ControllerConfiguration(
        name = "import",
        fieldManager = Names.OPERATOR,
        generationAwareEventProcessing = false,
        triggerReconcilerOnAllEvents = true,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class ImportReconciler implements Reconciler<Import> {
    private static final Set<Reason> REACHED = Set.of(Reason.PLANNED, Reason.CAUGHT_UP, Reason.COMPLETE);
    private static final Set<Reason> STALLED =
            Set.of(Reason.BLOCKED, Reason.SOURCE_CHANGING, Reason.INCOMPLETE, Reason.REFUSED);
    private static final Set<Reason> ENDS = Set.of(Reason.COMPLETE, Reason.INCOMPLETE, Reason.REFUSED);

    /** Most steps end within seconds, and applications may be stopped meanwhile. */
    private static final Duration QUICK_POLL = Duration.ofMillis(200);

    private static final Duration QUICK_POLL_PERIOD = Duration.ofSeconds(20);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration RETRY = Duration.ofSeconds(3);

    /** Movers cancel a job that no round has asked for within a minute of the operator's start. */
    private static final Duration ROUTINE = Duration.ofSeconds(30);

    private static final int TOO_MANY_REQUESTS = 429;

    private record Running(ImportSteps steps, Instant since) {}

    private final ImportServices services;
    private final EventRecorder events;
    private final InstantSource clock;

    /** By the UID of the Import. */
    private final Cache<String, Running> running =
            Caffeine.newBuilder().expireAfterAccess(Duration.ofHours(1)).build();

    public ImportReconciler(
            KubernetesClient kubernetes,
            ClusterClients clients,
            Movers movers,
            StoredVolumes stored,
            EventRecorder events,
            InstantSource clock) {
        this.services = new ImportServices(
                kubernetes,
                clients,
                movers,
                stored,
                Suppliers.memoize(() -> new ImportRules(load(BucketImportRules.class), load(UserImportRules.class))));
        this.events = events;
        this.clock = clock;
    }

    private static <T> T load(Class<T> service) {
        return ServiceLoader.load(service, ImportReconciler.class.getClassLoader())
                .findFirst()
                .orElseThrow(
                        () -> new IllegalStateException("imports need the API server's library beside the operator's"));
    }

    @Override
    public UpdateControl<Import> reconcile(Import cached, Context<Import> context) {
        String uid = cached.getMetadata().getUid();
        if (!context.isPrimaryResourceDeleted()) {
            Origin.record(cached, services.kubernetes(), events);
        }
        // The cache may lack the last status, and no pass may begin after the verification.
        Import task = context.isPrimaryResourceDeleted() || rests(cached)
                ? null
                : services.kubernetes().resource(cached).get();
        if (task == null
                || !uid.equals(task.getMetadata().getUid())
                || task.isMarkedForDeletion()
                || CustomResources.isPaused(task)
                || rests(task)) {
            ImportSteps.cancel(services.movers(), cached);
            running.invalidate(uid);
            if (cached.getStatus() != null && cached.getStatus().completionTime() != null) {
                new SavedSurvey(services.kubernetes(), cached).delete();
            }
            return UpdateControl.noUpdate();
        }
        long generation = task.getMetadata().getGeneration();
        Running present = running.getIfPresent(uid);
        if (present == null || present.steps.generation() != generation) {
            // A finish that was called off must not go on while the settings are read again.
            if (present != null) {
                ImportSteps.cancel(services.movers(), task);
            }
            present = new Running(new ImportSteps(services, generation), clock.instant());
            running.put(uid, present);
        }
        ImportStatusBuilder status = task.getStatus() == null
                ? ImportStatusBuilder.builder()
                : ImportStatusBuilder.builder(task.getStatus());
        if (!Objects.equals(status.observedGeneration(), generation)) {
            status.obstacles(List.of()).obstacleCount(null);
        }
        Explanation state = advance(task, present.steps, status);
        return report(task, status, state).rescheduleAfter(pause(state.reason(), present.since, status));
    }

    /** A finish that has failed waits for a change of the spec. It must not happen later, when applications may write again. */
    private static boolean rests(Import task) {
        ImportStatus status = task.getStatus();
        if (status == null || status.completionTime() != null) {
            return status != null;
        }
        Reason reason = StatusConditions.find(status.conditions(), Moorage.READY)
                .map(ready -> Reason.of(ready.getReason()))
                .orElse(Reason.UNKNOWN);
        return Objects.equals(status.observedGeneration(), task.getMetadata().getGeneration())
                && status.verificationTime() == null
                && task.getSpec().stage() != ImportStage.COPY
                && (reason == Reason.PLANNED || stalled(task, false).contains(reason));
    }

    /** Returns the reasons that waiting does not resolve. */
    private static Set<Reason> stalled(Import task, boolean isVerified) {
        return task.getSpec().stage() == ImportStage.FINISH && !isVerified
                ? Sets.union(STALLED, Set.of(Reason.COPY_FAILED))
                : STALLED;
    }

    private Explanation advance(Import task, ImportSteps steps, ImportStatusBuilder status) {
        if (Origin.isRestored(task)) {
            return new Explanation(
                    Reason.REFUSED,
                    "it is a copy of an earlier Import, whose source may be out of date. To continue that one, create it without the annotation "
                            + Origin.ANNOTATION);
        }
        String name = task.getSpec().clusterRef().name();
        StorageCluster cluster = services.kubernetes()
                .resources(StorageCluster.class)
                .inNamespace(task.getMetadata().getNamespace())
                .withName(name)
                .get();
        if (cluster == null) {
            return new Explanation(
                    Reason.CLUSTER_NOT_FOUND,
                    "StorageCluster " + name + " does not exist; create it, or correct spec.clusterRef");
        }
        if (CustomResources.isPaused(cluster)) {
            ImportSteps.cancel(services.movers(), task);
            return new Explanation(Reason.CLUSTER_PAUSED, "StorageCluster " + name + " is paused");
        }
        if (cluster.getStatus() == null || cluster.getStatus().groups().isEmpty()) {
            return new Explanation(Reason.CLUSTER_NOT_READY, "StorageCluster " + name + " has no groups yet");
        }
        try {
            return steps.next(task, cluster, status, clock.instant());
        } catch (IOException e) {
            return new Explanation(Reason.COPY_FAILED, Reasons.of(e));
        } catch (MoorageException e) {
            return new Explanation(Reason.MOVER_UNAVAILABLE, Reasons.of(e));
        } catch (KubernetesClientException e) {
            if (e.getCode() == HttpURLConnection.HTTP_CONFLICT) {
                return new Explanation(Reason.COPYING, "a resource has changed meanwhile");
            }
            if (e.getCode() / 100 != 4 || e.getCode() == TOO_MANY_REQUESTS) {
                throw e;
            }
            return new Explanation(Reason.COPY_FAILED, "Kubernetes refuses a step: " + Reasons.of(e));
        }
    }

    private Duration pause(Reason reason, Instant since, ImportStatusBuilder status) {
        return switch (reason) {
            case COPYING ->
                status.verificationTime() != null || clock.instant().isBefore(since.plus(QUICK_POLL_PERIOD))
                        ? QUICK_POLL
                        : POLL;
            case CAUGHT_UP, BLOCKED -> ROUTINE;
            case COMPLETE, INCOMPLETE -> QUICK_POLL;
            default -> RETRY;
        };
    }

    private UpdateControl<Import> report(Import task, ImportStatusBuilder status, Explanation state) {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        Long generation = task.getMetadata().getGeneration();
        Reason reason = state.reason();
        Set<Reason> stalled = stalled(task, status.verificationTime() != null);
        boolean isWorking = !REACHED.contains(reason) && !stalled.contains(reason);
        ImportStatus next = status.observedGeneration(generation)
                .completionTime(ENDS.contains(reason) ? now.toString() : null)
                .conditions(new StatusConditions(status.conditions(), generation, now)
                        .set(Moorage.READY, REACHED.contains(reason), state)
                        .set(Moorage.PROGRESSING, isWorking, isWorking ? state : StatusConditions.IDLE)
                        .summarizeReady(stalled)
                        .list())
                .build();
        Optional<ImportStatus> former = Optional.ofNullable(task.getStatus());
        if (StatusConditions.findChanged(
                        former.map(ImportStatus::conditions).orElse(List.of()), next.conditions(), Moorage.READY)
                .isPresent()) {
            if (REACHED.contains(reason)) {
                events.normal(task, reason, state.message());
            } else if (STALLED.contains(reason) || reason == Reason.COPY_FAILED) {
                events.warning(task, reason, state.message());
            }
        }
        return former.equals(Optional.of(next))
                ? UpdateControl.noUpdate()
                : UpdateControl.patchStatus(CustomResources.statusPatch(task, new Import(), next));
    }
}
