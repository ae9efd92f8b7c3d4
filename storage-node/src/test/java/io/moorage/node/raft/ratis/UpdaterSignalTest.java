package io.moorage.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.NetUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpdaterSignalTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(7, 9));

    @Test
    void ratisLosesAnEarlySignal() throws Exception {
        AwaitForSignal signal = new AwaitForSignal("test");
        signal.signal();
        assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isFalse();
    }

    @Test
    void anEarlySignalIsKept() throws Exception {
        UpdaterSignal signal = new UpdaterSignal("test");
        assertThat(signal.await(1, TimeUnit.MILLISECONDS))
                .as("for a signal that the replaced object got")
                .isTrue();
        signal.signal();
        assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isTrue();
    }

    @Test
    void theUpdaterOfARunningServerWaitsForTheInstalledSignal(@TempDir Path directory) throws Exception {
        RaftPeer peer = TestPeers.onFreePorts(1).get(0);
        RaftProperties properties = new RaftProperties();
        GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
        GrpcConfigKeys.Server.setPort(
                properties, NetUtils.createSocketAddr(peer.getAddress()).getPort());
        RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
        try (RaftServer server = RaftServer.newBuilder()
                .setServerId(peer.getId())
                .setGroup(RaftGroup.valueOf(GROUP, peer))
                .setProperties(properties)
                .setStateMachine(new BaseStateMachine())
                .build()) {
            server.start();

            UpdaterSignal.install(server.getDivision(GROUP));

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(updaterFrames()).contains(UpdaterSignal.class.getName()));
        }
    }

    private static List<String> updaterFrames() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().endsWith(GROUP + "-StateMachineUpdater"))
                .flatMap(thread -> Arrays.stream(thread.getValue()))
                .map(StackTraceElement::getClassName)
                .toList();
    }
}
