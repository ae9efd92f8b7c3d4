package io.moorage.it.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.client.CallOptions;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.AuditLines;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.services.s3.S3Client;

/** Batches of puts and listings with contents treat each file as a request of its own would. */
@ExtendWith(S3Fixture.class)
@NullMarked
class BatchesTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @Test
    void eachFileHasItsOwnResult() throws Exception {
        VolumeStore volume = S3Fixture.volume("batch-results");
        JsonNode answer = put(
                TestUsers.ADMIN,
                "batch-results",
                List.of(
                        file("good"),
                        Map.of("key", "directory/"),
                        file("../up"),
                        file(".snapshot/s/a"),
                        Map.of("key", "digest", "content", "YQ==", "sha256", "YQ=="),
                        Map.of("key", "text", "content", "not base64"),
                        Map.of("key", "name", "metadata", Map.of("a\r\nb", "c")),
                        Map.of("key", "long", "content", new byte[65_537]),
                        Map.of("key", "described", "metadata", Map.of("a", "b".repeat(9000))),
                        Map.of("key", "owned", "posix", Map.of("uid", 1, "gid", 1))));
        assertThat(statuses(answer)).containsExactly(200, 200, 400, 400, 400, 400, 400, 413, 413, 409);
        assertThat(volume.list("", "", "", 100, CallOptions.DEFAULT).getEntriesList())
                .extracting(entry -> entry.getKey())
                .containsExactly("directory/", "good");
        assertThat(put(TestUsers.ADMIN, "batch-results", List.of(file("a"), file("a")))
                        .path("detail")
                        .asText())
                .contains("files[1]", "earlier file");
        assertThat(put(TestUsers.ADMIN, "batch-results", files(257))
                        .path("status")
                        .asInt())
                .isEqualTo(413);
    }

    @Test
    void aConditionIsRefusedInsteadOfIgnored() throws Exception {
        VolumeStore volume = S3Fixture.volume("batch-condition");
        HttpRequest request = HttpRequest.newBuilder(S3Fixture.api().resolve("/storage/volumes/batch-condition/batch"))
                .header("Authorization", TestUsers.basic(TestUsers.ADMIN))
                .header("Content-Type", "application/json")
                .header("If-None-Match", "*")
                .POST(HttpRequest.BodyPublishers.ofByteArray(JSON.writeValueAsBytes(Map.of("files", files(1)))))
                .build();
        assertThat(HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body())
                .contains("does not take the header 'If-None-Match: *'", "store each file with a PUT");
        assertThat(volume.stat("f0", CallOptions.DEFAULT)).isEmpty();
    }

    @Test
    void rightsAreCheckedAndAuditedForEachFile() throws Exception {
        VolumeStore volume = S3Fixture.volume("batch-rights");
        AccessKey user = user("batch-rights", "mine/", RateLimits.NONE);
        List<String> lines = new CopyOnWriteArrayList<>();
        try (AutoCloseable listener = AuditLines.collect(lines)) {
            assertThat(statuses(put(user, "batch-rights", List.of(file("other"), file("mine/a")))))
                    .containsExactly(403, 200);
            await().untilAsserted(() -> assertThat(lines)
                    .anySatisfy(line -> assertThat(line).contains("batch-rights/files/other", "\"allowed\":false"))
                    .anySatisfy(line -> assertThat(line).contains("batch-rights:mine/a", "\"status\":200", "grant")));
        }
        assertThat(volume.stat("other", CallOptions.DEFAULT)).isEmpty();
    }

    @Test
    void aListingLeavesOutContentsThatAPolicyDenies() throws Exception {
        S3Fixture.volume("batch-policy");
        AccessKey user = user("batch-policy", "", RateLimits.NONE);
        put(user, "batch-policy", List.of(file("open"), file("secret")));
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.putBucketPolicy(request -> request.bucket("batch-policy").policy("""
                    {"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject",
                    "Resource":"arn:aws:s3:::batch-policy/secret"}]}"""));
        }
        await().untilAsserted(() ->
                assertThat(contents(list(user, "batch-policy/files/?"))).isEqualTo(Map.of("open", "open")));
    }

    @Test
    void eachFileCountsAsARequest() throws Exception {
        S3Fixture.volume("batch-limits");
        RateLimits limits = new RateLimits(3, 0);
        List<Integer> statuses = statuses(put(user("batch-limits", "", limits), "batch-limits", files(100)));
        assertThat(statuses).startsWith(200, 200, 200).contains(429);

        put(TestUsers.ADMIN, "batch-limits", files(100));
        JsonNode page = list(
                S3Fixture.users().create("batch-lister", ClusterRole.NONE, List.of(AccessGrant.EVERYTHING), limits),
                "batch-limits/files/?");
        assertThat(page.path("truncated").asBoolean()).as("%s", page).isTrue();
        assertThat(contents(page)).hasSize(page.path("items").size()).hasSizeBetween(3, 99);
    }

    @Test
    void quotasAndVersioningApplyToEachFile() throws Exception {
        VolumeStore volume = S3Fixture.volume("batch-versions");
        TestControlPlane.setVersioning(S3Fixture.client(), volume.volume(), VersioningState.VERSIONING_STATE_ENABLED);
        put(TestUsers.ADMIN, "batch-versions", files(2));
        put(TestUsers.ADMIN, "batch-versions", files(2));
        assertThat(volume.versions()
                        .listVersions(new VersionListing("", "", "", 0, 10), CallOptions.DEFAULT)
                        .getVersionsCount())
                .isEqualTo(4);

        S3Fixture.volume("batch-quota");
        send(TestUsers.ADMIN, "PATCH", "batch-quota?wait=10s", Map.of("quota", Map.of("entries", 2)));
        assertThat(statuses(put(TestUsers.ADMIN, "batch-quota", files(3)))).containsExactlyInAnyOrder(200, 200, 507);
    }

    @Test
    void pagesAreBoundedAndShowEarlierStates() throws Exception {
        VolumeStore volume = S3Fixture.volume("batch-pages");
        put(TestUsers.ADMIN, "batch-pages", List.of(file("a")));
        send(TestUsers.ADMIN, "POST", "batch-pages/snapshots", Map.of("name", "s"));
        TestFiles.put(volume, "a", "b".getBytes(UTF_8), CallOptions.DEFAULT);
        assertThat(contents(list(TestUsers.ADMIN, "batch-pages/files/?snapshot=s&")))
                .isEqualTo(Map.of("a", "a"));
        assertThat(contents(list(TestUsers.ADMIN, "batch-pages/files/.snapshot/s/?")))
                .isEqualTo(Map.of(".snapshot/s/a", "a"));

        put(
                TestUsers.ADMIN,
                "batch-pages",
                IntStream.range(10, 30)
                        .<Map<String, ?>>mapToObj(i -> Map.of("key", "full/" + i, "content", new byte[65_536]))
                        .toList());
        JsonNode page = list(TestUsers.ADMIN, "batch-pages/files/full/?");
        assertThat(contents(page)).hasSize(16);
        assertThat(page.path("next").asText()).isEqualTo("full/25");
    }

    private static AccessKey user(String volume, String prefix, RateLimits limits) {
        AccessGrant grant = new AccessGrant(volume, prefix, AccessGrant.Access.READ_WRITE);
        return S3Fixture.users().create(prefix.replace("/", "") + volume, ClusterRole.NONE, List.of(grant), limits);
    }

    /** Returns a file whose content is its key. */
    private static Map<String, ?> file(String key) {
        return Map.of("key", key, "content", key.getBytes(UTF_8));
    }

    private static List<Map<String, ?>> files(int count) {
        return IntStream.range(0, count)
                .<Map<String, ?>>mapToObj(i -> file("f" + i))
                .toList();
    }

    private static List<Integer> statuses(JsonNode answer) {
        assertThat(answer.has("results")).as("%s", answer).isTrue();
        List<Integer> statuses = new ArrayList<>();
        answer.path("results")
                .forEach(result -> statuses.add(result.path("status").asInt()));
        return statuses;
    }

    private static Map<String, String> contents(JsonNode page) {
        Map<String, String> contents = new TreeMap<>();
        for (JsonNode item : page.path("items")) {
            if (item.has("content")) {
                byte[] bytes = Base64.getDecoder().decode(item.path("content").asText());
                contents.put(item.path("key").asText(), new String(bytes, UTF_8));
            }
        }
        return contents;
    }

    private static JsonNode put(AccessKey user, String volume, List<Map<String, ?>> files) throws Exception {
        return send(user, "POST", volume + "/batch", Map.of("files", files));
    }

    private static JsonNode list(AccessKey user, String path) throws Exception {
        return send(user, "GET", path + "recursive=true&contents=true", Map.of());
    }

    private static JsonNode send(AccessKey user, String method, String path, Map<String, ?> body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(S3Fixture.api().resolve("/storage/volumes/" + path))
                .header("Authorization", TestUsers.basic(user))
                .header("Content-Type", "application/json")
                .method(
                        method,
                        body.isEmpty()
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofByteArray(JSON.writeValueAsBytes(body)))
                .build();
        return JSON.readTree(
                HTTP.send(request, HttpResponse.BodyHandlers.ofByteArray()).body());
    }
}
