package io.moorage.it;

import static io.moorage.it.RestClient.assertProblem;
import static io.moorage.it.RestClient.json;
import static io.moorage.it.RestClient.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.api.config.ApiConfig;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.terminal.Console;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileInfo;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys, leases, changes and the log over REST, and by the {@code moorage} command. */
class KvRestTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Path PYTHON_CLIENT =
            Path.of("..", "clients", "python").toAbsolutePath().normalize();

    @TempDir
    static Path directory;

    private static RestCluster cluster;
    private static RestClient rest;

    @BeforeAll
    static void start() throws Exception {
        cluster = new RestCluster(directory, new ApiConfig.Limits(64, 16, 1024, 3));
        rest = new RestClient(cluster.url());
        new AccessKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret()).write(credentials());
        for (String volume : List.of("v", "w", "c", "l", "p", "once", "pipes")) {
            rest.send("POST", "/storage/volumes", "{\"name\":\"" + volume + "\"}");
        }
    }

    private static Path credentials() {
        return directory.resolve("credentials");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void keysSupportPutGetCompareAndSwapIncrementAndDelete() throws Exception {
        HttpResponse<byte[]> first = rest.send("PUT", "/kv/v/a%2Fb%20%C3%A4", "one");
        assertThat(first.statusCode()).isEqualTo(201);
        assertThat(json(first).path("existed").asBoolean()).isFalse();
        JsonNode second = json(rest.send("PUT", "/kv/v/a/b%20%C3%A4", "two"));
        assertThat(second.path("previous").path("value").asText()).isEqualTo("one");
        assertThat(second.path("previous").path("version"))
                .isEqualTo(json(first).path("version"));
        HttpResponse<byte[]> got = rest.send("GET", "/kv/v/a/b%20%C3%A4", null);
        assertThat(got.body()).isEqualTo("two".getBytes());
        assertThat(got.headers().firstValue("X-Moorage-Version"))
                .contains(second.path("version").asText());
        assertThat(json(rest.send("GET", "/kv/v/a/b%20%C3%A4", null, "Accept", "application/json"))
                        .path("key")
                        .asText())
                .isEqualTo("a/b ä");
        assertProblem(rest.send("PUT", "/kv/v/a/b%20%C3%A4", "three", "If-Match", "\"1\""), 412, "precondition-failed");
        assertProblem(
                rest.send("PUT", "/kv/v/a/b%20%C3%A4", "three", "If-None-Match", "*"), 412, "precondition-failed");
        JsonNode failed = json(rest.send("POST", "/kv/v/n?op=cas", "{\"expectedValue\":\"x\",\"value\":\"1\"}"));
        assertThat(failed.path("swapped").asBoolean()).isFalse();
        assertThat(json(rest.send("POST", "/kv/v/n?op=cas", "{\"expectedAbsent\":true,\"value\":\"41\"}"))
                        .path("swapped")
                        .asBoolean())
                .isTrue();
        assertThat(json(rest.send("POST", "/kv/v/n?op=increment", null))
                        .path("number")
                        .asLong())
                .isEqualTo(42);
        assertProblem(rest.send("POST", "/kv/v/a/b%20%C3%A4?op=increment", null), 412, "precondition-failed");
        JsonNode deleted = json(rest.send("DELETE", "/kv/v/n", null));
        assertThat(deleted.path("previous").path("value").asText()).isEqualTo("42");
        assertThat(json(rest.send("DELETE", "/kv/v/n", null)).path("existed").asBoolean())
                .isFalse();
        assertProblem(rest.send("GET", "/kv/v/n", null), 404, "not-found");
        assertProblem(rest.send("GET", "/kv/nowhere/n", null), 404, "volume-not-found");
        assertProblem(rest.send("PUT", "/kv/v/big", "x".repeat((1 << 20) + 1)), 413, "too-large");
        byte[] binary = {(byte) 0xff, 0, 1};
        rest.put("/kv/v/bin", binary);
        assertThat(json(rest.send("GET", "/kv/v/bin", null, "Accept", "application/json"))
                        .path("valueBase64")
                        .asText())
                .isEqualTo("/wAB");
    }

    @Test
    void transactionsAreAtomicAndListingsArePaged() throws Exception {
        String move = """
                {"compare":[{"key":"t/a","value":"10"},{"key":"t/b","exists":false}],
                 "then":[{"kind":"increment","key":"t/a","by":-3},{"kind":"put","key":"t/b","value":"3"},
                         {"kind":"get","key":"t/b"}],
                 "else":[{"kind":"range","prefix":"t/"}]}""";
        rest.send("PUT", "/kv/v/t/a", "10");
        JsonNode moved = json(rest.send("POST", "/kv/v?op=txn", move));
        assertThat(moved.path("succeeded").asBoolean()).isTrue();
        assertThat(moved.path("results").get(0).path("number").asLong()).isEqualTo(7);
        assertThat(moved.path("results").get(2).path("version")).isEqualTo(moved.path("version"));
        JsonNode again = json(rest.send("POST", "/kv/v?op=txn", move));
        assertThat(again.path("succeeded").asBoolean()).isFalse();
        assertThat(again.path("results").get(0).path("items")).hasSize(2);
        assertProblem(
                rest.send("POST", "/kv/v?op=txn", "{\"then\":[{\"kind\":\"put\",\"key\":\"x\",\"valeu\":\"1\"}]}"),
                400,
                "invalid-argument");
        assertProblem(
                rest.send(
                        "POST",
                        "/kv/v?op=txn",
                        "{\"then\":[{\"kind\":\"delete\",\"key\":\"x\"},{\"kind\":\"delete\",\"key\":\"x\"}]}"),
                400,
                "invalid-argument");
        List<String> keys = new ArrayList<>();
        String after = "";
        do {
            JsonNode page = json(rest.send("GET", "/kv/v?prefix=t/&limit=1&startAfter=" + after, null));
            page.path("items")
                    .forEach(i -> keys.add(
                            i.path("key").asText() + "=" + i.path("value").asText()));
            after = page.path("next").asText();
        } while (!after.isEmpty());
        assertThat(keys).containsExactly("t/a=7", "t/b=3");
    }

    @Test
    void leaseIsGrantedRenewedAndRevokedWithItsKeys() throws Exception {
        JsonNode lease = json(rest.send("POST", "/leases/v", "{\"ttlMs\":60000}"));
        String id = lease.path("lease").asText();
        rest.send("PUT", "/kv/v/held?lease=" + id, "x");
        assertThat(json(rest.send("GET", "/leases/v/" + id, null))
                        .path("keys")
                        .get(0)
                        .asText())
                .isEqualTo("held");
        assertThat(json(rest.send("POST", "/leases/v/" + id, null))
                        .path("remainingMs")
                        .asLong())
                .isEqualTo(60_000);
        assertThat(json(rest.send("DELETE", "/leases/v/" + id, null))
                        .path("deleted")
                        .asInt())
                .isEqualTo(1);
        assertProblem(rest.send("GET", "/kv/v/held", null), 404, "not-found");
        assertProblem(rest.send("POST", "/leases/v/" + id, null), 404, "not-found");
        assertProblem(rest.send("PUT", "/kv/v/held?lease=" + id, "x"), 404, "not-found");
        assertProblem(rest.send("POST", "/leases/v", "{\"ttlMs\":1}"), 400, "invalid-argument");
    }

    @Test
    void changesAreReadByPageByLongPollAndAsServerSentEvents() throws Exception {
        String now = json(rest.send("GET", "/changes/c", null)).path("next").asText();
        CompletableFuture<HttpResponse<byte[]>> waiting = RestClient.HTTP.sendAsync(
                rest.request("/changes/c?since=" + now + "&prefix=k&wait=20s").build(),
                HttpResponse.BodyHandlers.ofByteArray());
        rest.send("PUT", "/kv/c/other", "0");
        rest.send("PUT", "/kv/c/k1", "1");
        JsonNode woken = json(waiting.get(15, TimeUnit.SECONDS));
        assertThat(woken.path("items")).hasSize(1);
        assertThat(woken.path("items").get(0).path("value").asText()).isEqualTo("1");
        rest.send("PUT", "/storage/volumes/c/files/k2", "file");
        rest.send("POST", "/storage/volumes/c/files/k2?op=move&to=k3", null);
        rest.send("DELETE", "/kv/c/k1", null);
        JsonNode all = json(rest.send("GET", "/changes/c?since=oldest&limit=3", null));
        JsonNode remaining =
                json(rest.send("GET", "/changes/c?since=" + all.path("next").asText(), null));
        List<String> seen = new ArrayList<>();
        List<String> ids = new ArrayList<>();
        for (JsonNode page : List.of(all, remaining)) {
            page.path("items").forEach(i -> {
                seen.add(i.path("kind").asText() + " " + i.path("key").asText());
                ids.add(i.path("id").asText());
            });
        }
        assertThat(seen)
                .containsExactly("put other", "put k1", "put k2", "renamedFrom k2", "renamedTo k3", "deleted k1");
        HttpResponse<java.io.InputStream> stream = RestClient.HTTP.send(
                rest.request("/changes/c")
                        .header("Accept", "text/event-stream")
                        .header("Last-Event-ID", ids.get(3))
                        .build(),
                HttpResponse.BodyHandlers.ofInputStream());
        rest.send("PUT", "/kv/c/k4", "4");
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(stream.body(), StandardCharsets.UTF_8))) {
            List<String> events = new ArrayList<>();
            while (events.size() < 3) {
                String line = lines.readLine();
                if (line.startsWith("data: ")) {
                    events.add(JSON.readTree(line.substring(6)).path("key").asText());
                }
            }
            assertThat(events).containsExactly("k3", "k1", "k4");
        }
        assertProblem(rest.send("GET", "/changes/c?since=x", null), 400, "invalid-argument");
    }

    @Test
    void longPollMayTakeLongerThanTheIdleTimeout() throws Exception {
        long asked = System.nanoTime();
        JsonNode nothing = json(rest.send("GET", "/changes/l?prefix=never/&wait=5s", null));
        assertThat(nothing.path("items")).isEmpty();
        assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - asked)).isBetween(4500L, 15_000L);
    }

    @Test
    void pythonExampleOfTheDocumentationRuns() throws Exception {
        assumeTrue(run(List.of("python3", "-c", "import requests")).startsWith("0|"), "python3 with requests");
        Path example = Path.of("..", "docs", "examples", "kv.py").toAbsolutePath();
        assertThat(run(List.of("python3", example.toString(), cluster.url(), "p")))
                .startsWith("0|")
                .contains("('expired', 'watched/me')", "committed since: ['put']");
    }

    @Test
    void testsOfThePythonClientPass() throws Exception {
        assumeTrue(
                run(List.of("python3", "-c", "import sys; sys.exit(sys.version_info < (3, 15))"))
                        .startsWith("0|"),
                "Python 3.15 or newer is not installed");
        Path tests = PYTHON_CLIENT.resolve("tests");
        String output = run(List.of("python3", "-W", "error", "-m", "unittest", "discover", "-s", tests.toString()));
        assertThat(output).startsWith("0|").containsPattern("Ran [1-9]");
    }

    private static String run(List<String> command) throws IOException, InterruptedException {
        try {
            ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
            builder.environment()
                    .putAll(Map.of(
                            "MOORAGE_API", cluster.url(),
                            "MOORAGE_CREDENTIALS", credentials().toString(),
                            "PYTHONPATH", PYTHON_CLIENT.resolve("src").toString(),
                            "PYTHONDONTWRITEBYTECODE", "1"));
            Process process = builder.start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return process.waitFor() + "|" + output;
        } catch (IOException e) {
            return "-1|" + e.getMessage();
        }
    }

    @Test
    void logAcceptsCommandsAndReturnsCommittedOnes() throws Exception {
        JsonNode put = json(rest.send("POST", "/log/l/commands", "{\"kind\":\"put\",\"key\":\"a\",\"value\":\"1\"}"));
        long index = put.path("index").asLong();
        JsonNode swapped = json(rest.send(
                "POST", "/log/l/commands", "{\"kind\":\"cas\",\"key\":\"a\",\"expectedValue\":\"1\",\"value\":\"2\"}"));
        assertThat(swapped.path("succeeded").asBoolean()).isTrue();
        JsonNode got = json(rest.send("POST", "/log/l/commands", "{\"kind\":\"get\",\"key\":\"a\"}"));
        assertThat(got.path("result").path("value").asText()).isEqualTo("2");
        JsonNode command = json(rest.send("GET", "/log/l/commands/" + index, null));
        assertThat(command.path("command").toString()).isEqualTo("{\"kind\":\"put\",\"key\":\"a\",\"value\":\"1\"}");
        assertThat(command.path("term").asLong()).isPositive();
        assertProblem(rest.send("GET", "/log/l/commands/" + (index + 1), null), 404, "not-found");
        JsonNode commits = json(rest.send("GET", "/log/l/commands?since=" + (index - 1) + "&limit=2", null));
        List<String> kinds = new ArrayList<>();
        commits.path("items")
                .forEach(i -> kinds.add(i.path("command").path("kind").asText()));
        json(rest.send("GET", "/log/l/commands?since=" + commits.path("next").asLong(), null))
                .path("items")
                .forEach(i -> kinds.add(i.path("command").path("kind").asText()));
        assertThat(kinds).containsExactly("put", "cas", "get");
        assertThat(json(rest.send("GET", "/log/l/commands/" + index + "/commit?wait=5s", null))
                        .path("committed")
                        .asBoolean())
                .isTrue();
        assertThat(json(rest.send("GET", "/log/l/commands/" + (index + 4096L * 100_000) + "/commit?wait=300ms", null))
                        .path("committed")
                        .asBoolean())
                .isFalse();
        JsonNode members = json(rest.send("GET", "/log/l", null));
        assertThat(members.path("leader").asText()).startsWith("node-");
        assertThat(members.path("members")).hasSize(3);
    }

    /** The routes that clients of small Raft key-value stores know, on a volume that the first request creates. */
    @Test
    void raftApiCommitsAndShowsCommands() throws Exception {
        assertThat(text(rest.send("GET", "/is_leader", null))).isEqualTo("{\"is_leader\":true}");
        JsonNode put = json(rest.send("POST", "/submit", "{\"kind\":\"put\",\"key\":\"a\",\"value\":\"1\"}"));
        long index = put.path("log_index").asLong();
        assertThat(put.toString())
                .isEqualTo("{\"log_index\":" + index
                        + ",\"is_leader\":true,\"succeeded\":true,\"existed\":false,\"previous_value\":null}");
        String commit = text(rest.send("POST", "/wait_commit", "{\"log_index\":" + index + ",\"timeout_ms\":5000}"));
        assertThat(commit)
                .matches("\\{\"index\":" + index
                        + ",\"term\":[1-9]\\d*,\"command\":\\{\"kind\":\"put\",\"key\":\"a\",\"value\":\"1\"}}");
        assertThat(text(rest.send("GET", "/get_commit?index=" + index, null))).isEqualTo(commit);
        assertThat(submit("cas", "a", "2", "0")).containsExactly("false", "true", "1");
        assertThat(submit("cas", "a", "2", "1")).containsExactly("true", "true", "1");
        assertThat(submit("cas", "a", "3", null)).containsExactly("false", "true", "2");
        assertThat(submit("cas", "b", "é", null)).containsExactly("true", "false", "null");
        assertThat(json(rest.send("POST", "/submit", "{\"kind\":\"get\",\"key\":\"b\"}"))
                        .path("value")
                        .asText())
                .isEqualTo("é");
        JsonNode since = json(rest.send("GET", "/get_commits_since?since_index=" + index, null));
        assertThat(since.path("count").asInt()).isEqualTo(5);
        assertThat(since.path("commits").get(1).path("command").toString())
                .isEqualTo("{\"kind\":\"cas\",\"key\":\"a\",\"value\":\"2\",\"compare_value\":\"1\"}");
        assertThat(since.path("commits")
                        .get(2)
                        .path("command")
                        .path("compare_value")
                        .isNull())
                .isTrue();
        long last = since.path("commits").get(4).path("index").asLong();
        assertThat(text(rest.send("GET", "/get_commits_since?since_index=" + last, null)))
                .isEqualTo("{\"commits\":[],\"count\":0,\"more\":false}");
        assertThat(json(rest.send("GET", "/get_commits_since", null))
                        .path("commits")
                        .get(0)
                        .path("index")
                        .asLong())
                .isLessThanOrEqualTo(index);
        assertProblem(rest.send("GET", "/get_commit?index=" + (index + 1), null), 404, "not-found");
        assertProblem(
                rest.send("POST", "/wait_commit", "{\"log_index\":" + (last + 4096L * 100_000) + ",\"timeout_ms\":1}"),
                504,
                "timeout");
        assertProblem(rest.send("POST", "/submit", "{\"kind\":\"put\",\"key\":\"a\"}"), 400, "invalid-argument");
        assertProblem(rest.send("POST", "/submit", "{\"kind\":\"erase\",\"key\":\"a\"}"), 400, "invalid-argument");
    }

    /** Returns succeeded, existed and previous_value. */
    private static List<String> submit(String kind, String key, String value, String compareValue) throws Exception {
        JsonNode answer = json(rest.send(
                "POST",
                "/submit",
                "{\"kind\":\"%s\",\"key\":\"%s\",\"value\":\"%s\"%s}"
                        .formatted(
                                kind,
                                key,
                                value,
                                compareValue == null ? "" : ",\"compare_value\":\"" + compareValue + "\"")));
        return Stream.of("succeeded", "existed", "previous_value")
                .map(name -> answer.path(name).asText())
                .toList();
    }

    @Test
    void repeatedRequestWithAnIdempotencyKeyTakesEffectOnce() throws Exception {
        String[] first = {"Idempotency-Key", "first"};
        String cas = "{\"expectedAbsent\":true,\"value\":\"1\"}";
        String swapped = text(rest.send("POST", "/kv/once/a?op=cas", cas, first));
        assertThat(swapped).contains("\"swapped\":true");
        json(rest.send("PUT", "/kv/once/a", "2"));
        assertThat(text(rest.send("POST", "/kv/once/a?op=cas", cas, first))).isEqualTo(swapped);
        assertThat(text(rest.send("POST", "/kv/once/a?op=cas", cas))).contains("\"swapped\":false");
        for (int i = 0; i < 2; i++) {
            assertThat(json(rest.send("POST", "/kv/once/n?op=increment", "", first))
                            .path("number")
                            .asLong())
                    .isEqualTo(1);
        }
        assertThat(json(rest.send("POST", "/kv/once/n?op=increment", "", "Idempotency-Key", "second"))
                        .path("number")
                        .asLong())
                .isEqualTo(2);
        assertThat(json(rest.send("POST", "/kv/once/n?_=2&op=increment", "", first))
                        .path("number")
                        .asLong())
                .as("with a cache buster")
                .isEqualTo(1);
        assertProblem(rest.send("POST", "/kv/once/n?op=increment&by=2", "", first), 400, "invalid-argument");
        // Other content is refused, and a read is repeated.
        json(rest.send("PUT", "/kv/once/b", "1", first));
        assertProblem(rest.send("PUT", "/kv/once/b", "2", first), 400, "invalid-argument");
        assertProblem(
                rest.send("PUT", "/kv/once/b", "1", "Idempotency-Key", "first", "If-None-Match", "*"),
                400,
                "invalid-argument");
        json(rest.send("PUT", "/kv/once/b", "2"));
        json(rest.send("PUT", "/kv/once/b", "1", first));
        assertThat(text(rest.send("GET", "/kv/once/b", null))).isEqualTo("2");
        String get = "{\"then\":[{\"kind\":\"get\",\"key\":\"b\"}]}";
        assertThat(text(rest.send("POST", "/kv/once?op=txn", get, first))).contains("\"value\":\"2\"");
        json(rest.send("PUT", "/kv/once/b", "3"));
        assertThat(text(rest.send("POST", "/kv/once?op=txn", get, first))).contains("\"value\":\"3\"");
        assertProblem(rest.send("PUT", "/kv/once/b", "1", "Idempotency-Key", "a b"), 400, "invalid-argument");
    }

    @Test
    void commandLineReadsAndWritesKeys() throws Exception {
        assertThat(moorage("", "kv", "put", "w:a", "one")).isEqualTo("0|");
        assertThat(moorage("two", "kv", "put", "w:a", "-")).isEqualTo("0|");
        assertThat(moorage("", "kv", "get", "w:a")).isEqualTo("0|two");
        assertThat(moorage("", "kv", "cas", "w:a", "three", "--expect", "one")).isEqualTo("4|");
        assertThat(moorage("", "kv", "cas", "w:a", "three", "--expect", "two")).isEqualTo("0|");
        assertThat(moorage("", "kv", "watch", "w", "--since", "oldest", "--count", "3"))
                .startsWith("0|")
                .contains("put\ta\tone\n", "put\ta\tthree\n");
        assertThat(moorage("{\"then\":[{\"kind\":\"get\",\"key\":\"a\"}]}", "kv", "txn", "w"))
                .startsWith("0|")
                .contains("three");
        assertThat(moorage("", "kv", "lock", "w:lock", "--", "sh", "-c", "test $MOORAGE_LOCK_TOKEN -gt 0"))
                .isEqualTo("0|");
        assertThat(moorage("", "kv", "del", "w:a")).isEqualTo("0|");
        assertThat(moorage("", "kv", "get", "w:a")).isEqualTo("3|");
        assertThat(moorage("", "members", "w")).startsWith("0|").contains("leader node-");
    }

    @Test
    void anEmptyPipeReplacesNothingUnlessTheUserSaysSo() throws Exception {
        for (String line : List.of("put - pipes:dump", "kv put pipes:dump -", "kv cas pipes:dump - --expect good")) {
            assertThat(moorage("good", "kv", "put", "pipes:dump", "-")).isEqualTo("0|");
            assertThat(moorage("", line.split(" "))).as(line).isEqualTo("2|");
            assertThat(moorage("", "kv", "get", "pipes:dump")).isEqualTo("0|good");
            assertThat(moorage("", (line + " --allow-empty-source").split(" "))).isEqualTo("0|");
            assertThat(moorage("", "kv", "get", "pipes:dump")).isEqualTo("0|");
        }
        for (String line : List.of("put - pipes:dump", "kv put pipes:dump -")) {
            assertThat(moorage("", line.split(" "))).as("over an empty file").isEqualTo("0|");
            assertThat(moorage("", "kv", "del", "pipes:dump")).isEqualTo("0|");
            assertThat(moorage("", line.split(" "))).as("a new file").isEqualTo("0|");
        }

        // `curl -T -` sends a pipe in this way.
        try (MoorageApi api = MoorageApi.connect(cluster.url(), TestUsers.ADMIN.id(), TestUsers.ADMIN.secret())) {
            FilesClient files = api.files("pipes");
            files.put("dump", RequestBody.once(InputStream.nullInputStream()), WriteOptions.NONE);
            FileInfo good =
                    files.put("dump", RequestBody.once(new ByteArrayInputStream(new byte[4])), WriteOptions.NONE);
            assertThatThrownBy(
                            () -> files.put("dump", RequestBody.once(InputStream.nullInputStream()), WriteOptions.NONE))
                    .hasMessageContaining("Content-Length: 0");
            files.put("dump", RequestBody.once(InputStream.nullInputStream()), WriteOptions.ifVersion(good.version()));
            assertThat(files.read("dump")).isEmpty();
            files.delete("dump");
        }

        String key = "/kv/pipes/dump";
        assertThat(pipe(key, "").statusCode()).as("a new key").isEqualTo(201);
        assertThat(pipe(key, "").statusCode()).as("over an empty value").isEqualTo(200);
        assertThat(pipe(key, "good").statusCode()).isEqualTo(200);
        assertProblem(pipe(key, ""), 400, "invalid-argument");
        assertThat(text(rest.send("GET", key, null))).isEqualTo("good");
        assertThat(pipe(key, "", "If-Match", "*").statusCode()).isEqualTo(200);
        assertThat(text(rest.send("GET", key, null))).isEmpty();
        rest.send("DELETE", key, null);
    }

    /** Sends a body without its length. */
    private static HttpResponse<byte[]> pipe(String path, String body, String... headers) throws Exception {
        HttpRequest.Builder request = rest.request(path)
                .PUT(HttpRequest.BodyPublishers.ofInputStream(
                        () -> new ByteArrayInputStream(body.getBytes(StandardCharsets.UTF_8))));
        return RestClient.HTTP.send(
                (headers.length == 0 ? request : request.headers(headers)).build(),
                HttpResponse.BodyHandlers.ofByteArray());
    }

    private static String moorage(String input, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Console console = new Console(
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                new PrintStream(out, false, StandardCharsets.UTF_8),
                new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8),
                false);
        Map<String, String> environment = Map.of(
                "MOORAGE_API",
                cluster.url(),
                "MOORAGE_CREDENTIALS",
                credentials().toString());
        int code = MoorageCommand.run(console, environment, arguments);
        return code + "|" + out.toString(StandardCharsets.UTF_8);
    }
}
