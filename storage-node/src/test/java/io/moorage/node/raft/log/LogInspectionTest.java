package io.moorage.node.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.raft.log.LogInspection.Problem;
import io.moorage.node.replica.ReplicaData;
import io.moorage.node.replica.ReplicaResources;
import io.moorage.node.replica.TestReplicaResources;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.GroupStore;
import io.moorage.protocol.v1.Member;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In the tables, "0-4" is a closed segment, "5+9" an open one with the entries 5 to 9, and -1 a missing state or floor. */
@NullMarked
class LogInspectionTest {
    private static final UUID GROUP = new UUID(0, 1);
    private static final Member SELF = member("self");

    private final RocksResources rocks = new RocksResources(8 << 20, 8 << 20);
    private final PeerClient peers = new PeerClient(null);
    private final StorageDirectory directory;
    private final ReplicaResources resources;
    private final Path log;
    private final Path state;
    private final ReplicaData data;

    LogInspectionTest(@TempDir Path root) throws Exception {
        directory = StorageDirectory.open(root, "self");
        resources = TestReplicaResources.of(rocks, peers, root);
        log = directory.raft().resolve(GROUP.toString());
        state = directory.group(GROUP).resolve("state");
        data = new ReplicaData(GROUP, directory.group(GROUP), resources);
    }

    @AfterEach
    void close() {
        data.close();
        directory.close();
        peers.close();
        rocks.close();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "new replica, '', -1, -1, ''",
        "state was never flushed, 0-4 5+9, -1, 9, log_0-4 log_inprogress_5",
        "crash while a segment is rolled, 0-4, -1, 4, log_0-4",
        "purged log, 5+9, 4, 9, log_inprogress_5",
        "log purged by a state transfer, '', 20, 9, ''",
        "crash before that purge, 0-4 5+9, 20, 9, ''",
        "gap that the state covers, 0-4 21+25, 20, 25, log_inprogress_21",
    })
    void whatACrashCanLeaveOpens(String name, String segments, long applied, long floor, String left)
            throws IOException {
        create(List.of(SELF, member("other")), segments, applied, floor);

        assertThat(start()).isEmpty();
        assertThat(segmentNames()).isEqualTo(left);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "open segment missing, 0-4, -1, 9, entries 5 to 9 are missing, ''",
        "all segments missing, '', -1, 9, entries 0 to 9 are missing, ''",
        "gap, 0-4 8+9, -1, -1, entries 5 to 7 are missing, ''",
        "state missing, 5+9, -1, -1, 'the state, which is missing', ''",
        "state older than the log, 5+9, 2, -1, entries 3 to 4 are missing, ''",
        "log older than the state, 0+4, 9, -1, entries 5 to 9 are missing, ''",
    })
    void anIncompleteOnlyCopyIsKeptUntilTheLossIsAccepted(
            String name, String segments, long applied, long floor, String reason, String left) throws IOException {
        create(List.of(SELF), segments, applied, floor);
        String before = segmentNames();

        assertRefused(reason);
        assertThat(segmentNames()).isEqualTo(before);
        acceptLoss();
        assertThat(segmentNames()).isEqualTo(left);
    }

    @ParameterizedTest
    @CsvSource({"CURRENT", "MANIFEST-", ".sst"})
    void stateThatLacksAFileIsReplayedFromACompleteLog(String part) throws IOException {
        create(List.of(SELF), "0+9", 9, 9);
        for (Path file : LogInspection.list(state)) {
            if (file.getFileName().toString().contains(part)) {
                Files.delete(file);
            }
        }

        assertSalvagedUpTo(9);
        assertThat(segmentNames()).isEqualTo("log_inprogress_0");
    }

    @ParameterizedTest
    @CsvSource({"log_0-4", "log_inprogress_5", "raft-meta", "raft-meta.conf"})
    void damageThatCostsNothingNeedsNoConsent(String name) throws IOException {
        create(List.of(SELF), "0-4 5+9", 7, 9);
        flip(name, name.startsWith("log_") ? 20 : 0);

        assertSalvagedUpTo(name.equals("log_inprogress_5") ? 9 : 7);
        assertThat(LogDirectory.readMembers(log)).containsExactly(SELF);
    }

    @ParameterizedTest
    @CsvSource({"0+9, -1, 0, 1, ''", "'', 20, 0, 1, ''", "0+9, 9, 1, 1, other", "0+9, 9, 2, 2, other"})
    void aMemberNeverOpensInATermBelowItsEntries(String segments, long applied, int stored, int term, String vote)
            throws IOException {
        create(List.of(SELF, member("other")), segments, applied, 9);
        Path file = Files.writeString(log.resolve("current/raft-meta"), "term=" + stored + "\nvotedFor=other\n");

        assertThat(start()).isEmpty();
        assertThat(file).hasContent("term=" + term + "\nvotedFor=" + vote);
    }

    @ParameterizedTest
    @CsvSource({"'', 0+9, true", "term=1, 0+9, true", "'', 0+8, false"})
    void onlyAnIntactMemberAwaitsItsTerm(String content, String segments, boolean awaits) throws IOException {
        create(List.of(SELF, member("other")), segments, 4, 9);
        Files.writeString(TermFile.in(log), content);

        for (int start = 0; start < 2; start++) {
            assertThat(start().values()).extracting(Problem::lacksOnlyTerm).containsExactly(awaits);
            assertThat(Files.exists(log)).isEqualTo(awaits);
        }
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "whole log, 0-4 5+9, -1, 9, 9",
        "state without a log, '', 20, 20, 20",
        "gap after the state, 0-4 8+9, 5, 9, 5",
        "gap before the first snapshot, 0-4 8+9, -1, 9, 4",
        "purged log without a state, 5+9, -1, 9, 0",
    })
    void aQuarantinedReplicaReportsWhatItHas(String name, String segments, long applied, long last, long intact)
            throws IOException {
        create(List.of(SELF, member("other")), segments, applied, 30);
        Files.createDirectories(state.resolveSibling("extents"));
        assertThat(start()).isNotEmpty();

        LogInspection restarted = inspection();
        restarted.run();
        assertThat(restarted.closedLogs().describe(GROUP).getLastLogIndex()).isEqualTo(last);
        assertThat(restarted.closedLogs().describe(GROUP).getClosedLog().getIntactIndex())
                .isEqualTo(intact);
    }

    @Test
    void twoMixedCopiesWithAllEntriesAreSortedOut() throws IOException {
        create(List.of(SELF), "0+2 0-4 5+9", -1, 9);

        assertSalvagedUpTo(-1);
        assertThat(segmentNames()).isEqualTo("log_0-4 log_5-9");
    }

    @Test
    void indexesAfterALostEntryAreNotUsedAgain() throws IOException {
        create(List.of(SELF), "5+9", 4, 9);
        flip("log_inprogress_5", 20);

        assertRefused("changes from log entry 6 on");
        acceptLoss();
        assertSalvagedUpTo(9);
    }

    private void flip(String name, int at) throws IOException {
        Path file = log.resolve("current").resolve(name);
        byte[] bytes = Files.readAllBytes(file);
        bytes[at] ^= (byte) 0xff;
        Files.write(file, bytes);
    }

    private void assertSalvagedUpTo(long index) throws IOException {
        assertThat(start()).isEmpty();
        assertThat(start()).isEmpty();
        assertThat(data.inspectState().index()).isEqualTo(index);
    }

    @ParameterizedTest
    @CsvSource({"raft/%s", "groups/%s"})
    void missingPartOfAnOnlyCopyIsNamed(String part) throws IOException {
        create(List.of(SELF), "0+9", -1, 9);
        Path missing = directory.root().resolve(part.formatted(GROUP));
        DurableFiles.deleteTree(missing);

        assertRefused(missing + " is missing");
        acceptLoss();
    }

    @ParameterizedTest
    @CsvSource({"current/log_inprogress_5", "current/log_0-4", "''"})
    void incompleteReplicaOfSeveralIsQuarantinedEvenIfLossIsAccepted(String part) throws IOException {
        create(List.of(SELF, member("other")), "0-4 5+9", -1, 9);
        DurableFiles.deleteTree(log.resolve(part));
        Files.createFile(directory.root().resolve("accept-loss"));

        assertThat(start().values()).extracting(Problem::isOnlyCopy).containsExactly(false);
        assertThat(log).doesNotExist();
        assertThat(start()).containsOnlyKeys(GROUP);
    }

    @Test
    void endOfAnOrderlyStopHoldsUntilTheLogOpens() throws IOException {
        create(List.of(SELF), "0-4 5+9", -1, -1);
        inspection().recordEnds();
        Files.delete(log.resolve("current/log_inprogress_5"));

        assertRefused("entries 5 to 9 are missing");
        assertRefused("entries 5 to 9 are missing");
    }

    @Test
    void interruptedRemovalIsNoLoss() throws IOException {
        create(List.of(SELF), "0+9", 9, 9);
        inspection().quarantine(GROUP);
        assertThat(start().values()).extracting(Problem::isOnlyCopy).containsExactly(false);

        inspection().deleteQuarantined(GROUP);
        assertThat(start()).isEmpty();
    }

    @Test
    void crashDuringAStateTransferOpensWithTheCopy() throws IOException {
        create(List.of(SELF, member("other")), "21+22", 20, 22);
        Files.move(state, state.resolveSibling("ready"));

        assertThat(start()).isEmpty();
    }

    private void assertRefused(String reason) throws IOException {
        assertThat(start().values()).singleElement().satisfies(problem -> {
            assertThat(problem.isOnlyCopy()).isTrue();
            assertThat(problem.reason()).contains(reason, "accept-loss");
        });
    }

    private void acceptLoss() throws IOException {
        Path consent = Files.createFile(directory.root().resolve("accept-loss"));
        assertThat(start()).isEmpty();
        assertThat(consent).doesNotExist();
        assertThat(start()).isEmpty();
    }

    private LogInspection inspection() {
        return new LogInspection(directory, group -> data, SELF, false);
    }

    private Map<UUID, Problem> start() throws IOException {
        LogInspection inspection = inspection();
        Map<UUID, Problem> problems = new HashMap<>(inspection.findMissingLogs());
        problems.putAll(inspection.run());
        data.close();
        return problems;
    }

    private String segmentNames() throws IOException {
        return String.join(
                " ",
                LogInspection.list(log.resolve("current")).stream()
                        .map(file -> file.getFileName().toString())
                        .filter(name -> name.startsWith("log_"))
                        .toList());
    }

    private void create(List<Member> members, String segments, long applied, long floor) throws IOException {
        LogDirectory.create(directory, GROUP, members);
        Files.writeString(log.resolve("current/raft-meta"), "term=1\nvotedFor=\n");
        Files.createDirectories(state);
        if (!segments.isEmpty()) {
            for (String range : segments.split(" ", -1)) {
                writeSegment(range);
            }
        }
        if (applied >= 0) {
            try (GroupStore store = new GroupStore(RocksKeyValueStore.open(state, rocks))) {
                for (long index = 0; index <= applied; index++) {
                    store.advance(1, index);
                }
                store.flush();
            }
        }
        if (floor >= 0) {
            Files.writeString(
                    state.resolveSibling("log-floor"), "%018d %d\n".formatted(floor, members.size() == 1 ? 1 : 0));
        }
    }

    private void writeSegment(String range) throws IOException {
        String[] ends = range.split("[-+]", -1);
        Path file = log.resolve("current/log_" + (range.contains("+") ? "inprogress_" + ends[0] : range));
        CRC32C crc = new CRC32C();
        try (DataOutputStream out = new DataOutputStream(new CheckedOutputStream(Files.newOutputStream(file), crc))) {
            out.write(LogSegment.HEADER);
            for (long index = Long.parseLong(ends[0]); index <= Long.parseLong(ends[1]); index++) {
                crc.reset();
                LogEntryProto.newBuilder().setTerm(1).setIndex(index).build().writeDelimitedTo(out);
                out.writeInt((int) crc.getValue());
            }
        }
    }

    private static Member member(String id) {
        return Member.newBuilder()
                .setNodeId(id)
                .setRaftAddress(id + ":1")
                .setServiceAddress(id + ":2")
                .build();
    }
}
