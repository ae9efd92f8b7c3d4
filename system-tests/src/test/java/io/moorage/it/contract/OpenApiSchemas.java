package io.moorage.it.contract;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.api.ApiServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the schemas of {@code openapi.yaml} with records and with answers. */
final class OpenApiSchemas {
    static final JsonNode DOCUMENT = load();

    final Set<Class<?>> records = new HashSet<>();
    final List<String> differences = new ArrayList<>();

    private static JsonNode load() {
        try (InputStream in = ApiServer.class.getResourceAsStream("/openapi.yaml")) {
            return new YAMLMapper().readTree(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static JsonNode resolve(JsonNode node) {
        return node.has("$ref")
                ? resolve(DOCUMENT.requiredAt(node.get("$ref").asText().substring(1)))
                : node;
    }

    private static Set<String> typesOf(JsonNode schema) {
        JsonNode type = schema.path("type");
        return type.isArray()
                ? type.valueStream().map(JsonNode::asText).collect(Collectors.toSet())
                : Set.of(type.asText(schema.has("enum") ? "string" : ""));
    }

    /** Compares a schema with a type, field by field. */
    void compare(String path, JsonNode reference, Type type, boolean isText) {
        JsonNode schema = resolve(reference);
        Class<?> raw = (Class<?>) (type instanceof ParameterizedType generic ? generic.getRawType() : type);
        String expected = isText ? "string" : jsonTypeOf(raw);
        if (!typesOf(schema).contains(expected)) {
            differences.add(path + " is " + typesOf(schema) + " instead of " + expected);
        } else if (raw == List.class) {
            compare(path + "[]", schema.path("items"), ((ParameterizedType) type).getActualTypeArguments()[0], false);
        } else if (raw.isRecord()
                && !(records.contains(raw)
                        && reference.has("$ref")
                        && schema.path("x-record").asText().equals(nameOf(raw)))) {
            records.add(raw);
            compareFields(path, schema, raw);
        }
    }

    static String nameOf(Class<?> record) {
        return record.getCanonicalName().substring(record.getPackageName().length() + 1);
    }

    private void compareFields(String path, JsonNode schema, Class<?> record) {
        Set<String> undeclared = new TreeSet<>();
        schema.path("properties").fieldNames().forEachRemaining(undeclared::add);
        for (RecordComponent field : record.getRecordComponents()) {
            JsonProperty renamed = field.getAccessor().getAnnotation(JsonProperty.class);
            String name = renamed == null ? field.getName() : renamed.value();
            if (undeclared.remove(name)) {
                JsonNode property = schema.path("properties").path(name);
                compare(
                        path + "." + name,
                        property,
                        field.getGenericType(),
                        Stream.of(field.getAccessor().getAnnotations())
                                .anyMatch(each -> each.annotationType().isAnnotationPresent(JsonFormat.class)));
            } else {
                differences.add(path + " lacks " + name);
            }
        }
        undeclared.forEach(name -> differences.add(nameOf(record) + " has no field for " + path + "." + name));
    }

    private static String jsonTypeOf(Class<?> type) {
        return switch (type.getSimpleName().toLowerCase(Locale.ROOT)) {
            case "string", "instant" -> "string";
            case "long", "int", "integer" -> "integer";
            case "double" -> "number";
            case "boolean" -> "boolean";
            case "list" -> "array";
            default -> "object";
        };
    }

    /** Notes what an answer has, and its schema does not allow. */
    void validate(String path, JsonNode reference, JsonNode value) {
        JsonNode schema = resolve(reference);
        if (schema.has("anyOf")) {
            if (schema.get("anyOf").valueStream().noneMatch(each -> allows(each, value))) {
                differences.add(path + " fits none of its schemas");
            }
            return;
        }
        String type = value.isIntegralNumber()
                ? "integer"
                : value.getNodeType().name().toLowerCase(Locale.ROOT);
        if (!typesOf(schema).contains(type)) {
            differences.add(path + " is " + type + ", and its schema says " + typesOf(schema));
        } else if (value.isArray()) {
            value.forEach(item -> validate(path + "[]", schema.path("items"), item));
        } else if (schema.has("properties")) {
            value.forEachEntry((name, field) ->
                    validate(path + "." + name, schema.get("properties").path(name), field));
        }
    }

    private static boolean allows(JsonNode schema, JsonNode value) {
        OpenApiSchemas trial = new OpenApiSchemas();
        trial.validate("", schema, value);
        return trial.differences.isEmpty();
    }
}
