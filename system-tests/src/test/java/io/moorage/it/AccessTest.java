package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.rest.RestFrontEnd.Route;
import io.moorage.api.security.RoutePermission;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.it.mounts.MountCalls;
import io.moorage.protocol.GeneratedKeys;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

/** Every route of the JSON APIs, for callers without credentials, with wrong ones, and without rights. */
@ExtendWith(S3Fixture.class)
class AccessTest {
    /** What everyone with credentials may use; the answers show only what the caller may see. */
    private static final Set<String> FOR_ALL_USERS =
            Set.of("GET /", "GET /openapi", "GET /version", "GET /storage/whoami", "GET /storage/volumes");

    private static final String VOLUME = "access-test";
    private static final String KEY = "secrets/plan";

    static Stream<Route> routes() {
        return S3Fixture.routes().stream().filter(route -> route.permission() != RoutePermission.PROBE);
    }

    @BeforeAll
    static void store() throws Exception {
        S3Fixture.volume(VOLUME);
        S3Fixture.users()
                .add(
                        "administrator",
                        ClusterRole.ADMIN,
                        List.of(),
                        List.of(new Subject(Subject.Kind.SERVICE_ACCOUNT, "shop/administrator")));
        HttpRequest.Builder get = HttpRequest.newBuilder(S3Fixture.api().resolve("/storage/nodes"))
                .header("Authorization", "Bearer " + S3Fixture.serviceAccountToken("shop", "administrator"));
        assertThat(send(get).statusCode()).isEqualTo(200);
        for (String path : List.of("/kv/" + VOLUME + "/" + KEY, "/changes/" + VOLUME + "/cursors/c")) {
            HttpRequest.Builder put = S3Fixture.apiRequest(path).PUT(HttpRequest.BodyPublishers.ofString("{}"));
            assertThat(send(put).statusCode()).isEqualTo(201);
        }
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return RestClient.HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static HttpResponse<String> send(Route route, boolean isExisting, String authorization) throws Exception {
        String path = route.path()
                .replace("{volume}", isExisting ? VOLUME : "absent")
                .replace("*", isExisting ? KEY : "absent")
                .replace("{name}", isExisting ? "c" : "absent")
                .replace("{user}", isExisting ? "alice" : "absent")
                .replace("{node}", isExisting ? "node-0" : "absent")
                .replace("{group}", "00000000-0000-0000-0000-000000000001")
                .replaceAll("\\{(index|lease)}", "1");
        String query = Map.of(
                        "POST /kv/{volume}", "?op=txn",
                        "POST /kv/{volume}/*", "?op=increment",
                        "POST /storage/volumes/{volume}/files/*", "?op=append")
                .getOrDefault(route.method() + " " + route.path(), "");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(S3Fixture.api() + path + query))
                .header("Content-Type", "application/json")
                .method(
                        route.method().name(),
                        Set.of("GET", "HEAD").contains(route.method().name())
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(body(route), StandardCharsets.ISO_8859_1));
        return send(authorization.isEmpty() ? request : request.header("Authorization", authorization));
    }

    private static String body(Route route) {
        return switch (route.method() + " " + route.path()) {
            case "POST /storage/volumes" -> "{\"name\":\"mine\"}";
            case "POST /kv/{volume}" -> "{\"then\":[{\"kind\":\"get\",\"key\":\"" + KEY + "\"}]}";
            case "POST /leases/{volume}" -> "{\"ttlMs\":5000}";
            case "POST /log/{volume}/commands" -> "{\"kind\":\"get\",\"key\":\"" + KEY + "\"}";
            case "POST /submit" -> "{\"kind\":\"get\",\"key\":\"" + KEY + "\"}";
            case "POST /mounts/{volume}" -> {
                ByteString call = MountCalls.describing("").build().toByteString();
                yield (char) call.size() + call.toString(StandardCharsets.ISO_8859_1);
            }
            default -> "{}";
        };
    }

    private static String basic(String accessKeyId, String secret) {
        String pair = accessKeyId.replace(':', ' ') + ":" + secret;
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @MethodSource("routes")
    void nothingIsServedWithoutCredentials(Route route) throws Exception {
        for (String authorization : List.of(
                "",
                basic("stranger of " + route, "secret"),
                "Basic ?",
                "Bearer x",
                "Bearer " + S3Fixture.serviceAccountToken("shop", "stranger"),
                "Bearer "
                        + S3Fixture.serviceAccountToken(
                                "shop", "administrator", Instant.now().minusSeconds(3600)),
                "AWS4-HMAC-SHA256 Credential=" + route.hashCode()
                        + "/20130524/us-east-1/s3/aws4_request,SignedHeaders=host,Signature=0")) {
            HttpResponse<String> response = send(route, true, authorization);
            assertThat(response.statusCode()).as(authorization).isEqualTo(401);
            assertThat(response.headers().firstValue("WWW-Authenticate")).isPresent();
        }
    }

    @Test
    void wrongSecretsDoNotBlockAGeneratedKey() throws Exception {
        Route route = routes().findFirst().orElseThrow();
        AccessKey key = S3Fixture.users()
                .createWithKey(
                        "generated",
                        ClusterRole.VIEWER,
                        List.of(AccessGrant.EVERYTHING),
                        RateLimits.NONE,
                        UserRestrictions.NONE,
                        GeneratedKeys.newId(),
                        GeneratedKeys.newSecret());
        for (int i = 0; i < 20; i++) {
            assertThat(send(route, true, basic(key.id(), "guess" + i)).statusCode())
                    .isEqualTo(401);
        }
        assertThat(send(route, true, TestUsers.basic(key)).statusCode()).isEqualTo(200);
    }

    @Test
    void guessingASecretIsSlowedDown() throws Exception {
        Route route = routes().findFirst().orElseThrow();
        S3Fixture.users().create("guessed", ClusterRole.VIEWER, List.of(AccessGrant.EVERYTHING));
        String id = S3Fixture.users().byName("guessed").orElseThrow().accessKeyId();
        for (int i = 0; i < 10; i++) {
            assertThat(send(route, true, basic(id, "guess" + i)).statusCode()).isEqualTo(401);
        }
        HttpResponse<String> blocked = send(route, true, basic(id, "guess"));
        assertThat(blocked.statusCode()).isEqualTo(429);
        assertThat(blocked.headers().firstValue("Retry-After")).contains("60");
        assertThat(send(route, true, TestUsers.basic(S3Fixture.alice())).statusCode())
                .isEqualTo(200);
    }

    @ParameterizedTest
    @MethodSource("routes")
    void usersWithoutRightsDoNotLearnWhatExists(Route route) throws Exception {
        String bob = TestUsers.basic(S3Fixture.bob());
        HttpResponse<String> existing = send(route, true, bob);
        HttpResponse<String> absent = send(route, false, bob);
        if (FOR_ALL_USERS.contains(route.method() + " " + route.path())) {
            assertThat(existing.statusCode()).isEqualTo(200);
            assertThat(existing.body()).doesNotContain(VOLUME);
        } else {
            assertThat(existing.statusCode()).as(existing.body()).isIn(403, 404);
            assertThat(absent.statusCode()).as(absent.body()).isEqualTo(existing.statusCode());
        }
    }

    @Test
    void auditLogHasChangesAndRefusalsWithoutSecrets() throws Exception {
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        Logger log = (Logger) LoggerFactory.getLogger("audit");
        log.addAppender(lines);
        try {
            HttpRequest.Builder put = S3Fixture.apiRequest("/kv/" + VOLUME + "/audited?x-token=hidden")
                    .PUT(HttpRequest.BodyPublishers.ofString("hidden"));
            assertThat(send(put).statusCode()).isEqualTo(201);
            HttpRequest.Builder get = HttpRequest.newBuilder(S3Fixture.api().resolve("/kv/" + VOLUME + "/audited"))
                    .header("Authorization", TestUsers.basic(S3Fixture.bob()));
            assertThat(send(get).statusCode()).isEqualTo(403);
            await().until(() -> lines.list.size() == 2);
        } finally {
            log.detachAppender(lines);
        }
        assertThat(lines.list.get(0).getFormattedMessage())
                .contains(
                        "\"action\":\"PUT /kv/{volume}/*\"", "\"allowed\":true", "\"status\":201", VOLUME + ":audited")
                .doesNotContain("hidden");
        assertThat(lines.list.get(1).getFormattedMessage())
                .contains("\"user\":\"bob\"", "\"allowed\":false", "\"rule\":\"no grant gives ReadOnly", "127.0.0.1")
                .doesNotContain(S3Fixture.bob().secret());
    }

    @Test
    void auditLogOmitsTheKeysOfEncryptedVolumes() throws Exception {
        S3Fixture.volume("concealed");
        HttpRequest.Builder encrypt = S3Fixture.apiRequest("/storage/volumes/concealed?wait=1s")
                .header("Content-Type", "application/json")
                .method("PATCH", HttpRequest.BodyPublishers.ofString("{\"encryption\":{\"keySecret\":\"k\"}}"));
        assertThat(send(encrypt).body()).contains("keyGeneration");
        List<String> lines = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage());
            }
        };
        appender.start();
        Logger log = (Logger) LoggerFactory.getLogger("audit");
        log.addAppender(appender);
        try {
            for (String volume : List.of("/kv/concealed", "/storage/volumes/concealed/files", "/s3/concealed")) {
                HttpRequest.Builder get = HttpRequest.newBuilder(S3Fixture.api().resolve(volume + "/merger"));
                send(volume.startsWith("/s3") ? get : get.header("Authorization", TestUsers.basic(S3Fixture.bob())));
                await().until(() -> lines.stream().anyMatch(line -> line.contains(volume + "/...")));
            }
        } finally {
            log.detachAppender(appender);
        }
        assertThat(lines).noneMatch(line -> line.contains("merger"));
    }

    @Test
    void debugLogHasNoUrlsOrBodiesOfWebhooks() {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = root.getLevel();
        root.setLevel(Level.DEBUG);
        try {
            assertThat(List.of("wire", "headers", "impl.classic.MainClientExec"))
                    .noneMatch(name -> LoggerFactory.getLogger("org.apache.hc.client5.http." + name)
                            .isDebugEnabled());
        } finally {
            root.setLevel(level);
        }
    }

    /** A user with a grant for docs/ neither reads the names of keys in secrets/ nor changes their leases. */
    @Test
    void usersOfADirectoryAffectAndLearnNothingOfOthers() throws Exception {
        AccessKey carol = S3Fixture.users()
                .create(
                        "carol",
                        ClusterRole.NONE,
                        List.of(new AccessGrant(VOLUME, "docs", AccessGrant.Access.READ_WRITE)));
        String lease = send(S3Fixture.apiRequest("/leases/" + VOLUME)
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString("{\"ttlMs\":60000}")))
                .body()
                .replaceAll("(?s).*\"lease\" *: *\"?(\\d+).*", "$1");
        assertThat(as(TestUsers.ADMIN, "PUT", "/kv/" + VOLUME + "/secrets/lock?lease=" + lease))
                .isEqualTo(201);
        assertThat(as(carol, "POST", "/leases/" + VOLUME + "/" + lease)).isEqualTo(403);
        assertThat(as(carol, "PUT", "/kv/" + VOLUME + "/docs/x?lease=" + lease)).isEqualTo(403);
        assertThat(as(carol, "DELETE", "/leases/" + VOLUME + "/" + lease)).isEqualTo(403);
        assertThat(as(TestUsers.ADMIN, "DELETE", "/leases/" + VOLUME + "/" + lease))
                .isLessThan(300);

        assertThat(as(TestUsers.ADMIN, "PUT", "/kv/" + VOLUME + "/secrets/dismiss-bob"))
                .isEqualTo(201);
        assertThat(as(
                        TestUsers.ADMIN,
                        "POST",
                        "/storage/volumes/" + VOLUME + "/files/secrets/dismiss-bob?op=move&to=docs/news"))
                .isLessThan(300);
        HttpResponse<String> changes = send(
                HttpRequest.newBuilder(S3Fixture.api().resolve("/changes/" + VOLUME + "?prefix=docs/&since=oldest"))
                        .header("Authorization", TestUsers.basic(carol)));
        assertThat(changes.body()).contains("docs/news").doesNotContain("dismiss");
        assertThat(as(carol, "GET", "/changes/" + VOLUME + "?prefix=docs/")).isEqualTo(200);
        assertThat(as(carol, "GET", "/changes/" + VOLUME)).isEqualTo(403);
    }

    private static int as(AccessKey key, String method, String path) throws Exception {
        return send(HttpRequest.newBuilder(S3Fixture.api().resolve(path))
                        .header("Authorization", TestUsers.basic(key))
                        .method(method, HttpRequest.BodyPublishers.ofString(method.equals("PUT") ? "x" : "")))
                .statusCode();
    }

    @Test
    void browsersDoNotRunStoredPages() throws Exception {
        String path = "/storage/volumes/" + VOLUME + "/files/page";
        HttpRequest.Builder put = S3Fixture.apiRequest(path)
                .header("Content-Type", "text/html")
                .PUT(HttpRequest.BodyPublishers.ofString("<script>fetch('/storage/users')</script>"));
        assertThat(send(put).statusCode()).isEqualTo(201);
        Map<String, List<String>> headers =
                send(S3Fixture.apiRequest(path)).headers().map();
        assertThat(headers)
                .containsEntry("content-disposition", List.of("attachment"))
                .containsEntry("x-content-type-options", List.of("nosniff"))
                .containsEntry("content-security-policy", List.of("sandbox; default-src 'none'"));
    }
}
