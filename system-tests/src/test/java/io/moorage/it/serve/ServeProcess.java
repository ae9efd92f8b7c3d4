package io.moorage.it.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.terminal.Console;
import io.moorage.crds.Moorage;
import io.moorage.it.ProcessCluster;
import io.moorage.testkit.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** {@code moorage serve} as a process, on ports of its own. It can be started again and again on the same directory. */
public final class ServeProcess implements AutoCloseable {
    public final Path data;
    public final int port = FreePorts.one();
    public final int s3Port = FreePorts.one();

    /** Of the next start. */
    public final Map<String, String> environment = new HashMap<>(ProcessCluster.environment());

    /** Of the next start: serve or server. */
    String verb = "serve";

    private final Path output;
    private Process process;

    public ServeProcess(Path directory) {
        data = directory.resolve("data");
        output = directory.resolve("serve.out");
        environment.put("MOORAGE_PORT", "" + port);
        environment.put("MOORAGE_S3_PORT", "" + s3Port);
    }

    public ServeProcess withKey(String id, String secret) {
        environment.put("MOORAGE_ACCESS_KEY", id);
        environment.put("MOORAGE_SECRET_KEY", secret);
        return this;
    }

    /** Starts the process, and does not wait. */
    Process launch(String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of("bash", "../moorage", verb, data.toString()));
        command.addAll(List.of(options));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().putAll(environment);
        process = builder.start();
        return process;
    }

    /** Starts the process, and waits for its summary. */
    public void start(String... options) throws IOException {
        launch(options);
        await().atMost(Duration.ofMinutes(4)).until(() -> !process.isAlive() || output().contains("There is one copy"));
        assertThat(process.isAlive()).as(output() + log()).isTrue();
    }

    /** Starts the process, and returns the message with which it fails. */
    String refusal(String... options) throws Exception {
        Process refused = launch(options);
        assertThat(refused.waitFor(4, TimeUnit.MINUTES)).as(output()).isTrue();
        assertThat(refused.exitValue()).as(output()).isNotZero();
        return output();
    }

    /** Sends SIGTERM, and returns the exit code. */
    public int stop() throws InterruptedException {
        process.destroy();
        return process.waitFor();
    }

    String output() throws IOException {
        return Files.readString(output);
    }

    /** The directory is gone when a failure is read. */
    private String log() throws IOException {
        Path log = data.resolve("run/serve.log");
        return Files.exists(log) ? new String(Files.readAllBytes(log), UTF_8) : "";
    }

    URI s3() {
        return URI.create("http://127.0.0.1:" + s3Port);
    }

    public KubernetesClient kubernetes() {
        Path kubeconfig = data.resolve("kubeconfig");
        await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(kubeconfig));
        return Moorage.clientBuilder()
                .withConfig(Config.fromKubeconfig(kubeconfig.toFile()))
                .build();
    }

    /** Runs a command in this JVM, and returns what it prints. */
    public String moorage(int exitCode, String... arguments) {
        return moorage(Map.of("MOORAGE_DATA", data.toString()), exitCode, arguments);
    }

    public static String moorage(Map<String, String> variables, int exitCode, String... arguments) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(printed, true, UTF_8);
        int actual = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), printer, printer, false), variables, arguments);
        assertThat(actual).as(printed.toString(UTF_8)).isEqualTo(exitCode);
        return printed.toString(UTF_8);
    }

    /** Sends SIGKILL. */
    @Override
    public void close() {
        if (process != null) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
        }
    }
}
