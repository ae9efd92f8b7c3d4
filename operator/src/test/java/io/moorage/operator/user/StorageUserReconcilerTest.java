package io.moorage.operator.user;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.dsl.NonDeletingOperation;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.ApiStatusBuilder;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.Moorage;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.operator.cluster.resources.ApiServerResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.Origin;
import io.moorage.operator.testing.Kstatus;
import io.moorage.operator.testing.TestKubernetes;
import io.moorage.protocol.GeneratedKeys;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StorageUserReconcilerTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final TestKubernetes kubernetes = new TestKubernetes();

    @BeforeEach
    void start() {
        run(false);
    }

    private void run(boolean hasPods) {
        kubernetes.run(new StorageUserReconciler(
                new EventRecorder(kubernetes.client(), InstantSource.system()), InstantSource.system(), hasPods));
    }

    @AfterEach
    void stop() {
        kubernetes.close();
    }

    @Test
    void waitsForClusterThenWritesKeysToSecret() {
        create(spec -> spec.secretName("keys"));
        awaitReady("False ClusterNotFound");
        kubernetes.cluster("c", 3);
        awaitReady("True KeysInSecret");
        assertThat(value("keys", "accessKeyId")).hasSize(20).matches("[A-Z0-9]+");
        assertThat(value("keys", "secretAccessKey")).hasSize(40);
        assertThat(value("keys", "endpoint")).isEqualTo("https://c-api." + kubernetes.namespace() + ".svc:9000");
        assertThat(value("keys", "restEndpoint")).isEqualTo("https://c-api." + kubernetes.namespace() + ".svc:8000");
        assertThat(user().getStatus().accessKeyId()).isEqualTo(value("keys", "accessKeyId"));
        assertThat(user().getStatus().secretRef().name()).isEqualTo("keys");
        assertThat(secret("keys").hasOwnerReferenceFor(user())).isTrue();
        assertThat(TestKubernetes.show(user().getStatus().conditions(), Moorage.DEGRADED))
                .isEqualTo("False AsAsked");
    }

    @Test
    void secretThatNamesItsOwnerAsV1alpha1GetsTheServedVersionAndKeepsItsKeys() {
        ready(spec -> spec.secretName("keys"));
        Map<String, String> keys = secret("keys").getData();
        kubernetes.client().resource(secret("keys")).unlock().edit(secret -> {
            secret.getMetadata().getOwnerReferences().get(0).setApiVersion("moorage.io/v1alpha1");
            return secret;
        });
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(secret("keys").getMetadata().getOwnerReferences())
                        .singleElement()
                        .matches(owner -> owner.getApiVersion().equals("moorage.io/v1beta1")));
        assertThat(secret("keys").getData()).isEqualTo(keys);
    }

    @Test
    void grantThatIsAddedLaterGetsItsOwnTime() {
        StorageUser.Grant first = new StorageUser.Grant("a", null, StorageUser.Access.READ_ONLY);
        ready(spec -> spec.grants(List.of(first)));
        StorageUser.GrantTime before = user().getStatus().grantTimes().get(0);
        kubernetes.client().resource(user()).unlock().edit(user -> {
            user.setSpec(StorageUserSpecBuilder.builder(user.getSpec())
                    .grants(List.of(first, new StorageUser.Grant("b", null, StorageUser.Access.READ_ONLY)))
                    .build());
            return user;
        });
        await().atMost(PATIENCE).until(() -> user().getStatus().grantTimes().size() == 2);
        assertThat(user().getStatus().grantTimes().get(0)).isEqualTo(before);
        assertThat(Instant.parse(user().getStatus().grantTimes().get(1).startTime()))
                .isAfter(Instant.parse(before.startTime()));
    }

    @Test
    void suspensionClearsTheTimesOfGrants() {
        ready(spec -> spec.grants(List.of(new StorageUser.Grant("a", null, StorageUser.Access.READ_ONLY))));
        assertThat(user().getStatus().grantTimes()).hasSize(1);
        kubernetes.client().resource(user()).unlock().edit(user -> {
            user.setSpec(StorageUserSpecBuilder.builder(user.getSpec())
                    .suspended(true)
                    .build());
            return user;
        });
        await().atMost(PATIENCE).until(() -> user().getStatus().grantTimes().isEmpty());
    }

    @Test
    void revokingEndsAllFormerKeysAtOnce() {
        ready(spec -> spec.rotationGrace("24h"));
        for (String rotation : List.of("one", "revoke-1")) {
            annotate(rotation);
            await().atMost(PATIENCE)
                    .until(() -> rotation.equals(user().getStatus().rotation()));
        }
        assertThat(user().getStatus().formerAccessKeyId()).isNull();
        assertThat(secret("u").getData()).doesNotContainKeys("formerAccessKeyId", "formerSecretAccessKey");
        String revoked = user().getStatus().rotationTime();
        annotate("two");
        await().atMost(PATIENCE).until(() -> "two".equals(user().getStatus().rotation()));
        assertThat(user().getStatus().revocationTime()).isEqualTo(revoked);

        kubernetes.stopOperator();
        Secret saved = kubernetes.backUpAndDelete(Secret.class, "u");
        kubernetes.create(kubernetes.backUpAndDelete(StorageUser.class, "u"));
        kubernetes.create(saved);
        start();
        awaitReady("True KeysInSecret");
        assertThat(user().getStatus().revocationTime()).as("after a restore").isEqualTo(revoked);
    }

    @Test
    void reportsAWildcardSubject() {
        ready(spec ->
                spec.subjects(List.of(new StorageUser.Subject(StorageUser.SubjectKind.USER, "repo:shop/*", null))));
        assertThat(TestKubernetes.show(user().getStatus().conditions(), Moorage.DEGRADED))
                .isEqualTo("True SubjectHasWildcard");
    }

    @Test
    void rotationKeepsFormerKeysForGracePeriod() {
        ready(spec -> spec.rotationGrace("4s"));
        String id = value("u", "accessKeyId");
        String secret = value("u", "secretAccessKey");
        annotate("one");
        await().atMost(PATIENCE).until(() -> "one".equals(user().getStatus().rotation()));
        assertThat(value("u", "accessKeyId")).isNotEqualTo(id);
        assertThat(value("u", "formerAccessKeyId")).isEqualTo(id);
        assertThat(value("u", "formerSecretAccessKey")).isEqualTo(secret);
        assertThat(user().getStatus().formerAccessKeyId()).isEqualTo(id);
        String now = value("u", "accessKeyId");
        await().atMost(PATIENCE).until(() -> user().getStatus().formerAccessKeyId() == null);
        assertThat(secret("u").getData()).doesNotContainKeys("formerAccessKeyId", "formerSecretAccessKey");
        assertThat(value("u", "accessKeyId")).isEqualTo(now);
    }

    @Test
    void laterRotationsKeepEachPromisedEndUntilThereIsNoRoom() {
        ready(spec -> {});
        List<StorageUser.FormerKey> promised = new ArrayList<>();
        for (int i = 0; i < StorageUser.MAX_FORMER_KEYS; i++) {
            String replaced = value("u", "accessKeyId");
            rotate("rotation-" + i);
            promised.add(
                    0, new StorageUser.FormerKey(replaced, user().getStatus().formerExpirationTime()));
            assertThat(user().getStatus().formerKeys()).isEqualTo(promised);
        }
        assertThat(value("u", "formerAccessKeyId2")).isEqualTo(promised.get(1).accessKeyId());

        annotate("one too many");
        await().atMost(PATIENCE)
                .until(() -> TestKubernetes.show(user().getStatus().conditions(), Moorage.DEGRADED)
                        .equals("True TooManyFormerKeys"));
        assertThat(user().getStatus().formerKeys()).isEqualTo(promised);

        Secret restored = secret("u");
        rotate("revoke-1");
        assertThat(user().getStatus().formerKeys()).isEmpty();
        assertThat(secret("u").getData().keySet()).noneMatch(name -> name.startsWith("former"));
        restored.getData().putAll(secret("u").getData());
        restored.getMetadata().getAnnotations().putAll(secret("u").getMetadata().getAnnotations());
        assertThat(KeySecret.read(restored).orElseThrow().former())
                .as("if another manager keeps the entries")
                .isEmpty();
    }

    @Test
    void aShorterGracePeriodEndsOnlyTheKeyThatItReplaces() {
        ready(spec -> {});
        rotate("first");
        List<StorageUser.FormerKey> promised = user().getStatus().formerKeys();
        for (String grace : List.of("0s", "2s")) {
            kubernetes
                    .client()
                    .resource(user())
                    .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"rotationGrace\":\"" + grace + "\"}}");
            rotate("with " + grace);
            await().atMost(PATIENCE).until(() -> user().getStatus().formerKeys().equals(promised));
        }
    }

    private void rotate(String rotation) {
        annotate(rotation);
        await().atMost(PATIENCE).until(() -> rotation.equals(user().getStatus().rotation()));
    }

    @Test
    void restoresChangedOrDeletedKeys() {
        ready(spec -> {});
        String id = value("u", "accessKeyId");
        edit(Map.of("endpoint", "elsewhere", "theirs", "stays"));
        await().atMost(PATIENCE).until(() -> value("u", "endpoint").startsWith("https://c-api"));
        assertThat(value("u", "accessKeyId")).isEqualTo(id);
        if (TestKubernetes.isReal()) {
            assertThat(value("u", "theirs")).isEqualTo("stays");
        }
        edit(Map.of("secretAccessKey", "guessed"));
        await().atMost(PATIENCE).until(() -> !value("u", "secretAccessKey").equals("guessed"));
        await().atMost(PATIENCE).until(() -> user().getStatus().accessKeyId().equals(value("u", "accessKeyId")));
        kubernetes.delete(Secret.class, "u");
        await().atMost(PATIENCE).until(() -> secret("u") != null);
        await().atMost(PATIENCE).until(() -> user().getStatus().accessKeyId().equals(value("u", "accessKeyId")));
        await().atMost(PATIENCE).until(() -> kubernetes.events("u").contains("KeysReplaced"));
    }

    @Test
    void restoredUserWaitsForItsSecretAndAdoptsNoOther() {
        ready(spec -> {});
        String id = value("u", "accessKeyId");
        kubernetes.stopOperator();
        Secret saved = kubernetes.backUpAndDelete(Secret.class, "u");
        kubernetes.create(kubernetes.backUpAndDelete(StorageUser.class, "u"));
        start();
        awaitReady("False AwaitingRestore");

        for (String label : List.of(KeySecret.USER_LABEL, Names.CLUSTER_LABEL, Names.MANAGED_BY)) {
            assertThat(KeySecret.belongsTo(
                            saved.edit()
                                    .editMetadata()
                                    .addToLabels(label, "other")
                                    .endMetadata()
                                    .build(),
                            user()))
                    .as(label)
                    .isFalse();
        }
        assertThat(KeySecret.belongsTo(
                        saved.edit()
                                .addToData("secretAccessKey", encode("theirs"))
                                .build(),
                        user()))
                .isFalse();
        Secret ofNamesake = saved.edit()
                .editMetadata()
                .addNewOwnerReference()
                .withKind("StorageUser")
                .withName("u")
                .withUid("former")
                .endOwnerReference()
                .endMetadata()
                .build();
        assertThat(KeySecret.belongsTo(ofNamesake, user())).isFalse();

        kubernetes.create(saved);
        awaitReady("True KeysInSecret");
        assertThat(user().getStatus().accessKeyId()).isEqualTo(id);
        assertThat(secret("u").hasOwnerReferenceFor(user())).isTrue();
    }

    @Test
    void namesakeGetsNoRightsOfADeletedUserWhetherOrNotTheOperatorSawTheDeletion() {
        createVolume("seen", "u");
        createVolume("other", "ann");
        ready(spec -> {});
        assertThat(user().getStatus().nameReuseTime()).isNull();
        assertThat(owner("seen")).isEqualTo("u");

        kubernetes.delete(StorageUser.class, "u");
        await().atMost(PATIENCE).until(() -> owner("seen") == null);
        createVolume("later", "u");
        recreate();
        assertThat(owner("seen")).isNull();
        assertThat(owner("later")).as("written for the new user").isEqualTo("u");

        kubernetes.stopOperator();
        kubernetes.delete(StorageUser.class, "u");
        start();
        recreate();
        assertThat(owner("later")).isNull();
        assertThat(owner("other")).isEqualTo("ann");
        assertThat(kubernetes.get(Volume.class, "later").getSpec().s3().owner()).isEqualTo("u");

        kubernetes.client().resource(user()).unlock().edit(user -> {
            user.getMetadata().getAnnotations().put(FormerUsers.TAKES_OVER, "true");
            return user;
        });
        await().atMost(PATIENCE).until(() -> user().getStatus().nameReuseTime() == null);
        assertThat(List.of(owner("seen"), owner("later"))).containsOnly("u");
    }

    @Test
    void savedRulesMeanTheUserOfTheirTime() {
        ready(spec -> {});
        Instant first = Instant.now().minusMillis(1);
        assertThat(formerUsersSince(first)).isEmpty();
        deleteAndAwaitRecord();
        assertThat(formerUsersSince(first)).containsExactly("u");
        Instant between = Instant.now();
        recreate();
        assertThat(formerUsersSince(first)).containsExactly("u");
        assertThat(formerUsersSince(between)).as("written for the new user").isEmpty();
    }

    private List<String> formerUsersSince(Instant savedAt) {
        var rules = VolumeSpecBuilder.builder()
                .s3(S3SettingsBuilder.builder().owner("u").build())
                .build();
        return KnownUsers.findFormer(kubernetes.client(), kubernetes.get(StorageCluster.class, "c"), rules, savedAt)
                .stream()
                .map(FormerUsers::nameIn)
                .toList();
    }

    @Test
    void namesakeGetsNoDirectoryInARestoredVolume() {
        ready(spec -> {});
        Instant before = Instant.now().minusSeconds(60);
        deleteAndAwaitRecord();
        await().pollDelay(Duration.ofSeconds(1)).until(() -> true);
        String homes = "{\"Statement\":{\"Effect\":\"Allow\",\"Resource\":\"${aws:username}/*\"}}";
        Map.of("restored", before, "new", Instant.now()).forEach((name, dataSince) -> {
            Volume volume = new Volume();
            volume.setMetadata(new ObjectMetaBuilder()
                    .withName(name)
                    .addToAnnotations(Origin.ANNOTATION, name + "/uid")
                    .addToAnnotations("moorage.io/data-since", dataSince.toString())
                    .build());
            volume.setSpec(VolumeSpecBuilder.builder()
                    .clusterRef(new Reference("c"))
                    .policy(homes)
                    .build());
            kubernetes.create(volume);
        });
        recreate();
        assertThat(FormerUsers.of(kubernetes.get(Volume.class, "restored"))).hasSize(1);
        assertThat(FormerUsers.of(kubernetes.get(Volume.class, "new"))).isEmpty();
    }

    @Test
    void nextClusterRemembersWhoWasDeletedAndWhoWentWithTheFormerOne() {
        AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
        kubernetes.stopOperator();
        kubernetes.run(new StorageUserReconciler(
                new EventRecorder(kubernetes.client(), InstantSource.system()),
                () -> Instant.now().plus(ahead.get()),
                false));
        createVolume("v", "u");
        ready(spec -> {});
        assertThat(knownUsers().getMetadata().getOwnerReferences()).isEmpty();

        deleteAndAwaitRecord();
        replaceCluster();
        kubernetes.delete(Secret.class, "u");
        create(spec -> {});
        awaitReady("True KeysInSecret");
        assertThat(user().getStatus().nameReuseTime()).isNull();
        assertThat(owner("v")).isEqualTo("u");

        deleteAndAwaitRecord();
        ahead.set(Duration.ofMinutes(2));
        replaceCluster();
        recreate();
        assertThat(owner("v")).isNull();
    }

    private void deleteAndAwaitRecord() {
        changeAndAwaitRecord(() -> kubernetes.delete(StorageUser.class, "u"));
    }

    private void replaceCluster() {
        changeAndAwaitRecord(() -> kubernetes.delete(StorageCluster.class, "c"));
        kubernetes.cluster("c", 3);
    }

    private void changeAndAwaitRecord(Runnable change) {
        Map<String, String> before = knownUsers().getData();
        change.run();
        await().atMost(PATIENCE).until(() -> !knownUsers().getData().equals(before));
    }

    private ConfigMap knownUsers() {
        return kubernetes.get(ConfigMap.class, "c-known-users");
    }

    private void recreate() {
        kubernetes.delete(Secret.class, "u");
        create(spec -> {});
        awaitReady("True KeysInSecret");
        assertThat(user().getStatus().nameReuseTime()).isNotNull();
    }

    private void createVolume(String name, String owner) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder().withName(name).build());
        volume.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference("c"))
                .s3(S3SettingsBuilder.builder().owner(owner).build())
                .build());
        kubernetes.create(volume);
        kubernetes.client().resource(kubernetes.get(Volume.class, name)).editStatus(created -> {
            created.setStatus(VolumeStatusBuilder.builder().volumeId(1L).build());
            return created;
        });
    }

    private String owner(String volume) {
        return FormerUsers.spec(kubernetes.get(Volume.class, volume)).s3().owner();
    }

    @Test
    void secretFollowsAuthorityOfCluster() {
        ready(spec -> {});
        assertThat(secret("u").getData()).doesNotContainKey("ca.crt");
        authority("first");
        await().atMost(PATIENCE).until(() -> secret("u").getData().containsKey("ca.crt"));
        assertThat(value("u", "ca.crt")).isEqualTo("first");
        String id = value("u", "accessKeyId");
        authority("first, second");
        await().atMost(PATIENCE).until(() -> value("u", "ca.crt").equals("first, second"));
        // Certificates of a public CA need no ca.crt.
        authority("");
        await().atMost(PATIENCE).until(() -> !secret("u").getData().containsKey("ca.crt"));
        assertThat(value("u", "accessKeyId")).isEqualTo(id);
    }

    private void authority(String certificates) {
        kubernetes
                .client()
                .resource(new ConfigMapBuilder()
                        .withNewMetadata()
                        .withName("c-ca")
                        .withNamespace(kubernetes.namespace())
                        .addToLabels(Names.CLUSTER_LABEL, "c")
                        .endMetadata()
                        .addToData("ca.crt", certificates)
                        .build())
                .createOr(NonDeletingOperation::update);
    }

    @Test
    void doesNotTouchForeignSecret() {
        kubernetes.create(new SecretBuilder()
                .withNewMetadata()
                .withName("u")
                .endMetadata()
                .addToData("accessKeyId", encode("theirs"))
                .build());
        kubernetes.cluster("c", 3);
        create(spec -> {});
        awaitReady("False SecretNotOurs");
        assertThat(value("u", "accessKeyId")).isEqualTo("theirs");
    }

    @Test
    void isReadyOnlyWhenAnApiServerCanReadItsSecret() {
        kubernetes.stopOperator();
        run(true);
        StorageCluster cluster = kubernetes.cluster("c", 3);
        kubernetes.create(ApiServerResources.role(cluster, List.of("other")));
        create(spec -> {});
        awaitReady("False KeyNotActive");
        assertThat(Names.writtenSecret(user())).contains("u");

        kubernetes
                .client()
                .resource(ApiServerResources.role(cluster, List.of("other", "u")))
                .update();
        awaitReady("False ApiNotReady");
        assertThat(Kstatus.of(user())).isEqualTo(Kstatus.IN_PROGRESS);

        cluster.setStatus(StorageClusterStatusBuilder.builder()
                .api(ApiStatusBuilder.builder().readyReplicas(1).build())
                .build());
        kubernetes.client().resource(cluster).updateStatus();
        awaitReady("True KeysInSecret");
        assertThat(Kstatus.of(user())).isEqualTo(Kstatus.CURRENT);
    }

    @Test
    void aSuspendedUserIsNotReadyAndHoldsUpNoDeployment() {
        ready(spec -> spec.suspended(true), "False Suspended");
        kubernetes
                .client()
                .resource(user())
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"metadata\":{\"labels\":{\"kustomize.toolkit.fluxcd.io/name\":\"apps\"}}}");
        awaitReady("");
        assertThat(TestKubernetes.show(user().getStatus().conditions(), Moorage.RECONCILING))
                .isEqualTo("False Suspended");
        assertThat(Kstatus.of(user())).isEqualTo(Kstatus.CURRENT);
        assertThat(value("u", "accessKeyId")).hasSize(20);
    }

    private void ready(Consumer<StorageUserSpecBuilder> settings) {
        ready(settings, "True KeysInSecret");
    }

    private void ready(Consumer<StorageUserSpecBuilder> settings, String expected) {
        kubernetes.cluster("c", 3);
        create(settings);
        awaitReady(expected);
    }

    private void create(Consumer<StorageUserSpecBuilder> settings) {
        StorageUser user = new StorageUser();
        user.setMetadata(new ObjectMetaBuilder().withName("u").build());
        StorageUserSpecBuilder spec = StorageUserSpecBuilder.builder().clusterRef(new Reference("c"));
        settings.accept(spec);
        user.setSpec(spec.build());
        kubernetes.create(user);
    }

    private void annotate(String rotation) {
        kubernetes
                .client()
                .resources(StorageUser.class)
                .inNamespace(kubernetes.namespace())
                .withName("u")
                .unlock()
                .edit(user -> {
                    user.getMetadata().setAnnotations(Map.of(Moorage.ROTATE_ANNOTATION, rotation));
                    return user;
                });
    }

    private void edit(Map<String, String> values) {
        kubernetes
                .client()
                .secrets()
                .inNamespace(kubernetes.namespace())
                .withName("u")
                .unlock()
                .edit(secret -> {
                    values.forEach((key, value) -> secret.getData().put(key, encode(value)));
                    return secret;
                });
    }

    private StorageUser user() {
        return kubernetes.get(StorageUser.class, "u");
    }

    private Secret secret(String name) {
        return kubernetes.get(Secret.class, name);
    }

    private String value(String secret, String key) {
        return new String(Base64.getDecoder().decode(secret(secret).getData().get(key)), StandardCharsets.UTF_8);
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private void awaitReady(String expected) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(user().getStatus()).isNotNull();
            assertThat(TestKubernetes.show(user().getStatus().conditions(), Moorage.READY))
                    .isEqualTo(expected);
        });
    }

    @Test
    void doesNotImportARevokedKey() {
        ready(spec -> spec.importKeyFrom(new Reference("former")), "False KeyNotImported");
        annotate("revoke-1");
        awaitReady("True KeysInSecret");
        assertThat(GeneratedKeys.isGenerated(value("u", "accessKeyId"), value("u", "secretAccessKey")))
                .isTrue();
        assertThat(value("u", "accessKeyId")).startsWith("MOOR");
    }

    @Test
    void aRestoredUserDoesNotImportAKeyThatWasRotated() throws Exception {
        ready(spec -> spec.importKeyFrom(new Reference("former")), "False KeyNotImported");
        StorageUser restored = user();
        restored.setStatus(null);
        restored.getMetadata()
                .setAnnotations(Map.of(Moorage.ROTATE_ANNOTATION, "one", Origin.ANNOTATION, "u/former-uid"));
        assertThat(KeyImport.read(restored, kubernetes.client())).isEmpty();
    }

    @Test
    void importsASecretWithBlanksWholeOrNotAtAll() {
        ready(spec -> spec.importKeyFrom(new Reference("former")), "False KeyNotImported");
        SecretBuilder former = new SecretBuilder()
                .withNewMetadata()
                .withName("former")
                .endMetadata()
                .addToData("accessKeyId", encode("minio-user"));
        kubernetes.create(
                former.addToData("secretAccessKey", encode("our key #2 \n")).build());
        assertThatThrownBy(() -> KeyImport.read(user(), kubernetes.client()))
                .hasMessageContaining("secretAccessKey has both blanks and a line end");
        kubernetes.delete(Secret.class, "former");
        kubernetes.create(
                former.addToData("secretAccessKey", encode(" our key #2 ")).build());
        annotate("zero");
        awaitReady("True KeysInSecret");
        assertThat(value("u", "secretAccessKey")).isEqualTo(" our key #2 ");
    }

    @Test
    void restrictedKeysAreHiddenFromApiServersOfTheLastRelease() {
        ready(spec -> spec.rotationGrace("1h"));
        String former = value("u", "accessKeyId");
        rotate("one");
        kubernetes.client().resource(user()).unlock().edit(user -> {
            user.setSpec(StorageUserSpecBuilder.builder(user.getSpec())
                    .expirationTime("2020-01-01T00:00:00Z")
                    .build());
            return user;
        });
        awaitReady("False Suspended");
        StorageUser.StorageUserStatus status = user().getStatus();
        assertThat(status.accessKeyId()).isNull();
        assertThat(status.formerAccessKeyId()).isNull();
        assertThat(status.currentKeyId()).isEqualTo(value("u", "accessKeyId"));
        assertThat(status.formerKeys())
                .extracting(StorageUser.FormerKey::accessKeyId)
                .containsExactly(former);
    }

    @Test
    void importsAKeyOnceAndUntilItIsRotated() {
        ready(spec -> spec.importKeyFrom(new Reference("former")), "False KeyNotImported");
        kubernetes.create(new SecretBuilder()
                .withNewMetadata()
                .withName("former")
                .endMetadata()
                .addToData("accessKeyId", encode("minio-user\n"))
                .addToData("secretAccessKey", encode("minio secret\n"))
                .build());
        annotate("zero");
        awaitReady("True KeysInSecret");
        assertThat(List.of(value("u", "accessKeyId"), value("u", "secretAccessKey")))
                .containsExactly("minio-user", "minio secret");

        annotate("one");
        await().atMost(PATIENCE).until(() -> "one".equals(user().getStatus().rotation()));
        kubernetes
                .client()
                .resource(user())
                .patch(
                        PatchContext.of(PatchType.JSON),
                        "[{\"op\":\"remove\",\"path\":\"/metadata/annotations/moorage.io~1rotate\"}]");
        for (int losses = 0; losses < 2; losses++) {
            String lost = value("u", "accessKeyId");
            kubernetes.delete(Secret.class, "u");
            await().atMost(PATIENCE)
                    .until(() -> !user().getStatus().accessKeyId().equals(lost));
            assertThat(value("u", "accessKeyId")).startsWith("MOOR");
        }
    }
}
