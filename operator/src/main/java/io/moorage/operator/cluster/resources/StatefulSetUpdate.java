package io.moorage.operator.cluster.resources;

import io.fabric8.kubernetes.api.model.DeletionPropagation;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.operator.cluster.resources.Applier.ApplyResult;
import io.moorage.protocol.errors.Reason;
import java.math.BigDecimal;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a changed StatefulSet reaches Kubernetes, and how its disks grow.
 *
 * <p>Kubernetes accepts changes of a StatefulSet's replicas, template, updateStrategy, minReadySeconds, ordinals and
 * claim retention, and no others. In particular the size in volumeClaimTemplates cannot change (<a
 * href="https://github.com/kubernetes/kubernetes/issues/68737">kubernetes #68737</a>). To grow disks without stopping
 * storage nodes, the operator
 *
 * <ol>
 *   <li>asks for the new size in each existing PersistentVolumeClaim; Kubernetes enlarges the volume and its file
 *       system,
 *   <li>makes the StatefulSet release its claims, so that they are not collected with it,
 *   <li>deletes the StatefulSet but not its pods ({@code kubectl delete --cascade=orphan}),
 *   <li>creates it with the new size; Kubernetes lets it adopt the running pods.
 * </ol>
 *
 * <p>Each call makes one step, chosen by what is in Kubernetes, so that another operator can continue at any point.
 */
public enum StatefulSetUpdate {
    /** Kubernetes accepts the change as it is. */
    IN_PLACE,
    /** The template of claims grows: the StatefulSet has to be deleted and created around its pods. */
    RECREATE,
    /** The template of claims gets another class. The StatefulSet is recreated too, but its claims are replaced and not enlarged. */
    NEW_CLASS;

    public static final String STORAGE = "storage";

    private static final Logger LOG = LoggerFactory.getLogger(StatefulSetUpdate.class);
    private static final String RETAIN = "Retain";

    /** @throws UnappliableException the change is impossible while the pods and their data stay */
    static StatefulSetUpdate of(StatefulSet actual, StatefulSet desired) {
        StatefulSetSpec before = actual.getSpec();
        StatefulSetSpec after = desired.getSpec();
        requireUnchanged(desired, "serviceName", before.getServiceName(), after.getServiceName());
        requireUnchanged(
                desired, "podManagementPolicy", before.getPodManagementPolicy(), after.getPodManagementPolicy());
        requireUnchanged(
                desired,
                "selector",
                before.getSelector().getMatchLabels(),
                after.getSelector().getMatchLabels());
        requireUnchanged(desired, "volumeClaimTemplates", claimNames(before), claimNames(after));
        StatefulSetUpdate update = IN_PLACE;
        for (int i = 0; i < after.getVolumeClaimTemplates().size(); i++) {
            PersistentVolumeClaim oldClaim = before.getVolumeClaimTemplates().get(i);
            PersistentVolumeClaim newClaim = after.getVolumeClaimTemplates().get(i);
            String field = "volumeClaimTemplates[" + i + "].spec.";
            requireUnchanged(
                    desired,
                    field + "accessModes",
                    oldClaim.getSpec().getAccessModes(),
                    newClaim.getSpec().getAccessModes());
            int growth = bytes(size(newClaim)).compareTo(bytes(size(oldClaim)));
            if (growth < 0) {
                throw new UnappliableException(
                        Reason.STORAGE_CANNOT_SHRINK,
                        "spec.storage.size: disks of " + size(oldClaim) + " cannot shrink to " + size(newClaim)
                                + "; set it to at least " + size(oldClaim));
            }
            update = growth > 0 ? RECREATE : update;
        }
        return StorageClassChange.isAsked(actual, desired) ? NEW_CLASS : update;
    }

    private static List<String> claimNames(StatefulSetSpec spec) {
        return spec.getVolumeClaimTemplates().stream()
                .map(claim -> claim.getMetadata().getName())
                .toList();
    }

    private static void requireUnchanged(StatefulSet desired, String field, Object before, Object after) {
        if (!Objects.equals(before, after)) {
            throw new UnappliableException(
                    Reason.IMMUTABLE_FIELD,
                    ServerSideApply.name(desired) + ": spec." + field + " is " + before + ", not " + after
                            + ", and Kubernetes does not let it change while the pods and their data stay; set it back, or create a new"
                            + " StorageCluster and copy the data");
        }
    }

    /** The claims of a cluster's storage nodes, including those of removed nodes, as they are in Kubernetes. */
    static List<PersistentVolumeClaim> claims(KubernetesClient client, StatefulSet nodes) {
        return client.persistentVolumeClaims()
                .inNamespace(nodes.getMetadata().getNamespace())
                .withLabels(nodes.getSpec().getSelector().getMatchLabels())
                .list()
                .getItems();
    }

    /**
     * Raises the size of claims that are smaller than the StatefulSet's template asks for. Skips claims without a
     * volume, which cannot grow yet.
     *
     * @param claims of the cluster's storage nodes
     * @return whether a claim was changed
     * @throws UnappliableException a StorageClass does not allow volume expansion; then no claim was changed
     */
    static boolean expandClaims(KubernetesClient client, List<PersistentVolumeClaim> claims, StatefulSet desired) {
        PersistentVolumeClaim template =
                desired.getSpec().getVolumeClaimTemplates().get(0);
        return expandClaims(client, ownClaims(claims, desired), size(template), "spec.storage.size");
    }

    /** Leaves out claims that only have the labels of the StatefulSet, such as copies. */
    static List<PersistentVolumeClaim> ownClaims(List<PersistentVolumeClaim> claims, StatefulSet set) {
        String prefix =
                claimNames(set.getSpec()).get(0) + "-" + set.getMetadata().getName() + "-";
        return claims.stream()
                .filter(claim -> claim.getMetadata().getName().startsWith(prefix))
                .toList();
    }

    /** Enlarges the claims that are smaller than a size. @param field of the spec that asks for the size, for messages */
    public static boolean expandClaims(
            KubernetesClient client, List<PersistentVolumeClaim> claims, Quantity size, String field) {
        List<PersistentVolumeClaim> small = claims.stream()
                .filter(claim -> claim.getMetadata().getDeletionTimestamp() == null)
                .filter(claim -> claim.getStatus() != null
                        && "Bound".equals(claim.getStatus().getPhase()))
                .filter(claim -> bytes(size(claim)).compareTo(bytes(size)) < 0)
                .toList();
        checkStorageClasses(client, small, size, field);
        for (PersistentVolumeClaim claim : small) {
            LOG.info(
                    "Expanding PersistentVolumeClaim {} from {} to {}",
                    claim.getMetadata().getName(),
                    size(claim),
                    size);
            try {
                client.persistentVolumeClaims()
                        .inNamespace(claim.getMetadata().getNamespace())
                        .withName(claim.getMetadata().getName())
                        .patch(PatchContext.of(PatchType.JSON_MERGE), """
{"metadata":{"resourceVersion":"%s"},"spec":{"resources":{"requests":{"storage":"%s"}}}}""".formatted(
                                        claim.getMetadata().getResourceVersion(), size));
            } catch (KubernetesClientException e) {
                throw ServerSideApply.isRefusal(e) ? ServerSideApply.rejection(claim, e) : e;
            }
        }
        return !small.isEmpty();
    }

    public static Quantity size(PersistentVolumeClaim claim) {
        return claim.getSpec().getResources().getRequests().get(STORAGE);
    }

    private static BigDecimal bytes(Quantity quantity) {
        return quantity.getNumericalAmount();
    }

    private static void checkStorageClasses(
            KubernetesClient client, List<PersistentVolumeClaim> small, Quantity size, String field) {
        TreeSet<String> names = new TreeSet<>();
        small.forEach(claim -> {
            String name = claim.getSpec().getStorageClassName();
            names.add(name == null ? "" : name);
        });
        for (String name : names) {
            StorageClass found = name.isEmpty()
                    ? null
                    : client.storage().v1().storageClasses().withName(name).get();
            if (found == null || !Boolean.TRUE.equals(found.getAllowVolumeExpansion())) {
                throw new UnappliableException(
                        Reason.VOLUME_EXPANSION_NOT_SUPPORTED,
                        field + ": disks cannot grow to " + size + ", because "
                                + (found == null
                                        ? "their StorageClass '" + name + "' does not exist"
                                        : "StorageClass '" + name + "' does not have allowVolumeExpansion: true")
                                + "; add storage nodes, or set allowVolumeExpansion if the provisioner supports it");
            }
        }
    }

    /**
     * Deletes a StatefulSet but not its pods and claims. The pods keep running.
     *
     * @param actual as it is in Kubernetes, not in a cache
     * @param claims of the cluster's storage nodes, as they are in Kubernetes
     */
    static ApplyResult deleteStep(KubernetesClient client, StatefulSet actual, List<PersistentVolumeClaim> claims) {
        String name = ServerSideApply.name(actual);
        // Kubernetes would collect claims that the StatefulSet owns together with it.
        if (deletesClaims(actual)) {
            client.resource(actual)
                    .patch(
                            PatchContext.of(PatchType.JSON_MERGE),
                            "{\"spec\":{\"persistentVolumeClaimRetentionPolicy\":{\"whenDeleted\":\"" + RETAIN
                                    + "\"}}}");
            return ApplyResult.waiting(name + " will be recreated; first it has to retain its claims");
        }
        boolean observed = actual.getStatus() != null
                && Objects.equals(
                        actual.getStatus().getObservedGeneration(),
                        actual.getMetadata().getGeneration());
        if (!observed || claims.stream().anyMatch(claim -> owns(actual, claim))) {
            return ApplyResult.waiting(name + " will be recreated; waiting for Kubernetes to release its claims");
        }
        String message = name + " is being recreated around its pods, because spec.storage has changed";
        LOG.info(message);
        client.resource(actual)
                .withPropagationPolicy(DeletionPropagation.ORPHAN)
                .delete();
        return ApplyResult.waiting(message);
    }

    private static boolean deletesClaims(StatefulSet actual) {
        var policy = actual.getSpec().getPersistentVolumeClaimRetentionPolicy();
        return policy != null && policy.getWhenDeleted() != null && !RETAIN.equals(policy.getWhenDeleted());
    }

    private static boolean owns(StatefulSet actual, PersistentVolumeClaim claim) {
        return claim.getMetadata().getOwnerReferences().stream()
                .anyMatch(owner -> actual.getMetadata().getUid().equals(owner.getUid()));
    }
}
