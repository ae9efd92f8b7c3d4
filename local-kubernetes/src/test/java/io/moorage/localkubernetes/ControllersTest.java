package io.moorage.localkubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.localkubernetes.controllers.ControllerClient;
import io.moorage.localkubernetes.controllers.KubernetesObjects;
import io.moorage.localkubernetes.controllers.PodRunner;
import io.moorage.localkubernetes.server.RequestOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The controllers, with pods that are ready as soon as they exist. */
class ControllersTest {
    private static final String TEMPLATE = """
              selector: {matchLabels: {app: x}}
              template:
                metadata: {labels: {app: x}}
                spec: {containers: [{name: c, image: "1"}]}
            """;
    private static final String STATEFUL_SET = """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: s, namespace: default}
            spec:
              replicas: 2
              serviceName: s
              volumeClaimTemplates:
              - metadata: {name: data}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
            """ + TEMPLATE;
    private static final String DEPLOYMENT = """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: d, namespace: default}
            spec:
              replicas: 2
            """ + TEMPLATE;

    /** Marks pods ready, and removes deleted ones. */
    private record InstantPods(ControllerClient api) implements PodRunner {
        @Override
        public void reconcile() {
            for (ObjectNode pod : api.list("pods")) {
                if (KubernetesObjects.isDeleted(pod)) {
                    api.delete("pods", pod, RequestOptions.Delete.NOW);
                } else {
                    api.status(
                            "pods",
                            pod,
                            status -> KubernetesObjects.setCondition(status, "Ready", true, "", "", api.now()));
                }
            }
        }

        @Override
        public Duration interval() {
            return Duration.ofMillis(500);
        }

        @Override
        public void close() {}
    }

    @TempDir
    Path directory;

    private LocalKubernetes kubernetes;
    private KubernetesClient client;

    @BeforeEach
    void start() throws Exception {
        kubernetes = LocalKubernetes.start(
                directory, 0, new YAMLMapper()::readTree, (api, claims, wakeUp) -> new InstantPods(api));
        client = ApiServerFixture.client(directory.resolve(Kubeconfig.FILE));
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        kubernetes.close();
    }

    private List<String> pods() {
        return client.pods().inNamespace("default").list().getItems().stream()
                .map(pod -> pod.getMetadata().getName())
                .toList();
    }

    @Test
    void statefulSetKeepsClaimsWhenItScalesDown() {
        client.resource(Serialization.unmarshal(STATEFUL_SET, StatefulSet.class))
                .create();
        var set = client.apps().statefulSets().inNamespace("default").withName("s");
        await().untilAsserted(() -> assertThat(set.get()).hasFieldOrPropertyWithValue("status.readyReplicas", 2));
        assertThat(pods()).containsExactly("s-0", "s-1");
        set.scale(1);
        await().until(() -> pods().equals(List.of("s-0")));
        assertThat(client.persistentVolumeClaims().inNamespace("default").list().getItems())
                .extracting(claim -> claim.getMetadata().getName())
                .containsExactly("data-s-0", "data-s-1");
    }

    @Test
    void deploymentReplacesPodsOfAnOldTemplate() {
        client.resource(Serialization.unmarshal(DEPLOYMENT, Deployment.class)).create();
        var deployment = client.apps().deployments().inNamespace("default").withName("d");
        await().untilAsserted(
                        () -> assertThat(deployment.get()).hasFieldOrPropertyWithValue("status.readyReplicas", 2));
        deployment.unlock().edit(live -> {
            live.getSpec().getTemplate().getSpec().getContainers().get(0).setImage("2");
            return live;
        });
        await().untilAsserted(() -> {
            List<Pod> pods = client.pods().inNamespace("default").list().getItems();
            assertThat(pods).hasSize(2);
            assertThat(pods)
                    .allMatch(pod ->
                            pod.getSpec().getContainers().get(0).getImage().equals("2"));
        });
    }

    @Test
    void deletedOwnerTakesItsPodsAlongAndDeletedClaimItsDirectory() throws Exception {
        client.resource(Serialization.unmarshal(STATEFUL_SET, StatefulSet.class))
                .create();
        await().until(() -> pods().size() == 2);
        Path volume = directory.resolve("data/default/data-s-0");
        Files.createDirectories(volume);
        client.persistentVolumeClaims()
                .inNamespace("default")
                .withName("data-s-0")
                .delete();
        client.apps().statefulSets().inNamespace("default").withName("s").delete();
        await().until(() -> pods().isEmpty() && !Files.exists(volume));
    }

    @Test
    void deletedNamespaceIsEmptiedFirst() {
        client.resource(new NamespaceBuilder()
                        .withNewMetadata()
                        .withName("n")
                        .endMetadata()
                        .build())
                .create();
        ConfigMap map = new ConfigMapBuilder()
                .withNewMetadata()
                .withName("m")
                .endMetadata()
                .build();
        client.configMaps().inNamespace("n").resource(map).create();
        await().until(() -> !client.namespaces()
                .withName("n")
                .get()
                .getMetadata()
                .getFinalizers()
                .isEmpty());
        client.namespaces().withName("n").delete();
        await().until(() -> client.namespaces().withName("n").get() == null);
        assertThat(client.configMaps().inNamespace("n").list().getItems()).isEmpty();
    }
}
