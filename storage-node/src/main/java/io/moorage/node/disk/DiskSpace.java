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
 */
public final class DiskSpace {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);

    /** Opening a log and a state takes this much at once. */
    static final long MIN_ROOM_BYTES = 32 << 20;

    private final StorageDirectory directory;
    private final NodeConfig.Storage limits;
    private final AtomicLong free = new AtomicLong(Long.MAX_VALUE);
    private final AtomicLong capacity = new AtomicLong();
    /** Bytes that are reserved for running writes. */
    private final AtomicLong promised = new AtomicLong();

    private volatile boolean full;

    /** Null until it is asked for. */
    private String diskId;

    public DiskSpace(StorageDirectory directory, NodeConfig.Storage limits) throws IOException {
        this.directory = directory;
        this.limits = limits;
        update();
    }

    /** Reads the free space from the file system. To be called every second. */
    public void update() throws IOException {
        free.set(directory.freeBytes());
        capacity.set(directory.capacityBytes());
        boolean isFullNow = isBelowReserve();
        if (isFullNow != full) {
            full = isFullNow;
            if (isFullNow) {
                LOG.warn(
                        "{} has {} bytes free, less than storage.reserve-bytes = {}: the node refuses new data",
                        directory.root(),
                        free.get(),
                        reserveBytes());
            } else {
                LOG.info("{} has {} bytes free: the node accepts new data again", directory.root(), free.get());
            }
        }
    }

    public long reserveBytes() {
        return limits.reserveBytesOf(capacity.get());
    }

    private boolean isBelowReserve() {
        return free.get() - promised.get() < reserveBytes();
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
        return directory.freeBytes() - promised.get() >= reserveBytes();
    }

    public boolean isScarce() {
        return free.get() < Math.max(capacity.get() / 10, 2 * reserveBytes());
    }

    public boolean isExhausted() {
        return free.get() < reserveBytes() / 8;
    }

    public boolean hasRoomForLogs() {
        return free.get() >= Math.max(reserveBytes() / 4, MIN_ROOM_BYTES);
    }

    /** Whether a replica can open at all, without a margin that keeps it from stopping again. */
    public boolean hasRoomToOpen() {
        return free.get() >= MIN_ROOM_BYTES;
    }

    /** Gives up the {@link SpareSpace} if the disk is full, and takes it again when there is room. To be called after {@link #update}. */
    public void adjustSpareSpace() throws IOException {
        SpareSpace spare = new SpareSpace(directory.root());
        spare.releaseIfNeeded(free.get());
        spare.keepIfPossible(free.get(), reserveBytes());
    }

    public long freeBytes() {
        return free.get();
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
        if (full || isBelowReserve()) {
            throw diskFull(reserveBytes());
        }
    }

    /** Whether an entry may be written that brings no data. */
    public boolean hasRoomForEntry() {
        return free.get() >= reserveBytes() / 2;
    }

    /** @throws CallException DISK_FULL unless {@link #hasRoomForEntry} */
    public void requireRoomForEntry() {
        if (!hasRoomForEntry()) {
            throw diskFull(reserveBytes() / 2);
        }
    }

    private CallException diskFull(long neededBytes) {
        return CallException.refused(
                ErrorCode.ERROR_CODE_DISK_FULL,
                "node " + directory.identity().name() + " has " + ByteSize.format(free.get()) + " free, and needs "
                        + ByteSize.format(neededBytes)
                        + " (storage.reserve-bytes is " + ByteSize.format(reserveBytes())
                        + "): delete data, add storage nodes, or give the node a larger disk; files of other programs count too");
    }
}
