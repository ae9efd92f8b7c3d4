package io.moorage.protocol.tls;

import static io.moorage.protocol.text.Mappers.JSON;

import com.sun.net.httpserver.HttpExchange;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits callers with a Kubernetes token whose RBAC rules allow {@code get} on the path {@code /metrics}, as those of a usual Prometheus do.
 *
 * <p>It creates a SelfSubjectAccessReview with the caller's own token, so this process needs no token and no rights. It does without the
 * Kubernetes client, whose model classes would take much of the mount daemon's memory. Thread-safe.
 */
@NullMarked
public final class KubernetesTokens implements MetricsServer.Gate {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesTokens.class);
    private static final int TIMEOUT_MS = 4000;

    /** RFC 6750, section 2.1, and the colon of Rancher's tokens. */
    private static final Pattern BEARER = Pattern.compile("(?i)Bearer +([-a-z0-9._~+/:=]+) *");

    private static final String QUESTION = """
            {"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview",
             "spec": {"nonResourceAttributes": {"path": "/metrics", "verb": "get"}}}""";

    /** Called for each request, so that a rotated CA takes effect. */
    public interface Trust {
        SSLContext context() throws IOException, GeneralSecurityException;
    }

    private final URI reviews;
    private final Trust trust;

    /** @param api URL of the Kubernetes API */
    public KubernetesTokens(String api, Trust trust) {
        reviews = URI.create(api.replaceFirst("/$", "") + "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews");
        this.trust = trust;
    }

    @Override
    public Optional<MetricsServer.Refusal> check(HttpExchange request) {
        Matcher bearer =
                BEARER.matcher(String.valueOf(request.getRequestHeaders().getFirst("Authorization")));
        if (!bearer.matches()) {
            request.getResponseHeaders().set("WWW-Authenticate", "Bearer");
            return refuse(
                    HttpURLConnection.HTTP_UNAUTHORIZED,
                    "send a Kubernetes token, such as that of Prometheus' ServiceAccount");
        }
        try {
            return mayReadMetrics(bearer.group(1))
                    ? Optional.empty()
                    : refuse(
                            HttpURLConnection.HTTP_FORBIDDEN,
                            "the owner of this token needs a ClusterRole with the verb get for the nonResourceURL /metrics");
        } catch (IOException | GeneralSecurityException e) {
            LOG.warn("Cannot ask {} whether a caller may read metrics: {}", reviews, Reasons.of(e));
            return refuse(
                    HttpURLConnection.HTTP_UNAVAILABLE,
                    "the Kubernetes API does not say whether this token may read metrics; see this pod's log");
        }
    }

    private static Optional<MetricsServer.Refusal> refuse(int status, String reason) {
        return Optional.of(new MetricsServer.Refusal(status, reason));
    }

    private boolean mayReadMetrics(String token) throws IOException, GeneralSecurityException {
        HttpURLConnection call = (HttpURLConnection) reviews.toURL().openConnection(Proxy.NO_PROXY);
        try {
            if (call instanceof HttpsURLConnection https) {
                https.setSSLSocketFactory(trust.context().getSocketFactory());
            }
            call.setConnectTimeout(TIMEOUT_MS);
            call.setReadTimeout(TIMEOUT_MS);
            call.setInstanceFollowRedirects(false);
            call.setRequestProperty("Authorization", "Bearer " + token);
            call.setRequestProperty("Content-Type", "application/json");
            call.setRequestProperty("Accept", "application/json");
            call.setRequestProperty("Connection", "close");
            call.setDoOutput(true);
            try (OutputStream out = call.getOutputStream()) {
                out.write(QUESTION.getBytes(StandardCharsets.UTF_8));
            }
            int status = call.getResponseCode();
            if (status == HttpURLConnection.HTTP_UNAUTHORIZED || status == HttpURLConnection.HTTP_FORBIDDEN) {
                return false;
            }
            try (InputStream answer = call.getInputStream()) {
                return JSON.readTree(answer).at("/status/allowed").booleanValue();
            }
        } finally {
            call.disconnect();
        }
    }
}
