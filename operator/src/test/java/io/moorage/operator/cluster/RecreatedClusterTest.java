package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.TierTypes.ColdStore;
import io.moorage.operator.cluster.StorageClusterReconciler.OperatorEnvironment;
import io.moorage.operator.cluster.certificates.ClusterCertificates;
import io.moorage.operator.cluster.groups.GroupTasks;
import io.moorage.operator.cluster.resources.ClusterResources.Platform;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.testing.FakeVolumeOperations;
import io.moorage.operator.testing.SteppedReconciler;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.operator.volume.DeletedVolumes;
import io.moorage.operator.volume.VolumeCatalogs;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tls.TlsIdentity;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A StorageCluster that has the name of a deleted one inherits nothing from the operator's memory. */
@NullMarked
class RecreatedClusterTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final InstantSource clock = InstantSource.system();
    private final TestKubernetes kubernetes = new TestKubernetes();
    private final ClusterMemories memories = kubernetes.memories();
    private final EventRecorder events = new EventRecorder(kubernetes.client(), clock);
    private final ClusterClients clients = ClusterClients.inProcess(memories);
    private final ClusterCertificates certificates =
            new ClusterCertificates(memories, events, kubernetes.metrics(), clock);
    private final VolumeCatalogs catalogs = new VolumeCatalogs(memories, any -> new FakeVolumeOperations(), clock);
    private final GroupTasks tasks = new GroupTasks(memories);
    private final StorageClusterReconciler reconciler = new StorageClusterReconciler(
            new OperatorEnvironment("moorage:1", new Platform(Optional.empty(), Optional.empty(), false)),
            kubernetes.client(),
            clients,
            certificates,
            memories,
            events,
            kubernetes.metrics(),
            tasks,
            kubernetes.movers().connect(clients),
            new DeletedVolumes(memories, catalogs, kubernetes.client(), events, clock),
            clock);

    private final List<String> closed = new ArrayList<>();
    private final Part<String> closeable = memories.newPart(closed::add);
    private final Part<String> plain = memories.newPart();

    @BeforeEach
    void needsTheMockServer() {
        assumeFalse(TestKubernetes.isReal(), "it would create pods there");
    }

    @AfterEach
    void stop() {
        tasks.close();
        kubernetes.close();
        catalogs.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void nothingCarriesOver(boolean seesDeletion) throws Exception {
        SteppedReconciler<StorageCluster> rounds = new SteppedReconciler.OfClusters(reconciler);
        StorageCluster former = create(List.of(new ColdStore("archive", "file:///archive", null, null, null)));
        kubernetes.run(rounds);
        await().atMost(PATIENCE).until(() -> rounds.known() == 1);
        rounds.step(former);
        await().atMost(PATIENCE).until(tasks::isIdle);
        MoorageClient formerClient = clients.get(former, kubernetes.client());
        TlsIdentity formerIdentity = certificates.identity(former, kubernetes.client());
        // The ids of groups follow from the name of their cluster.
        GroupId group = GroupId.random();
        CompletableFuture<Void> formerTask = new CompletableFuture<>();
        assertThat(tasks.start(former, group, "waits", formerTask::join, () -> {}))
                .isTrue();
        plain.get(former, () -> "former");
        closeable.get(former, () -> "former");
        assertThat(metrics()).contains("moorage_cluster_condition", "moorage_certificate_", "moorage_cold_store_");

        kubernetes.delete(StorageCluster.class, "main");
        if (seesDeletion) {
            reconciler.reconcile(former, contextOfDeletion());
            assertThat(metrics()).doesNotContain("\"main\"");
        }
        StorageCluster present = create(List.of());
        rounds.step(present);

        assertThat(tasks.running(present, group)).isEmpty();
        formerTask.complete(null);
        assertThat(closed).containsExactly("former");
        assertThat(plain.all()).isEmpty();
        assertThat(clients.get(present, kubernetes.client())).isNotSameAs(formerClient);
        assertThat(certificates.identity(present, kubernetes.client())).isNotSameAs(formerIdentity);
        // The mock server collects no garbage, so the new cluster still waits for the Secrets of its certificates.
        assertThat(metrics())
                .contains("moorage_cluster_condition")
                .doesNotContain("moorage_certificate_", "moorage_cold_store_");

        // A background task of the former cluster ends only now.
        plain.replace(former, () -> "late");
        assertThat(plain.all()).isEmpty();
        assertThatThrownBy(() -> clients.get(former, kubernetes.client()))
                .isInstanceOf(MoorageException.class)
                .hasMessageContaining("StorageCluster main has been deleted");
    }

    @Test
    void lateDeletionDoesNotLockOutTheNewCluster() {
        StorageCluster former = create(List.of());
        memories.beginRound(former);
        kubernetes.delete(StorageCluster.class, "main");
        StorageCluster present = create(List.of());
        closeable.get(present, () -> "of a Volume's round");

        memories.drop(former);

        assertThat(closeable.get(present, () -> "again")).isEqualTo("again");
        closeable.replace(present, () -> "last");
        memories.close();
        assertThat(closed).containsExactly("of a Volume's round", "again", "last");
    }

    private StorageCluster create(List<ColdStore> coldStores) {
        StorageCluster cluster = new StorageCluster();
        cluster.setMetadata(new ObjectMetaBuilder().withName("main").build());
        cluster.setSpec(StorageClusterSpecBuilder.builder()
                .nodes(1)
                .coldStores(coldStores)
                .build());
        return kubernetes.create(cluster);
    }

    private String metrics() {
        return kubernetes.metrics().scrape();
    }

    /** The round of a deleted cluster calls only isPrimaryResourceDeleted. */
    @SuppressWarnings("unchecked")
    private static Context<StorageCluster> contextOfDeletion() {
        return (Context<StorageCluster>) Proxy.newProxyInstance(
                Context.class.getClassLoader(), new Class<?>[] {Context.class}, (proxy, method, arguments) -> true);
    }
}
