package io.moorage.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.Moorage;
import io.moorage.crds.Volume;
import org.junit.jupiter.api.Test;

class UnknownFieldsTest {
    @Test
    void resourcesOfALaterReleaseCanBeRead() {
        try (KubernetesClient client =
                Moorage.clientBuilder().withConfig(Config.empty()).build()) {
            Volume volume = client.getKubernetesSerialization().unmarshal("""
                    {"spec": {"replicas": 5, "future": 1}, "status": {"future": 1}}""", Volume.class);
            assertThat(volume.getSpec().replicas()).isEqualTo(5);
        }
    }
}
