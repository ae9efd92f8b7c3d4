package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.scans.ReferenceCheck;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.CreateVolume;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Finds references and counts that differ. That it finds nothing else, the property tests of the store show. */
class ReferenceCheckTest {
    private final KeyValueStore records = StoreFormatTest.emptyStore(3);
    private final GroupStore store = new GroupStore(records);

    @Test
    void wrongCountsAndMissingRecordsAreFound() {
        long volume = apply(
                        0,
                        Command.newBuilder()
                                .setCreateVolume(CreateVolume.newBuilder()
                                        .setSpec(VolumeSpec.newBuilder().setName("v"))))
                .getVolume()
                .getId();
        for (int i = 1; i <= 2; i++) {
            Extent.Builder extent = Extent.newBuilder()
                    .setIdHigh(i)
                    .setIdLow(1L << 40)
                    .setLength(5)
                    .setStoredLength(5);
            Content content = Content.newBuilder()
                    .setStored(ExtentList.newBuilder().addExtents(extent).setOpenedAtMs(Long.MAX_VALUE))
                    .build();
            apply(
                    i,
                    Command.newBuilder()
                            .setVolumeId(volume)
                            .setPut(Put.newBuilder().setKey("file-" + i).setContent(content)));
        }
        assertThat(faults(volume)).isEmpty();

        write(Keys.extent(volume, 1, 1L << 40), ExtentRecord.local(3, 5, 0).toBytes());
        assertThat(faults(volume))
                .containsExactly("extent 00000000000000010000010000000000 has a reference count that is 2 too high");

        write(Keys.extent(volume, 1, 1L << 40), null);
        assertThat(faults(volume))
                .containsExactly(
                        "an entry refers to extent 00000000000000010000010000000000, which has no reference count",
                        "the volume has 1 extents, and its counter says 2",
                        "the volume has 5 stored bytes, and its counter says 10");
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 400})
    void entriesAreReadAgainOnlyForAPartWithAWrongCount(int files) {
        SingleVolume group = new SingleVolume(records, 3);
        for (int i = 1; i <= files; i++) {
            ExtentList.Builder extents = ExtentList.newBuilder().setOpenedAtMs(Long.MAX_VALUE);
            extents.addExtentsBuilder()
                    .setIdHigh(i)
                    .setIdLow(1L << 40)
                    .setLength(5)
                    .setStoredLength(5);
            group.apply(Command.newBuilder()
                    .setPut(Put.newBuilder()
                            .setKey("file-" + i)
                            .setContent(Content.newBuilder().setStored(extents))));
        }
        Volume volume = group.store.view().volumes().get(0);
        AtomicInteger passes = new AtomicInteger();
        KeyValueReader counting = Reflection.newProxy(KeyValueReader.class, (proxy, method, arguments) -> {
            passes.addAndGet(arguments[0] == Family.HEAD ? 1 : 0);
            return method.invoke(records, arguments);
        });
        assertThat(new ReferenceCheck(counting, volume, 10).run().getFaultsList())
                .isEmpty();
        assertThat(passes.getAndSet(0)).isEqualTo(1);

        // The errors cancel out in the total of all counts.
        write(
                Keys.extent(volume.getId(), 1, 1L << 40),
                ExtentRecord.local(2, 5, 0).toBytes());
        write(
                Keys.extent(volume.getId(), 2 + files / 10, 1L << 40),
                ExtentRecord.local(0, 5, 0).toBytes());
        assertThat(new ReferenceCheck(counting, volume, 10).run().getFaultsList())
                .hasSize(2);
        assertThat(passes.get()).isEqualTo(2);
    }

    private void write(byte[] key, byte[] value) {
        records.write(List.of(), List.of(new KeyValueStore.Mutation(Family.REFS, key, value)));
    }

    private Result apply(long index, Command.Builder command) {
        return store.apply(
                        1, index, CommandBatch.newBuilder().addCommands(command).build())
                .results()
                .get(0);
    }

    private List<String> faults(long volume) {
        return store.view().checkReferences(volume).getFaultsList();
    }
}
