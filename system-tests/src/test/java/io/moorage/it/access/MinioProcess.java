package io.moorage.it.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Splitter;
import io.moorage.testkit.FreePorts;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** A real MinIO on loopback, with a key for server-side encryption. A test is skipped unless minio and mc are installed. */
@NullMarked
public final class MinioProcess implements AutoCloseable {
    private static final String ROOT = "the-root";
    private static final String ROOT_SECRET = "secret-of-the-root";

    public final Path home;
    public final int port = FreePorts.one();
    private final Process process;

    public MinioProcess(Path home) throws IOException {
        assumeTrue(isInstalled("minio") && isInstalled("mc"), "minio or mc is not installed");
        this.home = home;
        process = start("minio server data --quiet --address 127.0.0.1:" + port);
        try {
            await().atMost(Duration.ofMinutes(2))
                    .ignoreExceptions()
                    .until(() -> root().send("GET", "/").statusCode() == 200);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    public RightsProbe root() {
        return new RightsProbe(URI.create("http://127.0.0.1:" + port), ROOT, ROOT_SECRET);
    }

    private static boolean isInstalled(String program) {
        return Splitter.on(File.pathSeparator)
                .splitToStream(System.getenv().getOrDefault("PATH", ""))
                .anyMatch(each -> Files.isExecutable(Path.of(each, program)));
    }

    /** Runs mc in {@link #home}, where the alias old names this MinIO. */
    public void mc(String arguments) throws IOException, InterruptedException {
        int status = start("mc " + arguments).waitFor();
        assertThat(status).as(Files.readString(home.resolve("mc.log"))).isZero();
    }

    private Process start(String line) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(DrawnIam.words(line))
                .directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(
                        home.resolve(DrawnIam.words(line).getFirst() + ".log").toFile());
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        home.toString(),
                        "MINIO_ROOT_USER",
                        ROOT,
                        "MINIO_ROOT_PASSWORD",
                        ROOT_SECRET,
                        "MINIO_KMS_SECRET_KEY",
                        "key:" + Base64.getEncoder().encodeToString(new byte[32]),
                        "MINIO_UPDATE",
                        "off",
                        "MINIO_BROWSER",
                        "off",
                        "MC_HOST_old",
                        "http://" + ROOT + ":" + ROOT_SECRET + "@127.0.0.1:" + port));
        return builder.start();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
