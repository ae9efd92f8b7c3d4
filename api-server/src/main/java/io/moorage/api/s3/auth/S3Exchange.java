package io.moorage.api.s3.auth;

import io.javalin.http.Context;
import io.moorage.admin.checksum.ChecksumAlgorithm;
import io.moorage.admin.checksum.ObjectChecksum;
import io.moorage.api.http.CapturedResponse;
import io.moorage.api.http.HttpDates;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.auth.SignatureV4Verifier.Authentication;
import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.Query;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Principal;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.eclipse.jetty.ee10.servlet.ServletContextResponse;

/** One authenticated S3 request and its response. Not thread-safe. */
public final class S3Exchange {
    private final HttpExchange http;
    private final Context context;
    private final RequestHead head;
    private final S3Target target;
    private final Payload payload;
    private final Policies policies;

    /** The headers that policies see. */
    private Headers conditionHeaders;

    /** The version that policies see. It is not the one in the query for the source of a copy, or a key of DeleteObjects. */
    private Optional<String> conditionVersion = Optional.empty();

    /** Null until {@link #document} has read the body. */
    private byte[] document;

    /** Why the body could not be read; null unless it failed. */
    private S3Exception documentError;

    /** @param head with all options among its headers; see {@link io.moorage.api.s3.body.S3Options} */
    public S3Exchange(
            HttpExchange http, RequestHead head, S3Target target, Authentication authentication, Policies policies) {
        this.http = http;
        this.context = http.context();
        this.head = head;
        this.target = target;
        this.payload = authentication.payload();
        this.policies = policies;
        this.conditionHeaders = head.headers();
        Principal principal = authentication.principal();
        http.setAuthorizer(new Authorizer(principal, () -> conditions(principal), policies));
    }

    private Map<String, String> conditions(Principal principal) {
        Map<String, String> conditions =
                PolicyRequest.conditions(head.withHeaders(conditionHeaders), http.client(), principal);
        conditions.compute("s3:VersionId", (key, inQuery) -> conditionVersion.orElse(null));
        return conditions;
    }

    /** Makes policies see the version that the next decisions are about. */
    public void implyVersion(Optional<String> version) { // Leading zeros name the same version.
        conditionVersion = version.map(id -> id.replaceFirst("^0+(?=\\d)", ""));
    }

    /** Makes policies see these options instead of those in the headers: the ones in the body, or those of a multipart upload. */
    public void implyOptions(Map<String, String> options) {
        Set<String> sent = PolicyRequest.optionsWithKeys(head.headers()).keySet();
        conditionHeaders = head.headers()
                .without(name -> sent.contains(name.toLowerCase(Locale.ROOT))
                        && !name.toLowerCase(Locale.ROOT).matches("x-amz-(content-sha256|copy-source)"))
                .with(options);
    }

    /**
     * Returns this request with the key and the options that its form specifies (PostObject). Of the real headers, only those about the
     * client remain.
     */
    public S3Exchange withForm(Principal principal, String key, Headers options) {
        Map<String, String> aboutClient = new TreeMap<>();
        for (String name : List.of("Host", "Referer", "User-Agent")) {
            header(name).ifPresent(value -> aboutClient.put(name, value));
        }
        RequestHead form =
                RequestHead.of(head.method(), head.rawPath(), null, options.with(aboutClient), head.received());
        return new S3Exchange(
                http, form, new S3Target(target.bucket(), key), new Authentication(principal, payload), policies);
    }

    /** Returns this request for another key. */
    public S3Exchange withKey(String key) {
        return new S3Exchange(
                http, head, new S3Target(target.bucket(), key), new Authentication(principal(), payload), policies);
    }

    /**
     * The same request for a key within a snapshot, or for a prefix if it is a listing. Policies then see the same resource and
     * s3:prefix as in the present state.
     */
    public S3Exchange inSnapshot(String key) {
        boolean isListing = target.key().isEmpty();
        Query query = isListing ? head.query().with("prefix", key) : head.query();
        S3Exchange inner = new S3Exchange(
                http,
                new RequestHead(head.method(), head.rawPath(), query, head.headers(), head.received()),
                isListing ? target : new S3Target(target.bucket(), key),
                new Authentication(principal(), payload),
                policies);
        http.authorizer().requireGrants();
        return inner;
    }

    /** The parts of the request that all front ends share. */
    public HttpExchange http() {
        return http;
    }

    public Context context() {
        return context;
    }

    public RequestHead head() {
        return head;
    }

    public Headers headers() {
        return head.headers();
    }

    public S3Target target() {
        return target;
    }

    public String key() {
        return target.key();
    }

    /** Who sent the request. */
    public Principal principal() {
        return http.authorizer().principal();
    }

    /** Whether the signature covers the digest of the body. */
    public boolean hasSignedBody() {
        return payload.sha256().isPresent();
    }

    /** The first value of a request header. */
    public Optional<String> header(String name) {
        return head.headers().first(name);
    }

    /** Whether a request header is "true", in any case. */
    public boolean isTrue(String header) {
        return header(header).filter(value -> value.equalsIgnoreCase("true")).isPresent();
    }

    /** A request header that holds a date. @throws S3Exception InvalidArgument */
    public Optional<Instant> dateHeader(String name) {
        return header(name)
                .map(value -> HttpDates.parse(value)
                        .orElseThrow(() -> S3Exception.invalidArgument(
                                name + " must be a date, such as Sun, 06 Nov 1994 08:49:37 GMT", name, value)));
    }

    /** The first value of a query parameter. */
    public Optional<String> query(String name) {
        return head.query().first(name);
    }

    /** The versionId parameter; empty: the request is about the current version. */
    public Optional<String> versionId() {
        return query("versionId");
    }

    /** The body as it arrives, neither decoded nor verified. */
    public InputStream rawBody() throws IOException {
        return http.bodyStream();
    }

    /**
     * The body, decoded and verified while it is read.
     *
     * @param defaultChecksum computed if the request brings no checksum
     */
    public UploadBody body(Optional<ChecksumAlgorithm> defaultChecksum) throws IOException {
        return UploadBody.open(rawBody(), head.headers(), payload, defaultChecksum);
    }

    /**
     * Reads and verifies a short body as a whole; see {@link HttpExchange#readWhole}.
     *
     * @throws S3Exception MaxMessageLengthExceeded
     */
    public byte[] document(int maxBytes) throws IOException {
        if (documentError != null) {
            throw documentError;
        }
        try {
            document = document == null ? document(head.headers(), maxBytes) : document;
            return document;
        } catch (S3Exception e) {
            documentError = e;
            throw e;
        }
    }

    /**
     * Like {@link #document}, for CompleteMultipartUpload: its x-amz-checksum-* is the checksum of the object, not of the
     * body (Amazon S3 API reference, "CompleteMultipartUpload").
     */
    public byte[] documentWithObjectChecksum(int maxBytes) throws IOException {
        return document(head.headers().without(UploadBody::isChecksumHeader), maxBytes);
    }

    private byte[] document(Headers headers, int maxBytes) throws IOException {
        try (UploadBody body = UploadBody.open(rawBody(), headers, payload, Optional.empty())) {
            byte[] bytes = http.readWhole(body, maxBytes);
            if (bytes.length > maxBytes) {
                throw new S3Exception(S3ErrorCode.MAX_MESSAGE_LENGTH_EXCEEDED)
                        .with("MaxMessageLengthBytes", Integer.toString(maxBytes));
            }
            body.digests();
            return bytes;
        }
    }

    /** URL of the object that this request wrote, as the client addressed the server. */
    public String objectUrl() {
        boolean isBucketInHost = head.host().startsWith(target.bucket() + ".")
                && !(head.rawPath() + "/").startsWith("/" + target.bucket() + "/");
        return context.req().getScheme() + "://" + head.host() + (isBucketInHost ? "" : "/" + target.bucket()) + "/"
                + PercentCoding.encodePath(target.key());
    }

    /** Sets a response header. */
    public S3Exchange setHeader(String name, String value) {
        context.header(name, value);
        return this;
    }

    /** Sets the response headers that report the checksum of an object. */
    public void setChecksum(ObjectChecksum checksum) {
        setHeader(checksum.algorithm().header(), checksum.value());
        setHeader("x-amz-checksum-type", checksum.type().name());
    }

    /**
     * Sets a response header to exactly these bytes. Jetty would otherwise respell media types, and drop characters beyond Latin-1.
     *
     * @param charset in which the value was sent
     */
    public void setHeaderVerbatim(String name, String value, Charset charset) {
        String bytes = new String(value.getBytes(charset), StandardCharsets.ISO_8859_1);
        if (context.res() instanceof CapturedResponse captured) {
            captured.setHeader(name, value);
            return;
        }
        ServletContextResponse.getServletContextResponse(context.res())
                .getWrapped()
                .getHeaders()
                .put(name, bytes);
    }

    /** Refuses a key for SSE-C that has crossed a network in clear text. Loopback connections are exempt. @throws S3Exception InvalidRequest */
    public void refuseKeysInClear() {
        boolean hasKey = headers().names().stream()
                .anyMatch(name -> name.toLowerCase(Locale.ROOT).endsWith("server-side-encryption-customer-key"));
        if (hasKey && !http.client().isSecure() && !http.client().isLocal()) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "Requests specifying Server Side Encryption with Customer provided keys must be made over a secure connection.");
        }
    }

    /** Responds without a body. */
    public void respond(int status) {
        context.status(status);
    }

    public void respond(int status, XmlDocument document) {
        context.status(status);
        context.contentType(XmlDocument.CONTENT_TYPE);
        context.result(document.bytes());
    }

    public void respond(int status, String contentType, String body) {
        context.status(status);
        context.contentType(contentType);
        context.result(body);
    }
}
