package io.moorage.cli.support;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Removes secrets from resources and logs. Moorage keeps its own in Secrets, which a bundle never has. But users put theirs into variables,
 * arguments, annotations and URLs, and the JVM prints its options. Not thread-safe.
 */
@NullMarked
final class Redaction {
    private static final String REMOVED = "[removed]";

    /** A shorter value would also match ordinary words. */
    private static final int MIN_SECRET_LENGTH = 8;

    /** Fields with free text of users, at any depth. */
    private static final Set<String> PRIVATE_FIELDS =
            Set.of("value", "args", "command", "volumeAttributes", "options", "token", "demotionToken", "tags");

    private static final Set<String> BULKY_FIELDS = Set.of("managedFields", "images");
    private static final Pattern PUBLIC_ANNOTATION =
            Pattern.compile("moorage\\.io/(?!.*(key|fingerprint|settings|options)).*");
    private static final Pattern PUBLIC_ENTRY = Pattern.compile("(?i).*(\\.crt|endpoint|keyId)");
    private static final Pattern SECRET_NAME = Pattern.compile("(?i)passw|secret|token|key|credential");

    /** The conditions of a bucket policy can compare a header with a shared secret. */
    private static final Pattern POLICY_CONDITIONS = Pattern.compile("(?s)(\"Condition\").*");

    /** Group 1 of each pattern stays. */
    private static final List<Pattern> SECRET_TEXTS = Stream.of(
                    // An '@' after a '?' may end a password or belong to the query, so the whole URL is removed.
                    "(://)[^\\s\"?]*\\?[^\\s\"@]*@[^\\s\"]*",
                    "(://)(?:[^\\s/\":?\\[]+:(?!\\d+[/?])[^\\s\"]+|[^\\s/\"]+)(?=@)",
                    "(://[^\\s?\"]+\\?)[^\\s\"]+",
                    // The path of a webhook is often its password. Those of Kubernetes, of REST and of runbooks are
                    // not.
                    "(https?://[^\\s/\"]+/)(?!api/v1/(?:namespaces|nodes|persistentvolumes)|apis/[a-z0-9.]+/v\\d|storage/|[^\\s\"]*answer-alerts)[^\\s\"]+",
                    "(Picked up \\w+: ).*",
                    "(?i)((?:password|secret|token|(?:access|account|secret)[-_]?key|signature)(?:=|\": ?\"))[^\\s\"]+",
                    "(Secret key: +)\\S+",
                    "(\\b(?:Bearer|Basic) )[-\\w.~+/=]{16,}",
                    "()\\beyJ[-\\w]+\\.[-\\w]+\\.[-\\w]*",
                    "(BEGIN [A-Z ]*PRIVATE KEY-----)[^-]+")
            .map(Pattern::compile)
            .toList();

    private final Set<String> known = new HashSet<>();

    /** Notes the values of a Secret, to remove them wherever they appear. */
    void learn(JsonNode secret) {
        secret.path("data").forEachEntry((name, value) -> {
            if (!PUBLIC_ENTRY.matcher(name).matches()) {
                note(value.asText());
                note(new String(Base64.getMimeDecoder().decode(value.asText()), StandardCharsets.UTF_8));
            }
        });
    }

    private void note(String secret) {
        if (secret.strip().length() >= MIN_SECRET_LENGTH) {
            known.add(secret.strip());
        }
    }

    String clean(String text) {
        String cleaned = text;
        for (String secret : known) {
            cleaned = cleaned.replace(secret, REMOVED);
        }
        for (Pattern pattern : SECRET_TEXTS) {
            cleaned = pattern.matcher(cleaned).replaceAll("$1" + REMOVED);
        }
        return cleaned;
    }

    /** Returns a copy. Notes the values of variables whose names suggest a secret, so clean resources before logs. */
    JsonNode clean(JsonNode node) {
        if (node.isArray()) {
            return JsonNodeFactory.instance
                    .arrayNode()
                    .addAll(node.valueStream().map(this::clean).toList());
        }
        if (!node.isObject()) {
            return node.isTextual()
                    ? TextNode.valueOf(
                            POLICY_CONDITIONS.matcher(clean(node.asText())).replaceFirst("$1" + REMOVED))
                    : node;
        }
        if (SECRET_NAME.matcher(node.path("name").asText()).find()) {
            note(node.path("value").asText());
        }
        ObjectNode copy = JsonNodeFactory.instance.objectNode();
        node.forEachEntry((name, value) -> {
            if (PRIVATE_FIELDS.contains(name)) {
                copy.put(name, REMOVED);
            } else if (name.equals("annotations") || name.endsWith("Annotations")) {
                ObjectNode annotations = copy.putObject(name);
                value.forEachEntry((key, text) -> annotations.put(
                        key, PUBLIC_ANNOTATION.matcher(key).matches() ? clean(text.asText()) : REMOVED));
            } else if (name.equals("labels")) {
                ObjectNode labels = copy.putObject(name);
                value.forEachEntry((key, text) ->
                        labels.put(key, SECRET_NAME.matcher(key).find() ? REMOVED : clean(text.asText())));
            } else if (!BULKY_FIELDS.contains(name)) {
                copy.set(name, clean(value));
            }
        });
        return copy;
    }
}
