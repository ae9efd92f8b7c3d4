package io.moorage.mover.jobs;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tasks.RecurringTask;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.text.UrlSecrets;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.TaskStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the steps of all jobs of a cluster, and owns their scheduling, back-off, pace and metrics. Thread-safe.
 *
 * <p>{@link #dispatch} starts the jobs that are due, as far as their lanes have free slots: first those that have waited longest.
 * A recurring task calls it whenever something changes; a test calls it by hand, with a fake clock.
 *
 * <p>Two jobs of one id never run at the same time: the successor of a cancelled job waits until that is closed. It matters where
 * the target cannot refuse late writes, as a bucket cannot.
 *
 * <p>Lock order: the runner, then the locks that {@link Job#describe} takes. Steps run without the runner's lock.
 */
@NullMarked
public final class JobRunner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(JobRunner.class);
    private static final Duration MAX_SLEEP = Duration.ofMinutes(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);
    private static final Comparator<JobRecord> BY_PRIORITY =
            Comparator.comparing((JobRecord each) -> each.job.kind()).thenComparing(each -> each.job.id());

    private final ByteBudget budget;
    private final Executor threads;
    private final LongSupplier nanoTime;
    private final InstantSource clock;
    private final JobMetrics metrics;
    private final Map<String, JobRecord> jobs = new LinkedHashMap<>();

    /** Cancelled jobs that are not closed yet. */
    private final List<JobRecord> stopping = new ArrayList<>();

    private final TaskRunner tasks = new TaskRunner();
    private @Nullable RecurringTask dispatcher;
    private volatile Duration untilNextStep = Duration.ZERO;
    private boolean isClosed;

    /** @param threads runs steps; it must not queue them behind others */
    public JobRunner(
            ByteBudget budget, Executor threads, LongSupplier nanoTime, InstantSource clock, MeterRegistry registry) {
        this.budget = budget;
        this.threads = threads;
        this.nanoTime = nanoTime;
        this.clock = clock;
        this.metrics = new JobMetrics(registry, budget, this::list, clock);
    }

    /** Starts the task that dispatches. */
    public synchronized void start() {
        dispatcher = tasks.add("starting the steps of jobs", () -> untilNextStep, () -> untilNextStep = dispatch());
    }

    /** Returns the recurring tasks of the mover. */
    public List<TaskStatus> tasks() {
        return tasks.list();
    }

    private synchronized void dispatchSoon() {
        if (dispatcher != null) {
            dispatcher.wake();
        }
    }

    /** Adds a job, unless there is one with its id. One that has ended counts until it is cancelled. Returns whether it was added. */
    public synchronized boolean add(Job job) {
        if (isClosed || jobs.containsKey(job.id())) {
            return false;
        }
        jobs.put(job.id(), new JobRecord(job, budget.share(job.kind().weight()), clock.millis(), nanoTime.getAsLong()));
        dispatchSoon();
        return true;
    }

    /** Ends the pause or back-off of a job, because something has changed for it. */
    public synchronized void wake(String id) {
        JobRecord record = jobs.get(id);
        if (record != null && !record.hasEnded()) {
            record.isWoken = record.isStepping;
            record.dueNanos = Math.min(record.dueNanos, nanoTime.getAsLong());
            dispatchSoon();
        }
    }

    /** Interrupts a job, closes it in the background, and forgets it. Does nothing if there is none. */
    public synchronized void cancel(String id) {
        JobRecord record = jobs.remove(id);
        if (record == null || record.hasEnded()) {
            return;
        }
        record.isCancelled = true;
        stopping.add(record);
        if (record.thread != null) {
            record.thread.interrupt();
        } else if (!record.isStepping) {
            threads.execute(() -> stop(record));
        }
    }

    public synchronized Optional<JobStatus> status(String id) {
        return Optional.ofNullable(jobs.get(id)).map(record -> record.status(nanoTime.getAsLong()));
    }

    /** Returns for how long a job has been DONE or FAILED; empty if it has not ended, or there is none. */
    public synchronized Optional<Duration> endedFor(String id) {
        return Optional.ofNullable(jobs.get(id))
                .filter(JobRecord::hasEnded)
                .map(record -> Duration.ofNanos(nanoTime.getAsLong() - record.dueNanos));
    }

    /** Returns all jobs by priority. */
    public synchronized List<JobStatus> list() {
        long now = nanoTime.getAsLong();
        return jobs.values().stream()
                .sorted(BY_PRIORITY)
                .map(record -> record.status(now))
                .toList();
    }

    /** Starts the steps that are due and have a slot. Returns the time until the next one is due. */
    public synchronized Duration dispatch() {
        long now = nanoTime.getAsLong();
        long sleepNanos = MAX_SLEEP.toNanos();
        Multiset<String> turns = HashMultiset.create();
        stopping.stream().filter(record -> record.hasTurn).forEach(record -> turns.add(record.job.lane()));
        List<JobRecord> due = new ArrayList<>();
        for (JobRecord record : jobs.values()) {
            if (record.hasTurn) {
                turns.add(record.job.lane());
            }
            if (record.isStepping || record.hasEnded()) {
                continue;
            }
            if (record.dueNanos - now > 0) {
                sleepNanos = Math.min(sleepNanos, record.dueNanos - now);
            } else if (stopping.stream().noneMatch(former -> former.job.id().equals(record.job.id()))) {
                due.add(record);
            }
        }
        due.sort(Comparator.comparingLong(record -> record.dueNanos - now));
        for (JobRecord record : due) {
            if (record.hasTurn
                    || turns.add(record.job.lane(), 1) < record.job.kind().atOnce()) {
                record.begin(now);
                try {
                    threads.execute(() -> step(record));
                } catch (OutOfMemoryError e) {
                    finishStep(record, Next.MORE, e, record.describe().getDoneBytes());
                }
            }
        }
        return Duration.ofNanos(sleepNanos);
    }

    private void step(JobRecord record) {
        long startNanos = nanoTime.getAsLong();
        Next next = Next.DONE;
        Throwable failure = null;
        try {
            if (attach(record, Thread.currentThread())) {
                next = record.job.step(bytes -> {
                    record.pace.take(bytes);
                    metrics.countBytes(record.job.kind(), bytes);
                });
            }
        } catch (IOException | InterruptedException | RuntimeException | Error e) {
            // Also errors: the job would otherwise keep its slot for ever.
            failure = e;
        }
        boolean isWanted = attach(record, null);
        // An interrupt was meant for the step. It would keep the job from releasing its locks and pins.
        Thread.interrupted();
        long doneBytes = record.describe().getDoneBytes();
        if (isWanted && (failure != null || next.equals(Next.DONE))) {
            closeJob(record.job);
        }
        if (!finishStep(record, next, failure, doneBytes)) {
            stop(record);
            return;
        }
        metrics.countStep(record.job.kind(), failure == null, nanoTime.getAsLong() - startNanos);
    }

    /** Sets the thread to interrupt. Returns false if the job is cancelled. */
    private synchronized boolean attach(JobRecord record, @Nullable Thread thread) {
        record.thread = thread;
        return !record.isCancelled;
    }

    /** Returns false if the job is cancelled. */
    private synchronized boolean finishStep(JobRecord record, Next next, @Nullable Throwable failure, long doneBytes) {
        if (record.isCancelled) {
            return false;
        }
        record.isStepping = false;
        if (failure == null) {
            record.succeed(next, nanoTime.getAsLong());
        } else {
            record.fail(failure, doneBytes, clock.millis(), nanoTime.getAsLong());
            log(record, failure);
        }
        dispatchSoon();
        return true;
    }

    /** Logs failures 1, 2, 4, 8 and so on, with a stack trace only for a bug. */
    private static void log(JobRecord record, Throwable failure) {
        if (Integer.bitCount(record.failures()) == 1) {
            boolean isBug = failure instanceof Error
                    || (failure instanceof RuntimeException
                            && failure.getClass().getName().startsWith("java.lang."));
            LOG.warn(
                    "Job {} failed (attempt {}): {}",
                    record.job.id(),
                    record.failures(),
                    UrlSecrets.hide(Reasons.of(failure)),
                    isBug ? failure : null);
        }
    }

    private void stop(JobRecord record) {
        closeJob(record.job);
        synchronized (this) {
            stopping.remove(record);
            dispatchSoon();
            notifyAll();
        }
    }

    private static void closeJob(Job job) {
        try {
            job.close();
        } catch (RuntimeException e) {
            LOG.warn("Job {} could not free what it had opened: {}", job.id(), Reasons.of(e));
        }
    }

    /** Cancels all jobs, and waits up to 10 s until they are closed. */
    @Override
    public synchronized void close() {
        isClosed = true;
        tasks.cancel();
        List.copyOf(jobs.keySet()).forEach(this::cancel);
        long end = System.nanoTime() + STOP_TIMEOUT.toNanos();
        try {
            while (!stopping.isEmpty() && end - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
