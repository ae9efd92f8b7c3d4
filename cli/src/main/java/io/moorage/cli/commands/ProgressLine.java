package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.Session;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.crds.Moorage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Shows the messages of work that a command waits for. Each step gets a line. The figures at the end of a message ({@link
 * JobText#progress}) are redrawn in one line on a terminal, and otherwise printed every 30 s. Prints nothing with --json.
 */
@NullMarked
final class ProgressLine implements AutoCloseable {
    /** Least time between two lines that differ only in numbers. */
    static final Duration PIPE_INTERVAL = Duration.ofSeconds(30);

    private static final String ERASE = "\r\033[K";
    private static final String SIZE = "\\d[\\d.]* (?:[KMGTPE]i)?B";
    private static final String RATE = "(?:, " + SIZE + "/s)?(?:, \\d+ (?:s|min|h) left)?";
    private static final Pattern FIGURES =
            Pattern.compile("(?:[:;,] | \\()((" + SIZE + "|\\d+%)(?: of " + SIZE + ")?" + RATE + ")\\)?$");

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

    /** Keeps only the bytes done of a message's figures. Rate and estimates also change while the work stands still. */
    static String withoutEstimates(String message) {
        return FIGURES.matcher(message).replaceFirst(": $2");
    }

    static String withoutNumbers(String text) {
        return text.replaceAll(SIZE + "|\\d", "");
    }

    /** Runs {@link LocalClusterClient#awaitOutcome}, and meanwhile shows why the resource is not ready. */
    static JsonNode awaitOutcome(Session session, LocalClusterClient cluster, JsonNode resource, List<String> failures)
            throws IOException {
        try (ProgressLine line = new ProgressLine(session)) {
            return cluster.awaitOutcome(
                    resource, failures, present -> line.show(LocalClusterClient.message(present, Moorage.READY)));
        }
    }

    void show(String message) {
        if (message.isEmpty() || session.json()) {
            return;
        }
        Matcher figures = FIGURES.matcher(message);
        boolean hasFigures = figures.find();
        String words = hasFigures ? message.substring(0, figures.start()) : message;
        boolean isNewStep = !withoutNumbers(words).equals(step);
        step = withoutNumbers(words);
        long now = nanoTime.getAsLong();
        if (session.console().terminal()) {
            if (isNewStep) {
                draw("");
                session.info(words);
            }
            draw(hasFigures ? "  " + figures.group(1) : "");
        } else if (isNewStep || (!message.equals(printed) && now - printedNanos >= PIPE_INTERVAL.toNanos())) {
            session.info(message);
            printed = message;
            printedNanos = now;
        }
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
