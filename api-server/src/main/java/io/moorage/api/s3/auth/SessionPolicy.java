package io.moorage.api.s3.auth;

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

    private final IdentityPolicy policy;

    private SessionPolicy(IdentityPolicy policy) {
        this.policy = policy;
    }

    /**
     * Checks a policy, and returns it without white space.
     *
     * @throws S3Exception MalformedPolicy, EntityTooLarge
     */
    public static String compact(String json) {
        String compact = PolicyParser.read(json).toString();
        IdentityPolicy.parse(json).findMistake().ifPresent(mistake -> {
            throw new S3Exception(S3ErrorCode.MALFORMED_POLICY, mistake);
        });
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
        return new SessionPolicy(IdentityPolicy.of(json));
    }

    @Override
    public Optional<Decision> decide(
            Principal principal, Supplier<Map<String, String>> conditions, String action, Scope scope) {
        boolean isAllowed =
                (!IdentityPolicy.isAboutManyObjects(action, scope) || action.startsWith(Permission.READ.action()))
                        && policy.allows(principal, conditions.get(), action, scope);
        return Optional.of(new Decision(isAllowed, "session policy"));
    }
}
