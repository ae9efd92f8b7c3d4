package io.moorage.client.cache;

import static io.moorage.client.cache.CacheFixture.MIB;
import static io.moorage.client.cache.CacheFixture.VOLUME;
import static io.moorage.client.cache.CacheFixture.extent;
import static io.moorage.client.cache.CacheFixture.file;
import static io.moorage.client.cache.CacheFixture.files;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.ExtentDecoder;
import io.moorage.client.transfer.ExtentRanges;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(50)
class ExtentCacheTest {
    private static final Duration PATIENT = Duration.ofMinutes(1);
    private static final List<Extent> HOT = file(0, 2);

    @TempDir
    Path directory;

    private CacheFixture fixture = new CacheFixture(null, 0, PATIENT);
    private final CountDownLatch isBlocked = new CountDownLatch(1);
    private final CountDownLatch mayContinue = new CountDownLatch(1);

    @AfterEach
    void releaseThreads() {
        mayContinue.countDown();
    }

    @Test
    void aFileIsReadOnceAndServesItsRanges() throws IOException {
        assertThat(fixture.read(HOT)).isEqualTo(2 * MIB);
        assertThat(fixture.read(HOT)).isZero();
        List<Extent> range = List.of(ExtentRanges.part(HOT.get(0), 100_000, 200_000));
        assertThat(fixture.read(range)).isZero();
        assertThat(fixture.metric("miss.bytes")).isEqualTo(2 * MIB);
        assertThat(fixture.metric("hit.bytes")).isEqualTo(2 * MIB + 200_000);

        List<Extent> reported = new ArrayList<>();
        fixture.cache.read(VOLUME, range, fixture.origin(VOLUME), reported::addAll, OutputStream.nullOutputStream());
        assertThat(reported).isEqualTo(range);
    }

    @Test
    void aShortRangeOfALongExtentFetchesOnlyItself() throws IOException {
        List<Extent> range = List.of(ExtentRanges.part(extent(1, 128 * MIB), 131_000, 100));
        assertThat(fixture.read(range)).isEqualTo(100);
        assertThat(fixture.read(range)).as("stored at its second miss").isEqualTo(100);
        assertThat(fixture.read(range)).isZero();
    }

    @Test
    void aScanIsStreamedAndEvictsNothingHoweverOftenItRuns() throws IOException {
        fixture.read(HOT);
        fixture.originCalls.set(0);
        for (int i = 0; i < 2; i++) {
            assertThat(fixture.read(file(100, 24))).isEqualTo(24 * MIB);
        }
        assertThat(fixture.originCalls)
                .as("one stream for each half of the capacity")
                .hasValue(6);
        assertThat(fixture.metric("used.bytes")).isEqualTo(2 * MIB);
        assertThat(fixture.read(HOT)).isZero();
    }

    @Test
    void aFullCacheTakesAFileAtItsSecondRead() throws IOException {
        fixture.read(file(100, 14));
        assertThat(fixture.read(HOT)).isEqualTo(2 * MIB);
        assertThat(fixture.metric("evictions")).isZero();
        assertThat(fixture.read(HOT)).isEqualTo(2 * MIB);
        assertThat(fixture.read(HOT)).isZero();
        assertThat(fixture.metric("evictions")).isPositive();
    }

    @Test
    void fillsThatAreNeverHitBecomeRareButAHotFileIsStillTaken() throws IOException {
        fixture.read(file(100, 14));
        readEachFile(200, 16, 2);
        long evictions = fixture.metric("evictions");
        readEachFile(300, 32, 2);
        assertThat(fixture.metric("evictions") - evictions)
                .as("filling all 512 pieces would evict at least as many")
                .isLessThan(256);

        readEachFile(0, 1, 4);
        assertThat(fixture.read(HOT)).isZero();
    }

    @Test
    void fillsThatAreHitContinueAtTheSecondRead() throws IOException {
        fixture.read(file(100, 14));
        assertThat(readEachFile(200, 32, 3)).isEqualTo(32 * 2 * 2 * MIB);
    }

    /** Reads files of 2 MiB, each several times in a row. Returns how many bytes the origin has delivered. */
    private long readEachFile(int firstId, int files, int times) throws IOException {
        long bytes = 0;
        for (int i = 0; i < files * times; i++) {
            bytes += fixture.read(file(firstId + i / times, 2));
        }
        return bytes;
    }

    @Test
    void concurrentReadersShareOneFill() throws Exception {
        Future<Long> first = startBlockedFill(fixture.origin(VOLUME));
        List<Future<Long>> others =
                Stream.generate(this::startWaitingReader).limit(8).toList();
        mayContinue.countDown();
        first.get();
        for (Future<Long> other : others) {
            other.get();
        }
        assertThat(fixture.originCalls).hasValue(1);
    }

    @Test
    void aFailedFillFailsOnlyItsOwnReader() throws Exception {
        Future<Long> first = startBlockedFill((ranges, out) -> {
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica");
        });
        Future<Long> second = startWaitingReader();
        mayContinue.countDown();
        assertThatThrownBy(first::get).hasRootCauseMessage("no replica");
        assertThat(second.get()).isEqualTo(2 * MIB);
        fixture.read(HOT);
        assertThat(fixture.read(HOT)).as("claims and budget are free again").isZero();
    }

    @Test
    void aFillThatHangsDelaysOthersOnlyBriefly() throws Exception {
        fixture = new CacheFixture(null, 0, Duration.ofMillis(20));
        Future<Long> first = startBlockedFill(fixture.origin(VOLUME));
        assertThat(fixture.read(HOT)).isEqualTo(2 * MIB);
        assertThat(first).isNotDone();
    }

    @Test
    void aClientThatTakesNothingDelaysNoOther() throws Exception {
        List<Extent> file = file(0, 6);
        OutputStream stalled = new OutputStream() {
            @Override
            public void write(int b) {
                block();
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                block();
            }
        };
        FutureTask<Boolean> first = new FutureTask<>(() -> {
            fixture.cache.read(VOLUME, file, fixture.origin(VOLUME), hits -> {}, stalled);
            return true;
        });
        new Thread(first).start();
        isBlocked.await();
        assertThat(fixture.read(file)).isEqualTo(4 * MIB);
        mayContinue.countDown();
        first.get();
        assertThat(fixture.originBytes).hasValue(6 * MIB);
    }

    @Test
    void aPurgeEmptiesBothTiersAndOutlastsARunningFill() throws Exception {
        fixture = new CacheFixture(directory, 64 * MIB, PATIENT);
        VolumeRef other = new VolumeRef("other", CacheFixture.GROUP, 2, Consistency.CONSISTENCY_QUORUM);
        fixture.read(other, List.of(extent(7, 5000)), fixture.origin(other));
        fixture.read(file(100, 2));
        Future<Long> running = startBlockedFill(fixture.origin(VOLUME));
        fixture.cache.purge("v");
        mayContinue.countDown();
        running.get();
        fixture.advance(Duration.ZERO);
        assertThat(fixture.metric("used.bytes", "tier", "memory")).isEqualTo(5000);
        assertThat(files(directory)).hasSize(1);
        assertThat(fixture.read(file(100, 2))).isEqualTo(2 * MIB);
    }

    @Test
    void theDiskServesWhatTheMemoryLacksAndRevealsNothing() throws IOException {
        List<Extent> file = fillDisk();
        assertThat(fixture.read(file)).isZero();
        assertThat(fixture.metric("hit.bytes", "tier", "disk")).isPositive();

        fixture.cache.purge("v");
        Extent small = extent(1, 1000);
        fixture.read(List.of(small));
        String start = new String(CacheFixture.content(VOLUME, small), 0, 8, ISO_8859_1);
        assertThat(files(directory))
                .singleElement()
                .satisfies(piece -> assertThat(Files.readString(piece, ISO_8859_1))
                        .hasSize(1016)
                        .doesNotContain(start));
    }

    @Test
    void damagedAndDeletedFilesAreMissesAndAreReplaced() throws IOException {
        List<Extent> file = fillDisk();
        for (Path piece : files(directory)) {
            byte[] bytes = Files.readAllBytes(piece);
            Files.delete(piece);
            bytes[1000] ^= 1;
            if (bytes[0] % 2 == 0) {
                Files.write(piece, bytes);
            }
        }
        assertThat(fixture.read(file)).isPositive();
        assertThat(fixture.metric("hits", "tier", "disk")).isZero();
        assertThat(fixture.metric("disk.errors")).isPositive();
        // Each read may evict further pieces from the memory, whose files it has not tried yet.
        for (int i = 0; i < 10 && fixture.metric("hits", "tier", "disk") == 0; i++) {
            fixture.read(file);
        }
        assertThat(fixture.metric("hits", "tier", "disk")).isPositive();
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsUsedOnceItCan() throws IOException {
        Path obstacle = Files.createFile(directory.resolve("mount"));
        fixture = new CacheFixture(obstacle.resolve("cache"), 64 * MIB, PATIENT);
        fixture.read(HOT);
        assertThat(fixture.read(HOT)).isZero();
        assertThat(fixture.metric("disk.errors")).isPositive();
        Files.delete(obstacle);
        fixture.read(file(100, 2));
        assertThat(files(obstacle.resolve("cache"))).hasSize(16);
    }

    @Test
    void onlyItsOwnLeftoversAreDeleted() throws IOException {
        Files.createFile(directory.resolve("00112233aabbccdd.piece"));
        Path foreign = Files.createFile(directory.resolve("master.piece"));
        fixture = new CacheFixture(directory, 64 * MIB, PATIENT);
        fixture.advance(Duration.ZERO);
        assertThat(files(directory)).containsExactly(foreign);
    }

    /** Returns a file that is larger than the memory, and is on the disk. */
    private List<Extent> fillDisk() throws IOException {
        fixture = new CacheFixture(directory, 64 * MIB, PATIENT);
        List<Extent> file = file(100, 20);
        fixture.read(file);
        assertThat(directory).as("after one read").isEmptyDirectory();
        fixture.read(file);
        return file;
    }

    private void block() {
        isBlocked.countDown();
        Uninterruptibles.awaitUninterruptibly(mayContinue);
    }

    private Future<Long> startBlockedFill(ExtentDecoder.Source origin) throws InterruptedException {
        FutureTask<Long> read = new FutureTask<>(() -> fixture.read(VOLUME, HOT, (ranges, out) -> {
            block();
            origin.read(ranges, out);
        }));
        new Thread(read).start();
        isBlocked.await();
        return read;
    }

    private Future<Long> startWaitingReader() {
        FutureTask<Long> read = new FutureTask<>(() -> fixture.read(HOT));
        Thread thread = new Thread(read);
        thread.start();
        while (thread.getState() != Thread.State.TIMED_WAITING && !read.isDone()) {
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(1));
        }
        assertThat(read).isNotDone();
        return read;
    }
}
