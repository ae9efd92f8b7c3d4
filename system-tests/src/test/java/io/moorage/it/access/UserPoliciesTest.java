package io.moorage.it.access;

import static io.moorage.it.RestClient.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.s3.S3Clients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;

/** A user with its own policy, permissions boundary or expiry, through the APIs. */
@NullMarked
@ExtendWith(S3Fixture.class)
class UserPoliciesTest {
    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final String DOCS = """
            {'Effect': 'Allow', 'Action': ['s3:GetObject', 's3:PutObject', 's3:DeleteObject'], 'Resource': 'ARN/docs/*'},
            {'Effect': 'Allow', 'Action': 's3:ListBucket', 'Resource': 'ARN', 'Condition': {'StringLike': {'s3:prefix': 'docs/*'}}}""";
    private static final String ALL = "{'Effect': 'Allow', 'Action': 's3:*', 'Resource': 'ARN*'}";

    private final String volume = "own-policy-" + COUNT.incrementAndGet();
    private final String user = volume + "-user";
    private final String other = volume + "-other";
    private final String path = "/storage/volumes/" + volume;
    private final String files = path + "/files";
    private final RestClient admin = new RestClient(S3Fixture.api().toString());

    @BeforeEach
    void create() throws Exception {
        S3Fixture.volume(volume);
        assertStatus(admin.send("PUT", files + "/docs/a", "x"), 201);
        assertStatus(admin.send("PUT", files + "/hr/pay", "x"), 201);
    }

    @AfterEach
    void delete() {
        List.of(user, other).forEach(S3Fixture.users()::delete);
        SecretsScene.change(volume, spec -> spec.policy(null));
    }

    private String policy(String statements) {
        return statements.isEmpty()
                ? ""
                : ("{'Statement': [" + statements + "]}")
                        .replace("ARN", "arn:aws:s3:::" + volume)
                        .replace('\'', '"');
    }

    private AccessKey add(String statements, String boundary, AccessGrant... grants) {
        S3Fixture.users().add(user, ClusterRole.NONE, List.of(grants), List.of(serviceAccount()));
        return S3Fixture.users()
                .restrict(user, new UserRestrictions(policy(statements), policy(boundary), Optional.empty()));
    }

    private Subject serviceAccount() {
        return new Subject(Subject.Kind.SERVICE_ACCOUNT, "shop/" + volume);
    }

    private static RestClient rest(AccessKey key) {
        return new RestClient(S3Fixture.api().toString(), TestUsers.basic(key));
    }

    private static RightsProbe s3(AccessKey key) {
        return new RightsProbe(S3Fixture.endpoint(), key.id(), key.secret());
    }

    @Test
    void aPolicyAloneOpensEveryWayAsFarAsItAllows() throws Exception {
        SecretsScene.change(volume, spec -> spec.policy(policy(ALL.replace("{", "{'Principal': '*', "))));
        AccessKey key = add(DOCS, "");
        RestClient rest = rest(key);
        for (String directory : List.of("hr/", "docs/")) {
            List<Integer> answers = List.of(
                    s3(key).send("PUT", "/" + volume + "/" + directory + "sub/new", "x", Map.of())
                            .statusCode(),
                    s3(key).send("GET", "/" + volume + "?prefix=" + directory).statusCode(),
                    rest.send("GET", files + "/" + directory + "sub/new", null).statusCode(),
                    rest.send("GET", files + "?prefix=" + directory, null).statusCode(),
                    rest.send("PUT", "/kv/" + volume + "/" + directory + "k", "v")
                            .statusCode(),
                    rest.send("GET", "/kv/" + volume + "?prefix=" + directory, null)
                            .statusCode(),
                    rest.send("GET", "/changes/" + volume + "?since=now&prefix=" + directory, null)
                            .statusCode(),
                    rest.send("DELETE", files + "/" + directory + "sub/?recursive=true", null)
                            .statusCode());
            assertThat(answers)
                    .as(directory)
                    .allMatch(status -> directory.equals("docs/") ? status < 300 : status == 403 || status == 404);
        }
        assertThat(rest.send("POST", "/leases/" + volume, "{\"ttlMs\": 60000}").statusCode())
                .isLessThan(300);
        assertStatus(rest.send("GET", files + "/docs/a?asOf=1", null), 403);
        assertStatus(rest.send("GET", "/storage/users", null), 403);
    }

    @Test
    void grantsAndBoundariesOnlyNarrowAPolicy() throws Exception {
        RestClient granted = rest(add(DOCS, "", new AccessGrant(volume, "", AccessGrant.Access.READ_ONLY)));
        assertStatus(granted.send("GET", files + "/docs/a", null), 200);
        assertStatus(granted.send("GET", files + "/hr/pay", null), 403);
        assertStatus(granted.send("PUT", files + "/docs/a", "y"), 403);

        RestClient bounded = rest(add(ALL, DOCS.replace("'s3:PutObject', ", "")));
        assertStatus(bounded.send("GET", files + "/docs/a", null), 200);
        assertThat(RestClient.text(bounded.send("PUT", files + "/docs/a", "y")))
                .contains("by the permissions boundary of user " + user);
        assertStatus(bounded.send("POST", "/leases/" + volume, "{\"ttlMs\": 60000}"), 403);
        assertStatus(rest(add("", ALL)).send("GET", files + "/docs/a", null), 403);
    }

    @Test
    void aConditionOnThePrefixOpensNoDirectoryForReading() throws Exception {
        RestClient rest = rest(add(ALL.replace("}", ", 'Condition': {'StringLike': {'s3:prefix': 'docs/*'}}}"), ""));
        assertStatus(rest.send("GET", files + "?prefix=docs/", null), 200);
        assertStatus(rest.send("GET", "/kv/" + volume + "?prefix=docs/", null), 403);
    }

    @Test
    void aWebhookNeedsTheActionForNotifications() throws Exception {
        String address = "/changes/" + volume + "/webhooks/w";
        String webhook = """
                {"url": "%s/health", "secret": "0123456789abcdef", "prefix": "docs/idle/"}""".formatted(S3Fixture.api());
        assertStatus(rest(add(DOCS, "")).send("PUT", address, webhook), 403);
        RestClient allowed = rest(add(ALL, ""));
        assertThat(allowed.send("PUT", address, webhook).statusCode()).isLessThan(300);
        assertThat(allowed.send("DELETE", address, null).statusCode()).isLessThan(300);
    }

    @Test
    void noPolicyManagesAVolumeBeyondItsActions() throws Exception {
        AccessKey key = add(ALL, "");
        assertStatus(rest(key).send("PATCH", path, "{\"historyWindowSeconds\": 0}"), 403);
        assertStatus(rest(key).send("DELETE", path + "?force=true", null), 403);
        for (String method : List.of("PUT", "DELETE", "PUT", "DELETE")) {
            assertThat(s3(key).send(method, "/" + volume + "-new").statusCode()).isLessThan(300);
        }
        assertThat(s3(key).send("PUT", "/not-" + volume).statusCode()).isEqualTo(403);

        RightsProbe creator = s3(add(ALL.replace("s3:*", "s3:CreateBucket"), ""));
        for (Map<String, String> setting :
                List.of(Map.of("x-amz-acl", "public-read"), Map.of("x-amz-bucket-object-lock-enabled", "true"))) {
            assertThat(creator.send("PUT", "/" + volume + "-new", "", setting).statusCode())
                    .isEqualTo(403);
        }
    }

    @Test
    void listBucketsShowsWhatThePolicyOpens() throws Exception {
        S3Fixture.volume("not-" + volume);
        assertThat(s3(add(ALL, "")).send("GET", "/").body())
                .contains(">" + volume + "<")
                .doesNotContain("not-" + volume);
        for (String without : List.of(DOCS, ALL.replace("}", ", 'Condition': {'Null': {'s3:max-keys': false}}}"))) {
            assertThat(s3(add(without, "")).send("GET", "/").statusCode()).isEqualTo(403);
        }
        AccessKey key = add(ALL.replace("ARN*", "*") + "," + ALL.replace("Allow", "Deny"), "");
        assertThat(s3(key).send("GET", "/").body()).contains("not-" + volume).doesNotContain(">" + volume + "<");
    }

    @Test
    void eachUserOfATokenHasItsOwnCeiling() throws Exception {
        add(DOCS, "");
        S3Fixture.users()
                .add(
                        other,
                        ClusterRole.NONE,
                        List.of(new AccessGrant(volume, "hr", AccessGrant.Access.READ_ONLY)),
                        List.of(serviceAccount()));
        RestClient both =
                new RestClient(S3Fixture.api().toString(), "Bearer " + S3Fixture.serviceAccountToken("shop", volume));
        assertStatus(both.send("PUT", files + "/docs/b", "y"), 201);
        assertStatus(both.send("GET", files + "/hr/pay", null), 200);
        assertStatus(both.send("PUT", files + "/hr/pay", "y"), 403);
        assertStatus(both.send("GET", files, null), 403);
        assertStatus(both.send("DELETE", path + "?force=true", null), 403);
    }

    @Test
    void aSessionKeepsThePolicyAndEndsWithTheUser() throws Exception {
        AccessKey key = add(DOCS, "");
        try (StsClient sts = StsClient.builder()
                .endpointOverride(S3Fixture.endpoint())
                .region(Region.US_EAST_1)
                .httpClient(UrlConnectionHttpClient.create())
                .credentialsProvider(
                        StaticCredentialsProvider.create(AwsBasicCredentials.create(key.id(), key.secret())))
                .build()) {
            Credentials issued = sts.assumeRole(r -> r.roleArn("arn:aws:iam::000000000000:role/" + user)
                            .roleSessionName("test")
                            .policy(policy(ALL)))
                    .credentials();
            try (S3Client session = S3Clients.of(key, S3Fixture.endpoint())
                    .credentialsProvider(StaticCredentialsProvider.create(AwsSessionCredentials.create(
                            issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken())))
                    .build()) {
                assertThatThrownBy(() ->
                                session.getObjectAsBytes(r -> r.bucket(volume).key("hr/pay")))
                        .isInstanceOf(S3Exception.class);
                expireAt(Instant.now().plusSeconds(3600));
                assertThat(session.getObjectAsBytes(r -> r.bucket(volume).key("docs/a"))
                                .asUtf8String())
                        .isEqualTo("x");
                expireAt(Instant.now());
                assertThatThrownBy(() ->
                                session.getObjectAsBytes(r -> r.bucket(volume).key("docs/a")))
                        .isInstanceOf(S3Exception.class);
            }
        }
        assertThat(s3(key).send("GET", "/" + volume + "/docs/a").statusCode()).isEqualTo(403);
        assertStatus(rest(key).send("GET", files + "/docs/a", null), 401);
        assertStatus(admin.send("PATCH", "/storage/users/" + user, "{\"expirationTime\": \"\"}"), 200);
        assertStatus(rest(key).send("GET", files + "/docs/a", null), 200);
        assertStatus(rest(key).send("GET", files + "/hr/pay", null), 403);
    }

    private void expireAt(Instant time) throws Exception {
        assertStatus(admin.send("PATCH", "/storage/users/" + user, "{\"expirationTime\": \"" + time + "\"}"), 200);
    }

    @Test
    void theCommandCreatesAndExplainsSuchAUser(@TempDir Path home) throws Exception {
        String file =
                Files.writeString(home.resolve("policy.json"), policy(DOCS)).toString();
        S3Fixture.moorage(
                home, 0, "user", "create", user, "--policy", file, "--expiration-time", "2100-01-01T00:00:00Z");
        assertThat(S3Fixture.moorage(home, 0, "user", "ls")).contains("policy, until 2100-01-01T00:00:00Z");
        assertThat(S3Fixture.moorage(home, 0, "can", user, "write", volume + ":docs/"))
                .isEqualTo("yes: policy of user " + user + "\n");
        assertThat(S3Fixture.moorage(home, 4, "can", user, "read", volume + ":"))
                .startsWith("partly: reading " + volume + ":docs/* is allowed");
        assertThat(S3Fixture.moorage(home, 4, "can", user, "admin", volume + ":"))
                .startsWith("no: policy of user");
        S3Fixture.moorage(home, 0, "user", "set", user, "--policy", "none");
        assertThat(S3Fixture.moorage(home, 4, "can", user, "read", volume + ":docs/a"))
                .startsWith("no: no grant");
    }

    @Test
    void mistakesAreRefusedOrReported() throws Exception {
        add(DOCS, "", new AccessGrant(volume, "docs/a", AccessGrant.Access.READ_ONLY));
        String address = "/storage/users/" + user;
        assertStatus(admin.send("PATCH", address, "{\"clusterRole\": \"Viewer\"}"), 400);
        assertStatus(admin.send("PATCH", address, "{\"policy\": \" \"}"), 400);
        assertStatus(admin.send("PATCH", address, "{\"expirationTime\": \"tomorrow\"}"), 400);
        assertStatus(admin.send("PATCH", address, "{\"grants\": []}"), 409);
        assertStatus(admin.send("PATCH", address + "?force=true", "{\"grants\": []}"), 409);

        RestClient rest = rest(add(ALL + ", {'Effect': 'Maybe'}", "", AccessGrant.EVERYTHING));
        assertThat(RestClient.text(rest.send("GET", files + "/docs/a", null))).contains("which is not valid");
        await().untilAsserted(() -> assertThat(RestClient.text(admin.send("GET", "/storage/health", null)))
                .contains("user " + user + ": spec.policy is not valid, and denies everything"));
    }
}
