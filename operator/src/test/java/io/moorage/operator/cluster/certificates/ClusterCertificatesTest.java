package io.moorage.operator.cluster.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.crds.ApiSpec.ApiTls;
import io.moorage.crds.ApiSpecBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus.CertificateStatus;
import io.moorage.crds.TlsSpecBuilder;
import io.moorage.operator.cluster.SnapshotBuilder;
import io.moorage.operator.cluster.certificates.ClusterCertificates.CertificateRound;
import io.moorage.operator.cluster.resources.TestContext;
import io.moorage.operator.common.ApiEndpoints;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.tls.CaCertificates;
import io.moorage.protocol.tls.ServerEngines;
import io.moorage.protocol.tls.TlsIdentity;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.GeneralName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Certificates and CAs that the user brings: where they go, and what the operator says when they expire. */
class ClusterCertificatesTest {
    private static final String AUTHORITY = "company-ca";
    private static final String CERTIFICATE = "files-tls";
    private static final Duration LIFETIME = Duration.ofDays(90);

    private final Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private final TestKubernetes kubernetes = new TestKubernetes();
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final ClusterCertificates certificates = new ClusterCertificates(
            kubernetes.memories(),
            new EventRecorder(kubernetes.client(), InstantSource.system()),
            metrics,
            InstantSource.fixed(start));
    private final CertificateAuthority company = CertificateAuthority.create(new X500Principal("CN=company"), start);
    private final StorageCluster cluster = kubernetes.create(SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
            .tls(TlsSpecBuilder.builder().caSecretName(AUTHORITY).build())
            .api(ApiSpecBuilder.builder().tls(new ApiTls(CERTIFICATE)).build())
            .build()));

    @AfterEach
    void stop() {
        kubernetes.close();
    }

    @Test
    void asksForMissingSecretsThenUsesThem() {
        CertificateRound round = round(start);
        assertThat(round.status()).isNull();
        assertThat(round.problem()).map(Explanation::reason).contains(Reason.CERTIFICATE_NOT_USABLE);
        writeCertificate();
        assertThat(round(start).problem()).map(Explanation::reason).contains(Reason.CA_NOT_USABLE);

        writeAuthority();
        round = round(start);
        assertThat(round.problem()).isEmpty();
        assertThat(round.status().certificates())
                .extracting(CertificateStatus::name)
                .containsExactly(
                        CERTIFICATE, "main-api-tls", "main-ca", "main-metrics-tls", "main-mover-tls", "main-node-tls");
        assertThat(round.status().certificates().get(0).expirationTime())
                .isEqualTo(start.plus(LIFETIME).toString());
        Secret nodes = kubernetes.get(Secret.class, "main-node-tls");
        assertThat(PemText.certificates(ClusterCertificates.decode(nodes).get("tls.crt")))
                .allMatch(company::hasIssued);
        assertThat(metrics.get("moorage.certificate.expiry")
                        .tags("moorage_io_cluster", "main", "certificate", CERTIFICATE)
                        .gauge()
                        .value())
                .isEqualTo(LIFETIME.toSeconds());
    }

    @ParameterizedTest
    @CsvSource({"main-ca", "main-api-tls"})
    void aSecretThatHasLostItsAnnotationsKeepsItsKeys(String name) {
        cluster.setSpec(StorageClusterSpecBuilder.builder().build());
        round(start);
        Secret before = kubernetes.get(Secret.class, name);
        before.getMetadata().setAnnotations(Map.of());
        kubernetes.client().resource(before).update();

        round(start.plusSeconds(1));

        Secret after = kubernetes.get(Secret.class, name);
        assertThat(after.getData()).isEqualTo(before.getData());
        assertThat(after.getMetadata().getAnnotations())
                .containsValue(start.plusSeconds(1).toString());
    }

    @Test
    void reportsCertificatesWhoseRenewalIsOverdue() {
        writeAuthority();
        writeCertificate();
        assertThat(round(start.plus(Duration.ofDays(70))).problem()).isEmpty();
        assertThat(round(start.plus(Duration.ofDays(80))).problem())
                .hasValueSatisfying(problem -> assertThat(problem.message()).startsWith("spec.api.tls.secretName"));
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .api(ApiSpecBuilder.builder().build())
                .build());
        assertThat(round(start.plus(Duration.ofDays(80))).problem()).isEmpty();
        assertThat(round(start.plus(Duration.ofDays(3300))).problem())
                .hasValueSatisfying(problem -> assertThat(problem.message()).startsWith("spec.tls.caSecretName"));
    }

    /** A client without a ca.crt trusts the CAs of its system, for which the company's CA stands here. */
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void clientsInsideAndOutsideVerifyTheServer(boolean hasInsideName, boolean namesAuthority) throws Exception {
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .tls(TlsSpecBuilder.builder().build())
                .build());
        String inside = URI.create(ApiEndpoints.rest(cluster)).getHost();
        String companyCa = PemText.of(List.of(company.certificate()));
        List<GeneralName> names = Stream.of("*.example.org", hasInsideName ? inside : "example.org")
                .map(name -> new GeneralName(GeneralName.dNSName, name))
                .toList();
        CertificateAuthority.Issued issued = company.issue("files", names, LIFETIME, start);
        write(CERTIFICATE, issued.certificate(), issued.key(), namesAuthority ? companyCa : "");
        round(start);
        String trusted = kubernetes.get(ConfigMap.class, "main-ca").getData().get("ca.crt");

        try (TlsIdentity given = identity(CERTIFICATE);
                TlsIdentity own = identity("main-api-tls")) {
            ServerEngines server = new ServerEngines(given, own);
            assertThat(verified(server, "files.example.org", companyCa)).matches(company::hasIssued);
            // Clients that accepted the user's certificate before an upgrade still get it.
            assertThat(company.hasIssued(verified(server, inside, trusted.isEmpty() ? companyCa : trusted)))
                    .isEqualTo(hasInsideName);
        }
    }

    private TlsIdentity identity(String secret) throws ConfigException {
        Map<String, String> files = ClusterCertificates.decode(kubernetes.get(Secret.class, secret));
        return TlsIdentity.open(secret, name -> files.get(name).getBytes(StandardCharsets.UTF_8));
    }

    private static X509Certificate verified(ServerEngines engines, String host, String trusted) throws Exception {
        SSLEngine engine = CaCertificates.context(trusted).createSSLEngine(host, 443);
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        EmbeddedChannel server = new EmbeddedChannel(new SslHandler(engines.create()));
        EmbeddedChannel client = new EmbeddedChannel(new SslHandler(engine));
        while (!client.outboundMessages().isEmpty()) {
            server.writeInbound((Object) client.readOutbound());
            while (!server.outboundMessages().isEmpty()) {
                client.writeInbound((Object) server.readOutbound());
            }
        }
        X509Certificate presented = (X509Certificate) engine.getSession().getPeerCertificates()[0];
        server.finishAndReleaseAll();
        client.finishAndReleaseAll();
        return presented;
    }

    @SuppressWarnings("unchecked")
    private CertificateRound round(Instant now) {
        return certificates.reconcile(
                cluster,
                List.of(),
                ClusterCertificates.FormerKeyUse.NEW_CLUSTER,
                (Context<StorageCluster>) TestContext.of(kubernetes.client()),
                now);
    }

    private void writeAuthority() {
        write(
                AUTHORITY,
                PemText.of(List.of(company.certificate())),
                PemText.of(company.key().orElseThrow()));
    }

    private void writeCertificate() {
        CertificateAuthority.Issued issued = company.issue("files", List.of(), LIFETIME, start);
        write(CERTIFICATE, issued.certificate(), issued.key());
    }

    private void write(String name, String certificate, String key) {
        write(name, certificate, key, "");
    }

    private void write(String name, String certificate, String key, String authority) {
        kubernetes.create(new SecretBuilder()
                .withNewMetadata()
                .withName(name)
                .endMetadata()
                .addToData("tls.crt", base64(certificate))
                .addToData("tls.key", base64(key))
                .addToData("ca.crt", base64(authority))
                .build());
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
