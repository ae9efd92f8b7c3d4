package io.moorage.api.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.admin.control.ManagedVolume;
import io.moorage.admin.control.ManagedVolume.Phase;
import io.moorage.admin.control.ManagedVolume.ReplicaStatus;
import io.moorage.api.findings.Availability;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Volume;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthApiTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "4096 | false | ''",
                "0 | true | deleted data waits to be freed; its size is not known yet",
                "1073741824 | false | 2.0 GiB of deleted data waits to be freed, counting all copies",
                "1073741824 | true | at least 2.0 GiB of deleted data waits to be freed, counting all copies"
            })
    void deletedDataIsShownUntilItIsFreed(long bytesOfEachNode, boolean hasReleases, String expected) {
        ReplicaInfo replica = ReplicaInfo.newBuilder()
                .setGroupId(GroupId.bytes(new UUID(1, 1)))
                .setReclaimableBytes(bytesOfEachNode)
                .setHasReleases(hasReleases)
                .build();
        List<NodeReport> nodes = Stream.of("a", "b")
                .map(name -> new NodeReport(
                        name, Optional.of(NodeInfo.newBuilder().setId(name).build()), List.of(replica), ""))
                .toList();
        assertThat(HealthApi.freeing(new ClusterSnapshot(nodes))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "UNAVAILABLE, ready ready ready, true",
        "UNAVAILABLE, ready catching-up unreachable, true",
        "UNAVAILABLE, ready unreachable unreachable, false",
        "UNAVAILABLE, ready unreachable, false",
        "DEGRADED, ready ready unreachable, false"
    })
    void onlyAMajorityWithoutALeaderIsAnElection(Phase phase, String states, boolean isElecting) {
        List<ReplicaStatus> members = Stream.of(states.split(" "))
                .map(state -> new ReplicaStatus("node", "id", "follower", 0, 0, state))
                .toList();
        ManagedVolume volume = new ManagedVolume(Volume.getDefaultInstance(), null, members.size(), phase, "", members);
        assertThat(Availability.isElecting(volume)).isEqualTo(isElecting);
    }
}
