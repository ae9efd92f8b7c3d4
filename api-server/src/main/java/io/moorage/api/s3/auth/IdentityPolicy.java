package io.moorage.api.s3.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import io.moorage.api.security.UserPolicy;
import io.moorage.crds.StorageUser;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A policy that belongs to a user or to a session (IAM user guide, "Identity-based policies"). It has the language of bucket policies
 * without principals. If its text cannot be read, it allows nothing. Immutable.
 */
@NullMarked
public final class IdentityPolicy implements UserPolicy {
    private static final int MAX_CACHED_CHARS = 4 << 20;

    private static final Cache<String, IdentityPolicy> PARSED = Caffeine.newBuilder()
            .maximumWeight(MAX_CACHED_CHARS)
            .weigher((String json, IdentityPolicy policy) -> json.length())
            .build();

    private final BucketPolicy statements;
    private final Optional<String> syntaxError;

    private IdentityPolicy(BucketPolicy statements, Optional<String> syntaxError) {
        this.statements = statements;
        this.syntaxError = syntaxError;
    }

    /** Like {@link #parse}, with a cache. */
    public static IdentityPolicy of(String json) {
        return PARSED.get(json, IdentityPolicy::parse);
    }

    public static IdentityPolicy parse(String json) {
        try {
            return new IdentityPolicy(
                    PolicyParser.withoutPrincipals(StorageUser.MAX_POLICY_BYTES).parse(json), Optional.empty());
        } catch (S3Exception e) {
            return new IdentityPolicy(new BucketPolicy(List.of()), Optional.of(String.valueOf(e.getMessage())));
        }
    }

    public BucketPolicy statements() {
        return statements;
    }

    /** Whether an operation concerns the objects with a prefix, and not only their names. */
    static boolean isAboutManyObjects(String action, Scope scope) {
        return scope.isPrefix() && !scope.isBucket() && !action.startsWith(Permission.LIST.action());
    }

    @Override
    public boolean allows(Principal user, Map<String, String> conditions, String action, Scope scope) {
        if (isAboutManyObjects(action, scope)) {
            // The request for one of these objects has no s3:prefix, so a condition on that key must not admit them
            // all.
            PolicyRequest request = PolicyRequest.of(user, conditions, action, Scope.below(scope.volume(), ""));
            return statements.allowsAll(request, scope.key());
        }
        return statements.decide(PolicyRequest.of(user, conditions, action, scope)) == BucketPolicy.Decision.ALLOW;
    }

    @Override
    public boolean denies(Principal user, Map<String, String> conditions, String action, Scope scope) {
        return statements.decide(PolicyRequest.of(user, conditions, action, scope)) == BucketPolicy.Decision.DENY;
    }

    @Override
    public boolean concerns(Principal user, String volume) {
        return statements.mayAllowIn(volume, user.name());
    }

    @Override
    public List<String> namedPrefixes(Principal user) {
        return new PolicyOutline(statements, "", user).namedPrefixes();
    }

    @Override
    public Optional<String> findSyntaxError() {
        return syntaxError;
    }

    @Override
    public Optional<String> findMistake() {
        try {
            // AWS accepts an Allow without effect, and tools generate them. It only leaves fewer rights.
            PolicyReview.checkCanMatch(statements, statement -> !statement.allows());
            return syntaxError;
        } catch (S3Exception e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
