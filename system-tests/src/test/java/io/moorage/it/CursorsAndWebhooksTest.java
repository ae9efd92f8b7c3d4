package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.moorage.api.ApiServer;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cursors and webhooks, with two API servers in front of one cluster. */
class CursorsAndWebhooksTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SECRET = "a secret of some length";

    @TempDir
    static Path directory;

    private static RestCluster cluster;
    private static ApiServer first;
    private static ApiServer second;
    private static RestClient rest;

    @BeforeAll
    static void start() throws Exception {
        cluster = new RestCluster(directory, RestCluster.LIMITS);
        first = cluster.server;
        second = RestCluster.server(cluster.plane, cluster.client, cluster.users, RestCluster.LIMITS);
        rest = new RestClient(cluster.url());
        rest.send("POST", "/storage/volumes", "{\"name\":\"v\"}");
        rest.send("POST", "/storage/volumes", "{\"name\":\"w\"}");
    }

    @AfterAll
    static void stop() {
        second.close();
        cluster.close();
    }

    @Test
    void cursorReturnsTheSameChangesUntilItIsMoved() throws Exception {
        assertThat(rest.send("PUT", "/changes/v/cursors/c", "{\"prefix\":\"k/\"}")
                        .statusCode())
                .isEqualTo(201);
        assertThat(rest.send("PUT", "/changes/v/cursors/c", "{}").statusCode()).isEqualTo(409);
        for (String key : List.of("k/1", "other", "k/2", "k/3")) {
            rest.send("PUT", "/kv/v/" + key, key);
        }
        JsonNode page = json(rest.send("GET", "/changes/v/cursors/c/next?limit=2", null));
        assertThat(page.path("items").findValuesAsText("key")).containsExactly("k/1", "k/2");
        assertThat(json(rest.send("GET", "/changes/v/cursors/c/next?limit=2", null))
                        .path("items"))
                .isEqualTo(page.path("items"));
        String move = JSON.createObjectNode()
                .put("position", page.path("next").asText())
                .put("from", page.path("position").asText())
                .toString();
        assertThat(rest.send("POST", "/changes/v/cursors/c", move).statusCode()).isEqualTo(200);
        assertThat(rest.send("POST", "/changes/v/cursors/c", move).statusCode()).isEqualTo(409);
        assertThat(json(rest.send("GET", "/changes/v/cursors/c/next", null))
                        .path("items")
                        .findValuesAsText("key"))
                .containsExactly("k/3");
        assertThat(json(rest.send("GET", "/changes/v/cursors", null)).path("items"))
                .hasSize(1);
        assertThat(rest.send("DELETE", "/changes/v/cursors/c", null).statusCode())
                .isEqualTo(204);
        assertThat(rest.send("GET", "/changes/v/cursors/c", null).statusCode()).isEqualTo(404);
    }

    @Test
    void webhookEndsWithTheRightsOfItsOwner() throws Exception {
        List<AccessGrant> reading = List.of(new AccessGrant("v", "watched", AccessGrant.Access.READ_ONLY));
        AccessKey dave = cluster.users.add("dave", ClusterRole.NONE, reading, List.of());
        String url = "http://127.0.0.1:" + second.port() + "/changes/v/webhooks/of-dave";
        HttpRequest create = HttpRequest.newBuilder(URI.create(url))
                .header("Authorization", TestUsers.basic(dave))
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(
                        "{\"url\":\"http://127.0.0.1:1/\",\"prefix\":\"watched/\",\"secret\":\"" + SECRET + "\"}"))
                .build();
        assertThat(RestClient.HTTP
                        .send(create, HttpResponse.BodyHandlers.ofString())
                        .statusCode())
                .isEqualTo(201);
        cluster.users.add("dave", ClusterRole.NONE, List.of(), List.of());
        rest.send("PUT", "/kv/v/watched/x", "x");
        await().atMost(Duration.ofSeconds(40))
                .until(() -> RestClient.text(rest.send("GET", "/changes/v/webhooks/of-dave", null))
                        .contains("none of its owners [dave] may read"));
        assertThat(rest.send("DELETE", "/changes/v/webhooks/of-dave", null).statusCode())
                .isEqualTo(204);
    }

    @Test
    void aWebhookThatKeepsFailingIsAFindingUntilItIsDeleted() throws Exception {
        String hook = "{\"url\":\"http://127.0.0.1:" + second.port() + "/kv/v/x\",\"prefix\":\"failing/\",\"secret\":\""
                + SECRET + "\"}";
        assertThat(rest.send("PUT", "/changes/v/webhooks/failing", hook).statusCode())
                .isEqualTo(201);
        rest.send("PUT", "/kv/v/failing/x", "x");
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(RestClient.text(rest.send("GET", "/storage/health", null)))
                        .contains("WebhookFailing", "Webhook/v/failing"));
        rest.send("DELETE", "/changes/v/webhooks/failing", null);
        await().untilAsserted(() -> assertThat(RestClient.text(rest.send("GET", "/storage/health", null)))
                .doesNotContain("WebhookFailing"));
    }

    @Test
    void webhookGetsSignedEventsInOrderDespiteFailedDeliveriesAndAStoppedServer() throws Exception {
        List<String> keys = new CopyOnWriteArrayList<>();
        List<String> forged = new CopyOnWriteArrayList<>();
        AtomicInteger refusals = new AtomicInteger(2);
        HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.createContext("/", exchange -> {
            byte[] body = exchange.getRequestBody().readAllBytes();
            String expected = sign(exchange.getRequestHeaders().getFirst("X-Moorage-Timestamp"), body);
            if (!expected.equals(exchange.getRequestHeaders().getFirst("X-Moorage-Signature"))) {
                forged.add(expected);
            }
            boolean accepted = refusals.getAndDecrement() <= 0;
            if (accepted) {
                JSON.readTree(body)
                        .path("Records")
                        .forEach(record -> keys.add(record.path("eventName").asText() + " "
                                + record.path("s3").path("bucket").path("name").asText() + " "
                                + record.path("s3").path("object").path("key").asText()));
            }
            exchange.sendResponseHeaders(accepted ? 204 : 500, -1);
            exchange.close();
        });
        receiver.start();
        try {
            String hook = JSON.createObjectNode()
                    .put("url", "http://127.0.0.1:" + receiver.getAddress().getPort() + "/hook")
                    .put("secret", SECRET)
                    .put("format", "s3")
                    .toString();
            assertThat(rest.send("PUT", "/changes/w/webhooks/h", "{\"url\":\"ftp://x\",\"secret\":\"" + SECRET + "\"}")
                            .statusCode())
                    .isEqualTo(400);
            String metadata = "{\"url\":\"http://169.254.169.254/latest\",\"secret\":\"" + SECRET + "\"}";
            assertThat(RestClient.text(rest.send("PUT", "/changes/w/webhooks/h", metadata)))
                    .contains("webhooks.allow");
            assertThat(rest.send("PUT", "/changes/w/webhooks/h", hook).statusCode())
                    .isEqualTo(201);
            rest.send("PUT", "/storage/volumes/w/files/photos/a%20b", "x");
            rest.send("PUT", "/storage/volumes/w/files/top", "x");
            await().atMost(Duration.ofSeconds(40)).until(() -> keys.size() == 2);
            rest.send("POST", "/storage/volumes/w/files/photos/a%20b?op=move&to=photos/c", null);
            first.close();
            rest = new RestClient("http://127.0.0.1:" + second.port());
            rest.send("DELETE", "/kv/w/photos/c", null);
            await().atMost(Duration.ofSeconds(60)).until(() -> keys.contains("ObjectRemoved:Delete w photos%2Fc"));
            assertThat(keys.stream().distinct())
                    .containsExactly(
                            "ObjectCreated:Put w photos%2Fa+b",
                            "ObjectCreated:Put w top",
                            "ObjectRemoved:Delete w photos%2Fa+b",
                            "ObjectCreated:Copy w photos%2Fc",
                            "ObjectRemoved:Delete w photos%2Fc");
            assertThat(forged).isEmpty();
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> json(rest.send("GET", "/changes/w/webhooks/h", null))
                                    .path("delivered")
                                    .asInt()
                            >= 5);
            JsonNode shown = json(rest.send("GET", "/changes/w/webhooks", null))
                    .path("items")
                    .get(0);
            assertThat(shown.toString()).doesNotContain(SECRET);
            assertThat(rest.send("DELETE", "/changes/w/webhooks/h", null).statusCode())
                    .isEqualTo(204);
        } finally {
            receiver.stop(0);
        }
    }

    private static String sign(String timestamp, byte[] body) throws IOException {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(SECRET.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
            mac.update((timestamp + ".").getBytes(StandardCharsets.UTF_8));
            return "sha256=" + HexFormat.of().formatHex(mac.doFinal(body));
        } catch (java.security.GeneralSecurityException e) {
            throw new IOException(e);
        }
    }

    private static JsonNode json(HttpResponse<byte[]> response) throws IOException {
        RestClient.assertStatus(response, 200);
        return RestClient.json(response);
    }
}
