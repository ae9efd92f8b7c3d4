package io.moorage.it.nemesis.cluster;

import static org.awaitility.Awaitility.await;

import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.client.volume.MoorageClient;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.testkit.Healer;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestKeyHolder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Storage nodes in processes of their own, connected by a {@link SimulatedNetwork}. Three nodes have one group. More
 * have one group each, of three replicas, and the volume has its extents in all of them. A {@link Healer} replaces lost
 * replicas, and the mover of an {@link ExtentWorker} moves and frees extents. Not thread-safe, but its clients are.
 */
public final class NodeCluster implements AutoCloseable {
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration RECOVERY_LIMIT = Duration.ofSeconds(240);
    private static final int REPLICAS = 3;
    private static final long MAX_LAG_UNDER_LOAD = 300;

    private final Timeline timeline;
    private final SimulatedNetwork network;
    private final NameResolverProvider names;
    private final List<NodeHandle> nodes = new ArrayList<>();
    private final List<MoorageClient> clients = new ArrayList<>();
    private final MoorageClient adminClient;
    private final Healer healer;
    private final TestKeyHolder keys;
    private final List<GroupId> groups;
    private final VolumeRef volume;
    private final ExtentWorker extentWorker;
    private final Thread shutdownHook;

    /**
     * @param count of nodes: 3, or more, so that replicas can move
     * @param clientCount independent clients, each with its own idea of who leads
     * @param settings environment variables by node
     */
    public NodeCluster(
            Path work, int count, int clientCount, IntFunction<Map<String, String>> settings, Timeline timeline)
            throws IOException {
        this.timeline = timeline;
        this.network = new SimulatedNetwork(count);
        this.names = network.nameResolver();
        NameResolverRegistry.getDefaultRegistry().register(names);
        this.shutdownHook = new Thread(this::killAll);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        for (int i = 0; i < count; i++) {
            nodes.add(new NodeHandle(i, work, network, settings.apply(i)));
            nodes.get(i).start();
        }
        List<String> addresses =
                IntStream.range(0, count).mapToObj(this::address).toList();
        for (int i = 0; i < clientCount; i++) {
            clients.add(new MoorageClient(addresses, 8));
        }
        this.adminClient = new MoorageClient(addresses, 1);
        this.keys = new TestKeyHolder(adminClient);
        this.healer = new Healer(adminClient, true, text -> log("healer: " + text));
        try {
            this.groups = createGroups();
            await().atMost(RECOVERY_LIMIT).until(() -> snapshot().ledGroups().size() == groups.size());
            this.volume = createVolume(groups.get(0));
            this.extentWorker = new ExtentWorker(this, adminClient, work);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private String address(int node) {
        return SimulatedNetwork.name(node) + ":" + network.servicePort(node);
    }

    private List<GroupId> createGroups() {
        List<NodeReport> views = await().atMost(RECOVERY_LIMIT)
                .until(() -> admin().describe(NODE_TIMEOUT), all -> all.stream().allMatch(NodeReport::reachable));
        if (views.size() > REPLICAS) {
            List<GroupId> all = new ArrayList<>(TestControlPlane.createGroups(adminClient));
            MoverDriver.codes().forEach(code -> all.add(TestControlPlane.createStripedGroup(adminClient, code)));
            return all;
        }
        GroupId group = GroupId.random();
        List<Member> members = views.stream()
                .map(view -> Members.on(view.info().orElseThrow(), 0))
                .toList();
        views.forEach(view -> admin().createGroup(view.address(), group, members));
        return List.of(group);
    }

    private VolumeRef createVolume(GroupId home) {
        if (Boolean.getBoolean("nemesis.encrypted")) {
            return keys.createVolume(home, "nemesis");
        }
        Consistency quorum = Consistency.CONSISTENCY_QUORUM;
        long id = TestControlPlane.createVolume(adminClient, home, "nemesis", quorum)
                .getId();
        return new VolumeRef("nemesis", home, id, quorum);
    }

    /** Adds something that happens to this cluster to the timeline. */
    void log(String text) {
        timeline.add(text);
    }

    public SimulatedNetwork network() {
        return network;
    }

    public List<NodeHandle> nodes() {
        return nodes;
    }

    public List<MoorageClient> clients() {
        return clients;
    }

    public VolumeRef volume() {
        return volume;
    }

    /** All groups; the first one is the volume's home group. */
    public List<GroupId> groups() {
        return groups;
    }

    public ClusterAdmin admin() {
        return adminClient.admin();
    }

    ClusterSnapshot snapshot() {
        return new ClusterSnapshot(admin().describe(NODE_TIMEOUT));
    }

    public ExtentWorker extentWorker() {
        return extentWorker;
    }

    Healer healer() {
        return healer;
    }

    /** Returns a new client that knows only this node to begin with. The caller closes it. */
    public MoorageClient newClientOf(NodeHandle node) {
        return new MoorageClient(List.of(address(node.number())), 1);
    }

    /** Returns a node's report on its replica of the home group; empty if the node does not answer or has no replica. */
    public Optional<ReplicaInfo> replica(NodeHandle node) {
        return replicas(admin().describe(NODE_TIMEOUT).get(node.number())).stream()
                .findFirst();
    }

    /** Returns the leader of the home group. */
    public Optional<NodeHandle> leader() {
        return leader(volume.group());
    }

    /** Returns the leader of the newest term among the nodes that answer. */
    public Optional<NodeHandle> leader(GroupId group) {
        return snapshot()
                .group(group)
                .flatMap(GroupSnapshot::leaderId)
                .flatMap(id -> nodes.stream()
                        .filter(node -> node.name().equals(Members.nameOf(id)))
                        .findFirst());
    }

    /** Returns the members of a group as a leader reports them; empty if no leader answers. */
    List<Member> members(GroupId group) {
        return snapshot()
                .group(group)
                .flatMap(GroupSnapshot::leader)
                .map(ReplicaInfo::getMembersList)
                .orElse(List.of());
    }

    private List<ReplicaInfo> replicas(NodeReport view) {
        return view.replicas().stream()
                .filter(replica -> replica.getGroupId().equals(volume.group().toBytes()))
                .toList();
    }

    /** Starts every node that is down. */
    public void startAll() throws IOException {
        for (NodeHandle node : nodes) {
            if (!node.isRunning()) {
                node.start();
            }
        }
    }

    /**
     * Waits up to 4 minutes until all nodes answer and every group has a leader and all its replicas complete, at most 300
     * log entries apart.
     *
     * @throws org.awaitility.core.ConditionTimeoutException if the cluster does not recover, which is a finding
     */
    public void awaitHealthy() {
        awaitHealthy(MAX_LAG_UNDER_LOAD);
    }

    /**
     * Waits until the cluster is healthy and all replicas have applied the same entries. Nobody may write meanwhile.
     */
    public void awaitCaughtUp() {
        awaitHealthy(0);
    }

    private void awaitHealthy(long maxLag) {
        await().atMost(RECOVERY_LIMIT)
                .pollInterval(Duration.ofMillis(300))
                .until(() -> problems(maxLag), String::isEmpty);
    }

    /** @param maxLag in log entries */
    private String problems(long maxLag) {
        ClusterSnapshot cluster = snapshot();
        if (!cluster.isComplete()) {
            return "unreachable: " + cluster.describeUnreachable();
        }
        return groups.stream()
                .map(group -> cluster.group(cluster.current(group))
                        .map(found -> problems(found, maxLag))
                        .orElse("group " + group + " does not exist"))
                .filter(problem -> !problem.isEmpty())
                .collect(Collectors.joining("\n"));
    }

    private static String problems(GroupSnapshot group, long maxLag) {
        Collection<ReplicaInfo> replicas = group.replicas().values();
        int members = group.code().map(ErasureCode::width).orElse(REPLICAS);
        LongSummaryStatistics applied =
                replicas.stream().mapToLong(ReplicaInfo::getAppliedIndex).summaryStatistics();
        boolean close = applied.getCount() > 0 && applied.getMax() - applied.getMin() <= maxLag;
        boolean complete = replicas.stream()
                        .allMatch(replica -> replica.getState() == ReplicaState.REPLICA_STATE_READY
                                && replica.getMissingExtents() == 0
                                && replica.getMembersCount() == members)
                && group.shards().map(GroupShards::areAllComplete).orElse(true);
        if (replicas.size() == members && close && group.leader().isPresent() && complete) {
            return "";
        }
        return "group " + group.id() + ": "
                + replicas.stream()
                        .map(replica -> replica.getRole() + " " + replica.getState() + " " + replica.getReason()
                                + " applied " + replica.getAppliedIndex() + " missing " + replica.getMissingExtents()
                                + " members " + replica.getMembersCount())
                        .toList();
    }

    private void killAll() {
        for (NodeHandle node : nodes) {
            try {
                node.kill();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void close() {
        if (extentWorker != null) {
            extentWorker.close();
        }
        healer.close();
        keys.close();
        clients.forEach(MoorageClient::close);
        adminClient.close();
        killAll();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        NameResolverRegistry.getDefaultRegistry().deregister(names);
        network.close();
    }
}
