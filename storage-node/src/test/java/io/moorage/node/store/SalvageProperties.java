package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.encryption.SealedStore;
import io.moorage.node.extent.ExtentKey;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.extent.ExtentWriter;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.Mutation;
import io.moorage.node.kv.Manifest;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.ReplicaData;
import io.moorage.node.replica.ReplicaResources;
import io.moorage.node.replica.StateSalvage;
import io.moorage.node.replica.TestReplicaResources;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.SystemFiles;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.BuildTree;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Delete;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.ReplicaKeys;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.jspecify.annotations.NullMarked;

/** Damages one file of a state, salvages it with the end of its log, and compares the result with the undamaged state in memory. */
@NullMarked
class SalvageProperties {
    private static final UUID GROUP = new UUID(0, 1);

    @Property(tries = 3, seed = "1", shrinking = ShrinkingMode.OFF)
    void everyFileIsRightOrNamedAndTheStateWorksOn(@ForAll long seed) throws IOException {
        run(seed, false, false);
    }

    @Property(tries = 3, seed = "1", shrinking = ShrinkingMode.OFF)
    void unflushedCommandsHaveTheirOriginalEffectOrAreNamed(@ForAll long seed) throws IOException {
        run(seed, true, false);
    }

    @Property(tries = 1, seed = "2", shrinking = ShrinkingMode.OFF)
    void aRunningRestoreLeavesTheNotes(@ForAll long seed) throws IOException {
        run(seed, true, true);
    }

    /** In the first history, an unfinished clone has deleted a file of its source. In the second one, it has replaced one. */
    @Example
    void aCloneThatHasLostItsNotesDoesNotInheritChangedKeys() throws IOException {
        run(119, false, false);
        run(-2623, true, true);
    }

    private static void run(long seed, boolean hasTail, boolean isRestoring) throws IOException {
        Path directory = Files.createTempDirectory("salvage");
        try (RocksResources rocks = new RocksResources(8 << 20, 32 << 20);
                PeerClient peers = new PeerClient(null)) {
            new Trial(seed, hasTail, directory, TestReplicaResources.of(rocks, peers, directory)).run(isRestoring);
        } finally {
            DurableFiles.deleteTree(directory);
        }
    }

    private static final class Trial {
        private final Random random;
        private final Path directory;
        private final Path state;
        private final ReplicaResources resources;
        private final TreeSimulation tree;
        private final boolean hasTail;
        private final int pageFanOut;
        private final TreeStore original;

        /** The original, up to the first log entry that the salvage has reported as lost. */
        private TreeStore model;

        /** The salvaged state. */
        private KeyValueStore records;

        private int flushedEntries;
        private boolean losesEntry;
        private long bulk;
        private String damage = "";
        private int unreadable;

        /** Whether the state has a second copy of all that was damaged. */
        private boolean isCopied;

        Trial(long seed, boolean hasTail, Path directory, ReplicaResources resources) {
            this.random = new Random(seed * 0x9E3779B97F4A7C15L);
            this.directory = directory;
            this.state = directory.resolve("state");
            this.resources = resources;
            this.hasTail = hasTail;
            // A replay uses the real fan-out.
            this.pageFanOut = hasTail ? ExtentPages.FAN_OUT : 4;
            this.tree = new TreeSimulation(seed, true, pageFanOut, StoreFormat.NEWEST);
            this.original = tree.group;
            this.model = original;
        }

        void run(boolean isRestoring) throws IOException {
            if (random.nextBoolean()) {
                DataKey key = DataKey.random();
                resources.keys().learn(key);
                resources
                        .keys()
                        .store(
                                GROUP,
                                ReplicaKeys.newBuilder()
                                        .setRing(KeyRing.newBuilder().setActiveId(key.id()))
                                        .build());
            }
            MixedCommands mixed = new MixedCommands(model, random);
            fill(mixed);
            flushedEntries = model.log.size();
            Map<Long, Long> extents = new TreeMap<>(model.ownersOfExtents);
            if (isRestoring) {
                restoreInSteps();
            }
            for (int i = 0; hasTail && !isRestoring && i < 90; i++) {
                switch (random.nextInt(5)) {
                    case 0 -> model.apply(bulk, change());
                    case 1, 2 -> tree.step();
                    default -> mixed.step();
                }
                extents.putAll(model.ownersOfExtents);
            }
            storeExtents(extents);
            Path whole = Files.move(state, directory.resolve("whole"));
            for (int i = 0; i < 8; i++) {
                Files.createDirectory(state);
                for (Path file : SystemFiles.listOthers(whole)) {
                    Files.copy(file, state.resolve(file.getFileName()));
                }
                damage();
                salvage();
                DurableFiles.deleteTree(state);
                DurableFiles.deleteTree(directory.resolve("aside"));
            }
        }

        /** Both phases of the restore get about as many log entries. */
        private void restoreInSteps() {
            try (StoreView view = model.store.view()) {
                model.apply(
                        bulk,
                        SingleVolume.startRestore(
                                bulk, view.snapshots(bulk).get(0).getVersion(), "", "undo"));
            }
            while (model.store.restoringVolumes().contains(bulk)) {
                model.apply(bulk, SingleVolume.continueRestore(bulk, 10));
            }
            losesEntry = true;
        }

        private void salvage() throws IOException {
            unreadable = 0;
            int end = original.log.size() - 1;
            int gap = losesEntry || (hasTail && random.nextInt(3) == 0) ? random.nextInt(flushedEntries, end + 1) : -1;
            String loss;
            try (ReplicaData data = new ReplicaData(GROUP, directory, resources)) {
                new Manifest(state).mend();
                try (StateSalvage interrupted = data.beginSalvage()) {
                    if (random.nextInt(8) == 0) {
                        interrupted.copyRecords();
                    }
                }
                try (StateSalvage salvage = data.beginSalvage()) {
                    salvage.copyRecords();
                    for (int index = flushedEntries; index <= end; index++) {
                        if (index != gap) {
                            salvage.apply(
                                    1,
                                    index,
                                    ByteBuffer.wrap(original.log.get(index).toByteArray()));
                        }
                    }
                    loss = salvage.repair(end, true);
                    salvage.commit(Files.createDirectory(directory.resolve("aside")));
                }
            }
            assertThat(directory.resolve("aside/state")).isNotEmptyDirectory();
            boolean areAllNamed = !loss.contains("some ");
            Matcher stop = Pattern.compile("from log entry (\\d+) on").matcher(loss);
            int replayed = stop.find() ? Integer.parseInt(stop.group(1)) : end + 1;
            damage += ", gap " + gap + ": " + loss;
            assertThat(replayed).as(damage).isBetween(flushedEntries, gap < 0 ? end + 1 : gap);
            if (isCopied) {
                assertThat(replayed).as(damage).isEqualTo(gap < 0 ? end + 1 : gap);
            }
            model = new TreeStore(pageFanOut);
            model.uploaded.addAll(original.uploaded);
            original.log.subList(0, replayed).forEach(batch -> model.apply(batch.toBuilder()));
            records = open();
            try (GroupStore salvaged = new GroupStore(records, pageFanOut)) {
                // The hash covers each record that a command has written, and each result.
                assertThat(salvaged.position().hash())
                        .as(damage)
                        .isEqualTo(model.store.position().hash());
                assertThat(salvaged.position().index()).isEqualTo(end);
                try (StoreView before = model.store.view();
                        StoreView after = salvaged.view()) {
                    for (Volume volume : live(before)) {
                        compare(before, after, volume.getId(), 0, areAllNamed);
                        if (replayed <= end) {
                            assertLostChangesAreNamed(before, after, volume.getId(), gap);
                        }
                        before.snapshots(volume.getId())
                                .forEach(pin -> compare(before, after, volume.getId(), pin.getVersion(), areAllNamed));
                    }
                    before.forEachExtent(extent -> {
                        // The extent of another group has no bytes here.
                        assertThat(extent.volumeId() < 0
                                        || after.isReferenced(extent.volumeId(), extent.idHigh(), extent.idLow()))
                                .as(damage)
                                .isTrue();
                        return true;
                    });
                }
                if (isCopied) {
                    assertThat(unreadable).as(damage).isZero();
                }
                if (damage.contains(".blob") && resources.keys().active(GROUP).isEmpty()) {
                    assertThat(areAllNamed).isTrue();
                    // One content, which a clone and a snapshot may share.
                    assertThat(unreadable <= 3 || hasTail || !damage.startsWith("flip"))
                            .as(damage)
                            .isTrue();
                }

                assertConsistent(salvaged);
                try (StoreView view = salvaged.view()) {
                    for (Volume volume : replayed <= end ? live(view) : List.<Volume>of()) {
                        assertThat(TreeStore.entries(view, volume.getId(), 0).keySet())
                                .as("%s: after the background steps", damage)
                                .anyMatch(key -> key.contains("all changes from log entry"));
                    }
                }
                workOn(salvaged);
            }
        }

        /** Nothing can name the files of a missing entry. A key that outlives its lease is not lost. */
        private void assertLostChangesAreNamed(StoreView before, StoreView after, long volume, int gap) {
            List<Entry> present = notes(volume);
            assertThat(present)
                    .extracting(Entry::getKey)
                    .as(damage)
                    .anyMatch(key -> key.contains("all changes from log entry"));
            if (LargeRestore.isWriting(after.volume(volume).orElseThrow().getRestore())) {
                assertThat(after.checkReferences(volume).getDamagedList())
                        .as(damage)
                        .isNotEmpty();
            }
            List<String> named = present.stream()
                    .filter(note -> note.getKey().contains(": change of "))
                    .map(note -> PercentCoding.decode(note.getMetadata(0).getValue()))
                    .toList();
            try (StoreView last = original.store.view()) {
                if (after.volume(volume).orElseThrow().hasTree()) {
                    assertThat(after.volume(volume).orElseThrow().getTree().getNextFileId())
                            .as("mounts still use the ids of lost files")
                            .isGreaterThanOrEqualTo(
                                    last.volume(volume).orElseThrow().getTree().getNextFileId());
                }
                Map<String, ByteString> kept = files(model, before, volume);
                Map<String, ByteString> acknowledged = files(original, last, volume);
                for (String key : Sets.union(kept.keySet(), acknowledged.keySet())) {
                    if (gap < 0
                            && !key.startsWith("leased-")
                            && !Objects.equals(kept.get(key), acknowledged.get(key))) {
                        assertThat(named)
                                .as("%s: %s", damage, key)
                                .anyMatch(name -> key.startsWith(name) || key.contains("/" + name));
                    }
                }
            }
        }

        /** Reads the records, because the listing of a half restored volume shows its former state. */
        private List<Entry> notes(long volume) {
            List<Entry> notes = new ArrayList<>();
            byte[] first = Keys.entry(volume, Keys.utf8(LostContent.NOTE_PREFIX));
            records.forEach(
                    Family.HEAD,
                    first,
                    Keys.after(first),
                    (key, value) -> notes.add(EntryRecords.parse(value).toBuilder()
                            .setKey(Keys.keyOfEntry(key))
                            .build()));
            return notes;
        }

        private static Map<String, ByteString> files(TreeStore group, StoreView view, long volume) {
            return Maps.transformValues(
                    Maps.filterKeys(TreeStore.entries(view, volume, 0), key -> !key.endsWith("/")),
                    entry -> group.content(view, volume, entry));
        }

        private KeyValueStore open() throws IOException {
            KeyValueStore stored = RocksKeyValueStore.open(state, resources.rocks());
            return resources
                    .keys()
                    .active(GROUP)
                    .map(key -> SealedStore.open(stored, key))
                    .orElse(stored);
        }

        /** Writes three generations of tables, in which later ones replace and delete records of earlier ones. */
        private void fill(MixedCommands mixed) throws IOException {
            for (int i = 0; i < 30; i++) {
                tree.step();
                mixed.step();
            }
            long volume = model.create(VolumeSpec.newBuilder()
                    .setName("bulk")
                    .setVersioningValue(random.nextInt(2))
                    .setMountable(random.nextBoolean())
                    .setChanges(ChangeRetention.newBuilder().setMaxCount(random.nextBoolean() ? 0 : 100)));
            bulk = volume;
            try (KeyValueStore disk = open()) {
                for (int count : new int[] {500, 100, 30}) {
                    CommandBatch.Builder batch = CommandBatch.newBuilder();
                    for (int i = 0; i < count; i++) {
                        batch.addCommands(change().setVolumeId(volume));
                    }
                    model.apply(batch);
                    if (count == 500) {
                        model.apply(
                                volume,
                                Command.newBuilder()
                                        .setCreatePin(CreatePin.newBuilder()
                                                .setName("s")
                                                .setKind(PinKind.PIN_KIND_SNAPSHOT)));
                    } else if (count == 100) {
                        long clone = model.apply(
                                        volume,
                                        SingleVolume.startClone(
                                                volume,
                                                0,
                                                VolumeSpec.newBuilder().setName("copy")))
                                .getVolume()
                                .getId();
                        model.apply(clone, SingleVolume.continueClone(clone, 1000));
                    }
                    tree.step();
                    mixed.step();
                    flush(disk);
                }
            }
            new Manifest(state).updateCopy();
        }

        private Command.Builder change() {
            String key = "directory-" + random.nextInt(4) + "/file-" + random.nextInt(100);
            if (random.nextInt(6) == 0) {
                return delete(key);
            }
            byte[] bytes = new byte[random.nextInt(4) == 0 ? 2000 : 50];
            random.nextBytes(bytes);
            ByteString content = ByteString.copyFrom(bytes);
            return Command.newBuilder()
                    .setPut(Put.newBuilder()
                            .setKey(key)
                            .setContent(
                                    random.nextInt(40) == 0
                                            ? model.upload(content, 1000)
                                            : Content.newBuilder()
                                                    .setInline(content)
                                                    .build()));
        }

        private static Command.Builder delete(String key) {
            return Command.newBuilder().setDelete(Delete.newBuilder().setKey(key));
        }

        private void flush(KeyValueStore disk) {
            List<Mutation> changes = new ArrayList<>();
            for (Family family : Family.values()) {
                disk.forEach(family, new byte[0], Keys.END, (key, value) -> {
                    if (model.records.get(family, key) == null) {
                        changes.add(new Mutation(family, key, null));
                    }
                });
                model.records.forEach(family, new byte[0], Keys.END, (key, value) -> {
                    if (!Arrays.equals(value, disk.get(family, key))) {
                        changes.add(new Mutation(family, key, value));
                    }
                });
            }
            disk.write(List.of(), changes);
            disk.flush();
        }

        private void storeExtents(Map<Long, Long> owners) throws IOException {
            try (ExtentStore extents = ExtentStore.open(
                    directory.resolve(Replica.EXTENTS),
                    resources.extentOptions(),
                    resources.clock(),
                    Runnable::run,
                    (file, channel) -> {},
                    resources.rocks())) {
                for (Map.Entry<Long, Long> extent :
                        Maps.filterValues(owners, owner -> owner >= 0).entrySet()) {
                    ByteString bytes = model.uploaded.get(extent.getKey().intValue() - 1);
                    ExtentWriter writer =
                            extents.create(new ExtentKey(extent.getValue(), extent.getKey(), 1L << 40), bytes.size());
                    writer.write(bytes.asReadOnlyByteBuffer());
                    writer.finish(bytes.size(), Crc32c.of(bytes)).join();
                }
            }
        }

        private void damage() throws IOException {
            String kind = random.nextInt(4) > 0
                    ? ".sst"
                    : List.of(".blob", ".blob", "MANIFEST", "CURRENT").get(random.nextInt(4));
            List<Path> files = SystemFiles.listOthers(state).stream()
                    .filter(file -> file.getFileName().toString().contains(kind))
                    .sorted(Comparator.comparingLong(file -> file.toFile().length()))
                    .toList();
            // Larger files are hit more often.
            int drawn = random.nextInt(files.size());
            Path file = files.get(Math.max(drawn, random.nextInt(files.size())));
            byte[] bytes = Files.readAllBytes(file);
            isCopied = !kind.startsWith(".")
                    || Pattern.compile("name(LEASES|SESSIONS|PINS|default)")
                            .matcher(new String(bytes, StandardCharsets.ISO_8859_1))
                            .find();
            int at = (int) (random.nextDouble() * bytes.length);
            String how = List.of("flip", "flip", "zero", "cut", "delete").get(random.nextInt(5));
            damage = how + " " + file.getFileName() + " at " + at + " of " + bytes.length;
            bytes[at] ^= (byte) 0x10;
            if (how.equals("zero")) {
                Arrays.fill(bytes, at, Math.min(bytes.length, at + 4096), (byte) 0);
            }
            Files.write(file, how.equals("cut") ? Arrays.copyOf(bytes, at) : bytes);
            if (how.equals("delete")) {
                Files.delete(file);
            }
        }

        private void compare(StoreView before, StoreView after, long volume, long asOf, boolean areAllNamed) {
            Map<String, Entry> expected = TreeStore.entries(before, volume, asOf);
            List<Entry> present = notes(volume);
            TreeStore.entries(after, volume, asOf).forEach((key, entry) -> {
                Entry former = expected.remove(key);
                if (isUnreadable(after, volume, entry)) {
                    unreadable += key.startsWith(LostContent.NOTE_PREFIX) ? 0 : 1;
                    assertThatThrownBy(() -> model.content(after, volume, entry))
                            .isInstanceOf(LostContent.class);
                } else if (entry.getKind() == EntryKind.ENTRY_KIND_FILE) {
                    assertThat(former).as("%s: %s has come back", damage, key).isNotNull();
                    assertThat(model.content(after, volume, entry))
                            .as("%s: %s", damage, key)
                            .isEqualTo(model.content(before, volume, former));
                }
            });
            for (String key : expected.keySet()) {
                unreadable++;
                assertThat(!areAllNamed && present.stream().anyMatch(note -> names(note, key)))
                        .as("%s: %s as of %d is gone without a word", damage, key, asOf)
                        .isTrue();
            }
        }

        private static boolean names(Entry note, String key) {
            if (!note.getKey().startsWith(LostContent.NOTE_PREFIX)
                    || !note.getKey().contains(" to ")) {
                return false;
            }
            String to = PercentCoding.decode(note.getMetadata(1).getValue());
            return PercentCoding.decode(note.getMetadata(0).getValue()).compareTo(key) <= 0
                    && (to.isEmpty() || key.compareTo(to) <= 0);
        }

        private static boolean isUnreadable(StoreView view, long volume, Entry entry) {
            return view.locate(volume, entry).getExtentsList().stream()
                    .anyMatch(extent -> extent.getInline() && view.isUnreadable(volume, extent));
        }

        /** Appends to each unreadable file, and then replaces or deletes it. */
        private void workOn(GroupStore store) {
            try (StoreView view = store.view()) {
                for (Volume volume : live(view)) {
                    long id = volume.getId();
                    if (volume.hasTree()) {
                        assertOnlyRootSeesLostNames(TreeStore.entries(view, id, 0));
                    }
                    TreeStore.entries(view, id, 0).forEach((key, entry) -> {
                        if (isUnreadable(view, id, entry) && !key.startsWith("held/")) {
                            Result appended = apply(
                                    store,
                                    id,
                                    Command.newBuilder()
                                            .setAppend(Append.newBuilder()
                                                    .setKey(key)
                                                    .setContent(Content.newBuilder()
                                                            .setInline(ByteString.copyFromUtf8("x")))));
                            if (entry.getExtentsCount() == 1 && !entry.hasPosix()) {
                                assertThat(appended.getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_CORRUPT);
                            }
                            assertThat(apply(
                                                    store,
                                                    id,
                                                    random.nextBoolean() ? delete(key) : SingleVolume.put(key, "new"))
                                            .getFailure()
                                            .getMessage())
                                    .as(damage)
                                    .isEmpty();
                        }
                    });
                }
            }
            apply(store, 0, SingleVolume.sweep(1000));
            assertConsistent(store);
        }

        private static void assertOnlyRootSeesLostNames(Map<String, Entry> entries) {
            for (String key : entries.keySet()) {
                if (key.startsWith(LostContent.NOTE_PREFIX) && (key.contains("%2F") || key.contains("a file named"))) {
                    assertThat(entries.get(TreePaths.parent(key)))
                            .as(key)
                            .extracting(Entry::getPosix)
                            .matches(fields -> fields.getFileId() > 0
                                    && fields.getUid() == 0
                                    && (fields.getMode() & 0777) == 0700);
                }
            }
        }

        private void assertConsistent(GroupStore store) {
            while (store.copyingVolumes().size()
                            + store.restoringVolumes().size()
                            + store.buildingVolumes().size()
                    > 0) {
                store.copyingVolumes().forEach(id -> apply(store, id, SingleVolume.continueClone(id, 1000)));
                store.restoringVolumes().forEach(id -> apply(store, id, SingleVolume.continueRestore(id, 1000)));
                store.buildingVolumes()
                        .forEach(id -> apply(
                                store,
                                id,
                                Command.newBuilder()
                                        .setBuildTree(BuildTree.newBuilder().setLimit(1000))));
            }
            try (StoreView view = store.view()) {
                live(view)
                        .forEach(volume -> assertThat(
                                        view.checkReferences(volume.getId()).getFaultsList())
                                .as(damage)
                                .isEmpty());
            }
        }

        private static List<Volume> live(StoreView view) {
            return view.volumes().stream()
                    .filter(volume -> !volume.hasTombstone())
                    .toList();
        }

        private static Result apply(GroupStore store, long volume, Command.Builder command) {
            return store.apply(
                            1,
                            store.position().index() + 1,
                            CommandBatch.newBuilder()
                                    .addCommands(command.setVolumeId(volume))
                                    .build())
                    .results()
                    .get(0);
        }
    }
}
