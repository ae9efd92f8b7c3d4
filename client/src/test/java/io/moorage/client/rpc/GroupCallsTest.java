package io.moorage.client.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Answer;
import io.moorage.protocol.v1.AnswerBatch;
import io.moorage.protocol.v1.AwaitResponse;
import io.moorage.protocol.v1.Call;
import io.moorage.protocol.v1.CallBatch;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.DescribeRequest;
import io.moorage.protocol.v1.DescribeResponse;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeServiceGrpc;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.StoreServiceGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes with one group, of which this test decides who leads it and who hangs. */
class GroupCallsTest {
    private static final GroupId GROUP = GroupId.random();
    /** Less than an attempt may last, so that a call that stays with a leader that hangs fails. */
    private static final CallOptions OPTIONS = CallOptions.DEFAULT.withDeadline(Duration.ofMillis(4500));

    private final List<Node> nodes = new ArrayList<>();
    private final NodeChannels channels = new NodeChannels(null, 1);
    private volatile int leader;
    private volatile int term = 1;
    private volatile int format = StoreFormat.LAST_RELEASED;
    private GroupDirectory directory;
    private GroupCalls calls;

    private final class Node {
        final int number;
        final Server server;
        final AtomicInteger received = new AtomicInteger();
        final List<Command> commands = new CopyOnWriteArrayList<>();
        volatile long delayMs;
        /** Whether the first attempt of each command with an even request number ends with an unknown outcome. */
        volatile boolean losesAnswers;

        volatile boolean hangs;

        Node(int number) throws IOException {
            this.number = number;
            this.server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                    .addService(new NodeServiceGrpc.NodeServiceImplBase() {
                        @Override
                        public void describe(DescribeRequest request, StreamObserver<DescribeResponse> observer) {
                            if (!hangs) {
                                observer.onNext(description());
                                observer.onCompleted();
                            }
                        }
                    })
                    .addService(new StoreServiceGrpc.StoreServiceImplBase() {
                        @Override
                        public StreamObserver<CallBatch> converse(StreamObserver<AnswerBatch> observer) {
                            return answering(observer);
                        }
                    })
                    .build()
                    .start();
        }

        private StreamObserver<CallBatch> answering(StreamObserver<AnswerBatch> observer) {
            return new StreamObserver<>() {
                @Override
                public void onNext(CallBatch batch) {
                    received.addAndGet(batch.getCallsCount());
                    if (!hangs) {
                        CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS)
                                .execute(() -> {
                                    synchronized (observer) {
                                        batch.getCallsList().forEach(call -> observer.onNext(answer(call)));
                                    }
                                });
                    }
                }

                @Override
                public void onError(Throwable thrown) {}

                @Override
                public void onCompleted() {}
            };
        }

        private AnswerBatch answer(Call call) {
            Answer.Builder answer =
                    Answer.newBuilder().setId(call.getId()).setAwait(AwaitResponse.getDefaultInstance());
            if (call.hasSubmit()) {
                Command command = call.getSubmit().getCommand();
                commands.add(command);
                RequestId request = command.getRequest();
                if (losesAnswers && request.getSequence() % 2 == 0 && request.getAttempt() == 0) {
                    answer.getErrorBuilder().setCode(ErrorCode.ERROR_CODE_UNAVAILABLE);
                } else if (command.getPut().getKey().equals("overtaken") && request.getSequence() <= 2) {
                    answer.getSubmitBuilder()
                            .getResultBuilder()
                            .getFailureBuilder()
                            .setCode(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN);
                } else if (command.getPut().getKey().equals("refused")) {
                    answer.getSubmitBuilder()
                            .getResultBuilder()
                            .getFailureBuilder()
                            .setMessage("over the quota");
                }
            }
            return AnswerBatch.newBuilder().addAnswers(answer).build();
        }

        private String address() {
            return "127.0.0.1:" + server.getPort();
        }

        private DescribeResponse description() {
            ReplicaInfo.Builder replica = ReplicaInfo.newBuilder()
                    .setGroupId(GROUP.toBytes())
                    .setTerm(term)
                    .setStoreFormat(format)
                    .setVolumes(1)
                    .setRole(number == leader ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER)
                    .setLeaderNodeId("" + leader);
            nodes.forEach(node -> replica.addMembers(
                    Member.newBuilder().setNodeId("" + node.number).setServiceAddress(node.address())));
            return DescribeResponse.newBuilder()
                    .setNode(NodeInfo.newBuilder().setId("" + number).setSupportedFormat(StoreFormat.LAST_RELEASED))
                    .addReplicas(replica)
                    .build();
        }
    }

    @BeforeEach
    void start() throws IOException {
        for (int i = 0; i < 3; i++) {
            nodes.add(new Node(i));
        }
        directory = new GroupDirectory(
                new ClusterAdmin(nodes.stream().map(Node::address).toList(), channels));
        calls = new GroupCalls(channels, directory);
        // The first call of a JVM loads gRPC, which can take longer than the deadline of the tests.
        calls.await(GROUP, 1, CallOptions.DEFAULT.withDeadline(Duration.ofMinutes(1)));
        assertThat(nodes.get(0).received).hasValue(1);
    }

    @AfterEach
    void stop() {
        calls.close();
        channels.close();
        nodes.forEach(node -> node.server.shutdownNow());
    }

    @Test
    void callToALeaderThatHangsContinuesAtItsSuccessor() {
        nodes.get(0).hangs = true;
        leader = 1;
        term = 2;
        calls.await(GROUP, 2, OPTIONS);
        assertThat(nodes.get(1).received).hasValue(1);
    }

    /** A node of the last release would accept the call, and apply it without a volume's default retention. */
    @Test
    void groupWithAnOldFormatIsCalledOnlyOnceItIsRaised() throws InterruptedException {
        format = 14;
        while (directory.recentSnapshot().ledGroups().stream().allMatch(GroupSnapshot::hasServedFormat)) {
            Thread.sleep(10);
            directory.refresh();
        }
        assertThatThrownBy(() -> calls.await(GROUP, 2, CallOptions.DEFAULT.withDeadline(Duration.ofMillis(300))))
                .hasMessageContaining("runs an older version");
        assertThat(nodes.get(0).received).hasValue(1);
        format = StoreFormat.LAST_RELEASED;
        calls.await(GROUP, 2, CallOptions.DEFAULT.withDeadline(Duration.ofMinutes(1)));
        assertThat(nodes.get(0).received).hasValue(2);
    }

    @Test
    void commandsOfABatchAreRetriedUnderTheirOwnNumbers() {
        nodes.get(0).losesAnswers = true;
        List<Command.Builder> batch = Stream.of("a", "b", "refused", "d")
                .map(key -> Command.newBuilder().setPut(Put.newBuilder().setKey(key)))
                .toList();
        List<String> failures = new ArrayList<>();
        new CommandBatches(calls)
                .submit(
                        new VolumeRef("v", GROUP, 1, Consistency.CONSISTENCY_QUORUM),
                        batch,
                        CallOptions.DEFAULT,
                        (failure, index) -> failures.add(index + ": " + failure.getMessage()));
        assertThat(failures).containsExactly("2: over the quota");
        assertThat(nodes.get(0).commands)
                .extracting(
                        each -> each.getPut().getKey() + " " + each.getRequest().getSequence() + "."
                                + each.getRequest().getAttempt())
                .containsExactly("a 1.0", "b 2.0", "refused 3.0", "d 4.0", "b 2.1", "refused 3.0", "d 4.1");
    }

    @Test
    void aForgottenCommandGetsANewNumberOnlyIfItCertainlyWasNotApplied() {
        nodes.get(0).losesAnswers = true;
        List<Command.Builder> batch = Stream.of("overtaken", "overtaken")
                .map(key -> Command.newBuilder().setPut(Put.newBuilder().setKey(key)))
                .toList();
        List<String> failures = new ArrayList<>();
        new CommandBatches(calls)
                .submit(
                        new VolumeRef("v", GROUP, 1, Consistency.CONSISTENCY_QUORUM),
                        batch,
                        CallOptions.DEFAULT,
                        (failure, index) -> failures.add(index + ": " + failure.mayHaveTakenEffect()));
        assertThat(failures).containsExactly("1: true");
        assertThat(nodes.get(0).commands)
                .extracting(each -> each.getRequest().getSequence())
                .containsExactly(1L, 2L, 1L, 3L, 2L);
    }

    @Test
    void slowLeaderGetsACallOnce() {
        nodes.get(0).delayMs = 1500;
        calls.await(GROUP, 2, OPTIONS);
        assertThat(nodes.get(0).received).hasValue(2);
        assertThat(nodes.get(1).received).hasValue(0);
    }
}
