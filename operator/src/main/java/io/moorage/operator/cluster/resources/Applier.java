package io.moorage.operator.cluster.resources;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.OperatorException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.processing.dependent.kubernetes.SSABasedGenericKubernetesResourceMatcher;
import io.moorage.operator.cluster.resources.ClusterResources.HashedObject;
import io.moorage.operator.common.Names;
import io.moorage.protocol.errors.Reason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings objects in Kubernetes to their desired state by server-side apply. One instance serves all clusters.
 * Thread-safe.
 *
 * <p>An object that already has the desired state is not written. Fields of ours that another client changed are reset;
 * fields of other field managers stay. An object that belongs to something else is never changed or removed.
 *
 * <p><b>Reads.</b> Objects come from the informer caches of the reconciler's event sources; a type without an event
 * source costs a request each time. A cached object may be out of date, which costs at most a write that changes
 * nothing. A miss in the cache proves nothing, because it holds only labelled objects, so that Kubernetes is asked.
 *
 * <p><b>Comparison.</b> Java Operator SDK's matcher compares the fields that we own. It takes some equal values for
 * different, such as two spellings of a quantity (<a
 * href="https://github.com/operator-framework/java-operator-sdk/issues/2249">java-operator-sdk #2249</a>). {@link
 * #appliedStates} remembers what was applied at which resourceVersion, which ends such a loop after one write and saves
 * most comparisons.
 */
public final class Applier {
    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);

    /** What {@link #apply} or {@link #remove} did. */
    public enum ApplyAction {
        /** The object has the desired state; nothing was written. */
        UNCHANGED,
        CREATED,
        CHANGED,
        REMOVED,
        /**
         * One step of several was made, or Kubernetes is still at work. Apply again in a second or when the object
         * changes.
         */
        WAITING
    }

    /** @param message for WAITING: what has to happen first; otherwise "" */
    public record ApplyResult(ApplyAction action, String message) {
        private static ApplyResult of(ApplyAction action) {
            return new ApplyResult(action, "");
        }

        static ApplyResult waiting(String message) {
            return new ApplyResult(ApplyAction.WAITING, message);
        }
    }

    /** By the uids of the objects. */
    private final Cache<String, AppliedState> appliedStates =
            Caffeine.newBuilder().executor(Runnable::run).maximumSize(20_000).build();

    private final Set<Class<? extends HasMetadata>> watchedTypes;

    /** @param watchedTypes types whose event sources hold every object of a cluster */
    public Applier(Set<Class<? extends HasMetadata>> watchedTypes) {
        this.watchedTypes = Set.copyOf(watchedTypes);
    }

    /** As {@link #apply(HashedObject, Context)}, for an object that was not hashed before. */
    ApplyResult apply(HasMetadata desired, Context<?> context) {
        return apply(HashedObject.of(desired), context);
    }

    /**
     * Applies one object.
     *
     * @param hashed an object of {@link ClusterResources}
     * @throws UnappliableException the object cannot be applied until a user changes something
     * @throws io.fabric8.kubernetes.client.KubernetesClientException Kubernetes cannot apply it now
     */
    public ApplyResult apply(HashedObject hashed, Context<?> context) {
        return apply(hashed, find(hashed.object(), context), context);
    }

    /** As {@link #apply(HashedObject, Context)}, for a caller that has just read the object from Kubernetes. */
    public ApplyResult apply(HashedObject hashed, Optional<HasMetadata> found, Context<?> context) {
        try {
            return reach(hashed, found, context);
        } catch (KubernetesClientException e) {
            // The steps around the write change and delete objects too.
            throw ServerSideApply.isRefusal(e) ? ServerSideApply.rejection(hashed.object(), e) : e;
        }
    }

    private ApplyResult reach(HashedObject hashed, Optional<HasMetadata> found, Context<?> context) {
        HasMetadata desired = hashed.object();
        if (found.isEmpty()) {
            return create(hashed, context);
        }
        HasMetadata actual = found.get();
        Optional<ApplyResult> obstacle = obstacle(actual, desired);
        if (obstacle.isPresent()) {
            return obstacle.get();
        }
        // Throws if Kubernetes would reject the StatefulSet: then the claims must keep their size.
        if (desired instanceof StatefulSet set
                && StatefulSetUpdate.of((StatefulSet) actual, set) == StatefulSetUpdate.NEW_CLASS) {
            return recreate(set, context.getClient());
        }
        boolean expanded = desired instanceof StatefulSet set && expandClaims(set, context);
        if (new AppliedState(actual, hashed.hash())
                .equals(appliedStates.getIfPresent(actual.getMetadata().getUid()))) {
            return ApplyResult.of(expanded ? ApplyAction.CHANGED : ApplyAction.UNCHANGED);
        }
        if (matches(actual, desired, context)) {
            remember(actual, hashed.hash());
            return ApplyResult.of(expanded ? ApplyAction.CHANGED : ApplyAction.UNCHANGED);
        }
        return change(actual, hashed, context);
    }

    /**
     * Removes an object if it exists and belongs to the cluster.
     *
     * @param obsolete with its type, name and owner
     * @throws UnappliableException Kubernetes refuses the deletion
     */
    public ApplyResult remove(HasMetadata obsolete, Context<?> context) {
        // The caches of watched types hold everything that belongs to the cluster, and nothing else is removed.
        Optional<HasMetadata> found = (watchedTypes.contains(obsolete.getClass())
                        ? findCached(obsolete, context)
                        : find(obsolete, context))
                .filter(actual -> Ownership.isSame(actual, obsolete))
                .filter(actual -> actual.getMetadata().getDeletionTimestamp() == null);
        found.ifPresent(
                actual -> ServerSideApply.delete(actual, context.getClient().resource(actual)::delete));
        return ApplyResult.of(found.isPresent() ? ApplyAction.REMOVED : ApplyAction.UNCHANGED);
    }

    private ApplyResult create(HashedObject hashed, Context<?> context) {
        HasMetadata desired = hashed.object();
        if (desired instanceof StatefulSet set) {
            // A former StatefulSet may have left claims behind, and they may be smaller or of another class.
            List<PersistentVolumeClaim> claims = StatefulSetUpdate.claims(context.getClient(), set);
            if (StorageClassChange.deleteFormerClaims(context.getClient(), set, claims)) {
                return ApplyResult.waiting("the unbound claims of the former StorageClass are being deleted");
            }
            StatefulSetUpdate.expandClaims(context.getClient(), claims, set);
        }
        LOG.info("Creating {}", ServerSideApply.name(desired));
        remember(write(desired, context), hashed.hash());
        return ApplyResult.of(ApplyAction.CREATED);
    }

    private ApplyResult change(HasMetadata actual, HashedObject hashed, Context<?> context) {
        HasMetadata desired = hashed.object();
        KubernetesClient client = context.getClient();
        if (desired instanceof StatefulSet set
                && StatefulSetUpdate.of((StatefulSet) actual, set) == StatefulSetUpdate.RECREATE) {
            return recreate(set, client);
        }
        if (desired instanceof Deployment deployment) {
            ServerSideApply.releaseReplicas(client, (Deployment) actual, deployment, fieldManager(context));
        }
        HasMetadata applied = write(desired, context);
        remember(applied, hashed.hash());
        boolean unchanged = applied.getMetadata()
                .getResourceVersion()
                .equals(actual.getMetadata().getResourceVersion());
        if (!unchanged) {
            LOG.info("Changed {}", ServerSideApply.name(desired));
        }
        return ApplyResult.of(unchanged ? ApplyAction.UNCHANGED : ApplyAction.CHANGED);
    }

    /** Why the object must not be written now; empty if it may be. */
    private static Optional<ApplyResult> obstacle(HasMetadata actual, HasMetadata desired) {
        String name = ServerSideApply.name(desired);
        if (actual.getMetadata().getDeletionTimestamp() != null) {
            return Optional.of(ApplyResult.waiting(
                    name + " is being deleted; the operator creates it again when Kubernetes has finished"));
        }
        if (Ownership.isSame(actual, desired) || Ownership.isOrphan(actual, desired)) {
            return Optional.empty();
        }
        if (Ownership.isOfDeletedCluster(actual, desired)) {
            return Optional.of(ApplyResult.waiting(name
                    + " belongs to a deleted StorageCluster of the same name; waiting for Kubernetes to delete it"));
        }
        throw new UnappliableException(
                Reason.NAME_TAKEN,
                name + " exists and does not belong to this StorageCluster; rename it, delete it, or give the"
                        + " StorageCluster another name");
    }

    private static boolean expandClaims(StatefulSet desired, Context<?> context) {
        Set<PersistentVolumeClaim> cached = context.getSecondaryResources(PersistentVolumeClaim.class);
        List<PersistentVolumeClaim> claims =
                cached.isEmpty() ? StatefulSetUpdate.claims(context.getClient(), desired) : List.copyOf(cached);
        return StatefulSetUpdate.expandClaims(context.getClient(), claims, desired);
    }

    /** Reads the StatefulSet from Kubernetes, because a decision to delete it must not rest on a cache. */
    private static ApplyResult recreate(StatefulSet desired, KubernetesClient client) {
        StatefulSet actual = client.resource(desired).get();
        if (actual == null || actual.getMetadata().getDeletionTimestamp() != null) {
            return ApplyResult.waiting(ServerSideApply.name(desired) + " is being recreated");
        }
        if (StatefulSetUpdate.of(actual, desired) == StatefulSetUpdate.IN_PLACE) {
            return ApplyResult.waiting(ServerSideApply.name(desired) + " has been recreated");
        }
        List<PersistentVolumeClaim> claims = StatefulSetUpdate.claims(client, desired);
        StorageClassChange.check(client, actual, desired, claims);
        return StatefulSetUpdate.deleteStep(client, actual, claims);
    }

    private static boolean matches(HasMetadata actual, HasMetadata desired, Context<?> context) {
        try {
            return SSABasedGenericKubernetesResourceMatcher.<HasMetadata>getInstance()
                    .matches(actual, desired, context);
        } catch (IllegalStateException | OperatorException e) {
            // The matcher did not understand the managed fields. Applying is always correct, and changes nothing if
            // nothing differs.
            LOG.debug("Cannot compare {}", ServerSideApply.name(desired), e);
            return false;
        }
    }

    private static HasMetadata write(HasMetadata desired, Context<?> context) {
        return ServerSideApply.apply(context.getClient(), desired, fieldManager(context));
    }

    private static String fieldManager(Context<?> context) {
        return context.getControllerConfiguration().fieldManager();
    }

    /** The object of the same type, namespace and name, from a cache or else from Kubernetes. */
    private static Optional<HasMetadata> find(HasMetadata wanted, Context<?> context) {
        return findCached(wanted, context)
                .or(() ->
                        Optional.ofNullable(context.getClient().resource(wanted).get()));
    }

    private static Optional<HasMetadata> findCached(HasMetadata wanted, Context<?> context) {
        return context.getSecondaryResources(wanted.getClass()).stream()
                .filter(object -> object.getMetadata()
                                .getName()
                                .equals(wanted.getMetadata().getName())
                        && object.getMetadata()
                                .getNamespace()
                                .equals(wanted.getMetadata().getNamespace()))
                .map(HasMetadata.class::cast)
                .findFirst();
    }

    /** Who controls an object, by its owner references. */
    private static final class Ownership {
        /** Whether both objects have the same controller. */
        static boolean isSame(HasMetadata actual, HasMetadata desired) {
            return controller(actual)
                    .map(OwnerReference::getUid)
                    .equals(controller(desired).map(OwnerReference::getUid));
        }

        /** Whether the object belongs to a deleted cluster of the same name: Kubernetes is about to collect it. */
        static boolean isOfDeletedCluster(HasMetadata actual, HasMetadata desired) {
            OwnerReference ours = controller(desired).orElseThrow();
            return controller(actual)
                    .filter(owner -> !owner.getUid().equals(ours.getUid())
                            && owner.getKind().equals(ours.getKind())
                            && owner.getName().equals(ours.getName()))
                    .isPresent();
        }

        /**
         * Whether the operator created the object for a cluster of this name, and the owner was deleted with
         * {@code --cascade=orphan}: then the new cluster adopts it.
         */
        static boolean isOrphan(HasMetadata actual, HasMetadata desired) {
            Map<String, String> labels = actual.getMetadata().getLabels();
            return controller(actual).isEmpty()
                    && labels != null
                    && Names.OPERATOR.equals(labels.get(Names.MANAGED_BY))
                    && desired.getMetadata()
                            .getLabels()
                            .get(Names.CLUSTER_LABEL)
                            .equals(labels.get(Names.CLUSTER_LABEL));
        }

        private static Optional<OwnerReference> controller(HasMetadata object) {
            return object.getMetadata().getOwnerReferences().stream()
                    .filter(owner -> Boolean.TRUE.equals(owner.getController()))
                    .findFirst();
        }
    }

    /** An object had the state with this hash at this resourceVersion. */
    private record AppliedState(String resourceVersion, String hash) {
        AppliedState(HasMetadata object, String hash) {
            this(object.getMetadata().getResourceVersion(), hash);
        }
    }

    private void remember(HasMetadata object, String hash) {
        appliedStates.put(object.getMetadata().getUid(), new AppliedState(object, hash));
    }
}
