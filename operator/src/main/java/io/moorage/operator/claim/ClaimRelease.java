package io.moorage.operator.claim;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.util.concurrent.Striped;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.Volume;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Ends the access of claims: deletes the StorageUser, makes the bucket private, and keeps or deletes the Volume. The claim of a namespace
 * without a rule keeps both, and its user is suspended.
 *
 * <p>Claims have no finalizer, so that their deletion never waits for the operator. To notice the deletions that it has missed, this class
 * is also a reconciler of StorageClusters. It changes nothing in them. Thread-safe.
 */
@ControllerConfiguration(name = "bucketclaim-release")
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
@NullMarked
public final class ClaimRelease implements Reconciler<StorageCluster> {
    /** Also bounds how long the key of a deleted claim works after a backup tool has restored its user. */
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private static final int LOCKS = 64;

    private final KubernetesClient kubernetes;
    private final Striped<Lock> locks = Striped.lock(LOCKS);

    /** The UIDs of the claims whose own rounds will handle their deletion, by NAMESPACE/NAME. Only those rounds know the last policy. */
    private final Map<String, String> followed = new ConcurrentHashMap<>();

    /** The UIDs of the claims for which this process may have created or bound something. */
    private final Set<String> bound = ConcurrentHashMap.newKeySet();

    public ClaimRelease(KubernetesClient kubernetes) {
        this.kubernetes = kubernetes;
    }

    /** Returns the lock that is held while Volumes or users of a namespace are counted and added, and while its Volumes are released. */
    Lock lock(String team) {
        return locks.get(team);
    }

    void follow(BucketClaim claim) {
        String uid = claim.getMetadata().getUid();
        String former = followed.put(Cache.metaNamespaceKeyFunc(claim), uid);
        if (former != null && !former.equals(uid)) {
            bound.remove(former);
        }
    }

    /** To be called before anything is created or bound for the claim. */
    void noteBinding(BucketClaim claim) {
        bound.add(claim.getMetadata().getUid());
    }

    /**
     * Asks Kubernetes for the users and then the Volume of a claim, if the caches may lack what its rounds have written.
     *
     * @param cached the names of the objects that the caches show as this claim's
     */
    List<HasMetadata> readRecent(BucketClaim claim, Set<String> cached) {
        if (!bound.contains(claim.getMetadata().getUid())) {
            return List.of();
        }
        String namespace = claim.getSpec().clusterRef().namespace();
        List<String> buckets = ClaimMark.bucketNames(
                claim.getMetadata().getNamespace(), claim.getMetadata().getName());
        return Stream.<Resource<? extends HasMetadata>>concat(
                        ClaimMark.userNames(claim).stream()
                                .filter(name -> !cached.contains(name))
                                .map(kubernetes.resources(StorageUser.class).inNamespace(namespace)::withName),
                        buckets.stream()
                                .filter(name -> !cached.contains(name))
                                .map(kubernetes.resources(Volume.class).inNamespace(namespace)::withName))
                .<HasMetadata>flatMap(resource -> Stream.ofNullable(resource.get()))
                .toList();
    }

    void stopFollowing(BucketClaim claim) {
        Optional.ofNullable(followed.remove(Cache.metaNamespaceKeyFunc(claim))).ifPresent(bound::remove);
    }

    @Override
    public UpdateControl<StorageCluster> reconcile(StorageCluster cluster, Context<StorageCluster> context) {
        // Each object is younger than its claim, so the claims are listed last.
        List<HasMetadata> objects = list(cluster.getMetadata().getNamespace(), ClaimMark.NAMESPACE_LABEL);
        Set<String> known = new HashSet<>(followed.values());
        objects.removeIf(object -> ClaimMark.claimUid(object).isEmpty() || known.contains(ClaimMark.claimUid(object)));
        if (!objects.isEmpty()) {
            Set<String> claims = kubernetes.resources(BucketClaim.class).inAnyNamespace().list().getItems().stream()
                    .map(claim -> claim.getMetadata().getUid())
                    .collect(Collectors.toCollection(HashSet::new));
            claims.addAll(followed.values());
            keepAll(objects.stream().filter(object -> !claims.contains(ClaimMark.claimUid(object))));
        }
        return UpdateControl.<StorageCluster>noUpdate().rescheduleAfter(INTERVAL);
    }

    /** Asks Kubernetes for StorageUsers and Volumes, in that order. */
    List<HasMetadata> list(String namespace, String labelSelector) {
        List<HasMetadata> objects = new ArrayList<>();
        for (var type : List.of(StorageUser.class, Volume.class)) {
            objects.addAll(kubernetes
                    .resources(type)
                    .inNamespace(namespace)
                    .withLabelSelector(labelSelector)
                    .list()
                    .getItems());
        }
        return objects;
    }

    /**
     * Releases objects, and keeps their data. That is also right for a claim whose deletion the operator has missed, because the team may
     * have set Retain just before.
     */
    void keepAll(Stream<HasMetadata> objects) {
        changeAll(objects, object -> release(object, DeletionPolicy.RETAIN));
    }

    /** Suspends users, and makes buckets private and safe from deletion, until their namespace is admitted again. */
    void withdrawAll(BucketClaim claim, Stream<HasMetadata> objects) {
        changeAll(objects, object -> {
            if (object instanceof StorageUser user) {
                suspend(claim, user);
            } else if (object instanceof Volume volume
                    && (!ClaimMark.isWithdrawn(volume) || PublicPolicy.isIn(volume))) {
                ObjectNode patch = privateWith(DeletionPolicy.RETAIN, volume);
                patch.withObject("/metadata/annotations").put(ClaimMark.WITHDRAWN, "true");
                patch(volume, patch);
            }
        });
    }

    /** The team can still revoke its key. An administrator's suspension gets no mark, and so outlasts the withdrawal. */
    private void suspend(BucketClaim claim, StorageUser user) {
        ObjectNode patch = ClaimedUsers.rotationPatch(claim, user);
        if (!Boolean.TRUE.equals(user.getSpec().suspended())) {
            patch.withObject("/spec").put("suspended", true);
            patch.withObject("/metadata/annotations").put(ClaimMark.WITHDRAWN, "true");
        }
        if (!patch.isEmpty()) {
            patch(user, patch);
        }
    }

    /** One refusal does not hold up the other objects. */
    private static void changeAll(Stream<HasMetadata> objects, Consumer<HasMetadata> change) {
        KubernetesClientException failure = null;
        for (HasMetadata object : objects.toList()) {
            try {
                change.accept(object);
            } catch (KubernetesClientException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * Releases a StorageUser or a Volume, unless another claim uses it by now.
     *
     * @return whether a bucket is kept from now on
     */
    boolean release(HasMetadata object, DeletionPolicy policy) {
        Optional<ClaimMark> mark = ClaimMark.of(object);
        if (mark.isEmpty() || ClaimMark.claimUid(object).isEmpty()) {
            return false;
        }
        if (!(object instanceof Volume seen)) {
            Resource<StorageUser> user = kubernetes.resource((StorageUser) object);
            Optional.ofNullable(user.get()).ifPresent(present -> keepRestrictions(present, mark.get()));
            user.delete();
            return false;
        }
        Lock lock = lock(mark.get().namespace());
        lock.lock();
        try {
            Volume volume = kubernetes.resource(seen).get();
            return volume != null
                    && ClaimMark.claimUid(volume).equals(ClaimMark.claimUid(seen))
                    && releaseVolume(volume, policy);
        } finally {
            lock.unlock();
        }
    }

    /** Moves an administrator's suspension and rate limits to a user without rights, so that a team cannot shed them with its claim. */
    private void keepRestrictions(StorageUser user, ClaimMark mark) {
        boolean isSuspended = ClaimMark.isSuspendedByAdministrator(user);
        if (!isSuspended && user.getSpec().rateLimits() == null) {
            return;
        }
        StorageUser keeper = new StorageUser();
        keeper.setMetadata(new ObjectMetaBuilder()
                .withNamespace(user.getMetadata().getNamespace())
                .withName(ClaimMark.keeperName(
                        mark.namespace(), user.getMetadata().getName()))
                .withLabels(mark.labels())
                .build());
        keeper.setSpec(StorageUserSpecBuilder.builder()
                .clusterRef(user.getSpec().clusterRef())
                .suspended(isSuspended)
                .rateLimits(user.getSpec().rateLimits())
                .build());
        kubernetes.resource(keeper).createOr(existing -> keeper);
    }

    private boolean releaseVolume(Volume volume, DeletionPolicy policy) {
        boolean isKept = policy == DeletionPolicy.RETAIN || ClaimMark.isWithdrawn(volume);
        ObjectNode patch = privateWith(isKept ? DeletionPolicy.RETAIN : DeletionPolicy.DELETE, volume);
        if (isKept) {
            patch.withObject("/metadata/annotations")
                    .putNull(ClaimMark.CLAIM_UID)
                    .putNull(ClaimMark.WITHDRAWN);
        }
        if (isKept || PublicPolicy.isIn(volume) || volume.getSpec().deletionPolicy() != DeletionPolicy.DELETE) {
            patch(volume, patch);
        }
        if (!isKept) {
            kubernetes.resource(volume).delete();
        }
        return isKept;
    }

    /** Returns a patch that sets the deletion policy, and takes back publicRead. */
    private static ObjectNode privateWith(DeletionPolicy policy, Volume volume) {
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        patch.withObject("/spec").put("deletionPolicy", policy == DeletionPolicy.RETAIN ? "Retain" : "Delete");
        if (PublicPolicy.isIn(volume)) {
            patch.withObject("/spec").put("policy", PublicPolicy.without(volume));
        }
        return patch;
    }

    /** Merges a patch into an object. Kubernetes answers 409 if the object has changed since it was read. */
    <R extends HasMetadata> R patch(R object, ObjectNode patch) {
        patch.withObject("/metadata")
                .put("resourceVersion", object.getMetadata().getResourceVersion());
        return kubernetes.resource(object).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
    }
}
