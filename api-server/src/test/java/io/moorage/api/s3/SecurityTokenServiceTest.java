package io.moorage.api.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.javalin.Javalin;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.http.AuditLog;
import io.moorage.api.http.ClientAddresses;
import io.moorage.api.http.Listener;
import io.moorage.api.http.RequestMemory;
import io.moorage.api.limits.RateLimiter;
import io.moorage.api.s3.auth.S3Signatures;
import io.moorage.api.s3.auth.SignatureV4Verifier;
import io.moorage.api.s3.auth.SignedPaths;
import io.moorage.api.s3.sts.SecurityTokenService;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.security.token.SessionTokens;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.api.security.token.UsersInMemory;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.PercentCoding;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestIssuer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests and responses in the format of AWS. {@code StsTest} of the command line's module uses the AWS SDK. */
class SecurityTokenServiceTest {
    private static final String SUBJECT = "system:serviceaccount:shop:checkout";
    private static final String KEYS = "one AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

    private final TestIssuer cluster = new TestIssuer("https://kubernetes.default.svc");
    private final UsersInMemory users = new UsersInMemory();
    private final int port = FreePorts.one();
    private Javalin server;
    private SessionTokens sessions;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        users.put(user("shop", false, new Subject(Subject.Kind.SERVICE_ACCOUNT, "shop/checkout")));
        users.put(user("suspended", true, new Subject(Subject.Kind.SERVICE_ACCOUNT, "shop/checkout")));
        users.put(user("other", false, new Subject(Subject.Kind.USER, SUBJECT)));
        server = server(Files.writeString(directory.resolve("keys"), KEYS));
        server.start();
    }

    private static User user(String name, boolean suspended, Subject subject) {
        return new User(name, "", suspended, ClusterRole.NONE, List.of(), List.of(subject), Instant.EPOCH);
    }

    private Javalin server(Path keys) {
        ApiConfig config = new ApiConfig(
                ApiConfig.Server.local(port, 1),
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                null);
        sessions = new SessionTokens(keys, new SignIns(users, List::of));
        SignatureV4Verifier signatures = new SignatureV4Verifier(users::find, new FailedLogins(), sessions);
        TokenVerifier tokens =
                new TokenVerifier(List::of, path -> cluster.documents().get(path));
        S3FrontEnd frontEnd = new S3FrontEnd(
                S3RoutesTest.routes(),
                new S3Signatures(signatures, new SignedPaths(S3Server.MOUNTS, 8000, 9000, name -> false), true),
                null,
                Authorizer.Policies.NONE,
                null,
                null,
                new SecurityTokenService(new SignIns(users, List::of), tokens, sessions, signatures),
                config,
                new SimpleMeterRegistry(),
                new AtomicBoolean(),
                new AuditLog(config.audit(), volume -> false, volume -> true, key -> ""),
                new RateLimiter(user -> RateLimits.NONE, volume -> RateLimits.NONE, new SimpleMeterRegistry()),
                new ClientAddresses(List.of(), InstantSource.system()),
                new RequestMemory(config.limits()));
        return Listener.create(config, "127.0.0.1", port, null, javalin -> {
            frontEnd.register(javalin, "/s3");
            frontEnd.register(javalin, "");
        });
    }

    @AfterEach
    void stop() {
        Listener.stop(server);
    }

    private String token() {
        return cluster.token(SUBJECT, "moorage", Map.of());
    }

    private static Map<String, String> request(String token, String... more) {
        Map<String, String> parameters = new LinkedHashMap<>(Map.of(
                "Action", "AssumeRoleWithWebIdentity",
                "Version", "2011-06-15",
                "RoleArn", "arn:aws:iam::000000000000:role/shop",
                "RoleSessionName", "pod-1",
                "WebIdentityToken", token));
        for (int i = 0; i < more.length; i += 2) {
            parameters.put(more[i], more[i + 1]);
        }
        return parameters;
    }

    private HttpResponse<String> post(String path, Map<String, String> parameters) throws Exception {
        return send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .header("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
                .POST(HttpRequest.BodyPublishers.ofString(encode(parameters))));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static String encode(Map<String, String> parameters) {
        return parameters.entrySet().stream()
                .map(parameter -> parameter.getKey() + "=" + PercentCoding.encode(parameter.getValue()))
                .collect(Collectors.joining("&"));
    }

    private static String element(HttpResponse<String> response, String name) {
        return response.body().replaceFirst("(?s).*<" + name + ">", "").replaceFirst("(?s)</" + name + ">.*", "");
    }

    @Test
    void aPodExchangesItsTokenForCredentials() throws Exception {
        HttpResponse<String> response = post("/", request(token()));
        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.headers().firstValue("Content-Type")).hasValue("text/xml");
        assertThat(response.body()
                        .replaceAll(
                                "<(AccessKeyId|SecretAccessKey|SessionToken|Expiration|RequestId)>[^<]+<", "<$1>*<"))
                .isEqualTo("""
                        <?xml version="1.0" encoding="UTF-8"?>
                        <AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">\
                        <AssumeRoleWithWebIdentityResult>\
                        <SubjectFromWebIdentityToken>system:serviceaccount:shop:checkout</SubjectFromWebIdentityToken>\
                        <Provider>https://kubernetes.default.svc</Provider>\
                        <AssumedRoleUser>\
                        <Arn>arn:aws:sts::000000000000:assumed-role/shop/pod-1</Arn>\
                        <AssumedRoleId>shop:pod-1</AssumedRoleId>\
                        </AssumedRoleUser>\
                        <Credentials>\
                        <AccessKeyId>*</AccessKeyId>\
                        <SecretAccessKey>*</SecretAccessKey>\
                        <SessionToken>*</SessionToken>\
                        <Expiration>*</Expiration>\
                        </Credentials>\
                        </AssumeRoleWithWebIdentityResult>\
                        <ResponseMetadata><RequestId>*</RequestId></ResponseMetadata>\
                        </AssumeRoleWithWebIdentityResponse>""");
        assertThat(sessions.verify(element(response, "AccessKeyId"), element(response, "SessionToken"))
                        .key()
                        .secret())
                .isEqualTo(element(response, "SecretAccessKey"));
    }

    @Test
    void getAndMountedPathsWorkAsWell() throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + port + "/s3?" + encode(request(token())));
        assertThat(send(HttpRequest.newBuilder(uri)).statusCode()).isEqualTo(200);
        assertThat(post("/s3/", request(token())).statusCode()).isEqualTo(200);
    }

    /** A token of ten minutes gives an hour, and one of two hours gives two. */
    @Test
    void sessionsDoNotOutliveTheirTokenByLong() throws Exception {
        assertThat(lifetime(post("/", request(token(), "DurationSeconds", "900"))))
                .isBetween(880L, 900L);
        assertThat(lifetime(post("/", request(token(), "DurationSeconds", "43200"))))
                .isBetween(3580L, 3600L);
        String longer = cluster.token(SUBJECT, "moorage", Instant.now().plusSeconds(7200), Map.of());
        assertThat(lifetime(post("/", request(longer, "DurationSeconds", "43200"))))
                .isBetween(7180L, 7200L);
    }

    private static long lifetime(HttpResponse<String> response) {
        return Duration.between(Instant.now(), Instant.parse(element(response, "Expiration")))
                .toSeconds();
    }

    @Test
    void errorsAreThoseOfAws() throws Exception {
        HttpResponse<String> denied = post("/", request(token(), "RoleArn", "arn:aws:iam::000000000000:role/other"));
        assertThat(denied.statusCode()).isEqualTo(403);
        assertThat(denied.body().replaceAll("<(Message|RequestId)>[^<]+<", "<$1>*<"))
                .isEqualTo("""
                        <?xml version="1.0" encoding="UTF-8"?>
                        <ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">\
                        <Error><Type>Sender</Type><Code>AccessDenied</Code><Message>*</Message></Error>\
                        <RequestId>*</RequestId></ErrorResponse>""");
        String expired = cluster.token(SUBJECT, "moorage", Instant.now().minusSeconds(100), Map.of());
        String forged = new TestIssuer(cluster.url()).token(SUBJECT, "moorage", Map.of());
        String role = "arn:aws:iam::000000000000:role/";
        refuse(400, "ExpiredTokenException", request(expired));
        refuse(400, "InvalidIdentityToken", request(forged));
        refuse(400, "ValidationError", request(""));
        refuse(403, "AccessDenied", request(token(), "RoleArn", role + "nobody"));
        refuse(403, "AccessDenied", request(token(), "RoleArn", role + "suspended"));
        refuse(400, "ValidationError", request(token(), "RoleArn", "arn:aws:iam::123456789012:role/shop"));
        refuse(400, "MalformedPolicyDocument", request(token(), "Policy", "{}"));
        refuse(400, "ValidationError", request(token(), "PolicyArns.member.1.arn", "arn:aws:iam::aws:policy/x"));
        refuse(400, "ValidationError", request(token(), "DurationSeconds", "899"));
        refuse(400, "ValidationError", request(token(), "DurationSeconds", "43201"));
        refuse(400, "ValidationError", request(token(), "RoleSessionName", "<a>"));
        refuse(400, "ValidationError", request("x".repeat(70_000)));
        refuse(400, "InvalidAction", request(token(), "Action", "GetFederationToken"));
        refuse(400, "InvalidAction", request(token(), "Version", "2010-01-01"));
        refuse(403, "AccessDenied", Map.of("Action", "GetCallerIdentity"));
        refuse(403, "AccessDenied", Map.of("Action", "AssumeRole"));
    }

    private void refuse(int status, String code, Map<String, String> parameters) throws Exception {
        HttpResponse<String> response = post("/", parameters);
        assertThat(response.body()).contains("<Code>" + code + "</Code>");
        assertThat(response.statusCode()).isEqualTo(status);
    }

    @Test
    void aServerWithoutKeysSaysSo() throws Exception {
        Listener.stop(server);
        server = server(null);
        server.start();
        HttpResponse<String> response = post("/", request(token()));
        assertThat(response.statusCode()).isEqualTo(501);
        assertThat(response.body()).contains("sessions.keys-file");
    }
}
