package io.moorage.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs periodic jobs, some of them less often while the node is idle. A wake-up costs about 0.1 ms of CPU, so ten jobs that look for work
 * ten times a second would take 1% of a core for ever. A job never overlaps with itself. Thread-safe.
 */
@NullMarked
final class PeriodicJobs {
    /** The node is idle when nothing has happened for so long. */
    static final long IDLE_AFTER_MS = 3000;

    /** Runs a task once, after a delay. */
    interface Timer {
        void schedule(Runnable task, long delayMs);
    }

    private final Timer timer;
    private final LongSupplier clockMs;
    private final List<Schedule> schedules = new CopyOnWriteArrayList<>();
    private volatile long lastActivityMs;
    private volatile boolean hasSleepers;

    /** @param clockMs monotonic */
    PeriodicJobs(Timer timer, LongSupplier clockMs) {
        this.timer = timer;
        this.clockMs = clockMs;
        this.lastActivityMs = clockMs.getAsLong();
    }

    /** Adds a job, with the pause between its runs while the node is active, and while it is idle. */
    void add(long activeMs, long idleMs, Runnable job) {
        Schedule schedule = new Schedule(activeMs, idleMs, job);
        schedules.add(schedule);
        schedule.planNext();
    }

    /** Records activity: no job waits longer than its active pause from now on. Cheap enough for each request. */
    void wake() {
        lastActivityMs = clockMs.getAsLong();
        if (hasSleepers) {
            hasSleepers = false;
            schedules.forEach(Schedule::wake);
        }
    }

    boolean isIdle() {
        return clockMs.getAsLong() - lastActivityMs > IDLE_AFTER_MS;
    }

    private final class Schedule {
        private final long activeMs;
        private final long idleMs;
        private final Runnable job;

        /** Only the timer task with this number may run the job. */
        @GuardedBy("this")
        private long turn;

        @GuardedBy("this")
        private boolean isSleeping;

        Schedule(long activeMs, long idleMs, Runnable job) {
            this.activeMs = activeMs;
            this.idleMs = idleMs;
            this.job = job;
        }

        synchronized void planNext() {
            isSleeping = idleMs > activeMs && isIdle();
            if (isSleeping) {
                hasSleepers = true;
                // A wake() that has missed the flag has set the time before.
                isSleeping = isIdle();
            }
            plan(isSleeping ? idleMs : activeMs);
        }

        synchronized void wake() {
            if (isSleeping) {
                isSleeping = false;
                plan(activeMs);
            }
        }

        private synchronized void plan(long delayMs) {
            long planned = ++turn;
            timer.schedule(() -> run(planned), delayMs);
        }

        private void run(long planned) {
            synchronized (this) {
                if (planned != turn) {
                    return;
                }
                isSleeping = false;
            }
            try {
                job.run();
            } finally {
                planNext();
            }
        }
    }
}
