package io.moorage.mover.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Role;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class MoveJobTest {
    @Test
    void silentNodeHoldsMovesOnlyWhileItIsAMember() {
        assertThat(MoveJob.doAllMembersAnswer(whileBIsSilent("a.1", "b.1"))).isFalse();
        assertThat(MoveJob.doAllMembersAnswer(whileBIsSilent("a.1"))).isTrue();
        assertThat(MoveJob.doAllMembersAnswer(new ClusterSnapshot(List.of()))).isFalse();
    }

    private static ClusterSnapshot whileBIsSilent(String... members) {
        ReplicaInfo.Builder replica = ReplicaInfo.newBuilder()
                .setGroupId(GroupId.bytes(new UUID(0, 1)))
                .setRole(Role.ROLE_LEADER);
        List.of(members).forEach(member -> replica.addMembersBuilder().setNodeId(member));
        return new ClusterSnapshot(List.of(
                new NodeReport(
                        "a", Optional.of(NodeInfo.newBuilder().setId("a.1").build()), List.of(replica.build()), ""),
                new NodeReport("b", Optional.empty(), List.of(), "silent")));
    }
}
