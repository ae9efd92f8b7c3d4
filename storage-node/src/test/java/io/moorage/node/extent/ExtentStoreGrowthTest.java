package io.moorage.node.extent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.node.kv.RocksResources;
import io.moorage.protocol.Crc32c;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDB;

/** Counts the work of starts and of freeing, and checks that the counts in the index never cost a live extent. */
@NullMarked
class ExtentStoreGrowthTest {
    private static final Duration ROUND = Duration.ofSeconds(5);
    private static final int LENGTH = 100;
    private static final long RECORD = ExtentFormat.recordBytes(LENGTH);
    private static final ExtentStore.Options TEN_PER_FILE =
            new ExtentStore.Options(false, 10 * RECORD, 4, Duration.ofMinutes(10), Duration.ofHours(24));

    private final RocksResources resources = new RocksResources(4 << 20, 4 << 20);
    private Path root;
    private Path directory;
    private ExtentStore store;
    private final AtomicInteger holes = new AtomicInteger();
    private Instant now = Instant.now();
    private int copies;
    private ExtentRecovery.Limits limits = ExtentRecovery.Limits.DEFAULT;

    @BeforeEach
    void start(@TempDir Path temporary) throws IOException {
        root = temporary;
        directory = root.resolve("store");
        store = open();
    }

    @AfterEach
    void close() {
        store.close();
        resources.close();
    }

    private ExtentStore open() throws IOException {
        Disk disk = new Disk() {
            @Override
            public void sync(Path file, FileChannel channel) {}

            @Override
            public boolean punchHole(Path file, long offset, long length) throws IOException {
                holes.incrementAndGet();
                try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
                    raw.seek(offset);
                    raw.write(new byte[(int) length]);
                }
                return true;
            }
        };
        return ExtentStore.open(directory, TEN_PER_FILE, () -> now, Runnable::run, disk, resources, limits);
    }

    @ParameterizedTest
    @ValueSource(ints = {53, 503})
    void aStartReadsOnlyTheFileThatWasOpen(int count) throws Exception {
        write(0, count);
        store.reclaim(/* spaceIsScarce= */ false, /* isFreeingMore= */ false);
        kill();
        assertThat(store.examined()).isEqualTo(3);

        write(count, 2 * count);
        restart();
        assertThat(store.examined()).isZero();
        assertThat(store.stats().liveBytes()).isEqualTo(2L * count * RECORD);
        assertReadable(0, 2 * count, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {50, 2100})
    void eachFreedExtentCostsOneHoleOnce(int count) throws Exception {
        write(0, count);
        restart();
        for (int id = 1; id < count; id += 2) {
            store.free(key(id));
        }
        restart();
        runRounds(2);
        assertThat(holes).hasValue(count / 2);

        kill();
        assertThat(store.stats().garbageBytes()).isZero();
        store.free(key(0));
        runRounds(2);
        assertThat(holes).hasValue(count / 2 + 1);
        assertReadable(2, count, 2);
    }

    @Test
    void holesWaitWhileMoreIsBeingFreedUnlessSpaceIsScarce() throws Exception {
        write(0, 30);
        restart();
        for (int id = 0; id < 15; id++) {
            store.free(key(id));
        }
        store.reclaim(false, true);
        store.reclaim(false, true);
        assertThat(holes).hasValue(0);
        assertThat(store.stats().garbageBytes()).isEqualTo(5 * RECORD);

        store.reclaim(true, true);
        assertThat(holes).hasValue(5);
        assertReadable(15, 30, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {30, 300})
    void aLongDeletionPunchesHolesOnlyIntoTheFileWhereItEnds(int count) throws Exception {
        write(0, count);
        restart();
        Random random = new Random(count);
        for (int id = 0; id < count - 4; id++) {
            store.free(key(id));
            runRounds(random.nextInt(2));
        }
        assertThat(holes).hasValue(0);

        runRounds(2);
        assertThat(holes).hasValue(6);
        assertThat(store.stats().garbageBytes()).isZero();
        assertReadable(count - 4, count, 1);
    }

    /** A negative pause is a clock that is set back. */
    @ParameterizedTest
    @ValueSource(ints = {40, 70, -40})
    void aSlowDeletionDoesNotKeepItsGarbage(int pauseSeconds) throws Exception {
        write(0, 10);
        restart();
        for (int id = 0; id < 9; id++) {
            store.free(key(id));
            runRounds(1);
            now = now.plusSeconds(pauseSeconds);
            long waiting = store.stats().garbageBytes() / RECORD;
            assertThat(waiting * Math.abs(pauseSeconds)).isLessThan(GarbageGrowth.MAX_EMPTYING.toSeconds());
        }
    }

    @Test
    void aKillBringsBackNoFreedExtentOfAnOpenFile() throws Exception {
        write(0, 6);
        for (int id = 1; id < 6; id += 2) {
            store.free(key(id));
        }
        store.flush();
        kill();

        assertThat(store.find(key(1))).isEmpty();
        runRounds(2);
        assertThat(holes).hasValue(3);
        assertReadable(0, 6, 2);
    }

    @Test
    void anIndexThatAnEarlierReleaseHasChangedIsCountedAnew() throws Exception {
        write(0, 30);
        store.free(key(29));
        ExtentLocation revived = store.find(key(28)).orElseThrow();
        store.free(key(28));
        store.notes().write(List.of(new IndexNotes.Note(IndexNotes.inventoryKey(), new byte[1])));
        store.close();
        try (RocksDB db = RocksDB.open(directory.resolve("index").toString())) {
            db.delete(ByteBuffer.allocate(17).put((byte) 'S').array());
            db.delete(indexKey(0));
            db.put(indexKey(28), revived.toBytes());
        }

        store = open();

        assertThat(store.notes().get(IndexNotes.inventoryKey())).isNull();
        assertThat(store.stats().liveBytes()).isEqualTo(28 * RECORD);
        runRounds(2);
        assertThat(holes).hasValue(2);
        assertReadable(1, 29, 1);
        restart();
        assertThat(store.examined()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1000})
    void theFirstStartAfterAnEarlierReleaseLeavesItsWorkToTheBackground(int count) throws Exception {
        write(0, count);
        openAsLeftByAnEarlierRelease(List.of(count - 1, count - 2));
        assertThat(store.examined()).isEqualTo(5 + 20);
        assertReadable(0, count, 1);

        for (int round = 0; round < count; round++) {
            store.reclaim(/* spaceIsScarce= */ false, /* isFreeingMore= */ false);
        }
        assertThat(store.examined()).isEqualTo(count + 20);
        restart();
        assertThat(store.examined()).isZero();
        assertThat(store.stats().liveBytes()).isEqualTo(count * RECORD);
    }

    /** The index lacks extents in old files too, which no start finds. Writes, freeing, a deleted volume and kills come at any step. */
    @Test
    void workInTheBackgroundLosesNothingAndEndsWithTheRightCounts() throws Exception {
        Random random = new Random(69);
        for (int run = 0; run < 12; run++) {
            directory = root.resolve("run" + run);
            restart();
            write(0, 60);
            ExtentKey ofOtherVolume = new ExtentKey(2, 7, 0);
            write(ofOtherVolume);
            List<Integer> unindexed = random.ints(12, 0, 60).boxed().toList();
            openAsLeftByAnEarlierRelease(unindexed);
            Set<Integer> live = IntStream.range(0, 60).boxed().collect(Collectors.toCollection(TreeSet::new));
            for (int step = 0, next = 60; step < 120; step++) {
                int id = random.nextInt(next);
                int action = random.nextInt(40);
                if (action < 20 && store.contains(key(id))) {
                    store.free(key(id));
                    live.remove(id);
                } else if (action >= 20 && action < 24) {
                    write(key(next));
                    live.add(next++);
                } else if (action >= 24 && action < 28 && live.contains(id)) {
                    write(key(id));
                } else if (action == 28) {
                    store.dropVolume(2);
                } else if (action == 29) {
                    kill();
                } else if (action >= 30) {
                    store.reclaim(random.nextBoolean(), /* isFreeingMore= */ false);
                }
            }
            store.dropVolume(2);
            for (int round = 0; round < 40; round++) {
                store.reclaim(/* spaceIsScarce= */ true, /* isFreeingMore= */ false);
            }
            restart();
            assertThat(store.examined()).isZero();
            for (int id : live) {
                assertReadable(id, id + 1, 1);
            }
            // A kill may bring back freed extents, which an audit frees again.
            List<ExtentKey> stored = new ArrayList<>();
            store.forEach((key, location) -> stored.add(key));
            assertThat(store.stats().liveBytes()).as("run %d", run).isEqualTo(stored.size() * RECORD);
        }
    }

    /** Such an index has no seals for the files since its last start, no counts, and no highest number. */
    private void openAsLeftByAnEarlierRelease(List<Integer> unindexed) throws Exception {
        store.close();
        try (RocksDB db = RocksDB.open(directory.resolve("index").toString())) {
            db.deleteRange(new byte[] {'F'}, new byte[] {'Z'});
            for (int id : unindexed) {
                db.delete(indexKey(id));
            }
        }
        limits = new ExtentRecovery.Limits(5, 15, 10);
        store = open();
    }

    @Test
    void anOlderIndexFreesNothingThatWasWrittenLater() throws Exception {
        write(0, 15);
        for (int id = 10; id < 15; id++) {
            store.free(key(id));
        }
        store.flush();
        Path older = copy(directory.resolve("index"));
        write(15, 40);
        store.close();
        Files.move(directory.resolve("index"), root.resolve("newer"));
        Files.move(older, directory.resolve("index"));

        store = open();
        store.reclaim(/* spaceIsScarce= */ true, /* isFreeingMore= */ false);

        assertReadable(0, 10, 1);
        assertReadable(15, 40, 1);
    }

    @Test
    void anIndexThatLacksTheBatchesOfOneTableIsRebuilt() throws Exception {
        write(0, 20);
        store.close();
        try (RocksDB db = RocksDB.open(directory.resolve("index").toString())) {
            db.delete(indexKey(3));
            db.put(ByteBuffer.allocate(9).put((byte) 'C').putLong(5).array(), new byte[0]);
        }
        store = open();
        assertThat(store.recovered().isIndexNew()).isTrue();
        assertReadable(0, 20, 1);
    }

    @Test
    void damageThatAStartDoesNotSeeIsRepairedByTheNextOne() throws Exception {
        write(0, 20);
        Random random = new Random(1);
        for (int i = 0; i < 50; i++) {
            byte[] filling = new byte[100_000];
            random.nextBytes(filling);
            store.notes().write(List.of(new IndexNotes.Note(new byte[] {(byte) i}, filling)));
        }
        store.close();
        try (Stream<Path> files = Files.list(directory.resolve("index"))) {
            Path table = files.max(
                            Comparator.comparingLong(file -> file.toFile().length()))
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(table);
            bytes[bytes.length / 2] ^= 1;
            Files.write(table, bytes);
        }
        store = open();
        assertThatThrownBy(() -> store.notes().keys(new byte[] {0}, new byte[] {100}, 100))
                .isInstanceOf(IOException.class);
        assertThat(store.failure().orElseThrow()).hasMessageContaining("restart the node");

        kill();

        assertThat(store.recovered().isIndexNew()).isTrue();
        assertReadable(0, 20, 1);
    }

    @Test
    void aDamagedHeaderInAnOpenFileCostsNoExtent() throws Exception {
        write(0, 8);
        store.free(key(0));
        store.flush();
        try (RandomAccessFile raw = new RandomAccessFile(store.pathOf(1, 1).toFile(), "rw")) {
            raw.seek(3 * RECORD);
            raw.write(0);
        }
        kill();
        store.reclaim(/* spaceIsScarce= */ true, /* isFreeingMore= */ false);
        assertReadable(1, 8, 1);
    }

    @Test
    void aMissingFileEndsTheInventory() throws Exception {
        write(0, 20);
        store.notes().write(List.of(new IndexNotes.Note(IndexNotes.inventoryKey(), new byte[1])));
        restart();
        assertThat(store.notes().get(IndexNotes.inventoryKey())).isNotNull();
        Files.delete(store.pathOf(1, 1));
        restart();
        assertThat(store.notes().get(IndexNotes.inventoryKey())).isNull();
        assertThat(store.stats().liveBytes()).isEqualTo(10 * RECORD);
    }

    private void runRounds(int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            store.reclaim(/* spaceIsScarce= */ false, /* isFreeingMore= */ false);
            now = now.plus(ROUND);
        }
    }

    private void restart() throws IOException {
        store.close();
        store = open();
    }

    /** Continues with a copy of the files as they are now. */
    private void kill() throws IOException {
        directory = copy(directory);
        restart();
    }

    /** Copies again if RocksDB has changed its files meanwhile. */
    private Path copy(Path from) throws IOException {
        while (true) {
            Path to = root.resolve("copy" + ++copies);
            try {
                Map<Path, Long> before = sizesIn(from);
                for (Path file : before.keySet()) {
                    Files.copy(file, to.resolve(from.relativize(file)));
                }
                if (before.equals(sizesIn(from))) {
                    return to;
                }
            } catch (NoSuchFileException | UncheckedIOException e) {
                assertThat(from).isDirectory();
            }
        }
    }

    private static Map<Path, Long> sizesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return new TreeMap<>(files.collect(
                    Collectors.toMap(file -> file, file -> file.toFile().length())));
        }
    }

    private void write(int from, int to) throws Exception {
        for (int id = from; id < to; id++) {
            write(key(id));
        }
    }

    private void write(ExtentKey key) throws Exception {
        byte[] data = data((int) key.low());
        ExtentWriter writer = store.replace(key, LENGTH);
        writer.write(ByteBuffer.wrap(data));
        writer.finish(LENGTH, Crc32c.of(data)).get();
    }

    private void assertReadable(int from, int to, int step) throws IOException {
        for (int id = from; id < to; id += step) {
            List<Integer> checksums = new ArrayList<>();
            store.read(key(id), 0, LENGTH, (bytes, crc) -> checksums.add(crc));
            assertThat(checksums).containsExactly(Crc32c.of(data(id)));
        }
    }

    private static ExtentKey key(int id) {
        return new ExtentKey(1, 7, id);
    }

    private static byte[] indexKey(int id) {
        return ByteBuffer.allocate(25)
                .put((byte) 'E')
                .putLong(1)
                .putLong(7)
                .putLong(id)
                .array();
    }

    private static byte[] data(int number) {
        byte[] data = new byte[LENGTH];
        new Random(number).nextBytes(data);
        return data;
    }
}
