package io.moorage.localkubernetes;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.localkubernetes.controllers.Bootstrap;
import io.moorage.localkubernetes.controllers.ControlLoop;
import io.moorage.localkubernetes.controllers.PodRunner;
import io.moorage.localkubernetes.schema.ResourceCatalog;
import io.moorage.localkubernetes.server.InProcessClient;
import io.moorage.localkubernetes.server.KubernetesApi;
import io.moorage.localkubernetes.server.KubernetesServer;
import io.moorage.localkubernetes.server.PrivateFiles;
import io.moorage.localkubernetes.server.ResourceRegistry;
import io.moorage.localkubernetes.server.ResourceStore;
import io.moorage.localkubernetes.server.ServerIdentity;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;

/**
 * A Kubernetes for one machine: API server, storage and controllers in this process. Pods are run by the
 * {@link PodRunner} that the embedding program supplies. All state is in files, so that a new instance continues where
 * the last one ended, even after a crash.
 */
public final class LocalKubernetes implements AutoCloseable {
    private final FileChannel lock;
    private final ResourceStore store;
    private final long openedVersion;
    private final ControlLoop controllers;
    private final Path directory;
    private final ResourceRegistry resources;
    private final KubernetesApi api;

    /** Null until {@link #listen}. */
    private volatile KubernetesServer server;

    private LocalKubernetes(FileChannel lock, Path directory, PodRunner.Factory pods) throws IOException {
        this.lock = lock;
        this.directory = directory;
        InstantSource clock = InstantSource.system();
        CompletableFuture<ResourceCatalog> catalog = CompletableFuture.supplyAsync(ResourceCatalog::load);
        store = ResourceStore.open(logFile(directory), logCopy(directory));
        openedVersion = store.version();
        resources = new ResourceRegistry(store, catalog.join(), clock);
        new Bootstrap(resources).run();
        controllers = new ControlLoop(resources, directory.resolve("data"), pods, clock);
        api = new KubernetesApi(resources, clock);
        controllers.start();
    }

    /** Returns the file with all resources. */
    public static Path logFile(Path directory) {
        return home(directory).resolve("objects.log");
    }

    /** Returns the copy of {@link #logFile}. It is in another subdirectory, so that the loss of one does not take both. */
    public static Path logCopy(Path directory) {
        return directory.resolve("config/objects.copy");
    }

    /** Returns the resource version that the file had when it was opened. */
    public long openedVersion() {
        return openedVersion;
    }

    /** Passes on the resource version of each resource of a type that is created from now on, once that is on the disk. */
    public void onCreation(String resource, Executor executor, LongConsumer listener) {
        store.listen(store.version(), change -> {
            if (change.before() == null && change.key().resource().equals(resource)) {
                executor.execute(() -> {
                    store.force();
                    listener.accept(change.version());
                });
            }
        });
    }

    private static Path home(Path directory) {
        return directory.resolve("kubernetes");
    }

    /**
     * Starts the API server and the controllers.
     *
     * @param directory resources are stored in its subdirectory kubernetes, the volumes of pods in data, and the
     *     credentials of clients in the file {@link Kubeconfig#FILE}
     * @param port of the API on 127.0.0.1; 0 for any free port
     * @throws IOException if another instance uses the directory, the port is taken, or the stored resources are
     *     damaged
     */
    public static LocalKubernetes start(
            Path directory, int port, KubernetesServer.YamlReader yaml, PodRunner.Factory pods) throws IOException {
        LocalKubernetes kubernetes = open(directory, pods);
        try {
            new Bootstrap(kubernetes.resources).installDefinitions();
            kubernetes.listen(port, yaml);
            return kubernetes;
        } catch (IOException | RuntimeException e) {
            kubernetes.close();
            throw e;
        }
    }

    /** Like {@link #start}, for clients in this process until {@link #listen}. Stores no CustomResourceDefinitions, which would slow each start. */
    public static LocalKubernetes open(Path directory, PodRunner.Factory pods) throws IOException {
        Path home = home(directory);
        PrivateFiles.createDirectory(home);
        FileChannel lock = tryLock(home.resolve("lock"))
                .orElseThrow(() -> new IOException(
                        "another supervisor is running in " + directory + "; stop it with `moorage down`"));
        boolean started = false;
        try {
            LocalKubernetes kubernetes = new LocalKubernetes(lock, directory, pods);
            started = true;
            return kubernetes;
        } finally {
            if (!started) {
                lock.close();
            }
        }
    }

    /**
     * Locks a file until the result is closed, or this process ends. Empty if it is locked already, also by this
     * process.
     */
    public static Optional<FileChannel> tryLock(Path file) throws IOException {
        FileChannel channel = PrivateFiles.open(file);
        try {
            if (channel.tryLock() != null) {
                return Optional.of(channel);
            }
        } catch (OverlappingFileLockException e) {
            // Locked by another thread of this process.
        }
        channel.close();
        return Optional.empty();
    }

    /** URL of the API. */
    public String url() {
        return server.url();
    }

    /** Serves the API on a port of 127.0.0.1, and writes {@link Kubeconfig#FILE}. @param port 0 for any free port */
    public void listen(int port, KubernetesServer.YamlReader yaml) throws IOException {
        ServerIdentity identity = ServerIdentity.open(home(directory));
        // The call can be repeated if the file could not be written.
        if (server == null) {
            server = KubernetesServer.start(api, identity, port, yaml);
        }
        new Kubeconfig(server.url(), identity.certificateAuthority(), identity.token())
                .write(directory.resolve(Kubeconfig.FILE));
    }

    /** Returns a new client whose calls cross no socket. The caller closes it. */
    public KubernetesClient newClient() {
        return InProcessClient.of(api);
    }

    public ResourceRegistry resources() {
        return resources;
    }

    /** Stops the API server and the controllers. The pods keep running. */
    @Override
    public void close() throws IOException {
        api.close();
        if (server != null) {
            server.close();
        }
        controllers.close();
        store.close();
        lock.close();
    }
}
