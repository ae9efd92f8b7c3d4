package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.SweepResult;
import io.moorage.testkit.InProcessCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clocks that jump by an hour, forward and back, while nodes run. */
class ClockSkewTest {
    private static final Duration HOUR = Duration.ofHours(1);

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private VolumeStore volume;

    @BeforeEach
    void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of("MOORAGE_EXTENTS_READER_GRACE", "1s"));
        volume = cluster.volume("v");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void replacedFileStaysReadableWhenTheLeadersClockJumpsForward() throws Exception {
        byte[] data = content(1_000_000);
        put(volume, "big", data, CallOptions.DEFAULT);
        try (EntryReader reader = volume.open("big", CallOptions.DEFAULT).orElseThrow()) {
            cluster.awaitPin(volume);
            cluster.setClock(cluster.leader(volume.volume().group()), HOUR);
            put(volume, "big", content(1), CallOptions.DEFAULT);
            assertThat(sweep().getFreed()).isZero();
            // The jump of every clock is longer than the grace period after which replaced extents are freed.
            for (int node = 0; node < 3; node++) {
                cluster.setClock(node, HOUR.multipliedBy(2));
            }
            assertThat(sweep().getFreed()).isZero();
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(0, data.length, out);
            assertThat(out.toByteArray()).isEqualTo(data);
        }
        await().atMost(Duration.ofSeconds(30)).until(() -> historyEntries() == 0);
    }

    @Test
    void aClockThatIsAheadIsReportedAndTimesAreRightOnceItIsCorrected() throws Exception {
        int leader = cluster.leader(volume.volume().group());
        cluster.setClock(leader, Duration.ofDays(30));
        put(volume, "f", content(1), CallOptions.DEFAULT);
        assertThat(cluster.client().admin().describe(Duration.ofSeconds(5)))
                .map(node -> Math.round(node.info().orElseThrow().getClockAheadMs() / 86_400_000.0))
                .containsExactlyInAnyOrder(0L, 0L, 30L);

        cluster.setClock(leader, Duration.ZERO);
        await().atMost(Duration.ofSeconds(30))
                .until(() -> put(volume, "f", content(1), CallOptions.DEFAULT)
                                .getEntry()
                                .getModifiedAtMs()
                        <= System.currentTimeMillis());
        put(volume, "large", content(200_000), CallOptions.DEFAULT);
    }

    @Test
    void readerPinExpiresWhenTheLeadersClockWentBack() throws Exception {
        cluster.setClock(cluster.leader(volume.volume().group()), HOUR.negated());
        put(volume, "f", content(100_000), CallOptions.DEFAULT);
        submit(Command.newBuilder()
                .setVolumeId(volume.volume().id())
                .setCreatePin(CreatePin.newBuilder()
                        .setName("abandoned")
                        .setKind(PinKind.PIN_KIND_READER)
                        .setTtlMs(2000)));
        put(volume, "f", content(1), CallOptions.DEFAULT);
        assertThat(historyEntries()).isEqualTo(1);
        await().atMost(Duration.ofSeconds(30)).until(() -> historyEntries() == 0);
    }

    @Test
    void filesAndPreconditionsWorkWithClocksTwoHoursApart() throws Exception {
        long last = 0;
        for (Duration ahead : List.of(Duration.ZERO, HOUR, HOUR.negated(), HOUR)) {
            int leader = cluster.leader(volume.volume().group());
            cluster.setClock(leader, ahead);
            cluster.setClock((leader + 1) % 3, ahead.negated());
            for (Consistency consistency : List.of(
                    Consistency.CONSISTENCY_STRONG, Consistency.CONSISTENCY_QUORUM, Consistency.CONSISTENCY_EVENTUAL)) {
                CallOptions call = CallOptions.DEFAULT.withConsistency(consistency);
                for (int size : List.of(1000, 5_000_000)) {
                    EntryChange change = put(volume, "f", content(size), call);
                    assertThat(change.getEntry().getVersion()).isGreaterThan(last);
                    last = change.getEntry().getVersion();
                    assertThat(get(volume, "f", call)).isEqualTo(content(size));
                }
            }
            long stale = last - 1;
            assertThatThrownBy(() -> volume.put(
                            new PutOptions(
                                    "f",
                                    "",
                                    List.of(),
                                    Precondition.newBuilder()
                                            .addVersionAnyOf(stale)
                                            .build(),
                                    List::of),
                            new ByteArrayInputStream(new byte[1]),
                            1,
                            CallOptions.DEFAULT))
                    .isInstanceOfSatisfying(
                            MoorageException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_PRECONDITION_FAILED));
        }
        // The next leader's clock is two hours behind the group's time.
        int leader = cluster.leader(volume.volume().group());
        cluster.setClock((leader + 1) % 3, HOUR.negated());
        cluster.setClock((leader + 2) % 3, HOUR.negated());
        cluster.stop(leader);
        CallOptions patient = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30));
        EntryChange change = put(volume, "f", content(6_000_000), patient);
        assertThat(change.getEntry().getVersion()).isGreaterThan(last);
        assertThat(get(volume, "f", patient)).isEqualTo(content(6_000_000));
    }

    private SweepResult sweep() {
        return submit(Command.newBuilder()
                        .setSweepHistory(SweepHistory.newBuilder().setLimit(100)))
                .getSweep();
    }

    private io.moorage.protocol.v1.Result submit(Command.Builder command) {
        return cluster.client().submit(volume.volume().group(), command.build(), CallOptions.DEFAULT);
    }

    private long historyEntries() {
        return cluster.status("v").volume().getUsage().getHistoryEntries();
    }
}
