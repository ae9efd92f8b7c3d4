package io.moorage.client.rpc;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.moorage.client.cache.ExtentCache;
import io.moorage.client.cold.ColdTier;
import io.moorage.client.form.ClusterKeys;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.NodeConnections;
import io.moorage.protocol.bulk.BulkChannel;
import io.moorage.protocol.tls.TlsIdentity;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Connections to storage nodes, opened at first use. Calls and extents never share one, so that a call never waits behind
 * megabytes. Thread-safe.
 */
public final class NodeChannels implements AutoCloseable {
    private static final int MAX_MESSAGE_BYTES = 16 << 20;
    private static final int WINDOW_BYTES = 1 << 20;
    /** Netty's defaults of 32 and 64 KiB hold two to four frames of 16 KiB, and would pause writers all the time. */
    private static final WriteBufferWaterMark WATER_MARKS = new WriteBufferWaterMark(256 << 10, 1 << 20);

    /** Pods cache the answers of DNS for 5 s. */
    private static final long RECONNECT_NANOS = TimeUnit.SECONDS.toNanos(6);

    private static final long RECONNECT_POLL_MS = 200;

    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final Map<String, BulkChannel> bulk = new ConcurrentHashMap<>();
    private final Map<String, BulkChannel> conversations = new ConcurrentHashMap<>();
    private final Cache<String, Boolean> stalledAddresses = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(15, TimeUnit.SECONDS)
            .build();
    private final Cache<Set<String>, Boolean> awaitedInVain = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(30, TimeUnit.SECONDS)
            .build();
    private final TlsIdentity identity;
    private final ChannelCredentials credentials;
    private final ReadBudget readBudget;
    private final ReplicaOrder replicaOrder = new ReplicaOrder();
    private final ColdTier coldTier = new ColdTier();
    private final CallCounts callCounts = new CallCounts();
    private volatile boolean isClosed;
    private volatile boolean hasFewCalls;
    private volatile boolean cachesOnlyColdExtents;
    private volatile Supplier<ClusterKeys> clusterKeys = () -> ClusterKeys.NONE;
    private volatile boolean knowsClusterKeys;
    private volatile Optional<ExtentCache> extentCache = Optional.empty();

    /**
     * @param identity certificate of this process; null for nodes without TLS
     * @param readPieces see {@link ReadBudget}
     */
    public NodeChannels(TlsIdentity identity, int readPieces) {
        this.identity = identity;
        this.credentials = TlsIdentity.credentialsForNodes(identity);
        this.readBudget = new ReadBudget(readPieces);
    }

    /** Returns the connection for calls. @param address host:port */
    public ManagedChannel to(String address) {
        return channels.computeIfAbsent(address, this::open);
    }

    /** Returns the connection for {@link NodeCalls}; empty if they use that of {@link #to}. @param address host:port */
    Optional<BulkChannel> conversation(String address) {
        return hasFewCalls
                ? Optional.empty()
                : Optional.of(conversations.computeIfAbsent(address, key -> new BulkChannel(to(key), identity)));
    }

    /** See {@code MoorageClient.expectFewCalls}. */
    public void expectFewCalls() {
        hasFewCalls = true;
    }

    /** Returns the connection for extents. @param address host:port */
    public BulkChannel bulk(String address) {
        return bulk.computeIfAbsent(
                address,
                key -> InProcess.isAddress(key)
                        ? BulkChannel.inProcess(open(key), key)
                        : new BulkChannel(open(key), identity));
    }

    /** Memory for extents that arrive on the bulk connections. */
    public ReadBudget readBudget() {
        return readBudget;
    }

    /** Notes that a transfer has waited seconds for the node at an address, and has continued without it. */
    public void noteStall(String address) {
        stalledAddresses.put(address, true);
    }

    /** Whether {@link #noteStall} was called in the last 15 s, which is about how long a silent connection lasts. */
    public boolean hasStalled(String address) {
        return stalledAddresses.getIfPresent(address) != null;
    }

    /**
     * Waits until enough nodes have a connection for extents, and returns whether they do. After a rolling update, idle connections first try
     * the former addresses of all pods, and then back off. A wait in vain is not repeated for 30 s.
     */
    public boolean awaitBulk(List<String> addresses, int needed) {
        long deadlineNanos = System.nanoTime() + RECONNECT_NANOS;
        while (addresses.stream().filter(address -> bulk(address).isConnected()).count() < needed) {
            addresses.forEach(address -> bulk(address).reconnect());
            if (isClosed || addresses.size() < needed || awaitedInVain.getIfPresent(Set.copyOf(addresses)) != null) {
                return false;
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                awaitedInVain.put(Set.copyOf(addresses), true);
                return false;
            }
            try {
                Thread.sleep(RECONNECT_POLL_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return true;
    }

    public CallCounts callCounts() {
        return callCounts;
    }

    public ReplicaOrder replicaOrder() {
        return replicaOrder;
    }

    /** Returns the access to extents that are not on storage nodes. */
    public ColdTier coldTier() {
        return coldTier;
    }

    public ClusterKeys clusterKeys() {
        return clusterKeys.get();
    }

    public void setClusterKeys(Supplier<ClusterKeys> source) {
        clusterKeys = source;
        knowsClusterKeys = true;
    }

    /** Whether this client was given the cluster's keys, so that a key that it lacks is missing. */
    public boolean knowsClusterKeys() {
        return knowsClusterKeys;
    }

    public Optional<ExtentCache> extentCache() {
        return extentCache;
    }

    /** @param cache is closed together with this object */
    public void setExtentCache(ExtentCache cache) {
        extentCache = Optional.of(cache);
    }

    /** See {@code MoorageClient.cacheOnlyColdExtents}. */
    public void cacheOnlyColdExtents() {
        cachesOnlyColdExtents = true;
    }

    public boolean cachesOnlyColdExtents() {
        return cachesOnlyColdExtents;
    }

    private ManagedChannel open(String address) {
        if (InProcess.isAddress(address)) {
            return InProcess.channel(address).disableRetry().directExecutor().build();
        }
        return NettyChannelBuilder.forTarget(address, credentials)
                .proxyDetector(NodeConnections.NO_PROXY)
                // GroupCalls retries; gRPC would also keep copies of all that streams send.
                .disableRetry()
                // Response handlers only queue data and wake threads, which is cheaper than a thread hop.
                .directExecutor()
                .keepAliveTime(10, TimeUnit.SECONDS)
                .keepAliveTimeout(5, TimeUnit.SECONDS)
                .flowControlWindow(WINDOW_BYTES)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, NodeConnections.CONNECT_TIMEOUT_MS)
                .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARKS)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .build();
    }

    /** Returns the connection for calls, and reconnects both connections at once if they are down. */
    public ManagedChannel retrying(String address) {
        ManagedChannel channel = to(address);
        NodeConnections.reconnect(channel);
        Optional.ofNullable(bulk.get(address)).ifPresent(BulkChannel::reconnect);
        return channel;
    }

    @Override
    public void close() {
        isClosed = true;
        coldTier.close();
        extentCache.ifPresent(ExtentCache::close);
        channels.values().forEach(ManagedChannel::shutdownNow);
        bulk.values().forEach(BulkChannel::close);
        conversations.values().forEach(BulkChannel::close);
    }
}
