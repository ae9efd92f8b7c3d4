package io.moorage.api.s3.auth;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.api.http.HttpDates;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.protocol.config.UserText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The policy of an HTML form: which fields and file sizes the signer allows (Amazon S3 API reference, "POST policy").
 * Every field of the form needs a condition, except a few that AWS exempts.
 *
 * @param minLength smallest file in bytes (content-length-range)
 * @param maxLength largest file in bytes
 */
public record PostPolicy(Instant expiration, List<FieldCondition> conditions, long minLength, long maxLength) {
    /** Stands for the name of the file in every field. */
    public static final String FILE_NAME = "${filename}";

    /** Fields that need no condition. */
    private static final Set<String> EXEMPT =
            Set.of("x-amz-signature", "file", "policy", "awsaccesskeyid", "signature", "submit");

    /**
     * A condition on one field.
     *
     * @param field name in lower case
     * @param exact "eq": the field has this value; otherwise "starts-with"
     */
    public record FieldCondition(String field, boolean exact, String value) {
        private boolean holds(String actual) {
            if (exact) {
                return value.equals(actual);
            }
            // Every member of a list of content types must have the prefix.
            Stream<String> members = field.equals("content-type")
                    ? Arrays.stream(actual.split(",")).map(String::trim)
                    : Stream.of(actual);
            return members.allMatch(member -> member.startsWith(value));
        }

        @Override
        public String toString() {
            return "[\"" + (exact ? "eq" : "starts-with") + "\", \"$" + field + "\", \"" + value + "\"]";
        }
    }

    /**
     * @param base64 the field "policy" of the form
     * @throws S3Exception InvalidPolicyDocument
     */
    public static PostPolicy parse(String base64) {
        JsonNode document;
        try {
            String json = UserText.value(Base64.getMimeDecoder().decode(base64));
            document = PolicyParser.JSON.readTree(json);
        } catch (JsonProcessingException | IllegalArgumentException e) {
            throw invalid("Invalid Policy: Invalid JSON.");
        }
        JsonNode conditions = document.path("conditions");
        if (!document.path("expiration").isTextual() || !conditions.isArray()) {
            throw invalid("Invalid Policy: 'expiration' and a list of 'conditions' are required.");
        }
        String expires = document.path("expiration").asText();
        Instant expiration = HttpDates.parse(expires)
                .orElseThrow(() -> invalid("Invalid Policy: Invalid 'expiration' value: '" + expires + "'"));
        List<FieldCondition> fields = new ArrayList<>();
        long[] range = {0, Long.MAX_VALUE};
        for (JsonNode condition : conditions) {
            if (condition.isObject() && !condition.isEmpty()) {
                condition
                        .properties()
                        .forEach(field -> fields.add(new FieldCondition(
                                lower(field.getKey()), true, field.getValue().asText())));
            } else if (condition.isArray() && condition.size() == 3) {
                add(condition, fields, range);
            } else {
                throw invalid("Invalid Policy: Invalid Simple-Condition: " + condition);
            }
        }
        return new PostPolicy(expiration, List.copyOf(fields), range[0], range[1]);
    }

    private static boolean isWholeNumber(JsonNode value) {
        return value.canConvertToLong() && value.canConvertToExactIntegral() && value.asLong() >= 0
                || value.asText().matches("\\d{1,18}");
    }

    private static void add(JsonNode condition, List<FieldCondition> fields, long[] range) {
        String kind = lower(condition.get(0).asText());
        String field = condition.get(1).asText();
        switch (kind) {
            case "content-length-range" -> {
                if (!isWholeNumber(condition.get(1)) || !isWholeNumber(condition.get(2))) {
                    throw invalid("Invalid Policy: Invalid content-length-range: " + condition);
                }
                range[0] = Math.max(range[0], condition.get(1).asLong());
                range[1] = Math.min(range[1], condition.get(2).asLong());
            }
            case "eq", "starts-with" -> {
                if (!field.startsWith("$")) {
                    throw invalid("Invalid Policy: Invalid field '" + field + "' must begin with '$'");
                }
                fields.add(new FieldCondition(
                        lower(field.substring(1)),
                        kind.equals("eq"),
                        condition.get(2).asText()));
            }
            default ->
                throw invalid("Invalid Policy: Invalid condition '" + kind
                        + "' must be eq, starts-with or content-length-range");
        }
    }

    /** Returns this policy for fields in which {@link #FILE_NAME} was replaced. */
    public PostPolicy withFileName(String name) {
        return new PostPolicy(
                expiration,
                conditions.stream()
                        .map(each -> new FieldCondition(
                                each.field(), each.exact(), each.value().replace(FILE_NAME, name)))
                        .toList(),
                minLength,
                maxLength);
    }

    /**
     * Checks the expiration and all fields of a form.
     *
     * @param fields names in lower case; "bucket" holds the bucket of the request
     * @throws S3Exception AccessDenied
     */
    public void check(Map<String, String> fields, Instant now) {
        if (!now.isBefore(expiration)) {
            throw denied("Policy expired.");
        }
        for (FieldCondition condition : conditions) {
            if (!condition.holds(fields.getOrDefault(condition.field(), ""))) {
                throw denied("Policy Condition failed: " + condition);
            }
        }
        for (String field : fields.keySet()) {
            boolean covered = EXEMPT.contains(field)
                    || field.startsWith("x-ignore-")
                    // It can only make an upload fail.
                    || field.startsWith("x-amz-checksum-")
                    || conditions.stream()
                            .anyMatch(condition -> condition.field().equals(field));
            if (!covered) {
                throw denied("Extra input fields: " + field);
            }
        }
    }

    /** @param length of the file in bytes @throws S3Exception EntityTooSmall, EntityTooLarge */
    public void checkLength(long length) {
        if (length < minLength) {
            throw new S3Exception(S3ErrorCode.ENTITY_TOO_SMALL)
                    .with("ProposedSize", Long.toString(length))
                    .with("MinSizeAllowed", Long.toString(minLength));
        }
        if (length > maxLength) {
            throw new S3Exception(S3ErrorCode.ENTITY_TOO_LARGE)
                    .with("ProposedSize", Long.toString(length))
                    .with("MaxSizeAllowed", Long.toString(maxLength));
        }
    }

    private static String lower(String name) {
        return name.toLowerCase(Locale.ROOT);
    }

    private static S3Exception invalid(String why) {
        return new S3Exception(S3ErrorCode.INVALID_POLICY_DOCUMENT, why);
    }

    private static S3Exception denied(String why) {
        return S3Exception.denied("the policy of the form", "Invalid according to Policy: " + why);
    }
}
