package io.moorage.operator.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.ValidationRules;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which rule admits a namespace, what the namespace owns by it, and the names of its buckets. */
class ClaimPermitTest {
    private static final KubernetesSerialization YAML = new KubernetesSerialization();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            namespaces: [shop]                                                                  | true
            namespaces: [shop-2]                                                                | false
            namespaceSelector: {}                                                               | true
            namespaceSelector: {matchLabels: {tier: web}}                                       | true
            namespaceSelector: {matchLabels: {tier: web, paid: gold}}                           | false
            namespaceSelector: {matchExpressions: [{key: tier, operator: In, values: [web]}]}    | true
            namespaceSelector: {matchExpressions: [{key: paid, operator: In, values: [web]}]}    | false
            namespaceSelector: {matchExpressions: [{key: tier, operator: NotIn, values: [web]}]} | false
            namespaceSelector: {matchExpressions: [{key: paid, operator: NotIn, values: [web]}]} | true
            namespaceSelector: {matchExpressions: [{key: tier, operator: Exists}]}               | true
            namespaceSelector: {matchExpressions: [{key: tier, operator: DoesNotExist}]}         | false
            namespaceSelector: {matchExpressions: [{key: tier, operator: exists}]}               | false
            namespaceSelector: {matchExpressions: [{operator: DoesNotExist}]}                    | false
            """)
    void aRuleMatchesAsASelectorOfKubernetesDoes(String rule, boolean matches) {
        assertThat(permit(rule).isPresent()).isEqualTo(matches);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            namespaces: [shop]                          | true
            namespaceSelector: {}                       | false
            namespaceSelector: {}, namespaces: [other]  | false
            namespaceSelector: {}, inheritBuckets: true | true
            """)
    void aNamespaceInheritsOnlyIfItsRuleSaysSo(String rule, boolean inherits) {
        ClaimPermit permit = permit(rule).orElseThrow();
        assertThat(permit.owns(new ClaimMark("shop", "a", "present"))).isTrue();
        assertThat(permit.owns(new ClaimMark("shop", "a", "former"))).isEqualTo(inherits);
        assertThat(permit.owns(new ClaimMark("other", "a", "present"))).isFalse();
    }

    @Test
    void theSettingsOfVolumesAreObeyedOrRefused() throws IOException {
        assertThat(withSettings("replicas: 5").volumeSpec().replicas()).isEqualTo(5);
        for (String field : List.of("replicaz", "cloneFrom", "policy")) {
            assertThatThrownBy(withSettings(field + ": {}")::volumeSpec)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(field);
        }
    }

    @Test
    void bucketNamesAreValidAndDistinct() {
        String longest = "a".repeat(19) + "-" + "a".repeat(42);
        assertThat(List.of(
                        newName("a-b", "c"),
                        newName("a", "b-c"),
                        newName("shop", "2026-logs"),
                        newName("1", "2"),
                        newName(longest + "1", "c"),
                        newName(longest + "2", "c"),
                        newName(longest, longest + "1"),
                        newName(longest, longest + "2")))
                .startsWith("a-b.c", "a.b-c")
                .doesNotHaveDuplicates()
                .allMatch(name -> name.length() <= 63 && name.matches(ValidationRules.DNS_SUBDOMAIN));
    }

    @Test
    void everyNewBucketIsAHostForHadoop() {
        for (int length = 1; length <= 63; length++) {
            for (String name : List.of("7".repeat(length), "n".repeat(length))) {
                String bucket = newName("s".repeat(40), name);
                assertThat(bucket).hasSizeLessThanOrEqualTo(63);
                assertThat(URI.create("s3a://" + bucket + "/key")).hasHost(bucket);
            }
        }
    }

    private static String newName(String namespace, String name) {
        return ClaimMark.bucketNames(namespace, name).getFirst();
    }

    private static ClaimPermit withSettings(String fields) {
        return permit("namespaces: [shop], volumeSpec: {" + fields + "}").orElseThrow();
    }

    private static Optional<ClaimPermit> permit(String rule) {
        return ClaimPermit.find(
                YAML.unmarshal("metadata: {name: main}\nspec: {bucketClaims: [{" + rule + "}]}", StorageCluster.class),
                YAML.unmarshal("metadata: {name: shop, uid: present, labels: {tier: web}}", Namespace.class));
    }
}
