package io.moorage.cli.files;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reasons;
import io.moorage.sdk.http.ApiException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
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
    /** Two pages of a listing with contents, so that the next page arrives while files are written. */
    private static final int CAPACITY = 512;

    private static final int MAX_BATCHES = 8;
    private static final int MAX_FAILURES_IN_JSON = 1000;

    @FunctionalInterface
    public interface Task {
        void run() throws IOException;
    }

    private record Loss(String what, String reason, String remedy) {}

    private record Affected(long count, String firstPath) {}

    private final Consumer<String> warn;
    private final ExecutorService executor;
    /** Transfers that may be queued or running. */
    private final Semaphore permits;

    private final AtomicReference<Failure> fatal = new AtomicReference<>();
    private final List<Map<String, Object>> failures = new ArrayList<>();
    private final Map<Loss, Affected> notCarried = new LinkedHashMap<>();
    private long files;
    private long bytes;
    private long skipped;
    private long leftOut;
    private long failed;
    private long deleted;
    private ExitCode exitCode = ExitCode.DONE;

    /**
     * @param jobs number of transfers at a time.
     * @param warn prints a line about each file that fails or is left out
     */
    public Transfers(int jobs, Consumer<String> warn) {
        this.warn = warn;
        this.executor = Executors.newFixedThreadPool(jobs);
        this.permits = new Semaphore(CAPACITY);
    }

    /** Queues a transfer; blocks while the queue is full. @throws Failure if an earlier failure ended the command */
    void submit(String path, Task task) {
        submit(path, 1, task);
    }

    /** Like {@link #submit}, for a batch. At most 8 are queued or running, because each takes a few MiB. */
    void submitBatch(String path, Task task) {
        submit(path, CAPACITY / MAX_BATCHES, task);
    }

    private void submit(String path, int weight, Task task) {
        acquire(weight);
        if (fatal.get() != null) {
            permits.release(weight);
            throw fatal.get();
        }
        executor.execute(() -> {
            try {
                if (fatal.get() == null) {
                    run(path, task);
                }
            } catch (Error e) {
                // Otherwise only this thread would end, and the command would succeed without these files.
                fatal.compareAndSet(null, Failure.of(ExitCode.FAILED, path + ": " + Reasons.of(e), e));
            } finally {
                permits.release(weight);
            }
        });
    }

    /** Waits for all queued transfers. @throws Failure if a failure ended the command */
    void awaitAll() {
        acquire(CAPACITY);
        permits.release(CAPACITY);
        checkNotEnded();
    }

    /** @throws Failure if a failure ended the command */
    public void checkNotEnded() {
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
    public void run(String path, Task task) {
        Failure failure;
        try {
            task.run();
            return;
        } catch (Failure e) {
            failure = e;
        } catch (ApiException e) {
            failure = Failure.of(e);
        } catch (IOException | RuntimeException e) {
            failure = Failure.of(ExitCode.FAILED, Reasons.of(e), e);
        }
        if (failure.exitCode() == ExitCode.UNAVAILABLE
                || failure.exitCode() == ExitCode.NO_SPACE
                || failure.problem().equals("volume-not-found")) {
            fatal.compareAndSet(null, failure);
        } else if (fatal.get() == null) {
            // After a fatal failure the other transfers are interrupted, which says nothing about their files.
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

    public synchronized void addDeleted() {
        deleted++;
    }

    public synchronized long deleted() {
        return deleted;
    }

    public synchronized long files() {
        return files;
    }

    /** Records something that cannot be stored, such as a symbolic link. */
    synchronized void addLeftOut(String path, String reason) {
        leftOut++;
        warn.accept(path + " " + reason + " and is left out");
    }

    void addVanished(String path) {
        addLeftOut(path, "has vanished during the run");
    }

    /** Records a file that was transferred without some of its properties. @param what a plural, such as "owners" */
    void addNotCarried(String what, String reason, String path) {
        addNotCarried(what, reason, "--no-owners transfers without them", path);
    }

    synchronized void addNotCarried(String what, String reason, String remedy, String path) {
        notCarried.merge(
                new Loss(what, reason, remedy),
                new Affected(1, path),
                (former, one) -> new Affected(former.count + 1, former.firstPath));
    }

    /** Prints one warning for each kind of property that was not carried, and each reason. */
    public synchronized void warnOfNotCarried() {
        notCarried.forEach((loss, affected) -> warn.accept(loss.what + " were not carried for " + affected.firstPath
                + (affected.count > 1 ? " and " + (affected.count - 1) + " more" : "") + ": " + loss.reason
                + "; " + loss.remedy));
    }

    /** Records a file that was not transferred. */
    synchronized void addFailure(String path, Failure failure) {
        Optional<Failure> full = Failure.ofFullDisk(failure.getCause());
        if (full.isPresent()) {
            fatal.compareAndSet(
                    null, full.get().withMessage(path + ": " + full.get().getMessage()));
            return;
        }
        failed++;
        exitCode = exitCode == ExitCode.DONE || exitCode == failure.exitCode() ? failure.exitCode() : ExitCode.FAILED;
        if (failures.size() < MAX_FAILURES_IN_JSON) {
            failures.add(Map.of("path", path, "code", failure.problem(), "message", failure.getMessage()));
        }
        warn.accept(path + ": " + failure.getMessage());
    }

    synchronized boolean hasFailed() {
        return exitCode != ExitCode.DONE;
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
        if (deleted > 0) {
            text.append(", ").append(deleted).append(" deleted");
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
        List<Map<String, Object>> losses = new ArrayList<>();
        notCarried.forEach((loss, affected) -> losses.add(new TreeMap<>(Map.of(
                "what", loss.what, "reason", loss.reason, "count", affected.count, "firstPath", affected.firstPath))));
        json.put("notCarried", losses);
        json.put("seconds", time.toMillis() / 1000.0);
        return json;
    }

    @Override
    public void close() {
        executor.shutdownNow();
        // Lets interrupted downloads delete their temporary files.
        Uninterruptibles.awaitTerminationUninterruptibly(executor, Duration.ofSeconds(2));
    }
}
