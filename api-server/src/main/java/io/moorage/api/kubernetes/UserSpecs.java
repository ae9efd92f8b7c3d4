package io.moorage.api.kubernetes;

import io.moorage.api.kubernetes.ResourcePatcher.JsonPatch;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUserSpecBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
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

    /** Computes the patch for a change; empty if the resource has the values already. */
    static JsonPatch patch(StorageUser user, Users.UserChange change) {
        StorageUserSpecBuilder spec = StorageUserSpecBuilder.builder(user.getSpec());
        change.clusterRole().ifPresent(role -> spec.clusterRole(role(role)));
        change.grants().ifPresent(grants -> spec.grants(grants(grants)));
        change.subjects()
                .ifPresent(subjects ->
                        spec.subjects(subjects.stream().map(UserSpecs::subject).toList()));
        change.suspended().ifPresent(spec::suspended);
        return RateLimitSpecs.patch(
                new JsonPatch(user).change("/spec", user.getSpec(), spec.build()),
                user.getSpec().rateLimits(),
                change.rateLimits());
    }

    /** Computes the patch that makes the operator create a new access key. */
    static JsonPatch rotation(StorageUser user, boolean revokesFormer) {
        Map<String, String> annotations =
                new TreeMap<>(Objects.requireNonNullElse(user.getMetadata().getAnnotations(), Map.of()));
        annotations.put(Moorage.ROTATE_ANNOTATION, (revokesFormer ? Moorage.REVOKE_PREFIX : "") + Instant.now());
        return new JsonPatch(user).set("/metadata/annotations", annotations);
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
