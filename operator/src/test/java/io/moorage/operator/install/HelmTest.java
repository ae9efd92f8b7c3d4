package io.moorage.operator.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.cluster.resources.ClusterResources;
import io.moorage.operator.cluster.resources.ClusterResources.Evictions;
import io.moorage.operator.cluster.resources.ClusterResources.Platform;
import io.moorage.operator.cluster.resources.ClusterResources.ResourceInputs;
import io.moorage.protocol.BuildVersion;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Renders the chart with Helm. Skipped if {@code helm} is not on the PATH. */
class HelmTest {
    private static final String REFRESH =
            "./mvnw -q -pl operator -am test -Dtest=HelmTest -Dsurefire.failIfNoSpecifiedTests=false -Dmoorage.refresh=true";
    private static final Path OPERATOR = ChartTest.ROOT.resolve("deploy/kustomize/base/operator.yaml");
    private static final String HEADER = "# Generated from charts/moorage. Do not edit: " + REFRESH + "\n";

    private static final String INGRESS =
            "--set=ingress.enabled=true,ingress.cluster=main,ingress.host=files.example.org";

    @TempDir
    Path work;

    record Output(int code, String text) {}

    @BeforeAll
    static void helm() {
        assumeTrue(
                Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "helm"))),
                "there is no helm on the PATH");
    }

    static Stream<Path> good() {
        return ChartTest.good();
    }

    static Stream<ChartTest.Bad> bad() {
        return ChartTest.bad();
    }

    @ParameterizedTest
    @MethodSource("good")
    void rendersValidValues(Path values) throws Exception {
        Output lint = run("helm", "lint", "--strict", chart(), "-f", values.toString());
        assertThat(lint.code()).as(lint.text()).isZero();
        Output rendered = run("helm", "template", "moorage", chart(), "-n", "system", "-f", values.toString());
        assertThat(rendered.code()).as(rendered.text()).isZero();
        assertThat(rendered.text()).contains("io.moorage.operator.OperatorMain");
    }

    @ParameterizedTest
    @MethodSource("bad")
    void rejectsInvalidValuesNamingTheField(ChartTest.Bad bad) throws Exception {
        Output rendered =
                run("helm", "template", "moorage", chart(), "-f", bad.file().toString());
        assertThat(rendered.code()).isNotZero();
        assertThat(rendered.text()).contains("at '" + (bad.field().equals("/") ? "" : bad.field()) + "'");
    }

    @Test
    void admissionPolicyCoversTheWatchedNamespaces() throws Exception {
        Output rendered = run(
                "helm",
                "template",
                "moorage",
                chart(),
                "--set",
                "watchNamespaces={photos,films}",
                "--show-only",
                "templates/admissionpolicy.yaml");
        assertThat(rendered.text()).contains("values: [\"photos\",\"films\"]");
    }

    @Test
    void csiDriverReadsNoSecretsAndHasNoTokenOnMachines() throws Exception {
        String values = "csi.enabled=true,csi.snapshots=true,watchAllNamespaces=true";
        assertThat(run(
                                "helm",
                                "template",
                                "moorage",
                                chart(),
                                "--set",
                                values,
                                "--show-only",
                                "templates/csi/rbac.yaml")
                        .text())
                .contains("persistentvolumes", "storageusers")
                .doesNotContain("secrets");
        assertThat(run(
                                "helm",
                                "template",
                                "moorage",
                                chart(),
                                "--set",
                                values,
                                "--show-only",
                                "templates/csi/machines.yaml")
                        .text())
                .containsOnlyOnce("privileged: true")
                .contains("automountServiceAccountToken: false")
                .doesNotContain("automountServiceAccountToken: true", "serviceAccountToken:");
    }

    /** Helm looks up nothing without a Kubernetes, so a copy of the chart reads the present class from a file. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            operator.replicas=3                        |
            csi.storageClasses[0].reclaimPolicy=Retain |
            csi.storageClasses[0].name=other           |
            csi.storageClasses[0].reclaimPolicy=Delete | reclaimPolicy
            csi.storageClasses[0].exclusive=true       | parameters
            csi.driverName=other.example.org           | provisioner
            """)
    void refusesToChangeAStorageClass(String change, String field) throws Exception {
        String values = "--set=csi.enabled=true,csi.storageClasses[0].name=fast,csi.storageClasses[0].cluster=main,"
                + "csi.storageClasses[0].clusterNamespace=default";
        Path copy = work.resolve("chart");
        run("cp", "-r", chart(), copy.toString());
        Files.writeString(
                copy.resolve("fast"),
                render(values, "-n=default")
                        .all("StorageClass")
                        .findFirst()
                        .orElseThrow()
                        .toString());
        Path template = copy.resolve("templates/csi/driver.yaml");
        Files.writeString(
                template,
                Files.readString(template)
                        .replace(
                                "lookup \"storage.k8s.io/v1\" \"StorageClass\" \"\" (toString $name)",
                                "fromYaml ($.Files.Get $name)"));
        Output upgrade = run("helm", "template", "moorage", copy.toString(), "-n=default", values, "--set=" + change);
        assertThat(upgrade.text())
                .contains(field == null ? "kind: StorageClass" : "StorageClass fast has the " + field);
    }

    @Test
    void smallInstallationRequestsAtMost3GiB() throws Exception {
        StorageCluster cluster = Serialization.unmarshal(
                Files.readString(ChartTest.ROOT.resolve("deploy/examples/small-cluster.yaml")), StorageCluster.class);
        cluster.getMetadata().setNamespace("storage");
        Platform platform = new Platform(Optional.empty(), Optional.empty(), false);
        Stream<JsonNode> ofCluster = ClusterResources.of(
                        cluster,
                        new ResourceInputs(
                                "moorage:1",
                                cluster.getSpec().nodes(),
                                new Evictions(true, List.of()),
                                platform,
                                List.of()))
                .desired()
                .stream()
                .map(resource -> new KubernetesSerialization().convertValue(resource, JsonNode.class));
        Stream<JsonNode> ofChart = render("--values=" + ChartTest.CHART.resolve("values-small.yaml"))
                .all("Deployment");
        long bytes = 0;
        for (JsonNode object : Stream.concat(ofCluster, ofChart).toList()) {
            for (JsonNode container : object.at("/spec/template/spec/containers")) {
                JsonNode request = container.at("/resources/requests/memory");
                assertThat(container.at("/resources/limits/memory")).isEqualTo(request);
                bytes += object.at("/spec/replicas").asInt() * PromisedSpace.bytes(new Quantity(request.asText()));
            }
        }
        assertThat(cluster.getSpec().nodes()).isEqualTo(3);
        assertThat(bytes).isBetween(2L << 30, 3L << 30);
    }

    @Test
    void manualListsAllRights() throws Exception {
        String manual = Files.readString(ChartTest.ROOT.resolve("docs/reference/kubernetes-rights.md"));
        String included =
                manual.split("## What rights in Kubernetes include", 2)[1].split("\n##", 2)[0];
        String rights = included.lines()
                .filter(line -> line.startsWith("| "))
                .map(line -> line.split(" \\| ", 2)[0])
                .collect(Collectors.joining("\n"));
        try (Stream<Path> files = Files.list(ChartTest.CHART.resolve("crds"))) {
            files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".yaml"))
                    .forEach(name -> assertThat(rights).containsPattern("(?i)\\b" + name.split("\\.", 2)[0] + "\\b"));
        }
        Release release = render(
                "-n=moorage-system",
                "--api-versions=security.openshift.io/v1",
                "--set=watchNamespaces={storage},csi.enabled=true,csi.snapshots=true,serviceMonitor.enabled=true");
        assertThat(manual.split("## The rights of Moorage's accounts", 2)[1]
                        .split("\n##", 2)[0]
                        .lines()
                        .filter(line -> line.startsWith("| `")))
                .containsExactlyInAnyOrderElementsOf(release.rights());
    }

    @Test
    void rejectsStorageClassOfUnwatchedNamespace() throws Exception {
        String classes =
                "csi.storageClasses=[{\"name\": \"fast\", \"cluster\": \"main\", \"clusterNamespace\": \"films\"}]";
        assertThat(run("helm", "template", "moorage", chart(), "--set", "csi.enabled=true", "--set-json", classes)
                        .text())
                .contains("clusterNamespace of fast is films, which the operator does not watch");
    }

    @ParameterizedTest
    @CsvSource({
        "2026, true, ''",
        "null, 1e3, ''",
        "1.2, no, ''",
        "moorage, 007, 1e3",
        "moorage.with.dots.and.fifty-three-chara.cters-in-all0, a-namespace-of-sixty-three-characters-which-is-the-limit-for-it, ''"
    })
    void anyNameOfReleaseAndNamespaceGivesValidObjects(String name, String namespace, String override)
            throws Exception {
        Release release = Release.of(run(
                "helm",
                "template",
                name,
                chart(),
                "--namespace=" + namespace,
                "--values=" + ChartTest.CHART.resolve("ci/full-values.yaml"),
                "--api-versions=security.openshift.io/v1",
                "--set=watchNamespaces={photos," + namespace + "},fullnameOverride=" + override));

        assertThat(release.objects()).allSatisfy(object -> {
            assertThat(Release.name(object)).matches("[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]+)*");
            for (String field : List.of("name", "namespace", "serviceAccountName", "policyName", "value")) {
                assertThat(object.findValues(field)).allMatch(JsonNode::isTextual, field + " is text");
            }
            for (String field : List.of("labels", "matchLabels", "resourceNames", "args")) {
                assertThat(object.findValues(field).stream().flatMap(JsonNode::valueStream))
                        .allMatch(JsonNode::isTextual, field + " are text");
            }
        });
        assertThat(release.objects())
                .map(object -> object.path("kind") + " " + object.at("/metadata/namespace") + Release.name(object))
                .doesNotHaveDuplicates();
        List<String> services = release.all("Service").map(Release::name).toList();
        assertThat(services).hasSize(2).allMatch(service -> service.matches("[a-z][-a-z0-9]{0,62}"));
        assertThat(services).anySatisfy(service -> {
            assertThat(release.all("Pod").toList().toString()).contains("//" + service + "." + namespace + ".svc");
            assertThat(release.all("PrometheusRule").toList().toString()).contains("job=\\\"" + service + "\\\"");
        });
    }

    /** Sets every value for which the schema allows it, and those in the lists that it passes on unchecked. */
    @ParameterizedTest
    @ValueSource(strings = {"0", "20260101", "true", "false"})
    void textThatHelmTakesForANumberOrABooleanGivesTheSameRelease(String text) throws Exception {
        List<String> paths = new ArrayList<>(
                List.of(
                        "operator.tolerations[0].value",
                        "csi.tolerations[0].key",
                        "operator.topologySpreadConstraints[0].labelSelector.matchLabels.a",
                        "operator.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution[0].preference.matchExpressions[0].values[0]"));
        addTextValues(
                new ObjectMapper()
                        .readTree(ChartTest.CHART.resolve("values.schema.json").toFile()),
                "",
                paths);
        assertThat(paths).contains("image.tag", "watchNamespaces[0]", "operator.podLabels.a");
        // The two hosts of the Ingress must differ.
        assertThat(paths.remove("ingress.s3Host")).isTrue();
        String values = String.join("=" + text + ",", paths) + "=" + text;
        String rest = "--set=csi.enabled=true,csi.snapshots=true,ingress.enabled=true,serviceMonitor.enabled=true,"
                + "prometheusRule.enabled=true,dashboard.enabled=true,workloadIdentity.grants[0].url=s3://a";

        assertThat(render(rest, "--set=" + values)).isEqualTo(render(rest, "--set-string=" + values));
        assertThat(render(INGRESS, "--set=ingress.s3Host=" + text))
                .isEqualTo(render(INGRESS, "--set-string=ingress.s3Host=" + text));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            watchAllNamespaces=false                              | home
            watchAllNamespaces=true                               | home
            watchAllNamespaces=true,ingress.namespace=storage     | storage
            watchNamespaces={storage}                             | storage
            watchNamespaces={storage,home}                        | home
            watchNamespaces={storage,films},ingress.namespace=films | films
            watchNamespaces={storage,films}                       | ingress.namespace: the operator does not watch home
            watchNamespaces={storage},ingress.namespace=films     | ingress.namespace: the operator does not watch films
            ingress.s3Host=example.org                            | ingress.host: files.example.org is ingress.s3Host
            """)
    void ingressIsBesideItsClusterOrRefused(String values, String expected) throws Exception {
        Output rendered = run("helm", "template", "moorage", chart(), "--namespace=home", INGRESS, "--set=" + values);
        if (expected.startsWith("ingress.")) {
            assertThat(rendered.code()).isNotZero();
            assertThat(rendered.text()).contains(expected);
        } else {
            assertThat(Release.of(rendered).all("Ingress").map(ingress -> ingress.at("/metadata/namespace")))
                    .map(JsonNode::textValue)
                    .containsExactly(expected);
        }
    }

    private static void addTextValues(JsonNode schema, String path, List<String> paths) {
        if (schema.path("type").isArray()) {
            paths.add(path.substring(1));
        }
        schema.path("properties").forEachEntry((name, value) -> addTextValues(value, path + "." + name, paths));
        if (schema.path("additionalProperties").isObject()) {
            addTextValues(schema.path("additionalProperties"), path + ".a", paths);
        }
        if (schema.has("items")) {
            addTextValues(schema.path("items"), path + "[0]", paths);
        }
    }

    @Test
    void numbersInFilesKeepTheirDigitsOrAreRefused() throws Exception {
        Path values = Files.writeString(work.resolve("values.yaml"), "image: {tag: 20260101}\nwatchNamespaces: [null]");
        Release release = render("--values=" + values);
        assertThat(images(release)).containsOnly(ChartTest.home("registry") + "/moorage:20260101");
        assertThat(release.all("Role")
                        .map(role -> role.at("/metadata/namespace").textValue()))
                .contains("null");

        for (String lossy : List.of("1.10", "202601011200001234567")) {
            Files.writeString(values, "image: {tag: " + lossy + "}");
            assertThat(run("helm", "template", chart(), "--values=" + values).text())
                    .contains("image.tag: Helm has read the text as the number", "put it in quotes");
        }
    }

    /** release/manifests.py adds this annotation to the chart that it packs. */
    @Test
    void releasedChartPinsItsOwnImageAndNoOther() throws Exception {
        Path released = work.resolve("released");
        assertThat(run("cp", "-R", chart(), released.toString()).code()).isZero();
        String repository = ChartTest.home("registry") + "/moorage";
        String digest = "sha256:" + "a".repeat(64);
        String pinned = repository + ":" + BuildVersion.CURRENT + "@" + digest;
        Path metadata = released.resolve("Chart.yaml");
        Files.writeString(metadata, Files.readString(metadata) + "  moorage.io/image: " + pinned + "\n");

        String otherDigest = "sha256:" + "b".repeat(64);
        Map<String, String> imagesByValue = Map.of(
                "csi.enabled=false",
                pinned,
                "image.tag=2",
                repository + ":2",
                "image.digest=" + otherDigest,
                repository + "@" + otherDigest,
                "image.repository=mirror.example.org/moorage",
                "mirror.example.org/moorage:" + BuildVersion.CURRENT);
        for (Map.Entry<String, String> expected : imagesByValue.entrySet()) {
            Output rendered = run("helm", "template", "moorage", released.toString(), "--set=" + expected.getKey());
            assertThat(images(Release.of(rendered))).as(expected.getKey()).containsOnly(expected.getValue());
        }
    }

    private static Stream<String> images(Release release) {
        return release.workloads().flatMap(workload -> workload.findValuesAsText("image").stream());
    }

    @Test
    void driverRunsOnOpenShiftAndUnderSeLinux() throws Exception {
        Release release = render("--set=csi.enabled=true", "--api-versions=security.openshift.io/v1");
        assertThat(Platforms.refusedByOpenShift(release)).isEmpty();
        assertThat(Platforms.stoppedBySeLinux(release)).isEmpty();

        Release without = render(
                "--set=csi.enabled=true,rbac.create=false,csi.daemon.seLinuxType=",
                "--api-versions=security.openshift.io/v1");
        assertThat(Platforms.refusedByOpenShift(without)).containsExactly("moorage-csi-plugin", "moorage-csi-daemon");
        assertThat(Platforms.stoppedBySeLinux(without)).containsExactly("moorage-csi-daemon");
    }

    @Test
    void podsStayOutOfMeshesUnlessTheUserSaysOtherwise() throws Exception {
        Release release = render("--set=csi.enabled=true,operator.podLabels.sidecar\\.istio\\.io/inject=true");
        assertThat(release.workloads()).hasSize(6).allSatisfy(workload -> {
            JsonNode metadata = Release.pod(workload).path("metadata");
            assertThat(metadata.at("/labels/sidecar.istio.io~1inject").textValue())
                    .isEqualTo(String.valueOf(Release.name(workload).equals("moorage")));
            assertThat(metadata.at("/labels/istio.io~1dataplane-mode").asText()).isEqualTo("none");
            assertThat(metadata.at("/annotations/linkerd.io~1inject").asText()).isEqualTo("disabled");
        });
    }

    @Test
    void prometheusTakesItsTokenFromASecretThatMayReadMetrics() throws Exception {
        String monitored = "--set=csi.enabled=true,serviceMonitor.enabled=true";
        Release release = render(monitored);
        assertThat(release.all("ServiceMonitor")).hasSize(2).allSatisfy(monitor -> {
            assertThat(monitor.findValue("bearerTokenFile")).isNull();
            assertThat(release.all("Secret").map(Release::name))
                    .containsExactly(monitor.at("/spec/endpoints/0/authorization/credentials/name")
                            .asText());
        });
        assertThat(release.all("ClusterRole")
                        .map(role -> role.at("/rules/0/nonResourceURLs/0").asText()))
                .contains("/metrics");
        // The new token would have no rights, so an upgrade would end the scraping.
        assertThat(render(monitored, "--set=rbac.create=false").all("ServiceMonitor"))
                .allMatch(monitor -> monitor.findValue("bearerTokenFile") != null);
    }

    /** With {@code --reuse-values}, an upgrade lacks the values that the former chart did not have. */
    @Test
    void gkeAdmitsCriticalPodsAlsoAfterAnUpgrade() throws Exception {
        String critical = "--set=csi.enabled=true,operator.priorityClassName=system-cluster-critical";
        Release upgraded = render(critical, "--set=priorityQuota=null,csi.daemon.seLinuxType=null");
        assertThat(Platforms.refusedByGke(upgraded)).isEmpty();
        assertThat(Platforms.stoppedBySeLinux(upgraded)).isEmpty();

        assertThat(Platforms.refusedByGke(render(critical, "--set=priorityQuota.create=false")))
                .containsExactlyInAnyOrder(
                        "moorage", "moorage-csi-controller", "moorage-csi-plugin", "moorage-csi-daemon");
    }

    @Test
    void autopilotRefusesOnlyTheDriverAndTheReferenceSaysSo() throws Exception {
        assertThat(Platforms.refusedByAutopilot(render())).isEmpty();
        assertThat(Platforms.refusedByAutopilot(render("--set=csi.enabled=true")))
                .containsExactly("moorage-csi-plugin", "moorage-csi-daemon");
        assertThat(ChartTest.ROOT.resolve("docs/how-to/run-on-kubernetes.md"))
                .content()
                .contains("Autopilot refuses the CSI plugin and daemon");
    }

    /** deploy/e2e/tutorials.sh shows that Helm prints the warning. */
    @Test
    void uninstallationWarnsOfClaimsAndNeedsNoPod() throws Exception {
        Release release = render("--set=csi.enabled=true");
        JsonNode policy = release.all("ValidatingAdmissionPolicy")
                .filter(candidate ->
                        candidate.at("/spec/paramKind/kind").asText().equals("PersistentVolume"))
                .findFirst()
                .orElseThrow();

        assertThat(release.all("DaemonSet").map(Release::name))
                .contains(policy.at("/spec/matchConstraints/resourceRules/0/resourceNames/0")
                        .asText());
        assertThat(release.all("ValidatingAdmissionPolicyBinding")
                        .filter(binding ->
                                binding.at("/spec/policyName").asText().equals(Release.name(policy)))
                        .map(binding -> binding.at("/spec/validationActions").toString()))
                .containsExactly("[\"Warn\"]");
        assertThat(release.objects().stream().flatMap(object -> object.findValuesAsText("helm.sh/hook").stream()))
                .noneMatch(hook -> hook.contains("delete"));
    }

    /** Otherwise kubectl apply could not upgrade a rendered chart. */
    @Test
    void aJobWithAnotherPodHasAnotherName() throws Exception {
        List<String> names = new ArrayList<>();
        for (String values : List.of("image.tag=1", "image.tag=2", "image.tag=1,operator.nodeSelector.a=b")) {
            render("--set=" + values).all("Job").map(Release::name).forEach(names::add);
        }
        assertThat(names).hasSize(3).doesNotHaveDuplicates();
        assertThat(render("--set=image.tag=1,operator.replicas=3").all("Job").map(Release::name))
                .containsExactly(names.get(0));
    }

    @Test
    void kustomizeBaseIsUpToDate() throws Exception {
        Output rendered = run(
                "helm",
                "template",
                "moorage",
                chart(),
                "--namespace",
                "moorage-system",
                "--no-hooks",
                "--skip-tests",
                "--set",
                "definitions.apply=false,watchAllNamespaces=true");
        assertThat(rendered.code()).as(rendered.text()).isZero();
        // Helm 4 keeps blank lines at the end of a document, and Helm 3 drops them.
        String expected = HEADER + rendered.text().replaceAll("\n+(\n---\n|\n\\z)", "$1");
        if (Boolean.getBoolean("moorage.refresh")) {
            Files.writeString(OPERATOR, expected);
        }
        assertThat(Files.exists(OPERATOR) ? Files.readString(OPERATOR) : "")
                .as("%s is out of date; generate it by%n  %s", OPERATOR, REFRESH)
                .isEqualTo(expected);
    }

    private Release render(String... options) throws IOException, InterruptedException {
        return Release.of(run(Stream.concat(Stream.of("helm", "template", "moorage", chart()), Stream.of(options))
                .toArray(String[]::new)));
    }

    private static String chart() {
        return ChartTest.CHART.toString();
    }

    private Output run(String... command) throws IOException, InterruptedException {
        Path out = Files.createTempFile(work, "out", ".txt");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(out.toFile())
                .start();
        if (!process.waitFor(60, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new AssertionError(String.join(" ", command) + " does not finish");
        }
        return new Output(process.exitValue(), Files.readString(out, StandardCharsets.UTF_8));
    }
}
