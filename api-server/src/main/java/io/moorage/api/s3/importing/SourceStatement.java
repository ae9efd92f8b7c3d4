package io.moorage.api.s3.importing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.api.s3.http.S3Exception;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Reads and edits the JSON of one statement of a source's bucket policy. It does not validate, which the policy's parser does afterwards. */
@NullMarked
record SourceStatement(ObjectNode json) {
    private static final String CONDITION = "Condition";
    private static final Set<String> OF_SENDER =
            Set.of("aws:principaltype", "aws:username", "aws:userid", "s3:authtype", "s3:signatureversion");

    /** @param spelling of the condition key, as it is written */
    record Condition(String operator, String spelling, List<String> values) {
        String key() {
            return spelling.toLowerCase(Locale.ROOT);
        }

        /** Whether the key's value tells a signed request from an anonymous one. */
        boolean isAboutSender() {
            return OF_SENDER.contains(key());
        }

        boolean isNegated() {
            return operator.contains("Not");
        }
    }

    /** Returns the items of a field that is a list or a single value. */
    static List<JsonNode> items(JsonNode value) {
        return value.isArray() || value.isMissingNode() ? value.valueStream().toList() : List.of(value);
    }

    /** Whatever is no Allow counts as a Deny. */
    static boolean allows(JsonNode statement) {
        return statement.path("Effect").asText().equals("Allow");
    }

    boolean allows() {
        return allows(json);
    }

    List<String> texts(String field) {
        return texts(json.path(field));
    }

    private static List<String> texts(JsonNode value) {
        return items(value).stream().map(JsonNode::asText).toList();
    }

    void setTexts(String field, List<String> texts) {
        ArrayNode list = json.putArray(field);
        texts.forEach(list::add);
    }

    /** Returns the users and accounts in Principal, or "*". Services and federated users are left out. */
    List<String> principals() {
        JsonNode principal = json.path("Principal");
        return texts(principal.isObject() ? principal.path("AWS") : principal);
    }

    /** Changes Principal, unless it is only "*" already. */
    void applyToEverybody() {
        if (!principals().equals(List.of("*")) || json.path("Principal").size() > 1) {
            json.putObject("Principal").putArray("AWS").add("*");
        }
    }

    boolean hasVariable() {
        return json.toString().contains("${");
    }

    List<Condition> conditions() {
        return json.path(CONDITION).properties().stream()
                .flatMap(block -> block.getValue().properties().stream()
                        .map(key -> new Condition(block.getKey(), key.getKey(), texts(key.getValue()))))
                .toList();
    }

    void remove(Condition condition) {
        ObjectNode blocks = json.withObjectProperty(CONDITION);
        ObjectNode block = blocks.withObjectProperty(condition.operator());
        block.remove(condition.spelling());
        if (block.isEmpty()) {
            blocks.remove(condition.operator());
        }
        if (blocks.isEmpty()) {
            json.remove(CONDITION);
        }
    }

    /** Adds the condition that a key has a value without wildcards. An operator can have each key only once. */
    void require(String key, String value) {
        JsonNode blocks = json.path(CONDITION);
        String operator = Stream.of("StringEquals", "StringLike", "StringEqualsIgnoreCase")
                .filter(each -> blocks.isMissingNode()
                        || (blocks.isObject() && !blocks.has(each))
                        || (blocks.path(each).isObject() && !blocks.path(each).has(key)))
                .findFirst()
                .orElseThrow(() -> S3Exception.notImplemented("The Condition has no room for " + key));
        json.withObjectProperty(CONDITION).withObjectProperty(operator).put(key, value);
    }
}
