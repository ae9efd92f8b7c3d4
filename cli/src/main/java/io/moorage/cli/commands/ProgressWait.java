package io.moorage.cli.commands;

import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import java.time.Duration;
import java.util.Optional;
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
     * @param text what is going on; a change of it counts as progress, so rates and estimates belong to the job
     * @param patience how long the text may stay the same
     * @param exitCode of the command if it stays the same for longer
     * @param job that does the work, if it is known; only bytes that it gets done count as progress
     */
    record State(boolean isDone, String text, Duration patience, ExitCode exitCode, Optional<ListedJob> job) {
        State(boolean isDone, String text, Duration patience, ExitCode exitCode) {
            this(isDone, text, patience, exitCode, Optional.empty());
        }

        String words() {
            return text
                    + job.flatMap(ListedJob::obstacle)
                            .map(obstacle -> "; its job " + obstacle)
                            .orElse("");
        }

        String figures() {
            return job.map(ListedJob::progress).orElse("");
        }
    }

    private ProgressWait() {}

    /**
     * Returns the answer that shows the work as done.
     *
     * @param what is not achieved while it waits, such as "volume a is not encrypted yet"
     * @param remedy ends the message of a failure
     */
    static <T> T await(
            Session session, String what, String remedy, T first, Supplier<T> poll, Function<T, State> assess) {
        String last = "";
        long lastBytes = 0;
        long changedNanos = System.nanoTime();
        try (ProgressLine line = new ProgressLine(session)) {
            for (T answer = first; ; answer = poll.get()) {
                State state = assess.apply(answer);
                if (state.isDone()) {
                    return answer;
                }
                line.show(state.words(), state.figures());
                String text = state.text();
                // The attempts of a failing job may do the same bytes again and again.
                long bytes = state.job()
                        .filter(job -> !job.isFailing())
                        .map(ListedJob::doneBytes)
                        .orElse(lastBytes);
                if (!text.equals(last) || bytes > lastBytes) {
                    changedNanos = System.nanoTime();
                }
                last = text;
                lastBytes = bytes;
                Duration stalled = Duration.ofNanos(System.nanoTime() - changedNanos);
                if (stalled.compareTo(state.patience()) >= 0) {
                    throw Failure.of(
                            state.exitCode(),
                            what + ", and nothing has changed for " + Units.duration(stalled) + ": "
                                    + ProgressLine.join(state.words(), state.figures())
                                    + ". The change is recorded, and continues when it can" + remedy);
                }
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Failure.of(ExitCode.FAILED, "interrupted; " + what + remedy, e);
        }
    }
}
