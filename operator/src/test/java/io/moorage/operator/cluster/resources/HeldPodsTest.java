package io.moorage.operator.cluster.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.operator.cluster.resources.ClusterResources.Evictions;
import io.moorage.operator.cluster.resources.ClusterResources.HashedObject;
import io.moorage.operator.cluster.resources.ClusterResources.ResourceInputs;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HeldPodsTest {
    private final List<HasMetadata> actual = objects(Examples.minimal(), 3);

    @Test
    void scalingNeedsNoHold() {
        assertThat(HeldPods.areNeeded(hashed(objects(Examples.minimal(), 5)), actual))
                .isFalse();
    }

    @Test
    void keepsTemplateAndConfigurationButScales() {
        StorageCluster cluster = Examples.minimal();
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .config(Map.of("raft.election-timeout", "3s"))
                .build());
        List<HashedObject> desired = hashed(objects(cluster, 5));
        assertThat(HeldPods.areNeeded(desired, actual)).isTrue();

        List<HasMetadata> held = desired.stream()
                .map(object -> HeldPods.keep(object, desired, actual).object())
                .toList();
        StatefulSet nodes = only(held, StatefulSet.class);
        assertThat(nodes.getSpec().getReplicas()).isEqualTo(5);
        assertThat(nodes.getSpec().getTemplate())
                .isEqualTo(only(actual, StatefulSet.class).getSpec().getTemplate());
        assertThat(only(held, Deployment.class)).isEqualTo(only(actual, Deployment.class));
        assertThat(held.stream().filter(ConfigMap.class::isInstance))
                .containsExactlyElementsOf(
                        actual.stream().filter(ConfigMap.class::isInstance).toList());
        assertThat(HeldPods.areNeeded(desired, held))
                .as("the update is not forgotten")
                .isTrue();
    }

    @Test
    void createsMissingObjectsAnew() {
        List<HashedObject> desired = hashed(objects(Examples.minimal(), 3));
        assertThat(desired)
                .allSatisfy(object ->
                        assertThat(HeldPods.keep(object, desired, List.of())).isSameAs(object));
    }

    private static List<HasMetadata> objects(StorageCluster cluster, int nodes) {
        return ClusterResources.of(
                        cluster,
                        new ResourceInputs(
                                "moorage:test",
                                nodes,
                                new Evictions(true, List.of()),
                                Examples.LEAST.platform(),
                                List.of()))
                .desired();
    }

    private static List<HashedObject> hashed(List<HasMetadata> objects) {
        return objects.stream().map(HashedObject::of).toList();
    }

    private static <T extends HasMetadata> T only(List<HasMetadata> objects, Class<T> type) {
        return objects.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }
}
