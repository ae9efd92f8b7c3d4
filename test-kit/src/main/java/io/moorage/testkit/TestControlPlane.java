package io.moorage.testkit;

import static org.awaitility.Awaitility.await;

import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * What the operator does in production, for tests without Kubernetes: creates groups and volumes. {@link Healer}
 * replaces replicas.
 */
public final class TestControlPlane {
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    private TestControlPlane() {}

    /**
     * Waits for all nodes, then creates one group per node, of three replicas (one if there are fewer nodes), each led
     * by another.
     */
    public static List<GroupId> createGroups(MoorageClient client) {
        List<NodeReport> nodes = await().atMost(START_TIMEOUT)
                .until(
                        () -> client.admin().describe(NODE_TIMEOUT),
                        views -> views.stream().allMatch(NodeReport::reachable));
        // In parallel, because this is the slowest part of a cluster's start.
        return IntStream.range(0, nodes.size())
                .parallel()
                .mapToObj(first -> createGroup(client, GroupId.random(), nodes, first))
                .toList();
    }

    /** Creates one more group, on the first nodes. */
    public static GroupId createGroup(MoorageClient client, GroupId group) {
        return createGroup(client, group, client.admin().describe(START_TIMEOUT), 0);
    }

    /** Creates a striped group on the first nodes. A {@link Healer} assigns its slots. */
    public static GroupId createStripedGroup(MoorageClient client, ErasureCode code) {
        return createGroup(client, code.groupId(UUID.randomUUID()));
    }

    private static GroupId createGroup(MoorageClient client, GroupId group, List<NodeReport> nodes, int first) {
        List<NodeReport> chosen = IntStream.range(
                        0, ErasureCode.of(group).map(ErasureCode::width).orElse(replicas(nodes)))
                .mapToObj(i -> nodes.get((first + i) % nodes.size()))
                .toList();
        List<Member> members = chosen.stream()
                .map(node -> Members.on(node.info().orElseThrow(), node == chosen.get(0) ? 1 : 0))
                .toList();
        chosen.forEach(node -> client.admin().createGroup(node.address(), group, members));
        return group;
    }

    static int replicas(List<NodeReport> nodes) {
        return nodes.size() >= 3 ? 3 : 1;
    }

    public static Volume createVolume(MoorageClient client, GroupId group, String name, Consistency consistency) {
        Command create = Command.newBuilder()
                .setCreateVolume(CreateVolume.newBuilder()
                        .setSpec(VolumeSpec.newBuilder().setName(name).setConsistency(consistency)))
                .build();
        return client.submit(group, create, CallOptions.DEFAULT.withDeadline(START_TIMEOUT))
                .getVolume();
    }

    /** Sets whether a volume keeps versions; waits for a group whose nodes have just started. */
    public static void setVersioning(MoorageClient client, VolumeRef volume, VersioningState state) {
        changeSettings(client, volume.name(), spec -> spec.setVersioning(state));
    }

    /** Changes the settings of a volume; waits for a group whose nodes have just started. */
    public static void changeSettings(MoorageClient client, String name, UnaryOperator<VolumeSpec.Builder> change) {
        ManagedVolume volume = findVolume(client, name).orElseThrow();
        VolumeSpec.Builder spec = change.apply(volume.volume().getSpec().toBuilder());
        Command update = Command.newBuilder()
                .setVolumeId(volume.volume().getId())
                .setUpdateVolume(UpdateVolume.newBuilder().setSpec(spec))
                .build();
        client.submit(volume.group(), update, CallOptions.DEFAULT);
    }

    /** Looks for a volume in all groups; empty if no group that answers has it. */
    public static Optional<ManagedVolume> findVolume(MoorageClient client, String name) {
        List<NodeReport> nodes = client.admin().describe(NODE_TIMEOUT);
        return nodes.stream()
                .flatMap(node -> node.replicas().stream())
                .map(replica -> GroupId.of(replica.getGroupId()))
                .distinct()
                .flatMap(group -> client.volumes(group, CallOptions.DEFAULT).stream()
                        .filter(volume -> volume.getSpec().getName().equals(name))
                        .map(volume -> ManagedVolume.of(volume, group, 0, new ClusterSnapshot(nodes))))
                .findFirst();
    }

    public static VolumeRef reference(ManagedVolume status) {
        return new VolumeRef(
                status.volume().getSpec().getName(),
                status.group(),
                status.volume().getId(),
                status.volume().getSpec().getConsistency());
    }
}
