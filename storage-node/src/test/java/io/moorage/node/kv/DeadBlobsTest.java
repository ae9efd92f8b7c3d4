package io.moorage.node.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.primitives.Ints;
import io.moorage.node.kv.KeyValueStore.RangeDelete;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeadBlobsTest {
    private static final int KEYS = 10_000;
    private static final int VALUE_BYTES = 8000;
    private static final int KEPT = 100;
    private static final long ROOM = Long.MAX_VALUE;

    private final RocksResources resources = new RocksResources(1 << 20, 64 << 20);

    @TempDir
    Path directory;

    private RocksKeyValueStore store;

    @BeforeEach
    void fill() throws IOException {
        store = RocksKeyValueStore.open(directory, resources);
        store.reclaim(ROOM);
        IntStream.range(0, KEYS).forEach(this::put);
        store.flush();
    }

    @AfterEach
    void close() {
        store.close();
        resources.close();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void deletedValuesGiveTheirSpaceBackWithoutFurtherWrites(boolean isRange, boolean restarts) throws IOException {
        if (isRange) {
            store.write(List.of(new RangeDelete(Family.DATA, key(KEPT), key(KEYS))), List.of());
        } else {
            IntStream.range(KEPT, KEYS).forEach(this::delete);
        }
        if (restarts) {
            store.flush();
            reopen(true);
        }
        File oldest = blobFiles().get(0);

        store.reclaim(ROOM);

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(blobFiles()).hasSize(1));
        if (!restarts) {
            assertThat(oldest).as("no value has moved").exists();
        }
        assertHasOnlyTheKeptValues();
    }

    @ParameterizedTest
    @CsvSource({"2, 1000, false", "2, 40, false", "2, 40, true", "10, 20, false"})
    void scatteredValuesMoveInStepsThatFitTheDisk(int keptEach, int freeMiB, boolean restarts) throws IOException {
        IntStream.range(0, KEYS).filter(key -> key % keptEach != 0).forEach(this::delete);
        long freeBytes = (long) freeMiB << 20;
        store.reclaim(freeBytes);
        if (restarts) {
            reopen(true);
        }

        await().atMost(Duration.ofMinutes(1)).until(() -> {
            List<File> before = blobFiles();
            store.reclaim(freeBytes);
            assertThat(bytesOfBlobFilesBut(before)).isLessThan(freeBytes / 2);
            return bytesOfBlobFilesBut(List.of()) < 1.02 * KEYS / keptEach * VALUE_BYTES;
        });

        assertChangesNoBlobFile(ROOM);
        for (int key = 0; key < KEYS; key++) {
            assertThat(store.get(Family.DATA, key(key))).isEqualTo(key % keptEach == 0 ? value(key) : null);
        }
    }

    @Test
    void overwritesAndFewDeletionsCauseNoCompaction() throws IOException {
        for (int key = 0; key < KEYS / 10; key++) {
            delete(key);
            put(KEYS + key);
        }
        IntStream.range(KEYS - KEYS / 100, KEYS).forEach(this::delete);

        assertChangesNoBlobFile(ROOM);
    }

    @Test
    void compactionWaitsForRoom() throws IOException {
        IntStream.range(0, KEYS).forEach(this::delete);
        assertChangesNoBlobFile(1000);

        store.reclaim(4 << 20);

        await().atMost(Duration.ofMinutes(1)).until(() -> blobFiles().isEmpty());
    }

    @Test
    void valuesDoNotMoveWhileACheckpointKeepsTheirFiles(@TempDir Path other) throws IOException {
        IntStream.range(0, KEYS / 2).forEach(key -> delete(2 * key));
        store.reclaim(ROOM);
        store.checkpoint(other.resolve("checkpoint"));

        assertChangesNoBlobFile(ROOM);
    }

    @Test
    void damagedStoreIsLeftAlone() throws IOException {
        reopen(false);
        IntStream.range(0, KEYS).forEach(this::delete);

        assertChangesNoBlobFile(ROOM);
    }

    @Test
    void closingEndsACompactionAndLosesNothing() throws Exception {
        IntStream.range(KEPT, KEYS).forEach(this::delete);
        store.flush();
        for (int round = 0; round < 10; round++) {
            KeyValueStore closing = store;
            FutureTask<Void> reclaiming = new FutureTask<>(() -> {
                closing.reclaim(ROOM);
                return null;
            });
            new Thread(reclaiming).start();
            Thread.sleep(round);
            reopen(true);
            reclaiming.get();
            closing.reclaim(ROOM);
        }
        assertHasOnlyTheKeptValues();
    }

    private void assertChangesNoBlobFile(long freeBytes) throws IOException {
        List<File> before = blobFiles();
        store.reclaim(freeBytes);
        assertThat(blobFiles()).isEqualTo(before);
    }

    private void assertHasOnlyTheKeptValues() {
        for (int key = 0; key < KEYS; key++) {
            assertThat(store.get(Family.DATA, key(key))).isEqualTo(key < KEPT ? value(key) : null);
        }
    }

    private void reopen(boolean movesBlobs) throws IOException {
        store.close();
        store = RocksKeyValueStore.open(directory, resources, movesBlobs);
    }

    private List<File> blobFiles() {
        return Arrays.stream(directory.toFile().listFiles((parent, name) -> name.endsWith(".blob")))
                .sorted()
                .toList();
    }

    private long bytesOfBlobFilesBut(List<File> others) {
        return blobFiles().stream()
                .filter(file -> !others.contains(file))
                .mapToLong(File::length)
                .sum();
    }

    private void put(int key) {
        store.put(Family.DATA, key(key), value(key));
    }

    private void delete(int key) {
        store.delete(Family.DATA, key(key));
    }

    private static byte[] key(int key) {
        return Ints.toByteArray(key);
    }

    private static byte[] value(int key) {
        byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(key).nextBytes(value);
        return value;
    }
}
