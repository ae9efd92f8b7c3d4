package io.moorage.it.sweep;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.api.users.Users;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.terminal.Console;
import io.moorage.crds.Moorage;
import io.moorage.crds.Volume;
import io.moorage.it.s3.S3Clients;
import io.moorage.protocol.DaemonThreads;
import io.moorage.sdk.MoorageApi;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;

/** The processes under test, and a user's clients for them. Commands run in this JVM, which saves most of a round's CPU time. */
@NullMarked
final class Site implements AutoCloseable {
    enum Layout {
        SERVE,
        CLUSTER
    }

    record Answer(int exitCode, String text) {}

    static final Duration COMMAND_LIMIT = Duration.ofMinutes(4);

    /** With these, a few MiB of writes make RocksDB compact, and the Raft log no longer has all that the state has. */
    static final Map<String, String> NODE_SETTINGS =
            Map.of("raft.snapshot-log-bytes", "1Mi", "raft.preserve-log-entries", "0");

    private static final int S3_OFFSET = 70;

    final Layout layout;

    /** Has the data directory, the cold store and the repositories. */
    final Path root;

    final Path data;
    private final Path launcher;
    private final int port;
    private final ExecutorService commands = Executors.newCachedThreadPool(DaemonThreads.named("command"));
    private volatile @Nullable Process process;
    private @Nullable S3Client s3;
    private @Nullable MoorageApi api;
    private @Nullable KubernetesClient kubernetes;

    /** Uses 100 ports from {@code port}. */
    Site(Layout layout, Path launcher, Path root, int port) {
        this.layout = layout;
        this.launcher = launcher;
        this.root = root;
        this.data = root.resolve("store");
        this.port = port;
    }

    /** Starts all processes, and returns what the command has printed. The exit code is 0 if they serve. */
    Answer start() throws IOException {
        Path output = root.resolve("start.out");
        List<String> command = new ArrayList<>(List.of("bash", launcher.toString()));
        command.addAll(
                layout == Layout.SERVE
                        ? List.of("serve", data.toString(), "--port", "" + port, "--s3-port", "" + (port + S3_OFFSET))
                        : List.of("up", "--data", data.toString(), "--port-base", "" + port, "--heap", "256"));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        Map<String, String> variables = builder.environment();
        variables.keySet().removeIf(name -> name.startsWith("MOORAGE") || name.startsWith("MINIO_"));
        variables.put("MOORAGE_NO_BUILD", "1");
        variables.put("MOORAGE_CLASS_ARCHIVES", "wait");
        variables.put("MOORAGE_JAVA", System.getProperty("java.home") + "/bin/java");
        variables.put("MOORAGE_JVM_OPTIONS", "-XX:TieredStopAtLevel=1");
        variables.put("AWS_EC2_METADATA_DISABLED", "true");
        if (layout == Layout.SERVE) {
            NODE_SETTINGS.forEach((key, value) ->
                    variables.put("MOORAGE_" + key.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_"), value));
        }
        Process started = builder.start();
        process = started;
        Finding.unlessSoon(
                "start",
                COMMAND_LIMIT,
                () -> !started.isAlive() || text(output).contains("There is one copy")
                        ? ""
                        : "it neither serves nor ends: " + text(output));
        Answer answer = new Answer(started.isAlive() ? 0 : started.exitValue(), text(output));
        note("start: " + answer);
        if (answer.exitCode() == 0) {
            AccessKey key = AccessKey.read(data.resolve("credentials"));
            s3 = s3(key);
            api = MoorageApi.connect(LocalCluster.find(data).orElseThrow().apiUrl(), key.id(), key.secret());
        }
        return answer;
    }

    private static String text(Path file) throws IOException {
        return new String(Files.readAllBytes(file), UTF_8);
    }

    S3Client s3(AccessKey key) {
        return S3Clients.of(
                        new Users.AccessKey(key.id(), key.secret(), null),
                        URI.create("http://127.0.0.1:" + (port + S3_OFFSET)))
                .overrideConfiguration(options -> options.addExecutionInterceptor(S3Clients.WITHOUT_EXPECT)
                        .retryStrategy(AwsRetryStrategy.doNotRetry()))
                .build();
    }

    S3Client s3() {
        return Objects.requireNonNull(s3);
    }

    MoorageApi api() {
        return Objects.requireNonNull(api);
    }

    /** `serve` opens its Kubernetes API some seconds after its other ports. */
    KubernetesClient kubernetes() {
        if (kubernetes == null) {
            Finding.unlessSoon("kubectl", () -> {
                KubernetesClient client = Moorage.clientBuilder()
                        .withConfig(new ConfigBuilder(Config.fromKubeconfig(
                                        data.resolve("kubeconfig").toFile()))
                                .withRequestRetryBackoffLimit(0)
                                .build())
                        .build();
                try {
                    client.resources(Volume.class).list();
                } catch (RuntimeException e) {
                    client.close();
                    throw e;
                }
                kubernetes = client;
                return "";
            });
        }
        return Objects.requireNonNull(kubernetes);
    }

    Answer run(String... arguments) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(printed, true, UTF_8);
        Future<Integer> running = commands.submit(() -> MoorageCommand.run(
                new Console(InputStream.nullInputStream(), printer, printer, false),
                Map.of("MOORAGE_DATA", data.toString()),
                arguments));
        String line = "moorage " + String.join(" ", arguments);
        try {
            Answer answer =
                    new Answer(Uninterruptibles.getUninterruptibly(running, COMMAND_LIMIT), printed.toString(UTF_8));
            note(line + ": " + answer);
            return answer;
        } catch (ExecutionException | TimeoutException e) {
            running.cancel(true);
            throw new Finding(arguments[0], "`" + line + "` does not end (" + e + "): " + printed.toString(UTF_8));
        }
    }

    /** Runs a command that must succeed, and returns what it prints. */
    String must(String... arguments) {
        Answer answer = run(arguments);
        Finding.unless(
                answer.exitCode() == 0, arguments[0], "`moorage " + String.join(" ", arguments) + "` fails: " + answer);
        return answer.text();
    }

    /** Adds to the transcript, which is kept with each finding. */
    void note(String text) {
        try {
            Files.writeString(
                    root.resolve("transcript"),
                    Instant.now() + " " + text + "\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void stop() {
        end("TERM", Process::destroy);
    }

    void kill() {
        end("KILL", running -> {
            running.descendants().forEach(ProcessHandle::destroyForcibly);
            running.destroyForcibly();
        });
    }

    private void end(String signal, Consumer<Process> sender) {
        Optional.ofNullable(s3).ifPresent(S3Client::close);
        Optional.ofNullable(api).ifPresent(MoorageApi::close);
        Optional.ofNullable(kubernetes).ifPresent(KubernetesClient::close);
        s3 = null;
        api = null;
        kubernetes = null;
        Process running = process;
        if (running != null) {
            sender.accept(running);
            Finding.unlessSoon("stop", () -> running.isAlive() ? "it does not end after SIG" + signal : "");
            if (layout == Layout.CLUSTER) {
                must("down", "--signal", signal);
            }
            process = null;
        }
    }

    @Override
    public void close() {
        kill();
        commands.shutdownNow();
    }
}
