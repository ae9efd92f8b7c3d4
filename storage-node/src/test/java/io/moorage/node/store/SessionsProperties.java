package io.moorage.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.MemoryKeyValueStore;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.requests.Sessions;
import io.moorage.node.store.requests.WholeResults;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.TransactResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/** Retried requests are recognized until the client acknowledges their results, also after restarts. */
class SessionsProperties {
    private static final int CLIENTS = 3;

    @Property(tries = 300, seed = "1")
    void resultsAreKeptUntilAcknowledged(@ForAll @LongRange(min = 1, max = Long.MAX_VALUE / 2) long seed) {
        Random random = new Random(seed);
        MemoryKeyValueStore straightStore = new MemoryKeyValueStore();
        MemoryKeyValueStore restartedStore = new MemoryKeyValueStore();
        Sessions straight = Sessions.load(straightStore);
        Sessions restarted = Sessions.load(restartedStore);
        Map<Integer, Map<Long, Long>> done = new HashMap<>();
        long[] acknowledged = new long[CLIENTS];
        for (long version = 1; version <= 120; version++) {
            int client = random.nextInt(CLIENTS);
            Map<Long, Long> known = done.computeIfAbsent(client, id -> new HashMap<>());
            long sequence = 1 + random.nextInt(40);
            RequestId request = request(client, sequence, Math.max(0, sequence - random.nextInt(12)));
            String expected = sequence < acknowledged[client]
                    ? "unknown"
                    : known.containsKey(sequence) ? "version " + known.get(sequence) : "new";
            assertThat(replay(straight, straightStore, request))
                    .as("seed %d", seed)
                    .isEqualTo(expected);
            assertThat(replay(restarted, restartedStore, request))
                    .as("seed %d", seed)
                    .isEqualTo(expected);
            if (expected.equals("new")) {
                remember(straight, straightStore, request, version);
                remember(restarted, restartedStore, request, version);
                known.put(sequence, version);
                acknowledged[client] = Math.max(acknowledged[client], request.getAcknowledgedBelow());
            }
            if (random.nextInt(4) == 0) {
                restarted = Sessions.load(restartedStore);
            }
            assertThat(GroupStoreProperties.dump(restartedStore)).isEqualTo(GroupStoreProperties.dump(straightStore));
        }
    }

    @Example
    void sequentialClientNeedsOneRecord() {
        MemoryKeyValueStore store = new MemoryKeyValueStore();
        Sessions sessions = Sessions.load(store);
        for (long sequence = 1; sequence <= 100; sequence++) {
            remember(sessions, store, request(1, sequence, sequence), sequence);
        }
        assertThat(GroupStoreProperties.dump(store).get(Family.SESSIONS)).hasSize(1);
    }

    @Example
    void oldestResultIsForgottenBeyondTheBound() {
        MemoryKeyValueStore store = new MemoryKeyValueStore();
        Sessions sessions = withResultsFrom(1, store);
        for (Sessions each : List.of(sessions, Sessions.load(store))) {
            assertThat(replay(each, store, request(1, 1, 1))).isEqualTo("unknown");
            assertThat(replay(each, store, request(1, 2, 1))).isEqualTo("version 2");
        }
        assertThat(GroupStoreProperties.dump(store).get(Family.SESSIONS)).hasSize(StoreLimits.MAX_RESULTS_PER_SESSION);
    }

    @Example
    void newestResultIsKeptThoughItsSequenceIsTheLowest() {
        MemoryKeyValueStore store = new MemoryKeyValueStore();
        Sessions sessions = withResultsFrom(2, store);
        remember(sessions, store, request(1, 1, 1), 10_000);
        for (Sessions each : List.of(sessions, Sessions.load(store))) {
            assertThat(replay(each, store, request(1, 1, 1))).isEqualTo("version 10000");
            assertThat(replay(each, store, request(1, 2, 1))).isEqualTo("version 2");
        }
    }

    @Example
    void sessionWithTheOldestWriteIsEvictedOnRestartedReplicasToo() {
        MemoryKeyValueStore straightStore = new MemoryKeyValueStore();
        MemoryKeyValueStore restartedStore = new MemoryKeyValueStore();
        Sessions straight = Sessions.load(straightStore);
        Sessions restarted = Sessions.load(restartedStore);
        long version = 1;
        for (int client = 0; client < StoreLimits.MAX_SESSIONS; client++, version++) {
            remember(straight, straightStore, request(client, 1, 1), version);
            remember(restarted, restartedStore, request(client, 1, 1), version);
        }
        // A retry writes nothing, so it must not count as use: a restarted replica would not know of it.
        assertThat(replay(straight, straightStore, request(0, 1, 1))).isEqualTo("version 1");
        assertThat(replay(restarted, restartedStore, request(0, 1, 1))).isEqualTo("version 1");
        restarted = Sessions.load(restartedStore);
        RequestId one = request(StoreLimits.MAX_SESSIONS, 1, 1);
        remember(straight, straightStore, one, version);
        remember(restarted, restartedStore, one, version);
        assertThat(replay(straight, straightStore, request(0, 1, 1))).isEqualTo("new");
        assertThat(replay(straight, straightStore, request(1, 1, 1))).isEqualTo("version 2");
        assertThat(GroupStoreProperties.dump(restartedStore)).isEqualTo(GroupStoreProperties.dump(straightStore));
    }

    @Example
    void onlyTheLatestLargeSessionsAreKept() {
        MemoryKeyValueStore store = new MemoryKeyValueStore();
        Sessions sessions = Sessions.load(store);
        long version = 1;
        remember(sessions, store, request(0, 1, 1), version++);
        for (int client = 1; client <= 257; client++) {
            for (int sequence = 1; sequence <= 16; sequence++) {
                remember(sessions, store, request(client, sequence, 1), version++);
            }
        }
        for (Sessions each : List.of(sessions, Sessions.load(store))) {
            assertThat(replay(each, store, request(0, 1, 1))).isEqualTo("version 1");
            assertThat(replay(each, store, request(1, 1, 1))).isEqualTo("unknown");
            assertThat(replay(each, store, request(1, 16, 1))).isEqualTo("unknown");
            assertThat(replay(each, store, request(1, 17, 17))).isEqualTo("new");
            assertThat(replay(each, store, request(2, 1, 1))).isEqualTo("version 18");
        }
    }

    /** Stores one result more than are kept, of one client that acknowledges none. */
    private static Sessions withResultsFrom(long first, MemoryKeyValueStore store) {
        Sessions sessions = Sessions.load(store);
        for (long sequence = first; sequence <= StoreLimits.MAX_RESULTS_PER_SESSION + 1; sequence++) {
            remember(sessions, store, request(1, sequence, 1), sequence);
        }
        return sessions;
    }

    private static void remember(Sessions sessions, MemoryKeyValueStore store, RequestId request, long version) {
        Transaction transaction = new Transaction(store);
        sessions.remember(
                transaction, request, Result.newBuilder().setVersion(version).build(), version, StoreFormat.NEWEST);
        sessions.limitLargeSessions(transaction, request);
        store.write(List.of(), transaction.mutations());
    }

    private static String replay(Sessions sessions, MemoryKeyValueStore store, RequestId request) {
        try {
            Result result = sessions.replay(store, request);
            return result == null ? "new" : "version " + result.getVersion();
        } catch (Refusal refusal) {
            assertThat(refusal.failure().getCode()).isEqualTo(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN);
            return "unknown";
        }
    }

    private static RequestId request(int client, long sequence, long acknowledgedBelow) {
        return RequestId.newBuilder()
                .setClientHigh(7)
                .setClientLow(client)
                .setSequence(sequence)
                .setAcknowledgedBelow(acknowledgedBelow)
                .build();
    }

    @Example
    void largeResultsAreReplayedWholeWithinABound() {
        MemoryKeyValueStore store = new MemoryKeyValueStore();
        Sessions sessions = Sessions.load(store);
        TransactResult large = TransactResult.newBuilder()
                .addResults(KvResult.newBuilder()
                        .setPrevious(KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]))))
                .build();
        Transaction transaction = new Transaction(store);
        int fitting = (int) (WholeResults.MAX_BYTES >> 20) - 1;
        for (int client = 1; client <= fitting + 1; client++) {
            sessions.remember(
                    transaction,
                    request(client, 1, 1),
                    Result.newBuilder().setVersion(client).setTransact(large).build(),
                    client,
                    StoreFormat.NEWEST);
        }
        assertThat(sessions.replay(transaction, request(1, 1, 1)).getWhole()).isFalse();
        // Acknowledged results make room, so a busy client does not evict the others.
        for (int sequence = 2; sequence < 100; sequence++) {
            sessions.remember(
                    transaction,
                    request(fitting, sequence, sequence),
                    Result.newBuilder()
                            .setVersion(100L + sequence)
                            .setTransact(large)
                            .build(),
                    100L + sequence,
                    StoreFormat.NEWEST);
        }
        Result kept = sessions.replay(transaction, request(2, 1, 1));
        assertThat(kept.getWhole()).isTrue();
        assertThat(kept.getTransact()).isEqualTo(large);
        store.write(List.of(), transaction.mutations());
        Result afterRestart = Sessions.load(store).replay(store, request(2, 1, 1));
        assertThat(afterRestart.getWhole()).isFalse();
        assertThat(afterRestart.getTransact().getResults(0).getPrevious().getValueOmitted())
                .isTrue();
    }
}
