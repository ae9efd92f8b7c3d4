package io.moorage.cli.commands;

import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.time.Duration;

/** Prints the steps of a long command; on a terminal with the time that the present one takes. */
final class Steps {
    private static final long REDRAW_INTERVAL_MS = 200;

    @FunctionalInterface
    interface Step {
        void run() throws IOException;
    }

    private final Session session;

    Steps(Session session) {
        this.session = session;
    }

    void run(String description, Step step) throws IOException {
        Console console = session.console();
        if (!console.terminal() || session.json()) {
            session.info("  " + description);
            step.run();
            return;
        }
        String shown = TerminalText.escape(description);
        long started = System.nanoTime();
        Thread clock = DaemonThreads.named("clock").newThread(() -> redraw(console, shown, started));
        clock.start();
        boolean done = false;
        try {
            step.run();
            done = true;
        } finally {
            clock.interrupt();
            try {
                clock.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            console.err().print("\r\033[K");
            console.err().println("  " + shown + (done ? "  " + elapsed(started) : "  failed"));
        }
    }

    private static void redraw(Console console, String description, long started) {
        try {
            while (true) {
                console.err().print("\r\033[K  " + description + "  " + elapsed(started));
                console.err().flush();
                Thread.sleep(REDRAW_INTERVAL_MS);
            }
        } catch (InterruptedException e) {
            // The step has ended.
        }
    }

    private static String elapsed(long started) {
        return Units.duration(Duration.ofNanos(System.nanoTime() - started));
    }
}
