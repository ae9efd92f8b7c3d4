package io.moorage.cli.files;

import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.Reasons;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Runs the transfers of one command, several at a time, and counts their results. A file that fails is reported, and
 * the others continue. A failure that all would share (cluster unavailable, no space, no such volume) ends the command.
 * Thread-safe.
 */
public final class Transfers implements AutoCloseable {
    private static final int QUEUED_PER_JOB = 4;
    private static final int MAX_FAILURES_IN_JSON = 1000;

    @FunctionalInterface
    interface Task {
        void run() throws IOException;
    }

    private final Consumer<String> warn;
    private final ExecutorService executor;
    private final int capacity;
    /** Transfers that may be queued or running. */
    private final Semaphore permits;

    private final AtomicReference<Failure> fatal = new AtomicReference<>();
    private final List<Map<String, Object>> failures = new ArrayList<>();
    private long files;
    private long bytes;
    private long skipped;
    private long leftOut;
    private long failed;
    private ExitCode exitCode = ExitCode.DONE;

    /**
     * @param jobs number of transfers at a time.
     * @param warn prints a line about each file that fails or is left out
     */
    public Transfers(int jobs, Consumer<String> warn) {
        this.warn = warn;
        this.executor = Executors.newFixedThreadPool(jobs);
        this.capacity = jobs * QUEUED_PER_JOB;
        this.permits = new Semaphore(capacity);
    }

    /** Queues a transfer; blocks while the queue is full. @throws Failure if an earlier failure ended the command */
    void submit(String path, Task task) {
        acquire(1);
        if (fatal.get() != null) {
            permits.release();
            throw fatal.get();
        }
        executor.execute(() -> {
            try {
                if (fatal.get() == null) {
                    run(path, task);
                }
            } finally {
                permits.release();
            }
        });
    }

    /** Waits for all queued transfers. @throws Failure if a failure ended the command */
    void awaitAll() {
        acquire(capacity);
        permits.release(capacity);
        if (fatal.get() != null) {
            throw fatal.get();
        }
    }

    private void acquire(int count) {
        try {
            permits.acquire(count);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Failure.of(ExitCode.FAILED, "interrupted", e);
        }
    }

    /** Runs a task in this thread, and records its failure. */
    void run(String path, Task task) {
        Failure failure;
        try {
            task.run();
            return;
        } catch (Failure e) {
            failure = e;
        } catch (IOException | RuntimeException e) {
            failure = Failure.of(ExitCode.FAILED, Reasons.of(e), e);
        }
        if (failure.exitCode() == ExitCode.UNAVAILABLE
                || failure.exitCode() == ExitCode.NO_SPACE
                || failure.problem().equals("volume-not-found")) {
            fatal.compareAndSet(null, failure);
        } else {
            addFailure(path, failure);
        }
    }

    /** Records a file that was transferred. */
    public synchronized void addDone(long size) {
        files++;
        bytes += size;
    }

    /** Records a file that --skip-existing found at its target. */
    public synchronized void addSkipped() {
        skipped++;
    }

    /** Records something that cannot be stored, such as a symbolic link. */
    synchronized void addLeftOut(String path, String reason) {
        leftOut++;
        warn.accept(path + " " + reason + " and is left out");
    }

    /** Records a file that was not transferred. */
    synchronized void addFailure(String path, Failure failure) {
        failed++;
        exitCode = exitCode == ExitCode.DONE || exitCode == failure.exitCode() ? failure.exitCode() : ExitCode.FAILED;
        if (failures.size() < MAX_FAILURES_IN_JSON) {
            failures.add(Map.of("path", path, "code", failure.problem(), "message", failure.getMessage()));
        }
        warn.accept(path + ": " + failure.getMessage());
    }

    /** Exit code of the command: that of the failures, or FAILED if they differ. */
    public synchronized ExitCode exitCode() {
        return exitCode;
    }

    /** Summarizes the transfers, as in "stored 17 files, 12.0 MiB in 3.1 s (3.9 MiB/s), 2 were there already". */
    public synchronized String summary(String verb, Duration time) {
        StringBuilder text = new StringBuilder(verb)
                .append(' ')
                .append(Units.count(files, "file", "files"))
                .append(", ")
                .append(ByteSize.format(bytes))
                .append(" in ")
                .append(Units.duration(time));
        if (time.toMillis() >= 100 && bytes > 0) {
            text.append(" (")
                    .append(ByteSize.format(bytes * 1000 / time.toMillis()))
                    .append("/s)");
        }
        if (skipped > 0) {
            text.append(", ").append(skipped).append(skipped == 1 ? " was there already" : " were there already");
        }
        if (leftOut > 0) {
            text.append(", ").append(leftOut).append(" left out");
        }
        if (failed > 0) {
            text.append(", ").append(failed).append(" FAILED");
        }
        return text.toString();
    }

    public synchronized Map<String, Object> json(Duration time) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("files", files);
        json.put("bytes", bytes);
        json.put("skipped", skipped);
        json.put("leftOut", leftOut);
        json.put("failed", failed);
        json.put("failures", List.copyOf(failures));
        json.put("seconds", time.toMillis() / 1000.0);
        return json;
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
