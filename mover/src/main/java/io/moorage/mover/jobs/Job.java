package io.moorage.mover.jobs;

import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * A unit of background work that advances in bounded steps.
 *
 * <p>A job keeps no progress that it cannot find again in a volume or a repository. So the process may end at any point, and a new
 * job with the same id continues. A job neither sleeps to pace itself nor retries: the {@link JobRunner} does both.
 *
 * <p>The runner never calls {@link #step} and {@link #close} at the same time. It calls the other methods from any thread.
 */
@NullMarked
public interface Job extends AutoCloseable {
    /** Unique in the cluster. */
    String id();

    JobKind kind();

    /** Names the jobs with which this one shares the {@link JobKind#atOnce} slots of a lane. */
    default String lane() {
        return kind().lane();
    }

    /**
     * Does the next step of the work: about one batch, one page or one file. The runner interrupts it to cancel the job.
     *
     * @param pace to be asked for all bytes that the step copies or has others copy
     * @throws JobFailure to choose the time of the next attempt. Other exceptions lead to back-off
     */
    Next step(Pace pace) throws IOException, InterruptedException;

    /** Sets volume, what, why, the bytes done and left, those moved outside the budget, and results. Must not block. */
    void describe(JobStatus.Builder status);

    /** Frees what the steps have opened. Called when the job ends, and after each failure; the next step opens it again. */
    @Override
    default void close() {}

    /**
     * What follows a step.
     *
     * @param pause until the next step
     * @param waitsFor only in the state WAITING
     * @param isStalled whether the wait becomes a finding if it lasts
     */
    record Next(JobState state, Duration pause, String waitsFor, boolean isStalled) {
        /** The next step follows as soon as the job has a slot in its lane. */
        public static final Next MORE = new Next(JobState.JOB_STATE_RUNNING, Duration.ZERO, "");

        public static final Next DONE = new Next(JobState.JOB_STATE_DONE, Duration.ZERO, "");

        public Next(JobState state, Duration pause, String waitsFor) {
            this(state, pause, waitsFor, state == JobState.JOB_STATE_WAITING);
        }

        /** There is no work now. */
        public static Next idle(Duration pause) {
            return new Next(JobState.JOB_STATE_IDLE, pause, "");
        }

        /** There is work that cannot be done now. The cause is a clause for people, such as "its group lacks a replica" */
        public static Next waiting(String cause, Duration pause) {
            return new Next(JobState.JOB_STATE_WAITING, pause, cause);
        }

        /**
         * Like {@link #waiting}, but the job is not reported as stalled, however long it waits. Use it if the wait is expected, such as a
         * grace period, or if a condition of the job's resource already reports the cause.
         */
        public static Next waitingAsPlanned(String cause, Duration pause) {
            return new Next(JobState.JOB_STATE_WAITING, pause, cause, false);
        }
    }
}
