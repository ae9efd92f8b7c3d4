package io.moorage.sdk.model;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A user.
 *
 * @param clusterRole None, Metrics, Viewer, Operator or Admin
 * @param secretAccessKey only in the answer that creates the key
 */
@NullMarked
public record UserInfo(
        String name,
        String accessKeyId,
        boolean suspended,
        String clusterRole,
        List<Grant> grants,
        List<Subject> subjects,
        @Omitted @Nullable RequestRates rateLimits,
        Instant createdAt,
        @Omitted @Nullable String secretAccessKey) {
    /**
     * A right for a volume.
     *
     * @param volume a name, or * for all
     * @param prefix only this key and what is below it; with * at its end, all keys that start so; "" for all keys
     * @param access ReadOnly, ReadWrite, Admin or Owner
     */
    public record Grant(String volume, String prefix, String access) {
        /** Returns VOLUME/PREFIX:ACCESS. */
        public String text() {
            return volume + (prefix.isEmpty() ? "" : "/" + prefix) + ":" + access;
        }
    }

    /** Who signs in as the user with a token. The kind is User, Group or ServiceAccount, whose name is NAMESPACE/NAME. */
    public record Subject(String kind, String name) {}

    /** Asks for a user. It gets a random access key, unless both parts of an existing one are given. */
    public record Request(
            @Omitted @Nullable String name,
            @Omitted @Nullable String clusterRole,
            @Omitted @Nullable List<Grant> grants,
            @Omitted RequestRates.@Nullable Changes rateLimits,
            @Omitted @Nullable String accessKeyId,
            @Omitted @Nullable String secretAccessKey) {
        public static Request of(String name, Grant... grants) {
            return new Request(name, null, List.of(grants), null, null, null);
        }

        /** Without the secret. */
        @Override
        public String toString() {
            return "new user " + name;
        }
    }

    /** Changes a user. A null leaves a field as it is. */
    public record Changes(
            @Omitted @Nullable String clusterRole,
            @Omitted @Nullable List<Grant> grants,
            @Omitted @Nullable List<Subject> subjects,
            @Omitted @Nullable Boolean suspended,
            @Omitted RequestRates.@Nullable Changes rateLimits) {}

    /** The sender of a request. Its accounts are the users whose rights it has. */
    public record Sender(
            String name,
            List<String> accounts,
            String clusterRole,
            List<Grant> grants,
            @Omitted @Nullable RequestRates rateLimits,
            String credential) {}

    /** Whether a user may do something, by which rule, and what opens the volume to everybody. */
    public record Verdict(boolean allowed, String rule, String publicAccess) {}

    /** Without the secret. */
    @Override
    public String toString() {
        return "user " + name;
    }
}
