package io.moorage.reference;

import static io.moorage.reference.Markdown.code;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Makes the reference of routes from openapi.yaml. */
@NullMarked
final class RouteReference {
    private static final List<String> LIMITS =
            List.of("default", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "pattern");

    private final JsonNode document;
    private final Markdown page = new Markdown();

    private RouteReference(JsonNode document) {
        this.document = document;
    }

    static String generate(JsonNode document) {
        RouteReference reference = new RouteReference(document);
        reference.page.heading(2, "All routes");
        document.get("paths")
                .forEachEntry((path, item) -> item.forEachEntry((method, operation) -> {
                    if (!method.equals("parameters")) {
                        reference.addOperation(method.toUpperCase(Locale.ROOT) + " " + path, item, operation);
                    }
                }));
        reference.page.heading(2, "All schemas");
        document.at("/components/schemas").forEachEntry(reference::addSchema);
        return reference.page.toString();
    }

    private void addOperation(String title, JsonNode item, JsonNode operation) {
        page.heading(3, code(title));
        page.paragraph(operation.required("summary").asText() + ".");
        page.paragraph(operation.path("description").asText());
        page.table(
                List.of("parameter", "in", "type", "meaning"),
                Stream.of(item, operation)
                        .flatMap(owner -> owner.path("parameters").valueStream())
                        .map(this::resolve)
                        .map(parameter -> List.of(
                                name(
                                        parameter.get("name").asText(),
                                        parameter.path("required").asBoolean()),
                                parameter.get("in").asText(),
                                type(parameter.get("schema")),
                                parameter.path("description").asText()))
                        .toList());
        page.table(
                List.of("form", "takes"),
                operation
                        .path("x-forms")
                        .valueStream()
                        .map(RouteReference::form)
                        .toList());
        List<List<String>> messages = new ArrayList<>();
        if (operation.has("requestBody")) {
            messages.add(message("request", operation.get("requestBody")));
        }
        operation.get("responses").forEachEntry((status, response) -> {
            if (!status.equals("default")) {
                messages.add(message(status, resolve(response)));
            }
        });
        page.table(List.of("message", "body", "meaning"), messages);
    }

    private static List<String> form(JsonNode form) {
        String selector = Stream.of("op", "path", "flag")
                .filter(form::has)
                .map(field -> form.get(field).asText())
                .collect(Collectors.joining(", "));
        return List.of(
                selector.isEmpty() ? "any other" : selector,
                form.get("obeys").valueStream().map(name -> code(name.asText())).collect(Collectors.joining(", ")));
    }

    private static List<String> message(String name, JsonNode message) {
        String bodies = message.path("content")
                .propertyStream()
                .map(body ->
                        body.getKey().endsWith("json") ? type(body.getValue().get("schema")) : code(body.getKey()))
                .collect(Collectors.joining(" or "));
        return List.of(name, bodies, message.path("description").asText());
    }

    private void addSchema(String name, JsonNode schema) {
        page.heading(3, "Schema " + name);
        page.paragraph(schema.path("description").asText());
        page.paragraph(schema.has("properties") ? "" : type(schema));
        page.table(List.of("field", "type", "meaning"), fields("", schema));
    }

    private static List<List<String>> fields(String prefix, JsonNode schema) {
        List<List<String>> rows = new ArrayList<>();
        schema.path("properties").forEachEntry((name, field) -> {
            boolean isRequired = schema.path("required").valueStream().anyMatch(each -> name.equals(each.asText()));
            rows.add(List.of(
                    name(prefix + name, isRequired),
                    type(field),
                    field.path("description").asText()));
            rows.addAll(fields(prefix + name + ".", field));
            rows.addAll(fields(prefix + name + "[].", field.path("items")));
        });
        return rows;
    }

    private static String name(String name, boolean isRequired) {
        return code(name) + (isRequired ? " (required)" : "");
    }

    /** Returns the type with its default and limits. */
    private static String type(JsonNode schema) {
        return bareType(schema)
                + LIMITS.stream()
                        .filter(schema::has)
                        .map(limit ->
                                "; " + limit + " " + code(schema.get(limit).asText()))
                        .collect(Collectors.joining());
    }

    private static String bareType(JsonNode schema) {
        if (schema.has("$ref")) {
            String name = schema.get("$ref").asText().replaceFirst(".*/", "");
            return "[" + name + "](#schema-" + name.toLowerCase(Locale.ROOT) + ")";
        }
        if (schema.has("anyOf")) {
            return alternatives(schema.get("anyOf").valueStream().map(RouteReference::type));
        }
        if (schema.has("enum")) {
            return alternatives(schema.get("enum").valueStream().map(value -> code(value.asText())));
        }
        if (schema.has("items")) {
            return "list of " + type(schema.get("items"));
        }
        if (schema.path("additionalProperties").isObject()) {
            return "map of " + type(schema.get("additionalProperties"));
        }
        // The answers that list things have no schema of their own.
        if (schema.path("properties").size() == 1 && schema.get("properties").has("items")) {
            return "`items`: " + type(schema.at("/properties/items"));
        }
        JsonNode type = schema.path("type");
        return type.isArray() ? alternatives(type.valueStream().map(JsonNode::asText)) : type.asText();
    }

    private static String alternatives(Stream<String> texts) {
        return texts.collect(Collectors.joining(" or "));
    }

    private JsonNode resolve(JsonNode node) {
        return node.has("$ref") ? document.requiredAt(node.get("$ref").asText().substring(1)) : node;
    }
}
