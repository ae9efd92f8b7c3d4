package io.moorage.node.extent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.node.kv.RocksResources;
import io.moorage.protocol.Crc32c;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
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
    private static final int LENGTH = 100;
    private static final long RECORD = ExtentFormat.recordBytes(LENGTH);
    private static final ExtentStore.Options TEN_PER_FILE =
            new ExtentStore.Options(false, 10 * RECORD, 4, Duration.ofMinutes(10), Duration.ofHours(24));

    private final RocksResources resources = new RocksResources(4 << 20, 4 << 20);
    private Path root;
    private Path directory;
    private ExtentStore store;
    private int holes;
    private int copies;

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
                holes++;
                try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
                    raw.seek(offset);
                    raw.write(new byte[(int) length]);
                }
                return true;
            }
        };
        return ExtentStore.open(directory, TEN_PER_FILE, InstantSource.system(), Runnable::run, disk, resources);
    }

    @ParameterizedTest
    @ValueSource(ints = {53, 503})
    void aStartReadsOnlyTheFileThatWasOpen(int count) throws Exception {
        write(0, count);
        store.reclaim(false);
        kill();
        assertThat(store.examinedAtStart()).isEqualTo(3);

        write(count, 2 * count);
        restart();
        assertThat(store.examinedAtStart()).isZero();
        assertThat(store.stats().liveBytes()).isEqualTo(2L * count * RECORD);
        assertReadable(0, 2 * count, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {50, 500})
    void eachFreedExtentCostsOneHoleOnce(int count) throws Exception {
        write(0, count);
        restart();
        for (int id = 1; id < count; id += 2) {
            store.free(key(id));
        }
        restart();
        store.reclaim(false);
        assertThat(holes).isEqualTo(count / 2);

        kill();
        assertThat(store.stats().garbageBytes()).isZero();
        store.free(key(0));
        store.reclaim(false);
        assertThat(holes).isEqualTo(count / 2 + 1);
        assertReadable(2, count, 2);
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
        store.reclaim(false);
        assertThat(holes).isEqualTo(2);
        assertReadable(1, 29, 1);
        restart();
        assertThat(store.examinedAtStart()).isZero();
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
        store.reclaim(true);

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
        store.reclaim(true);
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

    private void restart() throws IOException {
        store.close();
        store = open();
    }

    /** Continues with a copy of the files as they are now. */
    private void kill() throws IOException {
        directory = copy(directory);
        restart();
    }

    private Path copy(Path from) throws IOException {
        Path to = root.resolve("copy" + ++copies);
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
        return to;
    }

    private void write(int from, int to) throws Exception {
        for (int id = from; id < to; id++) {
            ExtentWriter writer = store.create(key(id), LENGTH);
            writer.write(ByteBuffer.wrap(data(id)));
            writer.finish(LENGTH, Crc32c.of(data(id))).get();
        }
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
