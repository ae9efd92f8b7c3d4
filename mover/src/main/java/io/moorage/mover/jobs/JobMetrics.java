package io.moorage.mover.jobs;

import com.google.common.base.Suppliers;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.moorage.admin.jobs.JobText;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The same metrics for every kind of job. All series exist from the start, and none has a label for a single job. Thread-safe. */
@NullMarked
final class JobMetrics {
    private static final String KIND = "kind";

    private final MeterRegistry registry;

    JobMetrics(MeterRegistry registry, ByteBudget budget, Supplier<List<JobStatus>> all, InstantSource clock) {
        this.registry = registry;
        // One list serves all gauges of a scrape.
        Supplier<List<JobStatus>> jobs = Suppliers.memoizeWithExpiration(all::get, Duration.ofMillis(200));
        Gauge.builder("moorage.job.budget.bytes", budget::bytesPerSecond)
                .description("Bytes per second that all jobs share")
                .register(registry);
        for (JobKind kind : JobKind.values()) {
            Supplier<Stream<JobStatus>> ofKind =
                    () -> jobs.get().stream().filter(job -> job.getKind().equals(kind.label()));
            for (JobState state : EnumSet.range(JobState.JOB_STATE_QUEUED, JobState.JOB_STATE_FAILED)) {
                Gauge.builder(
                                "moorage.jobs",
                                () -> ofKind.get()
                                        .filter(job -> job.getState() == state)
                                        .count())
                        .description("Number of jobs, by kind and state")
                        .tags(KIND, kind.label(), "state", JobText.state(state))
                        .register(registry);
            }
            Gauge.builder(
                            "moorage.job.left.bytes",
                            () -> ofKind.get()
                                    .mapToLong(JobStatus::getLeftBytes)
                                    .sum())
                    .description("Bytes that jobs have still to do, as far as they know, by kind")
                    .tag(KIND, kind.label())
                    .register(registry);
            Gauge.builder(
                            "moorage.job.failing.seconds",
                            () -> ofKind.get()
                                    .filter(job -> job.getState() == JobState.JOB_STATE_RETRYING)
                                    .mapToLong(job -> (clock.millis() - job.getFailingSinceMs()) / 1000)
                                    .max()
                                    .orElse(0))
                    .description("Longest time for which a job of a kind has failed without advancing; 0 if none fails")
                    .tag(KIND, kind.label())
                    .register(registry);
            bytes(kind);
            steps(kind, true);
            steps(kind, false);
        }
    }

    void countBytes(JobKind kind, long bytes) {
        bytes(kind).increment((double) bytes);
    }

    void countStep(JobKind kind, boolean hasSucceeded, long nanos) {
        steps(kind, hasSucceeded).record(nanos, TimeUnit.NANOSECONDS);
    }

    private Counter bytes(JobKind kind) {
        return Counter.builder("moorage.job.bytes")
                .description("Bytes that jobs have taken from the budget, by kind")
                .tag(KIND, kind.label())
                .register(registry);
    }

    private Timer steps(JobKind kind, boolean hasSucceeded) {
        return Timer.builder("moorage.job.steps")
                .description("Durations of the steps of jobs, by kind and outcome (success or failure)")
                .tags(KIND, kind.label(), "outcome", hasSucceeded ? "success" : "failure")
                .register(registry);
    }
}
