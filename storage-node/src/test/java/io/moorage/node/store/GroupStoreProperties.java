package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.encryption.SealedStore;
import io.moorage.node.kv.CachedKeyValueStore;
import io.moorage.node.kv.CachedKeyValueStore.ValueCache;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor.EntryPage;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Barrier;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.DeleteTree;
import io.moorage.protocol.v1.Difference;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.protocol.v1.VolumeUsage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/** Compares the store with a simple model ({@link FileModel}) over random sequences of file commands. */
class GroupStoreProperties {
    /** Of the second replica; so small that it evicts. */
    private final ValueCache recent = new ValueCache(2000);

    @Property(tries = 400, seed = "1")
    void resultsAndContentsEqualTheModels(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed)
            throws IOException {
        FileCommands commands = new FileCommands(seed);
        KeyValueStore records = StoreFormatTest.emptyStore(4);
        if (seed % 5 == 0) {
            KeyValueStore plain = records;
            records = SealedStore.open(new MemoryKeyValueStore(), DataKey.random());
            SealedStore.copy(plain, records, () -> true);
        }
        GroupStore store = new GroupStore(records);
        FileModel model = new FileModel();
        commands.createVolume(store);
        TreeMap<Long, Long> versionByTime = new TreeMap<>();
        for (int round = 0; round < 25; round++) {
            // Pins from before the raise have no addition records.
            CommandBatch batch =
                    round == seed % 8 ? commands.raiseToFormat5() : commands.toProto(commands.batch(model));
            applyToBoth(store, model, commands.nextIndex(), batch);
            versionByTime.put(
                    store.position().timeMs(), Versions.lastOf(store.position().index()));
            checkContents(store, commands.volume(), model);
            checkTimes(store, commands.volume(), model, versionByTime);
        }
        checkExclusiveSpace(store, commands.volume());
        checkReferences(store, commands.volume());
    }

    @Property(tries = 90, seed = "1")
    void clonesEqualTheirModelsAndLeaveNothingBehind(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed) {
        CloneSimulation simulation = new CloneSimulation(seed, Math.min(8, 6 + (int) (seed % 5)));
        for (int round = 1; round <= 80; round++) {
            simulation.step();
            if (round % 8 == 0) {
                simulation.check();
            }
        }
        simulation.deleteAll();
    }

    @Property(tries = 40, seed = "1")
    void volumesThatShareDataMigrateWithTheirOwnCopy(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed) {
        CloneSimulation simulation = new CloneSimulation(seed, StoreFormat.NEWEST);
        for (int round = 1; round <= 60; round++) {
            simulation.step();
            if (round % 20 == 0) {
                simulation.migrateAny();
            }
        }
        simulation.deleteAll();
    }

    private static void applyToBoth(GroupStore store, FileModel model, long index, CommandBatch batch) {
        compare(model, batch, commands -> store.apply(1, index, commands).results());
    }

    static void compare(FileModel model, CommandBatch batch, Function<CommandBatch, List<Result>> store) {
        List<Result> results = store.apply(batch);
        model.leaseMs += batch.getElapsedMs();
        for (int i = 0; i < results.size(); i++) {
            Result result = results.get(i);
            ErrorCode expected = model.apply(batch.getCommands(i), result.getVersion());
            ErrorCode actual = result.hasFailure() ? result.getFailure().getCode() : null;
            assertThat(actual).as("%s → %s", batch.getCommands(i), result).isEqualTo(expected);
        }
    }

    @Property(tries = 60, seed = "1")
    void replicasHoldTheSameBytesAfterCrashes(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed)
            throws IOException {
        FileCommands commands = new FileCommands(seed);
        MemoryKeyValueStore straight = new MemoryKeyValueStore();
        MemoryKeyValueStore restarted = new MemoryKeyValueStore();
        Path directory = Files.createTempDirectory("moorage-store");
        try (RocksResources resources = new RocksResources(4 << 20, 4 << 20);
                KeyValueStore stored = RocksKeyValueStore.open(directory, resources)) {
            KeyValueStore rocks = seed % 2 == 0 ? stored : SealedStore.open(stored, DataKey.random());
            GroupStore first = new GroupStore(straight);
            GroupStore second = new GroupStore(new CachedKeyValueStore(restarted, recent));
            GroupStore third = new GroupStore(new CachedKeyValueStore(rocks, recent));
            FileModel model = new FileModel();
            List<CommandBatch> log = new ArrayList<>();
            log.add(commands.createVolumeBatch());
            first.apply(1, 0, log.get(0));
            for (int i = 1; i <= 20; i++) {
                log.add(i == 5 ? commands.raiseToFormat5() : commands.toProto(commands.batch(model)));
                applyToBoth(first, model, i, log.get(i));
            }
            int flushedAt = (int) (seed % log.size());
            int crashAt = flushedAt + (int) (seed / 7 % (log.size() - flushedAt));
            for (int i = 0; i < log.size(); i++) {
                second.apply(1, i, log.get(i));
                third.apply(1, i, log.get(i));
                if (i == flushedAt) {
                    second.flush();
                }
                if (i == crashAt) {
                    restarted = restarted.crash();
                    second = new GroupStore(new CachedKeyValueStore(restarted, recent));
                    for (int replay = 0; replay <= i; replay++) {
                        second.apply(1, replay, log.get(replay));
                    }
                }
            }
            assertThat(second.position()).isEqualTo(first.position());
            assertThat(third.position()).isEqualTo(first.position());
            assertThat(dump(restarted)).isEqualTo(dump(straight));
            assertThat(dump(rocks)).isEqualTo(dump(straight));
        } finally {
            deleteTree(directory);
        }
    }

    static void checkContents(GroupStore store, long volume, FileModel model) {
        try (StoreView view = store.view()) {
            assertThat(view.checkReferences(volume).getFaultsList()).isEmpty();
            checkState(view, volume, 0, model.now());
            long previous = 0;
            for (long version : model.retained()) {
                checkState(view, volume, version, model.stateAt(version));
                String path = version % 3 == 0 ? "d/" : "";
                assertThat(difference(view, volume, version, previous, path))
                        .extracting(Difference::getKey)
                        .isEqualTo(FileModel.difference(
                                model.stateAt(version), previous == 0 ? model.now() : model.stateAt(previous), path));
                previous = version;
            }
            assertThat(view.volume(volume).orElseThrow().getUsage().getEntries())
                    .isEqualTo(model.now().size());
            assertThat(view.volume(volume).orElseThrow().getUsage().getLogicalBytes())
                    .isEqualTo(model.now().values().stream()
                            .mapToLong(i -> i.content().length())
                            .sum());
        }
    }

    /** Reads a difference in pages of two keys. */
    static List<Difference> difference(StoreView view, long volume, long from, long to, String path) {
        DifferenceQuery.Builder query = DifferenceQuery.newBuilder()
                .setFromVersion(from)
                .setToVersion(to)
                .setPath(path)
                .setLimit(2);
        List<Difference> all = new ArrayList<>();
        do {
            DifferencePage page = view.history(volume).difference(query.build());
            all.addAll(page.getDifferencesList());
            query.setStartAfter(page.getNextStartAfter());
        } while (!query.getStartAfter().isEmpty());
        return all;
    }

    private static void checkTimes(GroupStore store, long volume, FileModel model, Map<Long, Long> versionByTime) {
        try (StoreView view = store.view()) {
            Volume stored = view.volume(volume).orElseThrow();
            versionByTime.forEach((timeMs, version) -> {
                if (stored.hasHistoryHorizon()
                        && version >= stored.getHistoryHorizon().getVersion()) {
                    long found = view.history(volume).versionAt(timeMs);
                    assertThat(model.isRetained(found)).isTrue();
                    assertThat(model.stateAt(found)).isEqualTo(model.stateAt(version));
                }
            });
        }
    }

    /** Releases the pins one by one. Each must free exactly the space that was reported for it. */
    private static void checkExclusiveSpace(GroupStore store, long volume) {
        long stored = applyAndSweep(store, volume, Command.newBuilder().setBarrier(Barrier.getDefaultInstance()))
                .getStoredBytes();
        for (Pin pin : store.view().pins(volume)) {
            stored -= store.view().history(volume).exclusiveSpace(pin.getName()).getBytes();
            Command.Builder release =
                    Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName(pin.getName()));
            assertThat(applyAndSweep(store, volume, release).getStoredBytes()).isEqualTo(stored);
        }
    }

    private static VolumeUsage applyAndSweep(GroupStore store, long volume, Command.Builder command) {
        // A sweep continues where the last one stopped, so two are needed to reach every record.
        Command.Builder sweep =
                Command.newBuilder().setSweepHistory(SweepHistory.newBuilder().setLimit(10_000));
        store.apply(
                1,
                store.position().index() + 1,
                CommandBatch.newBuilder()
                        .addCommands(command.setVolumeId(volume))
                        .addCommands(sweep)
                        .addCommands(sweep)
                        .build());
        return store.view().volume(volume).orElseThrow().getUsage();
    }

    private static void checkState(StoreView view, long volume, long asOf, TreeMap<String, FileModel.Item> expected) {
        List<String> listed = new ArrayList<>();
        String after = "";
        EntryPage page;
        do {
            page = view.list(volume, "", "", after, 3, asOf, false);
            page.entries().forEach(e -> listed.add(e.getKey()));
            after = page.next();
        } while (page.truncated());
        assertThat(listed).as("as of %d", asOf).containsExactlyElementsOf(expected.keySet());
        expected.forEach((key, item) -> {
            Entry entry = view.stat(volume, key, asOf, false).orElseThrow();
            assertThat(entry.getVersion()).isEqualTo(item.version());
            assertThat(content(view, volume, entry)).isEqualTo(item.content());
        });
        assertThat(view.list(volume, "", "/", "", 1000, asOf, false).commonPrefixes())
                .containsExactlyElementsOf(expected.keySet().stream()
                        .filter(k -> k.contains("/"))
                        .map(k -> k.substring(0, k.indexOf('/') + 1))
                        .distinct()
                        .toList());
    }

    static String content(StoreView view, long volume, Entry entry) {
        ByteString bytes = ByteString.EMPTY;
        for (Extent extent : entry.getExtentsList()) {
            Optional<ByteString> part = view.inline(volume, extent);
            bytes = bytes.concat(part.orElseThrow());
        }
        return bytes.toStringUtf8();
    }

    /** Without pins, a history window and entries, no usage counter may be above zero. */
    private static void checkReferences(GroupStore store, long volume) {
        UpdateVolume.Builder closeWindow =
                UpdateVolume.newBuilder().setSpec(VolumeSpec.newBuilder().setName("v"));
        assertThat(applyAndSweep(store, volume, Command.newBuilder().setUpdateVolume(closeWindow))
                        .getHistoryEntries())
                .isZero();
        assertThat(applyAndSweep(
                        store,
                        volume,
                        Command.newBuilder()
                                .setDeleteTree(DeleteTree.newBuilder().setLimit(10_000))))
                .isEqualTo(VolumeUsage.getDefaultInstance());
    }

    static Map<Family, Map<String, String>> dump(KeyValueStore store) {
        Map<Family, Map<String, String>> content = new TreeMap<>();
        for (Family family : Family.values()) {
            Map<String, String> map = new TreeMap<>();
            try (Cursor cursor = store.range(family, new byte[0], Keys.END)) {
                for (; cursor.valid(); cursor.next()) {
                    map.put(
                            HexFormat.of().formatHex(cursor.key()),
                            HexFormat.of().formatHex(cursor.value()));
                }
            }
            content.put(family, map);
        }
        return content;
    }

    private static void deleteTree(Path directory) throws IOException {
        try (var files = Files.walk(directory)) {
            for (Path file : files.sorted(java.util.Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
