package io.moorage.api.http;

import io.javalin.Javalin;
import io.javalin.compression.CompressionStrategy;
import io.javalin.config.JavalinConfig;
import io.javalin.util.JavalinException;
import io.moorage.api.config.ApiConfig;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.tls.ServerEngines;
import io.moorage.protocol.tls.TlsIdentity;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.ee10.servlet.SessionHandler;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.ProxyConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.VirtualThreads;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and stops the HTTP servers (Javalin on Jetty) that transfer user data. Paths and headers reach the handlers as they were
 * sent, because keys may contain any character and S3 clients sign the raw request.
 */
public final class Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
    /** For all headers but Authorization. */
    private static final int MAX_HEADER_BYTES = 16 * 1024;
    /** Additional room for a token of 20,000 characters, in Authorization or in the query of an STS request. */
    private static final int MAX_TOKEN_BYTES = 24 * 1024;

    private static final int OUTPUT_BUFFER_BYTES = 64 * 1024;
    private static final int INPUT_BUFFER_BYTES = 16 * 1024;

    /** The most platform threads of a port. They run Jetty's selectors; requests run on virtual threads. */
    private static final int MAX_SELECTOR_THREADS = 64;

    /** How many requests may wait for changes at once. Each of them occupies a virtual thread. */
    public static final int MAX_WAITING = 4096;

    private Listener() {}

    /**
     * Creates a server without starting it.
     *
     * @param tls null: plain HTTP
     * @param routes registers the handlers
     */
    public static Javalin create(
            ApiConfig config, String host, int port, ServerEngines tls, Consumer<JavalinConfig> routes) {
        return create(config, host, port, tls, new IdleConnections(IdleConnections.limitFor(config.limits())), routes);
    }

    static Javalin create(
            ApiConfig config,
            String host,
            int port,
            ServerEngines tls,
            IdleConnections idle,
            Consumer<JavalinConfig> routes) {
        return Javalin.create(javalin -> {
            configure(javalin, config);
            javalin.jetty.addConnector((jetty, http) -> connector(jetty, host, port, tls, config, idle));
            routes.accept(javalin);
        });
    }

    /**
     * Creates a small server for other programs of the cluster, without starting it.
     *
     * @param tls accepts the certificates of these programs, which must show one; null: plain HTTP, for this machine
     */
    public static Javalin createForPeers(
            String host, int port, int threads, SSLContext tls, Consumer<JavalinConfig> routes) {
        return Javalin.create(javalin -> {
            javalin.startup.showJavalinBanner = false;
            RequestRouting.install(javalin);
            javalin.jetty.threadPool = new QueuedThreadPool(threads, 2);
            javalin.jetty.addConnector((jetty, http) -> {
                ServerConnector connector = tls == null
                        ? new ServerConnector(jetty, new HttpConnectionFactory(http))
                        : new ServerConnector(jetty, tlsForPeers(tls, http), new HttpConnectionFactory(http));
                connector.setHost(host);
                connector.setPort(port);
                return connector;
            });
            routes.accept(javalin);
        });
    }

    /** Returns how many tasks wait for a platform thread of a server; nearly all of them are requests. */
    public static int queuedTasks(Javalin javalin) {
        return javalin.jettyServer().server().getThreadPool() instanceof QueuedThreadPool pool
                ? pool.getQueueSize()
                : 0;
    }

    /** Stops accepting requests, waits up to {@code server.shutdown-seconds} for the running ones, then aborts them. */
    public static void stop(Javalin javalin) {
        try {
            javalin.stop();
        } catch (JavalinException e) {
            // Jetty throws if it had to abort requests, but has stopped.
            LOG.warn("aborted requests that were still running after server.shutdown-seconds: {}", e.getMessage());
        }
    }

    /** Stops several servers at the same time, so that none accepts requests while another one waits. */
    public static void stop(List<Javalin> servers) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            servers.forEach(server -> threads.execute(() -> stop(server)));
        }
    }

    private static void configure(JavalinConfig javalin, ApiConfig config) {
        javalin.startup.showJavalinBanner = false;
        javalin.http.compressionStrategy = CompressionStrategy.NONE;
        javalin.http.prefer405over404 = true;
        javalin.http.generateEtags = false;
        javalin.router.ignoreTrailingSlashes = false;
        javalin.router.treatMultipleSlashesAsSingleSlash = false;
        // Javalin allocates this much for each result that it copies into Jetty's buffer.
        javalin.http.responseBufferSize = 4096;
        RequestRouting.install(javalin);
        // Selectors get platform threads: a virtual one would be woken through the JDK's poller, which costs each
        // request a hop.
        QueuedThreadPool selectors = new QueuedThreadPool(MAX_SELECTOR_THREADS, 2);
        selectors.setReservedThreads(0);
        selectors.setVirtualThreadsExecutor(VirtualThreads.getDefaultVirtualThreadsExecutor());
        javalin.jetty.threadPool = selectors;
        // Keys may contain what Jetty calls ambiguous (%2F, %2E). Handlers decode the raw path themselves.
        javalin.jetty.modifyServletContextHandler(
                handler -> handler.getServletHandler().setDecodeAmbiguousURIs(true));
        javalin.jetty.modifyServletContextHandler(handler -> handler.setSessionHandler(new NoSessions()));
        javalin.jetty.modifyServer(jetty -> {
            jetty.setStopTimeout(config.server().shutdownSeconds() * 1000L);
            // Replaces Javalin's StatisticsHandler, whose figures nothing reads.
            jetty.setHandler(new UnreadBodies(config.limits().minBytesPerSecond()));
        });
    }

    private static ServerConnector connector(
            Server jetty, String host, int port, ServerEngines tls, ApiConfig config, IdleConnections idle) {
        HttpConfiguration http = new HttpConfiguration();
        http.setUriCompliance(UriCompliance.UNSAFE);
        http.setRequestHeaderSize(MAX_HEADER_BYTES + MAX_TOKEN_BYTES);
        http.addCustomizer((request, responseHeaders) -> idle.track(request));
        http.addCustomizer((request, responseHeaders) -> checkHeaderSize(request));
        if (tls != null) {
            http.addCustomizer(secureRequests());
        }
        http.setSendServerVersion(false);
        http.setSendDateHeader(true);
        http.setOutputBufferSize(OUTPUT_BUFFER_BYTES);
        // The cache takes 100 KiB for each connection, and signatures, which never repeat, would keep refilling it.
        http.setHeaderCacheSize(0);
        // Otherwise Jetty replaces known Content-Types by its own spelling, which breaks S3 signatures.
        http.setHeaderCacheCaseSensitive(true);
        HttpConnectionFactory factory = new HttpConnectionFactory(http);
        // Each upload that waits for memory keeps such a buffer. A shorter one needs more system calls.
        factory.setInputBufferSize(INPUT_BUFFER_BYTES);
        factory.addEventListener(idle);
        ServerConnector connector = tls == null
                ? new ClientConnector(jetty, idle, factory)
                : new ClientConnector(jetty, idle, new TlsConnection.Factory(tls), factory);
        List<IpRange> proxies = config.server().trustedProxies();
        if (!proxies.isEmpty()) {
            connector.addFirstConnectionFactory(new TrustedProxies(proxies));
        }
        connector.setHost(host);
        connector.setPort(port);
        connector.setIdleTimeout(config.limits().idleSeconds() * 1000L);
        connector.setAcceptQueueSize(1024);
        return connector;
    }

    private static Request checkHeaderSize(Request request) {
        int bytes = 0;
        for (HttpField field : request.getHeaders()) {
            if (field.getHeader() != HttpHeader.AUTHORIZATION) {
                bytes += field.getName().length() + field.getValue().length();
            }
        }
        if (bytes > MAX_HEADER_BYTES) {
            throw new HttpException.RuntimeException(HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431);
        }
        return request;
    }

    /** Lets requests know that they arrived by TLS. Clients may use any host name, and verify the certificate themselves. */
    private static SecureRequestCustomizer secureRequests() {
        return new SecureRequestCustomizer(false);
    }

    private static SslConnectionFactory tlsForPeers(SSLContext context, HttpConfiguration http) {
        http.addCustomizer(secureRequests());
        SslContextFactory.Server factory = new SslContextFactory.Server();
        factory.setSslContext(context);
        factory.setNeedClientAuth(true);
        factory.setIncludeProtocols(TlsIdentity.PEER_PROTOCOL);
        return new SslConnectionFactory(factory, HttpVersion.HTTP_1_1.asString());
    }

    /** Javalin always has a handler for servlet sessions. This one does not look for a session, because no request has one. */
    private static final class NoSessions extends SessionHandler {
        @Override
        public boolean handle(Request request, Response response, Callback callback) throws Exception {
            return getHandler().handle(request, response, callback);
        }
    }

    /**
     * Takes the address of a client from the PROXY protocol, which load balancers without HTTP use. Only trusted proxies may use it,
     * because a client could claim any address.
     */
    private static final class TrustedProxies extends ProxyConnectionFactory {
        private final List<IpRange> proxies;

        TrustedProxies(List<IpRange> proxies) {
            this.proxies = proxies;
        }

        @Override
        public Connection newConnection(Connector connector, EndPoint client) {
            boolean isTrusted = client.getRemoteSocketAddress() instanceof InetSocketAddress address
                    && proxies.stream().anyMatch(range -> range.contains(address.getAddress()));
            return isTrusted
                    ? super.newConnection(connector, client)
                    : connector
                            .getConnectionFactory(findNextProtocol(connector))
                            .newConnection(connector, client);
        }

        /** Called for connections that do not begin with the protocol. */
        @Override
        protected void nextProtocol(Connector connector, EndPoint client, ByteBuffer received) {
            upgradeToConnectionFactory(connector.getConnectionFactory(findNextProtocol(connector)), connector, client);
        }
    }
}
