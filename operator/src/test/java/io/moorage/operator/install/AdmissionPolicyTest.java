package io.moorage.operator.install;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.NullValue;
import dev.cel.bundle.Cel;
import dev.cel.bundle.CelFactory;
import dev.cel.common.CelOptions;
import dev.cel.common.types.SimpleType;
import dev.cel.extensions.CelExtensions;
import dev.cel.parser.CelStandardMacro;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.ValidatingAdmissionPolicy;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.ValidatingAdmissionPolicySpec;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.Validation;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec;
import io.moorage.operator.common.Names;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Evaluates the policies for API servers as an API server of Kubernetes does. Reads them from the Kustomize base, which {@link HelmTest}
 * compares with the chart.
 */
class AdmissionPolicyTest {
    /** Fields that {@code io.moorage.api.kubernetes.KubernetesNodes} changes. */
    private static final List<String> CHANGED_BY_API_SERVERS = List.of("nodes", "maintenance");

    @SuppressWarnings("deprecation") // The replacement, plannerCelBuilder, evaluates with another runtime.
    private static final Cel CEL = CelFactory.standardCelBuilder()
            .setOptions(CelOptions.current().enableOptionalSyntax(true).build())
            .setStandardMacros(CelStandardMacro.STANDARD_MACROS)
            .addCompilerLibraries(CelExtensions.optional())
            .addRuntimeLibraries(CelExtensions.optional())
            .addVar("request", SimpleType.DYN)
            .addVar("object", SimpleType.DYN)
            .addVar("oldObject", SimpleType.DYN)
            .addVar("variables", SimpleType.DYN)
            .addVar("namespaceObject", SimpleType.DYN)
            .addVar("params", SimpleType.DYN)
            .build();

    private static ValidatingAdmissionPolicySpec policy;
    private static ValidatingAdmissionPolicySpec volumePolicy;
    private static ValidatingAdmissionPolicySpec userPolicy;
    private static ValidatingAdmissionPolicySpec liftingPolicy;

    @BeforeAll
    static void readPolicies() throws Exception {
        List<ValidatingAdmissionPolicySpec> policies = Arrays.stream(
                        Files.readString(ChartTest.ROOT.resolve("deploy/kustomize/base/operator.yaml"))
                                .split("\n---\n"))
                .filter(document -> document.contains("kind: ValidatingAdmissionPolicy\n"))
                .map(document -> Serialization.unmarshal(document, ValidatingAdmissionPolicy.class))
                .map(ValidatingAdmissionPolicy::getSpec)
                .toList();
        policy = policies.get(0);
        volumePolicy = policies.get(1);
        userPolicy = policies.get(2);
        liftingPolicy = policies.get(3);
    }

    @Test
    void warnsWhenASuspendedOrDeniedUserLosesASubject() throws Exception {
        String deniesAnn = "{\"Effect\": \"Deny\", \"Principal\": {\"AWS\": \"ann\"}}";
        Map<String, Object> active = ann(false, "ann");
        for (Object after : List.of(NullValue.NULL_VALUE, ann(false, "bob"), Map.of("spec", Map.of()))) {
            assertThat(passes(active, after, deniesAnn)).containsExactly(true, false);
            assertThat(passes(active, after, deniesAnn.replace("ann", "anne"))).containsOnly(true);
            assertThat(passes(active, after, deniesAnn.replace("Deny", "Allow")))
                    .containsOnly(true);
            assertThat(passes(ann(true, "ann"), after, "")).containsExactly(false, true);
        }
        assertThat(passes(ann(true, "ann"), active, deniesAnn)).containsOnly(true);
    }

    private static Map<String, Object> ann(boolean isSuspended, String person) {
        Map<String, Object> spec = Map.of(
                "clusterRef", Map.of("name", "main"),
                "suspended", isSuspended,
                "subjects", List.of(Map.of("kind", "User", "name", person)));
        return Map.of("metadata", Map.of("name", "ann"), "spec", spec);
    }

    /** Returns the results of the validations about a suspension and about a Deny. */
    private static List<Object> passes(Object before, Object after, String policyOfVolume) throws Exception {
        Map<String, Object> input = new HashMap<>(Map.of("oldObject", before, "object", after));
        input.put("params", Map.of("spec", Map.of("clusterRef", Map.of("name", "main"), "policy", policyOfVolume)));
        input.put(
                "variables",
                Map.of("lost", evaluate(liftingPolicy.getVariables().get(0).getExpression(), input)));
        return List.of(
                evaluate(liftingPolicy.getValidations().get(0).getExpression(), input),
                evaluate(liftingPolicy.getValidations().get(1).getExpression(), input));
    }

    static Stream<String> specFields() {
        return Arrays.stream(StorageClusterSpec.class.getRecordComponents()).map(component -> component.getName());
    }

    @ParameterizedTest
    @MethodSource("specFields")
    void refusesChangesOfAllFieldsButThoseThatApiServersChange(String field) throws Exception {
        Map<String, Object> without = Map.of("other", "same");
        Map<String, Object> with = Map.of("other", "same", field, "a");
        Map<String, Object> changed = Map.of("other", "same", field, "b");
        boolean allowed = CHANGED_BY_API_SERVERS.contains(field);

        assertThat(refusal(cluster(Map.of(), with), cluster(Map.of(), with))).isEmpty();
        assertThat(refusal(cluster(Map.of(), with), cluster(Map.of(), changed)).isEmpty())
                .isEqualTo(allowed);
        assertThat(refusal(cluster(Map.of(), without), cluster(Map.of(), with)).isEmpty())
                .isEqualTo(allowed);
        assertThat(refusal(cluster(Map.of(), with), cluster(Map.of(), without)).isEmpty())
                .isEqualTo(allowed);
    }

    @ParameterizedTest
    @ValueSource(strings = {"labels", "annotations", "finalizers", "ownerReferences"})
    void refusesChangesOfMetadata(String field) throws Exception {
        Map<String, Object> before = cluster(Map.of("resourceVersion", "1", field, Map.of("key", "a")), Map.of());

        assertThat(refusal(before, cluster(Map.of("resourceVersion", "2", field, Map.of("key", "a")), Map.of())))
                .isEmpty();
        assertThat(refusal(before, cluster(Map.of("resourceVersion", "2", field, Map.of("key", "b")), Map.of())))
                .hasValueSatisfying(message -> assertThat(message).contains("metadata"));
        assertThat(refusal(before, cluster(Map.of("resourceVersion", "2"), Map.of())))
                .isPresent();
    }

    @Test
    void allowsDroppingTheChoiceOfAutoscaling() throws Exception {
        Map<String, Object> before =
                cluster(Map.of("annotations", Map.of(DesiredNodes.ANNOTATION, "nodes=4,spec.nodes=3")), Map.of());

        assertThat(refusal(before, cluster(Map.of(), Map.of()))).isEmpty();
        assertThat(refusal(before, cluster(Map.of("annotations", Map.of("other", "a")), Map.of())))
                .isPresent();
    }

    @Test
    void appliesOnlyToApiServersOfTheCluster() throws Exception {
        StorageCluster main = new StorageCluster();
        main.setMetadata(new ObjectMetaBuilder().withName("main").build());

        assertThat(appliesTo("system:serviceaccount:storage:" + Names.api(main)))
                .isTrue();
        assertThat(appliesTo("system:serviceaccount:moorage-system:moorage")).isFalse();
        assertThat(appliesTo("admin")).isFalse();
    }

    @Test
    void apiServersMayKeepRestoreFromButNotSetIt() throws Exception {
        String rule = volumePolicy.getValidations().get(0).getExpression();
        Map<String, Object> plain = Map.of("spec", Map.of());
        Map<String, Object> restored = Map.of("spec", Map.of("restoreFrom", "ours"));
        Map<String, Object> redirected = Map.of("spec", Map.of("restoreFrom", "theirs"));

        assertThat(evaluate(rule, Map.of("oldObject", NullValue.NULL_VALUE, "object", plain)))
                .isEqualTo(true);
        assertThat(evaluate(rule, Map.of("oldObject", restored, "object", restored)))
                .isEqualTo(true);
        for (Object before : List.of(NullValue.NULL_VALUE, plain, restored)) {
            assertThat(evaluate(rule, Map.of("oldObject", before, "object", redirected)))
                    .isEqualTo(false);
        }
    }

    @Test
    void apiServersManageOnlyPlainUsersOfTheirCluster() throws Exception {
        Map<String, Object> own = Map.of("clusterRef", Map.of("name", "main"));
        Map<String, Object> foreign = Map.of("clusterRef", Map.of("name", "ain"));
        assertThat(List.of(mayChangeUser(null, own), mayChangeUser(own, own), mayChangeUser(own, null)))
                .containsOnly(true);
        assertThat(List.of(mayChangeUser(null, foreign), mayChangeUser(foreign, foreign), mayChangeUser(foreign, null)))
                .containsOnly(false);
        // The schema forbids adding or changing these fields later.
        for (String field : List.of("importKeyFrom", "secretName")) {
            Map<String, Object> naming = Map.of("clusterRef", Map.of("name", "main"), field, "backups");
            assertThat(mayChangeUser(null, naming)).isFalse();
            assertThat(mayChangeUser(naming, naming)).isTrue();
        }
    }

    @Test
    void deletingTheYamlOfAnInstallationKeepsWhatHoldsClustersAndTheGuardItself() throws Exception {
        List<HasMetadata> guard = new KubernetesSerialization()
                .unmarshal(Files.readString(ChartTest.CHART.resolve("crds/deletion-guard.yml")));
        assertThat(guard).hasSize(2).allMatch(part -> !part.getFinalizers().isEmpty());
        ValidatingAdmissionPolicySpec rules = ((ValidatingAdmissionPolicy) guard.get(0)).getSpec();
        Map<String, Object> labels = Map.of("moorage.io/deletion-guard", "true");
        Map<String, Object> allowed = Map.of("moorage.io/allow-deletion", "true");
        Map<String, Map<String, Object>> guarded = Map.of(
                "customresourcedefinitions", Map.of("name", "volumes.moorage.io"),
                "namespaces", Map.of("labels", labels),
                "storageclusters", Map.of("labels", labels));
        for (var each : guarded.entrySet()) {
            Map<String, Object> annotated = new HashMap<>(each.getValue());
            annotated.put("annotations", allowed);
            assertThat(mayDelete(rules, each.getKey(), each.getValue(), Map.of()))
                    .isFalse();
            assertThat(mayDelete(rules, each.getKey(), annotated, Map.of())).isTrue();
            assertThat(mayDelete(rules, each.getKey(), Map.of("name", "other.example.org"), Map.of()))
                    .isTrue();
        }
        assertThat(mayDelete(rules, "storageclusters", Map.of("labels", labels), Map.of("deletionTimestamp", "now")))
                .isTrue();
    }

    private static boolean mayDelete(
            ValidatingAdmissionPolicySpec rules,
            String resource,
            Map<String, Object> metadata,
            Map<String, Object> ofNamespace)
            throws Exception {
        Map<String, Object> values = Map.of(
                "request", Map.of("resource", Map.of("resource", resource)),
                "oldObject", Map.of("metadata", metadata),
                "namespaceObject", Map.of("metadata", ofNamespace));
        return !(boolean) evaluate(rules.getMatchConditions().get(0).getExpression(), values)
                || (boolean) evaluate(rules.getValidations().get(0).getExpression(), values);
    }

    /** A spec is null before a creation and after a deletion. */
    private static boolean mayChangeUser(Map<String, Object> before, Map<String, Object> after) throws Exception {
        Map<String, Object> values = Map.of(
                "request", Map.of("userInfo", Map.of("username", "system:serviceaccount:storage:main-api")),
                "oldObject", before == null ? NullValue.NULL_VALUE : Map.of("spec", before),
                "object", after == null ? NullValue.NULL_VALUE : Map.of("spec", after));
        for (Validation validation : userPolicy.getValidations()) {
            if (!(boolean) evaluate(validation.getExpression(), values)) {
                return false;
            }
        }
        return true;
    }

    private static Map<String, Object> cluster(Map<String, Object> metadata, Map<String, Object> spec) {
        return Map.of("metadata", metadata, "spec", spec);
    }

    /** Whether the policy checks an update of the StorageCluster "main" in the namespace "storage" by a user. */
    private static boolean appliesTo(String user) throws Exception {
        Map<String, Object> request =
                Map.of("userInfo", Map.of("username", user), "namespace", "storage", "name", "main");
        assertThat(policy.getMatchConditions()).hasSize(1);
        return (boolean) evaluate(policy.getMatchConditions().get(0).getExpression(), Map.of("request", request));
    }

    /** The message by which the policy refuses an update; empty if it allows it. */
    private static Optional<String> refusal(Map<String, Object> before, Map<String, Object> after) throws Exception {
        Map<String, Object> objects = Map.of("oldObject", before, "object", after);
        Map<String, Object> variables = new HashMap<>();
        for (var variable : policy.getVariables()) {
            variables.put(variable.getName(), evaluate(variable.getExpression(), objects));
        }
        for (Validation validation : policy.getValidations()) {
            if (!(boolean) evaluate(validation.getExpression(), Map.of("variables", variables))) {
                return Optional.of(validation.getMessage());
            }
        }
        return Optional.empty();
    }

    private static Object evaluate(String expression, Map<String, ?> values) throws Exception {
        return CEL.createProgram(CEL.compile(expression).getAst()).eval(values);
    }
}
