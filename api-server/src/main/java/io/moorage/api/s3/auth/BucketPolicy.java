package io.moorage.api.s3.auth;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.api.s3.http.Owner;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.security.Principal;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A bucket policy. Unknown condition keys, principals and variables are refused when a policy is put, so that
 * every stored statement is enforced. Immutable, thread-safe.
 */
public final class BucketPolicy {
    public static final int MAX_BYTES = 20 * 1024;

    /** What a policy says about a request. */
    public enum Decision {
        /** A statement allows it and none denies it. */
        ALLOW,
        /** A statement denies it, which overrules every other permission. */
        DENY,
        /** No statement applies: the grants of the caller decide. */
        NONE
    }

    /**
     * The value of Action or Resource, or of NotAction or NotResource.
     *
     * @param patterns of actions in lower case, such as s3:get*; of resources, what follows "arn:aws:s3:::"
     */
    record Selection(boolean isNegated, List<String> patterns) {
        private boolean has(String text, String user) {
            return expanded(user).anyMatch(pattern -> PolicyCondition.matchesWildcards(pattern, text)) != isNegated;
        }

        /** Whether it may have a text that begins with a prefix. If negated, only a single pattern that covers them all rules that out. */
        private boolean hasSomeWith(String prefix, String user) {
            return isNegated
                    ? expanded(user)
                            .noneMatch(pattern ->
                                    pattern.endsWith("*") && PolicyCondition.matchesWildcards(pattern, prefix))
                    : expanded(user).anyMatch(pattern -> PolicyCondition.matchesSomeWith(pattern, prefix));
        }

        /** Whether it has every text that begins with a prefix. */
        private boolean hasAllWith(String prefix, String user) {
            return !new Selection(!isNegated, patterns).hasSomeWith(prefix, user);
        }

        private Stream<String> expanded(String user) {
            return patterns.stream().flatMap(pattern -> PolicyCondition.expand(pattern, user).stream());
        }
    }

    /**
     * The value of Principal or NotPrincipal.
     *
     * @param everyone it includes "*"
     * @param account it includes an account. That denies to all users; allowing to an account leaves the decision to the grants
     * @param users names and canonical ids of the other principals
     */
    record Principals(boolean isNegated, boolean everyone, boolean account, List<String> users) {
        static final Principals ALL = new Principals(false, true, false, List.of());

        private boolean has(String user, boolean allows) {
            // A stored policy may spell a name with capitals. That denies to the user who is meant, and allows nothing.
            BiPredicate<String, String> isSame = allows || isNegated ? String::equals : String::equalsIgnoreCase;
            boolean isNamed = !users.isEmpty()
                    && !user.isEmpty()
                    && Stream.of(user, Owner.idOf(user))
                            .anyMatch(own -> users.stream().anyMatch(named -> isSame.test(named, own)));
            return isNegated ? !everyone && !isNamed : everyone || isNamed || account && !allows && !user.isEmpty();
        }
    }

    /** @param allows Effect is Allow, not Deny */
    record Statement(
            boolean allows,
            Principals principals,
            Selection actions,
            Selection resources,
            List<PolicyCondition> conditions) {
        private boolean appliesTo(PolicyRequest request) {
            S3Target target = request.target();
            String resource = target.key().isEmpty() ? target.bucket() : target.bucket() + "/" + target.key();
            return appliesTo(request, user -> resources.has(resource, user));
        }

        /**
         * Whether the statement applies to the acting user, or is a Deny that names another user of the same person.
         *
         * @param hasResource given the name of a user
         */
        private boolean appliesTo(PolicyRequest request, Predicate<String> hasResource) {
            Principal principal = request.principal();
            Predicate<String> applies = user -> hasResource.test(user) && appliesToUser(request, user);
            return !allows && principal.boundUsers().size() > 1 && namesUsers()
                    ? principal.boundUsers().stream().anyMatch(user -> applies.test(user.name()))
                    : applies.test(principal.name());
        }

        private boolean namesUsers() {
            return (!principals.isNegated() && !principals.users().isEmpty())
                    || (!resources.isNegated() && PolicyCondition.hasVariable(resources.patterns()))
                    || conditions.stream().anyMatch(PolicyCondition::namesUsers);
        }

        /** Whether the statement can apply to a user, judged by the name alone. */
        private boolean selects(String user) {
            return principals.has(user, allows)
                    && conditions.stream().allMatch(condition -> condition.canHoldFor(user));
        }

        /** Whether a variable makes the statement cover other keys or requests for each user. */
        private boolean differsByUser() {
            return (!resources.isNegated() && PolicyCondition.hasVariable(resources.patterns()))
                    || conditions.stream()
                            .anyMatch(condition ->
                                    condition.namesUsers() && PolicyCondition.hasVariable(condition.values()));
        }

        /** A condition that cannot be decided holds for Deny, and fails for Allow, unless the request asks for the best case. */
        private boolean appliesToUser(PolicyRequest request, String user) {
            return principals.has(user, allows)
                    && actions.has(request.action().toLowerCase(Locale.ROOT), user)
                    && conditions.stream()
                            .allMatch(condition -> request.knows(condition.key())
                                    ? condition.holds(request, user)
                                    : allows == request.isAtBest());
        }

        private boolean appliesToAll(PolicyRequest request, String prefix) {
            return appliesTo(
                    request, user -> resources.hasAllWith(request.target().bucket() + "/" + prefix, user));
        }

        private boolean isPublic() {
            return allows && principals.everyone() && conditions.stream().noneMatch(Statement::restrictsCallers);
        }

        /** AWS calls a policy public unless it fixes a network or a user; most other conditions do not count. */
        private static boolean restrictsCallers(PolicyCondition condition) {
            if (condition.ifExists() || condition.quantifier() == PolicyCondition.Quantifier.ALL) {
                return false;
            }
            return switch (condition.operator()) {
                case IP_ADDRESS ->
                    condition.key().equals("aws:sourceip")
                            && condition.values().stream()
                                    .noneMatch(range -> range.matches(".*/[0-7]|.*:.*/([12]?\\d|3[01])"));
                case STRING_EQUALS, STRING_EQUALS_IGNORE_CASE, ARN_EQUALS ->
                    PolicyRequest.USER_KEYS.contains(condition.key())
                            && condition.values().stream().noneMatch(value -> value.matches(".*[*?$].*"));
                default -> false;
            };
        }
    }

    private final List<Statement> statements;

    BucketPolicy(List<Statement> statements) {
        this.statements = List.copyOf(statements);
    }

    /**
     * @param bucket the policy's bucket; all resources must belong to it
     * @throws S3Exception MalformedPolicy, naming what is wrong or not supported
     */
    public static BucketPolicy parse(String json, String bucket) {
        return new PolicyParser(bucket).parse(json);
    }

    /** Reads the JSON of a policy without checking its statements. @throws S3Exception MalformedPolicy */
    public static JsonNode readJson(String json) {
        return PolicyParser.read(json);
    }

    /** Returns the statements of several policies as one, for a {@link PolicyOutline}. */
    public static BucketPolicy join(Stream<BucketPolicy> policies) {
        return new BucketPolicy(
                policies.flatMap(policy -> policy.statements.stream()).toList());
    }

    List<Statement> statements() {
        return statements;
    }

    public Decision decide(PolicyRequest request) {
        Decision decision = Decision.NONE;
        for (Statement statement : statements) {
            if (statement.appliesTo(request)) {
                if (!statement.allows()) {
                    return Decision.DENY;
                }
                decision = Decision.ALLOW;
            }
        }
        return decision;
    }

    /**
     * Whether the policy denies the action for some key with a prefix. A listing is also denied by a statement about the bucket.
     *
     * @param request its target is the bucket
     */
    public boolean deniesSome(PolicyRequest request, String prefix) {
        return denialsOfSome(request, prefix).findAny().isPresent();
    }

    /** Whether one statement allows the action for all keys with a prefix, and none denies it for any of them. */
    boolean allowsAll(PolicyRequest request, String prefix) {
        return !deniesSome(request, prefix)
                && statements.stream()
                        .anyMatch(statement -> statement.allows() && statement.appliesToAll(request, prefix));
    }

    /** Whether one statement denies the action for all keys with a prefix. The request's target is the bucket. */
    public boolean deniesAll(PolicyRequest request, String prefix) {
        return statements.stream()
                .anyMatch(statement -> !statement.allows() && statement.appliesToAll(request, prefix));
    }

    /**
     * Returns the condition keys for lack of which the policy denies a request, or allows it at best; none if it does so anyway.
     *
     * @param prefix of an operation on many keys
     */
    public List<String> undecidedKeys(PolicyRequest request, Optional<String> prefix, boolean isAllowed) {
        if (isAllowed && !request.isAtBest()) {
            return List.of();
        }
        List<List<String>> byStatement = prefix.map(keys -> denialsOfSome(request, keys))
                .orElseGet(() -> statements.stream()
                        .filter(statement -> statement.allows() == isAllowed && statement.appliesTo(request)))
                .map(statement -> statement.conditions().stream()
                        .map(PolicyCondition::key)
                        .filter(key -> !request.knows(key))
                        .map(request::spelling)
                        .toList())
                .toList();
        return byStatement.contains(List.of())
                ? List.of()
                : byStatement.stream().flatMap(List::stream).distinct().toList();
    }

    private Stream<Statement> denialsOfSome(PolicyRequest request, String prefix) {
        String bucket = request.target().bucket();
        boolean isListing = request.action().startsWith("s3:ListBucket");
        return statements.stream()
                .filter(statement -> !statement.allows()
                        && statement.appliesTo(
                                request,
                                user -> statement.resources().hasSomeWith(bucket + "/" + prefix, user)
                                        || (isListing && statement.resources().has(bucket, user))));
    }

    /** Whether a Deny binds a person through one user, and would not bind them in the same way through another one. */
    public boolean deniesOnly(String named, String other) {
        return statements.stream()
                .filter(statement -> !statement.allows() && statement.namesUsers() && statement.selects(named))
                .anyMatch(statement -> statement.differsByUser() || !statement.selects(other));
    }

    /** Whether an Allow names a bucket or some of its keys, and no Deny without conditions takes all of that away. */
    boolean mayAllowIn(String bucket, String user) {
        return statements.stream()
                        .anyMatch(statement -> statement.allows()
                                && statement.actions().hasSomeWith("s3:", user)
                                && (statement.resources().has(bucket, user)
                                        || statement.resources().hasSomeWith(bucket + "/", user)))
                && statements.stream()
                        .noneMatch(statement -> !statement.allows()
                                && statement.conditions().isEmpty()
                                && statement.actions().hasAllWith("s3:", user)
                                && statement.resources().has(bucket, user)
                                && statement.resources().hasAllWith(bucket + "/", user));
    }

    /** Whether an Allow can apply to a user. */
    public boolean mayAllow(String user) {
        return statements.stream().anyMatch(statement -> statement.allows() && statement.selects(user));
    }

    /** Returns this policy without the statements that make it public (RestrictPublicBuckets). */
    public BucketPolicy withoutPublicStatements() {
        return new BucketPolicy(
                statements.stream().filter(statement -> !statement.isPublic()).toList());
    }

    /** Whether the policy lets anyone do something (GetBucketPolicyStatus, BlockPublicPolicy). */
    public boolean isPublic() {
        return statements.stream().anyMatch(Statement::isPublic);
    }

    /** Whether an item of Action, such as s3:Get*, covers an action. */
    public static boolean coversAction(String pattern, String action) {
        return PolicyCondition.matchesWildcards(pattern.toLowerCase(Locale.ROOT), action.toLowerCase(Locale.ROOT));
    }
}
