package io.moorage.operator.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Moorage;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.cluster.StorageClusterReconciler;
import io.moorage.operator.cluster.certificates.ClusterCertificates;
import io.moorage.operator.cluster.groups.GroupTasks;
import io.moorage.operator.cluster.resources.ClusterResources.Platform;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.testing.FakeVolumeOperations;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.operator.testing.TimedReconciler;
import io.moorage.protocol.GroupId;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Measures memory and time of the operator with many Volumes. Not a test: run it by hand with
 * {@code ./mvnw -pl operator -am test -Dtest=ManyVolumesBench -Dsurefire.failIfNoSpecifiedTests=false -Dtest.jvm.options=-Xmx256m}.
 * The result includes the mock API server, which runs in the same process.
 */
class ManyVolumesBench {
    private static final int VOLUMES = Integer.getInteger("moorage.many.volumes", 5000);
    private static final Duration PATIENCE = Duration.ofMinutes(8);

    @Test
    void heapAndTime() throws Exception {
        FakeVolumeOperations nodes = new FakeVolumeOperations();
        GroupId group = nodes.group("c-node-0", "c-node-1", "c-node-2");
        GroupTasks tasks = new GroupTasks(new ClusterMemories());
        try (TestKubernetes kubernetes = new TestKubernetes();
                VolumeCatalogs catalogs =
                        new VolumeCatalogs(kubernetes.memories(), cluster -> nodes, InstantSource.system())) {
            ClusterClients clusters = new ClusterClients(kubernetes.memories(), cluster -> null);
            EventRecorder events = new EventRecorder(kubernetes.client(), InstantSource.system());
            TimedReconciler timed = new TimedReconciler(new StorageClusterReconciler(
                    new StorageClusterReconciler.OperatorEnvironment(
                            "moorage:1", new Platform(Optional.of("moorage"), Optional.empty(), false)),
                    kubernetes.client(),
                    clusters,
                    new ClusterCertificates(
                            kubernetes.memories(), events, new SimpleMeterRegistry(), InstantSource.system()),
                    kubernetes.memories(),
                    events,
                    new SimpleMeterRegistry(),
                    tasks,
                    kubernetes.movers().connect(clusters),
                    new DeletedVolumes(
                            kubernetes.memories(), catalogs, kubernetes.client(), events, InstantSource.system()),
                    InstantSource.system()));
            kubernetes.cluster("c", 3, TestKubernetes.group(group, 3));
            long begin = System.nanoTime();
            kubernetes.run(
                    timed,
                    new VolumeReconciler(
                            catalogs, kubernetes.noRestores(), kubernetes.noSites(), events, InstantSource.system()));
            IntStream.range(0, VOLUMES).parallel().forEach(i -> kubernetes.create(volume("v" + i)));
            await().atMost(PATIENCE).pollInterval(Duration.ofSeconds(2)).until(() -> ready(kubernetes) == VOLUMES);
            System.out.printf("%d volumes are ready after %.1f s%n", VOLUMES, (System.nanoTime() - begin) / 1e9);
            Thread.sleep(30_000);
            int writes = kubernetes.writes();
            int rounds = timed.rounds().size();
            Thread.sleep(30_000);
            List<Duration> calm = timed.rounds().subList(rounds, timed.rounds().size()).stream()
                    .sorted()
                    .toList();
            System.out.printf(
                    "in 30 s of rest: %d writes, %d rounds of the cluster, the median %s%n",
                    kubernetes.writes() - writes, calm.size(), calm.isEmpty() ? "-" : calm.get(calm.size() / 2));
            System.gc();
            Thread.sleep(1000);
            System.gc();
            var heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
            System.out.printf("heap in use: %d MiB of at most %d%n", heap.getUsed() >> 20, heap.getMax() >> 20);
            assertThat(heap.getUsed()).isLessThan(256L << 20);
        } finally {
            tasks.close();
        }
    }

    private static long ready(TestKubernetes kubernetes) {
        return kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .list()
                .getItems()
                .stream()
                .filter(volume -> volume.getStatus() != null
                        && TestKubernetes.show(volume.getStatus().conditions(), Moorage.READY)
                                .equals("True Available"))
                .count();
    }

    private static Volume volume(String name) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName(name).build());
        volume.setSpec(
                VolumeSpecBuilder.builder().clusterRef(new Reference("c")).build());
        return volume;
    }
}
