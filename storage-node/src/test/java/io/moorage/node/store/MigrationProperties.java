package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.volumes.VolumeExport;
import io.moorage.node.store.volumes.VolumeImport;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Emigrate;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExpireLeases;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.ImportProgress;
import io.moorage.protocol.v1.ImportRecords;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/** Migrates a volume between two stores while random commands change it, and compares it with the models before, during and afterwards. */
class MigrationProperties {
    private static final ByteString SOURCE = ByteString.copyFromUtf8("source-group-id.");
    private static final ByteString TARGET = ByteString.copyFromUtf8("target-group-id.");

    /** The first command of a store creates the volume. */
    private static final long VOLUME = 0;

    /** Two replicas, of which the second restarts at random. */
    private static final class Group {
        private final MemoryKeyValueStore records = StoreFormatTest.emptyStore(StoreFormat.NEWEST);
        private final MemoryKeyValueStore restarted = StoreFormatTest.emptyStore(StoreFormat.NEWEST);
        private final GroupStore store = new GroupStore(records);
        private final Random random;
        private GroupStore twin = new GroupStore(restarted);

        Group(long seed) {
            random = new Random(seed);
        }

        List<Result> apply(CommandBatch batch) {
            long index = store.position().index() + 1;
            twin = random.nextInt(3) == 0 ? new GroupStore(restarted) : twin;
            List<Result> results = store.apply(1, index, batch).results();
            assertThat(twin.apply(1, index, batch).results()).isEqualTo(results);
            assertThat(twin.position()).isEqualTo(store.position());
            assertThat(twin.nextLeaseEndMs()).isEqualTo(store.nextLeaseEndMs());
            return results;
        }

        Result apply(Command.Builder command) {
            return apply(CommandBatch.newBuilder().addCommands(command).build()).get(0);
        }

        Result emigrate(Emigrate.Builder step) {
            return apply(Command.newBuilder().setVolumeId(VOLUME).setEmigrate(step));
        }

        Optional<ImportProgress> progress() {
            return VolumeImport.progress(records);
        }

        Optional<Volume> volume() {
            try (StoreView view = store.view()) {
                return view.volume(VOLUME);
            }
        }

        /** Returns all records but those that describe the group, whatever kinds there may be. */
        Map<Family, Map<String, String>> volumeRecords() {
            Map<Family, Map<String, String>> dump = GroupStoreProperties.dump(records);
            dump.remove(Family.SESSIONS);
            dump.get(Family.META)
                    .keySet()
                    .removeIf(key -> new String(HexFormat.of().parseHex(key), StandardCharsets.ISO_8859_1)
                            .matches("(?s)applied|format|sweep|imported|(volume|emigrant|journal|release)/.*"));
            return dump;
        }
    }

    /** Random commands with their model. */
    private interface Workload {
        void run(Group group);
    }

    private Group source;
    private Group target;

    @Property(tries = 60, seed = "1")
    void theTargetContinuesWhereTheSourceStopped(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed) {
        Random random = new Random(seed);
        source = new Group(seed);
        target = new Group(seed + 1);
        Workload workload = random.nextBoolean() ? files(seed) : keys(random);
        IntStream.range(0, 15).forEach(round -> workload.run(source));

        start();
        for (int round = 0; round < 30; round++) {
            workload.run(source);
            copy(random.nextInt(3000) + 1);
            switch (random.nextInt(20)) {
                case 0 -> {
                    source.emigrate(Emigrate.newBuilder().setCancel(true));
                    workload.run(source);
                    start();
                }
                case 1, 2, 3, 4, 5 ->
                    target.progress()
                            .ifPresent(copied ->
                                    source.emigrate(Emigrate.newBuilder().setTrim(copied)));
                case 6, 7 -> sweep(target, 100_000);
                default -> {}
            }
        }
        assertThat(source.emigrate(Emigrate.newBuilder().setSeal(true)).hasFailure())
                .isFalse();
        Map<Family, Map<String, String>> sealed = source.volumeRecords();
        while (target.volume().isEmpty()) {
            // The source keeps sweeping for its other volumes.
            sweep(source, 100_000);
            copy(random.nextInt(3000) + 1);
        }
        assertThat(target.volumeRecords()).isEqualTo(sealed).isEqualTo(source.volumeRecords());
        assertThat(target.volume().orElseThrow().getUsage())
                .isEqualTo(source.volume().orElseThrow().getUsage());
        assertThat(target.store.position().version())
                .isGreaterThan(source.store.position().version());

        source.emigrate(Emigrate.newBuilder().setFinish(true));
        assertThat(source.volumeRecords().values()).allMatch(Map::isEmpty);
        assertThat(GroupStoreProperties.dump(source.records).get(Family.META)).hasSizeLessThanOrEqualTo(4);
        IntStream.range(0, 15).forEach(round -> workload.run(target));
    }

    private Workload files(long seed) {
        FileCommands commands = new FileCommands(seed);
        FileModel model = new FileModel();
        source.apply(commands.createVolumeBatch());
        GroupStoreProperties.compare(model, commands.raiseToFormat5(), source::apply);
        return group -> {
            GroupStoreProperties.compare(model, commands.toProto(commands.batch(model)), group::apply);
            GroupStoreProperties.checkContents(group.store, VOLUME, model);
        };
    }

    private Workload keys(Random random) {
        KvModel model = new KvModel();
        source.apply(KvStoreProperties.createVolume());
        return group -> {
            CommandBatch batch = KvStoreProperties.batch(random, model, VOLUME);
            model.leaseMs += batch.getElapsedMs();
            List<Result> results = group.apply(batch);
            for (int i = 0; i < results.size(); i++) {
                KvStoreProperties.check(0, batch.getCommands(i), results.get(i), model);
            }
            KvStoreProperties.checkState(0, group.store, VOLUME, model);
        };
    }

    @Example
    void aRetryTakesEffectOnceAndLeavesNoValueInTheSource() {
        begin();
        Command.Builder put =
                put("salary").setRequest(RequestId.newBuilder().setClientHigh(1).setSequence(1));
        put.getPutBuilder().setContentType("text/salary");
        Result first = source.apply(put);
        Command.Builder late =
                put("bonus").setRequest(RequestId.newBuilder().setClientHigh(2).setSequence(1));
        start();
        copy(1);
        source.emigrate(Emigrate.newBuilder().setSeal(true));

        assertThat(source.apply(late).getFailure().getAskGroupId()).isEqualTo(TARGET);
        assertThat(target.apply(late).getFailure().hasAskGroupId()).isTrue();
        assertRedirectsReads(source);
        assertRedirectsReads(target);
        assertThat(source.emigrate(Emigrate.newBuilder().setCancel(true)).hasFailure())
                .isTrue();
        copy(VolumeExport.MAX_BYTES);
        source.emigrate(Emigrate.newBuilder().setFinish(true));

        assertRedirectsReads(source);
        assertThat(GroupStoreProperties.dump(source.records).toString())
                .doesNotContain(HexFormat.of().formatHex("salary".getBytes(StandardCharsets.UTF_8)));
        Result redirect = source.apply(put);
        assertThat(redirect.getReplayed()).isTrue();
        assertThat(redirect.getFailure().getAskGroupId()).isEqualTo(TARGET);
        assertThat(target.apply(put))
                .isEqualTo(first.toBuilder().setReplayed(true).build());
        assertThat(target.apply(late).getChange().getEntry().getVersion()).isGreaterThan(first.getVersion());
        assertThatThrownBy(() -> source.store.checkHasNotLeft(late.build()))
                .hasMessageContaining("changing its Raft group");
    }

    /** An audit that got an empty list of extents would free all of them. */
    private static void assertRedirectsReads(Group group) {
        try (StoreView view = group.store.view()) {
            assertThatThrownBy(() -> view.stat(VOLUME, "salary", 0, false))
                    .hasMessageContaining("changing its Raft group");
            assertThatThrownBy(() -> view.extents(VOLUME, null, 10)).hasMessageContaining("changing its Raft group");
        }
    }

    @Example
    void extentsUnderTheVolumesIdAndClonesPreventTheSeal() {
        begin();
        start();
        Command.Builder large = put("large");
        large.getPutBuilder()
                .getContentBuilder()
                .getStoredBuilder()
                .addExtents(Extent.newBuilder()
                        .setIdHigh(1)
                        .setIdLow(1L << 40)
                        .setLength(1)
                        .setStoredLength(1));
        assertThat(source.apply(large).hasFailure()).isFalse();
        assertThat(source.emigrate(Emigrate.newBuilder().setSeal(true))
                        .getFailure()
                        .getMessage())
                .contains("1 extents that no data group holds");

        source.apply(Command.newBuilder()
                .setStartClone(
                        StartClone.newBuilder().setSpec(VolumeSpec.newBuilder().setName("clone"))));
        assertThat(source.emigrate(Emigrate.newBuilder().setSeal(true))
                        .getFailure()
                        .getMessage())
                .contains("shares data");
    }

    @Example
    void theTargetTakesEachCommandOnceAndNothingElse() {
        begin();
        source.apply(put("a"));
        start();
        ImportRecords first = export(1);
        assertThat(importRecords(first).hasFailure()).isFalse();
        assertThat(importRecords(first).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_CONFLICT);
        assertThat(target.apply(KvStoreProperties.createVolume()).get(0).hasFailure())
                .isTrue();
        ImportRecords foreign = export(1).toBuilder()
                .addChanges(VolumeExport.change(Family.META, Keys.FORMAT, null))
                .build();
        assertThat(importRecords(foreign).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);

        importRecords(ImportRecords.newBuilder().setExpected(first.getNext()).build());
        assertThat(target.volumeRecords().values()).allMatch(Map::isEmpty);
    }

    @Example
    void theSealedCopyDoesNotReplaceAVolumeThatWasDeletedInTheTarget() {
        begin();
        start();
        source.emigrate(Emigrate.newBuilder().setSeal(true));
        copy(VolumeExport.MAX_BYTES);
        target.apply(Command.newBuilder()
                .setVolumeId(VOLUME)
                .setDeleteVolume(DeleteVolume.newBuilder().setForce(true)));
        assertThat(importRecords(export(1)).getFailure().getMessage()).contains("has served the volume before");
    }

    private void begin() {
        source = new Group(1);
        target = new Group(2);
        source.apply(KvStoreProperties.createVolume());
    }

    private void start() {
        assertThat(source.emigrate(Emigrate.newBuilder().setStart(TARGET)).hasFailure())
                .isFalse();
    }

    private void copy(int maxBytes) {
        assertThat(importRecords(export(maxBytes)).getFailure()).isEqualTo(Failure.getDefaultInstance());
    }

    private ImportRecords export(int maxBytes) {
        ExportRequest.Builder request =
                ExportRequest.newBuilder().setGroupId(SOURCE).setVolumeId(VOLUME);
        target.progress().ifPresent(request::setProgress);
        return VolumeExport.next(source.records, source.store.position(), source.volume(), request.build(), maxBytes)
                .getCommand();
    }

    private Result importRecords(ImportRecords records) {
        return target.apply(Command.newBuilder().setImportRecords(records));
    }

    /** Lets time pass, and ends whatever the group thinks has expired. */
    private static void sweep(Group group, int elapsedMs) {
        group.apply(CommandBatch.newBuilder()
                .setElapsedMs(elapsedMs)
                .addCommands(Command.newBuilder()
                        .setSweepHistory(SweepHistory.newBuilder().setLimit(1000)))
                .addCommands(Command.newBuilder()
                        .setExpireLeases(ExpireLeases.newBuilder().setLimit(100)))
                .build());
    }

    private static Command.Builder put(String key) {
        return Command.newBuilder()
                .setVolumeId(VOLUME)
                .setPut(Put.newBuilder()
                        .setKey(key)
                        .setContent(Content.newBuilder().setInline(ByteString.copyFromUtf8(key))));
    }
}
