package io.moorage.node.store;

import static io.moorage.node.store.SingleVolume.ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvRange;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.RestoreResult;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.VersionSelector;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Applies the same random commands on versions, locks, uploads, transactions and leases to two stores. One clones and restores at once,
 * the other in the smallest steps. Clients must not be able to tell them apart.
 */
class BackgroundStepsProperties {

    @Property(tries = 80, seed = "1")
    void unfinishedCloneBehavesLikeACompleteOne(@ForAll long seed) {
        Twins twins = new Twins(seed);
        twins.write(ID, "v", 25);
        // Otherwise only the source of the unfinished clone would keep history.
        twins.atOnce.snapshot("cloned");
        twins.inSteps.snapshot("cloned");
        long clone = twins.apply(SingleVolume.startClone(
                        ID, 0, VolumeSpec.newBuilder().setName("c").setVersioningValue((int) (seed & 1))))
                .getVersion();
        for (int round = 0; round < 30; round++) {
            twins.atOnce.apply(SingleVolume.continueClone(clone, 10_000));
            twins.inSteps.apply(
                    round % 3 == 2 ? SingleVolume.continueClone(clone, 1) : SingleVolume.continueClone(ID, 1));
            twins.write(ID, "v", 1);
            twins.write(clone, "c", 1);
            assertThat(read(twins.inSteps, clone)).isEqualTo(read(twins.atOnce, clone));
        }
        twins.apply(SingleVolume.continueClone(clone, 10_000));

        StoreView view = twins.inSteps.store.view();
        assertThat(view.checkReferences(clone).getFaultsList()).isEmpty();
        assertThat(view.volume(clone)).isEqualTo(twins.atOnce.store.view().volume(clone));
        for (Family family : List.of(
                Family.HEAD,
                Family.VERSIONS,
                Family.HISTORY,
                Family.CHANGES,
                Family.LEASES,
                Family.DATA,
                Family.REFS)) {
            assertThat(GroupStoreProperties.dump(twins.recordsInSteps).get(family))
                    .isEqualTo(GroupStoreProperties.dump(twins.recordsAtOnce).get(family));
        }
    }

    @Property(tries = 80, seed = "1")
    void largeRestoreShowsTheFormerStateUntilItEqualsASmallOne(@ForAll long seed) {
        Twins twins = new Twins(seed);
        twins.write(ID, "v", 15);
        long snapshot = twins.atOnce.snapshot("target");
        twins.inSteps.snapshot("target");
        twins.write(ID, "v", 15);
        List<Object> former = read(twins.inSteps, ID);

        Result expected = twins.atOnce.restore(snapshot, 0);
        Volume volume = twins.inSteps
                .apply(SingleVolume.startRestore(ID, snapshot, "", "undo"))
                .getVolume();
        while (volume.getRestore().getPhaseValue() < RestoreProgress.Phase.PHASE_DONE_VALUE) {
            List<Object> present = read(twins.inSteps, ID);
            for (int i = 0; i < former.size(); i++) {
                assertThat(present.get(i)).isIn(former.get(i), ErrorCode.ERROR_CODE_UNAVAILABLE);
            }
            assertThat(twins.inSteps
                            .apply(rangeOfAll())
                            .getTransact()
                            .getResults(0)
                            .getEntriesList())
                    .map(each -> each.getEntry())
                    .isEqualTo(former.get(0));
            volume = twins.inSteps.apply(SingleVolume.continueRestore(ID, 1)).getVolume();
        }

        RestoreProgress outcome = volume.getRestore();
        assertThat(outcome.getFailureCode()).isEqualTo(expected.getFailure().getCodeValue());
        if (expected.hasFailure()) {
            assertThat(read(twins.inSteps, ID)).isEqualTo(former);
        } else {
            assertThat(RestoreResult.newBuilder()
                            .setAdded(outcome.getAdded())
                            .setChanged(outcome.getChanged())
                            .setRemoved(outcome.getRemoved())
                            .setUndoSnapshot(outcome.getUndoSnapshot())
                            .build())
                    .isEqualTo(expected.getRestore());
        }
        assertThat(contents(twins.inSteps)).isEqualTo(contents(twins.atOnce));
        assertThat(volume.getUsage().getKeptVersions())
                .isEqualTo(twins.atOnce
                        .store
                        .view()
                        .volume(ID)
                        .orElseThrow()
                        .getUsage()
                        .getKeptVersions());
        assertThat(twins.inSteps.store.view().pins(ID))
                .hasSameSizeAs(twins.atOnce.store.view().pins(ID));
        assertThat(twins.inSteps.store.view().checkReferences(ID).getFaultsList())
                .isEmpty();
    }

    private static Command.Builder rangeOfAll() {
        return Command.newBuilder()
                .setTransact(Transact.newBuilder()
                        .addSuccess(KvOperation.newBuilder()
                                .setRange(KvRange.newBuilder().setLimit(1000))));
    }

    /** Returns the answers to all kinds of reads, the listing first. Only reads of versions may have an error code instead. */
    private static List<Object> read(SingleVolume store, long volume) {
        StoreView view = store.store.view();
        List<Entry> entries = view.list(volume, "", "", "", 1000, 0, false).entries();
        List<Object> answers = new ArrayList<>(List.of(entries));
        answers.add(view.list(volume, "b/", "/", "b/a", 2, 0, false));
        answers.add(view.list(volume, "\u0001", "", "", 1000, 0, true));
        answers.add(view.stat(volume, "b/d/", 0, false));
        answers.add(view.changes(volume, new ChangesPage.Query(0, 0, true, "", 1000, true))
                .changes());
        answers.add(orError(() -> view.versions(volume, "", "", "", 0, 1000).getVersionsList()));
        answers.add(orError(() ->
                view.versions(volume, "", "/", "a", 0, 3).clearAppliedVersion().build()));
        VersionSelector nullVersion =
                VersionSelector.newBuilder().setNullVersion(true).build();
        for (Entry listed : entries) {
            Entry entry = view.stat(volume, listed.getKey(), 0, false).orElseThrow();
            answers.add(GroupStoreProperties.content(view, volume, entry));
            answers.add(orError(() -> view.version(volume, listed.getKey(), nullVersion, false)));
        }
        return answers;
    }

    private static Object orError(Supplier<Object> read) {
        try {
            return read.get();
        } catch (Refusal refusal) {
            return refusal.failure().getCode();
        }
    }

    private static List<Entry> contents(SingleVolume store) {
        List<Entry> entries = new ArrayList<>();
        store.store
                .view()
                .forEachEntry(
                        ID,
                        "",
                        entry -> entries.add(entry.toBuilder().clearVersion().build()));
        return entries;
    }

    private static final class Twins {
        final MemoryKeyValueStore recordsAtOnce = new MemoryKeyValueStore();
        final MemoryKeyValueStore recordsInSteps = new MemoryKeyValueStore();
        final SingleVolume atOnce = new SingleVolume(recordsAtOnce, 8);
        final SingleVolume inSteps = new SingleVolume(recordsInSteps, 8);

        private final Random random;
        private final VersionedCommands commands;
        // The models only suggest versions and leases for the commands.
        private final VersionModel versions = new VersionModel(8);
        private final KvModel keys = new KvModel();
        private int round;

        Twins(long seed) {
            random = new Random(seed);
            commands = new VersionedCommands(seed, 8);
        }

        Result apply(Command.Builder command) {
            atOnce.apply(command);
            return inSteps.apply(command);
        }

        void write(long volume, String name, int batches) {
            for (int i = 0; i < batches; i++) {
                boolean isKv = random.nextInt(3) == 0;
                CommandBatch batch =
                        isKv ? KvStoreProperties.batch(random, keys, 0) : commands.batch(versions, ++round);
                keys.leaseMs += batch.getElapsedMs();
                for (Command each : batch.getCommandsList()) {
                    Command.Builder command = each.toBuilder().setVolumeId(volume);
                    if (command.hasUpdateVolume()) {
                        command.getUpdateVolumeBuilder().getSpecBuilder().setName(name);
                    }
                    Result result =
                            applyAndCompare(batch.toBuilder().clearCommands().addCommands(command));
                    if (isKv) {
                        keys.apply(each, result);
                    } else {
                        versions.apply(
                                each,
                                result.getVersion(),
                                atOnce.store.position().timeMs());
                    }
                }
            }
        }

        private Result applyAndCompare(CommandBatch.Builder batch) {
            Result expected = atOnce.apply(batch);
            Result actual = inSteps.apply(batch);
            // These have the usage or the history, which depend on the copy.
            if (expected.hasVolume() || expected.hasPin() || expected.hasSweep()) {
                assertThat(actual.getOutcomeCase()).isEqualTo(expected.getOutcomeCase());
            } else {
                assertThat(actual).as("%s", batch).isEqualTo(expected);
            }
            return actual;
        }
    }
}
