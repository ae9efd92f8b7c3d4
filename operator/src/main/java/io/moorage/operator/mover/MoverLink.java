package io.moorage.operator.mover;

import com.google.common.base.Stopwatch;
import io.moorage.admin.jobs.MoverClient;
import io.moorage.client.MoorageException;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.v1.ClusterAccess;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.JobSpec;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.MoverAssignment;
import io.moorage.protocol.v1.Upkeep;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The connection to the mover of one cluster. Calls throw {@link MoorageException}. Thread-safe. */
@NullMarked
final class MoverLink implements AutoCloseable {
    /** After a call without an answer, others fail at once for so long. Else each Volume would wait for its own timeout. */
    private static final long FAIL_FAST_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Failure(MoorageException cause, long nanos) {}

    private final MoverClient client;
    private volatile @Nullable Failure failure;
    private volatile @Nullable Stopwatch sinceAssignment;

    MoverLink(MoverClient client) {
        this.client = client;
    }

    String address() {
        return client.address();
    }

    /** Whether the mover has got an assignment from this process within a time. */
    boolean isAssignedWithin(Duration time) {
        Stopwatch since = sinceAssignment;
        return since != null && since.elapsed().compareTo(time) < 0;
    }

    JobList assign(ClusterAccess access, Optional<Upkeep> upkeep) {
        MoverAssignment.Builder assignment =
                MoverAssignment.newBuilder().setAccess(access).addAllOperatorTasks(TaskRunner.OF_JVM.list());
        upkeep.ifPresent(assignment::setUpkeep);
        JobList jobs = call(() -> client.assign(assignment.build()));
        sinceAssignment = Stopwatch.createStarted();
        return jobs;
    }

    JobStatus want(JobSpec spec) {
        return call(() -> client.want(spec));
    }

    void cancel(String id) {
        call(() -> {
            client.cancel(id);
            return id;
        });
    }

    private <T> T call(Supplier<T> call) {
        Failure last = failure;
        if (last != null && System.nanoTime() - last.nanos < FAIL_FAST_NANOS) {
            throw last.cause;
        }
        try {
            return call.get();
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_UNAVAILABLE) {
                failure = new Failure(e, System.nanoTime());
            }
            throw e;
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
