package io.moorage.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.node.raft.log.TermFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three Ratis servers without a LeaderWatch. One leads; the other two can be kept from applying their logs. */
class ReplayGuardTest {
    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 3));
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int BACKLOG = 200;

    @TempDir
    Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private Node leader;
    private Node first;
    private Node second;

    private static final class Node extends BaseStateMachine {
        RaftServer server;
        RatisClient client;
        volatile CompletableFuture<Void> mayApply = CompletableFuture.completedFuture(null);

        @Override
        public void initialize(RaftServer owner, RaftGroupId group, RaftStorage storage) throws IOException {
            super.initialize(owner, group, storage);
            TermFile.install(storage, failure -> {});
        }

        @Override
        public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
            mayApply.join();
            return super.applyTransaction(transaction);
        }

        RaftServer.Division division() throws IOException {
            return server.getDivision(GROUP);
        }

        boolean leads() throws IOException {
            return division().getInfo().isLeader();
        }
    }

    @BeforeEach
    void start() throws IOException {
        List<RaftPeer> peers = TestPeers.onFreePorts(3);
        for (RaftPeer peer : peers) {
            nodes.add(create(peer, peers));
        }
        for (Node node : nodes) {
            node.server.start();
        }
        await().atMost(PATIENCE).until(() -> {
            for (Node node : nodes) {
                leader = node;
                if (node.division().getInfo().isLeaderReady()) {
                    return true;
                }
            }
            return false;
        });
        first = nodes.get((nodes.indexOf(leader) + 1) % 3);
        second = nodes.get((nodes.indexOf(leader) + 2) % 3);
    }

    @AfterEach
    void stop() throws IOException {
        for (Node node : nodes) {
            node.mayApply.complete(null);
            node.server.close();
        }
    }

    @Test
    void preferredMemberLeadsOnlyAfterItsReplay() throws Exception {
        buildBacklog(first);
        prefer(first);

        RaftClientReply transfer =
                leader.client.transferLeadership(GROUP.getUuid(), first.getId(), PATIENCE.toMillis());
        assertThat(ReplayGuard.isRefusal(transfer)).as("%s", transfer).isTrue();
        assertThat(leader.leads()).isTrue();

        leader.server.close();
        await().atMost(PATIENCE).until(() -> first.leads() || second.leads());
        assertThat(first.leads()).isFalse();

        first.mayApply.complete(null);
        await().atMost(PATIENCE).until(first::leads);
    }

    @Test
    void membersThatAllReplayElectALeader() throws Exception {
        buildBacklog(first, second);
        leader.server.close();
        await().atMost(PATIENCE).until(() -> first.leads() || second.leads());
    }

    @Test
    void candidateAndVoterSyncTheDirectoryOfTheirVote() throws Exception {
        Path events = directory.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            leader.server.close();
            await().atMost(PATIENCE).until(() -> first.leads() || second.leads());
            recording.dump(events);
        }
        for (Node node : List.of(first, second)) {
            String current = node.getId() + "/" + GROUP.getUuid() + "/current";
            assertThat(RecordingFile.readAllEvents(events))
                    .extracting(event -> event.getString("path"))
                    .anyMatch(path -> path != null && Path.of(path).endsWith(current));
        }
    }

    private void buildBacklog(Node... replaying) throws Exception {
        for (Node node : replaying) {
            node.mayApply = new CompletableFuture<>();
        }
        ClientId proposer = ClientId.randomId();
        List<CompletableFuture<RaftClientReply>> replies = new ArrayList<>();
        for (int call = 1; call <= BACKLOG; call++) {
            replies.add(leader.client.append(GROUP, proposer, call, ByteString.copyFromUtf8("x")));
        }
        for (CompletableFuture<RaftClientReply> reply : replies) {
            assertThat(reply.get().getException()).isNull();
        }
        awaitEqualLogs();
    }

    private void prefer(Node node) throws IOException {
        List<RaftPeer> peers = leader.division().getRaftConf().getCurrentPeers().stream()
                .map(peer -> RaftPeer.newBuilder(peer)
                        .setPriority(peer.getId().equals(node.getId()) ? 1 : 0)
                        .build())
                .toList();
        RaftClientReply reply = leader.client.setConfiguration(
                GROUP.getUuid(),
                SetConfigurationRequest.Arguments.newBuilder()
                        .setServersInNewConf(peers)
                        .build());
        assertThat(reply.getException()).isNull();
        awaitEqualLogs();
    }

    private void awaitEqualLogs() throws IOException {
        long last = leader.division().getRaftLog().getNextIndex() - 1;
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(leader.division().getInfo().getFollowerMatchIndices())
                        .containsExactly(last, last));
    }

    private Node create(RaftPeer peer, List<RaftPeer> peers) throws IOException {
        RaftProperties properties = new RaftProperties();
        RaftConfigKeys.Rpc.setType(properties, new RatisRpc());
        GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
        GrpcConfigKeys.Server.setPort(
                properties, NetUtils.createSocketAddr(peer.getAddress()).getPort());
        RaftServerConfigKeys.setStorageDir(
                properties, List.of(directory.resolve(peer.getId().toString()).toFile()));
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.valueOf(1500, TimeUnit.MILLISECONDS));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.valueOf(2000, TimeUnit.MILLISECONDS));
        Node node = new Node();
        node.server = RaftServer.newBuilder()
                .setServerId(peer.getId())
                .setGroup(RaftGroup.valueOf(GROUP, peers))
                .setProperties(properties)
                .setStateMachine(node)
                .setOption(StartupOption.FORMAT)
                .build();
        node.client = new RatisClient(node.server);
        return node;
    }
}
