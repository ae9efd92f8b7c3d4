package io.moorage.cli.terminal;

import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Says what a command has left when a signal such as Ctrl-C ends the process. Thread-safe. */
@NullMarked
public final class Interruption {
    private static volatile boolean hasBegun;

    private volatile Supplier<String> left = () -> "";

    /** Sets the text that follows "interrupted; " from now on. An empty text prints nothing. */
    public void leaves(Supplier<String> description) {
        left = description;
    }

    /** Whether the process is ending. */
    static boolean hasBegun() {
        return hasBegun;
    }

    /** Only the command that owns the process may call this. */
    public void reportAtExit(Consumer<String> print) {
        Runnable report = () -> {
            hasBegun = true;
            String text = left.get();
            if (!text.isEmpty()) {
                print.accept("interrupted; " + text);
            }
        };
        Runtime.getRuntime().addShutdownHook(new Thread(report, "report an interruption"));
    }
}
