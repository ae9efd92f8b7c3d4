package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.node.kv.RocksResources;
import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.OpenCheckpointRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class CheckpointsTest {
    private static final OpenCheckpointRequest REQUEST =
            OpenCheckpointRequest.newBuilder().setOmitFileChecksums(true).build();

    @TempDir
    Path directory;

    private final RocksResources rocks = new RocksResources(8 << 20, 8 << 20);
    private final PeerClient peers = new PeerClient(null);
    private Replica replica;
    private Checkpoints checkpoints;
    private long nowNanos;

    @BeforeEach
    void open() throws IOException {
        replica = new Replica(new UUID(0, 1), directory, TestReplicaResources.of(rocks, peers, directory), List::of);
        replica.open();
        replica.store().apply(1, 0, CommandBatch.getDefaultInstance());
        checkpoints = new Checkpoints(directory.resolve("served"), () -> nowNanos);
    }

    @AfterEach
    void close() {
        replica.close();
        peers.close();
        rocks.close();
    }

    @Test
    void abandonedCopiesGiveWayAndRunningOnesStay() throws IOException {
        Checkpoints.Checkpoint running = create();
        for (int i = 0; i < 3; i++) {
            create();
        }
        assertThatThrownBy(this::create).isInstanceOf(CallException.class);
        pass(61);
        read(running);
        create();
        read(running);
    }

    @Test
    void callerThatHasGoneLeavesNothing() {
        assertThatThrownBy(() -> checkpoints.create(replica, REQUEST, () -> true))
                .isInstanceOf(CallException.class);
        assertThat(directory.resolve("served")).isEmptyDirectory();
    }

    @Test
    void logIsHeldUntilTheMemberCouldCatchUp() throws IOException {
        Checkpoints.Checkpoint copy = create();
        pass(100);
        read(copy);
        checkpoints.close(copy.id());
        pass(400);
        assertThat(replica.logHolds().countSnapshot(nowNanos)).isZero();
        pass(1);
        assertThat(replica.logHolds().countSnapshot(nowNanos)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void endlessCopyHoldsABoundedLog() throws IOException {
        Checkpoints.Checkpoint copy = create();
        for (int i = 0; i < LogHolds.MAX_SNAPSHOTS; i++) {
            pass(10);
            read(copy);
            assertThat(replica.logHolds().countSnapshot(nowNanos)).isZero();
        }
        assertThat(replica.logHolds().countSnapshot(nowNanos)).isEqualTo(Long.MAX_VALUE);
    }

    private Checkpoints.Checkpoint create() throws IOException {
        return checkpoints.create(replica, REQUEST, () -> false);
    }

    private void read(Checkpoints.Checkpoint checkpoint) {
        assertThat(checkpoints.file(checkpoint.id(), "CURRENT")).exists();
    }

    private void pass(int seconds) {
        nowNanos += Duration.ofSeconds(seconds).toNanos();
    }
}
