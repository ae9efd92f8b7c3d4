package io.moorage.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.cluster.ResourceAccess;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.http.AuditLog;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.ChangeSet;
import io.moorage.client.kv.Position;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.memory.SharedLimit;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeFeed;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestCertificates;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** An API server over HTTP, on a cluster that is simulated. */
class ApiServerTest {
    private static final VolumeRef VOLUME = new VolumeRef(
            "v", GroupId.parse("00000000-0000-0000-0000-000000000001"), 1, Consistency.CONSISTENCY_QUORUM);

    private static final VolumeRef SYSTEM =
            new VolumeRef(VolumeRef.SYSTEM, VOLUME.group(), 2, Consistency.CONSISTENCY_QUORUM);

    private static final String LOGIN = "Basic " + Base64.getEncoder().encodeToString("KEY:SECRET".getBytes(UTF_8));

    private final int port = FreePorts.one();
    private int administrationPort;
    private final Logger auditLog = (Logger) LoggerFactory.getLogger("audit");
    private final ListAppender<ILoggingEvent> audited = new ListAppender<>();

    private ApiConfig.Server listener = ApiConfig.Server.local(port, 1);
    private ApiConfig.Tls tls = new ApiConfig.Tls(null);
    private boolean isOneProcess;

    @BeforeEach
    void listen() {
        audited.list = new CopyOnWriteArrayList<>();
        audited.start();
        auditLog.setLevel(Level.INFO);
        auditLog.addAppender(audited);
    }

    @AfterEach
    void stopListening() {
        auditLog.detachAppender(audited);
        auditLog.setLevel(null);
    }

    private void awaitIncomplete(int status) {
        await().atMost(Duration.ofMinutes(1)).until(() -> !audited.list.isEmpty());
        assertThat(audited.list.get(0).getMessage()).contains("\"incomplete\":true", "\"status\":" + status);
    }

    @ParameterizedTest
    @CsvSource({"1, 503", "1000, 499"})
    void downloadThatEndsEarlyIsAuditedWithItsCause(int readableMib, int status) throws Exception {
        EntryReader reader = fake(EntryReader.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "entry" ->
                Entry.newBuilder()
                        .setKey("k")
                        .setKind(EntryKind.ENTRY_KIND_FILE)
                        .setSize(1 << 30)
                        .build();
            case "close", "checkReachable" -> null;
            default -> {
                long end = (long) arguments[0] + (long) arguments[1];
                long readableEnd = Math.min(end, (long) readableMib << 20);
                for (long at = (long) arguments[0]; at < readableEnd; at += 1 << 20) {
                    ((OutputStream) arguments[2]).write(new byte[(int) Math.min(1 << 20, readableEnd - at)]);
                }
                if (readableEnd < end) {
                    throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica");
                }
                yield null;
            }
        });
        VolumeStore store = fake(VolumeStore.class, (proxy, method, arguments) -> Optional.of(reader));
        try (ApiServer server = start(volume -> store, volume -> null)) {
            try (Socket client = new Socket("127.0.0.1", port)) {
                client.getOutputStream()
                        .write(("GET /storage/volumes/v/files/k HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + LOGIN
                                        + "\r\n\r\n")
                                .getBytes(UTF_8));
                assertThat(client.getInputStream().readNBytes(2 << 20)).startsWith("HTTP/1.1 200".getBytes(UTF_8));
            }
            awaitIncomplete(status);
        }
    }

    @ParameterizedTest
    @CsvSource({"ERROR_CODE_UNAVAILABLE, unknown", "ERROR_CODE_QUOTA_EXCEEDED, failed", "ERROR_CODE_LOCKED, refused"})
    void failedChangeIsAuditedWithWhatIsKnownOfItsEffect(ErrorCode code, String outcome) throws Exception {
        Kv kv = fake(Kv.class, (proxy, method, arguments) -> {
            throw new MoorageException(code, "the cluster's answer");
        });
        try (ApiServer server = start(volume -> null, volume -> kv);
                Socket client = new Socket("127.0.0.1", port)) {
            client.getOutputStream()
                    .write(("DELETE /kv/v/k HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + LOGIN + "\r\n\r\n")
                            .getBytes(UTF_8));
            await().atMost(Duration.ofMinutes(1)).until(() -> !audited.list.isEmpty());
        }
        assertThat(audited.list)
                .singleElement()
                .extracting(ILoggingEvent::getMessage)
                .asString()
                .contains("\"resource\":\"v:k\"", "\"outcome\":\"" + outcome);
    }

    @Test
    void levelOfTheOtherLogsDoesNotSilenceTheAuditLog(@TempDir Path logs) throws Exception {
        auditLog.setLevel(null);
        Path file = logs.resolve("audit.log");
        AuditLog.configure(new ApiConfig.Audit(file.toString(), false));
        try {
            assertThat(((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).isInfoEnabled())
                    .isFalse();
            auditLog.info("é");
            assertThat(file).content(UTF_8).contains("é");
        } finally {
            auditLog.detachAndStopAllAppenders();
            auditLog.setAdditive(true);
        }
    }

    @Test
    void streamSendsEachChangeOnceAlthoughTheClusterWasUnavailable() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        Kv kv = fake(Kv.class, (proxy, method, arguments) -> {
            if (method.getName().equals("origin")) {
                return new Kv.Origin(1, 1, 2);
            }
            if (!method.getName().equals("changes")) {
                throw new UnsupportedOperationException(method.getName());
            }
            return switch (calls.incrementAndGet()) {
                case 1 -> change(1);
                case 2 -> throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "no leader");
                case 3 -> change(2);
                default -> throw new MoorageException(ErrorCode.ERROR_CODE_INTERNAL, "ends the stream");
            };
        });
        try (ApiServer server = start(volume -> null, volume -> kv)) {
            HttpRequest request = request("/changes/v?since=oldest")
                    .header("Accept", "text/event-stream")
                    .build();
            List<String> events = HttpClient.newHttpClient()
                    .send(request, HttpResponse.BodyHandlers.ofLines())
                    .body()
                    .filter(line -> line.startsWith("event:") || line.startsWith("id:"))
                    .toList();
            assertThat(events)
                    .containsExactly("event: put", "id: 1-0", "event: put", "id: 2-0", "event: error", "id: 2-0");
            awaitIncomplete(500);
        }
    }

    @Test
    void downloadThatNoReplicaCanServeIsUnavailable() throws Exception {
        EntryReader reader = fake(EntryReader.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "entry" ->
                Entry.newBuilder()
                        .setKey("k")
                        .setKind(EntryKind.ENTRY_KIND_FILE)
                        .setSize(5000)
                        .setVersion(3)
                        .build();
            case "close" -> null;
            default -> throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "no replica");
        });
        VolumeStore store = fake(VolumeStore.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "open" -> Optional.of(reader);
            default -> throw new UnsupportedOperationException(method.getName());
        });
        try (ApiServer server = start(volume -> store, volume -> null)) {
            HttpResponse<String> response =
                    send(request("/storage/volumes/v/files/k").build());
            assertThat(response.statusCode()).isEqualTo(503);
            assertThat(response.headers().firstValue("Retry-After")).isPresent();
            assertThat(response.body()).contains("no replica");
        }
    }

    @Test
    void nullIsNoLogLevel() throws Exception {
        try (ApiServer server = start(volume -> null, volume -> null)) {
            HttpResponse<String> response = send(request("/storage/config")
                    .header("Content-Type", "application/json")
                    .method("PATCH", HttpRequest.BodyPublishers.ofString("{\"log.level\":null}"))
                    .build());
            assertThat(response.statusCode()).isEqualTo(400);
        }
    }

    @Test
    void theDataPortNamesThePortOfEachRouteThatItLacks() throws Exception {
        administrationPort = FreePorts.one();
        HttpClient client = HttpClient.newHttpClient();
        try (ApiServer server = start(volume -> null, volume -> null)) {
            assertThat(server.routes())
                    .filteredOn(route -> route.permission().isAdministration())
                    .isNotEmpty()
                    .allSatisfy(route -> {
                        HttpResponse<String> response = client.send(
                                request(route.path().replaceAll("\\{\\w+}", "v"))
                                        .method(route.method().name(), HttpRequest.BodyPublishers.noBody())
                                        .build(),
                                HttpResponse.BodyHandlers.ofString());
                        assertThat(response.statusCode()).isIn(404, 405);
                        assertThat(response.body()).contains("administration port, " + administrationPort);
                    });
            assertThat(send(request("/storage/volumes/v").DELETE().build()).statusCode())
                    .as("404 would say that the volume is gone")
                    .isEqualTo(405);
        }
    }

    @Test
    void theReferenceListsEveryRouteWithItsPort() throws Exception {
        List<String> listed = Pattern.compile("(?m)^\\| `(/[^`]*)` \\|([A-Z ]*)\\|([A-Z ]*)\\| \\S")
                .matcher(Files.readString(Path.of("../docs/reference/rest.md")))
                .results()
                .flatMap(row -> Stream.of(0, 1)
                        .flatMap(column -> Stream.of(row.group(2 + column).split(" "))
                                .filter(method -> !method.isEmpty())
                                .map(method -> (8000 + column) + " " + method + " "
                                        + row.group(1).replace("{path}", "*"))))
                .toList();

        try (ApiServer server = start(volume -> null, volume -> null)) {
            assertThat(listed)
                    .containsExactlyInAnyOrderElementsOf(server.routes().stream()
                            .map(route -> (route.permission().isAdministration() ? 8001 : 8000) + " "
                                    + route.method().name() + " " + route.path())
                            .toList());
        }
    }

    @ParameterizedTest
    @CsvSource({
        "GET, /?events=a, x-other",
        "GET, /v?events=b&events=a, x-other",
        "GET, /v?replication-metrics=2, x-other",
        "PUT, /v?replication-reset, x-other",
        "PUT, /v?replication-reset-cancel, x-other",
        "PUT, /v?qos, x-other",
        "DELETE, /v?minio-inventory&id=a, x-other",
        "GET, /v/k?lambdaArn=a, x-other",
        "GET, /v/a.zip/k, x-minio-extract",
        "PUT, /v/a.tar, X-Amz-Meta-Snowball-Auto-Extract",
        "POST, /v/a.tar?uploads, x-amz-meta-snowball-auto-extract",
        "PUT, /v/a.tar?X-Amz-Meta-Snowball-Auto-Extract=true, x-other",
        "DELETE, /v/directory, x-minio-force-delete",
        "DELETE, /v/k?versionId=1, X-Minio-Source-DeleteMarker",
        "PUT, /v/k, X-Minio-Source-Mtime",
        "PUT, /v/k, X-Minio-Meta-Colour"
    })
    void additionsOfMinioAreNotImplemented(String method, String path, String header) throws Exception {
        try (ApiServer server = start(volume -> null, volume -> null)) {
            HttpResponse<String> response = send(request("/s3" + path)
                    .header(header, "true")
                    .method(method, HttpRequest.BodyPublishers.noBody())
                    .build());

            assertThat(response.statusCode()).isEqualTo(501);
            assertThat(response.body()).contains("<Code>NotImplemented</Code>");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "DELETE, /v, x-minio-force-delete, true",
        "PUT, /v, x-minio-force-create, true",
        "DELETE, /v/k, x-minio-force-delete, false",
        "GET, /v/k, X-Minio-Source-Proxy-Request, true",
        "PUT, /v/a.tar, X-Amz-Meta-Snowball-Auto-Extract, false"
    })
    void harmlessHeadersOfMinioPass(String method, String path, String header, String value) throws Exception {
        try (ApiServer server = start(volume -> null, volume -> null)) {
            HttpRequest.Builder plain = request("/s3" + path).method(method, HttpRequest.BodyPublishers.noBody());
            int usual = send(plain.build()).statusCode();

            assertThat(send(plain.header(header, value).build()).statusCode())
                    .isEqualTo(usual)
                    .isNotEqualTo(501);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 2"})
    void onlyServeHasNoSecondCertificateForServices(boolean isServe, int certificates, @TempDir Path directory)
            throws Exception {
        TestCertificates authority = new TestCertificates();
        listener = new ApiConfig.Server(
                "127.0.0.1",
                port,
                1,
                authority.issue(directory, PeerRole.METRICS).toString(),
                null);
        tls = new ApiConfig.Tls(authority.issue(directory, PeerRole.METRICS).toString());
        isOneProcess = isServe;
        try (ApiServer server = start(volume -> null, volume -> null)) {
            assertThat(server.certificates()).hasSize(certificates);
        }
    }

    @ParameterizedTest
    @CsvSource({"GET, error, false", "DELETE, error, true", "DELETE, cause, true", "DELETE, io, true"})
    void failedAllocationIsOverload(String verb, String form, boolean mayHaveTakenEffect) throws Exception {
        OutOfMemoryError error = new OutOfMemoryError("injected");
        Kv kv = fake(Kv.class, (proxy, method, arguments) -> {
            throw switch (form) {
                case "cause" -> new IllegalStateException(error);
                case "io" -> new UncheckedIOException(new IOException(error));
                default -> error;
            };
        });
        try (ApiServer server = start(volume -> null, volume -> kv)) {
            HttpResponse<String> response = send(request("/kv/v/k")
                    .method(verb, HttpRequest.BodyPublishers.noBody())
                    .build());

            assertThat(response.statusCode()).isEqualTo(503);
            assertThat(response.headers().firstValue("Retry-After")).hasValue("1");
            assertThat(response.body()).contains("slow-down", "out of memory");
            assertThat(response.body().contains("\"mayHaveTakenEffect\":true")).isEqualTo(mayHaveTakenEffect);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Boto3/1.40.0 md/Botocore#1.40.0, attempt=1, true",
        "aws-cli/2.31.0, ttl=20270108T120000Z; attempt=2; max=3, false",
        "aws-cli/2.31.0, attempt=3; max=3, true",
        "curl/8.14.1, attempt=1, false"
    })
    void onlyBotocoreWaitsBrieflyAndOnlyUntilItsBodyIsRead(String agent, String attempts, boolean isBrief)
            throws Exception {
        Duration asked = Duration.ofSeconds(15);
        List<Duration> waits = new CopyOnWriteArrayList<>();
        VolumeStore store = fake(VolumeStore.class, (proxy, method, arguments) -> {
            waits.add(SharedLimit.WAIT_RULE.orElse(wait -> wait).apply(asked));
            assertThat(((InputStream) arguments[1]).read()).isEqualTo('x');
            waits.add(SharedLimit.WAIT_RULE.orElse(wait -> wait).apply(asked));
            throw new MoorageException(ErrorCode.ERROR_CODE_SLOW_DOWN, "full");
        });
        try (ApiServer server = start(volume -> store, volume -> null);
                Socket client = new Socket("127.0.0.1", server.port())) {
            client.getOutputStream()
                    .write(("PUT /storage/volumes/v/files/k HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + LOGIN
                                    + "\r\nUser-Agent: " + agent + "\r\namz-sdk-request: " + attempts
                                    + "\r\nContent-Length: 1\r\n\r\nx")
                            .getBytes(UTF_8));
            assertThat(client.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.1 503");
        }
        assertThat(waits).containsExactly(isBrief ? Duration.ofMillis(1500) : asked, asked);
    }

    private ApiServer start(Function<VolumeRef, VolumeStore> stores, Function<VolumeRef, Kv> keys)
            throws ConfigException {
        ControlPlane plane = fake(ControlPlane.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "resolve" ->
                Stream.of(VOLUME, SYSTEM)
                        .filter(volume -> volume.name().equals(arguments[0]))
                        .findFirst();
            default -> throw new UnsupportedOperationException(method.getName());
        });
        ApiConfig config = new ApiConfig(
                listener,
                new ApiConfig.Administration(administrationPort),
                new ApiConfig.Metrics("127.0.0.1", -1),
                new ApiConfig.Health("127.0.0.1", -1),
                tls,
                null,
                null,
                null,
                new ApiConfig.Audit(null, true),
                ApiConfig.S3.WITHOUT_PORT,
                null,
                null,
                null,
                null);
        User user = new User("admin", "KEY", false, ClusterRole.ADMIN, List.of(), List.of(), Instant.EPOCH);
        Users users = fake(Users.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "find" -> Optional.of(new AccessKey("KEY", "SECRET", user));
            case "onSuspension" -> null;
            default -> throw new UnsupportedOperationException(method.getName());
        });
        // The volume "system", which has no records.
        VolumeStore empty = fake(VolumeStore.class, (proxy, method, arguments) -> ListResponse.getDefaultInstance());
        VolumeSettings settings = fake(VolumeSettings.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "find" -> Optional.empty();
            case "described", "importedRules" -> List.of();
            case "mayBeEncrypted" -> false;
            case "rateLimits" -> RateLimits.NONE;
            default -> throw new UnsupportedOperationException(method.getName());
        });
        ApiServer server = new ApiServer(
                config,
                plane,
                settings,
                fake(
                        ResourceAccess.class,
                        (proxy, method, arguments) ->
                                method.getName().equals("isOneProcess") ? isOneProcess : Optional.empty()),
                volume -> volume.name().equals(VolumeRef.SYSTEM) ? empty : stores.apply(volume),
                keys,
                users,
                new TokenVerifier(List::of, path -> "{}"));
        server.start();
        return server;
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .header("Authorization", LOGIN);
    }

    private static HttpResponse<String> send(HttpRequest request) throws Exception {
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }

    private static ChangeSet change(long version) {
        Change change = Change.newBuilder()
                .setVersion(version)
                .setTimeMs(1)
                .setKind(ChangeKind.CHANGE_KIND_PUT)
                .setKey("k")
                .build();
        return new ChangeSet(List.of(change), Position.parse(version + "-0"), false, ChangeFeed.getDefaultInstance());
    }

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
