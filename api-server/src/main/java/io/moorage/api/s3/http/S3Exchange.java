package io.moorage.api.s3.http;

import io.javalin.http.Context;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.s3.auth.SignatureV4Verifier.Authentication;
import io.moorage.api.s3.body.ChecksumAlgorithm;
import io.moorage.api.s3.body.Payload;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Principal;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** One authenticated S3 request and its response. Not thread-safe. */
public final class S3Exchange {
    private final HttpExchange http;
    private final Context context;
    private final RequestHead head;
    private final S3Target target;
    private final Payload payload;

    public S3Exchange(HttpExchange http, RequestHead head, S3Target target, Authentication authentication) {
        this.http = http;
        this.context = http.context();
        this.head = head;
        this.target = target;
        this.payload = authentication.payload();
        Principal principal = authentication.principal();
        // Authorization evaluates the policy of the bucket.
        http.setAuthorizer(new Authorizer(
                principal, () -> PolicyRequest.conditions(head, http.client(), principal), Authorizer.Policies.NONE));
    }

    /**
     * Returns this request with the key and headers that its form specifies (PostObject).
     *
     * @param fields those that mean the same as a header; real headers of their kind have no meaning here
     */
    public S3Exchange withForm(Principal principal, String key, Headers fields) {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String name : head.headers().names()) {
            if (!name.toLowerCase(Locale.ROOT).startsWith("x-amz-")) {
                headers.put(name, head.headers().all(name));
            }
        }
        fields.names().forEach(name -> headers.put(name, fields.all(name)));
        RequestHead form =
                new RequestHead(head.method(), head.rawPath(), head.query(), Headers.of(headers), head.received());
        return new S3Exchange(http, form, new S3Target(target.bucket(), key), new Authentication(principal, payload));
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
                new Authentication(principal(), payload));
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
        return document(head.headers(), maxBytes);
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
        return context.req().getScheme() + "://" + head.host() + "/" + target.bucket() + "/"
                + PercentCoding.encodePath(target.key());
    }

    /** Sets a response header. */
    public S3Exchange setHeader(String name, String value) {
        context.header(name, value);
        return this;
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
