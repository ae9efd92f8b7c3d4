package io.moorage.it.nodes;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.CodedInputStream;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.VolumeStore;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeServiceGrpc;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.TakeSnapshotRequest;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One cell of {@link LogBoundaryTest}: a group with a volume, whose member on node {@link #RESTARTED} stops at a chosen point. */
@NullMarked
final class RestartedGroup {
    static final int RESTARTED = 2;
    /** Shorter than the minute after which a leader logs a comparison of states: that write would hide a stuck member. */
    static final Duration LIMIT = Duration.ofSeconds(40);

    private static final CallOptions PATIENT = CallOptions.DEFAULT.withDeadline(LIMIT);
    /** More than Ratis' purge gap, and with {@link #INLINE_BYTES} more than a segment. */
    private static final int PURGED_ENTRIES = 140;

    private static final int INLINE_BYTES = 64_000;

    /** What the member is when it stops. */
    enum Part {
        FOLLOWER,
        LEADER,
        ONLY_MEMBER
    }

    /** Where the member's log ends when it starts again. */
    enum LogEnd {
        /** The group has never had a leader. */
        EMPTY,
        /** After a crash, the member has no snapshot. */
        INSIDE_SEGMENT,
        /** The last segment is closed, and the next one does not exist yet. */
        SEGMENT_END,
        AT_SNAPSHOT,
        ONE_AFTER_SNAPSHOT,
        /** The member has purged its first segment. */
        AFTER_PURGE,
        /** The leader's log begins with the next entry. */
        JUST_BEFORE_LEADERS_LOG,
        /** The leader has purged the next entry. */
        BEHIND_LEADERS_LOG,
        /** The disk has lost the last entry that the member acknowledged. */
        BEFORE_ACKNOWLEDGED
    }

    record Cell(Part part, LogEnd end) {}

    private final InProcessCluster cluster;
    private final Cell cell;
    private final GroupId group = GroupId.random();
    private final List<Integer> nodes;
    private final List<Member> members;
    /** The size of each file whose write was acknowledged. */
    private final Map<String, Integer> acknowledged = new ConcurrentHashMap<>();

    private final AtomicInteger keys = new AtomicInteger();
    private volatile @Nullable VolumeStore volume;

    RestartedGroup(InProcessCluster cluster, List<NodeReport> reports, Cell cell) {
        this.cluster = cluster;
        this.cell = cell;
        this.nodes = cell.part == Part.ONLY_MEMBER ? List.of(RESTARTED) : List.of(0, 1, RESTARTED);
        int leader = cell.part == Part.FOLLOWER ? 0 : RESTARTED;
        this.members = nodes.stream()
                .map(node -> Members.on(reports.get(node).info().orElseThrow(), node == leader ? 1 : 0))
                .toList();
    }

    Cell cell() {
        return cell;
    }

    /** Brings the log to the point at which the member stops. */
    void prepare() throws IOException {
        if (cell.end == LogEnd.EMPTY) {
            create(RESTARTED);
            return;
        }
        nodes.forEach(this::create);
        createVolume();
        await().atMost(LIMIT).until(() -> cluster.leader(group) == (cell.part == Part.FOLLOWER ? 0 : RESTARTED));
        write(1, 100_000);
        write(2, 10);
        switch (cell.end) {
            case AT_SNAPSHOT, JUST_BEFORE_LEADERS_LOG -> snapshot(RESTARTED);
            case ONE_AFTER_SNAPSHOT -> {
                snapshot(RESTARTED);
                write(1, 10);
            }
            case AFTER_PURGE -> purge(List.of(RESTARTED), INLINE_BYTES);
            case EMPTY, INSIDE_SEGMENT, SEGMENT_END, BEHIND_LEADERS_LOG, BEFORE_ACKNOWLEDGED -> {}
        }
        awaitApplied(RESTARTED);
    }

    /** To be called between the copy of the member's disk and its stop. */
    void writeWhatTheDiskLoses() throws IOException {
        if (cell.end == LogEnd.BEFORE_ACKNOWLEDGED) {
            write(1, 10);
            awaitApplied(RESTARTED);
        }
    }

    /** To be called while the member is stopped, and the others run. */
    void continueWithoutMember() throws IOException {
        if (cell.end == LogEnd.SEGMENT_END) {
            closeOpenSegment();
        }
        if (cell.part == Part.ONLY_MEMBER) {
            return;
        }
        switch (cell.end) {
            case EMPTY -> {
                create(0);
                create(1);
                createVolume();
                write(1, 100_000);
            }
            case INSIDE_SEGMENT, SEGMENT_END, AFTER_PURGE -> write(2, 100_000);
            // A new term has begun a segment, and these entries do not fill it.
            case JUST_BEFORE_LEADERS_LOG -> purge(List.of(0, 1), 10);
            case BEHIND_LEADERS_LOG -> purge(List.of(0, 1), INLINE_BYTES);
            case AT_SNAPSHOT, ONE_AFTER_SNAPSHOT, BEFORE_ACKNOWLEDGED -> {}
        }
    }

    /** Whether the member has begun to copy another one's state, or has done so. */
    boolean hasBegunStateTransfer() throws IOException {
        return Files.exists(cluster.directory(RESTARTED, group).resolve("incoming")) || firstInLog(RESTARTED) > 0;
    }

    /** Writes a file, if the group takes it soon. */
    void tryToWrite() throws IOException {
        try {
            if (volume != null) {
                write(10, CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(2)));
            }
        } catch (MoorageException e) {
            assertThat(e.code())
                    .as("%s: %s", cell, e)
                    .isIn(
                            ErrorCode.ERROR_CODE_UNAVAILABLE,
                            ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN,
                            ErrorCode.ERROR_CODE_NOT_LEADER);
        }
    }

    void write(int files, int bytes) throws IOException {
        for (int i = 0; i < files; i++) {
            write(bytes, PATIENT);
        }
    }

    private void write(int bytes, CallOptions options) throws IOException {
        String key = "file-" + keys.incrementAndGet();
        put(Objects.requireNonNull(volume), key, content(key, bytes), options);
        acknowledged.put(key, bytes);
    }

    /** Asserts that all members are READY, and have applied the leader's whole log. */
    void assertSettled(List<NodeReport> reports) {
        List<ReplicaInfo> replicas = reports.stream()
                .flatMap(report -> report.replicas().stream())
                .filter(replica -> replica.getGroupId().equals(group.toBytes()))
                .toList();
        long end =
                replicas.stream().mapToLong(ReplicaInfo::getLastLogIndex).max().orElse(0);
        assertThat(replicas)
                .as("%s, group %s", cell, group)
                .extracting(replica -> replica.getState() + " at " + replica.getAppliedIndex() + replica.getReason())
                .isEqualTo(Collections.nCopies(nodes.size(), ReplicaState.REPLICA_STATE_READY + " at " + end));
        assertThat(replicas).as("%s", cell).anyMatch(replica -> replica.getRole() == Role.ROLE_LEADER);
    }

    void assertNothingIsLost() throws IOException {
        for (Map.Entry<String, Integer> file : acknowledged.entrySet()) {
            assertThat(get(Objects.requireNonNull(volume), file.getKey(), PATIENT))
                    .as("%s: %s", cell, file.getKey())
                    .isEqualTo(content(file.getKey(), file.getValue()));
        }
    }

    /** Compares the states of the stopped members. A command that was logged during the stop has given some of them a later time. */
    void assertEqualStates(RocksResources rocks) throws IOException {
        Map<Long, Long> hashesByTime = new HashMap<>();
        for (int node : nodes) {
            try (GroupStore store = new GroupStore(
                    RocksKeyValueStore.open(cluster.directory(node, group).resolve("state"), rocks))) {
                Versions.Position position = store.position();
                hashesByTime.putIfAbsent(position.timeMs(), position.hash());
                assertThat(hashesByTime).as("%s", cell).containsEntry(position.timeMs(), position.hash());
            }
        }
    }

    private void create(int node) {
        cluster.client().admin().createGroup(cluster.serviceAddresses().get(node), group, members);
    }

    /** The volume is dedicated, so that no other cell writes to this group. */
    private void createVolume() {
        Consistency strong = Consistency.CONSISTENCY_STRONG;
        VolumeSpec.Builder spec = VolumeSpec.newBuilder()
                .setName("v" + group)
                .setConsistency(strong)
                .setDedicated(true);
        Command create = Command.newBuilder()
                .setCreateVolume(CreateVolume.newBuilder().setSpec(spec))
                .build();
        long id = cluster.client().submit(group, create, PATIENT).getVolume().getId();
        volume = cluster.client().store(new VolumeRef(spec.getName(), group, id, strong));
    }

    private void purge(List<Integer> purging, int fileBytes) throws IOException {
        write(PURGED_ENTRIES, fileBytes);
        for (int node : purging) {
            snapshot(node);
            await().atMost(LIMIT).until(() -> firstInLog(node) > 0);
        }
    }

    private void snapshot(int node) {
        awaitApplied(node);
        ManagedChannel channel = ManagedChannelBuilder.forTarget(
                        cluster.serviceAddresses().get(node))
                .usePlaintext()
                .build();
        try {
            assertThat(NodeServiceGrpc.newBlockingStub(channel)
                            .takeSnapshot(TakeSnapshotRequest.newBuilder()
                                    .setGroupId(group.toBytes())
                                    .build())
                            .getIndex())
                    .isPositive();
        } finally {
            channel.shutdownNow();
        }
    }

    private void awaitApplied(int node) {
        long end = cluster.replica(cluster.leader(group), group).orElseThrow().getLastLogIndex();
        await().atMost(LIMIT)
                .until(() -> cluster.replica(node, group)
                        .filter(replica -> replica.getAppliedIndex() >= end && replica.getMissingExtents() == 0)
                        .isPresent());
    }

    private List<Path> segments(int node, Predicate<String> name) throws IOException {
        return DiskDamage.find(cluster.directory(node).resolve("raft").resolve(group.toString()), name);
    }

    private long firstInLog(int node) throws IOException {
        return segments(node, name -> name.startsWith("log_")).stream()
                .mapToLong(RestartedGroup::firstIndex)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private static long firstIndex(Path segment) {
        return Long.parseLong(segment.getFileName().toString().replaceAll("log_(?:inprogress_)?(\\d+).*", "$1"));
    }

    /** Truncates and renames the open segment, as Ratis does before it creates the next one. */
    private void closeOpenSegment() throws IOException {
        Path open = segments(RESTARTED, DiskDamage.OPEN_LOGS).get(0);
        byte[] bytes = Files.readAllBytes(open);
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        in.skipRawBytes("RaftLog1".length());
        long last = firstIndex(open) - 1;
        while (!in.isAtEnd() && bytes[in.getTotalBytesRead()] != 0) {
            in.skipRawBytes(in.readRawVarint32() + Integer.BYTES);
            last++;
        }
        Files.write(
                open.resolveSibling("log_" + firstIndex(open) + "-" + last),
                Arrays.copyOf(bytes, in.getTotalBytesRead()));
        Files.delete(open);
    }
}
