package io.moorage.node.raft.ratis;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;

/** Members on free ports. Ratis' own {@code NetUtils.getFreePort} counts from 15,000 in every JVM, so parallel forks collide. */
final class TestPeers {
    private TestPeers() {}

    /** Returns node-0, node-1 and so on. */
    static List<RaftPeer> onFreePorts(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        List<RaftPeer> peers = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
                peers.add(RaftPeer.newBuilder()
                        .setId("node-" + i)
                        .setAddress("127.0.0.1:" + held.get(i).getLocalPort())
                        .build());
            }
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
        return List.copyOf(peers);
    }
}
