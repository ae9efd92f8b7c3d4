package io.moorage.node.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.config.NodeConfig;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SnapshotFlusherTest {
    private static final int ENTRIES = 100;
    private static final int BYTES = 1 << 20;

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<Exception> failures = new ArrayList<>();
    private SnapshotFlusher.Flush flush = () -> true;
    private boolean refusing;
    private int snapshots;
    private SnapshotFlusher flusher;

    @BeforeEach
    void start() throws Exception {
        start(ENTRIES);
    }

    private void start(int entries) throws Exception {
        NodeConfig config = NodeConfig.load(
                null,
                Map.of(
                        "MOORAGE_NETWORK_BIND",
                        "127.0.0.1",
                        "MOORAGE_NODE_NAME",
                        "node-0",
                        "MOORAGE_STORAGE_DIRECTORY",
                        "/data/moorage",
                        "MOORAGE_RAFT_SNAPSHOT_LOG_ENTRIES",
                        "" + entries,
                        "MOORAGE_RAFT_SNAPSHOT_LOG_BYTES",
                        "" + BYTES));
        flusher =
                new SnapshotFlusher(() -> flush.run(), failures::add, config.raft(), this::execute, () -> snapshots++);
        flusher.reset(TermIndex.valueOf(3, 1000));
    }

    private void execute(Runnable task) {
        if (refusing) {
            throw new RejectedExecutionException();
        }
        tasks.add(task);
    }

    private void apply(long index, int bytes) {
        flusher.applied(TermIndex.valueOf(3, index), bytes);
    }

    @Test
    void defersSnapshotsOnlyUpToABound() {
        flusher.deferWhile(() -> true);
        apply(1001, 15 * BYTES);
        assertThat(tasks).isEmpty();
        apply(1002, 2 * BYTES);
        assertThat(tasks).hasSize(1);
    }

    @Test
    void flushesAfterTheConfiguredNumberOfEntries() {
        for (int i = 1; i < ENTRIES; i++) {
            apply(1000 + i, 1);
        }
        assertThat(tasks).isEmpty();
        apply(1100, 1);
        apply(1101, 1);
        assertThat(flusher.flushed()).as("the flush has not run yet").isEqualTo(TermIndex.valueOf(3, 1000));

        tasks.remove().run();
        assertThat(flusher.flushed()).as("position when the flush was due").isEqualTo(TermIndex.valueOf(3, 1100));
        assertThat(snapshots).isEqualTo(1);
        apply(1199, 1);
        assertThat(tasks).as("counted from there").isEmpty();
        apply(1200, 1);
        assertThat(tasks).hasSize(1);
    }

    @Test
    void flushesAfterTheConfiguredNumberOfBytes() {
        apply(1001, BYTES);
        assertThat(tasks).isEmpty();
        apply(1002, 1);
        assertThat(tasks).hasSize(1);
        apply(1003, 2 * BYTES);
        assertThat(tasks).as("one at a time").hasSize(1);

        tasks.remove().run();
        apply(1004, 1);
        assertThat(tasks).as("bytes applied during the flush count").hasSize(1);
    }

    @Test
    void flushesBetweenSnapshotsToBoundTheReplay() throws Exception {
        start(2 * SnapshotFlusher.MAX_REPLAY_ENTRIES);
        apply(1000 + SnapshotFlusher.MAX_REPLAY_ENTRIES, 1);
        tasks.remove().run();
        assertThat(snapshots).isZero();
        apply(1000 + 2 * SnapshotFlusher.MAX_REPLAY_ENTRIES, 1);
        tasks.remove().run();
        assertThat(snapshots).isEqualTo(1);
    }

    @Test
    void rejectedFlushIsRepeated() {
        refusing = true;
        apply(1001, 2 * BYTES);
        refusing = false;
        apply(1002, 1);
        tasks.remove().run();
        assertThat(flusher.flushed().getIndex()).isEqualTo(1002);
    }

    @Test
    void skippedOrFailedFlushDoesNotMoveThePosition() {
        flush = () -> false;
        apply(1100, 1);
        tasks.remove().run();
        flush = () -> {
            throw new IOException("no space left");
        };
        apply(1200, 1);
        tasks.remove().run();

        assertThat(flusher.flushed().getIndex()).isEqualTo(1000);
        assertThat(snapshots).isZero();
        assertThat(failures)
                .singleElement()
                .asInstanceOf(org.assertj.core.api.InstanceOfAssertFactories.THROWABLE)
                .hasMessage("no space left");
    }

    @Test
    void flushOfAReplacedStateDoesNotCountForTheNewOne() {
        apply(1100, 1);
        flusher.reset(TermIndex.valueOf(3, 1050));
        tasks.remove().run();

        assertThat(flusher.flushed().getIndex()).isEqualTo(1050);
        assertThat(snapshots).isZero();
    }
}
