package io.moorage.localkubernetes.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.zjsonpatch.JsonPatch;
import io.fabric8.zjsonpatch.JsonPatchException;
import io.moorage.localkubernetes.schema.ManagedFields;
import io.moorage.localkubernetes.schema.MergePatch;
import io.moorage.localkubernetes.schema.ResourceCatalog;
import io.moorage.localkubernetes.schema.ResourceType;
import io.moorage.localkubernetes.schema.SchemaValidator;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;

/**
 * What a Kubernetes API server does with a read or write of a resource: resource versions and generations, the status
 * and scale subresources, patches, server-side apply, field ownership, finalizers. Thread-safe.
 *
 * <p>A write runs inside the store's monitor from the read of the live object to the write of the next one, and returns
 * when it is on disk. Returned objects belong to the store and must not be changed.
 */
public final class ResourceRegistry {
    public static final String APPLY_PATCH = "application/apply-patch+yaml";
    private static final String JSON_PATCH = "application/json-patch+json";
    public static final String MERGE_PATCH = "application/merge-patch+json";
    private static final String STRATEGIC_PATCH = "application/strategic-merge-patch+json";

    /** Letters of generated names; as in Kubernetes without vowels, so that no words come out. */
    private static final String SUFFIX_LETTERS = "bcdfghjklmnpqrstvwxz2456789";

    private static final int SUFFIX_LENGTH = 5;

    /** Result of a write. @param created false if the resource existed before */
    public record Written(ObjectNode object, boolean created, List<String> warnings) {}

    private final ResourceStore store;
    private final ResourceCatalog catalog;
    private final Admission admission;
    private volatile Restriction restriction = (resource, next, live) -> List.of();
    private final InstantSource clock;

    public ResourceRegistry(ResourceStore store, ResourceCatalog catalog, InstantSource clock) {
        this.store = store;
        this.catalog = catalog;
        this.admission = new Admission(new SchemaValidator(catalog));
        this.clock = clock;
    }

    /** Lets a restriction see all further changes. */
    public void restrict(Restriction added) {
        restriction = added;
    }

    private List<String> withRestriction(
            List<String> warnings, ResourceRef resource, ObjectNode next, ObjectNode live) {
        try {
            List<String> all = new ArrayList<>(warnings);
            all.addAll(restriction.check(resource, next, live));
            return all;
        } catch (Restriction.RefusedException e) {
            throw new StatusException(422, "Invalid", e.getMessage());
        }
    }

    public ResourceCatalog catalog() {
        return catalog;
    }

    public ResourceStore store() {
        return store;
    }

    String now() {
        return clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    public Optional<ObjectNode> find(String plural, String namespace, String name) {
        return find(ref(plural, namespace, name));
    }

    private Optional<ObjectNode> find(ResourceRef resource) {
        return store.get(resource.key()).map(resource.type()::convert);
    }

    /** @param namespace "" for all namespaces */
    public List<ObjectNode> list(String plural, String namespace) {
        return store.list(catalog.of(plural).resource(), namespace);
    }

    public ResourceRef ref(String plural, String namespace, String name) {
        return ResourceRef.of(catalog.of(plural), namespace, name);
    }

    /** @throws StatusException 404 if there is no such resource */
    ObjectNode get(ResourceRef resource) {
        return find(resource).orElseThrow(() -> StatusException.notFound(resource));
    }

    /**
     * Creates a resource.
     *
     * @param collection type and namespace; the name is in the body
     * @param body is modified and then belongs to the store
     */
    public Written create(ResourceRef collection, ObjectNode body, RequestOptions.Write options) {
        Written written;
        synchronized (store) {
            written = createLocked(collection, body, options);
        }
        store.force();
        return written;
    }

    private Written createLocked(ResourceRef collection, ObjectNode body, RequestOptions.Write options) {
        Admission.identify(body, collection.withName(""));
        ObjectNode metadata = body.withObject("/metadata");
        if (metadata.path("name").asText("").isEmpty()) {
            String prefix = metadata.path("generateName").asText("");
            if (prefix.isEmpty()) {
                throw StatusException.badRequest("name or generateName is required: metadata.name");
            }
            metadata.put("name", prefix + randomSuffix());
        }
        ResourceRef resource = collection.withName(metadata.path("name").asText());
        if (store.get(resource.key()).isPresent()) {
            throw StatusException.exists(resource);
        }
        checkNamespace(resource);
        metadata.remove(List.of("resourceVersion", "deletionTimestamp", "deletionGracePeriodSeconds", "managedFields"));
        List<String> warnings = prepareNew(resource, body, options);
        ManagedFields.update(resource.type(), JsonNodeFactory.instance.objectNode(), body, writer(resource, options));
        return new Written(options.dryRun() ? body : store.put(resource.key(), body), true, warnings);
    }

    private List<String> prepareNew(ResourceRef resource, ObjectNode body, RequestOptions.Write options) {
        if (resource.type().hasStatus()) {
            body.remove("status");
        }
        ObjectNode metadata = body.withObject("/metadata");
        metadata.put("uid", UUID.randomUUID().toString()).put("creationTimestamp", now());
        if (resource.type().schema().knows("spec")) {
            metadata.put("generation", 1);
        }
        List<String> warnings = admission.clean(body, resource.type(), options);
        admission.check(resource, body, null, options.checks());
        return withRestriction(warnings, resource, body, null);
    }

    private void checkNamespace(ResourceRef resource) {
        if (resource.type().namespaced()
                && get(ref("namespaces", "", resource.namespace()))
                        .path("metadata")
                        .has("deletionTimestamp")) {
            throw new StatusException(
                    403,
                    "Forbidden",
                    "unable to create new content in namespace " + resource.namespace()
                            + " because it is being terminated");
        }
    }

    private static String randomSuffix() {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < SUFFIX_LENGTH; i++) {
            text.append(SUFFIX_LETTERS.charAt(ThreadLocalRandom.current().nextInt(SUFFIX_LETTERS.length())));
        }
        return text.toString();
    }

    /** Replaces a resource, or one of its subresources. @param body is modified and then belongs to the store */
    public Written update(ResourceRef resource, ObjectNode body, RequestOptions.Write options) {
        Written written;
        synchronized (store) {
            written = change(resource, get(resource), body, options);
        }
        store.force();
        return written;
    }

    /** @param contentType tells the kind of patch */
    public Written patch(ResourceRef resource, String contentType, JsonNode patch, RequestOptions.Write options) {
        Written written;
        synchronized (store) {
            if (contentType.equals(APPLY_PATCH)) {
                ObjectNode live = find(resource).orElse(null);
                written = apply(resource, live, object(patch), options);
            } else {
                ObjectNode live = get(resource);
                JsonNode target = resource.isScale() ? resource.type().scale().of(live) : live;
                ObjectNode patched = object(patched(resource.type(), target, contentType, patch));
                written = change(resource, live, patched, options);
            }
        }
        store.force();
        return written;
    }

    private static JsonNode patched(ResourceType type, JsonNode target, String contentType, JsonNode patch) {
        return switch (contentType) {
            case JSON_PATCH -> {
                try {
                    yield JsonPatch.apply(patch, target.deepCopy());
                } catch (JsonPatchException e) {
                    throw new StatusException(
                            422,
                            "Invalid",
                            "the server rejected our request due to an error in our request: " + e.getMessage());
                }
            }
            case MERGE_PATCH -> MergePatch.json(target, patch);
            case STRATEGIC_PATCH -> {
                if (type.custom()) {
                    throw new StatusException(
                            415,
                            "UnsupportedMediaType",
                            "the body of the request was in an unknown format - accepted media types include: "
                                    + JSON_PATCH + ", " + MERGE_PATCH + ", " + APPLY_PATCH);
                }
                yield MergePatch.strategic(target, patch, type.schema());
            }
            default ->
                throw new StatusException(
                        415, "UnsupportedMediaType", "patches of type '" + contentType + "' are not supported");
        };
    }

    private static ObjectNode object(JsonNode node) {
        if (node instanceof ObjectNode object) {
            return object;
        }
        throw StatusException.badRequest("the body must be an object, not " + node.getNodeType());
    }

    /** @param live null if there is no such resource yet */
    private Written apply(ResourceRef resource, ObjectNode live, ObjectNode applied, RequestOptions.Write options) {
        if (applied.at("/metadata/managedFields").size() > 0) {
            throw StatusException.badRequest("metadata.managedFields must be nil");
        }
        Admission.identify(applied, resource);
        admission.pruneApplied(applied, resource.type(), options);
        if (live == null) {
            if (resource.isStatus()) {
                throw StatusException.notFound(resource);
            }
            if (!applied.at("/metadata/uid").asText().isEmpty()) {
                throw StatusException.conflict(resource, "uid is set, but there is no such object");
            }
            checkNamespace(resource);
        } else {
            checkVersion(resource, applied, live);
        }
        ObjectNode before = live == null ? JsonNodeFactory.instance.objectNode() : live;
        ObjectNode merged;
        try {
            merged = ManagedFields.apply(resource.type(), before, applied, writer(resource, options), options.force());
        } catch (ManagedFields.ConflictException e) {
            throw StatusException.applyConflict(e);
        }
        if (live == null) {
            merged.withObject("/metadata").remove("resourceVersion");
            List<String> warnings = prepareNew(resource, merged, options);
            return new Written(options.dryRun() ? merged : store.put(resource.key(), merged), true, warnings);
        }
        return finish(resource, live, merged, options, true);
    }

    /** Optimistic concurrency: a write that names a resource version fails if the resource has changed since. */
    private static void checkVersion(ResourceRef resource, ObjectNode body, ObjectNode live) {
        String expected = body.at("/metadata/resourceVersion").asText();
        if (!expected.isEmpty()
                && !expected.equals(live.at("/metadata/resourceVersion").asText())) {
            throw StatusException.modified(resource);
        }
    }

    private Written change(ResourceRef resource, ObjectNode live, ObjectNode body, RequestOptions.Write options) {
        ObjectNode next = body;
        if (resource.isScale()) {
            next = scaled(resource.type(), live, body);
        } else {
            Admission.identify(body, resource);
        }
        checkVersion(resource, next, live);
        String uid = next.at("/metadata/uid").asText();
        if (!uid.isEmpty() && !uid.equals(live.at("/metadata/uid").asText())) {
            throw StatusException.conflict(
                    resource,
                    "Precondition failed: UID in precondition: " + uid + ", UID in object meta: "
                            + live.at("/metadata/uid").asText());
        }
        if (resource.type().hasStatus()) {
            // A write changes the status, or everything else.
            JsonNode status = (resource.isStatus() ? next : live).path("status");
            next = (resource.isStatus() ? live : next).deepCopy();
            if (status.isMissingNode()) {
                next.remove("status");
            } else {
                next.set("status", status);
            }
        }
        return finish(resource, live, next, options, false);
    }

    /** Returns a copy of the resource with the replicas, and the expected resource version, of a Scale. */
    private static ObjectNode scaled(ResourceType type, ObjectNode live, JsonNode scale) {
        JsonNode replicas = scale.at("/spec/replicas");
        if (!replicas.isMissingNode() && !replicas.isInt() || replicas.asInt() < 0) {
            throw StatusException.badRequest("spec.replicas is " + replicas + "; it must be 0 or more");
        }
        ObjectNode next = live.deepCopy();
        type.scale().setReplicas(next, replicas.asInt());
        JsonNode expected = scale.at("/metadata/resourceVersion");
        if (expected.isTextual()) {
            next.withObject("/metadata").set("resourceVersion", expected);
        }
        return next;
    }

    /** @param applied whether server-side apply has updated managedFields already */
    private Written finish(
            ResourceRef resource, ObjectNode live, ObjectNode next, RequestOptions.Write options, boolean applied) {
        Admission.keepServerFields(next, live);
        List<String> warnings = admission.clean(next, resource.type(), options);
        if (Admission.specDiffers(live, next)) {
            next.withObject("/metadata")
                    .put("generation", live.at("/metadata/generation").asLong() + 1);
        }
        if (!applied) {
            ManagedFields.update(resource.type(), live, next, writer(resource, options));
        }
        if (Admission.isSame(live, next)) {
            return new Written(live, false, warnings);
        }
        admission.check(resource, next, live, options.checks());
        warnings = withRestriction(warnings, resource, next, live);
        if (options.dryRun()) {
            return new Written(next, false, warnings);
        }
        store.put(resource.key(), next);
        // The write that removes the last finalizer of a deleted resource completes its deletion.
        if (next.path("metadata").has("deletionTimestamp")
                && next.at("/metadata/finalizers").isEmpty()
                && next.at("/metadata/deletionGracePeriodSeconds").asInt() == 0) {
            store.remove(resource.key());
        }
        return new Written(next, false, warnings);
    }

    private ManagedFields.Writer writer(ResourceRef resource, RequestOptions.Write options) {
        return new ManagedFields.Writer(options.manager(), resource.subresource(), now());
    }

    /** @return the resource, if finalizers or a running pod delay its deletion; empty if it is removed */
    public Optional<ObjectNode> delete(ResourceRef resource, RequestOptions.Delete options) {
        Optional<ObjectNode> remaining;
        synchronized (store) {
            withRestriction(List.of(), resource, null, get(resource));
            remaining = Deletion.start(this, resource, get(resource), options);
        }
        store.force();
        return remaining;
    }
}
