package io.moorage.protocol.tls;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Serves /metrics for Prometheus over HTTPS. Processes of a cluster admit clients with a certificate of the role METRICS or OPERATOR.
 * Those that belong to no cluster have a {@link Gate} instead.
 */
@NullMarked
public final class MetricsServer implements AutoCloseable {
    private static final int BACKLOG = 16;

    /** Decides whether a request gets the metrics. */
    public interface Gate {
        /** Returns empty to admit the request. May set headers of the response. */
        Optional<Refusal> check(HttpExchange request);
    }

    /** The HTTP status and the text for a caller that is not admitted. */
    public record Refusal(int status, String reason) {}

    private final HttpServer server;
    private final ExecutorService executor = Executors.newFixedThreadPool(2, DaemonThreads.named("metrics"));

    /**
     * Starts the server.
     *
     * @param identity certificate of this process; null: serves over HTTP, to everyone
     * @param metrics returns them in the text format of Prometheus
     */
    public MetricsServer(InetSocketAddress address, @Nullable TlsIdentity identity, Supplier<String> metrics)
            throws IOException {
        this(
                identity == null ? HttpServer.create(address, BACKLOG) : httpsServer(address, identity),
                request -> Optional.empty(),
                metrics);
    }

    /** Starts a server that asks for no certificates of clients. */
    public MetricsServer(InetSocketAddress address, SSLContext tls, Gate gate, Supplier<String> metrics)
            throws IOException {
        this(httpsServer(address, new HttpsConfigurator(tls)), gate, metrics);
    }

    private MetricsServer(HttpServer server, Gate gate, Supplier<String> metrics) {
        this.server = server;
        server.createContext("/metrics", exchange -> {
            Optional<Refusal> refusal = gate.check(exchange);
            byte[] body =
                    refusal.map(why -> why.reason() + "\n").orElseGet(metrics).getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
            exchange.sendResponseHeaders(refusal.map(Refusal::status).orElse(200), body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.setExecutor(executor);
        server.start();
    }

    /**
     * Limits the time of a request to 10 s, for all HTTP servers of the JDK in this process. Without a limit, clients that send half a
     * request would keep the server's two threads. Call it before the first server is created.
     */
    public static void limitRequestTime() {
        System.setProperty("sun.net.httpserver.maxReqTime", "10");
    }

    private static HttpServer httpsServer(InetSocketAddress address, TlsIdentity identity) throws IOException {
        return httpsServer(
                address, new HttpsConfigurator(identity.serverContext(Set.of(PeerRole.METRICS, PeerRole.OPERATOR))) {
                    @Override
                    public void configure(HttpsParameters connection) {
                        SSLParameters parameters = getSSLContext().getDefaultSSLParameters();
                        parameters.setNeedClientAuth(true);
                        parameters.setProtocols(new String[] {TlsIdentity.PEER_PROTOCOL});
                        connection.setSSLParameters(parameters);
                    }
                });
    }

    private static HttpServer httpsServer(InetSocketAddress address, HttpsConfigurator tls) throws IOException {
        HttpsServer server = HttpsServer.create(address, BACKLOG);
        server.setHttpsConfigurator(tls);
        return server;
    }

    @Override
    public void close() {
        server.stop(0);
        executor.shutdownNow();
    }
}
