package io.moorage.testkit;

import static org.awaitility.Awaitility.await;

import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.node.StorageNode;
import io.moorage.node.config.NodeConfig;
import io.moorage.node.extent.Disk;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Role;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Storage nodes in this JVM, with real Ratis groups, files and ports. A test can stop and restart a node, change its
 * configuration, set its clock wrong, and make its disk fail. Nodes are numbered from 0.
 */
public final class InProcessCluster implements AutoCloseable {
    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    private final Path directory;
    private final String namePrefix;
    private final List<Map<String, String>> environments = new ArrayList<>();
    private final Map<Integer, StorageNode> running = new HashMap<>();
    private final Map<Integer, Disk> disks = new ConcurrentHashMap<>();
    private final Map<Integer, Duration> clocksAhead = new ConcurrentHashMap<>();
    private final List<String> addresses = new ArrayList<>();
    private final List<Path> tlsDirectories = new ArrayList<>();
    private final TlsIdentity identity;
    private final MoorageClient client;
    private final TestKeyHolder keys;
    private final List<GroupId> groups = new ArrayList<>();
    private final Map<String, VolumeRef> volumes = new HashMap<>();

    /**
     * Starts nodes "node-0", "node-1"… with one group per node and the system volume.
     *
     * @param settings environment variables of every node, such as MOORAGE_EXTENTS_READER_GRACE
     */
    public InProcessCluster(Path directory, int nodes, Map<String, String> settings) throws Exception {
        this(directory, nodes, settings, null);
    }

    /** @param authority issues certificates to nodes and client; null: no TLS */
    public InProcessCluster(Path directory, int nodes, Map<String, String> settings, TestCertificates authority)
            throws Exception {
        this(directory, "node-", nodes, node -> settings, authority);
        groups.addAll(TestControlPlane.createGroups(client));
        TestControlPlane.createVolume(client, groups.get(0), VolumeRef.SYSTEM, Consistency.CONSISTENCY_STRONG);
    }

    /** Starts nodes named PREFIX0, PREFIX1… without groups, for a test in which the operator creates them. */
    public static InProcessCluster withoutGroups(Path directory, String namePrefix, int nodes) throws Exception {
        return withoutGroups(directory, namePrefix, nodes, Map.of());
    }

    /** @param settings environment variables of all nodes */
    public static InProcessCluster withoutGroups(
            Path directory, String namePrefix, int nodes, Map<String, String> settings) throws Exception {
        return withoutGroups(directory, namePrefix, nodes, node -> settings);
    }

    /** @param settings environment variables by node */
    public static InProcessCluster withoutGroups(
            Path directory, String namePrefix, int nodes, IntFunction<Map<String, String>> settings) throws Exception {
        return new InProcessCluster(directory, namePrefix, nodes, settings, null);
    }

    private InProcessCluster(
            Path directory,
            String namePrefix,
            int nodes,
            IntFunction<Map<String, String>> settings,
            TestCertificates authority)
            throws Exception {
        this.directory = directory;
        this.namePrefix = namePrefix;
        for (int i = 0; i < nodes; i++) {
            int servicePort = FreePorts.one();
            Map<String, String> environment = new HashMap<>();
            environment.put("MOORAGE_NODE_NAME", namePrefix + i);
            environment.put("MOORAGE_STORAGE_DIRECTORY", directory(i).toString());
            environment.put("MOORAGE_NETWORK_BIND", "127.0.0.1");
            environment.put("MOORAGE_NETWORK_SERVICE_PORT", "" + servicePort);
            environment.put("MOORAGE_NETWORK_RAFT_PORT", "" + FreePorts.one());
            environment.put("MOORAGE_NETWORK_METRICS_PORT", "" + FreePorts.one());
            environment.put("MOORAGE_NETWORK_HEALTH_PORT", "" + FreePorts.one());
            environment.put("MOORAGE_STORAGE_RESERVE_BYTES", "16MiB");
            if (authority != null) {
                tlsDirectories.add(authority.issue(directory, PeerRole.NODE));
                environment.put("MOORAGE_TLS_DIRECTORY", tlsDirectories.get(i).toString());
            }
            environment.putAll(settings.apply(i));
            environments.add(environment);
            addresses.add("127.0.0.1:" + servicePort);
            start(i);
        }
        if (authority == null) {
            identity = null;
        } else {
            tlsDirectories.add(authority.issue(directory, PeerRole.API));
            identity = TlsIdentity.open(tlsDirectories.get(nodes));
        }
        client = new MoorageClient(addresses, 32, identity);
        keys = new TestKeyHolder(client);
    }

    /** Returns host:port of a node's /metrics. */
    public String metricsAddress(int node) {
        return "127.0.0.1:" + environments.get(node).get("MOORAGE_NETWORK_METRICS_PORT");
    }

    public void start(int node) throws Exception {
        running.put(
                node,
                StorageNode.start(
                        NodeConfig.load(null, environments.get(node)),
                        () -> Instant.now().plus(clocksAhead.getOrDefault(node, Duration.ZERO)),
                        (file, channel) -> disks.getOrDefault(node, Disk.SYSTEM).sync(file, channel)));
    }

    public void stop(int node) {
        running.remove(node).close();
    }

    /** Sets an environment variable of a node; it takes effect at the node's next start. */
    public void configure(int node, String variable, String value) {
        environments.get(node).put(variable, value);
    }

    /** Sets a node's clock ahead of the right time, at once. */
    public void setClock(int node, Duration ahead) {
        clocksAhead.put(node, ahead);
    }

    /** Replaces the disk below a node's extent files, at once. */
    public void setDisk(int node, Disk disk) {
        disks.put(node, disk);
    }

    /** Waits for a group to have a leader and returns its node. */
    public int leader(GroupId group) {
        return await().atMost(Duration.ofSeconds(30))
                .until(() -> currentLeader(group), Optional::isPresent)
                .orElseThrow();
    }

    private Optional<Integer> currentLeader(GroupId group) {
        return client.admin().describe(NODE_TIMEOUT).stream()
                .filter(view -> replicaOf(group, view)
                        .filter(replica -> replica.getRole() == Role.ROLE_LEADER)
                        .isPresent())
                .map(view -> view.info().orElseThrow().getName())
                .map(name -> Integer.parseInt(name.substring(namePrefix.length())))
                .findFirst();
    }

    /** Returns a node's report on its replica of a group; empty if the node does not answer or has no replica. */
    public Optional<ReplicaInfo> replica(int node, GroupId group) {
        return client.admin().describe(NODE_TIMEOUT).stream()
                .filter(view -> view.info()
                        .filter(info -> info.getName().equals(namePrefix + node))
                        .isPresent())
                .findFirst()
                .flatMap(view -> replicaOf(group, view));
    }

    /** Waits until these nodes have applied all that the group's leader has applied by now. */
    public void awaitApplied(GroupId group, int... nodes) {
        Duration limit = Duration.ofMinutes(1);
        long end = await().atMost(limit).until(() -> appliedIndex(leader(group), group), index -> index >= 0);
        await().atMost(limit).until(() -> IntStream.of(nodes).allMatch(node -> appliedIndex(node, group) >= end));
    }

    /** Waits until a volume without history has a pin of its present state. Replaces the file "pin-probe" to find that out. */
    public void awaitPin(VolumeStore store) {
        await().atMost(Duration.ofMinutes(1)).until(() -> {
            TestFiles.put(store, "pin-probe", new byte[1], CallOptions.DEFAULT);
            return status(store.volume().name()).volume().getUsage().getHistoryEntries() > 0;
        });
    }

    private long appliedIndex(int node, GroupId group) {
        return replica(node, group).map(ReplicaInfo::getAppliedIndex).orElse(-1L);
    }

    private static Optional<ReplicaInfo> replicaOf(GroupId group, NodeReport view) {
        return view.replicas().stream()
                .filter(replica -> replica.getGroupId().equals(group.toBytes()))
                .findFirst();
    }

    /** Waits until every replica of every group is healthy, caught up, and has all extents. */
    public void awaitReady(String volume) {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> status(volume).phase() == ManagedVolume.Phase.READY
                        && client.admin().describe(NODE_TIMEOUT).stream()
                                .flatMap(view -> view.replicas().stream())
                                .allMatch(replica -> replica.getMissingExtents() == 0));
    }

    public StorageNode node(int node) {
        return running.get(node);
    }

    /** Returns a node's data directory. */
    public Path directory(int node) {
        return directory.resolve(namePrefix + node);
    }

    /** Returns the directory of a node's replica of a group. */
    public Path directory(int node, GroupId group) {
        return directory(node).resolve("groups").resolve(group.toString());
    }

    /** Returns host:port of every node's gRPC service. */
    public List<String> serviceAddresses() {
        return List.copyOf(addresses);
    }

    /** Returns a port of a node. @param name SERVICE, RAFT, METRICS or HEALTH */
    public int port(int node, String name) {
        return Integer.parseInt(environments.get(node).get("MOORAGE_NETWORK_" + name + "_PORT"));
    }

    /** Returns the directories with the certificates of the nodes, and of the client at last. Empty without TLS. */
    public List<Path> tlsDirectories() {
        return List.copyOf(tlsDirectories);
    }

    /** Returns the certificate of the client, for more clients; null without TLS. */
    public TlsIdentity identity() {
        return identity;
    }

    public MoorageClient client() {
        return client;
    }

    /** Returns the status of a volume that exists. */
    public ManagedVolume status(String volume) {
        return TestControlPlane.findVolume(client, volume).orElseThrow();
    }

    /** Returns a volume; creates it at the first call, in the next group of a round-robin. */
    public VolumeStore volume(String name) {
        return client.store(volumes.computeIfAbsent(name, created -> {
            GroupId group = groups.get(volumes.size() % groups.size());
            Consistency quorum = Consistency.CONSISTENCY_QUORUM;
            long id = TestControlPlane.createVolume(client, group, created, quorum)
                    .getId();
            return new VolumeRef(created, group, id, quorum);
        }));
    }

    /** Returns an encrypted volume; creates it at the first call, in a new group. For clusters without TLS. */
    public VolumeStore encryptedVolume(String name) {
        return client.store(volumes.computeIfAbsent(
                name, created -> keys.createVolume(TestControlPlane.createGroup(client, GroupId.random()), created)));
    }

    /** Stops all nodes in parallel, because Ratis takes up to a second to end the thread of a log. */
    @Override
    public void close() {
        keys.close();
        client.close();
        CompletableFuture.allOf(running.values().stream()
                        .map(node -> CompletableFuture.runAsync(node::close, task -> new Thread(task, "stop").start()))
                        .toArray(CompletableFuture[]::new))
                .join();
        if (identity != null) {
            identity.close();
        }
    }
}
