package io.moorage.crds;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Quantity;
import io.moorage.crds.MoorageResource.Unreadable;
import java.io.IOException;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads one custom resource. A field that cannot be read marks the {@link MoorageResource} as unreadable, and throws nothing. */
@NullMarked
final class ResourceReader {
    private static final int MAX_SHOWN_CHARACTERS = 80;
    private static final ObjectMapper PLAIN = newMapper();
    private static final ObjectMapper JSON = newMapper().registerModule(new SimpleModule("lazy-kubernetes-types") {
        @Override
        public void setupModule(SetupContext context) {
            context.addDeserializers(new LazyKubernetesTypes());
        }
    });

    private final MoorageResource<Object, Object> resource;
    private final JsonNode document;

    private ResourceReader(MoorageResource<Object, Object> resource, JsonNode document) {
        this.resource = resource;
        this.document = document;
    }

    /** Returns the document as an instance of a subclass of {@link MoorageResource}. */
    @SuppressWarnings("unchecked")
    static MoorageResource<?, ?> read(Class<?> type, JsonNode document) throws IOException {
        var resource = (MoorageResource<Object, Object>) JSON.treeToValue(JSON.createObjectNode(), type);
        if (document.hasNonNull("metadata")) {
            resource.setMetadata(JSON.treeToValue(metadata(type, document), ObjectMeta.class));
        }
        JavaType[] parts = JSON.constructType(type).findTypeParameters(MoorageResource.class);
        ResourceReader reader = new ResourceReader(resource, document);
        resource.setSpec(reader.spec(parts[0]));
        if (document.hasNonNull("status") && !isPlaceholder(document.get("status"))) {
            resource.setStatus(reader.readableFields("status", reader.fields("status"), parts[1]));
        }
        return resource;
    }

    /**
     * Leaves out managedFields, which would be most of a resource's memory in every cache. A write without them leaves them as they are.
     * Only a Volume that may still inherit settings needs them, to tell its creator's choices from defaults.
     */
    private static JsonNode metadata(Class<?> type, JsonNode document) {
        boolean mayInherit = type == Volume.class && !document.path("status").hasNonNull("volumeId");
        return !mayInherit && document.get("metadata") instanceof ObjectNode fields
                ? JSON.createObjectNode().<ObjectNode>setAll(fields).without("managedFields")
                : document.get("metadata");
    }

    /** The default status exists only to make deployment tools wait. Our programs read it as no status. */
    private static boolean isPlaceholder(JsonNode status) {
        int fields = status.path("startTime").asText().equals(Moorage.NOT_STARTED) ? 2 : 1;
        return status.size() == fields && status.path("observedGeneration").asLong() == Moorage.UNOBSERVED;
    }

    /** Even an unreadable spec has the reference by which informers index it; its name is "" if it is unknown. */
    private Object spec(JavaType type) throws IOException {
        ObjectNode spec = fields("spec");
        String reference = reference(spec);
        if (reference != null && !spec.path(reference).path("name").isTextual()) {
            mark("spec." + reference + ".name", spec.path(reference).path("name"), "the name of a resource");
            spec = spec.deepCopy();
            spec.remove("clusterRef");
            spec.putObject(reference).put("name", "");
        }
        return readableFields("spec", spec, type);
    }

    private @Nullable String reference(ObjectNode spec) {
        return switch (resource.getKind()) {
            case "Volume", "StorageUser", "Import", "BucketClaim" -> "clusterRef";
            case "Restore" -> "volumeRef";
            case "Snapshot" -> spec.hasNonNull("clusterRef") ? "clusterRef" : "volumeRef";
            default -> null;
        };
    }

    private ObjectNode fields(String part) {
        if (document.path(part) instanceof ObjectNode fields) {
            return fields;
        }
        mark(part, document.path(part), "an object with fields");
        return JSON.createObjectNode();
    }

    /** Leaves out whole top-level fields: a rule or a grant without one of its conditions would cover more than it should. */
    private Object readableFields(String part, ObjectNode fields, JavaType type) throws IOException {
        try {
            return JSON.treeToValue(fields, type);
        } catch (JsonMappingException e) {
            mark(part, fields, e);
        }
        ObjectNode readable = JSON.createObjectNode();
        for (Map.Entry<String, JsonNode> field : fields.properties()) {
            try {
                JSON.treeToValue(JSON.createObjectNode().set(field.getKey(), field.getValue()), type);
                readable.set(field.getKey(), field.getValue());
            } catch (JsonProcessingException e) {
                // The resource is marked already; its message names the first such field.
            }
        }
        return JSON.treeToValue(readable, type);
    }

    private void mark(String part, JsonNode fields, JsonMappingException failure) {
        StringBuilder path = new StringBuilder(part);
        JsonPointer pointer = JsonPointer.empty();
        for (JsonMappingException.Reference step : failure.getPath()) {
            if (step.getFieldName() != null) {
                path.append('.').append(step.getFieldName());
                pointer = pointer.appendProperty(step.getFieldName());
            } else if (step.getIndex() >= 0) {
                path.append('[').append(step.getIndex()).append(']');
                pointer = pointer.appendIndex(step.getIndex());
            }
        }
        Class<?> wanted = failure.getCause() instanceof InputCoercionException range
                ? range.getTargetType()
                : failure instanceof MismatchedInputException mismatch ? mismatch.getTargetType() : null;
        mark(path.toString(), fields.at(pointer), describe(wanted == null ? Object.class : wanted));
    }

    private void mark(String field, JsonNode value, String wanted) {
        if (resource.unreadable().isPresent()) {
            return;
        }
        String name = resource.getMetadata().getName();
        String message = resource.getKind() + " " + name + " cannot be read: " + field + " is " + show(value)
                + ", but must be " + wanted + "; correct it with `kubectl edit " + resource.getCRDName() + " " + name
                + (field.startsWith("status") ? " --subresource=status" : "") + " -n "
                + resource.getMetadata().getNamespace() + "`";
        resource.markUnreadable(new Unreadable(field, message, document));
    }

    private static String show(JsonNode value) {
        String text = value.isMissingNode() ? "missing" : value.toString();
        return text.codePointCount(0, text.length()) <= MAX_SHOWN_CHARACTERS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_SHOWN_CHARACTERS)) + "...";
    }

    private static String describe(Class<?> type) {
        if (type == Integer.class || type == int.class) {
            return "a whole number of at most " + Integer.MAX_VALUE;
        } else if (type == Long.class || type == long.class) {
            return "a whole number of at most " + Long.MAX_VALUE;
        } else if (type == Boolean.class) {
            return "true or false";
        } else if (type == String.class) {
            return "a text";
        } else if (type == Quantity.class) {
            return "a quantity such as 500m or 10Gi";
        } else if (type.isEnum()) {
            return Arrays.stream(type.getEnumConstants())
                    .map(constant -> JSON.valueToTree(constant).asText())
                    .collect(Collectors.joining(", ", "one of ", ""));
        }
        return Collection.class.isAssignableFrom(type) ? "a list" : "what `kubectl explain` describes";
    }

    @JsonDeserialize(using = QuantityReader.class)
    private interface CheckedQuantity {}

    /**
     * Reads quantities so that they can be compared and hashed. Fabric8 accepts nearly any text and fails only then, and its hash code
     * writes out all digits of 1e999999999.
     */
    static final class QuantityReader extends JsonDeserializer<Quantity> {
        private static final Pattern QUANTITY = Pattern.compile(
                "([+-]?(?:[0-9]+(?:[.][0-9]*)?|[.][0-9]+))(?:[KMGTPE]i|[numkMGTPE]|[eE]([+-]?[0-9]+))?");
        /** Beyond every limit, in both directions. */
        private static final BigInteger MAX_EXPONENT = BigInteger.valueOf(1000);

        @Override
        public Quantity deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            Matcher quantity = QUANTITY.matcher(context.readTree(parser).asText());
            if (!quantity.matches()) {
                throw MismatchedInputException.from(parser, Quantity.class, "not a quantity");
            }
            if (quantity.group(2) != null) {
                BigInteger exponent = new BigInteger(quantity.group(2));
                if (exponent.abs().compareTo(MAX_EXPONENT) > 0) {
                    return new Quantity(quantity.group(1), (exponent.signum() < 0 ? "e-" : "e") + MAX_EXPONENT);
                }
            }
            return new Quantity(quantity.group());
        }
    }

    private static ObjectMapper newMapper() {
        return new ObjectMapper()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .addMixIn(Quantity.class, CheckedQuantity.class);
    }

    /**
     * Inspects Kubernetes' own types only when a document has a value of them. Jackson would inspect all of a pod's 150 classes before it
     * reads the first StorageCluster, which takes a third of a second.
     */
    private static final class LazyKubernetesTypes extends Deserializers.Base {
        @Override
        public @Nullable JsonDeserializer<?> findBeanDeserializer(
                JavaType type, DeserializationConfig config, BeanDescription description) {
            if (!type.getRawClass().getName().startsWith("io.fabric8.kubernetes.api.model.")
                    || type.hasRawClass(Quantity.class)) {
                return null;
            }
            return new JsonDeserializer<Object>() {
                @Override
                public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                    return PLAIN.readValue(parser, type);
                }
            };
        }
    }
}
