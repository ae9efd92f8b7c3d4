package io.moorage.node.raft.ratis;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes Ratis' connections to a peer whose host name has a new IP address.
 *
 * <p>A machine that loses power closes no connections, and its pod starts again at another address. Ratis sends no
 * keep-alive pings, so it would use the dead connections until TCP gives up after about 15 minutes:
 * {@code docs/development/upstream/ratis.md#dead-connections}.
 *
 * <p>The first address of a name that had none counts as new, too. After all pods were killed, gRPC would otherwise look the name up again
 * only at the end of its back-off. Not thread-safe.
 */
public final class PeerAddressWatch {
    private static final Logger LOG = LoggerFactory.getLogger(PeerAddressWatch.class);

    interface Resolver {
        InetAddress[] resolve(String host) throws UnknownHostException;
    }

    private final Resolver resolver;
    private final Consumer<RaftPeerId> reconnect;
    private final Map<RaftPeerId, List<InetAddress>> addresses = new HashMap<>();

    public PeerAddressWatch(RaftServer server) {
        this(
                InetAddress::getAllByName,
                peer -> VoteRequests.of(server).transport().getProxies().resetProxy(peer));
    }

    PeerAddressWatch(Resolver resolver, Consumer<RaftPeerId> reconnect) {
        this.resolver = resolver;
        this.reconnect = reconnect;
    }

    /** Compares the addresses of the peers with those at the last call. Blocks for DNS, and while connections close. */
    public void run(Collection<RaftPeer> peers) {
        addresses.keySet().retainAll(peers.stream().map(RaftPeer::getId).toList());
        for (RaftPeer peer : peers) {
            String host = peer.getAddress().substring(0, peer.getAddress().lastIndexOf(':'));
            try {
                List<InetAddress> current = List.of(resolver.resolve(host));
                List<InetAddress> former = addresses.put(peer.getId(), current);
                if (former != null && Collections.disjoint(former, current)) {
                    LOG.info("node {} has the new address {}; reconnecting", peer.getId(), current);
                    reconnect.accept(peer.getId());
                }
            } catch (UnknownHostException e) {
                // An outage of DNS must not close working connections.
                addresses.putIfAbsent(peer.getId(), List.of());
                LOG.debug("{} has no address", host);
            }
        }
    }
}
