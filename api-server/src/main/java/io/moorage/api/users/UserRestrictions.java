package io.moorage.api.users;

import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What a user can never exceed, whatever grants, bucket policies and access control lists say.
 *
 * @param policy JSON; "" if there is none. It also gives rights to a user without grants
 * @param permissionsBoundary JSON of a second policy, which gives no rights; "" if there is none
 * @param expiration from this time on, the user counts as suspended
 */
@NullMarked
public record UserRestrictions(String policy, String permissionsBoundary, Optional<Instant> expiration) {
    public static final UserRestrictions NONE = new UserRestrictions("", "", Optional.empty());

    /** Whether there is a policy or a permissions boundary. */
    public boolean hasPolicies() {
        return !policy.isEmpty() || !permissionsBoundary.isEmpty();
    }

    public boolean hasExpired() {
        return expiration.isPresent() && !Instant.now().isBefore(expiration.get());
    }
}
