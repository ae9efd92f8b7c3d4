package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageSpecBuilder;
import io.moorage.operator.cluster.resources.ClusterResources.Evictions;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MachineDrainsTest {
    private final SnapshotBuilder nodes = SnapshotBuilder.nodes(5).group(1, 0, 1, 2);

    @Test
    void anyNodeMayBeEvictedIfItsDiskIsRetained() {
        assertThat(evictions(DeletionPolicy.RETAIN, "main-node-3")).isEqualTo(new Evictions(true, List.of()));
    }

    @Test
    void onlyEmptyDrainingNodesMayBeEvictedIfDisksAreDeleted() {
        assertThat(evictions(DeletionPolicy.DELETE, "main-node-2", "main-node-3"))
                .isEqualTo(new Evictions(false, List.of("main-node-3")));
    }

    @Test
    void noNodeIsEvictedWhileAMemberIsMissing() {
        nodes.silent(2);
        assertThat(evictions(DeletionPolicy.DELETE, "main-node-3").exemptNodes())
                .isEmpty();
    }

    private Evictions evictions(DeletionPolicy policy, String... draining) {
        StorageCluster cluster = SnapshotBuilder.cluster(StorageClusterSpecBuilder.builder()
                .nodes(5)
                .storage(StorageSpecBuilder.builder().whenMachineDrained(policy).build())
                .build());
        return MachineDrains.evictions(cluster, nodes.build(), Set.of(draining), true);
    }
}
