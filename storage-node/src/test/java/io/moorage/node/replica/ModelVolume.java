package io.moorage.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.stripe.MemberShards;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ConfirmReleases;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ExtentSource;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * A volume with one extent in each file, its writers and its mover. Its home group is a real store that never fails, and all its extents
 * are in the groups of the {@link ModelCluster}.
 */
@NullMarked
final class ModelVolume {
    /** Gives shards of equal length for 2, 3 and 4 data shards. */
    private static final int UNIT_BYTES = 3 << 20;

    private static final long MOVE_PATIENCE_MS = 60_000;

    /** @param extent as its group stores it */
    record Placed(ModelGroup group, Extent extent) {
        ExtentKey key() {
            return keyOf(extent);
        }
    }

    private record Move(StoredExtent from, Placed to, long startedMs) {}

    private final ModelCluster cluster;
    private final GroupStore home = new GroupStore(new MemoryKeyValueStore());
    private final Volume volume;
    private final List<Move> moves = new ArrayList<>();

    /** Held by their groups, and never used. */
    private final List<Placed> abandoned = new ArrayList<>();

    private List<StoredExtent> stored = List.of();
    private List<Placed> used = List.of();
    private boolean hasReleases;
    private long index;
    private long nextId;

    ModelVolume(ModelCluster cluster) {
        this.cluster = cluster;
        apply(Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(StoreFormat.NEWEST)));
        volume = apply(Command.newBuilder()
                        .setCreateVolume(CreateVolume.newBuilder()
                                .setSpec(VolumeSpec.newBuilder().setName("v"))))
                .getVolume();
    }

    static ExtentKey keyOf(Extent extent) {
        return new ExtentKey(extent.getOwnerId(), extent.getIdHigh(), extent.getIdLow());
    }

    /** Returns the extents to which the home group refers. */
    List<Placed> used() {
        return used;
    }

    List<ExtentKey> usedIn(ModelGroup group) {
        return used.stream()
                .filter(placed -> placed.group == group)
                .map(Placed::key)
                .toList();
    }

    private Result apply(Command.Builder command) {
        CommandBatch batch = CommandBatch.newBuilder()
                .setTimestampMs(cluster.nowMs)
                .addCommands(command)
                .build();
        Result result = home.apply(1, index++, batch).results().get(0);
        assertThat(result.hasFailure()).as("%s", result).isFalse();
        return result;
    }

    private void change(Command.Builder command) {
        apply(command.setVolumeId(volume.getId()));
        apply(Command.newBuilder()
                .setVolumeId(volume.getId())
                .setSweepHistory(SweepHistory.newBuilder().setLimit(100)));
        hasReleases = true;
        try (StoreView view = home.view()) {
            stored = view.extents(volume.getId(), null, 1000).getExtentsList();
        }
        used = stored.stream().map(this::placeOf).toList();
    }

    private Placed placeOf(StoredExtent extent) {
        return new Placed(cluster.group(GroupId.of(extent.getPlace().getGroupId())), extent.getPlace());
    }

    private Placed hold(ModelGroup group, long idHigh, int bytes, Optional<ExtentSource> source) {
        Extent extent = Extent.newBuilder()
                .setIdHigh(idHigh)
                .setIdLow((1L << 40) | (++nextId << 4))
                .setLength(bytes)
                .setStoredLength(bytes)
                .build();
        HoldExtents.Builder hold = HoldExtents.newBuilder()
                .setOwner(ExtentOwner.newBuilder()
                        .setId(volume.getOwnerId())
                        .setVolumeId(volume.getId())
                        .setVolumeName("v")
                        .setHomeGroupId(GroupId.bytes(new UUID(1, 0))))
                .addExtents(extent);
        source.ifPresent(hold::setSource);
        group.submit(Command.newBuilder().setHoldExtents(hold));
        return new Placed(
                group,
                extent.toBuilder()
                        .setGroupId(group.id.toBytes())
                        .setOwnerId(volume.getOwnerId())
                        .build());
    }

    /** Writes a file to a group of copies, if a majority takes it. The writer may skip a member, or give up. */
    void upload(ModelGroup group, boolean givesUp) {
        List<ModelReplica> takers = new ArrayList<>(group.voters());
        takers.removeIf(replica -> replica.node.disk.isFull());
        int majority = group.members().size() / 2 + 1;
        if (takers.size() < majority) {
            return;
        }
        int bytes = UNIT_BYTES * (1 + cluster.random.nextInt(3));
        Placed placed = hold(group, nextId, bytes, Optional.empty());
        Extent extent = placed.extent;
        Collections.shuffle(takers, cluster.random);
        takers.stream()
                .limit(givesUp ? cluster.random.nextInt(2) : majority + cluster.random.nextInt(3))
                .filter(replica -> replica.node.disk.freeBytes() >= bytes)
                .forEach(replica -> replica.shares.store(
                        group.share(-1),
                        new ExtentRef(extent.getOwnerId(), extent.getIdHigh(), extent.getIdLow(), bytes, 0)));
        if (givesUp) {
            abandoned.add(placed);
            return;
        }
        ExtentList.Builder extents = ExtentList.newBuilder()
                .setOpenedAtMs(cluster.nowMs)
                .addExtents(extent.toBuilder().clearOwnerId());
        change(Command.newBuilder()
                .setPut(Put.newBuilder()
                        .setKey("f" + extent.getIdHigh())
                        .setContent(Content.newBuilder().setStored(extents))));
    }

    void delete(Placed file) {
        change(Command.newBuilder().setDelete(Delete.newBuilder().setKey("f" + file.extent.getIdHigh())));
    }

    /** Begins to move one extent that is elsewhere to a group. */
    void startMove(ModelGroup target) {
        stored.stream()
                .filter(extent -> placeOf(extent).group != target
                        && placeOf(extent).group.leader().isPresent())
                .filter(extent -> moves.stream().noneMatch(move -> move.from.equals(extent)))
                .findFirst()
                .ifPresent(extent -> startMove(extent, target));
    }

    private void startMove(StoredExtent extent, ModelGroup target) {
        ModelGroup from = placeOf(extent).group;
        ExtentSource source = ExtentSource.newBuilder()
                .setGroupId(from.id.toBytes())
                .addAllAddresses(
                        from.code.isPresent()
                                ? MemberShards.addresses(from.redundancy(), from.members())
                                : from.members().stream()
                                        .map(Member::getServiceAddress)
                                        .toList())
                .addExtents(extent.getPlace())
                .build();
        Placed copy =
                hold(target, extent.getExtent().getIdHigh(), extent.getExtent().getStoredLength(), Optional.of(source));
        moves.add(new Move(extent, copy, cluster.nowMs));
    }

    /** Lets the home group refer to the copies that all members have, and gives up those that take too long. */
    void finishMoves() {
        for (Move move : List.copyOf(moves)) {
            ModelGroup target = move.to.group;
            boolean isStored = target.voters().size() == target.width
                    && target.members().size() == target.width
                    && target.voters().stream().noneMatch(replica -> replica.isMissing(move.to.key()));
            if (cluster.nowMs - move.startedMs > MOVE_PATIENCE_MS || !stored.contains(move.from)) {
                moves.remove(move);
                abandoned.add(move.to);
            } else if (isStored) {
                moves.remove(move);
                change(Command.newBuilder()
                        .setMoveExtents(MoveExtents.newBuilder()
                                .setListedAtMs(move.startedMs)
                                .addExtents(MovedExtent.newBuilder()
                                        .setExtent(move.from.getExtent())
                                        .setFrom(move.from.getPlace())
                                        .setTo(move.to.extent.toBuilder()
                                                .clearLength()
                                                .clearStoredLength()))));
            }
        }
    }

    /** Delivers the home group's outbox to the groups that have a leader. */
    void deliverReleases() {
        if (!hasReleases) {
            return;
        }
        hasReleases = false;
        try (StoreView view = home.view()) {
            for (PendingRelease pending : view.releases(1000)) {
                ModelGroup group = cluster.group(GroupId.of(pending.getGroupId()));
                if (group.leader().isEmpty()) {
                    hasReleases = true;
                    continue;
                }
                group.submit(Command.newBuilder().setReleaseExtents(pending.getRelease()));
                apply(Command.newBuilder()
                        .setConfirmReleases(ConfirmReleases.newBuilder()
                                .setGroupId(pending.getGroupId())
                                .setThrough(pending.getPosition())));
            }
        }
    }

    /** Releases the abandoned extents, as the mover's audit does. */
    void audit() {
        for (Placed placed : List.copyOf(abandoned)) {
            if (placed.group.leader().isPresent()) {
                abandoned.remove(placed);
                placed.group.submit(Command.newBuilder()
                        .setReleaseExtents(ReleaseExtents.newBuilder()
                                .setOwnerId(volume.getOwnerId())
                                .addExtents(placed.extent)));
            }
        }
    }
}
