package io.moorage.protocol.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import org.apache.hc.client5.http.ssl.DefaultHostnameVerifier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a server's certificate by the name that the client asks for (SNI, RFC 6066, section 3). No public CA certifies the name of a
 * Service, so the cluster's own certificate stands in for the user's. It does so only for a name that it has and the user's lacks, so a
 * client that can verify the user's certificate always gets it. Thread-safe.
 */
@NullMarked
public final class CertificateChoice extends X509ExtendedKeyManager {
    /** Marks the aliases of the fallback, which may equal those of the preferred identity. */
    private static final String FALLBACK = "fallback:";

    private final TlsIdentity preferred;
    private final TlsIdentity fallback;

    CertificateChoice(TlsIdentity preferred, TlsIdentity fallback) {
        this.preferred = preferred;
        this.fallback = fallback;
    }

    /** Returns whether a client that calls the host accepts the names of the certificate. */
    public static boolean covers(X509Certificate certificate, String host) {
        try {
            new DefaultHostnameVerifier().verify(host, certificate);
            return true;
        } catch (SSLException e) {
            return false;
        }
    }

    private @Nullable String choose(String keyType, @Nullable SSLSession handshake) {
        boolean needsFallback = handshake instanceof ExtendedSSLSession session
                && session.getRequestedServerNames().stream()
                        .anyMatch(name -> name instanceof SNIHostName host
                                && !covers(preferred.certificate(), host.getAsciiName())
                                && covers(fallback.certificate(), host.getAsciiName()));
        return needsFallback
                ? FALLBACK + fallback.keyManager().chooseServerAlias(keyType, null, null)
                : preferred.keyManager().chooseServerAlias(keyType, null, null);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return choose(keyType, engine.getHandshakeSession());
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return choose(keyType, socket instanceof SSLSocket tls ? tls.getHandshakeSession() : null);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return owner(alias).getCertificateChain(alias.replace(FALLBACK, ""));
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return owner(alias).getPrivateKey(alias.replace(FALLBACK, ""));
    }

    private X509ExtendedKeyManager owner(String alias) {
        return (alias.startsWith(FALLBACK) ? fallback : preferred).keyManager();
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
        return preferred.keyManager().getServerAliases(keyType, issuers);
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[0];
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return null;
    }
}
