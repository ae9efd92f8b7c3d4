package io.moorage.cli.files;

import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.tasks.Timers;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Draws a progress line on a terminal: bytes, rate, time left. It appears after a second, so that short transfers print
 * nothing, and never on anything but a terminal. Thread-safe.
 */
public final class Progress implements AutoCloseable {
    private static final long FIRST_DRAW_MS = 1000;
    private static final long DRAW_INTERVAL_MS = 250;

    private final Console console;
    private final String task;
    /** Draws the line; null if it is never drawn. */
    private final ScheduledExecutorService timer;

    private final AtomicLong done = new AtomicLong();
    private final AtomicLong expected = new AtomicLong();
    private final AtomicLong files = new AtomicLong();
    private final long started = System.nanoTime();
    private boolean shown;
    private double rate;
    private long lastDone;
    private long lastNanos = started;

    /** @param visible whether to draw the line if there is a terminal */
    public Progress(Console console, String task, boolean visible) {
        this.console = console;
        this.task = task;
        if (visible && console.terminal()) {
            timer = Timers.named("progress");
            timer.scheduleAtFixedRate(this::draw, FIRST_DRAW_MS, DRAW_INTERVAL_MS, TimeUnit.MILLISECONDS);
        } else {
            timer = null;
        }
    }

    /** Adds to the number of bytes to transfer. */
    public void expect(long bytes) {
        expected.addAndGet(bytes);
    }

    /** Adds transferred bytes; a negative number takes back those of a failed attempt. */
    void moved(long bytes) {
        done.addAndGet(bytes);
    }

    void fileDone() {
        files.incrementAndGet();
    }

    public Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - started);
    }

    /** Clears the progress line while another line is printed. */
    public synchronized void printBetween(Runnable line) {
        erase();
        line.run();
    }

    private synchronized void draw() {
        long now = System.nanoTime();
        long bytes = done.get();
        double seconds = (now - lastNanos) / 1e9;
        double present = Math.max(0, (bytes - lastDone) / seconds);
        rate = rate == 0 ? bytes * 1e9 / (now - started) : 0.85 * rate + 0.15 * present;
        lastDone = bytes;
        lastNanos = now;
        shown = true;
        console.err().print("\r\033[K" + line(task, bytes, expected.get(), files.get(), rate));
        console.err().flush();
    }

    /** Formats a line such as "put  45%  12.0 MiB of 26.7 MiB  3.2 MiB/s  4.6 s left  17 files". */
    static String line(String task, long done, long expected, long files, double rate) {
        StringBuilder line = new StringBuilder(task);
        if (expected > 0) {
            line.append(String.format("  %3d%%", Math.min(100, Math.max(0, done) * 100 / expected)));
        }
        line.append("  ").append(ByteSize.format(done));
        if (expected > 0) {
            line.append(" of ").append(ByteSize.format(expected));
        }
        line.append("  ").append(ByteSize.format((long) rate)).append("/s");
        if (expected > done && rate >= 1) {
            Duration left = Duration.ofMillis((long) ((expected - done) * 1000.0 / rate));
            line.append("  ").append(Units.duration(left)).append(" left");
        }
        if (files > 0) {
            line.append("  ").append(Units.count(files, "file", "files"));
        }
        return line.toString();
    }

    private void erase() {
        if (shown) {
            console.err().print("\r\033[K");
            console.err().flush();
            shown = false;
        }
    }

    @Override
    public void close() {
        if (timer != null) {
            timer.shutdownNow();
        }
        synchronized (this) {
            erase();
        }
    }
}
