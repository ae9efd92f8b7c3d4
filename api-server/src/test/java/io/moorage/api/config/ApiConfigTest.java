package io.moorage.api.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.api.kubernetes.KubernetesConnection;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.http.IpRange;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApiConfigTest {
    @TempDir
    Path directory;

    @Test
    void mergesFileAndEnvironment() throws Exception {
        ApiConfig config = load(
                "{server: {host: 127.0.0.1}, s3: {port: -1}, metrics: {port: -1}, kubernetes: {cluster: main, kubeconfig: /k}}",
                Map.of("MOORAGE_KUBERNETES_NAMESPACE", "storage"));
        assertThat(config.kubernetes()).isEqualTo(new ApiConfig.Kubernetes("main", "storage", "/k"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{}                                                  | kubernetes.cluster is missing",
                "{nodes: ['a:1'], kubernetes: {cluster: c}}          | key 'nodes' is not known",
                "{kubernetes: {namespace: n}}                        | kubernetes.cluster is missing",
                "{kubernetes: {cluster: Not_A_Name}}                 | kubernetes.cluster 'Not_A_Name' must be",
                "{kubernetes: {cluster: c, namespace: 'a/b'}}        | kubernetes.namespace 'a/b' must be",
                "{kubernetes: {cluster: c}}                          | server.host '0.0.0.0' lets other machines connect",
                "{server: {host: localhost}, s3: {host: 10.0.0.1}}   | s3.host '10.0.0.1' lets other machines connect",
                "{server: {host: '::1'}}                             | metrics.host '0.0.0.0' lets other machines connect",
                "{kubernetes: {cluster: c, server: 'ftp://x'}}       | kubernetes.server 'ftp://x' must be a URL",
                "{kubernetes: {server: 'http://x', kubeconfig: /k}}  | remove one",
                "{kubernetes: {cluster: c, token: x}}                | key 'kubernetes.token' is not known"
            })
    void namesKeyAndValueThatAreInvalid(String yaml, String message) {
        assertThatThrownBy(() -> load(yaml, Map.of()))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message);
    }

    @Test
    void aKubernetesApiWithoutCredentialsIsNamedByItsUrl() throws Exception {
        ApiConfig config = load("{kubernetes: {cluster: c, namespace: n, server: 'http://127.0.0.1:34500'}}", LOCAL);
        // The client connects only at its first request.
        try (var client = KubernetesConnection.open(config.kubernetes()).client()) {
            assertThat(client.getMasterUrl()).hasToString("http://127.0.0.1:34500/");
            assertThat(client.getConfiguration().getAutoOAuthToken()).isNull();
        }
    }

    @Test
    void aCacheMustFitOnlyIntoTheHeapOfItsOwnServer() throws Exception {
        String yaml =
                "{server: {host: 127.0.0.1}, s3: {port: -1}, metrics: {port: -1}, kubernetes: {cluster: c}, cache: {memory-size: 1Ti}}";
        assertThatThrownBy(() -> load(yaml, Map.of())).hasMessageContaining("more than half of the heap");
        assertThat(ApiConfig.loadOfOtherProcess(directory.resolve("api.yaml"))
                        .cache()
                        .memoryBytes())
                .isEqualTo(1L << 40);
    }

    @Test
    void removedKeyIsRefusedByItsName() {
        assertThatThrownBy(() -> load("{kubernetes: {cluster: c}, s3: {default-volume: shared}}", LOCAL))
                .hasMessageContaining("'s3.default-volume' is not known");
    }

    @Test
    void acceptsNetworksAsListOrAsTextWithCommas() throws Exception {
        List<IpRange> networks = List.of(
                IpRange.parse("10.0.0.0/8").orElseThrow(), IpRange.parse("::1").orElseThrow());
        String cluster = "kubernetes: {cluster: c}, ";
        assertThat(load("{" + cluster + "webhooks: {allow: ['10.0.0.0/8', '::1']}}", LOCAL)
                        .webhooks()
                        .allow())
                .isEqualTo(networks);
        assertThat(load("{" + cluster + "webhooks: {allow: '10.0.0.0/8, ::1'}}", LOCAL)
                        .webhooks()
                        .allow())
                .isEqualTo(networks);
        Map<String, String> variables = new HashMap<>(LOCAL);
        variables.put("MOORAGE_WEBHOOKS_ALLOW", "10.0.0.0/8,::1");
        assertThat(load("{" + cluster + "log: {}}", variables).webhooks().allow())
                .isEqualTo(networks);
        assertThatThrownBy(() -> load("{" + cluster + "webhooks: {allow: [localhost, 10.0.0.0/33]}}", Map.of()))
                .hasMessageContaining("'localhost' must be an address or a network")
                .hasMessageContaining("'10.0.0.0/33'");
    }

    private static final Map<String, String> LOCAL = Map.of(
            "MOORAGE_SERVER_HOST", "127.0.0.1", "MOORAGE_S3_HOST", "127.0.0.1", "MOORAGE_METRICS_HOST", "127.0.0.1");

    private ApiConfig load(String yaml, Map<String, String> environment) throws Exception {
        return ApiConfig.load(Files.writeString(directory.resolve("api.yaml"), yaml), environment);
    }
}
