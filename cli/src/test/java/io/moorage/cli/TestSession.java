package io.moorage.cli;

import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.Console;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import picocli.CommandLine;

/** Creates sessions for the tests of other packages. */
public final class TestSession {
    private TestSession() {}

    /** Returns a session that writes results and messages to one stream. */
    public static Session writingTo(OutputStream output, boolean isTerminal) {
        PrintStream stream = new PrintStream(output, true, StandardCharsets.UTF_8);
        return new Session(new Console(InputStream.nullInputStream(), stream, stream, isTerminal), Map.of());
    }

    /** Returns the command {@code moorage} with all subcommands. */
    public static CommandLine commands() {
        return MoorageCommand.commandLine(writingTo(OutputStream.nullOutputStream(), false));
    }
}
