package io.moorage.api.s3.importing;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What MinIO's policies see of the owner of a key (github.com/minio/minio, cmd/bucket-policy.go). A StorageUser has another name, so all of
 * it is written into the translated policy.
 *
 * @param name of the user, or of the parent of a service account
 * @param principalType User, AssumedRole for a service account, or Account for one of the root user
 * @param groups that the key itself carries. They are not the groups of which a user is a member
 */
@NullMarked
record IamIdentity(String name, String principalType, List<String> groups) {
    private static final List<String> NAME_KEYS = List.of("aws:username", "aws:userid", "ldap:username");

    /** Returns the values of a condition key; empty if they depend on the request. */
    Optional<List<String>> valuesOf(String key) {
        if (NAME_KEYS.contains(key)) {
            return Optional.of(List.of(name));
        }
        if (key.equals("aws:principaltype")) {
            return Optional.of(List.of(principalType));
        }
        if (key.endsWith(":groups")) {
            return Optional.of(groups);
        }
        return key.startsWith("jwt:") || key.startsWith("ldap:") ? Optional.of(List.of()) : Optional.empty();
    }

    /** Replaces the variables for the name. It keeps them if the name has a wildcard, which releases of MinIO treat differently. */
    String substitute(String text) {
        String result = text;
        if (!name.contains("*") && !name.contains("?")) {
            for (String key : NAME_KEYS) {
                result = result.replace("${" + key + "}", name);
            }
        }
        return result;
    }
}
