package io.moorage.localkubernetes.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * All resource types that the API server serves. Immutable.
 *
 * <p>Built-in types are listed in {@code kinds.yaml}; their schemas, {@code kubernetes-schemas.json}, are an extract of
 * a real API server's OpenAPI documents (see {@code src/openapi/trim.py}). Moorage's types come from their
 * CustomResourceDefinitions.
 */
public final class ResourceCatalog {
    /** The whole module shares it, so it must not be configured. */
    public static final ObjectMapper JSON = new ObjectMapper();

    private static final String RESOURCES = "/io/moorage/localkubernetes/";
    private static final String OBJECT_META = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";

    private final ObjectNode components;
    private final Map<String, ResourceType> types = new LinkedHashMap<>();
    private final List<ObjectNode> definitions = new ArrayList<>();

    private ResourceCatalog(ObjectNode components) {
        this.components = components;
    }

    public static ResourceCatalog load() {
        ResourceCatalog catalog = new ResourceCatalog((ObjectNode) read(RESOURCES + "kubernetes-schemas.json", JSON));
        read(RESOURCES + "kinds.yaml", new YAMLMapper()).forEach(catalog::addBuiltIn);
        PackedDefinitions.read(JSON).forEach(catalog::addCustom);
        return catalog;
    }

    static JsonNode read(String name, ObjectMapper mapper) {
        try (InputStream in = ResourceCatalog.class.getResourceAsStream(name)) {
            return mapper.readTree(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void addBuiltIn(JsonNode kind) {
        String group = kind.path("group").asText();
        String version = kind.path("version").asText();
        String name = kind.path("kind").asText();
        String definition = definition(group, version, name);
        JsonNode scale = kind.path("scale");
        add(new ResourceType(
                group,
                version,
                name,
                kind.path("plural").asText(),
                name.toLowerCase(Locale.ROOT),
                kind.has("short") ? List.of(kind.path("short").asText()) : List.of(),
                kind.path("all").asBoolean() ? List.of("all") : List.of(),
                kind.path("namespaced").asBoolean(true),
                kind.path("status").asBoolean(),
                scale.asBoolean()
                        ? new ResourceType.Scale(".spec.replicas", ".status.replicas", ".spec.selector")
                        : null,
                StructuralSchema.of(components.path(definition), components),
                components.arrayNode(),
                false,
                definition));
    }

    private String definition(String group, String version, String kind) {
        for (Map.Entry<String, JsonNode> schema : components.properties()) {
            for (JsonNode gvk : schema.getValue().path("x-kubernetes-group-version-kind")) {
                if (gvk.path("group").asText().equals(group)
                        && gvk.path("version").asText().equals(version)
                        && gvk.path("kind").asText().equals(kind)) {
                    return schema.getKey();
                }
            }
        }
        throw new IllegalStateException("no schema of " + kind);
    }

    private void addCustom(ObjectNode crd) {
        definitions.add(crd);
        JsonNode spec = crd.path("spec");
        // Only the first version is served.
        JsonNode version = spec.at("/versions/0");
        addVersion(spec, version, prepare(version.at("/schema/openAPIV3Schema")));
    }

    private static ObjectNode prepare(JsonNode original) {
        ObjectNode schema = original.deepCopy();
        // JSON Schema does not know this extension, which a definition may use without the equivalent anyOf.
        for (JsonNode field : schema.findParents("x-kubernetes-int-or-string")) {
            var types = ((ObjectNode) field).putArray("anyOf");
            types.addObject().put("type", "integer");
            types.addObject().put("type", "string");
        }
        return schema;
    }

    private void addVersion(JsonNode spec, JsonNode version, ObjectNode schema) {
        JsonNode names = spec.path("names");
        JsonNode scale = version.path("subresources").path("scale");
        String definition = "io.moorage." + version.path("name").asText() + "."
                + names.path("kind").asText();
        ResourceType type = new ResourceType(
                spec.path("group").asText(),
                version.path("name").asText(),
                names.path("kind").asText(),
                names.path("plural").asText(),
                names.path("singular").asText(),
                texts(names.path("shortNames")),
                texts(names.path("categories")),
                spec.path("scope").asText().equals("Namespaced"),
                version.path("subresources").has("status"),
                scale.isMissingNode()
                        ? null
                        : new ResourceType.Scale(
                                scale.path("specReplicasPath").asText(),
                                scale.path("statusReplicasPath").asText(),
                                scale.path("labelSelectorPath").asText()),
                StructuralSchema.of(schema, components)
                        .withMetadata(StructuralSchema.of(components.path(OBJECT_META), components)),
                version.path("additionalPrinterColumns"),
                true,
                definition);
        components.set(definition, published(schema, type));
        add(type);
    }

    /** Returns the schema as OpenAPI documents show it: with the fields that every resource has. */
    private ObjectNode published(ObjectNode schema, ResourceType type) {
        // Only the two upper levels change.
        ObjectNode published = schema.objectNode().setAll(schema);
        ObjectNode properties = published.putObject("properties").setAll(schema.withObject("/properties"));
        JsonNode example = components.path(definition("", "v1", "Pod")).path("properties");
        for (String field : List.of("apiVersion", "kind", "metadata")) {
            properties.set(field, example.path(field));
        }
        published
                .putArray("x-kubernetes-group-version-kind")
                .addObject()
                .put("group", type.group())
                .put("kind", type.kind())
                .put("version", type.version());
        return published;
    }

    private static List<String> texts(JsonNode array) {
        List<String> texts = new ArrayList<>();
        array.forEach(each -> texts.add(each.asText()));
        return texts;
    }

    private void add(ResourceType type) {
        types.put(type.group() + "/" + type.version() + "/" + type.plural(), type);
    }

    public List<ResourceType> types() {
        return List.copyOf(types.values());
    }

    public Optional<ResourceType> find(String group, String version, String plural) {
        return Optional.ofNullable(types.get(group + "/" + version + "/" + plural));
    }

    /** Finds a type by its plural in any group. @throws IllegalArgumentException if there is none */
    public ResourceType of(String plural) {
        return types.values().stream()
                .filter(type -> type.plural().equals(plural))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no resource type " + plural));
    }

    public Optional<ResourceType> ofKind(String apiVersion, String kind) {
        return types.values().stream()
                .filter(type ->
                        type.apiVersion().equals(apiVersion) && type.kind().equals(kind))
                .findFirst();
    }

    /** Finds a type by {@link ResourceType#resource()}, such as "volumes.moorage.io". */
    public Optional<ResourceType> ofResource(String resource) {
        return types.values().stream()
                .filter(type -> type.resource().equals(resource))
                .findFirst();
    }

    /** The components of an OpenAPI document: schemas by name. */
    public ObjectNode components() {
        return components;
    }

    /** The CustomResourceDefinitions of Moorage's types. */
    public List<ObjectNode> definitions() {
        return definitions;
    }
}
