package io.moorage.crds.generate;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.moorage.crds.MoorageResource;
import java.util.Objects;

/** Gives each 32-bit integer of a spec the bounds that it lacks. Kubernetes accepts any 64-bit number for an integer. */
final class IntegerRanges {
    private static final ObjectMapper JSON = new ObjectMapper();

    private IntegerRanges() {}

    static void add(Class<?> resource, JSONSchemaProps root) {
        JavaType spec = JSON.constructType(resource).findTypeParameters(MoorageResource.class)[0];
        add(spec, root.getProperties().get("spec"));
    }

    private static void add(JavaType type, JSONSchemaProps schema) {
        if (type.hasRawClass(Integer.class) || type.hasRawClass(int.class) || type.hasRawClass(IntOrString.class)) {
            schema.setMinimum(Objects.requireNonNullElse(schema.getMinimum(), (double) Integer.MIN_VALUE));
            schema.setMaximum(Objects.requireNonNullElse(schema.getMaximum(), (double) Integer.MAX_VALUE));
        } else if (type.isCollectionLikeType()) {
            add(type.getContentType(), schema.getItems().getSchema());
        } else if (type.isMapLikeType()) {
            add(type.getContentType(), schema.getAdditionalProperties().getSchema());
        } else if (!schema.getProperties().isEmpty()) {
            for (BeanPropertyDefinition property :
                    JSON.getSerializationConfig().introspect(type).findProperties()) {
                JSONSchemaProps child = schema.getProperties().get(property.getName());
                if (child != null) {
                    add(property.getPrimaryType(), child);
                }
            }
        }
    }
}
