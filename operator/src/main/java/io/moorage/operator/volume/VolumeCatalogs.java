package io.moorage.operator.volume;

import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.protocol.DaemonThreads;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;

/**
 * The {@link VolumeCatalog} of each storage cluster, kept for some seconds and shared by all volumes. At most one
 * thread queries the storage nodes of a cluster at a time. The others get the previous catalog, or none. Thread-safe.
 */
public final class VolumeCatalogs implements AutoCloseable {
    /** Groups are queried in parallel, so that the timeouts of those that do not answer do not add up. */
    private static final int PARALLEL_QUERIES = 16;

    private static final Duration MAX_AGE = Duration.ofSeconds(60);

    private static final Duration MAX_WAIT = Duration.ofSeconds(2);

    private static final class CachedCatalog {
        private final ReentrantLock refreshing = new ReentrantLock(true);
        private volatile VolumeCatalog catalog;
        private final AtomicLong invalidations = new AtomicLong();

        /** The invalidations that preceded the query of the catalog. Written after it. */
        private volatile long includedInvalidations;

        private boolean isFresh(Duration maxAge, Instant now) {
            boolean isValid = includedInvalidations == invalidations.get();
            VolumeCatalog current = catalog;
            return current != null
                    && isValid
                    && current.queriedAt().plus(maxAge).isAfter(now);
        }
    }

    private final Function<StorageCluster, VolumeOperations> operations;
    private final InstantSource clock;
    private final Part<CachedCatalog> catalogs;
    private final ReadWriteLock deletions = new ReentrantReadWriteLock();
    private final ExecutorService executor =
            Executors.newFixedThreadPool(PARALLEL_QUERIES, DaemonThreads.named("volume-catalogs"));

    public VolumeCatalogs(
            ClusterMemories memories, Function<StorageCluster, VolumeOperations> operations, InstantSource clock) {
        this.catalogs = memories.newPart();
        this.operations = operations;
        this.clock = clock;
    }

    /**
     * The write lock is held while a stored volume without a Volume is checked and deleted. The read lock is held while a stored volume is
     * found or created for a Volume. So no Volume adopts data that is being deleted.
     */
    ReadWriteLock deletions() {
        return deletions;
    }

    VolumeOperations operations(StorageCluster cluster) {
        return operations.apply(cluster);
    }

    /** A catalog of at most this age. Empty if another thread is querying the storage nodes: try again soon. */
    Optional<VolumeCatalog> fresh(StorageCluster cluster, Duration maxAge) {
        CachedCatalog cached = cached(cluster);
        return refresh(cluster, cached, maxAge) ? Optional.of(cached.catalog) : Optional.empty();
    }

    /** Queries the storage nodes now. It first waits up to 2 s for another thread's query, so that a busy caller cannot shut out the others. */
    Optional<VolumeCatalog> current(StorageCluster cluster) {
        CachedCatalog cached = cached(cluster);
        if (!Uninterruptibles.tryLockUninterruptibly(cached.refreshing, MAX_WAIT)) {
            return Optional.empty();
        }
        try {
            return fresh(cluster, Duration.ZERO);
        } finally {
            cached.refreshing.unlock();
        }
    }

    /** As {@link #fresh}, but returns a catalog of up to 60 s rather than none. */
    Optional<VolumeCatalog> recent(StorageCluster cluster, Duration maxAge) {
        CachedCatalog cached = cached(cluster);
        if (refresh(cluster, cached, maxAge)) {
            return Optional.of(cached.catalog);
        }
        return Optional.ofNullable(cached.catalog)
                .filter(catalog -> catalog.queriedAt().plus(MAX_AGE).isAfter(clock.instant()));
    }

    /** The latest catalog of any age. Queries nothing. */
    Optional<VolumeCatalog> latest(HasMetadata cluster) {
        return Optional.ofNullable(cached(cluster).catalog);
    }

    /** @return whether the catalog is fresh now */
    private boolean refresh(StorageCluster cluster, CachedCatalog cached, Duration maxAge) {
        if (cached.isFresh(maxAge, clock.instant())) {
            return true;
        }
        if (!cached.refreshing.tryLock()) {
            return false;
        }
        try {
            if (!cached.isFresh(maxAge, clock.instant())) {
                long invalidations = cached.invalidations.get();
                cached.catalog = VolumeCatalog.query(operations(cluster), clock.instant(), executor);
                cached.includedInvalidations = invalidations;
            }
            return true;
        } finally {
            cached.refreshing.unlock();
        }
    }

    /** Makes the next reader query the storage nodes, because something changed that the catalog does not contain. */
    void invalidate(HasMetadata cluster) {
        cached(cluster).invalidations.incrementAndGet();
    }

    private CachedCatalog cached(HasMetadata cluster) {
        return catalogs.get(cluster, CachedCatalog::new);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
