package io.moorage.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.Console;
import io.moorage.testkit.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Generates command lines from picocli's model, and runs them against a server that records and refuses each change. An option counts as
 * obeyed if the request differs without it. FileCommandsTest checks the file commands on a cluster.
 */
class OptionPairsTest {
    private static final String SENDS_CHANGES =
            "moorage (volume (create|clone|set|rm|encrypt|rotate-key|end-mount)|user (create|set|rm)|snapshot (create|restore|rm)"
                    + "|kv (put|cas|del|lock)|node (cordon|uncordon|drain|add|rm)|members (add|remove|transfer)|recover|fsck)";

    /** The other commands, by the reason why the recording server cannot judge them. */
    private static final Map<String, String> NOT_GENERATED = Map.of(
            "they change no stored data",
            "ready|config|status|console|jobs|tasks|busiest|logs|support-bundle|whoami|can|cat|ls|stat|du|diff|share|members|decrypt-changes|completion|help"
                    + "|volume (ls|show|unreadable|mounts|analyze|unlocked)|snapshot (ls|show)|backup ls|user ls|kv (get|ls|watch)",
            "their requests depend on the files of a volume",
            "put|get|rm|mv|cp|sync|mkdir",
            "they start or stop processes",
            "up|down|serve|server|node (start|stop)|mount|unmount",
            "they need a repository or the local Kubernetes",
            "backup (create|verify|confirm-password)|restore|import|volume erase",
            "its request comes from standard input",
            "kv txn");

    /** These options only say how long to wait after the server has accepted the request. */
    private static final List<String> AFTER_THE_REQUEST = List.of("--no-wait", "--wait");

    @TempDir
    Path directory;

    private final List<String> changes = new CopyOnWriteArrayList<>();
    private final ByteArrayOutputStream said = new ByteArrayOutputStream();
    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        new AccessKey("IMPORTED", "imported-secret").write(directory.resolve("key"));
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String request = exchange.getRequestMethod() + " " + exchange.getRequestURI()
                    + new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            byte[] answer = answerBeforeChange(request).getBytes(UTF_8);
            if (answer.length == 0 || request.contains("/check-contents")) {
                changes.add(request.replaceAll("\\d{8}-\\d{6}\\.\\d+|elapsedMs=\\d+", "TIME"));
            }
            if (answer.length == 0) {
                exchange.sendResponseHeaders(409, -1);
            } else {
                exchange.getResponseHeaders().add("X-Moorage-Answer", "1");
                exchange.getResponseHeaders().add("Content-Type", "application/json");
                exchange.sendResponseHeaders(200, answer.length);
                exchange.getResponseBody().write(answer);
            }
            exchange.close();
        });
        server.start();
    }

    /** Answers what commands ask before they send their change; "" for any other request. */
    private static String answerBeforeChange(String request) {
        if (request.matches("GET .*/volumes/encrypted")) {
            return "{\"encryption\":{\"keyGeneration\":1}}";
        }
        return request.matches("GET .*/(volumes/plain|log/.*)|.*/check-contents.*|.*\"acceptDataLoss\":false.*")
                ? "{\"group\":\"g\"}"
                : "";
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private List<String> send(String line) {
        changes.clear();
        said.reset();
        PrintStream out = new PrintStream(said, true, UTF_8);
        int exitCode = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), out, out, false),
                Map.of("MOORAGE_API", url(), "MOORAGE_DATA", directory.toString()),
                line.split(" +"));
        assertThat(exitCode).as(line).isNotZero();
        return List.copyOf(changes);
    }

    private static Stream<CommandSpec> commands(CommandLine parent) {
        return Stream.concat(
                Stream.of(parent.getCommandSpec()),
                parent.getSubcommands().values().stream().distinct().flatMap(OptionPairsTest::commands));
    }

    private static String line(CommandSpec command, String options) {
        return switch (command.qualifiedName()) {
            case "moorage kv lock" -> line(command).replace(" command", options + " -- true");
            case "moorage volume encrypt" -> "volume encrypt plain" + options;
            case "moorage volume rotate-key" -> "volume rotate-key encrypted" + options;
            case "moorage volume end-mount" -> "volume end-mount volume 1" + options;
            case "moorage snapshot rm" -> "snapshot rm volume@name" + options;
            default -> line(command).replace("members ", "members volume ") + options;
        };
    }

    private static String line(CommandSpec command) {
        return command.qualifiedName().substring("moorage ".length())
                + command.positionalParameters().stream()
                        .map(parameter -> " "
                                + parameter
                                        .paramLabel()
                                        .replaceAll("\\[.*]", "")
                                        .toLowerCase(Locale.ROOT))
                        .collect(Collectors.joining());
    }

    private String policyFile(int value) {
        try {
            return Files.writeString(directory.resolve("policy-" + value), "{\"Id\": \"" + value + "\"}")
                    .toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String word(OptionSpec option, int value) {
        return " " + option.longestName()
                + (option.typeInfo().isBoolean()
                        ? ""
                        : "="
                                + switch (option.longestName()) {
                                    case "--grant" -> "v" + value + ":Admin";
                                    case "--policy", "--permissions-boundary" -> policyFile(value);
                                    case "--expiration-time" -> "203" + value + "-01-01T00:00:00Z";
                                    case "--import-key" ->
                                        directory.resolve("key").toString();
                                    default -> (option.typeInfo().isMap() ? "name=" : "") + value;
                                });
    }

    @Test
    void eachCommandIsGeneratedOrListedWithItsReason() {
        assertThat(commands(TestSession.commands())
                        .filter(command ->
                                command.parent() != null && !(command.userObject() instanceof CliCommand.Group))
                        .map(CommandSpec::qualifiedName))
                .as("add the command to SENDS_CHANGES, or else to NOT_GENERATED")
                .allMatch(name -> name.matches(SENDS_CHANGES)
                        != name.matches("moorage (" + String.join("|", NOT_GENERATED.values()) + ")"));
    }

    @Test
    void optionsThatWouldBeDroppedAreRefused() {
        String restore = "restore --from " + directory;
        String azure = "backup verify --from azblob://backups --endpoint " + url();
        Map.of(
                        restore + " --volume v --resume-schedules",
                        "omit --resume-schedules",
                        restore + " --prefix p --resume-schedules",
                        "omit --resume-schedules",
                        restore + " --volume v --in-place --manifests other",
                        "omit 'other'",
                        restore + " --manifests main --dry-run",
                        "omit --dry-run",
                        azure + " --region r",
                        "omit --region",
                        azure + " --addressing-style Path",
                        "omit --region and --addressing-style",
                        "up --nodes 0 --tls --no-tls",
                        "tls",
                        "serve --port 0 --api " + url(),
                        "omit --api",
                        "--api " + url() + " server --address :none",
                        "omit --api")
                .forEach((line, remedy) -> {
                    assertThat(send(line)).as(line).isEmpty();
                    assertThat(said.toString(UTF_8)).as(line).contains(remedy);
                });
        assertThat(send("kv lock v:n true --ttl 9s")).isNotEmpty();
        assertThat(said.toString(UTF_8)).contains("then --, then the command");
        assertThat(send("kv lock v:n -- true --debug -- a")).isNotEmpty();
    }

    @Test
    void groupThatIsNamedTwiceIsRecoveredOnce() {
        send("recover g g --lost n");
        assertThat(said.toString(UTF_8)).containsOnlyOnce("would continue");
    }

    @Test
    void eachOptionOfAPairReachesTheServerOrNothingDoes() {
        commands(TestSession.commands())
                .filter(command -> command.qualifiedName().matches(SENDS_CHANGES))
                .forEach(command -> {
                    List<OptionSpec> options = command.options().stream()
                            .filter(option -> !option.inherited() && !option.usageHelp() && !option.versionHelp())
                            .filter(option -> !AFTER_THE_REQUEST.contains(option.longestName()))
                            .toList();
                    Map<String, List<String>> sent = new HashMap<>();
                    Function<String, List<String>> with =
                            words -> sent.computeIfAbsent(line(command, words), this::send);
                    // A request that differs each time would make every option seem obeyed.
                    assertThat(with.apply("")).isEqualTo(send(line(command, "")));
                    for (OptionSpec first : options) {
                        for (OptionSpec second : options.subList(options.indexOf(first), options.size())) {
                            String one = word(first, 1);
                            String other = word(second, 3);
                            for (List<String> fewerAndMore :
                                    List.of(List.of("", one), List.of(one, one + other), List.of(other, one + other))) {
                                List<String> request = with.apply(fewerAndMore.get(1));
                                // --key-secret includes --encrypt.
                                if (!request.isEmpty() && !fewerAndMore.get(1).contains("--encrypt --key-secret")) {
                                    assertThat(request)
                                            .as(line(command) + fewerAndMore)
                                            .isNotEqualTo(with.apply(fewerAndMore.get(0)));
                                }
                            }
                        }
                    }
                    assertThat(sent.values()).as(line(command)).anyMatch(request -> !request.isEmpty());
                });
    }

    @Test
    void inheritedOptionCannotHaveTwoValues() {
        for (OptionSpec option : TestSession.commands().getCommandSpec().options()) {
            if (!option.typeInfo().isBoolean()) {
                String value =
                        " " + option.longestName() + "=" + (option.longestName().equals("--api") ? url() + "/" : "");
                assertThat(send("volume" + value + "1 rm v" + value + "2")).isEmpty();
                assertThat(said.toString(UTF_8)).contains("more than once");
            }
        }
    }

    @Test
    void localCommandSaysThatItDoesNotUseTheVariable() throws IOException {
        Files.delete(directory.resolve("key"));
        LocalCluster.create(directory, 1, 0, FreePorts.cluster(), 128);
        assertThat(send("node stop absent --timeout=0")).isEmpty();
        assertThat(said.toString(UTF_8)).contains("does not use MOORAGE_API");
    }

    @Test
    void inheritedOptionCountsBeforeTheCommand() {
        CommandLine commands = TestSession.commands();
        ParseResult parsed = commands.parseArgs("--timeout=3s", "rm", "v:a");
        assertThat(parsed.subcommand().commandSpec().findOption("--timeout").<Duration>getValue())
                .hasSeconds(3);
    }

    @Test
    void commandsOfTheLocalClusterRefuseAnotherOne() {
        for (String line : List.of(
                "down --delete-data",
                "node stop node-0",
                "backup create v --to " + directory,
                "restore --from " + directory)) {
            assertThat(send(line + " --api " + url())).isEmpty();
            assertThat(said.toString(UTF_8)).contains("omit --api");
        }
    }
}
