package io.moorage.operator.claim;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.VolumeMarks;
import io.moorage.operator.common.CustomResources;
import io.moorage.protocol.Hashes;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Says for which claim a Volume, a StorageUser or a stored volume was created, and derives their names. The mark outlives the claim.
 *
 * @param namespaceUid tells a namespace from an earlier one of the same name
 */
@NullMarked
record ClaimMark(String namespace, String name, String namespaceUid) {
    /** Label of the Volumes and StorageUsers of claims: the claim's namespace. */
    static final String NAMESPACE_LABEL = Moorage.TEAM_LABEL;

    /** Annotation: the UID of the claim. The Volume of a kept bucket lacks it. */
    static final String CLAIM_UID = "moorage.io/claim-uid";

    /** Annotation of a Volume whose namespace has no rule or is suspended, and of a StorageUser that the operator has suspended for that reason. */
    static final String WITHDRAWN = "moorage.io/claim-withdrawn";

    private static final int MAX_NAME = 63;
    private static final int MAX_PART = 20;
    private static final int HASH_BYTES = 10;

    static Optional<ClaimMark> parse(String text) {
        String[] parts = text.split("/", -1);
        return parts.length == 3 ? Optional.of(new ClaimMark(parts[0], parts[1], parts[2])) : Optional.empty();
    }

    static Optional<ClaimMark> of(HasMetadata object) {
        return parse(CustomResources.annotations(object).getOrDefault(VolumeMarks.CLAIMED_BY, ""));
    }

    /** Returns the UID of the claim that uses an object; "" if none does. */
    static String claimUid(HasMetadata object) {
        return CustomResources.annotations(object).getOrDefault(CLAIM_UID, "");
    }

    static boolean isSuspendedByAdministrator(StorageUser user) {
        return user.getSpec() != null && Boolean.TRUE.equals(user.getSpec().suspended()) && !isWithdrawn(user);
    }

    static boolean isWithdrawn(HasMetadata object) {
        return CustomResources.annotations(object).containsKey(WITHDRAWN);
    }

    /**
     * Returns the names that a claim's bucket can have. A new bucket gets the first one, and existing data may have the second.
     *
     * <p>The usual name is NAMESPACE.NAME. Neither part can contain a dot, so no two claims get the same name. A name that is too long is
     * shortened, and gets a hash after a second dot, which no other claim can spell. So does a name that is no host for Java's URI, from
     * which Hadoop takes the bucket: its last part must begin with a letter.
     */
    static List<String> bucketNames(String namespace, String name) {
        String whole = namespace + "." + name;
        String plain = whole.length() <= MAX_NAME ? whole : shortened(namespace, name, whole);
        if (!Character.isDigit(plain.charAt(plain.lastIndexOf('.') + 1))) {
            return List.of(plain);
        }
        return List.of(part(namespace) + "." + part(name) + ".b" + hash(whole), plain);
    }

    /** Returns the name of the user that keeps the restrictions of a deleted user. */
    static String keeperName(String namespace, String user) {
        return shortened(namespace, "restrictions", user);
    }

    /** Each claim gets a new user, so that nothing of an ended key can return. So does a claim that gives up its key for tokens. */
    static String userName(BucketClaim claim) {
        return userName(claim, claim.getSpec().serviceAccounts().isEmpty());
    }

    /** Returns all names that the claim's user can have had. */
    static List<String> userNames(BucketClaim claim) {
        return List.of(userName(claim, true), userName(claim, false));
    }

    private static String userName(BucketClaim claim, boolean hasKey) {
        ObjectMeta metadata = claim.getMetadata();
        return shortened(metadata.getNamespace(), metadata.getName(), metadata.getUid() + "/" + hasKey);
    }

    private static String shortened(String namespace, String name, String hashed) {
        return part(namespace) + "." + part(name) + "." + hash(hashed);
    }

    private static String hash(String text) {
        return HexFormat.of().formatHex(Hashes.sha256(text), 0, HASH_BYTES);
    }

    private static String part(String label) {
        return CharMatcher.is('-').trimTrailingFrom(Ascii.truncate(label, MAX_PART, ""));
    }

    List<String> bucketNames() {
        return bucketNames(namespace, name);
    }

    boolean names(BucketClaim claim) {
        return namespace.equals(claim.getMetadata().getNamespace())
                && name.equals(claim.getMetadata().getName());
    }

    Map<String, String> labels() {
        return Map.of(NAMESPACE_LABEL, namespace);
    }

    Map<String, String> annotations(BucketClaim claim) {
        return Map.of(
                VolumeMarks.CLAIMED_BY,
                namespace + "/" + name + "/" + namespaceUid,
                CLAIM_UID,
                claim.getMetadata().getUid());
    }
}
