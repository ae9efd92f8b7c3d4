package io.moorage.it.contract;

import static io.moorage.it.RestClient.assertStatus;
import static io.moorage.it.RestClient.json;
import static io.moorage.it.RestClient.text;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.it.ApiServerFixture;
import io.moorage.it.AuditOracle;
import io.moorage.it.AuditOracle.Call;
import io.moorage.it.RestClient;
import io.moorage.it.RestCluster;
import io.moorage.it.TestUsers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Calls each operation of {@code openapi.yaml} as a user without rights, a suspended one, a stranger and an administrator, and compares the
 * audit log with the answer and the effect. {@link DeclaredRequestsTest} demands an example for each operation that changes something.
 */
@NullMarked
class RestAuditTest {
    private static final Pattern NAME_IN_PATH = Pattern.compile(
            "/(?:storage/(?:volumes|users|nodes|groups|notification-targets)|kv|log|leases|changes|mounts)/([^/?]+).*");

    /** Every user may ask these, and sees only what they may. */
    private static final Set<String> FOR_ALL_USERS =
            Set.of("/", "/openapi", "/version", "/storage/whoami", "/storage/volumes");

    @Test
    void eachOperationLeavesTheLinesOfItsOutcome(@TempDir Path directory) throws Exception {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = root.getLevel();
        // An example changes the level of the root. A server's process sets this one in AuditLog.configure.
        ((Logger) LoggerFactory.getLogger("audit")).setLevel(Level.INFO);
        try (RestCluster cluster = new RestCluster(directory, ApiServerFixture.LIMITS);
                AuditOracle oracle = new AuditOracle(cluster.url())) {
            Scene scene = new Scene(cluster, oracle);
            Map<String, String> methods = new HashMap<>();
            for (Map.Entry<String, JsonNode> path :
                    OpenApiSchemas.DOCUMENT.required("paths").properties()) {
                for (Map.Entry<String, JsonNode> operation : path.getValue().properties()) {
                    String method = operation.getKey().toUpperCase(Locale.ROOT);
                    if (method.matches("GET|HEAD") || operation.getValue().has("x-changes-nothing")) {
                        scene.read(method, path.getKey());
                    } else if (operation.getValue().has("operationId")) {
                        methods.put(operation.getValue().required("operationId").asText(), method);
                    }
                }
            }
            for (String example : DeclaredRequestsTest.EXAMPLES.lines().toList()) {
                scene.change(methods, example);
            }
        } finally {
            root.setLevel(level);
        }
    }

    private static final class Scene {
        private final RestCluster cluster;
        private final AuditOracle oracle;
        private final RestClient admin;
        private final AccessKey nobody;
        private final AccessKey suspended;
        private final Map<String, String> learned = new HashMap<>();

        Scene(RestCluster cluster, AuditOracle oracle) throws Exception {
            this.cluster = cluster;
            this.oracle = oracle;
            admin = new RestClient(cluster.url());
            nobody = cluster.users.create("nobody", ClusterRole.NONE, List.of());
            suspended = cluster.users.create("leaver", ClusterRole.ADMIN, List.of());
            AuditOracle.setSuspended(cluster.users, suspended, true);
            List.of(nobody.secret(), suspended.secret(), "secret-of-ann", "0123456789abcdef")
                    .forEach(oracle::secret);
            cluster.createBucket("v");
            cluster.createBucket("doomed");
            assertStatus(admin.send("PUT", "/storage/volumes/v/files/d/a", "first"), 201);
            Call failed = oracle.call(
                    "a malformed read, which creates the default volume",
                    () -> admin.send("GET", "/get_commits_since?since_index=x", null)
                            .statusCode());
            oracle.expect(failed, failed.field("outcome").equals("partly"), "the outcome partly");
            assertStatus(admin.send("DELETE", "/storage/volumes/kv?force=true", null), 204);
            Call first = oracle.call(
                    "the first read of the default volume",
                    () -> admin.send("GET", "/get_commits_since", null).statusCode());
            oracle.expectChange(first, "admin", "kv");
            learned.put("~", "/storage/volumes/v");
            learned.put("$receiver", cluster.url() + "/" + oracle.secret("token-in-url"));
            learned.put(
                    "$group",
                    json(admin.send("GET", "/storage/volumes/v", null))
                            .required("group")
                            .asText());
        }

        void read(String method, String route) throws Exception {
            if (route.startsWith("/storage/health/")) {
                return;
            }
            String path = route.replace("{volume}", "v")
                    .replace("{path}", "d/a")
                    .replace("{group}", Objects.requireNonNull(learned.get("$group")))
                    .replace("{node}", "node-0")
                    .replace("{user}", "leaver")
                    .replaceAll("\\{\\w+}", "1");
            String body = method.equals("POST") ? "{}" : null;
            refuse(method, path, body, !FOR_ALL_USERS.contains(route));
            oracle.expectNoLine(oracle.call(
                    method + " " + path, () -> admin.send(method, path, body).statusCode()));
        }

        void change(Map<String, String> methods, String example) throws Exception {
            String line = example;
            for (Map.Entry<String, String> each : learned.entrySet()) {
                line = line.replace(each.getKey(), each.getValue());
            }
            String[] words = line.split(" ", 4);
            String method = Objects.requireNonNull(methods.get(words[0]));
            String target = words[2];
            String body = words.length > 3 ? words[3] : null;
            List<Object> before = state();
            JsonNode userBefore = user();
            refuse(method, target, body, true);
            oracle.expect(new Call("the refusals of " + example, 0, List.of()), state().equals(before), "no effect");
            Call call = oracle.call(example, () -> learn(admin.send(method, target, body)));
            oracle.expect(call, call.status() == Integer.parseInt(words[1]), "the status of the example");
            oracle.expectChange(call, "admin", nameIn(target));
            oracle.expect(call, call.lines().size() == 1, "one line");
            List<Object> after = state();
            oracle.expect(call, call.status() < 400 || after.equals(before), "no effect");
            if (body != null && !after.subList(1, after.size()).equals(before.subList(1, before.size()))) {
                oracle.expect(call, !call.changedFields().isEmpty(), "the changed fields");
            }
            JsonNode user = user();
            if (!user.equals(userBefore)) {
                oracle.expect(call, call.field("resource").contains("ann"), "the user's name");
            }
            if (method.equals("PATCH") && !user.equals(userBefore)) {
                oracle.expect(
                        call,
                        call.changedFields().equals(AuditOracle.differingFields(userBefore, user)),
                        "exactly the changed fields");
            }
            if (learned.remove("$secretAccessKey") != null) {
                oracle.expect(
                        call,
                        call.field("issued").contains(user.path("accessKeyId").asText()),
                        "the issued key");
            }
        }

        private int learn(HttpResponse<byte[]> answer) throws Exception {
            for (String field : List.of("upload", "version", "lease", "group", "secretAccessKey")) {
                if (text(answer).startsWith("{") && json(answer).hasNonNull(field)) {
                    learned.put("$" + field, json(answer).get(field).asText());
                }
            }
            return answer.statusCode();
        }

        private void refuse(String method, String target, @Nullable String body, boolean needsRights) throws Exception {
            Map<String, String> persons = new HashMap<>(Map.of(
                    TestUsers.basic(suspended),
                    "leaver",
                    // A user who has mixed up the id and the secret.
                    TestUsers.basic(new AccessKey(nobody.secret(), nobody.id(), nobody.user())),
                    ""));
            if (needsRights) {
                persons.put(TestUsers.basic(nobody), "nobody");
            }
            for (Map.Entry<String, String> caller : persons.entrySet()) {
                RestClient client = new RestClient(cluster.url(), caller.getKey());
                Call call = oracle.call(
                        method + " " + target + " by '" + caller.getValue() + "'",
                        () -> client.send(method, target, body).statusCode());
                if (call.status() == 400 && method.equals("GET")) {
                    // The read lacks a parameter.
                    oracle.expectNoLine(call);
                } else {
                    // The body of a sender without valid credentials is not read.
                    boolean createsUser = body != null
                            && target.equals("/storage/users")
                            && caller.getValue().equals("nobody");
                    oracle.expectRefusal(call, caller.getValue(), createsUser ? "StorageUser/ann" : nameIn(target));
                }
            }
        }

        private static String nameIn(String target) {
            Matcher name = NAME_IN_PATH.matcher(target);
            return name.matches() ? name.group(1) : "";
        }

        private JsonNode user() throws Exception {
            return json(admin.send("GET", "/storage/users", null))
                    .required("items")
                    .valueStream()
                    .filter(each -> each.path("name").asText().equals("ann"))
                    .findFirst()
                    .orElse(MissingNode.getInstance());
        }

        /** After a pause of the machine, a server may answer 503 for a second. Such an answer is no state. */
        private HttpResponse<byte[]> readState(String path) {
            return await().atMost(Duration.ofMinutes(1))
                    .pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(100))
                    .until(() -> admin.send("GET", path, null), answer -> answer.statusCode() == 200);
        }

        /** Returns the files, followed by all settings. */
        private List<Object> state() throws Exception {
            List<Object> state = new ArrayList<>();
            for (String path : List.of(
                    "/storage/volumes/v/files?recursive=true",
                    "/storage/volumes/v/snapshots",
                    "/changes/v/cursors",
                    "/storage/notification-targets",
                    "/storage/users",
                    "/storage/config")) {
                state.add(text(readState(path)));
            }
            state.add(json(readState("/changes/v/webhooks")).findValuesAsText("name"));
            cluster.admin
                    .resources(Volume.class)
                    .inAnyNamespace()
                    .list()
                    .getItems()
                    .forEach(each -> state.add(each.getSpec()));
            cluster.admin
                    .resources(StorageCluster.class)
                    .inAnyNamespace()
                    .list()
                    .getItems()
                    .forEach(each -> state.add(each.getSpec()));
            return state;
        }
    }
}
