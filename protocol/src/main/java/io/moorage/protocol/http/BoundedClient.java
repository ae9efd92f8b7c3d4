package io.moorage.protocol.http;

import com.google.common.base.Suppliers;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.http.BoundedCall.ProxyChoice;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.HttpRoute;
import org.apache.hc.client5.http.RouteInfo.LayerType;
import org.apache.hc.client5.http.RouteInfo.TunnelType;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManager;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.client5.http.routing.HttpRoutePlanner;
import org.apache.hc.client5.http.routing.RoutingSupport;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.ssl.SSLContexts;
import org.apache.hc.core5.util.TimeValue;
import org.jspecify.annotations.NullMarked;

/**
 * An HTTP/1.1 client for servers that may be broken: webhooks, token issuers, Vault and object stores. No response takes more memory or
 * time than its request allows. Thread-safe.
 *
 * <p>The JDK's clients cannot do that: they read any number of 1xx responses and trailers, and a URL connection cannot be aborted while
 * its body drips in. Here {@link BoundedConnection} limits the head and the framing, and {@link BoundedCall} the body and the time.
 *
 * <p>A request is sent once, and no redirect is followed. Idle connections close by themselves, so a client need not be closed.
 */
@NullMarked
public final class BoundedClient implements AutoCloseable {
    private static final TimeValue MAX_IDLE = TimeValue.ofSeconds(5);

    /** The check whether the peer has closed a connection takes 1 ms, which a busy client should not pay. */
    private static final TimeValue CHECK_AFTER_IDLE = TimeValue.ofMilliseconds(20);

    private static final Executor SWEEPS = CompletableFuture.delayedExecutor(
            MAX_IDLE.toSeconds(),
            TimeUnit.SECONDS,
            Executors.newCachedThreadPool(DaemonThreads.named("http-idle-connections")));

    /** A whole response. The body of one that is not successful ends after 64 KiB. */
    @SuppressWarnings("ArrayRecordComponent") // A body may have many MiB, and is not copied.
    public record Reply(int status, List<Map.Entry<String, String>> headers, byte[] body) {
        public Optional<String> header(String name) {
            return headers.stream()
                    .filter(header -> header.getKey().equalsIgnoreCase(name))
                    .map(Map.Entry::getValue)
                    .findFirst();
        }
    }

    /** A response whose body has not been read yet. */
    public record OpenReply(int status, List<Map.Entry<String, String>> headers, InputStream body) {}

    /** The peer has exceeded a limit. The message names both. A retry would most likely do the same. */
    public static final class PeerLimitException extends IOException {
        private static final long serialVersionUID = 1L;

        PeerLimitException(String message) {
            super(message);
        }
    }

    /** Finds the addresses to which a client may connect. */
    @FunctionalInterface
    public interface Resolver {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    private record Pool(PoolingHttpClientConnectionManager connections, CloseableHttpClient http) {}

    /** Made at its first use: setting up TLS would delay the start of every server. */
    private final Supplier<Pool> pool;

    private final ProxyChoice proxies;
    private final AtomicBoolean isSweepDue = new AtomicBoolean();
    private volatile boolean wasUsed;

    private BoundedClient(ProxyChoice proxies, Supplier<Pool> pool) {
        this.proxies = proxies;
        this.pool = Suppliers.memoize(pool::get);
    }

    /** Returns a client that trusts the JDK's CAs, and uses the proxy of the {@link ProxyRules} or of Java's options. */
    public static BoundedClient create() {
        return following(ProxyRules.OF_PROCESS);
    }

    private static BoundedClient create(Supplier<SSLContext> tls, ProxyRules rules) {
        // Calls block, so the callers' threads limit the connections.
        return new BoundedClient(
                request -> rules.proxyFor(request.uri())
                        .or(() -> request.proxy().filter(proxy -> !rules.isDirect(request.uri()))),
                () -> newPool(
                        tls.get(), InetAddress::getAllByName, new SystemDefaultRoutePlanner(null), Integer.MAX_VALUE));
    }

    /** Like {@link #create()}, with other CAs. */
    public static BoundedClient trusting(SSLContext tls) {
        return create(() -> tls, ProxyRules.OF_PROCESS);
    }

    /** Returns a client that trusts the JDK's CAs, uses no proxy, and connects only to the addresses that a resolver gives. */
    public static BoundedClient restrictedTo(Resolver resolver, int maxConnections) {
        return new BoundedClient(
                request -> Optional.empty(),
                () -> newPool(SSLContexts.createDefault(), resolver, new DefaultRoutePlanner(null), maxConnections));
    }

    /** Like {@link #restrictedTo}, for the URLs that have a {@link ProxyRules#proxyOfVariables}. It refuses all other URLs. */
    public static BoundedClient tunnelingTo(Resolver resolver, ProxyRules rules, int maxConnections) {
        return new BoundedClient(
                request -> Optional.of(rules.proxyOfVariables(request.uri())
                        .orElseThrow(() -> new IOException("no proxy is set for " + request.peer()))),
                () -> newPool(
                        SSLContexts.createDefault(),
                        InetAddress::getAllByName,
                        (target, context) -> tunnel(
                                HttpClientContext.cast(context)
                                        .getRequestConfig()
                                        .getProxy(),
                                target,
                                resolver),
                        maxConnections));
    }

    /**
     * A proxy resolves a name again, and may get an address that the resolver refuses. With HTTPS, a server at that address cannot prove
     * the name, and so gets no request. Plain HTTP has no such check, so the proxy gets the address instead of the name. That needs a
     * tunnel, because a proxy that forwards a request would replace its Host header by the address.
     */
    private static HttpRoute tunnel(HttpHost proxy, HttpHost target, Resolver resolver) throws HttpException {
        String address;
        try {
            InetAddress[] allowed = resolver.resolve(target.getHostName());
            // A tunnel has one address. If that is dead, a later attempt takes another.
            address = allowed[ThreadLocalRandom.current().nextInt(allowed.length)].getHostAddress();
        } catch (UnknownHostException e) {
            throw new HttpException(e.getMessage(), e);
        }
        HttpHost named = RoutingSupport.normalize(target, null);
        return "https".equals(named.getSchemeName())
                ? new HttpRoute(named, null, proxy, true)
                : new HttpRoute(
                        new HttpHost(address, named.getPort()),
                        null,
                        proxy,
                        false,
                        TunnelType.TUNNELLED,
                        LayerType.PLAIN);
    }

    /** Returns a client that trusts the JDK's CAs, and follows other rules than those of this process. */
    public static BoundedClient following(ProxyRules rules) {
        return create(SSLContexts::createDefault, rules);
    }

    private static Pool newPool(SSLContext tls, Resolver resolver, HttpRoutePlanner routes, int maxConnections) {
        PoolingHttpClientConnectionManager connections = PoolingHttpClientConnectionManagerBuilder.create()
                .setConnectionFactory(unbound -> new BoundedConnection())
                .setTlsSocketStrategy(new DefaultClientTlsStrategy(tls, HostnameVerificationPolicy.BUILTIN, null))
                .setDnsResolver(new SystemDefaultDnsResolver() {
                    @Override
                    public InetAddress[] resolve(String host) throws UnknownHostException {
                        return resolver.resolve(host);
                    }
                })
                .setMaxConnTotal(maxConnections)
                .setMaxConnPerRoute(maxConnections)
                .setDefaultConnectionConfig(ConnectionConfig.custom()
                        .setValidateAfterInactivity(CHECK_AFTER_IDLE)
                        .build())
                .build();
        return new Pool(
                connections,
                HttpClients.custom()
                        .setConnectionManager(connections)
                        .setRoutePlanner(routes)
                        .disableRedirectHandling()
                        .disableAutomaticRetries()
                        .disableCookieManagement()
                        .disableAuthCaching()
                        .disableConnectionState()
                        .disableContentCompression()
                        .setUserAgent("moorage")
                        .build());
    }

    /** Returns a call that has not started. */
    public BoundedCall prepare(BoundedRequest request) {
        wasUsed = true;
        return new BoundedCall(pool.get().http(), request, proxies, this::scheduleSweep);
    }

    private void scheduleSweep() {
        if (isSweepDue.compareAndSet(false, true)) {
            SWEEPS.execute(() -> {
                isSweepDue.set(false);
                PoolingHttpClientConnectionManager connections = pool.get().connections();
                connections.closeIdle(MAX_IDLE);
                if (connections.getTotalStats().getAvailable() > 0) {
                    scheduleSweep();
                }
            });
        }
    }

    /** Ends the running calls. The client cannot be used afterwards. */
    @Override
    public void close() {
        if (wasUsed) {
            pool.get().http().close(CloseMode.IMMEDIATE);
        }
    }
}
