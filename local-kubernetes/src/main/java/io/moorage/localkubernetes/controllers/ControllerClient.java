package io.moorage.localkubernetes.controllers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.server.RequestOptions;
import io.moorage.localkubernetes.server.ResourceRef;
import io.moorage.localkubernetes.server.ResourceRegistry;
import io.moorage.localkubernetes.server.StatusException;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads and writes resources for one controller, which is the field manager of its writes. A write that conflicts with
 * another one, or finds the resource gone, does nothing: the controller sees the new state in its next round.
 */
public final class ControllerClient {
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;

    private final ResourceRegistry resources;
    private final RequestOptions.Write options;
    private final InstantSource clock;

    ControllerClient(ResourceRegistry resources, String controller, InstantSource clock) {
        this.resources = resources;
        this.options = RequestOptions.Write.by(controller);
        this.clock = clock;
    }

    /** Returns the current time in RFC 3339, to the second, as Kubernetes writes it. */
    public String now() {
        return clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** Lists the resources of all namespaces. They must not be changed. */
    public List<ObjectNode> list(String plural) {
        return resources.list(plural, "");
    }

    public List<ObjectNode> list(String plural, String namespace) {
        return resources.list(plural, namespace);
    }

    public Optional<ObjectNode> find(String plural, String namespace, String name) {
        return resources.find(plural, namespace, name);
    }

    public ObjectNode create(String plural, String namespace, ObjectNode object) {
        return resources
                .create(resources.ref(plural, namespace, ""), object, options)
                .object();
    }

    /** Edits a copy of the current object and stores it if it differs. */
    public void change(String plural, JsonNode object, Consumer<ObjectNode> edit) {
        change(ref(plural, object), object, edit);
    }

    /** Edits the current status of an object. */
    public void status(String plural, JsonNode object, Consumer<ObjectNode> edit) {
        change(ref(plural, object).status(), object, next -> edit.accept(next.withObject("/status")));
    }

    private ResourceRef ref(String plural, JsonNode object) {
        return resources.ref(plural, KubernetesObjects.namespace(object), KubernetesObjects.name(object));
    }

    private void change(ResourceRef resource, JsonNode object, Consumer<ObjectNode> edit) {
        Optional<ObjectNode> live = find(resource.type().plural(), resource.namespace(), resource.name())
                .filter(found -> KubernetesObjects.uid(found).equals(KubernetesObjects.uid(object)));
        if (live.isEmpty()) {
            return;
        }
        ObjectNode next = live.get().deepCopy();
        edit.accept(next);
        if (!next.equals(live.get())) {
            unlessOutdated(() -> resources.update(resource, next, options));
        }
    }

    /** Deletes an object, but not another one that has its name by now. */
    public void delete(String plural, JsonNode object, RequestOptions.Delete how) {
        RequestOptions.Delete ifSame = how.ifUid(KubernetesObjects.uid(object));
        unlessOutdated(() -> resources.delete(ref(plural, object), ifSame));
    }

    private static void unlessOutdated(Runnable write) {
        try {
            write.run();
        } catch (StatusException e) {
            if (e.code() != NOT_FOUND && e.code() != CONFLICT) {
                throw e;
            }
        }
    }

    /** Records an event about an object; a repeated one is counted. @param type Normal or Warning */
    public void event(JsonNode about, String type, String reason, String message) {
        String namespace =
                KubernetesObjects.namespace(about).isEmpty() ? "default" : KubernetesObjects.namespace(about);
        String name = KubernetesObjects.name(about) + "."
                + Integer.toHexString((KubernetesObjects.uid(about) + reason + message).hashCode());
        Optional<ObjectNode> present = find("events", namespace, name);
        if (present.isPresent()) {
            change(
                    "events",
                    present.get(),
                    event -> event.put("count", event.path("count").asInt() + 1).put("lastTimestamp", now()));
            return;
        }
        ObjectNode event = JsonNodeFactory.instance.objectNode();
        event.putObject("metadata").put("name", name);
        event.putObject("involvedObject")
                .put("apiVersion", about.path("apiVersion").asText())
                .put("kind", about.path("kind").asText())
                .put("namespace", KubernetesObjects.namespace(about))
                .put("name", KubernetesObjects.name(about))
                .put("uid", KubernetesObjects.uid(about));
        event.put("type", type)
                .put("reason", reason)
                .put("message", message)
                .put("count", 1)
                .put("firstTimestamp", now())
                .put("lastTimestamp", now())
                .put("reportingComponent", options.manager())
                .put("reportingInstance", Bootstrap.NODE);
        event.putObject("source").put("component", options.manager());
        create("events", namespace, event);
    }
}
