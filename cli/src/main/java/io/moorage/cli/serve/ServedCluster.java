package io.moorage.cli.serve;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Suppliers;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.moorage.api.ClusterApiServer;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.http.AuditLog;
import io.moorage.api.kubernetes.KubernetesConnection;
import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.MountedKeys;
import io.moorage.cli.cluster.Supervisor;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.Moorage;
import io.moorage.localkubernetes.LocalKubernetes;
import io.moorage.localkubernetes.controllers.PodRunner;
import io.moorage.mover.Mover;
import io.moorage.node.StorageNode;
import io.moorage.node.extent.Disk;
import io.moorage.node.kv.RocksLibrary;
import io.moorage.operator.MoorageOperator;
import io.moorage.operator.common.OneProcess;
import io.moorage.protocol.BuildVersion;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.http.ProxyRules;
import io.moorage.protocol.http.RuledProxySelector;
import io.moorage.protocol.memory.HeapTrimmer;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.memory.ServerRuntime;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of {@code moorage serve}, and the order in which they start:
 *
 * <ol>
 *   <li>The local Kubernetes opens its store, and {@link DeclaredResources} writes the settings into it.
 *   <li>The storage node, the API server and the port of Kubernetes start side by side. The operator and the mover start with them only if the user, a bucket or
 *       the certificate waits for the operator.
 *   <li>When those and the kubeconfig exist, and the groups have leaders, the API server opens its ports. So any answer means that the server is ready.
 *   <li>The operator and the mover follow a moment later: their start would delay the first requests.
 * </ol>
 *
 * <p>No step depends on a clean stop: the resources and the Raft log are synced before anything is acknowledged.
 */
public final class ServedCluster {
    /** System property: true in the container image. */
    public static final String IN_IMAGE = "moorage.image";

    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);
    private static final long POLL_INTERVAL_MS = 10;
    private static final long BACKGROUND_DELAY_MS = 1000;
    private static final long FULL_DISK_RETRY_MS = 2000;

    /** For each of the two steps of a stop, besides the time for running requests. Container runtimes kill a process 10 s after SIGTERM. */
    private static final long STOP_TIMEOUT_MS = 3000;

    /** The API server's server.shutdown-seconds; 0 until it is known. */
    private volatile long shutdownMs;

    private final ServeSettings settings;
    private final LocalCluster cluster;
    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("start"));
    private final CompletableFuture<SecretFiles> secrets = new CompletableFuture<>();
    private final CompletableFuture<ClusterApiServer> api = new CompletableFuture<>();
    private final CompletableFuture<StorageNode> node = new CompletableFuture<>();
    private final CompletableFuture<MoorageOperator> operator = new CompletableFuture<>();
    private final CompletableFuture<Mover> mover = new CompletableFuture<>();
    private final CompletableFuture<Void> hasEncryptionKeys = new CompletableFuture<>();
    private final CompletableFuture<Boolean> isKubernetesOpen = new CompletableFuture<>();
    private final LocalKubernetes kubernetes;
    private final DirectoryParts parts;
    private final DeclaredResources declared;
    private final Supplier<KubernetesClient> client;
    private final PartConfigs configs;
    private boolean hasStartedOperator;
    private volatile boolean isStopping;
    private volatile ClusterKeys encryptionKeys = ClusterKeys.NONE;

    private ServedCluster(ServeSettings settings, LocalCluster cluster) throws IOException {
        this.settings = settings;
        this.cluster = cluster;
        threads.execute(this::loadRocksDb);
        parts = new DirectoryParts(settings.directory());
        PodRunner.Factory files = (resources, claims, wakeUp) -> {
            secrets.complete(new SecretFiles(resources, cluster));
            return secrets.join();
        };
        kubernetes =
                LocalKubernetes.open(settings.directory(), MountedKeys.recoveredBefore(files, settings.directory()));
        parts.checkResources(kubernetes.openedVersion());
        kubernetes.onCreation("volumes." + Moorage.GROUP, threads, parts::raiseFloor);
        client = Suppliers.memoize(kubernetes::newClient);
        configs = new PartConfigs(settings, () -> client.get().getKubernetesSerialization());
        kubernetes.resources().restrict(new OneProcessLimits(configs));
        declared = new DeclaredResources(kubernetes.resources(), settings);
    }

    /**
     * Serves until a signal ends the process.
     *
     * @param options by their names, with the dashes
     * @throws Failure if a setting is invalid, or the directory or a port cannot be used
     */
    public static void run(Session session, Path directory, Map<String, String> options)
            throws IOException, InterruptedException {
        ServeLogging.install();
        ServerRuntime.configure();
        ProcessSize.shareAmongAllPrograms();
        RuledProxySelector.install(ProxyRules.OF_PROCESS);
        ServeSettings settings = ServeSettings.parse(directory, options, session.environment());
        settings.warnings().forEach(session::warn);
        try (Closeable lock = ServeDirectory.lock(settings)) {
            boolean hadKey = Files.exists(ClusterDirectory.credentials(directory));
            LocalCluster cluster = ServeDirectory.prepare(settings);
            ServeLogging.open(cluster.supervisor().logFile());
            if (Boolean.getBoolean(IN_IMAGE)) {
                if (ImageDirectory.isNoVolume(settings.directory())) {
                    session.warn(settings.directory()
                            + " is no volume, so its data ends with this container; mount one there");
                }
                ImageDirectory.record(directory);
            }
            ServedCluster served = new ServedCluster(settings, cluster);
            AccessKey key = served.start();
            Runtime.getRuntime().addShutdownHook(new Thread(served::stop, "stop"));
            ServeSummary.print(
                    session, settings, cluster, key, !hadKey && settings.key().isEmpty());
            served.startBackground();
            HeapTrimmer.start();
            ServeDirectory.keepPidFile(cluster);
        } catch (IOException | RuntimeException e) {
            if (Disk.isFull(e)) {
                throw ServeDirectory.diskFull(directory, e);
            }
            throw e;
        }
    }

    private void loadRocksDb() {
        try {
            RocksLibrary.load(settings.directory().resolve("tmp"));
        } catch (IOException e) {
            log().debug("the storage node will try again", e);
        }
    }

    /** Not a constant, because loggers must not be created before {@link ServeLogging#install}. */
    private static Logger log() {
        return LoggerFactory.getLogger(ServedCluster.class);
    }

    /** Returns the key of the user admin when the API server listens. */
    private AccessKey start() throws InterruptedException {
        // Replaces damaged files before any part reads them.
        secrets.join().reconcile();
        declared.apply();
        ObjectNode stored = declared.find("storageclusters", LocalCluster.NAME).orElseThrow();
        parts.checkNode(stored);
        Map<String, String> nodeSettings = new HashMap<>();
        stored.at("/spec/config")
                .properties()
                .forEach(key -> nodeSettings.put(key.getKey(), key.getValue().asText()));
        start(node, () -> StorageNode.start(configs.ofNode(nodeSettings)));
        start(isKubernetesOpen, this::openKubernetes);
        if (findPending().isPresent()) {
            startOperator();
        }
        try {
            ApiConfig config = configs.ofApiServer(configs.spec(stored));
            ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME))
                    .setLevel(Level.toLevel(config.log().level()));
            AuditLog.configure(config.audit());
            shutdownMs = Math.max(0, config.server().shutdownSeconds()) * 1000L;
            MoorageClient nodes =
                    new MoorageClient(List.of(InProcess.NODE), config.limits().concurrentUploads());
            nodes.setClusterKeys(this::encryptionKeys);
            if (!configs.namesCache(configs.spec(stored))) {
                nodes.cacheOnlyColdExtents();
            }
            if (settings.tls()) {
                awaitOperator();
            }
            ClusterApiServer server = new ClusterApiServer(
                    config,
                    new KubernetesConnection(client.get(), DeclaredResources.NAMESPACE, LocalCluster.NAME, true),
                    nodes,
                    null);
            server.export(join(node).metrics());
            awaitOperator();
            secrets.join().onNewKeys(() -> encryptionKeys = config.readEncryptionKeys());
            hasEncryptionKeys.complete(null);
            AccessKey key = secrets.join().adminKey().orElseThrow();
            List<String> buckets = new ArrayList<>();
            settings.buckets().forEach(bucket -> buckets.add(bucket.name()));
            if (!stored.has("status")) {
                // No bucket can be created without it. A later start must serve the other volumes even if it is
                // damaged.
                buckets.add(VolumeRef.SYSTEM);
            }
            await(() -> findLeaderless(nodes));
            await(() -> server.knows(key.id(), buckets)
                    ? Optional.empty()
                    : Optional.of("the API server does not know the user or a bucket"));
            if (!join(isKubernetesOpen)) {
                log().warn("the disk is full; kubectl and `moorage backup` work when space is freed on it");
            }
            server.start();
            api.complete(server);
            log().info(
                            "Moorage {} on Java {} serves {}",
                            BuildVersion.CURRENT,
                            Runtime.version(),
                            settings.directory());
            return key;
        } catch (ConfigException e) {
            throw Failure.of(ExitCode.USAGE, Reasons.of(e), e);
        }
    }

    /** The keys for SSE-S3 of all parts. A job that resumes early waits until the start has read them, or has failed. */
    private ClusterKeys encryptionKeys() {
        hasEncryptionKeys.join();
        return encryptionKeys;
    }

    private Optional<String> findPending() {
        boolean needsOwnCertificate = settings.tls() && settings.tlsDirectory().isEmpty();
        List<String> hosts = Stream.concat(
                        settings.tlsNames().stream(),
                        Stream.concat(Stream.of("localhost"), settings.s3Domains().stream()))
                .toList();
        return declared.findPending()
                .or(() -> declared.find("secrets", DeclaredResources.ADMIN).isPresent()
                        ? Optional.empty()
                        : Optional.of("the user admin has no Secret"))
                .or(() -> secrets.join().hasApiSecrets(needsOwnCertificate ? hosts : List.of())
                        ? Optional.empty()
                        : Optional.of("the operator has not issued the certificate"));
    }

    private void awaitOperator() throws InterruptedException {
        await(this::findPending);
        secrets.join().reconcile();
    }

    /** A replica that is locked or has failed gets no leader by waiting. Its volumes report that, and the others are served. */
    private static Optional<String> findLeaderless(MoorageClient nodes) {
        return nodes.admin().describe(READY_TIMEOUT).stream()
                .flatMap(report -> report.replicas().stream())
                .filter(replica -> replica.getState() == ReplicaState.REPLICA_STATE_READY
                        || replica.getState() == ReplicaState.REPLICA_STATE_CATCHING_UP)
                .filter(replica -> replica.getRole() != Role.ROLE_LEADER)
                .findFirst()
                .map(replica -> "group " + GroupId.uuid(replica.getGroupId()) + " has no leader");
    }

    /** @param obstacle returns empty when the wait may end */
    private void await(Supplier<Optional<String>> obstacle) throws InterruptedException {
        long deadline = System.nanoTime() + READY_TIMEOUT.toNanos();
        for (Optional<String> found = obstacle.get(); found.isPresent(); found = obstacle.get()) {
            Stream.of(node, operator, mover)
                    .filter(CompletableFuture::isCompletedExceptionally)
                    .forEach(ServedCluster::join);
            if (System.nanoTime() > deadline) {
                throw Failure.of(
                        ExitCode.UNAVAILABLE,
                        found.get() + "; see " + cluster.supervisor().logFile());
            }
            Thread.sleep(POLL_INTERVAL_MS);
        }
    }

    private void startOperator() {
        hasStartedOperator = true;
        start(
                mover,
                () -> Mover.startInProcess(
                        new SimpleMeterRegistry(),
                        this::encryptionKeys,
                        ServeDirectory.node(settings.directory()).getParent()));
        start(operator, () -> {
            MoorageOperator started = new MoorageOperator(
                    client.get(),
                    Supervisor.operatorConfig(),
                    new SimpleMeterRegistry(),
                    true,
                    Optional.of(new OneProcess(
                            settings.url(settings.port()),
                            settings.url(settings.s3Port()),
                            settings.tlsNames(),
                            () -> api.isDone() ? api.join().certificates() : List.of())));
            join(node);
            started.start();
            return started;
        });
    }

    private void startBackground() throws IOException, InterruptedException {
        Thread.sleep(BACKGROUND_DELAY_MS);
        if (isStopping) {
            return;
        }
        if (!hasStartedOperator) {
            startOperator();
        }
        for (boolean isOpen = join(isKubernetesOpen); !isOpen; isOpen = openKubernetes()) {
            Thread.sleep(FULL_DISK_RETRY_MS);
        }
        join(mover);
        join(operator);
    }

    /** Returns false if the disk is too full for the kubeconfig. The server starts nevertheless, so that its user can delete files. */
    private boolean openKubernetes() throws IOException {
        try {
            if (settings.kubernetesPort().isPresent()) {
                kubernetes.listen(settings.kubernetesPort().getAsInt(), Documents::readYamlBody);
            }
            return true;
        } catch (IOException | UncheckedIOException e) {
            if (!Disk.isFull(e)) {
                throw e;
            }
            return false;
        }
    }

    private <T> void start(CompletableFuture<T> part, Callable<T> start) {
        threads.execute(() -> {
            try {
                part.complete(start.call());
            } catch (Exception | Error e) {
                part.completeExceptionally(e);
            }
        });
    }

    private static <T> T join(CompletableFuture<T> part) {
        try {
            return part.join();
        } catch (CompletionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw Failure.of(
                    cause instanceof ConfigException ? ExitCode.USAGE : ExitCode.FAILED, Reasons.of(cause), cause);
        }
    }

    /** Lets running requests finish, flushes the replicas, and ends the process. Jobs that are cut short resume at the next start. */
    private void stop() {
        isStopping = true;
        log().info("stopping");
        CompletableFuture.allOf(
                        close(api, shutdownMs + STOP_TIMEOUT_MS),
                        close(operator, STOP_TIMEOUT_MS),
                        close(mover, STOP_TIMEOUT_MS))
                .join();
        close(node, STOP_TIMEOUT_MS).join();
        // The JVM would report the signal, which container runtimes show as a failure.
        Runtime.getRuntime().halt(0);
    }

    private CompletableFuture<Void> close(CompletableFuture<? extends AutoCloseable> part, long timeoutMs) {
        return CompletableFuture.runAsync(
                        () -> {
                            try {
                                if (part.isDone()) {
                                    part.join().close();
                                }
                            } catch (Exception e) {
                                log().warn("a part did not stop cleanly", e);
                            }
                        },
                        threads)
                .completeOnTimeout(null, timeoutMs, TimeUnit.MILLISECONDS);
    }
}
