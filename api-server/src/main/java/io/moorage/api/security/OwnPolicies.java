package io.moorage.api.security;

import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.users.Users.User;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Asks the policy and the permissions boundary of one user for the {@link Authorizer}. Without them, everything passes. Not thread-safe. */
@NullMarked
final class OwnPolicies {
    static final String LIST_BUCKETS = "s3:ListAllMyBuckets";

    /** @param title names the policy in refusals */
    private record Titled(String title, UserPolicy policy) {}

    private final Principal user;
    private final Supplier<Map<String, String>> conditions;
    private final List<Titled> all;

    OwnPolicies(User user, Policies policies, Supplier<Map<String, String>> conditions) {
        this.user = new Principal(user.name(), "", List.of(user));
        this.conditions = conditions;
        this.all = Stream.concat(
                        read(policies, "policy", user.restrictions().policy()),
                        read(
                                policies,
                                "permissions boundary",
                                user.restrictions().permissionsBoundary()))
                .toList();
    }

    private static Stream<Titled> read(Policies policies, String title, String json) {
        return json.isEmpty() ? Stream.empty() : Stream.of(new Titled(title, policies.ofUser(json)));
    }

    /** Names the policy that does not allow an IAM action; empty if all do. No policy allows the action "". */
    Optional<String> findRefusal(String action, Scope scope) {
        return all.stream()
                .filter(each -> action.isEmpty() || !each.policy().allows(user, conditions.get(), action, scope))
                .findFirst()
                .map(each -> each.title() + " of user " + user.name()
                        + (each.policy().findSyntaxError().isPresent() ? ", which is not valid" : ""));
    }

    boolean allow(String action, Scope scope) {
        return findRefusal(action, scope).isEmpty();
    }

    /** Whether the user may learn that a volume exists. */
    boolean concern(String volume) {
        return all.stream().allMatch(each -> each.policy().concerns(user, volume));
    }

    /** Whether the user may list the top of a volume, or a prefix that one of the policies names. */
    boolean allowSomeListing(String volume) {
        return Stream.concat(Stream.of(""), all.stream().flatMap(each -> each.policy().namedPrefixes(user).stream()))
                .anyMatch(prefix -> allow(Permission.LIST.action(), ListingRights.ofDirectoryInS3(volume, prefix)));
    }

    /** Whether ListBuckets may show a bucket. As with MinIO, a user who may not list all buckets gets those that it can open. */
    boolean showBucket(String volume) {
        Scope bucket = Scope.bucket(volume, "");
        Scope top = new Scope(volume, "", true, true, null, Map.of("s3:prefix", "", "s3:delimiter", "/"));
        return (allow(LIST_BUCKETS, Scope.bucket("", ""))
                        && all.stream()
                                .noneMatch(each -> each.policy().denies(user, conditions.get(), LIST_BUCKETS, bucket)))
                || allow(Permission.LIST.action(), top)
                || allow("s3:GetBucketLocation", bucket);
    }
}
