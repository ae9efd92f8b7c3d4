package io.moorage.it.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rate limits, fair slots and the busiest names, through an API server. */
@ExtendWith(S3Fixture.class)
class RateLimitsTest {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final byte[] NOTHING = {};
    /** As many as the fixture's server has. */
    private static final int SLOTS = 64;

    private static HttpResponse<String> send(AccessKey key, String method, String path, String body) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(S3Fixture.api().resolve(path))
                        .header("Authorization", TestUsers.basic(key))
                        .method(
                                method,
                                body.isEmpty()
                                        ? HttpRequest.BodyPublishers.noBody()
                                        : HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private static JsonNode administer(String method, String path, String json) throws Exception {
        HttpResponse<String> response = send(TestUsers.ADMIN, method, path, json.replace('\'', '"'));
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
        return JSON.readTree(response.body());
    }

    private static AccessKey user(String name) {
        return S3Fixture.users().create(name, ClusterRole.NONE, List.of(AccessGrant.EVERYTHING));
    }

    /** Repeats a request until it gets a status. */
    private static HttpResponse<String> until(int status, AccessKey key, String method, String path, String body) {
        return await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(60))
                .until(() -> send(key, method, path, body), response -> response.statusCode() == status);
    }

    private static SignedHttp.Answer untilSlowDown(AccessKey key, String method, String path, byte[] body) {
        return await().pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(60))
                .until(
                        () -> new SignedHttp(key, Duration.ZERO).send(method, path, body, Map.of()),
                        answer -> answer.code().equals("SlowDown"));
    }

    /** Sends the head of an upload, but no body. */
    private static Socket beginUpload(AccessKey key, String path, String headers) throws IOException {
        Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), S3Fixture.api().getPort());
        socket.setSoTimeout(30_000);
        socket.getOutputStream()
                .write(("PUT " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: " + TestUsers.basic(key)
                                + "\r\nContent-Length: 5000\r\n" + headers + "\r\n")
                        .getBytes(UTF_8));
        return socket;
    }

    @Test
    void theConnectionStaysUsableAfterARefusal() throws Exception {
        try (Socket socket = beginUpload(S3Fixture.bob(), "/storage/volumes/of-another/files/a", "")) {
            assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8))
                    .isEqualTo("HTTP/1.1 403");
            socket.getOutputStream().write(new byte[5000]);
            socket.getOutputStream()
                    .write("GET /storage/health/live HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n"
                            .getBytes(UTF_8));
            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
                    .contains("HTTP/1.1 200");
        }
    }

    @Test
    void limitOfAVolumeHoldsForFilesKeysAndS3() throws Exception {
        administer("POST", "/storage/volumes", "{'name':'few','rateLimits':{'requestsPerSecond':1}}");
        AccessKey ann = user("few-ann");
        for (String path : List.of("/storage/volumes/few/files/a", "/kv/few/a")) {
            HttpResponse<String> refused = until(429, ann, "PUT", path, "x".repeat(500_000));
            assertThat(refused.headers().firstValue("Retry-After")).contains("1");
            assertThat(refused.body())
                    .contains("rate-limited", "volume 'few' is above its rateLimits.requestsPerSecond of 1");
        }
        SignedHttp.Answer slowDown = untilSlowDown(ann, "GET", "/few/a", NOTHING);
        assertThat(slowDown.status()).isEqualTo(503);
        assertThat(slowDown.header("Retry-After")).isEqualTo("1");
        untilSlowDown(ann, "POST", "/few?delete", "<Delete><Object><Key>a</Key></Object></Delete>".getBytes(UTF_8));
        await().pollInterval(Duration.ofMillis(1)).untilAsserted(() -> {
            try (Socket socket = beginUpload(ann, "/storage/volumes/few/files/a", "Expect: 100-continue\r\n")) {
                assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8))
                        .isEqualTo("HTTP/1.1 429");
            }
        });

        // A changed limit begins with a full bucket, which strangers cannot empty.
        assertThat(administer("PATCH", "/storage/volumes/few", "{'rateLimits':{'requestsPerSecond':2}}")
                        .at("/rateLimits/requestsPerSecond")
                        .asLong())
                .isEqualTo(2);
        AccessKey forged = new AccessKey(ann.id(), "wrong", ann.user());
        for (int i = 0; i < 3; i++) {
            assertThat(send(S3Fixture.bob(), "GET", "/kv/few/a", "").statusCode())
                    .isEqualTo(403);
            assertThat(send(forged, "GET", "/kv/few/a", "").statusCode()).isEqualTo(401);
            assertThat(new SignedHttp(S3Fixture.reader(), Duration.ZERO)
                            .send("DELETE", "/few/a", NOTHING, Map.of())
                            .status())
                    .isEqualTo(403);
        }
        assertThat(send(ann, "GET", "/kv/few", "").statusCode()).isEqualTo(200);

        administer("PATCH", "/storage/volumes/few", "{'rateLimits':{'requestsPerSecond':0}}");
        assertThat(S3Fixture.resource("few").get().getSpec().rateLimits()).isNull();
        for (int i = 0; i < 5; i++) {
            assertThat(send(ann, "GET", "/kv/few", "").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void limitOfAUserLeavesOthersAlone() throws Exception {
        S3Fixture.volume("shared-by-two");
        AccessKey ann = user("limited-ann");
        administer("PATCH", "/storage/users/limited-ann", "{'rateLimits':{'requestsPerSecond':1}}");
        assertThat(until(429, ann, "GET", "/kv/shared-by-two", "").body()).contains("user 'limited-ann'");
        assertThat(untilSlowDown(ann, "GET", "/shared-by-two", NOTHING).body()).contains("limited-ann");
        assertThat(send(S3Fixture.alice(), "GET", "/kv/shared-by-two", "").statusCode())
                .isEqualTo(200);
    }

    @Test
    void transfersAboveOneSecondOfBytesArePacedAndComplete() throws Exception {
        JsonNode volume =
                administer("POST", "/storage/volumes", "{'name':'paced','rateLimits':{'bytesPerSecond':'100kB'}}");
        assertThat(volume.at("/rateLimits/bytesPerSecond").asLong()).isEqualTo(100_000);
        AccessKey ann = user("paced-ann");
        String text = "0123456789".repeat(11_000);
        long start = System.nanoTime();
        assertThat(send(ann, "PUT", "/storage/volumes/paced/files/a", text).statusCode())
                .isEqualTo(201);
        assertThat(new SignedHttp(ann, Duration.ZERO)
                        .send("GET", "/paced/a", NOTHING, Map.of())
                        .body())
                .isEqualTo(text);
        String value = text.substring(0, 30_000);
        assertThat(send(ann, "PUT", "/kv/paced/b", value).statusCode()).isEqualTo(201);
        assertThat(send(ann, "GET", "/kv/paced/b", "").body()).isEqualTo(value);
        assertThat(send(ann, "GET", "/storage/volumes/paced/files/b", "").body())
                .isEqualTo(value);
        // 310 kB, of which the bucket held 100.
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(2));
    }

    @ParameterizedTest
    @CsvSource({
        "requestsPerSecond, -1",
        "requestsPerSecond, 1000000001",
        "requestsPerSecond, 0.5",
        "bytesPerSecond, 1023",
        "bytesPerSecond, fast"
    })
    void badLimitIsRefusedByName(String field, String value) throws Exception {
        for (String path : List.of("/storage/volumes/any", "/storage/users/alice")) {
            HttpResponse<String> response =
                    send(TestUsers.ADMIN, "PATCH", path, "{\"rateLimits\":{\"" + field + "\":\"" + value + "\"}}");
            assertThat(response.statusCode()).isEqualTo(400);
            assertThat(response.body()).contains("rateLimits." + field, value);
        }
    }

    @Test
    void greedyClientLeavesSlotsForOthers() throws Exception {
        S3Fixture.volume("crowded");
        AccessKey greedy = user("greedy");
        List<Socket> open = new ArrayList<>();
        try {
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> {
                        for (int i = 0; i < SLOTS / 4; i++) {
                            open.add(beginUpload(greedy, "/storage/volumes/crowded/files/held", ""));
                        }
                        return open.size() > SLOTS
                                && send(greedy, "GET", "/kv/crowded", "").statusCode() == 503;
                    });
            until(200, S3Fixture.alice(), "GET", "/kv/crowded", "");
            assertThat(send(greedy, "GET", "/kv/crowded", "").statusCode()).isEqualTo(503);
        } finally {
            for (Socket socket : open) {
                socket.close();
            }
        }
        until(200, greedy, "GET", "/kv/crowded", "");
    }

    @Test
    void busiestKeysAreShownOnlyToThoseWhoMayListThem() throws Exception {
        S3Fixture.volume("popular");
        AccessKey fan = user("fan");
        AccessKey viewer = S3Fixture.users()
                .create(
                        "onlooker",
                        ClusterRole.VIEWER,
                        List.of(new AccessGrant("popular", "open/", AccessGrant.Access.READ_ONLY)));
        send(fan, "PUT", "/kv/popular/open/a%22b", "x".repeat(1000));
        new SignedHttp(fan, Duration.ZERO).send("PUT", "/popular/closed/c", new byte[4 << 20], Map.of());
        await().untilAsserted(() -> {
            JsonNode all = administer("GET", "/storage/busiest?by=bytes&limit=100", "");
            assertThat(all.path("volumes").findValuesAsText("name")).contains("popular");
            assertThat(all.path("users").findValuesAsText("name")).contains("fan");
            assertThat(all.path("keys").findValuesAsText("key")).contains("closed/c");
            assertThat(JSON.readTree(send(viewer, "GET", "/storage/busiest", "").body())
                            .path("keys")
                            .findValuesAsText("key"))
                    .containsExactly("open/a\"b");
        });
        assertThat(send(viewer, "GET", "/storage/metrics", "").body())
                .contains(
                        "moorage_busiest_volume_bytes_per_second{volume=",
                        "moorage_busiest_user_requests_per_second{user=",
                        "moorage_rate_limit_refusals_total{",
                        "moorage_rate_limit_wait_seconds_total")
                .doesNotContain("closed/c");
        assertThat(send(viewer, "GET", "/storage/busiest?by=size", "").body()).contains("must be requests or bytes");
    }
}
