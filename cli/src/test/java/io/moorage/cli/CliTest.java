package io.moorage.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import io.moorage.testkit.TestCertificates;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIf;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs whole command lines against an HTTP server with prepared answers. */
class CliTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path directory;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private byte[] input = "content".getBytes(StandardCharsets.UTF_8);
    private HttpServer server;
    private volatile int status = 200;
    private volatile String answer = "{}";
    private volatile UnaryOperator<String> answerTo = uri -> answer;
    private volatile String authorization;

    @BeforeEach
    void serve() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::handle);
        server.start();
        environment.put("MOORAGE_API", api());
        environment.put("MOORAGE_DATA", directory.resolve("no-cluster").toString());
    }

    @AfterEach
    void close() {
        server.stop(0);
    }

    private void handle(HttpExchange exchange) throws IOException {
        requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
        authorization = exchange.getRequestHeaders().getFirst("Authorization");
        exchange.getRequestBody().transferTo(java.io.OutputStream.nullOutputStream());
        byte[] body = answerTo.apply(exchange.getRequestURI().toString()).getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders()
                .add(
                        AnswerOrigin.HEADER,
                        Integer.toString(exchange.getRemoteAddress().getPort()));
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    @Test
    void aLongPipeRepeatsOnlyThePartWhoseConnectionBroke() {
        input = new byte[17 << 20];
        answerTo = uri -> {
            if (uri.contains("part=2")
                    && requests.stream().filter(each -> each.contains("part=2")).count() == 1) {
                throw new IllegalStateException("closes the connection");
            }
            return "{\"upload\":\"u\",\"key\":\"a\",\"version\":\"9\",\"size\":" + input.length + "}";
        };
        assertThat(moorage("put", "-", "photos:a")).as("%s", err).isZero();
        assertThat(requests.stream()
                        .filter(each -> each.contains("part="))
                        .map(each -> each.replaceAll(".*part=(.).*", "$1")))
                .containsExactly("1", "2", "2", "3");
    }

    @Test
    void aLongPipeReplacesAFileInOneRequestIfBothDoNotFitTheQuota() {
        input = new byte[9 << 20];
        String file = "{\"key\":\"a\",\"version\":\"9\",\"size\":" + input.length + "}";
        String volume = "{\"quota\":{\"bytes\":15000000},\"usage\":{\"bytes\":" + input.length + "}}";
        answerTo = uri ->
                uri.contains("prefix=a&") ? "{\"items\":[" + file + "]}" : uri.contains("/files/") ? file : volume;
        assertThat(moorage("put", "-", "photos:a")).as("%s", err).isZero();
        assertThat(requests).noneMatch(each -> each.contains("part=")).anyMatch(each -> each.startsWith("PUT"));
    }

    private int moorage(boolean terminal, String... arguments) {
        out.reset();
        err.reset();
        Console console = new Console(
                new ByteArrayInputStream(input),
                new PrintStream(out, false, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                terminal);
        return MoorageCommand.run(console, environment, arguments);
    }

    private int moorage(String... arguments) {
        return moorage(false, arguments);
    }

    private String api() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void answers(int code, String problem, String detail) {
        status = code;
        answer = "{\"type\":\"https://moorage.io/problems/" + problem + "\",\"detail\":\"" + detail
                + "\",\"requestId\":\"r-1\"}";
    }

    static Stream<Arguments> badArguments() {
        return Stream.of(
                bad("--nodes is 0; it must be 1 to 20", "up", "--nodes", "0"),
                bad("--port is 70000; it must be 1 to 65535", "up", "--port", "70000"),
                bad("--port-base is 80; it must be 1024 to 65000", "up", "--port-base", "80"),
                bad("--heap is 1; it must be 128 (MiB) or more", "up", "--heap", "1"),
                bad("there is no file none.yaml; `moorage config none.yaml` writes one", "up", "--config", "none.yaml"),
                bad("--signal is 'INT'; it must be TERM or KILL", "down", "--signal", "INT"),
                bad("--jobs is 0; it must be 1 to", "put", "a", "v:a", "--jobs", "0"),
                bad("--jobs is 0; it must be 1 to", "get", "v:a", "--jobs", "0"),
                bad("'a/b' does not name a volume; write VOLUME:PATH, as in photos:2026/a.jpg", "cat", "a/b"),
                bad("to fetch one, use `moorage get v:x here`", "put", "v:x", "here"),
                bad("--signal is 'HUP'; it must be TERM, INT or KILL", "node", "stop", "node-0", "--signal", "HUP"),
                bad("--quota 'lots' is not a size; write 10GiB", "volume", "create", "v", "--quota", "lots"),
                bad("nothing to change: give --quota, --quota-entries", "volume", "set", "v"),
                bad("v:a/ is a directory; add -r", "rm", "v:a/"),
                bad("names an earlier state, which can only be read", "rm", "v@s:a"),
                bad("names an earlier state, which can only be read", "mv", "v@s:a", "v:a"),
                bad("names an earlier state, which can only be read", "put", "pom.xml", "v@s:a"),
                bad("is not a time; write it as 2026-12-17,", "cat", "v@2026-12-17Tnoon:a"),
                bad("the day or the month may be first", "cat", "v@01/02/2026:a"),
                bad("M may mean minutes or months", "ls", "v:", "--timeout", "1M"),
                bad("'3.7' is not a whole number", "volume", "create", "v", "--replicas", "3.7"),
                bad("'4294967299' is out of range", "volume", "create", "v", "--replicas", "4294967299"),
                bad("does not name an earlier state", "snapshot", "restore", "v:a"),
                bad("does not name a snapshot", "snapshot", "rm", "v@s:a"),
                bad("v: is the whole content of volume v; add -f to remove it", "rm", "-r", "v:"),
                bad("source and target are in different volumes; use `moorage cp -r v:a", "mv", "v:a", "w:a"),
                bad("standard input has no name", "put", "-", "v:"),
                bad("is neither a file nor a directory", "put", "/dev/null", "v:a"),
                bad("--allow-empty-source is for standard input", "put", "--allow-empty-source", "a", "v:a"),
                bad("--allow-empty-source is for standard input", "kv", "put", "--allow-empty-source", "v:a", "b"),
                bad(". is a directory; add -r to store everything in it", "put", "pom.xml", ".", "v:"),
                bad("'fish' is not supported; choose bash or zsh", "completion", "fish"),
                bad("--timeout", "ls", "v:", "--timeout", "soon"),
                bad("did you mean", "statsu"),
                bad("`moorage get` needs VOLUME:PATH", "get"),
                bad("Missing subcommand: choose one of stop, start, cordon, uncordon, drain", "node"),
                bad("there is no command 'volume make'; see `moorage help`", "help", "volume", "make"),
                bad(
                        "say what ann may do, with --grant VOLUME:ACCESS, --policy FILE or --cluster-role ROLE",
                        "user",
                        "create",
                        "ann"),
                bad("the action is 'fly'; it must be read, write or admin", "can", "ann", "fly", "v:"),
                bad("would transmit your secret key unencrypted", "ls", "--api", "http://storage.example.org"),
                bad("would transmit your secret key unencrypted", "ls", "--api", "127.0.0.1.example.org:8000"),
                bad("'ftp://x' is not the URL of an API server; write http://HOST:PORT", "ls", "--api", "ftp://x"));
    }

    private static Arguments bad(String said, String... arguments) {
        return Arguments.of(said, List.of(arguments));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("badArguments")
    void badArgumentsAreExplainedWithoutARequest(String said, List<String> arguments) {
        List<String> all = new ArrayList<>(arguments);
        all.addAll(List.of("--data", directory.resolve("none").toString()));
        assertThat(moorage(all.toArray(String[]::new))).isEqualTo(2);
        assertThat(text(err)).contains(said).doesNotContain("\tat ");
        assertThat(text(out)).isEmpty();
        assertThat(requests).isEmpty();
        assertThat(directory.resolve("none")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({
        "400, invalid-argument, 2",
        "400, digest-mismatch, 1",
        "404, not-found, 3",
        "404, volume-not-found, 3",
        "409, not-empty, 4",
        "412, precondition-failed, 4",
        "500, internal, 1",
        "503, unavailable, 5",
        "503, slow-down, 5",
        "507, quota-exceeded, 6",
        "507, disk-full, 6"
    })
    void problemOfTheServerDeterminesTheExitCode(int code, String problem, int exitCode) throws Exception {
        answers(code, problem, "because of this");
        assertThat(moorage("volume", "show", "v", "--timeout", "0")).isEqualTo(exitCode);
        assertThat(text(err)).contains("because of this").doesNotContain("\tat ");

        assertThat(moorage("volume", "show", "v", "--timeout", "0", "--json")).isEqualTo(exitCode);
        JsonNode error = JSON.readTree(err.toByteArray()).path("error");
        assertThat(error.path("code").asText()).isEqualTo(problem);
        assertThat(error.path("exitCode").asInt()).isEqualTo(exitCode);
        assertThat(error.path("message").asText()).isEqualTo("because of this");
        assertThat(error.path("requestId").asText()).isEqualTo("r-1");
        assertThat(text(out)).isEmpty();
    }

    @Test
    void aCommandThatIsLoadedAloneHasTheSameOptionsAsAmongAll() {
        Session session =
                new Session(new Console(InputStream.nullInputStream(), System.out, System.err, false), Map.of());
        MoorageCommand.commandLine(session)
                .getSubcommands()
                .forEach((name, command) -> assertThat(MoorageCommand.commandLine(session, name)
                                .getSubcommands()
                                .get(name)
                                .getUsageMessage())
                        .isEqualTo(command.getUsageMessage())
                        .contains("--json"));
        assertThat(MoorageCommand.commandLine(session, "ls").getSubcommands()).containsOnlyKeys("ls", "list");
    }

    @Test
    void missingClusterIsExplained() {
        String none = directory.resolve("none").toString();
        for (String command : List.of("down", "logs api", "node start node-0")) {
            List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
            arguments.addAll(List.of("--data", none));
            assertThat(moorage(arguments.toArray(String[]::new))).as(command).isEqualTo(3);
            assertThat(text(err)).contains("there is no cluster in " + none, "moorage up");
        }
        assertThat(moorage("volume", "ls", "--api", "http://127.0.0.1:1")).isEqualTo(5);
        assertThat(text(err)).contains("no API server answers at http://127.0.0.1:1; check --api and MOORAGE_API");
        assertThat(requests).isEmpty();
    }

    private Path credentials(String name) throws IOException {
        return Files.writeString(directory.resolve(name), """
                [other]
                aws_access_key_id = WRONG
                aws_secret_access_key = WRONG
                [default]
                # Written by hand.
                aws_access_key_id=KEY
                aws_secret_access_key = with/+=signs
                """);
    }

    @Test
    void commandsAuthenticateByTheFileInTheEnvironment() throws Exception {
        environment.put("MOORAGE_CREDENTIALS", credentials("key").toString());
        assertThat(moorage("volume", "ls")).isZero();
        assertThat(authorization)
                .isEqualTo("Basic "
                        + Base64.getEncoder().encodeToString("KEY:with/+=signs".getBytes(StandardCharsets.UTF_8)));

        answers(401, "unauthenticated", "the access key or its secret is wrong");
        assertThat(moorage("volume", "ls")).isEqualTo(1);
        assertThat(text(err))
                .contains("refuses the credentials: the access key or its secret is wrong")
                .contains("they are from " + directory.resolve("key") + "; MOORAGE_CREDENTIALS can name another file")
                .doesNotContain("with/+=signs");

        environment.put("MOORAGE_CREDENTIALS", directory.resolve("absent").toString());
        assertThat(moorage("volume", "ls")).isEqualTo(2);
        assertThat(text(err))
                .contains("MOORAGE_CREDENTIALS names " + directory.resolve("absent") + ", which does not exist");

        environment.put(
                "MOORAGE_CREDENTIALS",
                Files.writeString(directory.resolve("empty"), "[default]\n").toString());
        assertThat(moorage("volume", "ls")).isEqualTo(2);
        assertThat(text(err)).contains("empty lacks aws_access_key_id or aws_secret_access_key");
    }

    @Test
    void missingCredentialsAndRightsAreExplained() {
        answers(401, "unauthenticated", "this request needs credentials");
        assertThat(moorage("volume", "ls")).isEqualTo(1);
        assertThat(authorization).isNull();
        assertThat(text(err)).contains("requires credentials; set MOORAGE_CREDENTIALS to a file");

        answers(403, "forbidden", "ann may not write to photos");
        assertThat(moorage("volume", "ls")).isEqualTo(1);
        assertThat(text(err)).contains("ann may not write to photos; `moorage whoami` shows what you may do");
    }

    @Test
    void keyOfALocalClusterIsSentToThisMachine() throws Exception {
        environment.put("MOORAGE_DATA", directory.toString());
        credentials("credentials");
        assertThat(moorage("volume", "ls")).isZero();
        assertThat(authorization).startsWith("Basic ");

        Files.writeString(directory.resolve("cluster.json"), "{}");
        assertThat(moorage("volume", "ls")).isZero();
        assertThat(authorization).as("a forwarded port, or the cluster itself").startsWith("Basic ");
    }

    static boolean hasOnlyLoopback() {
        try {
            return InetAddress.getLocalHost().isLoopbackAddress();
        } catch (UnknownHostException e) {
            // A Mac often cannot resolve its own name.
            return true;
        }
    }

    @Test
    @DisabledIf(value = "hasOnlyLoopback", disabledReason = "this machine has no other address than loopback")
    void keyOfALocalClusterIsNotSentToOtherAddresses() throws Exception {
        environment.put("MOORAGE_DATA", directory.toString());
        credentials("credentials");
        Files.writeString(directory.resolve("cluster.json"), "{}");
        InetAddress address = InetAddress.getLocalHost();
        HttpServer other = HttpServer.create(new InetSocketAddress(address, 0), 0);
        other.createContext("/", this::handle);
        other.start();
        try {
            String url = "http://" + address.getHostAddress() + ":"
                    + other.getAddress().getPort();
            assertThat(moorage("volume", "ls", "--api", url, "--allow-http")).isZero();
            assertThat(authorization).isNull();
        } finally {
            other.stop(0);
        }
    }

    @Test
    void certificateOfTheServerIsChecked() throws Exception {
        TestCertificates ca = new TestCertificates();
        Path identity = ca.issue(directory, PeerRole.API);
        try (TlsIdentity tls = TlsIdentity.open(identity)) {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {tls.keyManager()}, null, null);
            HttpsServer secure = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            secure.setHttpsConfigurator(new HttpsConfigurator(context));
            secure.createContext("/", this::handle);
            secure.start();
            try {
                environment.put(
                        "MOORAGE_API",
                        "https://127.0.0.1:" + secure.getAddress().getPort());
                assertThat(moorage("volume", "ls", "--timeout", "0")).isEqualTo(5);
                assertThat(text(err)).contains("is not trusted", "name its CA with MOORAGE_CA_FILE");
                assertThat(requests).isEmpty();

                environment.put("MOORAGE_CA_FILE", identity.resolve("ca.crt").toString());
                assertThat(moorage("volume", "ls")).isZero();
                assertThat(requests).hasSize(1);

                environment.put("MOORAGE_CA_FILE", identity.resolve("tls.key").toString());
                assertThat(moorage("volume", "ls")).isEqualTo(2);
                assertThat(text(err)).contains("MOORAGE_CA_FILE must name a PEM file");
            } finally {
                secure.stop(0);
            }
        }
    }

    @Test
    void usersLearnWhatTheyMayDo() {
        answer = "{\"name\":\"ann\",\"clusterRole\":\"Viewer\",\"credential\":\"access key K\",\"grants\":"
                + "[{\"volume\":\"photos\",\"prefix\":\"2026\",\"access\":\"ReadOnly\"}]}";
        assertThat(moorage("whoami")).isZero();
        assertThat(text(out).lines())
                .containsExactly(
                        "NAME          ann",
                        "CLUSTER ROLE  Viewer",
                        "GRANTS        photos/2026:ReadOnly",
                        "RATE LIMITS   -",
                        "CREDENTIAL    access key K");

        answer = "{\"allowed\":true,\"rule\":\"photos/2026:ReadOnly\"}";
        assertThat(moorage("can", "ann", "read", "photos:2026/a b&c.jpg")).isZero();
        assertThat(text(out)).isEqualTo("yes: photos/2026:ReadOnly\n");
        assertThat(requests)
                .contains("GET /storage/users/ann/access?action=read&volume=photos&key=2026%2Fa%20b%26c.jpg");

        answer = "{\"allowed\":false,\"rule\":\"no grant covers it\"}";
        assertThat(moorage("can", "ann", "write", "photos:")).isEqualTo(4);
        assertThat(text(out)).isEqualTo("no: no grant covers it\n");

        answer = "{\"allowed\":false,\"partly\":true,\"rule\":\"hr/ is denied\"}";
        assertThat(moorage("can", "ann", "read", "photos:")).isEqualTo(4);
        assertThat(text(out)).isEqualTo("partly: hr/ is denied\n");
    }

    @Test
    void jsonOutputIsOneDocument() throws Exception {
        answer = "{\"items\":[{\"name\":\"photos\"}]}";
        assertThat(moorage("volume", "ls", "--json")).isZero();
        assertThat(document().path(0).path("name").asText()).isEqualTo("photos");

        assertThat(moorage("ls", "--json")).isZero();
        assertThat(document().path(0).path("name").asText()).isEqualTo("photos");

        answer = "{\"items\":[{\"key\":\"a\",\"size\":3},{\"key\":\"c\",\"size\":4}],\"commonPrefixes\":[\"b/\"]}";
        assertThat(moorage("ls", "photos:", "--json")).isZero();
        assertThat(document()).extracting(entry -> entry.path("key").asText()).containsExactly("a", "b/", "c");

        assertThat(moorage("du", "photos:", "--json")).isZero();
        assertThat(document().path("bytes").asLong()).isEqualTo(7);
        assertThat(document().path("files").asLong()).isEqualTo(2);

        answer = "{\"deleted\":2}";
        assertThat(moorage("rm", "-r", "photos:a/", "--json")).isZero();
        assertThat(document().path("removed").asLong()).isEqualTo(2);

        answer = "{\"key\":\"a\",\"size\":7,\"version\":\"9\"}";
        assertThat(moorage("put", "-", "photos:a", "--json")).isZero();
        assertThat(document().path("files").asInt()).isEqualTo(1);
        assertThat(document().path("bytes").asInt()).isEqualTo(7);
        assertThat(document().path("failed").asInt()).isZero();
        assertThat(document().path("failures").isArray()).isTrue();
        assertThat(document().path("entry").path("version").asText()).isEqualTo("9");
        assertThat(requests).contains("PUT /storage/volumes/photos/files/a");
    }

    @ParameterizedTest
    @CsvSource({
        "kv ls v",
        "kv watch v --count 1",
        "kv put v:a b",
        "kv del v:a",
        "ls v:",
        "ls -l -R v:",
        "ls",
        "stat v:a",
        "diff v@s",
        "volume ls",
        "volume show v",
        "volume unreadable v",
        "snapshot ls v",
        "user ls",
        "whoami"
    })
    void textOfUsersIsEscaped(String command) throws Exception {
        String text = "x\033[2J\nforged\t\\n" + (char) 0x9b + (char) 0x202e;
        Map<String, Object> item = new HashMap<>(Map.of("key", text, "name", text, "value", text, "existed", true));
        item.put("metadata", Map.of(text, text));
        item.putAll(Map.of("status", Map.of(), "usage", Map.of(), "quota", Map.of()));
        Map<String, Object> page = new HashMap<>(item);
        page.put("previous", item);
        page.put(
                "items",
                List.of(command.startsWith("stat") ? Map.of("key", "a", "metadata", Map.of("m", text)) : item));
        answer = JSON.writeValueAsString(page);
        assertThat(moorage(command.split(" "))).as("%s", err).isZero();
        assertThat(text(out) + text(err))
                .contains("x\\u001b[2J\\nforged\\t\\\\n\\u009b\\u202e")
                .doesNotContain("\033", "\nforged");
    }

    @Test
    void keysAreListedToTheEndOrSayThatMoreFollow() {
        answerTo = uri -> {
            int from = uri.contains("startAfter=k999") ? 1000 : 0;
            return IntStream.range(from, from == 0 ? 1000 : 1200)
                    .mapToObj(i -> "{\"key\":\"k" + i + "\"}")
                    .collect(Collectors.joining(
                            ",", "{\"items\":[", "],\"next\":\"" + (from == 0 ? "k999" : "") + "\"}"));
        };
        for (String line : List.of("kv ls v", "kv ls v --json", "kv ls v --keys-only", "kv ls v --limit 1200")) {
            assertThat(moorage(line.split(" "))).isZero();
            assertThat(text(out)).as(line).hasLineCount(1200);
            assertThat(text(err)).as(line).isEmpty();
        }
        assertThat(moorage("kv", "ls", "v", "--limit", "1000", "--json")).isZero();
        assertThat(text(out)).hasLineCount(1000);
        assertThat(text(err)).contains("more keys follow");
        assertThat(moorage("kv", "ls", "v", "--limit", "0")).isEqualTo(2);
    }

    @Test
    void fsckSaysThatItNamesOnlyTheFirstUnreadableFiles() throws Exception {
        answer = JSON.writeValueAsString(Map.of(
                "unreadableKeys", IntStream.range(0, 100).mapToObj(i -> "k" + i).toList()));
        assertThat(moorage("fsck", "--quick", "v")).isEqualTo(4);
        assertThat(text(err)).contains("volume unreadable v` lists all");
    }

    @Test
    void browserGetsTheSignInLinkInAPrivateFile() throws Exception {
        Path arguments = directory.resolve("arguments");
        Path browser = Files.writeString(directory.resolve("browser"), "#!/bin/sh\necho \"$@\" >'" + arguments + "'\n");
        assertThat(browser.toFile().setExecutable(true)).isTrue();
        environment.putAll(Map.of("BROWSER", browser.toString(), "HOME", directory.toString()));
        answer = "{\"path\":\"/console/sign-in#one-time\",\"user\":\"admin\",\"validSeconds\":300}";
        List<Path> pages = new ArrayList<>();
        for (int run = 0; run < 2; run++) {
            Files.deleteIfExists(arguments);
            assertThat(moorage("console")).isZero();
            // The command does not wait long for a browser.
            for (int left = 600; left > 0 && arguments.toFile().length() == 0; left--) {
                Thread.sleep(50);
            }
            String argument = Files.readString(arguments).strip();
            assertThat(argument + text(out) + text(err)).doesNotContain("one-time");
            Path page = Path.of(URI.create(argument));
            assertThat(page).content().contains("url=" + api() + "/console/sign-in#one-time");
            assertThat(Files.getPosixFilePermissions(page)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
            Files.setLastModifiedTime(page, FileTime.fromMillis(0));
            pages.add(page);
        }
        assertThat(pages.get(0)).as("the page of an expired link").doesNotExist();
    }

    @Test
    void fieldsAreUnambiguousAndJsonIsExact() throws Exception {
        answer = "{\"items\":[{\"key\":\"a\\tb\\\\\",\"version\":\"1\",\"value\":\"base64:\"}]}";
        assertThat(moorage("kv", "ls", "v")).isZero();
        assertThat(text(out)).isEqualTo("a\\tb\\\\\t1\tbase64:YmFzZTY0Og==\n");
        assertThat(moorage("kv", "ls", "v", "--json")).isZero();
        assertThat(document().path("key").asText()).isEqualTo("a\tb\\");

        answer = """
                {"items": [{"key": "a", "version": "1", "valueOmitted": true}, {"key": "b", "version": "2", "value": ""},
                  {"key": "c", "version": "3", "value": "(omitted)"}]}""";
        assertThat(moorage("kv", "ls", "v")).isZero();
        assertThat(text(out)).isEqualTo("a\t1\t(omitted)\nb\t2\t\nc\t3\tbase64:KG9taXR0ZWQp\n");

        answer = "{\"items\":[{\"change\":\"removed\",\"key\":\"a -> b\",\"contentId\":\"1\"},"
                + "{\"change\":\"added\",\"key\":\"c\",\"contentId\":\"1\"}]}";
        assertThat(moorage("diff", "v@s")).isZero();
        assertThat(text(out)).isEqualTo("renamed  a -\\u003e b -> c\n");

        answers(404, "not-found", "there is no 'a\\nb\\u001b'");
        assertThat(moorage("kv", "get", "v:a")).isEqualTo(3);
        assertThat(text(err)).isEqualTo("moorage: there is no 'a\\nb\\u001b'\n");
    }

    private JsonNode document() throws IOException {
        assertThat(text(err)).isEmpty();
        return JSON.reader(com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .readTree(out.toByteArray());
    }

    @Test
    void shortUploadPrintsOneLine() throws Exception {
        Path file = Files.writeString(directory.resolve("a"), "content");
        answer = "{\"key\":\"a\",\"size\":7}";
        assertThat(moorage("put", file.toString(), "photos:a")).isZero();
        assertThat(text(err))
                .startsWith("stored 1 file, 7 B in ")
                .hasLineCount(1)
                .doesNotContain("\033", "\r");
        assertThat(text(out)).isEmpty();
    }

    @Test
    void uploadFailsIfTheServerStoredAnotherSize() throws Exception {
        Path file = Files.writeString(directory.resolve("a"), "content");
        answer = "{\"key\":\"a\",\"size\":6}";
        assertThat(moorage("put", file.toString(), "photos:a")).isEqualTo(1);
        assertThat(text(err)).contains("has 7 bytes, but 6 are stored");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void uploadThatNoServerAcceptsLeavesNoFileOpen() throws Exception {
        File file =
                Files.writeString(directory.resolve("a"), "content").toFile().getCanonicalFile();
        assertThat(moorage("put", file.toString(), "photos:a", "--api", "http://127.0.0.1:1"))
                .isEqualTo(5);
        for (File descriptor : new File("/proc/self/fd").listFiles()) {
            assertThat(descriptor.getCanonicalFile()).isNotEqualTo(file);
        }
    }

    @Test
    void onlyTemporaryErrorsAreRetried() {
        answers(503, "unavailable", "no leader");
        assertThat(moorage("volume", "show", "v", "--timeout", "1s")).isEqualTo(5);
        assertThat(requests).hasSizeGreaterThan(1);
        requests.clear();
        answers(507, "disk-full", "full");
        assertThat(moorage("volume", "show", "v", "--timeout", "1s")).isEqualTo(6);
        assertThat(requests).hasSize(1);
    }

    @Test
    void sizesAndDurationsAreParsedAndFormatted() {
        assertThat(Units.parseSize("--quota", "10GiB")).isEqualTo(10L << 30);
        assertThat(Units.parseSize("--quota", "10GB")).isEqualTo(10_000_000_000L);
        assertThat(Units.parseSize("--quota", "1.5k")).isEqualTo(1536);
        assertThat(ByteSize.format(1536)).isEqualTo("1.5 KiB");
        assertThat(Units.duration(Duration.ofSeconds(125))).isEqualTo("2 min 5 s");
        assertThatThrownBy(() -> Units.parseSize("--quota", "9999999P"))
                .hasMessageContaining("more than 2^63 - 1 bytes");
    }

    @Test
    void tableColumnsAreAsWideAsTheirLongestCell() {
        assertThat(new Table().row("A", "B").row("long", 1).toString()).isEqualTo("A     B\nlong  1\n");
    }

    @Test
    void configurationFileIsWrittenOnce() throws Exception {
        Path file = directory.resolve("c.yaml");
        assertThat(moorage("config", file.toString())).isZero();
        assertThat(text(err)).contains("up --config " + file);
        assertThat(file).content().contains("# Storage nodes of a new cluster", "nodes: 3\n");
        Files.writeString(file, "host: 0.0.0.0\n");
        assertThat(moorage("config", file.toString())).isEqualTo(4);
        assertThat(file).hasContent("host: 0.0.0.0");
        assertThat(moorage("config", "-")).isZero();
        assertThat(text(out)).contains("nodes: 3\n");

        assertThat(moorage("up", "--config", file.toString())).isEqualTo(2);
        assertThat(text(err)).contains("host is 0.0.0.0, so that other machines can connect, which needs HTTPS");
    }

    @Test
    void nodesAreAddedAndRemoved() {
        answer = "{\"name\":\"c-node-3\",\"maintenance\":\"none\"}";
        assertThat(moorage("node", "add", "--no-wait")).isZero();
        assertThat(text(err)).contains("c-node-3 is being added");
        answer = "{\"name\":\"c-node-3\",\"maintenance\":\"draining\"}";
        assertThat(moorage("node", "add", "--count", "3", "--no-wait")).isZero();
        assertThat(text(err)).contains("c-node-3 and those after it are being drained and removed");
        assertThat(moorage("node", "rm", "c-node-3", "--no-wait")).isZero();
        assertThat(requests)
                .containsExactly("POST /storage/nodes", "POST /storage/nodes", "DELETE /storage/nodes/c-node-3");
    }

    @Test
    void helpListsCommandsAndTheirOptions() {
        assertThat(moorage("help")).isZero();
        assertThat(text(out)).contains("moorage up", "VOLUME:PATH", "volume  ", "Exit codes:");
        assertThat(moorage("help", "volume", "create")).isZero();
        assertThat(text(out)).contains("Usage: moorage volume create", "--replicas");
        assertThat(text(err)).isEmpty();
    }

    private static String text(ByteArrayOutputStream bytes) {
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
