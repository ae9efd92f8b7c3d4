package io.moorage.operator;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReview;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReviewBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.moorage.operator.cluster.certificates.SelfSignedServer;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;

/**
 * Serves the operator's /healthz and /readyz on one port, and /metrics (Prometheus text format) on another by HTTPS.
 *
 * <p>Metrics are for callers with a Kubernetes token whose RBAC rules allow {@code get} on the path {@code /metrics}, as
 * those of a usual Prometheus do. The Kubernetes API is asked with the caller's own token, so the operator needs no
 * rights for this.
 */
final class OperatorHttpServer implements AutoCloseable {
    private static final String BEARER = "Bearer ";

    private final HttpServer health;
    private final HttpsServer metrics;
    private final Config kubernetes;
    /** A separate server, so that slow calls for metrics do not make the kubelet restart the operator. */
    private final ExecutorService healthExecutor = Executors.newSingleThreadExecutor(DaemonThreads.named("health"));

    private final ExecutorService metricsExecutor = Executors.newSingleThreadExecutor(DaemonThreads.named("metrics"));

    /**
     * @param healthy called for each request to /healthz and /readyz
     * @param kubernetes how to reach the API that knows who may read metrics
     */
    OperatorHttpServer(
            int healthPort,
            int metricsPort,
            PrometheusMeterRegistry registry,
            BooleanSupplier healthy,
            Config kubernetes)
            throws IOException {
        this.kubernetes = kubernetes;
        health = HttpServer.create(new InetSocketAddress(healthPort), 16);
        health.createContext("/healthz", exchange -> sendHealth(exchange, healthy.getAsBoolean()));
        health.createContext("/readyz", exchange -> sendHealth(exchange, healthy.getAsBoolean()));
        health.setExecutor(healthExecutor);
        metrics = HttpsServer.create(new InetSocketAddress(metricsPort), 16);
        metrics.setHttpsConfigurator(new HttpsConfigurator(SelfSignedServer.context("moorage-operator")));
        metrics.createContext("/metrics", exchange -> sendMetrics(exchange, registry));
        metrics.setExecutor(metricsExecutor);
    }

    void start() {
        health.start();
        metrics.start();
    }

    private static void sendHealth(HttpExchange exchange, boolean healthy) throws IOException {
        send(
                exchange,
                healthy ? HttpURLConnection.HTTP_OK : HttpURLConnection.HTTP_UNAVAILABLE,
                "text/plain",
                healthy ? "ok\n" : "the operator does not watch all of its resources\n");
    }

    private void sendMetrics(HttpExchange exchange, PrometheusMeterRegistry registry) throws IOException {
        String authorization = exchange.getRequestHeaders().getFirst("Authorization");
        if (authorization == null || !authorization.startsWith(BEARER)) {
            exchange.getResponseHeaders().set("WWW-Authenticate", "Bearer");
            send(
                    exchange,
                    HttpURLConnection.HTTP_UNAUTHORIZED,
                    "text/plain",
                    "send a Kubernetes token, such as that of Prometheus' ServiceAccount\n");
        } else if (!mayReadMetrics(authorization.substring(BEARER.length()).trim())) {
            send(
                    exchange,
                    HttpURLConnection.HTTP_FORBIDDEN,
                    "text/plain",
                    "the owner of this token needs a ClusterRole with the verb get for the nonResourceURL /metrics\n");
        } else {
            send(exchange, HttpURLConnection.HTTP_OK, "text/plain; version=0.0.4", registry.scrape());
        }
    }

    private boolean mayReadMetrics(String token) {
        Config caller = new ConfigBuilder(Config.empty())
                .withMasterUrl(kubernetes.getMasterUrl())
                .withCaCertFile(kubernetes.getCaCertFile())
                .withCaCertData(kubernetes.getCaCertData())
                .withOauthToken(token)
                .withRequestRetryBackoffLimit(0)
                .build();
        SelfSubjectAccessReview question = new SelfSubjectAccessReviewBuilder()
                .withNewSpec()
                .withNewNonResourceAttributes()
                .withPath("/metrics")
                .withVerb("get")
                .endNonResourceAttributes()
                .endSpec()
                .build();
        try (KubernetesClient client =
                new KubernetesClientBuilder().withConfig(caller).build()) {
            return client.authorization()
                    .v1()
                    .selfSubjectAccessReview()
                    .create(question)
                    .getStatus()
                    .getAllowed();
        } catch (KubernetesClientException e) {
            if (e.getCode() == HttpURLConnection.HTTP_UNAUTHORIZED) {
                return false;
            }
            throw e;
        }
    }

    private static void send(HttpExchange exchange, int status, String type, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type);
        exchange.sendResponseHeaders(status, body.length);
        try (OutputStream out = exchange.getResponseBody()) {
            out.write(body);
        }
    }

    @Override
    public void close() {
        health.stop(0);
        metrics.stop(0);
        healthExecutor.shutdownNow();
        metricsExecutor.shutdownNow();
    }
}
