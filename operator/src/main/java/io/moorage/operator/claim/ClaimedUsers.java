package io.moorage.operator.claim;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.ClaimSource;
import io.moorage.crds.BucketClaim.SourceAccess;
import io.moorage.crds.ClaimUsers;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUser.Access;
import io.moorage.crds.StorageUser.Subject;
import io.moorage.crds.StorageUser.SubjectKind;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.crds.Volume;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.DerivedNames;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Creates the StorageUser of a claim, and keeps it in step with the claim. The user has one grant of at most ReadWrite, which allows no
 * request that creates a volume or opens a bucket. It keeps an administrator's other changes. Thread-safe.
 */
@NullMarked
final class ClaimedUsers {
    /** Annotation of the user: the last rotation that the claim has asked for. */
    private static final String CLAIM_ROTATION = "moorage.io/claim-rotation";

    private final KubernetesClient kubernetes;
    private final ClaimCaches caches;
    private final ClaimAdmission admission;
    private final ClaimRelease release;

    ClaimedUsers(KubernetesClient kubernetes, ClaimCaches caches, ClaimAdmission admission, ClaimRelease release) {
        this.kubernetes = kubernetes;
        this.caches = caches;
        this.admission = admission;
        this.release = release;
    }

    StorageUser provide(BucketClaim claim, ClaimPermit permit, Volume volume) throws ClaimRefusedException {
        StorageUser desired = desired(claim, permit, volume);
        Optional<StorageUser> cached = caches.user(permit, ClaimMark.userName(claim));
        if (cached.isPresent()) {
            return follow(claim, cached.get(), desired);
        }
        // The bucket of a claim is counted in place of its user.
        return claim.getSpec().source() == null
                ? admission.confirm(claim, permit, () -> create(claim, desired))
                : admission.admit(claim, permit, ledger -> create(claim, desired));
    }

    private static StorageUser desired(BucketClaim claim, ClaimPermit permit, Volume volume) {
        ClaimSource source = claim.getSpec().source();
        StorageUser user = ClaimUsers.of(
                volume,
                ClaimMark.userName(claim),
                source == null || source.access() == SourceAccess.READ_WRITE ? Access.READ_WRITE : Access.READ_ONLY,
                source == null ? null : source.prefix());
        Map<String, String> annotations = new HashMap<>(permit.mark(claim).annotations(claim));
        rotation(claim).ifPresent(rotation -> {
            annotations.put(CLAIM_ROTATION, rotation);
            annotations.put(Moorage.ROTATE_ANNOTATION, rotation);
        });
        annotations.put(Moorage.BUCKET_ACTIONS_ANNOTATION, ClaimedSettings.actionsOfKey(claim, permit));
        if (source != null) {
            // The team can delete that Volume, and Kubernetes would collect an administrator's restrictions with the
            // user.
            user.getMetadata().setOwnerReferences(List.of());
        }
        user.getMetadata().setLabels(permit.mark(claim).labels());
        user.getMetadata().setAnnotations(annotations);
        user.setSpec(StorageUserSpecBuilder.builder(user.getSpec())
                .subjects(claim.getSpec().serviceAccounts().stream()
                        .map(account -> new Subject(SubjectKind.SERVICE_ACCOUNT, account.name(), permit.namespace()))
                        .toList())
                .build());
        return user;
    }

    /** The team's text may be very long, and the status of the user repeats the value. So the user gets a hash. */
    private static Optional<String> rotation(BucketClaim claim) {
        return Optional.ofNullable(CustomResources.annotations(claim).get(Moorage.ROTATE_ANNOTATION))
                .map(asked -> (asked.startsWith(Moorage.REVOKE_PREFIX) ? Moorage.REVOKE_PREFIX : "")
                        + DerivedNames.hash(asked));
    }

    /** Returns a patch that passes a new rotation of the claim on to its user; an empty one if there is none. */
    static ObjectNode rotationPatch(BucketClaim claim, StorageUser user) {
        ObjectNode patch = JSON.createObjectNode();
        rotation(claim)
                .filter(rotation ->
                        !rotation.equals(CustomResources.annotations(user).get(CLAIM_ROTATION)))
                .ifPresent(rotation -> patch.withObject("/metadata/annotations")
                        .put(CLAIM_ROTATION, rotation)
                        .put(Moorage.ROTATE_ANNOTATION, rotation));
        return patch;
    }

    private StorageUser create(BucketClaim claim, StorageUser desired) {
        StorageUser present = kubernetes.resource(desired).get();
        return present == null ? kubernetes.resource(desired).create() : follow(claim, present, desired);
    }

    private StorageUser follow(BucketClaim claim, StorageUser user, StorageUser desired) {
        ObjectNode patch = rotationPatch(claim, user);
        String actions = CustomResources.annotations(desired).get(Moorage.BUCKET_ACTIONS_ANNOTATION);
        if (!Objects.equals(actions, CustomResources.annotations(user).get(Moorage.BUCKET_ACTIONS_ANNOTATION))) {
            patch.withObject("/metadata/annotations").put(Moorage.BUCKET_ACTIONS_ANNOTATION, actions);
        }
        if (!user.getSpec().grants().equals(desired.getSpec().grants())
                || !user.getSpec().subjects().equals(desired.getSpec().subjects())
                || !user.getMetadata()
                        .getOwnerReferences()
                        .equals(desired.getMetadata().getOwnerReferences())) {
            patch.withObject("/metadata")
                    .set(
                            "ownerReferences",
                            JSON.valueToTree(desired.getMetadata().getOwnerReferences()));
            patch.withObject("/spec")
                    .<ObjectNode>set(
                            "grants", JSON.valueToTree(desired.getSpec().grants()))
                    .set("subjects", JSON.valueToTree(desired.getSpec().subjects()));
        }
        if (patch.isEmpty() && ClaimMark.isWithdrawn(user) && !awaitsRevocation(user)) {
            patch.withObject("/metadata/annotations").putNull(ClaimMark.WITHDRAWN);
            patch.withObject("/spec").put("suspended", false);
        }
        return patch.isEmpty() ? user : release.patch(user, patch);
    }

    /** A key that was revoked during a withdrawal must not work again. */
    private static boolean awaitsRevocation(StorageUser user) {
        String asked = CustomResources.annotations(user).getOrDefault(Moorage.ROTATE_ANNOTATION, "");
        return asked.startsWith(Moorage.REVOKE_PREFIX)
                && (user.getStatus() == null || !asked.equals(user.getStatus().rotation()));
    }
}
