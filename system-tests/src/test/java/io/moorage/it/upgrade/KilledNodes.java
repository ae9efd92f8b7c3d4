package io.moorage.it.upgrade;

import com.google.common.hash.Hashing;
import com.google.protobuf.TextFormat;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.Members;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.node.StorageNode;
import io.moorage.node.config.NodeConfig;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeServiceGrpc;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.TakeSnapshotRequest;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Writes the directories of three storage nodes that are killed with SIGKILL, using the build that is on the class path.
 *
 * <p>Node 0 never flushes its state, so it replays the whole log. Nodes 1 and 2 flush at different indexes, and node 2 is killed before
 * the last writes. The program runs for two minutes, because a leader logs the hash of its state once a minute. A build that
 * replays the log to another state therefore halts.
 */
final class KilledNodes {
    static final GroupId GROUP = GroupId.parse("6b696c6c-6564-4000-8000-000000000001");

    /** The name of the file with the result of {@link #describe} before the last kill. */
    static final String CONTENTS = "contents.txt";

    /** The name of the file with the version of the last acknowledged write. */
    static final String LAST_VERSION = "last-version.txt";

    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));

    private final Path directory;
    private final Process[] nodes = new Process[3];
    private final MoorageClient client = new MoorageClient(
            IntStream.range(0, 3).mapToObj(node -> "127.0.0.1:" + port(node)).toList(), 32);

    private KilledNodes(Path directory) {
        this.directory = directory;
    }

    /** Writes into the empty directory {@code args[0]}. Without arguments it runs one node. */
    public static void main(String[] args) throws Exception {
        if (args.length == 0) {
            StorageNode.start(NodeConfig.load(null, System.getenv()));
            Thread.currentThread().join();
        }
        KilledNodes cluster = new KilledNodes(Path.of(args[0]));
        try {
            cluster.write();
        } finally {
            for (Process node : cluster.nodes) {
                node.destroyForcibly().waitFor();
            }
        }
        System.exit(0);
    }

    /** Returns a line for each file of each volume and of the snapshot, with its version and the hash of its bytes. */
    static List<String> describe(MoorageClient client) throws IOException {
        List<String> lines = new ArrayList<>();
        for (Volume volume : client.volumes(GROUP, CALL)) {
            VolumeStore files = store(client, volume);
            describe(files, CALL, lines);
            if (files.volume().name().equals("plain")) {
                String snapshot = new String(read(files, "snapshot", CALL), StandardCharsets.UTF_8);
                describe(files, CALL.withAsOfVersion(Long.parseLong(snapshot)), lines);
            }
        }
        return lines;
    }

    private static void describe(VolumeStore files, CallOptions call, List<String> lines) throws IOException {
        for (Entry entry : files.list("", "", "", 1000, call).getEntriesList()) {
            byte[] bytes = entry.getSize() == 0 ? new byte[0] : read(files, entry.getKey(), call);
            lines.add("%s@%d %s %d %s"
                    .formatted(
                            files.volume().name(),
                            call.asOfVersion(),
                            entry.getKey(),
                            entry.getVersion(),
                            Hashing.sha256().hashBytes(bytes)));
        }
    }

    private static byte[] read(VolumeStore files, String key, CallOptions call) throws IOException {
        try (EntryReader reader = files.open(key, call).orElseThrow()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(0, reader.entry().getSize(), out);
            return out.toByteArray();
        }
    }

    private static VolumeStore store(MoorageClient client, Volume volume) {
        return client.store(
                new VolumeRef(volume.getSpec().getName(), GROUP, volume.getId(), Consistency.CONSISTENCY_STRONG));
    }

    private static int port(int node) {
        return 32_700 + 2 * node;
    }

    private void write() throws Exception {
        for (int node = 0; node < 3; node++) {
            start(node);
        }
        List<Member> members = new ArrayList<>();
        for (var node : client.admin().describe(Duration.ofSeconds(10))) {
            members.add(Members.on(node.info().orElseThrow(), members.isEmpty() ? 1 : 0));
        }
        client.admin().addresses().forEach(address -> client.admin().createGroup(address, GROUP, members));
        Thread.sleep(10_000);

        VolumeStore plain = create("plain", "");
        writeEntries(plain, "a");
        long snapshot = submit(plain, "create_pin { name: 's' kind: PIN_KIND_SNAPSHOT }")
                .getPin()
                .getPin()
                .getVersion();
        put(plain, "snapshot", "" + snapshot);
        flush(2);
        writeEntries(plain, "b");
        submit(plain, "delete_tree { prefix: 'a/' limit: 3 }");
        flush(1);
        writeRefused();
        writeNewer(plain, snapshot);
        nodes[2].destroyForcibly().waitFor();
        writeEntries(plain, "c");
        Thread.sleep(65_000);

        Files.writeString(directory.resolve(LAST_VERSION), "" + put(plain, "last", "acknowledged"));
        Files.write(directory.resolve(CONTENTS), describe(client));
    }

    private void writeEntries(VolumeStore files, String top) throws Exception {
        for (int lines : new int[] {0, 1, 500, 20_000}) {
            put(files, top + "/d/" + lines, (top + " line\n").repeat(lines));
        }
        attempt(files, "set_versioning { directory: '" + top + "-versions/' state: VERSIONING_STATE_ENABLED }");
        long lease = submit(files, "grant_lease { ttl_ms: 3600000 }")
                .getLease()
                .getLease()
                .getId();
        String commands = """
                append { key: 'TOP/d/1' content { inline: 'more' } }
                append { key: 'TOP/d/20000' content { inline: 'more' } }
                make_directory { key: 'TOP/empty/' }
                copy { from: 'TOP/d/' to: 'TOP/copy/' }
                rename { from: 'TOP/d/500' to: 'TOP/renamed' }
                set_attributes { key: 'TOP/renamed' }
                delete { key: 'TOP/d/0' }
                delete_tree { prefix: 'TOP/copy/' limit: 2 }
                put { key: 'TOP-versions/f' content { inline: 'first' } }
                put { key: 'TOP-versions/f' content { inline: 'second' } }
                delete { key: 'TOP-versions/f' }
                put { key: 'TOP-versions/f' content { inline: 'third' } }
                transact { success { put { key: 'TOP/leased' value: 'v' lease_id: LEASE } } }
                transact { success { increment { key: 'counter' by: 1 } } success { get { key: 'TOP/renamed' } } }
                keep_lease_alive { lease_id: LEASE }
                """;
        for (String command : commands.lines().toList()) {
            submit(files, command.replace("TOP", top).replace("LEASE", "" + lease));
        }
    }

    /** Refusals are replicated state. The formats differ in their texts, and in what a quota counts. */
    private void writeRefused() throws Exception {
        VolumeStore small = create("small", "quota_entries: 3 quota_bytes: 100");
        String commands = """
                put { key: 'x/y/1' content { inline: '1' } }
                put { key: 'x/z/2' content { inline: '2' } }
                make_directory { key: 'directory/' }
                put { key: '3' content { inline: '3' } }
                put { key: '4' content { inline: '4' } }
                append { key: 'x/y/1' content { inline: 'LONG' } }
                put { key: 'absent' content { inline: '' } precondition { must_exist: true } }
                rename { from: 'absent' to: 'other' }
                """;
        for (String command : commands.lines().toList()) {
            attempt(small, command.replace("LONG", "x".repeat(200)));
        }
        VolumeStore deleted = create("deleted", "");
        put(deleted, "f", "line\n".repeat(20_000));
        submit(deleted, "delete_volume { force: true }");
    }

    /** Uses features that format 2 lacks. */
    private void writeNewer(VolumeStore plain, long snapshot) throws Exception {
        if (StoreFormat.NEWEST >= StoreFormat.LINKS) {
            submit(plain, "start_clone { spec { name: 'clone' } version: " + snapshot + " }");
            submit(plain, "restore_state { path: 'a/' undo_snapshot: 'undo' version: " + snapshot + " }");
            VolumeStore versioned = create("versioned", "versioning: VERSIONING_STATE_ENABLED");
            put(versioned, "f", "first");
            long second = put(versioned, "f", "second");
            submit(versioned, "delete_version { key: 'f' version { version: " + second + " } }");

            VolumeStore files = create("tree", "mountable: true");
            Thread.sleep(2000);
            put(files, "d/f", "line\n".repeat(20_000));
            TestTree tree = new TestTree(client, files);
            tree.link("d/f", "link");
            long state = submit(files, "create_pin { name: 's' kind: PIN_KIND_SNAPSHOT }")
                    .getPin()
                    .getPin()
                    .getVersion();
            tree.write(tree.idOf("link"), 200_000, new byte[] {1});
            put(files, "d/f", "replaced");
            submit(files, "restore_state { version: " + state + " }");
            tree.write(tree.create(tree.idOf("d/"), "sparse", 0100644, ""), 300_000, new byte[] {2});
        }
    }

    private VolumeStore create(String name, String settings) throws Exception {
        String command = "create_volume { spec { name: '" + name + "' " + settings + " } }";
        client.submit(GROUP, TextFormat.parse(command, Command.class), CALL);
        return client.volumes(GROUP, CALL).stream()
                .filter(volume -> volume.getSpec().getName().equals(name))
                .map(volume -> store(client, volume))
                .findFirst()
                .orElseThrow();
    }

    private Result submit(VolumeStore files, String command) throws Exception {
        String text = "volume_id: " + files.volume().id() + " " + command;
        return client.submit(GROUP, TextFormat.parse(text, Command.class), CALL);
    }

    /** Submits a command that some formats refuse. */
    private void attempt(VolumeStore files, String command) throws Exception {
        try {
            submit(files, command);
        } catch (MoorageException e) {
            System.out.println("refused: " + e.getMessage());
        }
    }

    private static long put(VolumeStore files, String key, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        files.put(PutOptions.of(key), new ByteArrayInputStream(bytes), bytes.length, CALL);
        return files.stat(key, CALL).orElseThrow().getVersion();
    }

    private void flush(int node) throws Exception {
        Thread.sleep(2000);
        ManagedChannel channel = ManagedChannelBuilder.forAddress("127.0.0.1", port(node))
                .usePlaintext()
                .build();
        TakeSnapshotRequest request =
                TakeSnapshotRequest.newBuilder().setGroupId(GROUP.toBytes()).build();
        System.out.println(
                "flushed: " + NodeServiceGrpc.newBlockingStub(channel).takeSnapshot(request));
        channel.shutdown();
    }

    private void start(int node) throws Exception {
        ProcessBuilder process = new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-cp",
                System.getProperty("java.class.path"),
                KilledNodes.class.getName());
        process.environment()
                .putAll(Map.of(
                        "MOORAGE_NODE_NAME", "node-" + node,
                        "MOORAGE_STORAGE_DIRECTORY", "" + directory.resolve("node-" + node),
                        "MOORAGE_NETWORK_BIND", "127.0.0.1",
                        "MOORAGE_NETWORK_SERVICE_PORT", "" + port(node),
                        "MOORAGE_NETWORK_RAFT_PORT", "" + (port(node) + 1),
                        "MOORAGE_NETWORK_METRICS_PORT", "" + (port(node) + 10),
                        "MOORAGE_NETWORK_HEALTH_PORT", "" + (port(node) + 11),
                        "MOORAGE_STORAGE_RESERVE_BYTES", "16MiB"));
        nodes[node] = process.inheritIO().start();
        while (nodes[node].isAlive()
                && client.admin()
                        .describe(Duration.ofSeconds(1))
                        .get(node)
                        .info()
                        .isEmpty()) {
            Thread.sleep(500);
        }
    }
}
