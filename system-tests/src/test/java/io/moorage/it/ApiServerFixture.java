package io.moorage.it;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.api.ApiServer;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.kubernetes.KubernetesConnection;
import io.moorage.api.kubernetes.KubernetesControlPlane;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.v1.Consistency;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.MockKubernetes;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * An API server in this JVM, in front of storage nodes that a test started. A {@link MockKubernetes} has the resources
 * that it needs, and a {@link FakeOperator} creates volumes, all in one home group.
 */
public class ApiServerFixture implements AutoCloseable {
    public static final String NAMESPACE = "storage";
    public static final ApiConfig.Limits LIMITS = new ApiConfig.Limits(64, 16, 1024, 30);

    final MockKubernetes kubernetes;
    public final KubernetesClient admin;
    final FakeOperator operator;
    public final MoorageClient client;
    public final KubernetesControlPlane plane;
    public final TestUsers users = new TestUsers();
    public final ApiServer server;

    /** Null unless {@link Nginx#IS_BEFORE_FIXTURES}. */
    private final Nginx proxy;

    /** Starts an API server without an audit log. @param nodes a client of the storage nodes; is not closed */
    public ApiServerFixture(MoorageClient nodes, GroupId home) throws Exception {
        this(nodes, home, LIMITS, new ApiConfig.Audit("/dev/null", false));
    }

    ApiServerFixture(MoorageClient nodes, GroupId home, ApiConfig.Limits limits, ApiConfig.Audit audit)
            throws Exception {
        kubernetes = new MockKubernetes();
        admin = kubernetes.client();
        List<String> addresses = nodes.admin().addresses();
        admin.resource(storageCluster(addresses.size())).create();
        admin.resource(storageCluster(addresses.size())).updateStatus();
        for (int i = 0; i < addresses.size(); i++) {
            admin.resource(new PodBuilder()
                            .withNewMetadata()
                            .withName("node-" + i)
                            .withNamespace(NAMESPACE)
                            .addToLabels("moorage.io/cluster", "local")
                            .addToLabels("app.kubernetes.io/component", "storage-node")
                            .addToAnnotations("moorage.io/service-address", addresses.get(i))
                            .endMetadata()
                            .build())
                    .create();
        }
        operator = new FakeOperator(kubernetes, nodes, home);
        KubernetesConnection connection = connection(kubernetes);
        client = new MoorageClient(KubernetesControlPlane.seeds(connection), 8);
        plane = new KubernetesControlPlane(connection, client);
        plane.start();
        server = server(plane, client, users, limits, audit);
        proxy = Nginx.IS_BEFORE_FIXTURES ? Nginx.before(server.port()) : null;
    }

    /** Returns the settings of a loopback port, which trusts nginx if the fixtures have one. */
    static ApiConfig.Server listening(int port, int shutdownSeconds) {
        return Nginx.IS_BEFORE_FIXTURES
                ? new ApiConfig.Server(
                        "127.0.0.1",
                        port,
                        shutdownSeconds,
                        null,
                        List.of(IpRange.parse("127.0.0.1").orElseThrow()))
                : ApiConfig.Server.local(port, shutdownSeconds);
    }

    private static StorageCluster storageCluster(int nodes) {
        StorageCluster resource = new StorageCluster();
        resource.setMetadata(new ObjectMetaBuilder()
                .withName("local")
                .withNamespace(NAMESPACE)
                .build());
        resource.setSpec(StorageClusterSpecBuilder.builder().nodes(nodes).build());
        resource.setStatus(StorageClusterStatusBuilder.builder()
                .nodes(IntStream.range(0, nodes)
                        .mapToObj(i ->
                                NodeStatusBuilder.builder().name("node-" + i).build())
                        .toList())
                .build());
        return resource;
    }

    static KubernetesConnection connection(MockKubernetes kubernetes) {
        return new KubernetesConnection(kubernetes.client(), NAMESPACE, "local");
    }

    static ApiServer server(
            KubernetesControlPlane plane, MoorageClient client, TestUsers users, ApiConfig.Limits limits)
            throws Exception {
        return server(plane, client, users, limits, null);
    }

    private static ApiServer server(
            KubernetesControlPlane plane,
            MoorageClient client,
            TestUsers users,
            ApiConfig.Limits limits,
            ApiConfig.Audit audit)
            throws Exception {
        int port = FreePorts.one();
        ApiServer server = new ApiServer(
                new ApiConfig(
                        listening(port, 3),
                        null,
                        new ApiConfig.Metrics("127.0.0.1", -1),
                        new ApiConfig.Health("127.0.0.1", -1),
                        null,
                        new ApiConfig.Kubernetes("local", NAMESPACE, null),
                        limits,
                        null,
                        audit,
                        ApiConfig.S3.WITHOUT_PORT,
                        null,
                        new ApiConfig.Webhooks(
                                List.of(IpRange.parse("127.0.0.0/8").orElseThrow())),
                        null,
                        null),
                plane,
                plane.settings(),
                plane.resources(new ApiConfig.Kubernetes("local", NAMESPACE, null)),
                client::store,
                client::kv,
                users,
                plane.tokenVerifier());
        server.start();
        return server;
    }

    /** Returns the API server's client of the storage nodes. */
    public MoorageClient client() {
        return client;
    }

    /** Returns the URL of the S3 API. Its administrator is {@link TestUsers#ADMIN}. */
    public URI s3() {
        return URI.create(url() + "/s3");
    }

    /** Creates a bucket, or adopts the volume of this name in the home group. Its reads are linearizable. */
    public void createBucket(String name) {
        plane.createVolume(new VolumeRequest(name, 0, 0, 0, Consistency.CONSISTENCY_STRONG, Map.of(), ""));
    }

    public String url() {
        return "http://127.0.0.1:" + (proxy == null ? server.port() : proxy.port());
    }

    @Override
    public void close() {
        if (proxy != null) {
            proxy.close();
        }
        server.close();
        plane.close();
        client.close();
        operator.close();
        admin.close();
        kubernetes.close();
    }
}
