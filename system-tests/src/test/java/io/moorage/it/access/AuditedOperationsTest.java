package io.moorage.it.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.moorage.api.rest.RestFrontEnd.Route;
import io.moorage.api.s3.sts.SecurityTokenService;
import io.moorage.api.security.RoutePermission;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.console.ConsoleRoutes.ConsoleRoute;
import io.moorage.console.ConsoleRoutes.Guard;
import io.moorage.crds.ApiSpecBuilder;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.Volume;
import io.moorage.it.AuditOracle;
import io.moorage.it.AuditOracle.Call;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.console.ConsoleAccessTest;
import io.moorage.it.console.ConsoleAccessTest.Login;
import io.moorage.it.mounts.MountCalls;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import java.io.ByteArrayInputStream;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;

/**
 * Calls each operation of S3, STS, mounts and the console as an allowed, a refused, a suspended and an unknown caller, and compares the audit
 * log with the answer and the effect. A new operation is called with an empty request. If it is a change that then fails, it needs an example.
 */
@NullMarked
@ExtendWith(S3Fixture.class)
class AuditedOperationsTest {
    private static final String FORM = "application/x-www-form-urlencoded";
    private static final String GROUP = "audit-staff";

    /** The method, the status, the request line of the table, what its query needs besides ("-": nothing), and the body. */
    private static final String S3_EXAMPLES = """
            PUT 200 /{bucket} -
            PUT 200 /{bucket}/{key} - content
            COPY 200 /{bucket}/{key} -
            PUT 200 /{bucket}/{key}?renameObject -
            PUT 200 /{bucket}?ownershipControls - <OwnershipControls><Rule><ObjectOwnership>BucketOwnerPreferred</ObjectOwnership></Rule></OwnershipControls>
            PUT 200 /{bucket}?acl -
            PUT 200 /{bucket}/{key}?acl -
            PUT 200 /{bucket}?versioning - <VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>
            PUT 200 /{bucket}?object-lock - <ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>
            PUT 204 /{bucket}?tagging - <Tagging><TagSet><Tag><Key>a</Key><Value>hidden-text</Value></Tag></TagSet></Tagging>
            PUT 200 /{bucket}?cors - <CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>
            PUT 200 /{bucket}?lifecycle - <LifecycleConfiguration><Rule><ID>r</ID><Filter><Prefix>hidden-text</Prefix></Filter><Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>
            PUT 200 /{bucket}?website - <WebsiteConfiguration><IndexDocument><Suffix>hidden-text</Suffix></IndexDocument></WebsiteConfiguration>
            PUT 200 /{bucket}?encryption - <ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>
            PUT 200 /{bucket}?publicAccessBlock - <PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>
            PUT 200 /{bucket}?requestPayment - <RequestPaymentConfiguration/>
            PUT 200 /{bucket}?logging - <BucketLoggingStatus/>
            PUT 200 /{bucket}?accelerate - <AccelerateConfiguration/>
            PUT 200 /{bucket}?notification - <NotificationConfiguration/>
            PUT 400 /{bucket}?replication - <ReplicationConfiguration/>
            PUT 200 /{bucket}/{key}?tagging - <Tagging><TagSet/></Tagging>
            PUT 200 /{bucket}/{key}?legal-hold - <LegalHold><Status>OFF</Status></LegalHold>
            PUT 400 /{bucket}/{key}?retention - <Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2001-01-01T00:00:00Z</RetainUntilDate></Retention>
            POST 403 /{bucket}/{key}?restore - <RestoreRequest><Days>1</Days></RestoreRequest>
            DELETE 204 /{bucket}/{key}?tagging -
            POST 200 /{bucket}/{key}?uploads -
            COPY 200 /{bucket}/{key}?uploadId =$UploadId&partNumber=1
            PUT 200 /{bucket}/{key}?uploadId =$UploadId&partNumber=1 part
            POST 200 /{bucket}/{key}?uploadId =$UploadId <CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>
            POST 200 /{bucket}/{key}?uploads -
            DELETE 204 /{bucket}/{key}?uploadId =$UploadId
            POST 200 /{bucket}?delete - <Delete><Object><Key>one</Key></Object><Object><Key>two</Key></Object></Delete>
            PUT 204 /{bucket}?policy - {"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::audit-s3/x", "Condition": {"StringNotEquals": {"aws:Referer": "hidden-text"}}}]}
            DELETE 204 /{bucket}?policy -
            DELETE 409 /{bucket} -
            """;

    /** The method, the status, the route, the name of the resource, and the form. A status above 400 has no effect on a shared cluster. */
    private static final String CONSOLE_EXAMPLES = """
            POST 200 volume-create audit-ui name=audit-ui
            PUT 200 upload audit-ui:a path=a
            POST 200 upload audit-ui:b path=b
            DELETE 204 upload audit-ui:b path=b&upload=$UploadId
            POST 200 folder-create audit-ui:d/ name=d
            POST 200 versioning audit-ui status=Enabled
            POST 200 file-text audit-ui:a path=a&text=hidden-text&version=$version
            POST 200 file-metadata audit-ui:a path=a&type=text/plain&version=$version
            POST 200 file-tags audit-ui:a path=a&name=n&value=hidden-text
            POST 200 file-version audit-ui:a path=a&version=null
            POST 200 share audit-ui:a path=a&seconds=60
            POST 200 snapshot-create audit-ui name=s
            POST 200 selection-delete audit-ui:a confirm=delete&item=a
            POST 200 selection-restore audit-ui:a deletedItem=a
            POST 200 delete audit-ui:a path=a&confirm=a
            POST 200 restore audit-ui from=s
            POST 200 rename audit-ui path=a&to=c
            POST 200 snapshot-delete audit-ui state=s&confirm=s
            POST 404 volume-clone audit-ui name=audit-ui-clone&state=missing
            POST 200 settings audit-ui /quota/entries=99
            POST 200 expiry-add audit-ui name=r&prefix=x&days=9&confirm=audit-ui
            POST 200 expiry-remove audit-ui name=r
            POST 409 retention audit-ui was=other
            POST 200 policy audit-ui text=
            POST 409 manifest audit-ui generation=0&text=replicas:%203
            POST 400 encryption audit-ui keySecret=
            POST 200 volume-delete audit-ui confirm=audit-ui
            POST 200 volume-bring-back audit-ui keySecret=
            POST 409 volume-erase audit-ui confirm=audit-ui
            POST 409 node-add  count=1
            POST 200 node-maintain node-0 node=node-0&do=uncordon
            POST 200 user-create audit-new name=audit-new&clusterRole=Viewer
            POST 200 user audit-new user=audit-new&clusterRole=Admin
            POST 200 user-key audit-new user=audit-new
            POST 200 user-delete audit-new user=audit-new&confirm=audit-new
            """;

    /** The credentials of one caller, in each form. The person is "" if they prove nobody's identity. */
    private record Caller(String person, AccessKey key, AwsCredentials session, Login login) {
        AwsCredentials basic() {
            return AwsBasicCredentials.create(key.id(), key.secret());
        }
    }

    /** All but the first have no access. */
    private static final List<Caller> CALLERS = new ArrayList<>();

    private static final List<StaffIssuer> ISSUER = new ArrayList<>();

    private final AuditOracle oracle =
            new AuditOracle(S3Fixture.api().toString(), S3Fixture.endpoint().toString());
    private final RestClient admin = new RestClient(S3Fixture.api().toString());
    private final Map<String, String> learned = new HashMap<>();

    @BeforeAll
    static void signIn() throws Exception {
        TestUsers users = S3Fixture.users();
        AccessKey leaver = users.create("audit-leaver", ClusterRole.ADMIN, List.of());
        for (AccessKey key : List.of(TestUsers.ADMIN, S3Fixture.bob(), leaver)) {
            String session = SecretsScene.signed(
                    AwsBasicCredentials.create(key.id(), key.secret()), "sts", "POST", "?Action=AssumeRole", "");
            CALLERS.add(new Caller(key.user().name(), key, sessionIn(session), ConsoleAccessTest.signIn(key)));
        }
        AuditOracle.setSuspended(users, leaver, true);

        StaffIssuer issuer = new StaffIssuer();
        ISSUER.add(issuer);
        users.add(GROUP, ClusterRole.ADMIN, List.of(), List.of(new Subject(Subject.Kind.GROUP, GROUP)));
        AccessKey ann =
                users.add("audit-ann", ClusterRole.ADMIN, List.of(), List.of(new Subject(Subject.Kind.USER, "ann")));
        CALLERS.add(new Caller(
                "ann", ann, sessionIn(exchange("POST", issuer.token(List.of(GROUP)))), issuer.signIn(List.of(GROUP))));
        AuditOracle.setSuspended(users, ann, true);

        // The stranger has mixed up the id and the secret.
        AccessKey unknown = new AccessKey("hidden-text", "x", leaver.user());
        CALLERS.add(new Caller(
                "",
                unknown,
                AwsSessionCredentials.create("ASIAX", "x", "hidden-text"),
                new Login("a=b", "hidden-text")));
    }

    @AfterAll
    static void removeUsers() {
        List.of("audit-leaver", "audit-ann", GROUP).forEach(S3Fixture.users()::delete);
        ISSUER.forEach(StaffIssuer::close);
    }

    AuditedOperationsTest() {
        oracle.secret("hidden-text");
        for (Caller caller : CALLERS.subList(0, CALLERS.size() - 1)) {
            oracle.secret(caller.key().secret());
            oracle.secret(caller.session().secretAccessKey());
            oracle.secret(caller.login().csrfToken());
        }
    }

    @AfterEach
    void reportFaults() throws Exception {
        oracle.close();
    }

    private static List<Caller> withoutAccess() {
        return CALLERS.subList(1, CALLERS.size());
    }

    /** Returns who an access key names: its user, and not the person whom that user lists. */
    private static String ownerOfKey(Caller caller) {
        return caller.person().isEmpty() ? "" : caller.key().user().name();
    }

    private static AwsCredentials sessionIn(String answer) {
        return AwsSessionCredentials.create(
                WayOut.found(answer, "<AccessKeyId>([^<]+)"),
                WayOut.found(answer, "<SecretAccessKey>([^<]+)"),
                WayOut.found(answer, "<SessionToken>([^<]+)"));
    }

    private static String exchange(String method, String token) throws Exception {
        String form = "Action=AssumeRoleWithWebIdentity&RoleSessionName=app&RoleArn=arn:aws:iam::000000000000:role/"
                + GROUP + "&WebIdentityToken=" + token;
        return SecretsScene.text(
                method.equals("GET")
                        ? ConsoleAccessTest.send("GET", "/s3/?" + form, "")
                        : ConsoleAccessTest.send("POST", "/s3/", form, "Content-Type", FORM));
    }

    /** Sends a request whose answer begins with its status, and keeps the values that later examples need. */
    private Call call(String name, Callable<String> request) throws Exception {
        return oracle.call(name, () -> {
            String answer = request.call();
            Map.of(
                            "$UploadId",
                            "<UploadId>([^<]+)",
                            "$etag",
                            "etag=\\[([^]]+)",
                            "$key",
                            "<AccessKeyId>([^<]+)",
                            "$link",
                            "(?:token=|sign-in#)([\\w.-]+)")
                    .forEach((variable, pattern) -> Pattern.compile(pattern)
                            .matcher(answer)
                            .results()
                            .findFirst()
                            .ifPresent(found -> learned.put(variable, found.group(1))));
            Pattern.compile(
                            "(?:<SecretAccessKey>|<SessionToken>|SECRET_ACCESS_KEY=|token=|sign-in#|moorage-login[-\\d]*=)([\\w.+/-]{20,})")
                    .matcher(answer)
                    .results()
                    .forEach(found -> oracle.secret(found.group(1)));
            return Integer.parseInt(answer.substring(0, 3));
        });
    }

    private String filled(String text) {
        String result = text;
        for (Map.Entry<String, String> each : learned.entrySet()) {
            result = result.replace(each.getKey(), each.getValue());
        }
        return result;
    }

    private static JsonNode spec(String volume) {
        Volume found = S3Fixture.resource(volume).get();
        return found == null
                ? MissingNode.getInstance()
                : new KubernetesSerialization().convertValue(found.getSpec(), JsonNode.class);
    }

    private List<Object> state(String volume) throws Exception {
        HttpResponse<byte[]> files = admin.send("GET", "/storage/volumes/" + volume + "/files?recursive=true", null);
        return List.of(
                spec(volume),
                files.statusCode() == 200 ? RestClient.text(files) : "",
                S3Fixture.users().all());
    }

    private void expectNoEffect(String name, String volume, List<Object> before) throws Exception {
        oracle.expect(new Call(name, 0, List.of()), state(volume).equals(before), "no effect");
    }

    @Test
    void s3() throws Exception {
        List<String> examples = new ArrayList<>(S3_EXAMPLES.lines().toList());
        for (String line : S3Fixture.s3RequestLines()) {
            if (examples.stream()
                    .noneMatch(each -> each.replaceFirst(" \\d+", "").startsWith(line + " "))) {
                examples.add(examples.size() - 1, line.replace(" ", " 0 ") + " -");
            }
        }
        for (String example : examples) {
            String[] words = (filled(example) + " ").split(" ", 5);
            boolean isRead = words[0].matches("GET|HEAD");
            String resource = words[2].equals("/") ? "" : "audit-s3";
            List<Object> before = state("audit-s3");
            for (Caller caller : withoutAccess()) {
                boolean isOpen = caller.person().equals("bob") && words[2].equals("/");
                for (boolean usesKey : isOpen ? List.<Boolean>of() : List.of(true, false)) {
                    Call call = call(
                            example + " by '" + caller.person() + "'",
                            () -> s3(usesKey ? caller.basic() : caller.session(), words));
                    oracle.expectRefusal(call, usesKey ? ownerOfKey(caller) : caller.person(), resource);
                }
            }
            expectNoEffect("the refusals of " + example, "audit-s3", before);
            Call call = call(example, () -> s3(CALLERS.get(0).basic(), words));
            if (isRead) {
                oracle.expectNoLine(call);
                continue;
            }
            boolean isExpected = words[1].equals("0")
                    ? call.status() < 300 || call.status() == 501
                    : words[1].equals("" + call.status());
            oracle.expect(call, isExpected, "an example with this status");
            if (call.status() == 403) {
                oracle.expectRefusal(call, "admin", resource);
            } else {
                oracle.expectChange(call, "admin", resource);
            }
            if (call.status() >= 400) {
                expectNoEffect(example, "audit-s3", before);
            } else if (before.get(0) instanceof JsonNode former && !former.isMissingNode()) {
                oracle.expect(
                        call,
                        call.changedFields().equals(AuditOracle.differingFields(former, spec("audit-s3"))),
                        "exactly the changed fields");
            }
        }
        admin.send("DELETE", "/storage/volumes/audit-s3?force=true", null);
    }

    private static String s3(AwsCredentials signer, String[] words) throws Exception {
        boolean isCopy = words[0].equals("COPY");
        // The copy is made under another key, which the rename takes as its source.
        String key = isCopy && !words[2].contains("?") ? "copy" : "key";
        String target = words[2].substring(1).replace("{bucket}", "audit-s3").replace("{key}", key)
                + (words[3].equals("-") ? "" : words[3]);
        String[] headers = isCopy
                ? new String[] {"x-amz-copy-source", "audit-s3/key"}
                : target.endsWith("?renameObject")
                        ? new String[] {"x-amz-rename-source", "audit-s3/copy"}
                        : target.endsWith("?acl") ? new String[] {"x-amz-acl", "private"} : new String[0];
        return SecretsScene.signed(signer, "s3", isCopy ? "PUT" : words[0], target, words[4].strip(), headers);
    }

    @Test
    void aSessionWithAWrongSecretOnlyClaimsItsPerson() throws Exception {
        for (Caller caller : CALLERS.subList(0, CALLERS.size() - 1)) {
            AwsCredentials guess = AwsSessionCredentials.create(
                    caller.session().accessKeyId(), "wrong", ((AwsSessionCredentials) caller.session()).sessionToken());
            Map<String, String> targets = Map.of("s3", "audit-s3/key", "sts", "?Action=GetCallerIdentity");
            for (Map.Entry<String, String> target : targets.entrySet()) {
                Call call = call(
                        target.getKey() + " with the session of " + caller.person(),
                        () -> SecretsScene.signed(guess, target.getKey(), "GET", target.getValue(), ""));
                oracle.expectRefusal(call, "", "");
                oracle.expect(call, call.field("claimedPerson").equals(caller.person()), "the claimed person");
            }
        }
    }

    /** The table of S3 gives no request line for this operation, because its credentials are in the body. */
    @Test
    void formUploads() throws Exception {
        S3Fixture.volume("audit-form");
        String policy = Base64.getEncoder()
                .encodeToString(
                        "{\"expiration\": \"2999-01-01T00:00:00Z\", \"conditions\": [{\"bucket\": \"audit-form\"}, {\"key\": \"k\"}]}"
                                .getBytes(UTF_8));
        for (Caller caller : CALLERS) {
            Mac mac = Mac.getInstance("HmacSHA1");
            mac.init(new SecretKeySpec(caller.key().secret().getBytes(UTF_8), "HmacSHA1"));
            String signature = oracle.secret(Base64.getEncoder().encodeToString(mac.doFinal(policy.getBytes(UTF_8))));
            String form = "--b\r\nContent-Disposition: form-data; name=\"%s\"\r\n\r\n%s\r\n"
                            .repeat(5)
                            .formatted(
                                    "key",
                                    "k",
                                    "AWSAccessKeyId",
                                    caller.key().id(),
                                    "policy",
                                    policy,
                                    "signature",
                                    signature,
                                    "file",
                                    "x")
                    + "--b--\r\n";
            Call call = oracle.call(
                    "a form of '" + caller.person() + "'",
                    () -> ConsoleAccessTest.send(
                                    "POST", "/s3/audit-form", form, "Content-Type", "multipart/form-data; boundary=b")
                            .statusCode());
            if (caller.person().equals("admin")) {
                oracle.expectChange(call, "admin", "audit-form:k");
            } else {
                oracle.expectRefusal(call, ownerOfKey(caller), "audit-form");
            }
        }
    }

    @Test
    void securityTokenService() throws Exception {
        for (String method : List.of("GET", "POST")) {
            for (String action : SecurityTokenService.ACTIONS) {
                if (action.equals("AssumeRoleWithWebIdentity")) {
                    exchangeTokens(method);
                    continue;
                }
                for (Caller caller : CALLERS) {
                    for (boolean usesKey : List.of(true, false)) {
                        learned.remove("$key");
                        Call call = call(
                                method + " " + action + " by '" + caller.person() + "'",
                                () -> SecretsScene.signed(
                                        usesKey ? caller.basic() : caller.session(),
                                        "sts",
                                        method,
                                        "?Action=" + action,
                                        ""));
                        if (!caller.person().matches("admin|bob")) {
                            oracle.expectRefusal(call, usesKey ? ownerOfKey(caller) : caller.person(), "");
                        } else if (learned.containsKey("$key")) {
                            expectIssued(call, caller.person(), filled("$key"));
                        } else {
                            oracle.expect(call, call.status() == 200, "an example of this action");
                            oracle.expectNoLine(call);
                        }
                    }
                }
            }
        }
    }

    private void exchangeTokens(String method) throws Exception {
        String token = oracle.secret(ISSUER.get(0).token(List.of(GROUP)));
        oracle.expectRefusal(
                call(method + " of a suspended person's token", () -> exchange(method, token)), "ann", GROUP);
        oracle.expectRefusal(call(method + " of no token", () -> exchange(method, "hidden-text")), "", GROUP);
        AuditOracle.setSuspended(S3Fixture.users(), CALLERS.get(3).key(), false);
        try {
            expectIssued(call(method + " of a token", () -> exchange(method, token)), "ann", filled("$key"));
            String withoutGroup = ISSUER.get(0).token(List.of());
            oracle.expectRefusal(
                    call(method + " for another role", () -> exchange(method, withoutGroup)), "ann", GROUP);
        } finally {
            AuditOracle.setSuspended(S3Fixture.users(), CALLERS.get(3).key(), true);
        }
    }

    private void expectIssued(Call call, String person, String credential) {
        oracle.expectChange(call, person, "");
        oracle.expect(
                call,
                call.status() < 400
                        && call.lines().size() == 1
                        && call.field("issued").contains(credential),
                "one line that has issued " + credential);
    }

    /** {@code RestAuditTest} has the same routes with access keys. */
    @Test
    void tokensOverRest() throws Exception {
        String token = ISSUER.get(0).token(List.of(GROUP));
        String forged = token.substring(0, token.lastIndexOf('.') + 1) + "AAAA";
        for (Route route : S3Fixture.routes()) {
            for (String each :
                    route.permission() == RoutePermission.PROBE ? List.<String>of() : List.of(token, forged)) {
                RestClient client = new RestClient(S3Fixture.api().toString(), "Bearer " + oracle.secret(each));
                String path = route.path().replaceAll("\\{\\w+}|\\*", "named");
                Call call = oracle.call(
                        route.method() + " " + path,
                        () -> client.send(route.method().name(), path, null).statusCode());
                oracle.expectRefusal(call, each.equals(token) ? "ann" : "", path.contains("named") ? "named" : "");
                oracle.expect(
                        call,
                        call.field("claimedPerson").equals(each.equals(token) ? "" : "ann"),
                        "the claim of a forged token");
            }
        }
    }

    @Test
    void mounts() throws Exception {
        RestClient.assertStatus(
                admin.send("POST", "/storage/volumes", "{\"name\": \"audit-mount\", \"mountable\": true}"), 201);
        MountCalls mount = new MountCalls(S3Fixture.api(), TestUsers.ADMIN, "audit-mount", "");
        long root = mount.open();
        Map<String, MountRequest.Builder> requests = new LinkedHashMap<>();
        requests.put("create", MountCalls.creating(root, "a", 0100644));
        requests.put("write", MountCalls.writing(mount.create(root, "b", 0100644), 0, 0));
        for (FieldDescriptor call :
                MountRequest.getDescriptor().getOneofs().get(0).getFields()) {
            MountRequest.Builder empty = MountRequest.newBuilder();
            requests.putIfAbsent(
                    call.getName(),
                    empty.setField(call, empty.newBuilderForField(call).build()));
        }
        AccessKey reader = S3Fixture.users()
                .create(
                        "audit-reader",
                        ClusterRole.NONE,
                        List.of(new AccessGrant("audit-mount", "", AccessGrant.Access.READ_ONLY)));
        for (Map.Entry<String, MountRequest.Builder> request : requests.entrySet()) {
            String name = "mount call " + request.getKey();
            List<Object> before = state("audit-mount");
            for (Caller caller : withoutAccess()) {
                MountCalls other = new MountCalls(S3Fixture.api(), caller.key(), "audit-mount", "");
                oracle.expectRefusal(
                        oracle.call(name + " by '" + caller.person() + "'", () -> statusOf(other, request.getValue())),
                        ownerOfKey(caller),
                        "audit-mount");
            }
            boolean isChange =
                    statusOf(new MountCalls(S3Fixture.api(), reader, "audit-mount", ""), request.getValue()) == 403;
            expectNoEffect("the refusals of " + name, "audit-mount", before);
            Call call = oracle.call(name, () -> statusOf(mount, request.getValue()));
            // A renewal and a batch without changes change nothing that users see.
            if (!isChange || request.getKey().matches("renew_session|batch")) {
                oracle.expectNoLine(call);
            } else {
                oracle.expectChange(call, "admin", "audit-mount");
            }
        }
        S3Fixture.users().delete("audit-reader");
        admin.send("DELETE", "/storage/volumes/audit-mount?force=true", null);
    }

    /** Returns the status that REST has for the answer. */
    private static int statusOf(MountCalls mount, MountRequest.Builder request) throws Exception {
        HttpResponse<byte[]> answer = mount.send(request, new byte[0]);
        if (answer.statusCode() != 200) {
            return answer.statusCode();
        }
        MountError error = Objects.requireNonNull(
                        MountResponse.parseDelimitedFrom(new ByteArrayInputStream(answer.body())))
                .getError();
        return switch (error) {
            case MOUNT_ERROR_UNSPECIFIED -> 200;
            case MOUNT_ERROR_NOT_FOUND, MOUNT_ERROR_STALE -> 404;
            default -> 409;
        };
    }

    @Test
    void console() throws Exception {
        Set<String> others = Set.of("POST sign-out", "POST selection-download");
        List<String> examples = new ArrayList<>(CONSOLE_EXAMPLES.lines().toList());
        for (ConsoleRoute route : ConsoleAccessTest.all()
                .filter(each -> each.guard() == Guard.LOGIN)
                .toList()) {
            String line = route.method() + " " + route.name();
            if (route.method().equals("GET")) {
                examples.add(
                        2,
                        "GET 200 " + route.name() + " - user=bob&path="
                                + (route.name().matches("file|download") ? "a" : ""));
            } else if (!others.contains(line)) {
                assertThat(examples)
                        .as("the examples of " + line)
                        .anyMatch(each -> each.replaceFirst(" \\d+", "").startsWith(line + " "));
            }
        }
        examples.add(2, "POST 200 selection-download - item=a");
        Call undone = call(
                "a change that the console may not make",
                () -> SecretsScene.text(ConsoleAccessTest.send(
                        CALLERS.get(0).login(), "POST", "user-create", "name=audit-new&clusterRole=Admin")));
        oracle.expect(undone, undone.field("outcome").equals("failed"), "the outcome failed");
        setManagesUsers(true);
        try {
            callConsole(examples);
        } finally {
            setManagesUsers(null);
        }
    }

    private void setManagesUsers(@Nullable Boolean value) {
        S3Fixture.cluster().unlock().edit(cluster -> {
            cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                    .api(ApiSpecBuilder.builder(cluster.getSpec().api())
                            .manageUsers(value)
                            .build())
                    .build());
            return cluster;
        });
        await().atMost(Duration.ofMinutes(1))
                .until(() -> RestClient.json(admin.send("GET", "/storage/cluster", null))
                                .path("managesUsers")
                                .asBoolean()
                        == (value != null));
    }

    private void callConsole(List<String> examples) throws Exception {
        for (String example : examples) {
            admin.send("HEAD", "/storage/volumes/audit-ui/files/a", null)
                    .headers()
                    .firstValue("X-Moorage-Version")
                    .ifPresent(version -> learned.put("$version", version));
            String[] words = filled(example).split(" ", 5);
            boolean isAboutVolume = !words[2].matches("(user|node).*|volume-create");
            String page = words[2] + "?" + (isAboutVolume ? "volume=audit-ui&" : "") + words[4];
            List<Object> before = state("audit-ui");
            for (Caller caller : withoutAccess()) {
                Call call = call(
                        example + " by '" + caller.person() + "'",
                        () -> SecretsScene.text(ConsoleAccessTest.send(caller.login(), words[0], page, "")));
                if (call.status() < 400 && words[0].equals("GET")) {
                    oracle.expect(call, caller.person().equals("bob") && words[2].matches("|volumes"), "a refusal");
                    oracle.expectNoLine(call);
                } else {
                    oracle.expectRefusal(call, caller.person(), isAboutVolume ? "audit-ui" : "");
                }
            }
            expectNoEffect("the refusals of " + example, "audit-ui", before);
            Call call = call(
                    example,
                    () -> SecretsScene.text(
                            ConsoleAccessTest.send(CALLERS.get(0).login(), words[0], page, "")));
            oracle.expect(call, words[1].equals("" + call.status()), "the status of the example");
            if (words[3].equals("-")) {
                oracle.expectNoLine(call);
                continue;
            }
            oracle.expectChange(call, "admin", words[3]);
            oracle.expect(
                    call,
                    call.lines().size() == 1 && call.lines().toString().contains(words[0] + " /console/" + words[2]),
                    "one line that names the action");
            if (call.status() >= 400) {
                expectNoEffect(example, "audit-ui", before);
            }
            // The form for a user sends all fields.
            oracle.expect(
                    call,
                    !words[2].equals("user") || call.changedFields().equals(Set.of("clusterRole")),
                    "only the changed field");
        }
        admin.send("DELETE", "/storage/volumes/audit-ui?force=true", null);
    }

    private static String open(String method, String page, String form, String... headers) throws Exception {
        return SecretsScene.text(ConsoleAccessTest.send(method, "/console/" + page, form, headers));
    }

    @Test
    void signingInToTheConsole() throws Exception {
        assertThat(ConsoleAccessTest.all()
                        .filter(route -> route.guard() == Guard.OPEN)
                        .map(ConsoleRoute::name))
                .as("the open routes that this test calls")
                .containsOnly(
                        "asset", "sign-in", "links", "sign-in-by-link", "sign-in-at-issuer", "callback", "shared");
        oracle.expectNoLine(call("an asset", () -> open("GET", "asset", "")));
        oracle.expectNoLine(call("the form", () -> open("GET", "sign-in", "")));
        for (Caller caller : CALLERS) {
            String form = "key=" + caller.key().id() + "&secret="
                    + PercentCoding.encode(caller.key().secret());
            Call byKey = call("the sign-in of '" + caller.person() + "'", () -> open("POST", "sign-in", form));
            Call link = call(
                    "a link for '" + caller.person() + "'",
                    () -> open("POST", "links", "", "Authorization", TestUsers.basic(caller.key())));
            if (caller.person().matches("admin|bob")) {
                expectIssued(byKey, caller.person(), "login");
                expectIssued(link, caller.person(), "link");
                String token = filled("token=$link");
                expectIssued(
                        call("the sign-in by a link", () -> open("POST", "sign-in-by-link", token)),
                        caller.person(),
                        "login");
                oracle.expectRefusal(
                        call("a used link", () -> open("POST", "sign-in-by-link", token)), caller.person(), "");
            } else {
                oracle.expectRefusal(byKey, ownerOfKey(caller), "");
                oracle.expectRefusal(link, ownerOfKey(caller), "");
            }
        }
        for (String page : List.of("callback?state=hidden-text&code=hidden-text", "shared?token=hidden-text")) {
            oracle.expectRefusal(call(page, () -> open("GET", page, "")), "", "");
        }
        oracle.expectRefusal(call("a forged link", () -> open("POST", "sign-in-by-link", "token=hidden-text")), "", "");
        signInAtTheIssuer();
    }

    private void signInAtTheIssuer() throws Exception {
        List<Login> logins = new ArrayList<>();
        Callable<Integer> signIn = () -> {
            try {
                logins.add(ISSUER.get(0).signIn(List.of(GROUP)));
                return 303;
            } catch (AssertionError e) {
                // The answer has no cookie.
                return 401;
            }
        };
        oracle.expectRefusal(oracle.call("the sign-in of a suspended person", signIn), "ann", "");
        AuditOracle.setSuspended(S3Fixture.users(), CALLERS.get(3).key(), false);
        try {
            expectIssued(oracle.call("the sign-in at the issuer", signIn), "ann", "login");
            S3Fixture.volume("audit-shared");
            admin.send("PUT", "/storage/volumes/audit-shared/files/a", "x");
            Login login = logins.get(0);
            expectIssued(
                    call(
                            "sharing",
                            () -> SecretsScene.text(ConsoleAccessTest.send(
                                    login, "POST", "share?volume=audit-shared&path=a&seconds=600", ""))),
                    "ann",
                    "link");
            oracle.expectNoLine(call("a shared link", () -> open("GET", filled("shared?token=$link"), "")));
            Callable<String> signOut = () -> SecretsScene.text(ConsoleAccessTest.send(login, "POST", "sign-out", ""));
            oracle.expectChange(call("the sign-out", signOut), "ann", "");
            oracle.expectRefusal(call("the second sign-out", signOut), "ann", "");
        } finally {
            AuditOracle.setSuspended(S3Fixture.users(), CALLERS.get(3).key(), true);
        }
        oracle.expectRefusal(
                call("the link of a suspended person", () -> open("GET", filled("shared?token=$link"), "")),
                "ann",
                "audit-shared:a");
    }
}
