package io.moorage.api.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.MockKubernetes;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** An API server that starts beside unreadable resources serves the others, and never acts on defaults. */
class UnreadableResourcesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static MockKubernetes mock;
    private static KubernetesConnection kubernetes;

    @BeforeAll
    static void start() {
        mock = new MockKubernetes();
        try (KubernetesClient plain = mock.client()) {
            KubernetesClient client =
                    Moorage.clientBuilder().withConfig(plain.getConfiguration()).build();
            kubernetes = new KubernetesConnection(client, "test", "main");
        }
    }

    @AfterAll
    static void stop() {
        kubernetes.client().close();
        mock.close();
    }

    @Test
    void anUnreadableVolumeIsListedButNeitherServedNorChanged() {
        create(Volume.class, "good", "versioning: Enabled");
        create(Volume.class, "poison", "policy: {Effect: Deny}, lifecycle: [{id: all, expirationDays: 1}]");
        try (MoorageClient nodes = new MoorageClient(List.of("127.0.0.1:" + FreePorts.one()), 1);
                ClusterWatch watch = new ClusterWatch(kubernetes, () -> {})) {
            watch.start(PATIENCE);
            var volumes = new KubernetesVolumes(kubernetes, watch, new LiveCluster(nodes), new KubernetesErrors());

            assertThat(volumes.find("good")).isPresent();
            assertThatThrownBy(() -> volumes.find("poison")).hasMessageContainingAll("spec.policy", "kubectl describe");
            assertThatThrownBy(() -> volumes.update("poison", spec -> spec, VolumeSettings.Effect.ON_API_SERVERS))
                    .hasMessageContaining("spec.policy");
            assertThat(volumes.described()).hasSize(2).last().satisfies(listed -> {
                assertThat(listed.spec().lifecycle()).isEmpty();
                assertThat(listed.spec().policy()).isNotNull();
            });
            assertThat(volumes.all()).hasSize(2).last().satisfies(listed -> {
                assertThat(listed.phase()).isEqualTo(ManagedVolume.Phase.UNAVAILABLE);
                assertThat(listed.reason()).contains("spec.policy is {\"Effect\":\"Deny\"}, but must be a text");
            });
        }
    }

    @Test
    void anUnreadableUserIsSuspended() {
        create(StorageUser.class, "good", "clusterRole: Admin");
        create(StorageUser.class, "poison", "clusterRole: Admin, suspended: until-monday");
        try (KubernetesUsers users = new KubernetesUsers(kubernetes)) {
            users.start();
            await().atMost(PATIENCE).until(() -> users.all().size() == 2);
            assertThat(users.byName("good").orElseThrow().suspended()).isFalse();
            assertThat(users.byName("poison").orElseThrow().suspended()).isTrue();
        }
    }

    private static void create(Class<? extends HasMetadata> type, String name, String fields) {
        String yaml = "apiVersion: %s\nkind: %s\nmetadata: {name: %s}\nspec: {clusterRef: {name: main}, %s}"
                .formatted(HasMetadata.getApiVersion(type), HasMetadata.getKind(type), name, fields);
        KubernetesClient client = kubernetes.client();
        client.genericKubernetesResources(ResourceDefinitionContext.fromResourceType(type))
                .inNamespace(kubernetes.namespace())
                .resource(client.getKubernetesSerialization().unmarshal(yaml, GenericKubernetesResource.class))
                .create();
    }
}
