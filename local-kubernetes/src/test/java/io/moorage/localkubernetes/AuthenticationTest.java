package io.moorage.localkubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may use the API server, and who can read its secrets. */
class AuthenticationTest {
    @TempDir
    Path directory;

    private KubernetesClient client(String token, boolean trusting) {
        Config known = Config.fromKubeconfig(directory.resolve(Kubeconfig.FILE).toFile());
        return new KubernetesClientBuilder()
                .withConfig(new ConfigBuilder(Config.empty())
                        .withMasterUrl(known.getMasterUrl())
                        .withCaCertData(trusting ? known.getCaCertData() : null)
                        .withOauthToken(token)
                        .withRequestRetryBackoffLimit(0)
                        .build())
                .build();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/api/v1/namespaces/default/secrets", "/version", "/apis", "/openapi/v3", "/none"})
    void requestsWithoutTheTokenAreRefused(String path) throws Exception {
        try (ApiServerFixture kubernetes = new ApiServerFixture(directory)) {
            for (String token : new String[] {null, "", "wrong"}) {
                try (KubernetesClient stranger = client(token, true)) {
                    KubernetesClientException refused =
                            catchThrowableOfType(KubernetesClientException.class, () -> stranger.raw(path));
                    assertThat(refused.getCode()).isEqualTo(401);
                    assertThat(refused.getStatus().getReason()).isEqualTo("Unauthorized");
                }
            }
            assertThat(kubernetes.client.raw("/api/v1/namespaces/default/secrets"))
                    .contains("SecretList");
        }
    }

    @Test
    void certificateIsOfTheCaInTheKubeconfigOnly() throws Exception {
        try (ApiServerFixture kubernetes = new ApiServerFixture(directory);
                KubernetesClient careful = client("any", false)) {
            assertThat(kubernetes.server.url()).startsWith("https://");
            assertThatThrownBy(() -> careful.raw("/version"))
                    .hasStackTraceContaining("unable to find valid certification path");
        }
    }

    @Test
    void credentialsAreTheSameAfterARestart() throws Exception {
        new ApiServerFixture(directory).close();
        Kubeconfig first = Kubeconfig.read(directory.resolve(Kubeconfig.FILE));
        new ApiServerFixture(directory).close();
        Kubeconfig second = Kubeconfig.read(directory.resolve(Kubeconfig.FILE));
        assertThat(second.certificateAuthority()).isEqualTo(first.certificateAuthority());
        assertThat(second.token()).isEqualTo(first.token()).hasSize(43);
        assertThat(second.toString()).doesNotContain(second.token());
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void onlyTheOwnerReadsTheFiles() throws Exception {
        new ApiServerFixture(directory).close();
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files)
                    .hasSize(5)
                    .allSatisfy(file -> assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                            .isEqualTo("rw-------"));
        }
    }
}
