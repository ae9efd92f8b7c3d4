package io.moorage.mover;

import com.google.common.base.Preconditions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.client.form.ClusterKeys;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.assignment.StoreLocations;
import io.moorage.mover.jobs.ByteBudget;
import io.moorage.mover.jobs.JobRunner;
import io.moorage.mover.upkeep.ColdWork;
import io.moorage.mover.upkeep.ExtentWork;
import io.moorage.mover.upkeep.LifecycleWork;
import io.moorage.mover.upkeep.MigrationWork;
import io.moorage.mover.upkeep.OwnershipWork;
import io.moorage.mover.upkeep.SurveyJob;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.CancelJobRequest;
import io.moorage.protocol.v1.CancelJobResponse;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.ListJobsRequest;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.MoverServiceGrpc;
import io.moorage.protocol.v1.TaskStatus;
import io.moorage.protocol.v1.Upkeep;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the calls of mover.proto. Connects to the storage nodes at the first assignment. Thread-safe. */
@NullMarked
final class MoverCalls extends MoverServiceGrpc.MoverServiceImplBase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MoverCalls.class);

    /** What exists from the first assignment on. */
    private record Connection(AssignedCluster cluster, WantedJobs wanted, ColdWork cold) {}

    private final @Nullable TlsIdentity identity;
    private final @Nullable Supplier<ClusterKeys> keys;
    private final @Nullable Path directory;
    private final StoreLocations stores;
    private final JobRunner runner;
    private final ByteBudget budget;
    private final MeterRegistry registry;
    private final InstantSource clock;
    private @Nullable Connection connection;

    /** False before the first assignment, and after another mover has taken over. */
    private volatile boolean isInCharge;

    /** Whether an assignment has described the cluster's upkeep. One that only precedes a wanted job does not. */
    private volatile boolean hasUpkeep;

    private volatile long assignedNanos;
    private volatile List<TaskStatus> operatorTasks = List.of();

    /** @param keys for SSE-S3; null: those of the assignments */
    MoverCalls(
            @Nullable TlsIdentity identity,
            @Nullable Supplier<ClusterKeys> keys,
            @Nullable Path directory,
            StoreLocations stores,
            JobRunner runner,
            ByteBudget budget,
            MeterRegistry registry,
            InstantSource clock) {
        this.identity = identity;
        this.keys = keys;
        this.directory = directory;
        this.stores = stores;
        this.runner = runner;
        this.budget = budget;
        this.registry = registry;
        this.clock = clock;
    }

    @Override
    public void assign(MoverAssignment request, StreamObserver<JobList> response) {
        answer(response, () -> accept(request));
    }

    @Override
    public void wantJob(JobSpec request, StreamObserver<JobStatus> response) {
        answer(response, () -> want(request));
    }

    @Override
    public void cancelJob(CancelJobRequest request, StreamObserver<CancelJobResponse> response) {
        answer(response, () -> cancel(request.getId()));
    }

    @Override
    public void listJobs(ListJobsRequest request, StreamObserver<JobList> response) {
        answer(response, () -> listKnown(request.getWithIdle()));
    }

    /** Refuses rather than report no work and no budget, while the operator has not said what there is to do. */
    private JobList listKnown(boolean withIdle) {
        if (!isInCharge) {
            throw notKnown("the jobs and their budget are not known yet: the mover has just started or was replaced,");
        }
        // Replication is idle between two rounds also while it sends all the time.
        JobList list = list(job -> withIdle
                        || job.getState() != JobState.JOB_STATE_IDLE
                        || job.getBytesPerSecond() > 0
                        || job.hasStall())
                .setSecondsSinceAssignment((int) TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - assignedNanos))
                .setClockMs(clock.millis())
                .addAllMoverTasks(runner.tasks())
                .addAllOperatorTasks(operatorTasks)
                .build();
        if (list.getJobsCount() == 0 && !hasUpkeep) {
            throw notKnown("not all jobs are known yet: the mover has just started,");
        }
        return list;
    }

    private static StatusRuntimeException notKnown(String why) {
        return Status.FAILED_PRECONDITION
                .withDescription(why
                        + " and waits for the operator. If that takes more than a minute, check that the operator runs")
                .asRuntimeException();
    }

    private synchronized JobList accept(MoverAssignment assignment) {
        ClusterAccess access = assignment.getAccess();
        Preconditions.checkArgument(access.getNodesCount() > 0, "the assignment names no storage node");
        Connection present = connection == null ? connect(access) : connection;
        connection = present;
        AssignedCluster cluster = present.cluster;
        Optional<Upkeep> former = cluster.freshUpkeep();
        cluster.update(assignment);
        assignedNanos = System.nanoTime();
        operatorTasks = assignment.getOperatorTasksList();
        budget.setBytesPerSecond(access.getBytesPerSecond());
        if (!isInCharge) {
            isInCharge = true;
            runner.add(new FenceJob(cluster, () -> resign(present)));
            runner.add(new SurveyJob(
                    cluster,
                    runner,
                    List.of(
                            new ExtentWork(cluster),
                            new MigrationWork(cluster),
                            present.cold,
                            new LifecycleWork(cluster, registry),
                            new OwnershipWork(cluster))));
        } else if (!former.equals(cluster.freshUpkeep())) {
            runner.wake(SurveyJob.ID);
        }
        if (assignment.hasUpkeep()) {
            hasUpkeep = true;
        }
        JobList.Builder list = list(job -> job.hasOwner() || job.getState() != JobState.JOB_STATE_IDLE);
        present.cold.survey().ifPresent(list::setColdSurvey);
        return list.build();
    }

    private Connection connect(ClusterAccess access) {
        AssignedCluster cluster = AssignedCluster.connect(List.copyOf(access.getNodesList()), identity, stores, clock);
        if (keys != null) {
            cluster.useKeys(keys);
        }
        if (directory != null) {
            cluster.residesIn(directory);
        }
        return new Connection(cluster, new WantedJobs(cluster, runner), new ColdWork(cluster, runner));
    }

    private synchronized void resign(Connection present) {
        isInCharge = false;
        present.cluster.dropUpkeep();
        present.wanted.cancelAll();
        runner.list().forEach(job -> runner.cancel(job.getId()));
    }

    private synchronized JobStatus want(JobSpec spec) {
        if (connection == null || !isInCharge) {
            throw Status.FAILED_PRECONDITION
                    .withDescription("the mover has no assignment")
                    .asRuntimeException();
        }
        return connection.wanted.want(spec);
    }

    private synchronized CancelJobResponse cancel(String id) {
        if (connection != null) {
            connection.wanted.cancel(id);
        }
        return CancelJobResponse.getDefaultInstance();
    }

    /** Leaves out the results of restores and imports, which only the answer to WantJob needs. */
    private JobList.Builder list(Predicate<JobStatus> isShown) {
        return JobList.newBuilder()
                .setBytesPerSecond(budget.bytesPerSecond())
                .addAllJobs(runner.list().stream()
                        .filter(isShown)
                        .map(job -> job.hasRestore() || job.hasImporting()
                                ? job.toBuilder().clearResult().build()
                                : job)
                        .toList());
    }

    private static <T> void answer(StreamObserver<T> response, Supplier<T> result) {
        try {
            response.onNext(result.get());
            response.onCompleted();
        } catch (StatusRuntimeException e) {
            response.onError(e);
        } catch (IllegalArgumentException e) {
            response.onError(
                    Status.INVALID_ARGUMENT.withDescription(Reasons.of(e)).asRuntimeException());
        } catch (RuntimeException e) {
            LOG.error("A call has failed", e);
            response.onError(Status.INTERNAL.withDescription(Reasons.of(e)).asRuntimeException());
        }
    }

    @Override
    public synchronized void close() {
        if (connection != null) {
            connection.cluster.close();
        }
    }
}
