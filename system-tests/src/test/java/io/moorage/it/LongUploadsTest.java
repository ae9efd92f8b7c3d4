package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.RangeInputStream;
import io.moorage.client.cluster.Members;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.Member;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uploads that last longer than the restarts and moves of all their replicas. */
class LongUploadsTest {
    private static final int KIB = 1 << 10;
    private static final int MIB = 1 << 20;
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofMinutes(1));

    @TempDir
    Path directory;

    private final ExecutorService clients = Executors.newCachedThreadPool();
    private InProcessCluster cluster;
    private GroupId group;

    @AfterEach
    void stop() {
        clients.shutdownNow();
        cluster.close();
    }

    @Test
    void uploadsOutliveTheRestartsOfAllReplicas() throws Exception {
        start(3);
        VolumeStore plain = volume("plain");
        VolumeStore encoded = volume("encoded");
        TestControlPlane.changeSettings(
                cluster.client(),
                "encoded",
                spec -> spec.setForm(FormPolicy.newBuilder()
                        .setCodec(Codec.CODEC_LZ4)
                        .setLevel(1)
                        .setKeyGeneration(1)));
        await().atMost(LIMIT).until(() -> cluster.status("encoded").volume().getFormRevision() > 0);
        cluster.client().contentWriter().forgetSettings("encoded");
        Upload paused = new Upload(plain, "paused", CALL);
        List<Upload> moving = List.of(new Upload(plain, "moving", CALL), new Upload(encoded, "moving", CALL));
        paused.send(5 * MIB);

        for (int node : new int[] {0, 1, 2, 0}) {
            moving.forEach(upload -> upload.send(700 * KIB));
            cluster.stop(node);
            moving.forEach(upload -> upload.send(700 * KIB));
            cluster.start(node);
            cluster.awaitApplied(group, 0, 1, 2);
        }
        cluster.stop(1);

        paused.finishAndCompare();
        for (Upload upload : moving) {
            upload.finishAndCompare();
        }
    }

    @Test
    void anUploadOutlivesTheMovesOfAllReplicas() throws Exception {
        start(6);
        Upload paused = new Upload(volume("plain"), "paused", CALL);
        paused.send(5 * MIB);

        move(0, 3);
        move(1, 4);
        // One extent and one segment follow. The last piece of the body may not have been sent yet.
        await().atMost(LIMIT).until(() -> storedBytes(3) + storedBytes(4) >= 4 * MIB + 256 * KIB);
        paused.send(MIB);
        move(2, 5);

        paused.finishAndCompare();
    }

    @Test
    void anUploadWithoutAMajorityFailsAndStoresNothing() throws Exception {
        start(3);
        VolumeStore plain = volume("plain");
        Upload upload = new Upload(plain, "file", CALL.withDeadline(Duration.ofSeconds(5)));
        upload.send(MIB);
        cluster.stop(0);
        cluster.stop(1);

        assertThatThrownBy(upload::finishAndCompare).cause().isInstanceOfSatisfying(MoorageException.class, e -> {
            assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
            assertThat(e.mayHaveTakenEffect()).isFalse();
            assertThat(e).hasMessageContaining("of 3 replicas take data");
        });
        cluster.start(0);
        assertThat(plain.open("file", CALL)).isEmpty();
    }

    private void start(int nodes) throws Exception {
        cluster = InProcessCluster.withoutGroups(directory, "node-", nodes, Map.of());
        group = TestControlPlane.createGroup(cluster.client(), GroupId.random());
    }

    private VolumeStore volume(String name) {
        TestControlPlane.createVolume(cluster.client(), group, name, Consistency.CONSISTENCY_STRONG);
        return cluster.client().store(TestControlPlane.reference(cluster.status(name)));
    }

    /** Counts the bytes of extent files that are not zero, because the files are sparse. */
    private long storedBytes(int node) throws IOException {
        long bytes = 0;
        try (Stream<Path> files = Files.walk(cluster.directory(node, group).resolve("extents"))) {
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".ext")).toList()) {
                for (byte each : Files.readAllBytes(file)) {
                    bytes += each == 0 ? 0 : 1;
                }
            }
        } catch (UncheckedIOException | NoSuchFileException e) {
            // The index has replaced one of its files.
        }
        return bytes;
    }

    private void move(int from, int to) {
        ClusterAdmin admin = cluster.client().admin();
        List<Member> before = cluster.replica(from, group).orElseThrow().getMembersList();
        List<Member> both = new ArrayList<>(before);
        both.add(Members.on(admin.describe(LIMIT).get(to).info().orElseThrow(), 0));
        List<Member> after = both.stream()
                .filter(member -> !member.getNodeId().startsWith("node-" + from + "."))
                .toList();
        admin.prepareReplica(admin.addresses().get(to), group, Set.of());
        retry(() -> admin.reconfigure(group, Members.ids(before), both));
        retry(() -> admin.reconfigure(group, Members.ids(both), after));
        retry(() -> admin.removeGroup(admin.addresses().get(from), group, after, false));
        await().atMost(LIMIT)
                .until(() -> cluster.replica((from + 1) % 6, group)
                        .map(replica -> Set.copyOf(Members.ids(replica.getMembersList())))
                        .equals(Optional.of(Set.copyOf(Members.ids(after)))));
    }

    private static void retry(Runnable step) {
        await().atMost(LIMIT).ignoreException(MoorageException.class).untilAsserted(step::run);
    }

    /** A put of 12 MiB, whose body arrives as the test allows. */
    private final class Upload {
        private final VolumeStore store;
        private final String key;
        private final byte[] content = new byte[12 * MIB + 5];
        private final Future<?> put;
        private final AtomicInteger allowed = new AtomicInteger();
        private final AtomicInteger consumed = new AtomicInteger();

        Upload(VolumeStore store, String key, CallOptions options) {
            this.store = store;
            this.key = key;
            new Random(key.hashCode()).nextBytes(content);
            for (int at = 0; at + 64 < content.length; at += 64) {
                Arrays.fill(content, at, at + 32, (byte) 'x');
            }
            InputStream body = new FilterInputStream(new ByteArrayInputStream(content)) {
                @Override
                public int read(byte[] into, int offset, int length) throws IOException {
                    while (consumed.get() >= allowed.get() && !clients.isShutdown()) {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                    }
                    int count = super.read(into, offset, Math.min(Math.max(1, allowed.get() - consumed.get()), length));
                    consumed.addAndGet(Math.max(0, count));
                    return count;
                }
            };
            put = clients.submit(() -> store.put(PutOptions.of(key), body, content.length, options));
        }

        void send(int bytes) {
            allowed.addAndGet(bytes);
            await().atMost(LIMIT).until(() -> consumed.get() >= allowed.get() || put.isDone());
        }

        void finishAndCompare() throws Exception {
            allowed.set(Integer.MAX_VALUE);
            put.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            try (EntryReader reader = store.open(key, CALL).orElseThrow()) {
                assertThat(new RangeInputStream(reader, 0, reader.entry().getSize()).readAllBytes())
                        .isEqualTo(content);
            }
        }
    }
}
