package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ConfirmReleases;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.ExtentSource;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.JoinExtents;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReleaseExtents;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.Rename;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/**
 * Random commands on a volume whose extents are in its home group and in two data groups, with releases that are delivered late and
 * repeatedly. At no time may a data group have freed an extent that the home group refers to. In the end it stores nothing else but
 * copies that another change made useless, which an audit finds.
 */
class DataGroupProperties {
    private static final String[] KEYS = {"a", "b", "c", "d"};
    private static final ByteString[] GROUPS = {
        ByteString.copyFromUtf8("data-group-one--"), ByteString.copyFromUtf8("data-group-two--")
    };

    /** A group and how far its log is. */
    private static final class Group {
        private final GroupStore store = new GroupStore(StoreFormatTest.emptyStore(StoreFormat.NEWEST));
        /** Extents that its replicas have to store. */
        private final Set<ExtentRef> files = new HashSet<>();

        private long index;

        Result apply(Command.Builder command) {
            ApplyOutcome outcome = store.apply(
                    1,
                    index++,
                    CommandBatch.newBuilder()
                            .setTimestampMs(1000 + index)
                            .addCommands(command)
                            .build());
            files.addAll(outcome.referenced());
            outcome.copies().forEach(copy -> files.add(copy.extent()));
            files.removeAll(new HashSet<>(outcome.released()));
            outcome.droppedVolumes().forEach(volume -> files.removeIf(file -> file.volumeId() == volume));
            return outcome.results().get(0);
        }
    }

    private final Group home = new Group();
    private final Map<ByteString, Group> data = new HashMap<>();
    private Random random;
    private Volume volume;
    private long nextExtent;
    /** Copies that were made and not used. */
    private final Set<ExtentRef> copies = new HashSet<>();

    @Property(tries = 300, seed = "1")
    void dataGroupsStoreWhatTheHomeGroupRefersTo(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed) {
        DataGroupProperties run = new DataGroupProperties();
        run.random = new Random(seed);
        for (ByteString group : GROUPS) {
            run.data.put(group, new Group());
        }
        run.volume = run.home
                .apply(Command.newBuilder()
                        .setCreateVolume(CreateVolume.newBuilder()
                                .setSpec(VolumeSpec.newBuilder().setName("v"))))
                .getVolume();
        for (int round = 0; round < 120; round++) {
            run.step();
            run.checkNothingIsLost();
        }
        run.forgetHistory();
        run.deliver(false);
        run.deliver(false);
        run.checkNothingIsLeft();
        run.data
                .values()
                .forEach(group -> group.files.stream()
                        .filter(run.copies::contains)
                        .toList()
                        .forEach(copy -> group.apply(Command.newBuilder()
                                .setReleaseExtents(ReleaseExtents.newBuilder()
                                        .setOwnerId(copy.volumeId())
                                        .setHeldBeforeMs(Long.MAX_VALUE)
                                        .addExtents(Extent.newBuilder()
                                                .setIdHigh(copy.idHigh())
                                                .setIdLow(copy.idLow()))))));
        run.checkNothingIsLost();
        run.apply(Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setForce(true)));
        run.deliver(false);
        run.data.values().forEach(group -> {
            assertThat(group.files).isEmpty();
            assertThat(group.store.view().extentOwners()).isEmpty();
        });
        assertThat(run.home.files).isEmpty();
        assertThat(run.home.store.view().releases(10)).isEmpty();
    }

    private void step() {
        switch (random.nextInt(13)) {
            case 0, 1, 2 ->
                apply(Command.newBuilder().setPut(Put.newBuilder().setKey(key()).setContent(content())));
            case 3 ->
                apply(Command.newBuilder()
                        .setAppend(Append.newBuilder().setKey(key()).setContent(content())));
            case 4, 5 ->
                apply(Command.newBuilder().setDelete(Delete.newBuilder().setKey(key())));
            case 6 ->
                apply(Command.newBuilder()
                        .setCopy(Copy.newBuilder().setFrom(key()).setTo(key())));
            case 7 ->
                apply(Command.newBuilder()
                        .setRename(Rename.newBuilder().setFrom(key()).setTo(key())));
            case 8 ->
                apply(
                        random.nextBoolean()
                                ? Command.newBuilder()
                                        .setCreatePin(CreatePin.newBuilder()
                                                .setName("p")
                                                .setKind(PinKind.PIN_KIND_SNAPSHOT))
                                : Command.newBuilder()
                                        .setReleasePin(ReleasePin.newBuilder().setName("p")));
            case 9 -> move();
            case 10 -> deliver(true);
            case 11 -> join();
            default ->
                apply(Command.newBuilder()
                        .setSweepHistory(SweepHistory.newBuilder().setLimit(3)));
        }
    }

    private Result apply(Command.Builder command) {
        return home.apply(command.setVolumeId(volume.getId()));
    }

    private String key() {
        return KEYS[random.nextInt(KEYS.length)];
    }

    /** Uploads one or two extents to any of the groups, as the client library does. */
    private Content content() {
        ExtentList.Builder extents = ExtentList.newBuilder().setOpenedAtMs(Long.MAX_VALUE);
        for (int i = 0; i <= random.nextInt(2); i++) {
            Extent.Builder extent = newExtent(nextExtent).setLength(1).setStoredLength(1 + random.nextInt(9));
            if (random.nextInt(3) > 0) {
                ByteString group = GROUPS[random.nextInt(GROUPS.length)];
                hold(group, extent.build(), null);
                extent.setGroupId(group);
            }
            extents.addExtents(extent);
        }
        return Content.newBuilder().setStored(extents).build();
    }

    /** @param high half of the id that copies share */
    private Extent.Builder newExtent(long high) {
        return Extent.newBuilder().setIdHigh(high).setIdLow(1L << 40 | ++nextExtent);
    }

    private void hold(ByteString group, Extent extent, ExtentSource source) {
        HoldExtents.Builder hold = HoldExtents.newBuilder()
                .setOwner(ExtentOwner.newBuilder()
                        .setId(volume.getOwnerId())
                        .setVolumeId(volume.getId())
                        .setHomeGroupId(GROUPS[0])
                        .setVolumeName("v"))
                .addExtents(extent);
        if (source != null) {
            hold.setSource(source);
        }
        data.get(group).apply(Command.newBuilder().setHoldExtents(hold));
    }

    /** Moves an extent to a data group. Sometimes it is gone, or moved already, when the copy is complete. */
    private void move() {
        List<StoredExtent> extents = referenced();
        if (extents.isEmpty()) {
            return;
        }
        StoredExtent moving = extents.get(random.nextInt(extents.size()));
        List<MovedExtent> moves = new ArrayList<>();
        for (int i = 0; i <= random.nextInt(2); i++) {
            ByteString group = GROUPS[random.nextInt(GROUPS.length)];
            Extent copy = newExtent(moving.getExtent().getIdHigh())
                    .setStoredLength(moving.getExtent().getStoredLength())
                    .setCrc32C(moving.getExtent().getCrc32C())
                    .build();
            hold(
                    group,
                    copy,
                    ExtentSource.newBuilder().addExtents(moving.getPlace()).build());
            moves.add(MovedExtent.newBuilder()
                    .setExtent(moving.getExtent())
                    .setFrom(moving.getPlace())
                    .setTo(Extent.newBuilder()
                            .setGroupId(group)
                            .setOwnerId(volume.getOwnerId())
                            .setIdHigh(copy.getIdHigh())
                            .setIdLow(copy.getIdLow()))
                    .build());
        }
        if (random.nextInt(4) == 0) {
            apply(Command.newBuilder().setDelete(Delete.newBuilder().setKey(key())));
        }
        moves.forEach(moved -> copies.add(ref(volume.getOwnerId(), moved.getTo(), moving.getExtent())));
        apply(Command.newBuilder()
                .setMoveExtents(MoveExtents.newBuilder().addAllExtents(moves).setListedAtMs(1000)));
        referenced().forEach(extent -> copies.remove(ref(volume.getOwnerId(), extent.getPlace(), extent.getExtent())));
    }

    /** Joins extents of an entry, which another command may have changed since it was read. */
    private void join() {
        String key = key();
        Entry before = entry(key);
        if (before.getExtentsCount() < 2) {
            return;
        }
        int first = random.nextInt(before.getExtentsCount() - 1);
        int end = first + 2 + random.nextInt(before.getExtentsCount() - first - 1);
        List<Extent> former = before.getExtentsList().subList(first, end);
        int length = former.stream().mapToInt(Extent::getLength).sum();
        Extent joined =
                newExtent(nextExtent).setLength(length).setStoredLength(length).build();
        if (random.nextBoolean()) {
            hold(GROUPS[0], joined, null);
            joined = joined.toBuilder().setGroupId(GROUPS[0]).build();
        }
        boolean isChanged = random.nextInt(4) == 0;
        if (isChanged) {
            apply(Command.newBuilder()
                    .setPut(Put.newBuilder()
                            .setKey(key)
                            .setContent(Content.newBuilder().setInline(ByteString.EMPTY))));
        }
        Result result = apply(Command.newBuilder()
                .setJoinExtents(JoinExtents.newBuilder()
                        .setKey(key)
                        .addAllExtents(former)
                        .setJoined(ExtentList.newBuilder().addExtents(joined).setOpenedAtMs(Long.MAX_VALUE))));
        assertThat(result.hasFailure()).as(result.toString()).isEqualTo(isChanged);
        if (isChanged) {
            assertThat(entry(key).getExtentsCount()).isZero();
            copies.add(ref(volume.getOwnerId(), joined, joined));
        } else {
            Entry after = entry(key);
            assertThat(after.getExtentsCount()).isEqualTo(before.getExtentsCount() - (end - first) + 1);
            assertThat(after.getVersion()).isEqualTo(before.getVersion());
            assertThat(after.getSize()).isEqualTo(before.getSize());
        }
    }

    private Entry entry(String key) {
        return home.store.view().stat(volume.getId(), key, 0, false).orElse(Entry.getDefaultInstance());
    }

    /** Delivers pending releases. @param careless some are delivered and not confirmed, or only to one group */
    private void deliver(boolean careless) {
        for (PendingRelease pending : home.store.view().releases(careless ? 2 : 1000)) {
            if (careless && random.nextInt(3) == 0) {
                return;
            }
            data.get(pending.getGroupId()).apply(Command.newBuilder().setReleaseExtents(pending.getRelease()));
            if (!careless) {
                home.apply(Command.newBuilder()
                        .setConfirmReleases(ConfirmReleases.newBuilder()
                                .setGroupId(pending.getGroupId())
                                .setThrough(pending.getPosition())));
            }
        }
    }

    private List<StoredExtent> referenced() {
        return home.store.view().extents(volume.getId(), null, 10_000).getExtentsList();
    }

    private void checkNothingIsLost() {
        Map<ByteString, Long> bytes = new HashMap<>();
        for (StoredExtent extent : referenced()) {
            Extent place = extent.getPlace();
            Group group = extent.hasPlace() ? data.get(place.getGroupId()) : home;
            ExtentRef file = extent.hasPlace()
                    ? ref(place.getOwnerId(), place, extent.getExtent())
                    : ref(volume.getId(), extent.getExtent(), extent.getExtent());
            assertThat(group.files).contains(file);
            assertThat(group.store.view().isReferenced(file.volumeId(), file.idHigh(), file.idLow()))
                    .isTrue();
            if (extent.hasPlace()) {
                bytes.merge(place.getGroupId(), (long) file.storedLength(), Long::sum);
            }
        }
        Map<ByteString, Long> counted = new HashMap<>();
        for (ExtentPlacement placement :
                home.store.view().volume(volume.getId()).orElseThrow().getPlacementsList()) {
            counted.put(placement.getGroupId(), placement.getStoredBytes());
        }
        assertThat(counted).isEqualTo(bytes);
        assertThat(home.store.view().checkReferences(volume.getId()).getFaultsList())
                .isEmpty();
    }

    private void forgetHistory() {
        apply(Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName("p")));
        apply(Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(10_000)));
        apply(Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(10_000)));
    }

    private void checkNothingIsLeft() {
        Map<ByteString, Set<ExtentRef>> expected = new HashMap<>();
        for (StoredExtent extent : referenced()) {
            Extent place = extent.getPlace();
            expected.computeIfAbsent(place.getGroupId(), group -> new HashSet<>())
                    .add(
                            extent.hasPlace()
                                    ? ref(place.getOwnerId(), place, extent.getExtent())
                                    : ref(volume.getId(), extent.getExtent(), extent.getExtent()));
        }
        assertThat(home.files).isEqualTo(expected.getOrDefault(ByteString.EMPTY, Set.of()));
        data.forEach((id, group) -> {
            Set<ExtentRef> used = new HashSet<>(group.files);
            used.removeAll(copies);
            assertThat(used).isEqualTo(expected.getOrDefault(id, Set.of()));
        });
    }

    private static ExtentRef ref(long owner, Extent id, Extent content) {
        return new ExtentRef(owner, id.getIdHigh(), id.getIdLow(), content.getStoredLength(), content.getCrc32C());
    }
}
