package io.moorage.bench;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.encryption.SealedStore;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.kv.KeyValueStore.Mutation;
import io.moorage.node.kv.RocksKeyValueStore;
import io.moorage.node.kv.RocksResources;
import io.moorage.protocol.DataKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** Measures what encryption costs the store of a replica: microseconds for records of 100 bytes, among 200,000. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 3)
@Measurement(iterations = 3, time = 3)
public class EncryptedStoreBenchmark {
    private static final int KEYS = 200_000;
    private static final int BATCH = 64;

    @Param({"false", "true"})
    boolean encrypted;

    private final SplittableRandom random = new SplittableRandom(1);
    private Path directory;
    private RocksResources resources;
    private KeyValueStore store;

    @Setup
    public void fill() throws IOException {
        directory = Files.createTempDirectory("moorage-sealed");
        resources = new RocksResources(64 << 20, 64 << 20);
        store = RocksKeyValueStore.open(directory, resources);
        if (encrypted) {
            store = SealedStore.open(store, DataKey.random());
        }
        for (int i = 0; i < KEYS; i += BATCH) {
            write(IntStream.range(i, i + BATCH));
        }
        store.flush();
    }

    @TearDown
    public void delete() throws IOException {
        store.close();
        resources.close();
        DurableFiles.deleteTree(directory);
    }

    @Benchmark
    @OperationsPerInvocation(BATCH)
    public void put() {
        write(random.ints(BATCH, 0, KEYS));
    }

    @Benchmark
    public byte[] get() {
        return store.get(Family.HEAD, key(random.nextInt(KEYS)));
    }

    @Benchmark
    public long list1000() {
        long bytes = 0;
        int first = random.nextInt(KEYS - 1000);
        try (Cursor cursor = store.range(Family.HEAD, key(first), key(first + 1000))) {
            for (; cursor.valid(); cursor.next()) {
                bytes += cursor.key().length + cursor.value().length;
            }
        }
        return bytes;
    }

    private void write(IntStream numbers) {
        store.write(
                List.of(),
                numbers.mapToObj(number -> {
                            byte[] varying = new byte[40];
                            random.nextBytes(varying);
                            return new Mutation(Family.HEAD, key(number), Arrays.copyOf(varying, 100));
                        })
                        .toList());
    }

    /** The first 8 bytes stand for the id of a volume. */
    private static byte[] key(int number) {
        return ("volume01photos/2026/" + (1_000_000 + number) + ".jpg").getBytes(StandardCharsets.UTF_8);
    }
}
