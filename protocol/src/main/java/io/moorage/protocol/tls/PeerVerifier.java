package io.moorage.protocol.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts peers whose certificate passes the checks of another trust manager and names an allowed role and this
 * process's storage cluster. Logs why it refuses a peer. Thread-safe.
 */
final class PeerVerifier extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(PeerVerifier.class);
    /** Refused peers try again about every second: the log has each problem once in this time. */
    private static final Duration LOG_INTERVAL = Duration.ofMinutes(10);
    /** Most distinct problems that are logged in that time. Untrusted peers can cause any number of them. */
    private static final int MAX_LOGGED = 50;

    private static final Set<String> LOGGED = new HashSet<>();
    private static long firstLogged;

    private final X509ExtendedTrustManager certificates;
    private final Set<PeerRole> allowed;
    private final Supplier<X509Certificate> own;

    private interface Check {
        void run() throws CertificateException;
    }

    /**
     * @param certificates checks signature, validity, and host name
     * @param own returns the certificate of this process
     */
    PeerVerifier(X509ExtendedTrustManager certificates, Set<PeerRole> allowed, Supplier<X509Certificate> own) {
        this.certificates = certificates;
        this.allowed = allowed;
        this.own = own;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        verify(chain, "a client", () -> certificates.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        verify(chain, "a client", () -> certificates.checkClientTrusted(chain, type, engine));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        verify(chain, "a client", () -> certificates.checkClientTrusted(chain, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        String server = "the server " + socket.getRemoteSocketAddress();
        verify(chain, server, () -> certificates.checkServerTrusted(chain, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        String server = "the server " + engine.getPeerHost() + ":" + engine.getPeerPort();
        verify(chain, server, () -> certificates.checkServerTrusted(chain, type, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        verify(chain, "a server", () -> certificates.checkServerTrusted(chain, type));
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return certificates.getAcceptedIssuers();
    }

    private void verify(X509Certificate[] chain, String peer, Check check) throws CertificateException {
        try {
            check.run();
            verifyRole(chain[0]);
        } catch (CertificateException e) {
            Throwable reason = e;
            while (reason.getCause() != null) {
                reason = reason.getCause();
            }
            log(peer, chain[0], reason.getMessage());
            throw e;
        }
    }

    private void verifyRole(X509Certificate peer) throws CertificateException {
        if (PeerRole.of(peer).filter(allowed::contains).isEmpty()) {
            throw new CertificateException("the certificate has the role "
                    + PeerRole.of(peer).map(PeerRole::name).orElse("none") + ", not one of " + allowed);
        }
        // Several storage clusters may share a CA.
        if (!PeerRole.cluster(peer).equals(PeerRole.cluster(own.get()))) {
            throw new CertificateException("the certificate is for the cluster "
                    + PeerRole.cluster(peer).orElse("") + ", not for "
                    + PeerRole.cluster(own.get()).orElse("(none)"));
        }
    }

    private static void log(String peer, X509Certificate certificate, String reason) {
        String problem = "TLS refused " + peer + ": " + reason + ". Its certificate: "
                + certificate.getSubjectX500Principal() + ", issued by " + certificate.getIssuerX500Principal()
                + ", valid from " + certificate.getNotBefore().toInstant() + " until "
                + certificate.getNotAfter().toInstant();
        if (isNew(problem)) {
            // The names in the certificate of an untrusted peer may contain anything.
            LOG.warn("{}", problem.replaceAll("\\p{Cntrl}", "?"));
        }
    }

    private static synchronized boolean isNew(String problem) {
        if (LOGGED.isEmpty() || System.nanoTime() - firstLogged > LOG_INTERVAL.toNanos()) {
            LOGGED.clear();
            firstLogged = System.nanoTime();
        }
        return LOGGED.size() < MAX_LOGGED && LOGGED.add(problem);
    }
}
