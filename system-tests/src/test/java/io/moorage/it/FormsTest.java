package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.RangeInputStream;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.volume.VolumeStore;
import io.moorage.mover.relocation.FormRewrite;
import io.moorage.mover.relocation.Relocation;
import io.moorage.node.extent.Disk;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.StoredExtent;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.Volume;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.MemoryObjectStore;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compressed, encrypted and deduplicated extents on real nodes. Four nodes, so that some extents are in data groups. */
class FormsTest {
    private static final int MIB = 1 << 20;
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final Precondition ALWAYS = Precondition.getDefaultInstance();
    private static final byte[] FOOTER = "MEXF".getBytes(StandardCharsets.US_ASCII);
    private static final String MARK = "a line that occurs in every file";

    @TempDir
    static Path directory;

    private static InProcessCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new InProcessCluster(directory, 4, Map.of());
        await().atMost(LIMIT)
                .until(() -> snapshot().ledGroups().stream()
                                .filter(group -> group.leader().orElseThrow().getStoreFormat() >= StoreFormat.FORMS)
                                .count()
                        == 4);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static ClusterSnapshot snapshot() {
        return new ClusterSnapshot(cluster.client().admin().describe(Duration.ofSeconds(5)));
    }

    /** Half of it is text, and half noise. */
    private static byte[] content(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        for (int at = 0; at + 64 < length; at += 64) {
            System.arraycopy(MARK.getBytes(StandardCharsets.US_ASCII), 0, bytes, at, MARK.length());
        }
        return bytes;
    }

    private static VolumeStore volume(String name, Codec codec, int keyGeneration, boolean deduplicate) {
        VolumeStore store = cluster.volume(name);
        setForm(name, codec, keyGeneration, deduplicate);
        return store;
    }

    private static void setForm(String name, Codec codec, int keyGeneration, boolean deduplicate) {
        TestControlPlane.changeSettings(
                cluster.client(),
                name,
                spec -> spec.setForm(FormPolicy.newBuilder()
                        .setCodec(codec)
                        .setLevel(1)
                        .setKeyGeneration(keyGeneration)
                        .setDeduplicate(deduplicate)
                        .setChunkKey(ByteString.copyFromUtf8(name))));
    }

    private static void put(VolumeStore store, String key, byte[] bytes) throws IOException {
        store.put(PutOptions.of(key), new ByteArrayInputStream(bytes), bytes.length % 2 == 0 ? -1 : bytes.length, CALL);
    }

    private static byte[] get(VolumeStore store, String key, CallOptions call) throws IOException {
        try (EntryReader reader = store.open(key, call).orElseThrow()) {
            return new RangeInputStream(reader, 0, reader.entry().getSize()).readAllBytes();
        }
    }

    private static long storedBytes(String name) {
        return cluster.status(name).volume().getUsage().getStoredBytes();
    }

    private static void sweep(VolumeStore store) {
        cluster.client()
                .submit(
                        store.volume().group(),
                        Command.newBuilder()
                                .setSweepHistory(SweepHistory.newBuilder().setLimit(10_000))
                                .build(),
                        CALL);
    }

    private static void checkReferences(VolumeStore store) {
        VolumeRef volume = store.volume();
        for (Member member : snapshot().group(volume.group()).orElseThrow().members()) {
            assertThat(cluster.client()
                            .extents()
                            .checkReferences(member, volume.group(), volume.id(), 0)
                            .getFaultsList())
                    .isEmpty();
        }
    }

    /** Returns the extent files of a volume on a node, in its home group and in data groups. */
    private static List<Path> files(String name, int node) throws IOException {
        Volume volume = cluster.status(name).volume();
        Path home = cluster.directory(node, cluster.status(name).group());
        return DiskDamage.find(cluster.directory(node), DiskDamage.EXTENTS).stream()
                .filter(file -> {
                    long owner = Long.parseUnsignedLong(
                            file.getParent().getFileName().toString(), 16);
                    return owner == volume.getOwnerId() || owner == volume.getId() && file.startsWith(home);
                })
                .toList();
    }

    /** Returns the nodes that have these bytes in their extent files of a volume. */
    private static List<Integer> nodesWith(String name, byte[] sought) throws IOException {
        List<Integer> nodes = new ArrayList<>();
        for (int node = 0; node < 4; node++) {
            for (Path file : files(name, node)) {
                if (Bytes.indexOf(head(file), sought) >= 0 && !nodes.contains(node)) {
                    nodes.add(node);
                }
            }
        }
        return nodes;
    }

    private static byte[] head(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(MIB);
        }
    }

    @ParameterizedTest
    @CsvSource({"CODEC_NONE, 0, true", "CODEC_NONE, 1, false", "CODEC_LZ4, 0, false", "CODEC_ZSTD, 1, true"})
    void flippedBitsAreNeverServedAndAreRepaired(Codec codec, int keyGeneration, boolean deduplicate) throws Exception {
        String name = "flipped-" + codec.getNumber() + keyGeneration;
        VolumeStore store = volume(name, codec, keyGeneration, deduplicate);
        byte[] bytes = content(100_001);
        put(store, "a", bytes);
        int node = await().atMost(LIMIT)
                .until(() -> nodesWith(name, FOOTER), nodes -> nodes.size() == 3)
                .get(0);
        assertThat(nodesWith(name, MARK.getBytes(StandardCharsets.US_ASCII))).hasSize(keyGeneration == 0 ? 3 : 0);

        Path file = files(name, node).get(0);
        byte[] good = Arrays.copyOfRange(head(file), 10_000, 10_100);
        DiskDamage.flipBit(file, 10_050);
        List<Boolean> reads = new CopyOnWriteArrayList<>();
        // Repeated reads choose a replica at random, and the one that finds the damage fetches a good copy.
        await().atMost(LIMIT).until(() -> {
            reads.add(Arrays.equals(get(store, "a", CALL), bytes));
            return nodesWith(name, good).size() == 3;
        });
        assertThat(reads).containsOnly(true);
    }

    @Test
    void equalBytesAreStoredOnceAndFreedWithTheLastFile() throws Exception {
        VolumeStore store = volume("shared", Codec.CODEC_NONE, 0, true);
        byte[] bytes = content(12 * MIB);
        byte[] shifted = Bytes.concat(new byte[7], bytes, bytes);
        put(store, "a", bytes);
        put(store, "small-1", content(5000));
        put(store, "small-2", content(5000));
        assertThat(storedBytes("shared")).isEqualTo(bytes.length + 5000);

        // The only file with these chunks is deleted after the upload has skipped them.
        PutOptions deleting = new PutOptions("b", "", List.of(), ALWAYS, () -> {
            store.delete("a", ALWAYS, CALL);
            sweep(store);
            return List.of();
        });
        store.put(deleting, new ByteArrayInputStream(shifted), -1, CALL);
        assertThat(get(store, "b", CALL)).isEqualTo(shifted);
        assertThat(storedBytes("shared")).isLessThan(16 * MIB);
        store.delete("small-1", ALWAYS, CALL);
        assertThat(get(store, "small-2", CALL)).isEqualTo(content(5000));
        checkReferences(store);

        store.deleteTree("", 1000, CALL);
        await().atMost(LIMIT).until(() -> {
            sweep(store);
            return storedBytes("shared") == 0;
        });
        checkReferences(store);
    }

    @Test
    void appendedBytesAreDeduplicatedWhenTheyAreJoined() throws Exception {
        VolumeStore store = volume("appended", Codec.CODEC_NONE, 0, true);
        byte[] bytes = content(8 * MIB);
        put(store, "whole", bytes);
        for (int at = 0; at < bytes.length; at += MIB / 16) {
            store.append("log", "", ALWAYS, new ByteArrayInputStream(bytes, at, MIB / 16), MIB / 16, CALL);
        }
        await().atMost(LIMIT).until(() -> {
            sweep(store);
            return storedBytes("appended") == bytes.length;
        });
        assertThat(get(store, "log", CALL)).isEqualTo(bytes);
        checkReferences(store);
    }

    @Test
    void chunkThatAllReplicasHaveLostIsUploadedAgain() throws Exception {
        VolumeStore store = volume("lost", Codec.CODEC_NONE, 0, true);
        byte[] bytes = content(100_003);
        put(store, "a", bytes);
        for (int node : await().atMost(LIMIT).until(() -> nodesWith("lost", FOOTER), nodes -> nodes.size() == 3)) {
            DiskDamage.flipBit(files("lost", node).get(0), 10_000);
        }
        assertThatThrownBy(() -> get(store, "a", CALL)).isInstanceOf(MoorageException.class);
        // The client learns of the loss with the next reports of the nodes.
        await().atMost(LIMIT).ignoreException(MoorageException.class).until(() -> {
            put(store, "a", bytes);
            return Arrays.equals(get(store, "a", CALL), bytes);
        });
        await().atMost(LIMIT).until(() -> {
            sweep(store);
            Outboxes.deliver(cluster.client(), snapshot());
            return snapshot().ledGroups().stream().allMatch(group -> group.areAll(ReplicaHealth.COMPLETE));
        });
        checkReferences(store);
    }

    @Test
    void recallKeepsTheObjectUntilAllReplicasHaveTheBytes() throws Exception {
        VolumeStore store = cluster.volume("recalled");
        byte[] bytes = content(3 * MIB + 1);
        put(store, "a", bytes);
        MemoryObjectStore cold = new MemoryObjectStore();
        cluster.client().coldTier().connect(id -> cold);

        GroupId home = store.volume().group();
        Volume state = cluster.status("recalled").volume();
        Relocation relocation = new Relocation(cluster.client(), snapshot(), home, state, Pace.UNLIMITED);
        relocation.moveTo(
                ColdPlaces.id("cold", ""),
                new Relocation.Batch(List.of(firstExtent(store)), System.currentTimeMillis()));

        // Of the three replicas that get the bytes, the last one syncs them only when the test lets it.
        AtomicInteger syncs = new AtomicInteger();
        Set<Integer> syncing = ConcurrentHashMap.newKeySet();
        Semaphore slowDisk = new Semaphore(0);
        String owner = Long.toHexString(state.getOwnerId());
        for (int node = 0; node < 4; node++) {
            int number = node;
            cluster.setDisk(node, (file, channel) -> {
                if (file.toString().contains(owner) && syncing.add(number) && syncs.incrementAndGet() == 3) {
                    slowDisk.acquireUninterruptibly();
                }
                Disk.SYSTEM.sync(file, channel);
            });
        }
        FutureTask<Void> recall = new FutureTask<>(() -> {
            relocation.recall(new Relocation.Batch(List.of(firstExtent(store)), System.currentTimeMillis()));
            return null;
        });
        new Thread(recall, "recall").start();
        try {
            await().atMost(LIMIT).until(slowDisk::hasQueuedThreads);
            await().during(Duration.ofSeconds(1))
                    .until(() -> ColdPlaces.isCold(firstExtent(store).getPlace()));
        } finally {
            slowDisk.release();
        }
        recall.get();
        assertThat(store.stat("a", CALL).orElseThrow().getColdBytes()).isZero();
        assertThat(get(store, "a", CALL)).isEqualTo(bytes);
    }

    private static StoredExtent firstExtent(VolumeStore store) {
        return cluster.client()
                .extents()
                .list(store.volume().group(), store.volume().id(), null, 1, 0)
                .getExtents(0);
    }

    @Test
    void oldDataAndSnapshotsFollowEachChangeOfForm() throws Exception {
        VolumeStore store = cluster.volume("old");
        byte[] bytes = content(5 * MIB);
        byte[] deleted = content(MIB + 1);
        byte[] noise = new byte[100_000];
        new Random(1).nextBytes(noise);
        put(store, "deleted", deleted);
        CallOptions asOf = CALL.withAsOfVersion(cluster.client()
                .calls()
                .submit(
                        store.volume(),
                        Command.newBuilder()
                                .setCreatePin(
                                        CreatePin.newBuilder().setName("s").setKind(PinKind.PIN_KIND_SNAPSHOT)),
                        CALL)
                .getVersion());
        store.delete("deleted", ALWAYS, CALL);
        put(store, "a", bytes);
        put(store, "b", bytes);
        put(store, "noise", noise);
        long plain = storedBytes("old");

        record Change(Codec codec, int keyGeneration, boolean deduplicate, int minPercent, int maxPercent) {}
        for (Change change : List.of(
                new Change(Codec.CODEC_LZ4, 0, false, 50, 65),
                new Change(Codec.CODEC_ZSTD, 1, true, 25, 35),
                new Change(Codec.CODEC_ZSTD, 2, true, 25, 35),
                new Change(Codec.CODEC_NONE, 0, true, 54, 56))) {
            setForm("old", change.codec, change.keyGeneration, change.deduplicate);
            FormRewrite pass = new FormRewrite(
                    cluster.client(),
                    store.volume().group(),
                    cluster.status("old").volume());
            while (!pass.isDone()) {
                pass.step(Pace.UNLIMITED, Long.MAX_VALUE);
            }
            assertThat(cluster.status("old").volume().getOutdatedExtents()).isZero();
            await().atMost(LIMIT).untilAsserted(() -> {
                sweep(store);
                assertThat((int) (100 * storedBytes("old") / plain))
                        .as("%s", change)
                        .isBetween(change.minPercent, change.maxPercent);
            });
            assertThat(cluster.client()
                            .extents()
                            .list(store.volume().group(), store.volume().id(), null, 1000, 0)
                            .getExtentsList())
                    .allMatch(extent -> extent.getPlain().getForm().getKeyGeneration() == change.keyGeneration);
            assertThat(get(store, "b", CALL)).isEqualTo(bytes);
            assertThat(get(store, "noise", CALL)).isEqualTo(noise);
            assertThat(get(store, "deleted", asOf)).isEqualTo(deleted);
            checkReferences(store);
        }
    }
}
