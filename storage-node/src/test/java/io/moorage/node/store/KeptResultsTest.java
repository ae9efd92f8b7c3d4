package io.moorage.node.store;

import static io.moorage.protocol.v1.ResultRetention.RESULT_RETENTION_UNSPECIFIED;
import static io.moorage.protocol.v1.ResultRetention.RESULT_RETENTION_VOLUME;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.requests.KeptResults;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KvIncrement;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.ResultRetention;
import io.moorage.protocol.v1.Transact;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@NullMarked
class KeptResultsTest {
    private final MemoryKeyValueStore records = new MemoryKeyValueStore();
    private final SingleVolume volume = new SingleVolume(records, StoreFormat.NEWEST);

    @ParameterizedTest
    @EnumSource(names = {"RESULT_RETENTION_VOLUME", "RESULT_RETENTION_SESSION_AND_VOLUME"})
    void firstRequestTakesEffectOnceWhateverOthersSend(ResultRetention retention) {
        Result first = volume.apply(increment(1, retention));
        flood(10_000, RESULT_RETENTION_UNSPECIFIED);
        flood(20_000, RESULT_RETENTION_VOLUME);
        pass(KeptResults.RETENTION_MS - 1);
        volume.apply(increment(2, retention));

        GroupStore restarted = new GroupStore(records);
        CommandBatch retry =
                CommandBatch.newBuilder().addCommands(increment(1, retention)).build();
        Result repeated = restarted
                .apply(1, restarted.position().index() + 1, retry)
                .results()
                .get(0);
        assertThat(repeated.getReplayed() && repeated.getWhole()).isTrue();
        assertThat(repeated.getTransact()).isEqualTo(first.getTransact());
    }

    @Test
    void keyTakesEffectOnceForTenMinutesWhateverTheClientId() {
        Result first = volume.apply(keyed(1, 7));
        assertThat(volume.apply(keyed(2, 7)).getTransact()).isEqualTo(first.getTransact());
        assertThat(volume.apply(keyed(3, 8)).getFailure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
        assertThat(volume.apply(increment(1, RESULT_RETENTION_UNSPECIFIED)).getTransact())
                .as("a retry at an API server of the earlier release")
                .isEqualTo(first.getTransact());

        pass(KeptResults.RETENTION_MS);
        volume.apply(increment(4, RESULT_RETENTION_VOLUME));
        assertThat(volume.apply(keyed(3, 8)).getTransact().getResults(0).getNumber())
                .isEqualTo(3);
    }

    @Test
    void keyThatAnEarlierApiServerHasSentTakesEffectOnce() {
        volume.apply(increment(1, RESULT_RETENTION_UNSPECIFIED));
        assertThat(volume.apply(keyed(1, 7)).getReplayed()).isTrue();
    }

    private static Command.Builder keyed(int client, long contentHash) {
        Command.Builder command = increment(client, RESULT_RETENTION_VOLUME);
        command.getRequestBuilder().getKeyBuilder().setHigh(99).setContentHash(contentHash);
        return command;
    }

    @Test
    void idempotencyKeysEvictNoSession() {
        volume.apply(increment(1, RESULT_RETENTION_UNSPECIFIED));
        flood(10_000, RESULT_RETENTION_VOLUME);
        assertThat(volume.apply(increment(1, RESULT_RETENTION_UNSPECIFIED)).getReplayed())
                .isTrue();
    }

    @Test
    void steadyLoadLeavesTheResultsOfTenMinutes() {
        for (int minute = 1; minute <= 60; minute++) {
            pass(60_000);
            assertThat(volume.apply(increment(minute, RESULT_RETENTION_VOLUME)).hasFailure())
                    .isFalse();
        }
        AtomicInteger count = new AtomicInteger();
        records.forEach(
                Family.DATA,
                Keys.keptResults(SingleVolume.ID),
                Keys.afterKeptResults(SingleVolume.ID),
                (key, value) -> count.incrementAndGet());
        assertThat(count)
                .as("the queue, and a place and a result for each minute")
                .hasValue(21);
    }

    @Test
    void fullVolumeRefusesOnlyNewKeysUntilOneExpires() {
        volume.apply(increment(1, RESULT_RETENTION_VOLUME));
        records.put(
                Family.DATA,
                Keys.keptResults(SingleVolume.ID),
                ByteBuffer.allocate(24)
                        .putLong(0)
                        .putLong(1)
                        .putLong(KeptResults.MAX_BYTES)
                        .array());

        assertThat(volume.apply(increment(2, RESULT_RETENTION_VOLUME))
                        .getFailure()
                        .getCode())
                .isEqualTo(ErrorCode.ERROR_CODE_SLOW_DOWN);
        assertThat(volume.apply(increment(1, RESULT_RETENTION_VOLUME)).getReplayed())
                .isTrue();
        assertThat(volume.apply(increment(3, ResultRetention.RESULT_RETENTION_SESSION_AND_VOLUME))
                        .hasFailure())
                .isFalse();
        pass(KeptResults.RETENTION_MS);
        assertThat(volume.apply(increment(2, RESULT_RETENTION_VOLUME))
                        .getTransact()
                        .getResults(0)
                        .getNumber())
                .isEqualTo(3);
    }

    /** Replicas of the earlier release ignore the retention, and the states must stay equal. */
    @Test
    void earlierFormatKeepsAKeyInASessionThatOutlivesTheUpgrade() {
        MemoryKeyValueStore formerRecords = new MemoryKeyValueStore();
        SingleVolume former = new SingleVolume(formerRecords, StoreFormat.KEPT_RESULTS - 1);
        former.apply(increment(1, RESULT_RETENTION_VOLUME));
        assertThat(formerRecords.get(Family.DATA, Keys.keptResults(SingleVolume.ID)))
                .isNull();

        former.raise(StoreFormat.NEWEST);
        assertThat(former.apply(increment(1, RESULT_RETENTION_VOLUME)).getReplayed())
                .isTrue();
    }

    /** See {@link StoreFormatTest}. */
    @Test
    void resultsAreTheSameBytesAsInAllBuildsOfTheFormat() {
        SingleVolume golden = new SingleVolume(new MemoryKeyValueStore(), StoreFormat.KEPT_RESULTS);
        for (int step = 0; step < 100; step++) {
            golden.apply(CommandBatch.newBuilder()
                    .setElapsedMs(30_000)
                    .addCommands(increment(step * step % 31, ResultRetention.forNumber(step % 3))));
        }
        assertThat(golden.store.position().hash()).isEqualTo(-1767461834464125035L);
    }

    private void pass(long ms) {
        Command.Builder barrier = Command.newBuilder();
        barrier.getBarrierBuilder();
        volume.apply(CommandBatch.newBuilder().setElapsedMs((int) ms).addCommands(barrier));
    }

    /** Sends a request for each of as many clients as a group has sessions. */
    private void flood(int firstClient, ResultRetention retention) {
        CommandBatch.Builder batch = CommandBatch.newBuilder();
        for (int client = 0; client < StoreLimits.MAX_SESSIONS; client++) {
            batch.addCommands(increment(firstClient + client, retention));
        }
        assertThat(volume.store
                        .apply(1, volume.store.position().index() + 1, batch.build())
                        .results())
                .noneMatch(Result::hasFailure);
    }

    private static Command.Builder increment(int client, ResultRetention retention) {
        return Command.newBuilder()
                .setRequest(RequestId.newBuilder()
                        .setClientLow(client)
                        .setSequence(1)
                        .setRetention(retention))
                .setTransact(Transact.newBuilder()
                        .addSuccess(KvOperation.newBuilder()
                                .setIncrement(
                                        KvIncrement.newBuilder().setKey("n").setBy(1))));
    }
}
