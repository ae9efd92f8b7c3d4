package io.moorage.client.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cache.ExtentCache;
import io.moorage.client.cold.ColdTier;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.kv.GroupKv;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.LeaseRenewer;
import io.moorage.client.pins.PinManager;
import io.moorage.client.rpc.CallCounts;
import io.moorage.client.rpc.ChangeCalls;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.client.rpc.ReadBudget;
import io.moorage.client.transfer.ContentWriter;
import io.moorage.client.transfer.ExtentJoiner;
import io.moorage.client.transfer.StoredReader;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.bulk.BulkChannel;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Volume;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Client of a cluster of storage nodes: finds leaders, routes calls, retries them, and streams data. One instance per
 * process is enough. Thread-safe; calls block.
 */
public final class MoorageClient implements AutoCloseable {
    private final NodeChannels channels;
    private final ClusterAdmin admin;
    private final GroupDirectory directory;
    private final GroupCalls calls;
    private final ExtentCalls extents;
    private final ContentWriter writer;
    private final ExtentJoiner joiner;
    private final PinManager pins;
    private final ChangeCalls changes;
    private final RecentFiles recentFiles = new RecentFiles();
    private final LeaseRenewer leases = new LeaseRenewer();

    /**
     * Connects lazily.
     *
     * @param nodes host:port of the services of some or all storage nodes
     * @param maxUploads bodies over 64 KiB that may be uploaded at once, if the memory has room for them
     * @param identity certificate of this process, which the caller closes; null for nodes without TLS
     */
    public MoorageClient(List<String> nodes, int maxUploads, TlsIdentity identity) {
        this(nodes, maxUploads, identity, (int)
                Math.max(4, ProcessSize.current().bytes(MemoryLimit.READ_AHEAD) / ReadBudget.PIECE_BYTES));
    }

    /** Connects to nodes without TLS, which only run on a loopback address. */
    public MoorageClient(List<String> nodes, int maxUploads) {
        this(nodes, maxUploads, null);
    }

    /** @param readPieces memory that all downloads share, in pieces of 256 KiB; at least 4 */
    public MoorageClient(List<String> nodes, int maxUploads, TlsIdentity identity, int readPieces) {
        this.channels = new NodeChannels(identity, readPieces);
        this.admin = new ClusterAdmin(nodes, channels);
        this.directory = new GroupDirectory(admin);
        this.calls = new GroupCalls(channels, directory);
        this.extents = new ExtentCalls(channels, directory);
        this.pins = new PinManager(calls, channels, directory);
        this.writer = new ContentWriter(channels, directory, calls, pins, maxUploads);
        this.joiner = new ExtentJoiner(writer);
        this.changes = new ChangeCalls(channels, directory);
        channels.coldTier()
                .onLoss((volume, extent) -> extents.noteColdLosses(volume.group(), List.of(extent), List.of()));
    }

    /** Returns the entries of a volume as files. */
    public VolumeStore store(VolumeRef volume) {
        return new GroupVolumeStore(
                volume, calls, extents, directory, channels, writer, joiner, pins, recentFiles, false);
    }

    /** Returns the entries of a volume as keys and values. */
    public Kv kv(VolumeRef volume) {
        return new GroupKv(volume, calls, changes, store(volume)::open, leases);
    }

    /** Reads the extents of a volume as they are stored. For relocations, as are the next three. */
    public StoredReader storedReader(VolumeRef volume) {
        return new StoredReader(volume, 0, "", directory, channels);
    }

    /** Keeps small calls on HTTP/2. Each costs more there, but no further connection has to be kept alive. To be called first. */
    public void expectFewCalls() {
        channels.expectFewCalls();
    }

    public CallCounts callCounts() {
        return channels.callCounts();
    }

    /** Returns how many downloads wait for memory. */
    public int waitingDownloads() {
        return channels.readBudget().waiting();
    }

    public ContentWriter contentWriter() {
        return writer;
    }

    public ExtentJoiner extentJoiner() {
        return joiner;
    }

    public GroupDirectory directory() {
        return directory;
    }

    public ClusterAdmin admin() {
        return admin;
    }

    /** Returns the access to cold stores. Cold extents cannot be read until it is connected. */
    public ColdTier coldTier() {
        return channels.coldTier();
    }

    /** Sets where the keys for SSE-S3 come from. Without them, entries that name a key can be neither read nor written. */
    public void setClusterKeys(Supplier<ClusterKeys> source) {
        channels.setClusterKeys(source);
    }

    /** Returns the present keys for SSE-S3. */
    public ClusterKeys clusterKeys() {
        return channels.clusterKeys();
    }

    /**
     * Lets readers of entries use a cache. Only API servers have one: jobs and audits must see what the places store.
     *
     * @param cache is closed together with this client
     */
    public void setExtentCache(ExtentCache cache) {
        channels.setExtentCache(cache);
    }

    /** Lets reads without a cold extent bypass the cache. For a node on this machine, whose page cache has their bytes. */
    public void cacheOnlyColdExtents() {
        channels.cacheOnlyColdExtents();
    }

    public Optional<ExtentCache> extentCache() {
        return channels.extentCache();
    }

    /** Calls about the extents of groups, for audits and relocations. */
    public ExtentCalls extents() {
        return extents;
    }

    /** Calls to the replicas of groups, for audits and relocations. */
    public GroupCalls calls() {
        return calls;
    }

    /** Applies a command once. @throws MoorageException also if the group refuses the command */
    public Result submit(GroupId group, Command command, CallOptions options) {
        return calls.submit(group, command, options);
    }

    /** Returns the volumes whose home group this is, without tombstones; a quorum read unless the options say otherwise. */
    public List<Volume> volumes(GroupId group, CallOptions options) {
        CallOptions effective = options.withDefaultConsistency(Consistency.CONSISTENCY_QUORUM);
        return calls.listVolumes(group, ListVolumesRequest.newBuilder(), effective).getVolumesList().stream()
                .filter(volume -> !volume.hasTombstone())
                .toList();
    }

    @Override
    public void close() {
        leases.close();
        joiner.close();
        pins.close();
        changes.close();
        calls.close();
        channels.close();
    }

    /** Returns the connection for the extents of a storage node. @param address host:port */
    public BulkChannel bulkChannel(String address) {
        return channels.bulk(address);
    }
}
