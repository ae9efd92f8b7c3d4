package io.moorage.backup.replication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.text.DurationText;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.protocol.v1.StandbyResponse;
import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.ClientSettings;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.RetryingClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;

/** Sends requests to the REST API of another cluster. A link may be slow, so only the time without progress is limited. Thread-safe. */
public final class StandbyConnection implements StandbyTarget.Transport {
    private static final Duration GREETING_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(60);
    private static final int MAX_RESPONSE_BYTES = 64 << 10;
    private static final String OTHER_SERVER =
            "check that the endpoint of the site is the REST API of a Moorage cluster";

    /** Codes of errors that may be about one key. */
    private static final Set<String> REFUSALS =
            Set.of("conflict", "forbidden", "key-unavailable", "locked", "quota-exceeded", "too-large");

    /** The job repeats a round that has failed. */
    private static final ClientSettings SETTINGS = new ClientSettings(
            Duration.ZERO,
            false,
            false,
            "moorage-replication",
            new ClientSettings.Hints(
                    OTHER_SERVER,
                    "put its CA into ca.crt of the Secret of the site",
                    "ca.crt in the Secret of the site must be PEM",
                    ""),
            ClientSettings.DEFAULT.guard(),
            CaCertificates::context);

    /** So that the rounds of a volume reuse their connections. An idle connection closes by itself. */
    private static final Cache<Endpoint, ApiClient> CLIENTS =
            Caffeine.newBuilder().maximumSize(64).build();

    private final ApiClient http;
    private final String authority;
    private final String path;

    /** @throws IOException if the credentials are incomplete */
    public StandbyConnection(String endpoint, String volume, Map<Credential, String> credentials) throws IOException {
        String id = credentials.get(Credential.ACCESS_KEY_ID);
        String secret = credentials.get(Credential.SECRET_ACCESS_KEY);
        if (id == null || secret == null) {
            throw new IOException("the Secret of the site lacks accessKeyId or secretAccessKey; add both");
        }
        Endpoint site = Endpoint.of(endpoint)
                .withKey(id, secret)
                .trusting(credentials.getOrDefault(Credential.CA_CERTIFICATES, ""))
                .withRemedy("check the Secret of the site");
        this.http = CLIENTS.get(site, key -> new RetryingClient(() -> key, SETTINGS));
        this.authority = URI.create(site.url()).getAuthority().replaceFirst(".*@", "");
        this.path = "/storage/volumes/" + volume + "/replication";
    }

    @Override
    public StandbyResponse call(StandbyRequest request, InputStream body) throws IOException {
        ByteString.Output head = ByteString.newOutput();
        request.writeDelimitedTo(head);
        ApiRequest post = ApiRequest.of("POST", path)
                .header("Content-Type", "application/x-protobuf")
                .body(RequestBody.once(
                        new SequenceInputStream(head.toByteString().newInput(), body)))
                .maxSilence(request.hasGreet() ? GREETING_TIMEOUT : STALL_TIMEOUT);
        byte[] answer;
        try {
            answer = http.call(post, response -> read(response, post.maxSilence()));
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } catch (ApiException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("the request to " + authority + " was interrupted");
            }
            String message = e.status() == 0
                    ? "the request to " + authority + " failed: " + Reasons.foreign(e.getMessage())
                    : authority + " answers " + e.status() + ": "
                            + (e.code().startsWith("http-") ? OTHER_SERVER : Reasons.foreign(e.getMessage()));
            throw REFUSALS.contains(e.code())
                    ? new ReplicationTarget.KeyRefusedException(message)
                    : new IOException(message);
        }
        return StandbyResponse.parseFrom(answer);
    }

    /** Reads a short answer. A server that drips bytes would never run into the limit of silence. */
    static byte[] read(InputStream response, Duration time) throws IOException {
        long startNanos = System.nanoTime();
        byte[] bytes = new byte[MAX_RESPONSE_BYTES + 1];
        int length = 0;
        for (int count = 0; count >= 0; count = response.read(bytes, length, bytes.length - length)) {
            length += count;
            if (length > MAX_RESPONSE_BYTES) {
                throw new IOException("the answer has more than " + ByteSize.format(MAX_RESPONSE_BYTES));
            }
            if (System.nanoTime() - startNanos > time.toNanos()) {
                throw new IOException("the answer did not end within " + DurationText.format(time));
            }
        }
        return Arrays.copyOf(bytes, length);
    }
}
