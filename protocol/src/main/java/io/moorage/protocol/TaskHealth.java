package io.moorage.protocol;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/** Judges a recurring task of this process by the time without a success, however often the task runs. Thread-safe. */
@NullMarked
public final class TaskHealth {
    /** Shorter failures are usual while a node restarts. */
    private static final Duration FAILING_PATIENCE = Duration.ofMinutes(5);

    private static final Duration LONGEST_RUN = Duration.ofHours(1);

    private final String name;
    private final LongSupplier nanoClock;
    private boolean isRunning;
    private long beganNanos;
    private boolean isFailing;
    private long firstFailureNanos;
    private long lastFailureNanos;
    private String error = "";

    /** @param name says what the task does, such as "freeing extents" */
    public TaskHealth(String name, LongSupplier nanoClock) {
        this.name = name;
        this.nanoClock = nanoClock;
    }

    /** Records the start of a run. A run that ends without {@link #succeed} or {@link #fail} counts as hanging. */
    public synchronized void begin() {
        isRunning = true;
        beganNanos = nanoClock.getAsLong();
    }

    public synchronized void succeed() {
        isRunning = false;
        isFailing = false;
    }

    public synchronized void fail(String why) {
        lastFailureNanos = nanoClock.getAsLong();
        firstFailureNanos = isFailing ? firstFailureNanos : lastFailureNanos;
        isRunning = false;
        isFailing = true;
        error = Reasons.foreign(why);
    }

    /** Says in a sentence why the task has stopped; empty if it works, or has not run yet. */
    public synchronized Optional<String> problem() {
        long now = nanoClock.getAsLong();
        if (isRunning && now - beganNanos > LONGEST_RUN.toNanos()) {
            return Optional.of(name + " has not ended for " + span(now - beganNanos));
        }
        return isFailing && lastFailureNanos - firstFailureNanos > FAILING_PATIENCE.toNanos()
                ? Optional.of(name + " has failed for " + span(lastFailureNanos - firstFailureNanos) + ": " + error)
                : Optional.empty();
    }

    private static String span(long nanos) {
        return DurationText.roundedDown(Duration.ofNanos(nanos).toSeconds());
    }
}
