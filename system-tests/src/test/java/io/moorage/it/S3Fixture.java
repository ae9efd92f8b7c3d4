package io.moorage.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.api.ApiServer;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.kubernetes.KubernetesControlPlane;
import io.moorage.api.rest.RestFrontEnd;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.terminal.Console;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.it.serve.ServeProcess;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.v1.Consistency;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestIssuer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Starts one cluster with an S3 API server and three users for all test classes that use this extension, because the
 * start is the slowest part of them.
 */
public final class S3Fixture implements BeforeAllCallback {
    /** Length of a "day" of lifecycle rules, in seconds. */
    private static final int LIFECYCLE_DAY_SECONDS = 1;

    /** Whether the tests run against {@code moorage serve}. Only those can that need no more than its ports and users. */
    private static final boolean USES_SERVE = Boolean.getBoolean("moorage.test.serve");

    private static final List<Nginx> PROXIES = new ArrayList<>();

    private static Running running;

    private record Running(
            Path directory,
            RestCluster cluster,
            ApiServer server,
            LifecycleStepper lifecycle,
            int apiPort,
            int port,
            TestIssuer issuer,
            TestUsers users,
            AccessKey alice,
            AccessKey bob,
            AccessKey reader,
            ServeProcess process)
            implements AutoCloseable {
        @Override
        public void close() throws IOException {
            PROXIES.forEach(Nginx::close);
            PROXIES.clear();
            if (process != null) {
                process.close();
            } else {
                lifecycle.close();
                server.close();
                cluster.close();
            }
            try (Stream<Path> files = Files.walk(directory)) {
                files.sorted(Comparator.reverseOrder())
                        .forEach(file -> file.toFile().delete());
            }
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        // With several forks, each class is a run of its own. The session spans all runs of a fork.
        context.getStore(ExtensionContext.StoreScope.LAUNCHER_SESSION, ExtensionContext.Namespace.GLOBAL)
                .getOrComputeIfAbsent(S3Fixture.class, ignored -> {
                    running = USES_SERVE ? startServe() : start();
                    return running;
                });
    }

    private static int portForClients(int serverPort) throws IOException {
        if (!Nginx.IS_BEFORE_FIXTURES) {
            return serverPort;
        }
        Nginx proxy = Nginx.before(serverPort);
        PROXIES.add(proxy);
        return proxy.port();
    }

    private static Running startServe() {
        try {
            Path directory = Files.createTempDirectory("moorage-s3");
            TestUsers users = new TestUsers();
            List<AccessKey> keys = new ArrayList<>();
            StringBuilder resources = new StringBuilder(
                    """
                    {apiVersion: v1, kind: Secret, metadata: {name: local-s3-encryption}, stringData: {keys: "%s"}}
                    """.formatted(Files.readString(Path.of(keys(directory))).strip()));
            Map<String, String> grants =
                    Map.of("alice", "{volume: '*', access: Admin}", "reader", "{volume: '*', access: ReadOnly}");
            for (String name : List.of("alice", "bob", "reader")) {
                AccessKey key = users.create(name, ClusterRole.NONE, List.of());
                keys.add(key);
                resources.append(
                        """
                        ---
                        {apiVersion: v1, kind: Secret, metadata: {name: NAME-key}, stringData: {accessKeyId: %s, secretAccessKey: %s}}
                        ---
                        apiVersion: moorage.io/v1beta1
                        kind: StorageUser
                        metadata: {name: NAME}
                        spec: {clusterRef: {name: local}, importKeyFrom: {name: NAME-key}, grants: [%s]}
                        """.replace("NAME", name).formatted(key.id(), key.secret(), grants.getOrDefault(name, "")));
            }
            ServeProcess process = new ServeProcess(directory).withKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
            process.environment.put("MOORAGE_WEBHOOKS_ALLOW", "127.0.0.1");
            process.environment.put("MOORAGE_LIMITS_IDLE_SECONDS", "10");
            if (Nginx.IS_BEFORE_FIXTURES) {
                process.environment.put("MOORAGE_SERVER_TRUSTED_PROXIES", "127.0.0.1");
            }
            process.start(
                    "--resources",
                    Files.writeString(directory.resolve("resources.yaml"), resources)
                            .toString());
            return new Running(
                    directory,
                    null,
                    null,
                    null,
                    portForClients(process.port),
                    portForClients(process.s3Port),
                    null,
                    users,
                    keys.get(0),
                    keys.get(1),
                    keys.get(2),
                    process);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Running start() {
        try {
            Path directory = Files.createTempDirectory("moorage-s3");
            RestCluster cluster = new RestCluster(directory, RestCluster.LIMITS);
            ClusterKeys keys = ClusterKeys.read("keys", Path.of(keys(directory)));
            cluster.client.setClusterKeys(() -> keys);
            int apiPort = FreePorts.one();
            int port = FreePorts.one();
            // Either of the two API servers may be elected to deliver notifications.
            TestUsers users = cluster.users;
            TestIssuer issuer = new TestIssuer("https://kubernetes.default.svc");
            issuer.documents()
                    .forEach((path, document) -> cluster.kubernetes
                            .server()
                            .expect()
                            .get()
                            .withPath(path)
                            .andReturn(200, document)
                            .always());
            ApiServer server = new ApiServer(
                    new ApiConfig(
                            ApiServerFixture.listening(apiPort, 1),
                            null,
                            new ApiConfig.Metrics("127.0.0.1", -1),
                            new ApiConfig.Health("127.0.0.1", -1),
                            null,
                            new ApiConfig.Kubernetes("local", "storage", null),
                            new ApiConfig.Limits(64, 16, 1024, 10),
                            null,
                            null,
                            new ApiConfig.S3(
                                    "127.0.0.1",
                                    port,
                                    "us-east-1",
                                    List.of("s3.localhost"),
                                    LIFECYCLE_DAY_SECONDS,
                                    keys(directory)),
                            new ApiConfig.Sessions(keys(directory)),
                            new ApiConfig.Webhooks(
                                    List.of(IpRange.parse("127.0.0.1").orElseThrow())),
                            null,
                            null),
                    cluster.plane,
                    cluster.plane.settings(),
                    cluster.plane.resources(new ApiConfig.Kubernetes("local", "storage", null)),
                    cluster.client::store,
                    cluster.client::kv,
                    users,
                    cluster.plane.tokenVerifier());
            server.start();
            return new Running(
                    directory,
                    cluster,
                    server,
                    new LifecycleStepper(cluster.plane, cluster.client.admin().addresses()),
                    portForClients(apiPort),
                    portForClients(port),
                    issuer,
                    users,
                    users.create("alice", ClusterRole.NONE, List.of(AccessGrant.EVERYTHING)),
                    users.create("bob", ClusterRole.NONE, List.of()),
                    users.create(
                            "reader",
                            ClusterRole.NONE,
                            List.of(new AccessGrant("*", "", AccessGrant.Access.READ_ONLY))),
                    null);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** Provides the cluster to a jqwik property, which cannot use this extension. The result stops a cluster that this call has started. */
    public static AutoCloseable borrow() {
        if (running != null) {
            return () -> {};
        }
        running = start();
        return () -> {
            running.close();
            running = null;
        };
    }

    /** Creates a file with one cluster key, for server-side encryption and sessions. */
    public static String keys(Path directory) throws IOException {
        Path file = directory.resolve("keys");
        Files.writeString(file, "first " + Base64.getEncoder().encodeToString(new byte[32]) + "\n");
        return file.toString();
    }

    /** Returns the URL of the port that serves only S3. */
    public static URI endpoint() {
        return URI.create("http://127.0.0.1:" + running.port());
    }

    public static int port() {
        return running.port();
    }

    /** Returns the URL of the API server's main port. */
    public static URI api() {
        return URI.create("http://127.0.0.1:" + running.apiPort());
    }

    /** Returns the S3 endpoint of a second API server of the cluster. */
    public static URI otherServer() {
        return URI.create(running.cluster().url() + "/s3");
    }

    /** Returns a request to the API server's main port, with the credentials of an administrator. */
    public static HttpRequest.Builder apiRequest(String path) {
        return HttpRequest.newBuilder(api().resolve(path)).header("Authorization", TestUsers.basic(TestUsers.ADMIN));
    }

    /** Runs a command as an administrator, and returns all that it printed. @param home gets the file with the credentials */
    public static String moorage(Path home, int exitCode, String... arguments) throws IOException {
        Path key = home.resolve("key");
        new io.moorage.cli.rest.AccessKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret()).write(key);
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(output, true, UTF_8);
        int actual = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), printer, printer, false),
                Map.of("MOORAGE_API", api().toString(), "MOORAGE_CREDENTIALS", key.toString()),
                arguments);
        assertThat(actual).as(output.toString(UTF_8)).isEqualTo(exitCode);
        return output.toString(UTF_8);
    }

    /** Returns the routes of the API server's main port, without those of S3. */
    public static List<RestFrontEnd.Route> routes() {
        return running.server().routes();
    }

    /** Returns the operations of S3 that need credentials, as request lines. */
    public static List<String> s3RequestLines() {
        return running.server().s3RequestLines();
    }

    public static TestUsers users() {
        return running.users();
    }

    /** Returns a token of a ServiceAccount, as Kubernetes projects it into a pod. */
    public static String serviceAccountToken(String namespace, String name) {
        return serviceAccountToken(namespace, name, Instant.now().plusSeconds(600));
    }

    static String serviceAccountToken(String namespace, String name, Instant expires) {
        return running.issuer().token("system:serviceaccount:" + namespace + ":" + name, "moorage", expires, Map.of());
    }

    /** Returns the key of a user who may do everything. */
    public static AccessKey alice() {
        return running.alice();
    }

    /** Returns the key of a user without grants. */
    public static AccessKey bob() {
        return running.bob();
    }

    /** Returns the key of a user who may read everything. */
    public static AccessKey reader() {
        return running.reader();
    }

    /** Returns a client of the storage nodes. */
    public static MoorageClient client() {
        return running.cluster().client;
    }

    /** Returns the directory with the data of all storage nodes. */
    public static Path directory() {
        return running.directory();
    }

    public static ClusterKeys clusterKeys() {
        return ClusterKeys.read("keys", directory().resolve("keys"));
    }

    public static KubernetesClient kubernetes() {
        return running.cluster().admin;
    }

    public static KubernetesControlPlane plane() {
        return running.cluster().plane;
    }

    /** Returns the resource of the cluster. */
    public static Resource<StorageCluster> cluster() {
        return kubernetes()
                .resources(StorageCluster.class)
                .inNamespace(RestCluster.NAMESPACE)
                .withName("local");
    }

    /** Returns the resource of a volume. */
    public static Resource<Volume> resource(String name) {
        return running.cluster()
                .admin
                .resources(Volume.class)
                .inNamespace(RestCluster.NAMESPACE)
                .withName(name);
    }

    /** Returns a volume; creates it if it does not exist. */
    public static VolumeStore volume(String name) {
        RestCluster cluster = running.cluster();
        cluster.plane.createVolume(new VolumeRequest(name, 0, 0, 0, Consistency.CONSISTENCY_UNSPECIFIED, Map.of(), ""));
        return cluster.client.store(cluster.plane.resolve(name).orElseThrow());
    }
}
