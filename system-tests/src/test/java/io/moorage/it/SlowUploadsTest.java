package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.RangeInputStream;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Bodies that arrive slowly, or change their pace, on a real node. */
class SlowUploadsTest {
    private static final int KIB = 1 << 10;
    private static final int MIB = 1 << 20;
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(60));
    private static final ExecutorService CLIENTS = Executors.newCachedThreadPool();

    @TempDir
    static Path directory;

    private static InProcessCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new InProcessCluster(directory, 1, Map.of());
    }

    @AfterAll
    static void stop() {
        CLIENTS.shutdownNow();
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({
        "plain, CODEC_NONE, 0, false",
        "packed, CODEC_ZSTD, 0, false",
        "sealed, CODEC_NONE, 1, false",
        "all, CODEC_LZ4, 1, true"
    })
    void aBodyThatChangesItsPaceIsStoredLikeAQuickOne(String name, Codec codec, int keyGeneration, boolean deduplicate)
            throws Exception {
        VolumeStore store = volume(name, codec, keyGeneration, deduplicate);
        List<Future<?>> puts = new ArrayList<>();
        for (int seed = 0; seed < 4; seed++) {
            Random random = new Random(seed);
            byte[] content = content(random, 5 * MIB + random.nextInt(MIB));
            PutOptions options = PutOptions.of("f" + seed)
                    .withPosix(PosixFields.newBuilder()
                            .setMode(seed < 2 ? 0 : 0100644)
                            .build());
            long length = seed % 2 == 0 ? -1 : content.length;
            // The body is slow at first, then quick, and slow again within a later piece.
            InputStream body = new PausingBody(content, Map.of(1, 200, MIB + random.nextInt(3 * MIB), 1200));
            puts.add(CLIENTS.submit(() -> {
                Entry slow = store.put(options, body, length, CALL).getEntry();
                assertThat(get(store, slow.getKey())).isEqualTo(content);
                List<Extent> slowExtents = extents(store, slow.getKey());
                store.put(options, new ByteArrayInputStream(content), length, CALL);
                List<Extent> quickExtents = extents(store, slow.getKey());
                assertThat(slowExtents.stream()
                                .map(extent -> extent.getForm().getChunkHash())
                                .distinct())
                        .containsExactlyElementsOf(quickExtents.stream()
                                .map(extent -> extent.getForm().getChunkHash())
                                .distinct()
                                .toList());
                assertThat(slowExtents.stream().anyMatch(Extent::getHole))
                        .isEqualTo(options.posix().getMode() != 0 && !deduplicate);
                assertThat(slowExtents.get(0).getForm().getCodec()).isEqualTo(codec);
                return null;
            }));
        }
        for (Future<?> put : puts) {
            put.get(2, TimeUnit.MINUTES);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void hundredsOfWaitingUploadsDelayNoOtherAndAllEnd(boolean wereQuick) throws Exception {
        VolumeStore prepared = volume("crowd-" + wereQuick, Codec.CODEC_LZ4, 0, true);
        byte[] content = content(new Random(5), 120 * KIB);
        try (MoorageClient client = new MoorageClient(
                cluster.serviceAddresses(), ProcessSize.current().uploads())) {
            VolumeStore store = client.store(prepared.volume());
            List<PausingBody> bodies = new ArrayList<>();
            List<Future<?>> puts = new ArrayList<>();
            for (int i = 0; i < 400; i++) {
                PausingBody body =
                        new PausingBody(content, Map.of(1, wereQuick ? 0 : 200, 100 * KIB, PausingBody.UNTIL_RESUMED));
                PutOptions options = PutOptions.of("slow-" + i);
                bodies.add(body);
                puts.add(CLIENTS.submit(() -> store.put(options, body, content.length, CALL)));
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> bodies.stream().allMatch(PausingBody::isWaiting));

            byte[] quick = content(new Random(6), 3 * MIB);
            store.put(PutOptions.of("quick"), new ByteArrayInputStream(quick), quick.length, CALL);
            assertThat(get(store, "quick")).isEqualTo(quick);
            if (!wereQuick) {
                assertThat(extents(store, "quick"))
                        .as("a slow crowd leaves memory for deduplication")
                        .noneMatch(extent -> extent.getForm().getChunkHash().isEmpty());
            }

            bodies.forEach(PausingBody::resume);
            for (int i = 0; i < puts.size(); i++) {
                puts.get(i).get(2, TimeUnit.MINUTES);
                assertThat(get(store, "slow-" + i)).isEqualTo(content);
            }
            for (String key : List.of("quick", "slow-0", "slow-399")) {
                assertThat(extents(store, key))
                        .as("what is no chunk is left for the mover to cut")
                        .allMatch(extent -> !extent.getForm().getChunkHash().isEmpty()
                                || extent.getForm().getRevision() == 0);
            }
        }
    }

    @Test
    void aLimitThatTheUserHasSetCountsWaitingUploadsAndIsNamed() throws Exception {
        VolumeStore prepared = cluster.volume("limited");
        byte[] content = content(new Random(7), MIB);
        try (MoorageClient client = new MoorageClient(cluster.serviceAddresses(), 1)) {
            VolumeStore store = client.store(prepared.volume());
            PausingBody body = new PausingBody(content, Map.of(200 * KIB, PausingBody.UNTIL_RESUMED));
            Future<?> running = CLIENTS.submit(() -> store.put(PutOptions.of("first"), body, MIB, CALL));
            await().until(body::isWaiting);

            ByteArrayInputStream refused = new ByteArrayInputStream(content);
            assertThatThrownBy(() ->
                            store.put(PutOptions.of("second"), refused, MIB, CALL.withDeadline(Duration.ofSeconds(1))))
                    .hasMessageContaining("limits.concurrent-uploads");
            assertThat(refused.available())
                    .as("the refusal comes before the first byte")
                    .isEqualTo(MIB);

            body.resume();
            running.get(1, TimeUnit.MINUTES);
            store.put(PutOptions.of("second"), new ByteArrayInputStream(content), MIB, CALL);
        }
    }

    private static VolumeStore volume(String name, Codec codec, int keyGeneration, boolean deduplicate) {
        VolumeStore store = cluster.volume(name);
        TestControlPlane.changeSettings(
                cluster.client(),
                name,
                spec -> spec.setForm(FormPolicy.newBuilder()
                        .setCodec(codec)
                        .setLevel(1)
                        .setKeyGeneration(keyGeneration)
                        .setDeduplicate(deduplicate)
                        .setChunkKey(ByteString.copyFromUtf8(name))));
        await().atMost(Duration.ofMinutes(1))
                .until(() -> cluster.status(name).volume().getFormRevision() > 0);
        cluster.client().contentWriter().forgetSettings(name);
        return store;
    }

    /** Half of each 64 bytes is noise. A long content has 1.5 MiB of zeros from its second MiB on. */
    private static byte[] content(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        for (int at = 0; at + 64 < length; at += 64) {
            Arrays.fill(bytes, at, at + 32, (byte) 'x');
        }
        if (length > 4 * MIB) {
            Arrays.fill(bytes, MIB, 5 * MIB / 2, (byte) 0);
        }
        return bytes;
    }

    private static byte[] get(VolumeStore store, String key) throws IOException {
        try (EntryReader reader = store.open(key, CALL).orElseThrow()) {
            return new RangeInputStream(reader, 0, reader.entry().getSize()).readAllBytes();
        }
    }

    private static List<Extent> extents(VolumeStore store, String key) {
        try (EntryReader reader = store.open(key, CALL).orElseThrow()) {
            return reader.entry().getExtentsList();
        }
    }
}
