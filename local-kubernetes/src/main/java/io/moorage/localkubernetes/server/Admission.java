package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.schema.ResourceType;
import io.moorage.localkubernetes.schema.SchemaValidator;
import io.moorage.localkubernetes.schema.SchemaValidator.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Completes and checks a resource before it is stored: identity, server-owned metadata, pruning, defaults, validation.
 */
final class Admission {
    private static final Pattern NAME =
            Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*");
    /** Types whose names may contain colons and upper case. */
    private static final List<String> FREELY_NAMED = List.of("roles", "rolebindings");

    private static final int MAX_NAME_LENGTH = 253;
    private static final String[] SERVER_FIELDS = {
        "uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "generation"
    };

    private final SchemaValidator validator;

    Admission(SchemaValidator validator) {
        this.validator = validator;
    }

    /** Fills in apiVersion, kind, namespace and name from the request's path; refuses a body that contradicts it. */
    static void identify(ObjectNode body, ResourceRef resource) {
        ResourceType type = resource.type();
        String namespace = resource.namespace();
        String name = resource.name();
        same(body, "apiVersion", type.apiVersion());
        same(body, "kind", type.kind());
        if (body.has("metadata") && !body.get("metadata").isObject()) {
            throw StatusException.badRequest("metadata must be an object");
        }
        ObjectNode metadata = body.withObject("/metadata");
        if (type.namespaced()) {
            String given = metadata.path("namespace").asText("");
            if (!given.isEmpty() && !given.equals(namespace)) {
                throw StatusException.badRequest("the namespace of the provided object does not match the namespace"
                        + " sent on the request: " + given + " and " + namespace);
            }
            metadata.put("namespace", namespace);
        } else {
            metadata.remove("namespace");
        }
        if (!name.isEmpty()) {
            String given = metadata.path("name").asText("");
            if (!given.isEmpty() && !given.equals(name)) {
                throw StatusException.badRequest(
                        "the name of the object (" + given + ") does not match the name on the URL (" + name + ")");
            }
            metadata.put("name", name);
        }
    }

    private static void same(ObjectNode body, String field, String expected) {
        String given = body.path(field).asText("");
        if (!given.isEmpty() && !given.equals(expected)) {
            throw StatusException.badRequest(
                    field + " is " + given + ", but the path of the request names " + field + " " + expected);
        }
        body.put(field, expected);
    }

    /** Restores the metadata that only the server writes. */
    static void keepServerFields(ObjectNode body, JsonNode live) {
        ObjectNode metadata = body.withObject("/metadata");
        metadata.remove("selfLink");
        for (String field : SERVER_FIELDS) {
            JsonNode value = live.path("metadata").path(field);
            if (value.isMissingNode()) {
                metadata.remove(field);
            } else {
                metadata.set(field, value);
            }
        }
    }

    /** Prunes an applied configuration. No defaults are added: the field manager would own them. */
    void pruneApplied(ObjectNode applied, ResourceType type, RequestOptions.Write options) {
        refuseUnknown(validator.prune(applied, type.schema()), type, options);
    }

    /**
     * Prunes a resource and fills in defaults.
     *
     * @return warnings.
     * @throws StatusException for unknown fields if validation is strict
     */
    List<String> clean(ObjectNode body, ResourceType type, RequestOptions.Write options) {
        List<String> unknown = validator.prune(body, type.schema());
        refuseUnknown(unknown, type, options);
        if (type.custom()) {
            if (body.has("spec")) {
                validator.fillDefaults(body.get("spec"), type.schema().field("spec"));
            }
            if (body.has("status")) {
                validator.fillDefaults(body.get("status"), type.schema().field("status"));
            }
        } else {
            BuiltInRules.fillDefaults(body);
        }
        return options.fieldValidation() == RequestOptions.FieldValidation.WARN
                ? unknown.stream()
                        .map(field -> "unknown field \"" + field + "\"")
                        .toList()
                : List.of();
    }

    private static void refuseUnknown(List<String> unknown, ResourceType type, RequestOptions.Write options) {
        if (!unknown.isEmpty() && options.fieldValidation() == RequestOptions.FieldValidation.STRICT) {
            List<String> texts = new ArrayList<>();
            unknown.forEach(field -> texts.add("unknown field \"" + field + "\""));
            throw StatusException.badRequest(type.kind() + " in version \"" + type.version()
                    + "\" cannot be handled as a " + type.kind() + ": strict decoding error: "
                    + String.join(", ", texts));
        }
    }

    /** Validates a resource. @param live null if it is new. @throws StatusException 422 that names the fields */
    void check(ResourceRef resource, ObjectNode body, ObjectNode live, RequestOptions.Checks checks) {
        ResourceType type = resource.type();
        String name = body.at("/metadata/name").asText();
        List<Violation> violations = new ArrayList<>();
        if (live == null
                        && !FREELY_NAMED.contains(type.plural())
                        && !NAME.matcher(name).matches()
                || name.length() > MAX_NAME_LENGTH
                || name.contains("/")) {
            violations.add(new Violation(
                    "FieldValueInvalid",
                    "metadata.name",
                    "Invalid value: \"" + name + "\": a lowercase RFC 1123 subdomain must consist of lower case"
                            + " alphanumeric characters, '-' or '.', and must start and end with an alphanumeric"
                            + " character"));
        }
        if (checks == RequestOptions.Checks.ALL
                || checks == RequestOptions.Checks.CHANGED_SPECS
                        && type.custom()
                        && (live == null || specDiffers(live, body))) {
            violations.addAll(validator.violations(type, body, live));
        }
        if (!type.custom() && violations.isEmpty()) {
            violations.addAll(BuiltInRules.violations(body));
            if (live != null) {
                violations.addAll(BuiltInRules.changeViolations(live, body));
            }
        }
        if (!violations.isEmpty()) {
            throw StatusException.invalid(resource, violations);
        }
    }

    /** Whether anything but metadata and status differs: such a change increments the generation. */
    static boolean specDiffers(ObjectNode before, ObjectNode after) {
        return !without(before).equals(without(after));
    }

    private static ObjectNode without(ObjectNode resource) {
        ObjectNode rest = resource.objectNode();
        resource.properties().forEach(field -> {
            if (!field.getKey().equals("metadata") && !field.getKey().equals("status")) {
                rest.set(field.getKey(), field.getValue());
            }
        });
        return rest;
    }

    /** Whether nothing but the resource version and the times in managedFields differs: such a write is dropped. */
    static boolean isSame(ObjectNode before, ObjectNode after) {
        return timeless(before).equals(timeless(after));
    }

    private static ObjectNode timeless(ObjectNode resource) {
        ObjectNode copy = resource.deepCopy();
        ObjectNode metadata = copy.withObject("/metadata");
        metadata.remove("resourceVersion");
        metadata.path("managedFields").forEach(entry -> ((ObjectNode) entry).remove("time"));
        return copy;
    }
}
