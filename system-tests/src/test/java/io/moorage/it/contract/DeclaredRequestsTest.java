package io.moorage.it.contract;

import static io.moorage.it.RestClient.assertStatus;
import static io.moorage.it.RestClient.json;
import static io.moorage.it.RestClient.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.it.ApiServerFixture;
import io.moorage.it.RestClient;
import io.moorage.it.RestCluster;
import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Sends each changing operation every parameter and header that {@code openapi.yaml} has, each with a value that cannot be obeyed. An
 * operation that reads it must refuse the value, and any other must refuse the name. So a success shows that it was dropped, whatever the
 * operation declares.
 */
class DeclaredRequestsTest {
    /** One request for each form of each changing operation, in an order in which each gets its status. "~" is the volume. */
    static final String EXAMPLES = """
            createVolume 201 /storage/volumes {"name":"w"}
            updateVolume 200 ~ {"quota":"1GB"}
            replaceVolume 200 ~ {"consistency":"strong"}
            replaceVolumeResource 200 /storage/volumes/w/resource {"generation":1,"spec":{"clusterRef":{"name":"local"},"maxEntries":9}}
            putFile 200 ~/files/d/a again
            putFile 201 ~/files/empty/
            putFiles 200 ~/batch {"files":[{"key":"x"}]}
            createSnapshot 201 ~/snapshots {"name":"one"}
            snapshotAllVolumes 201 /storage/snapshot {"name":"all"}
            changeFile 200 ~/files/d/a?op=append more
            changeFile 200 ~/files/d/a?op=copy&to=d/b
            changeFile 200 ~/files/d/b?op=move&to=d/c
            changeFile 200 ~/files/d/?op=copy&to=e/
            changeFile 200 ~/files/e%2F?op=move&to=f/
            changeFile 200 ~/files/x?op=begin-upload
            changeFile 200 ~/files/x?op=upload-part&upload=$upload&part=1 part
            changeFile 200 ~/files/x?op=move-parts&upload=$upload {"versions":["$version"]}
            changeFile 204 ~/files/x?op=abort-upload&upload=$upload
            deleteFile 204 ~/files/d/c
            deleteFile 204 ~/files/empty/
            deleteFile 200 ~/files/f/?recursive=true
            restoreVolume 200 ~/restore {"from":"one"}
            deleteSnapshot 204 ~/snapshots/one
            checkVolume 200 ~/check
            checkContents 200 ~/check-contents
            replicate 400 ~/replication x
            callMount 400 /mounts/v x
            endExclusiveMount 400 ~/mounts/1
            putKey 200 /kv/v/x 1
            changeKey 200 /kv/v/x?op=cas {"expectedValue":"1","value":"2"}
            changeKey 200 /kv/v/x?op=increment
            transact 200 /kv/v?op=txn {"then":[{"kind":"put","key":"y","value":"1"}]}
            transact 200 /kv/v/?op=txn {"then":[{"kind":"put","key":"y","value":"2"}]}
            deleteKey 200 /kv/v/x
            submitCommand 200 /log/v/commands {"kind":"delete","key":"y"}
            submit 200 /submit {"kind":"put","key":"y","value":"1"}
            grantLease 201 /leases/v {"ttlMs":600000}
            renewLease 200 /leases/v/$lease
            revokeLease 200 /leases/v/$lease
            createCursor 201 /changes/v/cursors/c {"since":"now"}
            moveCursor 200 /changes/v/cursors/c {"position":"1"}
            deleteCursor 204 /changes/v/cursors/c
            createWebhook 201 /changes/v/webhooks/w {"url":"$receiver","secret":"0123456789abcdef","prefix":"never/"}
            deleteWebhook 204 /changes/v/webhooks/w
            putNotificationTarget 201 /storage/notification-targets/t {"url":"$receiver","secret":"0123456789abcdef"}
            deleteNotificationTarget 204 /storage/notification-targets/t
            deleteAllFiles 200 ~/files?recursive=true
            deleteVolumeResource 204 /storage/volumes/w/resource
            deleteVolume 204 /storage/volumes/doomed?force=true
            createUser 201 /storage/users {"name":"ann"}
            updateUser 200 /storage/users/ann {"clusterRole":"Viewer"}
            rotateAccessKey 200 /storage/users/ann/key
            deleteUser 204 /storage/users/ann
            updateConfig 200 /storage/config {"log.access":false}
            replaceConfig 200 /storage/config {"log.level":"WARN"}
            cordonNode 200 /storage/nodes/node-2/cordon
            uncordonNode 200 /storage/nodes/node-2/uncordon
            updateNode 200 /storage/nodes/node-2 {"maintenance":"cordoned"}
            replaceNode 200 /storage/nodes/node-2 {}
            drainNode 409 /storage/nodes/node-2/drain
            scaleNodes 202 /storage/nodes {"count":4}
            removeNode 202 /storage/nodes/local-node-3
            addMember 409 /storage/groups/$group/members {"node":"node-1"}
            removeMember 409 /storage/groups/$group/members/node-1
            recoverGroup 409 /storage/groups/$group/recovery {"lost":["node-2"]}
            transferLeadership 404 /storage/groups/$group/leader {"node":"node-9"}
            """;

    /** No number, flag, time, key, name, cursor, entity tag or digest. */
    private static final String UNUSABLE = "a//b %";

    private static final Map<String, String> METHODS = new HashMap<>();
    private static final Map<String, Integer> FORMS = new HashMap<>();
    private static final Set<String> PARAMETERS = new TreeSet<>(Set.of("dryRun", "versionId", "Recursive", "_method"));
    private static final Set<String> HEADERS = new TreeSet<>(
            Set.of("Content-Range", "Content-Encoding", "Content-MD5", "Digest", "Trailer", "X-Moorage-Meta-A"));

    private static final Logger ROOT = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);

    /** The examples change the level of this JVM, on which the audit log of later tests depends. */
    private static final Level LEVEL = ROOT.getLevel();

    @TempDir
    static Path directory;

    private static RestCluster cluster;
    private static RestClient rest;

    private final List<String> dropped = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        cluster = new RestCluster(directory, ApiServerFixture.LIMITS);
        rest = new RestClient(cluster.url());
        cluster.createBucket("v");
        cluster.createBucket("doomed");
        assertStatus(rest.send("PUT", "/storage/volumes/v/files/d/a", "first"), 201);
        assertStatus(rest.send("GET", "/get_commits_since", null), 200);
        for (JsonNode item : OpenApiSchemas.DOCUMENT.get("paths")) {
            item.forEachEntry((method, operation) -> {
                if (!Set.of("parameters", "get", "head").contains(method) && !operation.has("x-changes-nothing")) {
                    String id = operation.required("operationId").asText();
                    METHODS.put(id, method.toUpperCase(Locale.ROOT));
                    FORMS.put(id, Math.max(1, operation.path("x-forms").size()));
                }
            });
        }
        for (JsonNode parameter : OpenApiSchemas.DOCUMENT.findParents("in")) {
            (parameter.get("in").asText().equals("header") ? HEADERS : PARAMETERS)
                    .add(parameter.get("name").asText());
        }
        // The manual allows these on any request.
        HEADERS.removeAll(
                Set.of("Authorization", "X-Consistency", "X-Deadline-Ms", "Want-Repr-Digest", "Want-Content-Digest"));
    }

    @AfterAll
    static void stop() {
        ROOT.setLevel(LEVEL);
        cluster.close();
    }

    private record Request(String method, String target, String body) {
        Request plus(String parameter) {
            return new Request(method, target + (target.contains("?") ? "&" : "?") + parameter, body);
        }

        HttpResponse<byte[]> send(String... headers) throws Exception {
            return rest.send(method, target, body, headers);
        }
    }

    @Test
    void everyFormHasAnExample() {
        FORMS.forEach((id, forms) -> assertThat(EXAMPLES.lines().filter(line -> line.startsWith(id + " ")))
                .as(id)
                .hasSizeGreaterThanOrEqualTo(forms));
    }

    @Test
    void noOperationDropsAPartOfItsRequest() throws Exception {
        Map<String, String> learned = new HashMap<>(Map.of("~", "/storage/volumes/v", "$receiver", cluster.url()));
        for (String example : EXAMPLES.lines().toList()) {
            String line = example;
            for (Map.Entry<String, String> each : learned.entrySet()) {
                line = line.replace(each.getKey(), each.getValue());
            }
            String[] words = line.split(" ", 4);
            Request request = new Request(METHODS.get(words[0]), words[2], words.length > 3 ? words[3] : null);
            List<Object> before = state();
            varyParameters(request);
            varyHeaders(request);
            varyBody(request);
            List<Object> after = state();
            if (!after.equals(before)) {
                dropped.add(request + " has changed " + before + " to " + after);
            }
            HttpResponse<byte[]> answer = request.plus("_=1&nocache&t=2&x-trace=a&x-trace=b")
                    .send("X-Trace", "a", "Content-Encoding", "identity", "X-Consistency", "strong");
            if (answer.statusCode() != Integer.parseInt(words[1])) {
                dropped.add(example + " got " + answer.statusCode() + " " + text(answer));
            }
            for (String field : List.of("upload", "version", "lease", "group")) {
                if (answer.body().length > 0 && json(answer).hasNonNull(field)) {
                    learned.put("$" + field, json(answer).get(field).asText());
                }
            }
        }
        assertThat(dropped).as("%d faults", dropped.size()).isEmpty();
    }

    private void varyParameters(Request request) throws Exception {
        for (String name : PARAMETERS) {
            // If the example has this parameter, it is now repeated.
            expectRefusal(request, name, request.plus(name + "=a//b%20%25").send());
        }
        expectRefusal(request, "lease", request.plus("lease=%FF").send());
        expectRefusal(
                request, "X-Append-Offset", request.plus("X-Append-Offset=1").send());
    }

    private void varyHeaders(Request request) throws Exception {
        for (String name : HEADERS) {
            expectRefusal(request, name, request.send(name, UNUSABLE));
        }
        expectRefusal(request, "If-Match", request.send("If-Match", "*", "If-Match", "\"1\""));
        // An operation may parse a condition, and then drop it. Those of an upload take effect with its completion.
        if (!request.target().contains("begin-upload")) {
            expectRefusal(request, "If-Match", request.send("If-Match", "\"1\""));
            expectRefusal(request, "Match", request.send("If-Match", "*", "If-None-Match", "*"));
            expectRefusal(request, "digest", request.send("Content-Digest", "sha-256=:AAAA:"));
        }
        expectRefusal(request, "Content-Digest", request.send("Content-Digest", "md5=:AAAA:"));
    }

    private void varyBody(Request request) throws Exception {
        if (request.body() == null) {
            expectRefusal(request, "body", rest.send(request.method(), request.target(), "{\"dryRun\":true}"));
            var chunked = BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(new byte[1]));
            expectRefusal(
                    request,
                    "body",
                    RestClient.HTTP.send(
                            rest.request(request.target())
                                    .method(request.method(), chunked)
                                    .build(),
                            BodyHandlers.ofByteArray()));
        }
    }

    private void expectRefusal(Request request, String name, HttpResponse<byte[]> answer) throws Exception {
        int status = answer.statusCode();
        boolean isRefused = status == 412
                || (status / 100 == 4 && text(answer).toLowerCase(Locale.ROOT).contains(name.toLowerCase(Locale.ROOT)));
        if (!isRefused) {
            dropped.add(
                    request.method() + " " + request.target() + " with " + name + ": " + status + " " + text(answer));
        }
    }

    /** An answer of 503, as during an election, says nothing about the state. */
    private static HttpResponse<byte[]> read(String path) {
        return await().atMost(Duration.ofMinutes(2))
                .pollDelay(Duration.ZERO)
                .until(() -> rest.send("GET", path, null), answer -> answer.statusCode() != 503);
    }

    /** Returns all that the examples can change. */
    private static List<Object> state() throws Exception {
        List<Object> state = new ArrayList<>();
        for (String path : List.of(
                "/storage/volumes/v/files?recursive=true",
                "/storage/volumes/v/snapshots",
                "/changes/v/cursors",
                "/storage/notification-targets",
                "/storage/users",
                "/storage/config")) {
            state.add(text(read(path)));
        }
        state.add(json(read("/changes/v/webhooks")).findValuesAsText("name"));
        Stream.of(Volume.class, StorageCluster.class)
                .forEach(kind -> cluster.admin
                        .resources(kind)
                        .inAnyNamespace()
                        .list()
                        .getItems()
                        .forEach(each -> state.add(each.getSpec())));
        return state;
    }
}
