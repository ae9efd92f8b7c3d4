package io.moorage.sdk.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A user.
 *
 * @param clusterRole None, Metrics, Viewer, Operator or Admin
 * @param secretAccessKey only in the answer that creates the key
 * @param policy the user's own policy as JSON. The user may do only what it allows, and needs no grant
 * @param permissionsBoundary a second policy, which must allow each request too
 * @param expirationTime from which the user counts as suspended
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
        @Omitted @Nullable String secretAccessKey,
        @Omitted @Nullable String policy,
        @Omitted @Nullable String permissionsBoundary,
        @Omitted @Nullable Instant expirationTime) {
    /** A user without a policy or an expiry. */
    public UserInfo(
            String name,
            String accessKeyId,
            boolean suspended,
            String clusterRole,
            List<Grant> grants,
            List<Subject> subjects,
            @Nullable RequestRates rateLimits,
            Instant createdAt,
            @Nullable String secretAccessKey) {
        this(
                name,
                accessKeyId,
                suspended,
                clusterRole,
                grants,
                subjects,
                rateLimits,
                createdAt,
                secretAccessKey,
                null,
                null,
                null);
    }

    /** Names what restricts the user beside its grants, such as "policy, until 2030-12-31T23:00:00Z"; "" if nothing does. */
    public String describeRestrictions() {
        return Stream.of(
                        policy == null ? "" : "policy",
                        permissionsBoundary == null ? "" : "permissions boundary",
                        expirationTime == null ? "" : "until " + expirationTime)
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining(", "));
    }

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
            @Omitted @Nullable String secretAccessKey,
            @Omitted @Nullable String policy,
            @Omitted @Nullable String permissionsBoundary,
            @Omitted @Nullable String expirationTime) {
        /** Asks for a user without a policy or an expiry. */
        public Request(
                @Nullable String name,
                @Nullable String clusterRole,
                @Nullable List<Grant> grants,
                RequestRates.@Nullable Changes rateLimits,
                @Nullable String accessKeyId,
                @Nullable String secretAccessKey) {
            this(name, clusterRole, grants, rateLimits, accessKeyId, secretAccessKey, null, null, null);
        }

        public static Request of(String name, Grant... grants) {
            return new Request(name, null, List.of(grants), null, null, null);
        }

        /** Without the secret. */
        @Override
        public String toString() {
            return "new user " + name;
        }
    }

    /** Changes a user. A null leaves a field as it is, and "" removes a policy, a permissions boundary or an expiration time. */
    public record Changes(
            @Omitted @Nullable String clusterRole,
            @Omitted @Nullable List<Grant> grants,
            @Omitted @Nullable List<Subject> subjects,
            @Omitted @Nullable Boolean suspended,
            @Omitted RequestRates.@Nullable Changes rateLimits,
            @Omitted @Nullable String policy,
            @Omitted @Nullable String permissionsBoundary,
            @Omitted @Nullable String expirationTime) {
        /** Leaves the policies and the expiry as they are. */
        public Changes(
                @Nullable String clusterRole,
                @Nullable List<Grant> grants,
                @Nullable List<Subject> subjects,
                @Nullable Boolean suspended,
                RequestRates.@Nullable Changes rateLimits) {
            this(clusterRole, grants, subjects, suspended, rateLimits, null, null, null);
        }
    }

    /** The sender of a request. Its accounts are the users whose rights it has, and some of them may have policies of their own. */
    public record Sender(
            String name,
            List<String> accounts,
            String clusterRole,
            List<Grant> grants,
            @Omitted @Nullable RequestRates rateLimits,
            String credential,
            @Omitted @Nullable List<String> accountsWithPolicies) {
        /** A sender whose users have no policies of their own. */
        public Sender(
                String name,
                List<String> accounts,
                String clusterRole,
                List<Grant> grants,
                @Nullable RequestRates rateLimits,
                String credential) {
            this(name, accounts, clusterRole, grants, rateLimits, credential, null);
        }
    }

    /**
     * Whether a user may do something, by which rule, and what opens the volume to everybody.
     *
     * @param allowed whether all of it is allowed, for every request
     * @param partly whether only some of it is allowed, or only for some requests. The rule then says which
     */
    public record Verdict(
            boolean allowed,
            String rule,
            String publicAccess,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean partly) {
        /** For a plain yes or no. */
        public Verdict(boolean allowed, String rule, String publicAccess) {
            this(allowed, rule, publicAccess, false);
        }
    }

    /**
     * Returns a warning if deleting this user may let a person sign in again whom its suspension keeps out. Only the issuer knows the
     * groups of a person, so every active user of a group counts.
     *
     * @param all the users of the cluster
     */
    public Optional<String> findDeletionWarning(List<UserInfo> all) {
        List<UserInfo> others =
                all.stream().filter(user -> !user.name.equals(name)).toList();
        List<Subject> people = subjects.stream()
                .filter(subject -> suspended && subject.kind().equals("User"))
                .filter(person -> others.stream().noneMatch(user -> user.suspended && user.subjects.contains(person)))
                .filter(person -> others.stream().anyMatch(user -> user.mayAdmit(person)))
                .toList();
        List<String> admitting = others.stream()
                .filter(user -> people.stream().anyMatch(user::mayAdmit))
                .map(UserInfo::name)
                .toList();
        return people.isEmpty()
                ? Optional.empty()
                : Optional.of("the suspension of user " + name + " keeps out "
                        + enumerate(people.stream().map(Subject::name).toList())
                        + ", who could then sign in again through a group or subject of "
                        + (admitting.size() == 1 ? "user " : "the users ") + enumerate(admitting)
                        + ", unless the issuer has blocked them");
    }

    private boolean mayAdmit(Subject person) {
        return !suspended
                && subjects.stream()
                        .anyMatch(subject ->
                                subject.equals(person) || subject.kind().equals("Group"));
    }

    private static String enumerate(List<String> names) {
        int shown = Math.min(names.size(), 5);
        return String.join(", ", names.subList(0, shown))
                + (shown < names.size() ? " and " + (names.size() - shown) + " more" : "");
    }

    /** Without the secret. */
    @Override
    public String toString() {
        return "user " + name;
    }
}
