package io.moorage.mount.csi;

import com.google.common.net.HostAndPort;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.tls.KubernetesTokens;
import io.moorage.protocol.tls.MetricsServer;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the metrics of a mount daemon's pod as the operator serves its own: by HTTPS with a self-signed certificate, to {@link
 * KubernetesTokens}. A standby has no mounts and answers with no metrics, so that Prometheus does not take it for down.
 */
@NullMarked
final class DaemonMetricsServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DaemonMetricsServer.class);
    private static final int PORT = 9091;
    private static final Duration CERTIFICATE_LIFETIME = Duration.ofDays(3650);

    /** The chart mounts it. */
    private static final Path KUBERNETES_CA = Path.of("/etc/moorage/kubernetes/ca.crt");

    private volatile Supplier<String> metrics = () -> "";
    private @Nullable MetricsServer server;

    /** Listens if this process runs in a pod. */
    static DaemonMetricsServer inPod(Map<String, String> environment) {
        DaemonMetricsServer metrics = new DaemonMetricsServer();
        String host = environment.get("KUBERNETES_SERVICE_HOST");
        if (host != null && Files.exists(KUBERNETES_CA)) {
            MetricsServer.limitRequestTime();
            int port = Integer.parseInt(environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443"));
            metrics.listen(new InetSocketAddress(PORT), "https://" + HostAndPort.fromParts(host, port), KUBERNETES_CA);
        }
        return metrics;
    }

    /** Only logs a failure, because mounts do not need metrics. */
    void listen(InetSocketAddress address, String kubernetes, Path kubernetesCa) {
        KubernetesTokens tokens =
                new KubernetesTokens(kubernetes, () -> CaCertificates.context(Files.readString(kubernetesCa)));
        try {
            server = new MetricsServer(address, selfSigned(), tokens, () -> metrics.get());
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            LOG.error("Cannot serve metrics at {}: {}", address, Reasons.of(e));
        }
    }

    /** @param metrics returns them in the text format of Prometheus */
    void serve(Supplier<String> metrics) {
        this.metrics = metrics;
    }

    private static SSLContext selfSigned() throws IOException, GeneralSecurityException, OperatorCreationException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair keys = generator.generateKeyPair();
        X500Principal name = new X500Principal("CN=moorage-csi-daemon");
        Instant now = Instant.now();
        Certificate certificate = new JcaX509CertificateConverter()
                .getCertificate(new JcaX509v3CertificateBuilder(
                                name,
                                BigInteger.valueOf(now.toEpochMilli()),
                                Date.from(now),
                                Date.from(now.plus(CERTIFICATE_LIFETIME)),
                                name,
                                keys.getPublic())
                        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate())));
        char[] noPassword = {};
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry("server", keys.getPrivate(), noPassword, new Certificate[] {certificate});
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(store, noPassword);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        return context;
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }
}
