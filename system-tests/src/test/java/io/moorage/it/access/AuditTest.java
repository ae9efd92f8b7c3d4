package io.moorage.it.access;

import static io.moorage.it.RestClient.assertStatus;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.it.AuditLines;
import io.moorage.it.AuditOracle;
import io.moorage.it.AuditOracle.Call;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.console.ConsoleAccessTest;
import io.moorage.it.console.ConsoleAccessTest.Login;
import io.moorage.it.s3.S3Clients;
import io.moorage.protocol.PercentCoding;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** The audit log has the true operation and outcome of a change. {@code ApiServerTest} has the outcomes of reads. */
@NullMarked
@ExtendWith(S3Fixture.class)
class AuditTest {
    private static final String FILES = "/storage/volumes/audit/files/";

    private final RestClient rest = new RestClient(S3Fixture.api().toString());
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final AutoCloseable listener = AuditLines.collect(lines);

    @BeforeAll
    static void createVolume() {
        S3Fixture.volume("audit");
    }

    @AfterEach
    void stopListening() throws Exception {
        listener.close();
    }

    @Test
    void anUploadThatBreaksOffHasFailed() throws Exception {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), S3Fixture.api().getPort())) {
            socket.getOutputStream()
                    .write(("PUT " + FILES + "cut HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\nAuthorization: "
                                    + TestUsers.basic(TestUsers.ADMIN) + "\r\n\r\nabc")
                            .getBytes(UTF_8));
        }
        awaitLine("'resource':'audit:cut'", "'status':400");
    }

    @Test
    void operationsOfOneRouteDiffer() throws Exception {
        assertStatus(rest.send("PUT", FILES + "d/a?x-op=copy&x-recursive", "1"), 201);
        awaitLine("'resource':'audit:d/a','allowed':true");
        assertStatus(rest.send("POST", FILES + "d/a?op=append", "2"), 200);
        awaitLine("'operation':'append'");
        assertStatus(rest.send("POST", FILES + "d/a?op=copy&to=d/b", null), 200);
        awaitLine("'operation':'copy','source':'audit:d/a','target':'audit:d/b'");
        assertStatus(rest.send("POST", FILES + "d/a?op=move&to=d/b&overwrite", null), 200);
        awaitLine("'operation':'move','options':'overwrite','source':'audit:d/a','target':'audit:d/b'");
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.copyObject(b -> b.sourceBucket("audit")
                    .sourceKey("d/b")
                    .destinationBucket("audit")
                    .destinationKey("d/c"));
            s3.putObject(b -> b.bucket("audit").key("d/e").acl("private"), RequestBody.empty());
        }
        awaitLine("CopyObject", "'resource':'audit:d/c'", "'source':'audit:d/b','target':'audit:d/c'");
        awaitLine("PutObject", "'resource':'audit:d/e'", "'options':'aclPrivate'");
        assertStatus(rest.send("DELETE", FILES + "d/?recursive", null), 200);
        awaitLine("DELETE", "'options':'recursive'");
    }

    @Test
    void keysShowWhatHappenedToThem() throws Exception {
        post("?op=txn", "{'then': [{'kind': 'put', 'key': 'k', 'value': '1'}, {'kind': 'delete', 'key': 'l'}]}");
        awaitLine("'resource':'audit:k','operation':'put'", "'status':200");
        awaitLine("'resource':'audit:l','operation':'delete'", "'status':200");
        post("/k?op=cas", "{'expectedValue': '2', 'value': '3'}");
        awaitLine("'operation':'cas'", "'status':412");
    }

    @Test
    void refusalsWithinASuccessHaveTheirOwnLines() throws Exception {
        S3Fixture.volume("audit-parts");
        AccessKey key = S3Fixture.users()
                .create(
                        "audit-parts",
                        ClusterRole.NONE,
                        List.of(new AccessGrant("audit-parts", "mine/", AccessGrant.Access.READ_WRITE)));
        RestClient user = new RestClient(S3Fixture.api().toString(), TestUsers.basic(key));
        Login login = ConsoleAccessTest.signIn(key);
        String batch = "{\"files\": [{\"key\": \"mine/a\"}, {\"key\": \"other\"}]}";
        String deletion = "<Delete><Object><Key>mine/a</Key></Object><Object><Key>other</Key></Object></Delete>";
        Callable<Integer> put = () ->
                user.send("POST", "/storage/volumes/audit-parts/batch", batch).statusCode();
        try (AuditOracle oracle = oracle()) {
            for (Callable<Integer> request : List.<Callable<Integer>>of(
                    put,
                    () -> ConsoleAccessTest.send(
                                    login,
                                    "POST",
                                    "selection-delete?volume=audit-parts",
                                    "confirm=delete&item=mine/a&item=other")
                            .statusCode(),
                    () -> signed(key, "s3", "POST", "audit-parts?delete", deletion))) {
                Call call = oracle.call("two keys", request);
                assertThat(call.status()).isEqualTo(200);
                assertThat(call.lines())
                        .map(line -> line.path("resource").asText() + " " + line.path("allowed") + " "
                                + line.path("outcome").asText())
                        .containsExactly("audit-parts:mine/a true done", "audit-parts:other false refused");
            }
        } finally {
            S3Fixture.users().delete("audit-parts");
        }
    }

    @Test
    void aRateLimitRefusesWhateverStatusItHas() throws Exception {
        AccessKey key = S3Fixture.users().create("audit-hasty", ClusterRole.ADMIN, List.of(), new RateLimits(1, 0));
        RestClient user = new RestClient(S3Fixture.api().toString(), TestUsers.basic(key));
        Map<Integer, Callable<Integer>> requests = Map.of(
                429, () -> user.send("GET", FILES, null).statusCode(),
                503, () -> signed(key, "s3", "GET", "audit", ""),
                400, () -> signed(key, "sts", "GET", "?Action=GetCallerIdentity", ""));
        try (AuditOracle oracle = oracle()) {
            for (Map.Entry<Integer, Callable<Integer>> request : requests.entrySet()) {
                Call call = await().atMost(Duration.ofMinutes(1))
                        .pollInSameThread()
                        .pollInterval(Duration.ofMillis(1))
                        .until(
                                () -> oracle.call("a read", request.getValue()),
                                each -> each.status() == request.getKey());
                oracle.expectRefusal(call, "audit-hasty", "");
                assertThat(call.field("rule")).contains("raise the limit");
            }
        } finally {
            S3Fixture.users().delete("audit-hasty");
        }
    }

    @Test
    void refusalsBeforeRoutingHaveALine() throws Exception {
        try (AuditOracle oracle = oracle()) {
            for (URI port : List.of(S3Fixture.api(), S3Fixture.endpoint())) {
                RestClient client = new RestClient(port.toString(), "");
                oracle.expectRefusal(
                        oracle.call(
                                "an overridden method",
                                () -> client.send("GET", "/kv/audit/k", null, "X-HTTP-Method-Override", "DELETE")
                                        .statusCode()),
                        "",
                        "");
            }
            RestClient malformed =
                    new RestClient(S3Fixture.endpoint().toString(), "AWS4-HMAC-SHA256 " + oracle.secret("hidden"));
            oracle.expectRefusal(
                    oracle.call(
                            "a malformed signature",
                            () -> malformed.send("GET", "/audit/k", null).statusCode()),
                    "",
                    "audit:k");
            Call unrouted = oracle.call(
                    "no route", () -> rest.send("DELETE", "/nothing", null).statusCode());
            assertThat(unrouted.lines())
                    .singleElement()
                    .asString()
                    .contains("\"allowed\":false", "\"outcome\":\"failed\"");
        }
    }

    @Test
    void aWrongSecretOnlyClaimsItsUser() throws Exception {
        AccessKey key = S3Fixture.users().create("audit-framed", ClusterRole.ADMIN, List.of());
        try (AuditOracle oracle = oracle()) {
            AccessKey guess = new AccessKey(key.id(), oracle.secret("a-guess"), key.user());
            RestClient stranger = new RestClient(S3Fixture.api().toString(), TestUsers.basic(guess));
            for (boolean isSuspended : List.of(false, true)) {
                AuditOracle.setSuspended(S3Fixture.users(), key, isSuspended);
                for (Call call : List.of(
                        oracle.call(
                                "REST", () -> stranger.send("GET", FILES, null).statusCode()),
                        oracle.call("S3", () -> signed(guess, "s3", "GET", "audit", "")))) {
                    oracle.expectRefusal(call, "", "audit");
                    assertThat(call.field("claimedPerson")).isEqualTo("audit-framed");
                }
            }
            for (AccessKey each : List.of(key, guess)) {
                assertThat(SecretsScene.signed(
                                AwsBasicCredentials.create(each.id(), each.secret()), "s3", "GET", "audit", ""))
                        .contains("InvalidAccessKeyId");
            }
        } finally {
            S3Fixture.users().delete("audit-framed");
        }
    }

    @Test
    void aFailedUploadShowsTheSettingThatItHasChanged() throws Exception {
        S3Fixture.volume("audit-acl");
        AwsBasicCredentials admin = AwsBasicCredentials.create(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
        String controls =
                "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>";
        assertThat(signed(TestUsers.ADMIN, "s3", "PUT", "audit-acl?ownershipControls", controls))
                .isEqualTo(200);
        String[] headers = {"x-amz-acl", "public-read", "If-Match", "\"other\""};
        for (String outcome : List.of("partly", "failed")) {
            lines.clear();
            assertThat(SecretsScene.signed(admin, "s3", "PUT", "audit-acl/k", "x", headers))
                    .startsWith("404");
            awaitLine("'resource':'audit-acl:k'", "'outcome':'" + outcome);
            assertThat(lines.toString().contains("publicObjects")).isEqualTo(outcome.equals("partly"));
        }
    }

    @Test
    void noLineHasANameOfAnEncryptedVolume() throws Exception {
        S3Fixture.volume("audit-sealed");
        rest.send("PATCH", "/storage/volumes/audit-sealed?wait=1s", "{\"encryption\":{\"keySecret\":\"k\"}}");
        AccessKey key = S3Fixture.users().create("audit-clerk", ClusterRole.NONE, List.of());
        RestClient clerk = new RestClient(S3Fixture.api().toString(), TestUsers.basic(key));
        String grants = """
                {"grants": [{"volume": "audit-sealed", "prefix": "layoffs/", "access": "ReadWrite"},
                  {"volume": "audit-seal*", "prefix": "layoffs-2/", "access": "ReadOnly"},
                  {"volume": "audit-deleted", "prefix": "layoffs-3/", "access": "ReadOnly"},
                  {"volume": "audit", "prefix": "menus/", "access": "ReadOnly"}]}""";
        try (AuditOracle oracle = oracle()) {
            oracle.secret("layoffs");
            Call change = oracle.call(
                    "grants",
                    () -> rest.send("PATCH", "/storage/users/audit-clerk", grants)
                            .statusCode());
            assertThat(change.lines().toString()).contains("audit-sealed", "menus/");
            oracle.call(
                    "no page",
                    () -> rest.send("POST", "/console/volumes/audit-sealed/files/layoffs", "{}")
                            .statusCode());
            for (String path : List.of("layoffs/a", "layoffs-2/a", "layoffs/?recursive")) {
                for (Callable<Integer> deletion : List.<Callable<Integer>>of(
                        () -> clerk.send("DELETE", "/storage/volumes/audit-sealed/files/" + path, null)
                                .statusCode(),
                        () -> signed(key, "s3", "DELETE", "audit-sealed/" + path.replace("?recursive", ""), ""))) {
                    assertThat(oracle.call(path, deletion).field("rule")).contains("grant", "audit-sealed");
                }
            }
        } finally {
            S3Fixture.users().delete("audit-clerk");
        }
    }

    @Test
    void aRefusalNamesNoKeyThatItsSenderHasNotNamed() throws Exception {
        AccessKey key = S3Fixture.users()
                .create(
                        "audit-tenant",
                        ClusterRole.NONE,
                        List.of(new AccessGrant("audit", "mine/", AccessGrant.Access.READ_WRITE)));
        RestClient tenant = new RestClient(S3Fixture.api().toString(), TestUsers.basic(key));
        String lease = RestClient.json(rest.send("POST", "/leases/audit", "{\"ttlMs\":60000}"))
                .required("lease")
                .asText();
        assertStatus(rest.send("PUT", "/kv/audit/theirs?lease=" + lease, "1"), 201);
        try (AuditOracle oracle = oracle()) {
            oracle.secret("theirs");
            oracle.expectRefusal(
                    oracle.call(
                            "a lease",
                            () -> tenant.send("DELETE", "/leases/audit/" + lease, null)
                                    .statusCode()),
                    "audit-tenant",
                    "audit");
        } finally {
            S3Fixture.users().delete("audit-tenant");
        }
    }

    @Test
    void namesStayTextAndLinesStayJson() throws Exception {
        String name = "a\"\\\n\u001b\u009b\u2028é€\uD83D\uDE00";
        try (AuditOracle oracle = oracle()) {
            for (String key : List.of(name, name.repeat(30))) {
                Call call = oracle.call(
                        "a name",
                        () -> signed(S3Fixture.bob(), "s3", "DELETE", "audit/" + PercentCoding.encode(key), ""));
                assertThat("audit:" + key).startsWith(call.field("resource").replace("...", ""));
                assertThat(call.field("resource")).contains(name);
            }
        }
        assertThat(lines).noneMatch(line -> line.chars().anyMatch(c -> Character.isISOControl(c) || c == 0x2028));
    }

    private static AuditOracle oracle() {
        return new AuditOracle(S3Fixture.api().toString(), S3Fixture.endpoint().toString());
    }

    private static int signed(AccessKey key, String service, String method, String target, String body)
            throws Exception {
        String answer =
                SecretsScene.signed(AwsBasicCredentials.create(key.id(), key.secret()), service, method, target, body);
        return Integer.parseInt(answer.substring(0, 3));
    }

    private void post(String target, String json) throws Exception {
        assertStatus(rest.send("POST", "/kv/audit" + target, json.replace('\'', '"')), 200);
    }

    private void awaitLine(String... parts) {
        List<String> expected =
                Stream.of(parts).map(part -> part.replace('\'', '"')).toList();
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() ->
                        assertThat(lines).anySatisfy(line -> assertThat(line).contains(expected)));
    }
}
