package io.moorage.localkubernetes.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;

/**
 * A type of resources that the API server serves, such as volumes.moorage.io. Immutable.
 *
 * @param group "" for the core group
 * @param scale null if the type has no scale subresource
 * @param columns {@code additionalPrinterColumns} of the CustomResourceDefinition; empty for built-in types
 * @param custom whether a CustomResourceDefinition defines the type
 * @param definition name of its schema among the components of an OpenAPI document
 */
public record ResourceType(
        String group,
        String version,
        String kind,
        String plural,
        String singular,
        List<String> shortNames,
        List<String> categories,
        boolean namespaced,
        boolean hasStatus,
        Scale scale,
        StructuralSchema schema,
        JsonNode columns,
        boolean custom,
        String definition) {

    public String apiVersion() {
        return group.isEmpty() ? version : group + "/" + version;
    }

    /** Returns a stored resource in this version, also one that was stored as v1alpha1. Does not copy its fields. */
    public ObjectNode convert(ObjectNode stored) {
        ObjectNode converted = stored.objectNode().setAll(stored);
        return converted.put("apiVersion", apiVersion());
    }

    /** Name with its group, as kubectl writes it: "volumes.moorage.io". */
    public String resource() {
        return group.isEmpty() ? plural : plural + "." + group;
    }

    @Override
    public String toString() {
        return resource();
    }

    /** The scale subresource: JSONPaths, such as ".spec.replicas", of the fields that an autoscaling/v1 Scale shows. */
    public record Scale(String specReplicas, String statusReplicas, String selector) {

        /** Renders the Scale object of a resource. */
        public ObjectNode of(JsonNode resource) {
            ObjectNode scale = JsonNodeFactory.instance.objectNode();
            scale.put("kind", "Scale").put("apiVersion", "autoscaling/v1");
            ObjectNode metadata = scale.putObject("metadata");
            for (String field : List.of("name", "namespace", "uid", "resourceVersion", "creationTimestamp")) {
                metadata.set(field, resource.path("metadata").path(field));
            }
            scale.putObject("spec")
                    .put("replicas", JsonPath.first(resource, specReplicas).asInt());
            ObjectNode status = scale.putObject("status");
            status.put("replicas", JsonPath.first(resource, statusReplicas).asInt());
            JsonNode found = JsonPath.first(resource, selector);
            if (found.isTextual()) {
                status.set("selector", found);
            } else if (found.isObject()) {
                List<String> labels = new ArrayList<>();
                found.path("matchLabels")
                        .properties()
                        .forEach(label -> labels.add(
                                label.getKey() + "=" + label.getValue().asText()));
                status.put("selector", String.join(",", labels));
            }
            return scale;
        }

        public void setReplicas(ObjectNode resource, int replicas) {
            int dot = specReplicas.lastIndexOf('.');
            resource.withObject(specReplicas.substring(0, dot).replace('.', '/'))
                    .put(specReplicas.substring(dot + 1), replicas);
        }
    }
}
