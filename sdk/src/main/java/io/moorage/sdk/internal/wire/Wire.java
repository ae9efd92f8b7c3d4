package io.moorage.sdk.internal.wire;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.moorage.sdk.model.Items;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Converts the records to and from JSON. A server may be of another release than its client. So unknown fields are ignored, and a missing
 * text, list or map reads as empty unless its record allows null.
 */
@NullMarked
public final class Wire {
    /** Shared, so it must not be configured. */
    public static final ObjectMapper JSON = new ObjectMapper()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .setAnnotationIntrospector(new EmptyIfMissing())
            .registerModule(new SimpleModule()
                    .addSerializer(Instant.class, ToStringSerializer.instance)
                    .addDeserializer(Instant.class, new InstantReader()));

    private Wire() {}

    private static final class EmptyIfMissing extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;
        private static final Set<Class<?>> TYPES = Set.of(String.class, List.class, Map.class);

        @Override
        public JsonSetter.Value findSetterInfo(Annotated member) {
            return member instanceof AnnotatedParameter parameter
                            && TYPES.contains(parameter.getRawType())
                            && parameter.getDeclaringClass().isRecord()
                            && parameter.getDeclaringClass().getPackageName().equals(Items.class.getPackageName())
                            && !parameter
                                    .getDeclaringClass()
                                    .getRecordComponents()[parameter.getIndex()]
                                    .getAnnotatedType()
                                    .isAnnotationPresent(Nullable.class)
                    ? JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)
                    : super.findSetterInfo(member);
        }
    }

    private static final class InstantReader extends JsonDeserializer<Instant> {
        private record Parsed(String text, Instant time) {}

        /** Parsing is slow in a new JVM, and the entries of a listing mostly repeat the time before. */
        private volatile Parsed last = new Parsed(Instant.EPOCH.toString(), Instant.EPOCH);

        @Override
        public Instant deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            try {
                Parsed known = last;
                String text = parser.getText();
                if (!known.text.equals(text)) {
                    known = new Parsed(text, Instant.parse(text));
                    last = known;
                }
                return known.time;
            } catch (DateTimeParseException e) {
                throw context.weirdStringException(parser.getText(), Instant.class, "it is not a time in UTC");
            }
        }
    }
}
