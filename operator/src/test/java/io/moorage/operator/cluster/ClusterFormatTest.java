package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClusterFormatTest {
    private static final NodeReport SILENT = new NodeReport("silent", Optional.empty(), List.of(), "no answer");

    /** A node of a release that reports no formats. */
    private static NodeReport former(int... groupFormats) {
        return node(NodeInfo.newBuilder(), groupFormats);
    }

    private static NodeReport updated(int supported, int allowed, int... groupFormats) {
        return node(NodeInfo.newBuilder().setSupportedFormat(supported).setAllowedFormat(allowed), groupFormats);
    }

    private static NodeReport node(NodeInfo.Builder info, int... groupFormats) {
        List<ReplicaInfo> replicas = IntStream.of(groupFormats)
                .mapToObj(format -> ReplicaInfo.newBuilder()
                        .setGroupId(SnapshotBuilder.group(format).toBytes())
                        .setStoreFormat(format)
                        .build())
                .toList();
        return new NodeReport("address", Optional.of(info.build()), replicas, "");
    }

    private static ClusterFormat of(NodeReport... nodes) {
        return ClusterFormat.of(SnapshotBuilder.cluster(nodes.length), new ClusterSnapshot(List.of(nodes)));
    }

    private static ClusterFormat waits(int allowed, String node) {
        return new ClusterFormat(allowed, Optional.of("store format 21 waits for " + node));
    }

    private static ClusterFormat settled(int allowed) {
        return new ClusterFormat(allowed, Optional.empty());
    }

    @Test
    void formerNodeWithoutReplicasHoldsTheFormat() {
        assertThat(of(updated(21, 0, 20), former())).isEqualTo(waits(0, "main-node-1 (runs an older version)"));
        assertThat(of(updated(21, 20, 20), updated(21, 0))).isEqualTo(settled(21));
    }

    @Test
    void silentNodeCountsWithTheFormatThatWasAllowedLast() {
        assertThat(of(updated(21, 20, 20), updated(21, 0), SILENT))
                .isEqualTo(waits(20, "main-node-2 (does not answer)"));
        assertThat(of(updated(21, 0, 20), SILENT)).isEqualTo(waits(0, "main-node-1 (does not answer)"));
        assertThat(of(updated(21, 21, 21), updated(21, 0), SILENT)).isEqualTo(settled(21));
    }

    @Test
    void lowestMaxFormatHoldsAlsoAfterAHigherOneWasAllowed() {
        assertThat(of(updated(21, 21, 2, 21), updated(19, 0)))
                .isEqualTo(waits(19, "main-node-1 (its version or storage.max-format allows 19)"));
    }

    @Test
    void nothingWaitsIfNoGroupCouldBeRaised() {
        assertThat(of()).isEqualTo(settled(0));
        assertThat(of(former(14), former(14))).isEqualTo(settled(0));
        assertThat(of(updated(20, 20, 20), updated(20, 20))).isEqualTo(settled(20));
        assertThat(of(updated(21, 0, 21), SILENT)).isEqualTo(settled(0));
    }
}
