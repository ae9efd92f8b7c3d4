package io.moorage.console.files;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.CapturedResponse;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SignIn;
import io.moorage.console.signin.Logins;
import io.moorage.console.web.Href;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.ShownState;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Links that let anyone download one file for a time. A link names its author, whose present rights decide each download. Unlike a presigned URL
 * it signs neither host nor path, so it works behind any proxy.
 *
 * <p>An issuer does not notify Moorage when it blocks a person. So the link of a person gives only the content that was shared. Thread-safe.
 */
@NullMarked
public final class SharedLinks {
    private static final String PURPOSE = "console shared file";

    /** The last release seals and expects links with an ETag under this purpose. */
    private static final String PURPOSE_WITH_ETAG = "console shared content";

    private static final long MAX_SECONDS = Duration.ofDays(7).toSeconds();

    /** The ETag is that of S3; "" if the link gives whatever the file holds. */
    record SharedFile(SignIn author, String volume, String path, String etag) {
        SharedFile {
            // A link without the field cannot be unsealed.
            Objects.requireNonNull(etag);
        }

        FileAddress address() {
            return new FileAddress(volume, path, "");
        }
    }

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
        SignIn person = visit.principal().signIn();
        SharedFile shared = person.usedToken()
                ? new SharedFile(
                        person, file.volume(), file.path(), etag(visit.api().call(head(visit, file))))
                : new SharedFile(logins.login(visit).orElseThrow().origin(), file.volume(), file.path(), "");
        String shown = visit.param("version");
        // Comparing the version after reading the ETag proves that the ETag belongs to the shown version.
        if (person.usedToken()
                && !shown.isEmpty()
                && !shown.equals(FileFacts.get(visit, file).version())) {
            throw ShownState.conflict("the file");
        }
        String purpose = person.usedToken() ? PURPOSE_WITH_ETAG : PURPOSE;
        String link = Href.to("shared", "token", logins.seal(purpose, shared, Duration.ofSeconds(seconds)));
        visit.exchange().audit().setIssued(Principal.SHARED_LINK, Instant.now().plusSeconds(seconds));
        return Outcome.done(
                        file.page(),
                        "Anyone with this link can download " + Words.name(file.name()) + " for " + Words.span(seconds)
                                + (person.usedToken() ? ", unless the file changes." : "."),
                        ShellLine.of(
                                "aws s3 presign",
                                "s3://" + file.volume() + "/" + file.path(),
                                "--expires-in",
                                Long.toString(seconds)))
                .showing(new Outcome.Snippet("Link", link, true));
    }

    public void download(Visit visit) throws IOException {
        String token = visit.param("token");
        Optional<SharedFile> link = logins.unseal(PURPOSE, token, SharedFile.class)
                .or(() -> logins.unseal(PURPOSE_WITH_ETAG, token, SharedFile.class));
        link.ifPresent(shared -> visit.exchange().audit().setAddress(shared.volume(), shared.path()));
        if (link.isEmpty()
                || !logins.actAs(visit, link.get().author(), Principal.SHARED_LINK)
                || !isStillShared(visit, link.get())) {
            throw Problem.forbidden(
                    "the link is not valid, or its file has changed",
                    "this link has expired, or the file has changed or is no longer shared; ask its sender for a new one");
        }
        visit.exchange().context().header("Cross-Origin-Resource-Policy", "cross-origin");
        InternalRequest read = FileTransfers.read(visit, link.get().address(), "");
        // The file may be replaced after the check above.
        visit.api()
                .forward(
                        link.get().etag().isEmpty()
                                ? read
                                : read.header("If-Match", link.get().etag()));
    }

    private static boolean isStillShared(Visit visit, SharedFile shared) throws IOException {
        return shared.etag().isEmpty()
                ? FileFacts.find(visit, shared.address()).isPresent()
                : visit.api()
                        .find(head(visit, shared.address()))
                        .map(SharedLinks::etag)
                        .filter(shared.etag()::equals)
                        .isPresent();
    }

    private static InternalRequest head(Visit visit, FileAddress file) {
        return visit.api().request("HEAD", FileTransfers.source(file, ""));
    }

    private static String etag(CapturedResponse head) {
        return Objects.requireNonNull(head.getHeader("ETag"));
    }
}
