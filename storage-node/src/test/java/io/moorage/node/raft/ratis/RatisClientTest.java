package io.moorage.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;

class RatisClientTest {
    private static final UUID GROUP = new UUID(1, 2);

    private RaftPeerRole role;

    /** The node's periodic jobs ask for all groups, also while Ratis opens them. */
    @Test
    void divisionIsNotThereBeforeItHasARole() throws IOException {
        DivisionInfo info = answering(DivisionInfo.class, () -> role);
        RaftServer.Division division = answering(RaftServer.Division.class, () -> info);
        RatisClient client = new RatisClient(answering(RaftServer.class, () -> division));
        assertThatThrownBy(() -> client.division(GROUP))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(GROUP + " is still being opened");
        role = RaftPeerRole.FOLLOWER;
        assertThat(client.division(GROUP)).isSameAs(division);
    }

    /** A node that stops interrupts its periodic jobs, and one of them opens the replicas whose keys have arrived. */
    @Test
    void anInterruptDoesNotEndTheWaitForAReplicaThatOpens() {
        IOException outcome = new IOException("the outcome of the opening");
        CompletableFuture<RaftClientReply> opening = new CompletableFuture<>();
        RatisClient client = new RatisClient((RaftServer) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (proxy, method, arguments) -> method.getName().equals("getId") ? RaftPeerId.valueOf("a") : opening));
        FutureTask<Boolean> call = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> client.addGroup(RaftGroup.valueOf(RaftGroupId.valueOf(GROUP))))
                    .isSameAs(outcome);
            return Thread.interrupted();
        });
        Thread caller = new Thread(call);
        caller.start();
        await().until(() -> call.isDone() || caller.getState() == Thread.State.WAITING);

        opening.completeExceptionally(outcome);
        assertThat(call)
                .as("whether the interrupt is kept")
                .succeedsWithin(Duration.ofMinutes(1))
                .isEqualTo(true);
    }

    /** Returns an object whose every method returns the same. */
    private static <T> T answering(Class<T> type, Supplier<Object> answer) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> answer.get()));
    }
}
