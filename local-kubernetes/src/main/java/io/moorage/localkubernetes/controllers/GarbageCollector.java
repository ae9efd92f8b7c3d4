package io.moorage.localkubernetes.controllers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.schema.ResourceType;
import io.moorage.localkubernetes.server.Deletion;
import io.moorage.localkubernetes.server.RequestOptions;
import io.moorage.localkubernetes.server.ResourceRegistry;
import io.moorage.localkubernetes.server.ResourceStore;
import io.moorage.localkubernetes.server.ResourceStore.Key;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Deletes resources whose owners are gone, the contents of deleted namespaces, and events that are older than an hour
 * or not among the latest {@link #MAX_EVENTS}. It also completes deletions with propagationPolicy Foreground and Orphan,
 * and keeps the phase of namespaces.
 */
final class GarbageCollector implements ControlLoop.Controller {
    /** An event takes about 6 KiB of the heap. */
    static final int MAX_EVENTS = 1_000;

    private static final String NAMESPACES = "namespaces";
    /** Keeps a namespace until it is empty. */
    private static final String NAMESPACE_FINALIZER = "kubernetes";

    private static final Duration EVENT_TTL = Duration.ofHours(1);
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private final ControllerClient api;
    private final ResourceRegistry resources;
    private final ResourceStore store;
    private final InstantSource clock;
    private long lastVersion = -1;
    private Instant lastRun = Instant.EPOCH;

    GarbageCollector(ControllerClient api, ResourceRegistry resources, InstantSource clock) {
        this.api = api;
        this.resources = resources;
        this.store = resources.store();
        this.clock = clock;
    }

    @Override
    public void reconcile() {
        boolean due = lastRun.plus(INTERVAL).isBefore(clock.instant());
        if (store.version() == lastVersion && !due) {
            return;
        }
        lastVersion = store.version();
        if (due) {
            lastRun = clock.instant();
            deleteOldEvents();
        }
        Map<Key, ObjectNode> all = new HashMap<>(store.all());
        // Read after the objects: the owner of each of them is either here or gone.
        Map<String, ObjectNode> byUid = new HashMap<>();
        store.all().values().forEach(object -> byUid.put(KubernetesObjects.uid(object), object));
        all.forEach((key, object) -> collect(key, object, all, byUid));
        api.list(NAMESPACES).forEach(namespace -> reconcileNamespace(namespace, all));
    }

    private void collect(Key key, ObjectNode object, Map<Key, ObjectNode> all, Map<String, ObjectNode> byUid) {
        boolean deleted = KubernetesObjects.isDeleted(object);
        if (deleted && KubernetesObjects.hasFinalizer(object, Deletion.ORPHAN)) {
            all.forEach((other, dependent) -> {
                if (KubernetesObjects.isOwnedBy(dependent, object)) {
                    api.change(plural(other), dependent, next -> KubernetesObjects.removeOwner(next, object));
                }
            });
            api.change(plural(key), object, next -> KubernetesObjects.removeFinalizer(next, Deletion.ORPHAN));
        } else if (deleted && KubernetesObjects.hasFinalizer(object, Deletion.FOREGROUND)) {
            if (!deleteDependents(all, object)) {
                api.change(plural(key), object, next -> KubernetesObjects.removeFinalizer(next, Deletion.FOREGROUND));
            }
        } else if (!deleted && isAbandoned(object, byUid)) {
            api.delete(plural(key), object, RequestOptions.Delete.DEFAULT);
        }
    }

    private String plural(Key key) {
        return resources
                .catalog()
                .ofResource(key.resource())
                .map(ResourceType::plural)
                .orElseThrow();
    }

    /** @return whether the owner must wait for dependents that block its deletion */
    private boolean deleteDependents(Map<Key, ObjectNode> all, ObjectNode owner) {
        boolean blocked = false;
        for (Map.Entry<Key, ObjectNode> each : all.entrySet()) {
            ObjectNode dependent = each.getValue();
            if (KubernetesObjects.isOwnedBy(dependent, owner)) {
                delete(each.getKey(), dependent);
                for (JsonNode reference : dependent.at("/metadata/ownerReferences")) {
                    blocked |= reference.path("blockOwnerDeletion").asBoolean()
                            && reference.path("uid").asText().equals(KubernetesObjects.uid(owner));
                }
            }
        }
        return blocked;
    }

    private void delete(Key key, ObjectNode object) {
        if (!KubernetesObjects.isDeleted(object)) {
            api.delete(plural(key), object, RequestOptions.Delete.DEFAULT);
        }
    }

    /** Whether a resource has owners, and none of them exists any more. */
    private static boolean isAbandoned(ObjectNode object, Map<String, ObjectNode> byUid) {
        JsonNode references = object.at("/metadata/ownerReferences");
        for (JsonNode reference : references) {
            if (byUid.containsKey(reference.path("uid").asText())) {
                return false;
            }
        }
        return !references.isEmpty();
    }

    private void reconcileNamespace(ObjectNode namespace, Map<Key, ObjectNode> all) {
        boolean deleted = KubernetesObjects.isDeleted(namespace);
        String phase = deleted ? "Terminating" : "Active";
        if (!namespace.at("/status/phase").asText().equals(phase)) {
            api.status(NAMESPACES, namespace, status -> status.put("phase", phase));
        }
        if (!deleted) {
            api.change(NAMESPACES, namespace, next -> KubernetesObjects.addFinalizer(next, NAMESPACE_FINALIZER));
            return;
        }
        boolean empty = true;
        for (Map.Entry<Key, ObjectNode> each : all.entrySet()) {
            if (each.getKey().namespace().equals(KubernetesObjects.name(namespace))) {
                delete(each.getKey(), each.getValue());
                empty = false;
            }
        }
        if (empty) {
            api.change(NAMESPACES, namespace, next -> KubernetesObjects.removeFinalizer(next, NAMESPACE_FINALIZER));
        }
    }

    private void deleteOldEvents() {
        Instant oldest = clock.instant().minus(EVENT_TTL);
        List<ObjectNode> events = api.list("events").stream()
                .sorted(Comparator.comparingLong(
                        event -> event.at("/metadata/resourceVersion").asLong()))
                .toList();
        int surplus = events.size() - MAX_EVENTS;
        for (ObjectNode event : events) {
            String time = event.path("lastTimestamp")
                    .asText(event.at("/metadata/creationTimestamp").asText());
            if (surplus-- > 0 || Instant.parse(time).isBefore(oldest)) {
                api.delete("events", event, RequestOptions.Delete.DEFAULT);
            }
        }
    }
}
