package io.moorage.protocol;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NodeConnectionsTest {
    private final FakeChannel channel = new FakeChannel();

    private String reconnectAt(int second, ConnectivityState state) {
        channel.state = state;
        channel.action = "nothing";
        NodeConnections.reconnect(channel, SECONDS.toNanos(second));
        return channel.action;
    }

    @Test
    void aChannelStartsAnewAfterEachTenSecondsOfBeingDown() {
        ConnectivityState down = ConnectivityState.TRANSIENT_FAILURE;
        assertThat(reconnectAt(0, down)).isEqualTo("retry");
        assertThat(reconnectAt(9, down)).isEqualTo("retry");
        assertThat(reconnectAt(10, down)).isEqualTo("anew");
        assertThat(reconnectAt(11, down)).isEqualTo("retry");
        assertThat(reconnectAt(12, ConnectivityState.READY)).isEqualTo("nothing");
        assertThat(reconnectAt(30, down)).isEqualTo("retry");
        assertThat(reconnectAt(40, down)).isEqualTo("anew");
    }

    private static final class FakeChannel extends ManagedChannel {
        ConnectivityState state;
        String action;

        @Override
        public ConnectivityState getState(boolean connect) {
            return state;
        }

        @Override
        public void resetConnectBackoff() {
            action = "retry";
        }

        @Override
        public void enterIdle() {
            action = "anew";
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String authority() {
            return "node";
        }
    }
}
