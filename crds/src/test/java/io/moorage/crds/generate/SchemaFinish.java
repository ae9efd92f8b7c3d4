package io.moorage.crds.generate;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.fabric8.crd.generator.annotation.AdditionalPrinterColumn;
import io.fabric8.crdv2.generator.CRDPostProcessor;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceColumnDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionVersion;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionVersionBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.moorage.crds.Moorage;
import io.moorage.crds.Restore;
import io.moorage.crds.StorageCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Completes the generated definitions with what the generator's annotations cannot express: list keys, formats, and
 * descriptions. {@code kubectl explain} shows descriptions but neither defaults nor limits, so that both become part of
 * the description.
 */
final class SchemaFinish implements CRDPostProcessor {
    /** What the API server accepts as a quantity (apimachinery, resource.Quantity). */
    private static final String QUANTITY = "^[+-]?(\\d+(\\.\\d*)?|\\.\\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\\d+)?$";

    /** A port that is given as a string names a port of the container. */
    private static final String PORT_NAME = "^[-a-z0-9]{1,15}$";

    /** Lists whose items are identified by a key, by which server-side apply merges them. */
    private static final Map<String, String> LIST_KEYS = Map.ofEntries(
            Map.entry("conditions", "type"),
            Map.entry("spec.groups", "replicas"),
            Map.entry("spec.maintenance", "node"),
            Map.entry("spec.imagePullSecrets", "name"),
            Map.entry("spec.lifecycle", "id"),
            Map.entry("spec.api.oidc", "issuer"),
            Map.entry("status.nodes", "name"),
            Map.entry("status.tls.certificates", "name"),
            Map.entry("status.groups", "id"),
            Map.entry("status.groups.members", "nodeId"),
            Map.entry("status.replicas", "nodeId"));

    /** Fields of Kubernetes' own types that the API server requires. */
    private static final Map<String, List<String>> REQUIRED = Map.of(
            "topologySpreadConstraints", List.of("maxSkew", "topologyKey", "whenUnsatisfiable"),
            "conditions", List.of("lastTransitionTime", "message", "reason", "status", "type"),
            "imagePullSecrets", List.of("name"),
            "containers", List.of("name"),
            "initContainers", List.of("name", "image"),
            "env", List.of("name"),
            "volumeMounts", List.of("name", "mountPath"),
            "volumes", List.of("name"));

    /** Limits for lists of Kubernetes' own types: the API server refuses a rule about a list that may be very long. */
    private static final Map<String, Long> MAX_ITEMS = Map.of("env", 128L, "volumeMounts", 64L);

    private final boolean isComplete;

    /** @param isComplete whether to keep the descriptions for which Kubernetes has no room */
    SchemaFinish(boolean isComplete) {
        this.isComplete = isComplete;
    }

    @Override
    public HasMetadata process(HasMetadata resource, String version) {
        CustomResourceDefinition definition = (CustomResourceDefinition) resource;
        Class<?> type = Moorage.resources().stream()
                .filter(candidate -> candidate
                        .getSimpleName()
                        .equals(definition.getSpec().getNames().getKind()))
                .findFirst()
                .orElseThrow();
        for (CustomResourceDefinitionVersion each : definition.getSpec().getVersions()) {
            JSONSchemaProps root = each.getSchema().getOpenAPIV3Schema();
            root.setDescription(type.getAnnotation(JsonClassDescription.class).value());
            root.setRequired(List.of("spec"));
            root.getProperties().get("spec").setDescription("Desired state.");
            root.getProperties().get("status").setDescription("Observed state, written by the operator.");
            each.setAdditionalPrinterColumns(inOrder(each.getAdditionalPrinterColumns(), type));
            walk("", "", root);
            addKstatus(type, root.getProperties().get("status"));
            IntegerRanges.add(type, root);
            if (type == StorageCluster.class && !isComplete) {
                ClusterSchemaSize.reduce(root);
            }
        }
        CustomResourceDefinitionVersion current =
                definition.getSpec().getVersions().get(0);
        definition.getSpec().setVersions(List.of(current, unservedVersion()));
        return definition;
    }

    /**
     * Lets Kubernetes read the resources that were stored as v1alpha1, and apply those whose managedFields name that version. Every kind
     * needs it: docs/development/design/upgrades.md.
     */
    private static CustomResourceDefinitionVersion unservedVersion() {
        return new CustomResourceDefinitionVersionBuilder()
                .withName("v1alpha1")
                .withServed(false)
                .withStorage(false)
                .withNewSchema()
                .withNewOpenAPIV3Schema()
                .withType("object")
                .withXKubernetesPreserveUnknownFields(true)
                .endOpenAPIV3Schema()
                .endSchema()
                .build();
    }

    /** Helm and Flux take a resource without a status for finished, but wait for one whose generation has not been observed. */
    private static void addKstatus(Class<?> type, JSONSchemaProps status) {
        var unobserved = JsonNodeFactory.instance.objectNode().put("observedGeneration", Moorage.UNOBSERVED);
        status.setDefault(type == Restore.class ? unobserved.put("startTime", Moorage.NOT_STARTED) : unobserved);
        JSONSchemaProps conditions = status.getProperties().get("conditions");
        conditions.setDescription(conditions.getDescription()
                + " Deployment tools wait while Reconciling is true, and fail when Stalled is true.");
    }

    /** Restores the order of the annotations, because the generator keeps columns in a set. */
    private static List<CustomResourceColumnDefinition> inOrder(
            List<CustomResourceColumnDefinition> columns, Class<?> type) {
        List<String> order = Stream.of(type.getAnnotationsByType(AdditionalPrinterColumn.class))
                .map(AdditionalPrinterColumn::name)
                .toList();
        return columns.stream()
                .sorted(Comparator.comparingInt(column -> order.indexOf(column.getName())))
                .toList();
    }

    private static void walk(String path, String name, JSONSchemaProps schema) {
        finish(path, name, schema);
        if ("object".equals(schema.getType())) {
            KubernetesTexts.describe(name, schema);
        }
        schema.getProperties().forEach((child, property) -> {
            walk(path.isEmpty() ? child : path + "." + child, child, property);
            if (property.getDescription() != null) {
                property.setDescription(property.getDescription() + defaultAndLimits(child, property, schema));
            }
        });
        if (schema.getItems() != null) {
            JSONSchemaProps items = schema.getItems().getSchema();
            if (REQUIRED.containsKey(name)) {
                items.setRequired(REQUIRED.get(name));
            }
            KubernetesTexts.describe(name, items);
            if (name.equals("conditions")) {
                conditions(items);
            }
            walk(path, "", items);
        }
        if (schema.getAdditionalProperties() != null
                && schema.getAdditionalProperties().getSchema() != null) {
            walk(path, "", schema.getAdditionalProperties().getSchema());
        }
    }

    private static String defaultAndLimits(String name, JSONSchemaProps property, JSONSchemaProps parent) {
        StringBuilder text = new StringBuilder();
        if (property.getDefault() != null && property.getDefault().isValueNode()) {
            text.append(defaultText(property.getDefault().asText()));
        }
        if (property.getMinimum() != null && property.getMaximum() != null) {
            text.append(" From ")
                    .append(property.getMinimum().longValue())
                    .append(" to ")
                    .append(property.getMaximum().longValue())
                    .append('.');
        } else if (property.getMinimum() != null) {
            text.append(" At least ").append(property.getMinimum().longValue()).append('.');
        }
        if (property.getMaxItems() != null) {
            text.append(" At most ").append(property.getMaxItems()).append(" items.");
        }
        Stream.concat(
                        property.getXKubernetesValidations().stream().filter(rule -> rule.getFieldPath() == null),
                        parent.getXKubernetesValidations().stream()
                                .filter(rule -> ("." + name).equals(rule.getFieldPath())))
                // Descriptions say themselves which fields cannot change.
                .filter(rule -> !rule.getRule().contains("oldSelf"))
                .forEach(rule -> text.append(' ')
                        .append(Character.toUpperCase(rule.getMessage().charAt(0)))
                        .append(rule.getMessage().substring(1))
                        .append('.'));
        return text.toString();
    }

    static String defaultText(String value) {
        return " Defaults to " + value + ".";
    }

    private static void finish(String path, String name, JSONSchemaProps schema) {
        // The generator finds an annotation of a record component twice: on its field and on its accessor.
        schema.setXKubernetesValidations(new ArrayList<>(new LinkedHashSet<>(schema.getXKubernetesValidations())));
        if (Boolean.TRUE.equals(schema.getXKubernetesIntOrString())
                && schema.getXKubernetesValidations().isEmpty()) {
            schema.setPattern(name.equals("port") ? PORT_NAME : QUANTITY);
        }
        if (schema.getDefault() != null && schema.getDefault().isObject()) {
            // The API server fills in the defaults of the object's fields.
            schema.setDefault(JsonNodeFactory.instance.objectNode());
        }
        if ("string".equals(schema.getType()) && path.startsWith("status") && isTime(name)) {
            schema.setFormat("date-time");
        }
        if ("integer".equals(schema.getType()) && name.endsWith("Bytes")) {
            schema.setFormat("int64");
        }
        if (MAX_ITEMS.containsKey(name) && "array".equals(schema.getType())) {
            schema.setMaxItems(MAX_ITEMS.get(name));
        }
        String key = name.equals("conditions") ? LIST_KEYS.get(name) : LIST_KEYS.get(path);
        if (key != null && "array".equals(schema.getType())) {
            schema.setXKubernetesListType("map");
            schema.setXKubernetesListMapKeys(List.of(key));
        }
    }

    private static boolean isTime(String name) {
        return name.endsWith("Time") || name.endsWith("Since");
    }

    private static void conditions(JSONSchemaProps condition) {
        JsonNodeFactory json = JsonNodeFactory.instance;
        List<JsonNode> states = List.of(json.textNode("True"), json.textNode("False"), json.textNode("Unknown"));
        condition.getProperties().get("status").setEnum(states);
        condition.getProperties().get("reason").setPattern("^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$");
        condition.getProperties().get("message").setMaxLength(32768L);
    }
}
