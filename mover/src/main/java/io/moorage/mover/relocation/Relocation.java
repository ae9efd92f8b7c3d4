package io.moorage.mover.relocation;

import com.google.protobuf.ByteString;
import io.moorage.admin.places.ExtentCopy;
import io.moorage.admin.places.Place;
import io.moorage.admin.places.Places;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Moves extents of a volume to another place or into another form, while the volume is in use.
 *
 * <pre>
 *   1. select    the caller lists extents at their home group                            {@link ExtentScan}
 *   2. copy      each gets a copy under a new id                                         {@link ExtentCopy}
 *   3. verify    every replica of the target has its copy or shard, and the checksum is right
 *   4. swap      the home group names the copy, if the extent is still where it was      MoveExtents
 *   5. release   the home group's outbox frees the former copy                           {@link OutboxDelivery}
 * </pre>
 *
 * <p>The process may end at any point: audits free copies that nothing refers to. A new kind of place needs a {@link Place}, and
 * nothing here. Thread-safe.
 */
@NullMarked
public final class Relocation {
    /** Recalled data must not take the last space from new data. */
    private static final int MIN_FREE_PERCENT = 10;

    private final MoorageClient client;
    private final ClusterSnapshot cluster;
    private final Places places;
    private final GroupId home;
    private final Volume volume;
    private final Pace pace;

    /**
     * Extents as their home group has listed them.
     *
     * @param listedAtMs clock of the node that listed them
     */
    public record Batch(List<StoredExtent> extents, long listedAtMs) {
        public long storedBytes() {
            return extents.stream()
                    .mapToLong(each -> each.getExtent().getStoredLength())
                    .sum();
        }
    }

    public Relocation(MoorageClient client, ClusterSnapshot cluster, GroupId home, Volume volume, Pace pace) {
        this.client = client;
        this.cluster = cluster;
        this.places = new Places(client, cluster);
        this.home = home;
        this.volume = volume;
        this.pace = pace;
    }

    /**
     * Moves extents to a group or a cold store, in the form that they have.
     *
     * @throws IOException if a cold store fails
     * @throws MoorageException if a group does not answer, or its replicas cannot copy
     */
    public void moveTo(ByteString target, Batch batch) throws IOException, InterruptedException {
        for (Map.Entry<Place, List<StoredExtent>> source : bySource(batch).entrySet()) {
            run(
                    places.of(target).copyFrom(source.getKey(), home, volume),
                    new Batch(source.getValue(), batch.listedAtMs));
        }
    }

    /** Gives the volume its own copies of extents, each in the place that has the extent. */
    public void copyInPlace(Batch batch) throws IOException, InterruptedException {
        for (Map.Entry<Place, List<StoredExtent>> source : bySource(batch).entrySet()) {
            run(
                    source.getKey().copyFrom(source.getKey(), home, volume),
                    new Batch(source.getValue(), batch.listedAtMs));
        }
    }

    /** Moves extents to the group with the most free space. Fails with DISK_FULL if no group has room. */
    public void recall(Batch batch) throws IOException, InterruptedException {
        moveTo(chooseGroup().id().toBytes(), batch);
    }

    /** Brings extents into the form that the volume's policy asks for. */
    public void rewrite(Batch batch) throws IOException, InterruptedException {
        run(new EncodedCopy(client, places, home, volume), batch);
    }

    private Map<Place, List<StoredExtent>> bySource(Batch batch) {
        return batch.extents.stream()
                .collect(Collectors.groupingBy(
                        extent -> places.of(home, extent), LinkedHashMap::new, Collectors.toList()));
    }

    private void run(ExtentCopy copy, Batch batch) throws IOException, InterruptedException {
        try (copy) {
            long bytes = 0;
            for (StoredExtent extent : batch.extents) {
                bytes += copy.bytesToCopy(extent);
            }
            // All at once, so that no open upload waits for the budget.
            pace.take(bytes);
            MoveExtents.Builder swap = MoveExtents.newBuilder().setListedAtMs(batch.listedAtMs);
            for (StoredExtent extent : batch.extents) {
                swap.addExtents(copy.add(extent, batch.listedAtMs));
            }
            copy.verify();
            Command command = Command.newBuilder()
                    .setVolumeId(volume.getId())
                    .setMoveExtents(swap)
                    .build();
            try {
                client.calls().submit(home, command, CallOptions.DEFAULT);
                copy.keep();
            } catch (RuntimeException e) {
                if (!(e instanceof MoorageException refusal) || refusal.mayHaveTakenEffect()) {
                    copy.keep();
                }
                throw e;
            }
        }
    }

    private GroupSnapshot chooseGroup() {

        GroupSnapshot homeGroup = cluster.group(home)
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE, "no node that answers holds group " + home));
        int replicas = homeGroup.replicasOf(volume);
        GroupSnapshot chosen = cluster.ledGroups().stream()
                .filter(group ->
                        group.canStoreFor(homeGroup, replicas) || group.id().equals(home))
                .filter(group -> group.freePercent() >= MIN_FREE_PERCENT && !group.hasFullMember())
                .max(Comparator.<GroupSnapshot, Boolean>comparing(group -> group.canStoreFor(homeGroup, replicas))
                        .thenComparing(group -> group.areAll(ReplicaHealth.VOTING))
                        .thenComparingInt(GroupSnapshot::freePercent))
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_DISK_FULL,
                        "cannot recall data: no group with a leader has " + MIN_FREE_PERCENT
                                + "% of its disks free; enlarge them or add nodes"));
        if (!chosen.areAll(ReplicaHealth.VOTING)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "cannot recall data while group " + chosen.id() + " lacks a replica");
        }
        return chosen;
    }
}
