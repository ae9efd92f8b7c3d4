package io.moorage.operator.common;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.AddedDenials;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.PolicyText;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.protocol.errors.Reason;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Adds each Deny of a volume to the policy of its clone or restored copy. That happens once, before the status names the copy, so no
 * client sees the data without them. {@link AddedDenials} keeps them when a manifest overwrites the policy. The copy gets the default
 * encryption, Block Public Access, versioning, Object Lock and the time from which ACLs count in the same way.
 */
@NullMarked
public final class CopiedDenials {
    private CopiedDenials() {}

    /** Tells the author of a manifest that statements count which its policy lacks. */
    public static void reportKept(EventRecorder events, Volume volume) {
        if (volume.unreadable().isEmpty()
                && !Objects.equals(AddedDenials.policy(volume), volume.getSpec().policy())) {
            events.normal(
                    volume,
                    Reason.DENY_KEPT,
                    "spec.policy lacks a Deny that came with the volume's data, and that Deny stays in effect; to end it, remove the annotation "
                            + AddedDenials.ANNOTATION);
        }
    }

    /** Returns the policy that the copy needs; empty if it has the statements, or has declined them. */
    public static Optional<String> findPolicy(Volume copy, @Nullable String sourcePolicy, String source) {
        String own = AddedDenials.policy(copy);
        return Optional.ofNullable(
                        PolicyText.withDenials(own, copy.getMetadata().getName(), sourcePolicy, source))
                .filter(policy -> !declines(copy) && !policy.equals(own));
    }

    /**
     * Patches the copy, unless it has the statements or has declined them.
     *
     * @return whether the copy has changed, so that this round is out of date
     * @throws KubernetesClientException with code 409 if another client has changed it, and 422 if the policy gets too long
     */
    public static boolean add(KubernetesClient kubernetes, Volume copy, @Nullable String sourcePolicy, String source) {
        Optional<String> policy = findPolicy(copy, sourcePolicy, source);
        if (policy.isEmpty()) {
            return false;
        }
        patch(
                kubernetes,
                copy,
                Collections.singletonMap(AddedDenials.ANNOTATION, AddedDenials.afterAddition(copy, policy.get())),
                Map.of("policy", policy.get()));
        return true;
    }

    /** As {@link #add}, for the default encryption and Block Public Access. The copy's own setting of either wins. */
    public static boolean addS3Protection(KubernetesClient kubernetes, Volume copy, @Nullable S3Settings source) {
        if (source == null || declines(copy)) {
            return false;
        }
        S3Settings own = copy.getSpec().s3();
        Map<String, Object> missing = new HashMap<>();
        if (source.encryption() != null && (own == null || own.encryption() == null)) {
            missing.put("encryption", source.encryption());
        }
        if (source.publicAccessBlock() != null && (own == null || own.publicAccessBlock() == null)) {
            missing.put("publicAccessBlock", source.publicAccessBlock());
        }
        if (missing.isEmpty()) {
            return false;
        }
        patch(kubernetes, copy, Map.of(), Map.of("s3", missing));
        return true;
    }

    /** As {@link #add}, for the source's {@link VolumeMarks#ACLS_SINCE}. The copy has the ACLs of objects, also those that do not count. */
    public static boolean addAclsSince(KubernetesClient kubernetes, Volume copy, Instant since) {
        if (declines(copy)
                || !VolumeMarks.time(copy, VolumeMarks.ACLS_SINCE)
                        .orElse(Instant.EPOCH)
                        .isBefore(since)) {
            return false;
        }
        patch(kubernetes, copy, Collections.singletonMap(VolumeMarks.ACLS_SINCE, since.toString()), Map.of());
        return true;
    }

    /**
     * As {@link #add}, for the versioning and the Object Lock that the versions in a backup need. The copy's own setting wins, unless it
     * is off.
     *
     * @param versioning a value of {@code spec.versioning}; "" if the backup needs neither
     * @param objectLock {@code spec.objectLock} as JSON; "" if it was not enabled
     */
    public static boolean addVersioning(
            KubernetesClient kubernetes, Volume copy, String versioning, String objectLock) {
        if (versioning.isEmpty() || declines(copy)) {
            return false;
        }
        ObjectLocking own = copy.getSpec().objectLock();
        Map<String, Object> missing = new HashMap<>();
        if (!objectLock.isEmpty() && (own == null || !own.enabled())) {
            missing.put(
                    "objectLock", kubernetes.getKubernetesSerialization().unmarshal(objectLock, ObjectLocking.class));
            missing.put("versioning", Versioning.ENABLED);
        } else if (copy.getSpec().versioning() == Versioning.DISABLED) {
            missing.put("versioning", versioning);
        }
        if (missing.isEmpty()) {
            return false;
        }
        patch(kubernetes, copy, Map.of(), missing);
        return true;
    }

    private static boolean declines(Volume copy) {
        return "false".equals(CustomResources.annotations(copy).get(VolumeMarks.INHERIT_SETTINGS));
    }

    private static void patch(
            KubernetesClient kubernetes,
            Volume copy,
            Map<String, @Nullable String> annotations,
            Map<String, Object> spec) {
        Map<String, Object> patch = Map.of(
                "metadata",
                Map.of("resourceVersion", copy.getMetadata().getResourceVersion(), "annotations", annotations),
                "spec",
                spec);
        kubernetes
                .resource(copy)
                .patch(
                        PatchContext.of(PatchType.JSON_MERGE),
                        kubernetes.getKubernetesSerialization().asJson(patch));
    }
}
