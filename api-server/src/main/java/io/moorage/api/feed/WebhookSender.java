package io.moorage.api.feed;

import com.google.common.base.Suppliers;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.kv.ChangeJson;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.v1.Change;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.crypto.Mac;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.util.Timeout;

/**
 * Sends changes to a webhook's receiver, which confirms them with a 2xx status. The request is signed: the signature is the
 * HMAC-SHA-256 (RFC 2104) of "timestamp.body" with the webhook's secret, in hexadecimal. The timestamp lets the receiver reject
 * replayed requests. Thread-safe.
 */
final class WebhookSender implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final int CONNECTIONS = 16;

    /** Made at its first use: setting up TLS would delay the start of every server. */
    private final Supplier<CloseableHttpClient> http;

    private volatile boolean wasUsed;

    /** Aborts requests after twice the timeout, because a receiver that sends single bytes never lets the socket time out. */
    private final ScheduledExecutorService deadlines =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("webhook-deadlines"));

    WebhookSender(ReceiverAddresses addresses) {
        this.http = Suppliers.memoize(() -> newClient(addresses));
    }

    private CloseableHttpClient newClient(ReceiverAddresses addresses) {
        wasUsed = true;
        Timeout connect = Timeout.ofSeconds(5);
        Timeout silence = Timeout.of(TIMEOUT);
        return HttpClients.custom()
                .setConnectionManager(PoolingHttpClientConnectionManagerBuilder.create()
                        .setDnsResolver(new DnsResolver() {
                            @Override
                            public InetAddress[] resolve(String host) throws UnknownHostException {
                                return addresses.resolve(host);
                            }

                            @Override
                            public String resolveCanonicalHostname(String host) {
                                return host;
                            }
                        })
                        .setMaxConnTotal(CONNECTIONS)
                        .setMaxConnPerRoute(CONNECTIONS)
                        .setDefaultConnectionConfig(ConnectionConfig.custom()
                                .setConnectTimeout(connect)
                                .setSocketTimeout(silence)
                                .build())
                        .build())
                .setDefaultRequestConfig(RequestConfig.custom()
                        .setConnectionRequestTimeout(connect)
                        .setResponseTimeout(silence)
                        .build())
                // A redirect could lead to an address that is refused.
                .disableRedirectHandling()
                .disableAutomaticRetries()
                .disableCookieManagement()
                .disableAuthCaching()
                .disableContentCompression()
                .setUserAgent("moorage-webhook")
                .build();
    }

    /**
     * Makes one attempt.
     *
     * @param id of the delivery; the same in each attempt, so that receivers can detect duplicates
     * @return "" if the receiver confirmed the changes, else the error
     */
    String send(String volume, String name, Webhook webhook, String id, List<Change> changes) {
        return send(
                volume,
                name,
                new NotificationTarget(webhook.url(), webhook.secret()),
                id,
                body(volume, name, webhook, changes));
    }

    /** Like {@link #send(String, String, Webhook, String, List)}, with a body that the caller has made. */
    String send(String volume, String name, NotificationTarget receiver, String id, Map<String, Object> json) {
        try {
            if (json.get("Records") instanceof List<?> events && events.isEmpty()) {
                // S3 has no events for these changes.
                return "";
            }
            byte[] body = HttpExchange.JSON.writeValueAsBytes(json);
            String timestamp = Long.toString(Instant.now().getEpochSecond());
            HttpPost request = new HttpPost(URI.create(receiver.url()));
            request.setHeader("X-Moorage-Volume", volume);
            request.setHeader("X-Moorage-Webhook", name);
            request.setHeader("X-Moorage-Delivery", id);
            request.setHeader("X-Moorage-Timestamp", timestamp);
            request.setHeader("X-Moorage-Signature", "sha256=" + sign(receiver.secret(), timestamp, body));
            request.setEntity(new ByteArrayEntity(body, ContentType.APPLICATION_JSON));
            ScheduledFuture<?> deadline =
                    deadlines.schedule(request::abort, 2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            // Leaves the body unread: only the status counts.
            try (ClassicHttpResponse response = http.get().executeOpen(null, request, null)) {
                int status = response.getCode();
                return status >= 200 && status < 300 ? "" : "the receiver answered with status " + status;
            } finally {
                deadline.cancel(false);
            }
        } catch (IOException e) {
            return "cannot reach the receiver: " + Reasons.of(e);
        }
    }

    private static Map<String, Object> body(String volume, String name, Webhook webhook, List<Change> changes) {
        if (webhook.format().equals(Webhook.S3)) {
            return S3EventJson.of(volume, name, changes);
        }
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("volume", volume);
        json.put("items", changes.stream().map(ChangeJson::of).toList());
        return json;
    }

    static String sign(String secret, String timestamp, byte[] body) {
        Mac mac = Hashes.newHmacSha256(secret.getBytes(StandardCharsets.UTF_8));
        mac.update((timestamp + ".").getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(mac.doFinal(body));
    }

    @Override
    public void close() {
        deadlines.shutdownNow();
        if (wasUsed) {
            http.get().close(CloseMode.IMMEDIATE);
        }
    }
}
