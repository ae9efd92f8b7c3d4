package io.moorage.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

class PeerAddressWatchTest {
    private final RaftPeer peer =
            RaftPeer.newBuilder().setId("a").setAddress("node-a:9300").build();
    private final List<RaftPeerId> reconnected = new ArrayList<>();
    private final PeerAddressWatch watch = new PeerAddressWatch(this::resolve, reconnected::add);
    private Map<String, String> dns;

    private InetAddress[] resolve(String host) throws UnknownHostException {
        if (!dns.containsKey(host)) {
            throw new UnknownHostException(host);
        }
        return InetAddress.getAllByName(dns.get(host));
    }

    private void runWith(Map<String, String> records) {
        dns = records;
        watch.run(List.of(peer));
    }

    @Test
    void reconnectsOnceToAPodThatReturnsAtAnotherAddress() {
        runWith(Map.of("node-a", "127.0.0.2"));
        runWith(Map.of());
        runWith(Map.of("node-a", "127.0.0.3"));
        runWith(Map.of("node-a", "127.0.0.3"));
        assertThat(reconnected).containsExactly(peer.getId());
    }

    @Test
    void keepsConnectionsThroughAnOutageOfDns() {
        runWith(Map.of("node-a", "127.0.0.2"));
        runWith(Map.of());
        runWith(Map.of("node-a", "127.0.0.2"));
        assertThat(reconnected).isEmpty();
    }

    @Test
    void reconnectsWhenAPodThatStartsLaterGetsItsFirstAddress() {
        runWith(Map.of());
        runWith(Map.of());
        assertThat(reconnected).isEmpty();
        runWith(Map.of("node-a", "127.0.0.2"));
        runWith(Map.of("node-a", "127.0.0.2"));
        assertThat(reconnected).containsExactly(peer.getId());
    }
}
