package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A local cluster of real processes, started and controlled by the built {@code moorage} command: three storage nodes
 * and an API server. Thread-safe.
 */
public final class ProcessCluster implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final YAMLMapper YAML = new YAMLMapper();
    private static final Path JAVA = Path.of(System.getProperty("java.home"), "bin", "java");
    private static final int COMMAND_LIMIT_MINUTES = 4;

    /** The first command of a build also makes the class archives, which takes 3 minutes beside other tests. */
    private static final int START_LIMIT_MINUTES = 8;

    /** Variables for processes that end before the optimizing compiler would pay. */
    public static final Map<String, String> QUICK_COMPILER = Map.of("MOORAGE_JVM_OPTIONS", "-XX:TieredStopAtLevel=1");

    /** The outcome of a command. */
    public record Result(int exitCode, String out, String err) {
        public JsonNode json() throws IOException {
            return JSON.readTree(out);
        }

        public Result succeeded() {
            assertThat(exitCode).as(out + err).isZero();
            return this;
        }
    }

    /** A command that runs; its standard input can be written to. */
    record Running(Process process, Path out, Path err) {
        Result await() throws Exception {
            return await(COMMAND_LIMIT_MINUTES);
        }

        private Result await(int limitMinutes) throws Exception {
            boolean ended = process.waitFor(limitMinutes, TimeUnit.MINUTES);
            if (!ended) {
                process.destroy();
                process.waitFor(30, TimeUnit.SECONDS);
            }
            String messages = Files.readString(err);
            assertThat(ended).as(messages).isTrue();
            return new Result(process.exitValue(), Files.readString(out), messages);
        }
    }

    private final Path directory;
    private final Map<String, String> variables;
    private final int portBase = FreePorts.cluster();
    private final AtomicInteger commands = new AtomicInteger();
    private final List<Process> apiServers = new ArrayList<>();
    private final String apiUrl;

    /** Starts the cluster and creates a volume. */
    public ProcessCluster(Path directory, String volume) throws Exception {
        this(directory, Map.of(), "--volume", volume);
    }

    /** Starts a cluster with these options of {@code moorage up}. All commands get the environment variables. */
    public ProcessCluster(Path directory, Map<String, String> variables, String... options) throws Exception {
        this.directory = directory;
        this.variables = variables;
        List<String> up = new ArrayList<>(List.of("up", "--port-base", "" + portBase, "--json"));
        up.addAll(List.of(options));
        try {
            this.apiUrl = runWithin(START_LIMIT_MINUTES, up.toArray(String[]::new))
                    .succeeded()
                    .json()
                    .path("api")
                    .asText();
        } catch (Exception | AssertionError e) {
            run("down", "--delete-data");
            throw e;
        }
    }

    /**
     * Returns environment variables that make {@code moorage} use what was built, on the JVM of this test. It waits for its class
     * archives, because a training run in the background would slow other tests.
     */
    public static Map<String, String> environment() {
        return Map.of("MOORAGE_NO_BUILD", "1", "MOORAGE_JAVA", JAVA.toString(), "MOORAGE_CLASS_ARCHIVES", "wait");
    }

    public Path data() {
        return directory.resolve("cluster");
    }

    /** Calls the REST API as the user admin. */
    public RestClient rest() throws IOException {
        return rest(apiUrl);
    }

    private RestClient rest(String url) throws IOException {
        return new RestClient(url, LocalCluster.find(data()).orElseThrow().api().authorization());
    }

    /** Directory with the API server's certificate, which storage nodes accept. */
    Path apiServerIdentity() {
        return data().resolve("config/local-api-0/tls");
    }

    /** Returns host:port of every node's gRPC service. */
    List<String> serviceAddresses() {
        return List.of("127.0.0.1:" + (portBase + 10), "127.0.0.1:" + (portBase + 11), "127.0.0.1:" + (portBase + 12));
    }

    Running start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("bash", "../moorage"));
        command.addAll(List.of(arguments));
        int number = commands.incrementAndGet();
        Path out = directory.resolve("command-" + number + ".out");
        Path err = directory.resolve("command-" + number + ".err");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.environment().putAll(environment());
        builder.environment().putAll(variables);
        builder.environment().put("MOORAGE_DATA", data().toString());
        builder.environment().remove("MOORAGE_API");
        return new Running(builder.start(), out, err);
    }

    /** Runs a command without input. */
    public Result run(String... arguments) throws Exception {
        return runWithin(COMMAND_LIMIT_MINUTES, arguments);
    }

    private Result runWithin(int limitMinutes, String... arguments) throws Exception {
        Running running = start(arguments);
        running.process().getOutputStream().close();
        return running.await(limitMinutes);
    }

    /** Returns the process of a node by its pid file. */
    public ProcessHandle process(String node) throws IOException {
        String pid =
                Files.readString(data().resolve("run").resolve(node + ".pid")).split("\\s")[0];
        return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }

    /** Returns the name of the node that leads the home group of a volume. */
    public String leaderOf(String name) throws Exception {
        JsonNode volume = run("volume", "show", name, "--json").succeeded().json();
        for (JsonNode replica : volume.path("status").path("replicas")) {
            if (replica.path("role").asText().equals("leader")) {
                return replica.path("node").asText();
            }
        }
        throw new AssertionError("no leader: " + volume);
    }

    /** Starts another API server, which {@link #otherRest} calls. */
    public Process startOtherApiServer(int heapMiB) throws IOException {
        return startOtherApiServer(heapMiB, Map.of());
    }

    public Process startOtherApiServer(int heapMiB, Map<String, String> variables) throws IOException {
        ObjectNode settings = (ObjectNode)
                YAML.readTree(data().resolve("config/local-api-0.yaml").toFile());
        int port = otherApiPort();
        for (String section : List.of("server", "metrics", "s3", "health")) {
            settings.withObject("/" + section).put("port", port++);
        }
        Path config = directory.resolve("other-api.yaml");
        YAML.writeValue(config.toFile(), settings);
        ProcessBuilder builder = new ProcessBuilder(
                        JAVA.toString(),
                        "-Xmx" + heapMiB + "m",
                        "-XX:+UseSerialGC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        "../cli/target/moorage/lib/*",
                        "io.moorage.api.ApiServerMain",
                        config.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("other-api.log").toFile());
        builder.environment().putAll(variables);
        Process process = builder.start();
        apiServers.add(process);
        return process;
    }

    public int otherApiPort() {
        return portBase + 5;
    }

    public RestClient otherRest() throws IOException {
        return rest("http://127.0.0.1:" + otherApiPort());
    }

    @Override
    public void close() throws Exception {
        apiServers.forEach(Process::destroyForcibly);
        run("down", "--delete-data").succeeded();
        assertThat(data()).doesNotExist();
    }
}
