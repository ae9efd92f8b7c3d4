package io.moorage.localkubernetes.schema;

import static io.moorage.localkubernetes.schema.ResourceCatalog.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Suppliers;
import com.networknt.schema.Error;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.path.PathType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Checks resources against the schemas of their types, as a Kubernetes API server does: prunes unknown fields, fills in
 * defaults, validates with JSON Schema, and evaluates CEL rules. Thread-safe.
 *
 * <p>Schemas are compiled at their first use, and CEL is loaded with the first custom resource: both would take most of
 * the start of a local cluster.
 */
public final class SchemaValidator {
    private static final int MAX_SHOWN_VALUE = 120;

    /**
     * A reason to refuse a resource.
     *
     * @param reason as in the causes of a Kubernetes Status: FieldValueRequired, FieldValueInvalid, ...
     * @param field path such as "spec.size"; "" for the resource as a whole
     */
    public record Violation(String reason, String field, String message) {}

    private final Supplier<SchemaRegistry> registry = Suppliers.memoize(() -> SchemaRegistry.withDefaultDialect(
            SpecificationVersion.DRAFT_2020_12,
            builder -> builder.schemaRegistryConfig(
                    SchemaRegistryConfig.builder().pathType(PathType.JSON_PATH).build())));

    private final Map<String, com.networknt.schema.Schema> compiled = new ConcurrentHashMap<>();
    private final ResourceCatalog catalog;
    private volatile CelValidator rules;

    public SchemaValidator(ResourceCatalog catalog) {
        this.catalog = catalog;
    }

    /** Removes unknown fields and null values. @return paths of the unknown fields */
    public List<String> prune(JsonNode value, StructuralSchema schema) {
        List<String> unknown = new ArrayList<>();
        prune(value, schema, "", unknown);
        return unknown;
    }

    private static void prune(JsonNode value, StructuralSchema schema, String path, List<String> unknown) {
        if (value instanceof ObjectNode object) {
            Iterator<Map.Entry<String, JsonNode>> fields = object.properties().iterator();
            while (fields.hasNext()) {
                Map.Entry<String, JsonNode> field = fields.next();
                String child = path.isEmpty() ? field.getKey() : path + "." + field.getKey();
                if (!schema.knows(field.getKey())) {
                    unknown.add(child);
                    fields.remove();
                } else if (field.getValue().isNull()
                        && !schema.field(field.getKey()).isNullable()
                        && schema.field(field.getKey()) != StructuralSchema.ANY) {
                    fields.remove();
                } else if (!child.equals("metadata.managedFields")) {
                    prune(field.getValue(), schema.field(field.getKey()), child, unknown);
                }
            }
        } else if (value instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                prune(array.get(i), schema.items(), path + "[" + i + "]", unknown);
            }
        }
    }

    /** Fills in the defaults of missing fields. Only the schemas of custom resources have them. */
    public void fillDefaults(JsonNode value, StructuralSchema schema) {
        if (value instanceof ObjectNode object) {
            for (String name : schema.fields()) {
                JsonNode standard = schema.defaultOf(name);
                if (!object.has(name) && !standard.isMissingNode()) {
                    object.set(name, standard.deepCopy());
                }
                if (object.has(name)) {
                    fillDefaults(object.get(name), schema.field(name));
                }
            }
        } else if (value.isArray()) {
            value.forEach(item -> fillDefaults(item, schema.items()));
        }
    }

    /** @param old the resource before the change; null if it is new */
    public List<Violation> violations(ResourceType type, JsonNode resource, JsonNode old) {
        List<Violation> violations = new ArrayList<>();
        for (Error error : schema(type).validate(resource)) {
            violations.add(violation(error, resource));
        }
        if (type.custom()) {
            checkNumbers("spec", resource.path("spec"), violations);
        }
        if (violations.isEmpty() && type.custom()) {
            rules().check("", type.schema(), resource, old, violations);
        }
        return violations.stream().distinct().toList();
    }

    /** JSON Schema has integers of any size; those of Kubernetes have 64 bits. */
    private static void checkNumbers(String path, JsonNode value, List<Violation> violations) {
        if (value.isNumber()
                && (!value.canConvertToLong()
                        || value.isFloatingPointNumber() && Math.abs(value.asDouble()) >= 0x1p63)) {
            violations.add(new Violation(
                    "FieldValueInvalid",
                    path,
                    "Invalid value: " + value + ": must be from " + Long.MIN_VALUE + " to " + Long.MAX_VALUE));
        }
        value.properties().forEach(field -> checkNumbers(path + "." + field.getKey(), field.getValue(), violations));
        for (int i = 0; value.isArray() && i < value.size(); i++) {
            checkNumbers(path + "[" + i + "]", value.get(i), violations);
        }
    }

    private CelValidator rules() {
        if (rules == null) {
            synchronized (this) {
                if (rules == null) {
                    rules = new CelValidator();
                }
            }
        }
        return rules;
    }

    private com.networknt.schema.Schema schema(ResourceType type) {
        return compiled.computeIfAbsent(type.resource(), name -> {
            ObjectNode document = JSON.createObjectNode().put("$ref", "#/components/schemas/" + type.definition());
            document.putObject("components").set("schemas", catalog.components());
            return registry.get().getSchema(document);
        });
    }

    private static Violation violation(Error error, JsonNode resource) {
        String path = error.getInstanceLocation().toString().replaceFirst("^\\$\\.?", "");
        if (error.getKeyword().equals("required")) {
            return new Violation(
                    "FieldValueRequired",
                    path.isEmpty() ? error.getProperty() : path + "." + error.getProperty(),
                    "Required value");
        }
        JsonNode value = resource.at(error.getInstanceLocation().toString().equals("$") ? "" : pointer(path));
        String shown = value.toString().length() > MAX_SHOWN_VALUE
                ? value.toString().substring(0, MAX_SHOWN_VALUE) + "…"
                : value.toString();
        String message = error.getMessage().replaceFirst("^\\$[^:]*: ", "");
        return error.getKeyword().equals("enum")
                ? new Violation("FieldValueNotSupported", path, "Unsupported value: " + shown + ": " + message)
                : new Violation(
                        error.getKeyword().equals("type") ? "FieldValueTypeInvalid" : "FieldValueInvalid",
                        path,
                        "Invalid value: " + shown + ": " + message);
    }

    private static String pointer(String path) {
        return "/" + path.replace("[", "/").replace("]", "").replace(".", "/");
    }
}
