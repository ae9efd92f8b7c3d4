package io.moorage.api.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.api.security.token.CodeFlow;
import io.moorage.api.security.token.InvalidTokenException;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.crds.ApiSpec.OidcIssuer;
import io.moorage.crds.ApiSpecBuilder;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.testkit.MockKubernetes;
import io.moorage.testkit.TestCertificates;
import io.moorage.testkit.TestIssuer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KubernetesIssuersTest {
    private static final String SUBJECT = "system:serviceaccount:shop:checkout";

    private volatile StorageCluster cluster = cluster(List.of());

    private static StorageCluster cluster(List<OidcIssuer> issuers) {
        StorageCluster cluster = new StorageCluster();
        cluster.setSpec(StorageClusterSpecBuilder.builder()
                .api(ApiSpecBuilder.builder().oidc(issuers).build())
                .build());
        return cluster;
    }

    @Test
    void keysOfServiceAccountsComeFromTheApiServer() throws Exception {
        TestIssuer issuer = new TestIssuer("https://kubernetes.default.svc");
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client()) {
            publish(issuer, kubernetes);
            TokenVerifier verifier = verifier(client);
            assertThat(verifier.verify(issuer.token(SUBJECT, "moorage", Map.of()))
                            .name())
                    .isEqualTo(SUBJECT);
        }
    }

    @Test
    void openIdConnectIssuersAreThoseOfTheStorageCluster(@TempDir Path directory) throws Exception {
        TestCertificates authority = new TestCertificates();
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client();
                TestIssuer.Server server = new TestIssuer.Server(authority, directory)) {
            client.resource(new ConfigMapBuilder()
                            .withNewMetadata()
                            .withName("issuer-ca")
                            .withNamespace("storage")
                            .endMetadata()
                            .withData(Map.of("ca.crt", authority.pem()))
                            .build())
                    .create();
            String token = server.issuer().token("ann", "moorage-client", Map.of());
            TokenVerifier verifier = verifier(client);
            cluster = cluster(List.of(new OidcIssuer(
                    server.issuer().url(),
                    "moorage-client",
                    null,
                    null,
                    null,
                    "issuer-ca",
                    new Reference("login"),
                    null)));
            assertThat(verifier.verify(token).name()).isEqualTo("ann");

            String url = server.issuer().url();
            assertThatThrownBy(() -> new CodeFlow(verifier).begin(url, "moorage-client", "https://console/callback"))
                    .hasMessageContaining("Secret 'login' of spec.api.oidc[].clientSecretRef is missing");
            // Without its CA an issuer is not trusted, rather than trusted with the CAs of the JDK.
            cluster = cluster(List.of(
                    new OidcIssuer(server.issuer().url(), "moorage-client", null, null, null, "missing", null, null)));
            assertThatThrownBy(() -> verifier.verify(token))
                    .isInstanceOf(InvalidTokenException.class)
                    .hasMessageContaining("caConfigMap 'missing'");
            assertThat(verifier.probe(verifier.issuers().get(0))).contains(url, "caConfigMap 'missing'");
            assertThat(new CodeFlow(verifier).issuersForPeople()).isEmpty();

            client.resource(new ConfigMapBuilder()
                            .withNewMetadata()
                            .withName("path")
                            .withNamespace("storage")
                            .endMetadata()
                            .withData(Map.of("ca.crt", "/etc/ca.pem"))
                            .build())
                    .create();
            cluster = cluster(List.of(new OidcIssuer(url, "moorage-client", null, null, null, "path", null, null)));
            assertThat(verifier.probe(verifier.issuers().get(0))).contains("caConfigMap 'path'", "no PEM certificate");
        }
    }

    private static void publish(TestIssuer issuer, MockKubernetes kubernetes) {
        issuer.documents()
                .forEach((path, document) -> kubernetes
                        .server()
                        .expect()
                        .get()
                        .withPath(path)
                        .andReturn(200, document)
                        .always());
    }

    private TokenVerifier verifier(KubernetesClient client) {
        return new KubernetesIssuers(new KubernetesConnection(client, "storage", "main"), () -> Optional.of(cluster))
                .verifier();
    }
}
