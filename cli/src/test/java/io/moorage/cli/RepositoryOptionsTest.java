package io.moorage.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.moorage.cli.terminal.Console;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs `moorage backup ls` against a store that refuses everything. */
class RepositoryOptionsTest {
    @ParameterizedTest
    @CsvSource({
        "--addressing-style=Path, /eu-north-1/s3/",
        "--region=garage, /garage/s3/",
        "--addressing-style=both, it must be Path or VirtualHost",
        "--addressing-style=VirtualHost, needs an endpoint with a host name"
    })
    void regionAndAddressingStyleAreObeyedOrRefused(String option, String expected, @TempDir Path directory)
            throws IOException {
        assertThat(listBackups(option, "", directory)).contains(expected);
    }

    @Test
    void aFileOfCertificatesMayBeDer(@TempDir Path directory) throws Exception {
        TrustManagerFactory jdk = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        jdk.init((KeyStore) null);
        byte[] der = ((X509TrustManager) jdk.getTrustManagers()[0]).getAcceptedIssuers()[0].getEncoded();
        Path file = directory.resolve("ca");
        assertThat(listBackups("--region=r", Files.write(file, der).toString(), directory))
                .contains("/r/s3/");
        assertThat(listBackups("--region=r", Files.writeString(file, "text").toString(), directory))
                .contains("AWS_CA_BUNDLE names", "PEM or DER");
    }

    /** Returns the signatures that the store has seen, and the command's output. */
    private static String listBackups(String option, String caFile, Path directory) throws IOException {
        List<String> seen = new CopyOnWriteArrayList<>();
        HttpServer store = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        store.createContext("/", exchange -> {
            seen.add(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(403, -1);
            exchange.close();
        });
        store.start();
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, UTF_8);
        try {
            int exitCode = MoorageCommand.run(
                    new Console(InputStream.nullInputStream(), out, out, false),
                    Map.of(
                            "MOORAGE_DATA",
                            directory.toString(),
                            "AWS_CA_BUNDLE",
                            caFile,
                            "AWS_REGION",
                            "eu-north-1",
                            "AWS_ACCESS_KEY_ID",
                            "id",
                            "AWS_SECRET_ACCESS_KEY",
                            "secret"),
                    "backup",
                    "ls",
                    "--from=s3://bucket",
                    "--endpoint=http://127.0.0.1:" + store.getAddress().getPort(),
                    "--key-file=" + Files.writeString(directory.resolve("key"), "key"),
                    option);
            assertThat(exitCode).isNotZero();
        } finally {
            store.stop(0);
        }
        return seen + text.toString(UTF_8);
    }
}
