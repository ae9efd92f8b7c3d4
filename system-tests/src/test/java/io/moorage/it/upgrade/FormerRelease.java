package io.moorage.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.client.volume.VolumeStore;
import io.moorage.node.StorageNode;
import io.moorage.node.config.NodeConfig;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.SetVersioning;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * Clusters whose storage directories a former build wrote, and what is in them. The resources in {@code former-release} have the
 * directories; {@link #main} writes them anew.
 *
 * <p>The members' addresses are part of a group's log, so the nodes need the same ports at every start. These are above those that
 * {@link FreePorts} hands out, and below Linux's ephemeral range.
 */
public final class FormerRelease implements AutoCloseable {
    static final int FIRST_PORT = 32_700;
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30));
    private static final String SNAPSHOT_VERSION = "snapshot-version";
    private static final int[] SIZES = {0, 11, 65_536, (4 << 20) + 1000};
    private static final int[] VERSION_SIZES = {11, 70_000, 0, 12};

    private final List<Map<String, String>> environments = new ArrayList<>();
    private final Map<Integer, StorageNode> nodes = new HashMap<>();
    private final MoorageClient client;

    /** Starts nodes whose storage directories are below {@code directory}. @param settings environment variables of all nodes */
    FormerRelease(Path directory, int count, Map<String, String> settings) throws Exception {
        this(directory, count, settings, FIRST_PORT);
    }

    /** @param absent the nodes that are not started */
    public FormerRelease(Path directory, int count, Map<String, String> settings, int firstPort, Integer... absent)
            throws Exception {
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            int servicePort = firstPort + 2 * i;
            Map<String, String> environment = new HashMap<>(settings);
            environment.put("MOORAGE_NODE_NAME", "node-" + i);
            environment.put(
                    "MOORAGE_STORAGE_DIRECTORY", directory.resolve("node-" + i).toString());
            environment.put("MOORAGE_NETWORK_BIND", "127.0.0.1");
            environment.put("MOORAGE_NETWORK_SERVICE_PORT", "" + servicePort);
            environment.put("MOORAGE_NETWORK_RAFT_PORT", "" + (servicePort + 1));
            environment.put("MOORAGE_NETWORK_METRICS_PORT", "" + FreePorts.one());
            environment.put("MOORAGE_NETWORK_HEALTH_PORT", "" + FreePorts.one());
            environment.put("MOORAGE_STORAGE_RESERVE_BYTES", "16MiB");
            environments.add(environment);
            if (!List.of(absent).contains(i)) {
                start(i, config(i));
            }
            addresses.add("127.0.0.1:" + servicePort);
        }
        client = new MoorageClient(addresses, 32);
    }

    public MoorageClient client() {
        return client;
    }

    /** Restarts a node with other settings. */
    void restart(int node, Map<String, String> settings) throws Exception {
        stop(node);
        environments.get(node).putAll(settings);
        start(node, config(node));
    }

    NodeConfig config(int node) throws Exception {
        return NodeConfig.load(null, environments.get(node));
    }

    void start(int node, NodeConfig config) throws Exception {
        nodes.put(node, StorageNode.start(config));
    }

    void stop(int node) {
        nodes.remove(node).close();
    }

    @Override
    public void close() {
        client.close();
        // Ratis takes up to a second to end the thread of a log, so the nodes stop in parallel.
        CompletableFuture.allOf(nodes.values().stream()
                        .map(node -> CompletableFuture.runAsync(node::close, task -> new Thread(task, "stop").start()))
                        .toArray(CompletableFuture[]::new))
                .join();
    }

    private void write() throws Exception {
        GroupId group = createGroup();
        long id = TestControlPlane.createVolume(client, group, "v", Consistency.CONSISTENCY_STRONG)
                .getId();
        VolumeStore files = client.store(new VolumeRef("v", group, id, Consistency.CONSISTENCY_STRONG));
        for (int size : SIZES) {
            put(files, "sizes/" + size, size);
        }
        files.makeDirectory("empty/", Precondition.getDefaultInstance(), CALL);
        client.submit(
                group,
                Command.newBuilder()
                        .setVolumeId(id)
                        .setSetVersioning(SetVersioning.newBuilder()
                                .setDirectory("b/")
                                .setState(VersioningState.VERSIONING_STATE_ENABLED))
                        .build(),
                CALL);
        for (int size : VERSION_SIZES) {
            put(files, "b/f", size);
        }
        files.delete("b/f", Precondition.getDefaultInstance(), CALL);

        put(files, "old/f", 70_001);
        long snapshot = client.submit(
                        group,
                        Command.newBuilder()
                                .setVolumeId(id)
                                .setCreatePin(
                                        CreatePin.newBuilder().setName("s").setKind(PinKind.PIN_KIND_SNAPSHOT))
                                .build(),
                        CALL)
                .getPin()
                .getPin()
                .getVersion();
        put(files, "old/f", 12);
        Kv keys = client.kv(files.volume());
        keys.put(SNAPSHOT_VERSION, ByteString.copyFromUtf8("" + snapshot), KvPutOptions.DEFAULT, CALL);
        for (int i = 0; i < 50; i++) {
            keys.increment("counter", 1, CALL);
        }
    }

    GroupId createGroup() {
        GroupId group = GroupId.random();
        List<NodeReport> reports = client.admin().describe(Duration.ofSeconds(10));
        List<Member> members = reports.stream()
                .map(node -> Members.on(node.info().orElseThrow(), 0))
                .toList();
        reports.forEach(node -> client.admin().createGroup(node.address(), group, members));
        return group;
    }

    /** Checks that everything is there, byte for byte. */
    void check() throws IOException {
        VolumeRef volume = TestControlPlane.reference(
                TestControlPlane.findVolume(client, "v").orElseThrow());
        VolumeStore files = client.store(volume);
        for (int size : SIZES) {
            assertThat(TestFiles.get(files, "sizes/" + size, CALL)).isEqualTo(content("sizes/" + size, size));
        }
        assertThat(files.stat("empty/", CALL)).isPresent();

        checkVersions(files, "b/", "b/f");

        Kv keys = client.kv(volume);
        long snapshot = Long.parseLong(
                keys.get(SNAPSHOT_VERSION, CALL).orElseThrow().getValue().toStringUtf8());
        assertThat(TestFiles.get(files, "old/f", CALL)).isEqualTo(content("old/f", 12));
        assertThat(TestFiles.get(files, "old/f", CALL.withAsOfVersion(snapshot)))
                .isEqualTo(content("old/f", 70_001));
        assertThat(keys.get("counter", CALL).orElseThrow().getValue().toStringUtf8())
                .isEqualTo("50");
    }

    private static void checkVersions(VolumeStore files, String prefix, String key) throws IOException {
        List<EntryVersion> versions = files.versions()
                .listVersions(new VersionListing(prefix, "", "", 0, 100), CALL)
                .getVersionsList();
        assertThat(versions).hasSize(1 + VERSION_SIZES.length);
        assertThat(versions.get(0).getEntry().getKind()).isEqualTo(EntryKind.ENTRY_KIND_DELETE_MARKER);
        for (int i = 0; i < VERSION_SIZES.length; i++) {
            int size = VERSION_SIZES[VERSION_SIZES.length - 1 - i];
            long version = versions.get(i + 1).getEntry().getVersion();
            assertThat(read(files.versions()
                            .open(key, VersionedStore.version(version), CALL)
                            .orElseThrow()))
                    .isEqualTo(content("b/f", size));
        }
    }

    /** Moves the directory with versions into a volume of its own, and checks that the versions are all there. */
    void moveDirectory() throws IOException {
        VolumeRef from = TestControlPlane.reference(
                TestControlPlane.findVolume(client, "v").orElseThrow());
        long id = TestControlPlane.createVolume(client, from.group(), "b", Consistency.CONSISTENCY_STRONG)
                .getId();
        MoveTree move = MoveTree.newBuilder()
                .setDirectory("b/")
                .setToVolumeId(id)
                .setLimit(2)
                .build();
        boolean more;
        do {
            more = client.submit(
                            from.group(),
                            Command.newBuilder()
                                    .setVolumeId(from.id())
                                    .setMoveTree(move)
                                    .build(),
                            CALL)
                    .getTree()
                    .getMore();
        } while (more);
        assertThat(client.store(from).list("b/", "", "", 10, CALL).getEntriesList())
                .isEmpty();
        checkVersions(client.store(new VolumeRef("b", from.group(), id, Consistency.CONSISTENCY_STRONG)), "", "f");
    }

    private static void put(VolumeStore files, String key, int size) throws IOException {
        TestFiles.put(files, key, content(key, size), CALL);
    }

    /** Returns numbered lines, which take little space in the resources. */
    static byte[] content(String key, int size) {
        StringBuilder text = new StringBuilder();
        for (int line = 0; text.length() < size; line++) {
            text.append(key).append(' ').append(line % 997).append('\n');
        }
        return text.substring(0, size).getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] read(EntryReader opened) throws IOException {
        try (EntryReader reader = opened) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(0, reader.entry().getSize(), out);
            return out.toByteArray();
        }
    }

    /** Unpacks a resource: the storage directories node-0, node-1… */
    public static void unpack(String resource, Path target) throws IOException {
        try (InputStream file = FormerRelease.class.getResourceAsStream("/former-release/" + resource);
                ZipInputStream zip = new ZipInputStream(file)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path path = target.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(path);
                } else {
                    Files.copy(zip, path);
                }
            }
        }
    }

    public static void pack(Path directory, Path target) throws IOException {
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(target));
                var paths = Files.walk(directory)) {
            zip.setLevel(Deflater.BEST_COMPRESSION);
            // The first one is the directory itself.
            for (Path path : paths.skip(1).filter(FormerRelease::isPacked).toList()) {
                String name = directory.relativize(path).toString();
                zip.putNextEntry(new ZipEntry(Files.isDirectory(path) ? name + "/" : name));
                if (Files.isRegularFile(path)) {
                    Files.copy(path, zip);
                }
                zip.closeEntry();
            }
        }
    }

    /** RocksDB's log of events and its native library are large, and not needed. */
    private static boolean isPacked(Path path) {
        String name = path.getFileName().toString();
        return !name.startsWith("LOG") && !name.startsWith("librocksdbjni");
    }

    /**
     * Writes the resources with the build that is on the class path.
     *
     * @param args the directory {@code src/test/resources/former-release}
     */
    public static void main(String[] args) throws Exception {
        for (int count : new int[] {1, 3}) {
            Path directory = Files.createTempDirectory("former-release");
            try (FormerRelease cluster = new FormerRelease(directory, count, Map.of())) {
                cluster.write();
                cluster.check();
            }
            pack(directory, Path.of(args[0], count + "-nodes.zip"));
        }
        System.exit(0);
    }

    /** Restores the snapshot of the former release, which did not record the keys that were added after it. */
    void restoreSnapshot() throws IOException {
        VolumeStore files = client.store(TestControlPlane.reference(
                TestControlPlane.findVolume(client, "v").orElseThrow()));
        long snapshot = files.history().requireSnapshot("s", CALL).pin().getVersion();
        files.history().restore(new VolumeHistory.RestoreOptions(snapshot, "", "undo"), CALL);
        assertThat(TestFiles.get(files, "old/f", CALL)).isEqualTo(content("old/f", 70_001));
        assertThat(files.stat("counter", CALL)).isEmpty();
    }
}
