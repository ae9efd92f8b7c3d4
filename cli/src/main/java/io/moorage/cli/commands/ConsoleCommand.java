package io.moorage.cli.commands;

import com.google.common.html.HtmlEscapers;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.HomeDirectory;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.model.ServerSettings;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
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
                    + " $BROWSER names the browser, which gets the link in a file that only you can read."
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
        } else if (!print && open(link)) {
            session.info("Opened " + client.http().url() + "/console/ as " + link.user()
                    + ". If your browser does not show it, add --print.");
        } else {
            session.info("Open this link within " + link.validSeconds() / 60 + " minutes. It signs in as " + link.user()
                    + ", once:");
            session.print(link.url());
        }
        return ExitCode.DONE;
    }

    /** Returns whether a browser has started. */
    private boolean open(SignInLink link) throws InterruptedException {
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
            Process process = new ProcessBuilder(
                            opener.get(), writeRedirect(link).toUri().toString())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            return !process.waitFor(OPENER_WAIT_SECONDS, TimeUnit.SECONDS) || process.exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Writes a private page that leads to the link, because every user of the machine can read a browser's command line. The browser may
     * read the page after this command has ended, so a later run deletes it, when its link has expired.
     */
    private Path writeRedirect(SignInLink link) throws IOException {
        Path page = pageDirectory().resolve("sign-in-" + UUID.randomUUID() + ".html");
        String url = HtmlEscapers.htmlEscaper().escape(link.url());
        PrivateFiles.replace(page, """
                <!DOCTYPE html>
                <meta charset="utf-8">
                <meta http-equiv="refresh" content="0;url=%s">
                <title>Moorage</title>
                <a href="%s">Open the console</a>
                """.formatted(url, url));
        long expiredMs = Instant.now().minusSeconds(link.validSeconds()).toEpochMilli();
        try (DirectoryStream<Path> pages = Files.newDirectoryStream(pageDirectory(), "sign-in-*.html")) {
            for (Path former : pages) {
                if (!former.equals(page) && former.toFile().lastModified() < expiredMs) {
                    Files.deleteIfExists(former);
                }
            }
        }
        return page;
    }

    /** A browser from a snap, as Ubuntu's is, can read neither /tmp nor the hidden directories of the home directory. */
    private Path pageDirectory() {
        Path home = HomeDirectory.of(session.environment()).ofShell();
        return Files.isDirectory(home.resolve("snap"))
                ? home.resolve("moorage-console")
                : session.variable("XDG_CACHE_HOME")
                        .map(Path::of)
                        .orElse(home.resolve(".cache"))
                        .resolve("moorage/console");
    }
}
