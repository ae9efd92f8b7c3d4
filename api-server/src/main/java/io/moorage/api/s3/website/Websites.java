package io.moorage.api.s3.website;

import com.google.common.html.HtmlEscapers;
import io.javalin.http.Context;
import io.moorage.api.errors.HttpError;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.auth.SignatureV4Verifier.Authentication;
import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.bucket.Authorization;
import io.moorage.api.s3.bucket.Bucket;
import io.moorage.api.s3.bucket.BucketRegistry;
import io.moorage.api.s3.bucket.CorsConfiguration;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.object.ObjectLookup;
import io.moorage.api.s3.object.ObjectReads;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Principal;
import io.moorage.crds.BucketAccessTypes.BucketWebsite;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The website endpoint (Amazon S3 user guide, "Hosting a static website"). It answers for hosts of the form BUCKET.s3-website.DOMAIN, so
 * that each site has an origin of its own. Every request is anonymous, whatever credentials it has. Thread-safe.
 */
@NullMarked
public final class Websites {
    private static final Pattern HOST = Pattern.compile("([a-z0-9.-]+)\\.s3-website(?:-[a-z0-9-]+)?\\.[^/]+");
    private static final Authentication ANONYMOUS = new Authentication(Principal.ANONYMOUS, Payload.UNSIGNED);

    private final BucketRegistry registry;
    private final Authorization authorization;
    private final Policies policies;
    private final ObjectReads reads;

    public Websites(BucketRegistry registry, Authorization authorization, Policies policies, ObjectReads reads) {
        this.registry = registry;
        this.authorization = authorization;
        this.policies = policies;
        this.reads = reads;
    }

    /** Returns the bucket whose website a Host header names. */
    public static Optional<String> bucketOf(String host) {
        if (!host.contains(".s3-website")) {
            return Optional.empty();
        }
        return Optional.of(HOST.matcher(host.toLowerCase(Locale.ROOT)))
                .filter(Matcher::matches)
                .map(matcher -> matcher.group(1));
    }

    public void serve(HttpExchange http, RequestHead head, String name) throws IOException {
        http.setOperation("Website");
        // Parameters belong to the page's scripts, not to S3.
        RequestHead plain = RequestHead.of(
                head.method(),
                head.rawPath(),
                null,
                head.headers().without(header -> header.regionMatches(true, 0, "x-amz-", 0, 6)),
                head.received());
        try {
            S3Exchange exchange = new S3Exchange(
                    http, plain, S3Target.parse("/" + name + head.rawPath(), "", "", List.of()), ANONYMOUS, policies);
            CorsConfiguration.setHeaders(http, head, name, registry);
            if (!head.method().equals("GET") && !head.method().equals("HEAD")) {
                throw new S3Exception(S3ErrorCode.METHOD_NOT_ALLOWED).header("Allow", "GET, HEAD");
            }
            // A missing bucket is answered like one without a website.
            Bucket bucket = registry.find(name)
                    .filter(found -> found.website().isPresent())
                    .orElseThrow(() -> new S3Exception(S3ErrorCode.NO_SUCH_WEBSITE_CONFIGURATION));
            serve(
                    exchange,
                    bucket.with(bucket.options().withUser(exchange.principal().share(bucket.name()))),
                    bucket.website().orElseThrow());
        } catch (S3Exception e) {
            throw e.code() == S3ErrorCode.NOT_MODIFIED ? e : new ErrorPage(e);
        }
    }

    private void serve(S3Exchange exchange, Bucket bucket, BucketWebsite website) throws IOException {
        String query = exchange.context().req().getQueryString() == null
                ? ""
                : "?" + exchange.context().req().getQueryString();
        if (website.redirectHost() != null) {
            String protocol = Objects.requireNonNullElse(
                    website.redirectProtocol(), exchange.http().client().isSecure() ? "https" : "http");
            redirect(
                    exchange,
                    301,
                    protocol + "://" + website.redirectHost() + exchange.head().rawPath() + query);
            return;
        }
        String key = exchange.key();
        boolean isDirectory = key.isEmpty() || key.endsWith("/");
        try {
            S3Exchange page = exchange.withKey(isDirectory ? key + website.indexDocument() : key);
            Optional<String> location = find(page, bucket).attribute(StoredObject.REDIRECT);
            if (location.isPresent()) {
                redirect(exchange, 301, location.get());
            } else {
                send(page, bucket);
            }
        } catch (S3Exception e) {
            if (e.status() != 403 && e.status() != 404) {
                throw e;
            }
            // A location that began with two slashes would name another host.
            if (!isDirectory
                    && !key.startsWith("/")
                    && isReadable(exchange.withKey(key + "/" + website.indexDocument()), bucket)) {
                redirect(exchange, 302, "/" + PercentCoding.encodePath(key) + "/" + query);
            } else {
                sendErrorDocument(exchange, bucket, website, e);
            }
        }
    }

    private void sendErrorDocument(S3Exchange exchange, Bucket bucket, BucketWebsite website, S3Exception error)
            throws IOException {
        if (website.errorDocument() == null) {
            throw error;
        }
        RequestHead head = exchange.head();
        Headers unconditional = head.headers()
                .without(name -> name.equalsIgnoreCase("Range") || name.regionMatches(true, 0, "If-", 0, 3));
        S3Exchange page = new S3Exchange(
                exchange.http(),
                head.withHeaders(unconditional),
                new S3Target(bucket.name(), website.errorDocument()),
                ANONYMOUS,
                policies);
        if (!isReadable(page, bucket)) {
            throw error;
        }
        exchange.http().audit().setFailure(error);
        page.respond(error.status());
        send(page, bucket);
    }

    private StoredObject find(S3Exchange page, Bucket bucket) {
        authorization.check(page, bucket, Permission.READ);
        return ObjectLookup.find(page, bucket);
    }

    private boolean isReadable(S3Exchange page, Bucket bucket) {
        try {
            find(page, bucket);
            return true;
        } catch (S3Exception e) {
            return false;
        }
    }

    private void send(S3Exchange page, Bucket bucket) throws IOException {
        if (page.head().method().equals("HEAD")) {
            reads.head(page, bucket);
        } else {
            reads.get(page, bucket);
        }
    }

    private static void redirect(S3Exchange exchange, int status, String location) {
        exchange.setHeaderVerbatim("Location", location, StandardCharsets.UTF_8);
        exchange.respond(status);
    }

    /** An error of S3 as a page for a browser. */
    private static final class ErrorPage extends HttpError {
        private static final long serialVersionUID = 1L;

        private final String code;

        ErrorPage(S3Exception error) {
            super(error.status(), Reasons.of(error));
            this.code = error.code().code();
            error.headers().forEach(this::header);
            translates(error);
        }

        @Override
        public void write(Context context, String requestId) {
            writeHead(context);
            context.contentType("text/html; charset=utf-8");
            context.result("<!DOCTYPE html>\n<title>" + status() + " " + code + "</title>\n<h1>" + status() + " " + code
                    + "</h1>\n<p>" + HtmlEscapers.htmlEscaper().escape(Reasons.of(this)) + "\n<p>Request " + requestId
                    + "\n");
        }
    }
}
