package io.moorage.sdk.internal;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.LongPredicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lends connections, and keeps idle ones for 15 s. It has no thread: its owner calls {@link #tick}. Thread-safe. */
@NullMarked
public final class ConnectionPool {
    private static final long MAX_IDLE_MS = 15_000;

    /** After this time an idle connection is tested before it is lent. */
    private static final long FRESH_MS = 1000;

    /** Sets up TLS. */
    @FunctionalInterface
    public interface Trust {
        /** Returns a context that trusts only the certificates of a PEM text. */
        SSLContext of(String pem) throws GeneralSecurityException;
    }

    private final Trust trust;
    private final int maxIdle;
    private final boolean usesProxies;
    private final Deque<ApiConnection> idle = new ConcurrentLinkedDeque<>();
    private final Set<ApiConnection> busy = ConcurrentHashMap.newKeySet();
    private @Nullable SSLContext tls;
    private String tlsTrusts = "";
    private @Nullable ListenerCheck listenerCheck;

    /** With {@code usesProxies}, connections follow the JVM's default {@link ProxySelector}. */
    public ConnectionPool(Trust trust, int maxIdle, boolean usesProxies) {
        this.trust = trust;
        this.maxIdle = maxIdle;
        this.usesProxies = usesProxies;
    }

    /** The usual {@link Trust}. */
    public static SSLContext trustOnly(String pem) throws GeneralSecurityException {
        KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
        try {
            authorities.load(null, null);
        } catch (IOException e) {
            throw new GeneralSecurityException(e);
        }
        ByteArrayInputStream text = new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8));
        for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(text)) {
            authorities.setCertificateEntry(Integer.toString(authorities.size()), each);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authorities);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, factory.getTrustManagers(), null);
        return context;
    }

    /**
     * Lends a connection, which {@link #open} sets up if it is new. The caller must {@link #release} it.
     *
     * @param givesUp gets the milliseconds for which the connection has waited for the network, in each {@link #tick}. It must not block
     */
    public ApiConnection take(Endpoint endpoint, LongPredicate givesUp) {
        ApiConnection connection = idle.poll();
        while (connection != null
                && (!connection.endpoint().equals(endpoint)
                        || (connection.silentMs() > FRESH_MS && connection.isStale()))) {
            connection.close();
            connection = idle.poll();
        }
        connection = connection == null ? new ApiConnection(endpoint) : connection;
        connection.begin(givesUp);
        busy.add(connection);
        return connection;
    }

    /**
     * Connects, unless the connection is open.
     *
     * @throws GeneralSecurityException if the CA certificates cannot be read
     */
    public void open(ApiConnection connection) throws IOException, GeneralSecurityException {
        if (!connection.isOpen()) {
            Endpoint endpoint = connection.endpoint();
            ProxySelector proxies = usesProxies ? ProxySelector.getDefault() : null;
            connection.connect(
                    endpoint.isEncrypted() ? tlsFor(endpoint.certificateAuthority()) : null,
                    proxies == null
                            ? Proxy.NO_PROXY
                            : proxies.select(URI.create(endpoint.url())).get(0),
                    checkFor(endpoint));
        }
    }

    /** Returns null if the connection needs no check. */
    private synchronized @Nullable ListenerCheck checkFor(Endpoint endpoint) {
        PortOwner owner = endpoint.portOwner();
        if (owner == null || endpoint.isEncrypted() || endpoint.authorization().isEmpty()) {
            return null;
        }
        if (listenerCheck == null || !listenerCheck.isFor(endpoint)) {
            listenerCheck = new ListenerCheck(endpoint, owner);
        }
        return listenerCheck;
    }

    private synchronized SSLContext tlsFor(String trusted) throws GeneralSecurityException {
        if (tls == null || !tlsTrusts.equals(trusted)) {
            tls = trusted.isEmpty() ? SSLContext.getDefault() : trust.of(trusted);
            tlsTrusts = trusted;
        }
        return tls;
    }

    /** Takes a connection back. It is used again only if its response was read to the end. */
    public void release(ApiConnection connection, boolean isReadToEnd) {
        boolean keeps = isReadToEnd && connection.isReusable() && idle.size() < maxIdle;
        busy.remove(connection);
        if (keeps) {
            idle.push(connection);
        } else {
            connection.close();
        }
    }

    /** Closes the connections that are stuck or have been idle for long. Must be called a few times a second. */
    public void tick() {
        // A stream that its user has forgotten is never released.
        busy.removeIf(ApiConnection::closeIfStuck);
        closeIdle(MAX_IDLE_MS);
    }

    public boolean isEmpty() {
        return busy.isEmpty() && idle.isEmpty();
    }

    public void closeIdle() {
        closeIdle(0);
    }

    private void closeIdle(long idleMs) {
        for (ApiConnection connection : List.copyOf(idle)) {
            if (connection.silentMs() >= idleMs && idle.remove(connection)) {
                connection.close();
            }
        }
    }
}
