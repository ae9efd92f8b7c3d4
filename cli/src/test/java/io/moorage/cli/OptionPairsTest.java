package io.moorage.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.moorage.cli.rest.AccessKey;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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
            "moorage (volume (create|clone|set|rm)|user (create|set)|snapshot (create|restore)|kv (put|cas))";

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
            changes.add(exchange.getRequestURI()
                    + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(409, -1);
            exchange.close();
        });
        server.start();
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

    private String word(OptionSpec option, int value) {
        return " " + option.longestName()
                + (option.typeInfo().isBoolean()
                        ? ""
                        : "="
                                + switch (option.longestName()) {
                                    case "--grant" -> "v" + value + ":Admin";
                                    case "--import-key" ->
                                        directory.resolve("key").toString();
                                    default -> (option.typeInfo().isMap() ? "name=" : "") + value;
                                });
    }

    @Test
    void eachOptionOfAPairReachesTheServerOrNothingDoes() {
        commands(TestSession.commands())
                .filter(command -> command.qualifiedName().matches(SENDS_CHANGES))
                .forEach(command -> {
                    List<OptionSpec> options = command.options().stream()
                            .filter(option -> !option.inherited() && !option.usageHelp() && !option.versionHelp())
                            .toList();
                    Map<String, List<String>> sent = new HashMap<>();
                    Function<String, List<String>> with =
                            words -> sent.computeIfAbsent(line(command) + words, this::send);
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
