package io.moorage.protocol.config;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.CharConversionException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the JSON and YAML that users write, and drops or rounds nothing of it: a duplicate key, a second document, an unknown field and a
 * fraction where a whole number belongs are errors. Messages name the field or line, and no Java class.
 */
@NullMarked
public final class Documents {
    private static final ObjectMapper JSON = JsonMapper.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .addModule(WholeNumbers.module())
            .build();
    private static final YAMLMapper YAML = YAMLMapper.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .addModule(WholeNumbers.module())
            .build();

    private Documents() {}

    /** A document that cannot be read. The message is for the user. */
    public static final class InvalidException extends IOException {
        private static final long serialVersionUID = 1L;

        InvalidException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * Reads one JSON value in UTF-8 or UTF-16, with or without a byte order mark.
     *
     * @param source names the document in messages
     * @return null if the document is empty or null
     */
    public static <T> @Nullable T readJson(byte[] bytes, Class<T> type, String source) throws IOException {
        try (JsonParser parser = JSON.createParser(bytes)) {
            T value = parser.nextToken() == null ? null : JSON.readValue(parser, type);
            if (parser.nextToken() != null) {
                throw new InvalidException(
                        source + " has a second JSON value" + at(parser.currentTokenLocation())
                                + "; give one at a time",
                        null);
            }
            return value;
        } catch (JsonMappingException e) {
            throw new InvalidException(
                    e.getCause() instanceof JsonParseException syntax
                            ? syntax(syntax, source, "JSON")
                            : describe(e, source),
                    e);
        } catch (JsonProcessingException e) {
            throw new InvalidException(syntax(e, source, "JSON"), e);
        } catch (CharConversionException e) {
            throw new InvalidException(source + " is not JSON: it is not text; save it as UTF-8", e);
        }
    }

    /**
     * Reads the only document of a YAML text; empty ones do not count.
     *
     * @param source names the text in messages
     * @return a missing node if there is none
     */
    public static JsonNode readYaml(String text, String source) throws IOException {
        try {
            List<JsonNode> documents = parseYaml(text, source, /* allowsSeveral= */ false);
            return documents.isEmpty() ? MissingNode.getInstance() : documents.get(0);
        } catch (JsonProcessingException e) {
            throw new InvalidException(syntax(e, source, "YAML"), e);
        }
    }

    /**
     * As {@link #readYaml(String, String)}, and binds the document's mapping. Texts keep their spelling, also 007 and "no".
     *
     * @return null if there is no document
     */
    public static <T> @Nullable T readYaml(String text, Class<T> type, String source) throws IOException {
        if (readYaml(text, source).isMissingNode()) {
            return null;
        }
        try (JsonParser parser = YAML.createParser(text)) {
            while (parser.nextToken() != null
                    && parser.currentToken().isScalarValue()
                    && parser.getText().isEmpty()) {
                // An empty document.
            }
            return YAML.readValue(parser, type);
        } catch (JsonMappingException e) {
            throw new InvalidException(source + ": " + describe(e, "the document"), e);
        }
    }

    /** Reads all documents of a YAML text, except empty ones. Messages quote no line, because a manifest may be that of a Secret. */
    public static List<JsonNode> readManifests(String text, String source) throws IOException {
        try {
            return parseYaml(text, source, /* allowsSeveral= */ true);
        } catch (JsonProcessingException e) {
            throw new InvalidException(
                    source + " is not valid YAML, or repeats a key"
                            + (e.getLocation() == null
                                    ? ""
                                    : ", near line " + e.getLocation().getLineNr()),
                    null);
        }
    }

    /** As {@link #readYaml(String, String)}, for the body of a request. */
    public static JsonNode readYamlBody(byte[] body) throws IOException {
        return readYaml(UserText.decode(body, "the body"), "the body");
    }

    private static List<JsonNode> parseYaml(String text, String source, boolean allowsSeveral) throws IOException {
        refuseAliases(text, source);
        List<JsonNode> documents = new ArrayList<>();
        try (JsonParser parser = YAML.createParser(text)) {
            while (parser.nextToken() != null) {
                JsonLocation start = parser.currentTokenLocation();
                JsonNode document = YAML.readTree(parser);
                if (document.isNull()
                        || (document.isTextual() && document.asText().isEmpty())) {
                    continue;
                }
                if (!allowsSeveral && !documents.isEmpty()) {
                    throw new InvalidException(
                            source + " has a second YAML document" + at(start)
                                    + "; remove the line --- to join them, or keep only one",
                            null);
                }
                documents.add(document);
            }
        }
        return documents;
    }

    /** Jackson would take the name of an alias for its value. */
    private static void refuseAliases(String text, String source) throws IOException {
        try (YAMLParser parser = YAML.getFactory().createParser(text)) {
            while (parser.nextToken() != null) {
                if (parser.isCurrentAlias()) {
                    throw new InvalidException(
                            source + " has the alias *" + parser.getText() + at(parser.currentTokenLocation())
                                    + "; write its value instead",
                            null);
                }
            }
        }
    }

    /** Says why a text cannot be parsed in a format such as "JSON", and in which line. */
    public static String syntax(JsonProcessingException e, String source, String format) {
        String message = Objects.requireNonNullElse(e.getOriginalMessage(), "");
        if (message.startsWith("Duplicate field ")) {
            return source + " has the key " + message.substring("Duplicate field ".length()) + " twice"
                    + at(e.getLocation()) + "; keep one";
        }
        // Jackson's advice names its own classes.
        String reason = message.replaceAll("(?s)(: enable `| \\([^()]*(\\[Source:|`|Feature ')).*", "");
        return source + " is not " + format + (reason.contains("line ") ? "" : at(e.getLocation())) + ": "
                + reason.strip();
    }

    private static String describe(JsonMappingException e, String source) {
        String path = e.getPath().stream()
                .map(step -> step.getFieldName() == null ? "[" + step.getIndex() + "]" : "." + step.getFieldName())
                .collect(Collectors.joining())
                .replaceFirst("^\\.", "");
        String subject = path.isEmpty() ? source : "field '" + path + "'";
        if (e instanceof UnrecognizedPropertyException unknown) {
            return subject + " is not known; known ones are "
                    + unknown.getKnownPropertyIds().stream()
                            .map(Object::toString)
                            .sorted()
                            .collect(Collectors.joining(", "));
        }
        if (e instanceof MismatchedInputException mismatch && mismatch.getTargetType() != null) {
            return subject + " must be " + kindOf(mismatch.getTargetType());
        }
        // A creator has refused the value.
        return subject + ": "
                + (e.getCause() instanceof RuntimeException cause ? cause.getMessage() : e.getOriginalMessage());
    }

    private static String kindOf(Class<?> type) {
        if (type == Boolean.class || type == boolean.class) {
            return "true or false";
        }
        if (type == String.class || type == Path.class || type.isEnum()) {
            return "a text";
        }
        return type.isArray() || Collection.class.isAssignableFrom(type) ? "a list" : "an object with fields";
    }

    /** Describes the value at which a parser stands. */
    static String found(JsonParser parser) throws IOException {
        return parser.hasToken(JsonToken.START_ARRAY)
                ? "a list"
                : parser.hasToken(JsonToken.START_OBJECT) ? "an object" : "'" + parser.getText() + "'";
    }

    private static String at(@Nullable JsonLocation location) {
        return location == null || location.getLineNr() < 1 ? "" : " in line " + location.getLineNr();
    }
}
