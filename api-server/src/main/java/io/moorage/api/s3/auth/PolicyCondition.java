package io.moorage.api.s3.auth;

import io.moorage.api.http.HttpDates;
import io.moorage.protocol.http.IpRange;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * One condition of a bucket policy (IAM user guide, "Condition operators").
 *
 * @param quantifier how the condition treats a key with several values
 * @param ifExists the operator ends with IfExists: the condition holds if the request lacks the key
 * @param key condition key in lower case
 * @param values one of them must match; for negated operators none may
 */
record PolicyCondition(Operator operator, Quantifier quantifier, boolean ifExists, String key, List<String> values) {
    /** The policy variables. Their values have no wildcards. */
    static final List<String> VARIABLES = List.of("${aws:username}", "${aws:userid}");

    /** The prefix of an operator: none, ForAnyValue: or ForAllValues:. */
    enum Quantifier {
        NONE,
        ANY,
        ALL
    }

    /** Compares a value of the policy with that of the request. */
    enum Operator {
        STRING_EQUALS(false, String::equals),
        STRING_NOT_EQUALS(true, String::equals),
        STRING_EQUALS_IGNORE_CASE(false, String::equalsIgnoreCase),
        STRING_NOT_EQUALS_IGNORE_CASE(true, String::equalsIgnoreCase),
        STRING_LIKE(false, PolicyCondition::matchesWildcards),
        STRING_NOT_LIKE(true, PolicyCondition::matchesWildcards),
        NUMERIC_EQUALS(false, (policy, request) -> compare(request, policy) == 0),
        NUMERIC_NOT_EQUALS(true, (policy, request) -> compare(request, policy) == 0),
        NUMERIC_LESS_THAN(false, (policy, request) -> compare(request, policy) == -1),
        NUMERIC_LESS_THAN_EQUALS(false, (policy, request) -> compare(request, policy) <= 0),
        NUMERIC_GREATER_THAN(false, (policy, request) -> compare(request, policy) == 1),
        NUMERIC_GREATER_THAN_EQUALS(
                false, (policy, request) -> compare(request, policy) == 0 || compare(request, policy) == 1),
        DATE_EQUALS(false, byDate(order -> order == 0)),
        DATE_NOT_EQUALS(true, byDate(order -> order == 0)),
        DATE_LESS_THAN(false, byDate(order -> order < 0)),
        DATE_LESS_THAN_EQUALS(false, byDate(order -> order <= 0)),
        DATE_GREATER_THAN(false, byDate(order -> order > 0)),
        DATE_GREATER_THAN_EQUALS(false, byDate(order -> order >= 0)),
        ARN_EQUALS(false, PolicyCondition::matchesWildcards),
        ARN_NOT_EQUALS(true, PolicyCondition::matchesWildcards),
        ARN_LIKE(false, PolicyCondition::matchesWildcards),
        ARN_NOT_LIKE(true, PolicyCondition::matchesWildcards),
        BINARY_EQUALS(false, String::equals),
        BOOL(false, String::equalsIgnoreCase),
        IP_ADDRESS(
                false, (policy, request) -> IpRange.parse(policy).orElseThrow().contains(request)),
        NOT_IP_ADDRESS(
                true, (policy, request) -> IpRange.parse(policy).orElseThrow().contains(request)),
        /** "true": the request must lack the key. Decided in {@link PolicyCondition#holds}. */
        NULL(false, (policy, request) -> false);

        private final boolean negated;
        private final BiPredicate<String, String> matches;

        Operator(boolean negated, BiPredicate<String, String> matches) {
            this.negated = negated;
            this.matches = matches;
        }

        boolean isNegated() {
            return negated;
        }

        /** The name in policies, such as StringEquals. */
        String title() {
            StringBuilder title = new StringBuilder();
            for (String word : name().split("_")) {
                title.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
            }
            return title.toString();
        }

        /** Whether a policy may compare with this value. */
        boolean accepts(String value) {
            return switch (this) {
                case BOOL, NULL -> value.equalsIgnoreCase("true") || value.equalsIgnoreCase("false");
                case IP_ADDRESS, NOT_IP_ADDRESS -> IpRange.parse(value).isPresent();
                default ->
                    name().startsWith("DATE")
                            ? date(value).isPresent()
                            : !name().startsWith("NUMERIC") || isNumber(value);
            };
        }

        /** Describes a value that this operator {@link #accepts}, for an operator that refuses some. */
        String example() {
            return switch (this) {
                case BOOL, NULL -> "true or false";
                case IP_ADDRESS, NOT_IP_ADDRESS -> "an address or a range, such as 10.0.0.0/8 or 2001:db8::/32";
                default -> name().startsWith("DATE") ? "a time, such as 2030-01-31T12:00:00Z" : "a number";
            };
        }

        private static BiPredicate<String, String> byDate(IntPredicate order) {
            return (policy, request) -> date(request)
                    .filter(time -> order.test(time.compareTo(date(policy).orElseThrow())))
                    .isPresent();
        }

        /** Reads seconds since 1970, or ISO 8601 with or without a time. */
        private static Optional<Instant> date(String text) {
            return text.matches("\\d{1,11}")
                    ? Optional.of(Instant.ofEpochSecond(Long.parseLong(text)))
                    : HttpDates.parse(text).or(() -> HttpDates.parse(text + "T00:00:00Z"));
        }

        /** -1, 0 or 1; 2 if the value of the request is no number, so that no comparison holds. */
        private static int compare(String request, String policy) {
            return isNumber(request) ? new BigDecimal(request).compareTo(new BigDecimal(policy)) : 2;
        }

        private static boolean isNumber(String text) {
            return text.matches("-?\\d{1,18}(\\.\\d{1,9})?");
        }
    }

    /** Whether the condition selects users by their names. A negated one only exempts users. */
    boolean namesUsers() {
        return !operator.negated
                && operator != Operator.NULL
                && (PolicyRequest.USER_KEYS.contains(key) || hasVariable(values));
    }

    static boolean hasVariable(List<String> texts) {
        return texts.stream().anyMatch(text -> VARIABLES.stream().anyMatch(text::contains));
    }

    /** Whether the condition holds for some request of a user. Only a condition on the user's name rules that out. */
    boolean canHoldFor(String user) {
        return !PolicyRequest.USER_KEYS.contains(key) || holds(PolicyRequest.valuesOfUser(key, user), user);
    }

    boolean holds(PolicyRequest request, String user) {
        return holds(request.values(key, user), user);
    }

    private boolean holds(List<String> actual, String user) {
        if (operator == Operator.NULL) {
            return values.stream().anyMatch(absent -> Boolean.parseBoolean(absent) == actual.isEmpty());
        }
        if (actual.isEmpty() && ifExists) {
            return true;
        }
        Predicate<String> fits = value -> values.stream()
                        .flatMap(policy -> expand(policy, user).stream())
                        .anyMatch(policy -> operator.matches.test(policy, value))
                != operator.negated;
        boolean needsAll = quantifier == Quantifier.ALL || quantifier == Quantifier.NONE && operator.negated;
        return needsAll ? actual.stream().allMatch(fits) : actual.stream().anyMatch(fits);
    }

    /** Replaces the variables in a text of a policy. Empty if the request has no value for one, so that the text matches nothing. */
    static Optional<String> expand(String text, String user) {
        String expanded = text;
        for (String variable : VARIABLES) {
            if (expanded.contains(variable)) {
                if (user.isEmpty()) {
                    return Optional.empty();
                }
                expanded = expanded.replace(variable, user);
            }
        }
        return Optional.of(expanded);
    }

    /** Whether a pattern matches some text that begins with a prefix. A '*' takes the rest of the prefix. */
    static boolean matchesSomeWith(String pattern, String prefix) {
        for (int i = 0; i < prefix.length(); i++) {
            if (i == pattern.length()
                    || (pattern.charAt(i) != '?'
                            && pattern.charAt(i) != '*'
                            && pattern.charAt(i) != prefix.charAt(i))) {
                return false;
            }
            if (pattern.charAt(i) == '*') {
                return true;
            }
        }
        return true;
    }

    /**
     * Matches '*' with any characters and '?' with one. Backtracks to the last star only, so that the time is at most
     * the product of both lengths.
     */
    static boolean matchesWildcards(String pattern, String text) {
        int p = 0;
        int t = 0;
        int star = -1;
        int resume = 0;
        while (t < text.length()) {
            if (p < pattern.length() && pattern.charAt(p) == '*') {
                star = p++;
                resume = t;
            } else if (p < pattern.length() && (pattern.charAt(p) == '?' || pattern.charAt(p) == text.charAt(t))) {
                p++;
                t++;
            } else if (star >= 0) {
                p = star + 1;
                t = ++resume;
            } else {
                return false;
            }
        }
        while (p < pattern.length() && pattern.charAt(p) == '*') {
            p++;
        }
        return p == pattern.length();
    }
}
