package io.moorage.sdk.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Connections to addresses that refuse packets or swallow them. */
class DeadPeersTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private static InetSocketAddress addressOf(ServerSocket listener) {
        return new InetSocketAddress(LOOPBACK, listener.getLocalPort());
    }

    @Test
    void liveAddressWinsAfterDeadOnes() throws IOException {
        ServerSocket closed = new ServerSocket(0, 1, LOOPBACK);
        // A listener whose queue is full swallows further attempts.
        try (ServerSocket full = new ServerSocket(0, 1, LOOPBACK);
                ServerSocket live = new ServerSocket(0, 1, LOOPBACK);
                SocketChannel first = SocketChannel.open(addressOf(full));
                SocketChannel second = SocketChannel.open(addressOf(full))) {
            closed.close();
            assertThat(List.of(first, second)).allMatch(SocketChannel::isConnected);
            try (SocketChannel winner = new ConnectRace(List.of(addressOf(closed), addressOf(full), addressOf(live)))
                    .run(60_000, () -> false)) {
                assertThat(winner.getRemoteAddress()).isEqualTo(addressOf(live));
            }
            assertThatThrownBy(() -> new ConnectRace(List.of(addressOf(closed))).run(60_000, () -> false))
                    .isInstanceOf(ConnectException.class);
        }
    }

    @Test
    void unansweredPacketsAreReadFromTheKernelsTables() throws IOException {
        Stream<String> rows = Stream.of(
                "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode",
                "   0: 0100000A:8001 0A00000A:1F40 01 000000C8:00000000 01:00000050 00000003     0        0 11 2",
                "   1: 0100000A:8002 0A00000A:1F40 01 00000000:00000000 02:00000050 00000000     0        1 12 2",
                "   2: 0000000000000000FFFF00000100000A:8003 0000000000000000FFFF00000A00000A:1F40 01 00010000:00000000 04:00000050"
                        + " 00000000  1000        2 13 2");
        InetAddress server = InetAddress.getByAddress(new byte[] {10, 0, 0, 10});
        assertThat(PeerWatch.parse(rows))
                .isEqualTo(
                        Map.of(PeerWatch.nameOf(0x8001, server, 8000), 3L, PeerWatch.nameOf(0x8003, server, 8000), 2L));
    }
}
