package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.v1.Append;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.JoinExtents;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.SetClosed;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Guards the store format: the same commands must write the same bytes and give the same results in every build. Otherwise
 * replicas diverge while a cluster is upgraded node by node. Messages of refused commands count too, because results are kept for
 * retries.
 *
 * <p>If this fails, undo the change, or make it depend on a new format of {@link GroupStore}, and add a value for that. Only the
 * value of a format that was never released may change. The value also
 * changes if the random commands of the tests do; compare with a build before that change then.
 */
class StoreFormatTest {
    private static final int SEEDS = 100;

    private int format;
    private long hash = 17;

    @ParameterizedTest
    @CsvSource({
        "2, 8366614237567856145",
        "3, 3639610695440456042",
        "4, -6361606131572325247",
        "5, -2819302791031078079",
        "6, -5677440147430918168",
        "7, -477482939915495751",
        "8, 2832315470417473992",
        "9, -6703258250786125331",
        "10, 8371633729979045552",
        "11, 3967670116821037554",
        "12, -336536798622373631",
        "13, 5450678180615720633",
        "14, -2738479270229264077",
        "15, 2115132335496632359",
        "16, -7734514705786967851",
        "17, 6434207184036095209",
        "18, 5306064047945428112",
        "19, 154332089305413747",
        "20, 5011070353687144479"
    })
    void commandsWriteTheSameBytesAsInAllBuildsOfTheFormat(int storeFormat, long expected) {
        format = storeFormat;
        for (long seed = 1; seed <= SEEDS; seed++) {
            applyFileCommands(seed);
            applyVersionedCommands(seed);
            applyTransactions(seed);
            if (format >= 6) {
                applyClones(seed);
            }
        }
        assertThat(hash).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "11, 171674308357749782",
        "12, 6213172658057832174",
        "13, 2591833201543641165",
        "14, 2591833201543641165",
        "15, 8443927143530348734",
        "16, 8443927143530348734",
        "17, -2715835637339532611",
        "18, -3665216812074396519",
        "19, -3665216812074396519",
        "20, -6469022464998858362"
    })
    void mountableVolumesWriteTheSameBytesAsInAllBuildsOfTheFormat(int storeFormat, long expected) {
        for (long seed = 1; seed <= 8; seed++) {
            TreeSimulation simulation =
                    new TreeSimulation(seed, true, seed % 2 == 0 ? 2 : ExtentPages.FAN_OUT, storeFormat);
            for (int step = 0; step < 200; step++) {
                simulation.step();
            }
            hash = 31 * (31 * hash + simulation.group.hash)
                    + simulation.group.store.position().hash();
        }
        assertThat(hash).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "14, 8508791535315236311",
        "15, -2795071555869681331",
        "16, -2795071555869681331",
        "17, 105059022421640806",
        "18, 5519570489968419620",
        "19, 5519570489968419620",
        "20, -6893869230107463700"
    })
    void volumesWithRulesWriteTheSameBytesAsInAllBuildsOfTheFormat(int storeFormat, long expected) {
        for (long seed = 1; seed <= 20; seed++) {
            hash = 31 * hash + VolumeRulesTest.simulate(seed, storeFormat);
        }
        assertThat(hash).isEqualTo(expected);
    }

    @Test
    void correctionsOfTheTimeWriteTheSameBytesAsInAllBuilds() {
        assertThat(LongStream.rangeClosed(1, 10).map(GroupTimeTest::simulate).sum())
                .isEqualTo(3721567849192478201L);
    }

    /** Returns what a store is created from, as if it had been raised to a format before its first log entry. */
    static MemoryKeyValueStore emptyStore(int format) {
        MemoryKeyValueStore store = new MemoryKeyValueStore();
        store.write(
                List.of(),
                List.of(new KeyValueStore.Mutation(Family.META, Keys.FORMAT, GroupStore.formatRecord(format))));
        store.flush();
        return store;
    }

    private void applyFileCommands(long seed) {
        FileCommands commands = new FileCommands(seed);
        FileModel model = new FileModel();
        GroupStore store = new GroupStore(emptyStore(format));
        commands.createVolume(store);
        for (int round = 0; round < 25; round++) {
            CommandBatch batch =
                    format >= 5 && round == 0 ? commands.raiseToFormat5() : commands.toProto(commands.batch(model));
            model.leaseMs += batch.getElapsedMs();
            List<Result> results = apply(store, commands.nextIndex(), batch);
            for (int i = 0; i < results.size(); i++) {
                model.apply(batch.getCommands(i), results.get(i).getVersion());
            }
        }
    }

    private void applyClones(long seed) {
        CloneSimulation simulation = new CloneSimulation(seed, format);
        for (int round = 0; round < 60; round++) {
            simulation.step().forEach(result -> hash = 31 * hash + Arrays.hashCode(result.toByteArray()));
        }
        if (format >= 10) {
            simulation.migrateAny();
        }
        hash = 31 * hash + simulation.stateHash();
    }

    private void applyVersionedCommands(long seed) {
        VersionedCommands commands = new VersionedCommands(seed, format);
        VersionModel model = new VersionModel(format);
        GroupStore store = new GroupStore(emptyStore(format));
        apply(store, 0, VersionedCommands.createVolume());
        for (int round = 1; round <= 30; round++) {
            CommandBatch batch = commands.batch(model, round);
            List<Result> results = apply(store, round, batch);
            for (int i = 0; i < results.size(); i++) {
                model.apply(
                        batch.getCommands(i),
                        results.get(i).getVersion(),
                        store.position().timeMs());
            }
        }
        if (format >= 3) {
            moveDirectory(store);
        }
        if (format >= 4) {
            joinExtents(store);
        }
    }

    private void moveDirectory(GroupStore store) {
        long index = store.position().index();
        List<Result> created = apply(
                store,
                index + 1,
                CommandBatch.newBuilder()
                        .addCommands(Command.newBuilder()
                                .setCreateVolume(CreateVolume.newBuilder()
                                        .setSpec(VolumeSpec.newBuilder().setName("b"))))
                        .build());
        MoveTree.Builder move = MoveTree.newBuilder()
                .setDirectory("b/")
                .setToVolumeId(created.get(0).getVolume().getId())
                .setLimit(5);
        apply(
                store,
                index + 2,
                CommandBatch.newBuilder()
                        .addCommands(Command.newBuilder().setMoveTree(move))
                        .build());
    }

    private void joinExtents(GroupStore store) {
        long volume = store.view().volumes().get(0).getId();
        String key = "joined";
        long index = store.position().index();
        apply(store, index + 1, batch(volume, Command.newBuilder().setPut(put(key, 1))));
        apply(
                store,
                index + 2,
                batch(
                        volume,
                        Command.newBuilder()
                                .setAppend(Append.newBuilder().setKey(key).setContent(content(2)))));
        JoinExtents.Builder join = JoinExtents.newBuilder()
                .setKey(key)
                .addAllExtents(
                        store.view().stat(volume, key, 0, false).orElseThrow().getExtentsList())
                .setJoined(content(3).getStored().toBuilder()
                        .setExtents(0, extent(3).setLength(2).setStoredLength(2)));
        apply(store, index + 3, batch(volume, Command.newBuilder().setJoinExtents(join)));
        apply(store, index + 4, batch(volume, Command.newBuilder().setJoinExtents(join)));
        apply(
                store,
                index + 5,
                batch(
                        0,
                        Command.newBuilder().setSetClosed(SetClosed.newBuilder().setClosed(true))));
        HoldExtents.Builder hold = HoldExtents.newBuilder()
                .setReferenced(true)
                .setOwner(ExtentOwner.newBuilder()
                        .setId(-5)
                        .setVolumeId(6)
                        .setHomeGroupId(ByteString.copyFrom(new byte[16])))
                .addExtents(extent(7));
        apply(store, index + 6, batch(0, Command.newBuilder().setHoldExtents(hold)));
    }

    private static Put.Builder put(String key, long extent) {
        return Put.newBuilder().setKey(key).setContent(content(extent));
    }

    private static Content content(long extent) {
        return Content.newBuilder()
                .setStored(ExtentList.newBuilder().setOpenedAtMs(Long.MAX_VALUE).addExtents(extent(extent)))
                .build();
    }

    private static Extent.Builder extent(long id) {
        return Extent.newBuilder().setIdHigh(id).setIdLow(1L << 40).setLength(1).setStoredLength(1);
    }

    private static CommandBatch batch(long volume, Command.Builder command) {
        return CommandBatch.newBuilder()
                .addCommands(command.setVolumeId(volume))
                .build();
    }

    private void applyTransactions(long seed) {
        Random random = new Random(seed);
        KvModel model = new KvModel();
        GroupStore store = new GroupStore(emptyStore(format));
        apply(store, 0, KvStoreProperties.createVolume());
        for (int round = 1; round <= 30; round++) {
            CommandBatch batch = KvStoreProperties.batch(random, model, 0);
            model.leaseMs += batch.getElapsedMs();
            List<Result> results = apply(store, round, batch);
            for (int i = 0; i < results.size(); i++) {
                model.apply(batch.getCommands(i), results.get(i));
            }
        }
    }

    private List<Result> apply(GroupStore store, long index, CommandBatch batch) {
        List<Result> results = store.apply(1, index, batch).results();
        results.forEach(result -> hash = 31 * hash + Arrays.hashCode(result.toByteArray()));
        hash = 31 * hash + store.position().hash();
        return results;
    }
}
