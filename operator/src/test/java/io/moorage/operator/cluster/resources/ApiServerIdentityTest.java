package io.moorage.operator.cluster.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.crds.ApiSpecBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What API servers need to get a workload identity. */
class ApiServerIdentityTest {
    @Test
    void annotationsReachTheServiceAccountAndReplaceThePods() {
        Map<String, String> role = Map.of("eks.amazonaws.com/role-arn", "arn:aws:iam::111122223333:role/cold");
        StorageCluster cluster = Examples.minimal();
        Map<String, String> before = podAnnotations(cluster);
        assertThat(before.keySet())
                .filteredOn(name -> name.startsWith("moorage.io/"))
                .containsOnly(StorageNodeStatefulSet.CONFIG_HASH);
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .api(ApiSpecBuilder.builder(cluster.getSpec().api())
                        .serviceAccountAnnotations(role)
                        .build())
                .build());
        assertThat(ApiServerResources.serviceAccount(cluster).getMetadata().getAnnotations())
                .containsAllEntriesOf(role);
        assertThat(podAnnotations(cluster)).isNotEqualTo(before);
    }

    private static Map<String, String> podAnnotations(StorageCluster cluster) {
        return ApiServerDeployment.of(cluster, Examples.LEAST)
                .getSpec()
                .getTemplate()
                .getMetadata()
                .getAnnotations();
    }
}
