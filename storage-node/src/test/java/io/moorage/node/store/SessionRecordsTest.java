package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.requests.EntryResults;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvGet;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Transact;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** What a group keeps of short transactions that read a key with much metadata. */
@NullMarked
class SessionRecordsTest {
    private static final int READS = StoreLimits.MAX_TRANSACT_OPERATIONS;
    private static final int METADATA_BYTES = 8000;
    private static final int MAX_BYTES_PER_READ = 64;

    private final MemoryKeyValueStore records = new MemoryKeyValueStore();

    @Test
    void recordsOfAFullLogEntryLeaveOutTheMetadata() {
        SingleVolume volume = volumeWithKey(StoreFormat.NEWEST);
        CommandBatch.Builder batch = CommandBatch.newBuilder();
        for (int client = 1; client <= 500; client++) {
            batch.addCommands(reads(client));
        }

        assertThat(lastRead(volume.apply(batch)).getEntry().getMetadataCount()).isEqualTo(1);
        assertThat(recordBytes()).hasSize(500).allMatch(bytes -> bytes < READS * MAX_BYTES_PER_READ);
    }

    @Test
    void aRetryGetsTheFirstAnswerOrLearnsThatItIsNotWhole() {
        SingleVolume volume = volumeWithKey(StoreFormat.NEWEST);
        Result first = volume.apply(reads(1));

        Result retried = volume.apply(reads(1));
        assertThat(retried.getWhole()).isTrue();
        assertThat(retried.getTransact()).isEqualTo(first.getTransact());

        Result afterRestart = retryAfterRestart();
        Entry entry = lastRead(first).getEntry();
        assertThat(afterRestart.getVersion()).isEqualTo(first.getVersion());
        assertThat(afterRestart.getWhole()).isFalse();
        assertThat(lastRead(afterRestart).getValueOmitted()).isTrue();
        assertThat(lastRead(afterRestart).getEntry())
                .isEqualTo(entry.toBuilder().clearMetadata().build());
    }

    /** Replicas of the earlier release write the metadata, and the states must stay equal. */
    @Test
    void anEarlierFormatKeepsTheMetadataAndItsRecordsOutliveTheUpgrade() {
        SingleVolume volume = volumeWithKey(StoreFormat.SHORT_RESULTS - 1);
        Result first = volume.apply(reads(1));
        assertThat(recordBytes()).singleElement().matches(bytes -> bytes > READS * METADATA_BYTES);

        volume.raise(StoreFormat.NEWEST);
        assertThat(lastRead(retryAfterRestart()).getEntry())
                .isEqualTo(lastRead(first).getEntry());
    }

    @Test
    void resultsBeyondTheMemoryOfALogEntryLeaveOutTheMetadataInEveryFormat() {
        Result whole = volumeWithKey(StoreFormat.SHORT_RESULTS - 1).apply(reads(1));
        EntryResults results = new EntryResults(0);
        results.add(whole);

        assertThat(results.all().get(0).getSerializedSize()).isLessThan(READS * MAX_BYTES_PER_READ);
        assertThat(results.all().get(0).getReplayed()).isTrue();
    }

    private SingleVolume volumeWithKey(int format) {
        SingleVolume volume = new SingleVolume(records, format);
        Command.Builder put = SingleVolume.put("k", "value");
        put.getPutBuilder()
                .addMetadata(MetadataItem.newBuilder().setName("note").setValue("x".repeat(METADATA_BYTES)));
        assertThat(volume.apply(put).hasFailure()).isFalse();
        return volume;
    }

    private Result retryAfterRestart() {
        GroupStore restarted = new GroupStore(records);
        CommandBatch retry = CommandBatch.newBuilder().addCommands(reads(1)).build();
        Result result = restarted
                .apply(1, restarted.position().index() + 1, retry)
                .results()
                .get(0);
        assertThat(result.getReplayed()).isTrue();
        return result;
    }

    private static Command.Builder reads(int client) {
        KvOperation get =
                KvOperation.newBuilder().setGet(KvGet.newBuilder().setKey("k")).build();
        return Command.newBuilder()
                .setRequest(RequestId.newBuilder().setClientLow(client).setSequence(1))
                .setTransact(Transact.newBuilder().addAllSuccess(Collections.nCopies(READS, get)));
    }

    private static KeyValue lastRead(Result result) {
        return result.getTransact().getResults(READS - 1).getEntry();
    }

    private List<Integer> recordBytes() {
        List<Integer> sizes = new ArrayList<>();
        try (Cursor cursor = records.range(Family.SESSIONS, new byte[0], Keys.END)) {
            for (; cursor.valid(); cursor.next()) {
                sizes.add(cursor.value().length);
            }
        }
        return sizes;
    }
}
