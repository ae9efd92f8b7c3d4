package io.moorage.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetStatusBuilder;
import io.fabric8.kubernetes.api.model.autoscaling.v2.HorizontalPodAutoscaler;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.api.model.rbac.RoleBinding;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.NonDeletingOperation;
import io.fabric8.kubernetes.client.dsl.RollableScalableResource;
import io.moorage.admin.audit.ExtentAudit;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.kv.Kv;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.ApiSpec.ApiAutoscaling;
import io.moorage.crds.ApiSpecBuilder;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Moorage;
import io.moorage.crds.Snapshot;
import io.moorage.crds.Snapshot.SnapshotStatus;
import io.moorage.crds.SnapshotSpecBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.GroupPool;
import io.moorage.crds.StorageClusterSpec.SelfHealing;
import io.moorage.crds.StorageClusterSpec.UpdateStrategy;
import io.moorage.crds.StorageClusterSpec.UpdateType;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.StorageUserStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Encryption;
import io.moorage.crds.VolumeSpec.Isolation;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.cluster.StorageClusterReconciler.OperatorEnvironment;
import io.moorage.operator.cluster.certificates.ClusterCertificates;
import io.moorage.operator.cluster.groups.GroupTasks;
import io.moorage.operator.cluster.resources.ClusterResources.Platform;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Names;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.operator.testing.TimedReconciler;
import io.moorage.operator.volume.DeletedVolumes;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.operator.volume.SnapshotReconciler;
import io.moorage.operator.volume.VolumeCatalogs;
import io.moorage.operator.volume.VolumeReconciler;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.testkit.DiskDamage;
import io.moorage.testkit.DocumentedMetrics;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the reconciler against a mock API server, with real storage nodes in place of its pods. */
class StorageClusterReconcilerTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String IMAGE = "registry.example/moorage:1";
    /** Enough to see that nothing is written. To measure the duration of a round, set -Dmoorage.rounds=300. */
    private static final int ROUNDS = Integer.getInteger("moorage.rounds", 20);

    @TempDir
    Path directory;

    private final TestKubernetes kubernetes = new TestKubernetes();
    private final ClusterClients clusters = new ClusterClients(kubernetes.memories(), cluster -> null);
    private final GroupTasks tasks = new GroupTasks(kubernetes.memories());
    private volatile Duration skipped = Duration.ZERO;
    private VolumeCatalogs catalogs;
    private TimedReconciler reconciler;

    @BeforeEach
    void start() {
        assumeFalse(TestKubernetes.isReal(), "it would create pods there");
        run(IMAGE);
    }

    /** Starts an operator of the release that the image belongs to. */
    private void run(String image) {
        // 90 s ahead, so that a schedule of every minute is due at once.
        InstantSource clock = () -> Instant.now().plusSeconds(90).plus(skipped);
        EventRecorder events = new EventRecorder(kubernetes.client(), clock);
        catalogs = new VolumeCatalogs(
                kubernetes.memories(),
                cluster -> new GrpcVolumeOperations(clusters.get(cluster, kubernetes.client())),
                clock);
        kubernetes.movers().useClock(clock);
        reconciler = new TimedReconciler(new StorageClusterReconciler(
                environment(image),
                kubernetes.client(),
                clusters,
                new ClusterCertificates(kubernetes.memories(), events, kubernetes.metrics(), clock),
                kubernetes.memories(),
                events,
                kubernetes.metrics(),
                tasks,
                kubernetes.movers().connect(clusters),
                new DeletedVolumes(kubernetes.memories(), catalogs, kubernetes.client(), events, clock),
                clock));
        kubernetes.run(
                reconciler,
                new VolumeReconciler(catalogs, kubernetes.noRestores(), kubernetes.noSites(), events, clock),
                new SnapshotReconciler(catalogs, events, clock));
    }

    private static OperatorEnvironment environment(String image) {
        return new OperatorEnvironment(image, new Platform(Optional.of("moorage"), Optional.empty(), false));
    }

    @AfterEach
    void stop() {
        tasks.close();
        kubernetes.close();
        catalogs.close();
    }

    @Test
    void createsAndRestoresObjectsAndKeepsForeignLabels() {
        create(spec -> spec.api(ApiSpecBuilder.builder().replicas(2).build()));
        for (Map.Entry<Class<? extends HasMetadata>, List<String>> type :
                Map.<Class<? extends HasMetadata>, List<String>>of(
                                ServiceAccount.class, List.of("main-api", "main-mover"),
                                Role.class, List.of("main-api"),
                                RoleBinding.class, List.of("main-api"),
                                ConfigMap.class, List.of("main-api", "main-mover", "main-nodes"),
                                Service.class, List.of("main-api", "main-mover", "main-nodes"),
                                NetworkPolicy.class, List.of("main-mover", "main-node"),
                                PodDisruptionBudget.class, List.of("main-api", "main-node"),
                                StatefulSet.class, List.of("main-node"),
                                Deployment.class, List.of("main-api", "main-mover"))
                        .entrySet()) {
            await(type.getKey().getSimpleName())
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(names(type.getKey())).containsAll(type.getValue()));
        }
        nodes().unlock().edit(set -> {
            set.getMetadata().getLabels().put("theirs", "stays");
            set.getSpec().getTemplate().getSpec().getContainers().get(0).setImage("somebody/else:2");
            return set;
        });
        kubernetes
                .client()
                .configMaps()
                .inNamespace(kubernetes.namespace())
                .withName("main-nodes")
                .unlock()
                .edit(map -> {
                    map.getMetadata().getLabels().put("theirs", "stays");
                    map.setData(Map.of("node.yaml", "network: {}"));
                    return map;
                });
        kubernetes.delete(Service.class, "main-api");
        await().atMost(PATIENCE).untilAsserted(() -> {
            StatefulSet set = kubernetes.get(StatefulSet.class, "main-node");
            assertThat(set.getSpec()
                            .getTemplate()
                            .getSpec()
                            .getContainers()
                            .get(0)
                            .getImage())
                    .isEqualTo(IMAGE);
            assertThat(set.getMetadata().getLabels()).containsEntry("theirs", "stays");
            ConfigMap map = kubernetes.get(ConfigMap.class, "main-nodes");
            assertThat(map.getData().get("node.yaml")).contains("service-port");
            assertThat(map.getMetadata().getLabels()).containsEntry("theirs", "stays");
            assertThat(kubernetes.get(Service.class, "main-api")).isNotNull();
        });
    }

    @Test
    void refusedDeletionIsAProblemAndIsRepeated() {
        create(spec -> spec.api(ApiSpecBuilder.builder()
                .autoscaling(new ApiAutoscaling(1, 2, 80))
                .build()));
        await().atMost(PATIENCE)
                .until(() -> !names(HorizontalPodAutoscaler.class).isEmpty());
        kubernetes.forbid("DELETE", "/apis/autoscaling/v2", "horizontalpodautoscalers/main-api", 2);
        edit(spec -> spec.api(ApiSpecBuilder.builder().replicas(0).build()));
        await().atMost(PATIENCE)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> condition(Moorage.DEGRADED).equals("True RejectedByKubernetes"));
        await().atMost(PATIENCE)
                .until(() -> names(HorizontalPodAutoscaler.class).isEmpty());
    }

    @Test
    void recreatedStatefulSetKeepsNodesThatAreNotDrained() {
        create(spec -> spec.nodes(5));
        await().atMost(PATIENCE)
                .until(() -> status() != null && status().nodes().size() == 5);
        edit(spec -> spec.nodes(3));
        await().atMost(PATIENCE).until(() -> status().observedGeneration() > 1);
        kubernetes.delete(StatefulSet.class, "main-node");
        StatefulSet recreated = await().atMost(PATIENCE).until(() -> nodes().get(), set -> set != null);
        assertThat(recreated.getSpec().getReplicas()).isEqualTo(5);
    }

    /** Otherwise everyone who may create StorageUsers could read the key of the CA through an API server. */
    @Test
    void apiServersMayReadSecretOnlyAfterItBelongsToUser() {
        create(spec -> spec);
        user("thief", "main-ca");
        user("app", "app-keys");
        kubernetes
                .client()
                .resources(StorageUser.class)
                .inNamespace(kubernetes.namespace())
                .withName("app")
                .editStatus(user -> {
                    user.setStatus(StorageUserStatusBuilder.builder()
                            .secretRef(new Reference("app-keys"))
                            .build());
                    return user;
                });
        await().atMost(PATIENCE).until(() -> kubernetes.get(Role.class, "main-api") != null);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(
                                kubernetes.get(Role.class, "main-api").getRules())
                        .filteredOn(rule -> rule.getResources().contains("secrets"))
                        .singleElement()
                        .satisfies(rule -> assertThat(rule.getResourceNames()).containsExactly("app-keys")));
    }

    private void user(String name, String secretName) {
        StorageUser user = new StorageUser();
        user.setMetadata(new ObjectMetaBuilder().withName(name).build());
        user.setSpec(StorageUserSpecBuilder.builder()
                .clusterRef(new Reference("main"))
                .secretName(secretName)
                .build());
        kubernetes.create(user);
    }

    @Test
    void settledClusterIsScrubbedAndLosesObsoleteGroups() throws Exception {
        try (InProcessCluster nodes = InProcessCluster.withoutGroups(directory, "main-node-", 3)) {
            pods(nodes.serviceAddresses(), true);
            create(spec -> spec);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(condition(Moorage.READY)).isEqualTo("True Ready"));
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(condition(Moorage.PROGRESSING)).isEqualTo("False Settled"));
            assertThat(status().groups()).hasSize(3);
            assertThat(DocumentedMetrics.exported(kubernetes.metrics().scrape()))
                    .filteredOn(name -> name.startsWith("moorage_"))
                    .containsExactlyElementsOf(DocumentedMetrics.of("operator").stream()
                            .filter(name -> !name.startsWith("moorage_cold_"))
                            .filter(name -> name.startsWith("moorage_")
                                    && !name.matches("moorage_(backup|replication|resources)_.*"))
                            .toList());
            assertThat(kubernetes.metrics().scrape())
                    .containsPattern(
                            "moorage_cluster_condition\\{condition=\"Ready\",moorage_io_cluster=\"main\",.*} 1.0");

            allowsEvictionsOnlyAtFullStrength(nodes);
            unchangedClusterCausesNoWrites();
            reportsMoverThatCannotStart();
            reportsInvalidScrubScheduleAndRunsValidOne();
            createsAndRemovesDedicatedGroupWithVolume(nodes);
            createsEncryptedVolumeInItsOwnGroup(nodes);
            allowsNoEvictionWhileAClaimIsBeingDeleted();
        }
    }

    @Test
    void storeFormatWaitsForANodeWithoutReplicas() throws Exception {
        String maxFormat = "MOORAGE_STORAGE_MAX_FORMAT";
        int former = StoreFormat.NEWEST - 1;
        try (InProcessCluster nodes = InProcessCluster.withoutGroups(
                directory, "main-node-", 2, Map.of("MOORAGE_UPGRADE_AWAIT_OPERATOR", "true"))) {
            nodes.stop(1);
            nodes.configure(1, maxFormat, "" + former);
            nodes.start(1);
            pods(nodes.serviceAddresses(), true);
            create(spec -> spec.nodes(2).groups(List.of(new GroupPool(1, 1))));
            Supplier<List<Integer>> formats = () -> nodes.client().admin().describe(PATIENCE).get(0).replicas().stream()
                    .filter(ReplicaInfo::getSystem)
                    .map(ReplicaInfo::getStoreFormat)
                    .toList();

            await().atMost(PATIENCE).until(() -> !formats.get().isEmpty());
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(condition(Moorage.PROGRESSING)).isEqualTo("False FormatWaits"));
            assertThat(formats.get()).containsExactly(former);

            nodes.stop(1);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(status().conditions())
                            .anyMatch(condition ->
                                    condition.getMessage().endsWith("waits for main-node-1 (does not answer)")));
            assertThat(formats.get()).containsExactly(former);

            nodes.configure(1, maxFormat, "" + StoreFormat.NEWEST);
            nodes.start(1);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(formats.get()).containsExactly(StoreFormat.NEWEST));
        }
    }

    @Test
    void clusterWaitsForTheUpdateOfAnother() throws Exception {
        String newImage = "registry.example/moorage:2";
        try (InProcessCluster nodes = InProcessCluster.withoutGroups(directory, "main-node-", 3)) {
            pods(nodes.serviceAddresses(), true);
            create(spec -> spec);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(condition(Moorage.DEGRADED)).isEqualTo("False Whole"));
            kubernetes.stopOperator();
            catalogs.close();

            // Without pods, it never finishes.
            kubernetes.cluster("other", 1);
            kubernetes
                    .client()
                    .resources(StorageCluster.class)
                    .inNamespace(kubernetes.namespace())
                    .withName("other")
                    .unlock()
                    .editStatus(other -> {
                        other.setStatus(StorageClusterStatusBuilder.builder()
                                .updatingTo(environment(newImage).release())
                                .build());
                        return other;
                    });
            run(newImage);
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(condition(Moorage.PROGRESSING)).isEqualTo("False UpdateWaits"));
            assertThat(kubernetes.events("main")).contains("UpdateWaits");
            edit(spec -> spec.nodes(4));
            await().atMost(PATIENCE).until(() -> nodes().get().getSpec().getReplicas() == 4);
            assertThat(imageOfNodes()).isEqualTo(IMAGE);
            assertThat(kubernetes
                            .get(Deployment.class, "main-mover")
                            .getSpec()
                            .getTemplate()
                            .getSpec()
                            .getContainers()
                            .get(0)
                            .getImage())
                    .as("the mover needs no turn")
                    .isEqualTo(newImage);

            kubernetes.delete(StorageCluster.class, "other");
            await().atMost(PATIENCE).until(() -> imageOfNodes().equals(newImage));
            assertThat(status().updatingTo())
                    .as("%s", status())
                    .isEqualTo(environment(newImage).release());
        }
    }

    /** The client never learns of the new group from the status, so every call follows a redirect or what it has learned from one. */
    @Test
    void volumeInSharedGroupIsEncryptedWhileItIsInUse() throws Exception {
        CallOptions call = CallOptions.DEFAULT.withDeadline(PATIENCE);
        try (InProcessCluster nodes = InProcessCluster.withoutGroups(directory, "main-node-", 3)) {
            pods(nodes.serviceAddresses(), true);
            create(spec -> spec.nodes(3).groups(List.of(new GroupPool(3, 1))));
            Volume volume = new Volume();
            volume.setMetadata(new ObjectMetaBuilder().withName("v").build());
            volume.setSpec(VolumeSpecBuilder.builder()
                    .clusterRef(new Reference("main"))
                    .build());
            kubernetes.create(volume);
            awaitVolumeCondition(Moorage.READY, "True Available");
            VolumeRef former = TestControlPlane.reference(nodes.status("v"));
            VolumeStore files = nodes.client().store(former);
            Kv keys = nodes.client().kv(former);
            byte[] large = TestFiles.content(300_000);
            TestFiles.put(files, "shared", large, call);
            Command.Builder cloning = Command.newBuilder().setVolumeId(former.id());
            cloning.getStartCloneBuilder().getSpecBuilder().setName("clone");
            VolumeStore clone = nodes.client()
                    .store(VolumeRef.of(
                            former.group(),
                            nodes.client()
                                    .submit(former.group(), cloning.build(), call)
                                    .getVolume()));
            TestFiles.put(files, "Merger-Plan", large, call);
            keys.put("password", ByteString.copyFromUtf8("hunter2pass"), Kv.KvPutOptions.DEFAULT, call);
            long lease = keys.grantLease(Duration.ofHours(1), call).getId();
            Snapshot snapshot = new Snapshot();
            snapshot.setMetadata(new ObjectMetaBuilder().withName("before").build());
            snapshot.setSpec(
                    SnapshotSpecBuilder.builder().volumeRef(new Reference("v")).build());
            kubernetes.create(snapshot);
            long pinned = await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(
                            () -> kubernetes
                                    .get(Snapshot.class, "before")
                                    .getStatus()
                                    .version(),
                            Objects::nonNull);
            keys.delete("password", call);
            assertThat(DiskDamage.filesWith(directory, "Merger-Plan", "hunter2pass"))
                    .isNotEmpty();

            createKey();
            kubernetes
                    .client()
                    .resource(kubernetes.get(Volume.class, "v"))
                    .unlock()
                    .edit(present -> {
                        present.setSpec(VolumeSpecBuilder.builder(present.getSpec())
                                .encryption(new Encryption(new Reference("key"), null, null))
                                .build());
                        return present;
                    });
            AtomicLong count = new AtomicLong();
            await().atMost(PATIENCE.multipliedBy(5))
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> {
                        assertThat(keys.increment("count", 1, call)).isEqualTo(count.incrementAndGet());
                        return volumeCondition(Moorage.ENCRYPTION_READY).equals("True Encrypted");
                    });

            VolumeStatus status = kubernetes.get(Volume.class, "v").getStatus();
            assertThat(status.formerGroup())
                    .isEqualTo(former.group().toString())
                    .isNotEqualTo(status.group());
            assertThat(DiskDamage.filesWith(directory, "Merger-Plan", "hunter2pass"))
                    .isEmpty();
            TestFiles.put(files, "later", large, call);
            assertThat(keys.lease(lease, call)).isPresent();
            assertThat(TestFiles.get(files, "password", call.withAsOfVersion(pinned)))
                    .asString()
                    .isEqualTo("hunter2pass");
            assertThat(keys.changes(Kv.ChangeQuery.fromOldest(), Duration.ZERO)
                            .changes()
                            .get(1)
                            .getKey())
                    .isEqualTo("Merger-Plan");
            await().atMost(PATIENCE).untilAsserted(() -> {
                SnapshotStatus moved = kubernetes.get(Snapshot.class, "before").getStatus();
                assertThat(moved.group()).isEqualTo(status.group());
                assertThat(moved.readyToUse()).isTrue();
            });
            // Audits without any grace free nothing that the volume needs.
            ExtentAudit audit = new ExtentAudit(nodes.client(), Duration.ZERO, true);
            // An audit asks only the leaders of its snapshot, and the operator may just be moving one.
            ExtentAudit.Findings found = await().atMost(PATIENCE)
                    .ignoreException(MoorageException.class)
                    .until(
                            () -> {
                                ClusterSnapshot cluster = new ClusterSnapshot(
                                        nodes.client().admin().describe(PATIENCE));
                                audit.audit(cluster, former.group());
                                return audit.audit(cluster, GroupId.parse(status.group()));
                            },
                            Objects::nonNull);
            assertThat(found)
                    .extracting(ExtentAudit.Findings::extents, ExtentAudit.Findings::lost)
                    .containsExactly(3L, 0L);
            assertThat(TestFiles.get(files, "shared", call)).isEqualTo(large);
            assertThat(TestFiles.get(clone, "shared", call)).isEqualTo(large);
            assertThat(TestFiles.get(files, "Merger-Plan", call)).isEqualTo(large);
            assertThat(TestFiles.get(files, "later", call)).isEqualTo(large);
        }
    }

    private String volumeCondition(String type) {
        return TestKubernetes.show(
                Optional.ofNullable(kubernetes.get(Volume.class, "v").getStatus())
                        .map(VolumeStatus::conditions)
                        .orElse(List.of()),
                type);
    }

    private void awaitVolumeCondition(String type, String expected) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(volumeCondition(type)).isEqualTo(expected));
    }

    private void createKey() {
        kubernetes.create(new SecretBuilder()
                .withNewMetadata()
                .withName("key")
                .endMetadata()
                .addToData("masterKey", Base64.getEncoder().encodeToString(new byte[32]))
                .build());
    }

    private String imageOfNodes() {
        return nodes().get()
                .getSpec()
                .getTemplate()
                .getSpec()
                .getContainers()
                .get(0)
                .getImage();
    }

    /** Turns a running cluster into one of a version before TLS, and lets the operator find it. */
    @Test
    void nodesWithoutCertificatesRestartAtOnceAndKeepTheirReplicas() throws Exception {
        try (InProcessCluster nodes = InProcessCluster.withoutGroups(directory, "main-node-", 4)) {
            pods(nodes.serviceAddresses(), true);
            create(spec -> spec.nodes(4).groups(List.of(new GroupPool(3, 2))));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(condition(Moorage.DEGRADED)).isEqualTo("False Whole"));
            List<List<String>> members = members();
            // The leaders are on other nodes, so that the cluster is Ready without this one.
            int last = followerOfAllGroups(nodes);
            edit(spec -> spec.updateStrategy(new UpdateStrategy(UpdateType.ON_DELETE, "15m", null)));
            deletePods();
            // The operator cannot call nodes without TLS.
            pods(Collections.nCopies(4, "127.0.0.1:1"), false);
            observeTemplate();
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(condition(Moorage.DEGRADED)).isEqualTo("True NodesWithoutCertificates"));
            skipped = Duration.ofHours(1);
            assertThat(names(Pod.class)).hasSize(4);

            kubernetes.forbid("DELETE", "/api/v1", "pods/main-node-0", 1);
            edit(spec -> spec.updateStrategy(new UpdateStrategy(UpdateType.ROLLING_UPDATE, "15m", null)));
            await().atMost(PATIENCE).until(() -> names(Pod.class).isEmpty());
            assertThat(kubernetes.events("main")).contains("NodeRestarts", "RejectedByKubernetes");
            for (int ordinal = 0; ordinal < 4; ordinal++) {
                if (ordinal != last) {
                    pod(ordinal, nodes.serviceAddresses().get(ordinal), true);
                }
            }
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(condition(Moorage.READY)).isEqualTo("True Ready"));
            // The last node takes longer to start. An hour ago it had no certificate, but it was not silent.
            await().during(Duration.ofSeconds(5))
                    .atMost(PATIENCE)
                    .until(() -> members().equals(members));
            pod(last, nodes.serviceAddresses().get(last), true);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(condition(Moorage.DEGRADED)).isEqualTo("False Whole"));
            assertThat(members()).isEqualTo(members);
            assertThat(kubernetes.events("main")).doesNotContain("Reconfigure", "Remove");
        }
    }

    private static int followerOfAllGroups(InProcessCluster nodes) {
        List<Member> members = nodes.client().admin().describe(Duration.ofSeconds(10)).stream()
                .flatMap(node -> node.replicas().stream())
                .flatMap(replica -> replica.getMembersList().stream())
                .toList();
        return IntStream.range(0, 4)
                .filter(ordinal -> {
                    List<Integer> priorities = members.stream()
                            .filter(member -> member.getNodeId().startsWith("main-node-" + ordinal + "."))
                            .map(Member::getPriority)
                            .toList();
                    return !priorities.isEmpty() && priorities.stream().allMatch(priority -> priority == 0);
                })
                .findFirst()
                .orElseThrow();
    }

    private List<List<String>> members() {
        return status().groups().stream()
                .map(group -> group.members().stream().map(GroupMember::node).toList())
                .toList();
    }

    private RollableScalableResource<StatefulSet> nodes() {
        return kubernetes
                .client()
                .apps()
                .statefulSets()
                .inNamespace(kubernetes.namespace())
                .withName("main-node");
    }

    private void deletePods() {
        kubernetes.client().pods().inNamespace(kubernetes.namespace()).delete();
    }

    /** Says, as the controller of Kubernetes does, that new pods will have the present template. */
    private void observeTemplate() {
        nodes().unlock().editStatus(set -> {
            set.setStatus(new StatefulSetStatusBuilder()
                    .withObservedGeneration(set.getMetadata().getGeneration())
                    .withUpdateRevision("new")
                    .build());
            return set;
        });
    }

    private void unchangedClusterCausesNoWrites() {
        // The statuses of the groups may still change for a moment.
        await().during(Duration.ofSeconds(3)).atMost(PATIENCE).until(kubernetes::writes, new Constant());
        int before = reconciler.rounds().size();
        int writes = kubernetes.writes();
        int disks = 0;
        Long used = status().usedBytes();
        for (int i = 1; i <= ROUNDS; i++) {
            int count = reconciler.rounds().size();
            String value = "" + i;
            kubernetes
                    .client()
                    .pods()
                    .inNamespace(kubernetes.namespace())
                    .withName("main-node-0")
                    .edit(pod -> {
                        pod.getMetadata().getAnnotations().put("touched", value);
                        return pod;
                    });
            await().atMost(PATIENCE)
                    .pollInterval(Duration.ofMillis(10))
                    .until(() -> reconciler.rounds().size() > count);
            // Other processes change the free space of this machine's disk.
            if (!status().usedBytes().equals(used)) {
                used = status().usedBytes();
                disks++;
            }
        }
        int written = kubernetes.writes() - writes - ROUNDS;
        List<Duration> rounds = reconciler
                .rounds()
                .subList(before, reconciler.rounds().size())
                .stream()
                .sorted()
                .toList();
        List<Duration> cpu = reconciler.cpu().subList(before, before + rounds.size()).stream()
                .sorted()
                .toList();
        System.out.printf(
                "reconcile of an unchanged cluster of 3 nodes: shortest %d us, median %d us, longest %d us of %d;"
                        + " on a processor in its own thread: median %d us%n",
                rounds.get(0).toNanos() / 1000,
                rounds.get(rounds.size() / 2).toNanos() / 1000,
                rounds.get(rounds.size() - 1).toNanos() / 1000,
                rounds.size(),
                cpu.get(cpu.size() / 2).toNanos() / 1000);
        assertThat(written)
                .as("unexpected writes: %s", kubernetes.lastWrites())
                .isLessThanOrEqualTo(disks + (status().usedBytes().equals(used) ? 0 : 1));
    }

    private void reportsMoverThatCannotStart() {
        kubernetes.create(new PodBuilder()
                .withNewMetadata()
                .withName("main-mover-x")
                .withLabels(Names.labels(named("main"), Names.MOVER))
                .endMetadata()
                .withNewStatus()
                .addNewContainerStatus()
                .withNewState()
                .withNewWaiting()
                .withReason("ImagePullBackOff")
                .endWaiting()
                .endState()
                .endContainerStatus()
                .endStatus()
                .build());
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(condition(Moorage.DEGRADED)).isEqualTo("True MoverNotRunning"));
        assertThat(condition(Moorage.READY)).isEqualTo("True Ready");
        kubernetes.delete(Pod.class, "main-mover-x");
    }

    private void reportsInvalidScrubScheduleAndRunsValidOne() {
        edit(spec -> spec.selfHealing(new SelfHealing("10m", null, "0 0 31 2 *")));
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(condition(Moorage.DEGRADED)).isEqualTo("True InvalidSchedule"));
        assertThat(kubernetes.events("main")).contains("InvalidSchedule");
        edit(spec -> spec.selfHealing(new SelfHealing("10m", null, "* * * * *")));
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(condition(Moorage.DEGRADED)).isEqualTo("False Whole"));
        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(status().lastScrubTime()).isNotNull();
            assertThat(status().nodes())
                    .allSatisfy(node -> assertThat(node.scrub().bad()).isZero());
        });
        assertThat(kubernetes.events("main")).contains("ScrubStarted").doesNotContain("ScrubFoundBad");
        edit(spec -> spec.selfHealing(new SelfHealing("10m", null, null)));
    }

    private void allowsEvictionsOnlyAtFullStrength(InProcessCluster nodes) throws Exception {
        awaitMaxUnavailable(1);
        nodes.stop(1);
        awaitMaxUnavailable(0);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(kubernetes
                                .get(StorageCluster.class, "main")
                                .getStatus()
                                .groups())
                        .anySatisfy(group -> assertThat(group.change())
                                .startsWith("waiting: ")
                                .contains("is replaced when")));
        nodes.start(1);
        awaitMaxUnavailable(1);
    }

    private void allowsNoEvictionWhileAClaimIsBeingDeleted() {
        awaitMaxUnavailable(1);
        var claim = kubernetes
                .client()
                .persistentVolumeClaims()
                .inNamespace(kubernetes.namespace())
                .withName("data-main-node-0");
        claim.accept(held -> held.addFinalizer("kubernetes.io/pvc-protection"));
        claim.delete();
        awaitMaxUnavailable(0);
    }

    private void awaitMaxUnavailable(int expected) {
        await().atMost(PATIENCE)
                .until(() -> kubernetes
                                .get(PodDisruptionBudget.class, "main-node")
                                .getSpec()
                                .getMaxUnavailable()
                                .getIntVal()
                        == expected);
    }

    private void createsAndRemovesDedicatedGroupWithVolume(InProcessCluster nodes) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName("own").build());
        volume.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference("main"))
                .isolation(Isolation.DEDICATED)
                .replicas(3)
                .build());
        kubernetes.create(volume);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(TestKubernetes.show(
                                Optional.ofNullable(kubernetes
                                                .get(Volume.class, "own")
                                                .getStatus())
                                        .map(status -> status.conditions())
                                        .orElse(List.of()),
                                Moorage.READY))
                        .isEqualTo("True Available"));
        String group = kubernetes.get(Volume.class, "own").getStatus().group();
        await().atMost(PATIENCE)
                .until(() -> status().groups().stream()
                        .anyMatch(one -> one.id().equals(group) && Boolean.TRUE.equals(one.dedicated())));
        kubernetes.delete(Volume.class, "own");
        await().atMost(Duration.ofSeconds(90)).untilAsserted(() -> {
            assertThat(status().groups()).hasSize(3).noneMatch(one -> one.id().equals(group));
            assertThat(nodes.client().admin().describe(Duration.ofSeconds(2)))
                    .allSatisfy(node -> assertThat(node.replicas()).hasSize(3));
        });
    }

    private void createsEncryptedVolumeInItsOwnGroup(InProcessCluster nodes) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName("sealed").build());
        volume.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference("main"))
                .replicas(1)
                .encryption(new Encryption(new Reference("key"), null, null))
                .build());
        createKey();
        kubernetes.create(volume);
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(TestKubernetes.show(
                                kubernetes
                                        .get(Volume.class, "sealed")
                                        .getStatus()
                                        .conditions(),
                                Moorage.ENCRYPTION_READY))
                        .isEqualTo("True Encrypted"));
        assertThat(TestControlPlane.findVolume(nodes.client(), "sealed")
                        .orElseThrow()
                        .volume()
                        .getSpec()
                        .getForm()
                        .getKeyGeneration())
                .isEqualTo(1);
    }

    /** Matches a number that has not changed since the last call. */
    private static final class Constant implements java.util.function.Predicate<Integer> {
        private int last = -1;

        @Override
        public boolean test(Integer now) {
            boolean same = last < 0 || now == last;
            last = now;
            return same;
        }
    }

    private void pods(List<String> addresses, boolean withCertificate) {
        for (int ordinal = 0; ordinal < addresses.size(); ordinal++) {
            pod(ordinal, addresses.get(ordinal), withCertificate);
        }
    }

    private void pod(int ordinal, String address, boolean withCertificate) {
        kubernetes
                .client()
                .resource(new PersistentVolumeClaimBuilder()
                        .withNewMetadata()
                        .withName("data-main-node-" + ordinal)
                        .withNamespace(kubernetes.namespace())
                        .withLabels(Names.labels(named("main"), Names.STORAGE_NODE))
                        .endMetadata()
                        .withNewSpec()
                        .withNewResources()
                        .addToRequests("storage", new Quantity("10Gi"))
                        .endResources()
                        .endSpec()
                        .build())
                .createOr(NonDeletingOperation::update);
        kubernetes.create(new PodBuilder()
                .withNewMetadata()
                .withName("main-node-" + ordinal)
                .withLabels(Names.labels(named("main"), Names.STORAGE_NODE))
                .addToLabels("controller-revision-hash", withCertificate ? "new" : "old")
                .withAnnotations(Map.of(Names.SERVICE_ADDRESS, address))
                .endMetadata()
                .withNewSpec()
                .addNewContainer()
                .withName("storage-node")
                .withImage(IMAGE)
                .endContainer()
                .addNewVolume()
                .withName(withCertificate ? Names.TLS_VOLUME : "config")
                .endVolume()
                .endSpec()
                .withNewStatus()
                .withPhase("Running")
                .endStatus()
                .build());
    }

    private static StorageCluster named(String name) {
        StorageCluster cluster = new StorageCluster();
        cluster.setMetadata(new ObjectMetaBuilder().withName(name).build());
        return cluster;
    }

    private void create(UnaryOperator<StorageClusterSpecBuilder> change) {
        StorageCluster cluster = named("main");
        cluster.setSpec(change.apply(StorageClusterSpecBuilder.builder()
                        .nodes(3)
                        .api(ApiSpecBuilder.builder().replicas(0).build()))
                .build());
        kubernetes.create(cluster);
    }

    private void edit(UnaryOperator<StorageClusterSpecBuilder> change) {
        // The operator may write the status at the same time, which the mock server reports as a conflict.
        await().atMost(PATIENCE)
                .ignoreExceptionsMatching(e -> e instanceof KubernetesClientException k && k.getCode() == 409)
                .until(() -> kubernetes
                                .client()
                                .resources(StorageCluster.class)
                                .inNamespace(kubernetes.namespace())
                                .withName("main")
                                .edit(cluster -> {
                                    cluster.setSpec(change.apply(StorageClusterSpecBuilder.builder(cluster.getSpec()))
                                            .build());
                                    return cluster;
                                })
                        != null);
    }

    private <T extends HasMetadata> List<String> names(Class<T> type) {
        Function<T, String> name = object -> object.getMetadata().getName();
        Stream<T> all =
                kubernetes.client().resources(type).inNamespace(kubernetes.namespace()).list().getItems().stream();
        return all.map(name).sorted(Comparator.naturalOrder()).toList();
    }

    private StorageClusterStatus status() {
        return kubernetes.get(StorageCluster.class, "main").getStatus();
    }

    private String condition(String type) {
        return status() == null ? "" : TestKubernetes.show(status().conditions(), type);
    }
}
