package io.moorage.client.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class UnreadableSearchTest {
    private static final GroupId GROUP = GroupId.parse("00000000-0000-0000-0000-000000000001");

    @ParameterizedTest
    @EnumSource(names = {"REPLICA_STATE_FAILED", "REPLICA_STATE_LOCKED", "REPLICA_STATE_REWRITING"})
    void bytesOnAStoppedReplicaAreNotLost(ReplicaState state) {
        ReplicaInfo stopped = ReplicaInfo.newBuilder()
                .setGroupId(GROUP.toBytes())
                .setState(state)
                .build();
        NodeInfo node = NodeInfo.newBuilder().setId("a.1").setName("a").build();
        ClusterSnapshot cluster =
                new ClusterSnapshot(List.of(new NodeReport("a:1", Optional.of(node), List.of(stopped), "")));
        VolumeRef volume = new VolumeRef("photos", GROUP, 1, Consistency.CONSISTENCY_QUORUM);

        assertThat(new UnreadableSearch(volume, null, null, cluster, () -> null)
                        .judge(List.of(Extent.newBuilder().setLength(1).build())))
                .contains(List.of("a.1"));
    }
}
