package io.moorage.api.kubernetes;

import com.google.common.base.Strings;
import io.moorage.api.kubernetes.ResourcePatcher.JsonPatch;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.client.MoorageException;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes the fields of StorageUsers. */
@NullMarked
final class UserSpecs {
    private UserSpecs() {}

    static List<StorageUser.Grant> grants(List<AccessGrant> grants) {
        return grants.stream()
                .map(grant -> new StorageUser.Grant(
                        grant.volume(),
                        grant.prefix().isEmpty() ? null : grant.prefix(),
                        StorageUser.Access.valueOf(grant.access().name())))
                .toList();
    }

    static StorageUser.@Nullable ClusterRole role(Users.ClusterRole role) {
        return role == Users.ClusterRole.NONE ? null : StorageUser.ClusterRole.valueOf(role.name());
    }

    static UserRestrictions restrictions(StorageUser.StorageUserSpec spec) {
        return new UserRestrictions(policy(spec.policy()), policy(spec.permissionsBoundary()), spec.expiration());
    }

    /** A template may leave the field empty. That policy cannot be read, and must not count as none. */
    private static String policy(@Nullable String json) {
        return json == null ? "" : json.isEmpty() ? "{}" : json;
    }

    static StorageUserSpecBuilder restrict(StorageUserSpecBuilder spec, UserRestrictions restrictions) {
        return spec.policy(Strings.emptyToNull(restrictions.policy()))
                .permissionsBoundary(Strings.emptyToNull(restrictions.permissionsBoundary()))
                .expirationTime(restrictions.expiration().map(Instant::toString).orElse(null));
    }

    /** Computes the patch for a change; empty if the resource has the values already. */
    static JsonPatch patch(StorageUser user, Users.UserChange change) {
        StorageUserSpecBuilder spec = StorageUserSpecBuilder.builder(user.getSpec());
        change.clusterRole().ifPresent(role -> spec.clusterRole(role(role)));
        change.grants().ifPresent(grants -> spec.grants(grants(grants)));
        change.subjects()
                .ifPresent(subjects ->
                        spec.subjects(subjects.stream().map(UserSpecs::subject).toList()));
        change.suspended().ifPresent(spec::suspended);
        UserRestrictions present = restrictions(user.getSpec());
        UserRestrictions wanted = change.restrictions().apply(present);
        if (!wanted.equals(present)) {
            restrict(spec, wanted);
        }
        return RateLimitSpecs.patch(
                new JsonPatch(user).change("/spec", user.getSpec(), spec.build()),
                user.getSpec().rateLimits(),
                change.rateLimits());
    }

    /**
     * Computes the patch that makes the operator create a new access key.
     *
     * @throws MoorageException CONFLICT if the user has no room for another former key
     */
    static JsonPatch rotation(StorageUser user, boolean revokesFormer) {
        Map<String, String> annotations =
                new TreeMap<>(Objects.requireNonNullElse(user.getMetadata().getAnnotations(), Map.of()));
        String last = annotations.getOrDefault(Moorage.ROTATE_ANNOTATION, "");
        // The operator sees only the latest value, which must not undo a revocation that it has yet to carry out.
        boolean revokes = revokesFormer
                || (last.startsWith(Moorage.REVOKE_PREFIX)
                        && user.getStatus() != null
                        && !last.equals(user.getStatus().rotation()));
        if (!revokes && workingFormerKeys(user).count() >= StorageUser.MAX_FORMER_KEYS) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_CONFLICT,
                    "user '" + user.getMetadata().getName() + "' has " + StorageUser.MAX_FORMER_KEYS
                            + " former access keys that still work, the maximum; wait until one has ended, or revoke"
                            + " them all");
        }
        annotations.put(Moorage.ROTATE_ANNOTATION, (revokes ? Moorage.REVOKE_PREFIX : "") + Instant.now());
        return new JsonPatch(user).set("/metadata/annotations", annotations);
    }

    static Stream<StorageUser.FormerKey> workingFormerKeys(StorageUser user) {
        return Stream.ofNullable(user.getStatus())
                .flatMap(status -> status.formerKeys().stream())
                .filter(key -> Instant.now().isBefore(Instant.parse(key.expirationTime())));
    }

    private static StorageUser.Subject subject(Users.Subject subject) {
        int slash = subject.kind() == Users.Subject.Kind.SERVICE_ACCOUNT
                ? subject.name().indexOf('/')
                : -1;
        return new StorageUser.Subject(
                StorageUser.SubjectKind.valueOf(subject.kind().name()),
                subject.name().substring(slash + 1),
                slash < 0 ? null : subject.name().substring(0, slash));
    }
}
