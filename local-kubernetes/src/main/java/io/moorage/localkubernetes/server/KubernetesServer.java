package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the {@link KubernetesApi} on 127.0.0.1, by HTTPS. A client with the token of its {@link ServerIdentity} may do everything. */
public final class KubernetesServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesServer.class);
    private static final int MAX_THREADS = 32;
    private static final long IDLE_TIMEOUT_MS = 3_600_000;
    private static final long STOP_TIMEOUT_MS = 2_000;

    private final KubernetesApi api;
    private final ServerIdentity identity;
    private final Server server;
    private final ServerConnector connector;

    /** Parses the bodies that are YAML. The embedding program supplies it, so that all its YAML follows the same rules. */
    public interface YamlReader {
        /** Returns the only document, or throws an IOException whose message is for the sender. */
        JsonNode parse(byte[] body) throws IOException;
    }

    private KubernetesServer(KubernetesApi api, ServerIdentity identity, int port, YamlReader yaml) {
        this.api = api;
        this.identity = identity;
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, 2);
        threads.setName("kubernetes");
        threads.setDaemon(true);
        server = new Server(threads);
        HttpConfiguration http = new HttpConfiguration();
        http.setSendServerVersion(false);
        SslContextFactory.Server tls = new SslContextFactory.Server();
        tls.setKeyStore(identity.keys());
        tls.setKeyStorePassword(ServerIdentity.password());
        connector = new ServerConnector(
                server, 1, 1, AbstractConnectionFactory.getFactories(tls, new HttpConnectionFactory(http)));
        connector.setHost("127.0.0.1");
        connector.setPort(port);
        connector.setIdleTimeout(IDLE_TIMEOUT_MS);
        server.addConnector(connector);
        server.setStopTimeout(STOP_TIMEOUT_MS);
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                KubernetesServer.this.handle(
                        request,
                        new KubernetesExchange(
                                request.getMethod(),
                                request.getHttpURI().getPath(),
                                Request.extractQueryParameters(request),
                                new JettyTransport(request, response, callback),
                                yaml));
                return true;
            }
        });
    }

    /** @param port 0 for any free port. @throws IOException if the port is taken */
    public static KubernetesServer start(KubernetesApi api, ServerIdentity identity, int port, YamlReader yaml)
            throws IOException {
        KubernetesServer server = new KubernetesServer(api, identity, port, yaml);
        try {
            server.server.start();
            return server;
        } catch (Exception e) {
            server.close();
            throw e instanceof IOException io
                    ? io
                    : new IOException("cannot serve the Kubernetes API on port " + port + ": " + e.getMessage(), e);
        }
    }

    public String url() {
        return "https://127.0.0.1:" + connector.getLocalPort();
    }

    @Override
    public void close() {
        try {
            server.stop();
        } catch (Exception e) {
            LOG.warn("Kubernetes API server did not stop cleanly: {}", e.getMessage());
        }
    }

    private void handle(Request request, KubernetesExchange exchange) {
        if (!identity.accepts(exchange.header(HttpHeader.AUTHORIZATION))) {
            exchange.respond(401, new StatusException(401, "Unauthorized", "Unauthorized").json());
        } else if (request.getHeaders().contains(HttpHeader.UPGRADE, "websocket")) {
            // Fabric8's client then watches by plain HTTP.
            exchange.respond(200, "text/plain", "WebSockets are not served");
        } else {
            api.handle(exchange);
        }
    }

    private record JettyTransport(Request request, Response response, Callback done)
            implements KubernetesExchange.Transport {
        @Override
        public String header(String name) {
            return request.getHeaders().get(name);
        }

        @Override
        public InputStream body() {
            return Content.Source.asInputStream(request);
        }

        @Override
        public void addHeader(String name, String value) {
            response.getHeaders().add(name, value);
        }

        @Override
        public void setStatus(int status) {
            response.setStatus(status);
        }

        @Override
        public void write(boolean isLast, ByteBuffer bytes, Callback written) {
            response.write(isLast, bytes, written);
        }
    }
}
