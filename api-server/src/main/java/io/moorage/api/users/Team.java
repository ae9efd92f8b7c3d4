package io.moorage.api.users;

import io.moorage.admin.control.RateLimits;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What a user has as a member of a team. A team can get more users by itself, so all of them together count as one for every limit.
 *
 * @param name "" for a user without a team
 * @param rateLimits the strictest ones that any user of the team has
 * @param bucketActions the IAM actions by which this user may change the settings of a bucket that it can write as a whole
 */
@NullMarked
public record Team(String name, RateLimits rateLimits, Set<String> bucketActions) {
    public static final Team NONE = new Team("", RateLimits.NONE, Set.of());

    public boolean exists() {
        return !name.isEmpty();
    }
}
