package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Session;
import io.moorage.cli.Units;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Waits for work that the operator carries out, so that exit code 0 means done. The work may take hours, so the wait is bounded by the
 * time without progress. Ending the wait does not end the work.
 */
@NullMarked
final class ProgressWait {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /**
     * One look at the work.
     *
     * @param text what is going on; a change of it counts as progress
     * @param patience how long the text may stay the same
     * @param exitCode of the command if it stays the same for longer
     */
    record State(boolean isDone, String text, Duration patience, ExitCode exitCode) {}

    private ProgressWait() {}

    /**
     * Returns the answer that shows the work as done.
     *
     * @param what is not achieved while it waits, such as "volume a is not encrypted yet"
     * @param remedy ends the message of a failure
     */
    static JsonNode await(
            Session session,
            String what,
            String remedy,
            JsonNode first,
            Supplier<JsonNode> poll,
            Function<JsonNode, State> assess) {
        String last = "";
        long changedNanos = System.nanoTime();
        for (JsonNode answer = first; ; answer = poll.get()) {
            State state = assess.apply(answer);
            if (state.isDone()) {
                return answer;
            }
            if (!state.text().equals(last)) {
                // Counts change all the time; one line for each step is enough.
                if (!state.text().replaceAll("\\d", "").equals(last.replaceAll("\\d", ""))) {
                    session.info(state.text());
                }
                last = state.text();
                changedNanos = System.nanoTime();
            }
            Duration stalled = Duration.ofNanos(System.nanoTime() - changedNanos);
            if (stalled.compareTo(state.patience()) >= 0) {
                throw Failure.of(
                        state.exitCode(),
                        what + ", and nothing has changed for " + Units.duration(stalled) + ": " + last
                                + ". The change is recorded, and continues when it can" + remedy);
            }
            try {
                Thread.sleep(POLL_INTERVAL.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw Failure.of(ExitCode.FAILED, "interrupted; " + what + remedy, e);
            }
        }
    }
}
