package io.moorage.crds.generate;

import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Keeps the definition of StorageCluster within the 256 KiB of client-side apply (docs/development/design/upgrades.md).
 */
final class ClusterSchemaSize {
    /** Objects whose fields only the reference page describes: repeated types, and details of the status. */
    private static final List<String> UNDESCRIBED = List.of(
            "spec.api.placement",
            "spec.api.podTemplate",
            "spec.mover.podMetadata",
            "status.coldStores",
            "status.deletedVolumes",
            "status.groups",
            "status.healing",
            "status.nodes");

    /**
     * Large types of Kubernetes whose fields the schema does not list, except the name. The operator copies them into the Deployment
     * with their unknown fields, so that Kubernetes checks them there.
     */
    private static final List<String> UNLISTED = List.of(
            "spec.mover.placement.affinity",
            "spec.mover.securityContext",
            "spec.mover.volumes",
            "spec.mover.env.valueFrom");

    /** Sources of a pod's volumes that are unlisted too: the drivers that Kubernetes has replaced by CSI, and other rare ones. */
    private static final List<String> RARE_VOLUME_SOURCES = List.of(
            "awsElasticBlockStore",
            "azureDisk",
            "azureFile",
            "cephfs",
            "cinder",
            "fc",
            "flexVolume",
            "flocker",
            "gcePersistentDisk",
            "gitRepo",
            "glusterfs",
            "iscsi",
            "photonPersistentDisk",
            "portworxVolume",
            "quobyte",
            "rbd",
            "scaleIO",
            "storageos",
            "vsphereVolume");

    private ClusterSchemaSize() {}

    static void reduce(JSONSchemaProps root) {
        UNDESCRIBED.forEach(path -> find(root, path).getProperties().values().forEach(ClusterSchemaSize::abridge));
        visit("", find(root, "spec.podTemplate"), ClusterSchemaSize::shortenPodField);
        visit("", find(root, "spec.api.podTemplate"), ClusterSchemaSize::shortenPodField);
        List<String> unlisted = new ArrayList<>(UNLISTED);
        for (String source : RARE_VOLUME_SOURCES) {
            unlisted.add("spec.podTemplate.spec.volumes." + source);
            unlisted.add("spec.api.podTemplate.spec.volumes." + source);
        }
        for (String path : unlisted) {
            JSONSchemaProps type = find(root, path);
            JSONSchemaProps name = type.getProperties().get("name");
            type.setProperties(name == null ? Map.of() : Map.of("name", name));
            type.setXKubernetesPreserveUnknownFields(true);
        }
    }

    /** Removes what does not affect validation. */
    private static void abridge(JSONSchemaProps schema) {
        visit("", schema, (name, field) -> {
            field.setDescription(null);
            dropAlternatives(field);
        });
    }

    /** The API server derives "integer or string" from the extension. */
    private static void dropAlternatives(JSONSchemaProps field) {
        if (Boolean.TRUE.equals(field.getXKubernetesIntOrString())) {
            field.setAnyOf(List.of());
        }
    }

    /** Replaces the bounds of 32 bits by shorter ones, beyond which Kubernetes refuses the pod anyway. */
    private static void shortenPodField(String name, JSONSchemaProps field) {
        dropAlternatives(field);
        // Only the exit codes of a restart rule may be negative.
        if (field.getMinimum() != null && !name.equals("values")) {
            field.setMinimum(0.0);
            if (name.equals("port") || name.endsWith("Port")) {
                field.setMaximum(65_535.0);
            }
        }
    }

    /** Returns the schema of a field, or of its items if it is a list. */
    private static JSONSchemaProps find(JSONSchemaProps root, String path) {
        JSONSchemaProps schema = root;
        for (String name : path.split("\\.", -1)) {
            JSONSchemaProps field = schema.getProperties().get(name);
            schema = field.getItems() == null ? field : field.getItems().getSchema();
        }
        return schema;
    }

    private static void visit(String name, JSONSchemaProps schema, BiConsumer<String, JSONSchemaProps> visitor) {
        visitor.accept(name, schema);
        schema.getProperties().forEach((child, property) -> visit(child, property, visitor));
        if (schema.getItems() != null) {
            visit(name, schema.getItems().getSchema(), visitor);
        }
        if (schema.getAdditionalProperties() != null
                && schema.getAdditionalProperties().getSchema() != null) {
            visit(name, schema.getAdditionalProperties().getSchema(), visitor);
        }
    }
}
