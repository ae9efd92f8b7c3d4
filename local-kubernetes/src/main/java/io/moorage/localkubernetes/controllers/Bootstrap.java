package io.moorage.localkubernetes.controllers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.localkubernetes.schema.ResourceType;
import io.moorage.localkubernetes.server.RequestOptions;
import io.moorage.localkubernetes.server.ResourceRef;
import io.moorage.localkubernetes.server.ResourceRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Creates what every Kubernetes has: namespaces, a node, a storage class; and installs Moorage's
 * CustomResourceDefinitions.
 */
public final class Bootstrap {
    /** Name of the only node: this machine. */
    public static final String NODE = "local";

    private static final String RESOURCES = "/io/moorage/localkubernetes/bootstrap.yaml";
    private static final RequestOptions.Write OPTIONS = RequestOptions.Write.by("kubernetes");

    private final ResourceRegistry resources;

    public Bootstrap(ResourceRegistry resources) {
        this.resources = resources;
    }

    /** Creates the resources that are missing. */
    public void run() {
        try (InputStream in = Bootstrap.class.getResourceAsStream(RESOURCES);
                MappingIterator<ObjectNode> objects =
                        new YAMLMapper().readerFor(ObjectNode.class).readValues(in)) {
            while (objects.hasNext()) {
                createIfMissing(objects.next());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stores the definitions of this version, for clients that list them. The API serves their resources without that. */
    public void installDefinitions() {
        resources.catalog().definitions().forEach(this::install);
    }

    private void createIfMissing(ObjectNode object) {
        ResourceType type = resources
                .catalog()
                .ofKind(object.path("apiVersion").asText(), object.path("kind").asText())
                .orElseThrow();
        String name = KubernetesObjects.name(object);
        if (resources.find(type.plural(), "", name).isEmpty()) {
            JsonNode status = object.path("status");
            ResourceRef resource = ResourceRef.of(type, "", name);
            resources.create(resource, object.deepCopy(), OPTIONS);
            if (type.hasStatus()) {
                setStatus(resource, status);
            }
        }
    }

    private void setStatus(ResourceRef resource, JsonNode status) {
        ObjectNode next = resources
                .find(resource.type().plural(), "", resource.name())
                .orElseThrow()
                .deepCopy();
        next.set("status", status);
        resources.update(resource.status(), next, OPTIONS);
    }

    private void install(ObjectNode definition) {
        ResourceRef resource = resources.ref("customresourcedefinitions", "", KubernetesObjects.name(definition));
        ObjectNode present =
                resources.find(resource.type().plural(), "", resource.name()).orElse(null);
        ObjectNode next = definition.deepCopy();
        if (present == null) {
            resources.create(resource, next, OPTIONS);
        } else {
            next.set("metadata", present.path("metadata"));
            resources.update(resource, next, OPTIONS);
        }
        ObjectNode status = JsonNodeFactory.instance.objectNode();
        status.putArray("conditions")
                .addObject()
                .put("type", "Established")
                .put("status", "True")
                .put("reason", "BuiltIn");
        status.set("acceptedNames", definition.at("/spec/names"));
        status.putArray("storedVersions")
                .add(definition.at("/spec/versions/0/name").asText());
        setStatus(resource, status);
    }
}
