package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Converts the requests of {@code kubectl create secret|configmap|namespace} to JSON. kubectl sends them in <a
 * href="https://kubernetes.io/docs/reference/using-api/api-concepts/#protobuf-encoding">protocol buffers</a>, and accepts JSON in
 * return. Field numbers are those of {@code generated.proto} in k8s.io/api/core/v1 and k8s.io/apimachinery. A body with other kinds or
 * fields is refused, so that nothing is dropped silently.
 */
final class ProtobufBodies {
    static final String MEDIA_TYPE = "application/vnd.kubernetes.protobuf";

    private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

    private ProtobufBodies() {}

    /** @throws StatusException 400 if the body is malformed, 415 if it is not supported */
    static ObjectNode toJson(byte[] bytes) {
        ByteString body = ByteString.copyFrom(bytes);
        if (!body.startsWith(MAGIC)) {
            throw StatusException.badRequest("the body is " + MEDIA_TYPE + ", but does not begin with 'k8s'");
        }
        WireMessage envelope = new WireMessage(body.substring(MAGIC.size()));
        WireMessage type = new WireMessage(envelope.bytes(1));
        WireMessage object = new WireMessage(envelope.bytes(2));
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        type.copyText(1, json, "apiVersion");
        type.copyText(2, json, "kind");
        String kind = json.path("kind").asText();
        switch (kind) {
            case "Secret" -> {
                object.copyMap(2, json, "data", ProtobufBodies::base64);
                object.copyText(3, json, "type");
            }
            case "ConfigMap" -> {
                object.copyMap(2, json, "data", ByteString::toStringUtf8);
                object.copyMap(3, json, "binaryData", ProtobufBodies::base64);
            }
            case "Namespace" -> new WireMessage(object.bytes(3)).requireNoOtherFields("status");
            default -> throw unsupported("kind '" + kind + "'");
        }
        copyMetadata(new WireMessage(object.bytes(1)), json.putObject("metadata"));
        object.requireNoOtherFields(kind);
        return json;
    }

    private static void copyMetadata(WireMessage metadata, ObjectNode json) {
        metadata.copyText(1, json, "name");
        metadata.copyText(3, json, "namespace");
        metadata.copyMap(11, json, "labels", ByteString::toStringUtf8);
        metadata.copyMap(12, json, "annotations", ByteString::toStringUtf8);
        metadata.requireNoOtherFields("metadata");
    }

    private static String base64(ByteString bytes) {
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    private static StatusException unsupported(String what) {
        return new StatusException(
                415,
                "UnsupportedMediaType",
                what + " is not supported in protocol buffers; send JSON or YAML, as `kubectl apply -f` does");
    }

    /** A message without its schema. Remembers which fields were read. */
    private static final class WireMessage {
        private final UnknownFieldSet fields;
        private final Set<Integer> read = new HashSet<>();

        WireMessage(ByteString bytes) {
            try {
                fields = UnknownFieldSet.parseFrom(bytes);
            } catch (InvalidProtocolBufferException e) {
                throw StatusException.badRequest("the body cannot be parsed: " + e.getMessage());
            }
        }

        private List<ByteString> values(int number) {
            read.add(number);
            return fields.getField(number).getLengthDelimitedList();
        }

        ByteString bytes(int number) {
            List<ByteString> values = values(number);
            return values.isEmpty() ? ByteString.EMPTY : values.get(values.size() - 1);
        }

        void copyText(int number, ObjectNode json, String name) {
            if (!bytes(number).isEmpty()) {
                json.put(name, bytes(number).toStringUtf8());
            }
        }

        void copyMap(int number, ObjectNode json, String name, Function<ByteString, String> toText) {
            for (ByteString value : values(number)) {
                WireMessage entry = new WireMessage(value);
                json.withObjectProperty(name).put(entry.bytes(1).toStringUtf8(), toText.apply(entry.bytes(2)));
            }
        }

        /** Go also writes fields that are not set, as zeros and empty strings. */
        void requireNoOtherFields(String messageName) {
            fields.asMap().forEach((number, field) -> {
                boolean isSet = field.getVarintList().stream().anyMatch(value -> value != 0)
                        || field.getLengthDelimitedList().stream().anyMatch(value -> !value.isEmpty());
                if (isSet && !read.contains(number)) {
                    throw unsupported("field " + number + " of " + messageName);
                }
            });
        }
    }
}
