package io.moorage.api.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.api.volumes.VolumeSettings.DescribedVolume;
import io.moorage.api.volumes.VolumeSettings.Effect;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.AddedDenials;
import io.moorage.crds.BucketAccessTypes.AclGrant;
import io.moorage.crds.BucketAccessTypes.AclPermission;
import io.moorage.crds.BucketAccessTypes.BucketAcls;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.Moorage;
import io.moorage.crds.PolicyText;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.MockKubernetes;
import io.moorage.testkit.OneNodeCluster;
import io.moorage.testkit.TestFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What an API server remembers of a deleted volume, or fails to learn of it, never decides about a new one of its name. */
@NullMarked
class RecreatedVolumeTest {
    private static final String NAME = "site";
    private static final String PATH = "/apis/moorage.io/v1beta1/namespaces/test/volumes/" + NAME;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @RegisterExtension
    static final OneNodeCluster CLUSTER = new OneNodeCluster();

    private final MockKubernetes mock = new MockKubernetes();
    private final KubernetesConnection kubernetes = connect(mock);
    private final ClusterWatch watch = new ClusterWatch(kubernetes, () -> {});
    private final KubernetesVolumes volumes = volumesOn(CLUSTER.client());

    private static KubernetesConnection connect(MockKubernetes mock) {
        try (KubernetesClient plain = mock.client()) {
            return new KubernetesConnection(
                    Moorage.clientBuilder().withConfig(plain.getConfiguration()).build(), "test", "main");
        }
    }

    private KubernetesVolumes volumesOn(MoorageClient nodes) {
        return new KubernetesVolumes(kubernetes, watch, new LiveCluster(nodes), new KubernetesErrors());
    }

    @BeforeEach
    void start() {
        watch.start(PATIENCE);
    }

    @AfterEach
    void stop() {
        watch.close();
        kubernetes.client().close();
        mock.close();
    }

    @Test
    void entriesThatWereWrittenJustNowAreFound() throws IOException {
        VolumeStore stored = CLUSTER.volume("filled");
        assertThat(volumes.hasStoredEntries("filled")).isFalse();
        TestFiles.put(stored, "public", new byte[1], CallOptions.DEFAULT);
        assertThat(volumes.hasStoredEntries("filled")).isTrue();
    }

    @Test
    void silentNodesAreNotTakenForEmptyOnes() {
        try (MoorageClient silent = new MoorageClient(List.of("127.0.0.1:" + FreePorts.one()), 1)) {
            assertThatThrownBy(() -> volumesOn(silent).hasStoredEntries(NAME)).hasMessageContaining("is not known");
            assertThatThrownBy(() -> volumesOn(silent).hasDeletedData(NAME)).hasMessageContaining("is not known");
        }
    }

    @Test
    void settingsOfTheDeletedVolumeOpenNoLaterOne() {
        DescribedVolume former = createAndAwait();
        assertThat(volumes.isReplaced(former)).isFalse();
        kubernetes.resource(Volume.class, NAME).delete();
        DescribedVolume present = createAndAwait();
        assertThat(volumes.isReplaced(former)).isTrue();
        assertThat(volumes.isReplaced(present)).isFalse();
    }

    @Test
    void rightsOfADeletedUserCountAgainOnlyWhenAClientWritesThemAnew() {
        createAndAwait();
        String policy = "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"bob\"}}}";
        UnaryOperator<VolumeSpec> allow =
                spec -> VolumeSpecBuilder.builder(spec).policy(policy).build();
        volumes.update(NAME, allow, Effect.ON_API_SERVERS);
        kubernetes.resource(Volume.class, NAME).edit(volume -> {
            volume.getMetadata().setAnnotations(Map.of(FormerUsers.ANNOTATION, "bob/uid"));
            return volume;
        });
        volumes.update(
                NAME, spec -> VolumeSpecBuilder.builder(spec).maxEntries(9L).build(), Effect.ON_API_SERVERS);
        assertThat(kubernetes.resource(Volume.class, NAME).get().getSpec().policy())
                .isEqualTo(policy);
        assertThat(volumes.find(NAME).orElseThrow().spec().policy()).contains("bob@deleted");
        volumes.update(NAME, allow, Effect.ON_API_SERVERS);
        await().atMost(PATIENCE)
                .until(() ->
                        policy.equals(volumes.find(NAME).orElseThrow().spec().policy()));
    }

    @Test
    void writeOfSomethingElseKeepsTheMarksAndWhatTheManifestSays() {
        createAndAwait();
        String policy = "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"bob\"}}}";
        AclGrant ofAnn = new AclGrant("ann", AclPermission.READ);
        kubernetes.resource(Volume.class, NAME).edit(volume -> {
            volume.getMetadata().setAnnotations(Map.of(FormerUsers.ANNOTATION, "bob/1,ann/2,joe/3"));
            volume.setSpec(withAcls(List.of(ofAnn), false, "joe")
                    .apply(VolumeSpecBuilder.builder(volume.getSpec())
                            .policy(policy)
                            .build()));
            return volume;
        });
        Volume published = update(withAcls(List.of(), true, null));
        assertThat(FormerUsers.of(published)).hasSize(3);
        assertThat(published.getSpec().policy()).isEqualTo(policy);
        assertThat(published.getSpec().s3().acls()).isEqualTo(new BucketAcls(null, List.of(ofAnn), true));

        AclGrant toWrite = new AclGrant("ann", AclPermission.WRITE);
        Volume granted = update(withAcls(List.of(toWrite), true, null));
        assertThat(FormerUsers.of(granted)).containsExactly("bob/1", "joe/3");
        assertThat(granted.getSpec().policy()).isEqualTo(policy);
        assertThat(granted.getSpec().s3().owner()).isEqualTo("joe");
        assertThat(FormerUsers.spec(granted).s3().acls().grants()).containsExactly(toWrite);

        Volume renewed = update(withAcls(List.of(new AclGrant("bob", AclPermission.READ)), true, null));
        assertThat(FormerUsers.spec(renewed).s3().acls().grants()).hasSize(1);
        assertThat(FormerUsers.spec(renewed).policy()).contains("bob@deleted");
    }

    @Test
    void clientEndsAnAddedDenyOnlyByAPolicyWithoutIt() {
        createAndAwait();
        String added = "{\"Statement\":[{\"Effect\":\"Deny\",\"Sid\":\"a\"},{\"Effect\":\"Deny\",\"Sid\":\"b\"}]}";
        kubernetes.resource(Volume.class, NAME).edit(volume -> {
            volume.getMetadata().setAnnotations(Map.of(AddedDenials.ANNOTATION, added));
            return volume;
        });
        await().atMost(PATIENCE)
                .until(() -> volumes.find(NAME).orElseThrow().spec().policy() != null);

        Volume narrowed = update(spec -> VolumeSpecBuilder.builder(spec)
                .policy(added.replace("\"b\"", "\"own\""))
                .build());
        narrowed.setSpec(
                VolumeSpecBuilder.builder(narrowed.getSpec()).policy(null).build());
        assertThat(AddedDenials.policy(narrowed)).contains("\"a\"").doesNotContain("\"b\"", "own");
        assertThat(AddedDenials.policy(update(
                        spec -> VolumeSpecBuilder.builder(spec).policy(null).build())))
                .isNull();
    }

    @Test
    void denyOfAPrimaryOutlastsTheManifestOfItsStandbyAndEndsWithItsOriginal() {
        createAndAwait();
        String own = "{\"Statement\":[{\"Effect\":\"Deny\",\"Sid\":\"own\",\"Action\":\"s3:PutObject\"}]}";
        String copied = PolicyText.withDenialsOfPrimary(own, own.replace("Put", "Get"), "site", action -> false);
        Volume synced =
                update(spec -> VolumeSpecBuilder.builder(spec).policy(copied).build());
        synced.setSpec(VolumeSpecBuilder.builder(synced.getSpec()).policy(null).build());
        assertThat(AddedDenials.policy(synced)).contains("s3:GetObject").doesNotContain("s3:PutObject");

        Volume ended = update(spec -> VolumeSpecBuilder.builder(spec)
                .policy(PolicyText.withDenialsOfPrimary(spec.policy(), null, "site", action -> false))
                .build());
        assertThat(AddedDenials.policy(ended)).contains("s3:PutObject").doesNotContain("s3:GetObject");
    }

    private static UnaryOperator<VolumeSpec> withAcls(List<AclGrant> grants, boolean isPublic, @Nullable String owner) {
        return spec -> VolumeSpecBuilder.builder(spec)
                .s3(S3SettingsBuilder.builder()
                        .owner(owner)
                        .acls(new BucketAcls(null, grants, isPublic))
                        .build())
                .build();
    }

    private Volume update(UnaryOperator<VolumeSpec> change) {
        volumes.update(NAME, change, Effect.ON_API_SERVERS);
        return kubernetes.resource(Volume.class, NAME).get();
    }

    @Test
    void serverThatStillHasTheDeletedVolumeChangesNoLaterOne() {
        createAndAwait();
        watch.close();
        kubernetes.resource(Volume.class, NAME).delete();
        create();
        assertThatThrownBy(() -> volumes.update(
                        NAME,
                        spec -> VolumeSpecBuilder.builder(spec).policy("{}").build(),
                        Effect.ON_API_SERVERS))
                .hasMessageContaining("still has its settings");
        assertThatThrownBy(() -> volumes.delete(NAME, true, Duration.ZERO))
                .hasMessageContaining("still has its settings");
        assertThat(kubernetes.resource(Volume.class, NAME).get().getSpec().policy())
                .isNull();
    }

    @Test
    void creationDoesNotTakeTheDeletedVolumeForAnExistingOne() {
        createAndAwait();
        volumes.awaitDeletionSeen(NAME, Duration.ZERO);
        mock.server().expect().get().withPath(PATH).andReturn(404, "").once();
        assertThatThrownBy(() -> volumes.awaitDeletionSeen(NAME, Duration.ZERO))
                .hasMessageContaining("still has its settings");
    }

    private Volume create() {
        Volume volume = new Volume();
        volume.setMetadata(
                new ObjectMetaBuilder().withName(NAME).withNamespace("test").build());
        volume.setSpec(
                VolumeSpecBuilder.builder().clusterRef(new Reference("main")).build());
        return kubernetes.client().resource(volume).create();
    }

    private DescribedVolume createAndAwait() {
        Volume created = create();
        await().atMost(PATIENCE)
                .until(() -> watch.volume(NAME)
                        .filter(seen -> VolumeResources.sameObject(seen, created))
                        .isPresent());
        return volumes.find(NAME).orElseThrow();
    }
}
