package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.errors.Reasons;
import io.moorage.sdk.http.ApiException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

@NullMarked
@Command(
        name = "ready",
        description =
                "Asks once whether the API server is ready, for the health check of a container. The exit code is 0 or 1.")
public final class ReadyCommand extends CliCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @Override
    protected ExitCode run() throws IOException {
        try {
            session.client().cluster().probing(TIMEOUT).awaitReady();
        } catch (Failure | ApiException e) {
            // Docker reserves other codes.
            throw Failure.of(ExitCode.FAILED, Reasons.of(e), e);
        }
        session.printAnswer(Map.of("ready", true), "ready");
        return ExitCode.DONE;
    }
}
