package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Keys;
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
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.MakeDirectory;
import io.moorage.protocol.v1.MoveExtents;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.MovedExtent;
import io.moorage.protocol.v1.PendingRelease;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RaiseFormat;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SetLock;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.TreeChange;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/**
 * Moves the directories of a volume of format 2 into volumes of their own, after random commands. Everything that a reader can see must be
 * as it was: all versions, and what pins protect. At no time may a file of an extent be freed that something refers to, and when all
 * volumes are deleted nothing may be left.
 */
class TreeMoveProperties {
    private static final long OLD = 0;
    private static final ByteString DATA_GROUP = ByteString.copyFromUtf8("data-group-one--");
    /** After the end of every retention that the random commands set. */
    private static final long LATE_MS = 1_000_000;

    private final MemoryKeyValueStore memory = new MemoryKeyValueStore();
    private final GroupStore store = new GroupStore(memory);
    /** Extents that replicas have to store. */
    private final Set<ExtentRef> files = new HashSet<>();

    /** Extents that were moved to a data group, as it knows them. */
    private final Set<Extent> elsewhere = new HashSet<>();

    private long timeMs;

    @Property(tries = 300, seed = "1")
    void everythingIsAsItWas(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed) {
        new TreeMoveProperties().run(new Random(seed));
    }

    private void run(Random random) {
        fill(random);
        apply(Command.newBuilder().setRaiseFormat(RaiseFormat.newBuilder().setFormat(3)));
        Map<Long, Map<String, String>> pinned = pinned();
        Map<String, Long> buckets = new TreeMap<>();
        for (String bucket : List.of("b", "c")) {
            Map<String, List<String>> expected = versions(OLD, bucket + "/");
            VersioningState versioning = versioning(bucket + "/");
            long heldBefore = volume(OLD).getLegalHolds();
            Volume created = apply(Command.newBuilder()
                            .setCreateVolume(CreateVolume.newBuilder()
                                    .setSpec(VolumeSpec.newBuilder().setName("bucket-" + bucket))))
                    .getVolume();
            buckets.put(bucket, created.getId());
            TreeChange moved;
            do {
                moved = apply(Command.newBuilder()
                                .setMoveTree(MoveTree.newBuilder()
                                        .setDirectory(bucket + "/")
                                        .setToVolumeId(created.getId())
                                        .setLimit(1 + random.nextInt(4))))
                        .getTree();
                relocate(random);
                checkFiles();
                assertThat(pinned()).isEqualTo(pinned);
            } while (moved.getMore());
            assertThat(versions(created.getId(), "")).isEqualTo(expected);
            assertThat(versions(OLD, bucket + "/")).isEmpty();
            assertThat(versioning(bucket + "/")).isEqualTo(VersioningState.VERSIONING_STATE_UNVERSIONED);
            Volume filled = volume(created.getId());
            assertThat(filled.getSpec().getVersioning()).isEqualTo(versioning);
            assertThat(filled.getLegalHolds() + volume(OLD).getLegalHolds()).isEqualTo(heldBefore);
        }
        moveHiddenEntries(buckets.get("c"));
        assertThat(volume(OLD).getUsage().getLogicalBytes()).isZero();
        assertThat(volume(OLD).getUsage().getEntries()).isZero();
        assertThat(volume(OLD).getUsage().getKeptVersions()).isZero();
        useMovedEntries(random, buckets.get("b"));
        deleteAll(random, buckets);
    }

    private void fill(Random random) {
        VersionedCommands commands = new VersionedCommands(random.nextLong(), 2);
        VersionModel model = new VersionModel(2);
        apply(VersionedCommands.createVolume());
        apply(Command.newBuilder().setMakeDirectory(MakeDirectory.newBuilder().setKey("b/")));
        for (int round = 2; round < 30; round++) {
            CommandBatch batch = commands.batch(model, round);
            List<Result> results = apply(batch);
            for (int i = 0; i < results.size(); i++) {
                model.apply(
                        batch.getCommands(i),
                        results.get(i).getVersion(),
                        store.position().timeMs());
            }
            storeExtents(random, OLD, random.nextBoolean() ? "b/" : "c/", random.nextBoolean() ? "b/" : "c/");
        }
    }

    /** Changes files with extents in extent files, which share them across directories. */
    private void storeExtents(Random random, long volume, String from, String to) {
        String key = from + "large" + random.nextInt(3);
        Command.Builder command = Command.newBuilder().setVolumeId(volume);
        switch (random.nextInt(4)) {
            case 0, 1 -> {
                ExtentList.Builder extents = ExtentList.newBuilder().setOpenedAtMs(Long.MAX_VALUE);
                for (int i = 0; i <= random.nextInt(2); i++) {
                    extents.addExtents(Extent.newBuilder()
                            .setIdHigh(random.nextLong())
                            .setIdLow(random.nextLong() | 1 << 16)
                            .setLength(5)
                            .setStoredLength(7));
                }
                apply(command.setPut(Put.newBuilder()
                        .setKey(key)
                        .setContent(Content.newBuilder().setStored(extents))));
            }
            case 2 -> apply(command.setCopy(Copy.newBuilder().setFrom(key).setTo(to + "large" + random.nextInt(3))));
            default -> apply(command.setDelete(Delete.newBuilder().setKey(key)));
        }
        checkFiles();
    }

    private void moveHiddenEntries(long volume) {
        long hidden = volume(OLD).getUsage().getHiddenEntries();
        apply(Command.newBuilder()
                .setHidden(true)
                .setMoveTree(MoveTree.newBuilder()
                        .setDirectory("\u0001parts/")
                        .setToVolumeId(volume)
                        .setToDirectory("\u0001moved/")
                        .setLimit(1000)));
        assertThat(volume(volume).getUsage().getHiddenEntries()).isEqualTo(hidden);
        assertThat(store.view()
                        .list(volume, "\u0001moved/1/", "", "", 1000, 0, true)
                        .entries())
                .hasSize((int) hidden);
    }

    /** Moves an extent of the old volume to a data group, as balancing does. Other volumes may have borrowed it. */
    private void relocate(Random random) {
        List<StoredExtent> stored = store.view().extents(OLD, null, 1000).getExtentsList();
        if (stored.isEmpty()) {
            return;
        }
        StoredExtent moving = stored.get(random.nextInt(stored.size()));
        if (!moving.hasPlace()) {
            Extent place = moving.getExtent().toBuilder()
                    .clearStoredLength()
                    .clearCrc32C()
                    .setGroupId(DATA_GROUP)
                    .setOwnerId(volume(OLD).getOwnerId())
                    .build();
            apply(Command.newBuilder()
                    .setMoveExtents(MoveExtents.newBuilder()
                            .setListedAtMs(Long.MAX_VALUE)
                            .addExtents(MovedExtent.newBuilder()
                                    .setExtent(moving.getExtent())
                                    .setTo(place))));
            elsewhere.add(place);
        }
    }

    private void confirmReleases() {
        Set<Extent> released = new HashSet<>();
        for (PendingRelease pending : store.view().releases(1000)) {
            pending.getRelease()
                    .getExtentsList()
                    .forEach(extent -> released.add(extent.toBuilder()
                            .setGroupId(DATA_GROUP)
                            .setOwnerId(pending.getRelease().getOwnerId())
                            .build()));
            apply(Command.newBuilder()
                    .setConfirmReleases(
                            ConfirmReleases.newBuilder().setGroupId(DATA_GROUP).setThrough(pending.getPosition())));
        }
        assertThat(released).isEqualTo(elsewhere);
    }

    private void useMovedEntries(Random random, long volume) {
        apply(Command.newBuilder()
                .setVolumeId(volume)
                .setCreatePin(CreatePin.newBuilder().setName("new")));
        Map<Long, Map<String, String>> pinned = pinned();
        for (int i = 0; i < 10; i++) {
            storeExtents(random, volume, "", "");
            assertThat(pinned()).isEqualTo(pinned);
        }
    }

    private void deleteAll(Random random, Map<String, Long> buckets) {
        timeMs = LATE_MS;
        Set<Long> volumes = new HashSet<>(buckets.values());
        volumes.add(OLD);
        volumes.forEach(this::endLegalHolds);
        if (random.nextBoolean()) {
            releasePins(OLD);
            sweep();
        }
        if (volume(OLD).getLentExtents() > 0) {
            assertThat(delete(OLD).getFailure().getMessage()).contains("moved from it to other volumes");
        }
        for (long bucket : buckets.values()) {
            assertThat(delete(bucket).hasFailure()).isFalse();
            checkFiles();
        }
        while (store.view().hasLoansOfDeletedVolumes()) {
            apply(Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(2)));
            checkFiles();
        }
        assertThat(volume(OLD).getLentExtents()).isZero();
        releasePins(OLD);
        sweep();
        assertThat(volume(OLD).getUsage()).isEqualTo(VolumeUsage.getDefaultInstance());
        assertThat(files).isEmpty();
        confirmReleases();
        assertThat(delete(OLD).hasFailure()).isFalse();
        for (Map.Entry<Family, Map<String, String>> family :
                GroupStoreProperties.dump(memory).entrySet()) {
            assertThat(family.getValue()).as("%s", family.getKey()).hasSize(family.getKey() == Family.META ? 2 : 0);
        }
    }

    private void endLegalHolds(long volume) {
        store.view().versions(volume, "", "", "", 0, 1000).getVersionsList().forEach(version -> {
            if (version.getEntry().getLock().getLegalHold()) {
                apply(Command.newBuilder()
                        .setVolumeId(volume)
                        .setSetLock(SetLock.newBuilder()
                                .setKey(version.getEntry().getKey())
                                .setVersion(selector(version.getEntry()))
                                .setLegalHold(false)));
            }
        });
    }

    private void releasePins(long volume) {
        store.view()
                .pins(volume)
                .forEach(pin -> apply(Command.newBuilder()
                        .setVolumeId(volume)
                        .setReleasePin(ReleasePin.newBuilder().setName(pin.getName()))));
    }

    private void sweep() {
        for (int i = 0; i < 2; i++) {
            apply(Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(10_000)));
        }
    }

    private Result delete(long volume) {
        return apply(Command.newBuilder()
                .setVolumeId(volume)
                .setDeleteVolume(DeleteVolume.newBuilder().setForce(true)));
    }

    private Result apply(Command.Builder command) {
        return apply(CommandBatch.newBuilder()
                        .setTimestampMs(timeMs)
                        .addCommands(command)
                        .build())
                .get(0);
    }

    private List<Result> apply(CommandBatch batch) {
        ApplyOutcome outcome = store.apply(1, store.position().index() + 1, batch);
        files.addAll(outcome.referenced());
        files.removeAll(new HashSet<>(outcome.released()));
        outcome.droppedVolumes().forEach(volume -> files.removeIf(file -> file.volumeId() == volume));
        return outcome.results();
    }

    private VersioningState versioning(String directory) {
        byte[] record = memory.get(Family.META, Keys.versioning(OLD, directory));
        return record == null ? VersioningState.VERSIONING_STATE_UNVERSIONED : VersioningState.forNumber(record[0]);
    }

    private Volume volume(long id) {
        return store.view().volume(id).orElseThrow();
    }

    /** Describes all versions below a prefix by their keys without the prefix, newest first. */
    private Map<String, List<String>> versions(long volume, String prefix) {
        Map<String, List<String>> versions = new TreeMap<>();
        StoreView view = store.view();
        for (EntryVersion version :
                view.versions(volume, prefix, "", "", 0, 1000).getVersionsList()) {
            Entry listed = version.getEntry();
            if (!listed.getKey().equals(prefix)) {
                Entry entry = view.version(volume, listed.getKey(), selector(listed), false)
                        .orElseThrow();
                versions.computeIfAbsent(listed.getKey().substring(prefix.length()), key -> new ArrayList<>())
                        .add(version.getLatest() + " " + describe(view, volume, entry));
            }
        }
        return versions;
    }

    /** Describes what each pin of each volume shows. */
    private Map<Long, Map<String, String>> pinned() {
        Map<Long, Map<String, String>> pinned = new TreeMap<>();
        StoreView view = store.view();
        for (Volume volume : view.volumes()) {
            for (Pin pin : view.pins(volume.getId())) {
                Map<String, String> entries = new TreeMap<>();
                view.list(volume.getId(), "", "", "", 1000, pin.getVersion(), false)
                        .entries()
                        .forEach(listed -> entries.put(
                                listed.getKey(),
                                describe(
                                        view,
                                        volume.getId(),
                                        view.stat(volume.getId(), listed.getKey(), pin.getVersion(), false)
                                                .orElseThrow())));
                pinned.put(pin.getVersion(), entries);
            }
        }
        return pinned;
    }

    /** Describes an entry by its fields and its content, wherever that is. */
    private static String describe(StoreView view, long volume, Entry entry) {
        StringBuilder content = new StringBuilder();
        for (Extent extent : entry.getExtentsList()) {
            content.append(
                    extent.getInline()
                            ? view.inline(volume, extent).orElseThrow().toStringUtf8()
                            : "[" + extent.getIdHigh() + " " + extent.getIdLow() + "]");
        }
        return content + " "
                + entry.toBuilder()
                        .clearKey()
                        .clearExtents()
                        .clearCurrentSince()
                        .build();
    }

    /** Checks that replicas store every extent that a reader may be sent to. */
    private void checkFiles() {
        store.view()
                .volumes()
                .forEach(volume -> assertThat(
                                store.view().checkReferences(volume.getId()).getFaultsList())
                        .as("volume %s", volume.getSpec().getName())
                        .isEmpty());
        StoreView view = store.view();
        Set<ExtentRef> stored = new HashSet<>();
        view.forEachExtent(stored::add);
        assertThat(files).containsAll(stored);
        for (Volume volume : view.volumes()) {
            view.forEachEntry(volume.getId(), "", entry -> {
                for (Extent extent : entry.getExtentsList()) {
                    if (!extent.getGroupId().isEmpty()) {
                        assertThat(elsewhere).contains(place(extent));
                    } else if (!extent.getInline()) {
                        // The owner id of an extent in its own volume is 0, and so is the id of the old volume here.
                        assertThat(List.of(extent.getOwnerId(), volume.getId()))
                                .anyMatch(owner -> view.isReferenced(owner, extent.getIdHigh(), extent.getIdLow()));
                    }
                }
                return true;
            });
        }
    }

    private static Extent place(Extent located) {
        return Extent.newBuilder()
                .setGroupId(located.getGroupId())
                .setOwnerId(located.getOwnerId())
                .setIdHigh(located.getIdHigh())
                .setIdLow(located.getIdLow())
                .build();
    }

    private static VersionSelector selector(Entry entry) {
        return VersionSelector.newBuilder().setVersion(entry.getVersion()).build();
    }
}
