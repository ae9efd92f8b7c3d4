package io.moorage.cli.commands;

import io.moorage.cli.cluster.BackupPassword;
import io.moorage.cli.cluster.ClusterConfig;
import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.cluster.ClusterFile;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.cluster.S3Domains;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.errors.Reasons;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "up",
        description = {
            "Starts a cluster on this machine, or those of its processes that are not running.",
            "",
            "The first run creates the cluster: storage nodes, an API server and a supervisor, each a process of its"
                    + " own."
                    + " The supervisor restarts the others when they end. Later runs start the supervisor and every"
                    + " node"
                    + " that is stopped. The command returns when the cluster is ready."
        })
public final class UpCommand extends CliCommand {
    /** Options by the names of the same settings in a file. */
    private static final Map<String, String> OPTIONS =
            Map.of("nodes", "--nodes", "ports.api", "--port", "ports.base", "--port-base", "heapMiB", "--heap");

    private static final Duration READY_TIMEOUT = Duration.ofSeconds(90);
    private static final long WATCH_INTERVAL_MS = 1000;

    private final long startedNanos = System.nanoTime();

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "YAML file with settings, which `moorage config` writes; options win over it, and"
                    + " unknown fields are errors")
    private Path file;

    @Option(
            names = "--nodes",
            paramLabel = "N",
            description = "number of storage nodes of a new cluster, 1 to 20 (default: 3)")
    private Integer nodes;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "port of the REST API of a new cluster (default: 8000)")
    private Integer port;

    @Option(
            names = "--port-base",
            paramLabel = "PORT",
            description = "first port of a new cluster, 1024 to 65000; all others follow within 100 (default:"
                    + " the standard ports)")
    private Integer portBase;

    @Option(
            names = "--heap",
            converter = Units.Mebibytes.class,
            paramLabel = "MIB",
            description = "heap of each storage node and API server in MiB, from its next start (default: 512)")
    private Integer heap;

    @Option(
            names = "--tls",
            negatable = true,
            description =
                    "serve REST and S3 by HTTPS, also at later starts; --no-tls ends it (default: HTTP, because only"
                            + " this machine can connect)")
    private Boolean tls;

    @Option(
            names = "--s3-domain",
            paramLabel = "DOMAIN",
            split = ",",
            description =
                    "also serve each bucket at BUCKET.DOMAIN, as at BUCKET.localhost and BUCKET.s3.localhost; can be"
                            + " repeated, and replaces those of earlier starts")
    private List<String> s3Domains = List.of();

    @Option(names = "--volume", paramLabel = "NAME", description = "also create this volume if it does not exist")
    private String volume;

    @Option(names = "--foreground", description = "keep running, and stop the cluster on Ctrl-C")
    private boolean foreground;

    /** Merges the options with the settings of the file; options take precedence. */
    private ClusterConfig config;

    private record Summary(
            String api, String console, String data, String kubeconfig, String credentials, List<String> nodes) {}

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        config = settings();
        List<String> domains = S3Domains.of(s3Domains);
        if (config.directories().data() != null) {
            session.useDataDirectory(config.directories().data());
        }
        Path directory = session.dataDirectory();
        ClusterDirectory.checkUsable(directory);
        LocalCluster.find(directory).ifPresent(LocalCluster::checkHasProcesses);
        LocalCluster cluster;
        try (Closeable lock = ClusterDirectory.lock(directory)) {
            cluster = createOrStart(directory, domains);
        }
        printSummary(cluster);
        if (foreground) {
            watch(cluster);
        }
        return ExitCode.DONE;
    }

    private ClusterConfig settings() throws IOException {
        ClusterConfig options =
                new ClusterConfig(nodes, null, tls, heap, new ClusterConfig.Ports(port, portBase), null);
        options.check(OPTIONS::get);
        return file == null ? options : options.or(ClusterConfig.read(file));
    }

    private LocalCluster createOrStart(Path directory, List<String> domains) throws IOException {
        Optional<LocalCluster> existing = LocalCluster.find(directory);
        checkHost(existing.map(LocalCluster::file));
        LocalCluster cluster;
        if (existing.isPresent()) {
            cluster = existing.get();
            checkUnchanged(
                    cluster, "ports.base", config.ports().base(), cluster.file().portBase());
            checkUnchanged(
                    cluster, "ports.api", config.ports().api(), cluster.file().apiPort());
        } else {
            cluster = LocalCluster.create(
                    directory,
                    orElse(config.nodes(), ClusterConfig.DEFAULT_NODES),
                    orElse(config.ports().api(), 0),
                    orElse(config.ports().base(), 0),
                    orElse(config.heapMiB(), ClusterConfig.DEFAULT_HEAP_MIB));
        }
        configure(cluster);
        new BackupPassword(directory).keepFirstCopy();
        if (foreground) {
            stopAtExit(cluster);
        }
        LocalClusterClient client = session.clientOf(cluster);
        if (cluster.supervisor().isRunning() && client.isReady()) {
            session.info("The cluster in " + directory + " is running already.");
        } else {
            session.info((existing.isEmpty() ? "Creating a cluster in " : "Starting the cluster in ") + directory);
            start(cluster, client, domains);
        }
        new PasswordCopies(client).beginRecord();
        checkNodeCount(cluster, client);
        if (!s3Domains.isEmpty() && !client.s3Domains().equals(domains)) {
            new Steps(session)
                    .run(
                            "restarting the API server with the domains of S3",
                            () -> client.changeS3Domains(domains, READY_TIMEOUT));
        }
        if (volume != null) {
            localClient().volumes().create(volume);
        }
        return cluster;
    }

    private static int orElse(Integer value, int otherwise) {
        return value == null ? otherwise : value;
    }

    /** Credentials and data must not cross a network in clear. @param existing empty for a new cluster */
    private void checkHost(Optional<ClusterFile> existing) {
        String host =
                config.host() == null ? existing.map(ClusterFile::host).orElse(ClusterConfig.LOOPBACK) : config.host();
        boolean https = config.tls() == null ? existing.map(ClusterFile::tls).orElse(false) : config.tls();
        if (host.equals(ClusterConfig.ALL_ADDRESSES) && !https) {
            throw Failure.usage(
                    "host is " + host + ", so that other machines can connect, which needs HTTPS: set tls to"
                            + " true or host to " + ClusterConfig.LOOPBACK + " in the file of --config");
        }
    }

    private void configure(LocalCluster cluster) throws IOException {
        ClusterFile old = cluster.file();
        boolean newTls = config.tls() == null ? old.tls() : config.tls();
        boolean allAddresses =
                config.host() == null ? old.allAddresses() : config.host().equals(ClusterConfig.ALL_ADDRESSES);
        Path logs = config.directories().logs() == null
                ? cluster.logs()
                : cluster.directory().resolve(config.directories().logs()).normalize();
        if (!logs.equals(cluster.logs()) && cluster.isAnythingRunning()) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "the running processes write their logs to " + cluster.logs() + ", not " + logs
                            + "; stop them first: " + session.moorage() + " down");
        }
        cluster.configure(orElse(config.heapMiB(), old.heapMiB()), newTls, allAddresses, logs);
        if (newTls != old.tls() || allAddresses != old.allAddresses()) {
            cluster.stopApiServers(session::warn);
        }
    }

    private void checkUnchanged(LocalCluster cluster, String field, Integer wanted, int actual) {
        if (wanted != null && wanted != actual) {
            String name = file == null ? OPTIONS.get(field) : field;
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "the cluster in " + cluster.directory() + " was created with " + name + " " + actual + ", not "
                            + wanted + "; omit " + name + ", or choose another directory with --data");
        }
    }

    /** Starts the supervisor, which starts all pods that are not running, and waits until everything is ready. */
    private void start(LocalCluster cluster, LocalClusterClient client, List<String> domains) throws IOException {
        Steps steps = new Steps(session);
        for (ManagedProcess pod : cluster.pods()) {
            cluster.requestStart(pod);
        }
        if (!cluster.supervisor().isRunning()) {
            steps.run("starting the supervisor with the operator", () -> {
                cluster.startSupervisor();
                client.awaitKubernetes(READY_TIMEOUT);
            });
        }
        Optional<Integer> present = client.nodes();
        int nodeCount = present.orElse(cluster.file().nodes());
        if (present.isEmpty()) {
            client.createStorageCluster(nodeCount, domains);
        }
        steps.run("waiting for the access key of the user admin", () -> client.awaitCredentials(READY_TIMEOUT));
        steps.run("waiting for " + describeNodes(nodeCount), () -> client.awaitNodes(nodeCount, READY_TIMEOUT));
        steps.run("waiting for the cluster's Raft groups", () -> client.awaitStorageCluster(READY_TIMEOUT));
        steps.run("waiting for the API server at " + cluster.apiUrl(), () -> client.awaitApiServer(READY_TIMEOUT));
    }

    private void checkNodeCount(LocalCluster cluster, LocalClusterClient client) throws IOException {
        int actual = client.nodes().orElse(0);
        Integer wanted = config.nodes();
        if (wanted != null && wanted != actual) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "the cluster in " + cluster.directory() + " has " + describeNodes(actual) + ", not " + wanted
                            + "; to change that: " + session.moorage() + " node add --count " + wanted);
        }
    }

    private void printSummary(LocalCluster cluster) throws IOException {
        if (session.json()) {
            session.printJson(new Summary(
                    cluster.apiUrl(),
                    cluster.apiUrl() + "/console/",
                    cluster.directory().toString(),
                    cluster.kubeconfig().toString(),
                    ClusterDirectory.credentials(cluster.directory()).toString(),
                    cluster.nodes().stream().map(ManagedProcess::name).toList()));
            session.console().out().flush();
            return;
        }
        String moorage = "  " + session.moorage();
        String name = volume == null ? "photos" : volume;
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startedNanos);
        session.info("");
        session.info("Ready after " + Units.duration(elapsed) + ": "
                + describeNodes(cluster.nodes().size()) + ", REST API at " + cluster.apiUrl());
        session.info("The console is at " + cluster.apiUrl() + "/console/");
        boolean together = cluster.logs().startsWith(cluster.directory());
        session.info("Data and logs are in " + cluster.directory() + (together ? "" : " and " + cluster.logs()));
        session.info("");
        session.info("Next steps:");
        session.info(moorage + " console");
        if (volume == null) {
            session.info(moorage + " volume create " + name);
        }
        session.info(moorage + " put -r DIRECTORY " + name + ":");
        session.info(moorage + " ls -l " + name + ":");
        session.info(moorage + " status");
        session.info("  curl -K " + quote(cluster.curlConfig()) + " " + cluster.apiUrl() + "/storage/volumes");
        session.info("  " + kubectl(cluster) + " get moorage,pods");
        session.info(foreground ? "Ctrl-C stops the cluster." : moorage + " down");
    }

    private static String kubectl(LocalCluster cluster) {
        return "KUBECONFIG=" + quote(cluster.kubeconfig()) + " kubectl";
    }

    /** Quotes a path for a shell, if it needs that. */
    private static String quote(Path path) {
        String text = path.toString();
        return text.matches("[\\w./-]+") ? text : "'" + text.replace("'", "'\"'\"'") + "'";
    }

    private static String describeNodes(int count) {
        return Units.count(count, "storage node", "storage nodes");
    }

    /** With --foreground: stops the cluster when this program ends, by Ctrl-C, by TERM, or because the start failed. */
    private void stopAtExit(LocalCluster cluster) {
        Thread hook = new Thread(
                () -> {
                    try {
                        session.info("Stopping the cluster");
                        cluster.stop("TERM", session::warn);
                        session.info("Stopped; the data stays in " + cluster.directory());
                    } catch (IOException | RuntimeException e) {
                        session.warn(Reasons.of(e));
                    }
                },
                "stop cluster");
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** With --foreground: reports processes that end, until none is running. */
    private void watch(LocalCluster cluster) throws IOException, InterruptedException {
        Set<String> ended = new HashSet<>();
        while (cluster.isAnythingRunning()) {
            for (ManagedProcess process : cluster.essentialProcesses()) {
                if (process.isRunning()) {
                    ended.remove(process.name());
                } else if (ended.add(process.name())) {
                    boolean restarted = !process.name().equals(LocalCluster.SUPERVISOR);
                    session.warn(process.name() + " has ended; see `" + session.moorage() + " logs " + process.name()
                            + "`" + (restarted ? "" : ", and restart it with `" + session.moorage() + " up`"));
                }
            }
            Thread.sleep(WATCH_INTERVAL_MS);
        }
    }
}
