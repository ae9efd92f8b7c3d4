package io.moorage.it;

import static io.moorage.it.RestClient.assertProblem;
import static io.moorage.it.RestClient.assertStatus;
import static io.moorage.it.RestClient.json;
import static io.moorage.it.RestClient.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ConditionBuilder;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.api.kubernetes.KubernetesControlPlane;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.Moorage;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec;
import io.moorage.crds.StorageClusterSpec.MaintenanceMode;
import io.moorage.crds.StorageClusterSpec.NodeAutoscaling;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.DeletedVolume;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.StorageSpecBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatusBuilder;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.KeyNotes;
import io.moorage.protocol.v1.NotedVolume;
import io.moorage.testkit.InProcessCluster;
import io.moorage.testkit.MockKubernetes;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The REST API for volumes and nodes, which reads and writes custom resources. */
class KubernetesRestTest {
    private static final String NAMESPACE = RestCluster.NAMESPACE;
    private static final String VOLUMES = "/apis/moorage.io/v1beta1/namespaces/storage/volumes";

    @TempDir
    static Path directory;

    private static RestCluster cluster;
    private static InProcessCluster nodes;
    private static MockKubernetes kubernetes;
    private static KubernetesClient admin;
    private static FakeOperator operator;
    private static RestClient rest;

    @BeforeAll
    static void start() throws Exception {
        cluster = new RestCluster(directory, RestCluster.LIMITS);
        nodes = cluster.nodes;
        kubernetes = cluster.kubernetes;
        admin = cluster.admin;
        operator = cluster.operator;
        rest = new RestClient(cluster.url());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @AfterEach
    void resumeOperator() {
        operator.setPaused(false);
    }

    @Test
    void theCacheServesCurrentBytesAndForgetsLockedAndDeletedVolumes() throws Exception {
        String volume = "/storage/volumes/cached";
        String file = volume + "/files/a";
        String first = "first ".repeat(50_000);
        String second = "other ".repeat(50_000);
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"cached\"}"), 201);
        long used = cacheMetric("used_bytes");
        long missed = cacheMetric("miss_bytes_total");
        long hit = cacheMetric("hit_bytes_total");
        for (String content : List.of(first, second)) {
            rest.send("PUT", file, content);
            assertThat(RestClient.text(rest.send("GET", file, null))).isEqualTo(content);
            assertThat(RestClient.text(rest.send("GET", file, null))).isEqualTo(content);
        }
        assertThat(RestClient.text(rest.send("GET", file, null, "Range", "bytes=131000-131199")))
                .isEqualTo(second.substring(131_000, 131_200));
        assertThat(cacheMetric("miss_bytes_total") - missed).isEqualTo(600_000);
        assertThat(cacheMetric("hit_bytes_total") - hit).isEqualTo(600_200);
        assertThat(cacheMetric("used_bytes") - used).isEqualTo(600_000);

        admin.resource(resource("cached")).editStatus(locked -> {
            locked.getStatus().conditions().get(0).setStatus("False");
            locked.getStatus().conditions().get(0).setReason(Moorage.KEY_UNAVAILABLE);
            return locked;
        });
        await().untilAsserted(() -> assertThat(cacheMetric("used_bytes")).isEqualTo(used));

        assertThat(RestClient.text(rest.send("GET", file, null))).isEqualTo(second);
        assertThat(cacheMetric("used_bytes") - used).isEqualTo(300_000);
        assertStatus(rest.send("DELETE", volume + "?force=true", null), 204);
        await().untilAsserted(() -> assertThat(cacheMetric("used_bytes")).isEqualTo(used));
    }

    private static long cacheMetric(String name) throws Exception {
        return (long) rest.metric("moorage_cache_" + name);
    }

    @Test
    void volumeIsCreatedShownChangedAndDeletedThroughItsResource() throws Exception {
        String body = "{\"name\":\"photos\",\"quota\":{\"bytes\":2000000},\"labels\":{\"team\":\"a\"}}";
        HttpResponse<byte[]> made = rest.send("POST", "/storage/volumes", body);
        assertStatus(made, 201);
        assertThat(made.headers().firstValue("Location")).contains("/storage/volumes/photos");
        Volume resource = resource("photos");
        assertThat(resource.getSpec().clusterRef().name()).isEqualTo("local");
        assertThat(resource.getSpec().size().getNumericalAmount().longValue()).isEqualTo(2_000_000);
        assertThat(resource.getSpec().replicas()).isEqualTo(3);
        assertThat(resource.getMetadata().getLabels()).containsEntry("team", "a");
        assertStatus(rest.send("POST", "/storage/volumes", body), 200);
        assertProblem(rest.send("POST", "/storage/volumes", "{\"name\":\"photos\"}"), 409, "already-exists");

        assertStatus(rest.send("PUT", "/storage/volumes/photos/files/a/b", "hello"), 201);
        JsonNode shown = json(rest.send("GET", "/storage/volumes/photos", null));
        assertThat(shown.at("/status/phase").asText()).isEqualTo("Ready");
        assertThat(shown.at("/status/replicas")).hasSize(3);
        await().untilAsserted(() -> assertThat(json(rest.send("GET", "/storage/volumes/photos", null))
                        .at("/usage/bytes")
                        .asLong())
                .isEqualTo(5));
        assertStatus(
                rest.send("PATCH", "/storage/volumes/photos", "{\"quota\":{\"entries\":1},\"consistency\":\"strong\"}"),
                200);
        assertProblem(rest.send("PUT", "/storage/volumes/photos/files/c", "x"), 507, "quota-exceeded");
        assertStatus(rest.send("PATCH", "/storage/volumes/photos", "{\"quota\":{\"bytes\":0,\"entries\":0}}"), 200);
        assertThat(resource("photos").getSpec().size()).isNull();
        assertStatus(rest.send("PUT", "/storage/volumes/photos/files/c", "x"), 201);

        assertProblem(rest.send("DELETE", "/storage/volumes/photos", null), 409, "not-empty");
        assertStatus(rest.send("GET", "/storage/volumes/photos/files/a/b", null), 200);
        assertStatus(rest.send("DELETE", "/storage/volumes/photos?force=true", null), 204);
        assertThat(resource("photos")).isNull();
        assertProblem(rest.send("GET", "/storage/volumes/photos", null), 404, "volume-not-found");
        assertProblem(rest.send("GET", "/storage/volumes/photos/files/a/b", null), 404, "volume-not-found");
        assertProblem(rest.send("DELETE", "/storage/volumes/photos", null), 404, "volume-not-found");
        assertProblem(rest.send("PATCH", "/storage/volumes/photos", "{\"labels\":{}}"), 404, "volume-not-found");
    }

    @Test
    void newVolumeTakesEverySettingThatCanBeChanged() throws Exception {
        String body = "{\"name\":\"windowed\",\"historyWindowSeconds\":5400,\"changes\":{\"maxCount\":7},"
                + "\"compression\":\"lz4\"}";
        assertStatus(rest.send("POST", "/storage/volumes", body), 201);
        Volume created = resource("windowed");
        assertThat(created.getSpec().historyWindow()).isEqualTo("1h30m");
        assertThat(created.getSpec().changes().maxCount()).isEqualTo(7);
        assertThat(created.getMetadata().getAnnotations()).containsEntry("moorage.io/chosen-settings", "compression");
        assertStatus(rest.send("POST", "/storage/volumes", body), 200);
        assertProblem(rest.send("POST", "/storage/volumes", body.replace("5400", "60")), 409, "already-exists");
        // This operator applies the settings, but encrypts nothing.
        assertStatus(
                rest.send("PATCH", "/storage/volumes/windowed?wait=300ms", "{\"encryption\":{\"keySecret\":\"k\"}}"),
                202);
        assertStatus(rest.send("DELETE", "/storage/volumes/windowed", null), 204);
    }

    @Test
    void deletedNameIsFreeAtOnceAlsoWithoutAnOperator() throws Exception {
        for (int i = 0; i < 3; i++) {
            assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"again\"}"), 201);
            assertProblem(rest.send("GET", "/storage/volumes/again/files/a", null), 404, "not-found");
            assertStatus(rest.send("PUT", "/storage/volumes/again/files/a", "x"), 201);
            operator.setPaused(true);
            assertStatus(rest.send("DELETE", "/storage/volumes/again?force=true", null), 204);
            operator.setPaused(false);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {VolumeMarks.BOUND_CLAIM, VolumeMarks.BOUND_SNAPSHOT})
    void volumeOfABoundClaimOrSnapshotIsDeletedOnlyOnPurpose(String mark) throws Exception {
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"claimed\"}"), 201);
        assertStatus(rest.send("PUT", "/storage/volumes/claimed/files/a", "x"), 201);
        annotate("claimed", mark, "shop/uploads");
        assertProblem(rest.send("DELETE", "/storage/volumes/claimed?force=true", null), 423, "locked");
        assertStatus(rest.send("GET", "/storage/volumes/claimed/files/a", null), 200);
        annotate("claimed", VolumeMarks.ALLOW_DELETION, "true");
        assertStatus(rest.send("DELETE", "/storage/volumes/claimed?force=true", null), 204);
    }

    private void annotate(String volume, String name, String value) {
        admin.resource(resource(volume)).unlock().edit(present -> {
            present.getMetadata().getAnnotations().put(name, value);
            return present;
        });
    }

    @Test
    void dataOfDeletedVolumeCanBeDeletedAtOnce() throws Exception {
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"remains\"}"), 201);
        assertStatus(rest.send("PUT", "/storage/volumes/remains/files/a", "x"), 201);
        admin.resource(resource("remains")).delete();
        await().untilAsserted(() ->
                assertProblem(rest.send("GET", "/storage/volumes/remains", null), 404, "volume-not-found"));
        assertProblem(rest.send("DELETE", "/storage/volumes/remains", null), 409, "not-empty");
        assertStatus(rest.send("DELETE", "/storage/volumes/remains?force=true", null), 204);
        assertProblem(rest.send("DELETE", "/storage/volumes/remains?force=true", null), 404, "volume-not-found");
    }

    @Test
    void deletedVolumesAreListedAsTheClusterReportsThem() throws Exception {
        var clusters =
                admin.resources(StorageCluster.class).inNamespace(NAMESPACE).withName("local");
        clusters.editStatus(local -> {
            local.setStatus(StorageClusterStatusBuilder.builder(local.getStatus())
                    .deletedVolumes(List.of(new DeletedVolume(
                            "former",
                            GroupId.random().toString(),
                            3L,
                            300L,
                            "2030-01-01T00:00:00Z",
                            "2030-01-02T00:00:00Z",
                            null)))
                    .build());
            return local;
        });
        await().untilAsserted(() -> {
            JsonNode items = json(rest.send("GET", "/storage/volumes?deleted=true", null))
                    .get("items");
            assertThat(items).hasSize(1);
            assertThat(items.at("/0/name").asText()).isEqualTo("former");
            assertThat(items.at("/0/usage/entries").asLong()).isEqualTo(3);
            assertThat(items.at("/0/status/phase").asText()).isEqualTo("Deleted");
            assertThat(items.at("/0/status/reason").asText()).contains("2030-01-02T00:00:00Z");
        });
    }

    @Test
    void deletedVolumesAreListedAlsoIfTheStatusIsFull() throws Exception {
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"living\"}"), 201);
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"beyond\"}"), 201);
        admin.resource(resource("beyond")).delete();
        reportDeleted(StorageClusterStatus.MAX_DELETED_VOLUMES);
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(json(rest.send("GET", "/storage/volumes?deleted=true", null))
                                .findValuesAsText("name"))
                        .contains("former-99", "beyond")
                        .doesNotContain("living", "system"));
        reportDeleted(0);
        assertStatus(rest.send("DELETE", "/storage/volumes/beyond?force=true", null), 204);
    }

    private void reportDeleted(int count) {
        // Each group that does not exist delays the listing by a timeout.
        String group = GroupId.random().toString();
        admin.resources(StorageCluster.class)
                .inNamespace(NAMESPACE)
                .withName("local")
                .editStatus(local -> {
                    local.setStatus(StorageClusterStatusBuilder.builder(local.getStatus())
                            .deletedVolumes(IntStream.range(0, count)
                                    .mapToObj(i -> new DeletedVolume("former-" + i, group, 0L, 0L, null, null, null))
                                    .toList())
                            .build());
                    return local;
                });
    }

    @Test
    void keyOfAVolumeIsReportedAsInUseAtOnceAfterItsDeletion() throws Exception {
        GroupId group = nodes.encryptedVolume("retained").volume().group();
        KeyNotes notes = KeyNotes.newBuilder()
                .addVolumes(NotedVolume.newBuilder().setName("retained"))
                .build();
        nodes.serviceAddresses().forEach(address -> nodes.client().admin().setKeyNotes(address, group, notes));
        // Neither a Volume nor the cluster's status names it.
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(json(rest.send("GET", "/storage/volumes?deleted=true", null))
                                .get("items"))
                        .anyMatch(item -> item.get("name").asText().equals("retained") && item.has("encryption")));
        assertStatus(rest.send("DELETE", "/storage/volumes/retained?force=true", null), 204);
        assertThat(json(rest.send("GET", "/storage/volumes?deleted=true", null)).findValuesAsText("name"))
                .doesNotContain("retained");
    }

    @Test
    void slowChangesAreAnswered202WithALinkToWaitAt() throws Exception {
        operator.setPaused(true);
        HttpResponse<byte[]> accepted = rest.send("POST", "/storage/volumes?wait=100ms", "{\"name\":\"slow\"}");
        assertStatus(accepted, 202);
        assertThat(accepted.headers().firstValue("Location")).contains("/storage/volumes/slow");
        assertThat(accepted.headers().firstValue("Link")).contains("</storage/volumes/slow?wait=30s>; rel=\"monitor\"");
        assertThat(json(accepted).at("/status/phase").asText()).isEqualTo("Pending");
        assertThat(json(accepted).get("group").isNull()).isTrue();
        assertProblem(rest.send("PUT", "/storage/volumes/slow/files/f", "x"), 503, "unavailable");
        operator.setPaused(false);
        HttpResponse<byte[]> watched = rest.send("GET", "/storage/volumes/slow?wait=30s", null);
        assertThat(json(watched).at("/status/phase").asText()).isEqualTo("Ready");
        assertStatus(rest.send("PUT", "/storage/volumes/slow/files/f", "x"), 201);

        operator.setPaused(true);
        HttpResponse<byte[]> patched =
                rest.send("PATCH", "/storage/volumes/slow?wait=0s", "{\"quota\":{\"entries\":7}}");
        assertStatus(patched, 202);
        admin.resource(resource("slow")).unlock().edit(volume -> {
            volume.addFinalizer("example.org/slow");
            return volume;
        });
        HttpResponse<byte[]> deleted = rest.send("DELETE", "/storage/volumes/slow?force=true&wait=100ms", null);
        assertStatus(deleted, 202);
        assertThat(json(deleted).at("/status/phase").asText()).isEqualTo("Deleting");
        await().untilAsserted(() ->
                assertProblem(rest.send("GET", "/storage/volumes/slow/files/f", null), 404, "volume-not-found"));
        assertProblem(rest.send("POST", "/storage/volumes?wait=0s", "{\"name\":\"slow\"}"), 409, "already-exists");
        admin.resource(resource("slow")).unlock().edit(volume -> {
            volume.removeFinalizer("example.org/slow");
            return volume;
        });
        assertProblem(rest.send("GET", "/storage/volumes/slow?wait=30s", null), 404, "volume-not-found");
    }

    @ParameterizedTest
    @CsvSource({"10", "-1s", "61s", "2m", "soon", "''"})
    void invalidWaitIsRefused(String wait) throws Exception {
        assertProblem(rest.send("GET", "/storage/volumes/any?wait=" + wait, null), 400, "invalid-argument");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"name\":\"Bad_Name\"}         | volume name 'Bad_Name'",
                "{\"name\":\"system\"}           | reserved",
                "{\"name\":\"x\",\"replicas\":2} | must be odd",
                "{\"nmae\":\"x\"}              | 'nmae' is not known",
                "{\"name\":\"x\",\"consistency\":\"often\"} | must be strong, quorum or eventual",
                "{\"name\":                    | not JSON",
                "{}                            | 'name' is missing"
            })
    void invalidVolumesAreRefused(String body, String detail) throws Exception {
        HttpResponse<byte[]> response = rest.send("POST", "/storage/volumes", body);
        assertProblem(response, 400, "invalid-argument");
        assertThat(json(response).get("detail").asText()).contains(detail);
    }

    @Test
    void schemaErrorsNameTheFieldOfTheRequest() throws Exception {
        Status refused = new StatusBuilder()
                .withStatus("Failure")
                .withCode(422)
                .withReason("Invalid")
                .withMessage("Volume.moorage.io \"tiny\" is invalid: ...")
                .withNewDetails()
                .addNewCause("spec.size", "Invalid value: must be a quantity of at least 1Mi", "FieldValueInvalid")
                .addNewCause("spec.replicas", "Invalid value: 9", "FieldValueInvalid")
                .endDetails()
                .build();
        kubernetes
                .server()
                .expect()
                .post()
                .withPath(VOLUMES)
                .andReturn(422, refused)
                .once();
        HttpResponse<byte[]> response =
                rest.send("POST", "/storage/volumes", "{\"name\":\"tiny\",\"quota\":{\"bytes\":10}}");
        assertProblem(response, 400, "invalid-argument");
        assertThat(json(response).get("detail").asText())
                .contains("quota.bytes: must be a quantity of at least 1Mi")
                .contains("replicas: 9");
    }

    @Test
    void missingPermissionOfTheServerIs503AndHidesItsServiceAccount() throws Exception {
        Status forbidden = new StatusBuilder()
                .withStatus("Failure")
                .withCode(403)
                .withReason("Forbidden")
                .withMessage(
                        "volumes.moorage.io is forbidden: User \"system:serviceaccount:storage:local-api\" cannot create"
                                + " resource \"volumes\" in API group \"moorage.io\" in the namespace \"storage\"")
                .build();
        kubernetes
                .server()
                .expect()
                .post()
                .withPath(VOLUMES)
                .andReturn(403, forbidden)
                .once();
        HttpResponse<byte[]> response = rest.send("POST", "/storage/volumes", "{\"name\":\"forbidden\"}");
        assertProblem(response, 503, "unavailable");
        assertThat(json(response).get("detail").asText())
                .contains("log names the missing permission")
                .doesNotContain("serviceaccount");
    }

    @Test
    void refusalByAnAdmissionPolicyIsPassedOn() throws Exception {
        Status exceeded = new StatusBuilder()
                .withStatus("Failure")
                .withCode(403)
                .withReason("Forbidden")
                .withMessage("volumes.moorage.io \"many\" is forbidden: exceeded quota: count")
                .build();
        kubernetes
                .server()
                .expect()
                .post()
                .withPath(VOLUMES)
                .andReturn(403, exceeded)
                .once();
        HttpResponse<byte[]> response = rest.send("POST", "/storage/volumes", "{\"name\":\"many\"}");
        assertProblem(response, 503, "unavailable");
        assertThat(json(response).get("detail").asText()).contains("exceeded quota: count");
    }

    @Test
    void volumeWithARefusedSizeIsDegradedAndUsable() throws Exception {
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"modest\"}"), 201);
        operator.setPaused(true);
        admin.resource(resource("modest")).unlock().editStatus(volume -> {
            volume.setStatus(VolumeStatusBuilder.builder(volume.getStatus())
                    .conditions(List.of(new ConditionBuilder()
                            .withType(Moorage.DEGRADED)
                            .withStatus("True")
                            .withReason(Moorage.OVERCOMMITTED)
                            .withMessage("spec.size is too large")
                            .build()))
                    .build());
            return volume;
        });
        await().untilAsserted(() -> {
            JsonNode status =
                    json(rest.send("GET", "/storage/volumes/modest", null)).get("status");
            assertThat(status.get("phase").asText()).isEqualTo("Degraded");
            assertThat(status.get("reason").asText()).isEqualTo("spec.size is too large");
        });
        assertStatus(rest.send("PUT", "/storage/volumes/modest/files/f", "x"), 201);
    }

    @Test
    void sizeBeyondTheOvercommitLimitIsRefusedAndLeavesNothing() throws Exception {
        String thin = "{\"name\":\"thin\",\"quota\":{\"bytes\":2000000}}";
        assertStatus(rest.send("POST", "/storage/volumes", thin), 201);
        var resource = admin.resources(StorageCluster.class)
                .inNamespace(ApiServerFixture.NAMESPACE)
                .withName("local");
        StorageCluster before = resource.get();
        try {
            changeCluster(
                    StorageClusterSpecBuilder.builder(before.getSpec())
                            .storage(StorageSpecBuilder.builder()
                                    .overcommitPercent(100)
                                    .build())
                            .build(),
                    StorageClusterStatusBuilder.builder(before.getStatus())
                            .nodes(before.getStatus().nodes().stream()
                                    .map(node -> NodeStatusBuilder.builder(node)
                                            .capacityBytes(1000L)
                                            .build())
                                    .toList())
                            .conditions(List.of(new ConditionBuilder()
                                    .withType(Moorage.SPACE_LOW)
                                    .withStatus("True")
                                    .withMessage("low")
                                    .build()))
                            .build(),
                    "low");
            assertProblem(rest.send("POST", "/storage/volumes", thin.replace("thin", "thick")), 507, "quota-exceeded");
            assertThat(resource("thick")).isNull();
            assertProblem(
                    rest.send("PATCH", "/storage/volumes/thin", "{\"quota\":{\"bytes\":3000000}}"),
                    507,
                    "quota-exceeded");
            assertStatus(rest.send("POST", "/storage/volumes", thin), 200);
            assertStatus(rest.send("PUT", "/storage/volumes/thin/files/f", "x"), 201);
        } finally {
            changeCluster(before.getSpec(), before.getStatus(), "");
        }
    }

    /** Returns when the API server shows the warning of the status. */
    private static void changeCluster(StorageClusterSpec spec, StorageClusterStatus status, String spaceWarning) {
        var resource = admin.resources(StorageCluster.class)
                .inNamespace(ApiServerFixture.NAMESPACE)
                .withName("local");
        resource.edit(changed -> {
            changed.setSpec(spec);
            return changed;
        });
        resource.editStatus(changed -> {
            changed.setStatus(status);
            return changed;
        });
        await().atMost(Duration.ofSeconds(60))
                .until(() -> json(rest.send("GET", "/storage/health", null))
                        .get("spaceWarning")
                        .asText()
                        .equals(spaceWarning));
    }

    @Test
    void conflictingChangeIsRetriedFiveTimesAndThenReported() throws Exception {
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"busy\"}"), 201);
        Status conflict = new StatusBuilder()
                .withStatus("Failure")
                .withCode(409)
                .withReason("Conflict")
                .withMessage("the object has been modified")
                .build();
        kubernetes
                .server()
                .expect()
                .patch()
                .withPath(VOLUMES + "/busy")
                .andReturn(409, conflict)
                .once();
        assertStatus(rest.send("PATCH", "/storage/volumes/busy", "{\"quota\":{\"entries\":5}}"), 200);
        kubernetes
                .server()
                .expect()
                .patch()
                .withPath(VOLUMES + "/busy")
                .andReturn(409, conflict)
                .times(6);
        assertProblem(rest.send("PATCH", "/storage/volumes/busy", "{\"quota\":{\"entries\":6}}"), 409, "conflict");
        assertStatus(rest.send("PATCH", "/storage/volumes/busy", "{\"quota\":{\"entries\":6}}"), 200);
    }

    @Test
    void labelsOfOtherToolsAreKept() throws Exception {
        assertStatus(
                rest.send(
                        "POST",
                        "/storage/volumes",
                        "{\"name\":\"labelled\",\"labels\":{\"team\":\"a\",\"tier\":\"1\"}}"),
                201);
        admin.resource(resource("labelled")).unlock().edit(volume -> {
            volume.getMetadata().getLabels().put("app.kubernetes.io/instance", "release");
            return volume;
        });
        assertStatus(rest.send("PATCH", "/storage/volumes/labelled", "{\"labels\":{\"team\":\"b\"}}"), 200);
        assertThat(resource("labelled").getMetadata().getLabels())
                .isEqualTo(Map.of("team", "b", "app.kubernetes.io/instance", "release"));
        for (int i = 0; i < 50; i++) {
            JsonNode answer =
                    json(rest.send("PATCH", "/storage/volumes/labelled", "{\"labels\":{\"team\":\"t" + i + "\"}}"));
            assertThat(answer.at("/labels/team").asText()).isEqualTo("t" + i);
        }
    }

    @Test
    void volumesOfOtherClustersAreInvisible() throws Exception {
        Volume other = new Volume();
        other.setMetadata(new ObjectMetaBuilder()
                .withName("foreign")
                .withNamespace(NAMESPACE)
                .build());
        other.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference("elsewhere"))
                .build());
        admin.resource(other).create();
        assertProblem(rest.send("GET", "/storage/volumes/foreign", null), 404, "volume-not-found");
        assertProblem(rest.send("PUT", "/storage/volumes/foreign/files/f", "x"), 404, "volume-not-found");
        assertProblem(rest.send("DELETE", "/storage/volumes/foreign?force=true", null), 404, "volume-not-found");
        HttpResponse<byte[]> taken = rest.send("POST", "/storage/volumes", "{\"name\":\"foreign\"}");
        assertProblem(taken, 409, "already-exists");
        assertThat(json(taken).get("detail").asText()).contains("another StorageCluster");
        assertThat(text(rest.send("GET", "/storage/volumes", null))).doesNotContain("foreign");
        assertThat(resource("foreign")).isNotNull();
    }

    @Test
    void nodesAreCordonedDrainedAndScaledThroughTheStorageCluster() throws Exception {
        JsonNode listed = json(rest.send("GET", "/storage/nodes", null)).get("items");
        assertThat(listed).hasSize(3);
        assertThat(listed.get(0).get("name").asText()).isEqualTo("node-0");
        assertThat(listed.get(0).get("state").asText()).isEqualTo("Ready");
        HttpResponse<byte[]> cordoned = rest.send("POST", "/storage/nodes/node-1/cordon", null);
        assertThat(json(cordoned).get("cordoned").asBoolean()).isTrue();
        assertThat(json(cordoned).get("maintenance").asText()).isEqualTo("cordoned");
        assertThat(storageCluster().getSpec().maintenance())
                .singleElement()
                .matches(entry -> entry.node().equals("node-1") && entry.mode() == MaintenanceMode.CORDON);
        assertThat(json(rest.send("POST", "/storage/nodes/node-1/uncordon", null))
                        .get("cordoned")
                        .asBoolean())
                .isFalse();
        assertThat(storageCluster().getSpec().maintenance()).isEmpty();
        assertProblem(rest.send("POST", "/storage/nodes/node-1/drain", null), 409, "unsafe");
        assertProblem(rest.send("POST", "/storage/nodes/node-9/cordon", null), 404, "not-found");
        assertProblem(rest.send("POST", "/storage/nodes/node-9/drain", null), 404, "not-found");

        assertProblem(rest.send("POST", "/storage/nodes", "{\"count\":0}"), 400, "invalid-argument");
        assertProblem(rest.send("POST", "/storage/nodes", "{\"count\":2}"), 409, "unsafe");
        assertThat(storageCluster().getSpec().nodes()).isEqualTo(3);
    }

    @Test
    void maintenanceOfANodeIsChangedByPatchAndPut() throws Exception {
        assertThat(maintenance("PATCH", "{\"maintenance\":\"cordoned\"}")).isEqualTo("cordoned");
        assertThat(maintenance("PATCH", "{}")).isEqualTo("cordoned");
        assertThat(maintenance("PUT", "{}")).isEqualTo("none");
        assertProblem(rest.send("PUT", "/storage/nodes/node-1", "{\"maintenance\":\"drained\"}"), 409, "unsafe");
        assertProblem(rest.send("PUT", "/storage/nodes/node-1", "{\"maintenance\":\"x\"}"), 400, "invalid-argument");
        assertProblem(rest.send("PUT", "/storage/nodes/node-9", "{}"), 404, "not-found");
    }

    private static String maintenance(String method, String body) throws Exception {
        return json(rest.send(method, "/storage/nodes/node-1", body))
                .path("maintenance")
                .asText();
    }

    @Test
    void nodesAreAddedAndRemovedAtTheEnd() throws Exception {
        for (int nodes = 4; nodes <= 5; nodes++) {
            HttpResponse<byte[]> added = rest.send("POST", "/storage/nodes", nodes == 4 ? null : "{}");
            assertStatus(added, 202);
            String name = "local-node-" + (nodes - 1);
            assertThat(json(added).path("name").asText()).isEqualTo(name);
            assertThat(added.headers().firstValue("Location")).contains("/storage/nodes/" + name);
            assertThat(json(rest.send("GET", "/storage/nodes/" + name, null))
                            .path("state")
                            .asText())
                    .isEqualTo("Unreachable");
            assertThat(storageCluster().getSpec().nodes()).isEqualTo(nodes);
        }
        HttpResponse<byte[]> inBetween = rest.send("DELETE", "/storage/nodes/local-node-3", null);
        assertProblem(inBetween, 409, "unsafe");
        assertThat(json(inBetween).path("detail").asText())
                .contains("remove local-node-4 instead", "/storage/nodes/local-node-3/drain");
        HttpResponse<byte[]> removed = rest.send("DELETE", "/storage/nodes/local-node-4", null);
        assertStatus(removed, 202);
        assertProblem(rest.send("GET", removed.headers().firstValue("Location").orElseThrow(), null), 404, "not-found");
        assertThat(json(rest.send("POST", "/storage/nodes", "{\"count\":3}"))
                        .path("name")
                        .asText())
                .isEqualTo("local-node-3");
        assertThat(storageCluster().getSpec().nodes()).isEqualTo(3);
        // The groups have three replicas.
        HttpResponse<byte[]> needed = rest.send("DELETE", "/storage/nodes/node-2", null);
        assertProblem(needed, 409, "unsafe");
        assertThat(json(needed).path("detail").asText())
                .contains("3 replicas", "kubectl scale storagecluster/local --replicas=N -n storage");
        assertProblem(rest.send("DELETE", "/storage/nodes/node-9", null), 404, "not-found");
        assertThat(storageCluster().getSpec().nodes()).isEqualTo(3);
    }

    @Test
    void repeatedRemovalOfAnAutoscaledNodeConcernsOnlyThatNode() throws Exception {
        StorageCluster before = storageCluster();
        StorageCluster scaled = storageCluster();
        scaled.getMetadata().getAnnotations().put(DesiredNodes.ANNOTATION, "nodes=4,spec.nodes=3");
        scaled.setSpec(StorageClusterSpecBuilder.builder(before.getSpec())
                .autoscaling(new NodeAutoscaling(3, 4, null, null))
                .build());
        scaled.setStatus(StorageClusterStatusBuilder.builder(before.getStatus())
                .nodes(Stream.concat(
                                before.getStatus().nodes().stream(),
                                Stream.of(NodeStatusBuilder.builder()
                                        .name("node-3")
                                        .build()))
                        .toList())
                .build());
        replaceCluster(scaled);
        try {
            assertThat(DesiredNodes.of(storageCluster())).isEqualTo(4);
            for (int i = 0; i < 2; i++) {
                HttpResponse<byte[]> removed = rest.send("DELETE", "/storage/nodes/node-3", null);
                assertStatus(removed, 202);
                assertThat(removed.headers().firstValue("Location")).contains("/storage/nodes/node-3");
                assertThat(DesiredNodes.of(storageCluster())).isEqualTo(3);
            }
        } finally {
            replaceCluster(before);
        }
        await().untilAsserted(() -> assertStatus(rest.send("GET", "/storage/nodes/node-3", null), 404));
    }

    private static void replaceCluster(StorageCluster cluster) {
        admin.resource(cluster).unlock().update();
        admin.resource(cluster).unlock().updateStatus();
    }

    @Test
    void volumeCreatedByAnotherServerIsFoundAtOnce() throws Exception {
        try (KubernetesControlPlane other =
                new KubernetesControlPlane(RestCluster.connection(kubernetes), nodes.client())) {
            other.start();
            for (int i = 0; i < 5; i++) {
                assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"shared-" + i + "\"}"), 201);
                assertThat(other.resolve("shared-" + i)).isPresent();
            }
        }
    }

    @Test
    void filesStayAvailableWhileKubernetesIsDown() throws Exception {
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"lasting\"}"), 201);
        assertStatus(rest.send("PUT", "/storage/volumes/lasting/files/before", "1"), 201);
        kubernetes.stop();
        try {
            await().untilAsserted(() -> assertThat(json(rest.send("GET", "/storage/health", null))
                            .get("reason")
                            .asText())
                    .contains("Kubernetes API does not answer"));
            assertStatus(rest.send("PUT", "/storage/volumes/lasting/files/during", "2"), 201);
            assertStatus(rest.send("GET", "/storage/volumes/lasting/files/before", null), 200);
            assertStatus(rest.send("GET", "/storage/health/ready", null), 200);
            assertThat(json(rest.send("GET", "/storage/volumes/lasting", null))
                            .at("/status/phase")
                            .asText())
                    .isEqualTo("Ready");
            assertProblem(rest.send("GET", "/storage/volumes/nobody/files/f", null), 404, "volume-not-found");
            for (String[] change : new String[][] {
                {"POST", "/storage/volumes", "{\"name\":\"new\"}"},
                {"PATCH", "/storage/volumes/lasting", "{\"consistency\":\"strong\"}"},
                {"DELETE", "/storage/volumes/lasting?force=true", null},
                {"POST", "/storage/nodes/node-0/cordon", null},
                {"POST", "/storage/nodes", "{\"count\":4}"}
            }) {
                assertProblem(rest.send(change[0], change[1], change[2]), 503, "unavailable");
            }
            checkServerThatStartsWhileKubernetesIsDown();
        } finally {
            kubernetes.start();
        }
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(json(rest.send("GET", "/storage/health", null))
                                .get("reason")
                                .asText())
                        .isEmpty());
        assertStatus(rest.send("POST", "/storage/volumes", "{\"name\":\"after\"}"), 201);
        assertStatus(rest.send("GET", "/storage/volumes/lasting/files/during", null), 200);
    }

    /** Such a server knows one node, learns the others from it, and looks for volumes in all groups. */
    private void checkServerThatStartsWhileKubernetesIsDown() throws Exception {
        List<String> one = List.of(nodes.client().admin().addresses().get(0));
        try (MoorageClient late = new MoorageClient(one, 4);
                KubernetesControlPlane latePlane =
                        new KubernetesControlPlane(RestCluster.connection(kubernetes), late)) {
            latePlane.start();
            assertThat(latePlane.trouble()).contains("has not answered since this server started");
            assertThat(latePlane.resolve("lasting")).isEqualTo(cluster.plane.resolve("lasting"));
            assertThat(late.admin().addresses())
                    .containsExactlyInAnyOrderElementsOf(nodes.client().admin().addresses());
            assertThat(latePlane.volumes())
                    .anyMatch(volume -> volume.volume().getSpec().getName().equals("lasting"));
            assertThat(latePlane.resolve("nobody")).isEmpty();
            latePlane.probe(Duration.ofSeconds(2));
            nodes.stop(2);
            try {
                // The silent node may have the volume, so "not found" would be a guess.
                await().untilAsserted(() -> assertThatThrownBy(() -> latePlane.resolve("nobody"))
                        .isInstanceOf(MoorageException.class)
                        .hasMessageContaining("does not answer"));
            } finally {
                nodes.start(2);
            }
        }
    }

    private static Volume resource(String name) {
        return admin.resources(Volume.class)
                .inNamespace(NAMESPACE)
                .withName(name)
                .get();
    }

    private static StorageCluster storageCluster() {
        return admin.resources(StorageCluster.class)
                .inNamespace(NAMESPACE)
                .withName("local")
                .get();
    }
}
