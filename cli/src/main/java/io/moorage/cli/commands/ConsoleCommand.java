package io.moorage.cli.commands;

import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.model.ServerSettings;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@NullMarked
@Command(
        name = "console",
        description = {
            "Opens the console in your browser, signed in as you.",
            "",
            "The link works once, within five minutes. It is printed if no browser can be started."
                    + " $BROWSER names the browser."
        })
public final class ConsoleCommand extends CliCommand {
    /** A program that opens a URL fails within this time. Some run as long as the browser. */
    private static final long OPENER_WAIT_SECONDS = 2;

    @Option(names = "--print", description = "print the link instead of opening it")
    private boolean print;

    private record SignInLink(String url, String user, long validSeconds) {}

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        MoorageApi client = session.client();
        ServerSettings.ConsoleLink answer = client.cluster().consoleLink();
        SignInLink link = new SignInLink(client.http().url() + answer.path(), answer.user(), answer.validSeconds());
        if (session.json()) {
            session.printJson(link);
        } else if (!print && open(link.url())) {
            session.info("Opened " + client.http().url() + "/console/ as " + link.user());
        } else {
            session.info("Open this link within " + link.validSeconds() / 60 + " minutes. It signs in as " + link.user()
                    + ", once:");
            session.print(link.url());
        }
        return ExitCode.DONE;
    }

    /** Returns whether a browser has started. */
    private boolean open(String url) throws InterruptedException {
        boolean hasDisplay = session.variable("DISPLAY")
                .or(() -> session.variable("WAYLAND_DISPLAY"))
                .isPresent();
        Optional<String> opener = session.variable("BROWSER")
                .or(() -> System.getProperty("os.name").startsWith("Mac") ? Optional.of("open") : Optional.empty())
                .or(() -> hasDisplay ? Optional.of("xdg-open") : Optional.empty());
        if (opener.isEmpty()) {
            return false;
        }
        try {
            Process process = new ProcessBuilder(opener.get(), url)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            return !process.waitFor(OPENER_WAIT_SECONDS, TimeUnit.SECONDS) || process.exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
