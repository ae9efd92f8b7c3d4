package io.moorage.node.raft.ratis;

import com.google.common.primitives.Ints;
import io.moorage.node.config.NodeConfig;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.netty.util.internal.PlatformDependent;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Configures Ratis. Settings that are not here have Ratis' defaults. */
public final class RatisSettings {
    /** Maximum size of a log entry: a batch of commands, or one large command. */
    public static final int MAX_ENTRY_BYTES = 6 << 20;

    /** Ratis allocates this much direct memory for each replica, and requires that an entry fits. */
    private static final int WRITE_BUFFER_BYTES = MAX_ENTRY_BYTES + (64 << 10);

    /** For the three pools of Netty. {@link io.moorage.protocol.memory.ProcessSize} bounds what transfers take from them. */
    private static final long TRANSFER_BYTES = 96 << 20;

    private RatisSettings() {}

    /**
     * Returns how many replicas this process has memory for, at least 1. Connections and writes of extents get 96 MiB of the direct memory,
     * but at least a quarter and at most half of it.
     */
    public static int maxReplicas() {
        return maxReplicas(PlatformDependent.maxDirectMemory());
    }

    static int maxReplicas(long directMemoryBytes) {
        long transferBytes = Math.clamp(TRANSFER_BYTES, directMemoryBytes / 4, directMemoryBytes / 2);
        return Math.max(1, Ints.saturatedCast((directMemoryBytes - transferBytes) / WRITE_BUFFER_BYTES));
    }

    /** Turns off the leak detector of the Netty copy in Ratis, which records the use of one buffer in a hundred. */
    public static void disableLeakDetection() {
        org.apache.ratis.thirdparty.io.netty.util.ResourceLeakDetector.setLevel(
                org.apache.ratis.thirdparty.io.netty.util.ResourceLeakDetector.Level.DISABLED);
    }

    /**
     * @param logs directory of the logs, one directory per group
     * @param removed where Ratis moves the logs of removed groups
     */
    public static RaftProperties of(NodeConfig config, Path logs, Path removed) {
        RaftProperties p = new RaftProperties();
        storage(p, config, logs, removed);
        transport(p, config);
        elections(p, config);
        log(p, config);
        snapshots(p);
        membership(p);
        return p;
    }

    /**
     * Returns the TLS settings of all connections between the Ratis servers of nodes.
     *
     * <p>Ratis takes one trust manager for both directions. This one verifies the role of every peer, and the host name
     * of the servers that this node connects to: Ratis' gRPC passes the host of a member's address to the TLS engine.
     *
     * @param identity null: no TLS
     */
    public static Parameters parameters(TlsIdentity identity) {
        Parameters parameters = new Parameters();
        if (identity != null) {
            GrpcConfigKeys.TLS.setConf(
                    parameters,
                    GrpcTlsConfig.newBuilder()
                            .setKeyManager(identity.keyManager())
                            .setTrustManager(identity.servers(Set.of(PeerRole.NODE)))
                            .setMutualTls(true)
                            // Ratis' default for servers is OpenSSL, also on machines that it has no library for.
                            .setSslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                            .build());
        }
        return parameters;
    }

    private static void storage(RaftProperties p, NodeConfig config, Path logs, Path removed) {
        RaftServerConfigKeys.setStorageDir(p, List.of(logs.toFile()));
        RaftServerConfigKeys.setRemovedGroupsDir(p, removed.toFile());
        // DiskSpace watches the free space, and refuses writes long before Ratis would stop.
        RaftServerConfigKeys.setStorageFreeSpaceMin(p, SizeInBytes.valueOf(0));
        // By default Ratis closes its server after the process was paused for 60 s (RATIS-1149, RATIS-1918), as when a
        // laptop sleeps, and nothing would start it again. A pause does no harm: a paused leader steps down.
        RaftServerConfigKeys.setCloseThreshold(p, TimeDuration.valueOf(100 * 365, TimeUnit.DAYS));
    }

    private static void transport(RaftProperties p, NodeConfig config) {
        if (config.network().isInProcess()) {
            RaftConfigKeys.Rpc.setType(p, new SoleMemberRpc());
            return;
        }
        RaftConfigKeys.Rpc.setType(p, new RatisRpc());
        GrpcConfigKeys.Server.setHost(p, config.network().bind());
        GrpcConfigKeys.Server.setPort(p, config.network().raftPort());
        GrpcConfigKeys.setMessageSizeMax(p, SizeInBytes.valueOf("16MB"));
        // Eight requests of the maximum size fit the follower's log queue (64 MB). A full queue blocks all readers of
        // the log.
        GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(p, 8);
        // Back-off towards a follower that is down, as pairs of pause and attempts. By default a follower that has
        // restarted waits up to 7.5 s for the leader's next attempt, and its group cannot spare a member meanwhile.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(p, "1ms,10, 500ms,1200, 2s," + Integer.MAX_VALUE);
    }

    private static void elections(RaftProperties p, NodeConfig config) {
        TimeDuration min = TimeDuration.valueOf(config.raft().electionTimeout().toMillis(), TimeUnit.MILLISECONDS);
        TimeDuration max = min.add(200, TimeUnit.MILLISECONDS);
        RaftServerConfigKeys.Rpc.setTimeoutMin(p, min);
        RaftServerConfigKeys.Rpc.setTimeoutMax(p, max);
        // After a start, applied indexes differ most. LeaderWatch compares them, so it must elect before Ratis does.
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(p, min.multiply(2));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(p, max.multiply(2));
        RaftServerConfigKeys.Rpc.setRequestTimeout(p, TimeDuration.valueOf(10, TimeUnit.SECONDS));
        RaftServerConfigKeys.LeaderElection.setPreVote(p, true);
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(p, TimeDuration.valueOf(2, TimeUnit.SECONDS));
        RaftServerConfigKeys.Notification.setNoLeaderTimeout(p, TimeDuration.valueOf(30, TimeUnit.SECONDS));
    }

    private static void log(RaftProperties p, NodeConfig config) {
        RaftServerConfigKeys.Log.setSegmentSizeMax(
                p, SizeInBytes.valueOf(config.raft().logSegmentBytes()));
        // Ratis would append a second entry after each one, to persist the commit index. Appender tells followers.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(p, false);
        // With composing, a follower acknowledges entries that it drops:
        // docs/development/upstream/ratis.md#unsynced-entries. It also syncs each request separately.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(p, false);
        RaftServerConfigKeys.Log.setPreallocatedSize(p, SizeInBytes.valueOf("4MB"));
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(p, 2);
        // Ratis evicts only when it begins a segment, and then keeps the previous one. So the heap holds up to two
        // segments.
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(
                p, SizeInBytes.valueOf(Math.min(48 << 20, config.raft().logSegmentBytes() * 3 / 2)));
        RaftServerConfigKeys.Log.setWriteBufferSize(p, SizeInBytes.valueOf(WRITE_BUFFER_BYTES));
        RaftServerConfigKeys.Log.setQueueByteLimit(p, SizeInBytes.valueOf("64MB"));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(p, SizeInBytes.valueOf(MAX_ENTRY_BYTES));
        RaftServerConfigKeys.Log.Appender.setWaitTimeMin(p, TimeDuration.ZERO);
        RaftServerConfigKeys.Write.setByteLimit(p, SizeInBytes.valueOf("64MB"));
        // Requests come from this process and are never repeated; the store's sessions make clients' retries safe.
        RaftServerConfigKeys.RetryCache.setExpiryTime(p, TimeDuration.valueOf(5, TimeUnit.SECONDS));
    }

    private static void snapshots(RaftProperties p) {
        // LogRetention purges the log.
        RaftServerConfigKeys.Log.setPurgeGap(p, 128);
        // The leader notifies a member that is too far behind; the member copies a checkpoint (Replica.downloadState).
        RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(p, false);
        // SnapshotFlusher requests snapshots, so the threshold is never reached. Automatic snapshots must be enabled
        // all the same: otherwise Ratis takes none when it stops.
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(p, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(p, Long.MAX_VALUE);
        RaftServerConfigKeys.Snapshot.setCreationGap(p, 1);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(p, true);
        RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(p, false);
    }

    private static void membership(RaftProperties p) {
        // A new member may vote once it is within this many entries of the leader.
        RaftServerConfigKeys.setStagingCatchupGap(p, 10_000);
        RaftServerConfigKeys.setStagingTimeout(p, TimeDuration.valueOf(30, TimeUnit.SECONDS));
    }
}
