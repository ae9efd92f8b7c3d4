package io.moorage.api.s3.auth;

import io.moorage.api.s3.auth.BucketPolicy.Selection;
import io.moorage.api.s3.auth.BucketPolicy.Statement;
import io.moorage.api.security.Principal;
import io.moorage.api.security.SampleKeys;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.StoreLimits;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The places of a bucket that a policy names for a principal. It decides nothing: callers ask the {@link
 * io.moorage.api.security.Authorizer} about each place.
 */
@NullMarked
public record PolicyOutline(BucketPolicy policy, String bucket, Principal principal) {
    /** Several times the number of resources that fit into a policy. */
    private static final int MAX_SAMPLES = 5000;

    private static final int MAX_ROUNDS = 4;

    /** Returns the values of the conditions on s3:prefix, each up to its first wildcard. */
    public List<String> namedPrefixes() {
        return policy.statements().stream()
                .flatMap(statement -> statement.conditions().stream())
                .filter(condition -> condition.key().equals("s3:prefix"))
                .filter(condition -> condition.operator().name().startsWith("STRING"))
                .flatMap(condition -> expanded(condition.values())
                        .map(value -> condition.operator().name().endsWith("LIKE")
                                ? value.replaceFirst("(?s)[*?].*", "")
                                : value))
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Returns {@link SampleKeys} for each resource, as far as it has keys that begin with one of the prefixes. They include a denied key if
     * there is one. They can lack an allowed key only if it must match an exception of NotResource and another pattern at once.
     */
    public List<String> sampleKeys(List<String> prefixes) {
        List<Selection> resources =
                policy.statements().stream().map(Statement::resources).toList();
        Set<String> samples = new LinkedHashSet<>();
        List<String> beginnings = prefixes;
        // A Deny with NotResource leaves open only the keys that match both its exceptions and another rule. Each
        // further round cuts the samples at their wildcards, and continues them with the other patterns.
        // The same holds for a user's own policies, which must all allow a key.
        long rounds =
                1 + 2 * resources.stream().filter(Selection::isNegated).count() + (principal.hasOwnPolicies() ? 2 : 0);
        for (int round = 0; round < Math.min(rounds, MAX_ROUNDS); round++) {
            int known = samples.size();
            beginnings.forEach(prefix -> resources.forEach(selection -> add(samples, selection, prefix)));
            beginnings = samples.stream()
                    .skip(known)
                    .flatMap(sample -> IntStream.range(0, sample.length())
                            .filter(end -> sample.startsWith(SampleKeys.ANY, end))
                            .mapToObj(end -> sample.substring(0, end)))
                    .distinct()
                    .limit(MAX_SAMPLES)
                    .toList();
        }
        return List.copyOf(samples);
    }

    private void add(Set<String> samples, Selection selection, String prefix) {
        expanded(selection.patterns())
                .flatMap(pattern -> PolicyPatterns.remainders(pattern, bucket + "/" + prefix))
                .map(rest -> prefix + rest.replace("*", SampleKeys.ANY).replace("?", SampleKeys.ONE))
                .filter(key -> !key.isEmpty() && key.length() <= StoreLimits.MAX_KEY_BYTES)
                .limit(MAX_SAMPLES - samples.size())
                .forEach(samples::add);
    }

    private Stream<String> expanded(List<String> texts) {
        List<String> users = principal.isAnonymous()
                ? List.of("")
                : principal.boundUsers().stream().map(User::name).toList();
        return texts.stream()
                .flatMap(text -> users.stream().flatMap(user -> PolicyCondition.expand(text, user).stream()))
                .distinct();
    }
}
