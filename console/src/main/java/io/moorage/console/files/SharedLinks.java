package io.moorage.console.files;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Principal;
import io.moorage.console.signin.Logins;
import io.moorage.console.signin.Logins.SignInOrigin;
import io.moorage.console.web.Href;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Links that let anyone download one file for a time. A link names its author, whose present rights decide each download. Unlike a presigned URL
 * it signs neither host nor path, so it works behind any proxy. Thread-safe.
 */
@NullMarked
public final class SharedLinks {
    private static final String PURPOSE = "console shared file";
    private static final long MAX_SECONDS = Duration.ofDays(7).toSeconds();

    record SharedFile(SignInOrigin author, String volume, String path) {}

    private final Logins logins;

    public SharedLinks(Logins logins) {
        this.logins = logins;
    }

    public Outcome create(Visit visit) throws IOException {
        FileAddress file = FileAddress.ofKey(visit);
        if (file.isDirectory()) {
            throw Problem.invalid("'" + file.path() + "' is a directory; share a file");
        }
        long seconds = HttpExchange.number("seconds", visit.required("seconds"), 1, MAX_SECONDS);
        FileFacts.get(visit, file);
        // Names the file in the audit log.
        visit.exchange().authorizer().decide(Permission.READ, file.scope());
        SharedFile shared = new SharedFile(logins.login(visit).orElseThrow().origin(), file.volume(), file.path());
        String link = Href.to("shared", "token", logins.seal(PURPOSE, shared, Duration.ofSeconds(seconds)));
        return Outcome.done(
                        file.page(),
                        "Anyone with this link can download " + Words.name(file.name()) + " for " + Words.span(seconds)
                                + ".",
                        ShellLine.of(
                                "aws s3 presign",
                                "s3://" + file.volume() + "/" + file.path(),
                                "--expires-in",
                                Long.toString(seconds)))
                .showing(new Outcome.Snippet("Link", link, true));
    }

    public void download(Visit visit) throws IOException {
        Optional<FileAddress> file = logins.unseal(PURPOSE, visit.param("token"), SharedFile.class)
                .filter(shared -> logins.actAs(visit, shared.author(), Principal.SHARED_LINK))
                .map(shared -> new FileAddress(shared.volume(), shared.path(), ""));
        if (file.isEmpty() || FileFacts.find(visit, file.get()).isEmpty()) {
            throw new Problem(
                    403,
                    "forbidden",
                    "this link has expired, or the file is no longer shared; ask its sender for a new one");
        }
        visit.exchange().context().header("Cross-Origin-Resource-Policy", "cross-origin");
        FileTransfers.download(visit, file.get(), "");
    }
}
