package io.moorage.node.disk;

import io.moorage.node.config.NodeConfig;
import io.moorage.node.rpc.CallException;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.v1.ErrorCode;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The free space of the storage directory, and what the node stops doing as it shrinks. Thread-safe.
 *
 * <table>
 * <caption>Thresholds, where R is {@code storage.reserve-bytes}</caption>
 * <tr><th>free space below</th><th>effect</th></tr>
 * <tr><td>2 R, or a tenth of the disk</td><td>{@link #isScarce}: released extents are freed after one minute instead of the full
 *     reader grace</td></tr>
 * <tr><td>R</td><td>{@link #isFull}: new data is refused with DISK_FULL; deletes, the log and writes under way use the
 *     reserve</td></tr>
 * <tr><td>R / 2</td><td>also entries are refused whose content is elsewhere or was stored before</td></tr>
 * <tr><td>R / 8</td><td>{@link #isExhausted}: replicas stop before a write to their log fails half way, so that the other members
 *     take over; the only member of a group serves until a write fails</td></tr>
 * </table>
 *
 * Stopped replicas open again from R / 4 on ({@link #hasRoomForLogs}), and on a node without peers from 32 MiB on.
 *
 * <p>On the kubelet's disk, the node also refuses new data in the 256 MiB above the next of the {@link EvictionThresholds}, and entries
 * in the lower half of that range. Space is scarce from 2 R above that threshold. Replicas do not stop there, because the disk has room.
 */
public final class DiskSpace {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);

    /** Opening a log and a state takes this much at once. */
    static final long MIN_ROOM_BYTES = 32 << 20;

    /** Room for deletes and writes under way above an eviction threshold. It is small, because the threshold may not apply. */
    private static final long EVICTION_MARGIN_BYTES = 256 << 20;

    /** More than the nodes of a machine write between two updates. */
    private static final long NEAR_EVICTION_BYTES = 8L << 30;

    /** Reads an amount of bytes from the file system. */
    interface Measure {
        long bytes() throws IOException;
    }

    private final StorageDirectory directory;
    private final NodeConfig.Storage limits;
    private final EvictionThresholds evictions;
    private final Measure freeNow;
    private final Measure capacityNow;
    private final AtomicLong free = new AtomicLong(Long.MAX_VALUE);
    private final AtomicLong capacity = new AtomicLong();
    /** Bytes that are reserved for running writes. */
    private final AtomicLong promised = new AtomicLong();

    private volatile boolean full;

    /** Null until it is asked for. */
    private String diskId;

    public DiskSpace(StorageDirectory directory, NodeConfig.Storage limits, EvictionThresholds evictions)
            throws IOException {
        this(directory, limits, evictions, directory::freeBytes, directory::capacityBytes);
    }

    DiskSpace(
            StorageDirectory directory,
            NodeConfig.Storage limits,
            EvictionThresholds evictions,
            Measure freeNow,
            Measure capacityNow)
            throws IOException {
        this.directory = directory;
        this.limits = limits;
        this.evictions = evictions;
        this.freeNow = freeNow;
        this.capacityNow = capacityNow;
        update();
    }

    /** Reads the free space from the file system. To be called every second. */
    public void update() throws IOException {
        free.set(freeNow.bytes());
        capacity.set(capacityNow.bytes());
        evictions.observe(free.get(), capacity.get());
        boolean isFullNow = !hasRoom(free.get());
        if (isFullNow != full) {
            full = isFullNow;
            if (isFullNow) {
                LOG.warn("{} takes no new data: {}", directory.root(), describeLack(free.get(), reserveBytes()));
            } else {
                LOG.info("{} has {} bytes free: the node accepts new data again", directory.root(), free.get());
            }
        }
    }

    /** Returns the part of the free space that takes no new data. */
    public long reserveBytes() {
        return reserveBytes(free.get());
    }

    private long reserveBytes(long freeBytes) {
        long threshold = evictionBytes(freeBytes);
        return Math.max(ownReserveBytes(), threshold == 0 ? 0 : threshold + EVICTION_MARGIN_BYTES);
    }

    private long ownReserveBytes() {
        return limits.reserveBytesOf(capacity.get());
    }

    private long evictionBytes(long freeBytes) {
        return evictions.nextBytes(freeBytes, capacity.get());
    }

    private boolean hasRoom(long freeBytes) {
        return freeBytes - promised.get() >= reserveBytes(freeBytes);
    }

    public boolean isFull() {
        return full;
    }

    /**
     * Counts bytes that a write will take, until they are on the disk or the write ends. Otherwise large writes that begin within a
     * second could together fill the reserve.
     *
     * @param bytes negative when they are on the disk
     */
    public void promise(long bytes) {
        promised.addAndGet(bytes);
    }

    /** Whether new data may be stored, by the file system's present free space instead of that of a second ago. */
    public boolean hasRoomNow() throws IOException {
        return hasRoom(freeNow.bytes());
    }

    public boolean isScarce() {
        return free.get() < Math.max(capacity.get() / 10, evictionBytes(free.get()) + 2 * ownReserveBytes());
    }

    public boolean isExhausted() {
        return free.get() < ownReserveBytes() / 8;
    }

    public boolean hasRoomForLogs() {
        return free.get() >= Math.max(ownReserveBytes() / 4, MIN_ROOM_BYTES);
    }

    /** Whether a replica can open at all, without a margin that keeps it from stopping again. */
    public boolean hasRoomToOpen() {
        return free.get() >= MIN_ROOM_BYTES;
    }

    /** Gives up the {@link SpareSpace} if the disk is full, and takes it again when there is room. To be called after {@link #update}. */
    public void adjustSpareSpace() throws IOException {
        SpareSpace spare = new SpareSpace(directory.root());
        spare.releaseIfNeeded(free.get());
        spare.keepIfPossible(free.get(), ownReserveBytes());
    }

    public long freeBytes() {
        return free.get();
    }

    /** Returns the free space that the node's own upkeep may use without causing an eviction. */
    public long usableBytes() {
        long freeBytes = free.get();
        return freeBytes - evictionBytes(freeBytes);
    }

    /** Returns the {@link DiskIdentity}. */
    public synchronized String diskId(String host) {
        if (diskId == null) {
            diskId = DiskIdentity.of(directory.root(), host);
        }
        return diskId;
    }

    public long capacityBytes() {
        return capacity.get();
    }

    /** Checks that new data may be stored. @throws CallException DISK_FULL if {@link #isFull} */
    public void requireRoom() {
        long freeBytes = recentFreeBytes();
        if (full || !hasRoom(freeBytes)) {
            throw diskFull(freeBytes, reserveBytes(freeBytes));
        }
    }

    /** Like {@link #requireRoom}, by the file system's present free space. */
    public void requireRoomNow() throws IOException {
        long freeBytes = freeNow.bytes();
        if (!hasRoom(freeBytes)) {
            throw diskFull(freeBytes, reserveBytes(freeBytes));
        }
    }

    /** Measures anew near an eviction threshold, because the writes of one second can exceed the margin. */
    private long recentFreeBytes() {
        long freeBytes = free.get();
        long threshold = evictionBytes(freeBytes);
        try {
            return threshold > 0 && freeBytes - threshold < NEAR_EVICTION_BYTES ? freeNow.bytes() : freeBytes;
        } catch (IOException e) {
            // The next update reports the failure.
            return freeBytes;
        }
    }

    /** Whether an entry may be written that brings no data. */
    public boolean hasRoomForEntry() {
        long freeBytes = free.get();
        return freeBytes >= entryReserveBytes(freeBytes);
    }

    private long entryReserveBytes(long freeBytes) {
        long threshold = evictionBytes(freeBytes);
        return Math.max(ownReserveBytes() / 2, threshold == 0 ? 0 : threshold + EVICTION_MARGIN_BYTES / 2);
    }

    /** @throws CallException DISK_FULL unless {@link #hasRoomForEntry} */
    public void requireRoomForEntry() {
        if (!hasRoomForEntry()) {
            throw diskFull(free.get(), entryReserveBytes(free.get()));
        }
    }

    private CallException diskFull(long freeBytes, long neededBytes) {
        return CallException.refused(ErrorCode.ERROR_CODE_DISK_FULL, describeLack(freeBytes, neededBytes));
    }

    private String describeLack(long freeBytes, long neededBytes) {
        String node = "node " + directory.identity().name() + " has " + ByteSize.format(freeBytes) + " free, and ";
        if (reserveBytes(freeBytes) > ownReserveBytes()) {
            return node + "shares its disk with the kubelet, which may evict pods below "
                    + Math.round(100.0 * evictionBytes(freeBytes) / capacity.get())
                    + "% of free space: delete data or other files, add storage nodes, or give the node a disk of its"
                    + " own. If this kubelet evicts later or never, set storage.reserve-bytes in spec.config to the"
                    + " space that must stay free";
        }
        return node + "needs " + ByteSize.format(neededBytes)
                + " (storage.reserve-bytes is " + ByteSize.format(ownReserveBytes())
                + "): delete data, add storage nodes, or give the node a larger disk; files of other programs count too";
    }
}
