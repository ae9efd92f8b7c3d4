package io.moorage.api.kubernetes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.github.bucket4j.Bucket;
import io.moorage.client.MoorageException;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.crds.StorageNodes;
import io.moorage.crds.Volume;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches one StorageCluster, its volumes and its pods, which tell the addresses of its storage nodes. Keeps the last
 * known state while the Kubernetes API is unavailable, and reconnects by itself, also if the API was unavailable at the
 * start. Thread-safe.
 */
final class ClusterWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterWatch.class);
    private static final int FORBIDDEN = 403;
    private static final int QUERIES_PER_SECOND = 20;

    /** How long a request waits for the event of its own change, so that the next request to this server sees that change. */
    private static final Duration EVENT_WAIT = Duration.ofSeconds(3);

    /** Nodes to query while their number is not known. Their groups' members name the others. */
    private static final int FIRST_NODES = 3;

    private final KubernetesConnection kubernetes;
    private final String namespace;
    private final String cluster;
    private final SharedIndexInformer<Volume> volumes;
    private final SharedIndexInformer<StorageCluster> clusters;
    private final SharedIndexInformer<Pod> pods;
    private final Runnable nodesChanged;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Map<String, String> failures = new ConcurrentHashMap<>();
    private final AtomicBoolean troubleLogged = new AtomicBoolean();
    /** Results of the queries of the last second, by name. */
    private final Cache<String, Optional<Volume>> queried = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofSeconds(1))
            .maximumSize(10_000)
            .build();

    private final Bucket queries = Bucket.builder()
            .addLimit(
                    limit -> limit.capacity(QUERIES_PER_SECOND).refillGreedy(QUERIES_PER_SECOND, Duration.ofSeconds(1)))
            .build();

    /** Counts the deletions of volumes, so that a query notices one that has overtaken its answer. */
    private final AtomicLong withdrawals = new AtomicLong();

    private volatile String lastFailure = "no answer yet";

    /** @param nodesChanged called when the cluster's nodes or their addresses may have changed */
    ClusterWatch(KubernetesConnection kubernetes, Runnable nodesChanged) {
        this.kubernetes = kubernetes;
        this.namespace = kubernetes.namespace();
        this.cluster = kubernetes.cluster();
        this.nodesChanged = nodesChanged;
        volumes = kubernetes
                .client()
                .resources(Volume.class)
                .inNamespace(namespace)
                .runnableInformer(0);
        clusters = kubernetes
                .client()
                .resources(StorageCluster.class)
                .inNamespace(namespace)
                .withName(cluster)
                .runnableInformer(0);
        pods = kubernetes
                .client()
                .pods()
                .inNamespace(namespace)
                .withLabels(Map.of(
                        StorageNodes.CLUSTER_LABEL, cluster, StorageNodes.COMPONENT_LABEL, StorageNodes.COMPONENT))
                .runnableInformer(0);
        onVolumeWithdrawn(name -> {
            withdrawals.incrementAndGet();
            forgetQuery(name);
        });
    }

    /** Tells a listener the name of each volume that is deleted or locked, perhaps several times. */
    void onVolumeWithdrawn(Consumer<String> listener) {
        volumes.addEventHandler(new ResourceEventHandler<>() {
            @Override
            public void onAdd(Volume added) {
                if (VolumeResources.isBeingDeleted(added) || VolumeResources.isLocked(added)) {
                    listener.accept(added.getMetadata().getName());
                }
            }

            @Override
            public void onUpdate(Volume before, Volume after) {
                // After a break in the watch, a deletion and a creation arrive as one update.
                if (!Objects.equals(
                        before.getMetadata().getUid(), after.getMetadata().getUid())) {
                    onDelete(before, true);
                }
                onAdd(after);
            }

            @Override
            public void onDelete(Volume deleted, boolean unknown) {
                listener.accept(deleted.getMetadata().getName());
            }
        });
    }

    /** Tells a listener the name of each volume whose new spec the operator may have applied just now. */
    void onSpecApplied(Consumer<String> listener) {
        volumes.addEventHandler(new ResourceEventHandler<>() {
            @Override
            public void onAdd(Volume added) {}

            @Override
            public void onUpdate(Volume before, Volume after) {
                if (VolumeProgress.pending(before).isPresent()
                        || !Objects.equals(
                                before.getMetadata().getGeneration(),
                                after.getMetadata().getGeneration())) {
                    listener.accept(after.getMetadata().getName());
                }
            }

            @Override
            public void onDelete(Volume deleted, boolean unknown) {}
        });
    }

    /** Starts to watch, and waits for the first complete lists, but no longer than {@code wait}. */
    void start(Duration wait) {
        volumes.addEventHandler(handler(false)).exceptionHandler((started, e) -> failed("volumes", e, true));
        clusters.addEventHandler(handler(true)).exceptionHandler((started, e) -> failed("storageclusters", e, true));
        // Pods are needed only for addresses other than their DNS names, so a missing permission to see them is no
        // error.
        pods.addEventHandler(handler(true)).exceptionHandler((started, e) -> failed("pods", e, !forbidden(e)));
        // No event reports that the first list was empty.
        volumes.start().thenRun(this::signal);
        clusters.start().thenRun(this::signal);
        if (!kubernetes.isOneProcess()) {
            pods.start();
        }
        if (!await(() -> volumes.hasSynced() && clusters.hasSynced(), wait)) {
            LOG.warn(
                    "the Kubernetes API has not answered within {} s ({}); until it does, this server queries the storage"
                            + " nodes for volumes",
                    wait.toSeconds(),
                    lastFailure);
        }
    }

    /** Whether Kubernetes has listed the volumes since this server started. */
    boolean volumesKnown() {
        return volumes.hasSynced();
    }

    /** A volume of this cluster, also while it is being deleted. */
    Optional<Volume> volume(String name) {
        return Optional.ofNullable(volumes.getStore().getByKey(namespace + "/" + name))
                .filter(this::belongsToCluster);
    }

    /**
     * Queries Kubernetes for a volume that may have been created just now, through another server, and not have arrived
     * by the watch yet: each name at most once a second, and all names 20 times a second.
     */
    Optional<Volume> query(String name) {
        Optional<Volume> known = queried.getIfPresent(name);
        if (known != null) {
            return known;
        }
        if (!volumes.isWatching() || !VolumeResources.isName(name) || !queries.tryConsume(1)) {
            return Optional.empty();
        }
        try {
            long withdrawalsBefore = withdrawals.get();
            Optional<Volume> answer = Optional.ofNullable(
                            kubernetes.resource(Volume.class, name).get())
                    .filter(this::belongsToCluster);
            queried.put(name, answer);
            if (withdrawals.get() != withdrawalsBefore) {
                forgetQuery(name);
            }
            return answer;
        } catch (KubernetesClientException e) {
            LOG.debug("cannot query Kubernetes for volume {}: {}", name, e.getMessage());
            return Optional.empty();
        }
    }

    /** Makes the next {@link #query} for this name ask Kubernetes again. */
    void forgetQuery(String name) {
        queried.invalidate(name);
    }

    /** Whether the watch has a Volume of this name with another UID. */
    boolean hasOther(String name, String uid) {
        return volume(name)
                .filter(seen -> !Objects.equals(seen.getMetadata().getUid(), uid))
                .isPresent();
    }

    /**
     * Checks a Volume that was read from Kubernetes before a request changes it. The request was authorized by the watched Volume, which
     * must not be a deleted one of the same name.
     *
     * @throws MoorageException UNAVAILABLE if the watch is behind
     */
    void checkHasNoFormer(Volume present) {
        String name = present.getMetadata().getName();
        if (hasOther(name, present.getMetadata().getUid())) {
            throw behind(name);
        }
    }

    /** See {@link io.moorage.api.volumes.VolumeSettings#awaitDeletionSeen}. Shares the rate limit of {@link #query}. */
    void awaitDeletionSeen(String name, Duration wait) {
        Volume seen = volume(name).orElse(null);
        if (seen == null || !volumes.isWatching() || !queries.tryConsume(1)) {
            return;
        }
        Volume present;
        try {
            present = kubernetes.resource(Volume.class, name).get();
        } catch (KubernetesClientException e) {
            LOG.debug("cannot query Kubernetes for volume {}: {}", name, e.getMessage());
            return;
        }
        if ((present == null || !VolumeResources.sameObject(present, seen))
                && !await(
                        () -> volume(name)
                                .filter(now -> VolumeResources.sameObject(now, seen))
                                .isEmpty(),
                        wait)) {
            throw behind(name);
        }
    }

    private static MoorageException behind(String name) {
        return MoorageException.retryable(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "volume '" + name + "' was deleted, and this API server still has its settings; retry",
                Duration.ofSeconds(1));
    }

    /** The volumes of this cluster, also those that are being deleted. */
    List<Volume> volumes() {
        return volumes.getStore().list().stream().filter(this::belongsToCluster).toList();
    }

    /** Returns the Volumes of this namespace that name another StorageCluster, which does not exist. */
    List<Volume> volumesWithoutCluster() {
        return volumes.getStore().list().stream()
                .filter(volume -> !belongsToCluster(volume) && volume.lacksCluster())
                .toList();
    }

    boolean isOfOtherCluster(String name) {
        Volume volume = volumes.getStore().getByKey(namespace + "/" + name);
        return volume != null && !belongsToCluster(volume) && !volume.lacksCluster();
    }

    boolean belongsToCluster(Volume volume) {
        return volume.getSpec() != null
                && volume.getSpec().clusterRef() != null
                && cluster.equals(volume.getSpec().clusterRef().name());
    }

    /** Empty if there is no StorageCluster, or Kubernetes has not answered yet. */
    Optional<StorageCluster> cluster() {
        return Optional.ofNullable(clusters.getStore().getByKey(namespace + "/" + cluster));
    }

    /** Names of the storage nodes: those of the status, or until there is one, those that the spec asks for. */
    static Set<String> nodes(StorageCluster cluster) {
        Set<String> names = new LinkedHashSet<>();
        if (cluster.getStatus() != null) {
            cluster.getStatus().nodes().stream().map(NodeStatus::name).forEach(names::add);
        }
        if (names.isEmpty() && cluster.getSpec() != null) {
            for (int ordinal = 0; ordinal < DesiredNodes.of(cluster); ordinal++) {
                names.add(StorageNodes.node(cluster.getMetadata().getName(), ordinal));
            }
        }
        return names;
    }

    /**
     * Names of the storage nodes by address (host:port), in order. An annotation of the pod overrides the address in
     * cluster DNS.
     */
    Map<String, String> nodesByAddress(StorageCluster known) {
        if (kubernetes.isOneProcess()) {
            return firstNodesByAddress(kubernetes);
        }
        Map<String, String> addresses = new LinkedHashMap<>();
        for (String node : nodes(known)) {
            addresses.put(annotatedAddress(node).orElseGet(() -> address(cluster, namespace, node)), node);
        }
        return addresses;
    }

    /**
     * Like {@link #nodesByAddress}, for the first nodes of a cluster, whose names and addresses follow from its own
     * name.
     */
    static Map<String, String> firstNodesByAddress(KubernetesConnection kubernetes) {
        if (kubernetes.isOneProcess()) {
            return Map.of(InProcess.NODE, StorageNodes.node(kubernetes.cluster(), 0));
        }
        Map<String, String> addresses = new LinkedHashMap<>();
        for (int ordinal = 0; ordinal < FIRST_NODES; ordinal++) {
            String node = StorageNodes.node(kubernetes.cluster(), ordinal);
            addresses.put(address(kubernetes.cluster(), kubernetes.namespace(), node), node);
        }
        return addresses;
    }

    private Optional<String> annotatedAddress(String node) {
        return pods.getStore().list().stream()
                .filter(pod -> pod.getMetadata().getName().equals(node))
                .flatMap(pod -> Optional.ofNullable(pod.getMetadata().getAnnotations()).stream())
                .flatMap(annotations -> Optional.ofNullable(annotations.get(StorageNodes.SERVICE_ADDRESS)).stream())
                .findFirst();
    }

    private static String address(String cluster, String namespace, String node) {
        return StorageNodes.host(cluster, namespace, node) + ":" + StorageNodes.SERVICE_PORT;
    }

    /** Explains why the known state may be out of date; "" if it is not. */
    String trouble() {
        if (!volumes.hasSynced() || !clusters.hasSynced()) {
            return "the Kubernetes API has not answered since this server started: " + lastFailure;
        }
        return volumes.isWatching() && clusters.isWatching()
                ? ""
                : "the Kubernetes API does not answer; volumes and nodes are shown as it last reported them";
    }

    /**
     * Logs once when the Kubernetes API becomes unavailable, and once when it answers again. To be called regularly.
     */
    void logTrouble() {
        boolean troubled = !trouble().isEmpty();
        if (troubleLogged.compareAndSet(!troubled, troubled)) {
            if (troubled) {
                LOG.warn("{}", trouble());
            } else {
                LOG.info("the Kubernetes API answers again");
            }
        }
    }

    /** Waits briefly for a StorageCluster that this server has written. The annotation of autoscaling changes no generation. */
    void awaitSeen(StorageCluster written) {
        awaitSeen(written, this::cluster, DesiredNodes::of);
    }

    /** Waits briefly for a Volume that this server has written. Labels change no generation. */
    void awaitSeen(Volume written) {
        awaitSeen(written, () -> volume(written.getMetadata().getName()), VolumeResources::labels);
    }

    private <T extends HasMetadata> void awaitSeen(T written, Supplier<Optional<T>> watched, Function<T, ?> metadata) {
        long generation = written.getMetadata().getGeneration();
        await(
                () -> watched.get()
                        .filter(seen -> VolumeResources.sameObject(seen, written))
                        .filter(seen -> seen.getMetadata().getGeneration() == generation
                                ? metadata.apply(seen).equals(metadata.apply(written))
                                : seen.getMetadata().getGeneration() > generation)
                        .isPresent(),
                EVENT_WAIT);
    }

    /** Waits briefly until a Volume that this server has deleted is gone, or marked for deletion. */
    void awaitWithdrawn(Volume deleted) {
        String name = deleted.getMetadata().getName();
        forgetQuery(name);
        await(
                () -> volume(name)
                        .filter(seen ->
                                VolumeResources.sameObject(seen, deleted) && !VolumeResources.isBeingDeleted(seen))
                        .isEmpty(),
                EVENT_WAIT);
    }

    /** Waits until a condition holds, and evaluates it at every change. @return whether it holds */
    boolean await(BooleanSupplier condition, Duration wait) {
        long end = System.nanoTime() + wait.toNanos();
        lock.lock();
        try {
            while (!condition.getAsBoolean()) {
                long left = end - System.nanoTime();
                if (left <= 0) {
                    return false;
                }
                // Polls as well, because no event reports that a watch has reconnected.
                changed.awaitNanos(Math.min(left, TimeUnit.MILLISECONDS.toNanos(250)));
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            lock.unlock();
        }
    }

    private void signal() {
        lock.lock();
        try {
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private <T extends HasMetadata> ResourceEventHandler<T> handler(boolean affectsNodes) {
        return new ResourceEventHandler<>() {
            @Override
            public void onAdd(T added) {
                changed();
            }

            @Override
            public void onUpdate(T before, T after) {
                changed();
            }

            @Override
            public void onDelete(T deleted, boolean unknown) {
                changed();
            }

            private void changed() {
                failures.clear();
                if (affectsNodes) {
                    nodesChanged.run();
                }
                signal();
            }
        };
    }

    private boolean failed(String what, Throwable e, boolean retry) {
        String failure = KubernetesErrors.text(e);
        if (!retry) {
            LOG.info("cannot watch {}, so storage nodes are reached by their DNS names: {}", what, failure);
            return false;
        }
        lastFailure = failure;
        // The informer retries on its own; logs each reason once.
        if (!failure.equals(failures.put(what, failure))) {
            LOG.warn("cannot watch {} in Kubernetes; retrying: {}", what, failure);
        }
        return true;
    }

    private static boolean forbidden(Throwable e) {
        for (Throwable t = e; t != null; t = t.getCause()) {
            if (t instanceof KubernetesClientException k && k.getCode() == FORBIDDEN) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void close() {
        volumes.stop();
        clusters.stop();
        pods.stop();
    }

    /** Returns the rest of a wait that ends at a value of {@link System#nanoTime}; zero if it has ended. */
    static Duration timeLeft(long end) {
        return Duration.ofNanos(Math.max(0, end - System.nanoTime()));
    }
}
