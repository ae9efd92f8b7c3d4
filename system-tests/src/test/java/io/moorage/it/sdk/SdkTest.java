package io.moorage.it.sdk;

import static io.moorage.testkit.TestFiles.content;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.RestCluster;
import io.moorage.it.TestUsers;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.StoreLimits;
import io.moorage.sdk.ChangeWatch;
import io.moorage.sdk.FileStream;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.HeldLock;
import io.moorage.sdk.KeysClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.SnapshotsClient;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileBatch;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.KeyOperation;
import io.moorage.sdk.model.KeyTransaction;
import io.moorage.sdk.model.StateDifference;
import io.moorage.sdk.model.StateRestore;
import io.moorage.testkit.FaultProxy;
import io.moorage.testkit.FaultProxy.Fault;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client against a real group. It loses the first answer to every request. */
class SdkTest {
    private static final Duration TTL = Duration.ofSeconds(20);

    @TempDir
    static Path directory;

    private static RestCluster cluster;
    private static FaultProxy proxy;
    private static MoorageApi direct;
    private static MoorageApi lossy;

    @BeforeAll
    static void start() throws Exception {
        cluster = new RestCluster(directory.resolve("cluster"), RestCluster.LIMITS);
        direct = MoorageApi.connect(cluster.url(), TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
        proxy = new FaultProxy(cluster.server.port(), 1);
        AtomicInteger answers = new AtomicInteger();
        proxy.script(Fault.DROP_ANSWER);
        proxy.afterServer(() -> proxy.script(answers.incrementAndGet() % 2 == 0 ? Fault.DROP_ANSWER : Fault.NONE));
        lossy = MoorageApi.connect(proxy.url(), TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
    }

    @AfterAll
    static void stop() throws IOException {
        lossy.close();
        direct.close();
        proxy.close();
        cluster.close();
    }

    private static String volume(String name) {
        return direct.volumes().create(name).name();
    }

    @Test
    void eachWriteOfFilesTakesEffectOnce() {
        FilesClient files = lossy.files(volume("once"));
        byte[] large = content(300_000);
        FileInfo first = files.put("log", RequestBody.of(large), WriteOptions.ifAbsent());
        assertThat(files.append("log", RequestBody.of(large), WriteOptions.NONE).size())
                .isEqualTo(600_000);
        assertThat(files.append("log", RequestBody.of(new byte[1]), WriteOptions.NONE)
                        .size())
                .isEqualTo(600_001);
        assertThat(files.move("log", "moved", false)).isOne();
        assertThat(files.copy("moved", "copied", false)).isOne();
        assertThat(files.delete("moved")).isTrue();
        assertThat(direct.files("once").read("copied")).startsWith(large).hasSize(600_001);
        assertThatThrownBy(() ->
                        direct.files("once").put("copied", RequestBody.NONE, WriteOptions.ifVersion(first.version())))
                .isInstanceOf(ApiException.ConditionFailed.class);
    }

    @Test
    void eachWriteOfKeysTakesEffectOnce() {
        KeysClient keys = lossy.keys(volume("counters"));
        assertThat(keys.increment("n", 5)).isEqualTo(5);
        assertThat(keys.compareAndSwap(KeyComparison.hasValue("n", "5"), new byte[] {-1})
                        .swapped())
                .isTrue();
        KeyTransaction.Outcome outcome = keys.commit(KeyTransaction.when(KeyComparison.absent("m"))
                .thenDo(KeyOperation.put("m", "1"), KeyOperation.get("n")));
        assertThat(outcome.succeeded()).isTrue();
        assertThat(outcome.results().get(1).bytes()).containsExactly(-1);
        assertThat(keys.delete("m").existed()).isTrue();
        assertThat(keys.list("").map(KeyEntry::key)).containsExactly("n");
    }

    @Test
    void streamIsStoredInPartsUnderItsCondition() throws IOException {
        String volume = volume("parts");
        FilesClient files = direct.files(volume);
        byte[] data = content(17_000_000);
        long version = files.put("a", new byte[1]).version();
        WriteOptions options =
                WriteOptions.ifVersion(version).withContentType("video/mp4").withMetadata(Map.of("by", "Zoë + 100%"));
        FileInfo stored = lossy.files(volume).putInParts("a", new ByteArrayInputStream(data), options);
        assertThat(stored.contentType()).isEqualTo("video/mp4");
        assertThat(stored.metadata()).containsEntry("by", "Zoë + 100%");
        assertThatThrownBy(() -> files.putInParts("a", new ByteArrayInputStream(data), options))
                .isInstanceOf(ApiException.ConditionFailed.class);
        assertThat(files.listAll("").map(FileInfo::key)).containsExactly("a");
        files.get("a", directory.resolve("a"));
        assertThat(directory.resolve("a")).hasBinaryContent(data);
        for (long[] range : new long[][] {{8_388_600, 20}, {16_999_990, 20}, {17_000_000, 5}, {3, 0}}) {
            try (FileStream in = files.open("a", range[0], range[1])) {
                assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(data, (int) range[0], (int)
                        Math.min(data.length, range[0] + range[1])));
            }
        }
    }

    @Test
    void aSlowFileIsStoredInPartsWithAllItsOptions() {
        FilesClient files = direct.files(volume("slow"));
        byte[] data = content(17_000_000);
        AtomicInteger seeks = new AtomicInteger();
        WriteOptions options = WriteOptions.ifMatch(files.put("a", new byte[1]).etag())
                .withContentType("video/mp4")
                .withMetadata(Map.of("by", "Zoë"))
                .withSha256(Hashes.newSha256().digest(data));

        FileInfo stored = files.put("a", slowAtFirst(data, seeks), options);

        assertThat(seeks.get()).as("parts").isPositive();
        assertThat(stored.contentType()).isEqualTo("video/mp4");
        assertThat(stored.metadata()).containsEntry("by", "Zoë");
        assertThat(stored.digests()).containsKey("sha-256");
        assertThat(files.read("a")).isEqualTo(data);
    }

    @Test
    void aSlowFileTakesNoQuotaThatOthersMayNeed() {
        direct.http()
                .run(ApiRequest.of("POST", "/storage/volumes")
                        .query("wait", Duration.ofSeconds(30))
                        .json(Map.of("name", "tight", "quota", Map.of("bytes", 40_000_000))));
        FilesClient files = direct.files("tight");
        byte[] data = content(17_000_000);
        files.put("a", data);
        AtomicInteger seeks = new AtomicInteger();

        assertThat(files.put("a", slowAtFirst(data, seeks), WriteOptions.NONE).size())
                .isEqualTo(data.length);
        assertThat(seeks.get()).as("parts").isZero();
    }

    /** Only parts seek in the body. */
    private static RequestBody slowAtFirst(byte[] data, AtomicInteger seeks) {
        AtomicInteger openings = new AtomicInteger();
        return new RequestBody() {
            @Override
            public InputStream open() throws IOException {
                // The client has judged the pace after 3 s, which 40 slow reads outlast.
                AtomicInteger slowReads = new AtomicInteger(openings.incrementAndGet() == 1 ? 40 : 0);
                return new FilterInputStream(RequestBody.of(data).open()) {
                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        boolean isSlow = slowReads.getAndDecrement() > 0;
                        if (isSlow) {
                            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(100));
                        }
                        return super.read(target, offset, isSlow ? Math.min(length, 16_000) : length);
                    }

                    @Override
                    public long skip(long distance) throws IOException {
                        seeks.incrementAndGet();
                        return super.skip(distance);
                    }
                };
            }

            @Override
            public long size() {
                return data.length;
            }

            @Override
            public boolean isSeekable() {
                return true;
            }
        };
    }

    @Test
    void partsHaveTheirDigestVerifiedAndLeaveNothing() {
        FilesClient files = direct.files(volume("digests"));
        byte[] data = content(8 << 20);
        WriteOptions right = WriteOptions.NONE.withSha256(Hashes.newSha256().digest(data));
        assertThat(lossy.files("digests")
                        .putInParts("a", new ByteArrayInputStream(data), right)
                        .digests())
                .containsKey("sha-256");
        data[0]++;
        assertThatThrownBy(() -> files.putInParts("b", new ByteArrayInputStream(data), right))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.code()).isEqualTo("digest-mismatch"));
        assertThat(files.listAll("").map(FileInfo::key)).containsExactly("a");
        VolumeStore store =
                cluster.client.store(cluster.plane.resolve("digests").orElseThrow());
        assertThat(store.hidden()
                        .list(StoreLimits.UPLOADS, "", "", 10, CallOptions.DEFAULT)
                        .getEntriesList())
                .isEmpty();
    }

    @Test
    void aLargeDeletionTakesSeveralRequestsOfWhichEachMayLoseItsAnswer() throws IOException {
        FilesClient other = direct.files(volume("large-tree"));
        for (int batch = 0; batch < 41; batch++) {
            other.putAll(IntStream.range(256 * batch, 256 * (batch + 1))
                    .mapToObj(i -> new FileBatch.Item("d/" + i, null, null, null, null, null))
                    .toList());
        }
        other.put("e", new byte[0]);
        try (FaultProxy gateway = new FaultProxy(cluster.server.port(), 1);
                MoorageApi api = MoorageApi.connect(gateway.url(), TestUsers.ADMIN.id(), TestUsers.ADMIN.secret())) {
            List<Boolean> wereFilesLeft = new CopyOnWriteArrayList<>();
            gateway.script(Fault.DROP_ANSWER, Fault.NONE, Fault.DROP_ANSWER);
            gateway.afterServer(
                    () -> wereFilesLeft.add(other.listAll("d/").iterator().hasNext()));
            assertThat(api.files("large-tree").deleteTree("d/")).isEqualTo(41 * 256);
            assertThat(wereFilesLeft).startsWith(true).endsWith(false);
        }
        assertThat(other.listAll("")).hasSize(1);
    }

    @Test
    void repeatedDeletionOfManyPagesSparesNewerFiles() throws IOException {
        FilesClient other = direct.files(volume("pages"));
        for (int batch = 0; batch < 4; batch++) {
            other.putAll(IntStream.range(256 * batch, 256 * (batch + 1))
                    .mapToObj(i -> new FileBatch.Item("d/" + i, null, null, null, null, null))
                    .toList());
        }
        try (FaultProxy gateway = new FaultProxy(cluster.server.port(), 1);
                MoorageApi api = MoorageApi.connect(gateway.url(), TestUsers.ADMIN.id(), TestUsers.ADMIN.secret())) {
            gateway.script(Fault.REPEAT_AT_FULL_SERVER, Fault.REPEAT_REQUEST);
            gateway.afterServer(() -> other.put("d/" + UUID.randomUUID(), new byte[0]));
            assertThat(api.files("pages").deleteTree("d/")).isEqualTo(1024);
        }
        assertThat(other.listAll("")).hasSize(3);
    }

    @Test
    void snapshotIsReadListedAndRestored() {
        FilesClient files = direct.files(volume("past"));
        files.put("d/a b+ä", "old".getBytes(UTF_8));
        files.put("d/e/empty", new byte[0]);
        SnapshotsClient snapshots = direct.snapshots("past");
        snapshots.create("monday");
        files.put("d/a b+ä", "new".getBytes(UTF_8));
        assertThat(files.inSnapshot("monday").read("d/a b+ä")).asString(UTF_8).isEqualTo("old");
        assertThat(direct.keys("past").inSnapshot("monday").require("d/a b+ä").text())
                .isEqualTo("old");
        assertThat(files.read("d/e/empty")).isEmpty();
        assertThat(files.list("d").map(FileInfo::key)).containsExactly("d/a b+ä", "d/e/");
        assertThatThrownBy(() -> files.inSnapshot("monday").delete("d/e/empty"))
                .isInstanceOf(ApiException.Invalid.class);
        assertThat(snapshots.difference("monday", "", "").map(StateDifference.Item::change))
                .containsExactly("changed");
        assertThat(snapshots
                        .restore(new StateRestore("monday", null, null, null))
                        .changed())
                .isOne();
        assertThat(files.deleteTree("d/")).isEqualTo(2);
    }

    @Test
    void leadPassesInOrderAndFencesItsFormerHolder() throws Exception {
        KeysClient keys = direct.keys(volume("election"));
        ChangeWatch watch = keys.watch("job/");
        HeldLock first = keys.campaign("job", "one", TTL);
        assertThat(keys.tryLock("job", TTL, Duration.ZERO)).isEmpty();
        CompletableFuture<HeldLock> next =
                CompletableFuture.supplyAsync(() -> keys.campaign("job", "two", TTL), Thread::startVirtualThread);
        await().until(() -> keys.list("job/").count() == 2);
        assertThat(keys.leader("job").orElseThrow().text()).isEqualTo("one");
        assertThat(next).isNotDone();
        first.close();
        try (HeldLock second = next.get(1, TimeUnit.MINUTES)) {
            assertThat(second.token()).isGreaterThan(first.token());
            assertThat(first.isHeld()).isFalse();
            assertThat(keys.commit(KeyTransaction.when(first.condition()).thenDo(KeyOperation.put("by", "one")))
                            .succeeded())
                    .isFalse();
            assertThat(keys.commit(KeyTransaction.when(second.condition()).thenDo(KeyOperation.put("by", "two")))
                            .succeeded())
                    .isTrue();
        }
        assertThat(watch.next().text()).isEqualTo("one");
        assertThat(keys.watch("job/", watch.position()).next().id())
                .isEqualTo(watch.next().id());
    }

    @Test
    void sessionHeaderIsChecked() {
        ApiRequest put = ApiRequest.of("PUT", "/kv/" + volume("numbered") + "/k");
        direct.http().run(put.header("X-Moorage-Session", "s 2 0"));
        assertThatThrownBy(() -> direct.http().run(put.header("X-Moorage-Session", "s 0 0")))
                .hasMessageContaining("X-Moorage-Session 's 0 0' must be");
        for (String late : List.of("s 1 0", "forgotten 2 1")) {
            assertThatThrownBy(() -> direct.http().run(put.header("X-Moorage-Session", late)))
                    .isInstanceOfSatisfying(
                            ApiException.class, e -> assertThat(e.code()).isEqualTo("outcome-unknown"));
        }
    }
}
