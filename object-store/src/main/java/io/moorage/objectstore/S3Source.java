package io.moorage.objectstore;

import com.google.common.collect.ImmutableListMultimap;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.http.BoundedClient;
import io.moorage.protocol.http.BoundedClient.OpenReply;
import io.moorage.protocol.http.BoundedRequest;
import io.moorage.protocol.http.BoundedRequest.Limits;
import io.moorage.protocol.tasks.ExponentialBackoff;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.NullMarked;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/**
 * Reads a store with the S3 API for an import. It can send only GET and HEAD, so it never changes the store. Thread-safe.
 *
 * <p>It returns responses as they are. Amazon's client would drop MinIO's extensions, and the order of delete markers among versions.
 */
@NullMarked
public final class S3Source implements Closeable {
    private static final Limits LIMITS =
            CloudLimits.store(Duration.ofSeconds(5), Duration.ofSeconds(30), CloudLimits.MAX_LAG, 0);
    private static final int ATTEMPTS = 4;
    private static final ExponentialBackoff BACK_OFF = new ExponentialBackoff(100, 2000);
    private static final String SHA256_OF_NOTHING = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
    private static final Pattern AMAZON = Pattern.compile("https://s3([.-][a-z0-9-]+)?[.]amazonaws[.]com");
    private static final AwsV4HttpSigner SIGNER = AwsV4HttpSigner.create();

    /**
     * A request that changes nothing.
     *
     * @param bucket "" for a request about the whole store
     * @param key "" for a request about the bucket
     */
    public record SourceRequest(String bucket, String key, Map<String, String> query, Map<String, String> headers) {
        public SourceRequest(String bucket, String key, Map<String, String> query) {
            this(bucket, key, query, Map.of());
        }
    }

    /**
     * A response with any status below 500, or with 501.
     *
     * @param headers by their names in any case. Each character of a value stands for one byte
     * @param errorCode such as NoSuchKey; "" if the response has no error document
     */
    public record SourceReply(
            int status, Map<String, String> headers, InputStream body, String errorCode, String errorMessage)
            implements Closeable {
        public boolean isSuccess() {
            return status < 300;
        }

        public Optional<String> header(String name) {
            return Optional.ofNullable(headers.get(name));
        }

        /** Returns a phrase for people, such as "403 AccessDenied: Access Denied.". */
        public String describe() {
            return Reasons.foreign(status
                    + (errorCode.isEmpty() ? "" : " " + errorCode)
                    + (errorMessage.isEmpty() ? "" : ": " + errorMessage));
        }

        @Override
        public void close() throws IOException {
            body.close();
        }
    }

    private final String endpoint;
    private final BoundedClient http;
    private final AwsCredentialsIdentity credentials;

    /** The regions that the store has named, by bucket. */
    private final Map<String, String> regions = new ConcurrentHashMap<>();

    /** @throws RepositoryException if the location lacks a key, or its CA certificates cannot be read */
    public S3Source(TargetLocation location) throws RepositoryException {
        endpoint = location.endpoint().orElseThrow().replaceFirst("/+$", "");
        if (location.find(Credential.ACCESS_KEY_ID).isEmpty()
                || location.find(Credential.SECRET_ACCESS_KEY).isEmpty()) {
            throw new RepositoryException(
                    "the Secret of credentialsSecretRef needs the entries accessKeyId and secretAccessKey; add them");
        }
        credentials = BucketTarget.credentials(location).resolveCredentials();
        try {
            http = location.httpClient();
        } catch (GeneralSecurityException e) {
            throw new RepositoryException("the CA certificates of the source cannot be read: " + e.getMessage(), e);
        }
    }

    public String accessKeyId() {
        return credentials.accessKeyId();
    }

    /** Returns a response without a body, which needs no closing. */
    public SourceReply head(SourceRequest request) throws IOException {
        return send(SdkHttpMethod.HEAD, request, 0);
    }

    /** Returns a response that was read whole, and needs no closing. */
    public SourceReply read(SourceRequest request) throws IOException {
        return send(SdkHttpMethod.GET, request, CloudLimits.MAX_DOCUMENT_BYTES);
    }

    /** Returns a response whose body the caller reads and closes. */
    public SourceReply open(SourceRequest request) throws IOException {
        return send(SdkHttpMethod.GET, request, -1);
    }

    /** @param maxBytes of the body, which is then read at once; -1 leaves it open */
    private SourceReply send(SdkHttpMethod method, SourceRequest request, int maxBytes) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                String region = region(request.bucket);
                SourceReply reply = sendOnce(method, request, region, maxBytes);
                if ((reply.status >= 500 && reply.status != 501) || reply.status == 429 || reply.status == 408) {
                    throw new IOException("it answers " + reply.describe());
                }
                if (reply.isSuccess() || region.equals(region(request.bucket)) || attempt == ATTEMPTS) {
                    return reply;
                }
            } catch (IOException e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new InterruptedIOException("the import was interrupted");
                }
                if (attempt == ATTEMPTS) {
                    throw new IOException(
                            "cannot read " + describe(request) + ": " + Reasons.of(e)
                                    + (e instanceof SSLHandshakeException
                                            ? "; for a private CA, set AWS_CA_BUNDLE, or the entry ca.crt of the Secret"
                                            : ""),
                            e);
                }
                pause(attempt);
            }
        }
    }

    private String region(String bucket) {
        return regions.getOrDefault(bucket, regions.getOrDefault("", "us-east-1"));
    }

    private SourceReply sendOnce(SdkHttpMethod method, SourceRequest request, String region, int maxBytes)
            throws IOException {
        OpenReply reply = http.prepare(sign(method, request, region)).open();
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        reply.headers()
                .forEach(header ->
                        headers.merge(header.getKey(), header.getValue(), (first, next) -> first + "," + next));
        if (reply.status() < 300 && maxBytes < 0) {
            return new SourceReply(reply.status(), headers, reply.body(), "", "");
        }
        try (InputStream body = reply.body()) {
            if (reply.status() < 300) {
                byte[] bytes = body.readNBytes(maxBytes + 1);
                if (bytes.length > maxBytes) {
                    throw new IOException("its answer has more than " + maxBytes + " bytes");
                }
                return new SourceReply(reply.status(), headers, new ByteArrayInputStream(bytes), "", "");
            }
            String error = new String(body.readAllBytes(), StandardCharsets.UTF_8);
            String named = headers.getOrDefault("x-amz-bucket-region", element(error, "Region"));
            if (named.matches("[\\w-]{1,64}")) {
                regions.put(request.bucket, named);
            }
            return new SourceReply(
                    reply.status(),
                    headers,
                    InputStream.nullInputStream(),
                    element(error, "Code"),
                    element(error, "Message"));
        }
    }

    /** An error may come from a proxy, and be no XML. */
    private static String element(String document, String name) {
        Matcher text = Pattern.compile("<" + name + ">([^<]*)</").matcher(document);
        return text.find() ? text.group(1) : "";
    }

    private BoundedRequest sign(SdkHttpMethod method, SourceRequest request, String region) throws IOException {
        // Amazon serves each bucket only at the endpoint of its region.
        String base = AMAZON.matcher(endpoint).matches() ? "https://s3." + region + ".amazonaws.com" : endpoint;
        String path = "/" + PercentCoding.encode(request.bucket)
                + (request.key.isEmpty() ? "" : "/" + PercentCoding.encodePath(request.key));
        String query = new TreeMap<>(request.query)
                .entrySet().stream()
                        .map(parameter -> parameter.getKey() + "=" + PercentCoding.encode(parameter.getValue()))
                        .collect(Collectors.joining("&"));
        URI uri;
        try {
            uri = URI.create(base + path + (query.isEmpty() ? "" : "?" + query));
        } catch (IllegalArgumentException e) {
            throw new IOException("the endpoint is no valid URL", e);
        }
        if (uri.getHost() == null) {
            throw new IOException(
                    "the endpoint has no valid host name; use only letters, digits, hyphens and dots in it");
        }
        SdkHttpRequest.Builder plain = SdkHttpRequest.builder()
                .method(method)
                .protocol(uri.getScheme())
                .host(uri.getHost())
                .port(uri.getPort())
                .encodedPath(uri.getRawPath())
                .putHeader("x-amz-content-sha256", SHA256_OF_NOTHING);
        request.query.forEach(plain::putRawQueryParameter);
        request.headers.forEach(plain::putHeader);
        ImmutableListMultimap.Builder<String, String> headers = ImmutableListMultimap.builder();
        SIGNER.sign(signing -> signing.identity(credentials)
                        .request(plain.build())
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                        .putProperty(AwsV4HttpSigner.REGION_NAME, region)
                        .putProperty(AwsV4HttpSigner.DOUBLE_URL_ENCODE, false)
                        .putProperty(AwsV4HttpSigner.NORMALIZE_PATH, false))
                .request()
                .forEachHeader(headers::putAll);
        // A proxy must not compress the content.
        headers.put("Accept-Encoding", "identity");
        return new BoundedRequest(method.name(), uri, headers.build(), Optional.empty(), LIMITS);
    }

    /** Waits after a failed attempt. */
    public static void pause(int attempt) throws InterruptedIOException {
        try {
            Thread.sleep(BACK_OFF.delay(attempt - 1));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the import was interrupted");
        }
    }

    /** Returns the failure for a response that its caller does not expect. */
    public IOException refusal(SourceRequest request, SourceReply reply) {
        return new IOException("cannot read " + describe(request) + ": it answers " + reply.describe()
                + (reply.status == 403
                        ? "; check the access key and its rights"
                        : reply.errorCode.isEmpty() ? "; check the scheme and the port of the endpoint" : ""));
    }

    private String describe(SourceRequest request) {
        return endpoint + "/" + request.bucket + (request.key.isEmpty() ? "" : "/" + Reasons.foreign(request.key));
    }

    /** Returns a function that counts the pages of one listing, and throws IllegalStateException if the store would never end it. */
    public static BiConsumer<Object, Boolean> pageCounter() {
        return new ListingBudget(IllegalStateException::new)::advance;
    }

    /** Ends the running requests. */
    @Override
    public void close() {
        http.close();
    }
}
