package io.moorage.protocol.tls;

import com.google.common.base.Suppliers;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.util.ReferenceCountUtil;
import java.security.PublicKey;
import java.security.interfaces.EdECPublicKey;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes the TLS engines of a server whose clients need no certificate. They are BoringSSL's, because the JDK's ciphers and key exchanges
 * are slow until the JVM has compiled them. The JDK's engines serve where BoringSSL has no library, or cannot sign with the key.
 * Thread-safe.
 */
@NullMarked
public final class ServerEngines {
    /** The suites with forward secrecy and authenticated encryption. */
    private static final List<String> CIPHERS = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    private final List<TlsIdentity> identities;
    private final Supplier<SslContext> ofBoringSsl;
    private final Supplier<SslContext> ofJdk;

    /** @param fallback is presented for the host names that only its certificate has */
    public ServerEngines(TlsIdentity identity, @Nullable TlsIdentity fallback) {
        identities = fallback == null ? List.of(identity) : List.of(identity, fallback);
        KeyManager keys = fallback == null ? identity.keyManager() : new CertificateChoice(identity, fallback);
        ofBoringSsl = Suppliers.memoize(() -> context(SslProvider.OPENSSL, keys));
        ofJdk = Suppliers.memoize(() -> context(SslProvider.JDK, keys));
        // A server without usable TLS must fail at its start, and not at each connection.
        ReferenceCountUtil.release(create());
    }

    /** Returns the engine for one connection. The caller passes it to {@code ReferenceCountUtil.release} when that is closed. */
    public SSLEngine create() {
        boolean isNative = OpenSsl.isAvailable()
                && identities.stream()
                        .allMatch(identity -> canSign(identity.certificate().getPublicKey()));
        SSLEngine engine = (isNative ? ofBoringSsl : ofJdk).get().newEngine(ByteBufAllocator.DEFAULT);
        // With the server's preference, BoringSSL ignores the client's key share if it prefers another group.
        // Its HelloRetryRequest then costs a round trip (RFC 8446, section 4.1.4).
        SSLParameters clientsOrder = new SSLParameters();
        clientsOrder.setUseCipherSuitesOrder(false);
        engine.setSSLParameters(clientsOrder);
        return engine;
    }

    /** BoringSSL lacks Ed448, and RSA keys that are restricted to PSS. */
    private static boolean canSign(PublicKey key) {
        return key instanceof EdECPublicKey edwards
                ? edwards.getParams().getName().equals("Ed25519")
                : List.of("RSA", "EC").contains(key.getAlgorithm());
    }

    private static SslContext context(SslProvider provider, KeyManager keys) {
        try {
            SslContext context = SslContextBuilder.forServer(keys)
                    .sslProvider(provider)
                    .protocols("TLSv1.3", "TLSv1.2")
                    .ciphers(CIPHERS, SupportedCipherSuiteFilter.INSTANCE)
                    .build();
            if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
                // Clients resume by tickets, whose keys BoringSSL draws and rotates. So the server stores no sessions.
                sessions.setTicketKeys();
                sessions.setSessionCacheEnabled(false);
            }
            return context;
        } catch (SSLException e) {
            throw new IllegalStateException("this Java has no usable TLS: " + e.getMessage(), e);
        }
    }
}
