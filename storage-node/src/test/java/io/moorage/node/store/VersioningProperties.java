package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.kv.CachedKeyValueStore;
import io.moorage.node.kv.CachedKeyValueStore.ValueCache;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.GroupStore.ApplyOutcome;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.state.EntryCursor.EntryPage;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListVersionsResponse;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.RestoreState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.VolumeUsage;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

/** Compares versioning, object locks, uploads and attributes with a simple model ({@link VersionModel}) over random commands. */
class VersioningProperties {
    private static final long VOLUME = 0;
    /** Of the second replica; so small that it evicts. */
    private final ValueCache recent = new ValueCache(2000);

    @Property(tries = 400, seed = "1")
    void resultsAndContentsEqualTheModels(
            @ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed,
            @ForAll @IntRange(min = 2, max = StoreFormat.NEWEST) int format) {
        MemoryKeyValueStore records = StoreFormatTest.emptyStore(format);
        GroupStore store = new GroupStore(records);
        store.apply(1, 0, VersionedCommands.createVolume());
        VersionModel model = new VersionModel(format);
        VersionedCommands commands = new VersionedCommands(seed, format);
        for (int round = 1; round <= 30; round++) {
            CommandBatch batch = commands.batch(model, round);
            ApplyOutcome outcome = store.apply(1, round, batch);
            long timeMs = store.position().timeMs();
            for (int i = 0; i < batch.getCommandsCount(); i++) {
                Command command = batch.getCommands(i);
                Result result = outcome.results().get(i);
                ErrorCode expected = model.apply(command, result.getVersion(), timeMs);
                ErrorCode actual = result.hasFailure() ? result.getFailure().getCode() : null;
                assertThat(actual)
                        .as("seed %d format %d round %d, %s → %s", seed, format, round, command, result)
                        .isEqualTo(expected);
            }
            try (StoreView view = store.view()) {
                checkNow(view, model, seed, round);
                model.pinned().forEach((pin, expected) -> checkEntries(view, pin, expected));
                checkVersions(view, model, 1 + (int) (seed % 4));
            }
        }
        checkNothingIsLeft(store, format, model);
        assertThat(GroupStoreProperties.dump(records).get(Family.VERSIONS)).isEmpty();
    }

    @Property(tries = 400, seed = "1")
    void keptIdsEqualTheModels(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed) {
        resultsAndContentsEqualTheModels(seed, StoreFormat.KEPT_IDS);
    }

    @Property(tries = 60, seed = "1")
    void replicasHoldTheSameBytesAfterCrashes(
            @ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed,
            @ForAll @IntRange(min = 2, max = StoreFormat.NEWEST) int format) {
        MemoryKeyValueStore straight = StoreFormatTest.emptyStore(format);
        MemoryKeyValueStore restarted = StoreFormatTest.emptyStore(format);
        GroupStore first = new GroupStore(straight);
        GroupStore second = new GroupStore(new CachedKeyValueStore(restarted, recent));
        VersionModel model = new VersionModel(format);
        VersionedCommands commands = new VersionedCommands(seed, format);
        List<CommandBatch> log = new ArrayList<>();
        for (int i = 0; i <= 30; i++) {
            CommandBatch batch = i == 0 ? VersionedCommands.createVolume() : commands.batch(model, i);
            log.add(batch);
            List<Result> results = first.apply(1, i, batch).results();
            for (int c = 0; c < batch.getCommandsCount(); c++) {
                model.apply(
                        batch.getCommands(c),
                        results.get(c).getVersion(),
                        first.position().timeMs());
            }
            second.apply(1, i, batch);
            if (i % 7 == seed % 7) {
                second.flush();
            }
            if (i % 5 == seed % 5) {
                restarted = restarted.crash();
                second = new GroupStore(new CachedKeyValueStore(restarted, recent));
                for (int replay = 0; replay <= i; replay++) {
                    second.apply(1, replay, log.get(replay));
                }
            }
        }
        assertThat(second.position()).isEqualTo(first.position());
        assertThat(GroupStoreProperties.dump(restarted)).isEqualTo(GroupStoreProperties.dump(straight));
    }

    @Property(tries = 150, seed = "1")
    void restoresBringBackPinnedStatesAndLoseNoVersion(@ForAll long seed) {
        GroupStore store = new GroupStore(StoreFormatTest.emptyStore(5));
        store.apply(1, 0, VersionedCommands.createVolume());
        VersionModel model = new VersionModel(5);
        VersionedCommands commands = new VersionedCommands(seed, 5);
        for (int round = 1; round <= 50; round++) {
            CommandBatch batch = commands.batch(model, round);
            Iterator<Result> results = store.apply(1, round, batch).results().iterator();
            batch.getCommandsList()
                    .forEach(command -> model.apply(
                            command,
                            results.next().getVersion(),
                            store.position().timeMs()));
        }
        model.pinned().forEach((pin, expected) -> checkRestore(store, pin, expected));
        try (StoreView view = store.view()) {
            assertThat(view.checkReferences(VOLUME).getFaultsList()).isEmpty();
            // Once versioning is off again, a restore replaces the current version, as any write does.
            boolean keepsVersions = view.volume(VOLUME).orElseThrow().getSpec().getVersioning()
                    != VersioningState.VERSIONING_STATE_UNVERSIONED;
            model.chains()
                    .forEach((key, chain) -> chain.stream()
                            .filter(each -> keepsVersions && each.versioned()
                                    || each.lock().getLegalHold())
                            .forEach(each -> {
                                VersionSelector selector = VersionSelector.newBuilder()
                                        .setVersion(each.version())
                                        .build();
                                check(
                                        view,
                                        view.version(VOLUME, key, selector, true)
                                                .orElseThrow(),
                                        each);
                            }));
        }
    }

    @Example
    void restoreAfterVersioningWasTurnedOff() {
        restoresBringBackPinnedStatesAndLoseNoVersion(27317);
    }

    private static void checkRestore(GroupStore store, long pin, TreeMap<String, VersionModel.Version> expected) {
        CommandBatch restore = CommandBatch.newBuilder()
                .addCommands(Command.newBuilder()
                        .setRestoreState(RestoreState.newBuilder().setVersion(pin)))
                .build();
        Result result =
                store.apply(1, store.position().index() + 1, restore).results().get(0);
        if (result.getFailure().getCode() == ErrorCode.ERROR_CODE_LOCKED) {
            return;
        }
        try (StoreView view = store.view()) {
            assertThat(view.list(VOLUME, "", "", "", 1000, 0, false).entries())
                    .extracting(Entry::getKey)
                    .containsExactlyElementsOf(expected.keySet());
            expected.forEach((key, version) -> {
                Entry entry = view.stat(VOLUME, key, 0, false).orElseThrow();
                assertThat(GroupStoreProperties.content(view, VOLUME, entry)).isEqualTo(version.content());
                assertThat(entry.getAttributesList())
                        .isEqualTo(
                                view.stat(VOLUME, key, pin, false).orElseThrow().getAttributesList());
            });
        }
    }

    private static void checkNow(StoreView view, VersionModel model, long seed, int round) {
        checkEntries(view, 0, model.now());
        VolumeUsage usage = view.volume(VOLUME).orElseThrow().getUsage();
        long hidden =
                model.chains().keySet().stream().filter(KeyRules::isHidden).count();
        List<VersionModel.Version> current = new ArrayList<>();
        List<VersionModel.Version> kept = new ArrayList<>();
        model.chains()
                .forEach((key, chain) ->
                        chain.forEach(version -> (version == model.current(key) ? current : kept).add(version)));
        assertThat(usage.getEntries())
                .as("seed %d round %d", seed, round)
                .isEqualTo(model.now().size());
        assertThat(usage.getHiddenEntries()).isEqualTo(hidden);
        assertThat(usage.getLogicalBytes())
                .isEqualTo(current.stream().mapToLong(v -> v.content().length()).sum());
        assertThat(usage.getKeptVersions()).isEqualTo(kept.size());
        assertThat(usage.getKeptBytes())
                .isEqualTo(kept.stream()
                        .mapToLong(v -> v.marker() ? 0 : v.content().length())
                        .sum());
        assertThat(view.volume(VOLUME).orElseThrow().getLegalHolds())
                .isEqualTo(model.chains().values().stream()
                        .flatMap(List::stream)
                        .filter(v -> v.lock().getLegalHold())
                        .count());
    }

    private static void checkEntries(StoreView view, long asOf, TreeMap<String, VersionModel.Version> expected) {
        List<String> listed = new ArrayList<>();
        String after = "";
        EntryPage page;
        do {
            page = view.list(VOLUME, "", "", after, 3, asOf, false);
            page.entries().forEach(e -> listed.add(e.getKey()));
            after = page.next();
        } while (page.truncated());
        assertThat(listed).as("as of %d", asOf).containsExactlyElementsOf(expected.keySet());
        expected.forEach((key, version) -> {
            Entry entry = view.stat(VOLUME, key, asOf, false).orElseThrow();
            check(view, entry, version);
            assertThat(entry.getVersioned()).isEqualTo(version.versioned());
        });
    }

    private static void checkVersions(StoreView view, VersionModel model, int limit) {
        List<String> expected = new ArrayList<>();
        model.chains().forEach((key, chain) -> {
            if (!KeyRules.isHidden(key)) {
                for (int i = 0; i < chain.size(); i++) {
                    expected.add(describe(
                            key, chain.get(i).version(), i == 0, chain.get(i).marker()));
                }
            }
        });
        List<String> listed = new ArrayList<>();
        String key = "";
        long marker = 0;
        ListVersionsResponse.Builder page;
        do {
            page = view.versions(VOLUME, "", "", key, marker, limit);
            assertThat(page.getVersionsCount()).isLessThanOrEqualTo(limit);
            for (EntryVersion each : page.getVersionsList()) {
                Entry entry = each.getEntry();
                listed.add(describe(
                        entry.getKey(),
                        entry.getVersion(),
                        each.getLatest(),
                        entry.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER));
            }
            key = page.getNextKeyMarker();
            marker = page.getNextVersionMarker();
        } while (page.getTruncated());
        assertThat(listed).containsExactlyElementsOf(expected);
        model.chains()
                .forEach((name, chain) -> chain.forEach(version -> {
                    check(
                            view,
                            view.version(
                                            VOLUME,
                                            name,
                                            VersionSelector.newBuilder()
                                                    .setVersion(version.version())
                                                    .build(),
                                            true)
                                    .orElseThrow(),
                            version);
                    check(
                            view,
                            view.version(VOLUME, name, VersionIds.selector(version.id()), true)
                                    .orElseThrow(),
                            version);
                    if (!version.versioned()) {
                        VersionSelector none = VersionSelector.newBuilder()
                                .setNullVersion(true)
                                .build();
                        check(view, view.version(VOLUME, name, none, true).orElseThrow(), version);
                    }
                }));
    }

    private static String describe(String key, long version, boolean latest, boolean marker) {
        return key + "@" + version + (latest ? " latest" : "") + (marker ? " marker" : "");
    }

    private static void check(StoreView view, Entry entry, VersionModel.Version expected) {
        assertThat(entry.getVersion()).isEqualTo(expected.version());
        assertThat(VersionIds.of(entry)).isEqualTo(expected.id());
        assertThat(entry.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER).isEqualTo(expected.marker());
        TreeMap<String, String> attributes = new TreeMap<>();
        entry.getAttributesList().forEach(item -> attributes.put(item.getName(), item.getValue()));
        assertThat(attributes).isEqualTo(expected.attributes());
        assertThat(entry.getLock()).isEqualTo(expected.lock());
        if (!expected.marker()) {
            assertThat(GroupStoreProperties.content(view, VOLUME, entry)).isEqualTo(expected.content());
        }
    }

    /** After all pins are released and swept and all versions deleted, no usage counter may be above zero. */
    private static void checkNothingIsLeft(GroupStore store, int format, VersionModel model) {
        List<String> pins;
        try (StoreView view = store.view()) {
            pins = view.pins(VOLUME).stream().map(Pin::getName).toList();
        }
        CommandBatch clear = VersionedCommands.clear(VOLUME, format, model, pins);
        ApplyOutcome outcome = store.apply(1, store.position().index() + 1, clear);
        assertThat(outcome.results()).noneMatch(Result::hasFailure);
        try (StoreView view = store.view()) {
            assertThat(view.volume(VOLUME).orElseThrow().getUsage()).isEqualTo(VolumeUsage.getDefaultInstance());
        }
    }
}
