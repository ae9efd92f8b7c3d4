package io.moorage.cli.kubelet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.cli.process.PortPlan;
import io.moorage.localkubernetes.Kubeconfig;
import io.moorage.localkubernetes.LocalKubernetes;
import io.moorage.protocol.config.Documents;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a pod's process finds on this machine in place of its volumes. No process is started. */
class PodConfigTest {
    private static final String POD = "main-api-0";
    private static final String CONFIG = """
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: main-api, namespace: default}
            data:
              api.yaml: |
                server: {port: 8000, tls-directory: /etc/moorage-tls}
                administration: {port: 8001}
                tls: {directory: /etc/moorage-tls}
                sessions: {keys-file: /etc/moorage-tls/session-keys}
                s3: {port: 9000, encryption-keys-file: /etc/moorage-s3-encryption/keys, region: /etc/moorage-tls-2}
                cache: {directory: /var/cache/moorage}
                log: {file: /tmp/unchanged}
                kubernetes: {cluster: main, namespace: default}
            """;
    private static final String SECRET = """
            apiVersion: v1
            kind: Secret
            metadata: {name: main-api-tls, namespace: default}
            stringData: {tls.crt: first, session-keys: k}
            """;
    private static final String API_SERVER = """
            apiVersion: v1
            kind: Pod
            metadata: {name: main-api-0, namespace: default}
            spec:
              nodeName: local
              containers:
              - name: api-server
                image: moorage
                args: [io.moorage.api.ApiServerMain, /etc/moorage/api.yaml]
                volumeMounts:
                - {name: config, mountPath: /etc/moorage}
                - {name: tls, mountPath: /etc/moorage-tls}
                - {name: keys, mountPath: /etc/moorage-s3-encryption}
                - {name: cache, mountPath: /var/cache/moorage}
                - {name: tmp, mountPath: /tmp}
              volumes:
              - {name: config, configMap: {name: main-api}}
              - {name: tls, secret: {secretName: main-api-tls}}
              - {name: keys, secret: {secretName: absent, optional: true}}
              - {name: cache, emptyDir: {sizeLimit: 1Gi}}
              - {name: tmp, emptyDir: {}}
            """;

    @TempDir
    Path directory;

    private static ConditionFactory patiently() {
        return await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptions();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void apiServerGetsSecretsAsFilesThatFollowChanges(boolean https) throws Exception {
        PortPlan ports = new PortPlan(21_000, 21_000);
        String host = https ? "0.0.0.0" : "127.0.0.1";
        new PodFiles(directory.resolve("run")).preventStart(POD);
        try (LocalKubernetes kubernetes = LocalKubernetes.start(
                        directory,
                        0,
                        Documents::readYamlBody,
                        Kubelet.factory(
                                directory,
                                directory.resolve("logs"),
                                ports,
                                () -> new Kubelet.ProcessSettings(128, https, host)));
                KubernetesClient client = new KubernetesClientBuilder()
                        .withConfig(Config.fromKubeconfig(
                                directory.resolve(Kubeconfig.FILE).toFile()))
                        .build()) {
            client.resource(Serialization.unmarshal(CONFIG, ConfigMap.class)).create();
            client.resource(Serialization.unmarshal(API_SERVER, Pod.class)).create();
            patiently()
                    .untilAsserted(() -> assertThat(client.pods()
                                    .withName(POD)
                                    .get()
                                    .getStatus()
                                    .toString())
                            .contains("secret \"main-api-tls\" not found"));
            client.resource(Serialization.unmarshal(SECRET, Secret.class)).create();
            Path file = directory.resolve("config/main-api-0.yaml");
            patiently().until(() -> Files.exists(file));

            JsonNode config = new YAMLMapper().readTree(file.toFile());
            Path volumes = directory.resolve("config/main-api-0");
            assertThat(config.at("/tls/directory").asText()).isEqualTo(volumes + "/tls");
            assertThat(config.at("/server/tls-directory").asText("none")).isEqualTo(https ? volumes + "/tls" : "none");
            assertThat(config.at("/sessions/keys-file").asText()).isEqualTo(volumes + "/tls/session-keys");
            assertThat(config.at("/s3/encryption-keys-file").asText()).isEqualTo(volumes + "/keys/keys");
            assertThat(config.at("/s3/region").asText()).as("not below a mount").isEqualTo("/etc/moorage-tls-2");
            assertThat(config.at("/cache/directory").asText()).isEqualTo(volumes + "/cache");
            assertThat(config.at("/log/file").asText()).isEqualTo("/tmp/unchanged");
            assertThat(config.has("administration")).isFalse();
            assertThat(config.at("/kubernetes/kubeconfig").asText())
                    .isEqualTo(directory.resolve("kubeconfig").toString());
            for (String section : new String[] {"server", "s3", "metrics", "health"}) {
                boolean forUsers = section.startsWith("s");
                assertThat(config.at("/" + section + "/host").asText()).isEqualTo(forUsers ? host : "127.0.0.1");
            }
            assertThat(config.at("/audit/file").asText())
                    .isEqualTo(directory.resolve("logs/" + POD + "-audit.log").toString());

            Path certificate = volumes.resolve("tls/tls.crt");
            assertThat(certificate).hasContent("first");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(certificate)))
                    .isEqualTo("rw-------");
            client.secrets().withName("main-api-tls").edit(secret -> {
                secret.setData(Map.of("tls.crt", "c2Vjb25k"));
                return secret;
            });
            patiently().untilAsserted(() -> {
                assertThat(certificate).hasContent("second");
                assertThat(volumes.resolve("tls/session-keys")).doesNotExist();
            });

            client.pods().withName(POD).delete();
            patiently().until(() -> !Files.exists(volumes));
        }
    }
}
