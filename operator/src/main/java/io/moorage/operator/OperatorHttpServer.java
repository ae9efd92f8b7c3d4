package io.moorage.operator;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.internal.SSLUtils;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.moorage.operator.cluster.certificates.SelfSignedServer;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.tls.KubernetesTokens;
import io.moorage.protocol.tls.MetricsServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;

/**
 * Serves the operator's /healthz and /readyz on one port, and /metrics (Prometheus text format) on another by HTTPS.
 *
 * <p>Metrics are for {@link KubernetesTokens}.
 */
final class OperatorHttpServer implements AutoCloseable {
    private final HttpServer health;
    private final MetricsServer metrics;
    /** A separate server, so that slow calls for metrics do not make the kubelet restart the operator. */
    private final ExecutorService healthExecutor = Executors.newSingleThreadExecutor(DaemonThreads.named("health"));

    /**
     * @param healthy called for each request to /healthz
     * @param ready called for each request to /readyz
     * @param kubernetes how to reach the API that knows who may read metrics
     */
    OperatorHttpServer(
            int healthPort,
            int metricsPort,
            PrometheusMeterRegistry registry,
            BooleanSupplier healthy,
            BooleanSupplier ready,
            Config kubernetes)
            throws IOException {
        health = HttpServer.create(new InetSocketAddress(healthPort), 16);
        health.createContext("/healthz", exchange -> sendHealth(exchange, healthy.getAsBoolean()));
        health.createContext("/readyz", exchange -> sendHealth(exchange, ready.getAsBoolean()));
        health.setExecutor(healthExecutor);
        metrics = new MetricsServer(
                new InetSocketAddress(metricsPort),
                SelfSignedServer.context("moorage-operator"),
                new KubernetesTokens(kubernetes.getMasterUrl(), () -> trust(kubernetes)),
                registry::scrape);
    }

    void start() {
        health.start();
    }

    private static void sendHealth(HttpExchange exchange, boolean healthy) throws IOException {
        send(
                exchange,
                healthy ? HttpURLConnection.HTTP_OK : HttpURLConnection.HTTP_UNAVAILABLE,
                "text/plain",
                healthy ? "ok\n" : "the operator does not watch all of its resources\n");
    }

    /** Has no client certificate, by which Kubernetes would answer for the operator instead of the caller. */
    private static SSLContext trust(Config kubernetes) throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, SSLUtils.trustManagers(kubernetes), null);
        return context;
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
        metrics.close();
        healthExecutor.shutdownNow();
    }
}
