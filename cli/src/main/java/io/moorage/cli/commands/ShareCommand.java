package io.moorage.cli.commands;

import io.moorage.api.s3.auth.PresignedUrls;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.Endpoint;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@NullMarked
@Command(
        name = "share",
        description = {
            "Prints a link with which anyone can download a file for a time.",
            "",
            "The link gives the content that the file has at the time of the download. It stops working when you lose your access, or when your access key is revoked."
        })
public final class ShareCommand extends CliCommand {
    private static final Duration MAX_LIFETIME = Duration.ofDays(7);
    private static final String BASIC = "Basic ";

    @Parameters(paramLabel = "VOLUME:PATH", description = "file to share")
    private String place = "";

    @Option(
            names = "--expires",
            paramLabel = "DURATION",
            description = "how long the link works: 1s to 7d (default: 1h)")
    private Duration lifetime = Duration.ofHours(1);

    private record SharedLink(String url, Instant expiresAt) {}

    @Override
    protected ExitCode run() throws IOException {
        RemotePath path = RemotePath.parseSource(place, session);
        if (!path.state().isEmpty()) {
            throw Failure.usage(
                    path + " is in an earlier state; copy it to the present with `moorage cp`, and share the copy");
        }
        if (lifetime.toSeconds() < 1 || lifetime.compareTo(MAX_LIFETIME) > 0) {
            throw Failure.usage("--expires is " + Units.duration(lifetime) + "; it must be 1s to 7d");
        }
        MoorageApi api = session.client();
        if (new RemoteFiles(api).requireDirectoryOrFile(path)) {
            throw Failure.usage(path + " is a directory; share a file");
        }
        // The right to list a file is not the right to read it.
        path.files(api).open(path.key(), 0, 1).close();

        Endpoint server = session.endpoint();
        SharedLink link = sign(server, path);
        session.printAnswer(
                link,
                "Anyone with this link can download " + path + " until " + link.expiresAt()
                        + (server.isLoopback()
                                ? ". Its address works only on this machine; --api chooses another one:"
                                : ":"));
        if (!session.json()) {
            session.print(link.url());
        }
        return ExitCode.DONE;
    }

    private SharedLink sign(Endpoint server, RemotePath path) {
        if (!server.authorization().startsWith(BASIC)) {
            throw Failure.usage("a link is signed with an access key; set MOORAGE_CREDENTIALS to a file with one");
        }
        String[] key = new String(
                        Base64.getDecoder().decode(server.authorization().substring(BASIC.length())),
                        StandardCharsets.UTF_8)
                .split(":", 2);
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        String object = "/s3/" + path.volume() + "/" + ApiRequest.encodeKey(path.key());
        return new SharedLink(
                PresignedUrls.forDownload(URI.create(server.url()), object, key[0], key[1], now, lifetime),
                now.plusSeconds(lifetime.toSeconds()));
    }
}
