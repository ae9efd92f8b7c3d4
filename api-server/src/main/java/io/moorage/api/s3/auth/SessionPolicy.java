package io.moorage.api.s3.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.Authorizer.Decision;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The policy of temporary credentials (IAM user guide, "Session policies"). It has the language of bucket policies without principals,
 * and only takes rights away. Of the operations of the JSON APIs on many keys at once, it can allow only listings and reads. Immutable.
 */
@NullMarked
public final class SessionPolicy implements Policies {
    /** Twice the limit of AWS, without white space. The policy travels in a header of every request. */
    private static final int MAX_BYTES = 4096;

    private static final Cache<String, SessionPolicy> PARSED =
            Caffeine.newBuilder().maximumSize(1000).build();

    private final BucketPolicy statements;

    private SessionPolicy(String json) {
        this.statements = PolicyParser.forSessions().parse(json);
    }

    /**
     * Checks a policy, and returns it without white space.
     *
     * @throws S3Exception MalformedPolicy, EntityTooLarge
     */
    public static String compact(String json) {
        // AWS accepts an Allow without effect in a session policy, and tools generate them. It only leaves fewer
        // rights.
        PolicyReview.checkCanMatch(PolicyParser.forSessions().parse(json), statement -> !statement.allows());
        String compact = PolicyParser.read(json).toString();
        int bytes = compact.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_BYTES) {
            throw new S3Exception(
                    S3ErrorCode.ENTITY_TOO_LARGE,
                    "Policy has " + bytes + " bytes without white space; shorten it to " + MAX_BYTES);
        }
        return compact;
    }

    /** @param json a result of {@link #compact} */
    static SessionPolicy of(String json) {
        return PARSED.get(json, SessionPolicy::new);
    }

    @Override
    public Optional<Decision> decide(
            Principal principal, Supplier<Map<String, String>> conditions, String action, Scope scope) {
        PolicyRequest request = PolicyRequest.of(principal, conditions.get(), action, scope);
        boolean isAboutManyObjects =
                scope.isPrefix() && !scope.isBucket() && !action.startsWith(Permission.LIST.action());
        boolean isAllowed = isAboutManyObjects
                ? action.startsWith(Permission.READ.action()) && statements.allowsAll(request, scope.key())
                : statements.decide(request) == BucketPolicy.Decision.ALLOW;
        return Optional.of(new Decision(isAllowed, "session policy"));
    }
}
