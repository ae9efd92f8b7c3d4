package io.moorage.cli.commands;

import io.moorage.cli.session.Session;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Shows the messages of work that a command waits for. Each step gets a line. Its figures, such as bytes and rate,
 * are redrawn in one line on a terminal, and otherwise printed every 30 s. Prints nothing with --json.
 */
@NullMarked
final class ProgressLine implements AutoCloseable {
    /** Least time between two lines that differ only in numbers. */
    static final Duration PIPE_INTERVAL = Duration.ofSeconds(30);

    private static final String ERASE = "\r\033[K";
    private static final String SIZE = "\\d[\\d.]* (?:[KMGTPE]i)?B";

    private final Session session;
    private final LongSupplier nanoTime;
    private String step = "";
    private String printed = "";
    private long printedNanos;
    private String drawn = "";

    ProgressLine(Session session) {
        this(session, System::nanoTime);
    }

    ProgressLine(Session session, LongSupplier nanoTime) {
        this.session = session;
        this.nanoTime = nanoTime;
    }

    static String withoutNumbers(String text) {
        return text.replaceAll(SIZE + "|\\d", "");
    }

    /** @param figures "" if the step has none */
    void show(String words, String figures) {
        if (words.isEmpty() || session.json()) {
            return;
        }
        boolean isNewStep = !withoutNumbers(words).equals(step);
        step = withoutNumbers(words);
        long now = nanoTime.getAsLong();
        boolean isTerminal = session.console().terminal();
        String line = isTerminal ? words : join(words, figures);
        if (isNewStep || (!line.equals(printed) && now - printedNanos >= PIPE_INTERVAL.toNanos())) {
            draw("");
            session.info(line);
            printed = line;
            printedNanos = now;
        }
        if (isTerminal) {
            draw(figures.isEmpty() ? "" : "  " + figures);
        }
    }

    static String join(String words, String figures) {
        return figures.isEmpty() ? words : words + ": " + figures;
    }

    private void draw(String line) {
        if (!line.equals(drawn)) {
            session.console().err().print(ERASE + line);
            session.console().err().flush();
            drawn = line;
        }
    }

    /** Erases the figures. */
    @Override
    public void close() {
        draw("");
    }
}
