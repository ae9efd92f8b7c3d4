package io.moorage.node.config;

import io.moorage.protocol.InProcess;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.config.ConfigSource;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The configuration of a storage node. Keys in YAML are the names below in kebab-case ("network.service-port"); the environment
 * variable of a key is MOORAGE_ and the key in upper case with underscores (MOORAGE_NETWORK_SERVICE_PORT).
 * {@link #load} has the defaults, units and ranges.
 */
public record NodeConfig(
        Node node, Storage storage, Network network, Tls tls, Raft raft, Memory memory, Extents extents, Scrub scrub) {
    private static final Pattern LABEL = Pattern.compile("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");
    /**
     * Variables that other storage systems use, and the ones that win over them. The operator sets MOORAGE_MACHINE, because earlier
     * releases refuse to start with an unknown variable of the section "node".
     */
    private static final Map<String, String> ALIASES = Map.of(
            "STORAGE_ROOT",
            "MOORAGE_STORAGE_DIRECTORY",
            "NODE_ID",
            "MOORAGE_NODE_NAME",
            "MOORAGE_MACHINE",
            "MOORAGE_NODE_MACHINE");

    private static final long MIB = 1024L * 1024;

    /**
     * @param name stable name of the node, a DNS label; in Kubernetes the pod's name
     * @param zone failure domain; empty if unknown
     * @param machine failure domain within the zone; empty if unknown
     */
    public record Node(String name, String zone, String machine) {}

    /**
     * @param directory all data of the node; locked by the process that uses it
     * @param reserveBytes with less free space than this the node refuses new data; deletes and reads continue.
     *     0: by the size of the disk
     * @param maxFormat newest store format that the node's groups are raised to. Lower than the default, it keeps a return to the
     *     previous release possible after an upgrade, and new features off
     * @param awaitsOperator whether groups are raised only as far as the operator allows. Its key is upgrade.await-operator, because
     *     earlier releases refuse unknown variables of the section storage
     */
    public record Storage(Path directory, long reserveBytes, int maxFormat, boolean awaitsOperator) {
        /** The reserve of a disk: by default 1 GiB, or an eighth of the disk if that is less. */
        public long reserveBytesOf(long capacityBytes) {
            return reserveBytes > 0 ? reserveBytes : StoreLimits.defaultReserveBytes(capacityBytes);
        }
    }

    /**
     * @param host the name or address at which other nodes and clients reach this node
     * @param bind the address to listen on
     * @param healthPort gRPC health service, the only one without TLS
     */
    public record Network(String host, String bind, int servicePort, int raftPort, int metricsPort, int healthPort) {
        /** Whether the node opens no port, and serves only its own process. Its groups then have no other members. */
        public boolean isInProcess() {
            return host.equals(InProcess.HOST);
        }
    }

    /** @param directory holds the files of a {@link io.moorage.protocol.tls.TlsIdentity}; null: no TLS, on loopback only */
    public record Tls(Path directory) {}

    /**
     * @param electionTimeout a leader that sends no message for this long is replaced
     * @param snapshotLogBytes a snapshot is taken after this many bytes of log
     * @param snapshotLogEntries a snapshot is taken after this many log entries
     * @param preserveLogEntries log entries kept before the snapshot, while a member needs them
     * @param logSegmentBytes size of a log file
     * @param maxBatchCommands commands that share a log entry and its sync, at most
     * @param maxBatchBytes a batch takes no more commands beyond this size
     * @param maxInFlightBatches batches that a leader replicates at a time, per group
     * @param maxQueuedBytes commands that wait for a batch, per group; beyond this callers get SLOW_DOWN
     */
    public record Raft(
            Duration electionTimeout,
            long snapshotLogBytes,
            long snapshotLogEntries,
            long preserveLogEntries,
            long logSegmentBytes,
            int maxBatchCommands,
            int maxBatchBytes,
            int maxInFlightBatches,
            long maxQueuedBytes) {}

    /**
     * @param blockCacheBytes RocksDB block cache, shared by all groups
     * @param writeBufferBytes RocksDB memtables, all groups together
     */
    public record Memory(long blockCacheBytes, long writeBufferBytes) {}

    /**
     * @param fileBytes an extent file is closed at this size
     * @param readerGrace released extents stay readable for this long
     * @param orphanGrace extents whose entry was never committed are kept for this long
     * @param auditInterval shortest time between the starts of two comparisons of a replica's extents with its state
     * @param directWrites write data with O_DIRECT where the file system supports it
     */
    public record Extents(
            long fileBytes, Duration readerGrace, Duration orphanGrace, Duration auditInterval, boolean directWrites) {}

    /**
     * @param bytesPerSecond read rate limit of a scrub
     * @param interval longest time from the start of one scrub to that of the next; zero: only on request
     */
    public record Scrub(long bytesPerSecond, Duration interval) {}

    /**
     * @param file null: only the environment
     * @throws ConfigException with every problem found
     */
    public static NodeConfig load(Path file, Map<String, String> environment) throws ConfigException {
        Map<String, String> variables = new HashMap<>(environment);
        ALIASES.forEach((alias, variable) -> {
            if (environment.containsKey(alias)) {
                variables.putIfAbsent(variable, environment.get(alias));
            }
        });
        ConfigSource settings = ConfigSource.read(file, variables);
        NodeConfig config = build(settings);
        settings.check(true);
        return config;
    }

    /** Returns all keys with their defaults, ranges and descriptions, for the reference. */
    public static List<ConfigSource.Key> describeKeys() throws ConfigException {
        ConfigSource settings = ConfigSource.read(null, Map.of());
        build(settings);
        return settings.keys();
    }

    private static NodeConfig build(ConfigSource settings) {
        String bind = settings.text("network.bind", "0.0.0.0", "Address to listen on.");
        ProcessSize size = ProcessSize.current();
        return new NodeConfig(
                new Node(
                        name(settings),
                        settings.text("node.zone", "", "Failure domain of the node. The operator sets it."),
                        settings.text(
                                "node.machine",
                                "",
                                "Failure domain within the zone. The operator sets it as MOORAGE_MACHINE.")),
                new Storage(
                        directory(settings),
                        settings.size(
                                "storage.reserve-bytes",
                                0,
                                MIB,
                                Long.MAX_VALUE,
                                "With less free space the node refuses new data with 507; reads and deletes"
                                        + " continue. Default: 1 GiB, or an eighth of the disk if that is less. Unless"
                                        + " it is set, a pod on the kubelet's disk also refuses new data in the 256 MiB"
                                        + " above 15%, 10% and 5% of free space."),
                        (int) settings.number(
                                "storage.max-format",
                                StoreFormat.NEWEST,
                                StoreFormat.LAST_RELEASED,
                                StoreFormat.NEWEST,
                                "Newest store format that the node agrees to. Under an operator, the"
                                        + " lowest value of all nodes holds for every group. With the format of the"
                                        + " previous release, that release can still be started after an upgrade,"
                                        + " and features that need a newer format are unavailable.",
                                "; remove the setting. If it is in the spec.config of a stopped `moorage serve`, start that with MOORAGE_STORAGE_MAX_FORMAT="
                                        + StoreFormat.LAST_RELEASED + " first"),
                        settings.flag(
                                "upgrade.await-operator",
                                false,
                                "Raises store formats only as far as the operator allows, which sets this"
                                        + " in its pods. Otherwise a group is raised when its own members support a"
                                        + " newer format.")),
                new Network(
                        settings.text("network.host", "127.0.0.1", "Address that other processes use."),
                        bind,
                        (int) settings.number(
                                "network.service-port",
                                9200,
                                0,
                                65535,
                                "gRPC for API servers, the operator and other nodes."),
                        (int) settings.number("network.raft-port", 9300, 0, 65535, "Raft between nodes."),
                        (int) settings.number("network.metrics-port", 9091, 0, 65535, "Prometheus metrics."),
                        (int) settings.number(
                                "network.health-port",
                                9190,
                                0,
                                65535,
                                "gRPC health service for probes; the only port without TLS.")),
                tls(settings, bind),
                new Raft(
                        settings.duration(
                                "raft.election-timeout",
                                Duration.ofMillis(1500),
                                300,
                                60_000,
                                "A leader that sends no message for this long is replaced. One whose"
                                        + " process has died is replaced after half a second, and in an idle group"
                                        + " up to a third of this time later. Must be the same on all nodes."
                                        + " `moorage up` sets 4s."),
                        settings.size(
                                "raft.snapshot-log-bytes",
                                64 * MIB,
                                MIB,
                                Long.MAX_VALUE,
                                "Log that a restart replays at most, plus the writes during the last flush."),
                        settings.number(
                                "raft.snapshot-log-entries",
                                size.entriesBetweenSnapshots(),
                                100,
                                Long.MAX_VALUE,
                                "Entries between two Raft snapshots, after which older log files are"
                                        + " deleted. The state is also flushed every 2,000 entries, so a restart"
                                        + " replays about that many at most. Default: one for each 10 kB of the heap,"
                                        + " and at most 50,000."),
                        settings.number(
                                "raft.preserve-log-entries",
                                4096,
                                0,
                                Long.MAX_VALUE,
                                "Log entries that each group keeps for members that are away; a member"
                                        + " further behind copies the state instead. The default takes 1 GiB under 4"
                                        + " KiB puts by 256 clients, and 4 GiB at most. While all members are up to"
                                        + " date, each snapshot deletes the log up to the previous one, and a node that stops keeps only its last log file."),
                        settings.size(
                                "raft.log-segment-bytes",
                                size.logFileBytes(),
                                MIB,
                                1024 * MIB,
                                "Size of a log file. Logs are deleted in whole files, and each replica keeps two on"
                                        + " the heap. Default: a 64th of the heap, and at most 32 MiB."),
                        (int) settings.number("raft.max-batch-commands", 1024, 1, 4096, "Commands in one log entry."),
                        (int) settings.size(
                                "raft.max-batch-bytes",
                                MIB,
                                64 * 1024,
                                4 * MIB,
                                "Bytes in one log entry. A larger command gets its own."),
                        (int) settings.number(
                                "raft.max-in-flight-batches",
                                2,
                                1,
                                64,
                                "Log entries in flight for each group. The second starts only if 128 commands or"
                                        + " 256 KiB wait."),
                        settings.size(
                                "raft.max-queued-bytes",
                                size.bytes(MemoryLimit.QUEUED_COMMANDS),
                                MIB,
                                1024 * MIB,
                                "Commands that may wait in each group. Beyond this, clients get slow-down.")),
                new Memory(
                        settings.size(
                                "memory.block-cache-bytes",
                                64 * MIB,
                                MIB,
                                Long.MAX_VALUE,
                                "RocksDB's block cache, which all groups share."),
                        settings.size(
                                "memory.write-buffer-bytes",
                                64 * MIB,
                                4 * MIB,
                                Long.MAX_VALUE,
                                "RocksDB's memtables, which all groups share.")),
                new Extents(
                        settings.size(
                                "extents.file-bytes", 256 * MIB, 8 * MIB, 16 * 1024 * MIB, "Size of an extent file."),
                        settings.duration(
                                "extents.reader-grace",
                                Duration.ofMinutes(10),
                                0,
                                Long.MAX_VALUE,
                                "How long deleted extents stay readable; 1 minute while the disk is nearly full. A running read keeps them longer, if this is at least 5s."),
                        settings.duration(
                                "extents.orphan-grace",
                                Duration.ofHours(24),
                                0,
                                Long.MAX_VALUE,
                                "How long extents stay that were written but never committed."),
                        settings.duration(
                                "extents.audit-interval",
                                Duration.ofMinutes(10),
                                100,
                                Long.MAX_VALUE,
                                "How often a replica begins to compare its extents with its state. That is paced, and takes longer in a large store."),
                        settings.flag(
                                "extents.direct-writes",
                                true,
                                "Writes extents with direct I/O where the file system supports it.")),
                new Scrub(
                        settings.size(
                                "scrub.bytes-per-second",
                                32 * MIB,
                                64 * 1024,
                                64L * 1024 * MIB,
                                "Reading rate of a scrub."),
                        settings.duration(
                                "scrub.interval",
                                Duration.ofDays(30),
                                0,
                                Duration.ofDays(3650).toMillis(),
                                "Longest time between the starts of two scrubs. With 0s, only scrubSchedule of"
                                        + " the StorageCluster starts them.")));
    }

    private static String name(ConfigSource settings) {
        String name = settings.text("node.name", "", "Required. Name of the node, a DNS label. NODE_ID sets it too.");
        if (name.isEmpty()) {
            settings.addProblem("node.name is missing: set it in the file, or MOORAGE_NODE_NAME (or NODE_ID)");
        } else if (!LABEL.matcher(name).matches()) {
            settings.addProblem(
                    "node.name '" + name + "' is not a DNS label (lower-case letters, digits and '-', at most 63)");
        }
        return name;
    }

    private static Tls tls(ConfigSource settings, String bind) {
        String directory = settings.path(
                "tls.directory",
                "",
                "Directory with tls.crt, tls.key and ca.crt. Required unless network.bind" + " is a loopback address.");
        if (!directory.isEmpty()) {
            return new Tls(Path.of(directory).toAbsolutePath().normalize());
        }
        if (!isLoopback(bind)) {
            settings.addProblem(
                    "tls.directory is missing: set it to a directory with tls.crt, tls.key and ca.crt. Without TLS"
                            + " a node may listen on a loopback address only, but network.bind is '" + bind + "'");
        }
        return new Tls(null);
    }

    private static boolean isLoopback(String address) {
        try {
            return InetAddress.getByName(address).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    private static Path directory(ConfigSource settings) {
        String directory = settings.path(
                "storage.directory",
                "",
                "Required. Data directory, which one node at a time may use. STORAGE_ROOT sets it" + " too.");
        if (directory.isEmpty()) {
            settings.addProblem(
                    "storage.directory is missing: set it in the file, or MOORAGE_STORAGE_DIRECTORY (or STORAGE_ROOT)");
        }
        return Path.of(directory).toAbsolutePath().normalize();
    }
}
