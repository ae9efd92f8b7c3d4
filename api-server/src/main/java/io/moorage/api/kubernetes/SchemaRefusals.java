package io.moorage.api.kubernetes;

import io.moorage.crds.ValidationRules;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Rewords why Kubernetes refuses a resource, for callers who have sent a request or typed a command, and never saw that resource. */
@NullMarked
final class SchemaRefusals {
    /** The fields of resources that the REST API names differently. */
    private static final Map<String, String> FIELDS =
            Map.of("spec.size", "quota.bytes", "spec.maxEntries", "quota.entries", "spec.nodes", "count");

    private static final Pattern VALUE_AND_RULE = Pattern.compile(
            "(?:Invalid|Unsupported) value: (?:(\"(?:[^\"\\\\]++|\\\\.)*+\"|[-\\w.]+): )?(?:\\S+ in body )?(.*)",
            Pattern.DOTALL);

    /** For a CEL rule, some releases of Kubernetes show the type in place of the value. */
    private static final Pattern TYPE = Pattern.compile("\"(string|integer|object|array|)\"");

    private SchemaRefusals() {}

    /** Takes the field and the message of a cause in a Status. */
    static String describe(String field, String message) {
        String name = FIELDS.getOrDefault(field, field.replaceAll("^(spec|metadata)\\.", ""));
        Matcher parts = VALUE_AND_RULE.matcher(message);
        if (!parts.matches()) {
            return name + ": " + message;
        }
        String value = parts.group(1);
        return name + (value == null || TYPE.matcher(value).matches() ? "" : " is " + value) + ": "
                + rule(parts.group(2));
    }

    private static String rule(String text) {
        if (text.contains(ValidationRules.DNS_SUBDOMAIN) || text.contains("RFC 1123 subdomain")) {
            return "use lower case letters, digits, hyphens and dots, with a letter or digit at both ends and beside each dot";
        }
        if (text.contains(ValidationRules.DNS_LABEL)) {
            return "use lower case letters, digits and hyphens, with a letter or digit at both ends";
        }
        if (text.contains(ValidationRules.GRANTED_VOLUMES)) {
            return "write the name of a volume, or the beginning of a name followed by *";
        }
        if (text.contains("should match '") || text.contains("does not match the regex")) {
            return "it does not have the form that the reference describes for this field";
        }
        return text.replaceFirst(", regex used for validation is '.*'\\)", ")");
    }
}
