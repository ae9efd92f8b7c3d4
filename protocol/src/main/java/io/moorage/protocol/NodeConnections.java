package io.moorage.protocol;

import com.google.common.collect.MapMaker;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ProxyDetector;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/** What all gRPC connections to storage nodes have in common, so that a pod that restarts with another address is found soon. */
public final class NodeConnections {
    /** The former address of a pod does not answer at all. */
    public static final int CONNECT_TIMEOUT_MS = 3000;

    /** gRPC would otherwise send calls inside the cluster to the proxy that is meant for outside services. */
    public static final ProxyDetector NO_PROXY = address -> null;

    /** Of gRPC and of its copy in Ratis. java.util.logging forgets the level of a logger without a strong reference. */
    private static final List<Logger> GRPC_LOGS =
            List.of(Logger.getLogger("io.grpc"), Logger.getLogger("org.apache.ratis.thirdparty.io.grpc"));

    private static final long RENEW_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** When each channel that is down was first seen so, by System.nanoTime(). */
    private static final Map<ManagedChannel, Long> DOWN_SINCE =
            new MapMaker().weakKeys().makeMap();

    private NodeConnections() {}

    /** Stops gRPC from logging a stack trace at each attempt to resolve the name of a pod that is away. */
    public static void hideResolverWarnings() {
        GRPC_LOGS.forEach(log -> log.setLevel(Level.SEVERE));
    }

    /**
     * Reconnects at once if a connection is down. gRPC itself waits for up to 2 min after a node was away for long
     * (github.com/grpc/grpc, doc/connection-backoff.md). A channel that has been down for 10 s starts anew, because it may be
     * stuck: {@code docs/development/upstream/grpc.md}.
     */
    public static void reconnect(ManagedChannel channel) {
        reconnect(channel, System.nanoTime());
    }

    static void reconnect(ManagedChannel channel, long nowNanos) {
        if (channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
            DOWN_SINCE.remove(channel);
        } else if (nowNanos - DOWN_SINCE.computeIfAbsent(channel, down -> nowNanos) < RENEW_AFTER_NANOS) {
            channel.resetConnectBackoff();
        } else {
            DOWN_SINCE.remove(channel);
            channel.enterIdle();
        }
    }
}
