package io.moorage.operator.claim;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.BucketClaimSpec;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.operator.cluster.resources.ServerSideApply;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.DerivedNames;
import io.moorage.operator.common.Explanation;
import io.moorage.protocol.errors.Reason;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The settings of a bucket that a team may choose. The platform's rule decides each of them, or else the claim, or else the key. */
@NullMarked
final class ClaimedSettings {
    /** Begins an annotation of the Volume for each field: a hash of the value that the claim has set. */
    private static final String SET_BY_CLAIM = "moorage.io/claim-";

    /** As for a document of S3. The rules of all volumes are in the memory of several processes. */
    private static final int MAX_CHARS = 256 * 1024;

    private record Setting(
            String field,
            String action,
            Function<BucketClaimSpec, @Nullable Object> ofClaim,
            Function<VolumeSpec, Object> ofVolume) {
        boolean isFixedBy(ClaimPermit permit) {
            ObjectNode settings = permit.rule().volumeSpec();
            return settings != null && settings.has(field);
        }
    }

    private static final List<Setting> SETTINGS = List.of(
            new Setting("cors", "s3:PutBucketCORS", BucketClaimSpec::cors, VolumeSpec::cors),
            new Setting("lifecycle", "s3:PutLifecycleConfiguration", BucketClaimSpec::lifecycle, VolumeSpec::lifecycle),
            new Setting("versioning", "s3:PutBucketVersioning", BucketClaimSpec::versioning, VolumeSpec::versioning));

    private ClaimedSettings() {}

    /** Returns the IAM actions for the settings that are left to the claim's key, separated by commas. */
    static String actionsOfKey(BucketClaim claim, ClaimPermit permit) {
        return SETTINGS.stream()
                .filter(setting -> claim.getSpec().source() == null
                        && setting.ofClaim().apply(claim.getSpec()) == null
                        && !setting.isFixedBy(permit))
                .map(Setting::action)
                .collect(Collectors.joining(","));
    }

    /** Gives the Volume the claim's settings, and removes the rules that the claim no longer has. Adds each refusal to {@code unmet}. */
    static Volume follow(
            Volume volume, BucketClaim claim, ClaimPermit permit, ClaimRelease release, List<Explanation> unmet) {
        ObjectNode patch = JSON.createObjectNode();
        for (Setting setting : SETTINGS) {
            JsonNode wanted = JSON.valueToTree(setting.ofClaim().apply(claim.getSpec()));
            JsonNode present = JSON.valueToTree(setting.ofVolume().apply(volume.getSpec()));
            String annotation = SET_BY_CLAIM + setting.field();
            String recorded = CustomResources.annotations(volume).get(annotation);
            if (!wanted.isNull()) {
                Optional<String> obstacle = findObstacle(setting, wanted, volume, permit);
                if (obstacle.isEmpty()
                        && !(wanted.equals(present) && hash(wanted).equals(recorded))) {
                    patch.withObject("/spec").set(setting.field(), wanted);
                    patch.withObject("/metadata/annotations").put(annotation, hash(wanted));
                }
                obstacle.filter(any -> !wanted.equals(present))
                        .ifPresent(cause -> unmet.add(new Explanation(
                                Reason.SETTING_NOT_ALLOWED,
                                "spec." + setting.field() + " has no effect, because " + cause)));
            } else if (recorded != null) {
                patch.withObject("/metadata/annotations").putNull(annotation);
                // Rules that an administrator has written since stay. So does versioning, which cannot end while there
                // are versions.
                if (present.isArray() && hash(present).equals(recorded)) {
                    patch.withObject("/spec").putNull(setting.field());
                }
            }
        }
        if (patch.isEmpty()) {
            return volume;
        }
        try {
            return release.patch(volume, patch);
        } catch (KubernetesClientException e) {
            if (e.getCode() != ClaimSecret.HTTP_INVALID) {
                throw e;
            }
            unmet.add(new Explanation(
                    Reason.SETTING_NOT_ALLOWED, ServerSideApply.describe(e) + "; correct that field in the claim"));
            return volume;
        }
    }

    private static Optional<String> findObstacle(Setting setting, JsonNode wanted, Volume volume, ClaimPermit permit) {
        if (setting.isFixedBy(permit)) {
            return Optional.of("the StorageCluster sets it for this namespace; remove it, or ask an administrator");
        }
        if (PublicPolicy.deniesChanges(volume)) {
            return Optional.of(
                    "the bucket's policy has a Deny that it could get around; remove it, or ask an administrator");
        }
        // The storage nodes would keep versioning on while there are versions, which only they can tell.
        if (wanted.equals(JSON.valueToTree(Versioning.DISABLED))
                && volume.getSpec().versioning() != Versioning.DISABLED) {
            return Optional.of("the bucket has had versioning, which can only be suspended; set it to Suspended");
        }
        return wanted.toString().length() > MAX_CHARS
                ? Optional.of("it has more than 256 KiB as JSON; shorten it")
                : Optional.empty();
    }

    private static String hash(JsonNode value) {
        return DerivedNames.hash(value.toString());
    }
}
