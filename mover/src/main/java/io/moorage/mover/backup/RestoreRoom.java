package io.moorage.mover.backup;

import com.google.protobuf.ByteString;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.NodeInfo;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the restore of a tiered volume from filling the disks. When they get short, it has the volume offloaded at once, and lets
 * writes wait for that. If nothing is offloaded for 15 minutes, the writes continue, and fail on a full disk as any others. Thread-safe.
 *
 * <p>Writes stop at 1.5 times a node's reserve. Other volumes can still be written then, and below twice the reserve a node frees
 * offloaded extents after one minute instead of ten. A reserve on the kubelet's disk can be a seventh of that disk, so these distances
 * from the reserve are computed from at most 1 GiB of it.
 */
@NullMarked
final class RestoreRoom implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(15);

    private static final long MAX_MARGIN_BYTES = 1 << 30;

    /** Nodes measure their free space this often. */
    private static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);

    /** The fullest disk of the volume's home group, and the volume's bytes in cold stores. */
    record Space(NodeInfo disk, long coldBytes) {}

    private final AssignedCluster cluster;
    private final String volume;
    private final Supplier<Space> measure;
    private Space space = new Space(NodeInfo.getDefaultInstance(), 0);
    private Instant lookedAt = Instant.EPOCH;
    private Instant progressedAt;

    /** The bytes admitted since the last look, and between the last two looks. The measured space may not show them yet. */
    private long admittedBytes;

    private long earlierBytes;
    private boolean hasAskedForOffloads;
    private volatile boolean isWaiting;

    RestoreRoom(AssignedCluster cluster, String volume, Supplier<Space> measure) {
        this.cluster = cluster;
        this.volume = volume;
        this.measure = measure;
        this.progressedAt = cluster.clock().instant();
    }

    static RestoreRoom of(AssignedCluster cluster, VolumeStore store) {
        ByteString home = store.volume().group().toBytes();
        return new RestoreRoom(
                cluster,
                store.volume().name(),
                () -> new Space(
                        cluster.describe().nodes().stream()
                                .filter(node -> node.replicas().stream()
                                        .anyMatch(
                                                replica -> replica.getGroupId().equals(home)))
                                .flatMap(node -> node.info().stream())
                                .min(Comparator.comparingLong(NodeInfo::getFreeBytes))
                                .orElse(NodeInfo.getDefaultInstance()),
                        ColdPlaces.coldBytes(store.replication().read())));
    }

    /** Returns a pace that also waits for room. */
    Pace limit(Pace budget) {
        return new Pace() {
            @Override
            public void take(long bytes) throws InterruptedIOException {
                budget.take(bytes);
            }

            @Override
            public void awaitRoom(long bytes) throws InterruptedIOException {
                try {
                    while (!admit(bytes)) {
                        Thread.sleep(LOOK_INTERVAL.toMillis());
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new InterruptedIOException("the restore was interrupted while it waited for room");
                }
            }

            @Override
            public long longestWrite() {
                return quarterOfMargin();
            }
        };
    }

    private synchronized long quarterOfMargin() {
        return mayOffload() ? marginBytes() / 4 : Long.MAX_VALUE;
    }

    private long marginBytes() {
        return Math.min(space.disk.getReserveBytes(), MAX_MARGIN_BYTES);
    }

    /** The wish for a new Volume may arrive after its restore has begun. */
    private boolean mayOffload() {
        return cluster.access().getColdStoresCount() > 0
                && cluster.wish(volume)
                        .map(wish -> !wish.getTiering().getStore().isEmpty())
                        .orElse(true);
    }

    /** Returns whether a write may begin now. */
    synchronized boolean admit(long bytes) {
        isWaiting = mayOffload() && mustWait(bytes, cluster.clock().instant());
        admittedBytes += isWaiting ? 0 : bytes;
        return !isWaiting;
    }

    private boolean mustWait(long bytes, Instant now) {
        if (Duration.between(lookedAt, now).abs().compareTo(LOOK_INTERVAL) >= 0) {
            Space next = measure.get();
            progressedAt = next.coldBytes > space.coldBytes ? now : progressedAt;
            space = next;
            lookedAt = cluster.clock().instant();
            earlierBytes = admittedBytes;
            admittedBytes = 0;
        }
        long left = space.disk.getFreeBytes() - earlierBytes - admittedBytes - bytes;
        long reserve = space.disk.getReserveBytes();
        if (!hasAskedForOffloads && left < Math.max(reserve + 2 * marginBytes(), space.disk.getCapacityBytes() / 5)) {
            hasAskedForOffloads = cluster.overfilling().add(volume);
        }
        if (left >= reserve + marginBytes() / 2) {
            progressedAt = now;
            return false;
        }
        return now.isBefore(progressedAt.plus(PATIENCE));
    }

    boolean isWaiting() {
        return isWaiting;
    }

    @Override
    public synchronized void close() {
        if (hasAskedForOffloads) {
            cluster.overfilling().remove(volume);
            hasAskedForOffloads = false;
        }
    }
}
