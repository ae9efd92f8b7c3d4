package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.protocol.v1.OpenCheckpointRequest;
import io.moorage.protocol.v1.OpenCheckpointResponse;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import io.moorage.protocol.v1.ReplicaState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private final RocksResources rocks = new RocksResources(8 << 20, 8 << 20);
    private final PeerClient peers = new PeerClient(null);
    private Replica replica;

    @BeforeEach
    void open() throws Exception {
        replica = new Replica(new UUID(0, 1), directory, TestReplicaResources.of(rocks, peers, directory), List::of);
        replica.open();
    }

    @AfterEach
    void close() {
        if (!replica.isClosed()) {
            replica.close();
        }
        peers.close();
        rocks.close();
    }

    @Test
    void replacedStateServesAgain() throws Exception {
        awaitReady();
        replica.closeState();
        assertThat(replica.reportedState()).isEqualTo(ReplicaState.REPLICA_STATE_CATCHING_UP);
        assertThat(replica.tryFlush()).isFalse();
        replica.reopenState();
        awaitReady();
        try (Replica.Reading reading = replica.readNow()) {
            assertThat(reading.view().volumes()).isEmpty();
        }
    }

    @Test
    void emptyStoreIsNotTakenForACopyOfTheState() throws Exception {
        // Announces a state but sends no files, as if they were deleted before the copy is opened.
        Server member = NettyServerBuilder.forPort(0)
                .addService(new ReplicaServiceGrpc.ReplicaServiceImplBase() {
                    @Override
                    public void openCheckpoint(
                            OpenCheckpointRequest request, StreamObserver<OpenCheckpointResponse> observer) {
                        observer.onNext(OpenCheckpointResponse.newBuilder()
                                .setTerm(1)
                                .setIndex(7)
                                .build());
                        observer.onCompleted();
                    }
                })
                .build()
                .start();
        try {
            assertThatThrownBy(() -> replica.downloadState(5, "127.0.0.1:" + member.getPort())
                            .join())
                    .hasCauseInstanceOf(IOException.class)
                    .hasMessageContaining("ends at log index -1 instead of 7");
        } finally {
            member.shutdownNow();
        }
        assertThat(directory.resolve("ready")).doesNotExist();
    }

    private void awaitReady() {
        await().atMost(TIMEOUT).until(() -> replica.reportedState() == ReplicaState.REPLICA_STATE_READY);
    }

    @Test
    void readersOfAReplicaThatIsClosedDuringAReplacementDoNotHang() {
        replica.closeState();
        replica.close();
        assertTimeoutPreemptively(
                TIMEOUT,
                () -> assertThatThrownBy(replica::readNow)
                        .isInstanceOf(CallException.class)
                        .hasMessageContaining("closed"));
    }

    @Test
    void stateThatIsReopenedAfterCloseIsClosedAgain() throws Exception {
        replica.closeState();
        replica.close();
        replica.reopenState();
        // RocksDB would refuse a second opening if the first were still open.
        open();
    }
}
