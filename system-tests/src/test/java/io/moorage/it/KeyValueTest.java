package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.Election;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.ChangeQuery;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.client.kv.LeaseRenewer;
import io.moorage.client.kv.Lock;
import io.moorage.client.kv.Position;
import io.moorage.client.kv.Watch;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.ReadLogResponse;
import io.moorage.protocol.v1.Transact;
import io.moorage.testkit.InProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys, watches, leases, locks and the log through the client library. */
class KeyValueTest {
    private static final KvPutOptions PLAIN = new KvPutOptions("", 0, true);
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(30));

    @TempDir
    static Path directory;

    private static InProcessCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void watchHasNoGapsAndNoRepeatsWhileTheLeaderRestarts() throws Exception {
        Kv kv = kv("watched");
        FollowedWrites.check(kv, () -> {
            int leader = cluster.leader(kv.volume().group());
            cluster.stop(leader);
            cluster.start(leader);
        });
    }

    @Test
    void filesAndKeysAreTheSameEntries() throws Exception {
        Kv kv = kv("mixed");
        VolumeStore files = cluster.client().store(kv.volume());
        byte[] large = content(300_000);
        put(files, "d/large", large, CALL);
        kv.put("d/small", text("one"), PLAIN, CALL);
        assertThat(get(files, "d/small", CALL)).isEqualTo("one".getBytes());
        assertThat(kv.get("d/large", CALL).orElseThrow().getValue().toByteArray())
                .isEqualTo(large);
        byte[] most = content(1 << 20);
        kv.put("d/most", ByteString.copyFrom(most), PLAIN, CALL);
        assertThat(kv.get("d/most", CALL).orElseThrow().getValue().toByteArray())
                .isEqualTo(most);
        assertThatThrownBy(() -> kv.put("d/more", ByteString.copyFrom(new byte[(1 << 20) + 1]), PLAIN, CALL))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_TOO_LARGE));
        files.rename("d/", "e/", Precondition.getDefaultInstance(), Precondition.getDefaultInstance(), CALL);
        files.delete("e/large", Precondition.getDefaultInstance(), CALL);
        List<String> changes = new ArrayList<>();
        Watch watch = kv.watch(ChangeQuery.fromOldest());
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            watch.next(Duration.ofSeconds(1))
                    .forEach(c -> changes.add(c.getKind().name().substring(12) + " " + c.getKey() + " " + c.getSize()));
            return changes.stream().anyMatch(c -> c.startsWith("DELETED"));
        });
        assertThat(changes)
                .containsExactly(
                        "PUT d/large 300000",
                        "PUT d/small 3",
                        "PUT d/most 1048576",
                        "RENAMED_FROM d/large 0",
                        "RENAMED_TO e/large 300000",
                        "RENAMED_FROM d/most 0",
                        "RENAMED_TO e/most 1048576",
                        "RENAMED_FROM d/small 0",
                        "RENAMED_TO e/small 3",
                        "DELETED e/large 0");
    }

    @Test
    void expiredLeaseDeletesItsKeysAndARenewedOneDoesNot() {
        Kv kv = kv("leased");
        try (LeaseRenewer keeper = new LeaseRenewer()) {
            LeaseRenewer.RenewedLease kept = keeper.grant(kv, Duration.ofSeconds(8), CALL);
            long abandoned = kv.grantLease(Duration.ofSeconds(8), CALL).getId();
            kv.put("kept", text("1"), PLAIN.withLease(kept.id()), CALL);
            long granted = System.nanoTime();
            kv.put("gone/a", text("2"), PLAIN.withLease(abandoned), CALL);
            kv.put("gone/b", text("3"), PLAIN.withLease(abandoned), CALL);
            kv.put("freed", text("4"), PLAIN.withLease(abandoned), CALL);
            kv.put("freed", text("5"), PLAIN, CALL);
            assertThat(kv.lease(abandoned, CALL).orElseThrow().keys()).containsExactly("gone/a", "gone/b");
            Watch watch = kv.watch(ChangeQuery.after(
                    kv.watch(ChangeQuery.fromOldest()).position().orElse(Position.START)));
            List<Change> expired = new ArrayList<>();
            await().atMost(Duration.ofSeconds(60)).until(() -> {
                watch.next(Duration.ofSeconds(1)).stream()
                        .filter(c -> c.getKind() == ChangeKind.CHANGE_KIND_EXPIRED)
                        .forEach(expired::add);
                return !expired.isEmpty();
            });
            assertThat(Duration.ofNanos(System.nanoTime() - granted)).isGreaterThan(Duration.ofSeconds(4));
            assertThat(expired).extracting(Change::getKey).containsExactly("gone/a", "gone/b");
            assertThat(expired)
                    .extracting(Change::getVersion)
                    .containsOnly(expired.get(0).getVersion());
            assertThat(kv.get("gone/a", CALL)).isEmpty();
            assertThat(kv.get("freed", CALL).orElseThrow().getValue()).isEqualTo(text("5"));
            assertThatThrownBy(() -> kv.keepAlive(abandoned, CALL))
                    .isInstanceOfSatisfying(
                            MoorageException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_NOT_FOUND));
            assertThat(kept.isLive()).isTrue();
            assertThat(kv.get("kept", CALL)).isPresent();
            kept.close();
            assertThat(kv.get("kept", CALL)).isEmpty();
        }
    }

    @Test
    void lockHasOneHolderAndGrowingFencingTokens() throws Exception {
        Kv kv = kv("locked");
        AtomicInteger inside = new AtomicInteger();
        ConcurrentSkipListMap<Long, Integer> tokens = new ConcurrentSkipListMap<>();
        ExecutorService pool = Executors.newFixedThreadPool(4);
        kv.put("counter", text("0"), PLAIN, CALL);
        for (int i = 0; i < 4; i++) {
            int holder = i;
            pool.submit(() -> {
                for (int turn = 0; turn < 3; turn++) {
                    try (Lock.Held held = kv.lock("l", Duration.ofSeconds(10))
                            .tryLock(Duration.ofSeconds(60))
                            .orElseThrow()) {
                        assertThat(inside.incrementAndGet()).isEqualTo(1);
                        KeyValue now = kv.get("counter", CALL).orElseThrow();
                        int next = Integer.parseInt(now.getValue().toStringUtf8()) + 1;
                        kv.put("counter", text("" + next), PLAIN, CALL);
                        tokens.put(held.token(), next);
                        inside.decrementAndGet();
                    }
                }
                return holder;
            });
        }
        pool.shutdown();
        assertThat(pool.awaitTermination(90, TimeUnit.SECONDS)).isTrue();
        assertThat(kv.get("counter", CALL).orElseThrow().getValue()).isEqualTo(text("12"));
        assertThat(List.copyOf(tokens.values())).isSorted().hasSize(12);
        assertThat(kv.range("l/", "", 10, true, CALL).entries()).isEmpty();
    }

    @Test
    void lockOfADeadHolderIsTakenOverAndItsTokenIsRefused() {
        Kv kv = kv("fenced");
        long dead = kv.grantLease(Duration.ofSeconds(1), CALL).getId();
        long token = kv.put("l/" + Long.toHexString(dead), text(""), PLAIN.withLease(dead), CALL)
                .getEntry()
                .getEntry()
                .getVersion();
        assertThat(kv.lock("l", Duration.ofSeconds(10)).tryLock(Duration.ZERO)).isEmpty();
        try (Lock.Held held = kv.lock("l", Duration.ofSeconds(10))
                .tryLock(Duration.ofSeconds(30))
                .orElseThrow()) {
            assertThat(held.token()).isGreaterThan(token);
            assertThat(write(kv, held.condition())).isTrue();
            assertThat(write(kv, KvOperations.ifVersion("l/" + Long.toHexString(dead), token)))
                    .isFalse();
        }
        Optional<Election.Leader> nobody =
                kv.election("l", Duration.ofSeconds(10)).leader();
        assertThat(nobody).isEmpty();
    }

    private static boolean write(Kv kv, Compare fence) {
        return kv.transact(
                        Transact.newBuilder()
                                .addCompare(fence)
                                .addSuccess(KvOperations.put("guarded", text("x"), PLAIN))
                                .build(),
                        CALL)
                .getSucceeded();
    }

    @Test
    void committedCommandsAreReadableFromTheLog() {
        Kv kv = kv("logged");
        Map<Long, String> submitted = new TreeMap<>();
        for (int i = 0; i < 5; i++) {
            submitted.put(
                    kv.put("k", text("v" + i), PLAIN, CALL)
                            .getEntry()
                            .getEntry()
                            .getVersion(),
                    "v" + i);
        }
        Map<Long, String> read = new TreeMap<>();
        long from = kv.volume().id() + 1;
        ReadLogResponse page;
        do {
            page = kv.log(from, 2, CALL);
            page.getCommandsList()
                    .forEach(command -> read.put(
                            command.getVersion(),
                            command.getCommand()
                                    .getTransact()
                                    .getSuccess(0)
                                    .getPut()
                                    .getValue()
                                    .toStringUtf8()));
            from = page.getNextVersion();
        } while (page.getMore());
        assertThat(read).isEqualTo(submitted);
        long some = submitted.keySet().iterator().next();
        assertThat(kv.logged(some, CALL)).isPresent();
        assertThat(kv.logged(some + 1, CALL)).isEmpty();
        assertThat(kv.await(some, CALL).getAppliedVersion()).isGreaterThanOrEqualTo(some);
        assertThatThrownBy(() -> kv.await(some + 4096L * 1_000_000, CALL.withDeadline(Duration.ofMillis(300))))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE));
    }

    @Test
    void rangeHasThePagesOfATransaction() throws Exception {
        Kv kv = kv("ranges");
        VolumeStore files = cluster.volume("ranges");
        kv.put("r/empty", ByteString.EMPTY, PLAIN, CALL);
        put(files, "r/in-extents", content(100_000), CALL);
        for (String part : List.of("two ", "parts")) {
            files.append(
                    "r/joined",
                    "",
                    Precondition.getDefaultInstance(),
                    text(part).newInput(),
                    part.length(),
                    CALL);
        }
        for (int i = 0; i < 3; i++) {
            kv.put("r/large-" + i, ByteString.copyFrom(content("large-" + i, 600_000)), PLAIN, CALL);
        }
        kv.put("s", text("beyond the prefix"), PLAIN, CALL);

        for (int limit : new int[] {1, 3, 1000}) {
            List<KeyValue> all = new ArrayList<>();
            String after = "";
            do {
                Kv.KvPage page = kv.range("r/", after, limit, false, CALL);
                Transact range = Transact.newBuilder()
                        .addSuccess(KvOperations.range("r/", after, limit, false))
                        .build();
                KvResult expected = kv.transact(range, CALL).getResults(0);
                assertThat(page).isEqualTo(new Kv.KvPage(expected.getEntriesList(), expected.getTruncated()));
                all.addAll(page.entries());
                after = page.next();
            } while (!after.isEmpty());
            assertThat(all).hasSize(6);
            assertThat(all.get(1).getValueOmitted()).isTrue();
            assertThat(all.get(2).getValue()).isEqualTo(text("two parts"));
        }
    }

    private static Kv kv(String name) {
        return cluster.client().kv(cluster.volume(name).volume());
    }

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
