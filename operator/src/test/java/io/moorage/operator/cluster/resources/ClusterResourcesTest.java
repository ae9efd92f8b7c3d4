package io.moorage.operator.cluster.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.rbac.PolicyRule;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.crds.ApiSpecBuilder;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.OidcIssuerBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.operator.cluster.resources.ClusterResources.Evictions;
import io.moorage.operator.cluster.resources.ClusterResources.ResourceInputs;
import io.moorage.operator.common.Names;
import io.moorage.protocol.errors.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Compares the objects of a cluster with approved files. */
class ClusterResourcesTest {
    private static final Path APPROVED = Path.of("src/test/resources/cluster-resources");
    private static final String REFRESH =
            "./mvnw -q -pl operator -am test -Dtest=ClusterResourcesTest -Dmoorage.refresh=true"
                    + " -Dsurefire.failIfNoSpecifiedTests=false";
    private static final YAMLMapper YAML = YAMLMapper.builder()
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES, YAMLGenerator.Feature.LITERAL_BLOCK_STYLE)
            .build();

    @Test
    void minimalClusterHasApprovedObjects() throws IOException {
        check("minimal-objects.yaml", ClusterResources.of(Examples.minimal(), Examples.LEAST));
    }

    @Test
    void fullClusterHasApprovedObjects() throws IOException {
        check("full-objects.yaml", ClusterResources.of(Examples.full(), Examples.MOST));
    }

    @Test
    void isDeterministic() {
        assertThat(ClusterResources.of(Examples.full(), Examples.MOST))
                .isEqualTo(ClusterResources.of(Examples.full(), Examples.MOST));
    }

    @Test
    void clusterOwnsAndLabelsEveryObject() {
        StorageCluster cluster = Examples.full();
        ClusterResources resources = ClusterResources.of(cluster, Examples.MOST);
        assertThat(resources.desired()).allSatisfy(object -> {
            assertThat(object.getMetadata().getNamespace()).isEqualTo("files");
            assertThat(object.getMetadata().getLabels()).containsEntry(Names.CLUSTER_LABEL, "main");
            assertThat(object.getMetadata().getOwnerReferences())
                    .singleElement()
                    .satisfies(owner -> {
                        assertThat(owner.getUid())
                                .isEqualTo(cluster.getMetadata().getUid());
                        assertThat(owner.getController()).isTrue();
                        assertThat(owner.getBlockOwnerDeletion()).isTrue();
                    });
        });
    }

    @Test
    void claimsOutliveClusterByDefault() {
        StatefulSet nodes = Examples.find(ClusterResources.of(Examples.minimal(), Examples.LEAST), StatefulSet.class);
        assertThat(nodes.getSpec().getVolumeClaimTemplates())
                .singleElement()
                .satisfies(claim ->
                        assertThat(claim.getMetadata().getOwnerReferences()).isEmpty());
        assertThat(nodes.getSpec().getPersistentVolumeClaimRetentionPolicy().getWhenDeleted())
                .isEqualTo("Retain");
    }

    @Test
    void configChangesPodTemplateAndNumberOfNodesDoesNot() {
        StorageCluster cluster = Examples.minimal();
        StatefulSet before = StorageNodeStatefulSet.of(cluster, Examples.LEAST);
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .config(Map.of("raft.election-timeout", "3s"))
                .build());
        assertThat(hash(StorageNodeStatefulSet.of(cluster, Examples.LEAST))).isNotEqualTo(hash(before));

        StorageCluster more = Examples.minimal();
        more.setSpec(StorageClusterSpecBuilder.builder(more.getSpec()).nodes(7).build());
        ResourceInputs seven = new ResourceInputs(
                "moorage:test", 7, new Evictions(true, List.of()), Examples.LEAST.platform(), List.of());
        assertThat(StorageNodeStatefulSet.of(more, seven).getSpec().getTemplate())
                .isEqualTo(before.getSpec().getTemplate());
    }

    @Test
    void apiServersMayReadTheClientSecretsOfIssuers() {
        StorageCluster cluster = Examples.minimal();
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .api(ApiSpecBuilder.builder()
                        .oidc(List.of(
                                OidcIssuerBuilder.builder()
                                        .clientSecretRef(new Reference("login"))
                                        .build(),
                                OidcIssuerBuilder.builder().build()))
                        .build())
                .build());
        assertThat(secretRules(ApiServerResources.role(cluster, List.of("one"))))
                .flatExtracting(PolicyRule::getResourceNames)
                .containsExactly("one", "login");
    }

    @Test
    void apiServersMayReadOnlyUserSecrets() {
        List<PolicyRule> without = secretRules(ApiServerResources.role(Examples.minimal(), List.of()));
        assertThat(without).isEmpty();
        assertThat(secretRules(ApiServerResources.role(Examples.minimal(), List.of("one"))))
                .singleElement()
                .satisfies(rule -> {
                    assertThat(rule.getVerbs()).containsExactly("get");
                    assertThat(rule.getResourceNames()).containsExactly("one");
                });
    }

    @Test
    void securityFieldsReachApiServers() {
        ClusterResources resources = ClusterResources.of(Examples.full(), Examples.MOST);
        assertThat(ApiServerResources.configFile(Examples.full()))
                .contains("trusted-proxies: \"10.0.0.0/8,fd00::1\"")
                .contains("allow: \"10.1.0.0/16,10.2.3.4\"")
                .contains("tls-directory: \"/etc/moorage-server-tls\"");
        PodSpec pod = Examples.find(resources, Deployment.class)
                .getSpec()
                .getTemplate()
                .getSpec();
        assertThat(pod.getVolumes())
                .filteredOn(volume -> volume.getSecret() != null)
                .extracting(volume -> volume.getSecret().getSecretName())
                .contains("files-tls", "main-api-tls");
        assertThat(pod.getContainers().get(0).getVolumeMounts())
                .extracting(VolumeMount::getMountPath)
                .contains("/etc/moorage-server-tls", "/etc/moorage-tls");
        // API servers read the issuers from the StorageCluster, and their CAs from ConfigMaps.
        assertThat(Examples.find(resources, Role.class).getRules())
                .filteredOn(rule -> rule.getResources().contains("configmaps"))
                .singleElement()
                .satisfies(rule -> {
                    assertThat(rule.getVerbs()).containsExactly("get");
                    assertThat(rule.getResourceNames()).containsExactly("login-ca");
                });
    }

    @Test
    void rejectsKeyThatIsAlsoSection() {
        StorageCluster cluster = Examples.minimal();
        cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                .config(Map.of("raft", "x", "raft.election-timeout", "3s"))
                .build());
        assertThatThrownBy(() -> ClusterResources.of(cluster, Examples.LEAST))
                .isInstanceOfSatisfying(
                        UnappliableException.class, e -> assertThat(e.reason()).isEqualTo(Reason.INVALID_CONFIG))
                .hasMessageContaining("spec.config")
                .hasMessageContaining("raft.election-timeout");
    }

    @Test
    void rejectsOnlyAMaxFormatBelowTheLastRelease() {
        StorageCluster cluster = Examples.minimal();
        StorageClusterSpecBuilder spec = StorageClusterSpecBuilder.builder(cluster.getSpec());
        cluster.setSpec(spec.config(Map.of("storage.max-format", "19")).build());
        ClusterResources.of(cluster, Examples.LEAST);
        cluster.setSpec(spec.config(Map.of("storage.max-format", "18")).build());
        assertThatThrownBy(() -> ClusterResources.of(cluster, Examples.LEAST))
                .isInstanceOf(UnappliableException.class)
                .hasMessageContainingAll("spec.config: storage.max-format is 18", "remove the key");
    }

    private static List<PolicyRule> secretRules(Role role) {
        return role.getRules().stream()
                .filter(rule -> rule.getResources().contains("secrets"))
                .toList();
    }

    private static String hash(StatefulSet set) {
        return set.getSpec().getTemplate().getMetadata().getAnnotations().get(StorageNodeStatefulSet.CONFIG_HASH);
    }

    private static void check(String file, ClusterResources resources) throws IOException {
        StringBuilder text = new StringBuilder();
        for (HasMetadata object : resources.desired()) {
            text.append(yaml(object));
        }
        for (HasMetadata object : resources.obsolete()) {
            text.append("---\n# obsolete: ")
                    .append(object.getKind())
                    .append(' ')
                    .append(object.getMetadata().getName())
                    .append('\n');
        }
        Path approved = APPROVED.resolve(file);
        if (Boolean.getBoolean("moorage.refresh")) {
            Files.writeString(approved, text);
        }
        assertThat(text.toString())
                .as("%s; if the change is meant, run %s", file, REFRESH)
                .isEqualTo(Files.readString(approved));
    }

    private static String yaml(HasMetadata object) throws IOException {
        ObjectMapper json = new ObjectMapper();
        return YAML.writeValueAsString(json.readValue(Serialization.asJson(object), Map.class));
    }
}
