package io.moorage.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.backup.VolumeRestore;
import io.moorage.backup.repository.Repository;
import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.Backup;
import io.moorage.crds.Backup.BackupSource;
import io.moorage.crds.BackupRepositoryBuilder;
import io.moorage.crds.BackupSpecBuilder;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.DefaultRetention;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.crds.BucketTypes.LockMode;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.CommonTypes.BackupRepository;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.Moorage;
import io.moorage.crds.PolicyText;
import io.moorage.crds.Restore;
import io.moorage.crds.Restore.RestoreStatus;
import io.moorage.crds.RestoreSpecBuilder;
import io.moorage.crds.RetentionBuilder;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.ScheduledBackup;
import io.moorage.crds.ScheduledBackupSpecBuilder;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.TierTypes;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.crds.VolumeSpec.RestoreSource;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatus;
import io.moorage.objectstore.TargetLocation;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Origin;
import io.moorage.operator.mover.Movers;
import io.moorage.operator.replication.VolumeSites;
import io.moorage.operator.testing.Kstatus;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.operator.volume.CopySources;
import io.moorage.operator.volume.GrpcVolumeOperations;
import io.moorage.operator.volume.VolumeCatalogs;
import io.moorage.operator.volume.VolumeReconciler;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.WriteLease;
import io.moorage.testkit.DocumentedMetrics;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.RetainingAzureStore;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Makes and restores backups of volumes on real storage nodes. */
class BackupReconcilerTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final TestKubernetes kubernetes = new TestKubernetes();
    private final ClusterClients clients = new ClusterClients(kubernetes.memories(), cluster -> null);

    private final AtomicReference<Duration> later = new AtomicReference<>(Duration.ZERO);
    private final InstantSource clock = () -> Instant.now().plus(later.get());
    private InProcessCluster nodes;
    private VolumeCatalogs catalogs;

    @BeforeEach
    void start() throws Exception {
        nodes = InProcessCluster.withoutGroups(directory.resolve("nodes"), "c-node-", 1);
        GroupId first = TestControlPlane.createGroups(nodes.client()).get(0);
        TestControlPlane.createVolume(nodes.client(), first, VolumeRef.SYSTEM, Consistency.CONSISTENCY_STRONG);
        catalogs = new VolumeCatalogs(
                kubernetes.memories(),
                cluster -> new GrpcVolumeOperations(clients.get(cluster, kubernetes.client())),
                clock);
        GroupStatus[] groups = nodes.client().admin().describe(Duration.ofSeconds(2)).stream()
                .map(NodeReport::replicas)
                .flatMap(List::stream)
                .map(replica -> TestKubernetes.group(GroupId.of(replica.getGroupId()), 1))
                .toArray(GroupStatus[]::new);
        clients.get(kubernetes.cluster("c", 1, groups), nodes.serviceAddresses());
        runOperator();
        kubernetes.create(new SecretBuilder()
                .withNewMetadata()
                .withName("backup-key")
                .endMetadata()
                .withData(Map.of("key", "c2VjcmV0"))
                .build());
    }

    private void runOperator() {
        EventRecorder events = new EventRecorder(kubernetes.client(), clock);
        Movers movers = kubernetes.movers().connect(clients);
        kubernetes.run(
                new VolumeReconciler(
                        catalogs,
                        new VolumeRestores(movers),
                        new VolumeSites(cluster -> nodes.client(), movers, events, kubernetes.metrics()),
                        events,
                        clock),
                new BackupReconciler(kubernetes.client(), movers, events, clock),
                new RestoreReconciler(
                        kubernetes.client(),
                        clients,
                        movers,
                        new CopySources(kubernetes.client(), catalogs),
                        events,
                        clock),
                new ScheduledBackupReconciler(kubernetes.client(), movers, kubernetes.metrics(), events, clock));
    }

    @AfterEach
    void stop() {
        kubernetes.close();

        catalogs.close();
        nodes.close();
    }

    private BackupRepository repository(String key) {
        return BackupRepositoryBuilder.builder()
                .url(directory.resolve("backups").toUri().toString())
                .keySecretRef(new Reference(key))
                .build();
    }

    private VolumeStore volume(String name, RestoreSource source) {
        create(name, VolumeSpecBuilder.builder().restoreFrom(source));
        return awaitVolume(name);
    }

    private void create(String name, VolumeSpecBuilder spec) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName(name).build());
        volume.setSpec(spec.clusterRef(new Reference("c")).replicas(1).build());
        kubernetes.create(volume);
    }

    private VolumeStore awaitVolume(String name) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            VolumeStatus now = kubernetes.get(Volume.class, name).getStatus();
            assertThat(now).isNotNull();
            assertThat(TestKubernetes.show(now.conditions(), Moorage.READY)).startsWith("True");
        });
        var status = kubernetes.get(Volume.class, name).getStatus();
        return nodes.client()
                .store(new VolumeRef(
                        name, GroupId.parse(status.group()), status.volumeId(), Consistency.CONSISTENCY_QUORUM));
    }

    private Repository inspect() throws IOException {
        return Repository.open(
                new TargetLocation(repository("backup-key").url(), Optional.empty(), Optional.empty(), Map.of()),
                "secret",
                Repository.Access.INSPECT);
    }

    private void backup(String name, BackupRepository repository) {
        Backup backup = new Backup();
        backup.setMetadata(new ObjectMetaBuilder().withName(name).build());
        backup.setSpec(BackupSpecBuilder.builder()
                .source(new BackupSource(new Reference("photos"), null))
                .repository(repository)
                .build());
        kubernetes.create(backup);
    }

    private void awaitBackup(String name, String ready) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            Backup.BackupStatus status = kubernetes.get(Backup.class, name).getStatus();
            assertThat(status).isNotNull();
            assertThat(TestKubernetes.show(status.conditions(), Moorage.READY)).isEqualTo(ready);
        });
    }

    @Test
    void aRestoredVolumeGetsItsRulesAfterItsEntriesAndCanGrowMeanwhile() throws Exception {
        VolumeStore photos = volume("photos", null);
        for (String key : List.of("a", "b")) {
            TestFiles.put(photos, key, TestFiles.content(key, 600_000), CallOptions.DEFAULT);
        }
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        create(
                "small",
                VolumeSpecBuilder.builder()
                        .restoreFrom(new RestoreSource(repository("backup-key"), "photos", null, null))
                        .size(new Quantity("1Mi"))
                        .tiering(new ObjectMapper()
                                .convertValue(Map.of("coldStore", "archive"), TierTypes.Tiering.class))
                        .maxEntries(1L)
                        .versioning(Versioning.ENABLED)
                        .objectLock(new ObjectLocking(true, new DefaultRetention(LockMode.COMPLIANCE, 1, null))));
        await().atMost(PATIENCE).until(() -> kubernetes.events("small").contains("RestoreFailed"));
        await().atMost(PATIENCE).untilAsserted(() -> {
            var conditions = kubernetes.get(Volume.class, "small").getStatus().conditions();
            assertThat(TestKubernetes.show(conditions, Moorage.DEGRADED)).isEqualTo("True ColdStoreNotFound");
            assertThat(conditions.toString()).contains("must fit on the disks: spec.tiering.coldStore is archive");
        });
        kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .withName("small")
                .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"size\":\"2Mi\"}}");

        VolumeStore small = awaitVolume("small");
        assertThat(small.list("", "", "", 10, CallOptions.DEFAULT).getEntriesList())
                .hasSize(2)
                .noneMatch(Entry::hasLock);
        assertThatThrownBy(() -> TestFiles.put(small, "c", new byte[1], CallOptions.DEFAULT))
                .hasMessageContaining("of at most 1 entries");
    }

    @Test
    void aCopyHasEachDenyAndIsReadyOnlyWithTheDataOfItsSource() throws Exception {
        String deny = "{\"Effect\":\"Deny\",\"Resource\":\"arn:aws:s3:::%s/hr/*\"}";
        String policy = "{\"Statement\":[{\"Effect\":\"Allow\"}," + deny.formatted("photos") + "]}";
        create("photos", VolumeSpecBuilder.builder().policy(policy));
        TestFiles.put(awaitVolume("photos"), "a", new byte[1], CallOptions.DEFAULT);
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        VolumeSpecBuilder clone = VolumeSpecBuilder.builder().cloneFrom(new CloneSource("photos", null, null));
        create("test", clone);
        awaitVolume("test");
        patchSpec("photos", "{\"policy\":null}");
        RestoreSource source = new RestoreSource(repository("backup-key"), "photos", null, null);
        volume("old", source);
        for (String copy : List.of("test", "old")) {
            assertThat(kubernetes.get(Volume.class, copy).getSpec().policy())
                    .contains(deny.formatted(copy))
                    .doesNotContain("Allow");
        }

        volume("other", null);
        assertRefused("mixed", inPlace("other").source(source), "has a Deny that the policy of other lacks");

        patchSpec("old", "{\"restoreFrom\":{\"prefix\":\"other\"}}");
        awaitReadiness("old", "False SourceIgnored");
        kubernetes.delete(Volume.class, "test");
        kubernetes.delete(Volume.class, "photos");
        create("test", clone);
        create("photos", VolumeSpecBuilder.builder().restoreFrom(source));
        awaitReadiness("test", "False DataExists");
        awaitReadiness("photos", "False DataExists");
        patchSpec("photos", "{\"restoreFrom\":null}");
        assertThat(awaitVolume("photos")
                        .list("", "", "", 10, CallOptions.DEFAULT)
                        .getEntriesList())
                .hasSize(1);
    }

    @Test
    void aRestoreInPlaceRespectsADenyThatIsNewerThanTheBackup() throws Exception {
        TestFiles.put(volume("photos", null), "a", new byte[1], CallOptions.DEFAULT);
        volume("other", null);
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        RestoreSource source = new RestoreSource(repository("backup-key"), "photos", null, null);
        String deny = "{\"policy\":\"{\\\"Statement\\\":{\\\"Effect\\\":\\\"Deny\\\"}}\"}";
        patchSpec("photos", deny);
        assertRefused("live", inPlace("other").source(source), "has got a Deny since its backup");
        kubernetes.delete(Volume.class, "photos");
        assertRefused("deleted", inPlace("other").source(source), "has got a Deny since its backup");

        patchSpec("other", deny);
        restore("protected", inPlace("other").source(source));
        awaitRestore("protected", "True Complete");
    }

    @Test
    void aCopyHasTheDefaultEncryptionAndPublicAccessBlockUnlessItHasItsOwn() throws Exception {
        S3Settings s3 = S3SettingsBuilder.builder()
                .encryption(new DefaultEncryption(EncryptionAlgorithm.AES256, null, null))
                .publicAccessBlock(new PublicAccessBlock(true, true, true, true))
                .build();
        create(
                "photos",
                VolumeSpecBuilder.builder()
                        .s3(S3SettingsBuilder.builder(s3).owner("ida").build()));
        awaitVolume("photos");
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        PublicAccessBlock open = new PublicAccessBlock(false, false, false, false);
        VolumeSpecBuilder clone = VolumeSpecBuilder.builder().cloneFrom(new CloneSource("photos", null, null));
        create("test", clone);
        create(
                "open",
                clone.s3(S3SettingsBuilder.builder().publicAccessBlock(open).build()));
        volume("old", new RestoreSource(repository("backup-key"), "photos", null, null));

        assertThat(List.of(specInEffect("test").s3(), specInEffect("old").s3())).containsOnly(s3);
        assertThat(specInEffect("open").s3())
                .isEqualTo(S3SettingsBuilder.builder(s3).publicAccessBlock(open).build());
    }

    @Test
    void aclsThatDoNotCountInTheSourceDoNotCountInItsClone() throws Exception {
        String since = "2027-01-01T00:00:00Z";
        create("photos", VolumeSpecBuilder.builder());
        awaitVolume("photos");
        VolumeSpecBuilder clone = VolumeSpecBuilder.builder().cloneFrom(new CloneSource("photos", null, null));
        create("earlier", clone);
        awaitVolume("earlier");
        kubernetes
                .client()
                .resource(kubernetes.get(Volume.class, "photos"))
                .unlock()
                .edit(source -> {
                    source.getMetadata().getAnnotations().put(VolumeMarks.ACLS_SINCE, since);
                    return source;
                });
        create("later", clone);
        awaitVolume("later");

        assertThat(VolumeMarks.time(kubernetes.get(Volume.class, "earlier"), VolumeMarks.ACLS_SINCE))
                .isEmpty();
        assertThat(VolumeMarks.time(kubernetes.get(Volume.class, "later"), VolumeMarks.ACLS_SINCE))
                .contains(Instant.parse(since));
    }

    @Test
    void aclsThatDidNotCountInABackupDoNotCountAfterItsRestore() throws Exception {
        String since = "2027-01-01T00:00:00Z";
        create("photos", VolumeSpecBuilder.builder());
        awaitVolume("photos");
        UnaryOperator<Volume> toggle = source -> {
            source.getMetadata().getAnnotations().merge(VolumeMarks.ACLS_SINCE, since, (_, _) -> null);
            return source;
        };
        kubernetes
                .client()
                .resource(kubernetes.get(Volume.class, "photos"))
                .unlock()
                .edit(toggle);
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        // Only the backup knows the time now.
        kubernetes
                .client()
                .resource(kubernetes.get(Volume.class, "photos"))
                .unlock()
                .edit(toggle);
        volume("old", new RestoreSource(repository("backup-key"), "photos", null, null));

        assertThat(VolumeMarks.time(kubernetes.get(Volume.class, "old"), VolumeMarks.ACLS_SINCE))
                .contains(Instant.parse(since));
    }

    @Test
    void rulesThatComeBackGiveNothingToUsersThatWereDeletedSince() throws Exception {
        String allow = "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":{\"AWS\":[%s]}}}";
        String policy = allow.formatted("\"ida\",\"joe\",\"kim\",\"lea\"");
        VolumeSpecBuilder spec = VolumeSpecBuilder.builder()
                .policy(policy)
                .s3(S3SettingsBuilder.builder().owner("ida").build());
        for (String name : List.of("photos", "plain")) {
            create(name, spec);
            TestFiles.put(awaitVolume(name), "a", new byte[1], CallOptions.DEFAULT);
        }
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        kubernetes.delete(Volume.class, "photos");
        kubernetes.delete(Volume.class, "plain");
        // The name ida has returned, joe is deleted, and the rules were written for the second kim.
        long now = System.currentTimeMillis();
        kubernetes.create(new ConfigMapBuilder()
                .withNewMetadata()
                .withName("c-known-users")
                .endMetadata()
                .addToData("ida", "2 " + now + " 0 0 " + now)
                .addToData("joe", "1 0 " + now + " 0 0")
                .addToData("kim", "2 " + now + " 0 0 1000")
                .build());
        RestoreSource source = new RestoreSource(repository("backup-key"), "photos", null, null);
        create("old", VolumeSpecBuilder.builder(spec.build()).restoreFrom(source));
        String written = allow.formatted("\"ida\"");
        create("new", VolumeSpecBuilder.builder().policy(written).restoreFrom(source));
        create("photos", spec);
        create("plain", VolumeSpecBuilder.builder());

        String retired = allow.formatted("\"ida@deleted\",\"joe@deleted\",\"kim\",\"lea\"");
        for (String name : List.of("old", "photos")) {
            assertThat(specInEffect(name).policy()).as(name).isEqualTo(retired);
            assertThat(specInEffect(name).s3().owner()).as(name).isNull();
        }
        assertThat(specInEffect("new").policy()).isEqualTo(written);
        awaitVolume("plain");
        assertThat(kubernetes
                        .get(Volume.class, "plain")
                        .getMetadata()
                        .getAnnotations()
                        .get(VolumeMarks.LEFT_OUT_SETTINGS))
                .contains("ida@deleted")
                .doesNotContain("owner");
    }

    private io.moorage.crds.VolumeSpec specInEffect(String volume) {
        awaitVolume(volume);
        return FormerUsers.spec(kubernetes.get(Volume.class, volume));
    }

    @Test
    void aSavedPolicyThatCannotBeReadDeniesEverythingAndSaysSo() throws Exception {
        create("photos", VolumeSpecBuilder.builder().policy("unknown"));
        awaitVolume("photos");
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        RestoreSource source = new RestoreSource(repository("backup-key"), "photos", null, null);
        volume("copy", source);
        assertThat(kubernetes.get(Volume.class, "copy").getSpec().policy()).isEqualTo(PolicyText.denyingAll("copy"));
        await().atMost(PATIENCE)
                .until(() ->
                        kubernetes.client().v1().events().inNamespace(kubernetes.namespace()).list().getItems().stream()
                                .anyMatch(event ->
                                        event.getMessage().contains("The saved policy is damaged or unknown")));

        volume("other", null);
        assertRefused("mixed", inPlace("other").source(source), "is damaged or unknown");
    }

    @Test
    void aRestoredVolumeGetsTheVersionsOfItsBackupUnlessItDeclines() throws Exception {
        ObjectLocking locking = new ObjectLocking(true, new DefaultRetention(LockMode.GOVERNANCE, 1, null));
        create(
                "photos",
                VolumeSpecBuilder.builder().versioning(Versioning.ENABLED).objectLock(locking));
        VolumeStore photos = awaitVolume("photos");
        TestFiles.put(photos, "a", new byte[1], CallOptions.DEFAULT);
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        assertThat(kubernetes.get(Backup.class, "first").getStatus().conditions())
                .noneMatch(condition -> condition.getMessage().contains("noncurrent"));

        TestFiles.put(photos, "a", new byte[2], CallOptions.DEFAULT);
        TestFiles.put(photos, "a", new byte[3], CallOptions.DEFAULT);
        backup("second", repository("backup-key"));
        awaitBackup("second", "True Complete");
        var conditions = kubernetes.get(Backup.class, "second").getStatus().conditions();
        assertThat(conditions).anyMatch(condition -> condition.getMessage().contains("2 noncurrent versions"));
        assertThat(TestKubernetes.show(conditions, Moorage.DEGRADED)).startsWith("False");

        RestoreSource source = new RestoreSource(repository("backup-key"), "photos", null, null);
        assertThat(TestVersions.describe(volume("copy", source))).isEqualTo(TestVersions.describe(photos));
        assertThat(kubernetes.get(Volume.class, "copy").getSpec().objectLock()).isEqualTo(locking);

        Volume plain = new Volume();
        plain.setMetadata(new ObjectMetaBuilder()
                .withName("plain")
                .addToAnnotations(VolumeMarks.INHERIT_SETTINGS, "false")
                .build());
        plain.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference("c"))
                .replicas(1)
                .restoreFrom(source)
                .build());
        kubernetes.create(plain);
        assertThat(TestVersions.list(awaitVolume("plain"))).hasSize(1);
    }

    private void patchSpec(String volume, String spec) {
        kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .withName(volume)
                .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":" + spec + "}");
    }

    private void awaitReadiness(String volume, String ready) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            VolumeStatus now = kubernetes.get(Volume.class, volume).getStatus();
            assertThat(now).isNotNull();
            assertThat(TestKubernetes.show(now.conditions(), Moorage.READY)).isEqualTo(ready);
        });
    }

    @Test
    void aRepositoryThatWasUsedIsNotCreatedAgainUnasked() throws Exception {
        volume("photos", null);
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        // The job closes the repository after it has reported its result.
        await().atMost(PATIENCE)
                .untilAsserted(
                        () -> assertThat(directory.resolve("backups/locks")).isEmptyDirectory());
        Files.move(directory.resolve("backups"), directory.resolve("unplugged"));
        Files.createDirectory(directory.resolve("backups"));
        backup("second", repository("backup-key"));
        awaitBackup("second", "False CopyFailed");
        assertThat(directory.resolve("backups")).isEmptyDirectory();

        kubernetes
                .client()
                .resources(Backup.class)
                .inNamespace(kubernetes.namespace())
                .withName("second")
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"metadata\":{\"annotations\":{\"moorage.io/new-repository\":\"true\"}}}");
        awaitBackup("second", "True Complete");
    }

    @Test
    void volumeIsRestoredFromItsBackup() throws Exception {
        VolumeStore photos = volume("photos", null);
        byte[] content = TestFiles.content("a", 300_000);
        TestFiles.put(photos, "docs/a", content, CallOptions.DEFAULT);
        TestFiles.put(photos, "b", content, CallOptions.DEFAULT);
        backup("without-key", repository("missing"));
        awaitBackup("without-key", "False CopyFailed");
        assertThat(kubernetes.events("without-key")).contains("CopyFailed");
        StorageUser user = new StorageUser();
        user.setMetadata(new ObjectMetaBuilder().withName("ada").build());
        user.setSpec(
                StorageUserSpecBuilder.builder().clusterRef(new Reference("c")).build());
        kubernetes.create(user);
        kubernetes
                .client()
                .resource(kubernetes.get(Volume.class, "photos"))
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"metadata\":{\"annotations\":{\"moorage.io/acls-since\":\"2020-01-01T00:00:00Z\"}}}");
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        Backup.BackupStatus status = kubernetes.get(Backup.class, "first").getStatus();
        assertThat(status.entries()).isEqualTo(2);
        assertThat(status.copiedBytes()).isEqualTo(600_000);
        try (Repository repository = inspect()) {
            assertThat(new VolumeRestore(repository, repository.backups().get(0)).resources())
                    .containsSubsequence("Volume", "photos", "---", "StorageUser", "ada")
                    .contains("moorage.io/acls-since")
                    .doesNotContain("status", "uid", "backup-key");
        }

        VolumeStore all = volume("all", new RestoreSource(repository("backup-key"), "photos", null, null));
        assertThat(TestFiles.get(all, "docs/a", CallOptions.DEFAULT)).isEqualTo(content);
        assertThat(TestFiles.get(all, "b", CallOptions.DEFAULT)).isEqualTo(content);
        VolumeStore part = volume("part", new RestoreSource(repository("backup-key"), "photos", null, "docs/"));
        assertThat(part.list("", "", "", 10, CallOptions.DEFAULT).getEntriesCount())
                .isEqualTo(1);
        assertThat(kubernetes.events("part")).contains("Restored");

        kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .withName("photos")
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"spec\":{\"encryption\":{\"keySecretRef\":{\"name\":\"k\"}}}}");
        await().atMost(PATIENCE)
                .until(() -> TestKubernetes.condition(
                                kubernetes
                                        .get(Volume.class, "photos")
                                        .getStatus()
                                        .conditions(),
                                Moorage.ENCRYPTION_READY)
                        .isPresent());
        backup("encrypted", repository("backup-key"));
        awaitBackup("encrypted", "True Complete");
        Volume plain = new Volume();
        plain.setMetadata(new ObjectMetaBuilder().withName("plain").build());
        plain.setSpec(kubernetes.get(Volume.class, "all").getSpec());
        kubernetes.create(plain);
        await().atMost(PATIENCE)
                .until(() -> String.valueOf(
                                kubernetes.get(Volume.class, "plain").getStatus())
                        .contains("the backup is of an encrypted volume"));
        assertRefused("into-plain", inPlace("all"), "set spec.encryption of Volume all");
        assertRefused("into-unfinished", inPlace("plain"), "Volume plain is not ready");
    }

    @Test
    void restoreInPlaceSurvivesTheOperatorAndRunsOnce() throws Exception {
        VolumeStore photos = volume("photos", null);
        byte[] old = TestFiles.content("a", 300_000);
        TestFiles.put(photos, "a", old, CallOptions.DEFAULT);
        TestFiles.put(photos, "b", old, CallOptions.DEFAULT);
        backup("first", repository("backup-key"));
        awaitBackup("first", "True Complete");
        photos.deleteTree("", 10, CallOptions.DEFAULT);
        TestFiles.put(photos, "extra", new byte[1], CallOptions.DEFAULT);

        assertRefused("typo", inPlace("fotos"), "Volume fotos does not exist");
        RestoreSource nothing = new RestoreSource(repository("backup-key"), null, null, "no/");
        assertRefused("prefix", inPlace("photos").source(nothing), "begins with 'no/'");
        restore("dry", inPlace("photos").dryRun(true));
        RestoreStatus planned = awaitRestore("dry", "True Complete");
        assertThat(planned.added().keys()).containsExactly("a", "b");
        assertThat(planned.deleted().keys()).containsExactly("extra");
        assertThat(photos.history().snapshots(CallOptions.DEFAULT)).isEmpty();

        // The quota stops the restore after one file. Meanwhile there is a newer backup, another operator and another
        // mover.
        limitEntries(photos, 2);
        restore("real", inPlace("photos"));
        assertThat(awaitRestore("real", "False CopyFailed").toString()).contains("of at most 2 entries");
        assertRefused("second", inPlace("photos"), "Restore real is still writing");
        backup("newer", repository("backup-key"));
        awaitBackup("newer", "True Complete");
        restartOperator();
        kubernetes.movers().restart();
        limitEntries(photos, 3);
        RestoreStatus done = awaitRestore("real", "True Complete");
        awaitKstatus(Restore.class, "real", Kstatus.CURRENT);
        awaitKstatus(Backup.class, "newer", Kstatus.CURRENT);
        assertThat(done.added()).isEqualTo(planned.added());
        assertThat(done.deleted()).isEqualTo(planned.deleted());
        assertThat(TestFiles.get(photos, "a", CallOptions.DEFAULT)).isEqualTo(old);
        assertThat(TestFiles.get(photos, "b", CallOptions.DEFAULT)).isEqualTo(old);
        assertThat(photos.history().snapshots(CallOptions.DEFAULT))
                .singleElement()
                .satisfies(undo -> {
                    assertThat(undo.name()).isEqualTo(done.undoSnapshot()).isEqualTo("before-real");
                    assertThat(undo.pin().getEntries()).isOne();
                });

        // Neither runs again when Kubernetes is restored.
        await().atMost(PATIENCE)
                .until(() -> kubernetes
                        .get(Backup.class, "first")
                        .getMetadata()
                        .getAnnotations()
                        .containsKey(Origin.ANNOTATION));
        Backup.BackupStatus result = kubernetes.get(Backup.class, "first").getStatus();
        kubernetes.create(kubernetes.backUpAndDelete(Backup.class, "first"));
        kubernetes.create(kubernetes.backUpAndDelete(Restore.class, "dry"));
        awaitBackup("first", "True Complete");
        assertThat(kubernetes.get(Backup.class, "first").getStatus()).isEqualTo(result);
        assertThat(awaitRestore("dry", "False Refused").toString()).contains("copy of an earlier Restore");

        photos.deleteTree("", 10, CallOptions.DEFAULT);
        restartOperator();
        assertRefused("after-restart", inPlace("photos").source(nothing), "begins with 'no/'");
        assertThat(kubernetes.get(Restore.class, "real").getStatus()).isEqualTo(done);
        kubernetes.delete(Restore.class, "real");
        assertRefused("real", inPlace("photos"), "has run before");
        assertThat(photos.list("", "", "", 10, CallOptions.DEFAULT).getEntriesList())
                .isEmpty();

        limitEntries(photos, 1);
        restore("unsafe", inPlace("photos"));
        awaitRestore("unsafe", "False CopyFailed");
        photos.history().deleteSnapshot("before-unsafe", CallOptions.DEFAULT);
        assertThat(awaitRestore("unsafe", "False Refused").toString()).contains("was deleted during the restore");

        restore("late", inPlace("photos").source(new RestoreSource(repository("missing"), null, null, null)));
        awaitRestore("late", "False CopyFailed");
        later.set(Duration.ofDays(2));
        assertThat(awaitRestore("late", "False DeadlineExceeded").completionTime())
                .isNotNull();
    }

    private void restartOperator() {
        kubernetes.stopOperator();

        runOperator();
    }

    private void limitEntries(VolumeStore photos, int entries) {
        kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .withName("photos")
                .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"maxEntries\":" + entries + "}}");
        await().atMost(PATIENCE)
                .until(() -> photos.replication().read().getSpec().getQuotaEntries() == entries);
    }

    private RestoreSpecBuilder inPlace(String volume) {
        return RestoreSpecBuilder.builder()
                .volumeRef(new Reference(volume))
                .source(new RestoreSource(repository("backup-key"), "photos", null, null))
                .delete(true);
    }

    private void restore(String name, RestoreSpecBuilder spec) {
        Restore restore = new Restore();
        restore.setMetadata(new ObjectMetaBuilder().withName(name).build());
        restore.setSpec(spec.build());
        kubernetes.create(restore);
    }

    private RestoreStatus awaitRestore(String name, String ready) {
        return await().atMost(PATIENCE)
                .until(
                        () -> kubernetes.get(Restore.class, name).getStatus(),
                        status -> status != null
                                && TestKubernetes.show(status.conditions(), Moorage.READY)
                                        .equals(ready));
    }

    private void assertRefused(String name, RestoreSpecBuilder spec, String message) {
        restore(name, spec);
        RestoreStatus status = awaitRestore(name, "False Refused");
        assertThat(status.toString()).contains(message);
        awaitKstatus(Restore.class, name, Kstatus.FAILED);
        assertThat(status.completionTime()).isNotNull();
    }

    @Test
    void secondSiteShowsLagAndFollowsTheDeclaredRole() throws Exception {
        VolumeStore photos = volume("photos", null);
        TestFiles.put(photos, "a", new byte[10], CallOptions.DEFAULT);
        patchPhotos("{'role':'Standby','replicateTo':{'site':'west'}}", "False FirstCopy");
        assertThatThrownBy(() -> TestFiles.put(photos, "b", new byte[1], CallOptions.DEFAULT))
                .hasMessageContaining("read-only");
        assertRefused("into-standby", inPlace("photos"), "is a standby");

        patchPhotos("{'role':'Primary'}", "False PromotionRefused");
        patchPhotos("{'promotion':{'forceEpoch':1},'replicateTo':{'maxLag':'1h'}}", "False PromotionRefused");
        await().atMost(PATIENCE)
                .until(() -> kubernetes.get(Volume.class, "photos").getStatus().conditions().stream()
                        .anyMatch(condition -> condition.getMessage().contains("otherSiteIsStopped")));
        patchPhotos("{'promotion':{'otherSiteIsStopped':true}}", "False SiteNotFound");
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(kubernetes.metrics().scrape())
                        .containsPattern("moorage_replication_lag_bytes\\{.*} 10.0"));
        assertThat(DocumentedMetrics.exported(kubernetes.metrics().scrape()))
                .containsAll(DocumentedMetrics.of("operator").stream()
                        .filter(name -> name.startsWith("moorage_replication_"))
                        .toList());

        photos.replication()
                .update(own -> own.toBuilder()
                        .setLease(WriteLease.newBuilder().setDurationMs(1))
                        .build());
        patchPhotos("{'promotion':null}", "False MaxLagExceeded");
        patchPhotos("{'replicateTo':{'maxLag':null}}", "False SiteNotFound");
        TestFiles.put(photos, "b", new byte[1], CallOptions.DEFAULT);
        patchPhotos("{'replicateTo':{'maxLag':'1h'}}", "False MaxLagExceeded");
    }

    private void patchPhotos(String spec, String replicating) {
        kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(kubernetes.namespace())
                .withName("photos")
                .patch(PatchContext.of(PatchType.JSON_MERGE), ("{'spec':" + spec + "}").replace("'", "\""));
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(TestKubernetes.show(
                                kubernetes
                                        .get(Volume.class, "photos")
                                        .getStatus()
                                        .conditions(),
                                "Replicating"))
                        .isEqualTo(replicating));
    }

    @Test
    void backupIsGivenUpAfterItsDeadline() {
        backup("early", repository("backup-key"));
        awaitBackup("early", "False SourceNotReady");
        awaitKstatus(Backup.class, "early", Kstatus.IN_PROGRESS);
        later.set(Duration.ofDays(2));
        awaitBackup("early", "False DeadlineExceeded");
        setDeadline(Backup.class, "early", "72h");
        awaitKstatus(Backup.class, "early", Kstatus.FAILED);
    }

    @Test
    void aScheduleFailsADeploymentOnlyUntilItsSpecIsEdited() {
        volume("photos", null);
        awaitKstatus(Volume.class, "photos", Kstatus.CURRENT);
        createSchedule(repository("missing"));
        assertThat(TestKubernetes.show(scheduled().conditions(), Moorage.READY)).isEqualTo("False NotDueYet");
        kubernetes
                .client()
                .resource(kubernetes.get(ScheduledBackup.class, "nightly"))
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"metadata\":{\"annotations\":{\"meta.helm.sh/release-name\":\"store\"}}}");
        awaitKstatus(ScheduledBackup.class, "nightly", Kstatus.CURRENT);

        later.set(Duration.between(Instant.now(), Instant.parse(scheduled().nextScheduleTime()))
                .plusSeconds(1));
        touch();
        var backups = kubernetes.client().resources(Backup.class).inNamespace(kubernetes.namespace());
        Backup run = await().atMost(PATIENCE)
                .until(() -> backups.list().getItems(), all -> !all.isEmpty())
                .get(0);
        awaitBackup(run.getMetadata().getName(), "False CopyFailed");
        awaitKstatus(ScheduledBackup.class, "nightly", Kstatus.CURRENT);

        later.set(later.get().plusHours(2));
        setDeadline(Backup.class, run.getMetadata().getName(), "1h");
        awaitKstatus(ScheduledBackup.class, "nightly", Kstatus.FAILED);
        setDeadline(ScheduledBackup.class, "nightly", "48h");
        awaitKstatus(ScheduledBackup.class, "nightly", Kstatus.CURRENT);
        assertThat(TestKubernetes.show(scheduled().conditions(), Moorage.DEGRADED))
                .isEqualTo("True BackupFailed");
    }

    private void setDeadline(Class<? extends HasMetadata> type, String name, String deadline) {
        kubernetes
                .client()
                .resource(kubernetes.get(type, name))
                .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"deadline\":\"" + deadline + "\"}}");
    }

    private void awaitKstatus(Class<? extends HasMetadata> type, String name, Kstatus expected) {
        await().atMost(PATIENCE).until(() -> Kstatus.of(kubernetes.get(type, name)), expected::equals);
    }

    @Test
    void scheduleMakesBackupsAndDeletesOldOnes() throws Exception {
        VolumeStore photos = volume("photos", null);
        TestFiles.put(photos, "a", new byte[10], CallOptions.DEFAULT);
        createSchedule(repository("backup-key"));
        for (int day = 1; day <= 3; day++) {
            Instant due = runNext();
            if (day > 1) {
                await().atMost(PATIENCE).until(() -> {
                    touch();
                    String maintained = scheduled().lastMaintenanceTime();
                    return maintained != null && !Instant.parse(maintained).isBefore(due);
                });
            }
        }
        assertThat(TestKubernetes.show(scheduled().conditions(), Moorage.READY)).isEqualTo("True Complete");
        assertThat(DocumentedMetrics.exported(kubernetes.metrics().scrape()))
                .containsAll(DocumentedMetrics.of("operator").stream()
                        .filter(name -> name.startsWith("moorage_backup_"))
                        .toList());
        assertThat(kubernetes.metrics().scrape())
                .containsPattern("moorage_backup_overdue_seconds\\{.*schedule=\"nightly\".*} 0.0");
        try (Repository repository = inspect()) {
            assertThat(repository.backups()).hasSize(2);
        }
        assertThat(TestKubernetes.show(scheduled().conditions(), Moorage.DEGRADED))
                .isEqualTo("False AsExpected");

        // Backups continue after the clock was set back.
        later.set(Duration.ofDays(-10));
        touch();
        await().atMost(PATIENCE)
                .until(() -> Instant.parse(scheduled().nextScheduleTime()).isBefore(Instant.now()));
        Instant last = runNext();

        // An incomplete run postpones the maintenance, but not the extension of object locks, which fails here.
        await().atMost(PATIENCE).until(() -> {
            touch();
            return scheduled().lastMaintenanceTime().startsWith(last.toString().substring(0, 10));
        });
        String maintained = scheduled().lastMaintenanceTime();
        kubernetes.delete(Secret.class, "backup-key");
        later.set(later.get().plusDays(1));
        touch();
        await().atMost(PATIENCE)
                .untilAsserted(
                        () -> assertThat(scheduled().maintenanceFailure()).contains("object locks", "backup-key"));
        assertThat(scheduled().lastMaintenanceTime()).isEqualTo(maintained);
    }

    @Test
    void scheduleContinuesOnATargetThatRefusesDeletionsAndNamesTheRemedy() throws Exception {
        TestFiles.put(volume("photos", null), "a", new byte[10], CallOptions.DEFAULT);
        kubernetes.create(new SecretBuilder()
                .withNewMetadata()
                .withName("azure")
                .endMetadata()
                .withData(Map.of("accountName", "YWNjb3VudA==", "accountKey", "YTJWNQ=="))
                .build());
        try (RetainingAzureStore container = new RetainingAzureStore()) {
            container.hasVersions = false;
            container.start();
            createSchedule(BackupRepositoryBuilder.builder(repository("backup-key"))
                    .url("azblob://backups")
                    .endpoint(container.endpoint())
                    .credentialsSecretRef(new Reference("azure"))
                    .build());
            runNext();
            runNext();
            await().atMost(PATIENCE).untilAsserted(() -> {
                touch();
                assertThat(scheduled().maintenanceFailure())
                        .contains("the backups are complete", "not deleted", "version-level immutability");
            });
            runNext();
            assertThat(container.current("snapshots/")).hasSize(3);
        }
    }

    private void createSchedule(BackupRepository repository) {
        ScheduledBackup schedule = new ScheduledBackup();
        schedule.setMetadata(new ObjectMetaBuilder()
                .withName("nightly")
                .withCreationTimestamp(Instant.now().toString())
                .build());
        schedule.setSpec(ScheduledBackupSpecBuilder.builder()
                .schedule("0 3 * * *")
                .keep(RetentionBuilder.builder().last(2).build())
                .repository(repository)
                .build());
        kubernetes.create(schedule);
        await().atMost(PATIENCE).until(() -> scheduled() != null && scheduled().nextScheduleTime() != null);
    }

    /** Sets the clock to the next time of the schedule, and waits for its backups. */
    private Instant runNext() {
        Instant due = Instant.parse(scheduled().nextScheduleTime());
        later.set(Duration.between(Instant.now(), due).plusSeconds(1));
        touch();
        await().atMost(PATIENCE).until(() -> due.toString().equals(scheduled().lastSuccessfulTime()));
        return due;
    }

    private ScheduledBackup.ScheduledBackupStatus scheduled() {
        return kubernetes.get(ScheduledBackup.class, "nightly").getStatus();
    }

    /** Makes the operator look at the schedule now, instead of when it is due by the real clock. */
    private void touch() {
        kubernetes
                .client()
                .resources(ScheduledBackup.class)
                .inNamespace(kubernetes.namespace())
                .withName("nightly")
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"metadata\":{\"annotations\":{\"touched\":\"" + System.nanoTime() + "\"}}}");
    }
}
