package io.moorage.it;

import static io.moorage.it.RestClient.assertProblem;
import static io.moorage.it.RestClient.assertStatus;
import static io.moorage.it.RestClient.json;
import static io.moorage.it.RestClient.text;
import static io.moorage.testkit.TestFiles.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.api.ApiServer;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.files.EntityConditions;
import io.moorage.api.rest.RestFrontEnd.Route;
import io.moorage.api.s3.object.StoredObject;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.protocol.v1.Entry;
import io.moorage.testkit.DocumentedMetrics;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files, limits and errors over REST, against a real cluster. */
class RestTest {
    private static final int CONCURRENT_REQUESTS = 16;
    /** For requests that are written byte by byte. */
    private static final String HEADERS =
            "Host: localhost\r\nAuthorization: " + TestUsers.basic(TestUsers.ADMIN) + "\r\n";

    @TempDir
    static Path directory;

    private static RestCluster cluster;
    private static ApiServer server;
    private static RestClient rest;

    @BeforeAll
    static void start() throws Exception {
        cluster = new RestCluster(directory, new ApiConfig.Limits(CONCURRENT_REQUESTS, 8, 1024, 5));
        server = cluster.server;
        rest = new RestClient(cluster.url());
        rest.send("POST", "/storage/volumes", "{\"name\":\"v\",\"labels\":{\"team\":\"a\"}}");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "dir/a b+c%25.txt", "ünï/日本/😀", "a;b=c", "semi:colon@x", "%41"})
    void keysWithSpecialCharactersRoundTrip(String key) throws Exception {
        String path = "/storage/volumes/v/files/odd/" + io.moorage.api.http.EntryPath.encode(key);
        assertThat(rest.send("PUT", path, key).statusCode()).isEqualTo(201);
        HttpResponse<byte[]> got = rest.send("GET", path, null);
        assertThat(text(got)).isEqualTo(key);
        List<String> keys = new ArrayList<>();
        json(rest.send("GET", "/storage/volumes/v/files/odd/?recursive=true", null))
                .get("items")
                .forEach(item -> keys.add(item.get("key").asText()));
        assertThat(keys).contains("odd/" + key);
        assertThat(rest.send("DELETE", path, null).statusCode()).isEqualTo(204);
    }

    @Test
    void putGivesMissingFieldsOfAVolumeTheirDefaults() throws Exception {
        rest.send(
                "POST",
                "/storage/volumes",
                "{\"name\":\"replaced\",\"quota\":{\"bytes\":2000000,\"entries\":5},\"consistency\":\"strong\","
                        + "\"labels\":{\"a\":\"1\"}}");
        rest.send("PATCH", "/storage/volumes/replaced", "{\"changes\":{\"maxCount\":500}}");
        JsonNode volume = json(rest.send("PUT", "/storage/volumes/replaced", "{\"quota\":{\"bytes\":3000000}}"));
        assertThat(volume.path("quota").toString()).isEqualTo("{\"bytes\":3000000,\"entries\":0}");
        assertThat(volume.path("consistency").asText()).isEqualTo("quorum");
        assertThat(volume.path("labels")).isEmpty();
        assertThat(volume.path("changes").path("maxCount").asInt()).isEqualTo(100_000);
        assertProblem(rest.send("PUT", "/storage/volumes/missing", "{}"), 404, "volume-not-found");
    }

    @Test
    void retentionOfTheChangeFeedCanBeChanged() throws Exception {
        rest.send("POST", "/storage/volumes", "{\"name\":\"feed\"}");
        assertThat(json(rest.send("GET", "/storage/volumes/feed", null))
                        .path("changes")
                        .path("maxCount")
                        .asInt())
                .isEqualTo(100_000);
        String some = "{\"changes\":{\"maxCount\":500,\"maxValueBytes\":2048}}";
        assertThat(json(rest.send("PATCH", "/storage/volumes/feed", some))
                        .path("changes")
                        .toString())
                .isEqualTo("{\"maxCount\":500,\"maxValueBytes\":2048}");
        JsonNode none = json(rest.send("PATCH", "/storage/volumes/feed", "{\"changes\":{\"maxCount\":0}}"));
        assertThat(none.path("changes").path("maxCount").asInt()).isZero();
        HttpResponse<byte[]> refused = rest.send("PATCH", "/storage/volumes/feed", "{\"changes\":{\"maxCount\":-1}}");
        assertThat(refused.statusCode()).isEqualTo(400);
        assertThat(text(refused)).contains("changes.maxCount is -1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a//b", "../x", "a/../b", "%2e%2e/x", "/abs", "a%00b", "a%0Ab", "%zz", "%c3%28"})
    void ambiguousKeysAreRefused(String raw) throws Exception {
        try (Socket socket = new Socket("127.0.0.1", server.port())) {
            socket.getOutputStream()
                    .write(("PUT /storage/volumes/v/files/" + raw + " HTTP/1.1\r\n" + HEADERS
                                    + "Content-Length: 1\r\nConnection: close\r\n\r\nx")
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(status(socket.getInputStream())).isEqualTo(400);
        }
    }

    @Test
    void keyMayHave1024Bytes() throws Exception {
        assertThat(rest.send("PUT", "/storage/volumes/v/files/" + "k".repeat(1024), "x")
                        .statusCode())
                .isEqualTo(201);
        assertProblem(rest.send("PUT", "/storage/volumes/v/files/" + "k".repeat(1025), "x"), 400, "invalid-argument");
    }

    /** The tag is that of an entry with the same version in another log, as before a restore. */
    @Test
    void etagOfAnotherContentWithTheSameVersionNeverMatches() throws Exception {
        String file = "/storage/volumes/v/files/tagged";
        HttpResponse<byte[]> put = rest.send("PUT", file, "new");
        String etag = put.headers().firstValue("ETag").orElseThrow();
        Entry former = Entry.newBuilder()
                .setVersion(RestClient.json(put).path("version").asLong())
                .setModifiedAtMs(1)
                .build();
        String stale = EntityConditions.etag(former);
        assertThat(new StoredObject(former).etag())
                .isNotEqualTo(
                        new StoredObject(former.toBuilder().setModifiedAtMs(2).build()).etag());
        assertThat(RestClient.json(put).path("etag").asText()).isEqualTo(etag);
        assertThat(rest.send("GET", "/kv/v/tagged", null).headers().firstValue("ETag"))
                .contains(etag);

        String bare = "\"" + former.getVersion() + "\"";
        for (String tag : List.of(stale, bare)) {
            RestClient.assertStatus(rest.send("GET", file, null, "If-None-Match", tag), 200);
            RestClient.assertStatus(rest.send("GET", file, null, "If-Range", tag, "Range", "bytes=1-"), 200);
        }
        for (String request : List.of(
                "GET ~",
                "PUT ~",
                "DELETE ~",
                "POST ~?op=append",
                "POST ~?op=copy&to=x",
                "POST ~?op=move&to=x",
                "PUT /kv/v/tagged",
                "DELETE /kv/v/tagged")) {
            String method = request.substring(0, request.indexOf(' '));
            String target = request.substring(method.length() + 1).replace("~", file);
            assertProblem(rest.send(method, target, null, "If-Match", stale), 412, "precondition-failed");
        }
        RestClient.assertStatus(rest.send("GET", file, null, "If-Match", bare), 200);
        assertProblem(rest.send("PUT", file, "x", "If-None-Match", etag), 412, "precondition-failed");
        for (String attempt : List.of("tagged 1 0", "tagged 1 1")) {
            put = rest.send("PUT", file, "x", "If-Match", etag, "If-None-Match", stale, "X-Moorage-Session", attempt);
            RestClient.assertStatus(put, 200);
        }
        String next = put.headers().firstValue("ETag").orElseThrow();
        put = rest.send("PUT", "/kv/v/tagged", "y", "If-Match", next);
        RestClient.assertStatus(
                rest.send(
                        "DELETE",
                        file,
                        null,
                        "If-Match",
                        put.headers().firstValue("ETag").orElseThrow()),
                204);
    }

    @Test
    void rangesAndPreconditionsWork() throws Exception {
        byte[] data = content(300_000);
        HttpResponse<byte[]> put = rest.put("/storage/volumes/v/files/r", data);
        String etag = put.headers().firstValue("ETag").orElseThrow();
        HttpResponse<byte[]> part = rest.send("GET", "/storage/volumes/v/files/r", null, "Range", "bytes=65530-65545");
        assertThat(part.statusCode()).isEqualTo(206);
        assertThat(part.body()).isEqualTo(Arrays.copyOfRange(data, 65_530, 65_546));
        assertThat(part.headers().firstValue("Content-Range")).contains("bytes 65530-65545/300000");
        assertThat(rest.send("GET", "/storage/volumes/v/files/r", null, "Range", "bytes=-5")
                        .body())
                .isEqualTo(Arrays.copyOfRange(data, 299_995, 300_000));
        assertThat(rest.send("GET", "/storage/volumes/v/files/r", null, "Range", "bytes=0-1,5-6")
                        .statusCode())
                .isEqualTo(200);
        assertProblem(
                rest.send("GET", "/storage/volumes/v/files/r", null, "Range", "bytes=300000-"),
                416,
                "range-not-satisfiable");
        assertThat(rest.send("GET", "/storage/volumes/v/files/r", null, "If-None-Match", etag)
                        .statusCode())
                .isEqualTo(304);
        assertProblem(
                rest.send("GET", "/storage/volumes/v/files/r", null, "If-Match", "\"1\""), 412, "precondition-failed");
        assertProblem(
                rest.send("PUT", "/storage/volumes/v/files/r", "x", "If-None-Match", "*"), 412, "precondition-failed");
        assertProblem(
                rest.send("PUT", "/storage/volumes/v/files/r", "x", "If-Match", "nonsense"), 400, "invalid-argument");
        assertThat(rest.send("PUT", "/storage/volumes/v/files/r", "x", "If-Match", etag)
                        .statusCode())
                .isEqualTo(200);
        HttpResponse<byte[]> head = rest.send("HEAD", "/storage/volumes/v/files/r", null);
        assertThat(head.headers().firstValue("Content-Length")).contains("1");
        assertThat(head.body()).isEmpty();
    }

    @Test
    void headSucceedsOnlyIfItsHandlerHasRun() throws Exception {
        assertThat(rest.send("HEAD", "/kv/v/missing", null).statusCode()).isEqualTo(405);
        assertThat(rest.send("HEAD", "/storage/volumes/v/files/missing", null).statusCode())
                .isEqualTo(404);
        HttpResponse<byte[]> probe = rest.send("HEAD", "/storage/health/live", null);
        assertThat(probe.statusCode()).isEqualTo(200);
        assertThat(probe.headers().firstValue("X-Request-Id")).isPresent();
    }

    @Test
    void digestsAreVerifiedStoredAndReturnedOnRequest() throws Exception {
        byte[] data = content(200_000);
        String digest = "sha-256=:"
                + Base64.getEncoder()
                        .encodeToString(MessageDigest.getInstance("SHA-256").digest(data))
                + ":";
        assertStatus(rest.put("/storage/volumes/v/files/d", data, "Repr-Digest", digest), 201);
        assertThat(rest.send("GET", "/storage/volumes/v/files/d", null, "Want-Repr-Digest", "sha-256=5")
                        .headers()
                        .firstValue("Repr-Digest"))
                .contains(digest);
        assertThat(rest.send("GET", "/storage/volumes/v/files/d", null, "Want-Repr-Digest", "sha-512=5")
                        .headers()
                        .firstValue("Repr-Digest")
                        .orElse(""))
                .startsWith("sha-512=:");
        assertProblem(
                rest.send("PUT", "/storage/volumes/v/files/d2", "other", "Content-Digest", digest),
                400,
                "digest-mismatch");
        assertProblem(rest.send("GET", "/storage/volumes/v/files/d2", null), 404, "not-found");
    }

    @ParameterizedTest
    @ValueSource(ints = {1000, 1 << 20, (1 << 20) + 1})
    void connectionCanBeReusedAfterAFileOfAnySize(int size) throws Exception {
        assertThat(rest.put("/storage/volumes/v/files/length-" + size, new byte[size])
                        .statusCode())
                .isEqualTo(201);
        try (Socket socket = new Socket("127.0.0.1", server.port())) {
            socket.setSoTimeout(30_000);
            InputStream in = socket.getInputStream();
            for (int i = 0; i < 3; i++) {
                socket.getOutputStream()
                        .write(("GET /storage/volumes/v/files/length-" + size + " HTTP/1.1\r\n" + HEADERS + "\r\n")
                                .getBytes(StandardCharsets.US_ASCII));
                assertThat(status(in)).as("request %d", i).isEqualTo(200);
                skipHeaders(in);
                assertThat(in.readNBytes(size)).hasSize(size);
            }
        }
    }

    private static void skipHeaders(InputStream in) throws IOException {
        for (int sinceLine = 1; sinceLine > 0; ) {
            sinceLine = 0;
            for (int c = in.read(); c >= 0 && c != '\n'; c = in.read()) {
                sinceLine += c == '\r' ? 0 : 1;
            }
        }
    }

    @Test
    void interruptedUploadStoresNothing() throws Exception {
        try (Socket socket = new Socket("127.0.0.1", server.port())) {
            socket.getOutputStream()
                    .write(("PUT /storage/volumes/v/files/cut HTTP/1.1\r\n" + HEADERS
                                    + "Content-Length: 1000000\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().write(new byte[300_000]);
            socket.getOutputStream().flush();
            socket.shutdownOutput();
            socket.getInputStream().readNBytes(100);
        }
        assertProblem(rest.send("GET", "/storage/volumes/v/files/cut", null), 404, "not-found");
    }

    @Test
    void requestsAboveTheLimitGet503WithRetryAfter() throws Exception {
        List<Socket> open = new ArrayList<>();
        try {
            await().atMost(Duration.ofSeconds(60)).until(() -> {
                // The server aborts stalled bodies after 5 s, so every attempt opens new ones.
                for (int i = 0; i < CONCURRENT_REQUESTS; i++) {
                    open.add(openRequest());
                }
                return rest.send("GET", "/storage/volumes", null).statusCode() == 503;
            });
            HttpResponse<byte[]> refused = rest.send("GET", "/storage/volumes", null);
            assertProblem(refused, 503, "slow-down");
            assertThat(refused.headers().firstValue("Retry-After")).contains("1");
            assertThat(rest.send("GET", "/storage/health/live", null).statusCode())
                    .isEqualTo(200);
            assertThat(rest.send("GET", "/storage/health/ready", null).statusCode())
                    .isEqualTo(200);
        } finally {
            for (Socket socket : open) {
                socket.close();
            }
        }
        await().atMost(Duration.ofSeconds(60))
                .until(() -> rest.send("GET", "/storage/volumes", null).statusCode() == 200);
    }

    /** Opens a request whose body does not end. */
    private static Socket openRequest() throws IOException {
        Socket socket = new Socket("127.0.0.1", server.port());
        socket.getOutputStream()
                .write(("PUT /storage/volumes/v/files/held HTTP/1.1\r\n" + HEADERS + "Content-Length: 1000\r\n\r\nabc")
                        .getBytes(StandardCharsets.US_ASCII));
        socket.getOutputStream().flush();
        return socket;
    }

    /** The system volume has secrets of webhooks and users. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "/storage/volumes/system/files/",
                "/storage/volumes/system/files/s3/buckets/b",
                "/kv/system",
                "/kv/system/a",
                "/changes/system",
                "/changes/system/cursors",
                "/log/system/commands"
            })
    void systemVolumeIsNotReadable(String path) throws Exception {
        HttpResponse<byte[]> response = rest.send("GET", path, null);
        assertProblem(response, 404, "volume-not-found");
        assertThat(text(response)).contains("own records");
    }

    @Test
    void stalledBodyIsAborted() throws Exception {
        try (Socket socket = new Socket("127.0.0.1", server.port())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream()
                    .write(("PUT /storage/volumes/v/files/slow HTTP/1.1\r\n" + HEADERS
                                    + "Content-Length: 1000\r\n\r\nabc")
                            .getBytes(StandardCharsets.US_ASCII));
            socket.getOutputStream().flush();
            int status = status(socket.getInputStream());
            assertThat(status).isIn(400, 408, -1);
        }
        assertProblem(rest.send("GET", "/storage/volumes/v/files/slow", null), 404, "not-found");
    }

    @Test
    void directoriesAreListedCopiedMovedAndDeleted() throws Exception {
        rest.send("PUT", "/storage/volumes/v/files/t/a", "1");
        rest.send("PUT", "/storage/volumes/v/files/t/s/b", "22");
        assertThat(rest.send("PUT", "/storage/volumes/v/files/t/empty/", null).statusCode())
                .isEqualTo(201);
        JsonNode list = json(rest.send("GET", "/storage/volumes/v/files/t/", null));
        assertThat(list.get("items")).hasSize(1);
        assertThat(list.get("commonPrefixes").toString()).isEqualTo("[\"t/empty/\",\"t/s/\"]");
        assertProblem(rest.send("DELETE", "/storage/volumes/v/files/t/", null), 409, "not-empty");
        assertThat(json(rest.send("POST", "/storage/volumes/v/files/t/?op=copy&to=u/", null))
                        .get("entries")
                        .asInt())
                .isEqualTo(3);
        assertProblem(rest.send("POST", "/storage/volumes/v/files/t/?op=move&to=u/", null), 412, "precondition-failed");
        assertThat(rest.send("POST", "/storage/volumes/v/files/t/?op=move&to=t2/", null)
                        .statusCode())
                .isEqualTo(200);
        assertProblem(rest.send("GET", "/storage/volumes/v/files/t/a", null), 404, "not-found");
        assertThat(new String(rest.send("GET", "/storage/volumes/v/files/t2/s/b", null)
                        .body()))
                .isEqualTo("22");
        assertThat(rest.send("POST", "/storage/volumes/v/files/t2/a?op=append", "23", "X-Append-Offset", "1")
                        .statusCode())
                .isEqualTo(200);
        assertProblem(
                rest.send("POST", "/storage/volumes/v/files/t2/a?op=append", "4", "X-Append-Offset", "1"),
                412,
                "precondition-failed");
        assertThat(new String(
                        rest.send("GET", "/storage/volumes/v/files/t2/a", null).body()))
                .isEqualTo("123");
        for (String cursor : List.of("t2/a", "after-?")) {
            assertThat(rest.send(
                                    "DELETE",
                                    "/storage/volumes/v/files/t2/?recursive=true",
                                    null,
                                    "X-Moorage-Cursor",
                                    cursor)
                            .statusCode())
                    .isEqualTo(400);
        }
        assertThat(json(rest.send("DELETE", "/storage/volumes/v/files/t2/?recursive=true", null))
                        .get("deleted")
                        .asInt())
                .isEqualTo(3);
    }

    @Test
    void unknownPathsMethodsAndHeaderValuesHaveTheirOwnErrors() throws Exception {
        assertProblem(rest.send("GET", "/nowhere", null), 404, "not-found");
        assertProblem(rest.send("DELETE", "/storage/health", null), 405, "method-not-allowed");
        assertProblem(
                rest.send("GET", "/storage/volumes/v/files/x", null, "X-Consistency", "maybe"),
                400,
                "invalid-argument");
        assertThat(rest.send("GET", "/storage/health/live", null, "X-Big", "x".repeat(20_000))
                        .statusCode())
                .isEqualTo(431);
        HttpResponse<byte[]> named = rest.send("GET", "/storage/health/live", null, "X-Request-Id", "abc-1");
        assertThat(named.headers().firstValue("X-Request-Id")).contains("abc-1");
    }

    @Test
    void healthConfigAndMetricsAnswer() throws Exception {
        assertThat(rest.send("GET", "/storage/health/ready", null).statusCode()).isEqualTo(200);
        assertThat(json(rest.send("GET", "/storage/health", null)).get("nodes")).hasSize(3);
        assertThat(new String(rest.send("GET", "/storage/metrics", null).body()))
                .contains("moorage_http_requests_seconds");
        assertProblem(rest.send("PATCH", "/storage/config", "{\"server.port\":1}"), 409, "not-changeable");
        for (String[] change : new String[][] {{"PATCH", "{\"log.access\":true}", "true"}, {"PUT", "{}", "false"}}) {
            assertThat(json(rest.send(change[0], "/storage/config", change[1]))
                            .path("values")
                            .path("log.access")
                            .asText())
                    .isEqualTo(change[2]);
        }
        assertThat(new String(rest.send("GET", "/", null).body())).contains("Moorage");
    }

    @Test
    void documentedMetricsAreExported() throws Exception {
        rest.send("GET", "/storage/volumes", null);
        // The busiest volumes are exported while they have traffic.
        rest.send("PUT", "/storage/volumes/v/files/measured", "1");
        // Pauses are exported after the first one.
        System.gc();
        Set<String> ofAll = DocumentedMetrics.of("all");
        await().untilAsserted(() -> assertThat(metricsOfApi()).containsAll(ofAll));
        await().untilAsserted(() -> assertThat(metricsOfNode()).containsAll(ofAll));
        Set<String> api = metricsOfApi();
        Set<String> node = metricsOfNode();
        Set<String> ofApi = DocumentedMetrics.of("API server");
        assertThat(ofApi.remove("moorage_s3_requests_seconds"))
                .as("exported after the first S3 request, and this server has no port for S3")
                .isTrue();
        // TroublesIT checks the metrics that need a finding or a quota.
        ofApi.removeIf(name -> name.equals("moorage_finding") || name.startsWith("moorage_volume_quota_"));
        assertThat(api).containsAll(ofApi);
        Set<String> ofNode = DocumentedMetrics.of("storage node");
        assertThat(ofNode.remove("moorage_tls_certificate_expires_seconds"))
                .as("only nodes with a certificate export it, and these have none")
                .isTrue();
        assertThat(node).containsAll(ofNode);
        assertThat(Stream.concat(api.stream(), node.stream()).filter(name -> name.startsWith("moorage_")))
                .isSubsetOf(DocumentedMetrics.all());
    }

    private Set<String> metricsOfApi() throws Exception {
        return DocumentedMetrics.exported(text(rest.send("GET", "/storage/metrics", null)));
    }

    private Set<String> metricsOfNode() throws Exception {
        return DocumentedMetrics.exported(text(HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://" + cluster.nodes.metricsAddress(0) + "/metrics"))
                                .build(),
                        HttpResponse.BodyHandlers.ofByteArray())));
    }

    @Test
    void openApiDocumentListsExactlyTheRegisteredRoutes() throws Exception {
        JsonNode document =
                new YAMLMapper().readTree(rest.send("GET", "/openapi", null).body());
        TreeSet<String> documented = new TreeSet<>();
        document.get("paths")
                .properties()
                .forEach(path -> path.getValue().fieldNames().forEachRemaining(method -> {
                    if (!method.equals("parameters") && !method.equals("summary")) {
                        documented.add(method.toUpperCase(java.util.Locale.ROOT) + " " + path.getKey());
                    }
                }));
        TreeSet<String> registered = new TreeSet<>();
        for (Route route : server.routes()) {
            registered.add(route.method() + " " + route.path().replace("/*", "/{path}"));
        }
        assertThat(documented).isEqualTo(registered);
    }

    private static int status(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.read(); c >= 0 && c != '\n'; c = in.read()) {
            line.append((char) c);
        }
        return line.length() < 12 ? -1 : Integer.parseInt(line.substring(9, 12));
    }

    @Test
    void rulesThatMatchNothingAreRefusedOrReported() throws Exception {
        String user =
                "{\"name\":\"idle\",\"grants\":[{\"volume\":\"v\",\"prefix\":\"/2026/\",\"access\":\"ReadOnly\"}]}";
        HttpResponse<byte[]> refused = rest.send("POST", "/storage/users", user);
        assertProblem(refused, 400, "invalid-argument");
        assertThat(text(refused)).contains("write '2026/'");
        cluster.users.create(
                "idle", ClusterRole.NONE, List.of(new AccessGrant("v", "/2026/", AccessGrant.Access.READ_ONLY)));
        assertThat(json(rest.send("GET", "/storage/health", null))
                        .path("ruleWarnings")
                        .toString())
                .contains("user idle: prefix '/2026/'");
        cluster.users.delete("idle");
    }

    @Test
    void anUnknownKeyIsNeverCalledAWrongSecret() throws Exception {
        RestClient deleted = new RestClient(
                cluster.url(),
                "Basic " + Base64.getEncoder().encodeToString("GONE:secret".getBytes(StandardCharsets.UTF_8)));
        for (int i = 0; i < 12; i++) {
            assertThat(text(deleted.send("GET", "/storage/volumes", null))).contains("unknown", "deleted");
        }
    }
}
