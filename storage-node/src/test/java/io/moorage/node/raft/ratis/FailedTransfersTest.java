package io.moorage.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailedTransfersTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 2));
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final List<RaftServer> servers = new ArrayList<>();

    @AfterEach
    void stop() throws IOException {
        for (RaftServer server : servers) {
            server.close();
        }
    }

    @Test
    void leaderAcceptsWritesRightAfterATransferToADeadMember() throws Exception {
        List<RaftPeer> peers = TestPeers.onFreePorts(3);
        for (RaftPeer peer : peers) {
            start(peer, peers);
        }
        RaftServer leader = await().atMost(PATIENCE)
                .until(this::leaderOfCaughtUpMembers, Optional::isPresent)
                .orElseThrow();
        RaftServer dead = servers.remove((servers.indexOf(leader) + 1) % 3);
        dead.close();

        RatisClient client = new RatisClient(leader);
        RaftClientReply transfer = client.transferLeadership(GROUP.getUuid(), dead.getId(), PATIENCE.toMillis());

        assertThat(transfer.getException()).hasMessageNotContaining("TIMED_OUT");
        assertThat(client.append(GROUP, ClientId.randomId(), 1, ByteString.copyFromUtf8("x"))
                        .get()
                        .getException())
                .isNull();
    }

    private Optional<RaftServer> leaderOfCaughtUpMembers() throws IOException {
        for (RaftServer server : servers) {
            RaftServer.Division division = server.getDivision(GROUP);
            long last = division.getRaftLog().getNextIndex() - 1;
            if (division.getInfo().isLeaderReady()
                    && Arrays.equals(division.getInfo().getFollowerMatchIndices(), new long[] {last, last})) {
                return Optional.of(server);
            }
        }
        return Optional.empty();
    }

    private void start(RaftPeer peer, List<RaftPeer> peers) throws IOException {
        RaftProperties properties = new RaftProperties();
        RaftConfigKeys.Rpc.setType(properties, new RatisRpc());
        GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
        GrpcConfigKeys.Server.setPort(
                properties, NetUtils.createSocketAddr(peer.getAddress()).getPort());
        RaftServerConfigKeys.setStorageDir(
                properties, List.of(directory.resolve(peer.getId().toString()).toFile()));
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // Long enough that a busy machine causes no second election.
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.ONE_SECOND.multiply(4));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.ONE_SECOND.multiply(8));
        RaftServer server = RaftServer.newBuilder()
                .setServerId(peer.getId())
                .setGroup(RaftGroup.valueOf(GROUP, peers))
                .setProperties(properties)
                .setStateMachine(new BaseStateMachine())
                .setOption(StartupOption.FORMAT)
                .build();
        servers.add(server);
        server.start();
    }
}
