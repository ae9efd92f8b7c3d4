package io.moorage.cli;

import io.moorage.api.ApiServerMain;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.cluster.S3Domains;
import io.moorage.cli.cluster.Supervisor;
import io.moorage.cli.kubelet.Kubelet;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.process.PortPlan;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.node.StorageNodeMain;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.memory.ServerRuntime;
import io.moorage.sdk.ClusterClient;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.PortOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;

/**
 * The training run of {@link ClassArchives}: loads the classes that commands and the processes of a local cluster need.
 *
 * <p>For that it runs a whole cluster in this process, for a few seconds: a supervisor that is kept from starting pods,
 * and in their place three storage nodes and one API server. {@link CommandWarmup} uses that cluster. The only argument is the
 * cluster's directory, which the caller deletes.
 */
final class ClassArchiveWarmup {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    /** A single node would not load the classes with which Ratis calls other members. */
    private static final int NODES = 3;

    private static final int HEAP_MIB = 128;
    /** Below the ephemeral ports (from 32768 on Linux), one of which an outgoing connection may take at any moment. */
    private static final int FIRST_PORT = 11_000;

    private static final int LAST_PORT_BASE = 32_000 - 100;
    private static final int PORT_ATTEMPTS = 20;
    private static final long POLL_INTERVAL_MS = 200;

    private interface Program {
        void main(String[] arguments) throws InterruptedException;
    }

    private ClassArchiveWarmup() {}

    public static void main(String[] arguments) {
        int status = 1;
        try {
            // The commands refuse to download into a data directory, so the cluster gets a directory of its own.
            Path work = Path.of(arguments[0]);
            runCluster(createCluster(Files.createDirectory(work.resolve("data"))), work);
            status = 0;
        } catch (Exception e) {
            System.err.println("the training run has failed: " + Reasons.of(e));
        } finally {
            // An orderly stop of this cluster would only take time.
            Runtime.getRuntime().halt(status);
        }
    }

    private static void runCluster(LocalCluster cluster, Path work) throws Exception {
        ServerRuntime.configure();
        for (ManagedProcess node : cluster.nodes()) {
            cluster.preventStart(node);
        }
        cluster.preventStart(cluster.apiServer());

        PortPlan ports = cluster.file().ports();
        Supervisor.start(
                cluster.directory(),
                cluster.logs(),
                ports,
                () -> new Kubelet.ProcessSettings(
                        HEAP_MIB, cluster.file().tls(), cluster.file().host()));
        LocalClusterClient client = new LocalClusterClient(cluster, TIMEOUT);
        client.createStorageCluster(NODES, S3Domains.of(List.of()));
        for (ManagedProcess node : cluster.nodes()) {
            start(StorageNodeMain::main, cluster.configFile(node));
        }
        start(ApiServerMain::main, cluster.configFile(cluster.apiServer()));
        await(() -> client.writeCredentials().isEmpty());
        List<PortPlan.Port> port = List.of(new PortPlan.Port(ports.api(0), "the API server"));
        await(() -> !PortPlan.inUse(port).isEmpty());
        // The API server runs in this process, so no file names it.
        Endpoint server = cluster.api();
        ClusterClient api = Clients.of(server.ownedBy(PortOwner.atPresent(server)), TIMEOUT, "")
                .cluster();
        // Succeeds when the operator has created a group that has a leader.
        api.awaitReady();
        api.health();
        CommandWarmup.run(
                work, Map.of("MOORAGE_DATA", cluster.directory().toString(), "MOORAGE_API", cluster.apiUrl()));
    }

    /** Runs a program in a thread, as soon as the supervisor has written its configuration. */
    private static void start(Program program, Path config) throws Exception {
        await(() -> Files.exists(config));
        DaemonThreads.named("program")
                .newThread(() -> {
                    try {
                        program.main(new String[] {config.toString()});
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                })
                .start();
    }

    static int randomPortBase() {
        return ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT_BASE);
    }

    private static LocalCluster createCluster(Path directory) throws IOException {
        for (int attempt = 1; ; attempt++) {
            int portBase = randomPortBase();
            try {
                return LocalCluster.create(directory, NODES, 0, portBase, HEAP_MIB);
            } catch (Failure e) {
                // One of the ports is in use.
                if (e.exitCode() != ExitCode.CONFLICT || attempt == PORT_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.call()) {
            if (System.nanoTime() > deadline) {
                throw new TimeoutException();
            }
            Thread.sleep(POLL_INTERVAL_MS);
        }
    }
}
