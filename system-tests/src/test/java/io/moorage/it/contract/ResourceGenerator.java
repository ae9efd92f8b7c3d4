package io.moorage.it.contract;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.crds.Moorage;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Generates resources of one kind from its published schema. Each has the required fields, and one more with an extreme value, so that
 * most pass the rules that relate fields. Kubernetes decides which are valid.
 */
final class ResourceGenerator {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final List<String> NUMBERS = List.of(
            "0",
            "-1",
            "2147483647",
            "2147483648",
            "-2147483649",
            "3153600000",
            "9223372036854775807",
            "9223372036854775808");
    private static final List<String> QUANTITIES = List.of(
            "1e30",
            "8Ei",
            "999999999999Ei",
            "+1.5Gi",
            ".5Ti",
            "1.Gi",
            "1E9",
            "12E",
            "1e1.5",
            "1e-2000",
            "1e2000",
            "-1",
            "1n",
            "http");
    /** For each pattern and rule of the schemas, the first text that fits is an ordinary one. */
    private static final List<String> TEXTS = List.of(
            "main",
            "1h",
            "@daily",
            "s3://backups/a",
            "https://example.org",
            "2026-12-24T18:00:00Z",
            "2030-12-31",
            "GLACIER",
            "10.0.0.0/8",
            "{}",
            "1.000000001h0.5ms",
            "99999999999999999999h",
            "0 0 31 2 *",
            "2026-02-30",
            "2026-02-30T00:00:00Z",
            "9999-12-31T23:59:60.123456789-18:00",
            "2026-12-24T18:00:00.1234567890Z");

    private final Class<? extends HasMetadata> type;
    private final JsonNode schema;
    private final Random random;

    ResourceGenerator(Class<? extends HasMetadata> type, long seed) throws IOException {
        this.type = type;
        this.random = new Random(seed);
        String file = Moorage.DEFINITIONS + HasMetadata.getFullResourceName(type) + ".yaml";
        try (InputStream in = Moorage.class.getResourceAsStream(file)) {
            schema = new YAMLMapper().readTree(in).at("/spec/versions/0/schema/openAPIV3Schema/properties/spec");
        }
    }

    /** Returns resources, half of them with an extreme number or quantity if the kind has any. */
    List<ObjectNode> generate(int count) {
        List<List<String>> all = new ArrayList<>();
        List<List<String>> numeric = new ArrayList<>();
        collect(schema, List.of(), all, numeric);
        Collections.shuffle(all, random);
        Collections.shuffle(numeric, random);
        List<ObjectNode> resources = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            List<List<String>> fields = i % 2 == 0 || numeric.isEmpty() ? all : numeric;
            ObjectNode resource = JSON.objectNode()
                    .put("apiVersion", HasMetadata.getApiVersion(type))
                    .put("kind", HasMetadata.getKind(type));
            resource.putObject("metadata")
                    .put("name", i + pick(List.of("", "-a", "-b", "-c", "-" + "n".repeat(35), ".n".repeat(124))))
                    .putObject("annotations")
                    .put("note", unicode(200));
            resources.add(resource.set("spec", value("spec", schema, fields.get(i / 2 % fields.size()))));
        }
        return resources;
    }

    private static void collect(
            JsonNode schema, List<String> path, List<List<String>> all, List<List<String>> numeric) {
        if (schema.has("properties")) {
            schema.get("properties")
                    .properties()
                    .forEach(field -> collect(
                            field.getValue(),
                            Stream.concat(path.stream(), Stream.of(field.getKey()))
                                    .toList(),
                            all,
                            numeric));
        } else if (schema.has("items") || schema.has("additionalProperties")) {
            collect(schema.has("items") ? schema.get("items") : schema.get("additionalProperties"), path, all, numeric);
        } else {
            all.add(path);
            if (schema.path("type").asText("integer").equals("integer")) {
                numeric.add(path);
            }
        }
    }

    /** Returns a value; the path leads to its extreme field, and is null if it has none. */
    private JsonNode value(String name, JsonNode schema, List<String> path) {
        if (schema.has("properties")) {
            ObjectNode object = JSON.objectNode();
            List<String> needed = new ArrayList<>(companions(name, schema));
            schema.path("required").forEach(field -> needed.add(field.asText()));
            needed.forEach(field ->
                    object.set(field, value(field, schema.get("properties").get(field), null)));
            if (path != null) {
                String field = path.get(0);
                object.set(field, value(field, schema.get("properties").get(field), path.subList(1, path.size())));
            }
            return object;
        } else if (schema.has("items")) {
            return JSON.arrayNode().add(value(name, schema.get("items"), path));
        } else if (schema.has("additionalProperties")) {
            return JSON.objectNode()
                    .set(pick(List.of("memory", unicode(10))), value(name, schema.get("additionalProperties"), path));
        } else if (schema.has("enum")) {
            return schema.get("enum").get(random.nextInt(schema.get("enum").size()));
        }
        return path == null ? ordinary(schema) : extreme(schema);
    }

    /** Returns the fields that a rule requires, although the schema does not. */
    private List<String> companions(String name, JsonNode schema) {
        return switch (name) {
            case "keep" -> List.of("last");
            case "containers" -> List.of("image");
            case "lifecycle" -> schema.get("properties").has("id") ? List.of("noncurrentDays") : List.of();
            case "source", "spec" ->
                schema.get("properties").has("publicRead")
                        ? List.of("size")
                        : schema.get("properties").has("volumeRef") ? List.of("volumeRef") : List.of();
            default -> List.of();
        };
    }

    private static JsonNode ordinary(JsonNode schema) {
        String rules = schema.path("x-kubernetes-validations").toString();
        return switch (schema.path("type").asText()) {
            case "boolean" -> JSON.booleanNode(false);
            case "integer" -> JSON.numberNode(Math.max(1, schema.path("minimum").asInt()));
            case "string" ->
                JSON.textNode(
                        rules.contains("cron")
                                ? "@daily"
                                : rules.contains("duration")
                                        ? "1h"
                                        : fitting(schema, TEXTS).findFirst().orElse("main"));
            default -> rules.contains("without an exponent") ? JSON.textNode("1Gi") : JSON.numberNode(80);
        };
    }

    private JsonNode extreme(JsonNode schema) {
        return switch (schema.path("type").asText()) {
            case "boolean" -> JSON.booleanNode(random.nextBoolean());
            case "string" -> {
                int length = schema.path("maxLength").asInt(2000);
                List<String> texts = new ArrayList<>(List.of(unicode(length), "a".repeat(length), "{" + unicode(9)));
                if (schema.has("pattern") || schema.has("x-kubernetes-validations")) {
                    texts.addAll(TEXTS);
                }
                List<String> fitting = fitting(schema, texts).toList();
                yield JSON.textNode(pick(fitting.isEmpty() ? texts : fitting));
            }
            case "integer" ->
                schema.has("maximum") && random.nextBoolean()
                        ? schema.get("maximum")
                        : JSON.numberNode(new BigInteger(pick(NUMBERS)));
            default ->
                random.nextInt(3) == 0
                        ? JSON.numberNode(new BigInteger(pick(NUMBERS)))
                        : JSON.textNode(pick(QUANTITIES));
        };
    }

    private static Stream<String> fitting(JsonNode schema, List<String> texts) {
        return texts.stream()
                .filter(Pattern.compile(schema.path("pattern").asText()).asPredicate());
    }

    /** Returns characters of every encoded length, control characters included. */
    private String unicode(int length) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < length; i++) {
            int character = random.nextInt(pick(List.of(0x80, 0x800, 0x10000, Character.MAX_CODE_POINT + 1)));
            text.appendCodePoint(Character.getType(character) == Character.SURROGATE ? 'ü' : character);
        }
        return text.toString();
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
