package io.moorage.localkubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.moorage.crds.Volume;
import io.moorage.localkubernetes.server.InProcessClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InProcessClientTest {
    @Test
    void writesReadsAndWatchesAndChecksSpecs(@TempDir Path directory) throws IOException {
        try (ApiServerFixture server = new ApiServerFixture(directory);
                KubernetesClient client = InProcessClient.of(server.api);
                SharedIndexInformer<ConfigMap> informer = client.configMaps().inform()) {
            for (int i = 0; i < 50; i++) {
                client.resource(new ConfigMapBuilder()
                                .withNewMetadata()
                                .withName("map")
                                .endMetadata()
                                .addToData("n", "\u00e4" + i)
                                .build())
                        .serverSideApply();
            }
            await().until(() -> informer.getStore().list().stream()
                    .anyMatch(map -> map.getData().get("n").equals("\u00e449")));
            assertThat(client.configMaps().withName("missing").get()).isNull();

            Volume even = client.getKubernetesSerialization()
                    .unmarshal(
                            "{\"metadata\": {\"name\": \"even\"}, \"spec\": {\"clusterRef\": {\"name\": \"local\"}, \"replicas\": 2}}",
                            Volume.class);
            assertThatThrownBy(() -> client.resource(even).create()).hasMessageContaining("spec.replicas");
        }
    }
}
