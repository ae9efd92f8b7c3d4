package io.moorage.operator.claim;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.NamespaceShare;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.operator.volume.StoredVolumes;
import io.moorage.operator.volume.StoredVolumes.StoredVolume;
import io.moorage.protocol.errors.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes checking a namespace's limits and adding to its share one step. A cache may refuse a claim, so that refused claims cost no
 * requests. To admit one, this class asks the storage nodes, and Kubernetes for all that the caches may lack. Thread-safe.
 */
@NullMarked
final class ClaimAdmission {
    private static final Duration SHARE_LIFETIME = Duration.ofSeconds(1);

    /** A change that adds to what a namespace holds. */
    interface Addition<R> {
        R make(NamespaceLedger ledger) throws ClaimRefusedException;
    }

    /** A change that gives a claim what its namespace holds already. */
    interface Binding<R> {
        R make() throws ClaimRefusedException;
    }

    private final KubernetesClient kubernetes;
    private final ClaimCaches caches;
    private final StoredVolumes stored;
    private final ClaimRelease release;
    private final TeamObjects teams;

    /** By the UIDs of a cluster and a namespace. */
    private final Cache<List<String>, NamespaceShare> shares = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(SHARE_LIFETIME)
            .build();

    ClaimAdmission(KubernetesClient kubernetes, ClaimCaches caches, StoredVolumes stored, ClaimRelease release) {
        this.kubernetes = kubernetes;
        this.caches = caches;
        this.stored = stored;
        this.release = release;
        this.teams = new TeamObjects(kubernetes, release);
    }

    /** Returns the share for a claim's status. Counting reads all claims of the namespace, so routine rounds share the count of the last second. */
    Optional<NamespaceShare> recentShare(ClaimPermit permit, boolean isRoutine) {
        List<String> key = List.of(permit.cluster().getMetadata().getUid(), permit.namespaceUid());
        return Optional.ofNullable(isRoutine ? shares.getIfPresent(key) : null).or(() -> {
            Optional<NamespaceShare> counted = recentLedger(permit).map(NamespaceLedger::share);
            counted.ifPresent(share -> shares.put(key, share));
            return counted;
        });
    }

    /** Returns the ledger by the caches; empty if the storage nodes have not been asked yet. */
    private Optional<NamespaceLedger> recentLedger(ClaimPermit permit) {
        return stored.recent(permit.cluster())
                .map(volumes -> new NamespaceLedger(
                        permit,
                        only(Volume.class, caches.volumesOf(permit.namespace()), permit),
                        only(StorageUser.class, caches.usersOf(permit.namespace()), permit),
                        volumes));
    }

    /** Makes the addition if the claim fits the limits. */
    <R> R admit(BucketClaim claim, ClaimPermit permit, Addition<R> addition) throws ClaimRefusedException {
        recentLedger(permit).orElseThrow(ClaimAdmission::postponed).checkFits(claim);
        return whileCurrent(claim, permit, () -> {
            List<HasMetadata> objects = teams.find(
                    permit, caches.objectsOf(permit.namespace()).filter(object -> isInCluster(object, permit)));
            // Asked last, so that the data of a Volume that has just been deleted is complete.
            List<StoredVolume> volumes = stored.current(
                            permit.cluster(), permit.mark(claim).bucketNames())
                    .orElseThrow(ClaimAdmission::postponed);
            NamespaceLedger ledger = new NamespaceLedger(
                    permit, only(Volume.class, objects, permit), only(StorageUser.class, objects, permit), volumes);
            ledger.checkFits(claim);
            expectWrites(claim, permit);
            return addition.make(ledger);
        });
    }

    /** Makes the binding if the claim and its namespace still exist. */
    <R> R confirm(BucketClaim claim, ClaimPermit permit, Binding<R> binding) throws ClaimRefusedException {
        return whileCurrent(claim, permit, () -> {
            expectWrites(claim, permit);
            return binding.make();
        });
    }

    /** The user of a claim with a bucket counts towards no limit. */
    private void expectWrites(BucketClaim claim, ClaimPermit permit) {
        release.noteBinding(claim);
        if (claim.getSpec().source() == null) {
            teams.expectWrites(permit, Volume.class, permit.mark(claim).bucketNames());
        } else {
            teams.expectWrites(permit, StorageUser.class, List.of(ClaimMark.userName(claim)));
        }
    }

    /** The caches may pair a new claim with a deleted namespace. */
    private <R> R whileCurrent(BucketClaim claim, ClaimPermit permit, Binding<R> binding) throws ClaimRefusedException {
        Lock lock = release.lock(permit.namespace());
        lock.lock();
        try {
            if (!hasUid(kubernetes.namespaces().withName(permit.namespace()).get(), permit.namespaceUid())
                    || !hasUid(
                            kubernetes.resource(claim).get(),
                            claim.getMetadata().getUid())) {
                throw postponed();
            }
            return binding.make();
        } finally {
            lock.unlock();
        }
    }

    private static boolean hasUid(@Nullable HasMetadata object, String uid) {
        return object != null && uid.equals(object.getMetadata().getUid());
    }

    private static <R> List<R> only(Class<R> type, List<? extends HasMetadata> objects, ClaimPermit permit) {
        return objects.stream()
                .filter(object -> type.isInstance(object) && isInCluster(object, permit))
                .map(type::cast)
                .toList();
    }

    private static boolean isInCluster(HasMetadata object, ClaimPermit permit) {
        return permit.clusterNamespace().equals(object.getMetadata().getNamespace());
    }

    static ClaimRefusedException postponed() {
        return new ClaimRefusedException(
                Reason.CLUSTER_NOT_READY,
                "the operator waits for the StorageCluster, to count what the namespace stores; if this lasts, ask an"
                        + " administrator");
    }

    static ClaimRefusedException nameTaken(String bucket) {
        return new ClaimRefusedException(
                Reason.BUCKET_NAME_TAKEN,
                "the bucket name " + bucket + " belongs to other data, such as that of an"
                        + " earlier namespace of this name; give the claim another name, or ask an administrator");
    }
}
