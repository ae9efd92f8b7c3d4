package io.moorage.cli;

import io.moorage.cli.terminal.Console;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.NullMarked;

/**
 * The training run for {@link io.moorage.cli.process.ClassArchive#SERVE}: a first start of {@code moorage serve} in this process, and
 * requests of S3. It writes them to a socket itself, because the classes of an HTTP client would slow each start. The only argument is a
 * directory, which the caller deletes.
 */
@NullMarked
final class ServeWarmup {
    private static final String KEY = "warmup";
    private static final String SECRET = UUID.randomUUID().toString();
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);
    private static final int ROUNDS = 20;

    private ServeWarmup() {}

    public static void main(String[] arguments) {
        int status = 1;
        try {
            int port = ClassArchiveWarmup.randomPortBase();
            Map<String, String> environment = Map.of(
                    "MOORAGE_ACCESS_KEY",
                    KEY,
                    "MOORAGE_SECRET_KEY",
                    SECRET,
                    "MOORAGE_BUCKETS",
                    "warmup",
                    "MOORAGE_PORT",
                    Integer.toString(port + 1),
                    "MOORAGE_S3_PORT",
                    Integer.toString(port));
            Thread server =
                    new Thread(() -> MoorageCommand.run(Console.ofProcess(), environment, "serve", arguments[0]));
            server.start();
            awaitPort(port, server);
            for (int round = 0; round < ROUNDS; round++) {
                // Short objects travel in the Raft log, long ones as extents.
                send(port, "PUT", "/warmup/" + round, new byte[round % 2 == 0 ? 4 << 10 : 1 << 20]);
                send(port, "GET", "/warmup/" + round, new byte[0]);
                send(port, "HEAD", "/warmup/" + round, new byte[0]);
                send(port, "GET", "/warmup", new byte[0]);
            }
            status = 0;
        } catch (Exception e) {
            System.err.println("the training run has failed: " + Reasons.of(e));
        } finally {
            Runtime.getRuntime().halt(status);
        }
    }

    private static void awaitPort(int port, Thread server) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        while (true) {
            try (Socket probe = new Socket(InetAddress.getLoopbackAddress(), port)) {
                return;
            } catch (IOException e) {
                if (!server.isAlive() || System.nanoTime() > deadline) {
                    throw e;
                }
                Thread.sleep(50);
            }
        }
    }

    private static void send(int port, String method, String path, byte[] body)
            throws IOException, GeneralSecurityException {
        String time = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString().replaceAll("[-:]", "");
        String scope = time.substring(0, 8) + "/us-east-1/s3/aws4_request";
        String digest =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(body));
        String headers = "host:127.0.0.1\nx-amz-content-sha256:" + digest + "\nx-amz-date:" + time + "\n";
        String names = "host;x-amz-content-sha256;x-amz-date";
        String request = String.join("\n", method, path, "", headers, names, digest);
        byte[] signature = ("AWS4" + SECRET).getBytes(StandardCharsets.UTF_8);
        List<String> steps = new ArrayList<>(List.of(scope.split("/", -1)));
        steps.add(String.join(
                "\n", "AWS4-HMAC-SHA256", time, scope, HexFormat.of().formatHex(Hashes.sha256(request))));
        for (String step : steps) {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(signature, "HmacSHA256"));
            signature = mac.doFinal(step.getBytes(StandardCharsets.UTF_8));
        }
        String head = method + " " + path + " HTTP/1.1\n" + headers + "connection:close\ncontent-length:" + body.length
                + "\nauthorization:AWS4-HMAC-SHA256 Credential=" + KEY + "/" + scope + ",SignedHeaders=" + names
                + ",Signature="
                + HexFormat.of().formatHex(signature) + "\n\n";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write(head.replace("\n", "\r\n").getBytes(StandardCharsets.UTF_8));
            socket.getOutputStream().write(body);
            String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
            if (!answer.startsWith("HTTP/1.1 200")) {
                throw new IOException(method + " " + path + " has failed: " + answer);
            }
        }
    }
}
