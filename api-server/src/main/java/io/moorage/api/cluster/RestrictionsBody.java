package io.moorage.api.cluster;

import io.moorage.api.errors.Problem;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.protocol.config.UserText;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads the fields policy, permissionsBoundary and expirationTime of a request about a user. Methods throw {@link Problem} 400. */
@NullMarked
final class RestrictionsBody {
    private RestrictionsBody() {}

    /** Returns the change that the fields ask for. A null leaves a restriction as it is, and "" removes it. */
    static UnaryOperator<UserRestrictions> change(
            Policies policies, @Nullable String policy, @Nullable String boundary, @Nullable String expirationTime) {
        Optional<String> newPolicy = Optional.ofNullable(policy).map(json -> checked(policies, "policy", json));
        Optional<String> newBoundary =
                Optional.ofNullable(boundary).map(json -> checked(policies, "permissionsBoundary", json));
        Optional<Instant> newTime = Optional.ofNullable(expirationTime)
                .filter(time -> !time.isEmpty())
                .map(RestrictionsBody::time);
        return present -> new UserRestrictions(
                newPolicy.orElse(present.policy()),
                newBoundary.orElse(present.permissionsBoundary()),
                expirationTime == null ? present.expiration() : newTime);
    }

    static void checkFitRole(UserRestrictions restrictions, ClusterRole role) {
        if (restrictions.hasPolicies() && role != ClusterRole.NONE) {
            throw Problem.invalid("clusterRole " + role.title()
                    + " must be left out with policy or permissionsBoundary, which cannot restrict a role");
        }
    }

    private static String checked(Policies policies, String field, String json) {
        Optional<String> mistake =
                json.isEmpty() ? Optional.empty() : policies.ofUser(json).findMistake();
        if (mistake.isPresent()) {
            throw Problem.invalid("field '" + field + "' is not valid: " + mistake.get());
        }
        return UserText.value(json);
    }

    private static Instant time(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeParseException e) {
            throw Problem.invalid(
                    "expirationTime '" + text + "' must be a time in RFC 3339, such as 2030-12-31T23:00:00Z");
        }
    }
}
