package io.moorage.operator.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.cluster.SnapshotBuilder;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class VolumeCodingTest {
    private static Volume volume(String setting) {
        Volume volume = new Volume();
        volume.setSpec(VolumeSpecBuilder.builder().erasureCoding(setting).build());
        return volume;
    }

    /** Each letter is a node in that zone which has answered. */
    private static StorageCluster cluster(int nodes, String zones) {
        StorageCluster cluster = SnapshotBuilder.cluster(nodes);
        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .nodes(IntStream.range(0, zones.length())
                        .mapToObj(i -> NodeStatusBuilder.builder()
                                .name("main-node-" + i)
                                .id("id")
                                .zone(zones.substring(i, i + 1))
                                .build())
                        .toList())
                .build());
        return cluster;
    }

    @Test
    void autoFollowsTheNodesOnceTheirZonesAreKnown() {
        assertThat(VolumeCoding.code(volume("Auto"), cluster(5, "aabbc"), "")).isEqualTo("3+2");
        assertThat(VolumeCoding.code(volume("Auto"), cluster(6, "aabbc"), "3+2"))
                .isEqualTo("3+2");
        assertThat(VolumeCoding.code(volume("Auto"), cluster(6, "aabbca"), "3+2"))
                .isEqualTo("3+2");
        assertThat(VolumeCoding.code(volume("Auto"), cluster(6, "aabbcc"), "3+2"))
                .isEqualTo("4+2");
        assertThat(VolumeCoding.code(volume("Auto"), cluster(4, "aabbcc"), "4+2"))
                .isEqualTo("2+2");
    }

    @Test
    void aRefusedCodeLeavesTheFormerOneAndOffEndsIt() {
        StorageCluster five = cluster(5, "aaaaa");
        assertThat(VolumeCoding.code(volume("4+2"), five, "3+2")).isEqualTo("3+2");
        assertThat(VolumeCoding.refusal(volume("4+2"), five).orElseThrow().message())
                .contains("needs 6 storage nodes");
        assertThat(VolumeCoding.code(volume("Off"), five, "3+2")).isEmpty();
        assertThat(VolumeCoding.code(volume(null), five, "3+2")).isEmpty();
        assertThat(VolumeCoding.refusal(volume(null), five)).isEmpty();
    }
}
