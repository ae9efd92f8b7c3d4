package io.moorage.it.mounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.it.ApiServerFixture;
import io.moorage.it.RestClient;
import io.moorage.it.RestCluster;
import io.moorage.mount.csi.CsiMain;
import io.moorage.mount.csi.v1.NodeGetVolumeStatsRequest;
import io.moorage.mount.csi.v1.NodeGrpc;
import io.moorage.mount.csi.v1.NodePublishVolumeRequest;
import io.moorage.mount.csi.v1.NodeUnpublishVolumeRequest;
import io.moorage.mount.csi.v1.VolumeCapability.AccessMode.Mode;
import io.moorage.mount.csi.v1.VolumeUsage;
import io.moorage.mount.linux.KernelMounts;
import io.moorage.mount.linux.KernelMounts.Mounted;
import io.moorage.testkit.TestJvm;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays the kubelet for a node plugin and a mount daemon, which run as processes and make real mounts. Needs root and /dev/fuse.
 *
 * <p>A shell uses the files. If this JVM had one open, each process that it starts would wait for the daemon.
 */
class CsiNodeIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** Adds the checks that outwait the plugin's timeouts, which take 26 s. */
    private static final boolean WAITS_FOR_TIMEOUTS = Boolean.getBoolean("csi.timeouts");

    @TempDir
    Path directory;

    private final List<Process> processes = new ArrayList<>();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private RestCluster cluster;
    private ManagedChannel channel;
    private Process shell;

    @BeforeEach
    void start() throws Exception {
        assumeThat(KernelMounts.obstacle()).as("FUSE works").isEmpty();
        assumeThat(KernelMounts.userId()).as("the user is root").isZero();
        Files.createDirectories(directory.resolve("plugins_registry"));
        Files.createDirectories(directory.resolve("pods"));
        cluster = new RestCluster(directory.resolve("nodes"), ApiServerFixture.LIMITS);
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withNamespace(ApiServerFixture.NAMESPACE)
                .withName("claim")
                .build());
        volume.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference("local"))
                .mountable(true)
                .build());
        cluster.admin.resource(volume).create();
        shell = new ProcessBuilder("sh")
                .directory(directory.resolve("pods").toFile())
                .redirectErrorStream(true)
                .start();
        processes.add(shell);
        channel = NettyChannelBuilder.forAddress(
                        UnixDomainSocketAddress.of(directory.resolve("plugins/d/csi.sock")),
                        InsecureChannelCredentials.create())
                .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
                .withOption(ChannelOption.SO_KEEPALIVE, null)
                .eventLoopGroup(loop)
                .overrideAuthority("localhost")
                .build();
    }

    @AfterEach
    void stop() throws Exception {
        processes.forEach(Process::destroyForcibly);
        if (channel != null) {
            channel.shutdownNow();
            for (Mounted mounted : mounts()) {
                KernelMounts.unmount(Path.of(mounted.path()), true);
            }
            cluster.close();
        }
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void mountsSurviveEachProcessButNotBoth() throws Exception {
        Process plugin = run("plugin");
        Process daemon = run("daemon");
        AccessKey first = addKey("FIRST");
        eventually(() -> publish(request("one", first)));
        sharesOnlyWhatMayBeShared(first);
        unmountsOnlyTheSubPathsThatWereDeleted(first);
        sh("exec 3>>one/log; echo 1 >&3");

        // A rotated key.
        AccessKey key = addKey("SECOND");
        publish(request("one", key));
        publish(request("reader", key).setReadonly(true));
        cluster.users.delete("claim");
        addKey("SECOND");
        sh("echo 2 >&3; sync one/log");

        // Both get SIGTERM at once. One of them must wait for the successor of the other.
        List<Process> former = List.of(plugin, daemon);
        former.forEach(Process::destroy);
        await().atMost(PATIENCE).until(() -> former.stream().anyMatch(process -> !process.isAlive()));
        plugin = run("plugin");
        daemon = run("daemon");
        await().atMost(PATIENCE).until(() -> former.stream().noneMatch(Process::isAlive));
        sh("echo 3 >&3; sync one/log");
        eventually(() -> assertThat(usage("one").getUsed()).isEqualTo(6));
        assertThat(sh("exec 3>&-; cat two/log | xargs")).isEqualTo("1 2 3");

        plugin.destroyForcibly();
        daemon.destroyForcibly();
        run("plugin");
        run("daemon");
        eventually(() ->
                assertThatThrownBy(() -> publish(request("one", key))).hasMessageContaining("the mount was lost"));
        // Further failures would keep the kubelet from mounting for new pods.
        publish(request("one", key));
        eventually(() -> publish(request("three", key)));
        assertThat(sh("cat three/log | xargs")).isEqualTo("1 2 3");

        for (String pod : List.of("one", "two", "reader", "three", "three")) {
            unpublish(pod);
        }
        assertThat(mounts()).isEmpty();
        assertThat(directory.resolve("pods")).isEmptyDirectory();
        assertThat(directory.resolve("plugins/d/mounts")).isEmptyDirectory();
    }

    /** The pods of another namespace need a mount of their own, as those of another machine do. */
    @Test
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void anExclusiveVolumeHasOneWritingMountAndReportsItsFailures() throws Exception {
        run("plugin");
        run("daemon");
        AccessKey key = addKey("FIRST");
        eventually(() -> publish(exclusive("one", key, "shop")));
        publish(exclusive("two", key, "shop"));
        publish(exclusive("reader", key, "shop").setReadonly(true));
        assertThat(sh("stat -c %d one")).isEqualTo(sh("stat -c %d two")).isNotEqualTo(sh("stat -c %d reader"));
        assertThat(sh("echo 1 >one/log; sync two; cat reader/log")).isEqualTo("1");

        // If a renewal tells the mount of the quota first, the write itself fails.
        eventually(() -> {
            setQuota(1 << 30);
            sh("echo 1 >one/log; sync one");
            setQuota(1);
            sh("echo 2 >>one/log");
        });
        assertThat(sh("LC_ALL=C sync one 2>&1 | cat")).contains("quota");
        assertReportedOnce(exclusive("one", key, "shop"), "the cluster refuses a change");
        var rival = exclusive("rival", key, "other");
        if (WAITS_FOR_TIMEOUTS) {
            keepsARefusedLogAndGivesUpOnARival(rival);
        }
        setQuota(1 << 30);
        assertThat(sh("sync one; cat reader/log | xargs")).isEqualTo("1 2");

        String leases = "/storage/volumes/claim/mounts";
        String lease = RestClient.json(rest().send("GET", leases, (String) null))
                .at("/items/0/lease")
                .asText();
        RestClient.assertStatus(rest().send("DELETE", leases + "/" + lease, (String) null), 204);
        assertThat(sh("echo 3 | LC_ALL=C dd of=one/log conv=fsync 2>&1 | cat")).contains("Input/output error");
        assertReportedOnce(exclusive("one", key, "shop"), "has lost its lease");
        publish(exclusive("three", key, "shop"));
        assertThat(sh("echo 4 >>three/log; cat three/log | xargs")).isEqualTo("1 2 4");

        Future<?> waiting = ForkJoinPool.commonPool().submit(() -> publish(rival));
        await().atMost(PATIENCE)
                .until(() -> mounts().stream().map(Mounted::device).distinct().count() == 4);
        unpublish("three");
        waiting.get();
        assertThat(sh("cat rival/log | xargs")).isEqualTo("1 2 4");
    }

    /** No process has the mount, as when its pod crashes again and again. The plugin must not release it. */
    private void keepsARefusedLogAndGivesUpOnARival(NodePublishVolumeRequest.Builder rival) {
        Future<?> waiting = ForkJoinPool.commonPool().submit(() -> publish(rival));
        Path one = Path.of(target("one"));
        await().during(Duration.ofSeconds(26))
                .atMost(PATIENCE)
                .failFast(() -> KernelMounts.isDead(one))
                .until(() -> true);
        assertThatThrownBy(waiting::get).hasMessageContaining("the pods of namespace shop on machine");
    }

    /** The kubelet makes an event of the failure. Further ones would keep it from mounting for new pods. */
    private void assertReportedOnce(NodePublishVolumeRequest.Builder request, String message) {
        eventually(() -> assertThatThrownBy(() -> publish(request))
                .hasMessageStartingWith("FAILED_PRECONDITION")
                .hasMessageContaining(message));
        publish(request);
    }

    private RestClient rest() {
        return new RestClient(cluster.url());
    }

    private void setQuota(long bytes) throws Exception {
        String change = "{\"quota\":{\"bytes\":" + bytes + "}}";
        RestClient.assertStatus(
                rest().send("PATCH", "/storage/volumes/claim", change, "Content-Type", "application/json"), 200);
    }

    private void sharesOnlyWhatMayBeShared(AccessKey key) throws IOException {
        publish(request("two", key));
        publish(request("reader", key).setReadonly(true));
        assertThat(sh("stat -c %d one")).isEqualTo(sh("stat -c %d two")).isNotEqualTo(sh("stat -c %d reader"));
        assertThat(sh("LC_ALL=C touch reader/file 2>&1 | cat")).contains("Read-only file system");

        assertThatThrownBy(() -> publish(request("one", key).setReadonly(true)))
                .hasMessageStartingWith("ALREADY_EXISTS");
        assertThatThrownBy(() -> publish(request("refused", key).putSecrets("secretAccessKey", "wrong")))
                .hasMessageStartingWith("PERMISSION_DENIED");
        assertThatThrownBy(() -> publish(request("refused", key).setVolumeId("claim:missing")))
                .hasMessageStartingWith("NOT_FOUND");
        var alone = request("alone", key);
        alone.getVolumeCapabilityBuilder().getAccessModeBuilder().setMode(Mode.SINGLE_NODE_SINGLE_WRITER);
        publish(alone);
        assertThatThrownBy(() -> publish(alone.setTargetPath(target("refused"))))
                .hasMessageStartingWith("FAILED_PRECONDITION");
        unpublish("alone");
        assertThat(Path.of(target("refused"))).doesNotExist();
    }

    private void unmountsOnlyTheSubPathsThatWereDeleted(AccessKey key) throws Exception {
        String pod = "uid/volumes/kubernetes.io~csi/pv/mount";
        String subPaths = "uid/volume-subpaths/pv/app";
        Files.createDirectories(Path.of(target(pod)).getParent());
        publish(request(pod, key));
        sh(
                "mkdir -p %1$s/gone/deep %1$s/kept %2$s/0 %2$s/1; mount --bind %1$s/gone/deep %2$s/0; mount --bind %1$s/kept %2$s/1"
                        .formatted(pod, subPaths));
        RestClient.assertStatus(
                rest().send("DELETE", "/storage/volumes/claim/files/gone/?recursive=true", (String) null), 200);
        eventually(() -> {
            publish(request(pod, key));
            assertThat(KernelMounts.at(Path.of(target(subPaths + "/0")))).isEmpty();
        });
        KernelMounts.unmount(Path.of(target(subPaths + "/1")), /* evenIfBusy= */ true);
        unpublish(pod);
        sh("rm -r uid");
    }

    private AccessKey addKey(String id) {
        return cluster.users.createWithKey(
                "claim", ClusterRole.ADMIN, List.of(), RateLimits.NONE, UserRestrictions.NONE, id, "secret-of-" + id);
    }

    private Process run(String part) throws IOException {
        ProcessBuilder command = new ProcessBuilder(
                        TestJvm.command("-cp", System.getProperty("java.class.path"), CsiMain.class.getName(), part))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        Path.of("target", "csi-" + part + ".log").toFile()));
        command.environment()
                .putAll(Map.of("MOORAGE_CSI_DRIVER", "d", "MOORAGE_CSI_KUBELET_DIRECTORY", directory.toString()));
        Process process = command.start();
        processes.add(process);
        return process;
    }

    /** Returns the output of commands that must succeed. */
    private String sh(String commands) throws IOException {
        shell.outputWriter().write("{ " + commands.replace(";", " &&") + "; }; echo \"exit $?\"\n");
        shell.outputWriter().flush();
        StringBuilder output = new StringBuilder();
        String line;
        while ((line = shell.inputReader().readLine()) != null && !line.startsWith("exit ")) {
            output.append(line);
        }
        assertThat(line).as("%s: %s", commands, output).isEqualTo("exit 0");
        return output.toString();
    }

    private NodePublishVolumeRequest.Builder request(String pod, AccessKey key) {
        var request = NodePublishVolumeRequest.newBuilder()
                .setVolumeId("storage/claim")
                .setTargetPath(target(pod))
                .putAllSecrets(Map.of(
                        "accessKeyId", key.id(), "secretAccessKey", key.secret(), "restEndpoint", cluster.url()));
        request.getVolumeCapabilityBuilder().getMountBuilder();
        request.getVolumeCapabilityBuilder().getAccessModeBuilder().setMode(Mode.MULTI_NODE_MULTI_WRITER);
        return request;
    }

    private void publish(NodePublishVolumeRequest.Builder request) {
        node().nodePublishVolume(request.build());
    }

    private NodePublishVolumeRequest.Builder exclusive(String pod, AccessKey key, String namespace) {
        var request = request(pod, key).putVolumeContext("exclusive", "true");
        request.getVolumeCapabilityBuilder().getAccessModeBuilder().setMode(Mode.SINGLE_NODE_MULTI_WRITER);
        return request.putVolumeContext("csi.storage.k8s.io/pod.namespace", namespace);
    }

    private void unpublish(String pod) {
        node().nodeUnpublishVolume(NodeUnpublishVolumeRequest.newBuilder()
                .setVolumeId("claim")
                .setTargetPath(target(pod))
                .build());
    }

    private VolumeUsage usage(String pod) {
        return node().nodeGetVolumeStats(NodeGetVolumeStatsRequest.newBuilder()
                        .setVolumeId("claim")
                        .setVolumePath(target(pod))
                        .build())
                .getUsage(0);
    }

    private NodeGrpc.NodeBlockingStub node() {
        channel.resetConnectBackoff();
        return NodeGrpc.newBlockingStub(channel).withDeadlineAfter(PATIENCE);
    }

    private String target(String pod) {
        return directory.resolve("pods").resolve(pod).toString();
    }

    private List<Mounted> mounts() throws IOException {
        return KernelMounts.all().stream()
                .filter(mounted -> mounted.path().startsWith(directory + "/"))
                .toList();
    }

    private static void eventually(ThrowingRunnable check) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(check);
    }
}
