package io.moorage.it;

import static io.moorage.testkit.TestFiles.content;
import static io.moorage.testkit.TestFiles.get;
import static io.moorage.testkit.TestFiles.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.client.CallOptions;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.Role;
import io.moorage.testkit.TestControlPlane;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures how long writes stop when the leader's process is killed, and checks that no acknowledged write is lost. */
class FailoverIT {
    private static final int WRITERS = 4;
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private record Leader(String node, long term) {}

    private record Acknowledged(String key, int size, long nanos) {}

    @TempDir
    Path directory;

    @Test
    void writesResumeWithin15SecondsOfTheLeadersDeathAndNoneIsLost() throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(WRITERS);
        try (ProcessCluster cluster = new ProcessCluster(directory, ProcessCluster.QUICK_COMPILER, "--volume", "v");
                TlsIdentity identity = TlsIdentity.open(cluster.apiServerIdentity());
                MoorageClient client = new MoorageClient(cluster.serviceAddresses(), 4, identity)) {
            VolumeStore volume = client.store(await().atMost(LIMIT)
                    .until(() -> TestControlPlane.findVolume(client, "v"), Optional::isPresent)
                    .map(TestControlPlane::reference)
                    .orElseThrow());
            Queue<Acknowledged> acknowledged = new ConcurrentLinkedQueue<>();
            AtomicBoolean done = new AtomicBoolean();
            List<Future<?>> writers = new ArrayList<>();
            for (int writer = 0; writer < WRITERS; writer++) {
                int number = writer;
                writers.add(executor.submit(() -> {
                    CallOptions call = CallOptions.DEFAULT.withDeadline(LIMIT);
                    for (int i = 0; !done.get(); i++) {
                        String key = number + "/" + i;
                        put(volume, key, content(100 + i % 1000), call);
                        acknowledged.add(new Acknowledged(key, 100 + i % 1000, System.nanoTime()));
                    }
                    return null;
                }));
            }
            await().atMost(LIMIT).until(() -> acknowledged.size() > 500);

            Leader first = leader(client, volume, 0);
            kill(cluster, first.node());
            long killed = System.nanoTime();
            await().atMost(LIMIT)
                    .until(() -> acknowledged.stream()
                                    .filter(each -> each.nanos() - killed > 1_000_000_000L)
                                    .count()
                            > 500);
            done.set(true);
            for (Future<?> writer : writers) {
                writer.get();
            }

            long[] times = acknowledged.stream()
                    .mapToLong(Acknowledged::nanos)
                    .sorted()
                    .toArray();
            long gap = 0;
            for (int i = 1; i < times.length; i++) {
                gap = Math.max(gap, times[i] - times[i - 1]);
            }
            System.out.printf(
                    "failover: %d writes by %d clients, %s killed, longest gap between acknowledged writes %.2f s%n",
                    times.length, WRITERS, first.node(), gap / 1e9);
            assertThat(Duration.ofNanos(gap)).isLessThan(Duration.ofSeconds(15));
            // The new leader may be the same node: the supervisor restarted it, and it may have been elected again.
            Leader second = leader(client, volume, first.term() + 1);
            for (Acknowledged each : acknowledged) {
                assertThat(get(volume, each.key(), CallOptions.DEFAULT))
                        .as(each.key())
                        .isEqualTo(content(each.size()));
            }
            await().atMost(LIMIT)
                    .until(() -> client.admin().describe(Duration.ofSeconds(2)).stream()
                            .allMatch(NodeReport::reachable));
            FollowedWrites.check(
                    client.kv(volume.volume()),
                    () -> kill(cluster, leader(client, volume, second.term()).node()));
        } finally {
            executor.shutdownNow();
        }
    }

    private static void kill(ProcessCluster cluster, String node) throws Exception {
        ProcessHandle process = cluster.process(node);
        assertThat(process.destroyForcibly()).isTrue();
        process.onExit().get();
    }

    /** Waits for a leader of this term or a later one. */
    private static Leader leader(MoorageClient client, VolumeStore volume, long minTerm) {
        return await().atMost(LIMIT)
                .until(
                        () -> client.admin().describe(Duration.ofSeconds(2)).stream()
                                .flatMap(view -> view.replicas().stream()
                                        .filter(replica -> replica.getRole() == Role.ROLE_LEADER
                                                && replica.getTerm() >= minTerm
                                                && replica.getGroupId()
                                                        .equals(volume.volume()
                                                                .group()
                                                                .toBytes()))
                                        .map(replica -> new Leader(
                                                view.info().orElseThrow().getName(), replica.getTerm())))
                                .max(Comparator.comparingLong(Leader::term)),
                        Optional::isPresent)
                .orElseThrow();
    }
}
