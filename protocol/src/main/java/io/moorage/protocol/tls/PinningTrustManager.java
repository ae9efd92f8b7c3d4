package io.moorage.protocol.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Checks servers as its delegate does, with one exception: at an IP address, a server whose own certificate is among the trusted ones
 * need not have that address in it. That is how commands reach {@code moorage serve} at 127.0.0.1 when its certificate names only a host.
 */
@NullMarked
final class PinningTrustManager extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager delegate;

    PinningTrustManager(X509ExtendedTrustManager delegate) {
        this.delegate = delegate;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        if (!isPinned(chain, engine.getPeerHost())) {
            delegate.checkServerTrusted(chain, type, engine);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        if (!(socket instanceof SSLSocket tls
                && isPinned(chain, tls.getHandshakeSession().getPeerHost()))) {
            delegate.checkServerTrusted(chain, type, socket);
        }
    }

    private boolean isPinned(X509Certificate[] chain, @Nullable String host) throws CertificateException {
        boolean isPinned = host != null
                && host.matches("[0-9.]+|.*:.*")
                && List.of(delegate.getAcceptedIssuers()).contains(chain[0]);
        if (isPinned) {
            chain[0].checkValidity();
        }
        return isPinned;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        delegate.checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        delegate.checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        delegate.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        delegate.checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegate.getAcceptedIssuers();
    }
}
