package io.moorage.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The format at which new groups begin, and how far nodes that await an operator raise it. */
class AllowedFormatTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int HELD = StoreFormat.LAST_RELEASED;

    @TempDir
    Path directory;

    @Test
    void firstVolumeOfANewGroupIsCreatedInTheNewestFormat() throws Exception {
        try (InProcessCluster cluster = InProcessCluster.withoutGroups(directory, "node-", 1)) {
            GroupId group = TestControlPlane.createGroup(cluster.client(), GroupId.random());
            createVolume(cluster, group);
            assertThat(format(cluster, group)).isEqualTo(StoreFormat.NEWEST);
            assertThatThrownBy(() -> allow(cluster, HELD)).hasMessageContaining("upgrade.await-operator");
        }
    }

    @Test
    void groupsGoOnlyAsFarAsTheOperatorAllows() throws Exception {
        try (InProcessCluster cluster = InProcessCluster.withoutGroups(
                directory, "node-", 3, Map.of("MOORAGE_UPGRADE_AWAIT_OPERATOR", "true"))) {
            ClusterAdmin admin = cluster.client().admin();
            List<NodeReport> nodes = admin.describe(PATIENCE);
            List<Member> members = nodes.stream()
                    .map(node -> Members.on(node.info().orElseThrow(), 0))
                    .toList();
            GroupId group = GroupId.random();
            admin.createGroup(nodes.get(0).address(), group, members);
            admin.createGroup(nodes.get(1).address(), group, members);
            createVolume(cluster, group);
            assertThat(format(cluster, group))
                    .as("although a member has no replica yet, and the operator has not called")
                    .isEqualTo(HELD);

            allow(cluster, HELD);
            cluster.stop(2);
            cluster.start(2);
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(admin.describe(PATIENCE).get(2).info())
                                    .hasValueSatisfying(info ->
                                            assertThat(info.getAllowedFormat()).isZero()));
            admin.createGroup(nodes.get(2).address(), group, members);
            TestControlPlane.createVolume(cluster.client(), group, "w", Consistency.CONSISTENCY_STRONG);
            assertThat(format(cluster, group)).isEqualTo(HELD);

            allow(cluster, StoreFormat.NEWEST);
            await().atMost(PATIENCE).until(() -> format(cluster, group) == StoreFormat.NEWEST);
        }
    }

    private static void createVolume(InProcessCluster cluster, GroupId group) {
        // The first format would give it no owner id.
        Volume volume = TestControlPlane.createVolume(cluster.client(), group, "v", Consistency.CONSISTENCY_STRONG);
        assertThat(volume.getOwnerId()).isNotZero();
    }

    private static void allow(InProcessCluster cluster, int format) {
        cluster.serviceAddresses().forEach(address -> cluster.client().admin().allowFormat(address, format));
    }

    private static int format(InProcessCluster cluster, GroupId group) {
        return cluster.replica(cluster.leader(group), group).orElseThrow().getStoreFormat();
    }
}
