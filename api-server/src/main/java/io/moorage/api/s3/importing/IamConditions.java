package io.moorage.api.s3.importing;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.api.s3.auth.PolicyPatterns;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Translates the conditions of one MinIO statement (github.com/minio/pkg, policy/condition). A condition without a counterpart counts
 * against the key: it fails for an Allow, and holds for a Deny. Not thread-safe.
 */
@NullMarked
final class IamConditions {
    private static final String ALL = "ForAllValues:";
    private static final String ANY = "ForAnyValue:";
    private static final String NULL = "Null";
    private static final String COPY_SOURCE = "s3:x-amz-copy-source";
    private static final String EXISTING_TAG = "s3:ExistingObjectTag/";
    private static final String REQUEST_TAG = "s3:RequestObjectTag/";

    private static final Pattern OPERATOR = Pattern.compile(
            "(ForAllValues:|ForAnyValue:)?String(Not)?(Equals|EqualsIgnoreCase|Like)|(Not)?IpAddress|Null|Bool"
                    + "|(Numeric|Date)((Not)?Equals|(Less|Greater)Than(Equals)?)|NumericGreaterThanIfExists");

    /** The keys that have the same values here, in lower case. */
    private static final Set<String> SAME_KEYS = Set.of(
            "aws:currenttime",
            "aws:epochtime",
            "aws:securetransport",
            "aws:sourceip",
            "s3:authtype",
            "s3:delimiter",
            "s3:max-keys",
            "s3:prefix",
            "s3:signatureversion",
            "s3:x-amz-content-sha256",
            "s3:x-amz-metadata-directive",
            "s3:x-amz-server-side-encryption",
            "s3:x-amz-server-side-encryption-customer-algorithm",
            "s3:x-amz-storage-class");

    /** MinIO gives these keys the value "" where our requests lack them. */
    private static final Set<String> NEVER_ABSENT = Set.of("aws:referer", "aws:useragent", "s3:versionid");

    private final IamIdentity identity;
    private final boolean seesTagsOfObject;
    private final boolean renamesBuckets;
    private final Map<String, Map<String, List<String>>> translated = new TreeMap<>();
    private boolean canHold = true;

    IamConditions(IamIdentity identity, boolean seesTagsOfObject, boolean renamesBuckets) {
        this.identity = identity;
        this.seesTagsOfObject = seesTagsOfObject;
        this.renamesBuckets = renamesBuckets;
    }

    /**
     * Returns the values by operator and key; empty if the statement applies to no request.
     *
     * @param losses receives each condition that Moorage cannot express
     */
    Optional<Map<String, Map<String, List<String>>>> translate(IamStatement statement, Consumer<String> losses) {
        for (Map.Entry<String, JsonNode> block : statement.conditions().properties()) {
            for (Map.Entry<String, JsonNode> condition : block.getValue().properties()) {
                List<String> values = IamStatement.texts(condition.getValue()).stream()
                        .map(identity::substitute)
                        .toList();
                if (!add(block.getKey(), condition.getKey(), values)) {
                    losses.accept(
                            "the condition " + block.getKey() + " on " + condition.getKey() + " has no counterpart");
                    canHold &= !statement.allows();
                }
            }
        }
        return canHold ? Optional.of(translated) : Optional.empty();
    }

    /** Returns false if the condition has no counterpart. */
    private boolean add(String operator, String key, List<String> values) {
        if (!OPERATOR.matcher(operator).matches()
                || values.isEmpty()
                || values.stream().anyMatch(value -> value.contains("${"))) {
            return false;
        }
        String lower = key.toLowerCase(Locale.ROOT);
        Optional<List<String>> known = identity.valuesOf(lower);
        if (known.isPresent() || (NEVER_ABSENT.contains(lower) && operator.equals(NULL))) {
            if (!operator.equals(NULL) && !operator.contains("String")) {
                return false;
            }
            canHold &= holds(operator, values, known.orElse(List.of("")));
            return true;
        }
        if (NEVER_ABSENT.contains(lower)) {
            boolean holdsIfAbsent = holds(operator, values, List.of(""));
            put(
                    ourOperator(operator) + (holdsIfAbsent && !operator.endsWith("IfExists") ? "IfExists" : ""),
                    key,
                    values);
            if (!holdsIfAbsent) {
                put(NULL, key, List.of("false"));
            }
            return true;
        }
        Optional<String> ourKey = ourKey(key, lower);
        ourKey.ifPresent(ours -> {
            put(ourOperator(operator), ours, values);
            // In MinIO these two fail for a request without the key.
            if (operator.equals("NumericNotEquals") || operator.equals("DateNotEquals")) {
                put(NULL, ours, List.of("false"));
            }
        });
        return ourKey.isPresent();
    }

    private Optional<String> ourKey(String key, String lower) {
        if (key.startsWith(EXISTING_TAG) || key.startsWith(REQUEST_TAG)) {
            return Optional.of((seesTagsOfObject ? EXISTING_TAG : REQUEST_TAG) + key.substring(key.indexOf('/') + 1));
        }
        boolean isSame = SAME_KEYS.contains(lower)
                || (lower.equals(COPY_SOURCE) && !renamesBuckets)
                || (lower.equals("s3:requestobjecttagkeys") && !seesTagsOfObject);
        return isSame ? Optional.of(key) : Optional.empty();
    }

    /** MinIO negates a condition as a whole, and we negate it for each value. */
    private static String ourOperator(String operator) {
        if (!operator.contains("StringNot")) {
            return operator;
        }
        return operator.startsWith(ALL) ? operator.replace(ALL, ANY) : operator.replace(ANY, ALL);
    }

    private void put(String operator, String key, List<String> values) {
        List<String> earlier =
                translated.computeIfAbsent(operator, absent -> new TreeMap<>()).put(key, values);
        if (earlier != null && !earlier.equals(values)) {
            throw new IamStatement.UntranslatableException(
                    "one of its policies has two conditions " + operator + " that both mean " + key);
        }
    }

    /** Decides as MinIO does. Only strings are compared, so an operator for numbers, dates or addresses fails. */
    private static boolean holds(String operator, List<String> values, List<String> actual) {
        if (operator.equals(NULL)) {
            return Boolean.parseBoolean(values.getFirst()) == actual.isEmpty();
        }
        if (!operator.contains("String")) {
            return false;
        }
        Predicate<String> fits = text -> values.stream()
                .anyMatch(value -> operator.endsWith("Like")
                        ? PolicyPatterns.matches(value, text)
                        : operator.endsWith("IgnoreCase") ? value.equalsIgnoreCase(text) : value.equals(text));
        boolean isMatch = operator.startsWith(ALL)
                ? actual.stream().allMatch(fits)
                : actual.stream().anyMatch(fits);
        return isMatch != operator.contains("StringNot");
    }
}
