package io.moorage.localkubernetes.server;

import static io.moorage.localkubernetes.schema.ResourceCatalog.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.schema.ResourceCatalog;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;

/** An HTTP request and its response: path, query and body in Kubernetes' terms. */
final class KubernetesExchange {
    private static final int MAX_BODY_BYTES = 3 * 1024 * 1024;

    /** Carries a request and its response. */
    interface Transport {
        /** Returns a header of the request; null if it is missing. */
        String header(String name);

        InputStream body();

        void addHeader(String name, String value);

        void setStatus(int status);

        /** Writes a part of the response, and before the first one its headers. One write at a time; does not block. */
        void write(boolean isLast, ByteBuffer bytes, Callback written);

        /** Is completed when the response has ended. */
        Callback done();

        /** Whether the client is a program of Moorage in this process. */
        default boolean isInProcess() {
            return false;
        }
    }

    private final String method;
    private final String path;
    private final Fields query;
    private final Transport transport;
    private final KubernetesServer.YamlReader yamlReader;

    /** For a client in this process, which sends JSON also where it announces YAML. */
    KubernetesExchange(String method, String path, Fields query, Transport transport) {
        this(method, path, query, transport, JSON::readTree);
    }

    /** @param path percent-encoded */
    KubernetesExchange(
            String method, String path, Fields query, Transport transport, KubernetesServer.YamlReader yamlReader) {
        this.yamlReader = yamlReader;
        this.method = method;
        this.path = path;
        this.query = query;
        this.transport = transport;
    }

    String method() {
        return method;
    }

    String path() {
        return path;
    }

    String header(HttpHeader name) {
        return transport.header(name.asString());
    }

    /** Returns a query parameter; "" if it is missing. */
    String parameter(String name) {
        String value = query.getValue(name);
        return value == null ? "" : value;
    }

    boolean flag(String name) {
        return List.of("true", "1").contains(parameter(name).toLowerCase(Locale.ROOT));
    }

    Transport transport() {
        return transport;
    }

    /**
     * Parses a path such as /apis/GROUP/VERSION/namespaces/NAMESPACE/PLURAL/NAME/SUBRESOURCE. Empty if no such type is
     * served.
     */
    Optional<ResourceRef> resource(ResourceCatalog catalog) {
        List<String> parts = new ArrayList<>();
        for (String part : path().split("/")) {
            if (!part.isEmpty()) {
                parts.add(URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8));
            }
        }
        String root = parts.isEmpty() ? "" : parts.get(0);
        int versionAt = root.equals("api") ? 1 : root.equals("apis") ? 2 : 0;
        if (versionAt == 0 || parts.size() < versionAt + 2) {
            return Optional.empty();
        }
        String group = versionAt == 1 ? "" : parts.get(1);
        List<String> rest = parts.subList(versionAt + 1, parts.size());
        String namespace = "";
        if (rest.get(0).equals("namespaces") && rest.size() > 2 && !rest.get(2).equals("status")) {
            namespace = rest.get(1);
            rest = rest.subList(2, rest.size());
        }
        if (rest.size() > 3) {
            return Optional.empty();
        }
        String name = rest.size() > 1 ? rest.get(1) : "";
        String subresource = rest.size() > 2 ? rest.get(2) : "";
        String within = namespace;
        return catalog.find(group, parts.get(versionAt), rest.get(0))
                .filter(type -> type.namespaced() || within.isEmpty())
                .filter(type -> name.isEmpty() || !type.namespaced() || !within.isEmpty())
                .map(type -> new ResourceRef(type, within, name, subresource));
    }

    RequestOptions.Write writeOptions() {
        String manager = parameter("fieldManager");
        if (manager.isEmpty()) {
            if (contentType().equals(ResourceRegistry.APPLY_PATCH)) {
                throw StatusException.badRequest("fieldManager is required for apply patch");
            }
            String agent = header(HttpHeader.USER_AGENT);
            manager = agent == null ? "unknown" : agent.split("/")[0];
        }
        RequestOptions.FieldValidation validation = switch (parameter("fieldValidation")) {
            case "Strict" -> RequestOptions.FieldValidation.STRICT;
            case "Ignore" -> RequestOptions.FieldValidation.IGNORE;
            default -> RequestOptions.FieldValidation.WARN;
        };
        return new RequestOptions.Write(
                manager,
                !parameter("dryRun").isEmpty(),
                validation,
                flag("force"),
                transport.isInProcess() ? RequestOptions.Checks.CHANGED_SPECS : RequestOptions.Checks.ALL);
    }

    /** Reads DeleteOptions from the body or, where it has none, from the query. */
    RequestOptions.Delete deleteOptions() throws IOException {
        JsonNode body = body();
        String propagation = body.path("propagationPolicy").asText(parameter("propagationPolicy"));
        if (body.path("orphanDependents").asBoolean()) {
            propagation = "Orphan";
        }
        String grace = body.path("gracePeriodSeconds").asText(parameter("gracePeriodSeconds"));
        return new RequestOptions.Delete(
                propagation,
                grace.matches("-?\\d{1,9}") ? Integer.valueOf(grace) : null,
                body.at("/preconditions/uid").asText(""),
                body.at("/preconditions/resourceVersion").asText(""),
                body.path("dryRun").size() > 0 || !parameter("dryRun").isEmpty());
    }

    /** Returns the media type of the body, without its parameters. */
    String contentType() {
        String type = header(HttpHeader.CONTENT_TYPE);
        return type == null ? "application/json" : type.split(";")[0].strip();
    }

    /** Returns the body, or a missing node. @throws StatusException if it is too large, or cannot be parsed */
    JsonNode body() throws IOException {
        byte[] bytes;
        try (InputStream in = transport.body()) {
            bytes = in.readNBytes(MAX_BODY_BYTES + 1);
        }
        if (bytes.length > MAX_BODY_BYTES) {
            throw new StatusException(
                    413, "RequestEntityTooLarge", "the body is larger than " + MAX_BODY_BYTES + " bytes");
        }
        String type = contentType();
        if (type.equals(ProtobufBodies.MEDIA_TYPE)) {
            return ProtobufBodies.toJson(bytes);
        }
        boolean yaml = type.endsWith("yaml");
        if (!yaml && !type.endsWith("json")) {
            throw new StatusException(
                    415,
                    "UnsupportedMediaType",
                    "the body is '" + type + "'; it must be JSON or YAML, as `kubectl apply -f` sends it");
        }
        try {
            JsonNode body = yaml ? yamlReader.parse(bytes) : JSON.readTree(bytes);
            return body == null ? JSON.missingNode() : body;
        } catch (JsonProcessingException e) {
            throw StatusException.badRequest("the body cannot be parsed: " + e.getOriginalMessage());
        } catch (IOException e) {
            throw StatusException.badRequest(e.getMessage());
        }
    }

    ObjectNode object() throws IOException {
        if (body() instanceof ObjectNode object) {
            return object;
        }
        throw StatusException.badRequest("the body must be an object");
    }

    void warn(List<String> warnings) {
        warnings.forEach(warning -> transport.addHeader(
                "Warning", "299 - \"" + warning.replace("\\", "\\\\").replace("\"", "\\\"") + "\""));
    }

    void respond(int status, JsonNode content) {
        respond(status, "application/json", content.toString());
    }

    void respond(int status, String contentType, String text) {
        transport.setStatus(status);
        transport.addHeader(HttpHeader.CONTENT_TYPE.asString(), contentType);
        transport.write(true, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), transport.done());
    }
}
