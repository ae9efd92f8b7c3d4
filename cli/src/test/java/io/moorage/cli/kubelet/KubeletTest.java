package io.moorage.cli.kubelet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.process.PortPlan;
import io.moorage.localkubernetes.Kubeconfig;
import io.moorage.localkubernetes.LocalKubernetes;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.tls.PeerRole;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.TestCertificates;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the process of one StatefulSet's pod through its life, with a real storage node, and the pod of a mover. */
class KubeletTest {
    private static final String SET = """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: main-node, namespace: default}
            spec:
              replicas: 1
              podManagementPolicy: Parallel
              serviceName: main-nodes
              updateStrategy: {type: OnDelete}
              selector: {matchLabels: {app: x}}
              template:
                metadata: {labels: {app: x}}
                spec:
                  containers:
                  - name: storage-node
                    image: moorage
                    args: [io.moorage.node.StorageNodeMain, /etc/moorage/node.yaml]
                    volumeMounts: [{name: tls, mountPath: /etc/moorage-tls}]
                  volumes:
                  - {name: config, configMap: {name: main-nodes}}
                  - {name: tls, secret: {secretName: main-node-tls}}
              volumeClaimTemplates:
              - metadata: {name: data}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
            """;
    private static final String MOVER = """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: main-mover, namespace: default}
            spec:
              strategy: {type: Recreate}
              selector: {matchLabels: {app: y}}
              template:
                metadata: {labels: {app: y}}
                spec:
                  containers:
                  - name: mover
                    image: moorage
                    args: [io.moorage.mover.MoverMain, /etc/moorage/mover.yaml]
                    volumeMounts: [{name: tls, mountPath: /etc/moorage-tls}]
                  volumes:
                  - {name: config, configMap: {name: main-mover}}
                  - {name: tls, secret: {secretName: main-mover-tls}}
            """;
    private static final String POD = "main-node-0";

    @TempDir
    Path directory;

    private PortPlan ports;
    private LocalKubernetes kubernetes;
    private KubernetesClient client;

    @BeforeEach
    void start() throws IOException {
        int base = FreePorts.cluster();
        ports = new PortPlan(base, base);
        up();
    }

    private void up() throws IOException {
        kubernetes = LocalKubernetes.start(
                directory,
                ports.kubernetes(),
                Documents::readYamlBody,
                Kubelet.factory(
                        directory,
                        directory.resolve("run"),
                        ports,
                        () -> new Kubelet.ProcessSettings(256, false, "127.0.0.1")));
        Config config = new ConfigBuilder(
                        Config.fromKubeconfig(directory.resolve(Kubeconfig.FILE).toFile()))
                .withRequestRetryBackoffLimit(0)
                .build();
        client = new KubernetesClientBuilder().withConfig(config).build();
    }

    private void down() throws IOException {
        client.close();
        kubernetes.close();
    }

    @AfterEach
    void stop() throws IOException {
        down();
        process().signal("KILL");
        assertThat(process().awaitExit(Duration.ofSeconds(60))).isTrue();
    }

    private ManagedProcess process() {
        return new ManagedProcess(POD, directory.resolve("run"), directory.resolve("run"));
    }

    private static ConditionFactory patiently() {
        return await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(100))
                .ignoreExceptions();
    }

    private Pod pod() {
        return client.pods().inNamespace("default").withName(POD).get();
    }

    /**
     * @param restarts of the present process; without it the status of the previous process could be mistaken for this
     *     one's
     */
    private void awaitReady(int restarts) {
        patiently().until(() -> {
            Pod pod = pod();
            return Readiness.isPodReady(pod)
                    && pod.getStatus().getContainerStatuses().get(0).getRestartCount() == restarts;
        });
    }

    private long pid() throws IOException {
        return process().pid().orElse(-1);
    }

    private void createSecret(String secret, PeerRole role) throws IOException {
        Path identity = new TestCertificates().issue(directory, role);
        Map<String, String> files = new HashMap<>();
        for (String name : List.of("tls.crt", "tls.key", "ca.crt")) {
            files.put(name, Files.readString(identity.resolve(name)));
        }
        client.resource(new SecretBuilder()
                        .withNewMetadata()
                        .withName(secret)
                        .endMetadata()
                        .withStringData(files)
                        .build())
                .create();
    }

    @Test
    void podIsRunRestartedStoppedAndReplaced() throws Exception {
        client.resource(Serialization.unmarshal(SET, StatefulSet.class)).create();
        client.resource(new ConfigMapBuilder()
                        .withNewMetadata()
                        .withName("main-nodes")
                        .endMetadata()
                        .build())
                .create();
        createSecret("main-node-tls", PeerRole.NODE);
        patiently()
                .untilAsserted(() -> assertThat(pod().getStatus().toString()).contains("the pod has no certificate"));
        assertThat(process().isRunning()).isFalse();
        client.configMaps()
                .withName("main-nodes")
                .edit(map -> new ConfigMapBuilder(map)
                        .addToData("node.yaml", "tls: {directory: /etc/moorage-tls}")
                        .build());
        awaitReady(0);
        assertThat(pod().getMetadata().getAnnotations())
                .containsEntry("moorage.io/service-address", "127.0.0.1:" + (ports.base() + 10));
        patiently()
                .until(() -> client.apps()
                                .statefulSets()
                                .withName("main-node")
                                .get()
                                .getStatus()
                                .getReadyReplicas()
                        == 1);
        Path data = directory.resolve("data/default/data-main-node-0");
        assertThat(data).isNotEmptyDirectory();

        long first = pid();
        Files.writeString(process().outputFile(), "Terminating due to java.lang.OutOfMemoryError\n");
        process().signal("KILL");
        patiently().until(() -> pid() > 0 && pid() != first);
        awaitReady(1);
        assertThat(client.v1().events().list().getItems())
                .anyMatch(event -> event.getMessage().matches("restarted because .*OutOfMemoryError"));

        long second = pid();
        down();
        assertThat(process().isRunning())
                .as("the process runs without the supervisor")
                .isTrue();
        up();
        assertThat(Readiness.isPodReady(pod()))
                .as("readiness is kept across the restart")
                .isTrue();
        patiently().until(() -> Readiness.isPodReady(pod()) && pid() == second);

        new PodFiles(directory.resolve("run")).preventStart(POD);
        process().signal("TERM");
        patiently()
                .until(() -> "Stopped"
                        .equals(pod().getStatus()
                                .getContainerStatuses()
                                .get(0)
                                .getState()
                                .getWaiting()
                                .getReason()));
        assertThat(process().isRunning()).isFalse();
        new PodFiles(directory.resolve("run")).requestStart(POD);
        // Restarts are counted from the requested start.
        awaitReady(0);
        assertThat(directory.resolve("run/" + POD + ".wanted")).doesNotExist();

        String uid = pod().getMetadata().getUid();
        String incarnation = Files.readString(identity(data));
        client.pods().inNamespace("default").withName(POD).delete();
        patiently().until(() -> !pod().getMetadata().getUid().equals(uid));
        awaitReady(0);
        assertThat(Files.readString(identity(data))).as("the claim stays").isEqualTo(incarnation);

        client.persistentVolumeClaims()
                .inNamespace("default")
                .withName("data-main-node-0")
                .delete();
        assertThat(data).as("a claim in use stays").exists();
        client.pods().inNamespace("default").withName(POD).delete();
        patiently()
                .until(() -> Files.exists(identity(data))
                        && !Files.readString(identity(data)).equals(incarnation));
        awaitReady(0);

        client.apps()
                .statefulSets()
                .inNamespace("default")
                .withName("main-node")
                .scale(0);
        patiently().until(() -> pod() == null && !process().isRunning());
        assertThat(data).as("claims are retained").exists();
        assertThat(openToOthers(data)).isEmpty();
        assertThat(openToOthers(directory.resolve("run"))).isEmpty();
    }

    @Test
    void moverRunsInThisProcessUntilItsPodOrTheSupervisorEnds() throws Exception {
        client.resource(new ConfigMapBuilder()
                        .withNewMetadata()
                        .withName("main-mover")
                        .endMetadata()
                        .addToData("mover.yaml", "tls: {directory: /etc/moorage-tls}")
                        .build())
                .create();
        client.resource(Serialization.unmarshal(MOVER, Deployment.class)).create();
        patiently()
                .untilAsserted(() ->
                        assertThat(mover().getStatus().toString()).contains("secret \"main-mover-tls\" not found"));

        createSecret("main-mover-tls", PeerRole.MOVER);
        int first = awaitMover();
        assertThat(ManagedProcess.namesIn(directory.resolve("run"))).isEmpty();

        String uid = mover().getMetadata().getUid();
        client.apps()
                .deployments()
                .withName("main-mover")
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"changed\":\"yes\"}}}}}");
        patiently().until(() -> !mover().getMetadata().getUid().equals(uid));
        int second = awaitMover();
        assertThat(second == first || !isListening(first))
                .as("the first mover has ended")
                .isTrue();

        down();
        assertThat(isListening(second)).isFalse();
        up();
        awaitMover();
        assertThat(mover().getStatus().getContainerStatuses().get(0).getRestartCount())
                .isEqualTo(1);

        int last = awaitMover();
        client.apps().deployments().withName("main-mover").delete();
        patiently().until(() -> mover() == null && !isListening(last));
        assertThat(directory.resolve("config/main-mover-0")).doesNotExist();
    }

    private Pod mover() {
        return client.pods().inNamespace("default").withName("main-mover-0").get();
    }

    /** Returns the port of the mover, once it is ready and listens there. */
    private int awaitMover() {
        return patiently()
                .until(
                        () -> {
                            Pod pod = mover();
                            String address = pod.getMetadata().getAnnotations().get("moorage.io/service-address");
                            return Readiness.isPodReady(pod)
                                    ? Integer.parseInt(address.substring("127.0.0.1:".length()))
                                    : 0;
                        },
                        port -> port > 0 && isListening(port));
    }

    private static boolean isListening(int port) {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private static List<Path> openToOthers(Path root) throws IOException {
        List<Path> open = new ArrayList<>();
        try (var files = Files.walk(root)) {
            for (Path file : files.toList()) {
                if (!PosixFilePermissions.toString(Files.getPosixFilePermissions(file))
                        .endsWith("------")) {
                    open.add(file);
                }
            }
        }
        return open;
    }

    private static Path identity(Path data) throws IOException {
        try (var files = Files.list(data)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> !file.getFileName().toString().contains("lock"))
                    .sorted()
                    .findFirst()
                    .orElseThrow();
        }
    }
}
