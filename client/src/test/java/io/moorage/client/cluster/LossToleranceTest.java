package io.moorage.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Volume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LossToleranceTest {
    private static final GroupId GROUP = new GroupId(new UUID(0, 1));

    /** A node is three characters: its zone, machine and disk; "-" is unknown. A tolerance is three digits: disks, machines, zones. */
    @ParameterizedTest
    @CsvSource({
        "a11 b22 c33, 222, 111",
        "a11 a22 b33, 221, 110",
        "a11 a12 b23, 211, 100",
        "a11 a11 b22, 111, 000",
        "-11 -22 -33, 220, 110",
        "a11 b22 -33, 221, 110",
        "--1 --1 --1, 200, 100",
        "a1- a1- b22, 111, 000",
        "a11 a12 b23 b34 c45, 432, 211"
    })
    void lossesAreCountedByDiskMachineAndZone(String nodes, String bytes, String names) {
        List<String> places = Splitter.on(' ').splitToList(nodes);
        ClusterSnapshot cluster = new ClusterSnapshot(IntStream.range(0, places.size())
                .mapToObj(i -> report(i, places))
                .toList());

        assertThat(digits(LossTolerance.ofBytes(cluster, GROUP, Volume.getDefaultInstance())))
                .isEqualTo(bytes);
        assertThat(digits(LossTolerance.ofNames(cluster, GROUP))).isEqualTo(names);
    }

    @Test
    void zonesFromTheOperatorCountForNodesThatReportNone() {
        List<String> places = List.of("-11", "-22", "c33");
        ClusterSnapshot cluster = new ClusterSnapshot(
                IntStream.range(0, 3).mapToObj(i -> report(i, places)).toList());

        assertThat(LossTolerance.ofNames(cluster.withZones(Map.of("n0", "a", "n1", "b", "n2", "a")), GROUP)
                        .zones())
                .isEqualTo(1);
    }

    private static String digits(LossTolerance tolerance) {
        return "" + tolerance.disks() + tolerance.machines() + tolerance.zones();
    }

    private static NodeReport report(int node, List<String> places) {
        List<String> place = Splitter.fixedLength(1)
                .splitToStream(places.get(node))
                .map(name -> name.replace("-", ""))
                .toList();
        ReplicaInfo.Builder replica = ReplicaInfo.newBuilder()
                .setGroupId(GROUP.toBytes())
                .setState(ReplicaState.REPLICA_STATE_READY)
                .setRole(node == 0 ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER);
        IntStream.range(0, places.size())
                .forEach(i -> replica.addMembers(Member.newBuilder().setNodeId("n" + i)));
        NodeInfo info = NodeInfo.newBuilder()
                .setId("n" + node)
                .setName("n" + node)
                .setZone(place.get(0))
                .setMachine(place.get(1))
                .setDiskId(place.get(2))
                .build();
        return new NodeReport("n" + node, Optional.of(info), List.of(replica.build()), "");
    }
}
