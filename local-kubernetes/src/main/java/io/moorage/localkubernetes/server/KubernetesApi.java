package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.schema.ResourceType;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.eclipse.jetty.http.HttpHeader;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers requests of Kubernetes' REST API, from clients that may do everything. {@link KubernetesServer} and {@link InProcessClient} deliver them. */
@NullMarked
public final class KubernetesApi implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesApi.class);

    private final ResourceRegistry resources;
    private final Discovery discovery;
    private final WatchStreams watches;
    private final InstantSource clock;

    public KubernetesApi(ResourceRegistry resources, InstantSource clock) {
        this.resources = resources;
        this.discovery = new Discovery(resources.catalog());
        this.watches = new WatchStreams(resources.store());
        this.clock = clock;
    }

    /** Ends all watches. */
    @Override
    public void close() {
        watches.close();
    }

    void handle(KubernetesExchange exchange) {
        try {
            if (exchange.path().equals("/openapi/v2")) {
                // kubectl validates a List by this document. An empty one, in protocol buffers, leaves that to the
                // server.
                exchange.respond(200, "application/com.github.proto-openapi.spec.v2.v1.0+protobuf", "");
                return;
            }
            Optional<ObjectNode> document =
                    exchange.method().equals("GET") ? discovery.document(exchange.path()) : Optional.empty();
            if (document.isPresent()) {
                exchange.respond(200, document.get());
            } else {
                handleResource(exchange, exchange.resource(resources.catalog()).orElseThrow(KubernetesApi::notFound));
            }
        } catch (StatusException e) {
            exchange.respond(e.code(), e.json());
        } catch (IOException | RuntimeException e) {
            LOG.error("{} {} failed", exchange.method(), exchange.path(), e);
            exchange.respond(500, new StatusException(500, "InternalError", String.valueOf(e.getMessage())).json());
        }
    }

    private static StatusException notFound() {
        return new StatusException(404, "NotFound", "the server could not find the requested resource");
    }

    private static StatusException notAllowed(KubernetesExchange exchange, ResourceRef target) {
        return new StatusException(
                405,
                "MethodNotAllowed",
                exchange.method() + " is not allowed on " + target.type().resource());
    }

    private void handleResource(KubernetesExchange exchange, ResourceRef target) throws IOException {
        ResponseFormat format = ResponseFormat.negotiate(
                exchange.header(HttpHeader.ACCEPT), exchange.parameter("includeObject"), clock);
        ResourceType type = target.type();
        if (!target.subresource().isEmpty()
                && !(target.isStatus() && type.hasStatus())
                && !(target.isScale() && type.scale() != null)) {
            throw notFound();
        }
        String method = exchange.method();
        if (method.equals("GET") && exchange.flag("watch")) {
            watches.start(exchange, type, target.namespace(), selected(exchange, target), format);
            return;
        }
        // Collections are listed and created in; everything else is done to single resources.
        if (target.isCollection() ? !List.of("GET", "POST").contains(method) : method.equals("POST")) {
            throw notAllowed(exchange, target);
        }
        switch (method) {
            case "GET" -> {
                if (target.isCollection()) {
                    list(exchange, target, format);
                } else {
                    respond(exchange, 200, target, resources.get(target), format);
                }
            }
            case "POST" -> {
                ObjectNode body = exchange.object();
                respond(exchange, target, format, resources.create(target, body, exchange.writeOptions()));
            }
            case "PUT" -> {
                ObjectNode body = exchange.object();
                respond(exchange, target, format, resources.update(target, body, exchange.writeOptions()));
            }
            case "PATCH" -> {
                JsonNode patch = exchange.body();
                String contentType = exchange.contentType();
                respond(exchange, target, format, resources.patch(target, contentType, patch, exchange.writeOptions()));
            }
            case "DELETE" -> delete(exchange, target, format);
            default -> throw notAllowed(exchange, target);
        }
    }

    private static void respond(
            KubernetesExchange exchange, ResourceRef target, ResponseFormat format, ResourceRegistry.Written written) {
        exchange.warn(written.warnings());
        respond(exchange, written.created() ? 201 : 200, target, written.object(), format);
    }

    private static void respond(
            KubernetesExchange exchange, int status, ResourceRef target, ObjectNode object, ResponseFormat format) {
        exchange.respond(
                status, target.isScale() ? target.type().scale().of(object) : format.one(target.type(), object));
    }

    private static Predicate<JsonNode> selected(KubernetesExchange exchange, ResourceRef target) {
        Predicate<JsonNode> selected = Selectors.labels(exchange.parameter("labelSelector"))
                .and(Selectors.fields(exchange.parameter("fieldSelector")));
        return target.isCollection()
                ? selected
                : selected.and(
                        resource -> resource.at("/metadata/name").asText().equals(target.name()));
    }

    private void list(KubernetesExchange exchange, ResourceRef target, ResponseFormat format) {
        List<ObjectNode> found;
        long version;
        synchronized (resources.store()) {
            version = resources.store().version();
            found = resources.store().list(target.type().resource(), target.namespace());
        }
        found = found.stream().filter(selected(exchange, target)).toList();
        exchange.respond(200, format.list(target.type(), found, Long.toString(version)));
    }

    private void delete(KubernetesExchange exchange, ResourceRef target, ResponseFormat format) throws IOException {
        RequestOptions.Delete options = exchange.deleteOptions();
        ObjectNode live = resources.get(target);
        Optional<ObjectNode> remaining = resources.delete(target, options);
        if (remaining.isPresent()) {
            respond(exchange, 200, target, remaining.get(), format);
            return;
        }
        ObjectNode status = JsonNodeFactory.instance.objectNode();
        status.put("kind", "Status").put("apiVersion", "v1");
        status.putObject("metadata");
        status.put("status", "Success");
        status.putObject("details")
                .put("name", live.at("/metadata/name").asText())
                .put("group", target.type().group())
                .put("kind", target.type().plural())
                .put("uid", live.at("/metadata/uid").asText());
        exchange.respond(200, status);
    }
}
