package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.NamedLimit;
import io.moorage.client.PutOptions;
import io.moorage.client.rpc.ReadBudget;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files through the client library, against a healthy cluster of three nodes. */
class VolumeStoreTest {
    private static final int KEYS = 10_000;
    private static final int SLOW_SIZE = 12_000_000;
    private static final int SLOW_READERS = 5;
    /** Read buffers of the client: fewer than the slow readers would fill. */
    private static final int BUFFERS = 20;

    @TempDir
    static Path directory;

    private static InProcessCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new InProcessCluster(directory, 3, Map.of("MOORAGE_EXTENTS_READER_GRACE", "1s"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource(
            value = Consistency.class,
            names = {"CONSISTENCY_STRONG", "CONSISTENCY_QUORUM", "CONSISTENCY_EVENTUAL"})
    void filesOfAllSizesRoundTripAtEveryConsistency(Consistency consistency) throws Exception {
        VolumeStore volume = cluster.volume("sizes");
        CallOptions call = CallOptions.DEFAULT.withConsistency(consistency);
        for (int size : List.of(0, 1, 65_536, 65_537, 4 << 20, (4 << 20) + 1, 21_000_003)) {
            byte[] data = content(size);
            put(volume, "f" + size, data, call);
            assertThat(get(volume, "f" + size, call)).as("%d bytes", size).isEqualTo(data);
        }
    }

    @Test
    void rangeMaySpanExtents() throws Exception {
        VolumeStore volume = cluster.volume("ranges");
        byte[] data = content(9_000_000);
        put(volume, "big", data, CallOptions.DEFAULT);
        try (EntryReader reader = volume.open("big", CallOptions.DEFAULT).orElseThrow()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(4_194_000, 70_000, out);
            assertThat(out.toByteArray()).isEqualTo(Arrays.copyOfRange(data, 4_194_000, 4_264_000));
        }
    }

    @Test
    void bodyThatEndsEarlyStoresNothing() {
        VolumeStore volume = cluster.volume("cut");
        assertThatThrownBy(() -> volume.put(
                        PutOptions.of("f"),
                        new ByteArrayInputStream(content(5_000_000)),
                        6_000_000,
                        CallOptions.DEFAULT))
                .isInstanceOf(MoorageException.class)
                .hasMessageContaining("6000000 bytes were announced, but 5000000 came");
        assertThat(volume.stat("f", CallOptions.DEFAULT)).isEmpty();
    }

    @Test
    void failedPreconditionReportsTheCurrentVersion() throws Exception {
        VolumeStore volume = cluster.volume("conditions");
        EntryChange first = put(volume, "f", content(10), CallOptions.DEFAULT);
        PutOptions stale = new PutOptions(
                "f",
                "",
                List.of(),
                Precondition.newBuilder().setMustNotExist(true).build(),
                List::of);
        assertThatThrownBy(() -> volume.put(stale, new ByteArrayInputStream(content(1)), 1, CallOptions.DEFAULT))
                .isInstanceOfSatisfying(MoorageException.class, e -> {
                    assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_PRECONDITION_FAILED);
                    assertThat(e.currentVersion()).isEqualTo(first.getEntry().getVersion());
                });
    }

    @Test
    void replacedFileStaysReadableForAnOpenReader() throws Exception {
        VolumeStore volume = cluster.volume("pinned");
        byte[] data = content(1_000_000);
        put(volume, "big", data, CallOptions.DEFAULT);
        try (EntryReader reader = volume.open("big", CallOptions.DEFAULT).orElseThrow()) {
            cluster.awaitPin(volume);
            put(volume, "big", content(1), CallOptions.DEFAULT);
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(0, data.length, out);
            assertThat(out.toByteArray()).isEqualTo(data);
        }
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(
                                cluster.status("pinned").volume().getUsage().getHistoryEntries())
                        .isZero());
    }

    @Test
    void shortReadsOfALargeFileDoNotEachWriteToTheLog() throws Exception {
        VolumeStore volume = cluster.volume("columns");
        put(volume, "big", content(34_000_000), CallOptions.DEFAULT);
        try (MoorageClient client = new MoorageClient(cluster.serviceAddresses(), 1)) {
            MeterRegistry meters = new SimpleMeterRegistry();
            client.callCounts().bindTo(meters);
            VolumeStore store = client.store(volume.volume());
            for (int i = 0; i < 50; i++) {
                try (EntryReader reader = store.open("big", CallOptions.DEFAULT).orElseThrow()) {
                    reader.transferTo(i * 500_000L, 4096, OutputStream.nullOutputStream());
                }
            }
            // On a starved machine, some of the reads are long.
            assertThat(meters.get("moorage.client.calls")
                            .tag("kind", "submit")
                            .functionCounter()
                            .count())
                    .isLessThan(50);
        }
    }

    /** A small last part of an upload is inline too. The bytes of eight appends do not all come with the metadata. */
    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void deletedFileWithInlineBytesStaysReadableForAnOpenReader(int appends) throws Exception {
        VolumeStore volume = cluster.volume("inline-" + appends);
        byte[] data = content(200_000 + appends * 50_000);
        put(volume, "log", Arrays.copyOf(data, 200_000), CallOptions.DEFAULT);
        for (int at = 200_000; at < data.length; at += 50_000) {
            InputStream part = new ByteArrayInputStream(data, at, 50_000);
            volume.append("log", "", Precondition.getDefaultInstance(), part, 50_000, CallOptions.DEFAULT);
        }
        try (EntryReader reader = volume.open("log", CallOptions.DEFAULT).orElseThrow()) {
            assertThat(reader.entry().getExtentsList()).anyMatch(Extent::getInline);
            volume.delete("log", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
            cluster.awaitApplied(volume.volume().group(), 0, 1, 2);
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            reader.transferTo(0, data.length, out);
            assertThat(out.toByteArray()).isEqualTo(data);
        }
    }

    @Test
    void volumeWithEntriesIsDeletedOnlyByForce() throws Exception {
        VolumeStore volume = cluster.volume("temporary");
        put(volume, "f", content(100_000), CallOptions.DEFAULT);
        await().atMost(Duration.ofSeconds(60))
                .until(() -> cluster.status("temporary").phase() == ManagedVolume.Phase.READY);
        assertThatThrownBy(() -> delete(volume, false)).hasMessageContaining("holds 1 entries");
        delete(volume, true);
        assertThat(TestControlPlane.findVolume(cluster.client(), "temporary")).isEmpty();
    }

    private void delete(VolumeStore volume, boolean force) {
        Command delete = Command.newBuilder()
                .setVolumeId(volume.volume().id())
                .setDeleteVolume(DeleteVolume.newBuilder().setForce(force))
                .build();
        cluster.client().submit(volume.volume().group(), delete, CallOptions.DEFAULT);
    }

    @Test
    void pagedListingHasEveryStableKeyOnceDuringWrites() throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(32);
        try {
            VolumeStore volume = cluster.volume("listing");
            AtomicInteger next = new AtomicInteger();
            List<Future<?>> loaders = new ArrayList<>();
            for (int i = 0; i < 32; i++) {
                loaders.add(executor.submit(() -> {
                    for (int n = next.getAndIncrement(); n < KEYS; n = next.getAndIncrement()) {
                        put(volume, key(n), new byte[] {1}, CallOptions.DEFAULT);
                    }
                    return null;
                }));
            }
            for (Future<?> loader : loaders) {
                loader.get();
            }

            AtomicBoolean done = new AtomicBoolean();
            AtomicInteger written = new AtomicInteger();
            Future<?> writer = executor.submit(() -> {
                for (int i = 0; !done.get(); i++) {
                    // Before, at and behind the current page: replace a key, add one, delete the one added before.
                    int n = i * 7919 % KEYS;
                    put(volume, key(n), new byte[] {2}, CallOptions.DEFAULT);
                    put(volume, key(n) + "-new", new byte[] {3}, CallOptions.DEFAULT);
                    if (i > 0) {
                        volume.delete(
                                key((i - 1) * 7919 % KEYS) + "-new",
                                Precondition.getDefaultInstance(),
                                CallOptions.DEFAULT);
                    }
                    written.incrementAndGet();
                }
                return null;
            });
            for (int limit : List.of(1000, 333)) {
                int before = written.get();
                List<String> seen = new ArrayList<>();
                String after = "";
                int pages = 0;
                ListResponse page;
                do {
                    page = volume.list("d/", "/", after, limit, CallOptions.DEFAULT);
                    assertThat(page.getEntriesCount()).isLessThanOrEqualTo(limit);
                    page.getEntriesList().stream().map(Entry::getKey).forEach(seen::add);
                    after = page.getNextStartAfter();
                    pages++;
                } while (page.getTruncated());
                assertThat(pages).isGreaterThanOrEqualTo(KEYS / limit);
                assertThat(seen).isSorted().doesNotHaveDuplicates();
                assertThat(seen.stream().filter(key -> !key.endsWith("-new"))).hasSize(KEYS);
                assertThat(written.get()).as("writes during the listing").isGreaterThan(before);
            }
            done.set(true);
            writer.get();
        } finally {
            executor.shutdownNow();
        }
    }

    private static String key(int n) {
        return String.format(Locale.ROOT, "d/%05d", n);
    }

    @Test
    void stalledReadersDelayNoOtherRequest() throws Exception {
        try (MoorageClient client = new MoorageClient(cluster.serviceAddresses(), 4, null, BUFFERS)) {
            VolumeStore volume = client.store(cluster.volume("slow").volume());
            byte[] data = content(SLOW_SIZE);
            put(volume, "large", data, CallOptions.DEFAULT);

            CountDownLatch resume = new CountDownLatch(1);
            AtomicInteger stalled = new AtomicInteger();
            ExecutorService readers = Executors.newCachedThreadPool();
            try {
                List<Future<Long>> slow = IntStream.range(0, SLOW_READERS)
                        .mapToObj(i -> readers.submit(() -> read(volume, new StallingOutput(resume, stalled))))
                        .toList();
                await().atMost(Duration.ofSeconds(60)).until(() -> stalled.get() == SLOW_READERS);

                assertThat(get(volume, "large", CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(10))))
                        .isEqualTo(data);
                put(volume, "other", data, CallOptions.DEFAULT.withDeadline(Duration.ofSeconds(10)));

                resume.countDown();
                for (Future<Long> reader : slow) {
                    assertThat(reader.get(30, TimeUnit.SECONDS)).isEqualTo(SLOW_SIZE);
                }
            } finally {
                resume.countDown();
                readers.shutdown();
                assertThat(readers.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
            }
        }
    }

    private static long read(VolumeStore volume, StallingOutput out) throws IOException {
        try (EntryReader reader = volume.open("large", CallOptions.DEFAULT).orElseThrow()) {
            reader.transferTo(0, SLOW_SIZE, out);
        }
        return out.bytes;
    }

    /** Blocks in its first write until it may resume. */
    private static final class StallingOutput extends OutputStream {
        private final CountDownLatch resume;
        private final AtomicInteger stalled;
        private long bytes;

        StallingOutput(CountDownLatch resume, AtomicInteger stalled) {
            this.resume = resume;
            this.stalled = stalled;
        }

        @Override
        public void write(int b) {
            throw new UnsupportedOperationException("byte by byte");
        }

        @Override
        public void write(byte[] data, int offset, int length) throws IOException {
            if (bytes == 0) {
                stalled.incrementAndGet();
                try {
                    resume.await();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
            bytes += length;
        }
    }

    @Test
    void readingAheadLeavesHalfOfTheBudgetToOtherDownloads() {
        ReadBudget budget = new ReadBudget(10);

        assertThat(IntStream.range(0, 8)
                        .filter(attempt -> budget.takeSpare("ann") != null)
                        .count())
                .isEqualTo(4);
        for (int download = 0; download < 4; download++) {
            budget.take("ann", Duration.ZERO);
        }
    }

    @Test
    void onlyTheUserWhoExhaustsTheReadBudgetIsSlowedDown() throws Exception {
        ReadBudget budget = new ReadBudget(5);
        NamedLimit.Held first = budget.take("ann", Duration.ofMillis(1));
        for (int i = 0; i < 3; i++) {
            budget.take("ann", Duration.ofMillis(1));
        }
        assertThat(budget.takeSpare("ann")).isNull();
        assertThatThrownBy(() -> budget.take("ann", Duration.ofMillis(10)))
                .isInstanceOfSatisfying(
                        MoorageException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_SLOW_DOWN));
        budget.take("bob", Duration.ZERO).close();
        first.close();
        budget.take("ann", Duration.ofMillis(1));
    }
}
