package io.moorage.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import io.moorage.sdk.model.FileInfo;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

/** A long upload stores its bytes once, and a cut costs it one part. The server is a model, and time passes only while bytes are read. */
class ResumableUploadProperties {
    private static final int MIB = 1 << 20;
    private static final int SLOW = MIB / 4;
    private static final int FAST = 100 * MIB;

    private enum Fault {
        NONE,
        CUT,
        LOST_ANSWER,
        QUOTA,
        ENDED
    }

    private final Map<Integer, byte[]> parts = new TreeMap<>();
    private final List<String> operations = new ArrayList<>();
    private HttpServer server;
    private MoorageApi api;
    private Path file;
    private Function<String, Fault> faults;
    private boolean hasRoom;
    private boolean isOpen;
    private byte[] stored;
    private long bytesPerSecond;
    private long readBytes;
    private long nanos;

    @BeforeTry
    synchronized void start() throws IOException {
        parts.clear();
        operations.clear();
        faults = _ -> Fault.NONE;
        hasRoom = true;
        stored = null;
        bytesPerSecond = SLOW;
        readBytes = 0;
        file = Files.createTempFile("moorage-", ".test");
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::serve);
        server.start();
        api = MoorageApi.connect("http://127.0.0.1:" + server.getAddress().getPort(), "id", "secret");
    }

    @AfterTry
    void stop() throws IOException {
        api.close();
        server.stop(0);
        Files.delete(file);
    }

    private synchronized void serve(HttpExchange exchange) throws IOException {
        String query = String.valueOf(exchange.getRequestURI().getQuery());
        String operation =
                exchange.getRequestMethod().equals("PUT") ? "put" : query.replaceFirst(".*op=([a-z-]+).*", "$1");
        operations.add(operation);
        Fault fault = faults.apply(operation);
        if (fault == Fault.CUT) {
            exchange.getRequestBody().readNBytes(MIB);
            throw new IOException("cut");
        }
        byte[] body = exchange.getRequestBody().readAllBytes();
        if (fault == Fault.QUOTA) {
            answer(exchange, 507, "{\"type\":\"https://moorage.io/problems/quota-exceeded\"}");
            return;
        }
        if (fault == Fault.ENDED) {
            answer(exchange, 404, "{\"type\":\"https://moorage.io/problems/not-found\"}");
            return;
        }
        switch (operation) {
            case "put" -> stored = body;
            case "begin-upload" -> isOpen = true;
            case "upload-part" -> parts.put(Integer.valueOf(query.replaceFirst(".*part=(\\d+).*", "$1")), body);
            case "move-parts" -> {
                ByteArrayOutputStream whole = new ByteArrayOutputStream();
                parts.values().forEach(whole::writeBytes);
                stored = whole.toByteArray();
                isOpen = false;
            }
            default -> isOpen = false;
        }
        if (fault == Fault.LOST_ANSWER) {
            throw new IOException("lost");
        }
        answer(exchange, 200, "{\"key\":\"k\",\"upload\":\"u\",\"version\":\"1\"}");
    }

    private static void answer(HttpExchange exchange, int status, String json) throws IOException {
        exchange.getResponseHeaders()
                .add(
                        AnswerOrigin.HEADER,
                        Integer.toString(exchange.getRemoteAddress().getPort()));
        exchange.sendResponseHeaders(status, json.length());
        exchange.getResponseBody().write(json.getBytes(UTF_8));
        exchange.close();
    }

    private void store(RequestBody content) {
        Function<RequestBody, FileInfo> put =
                body -> api.http().send(ApiRequest.of("PUT", "/f").onceIn("v").body(body), FileInfo.class);
        PartUpload upload = new PartUpload(
                (RetryingClient) api.http(), ApiRequest.of("POST", "/f").onceIn("v"), WriteOptions.NONE, put, 0);
        assertThat(ResumableUpload.suits(content, WriteOptions.NONE)).isTrue();
        new ResumableUpload(put, upload, _ -> hasRoom, () -> nanos).store(new RequestBody() {
            @Override
            public InputStream open() throws IOException {
                return new FilterInputStream(content.open()) {
                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        int count = super.read(target, offset, length);
                        readBytes += Math.max(0, count);
                        nanos += Math.max(0, count) * 1_000_000_000L / bytesPerSecond;
                        return count;
                    }
                };
            }

            @Override
            public long size() {
                return content.size();
            }
        });
    }

    private byte[] write(int size) throws IOException {
        byte[] content = new byte[size];
        new Random(size).nextBytes(content);
        Files.write(file, content);
        return content;
    }

    private synchronized void assertStored(byte[] content) {
        assertThat(Arrays.equals(stored, content)).as("the content is stored").isTrue();
        assertThat(isOpen).as("an upload is left").isFalse();
    }

    @Property(seed = "1", tries = 8, shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void eachFaultCostsAtMostOnePart(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        byte[] content =
                write(random.nextBoolean() ? 32 * MIB + random.nextInt(-1, 2) : random.nextInt(17 * MIB, 40 * MIB));
        List<Fault> drawn = new ArrayList<>();
        faults = operation -> {
            if (operation.equals("put") || drawn.size() == 3 || random.nextBoolean()) {
                return Fault.NONE;
            }
            drawn.add(random.nextBoolean() ? Fault.CUT : Fault.LOST_ANSWER);
            return drawn.getLast();
        };

        store(random.nextBoolean() ? RequestBody.of(file) : RequestBody.of(content));

        assertStored(content);
        assertThat(operations).contains("move-parts").containsOnlyOnce("put");
        assertThat(readBytes).isLessThan(content.length + 2L * MIB + drawn.size() * 8L * MIB);
    }

    @Example
    void aQuickUploadIsOneRequest() throws IOException {
        byte[] content = write(20 * MIB);
        bytesPerSecond = MIB;
        store(RequestBody.of(file));
        assertStored(content);
        assertThat(operations).containsExactly("put");
    }

    @Example
    void anUploadThatMayBeStoredIsRepeatedAsTheSameRequest() throws IOException {
        byte[] content = write(20 * MIB);
        bytesPerSecond = FAST;
        faults = _ -> operations.size() > 1 ? Fault.NONE : Fault.LOST_ANSWER;
        RequestBody slowLater = new RequestBody() {
            @Override
            public InputStream open() throws IOException {
                bytesPerSecond = readBytes == 0 ? FAST : SLOW;
                return Files.newInputStream(file);
            }

            @Override
            public long size() {
                return content.length;
            }

            @Override
            public boolean isSeekable() {
                return true;
            }
        };
        store(slowLater);
        assertStored(content);
        assertThat(operations).containsExactly("put", "put");
    }

    @Example
    void withoutRoomForPartsTheFileIsSentWhole() throws IOException {
        byte[] content = write(20 * MIB);
        hasRoom = false;
        store(RequestBody.of(file));
        assertStored(content);
        assertThat(operations).containsExactly("put");
    }

    @Example
    void partsThatTheQuotaRefusesAreDeleted() throws IOException {
        byte[] content = write(20 * MIB);
        faults = operation -> operation.equals("upload-part") && !parts.isEmpty() ? Fault.QUOTA : Fault.NONE;
        store(RequestBody.of(file));
        assertStored(content);
        assertThat(operations).endsWith("abort-upload", "put");
    }

    @Example
    void anUploadThatARuleHasEndedIsSentWhole() throws IOException {
        byte[] content = write(20 * MIB);
        faults = operation -> operation.equals("upload-part") ? Fault.ENDED : Fault.NONE;
        store(RequestBody.of(file));
        assertStored(content);
    }

    @Example
    void onlyATokenThatNothingRenewsIsFixed() {
        try (MoorageApi fixed =
                MoorageApi.builder().url("http://127.0.0.1:1").token("t").build()) {
            assertThat(((RetryingClient) fixed.http()).settings().hasFixedToken())
                    .isTrue();
        }
        assertThat(((RetryingClient) api.http()).settings().hasFixedToken()).isFalse();
    }

    @Example
    void aFileThatChangesBetweenItsPartsIsNotStored() throws IOException {
        write(20 * MIB);
        faults = afterFirstPart(() -> Files.setLastModifiedTime(file, FileTime.fromMillis(0)));
        assertThatThrownBy(() -> store(RequestBody.of(file)))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("has changed");
        assertStored(null);
    }

    @Example
    void aFileThatIsReplacedBetweenItsPartsIsStoredAsItWas() throws IOException {
        byte[] content = write(20 * MIB);
        faults = afterFirstPart(
                () -> Files.move(Files.createTempFile("moorage-", ".test"), file, StandardCopyOption.REPLACE_EXISTING));
        store(RequestBody.of(file));
        assertStored(content);
    }

    @Example
    void headersThatPartsWouldDropKeepTheFileWhole() throws IOException {
        write(20 * MIB);
        WriteOptions usual = WriteOptions.ifMatch("\"1\"")
                .withContentType("a/b")
                .withMetadata(Map.of("a", "b"))
                .withSha256(new byte[32]);
        assertThat(ResumableUpload.suits(RequestBody.of(file), usual)).isTrue();
        assertThat(ResumableUpload.suits(RequestBody.of(file), new WriteOptions(Map.of("X-Moorage-S3", "{}"), null)))
                .isFalse();
    }

    private interface Change {
        void run() throws IOException;
    }

    private Function<String, Fault> afterFirstPart(Change change) {
        return operation -> {
            if (operation.equals("upload-part") && parts.isEmpty()) {
                try {
                    change.run();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            return Fault.NONE;
        };
    }
}
