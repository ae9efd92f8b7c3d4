package io.moorage.api.security;

import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.sdk.model.UserInfo;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds what a person gains when a user stops listing them. A suspension, and a Deny that names the user, bind a person only while the user
 * lists them. The person then keeps the rights of their other users, without that restriction.
 *
 * <p>Only the issuer knows the members of a group, so a group may overlap with every person and with every other group.
 */
@NullMarked
public final class LiftedRestrictions {
    private static final int MAX_NAMED = 3;

    private final Policies policies;
    private final List<UserInfo> users;

    /** @param users all users of the cluster */
    public LiftedRestrictions(Authorizer authorizer, List<UserInfo> users) {
        this.policies = authorizer.policies();
        this.users = users;
    }

    /**
     * Returns a warning if access may widen when a user loses its other subjects.
     *
     * @param kept none for a deletion
     * @param endsSuspension whether the same request lifts the user's suspension on purpose
     */
    public Optional<String> find(UserInfo user, List<UserInfo.Subject> kept, boolean endsSuspension) {
        UserInfo lost = new UserInfo(
                user.name(),
                "",
                user.suspended() && !endsSuspension,
                user.clusterRole(),
                List.of(),
                user.subjects().stream().filter(each -> !kept.contains(each)).toList(),
                null,
                user.createdAt(),
                null);
        return Stream.concat(lost.findDeletionWarning(users).stream(), findDenials(lost).stream())
                .reduce((first, second) -> first + "; " + second);
    }

    private Optional<String> findDenials(UserInfo lost) {
        List<UserInfo> others = users.stream()
                .filter(other -> !other.suspended() && !other.name().equals(lost.name()))
                .filter(other -> lost.subjects().stream()
                        .anyMatch(one -> other.subjects().stream().anyMatch(another -> mayOverlap(one, another))))
                .toList();
        if (others.isEmpty()) {
            return Optional.empty();
        }
        List<String> found = policies.volumesWithRules().stream()
                .filter(policies::isReadable)
                .flatMap(volume -> others.stream()
                        .filter(other ->
                                policies.escapesDeny(volume, lost.name(), other.name(), hasGrant(other, volume)))
                        .limit(1)
                        .map(other -> "volume " + volume + " through user " + other.name()))
                .toList();
        return found.isEmpty()
                ? Optional.empty()
                : Optional.of("a policy's Deny names user " + lost.name()
                        + ", and would stop binding its subjects, who may still reach "
                        + found.stream().limit(MAX_NAMED).collect(Collectors.joining(", "))
                        + (found.size() > MAX_NAMED ? " and " + (found.size() - MAX_NAMED) + " more volumes" : ""));
    }

    private static boolean mayOverlap(UserInfo.Subject one, UserInfo.Subject other) {
        List<String> kinds = List.of(one.kind(), other.kind());
        return one.equals(other) || (kinds.contains("Group") && !kinds.contains("ServiceAccount"));
    }

    private boolean hasGrant(UserInfo user, String volume) {
        return user.clusterRole().equals("Admin")
                || (user.policy() != null && user.grants().isEmpty())
                || user.grants().stream()
                        .filter(grant ->
                                new AccessGrant(grant.volume(), "", AccessGrant.Access.READ_ONLY).covers(volume))
                        .anyMatch(grant -> !grant.access().equals("Owner")
                                || policies.owner(volume).equals(Optional.of(user.name())));
    }
}
