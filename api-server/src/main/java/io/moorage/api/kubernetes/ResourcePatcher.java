package io.moorage.api.kubernetes;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.moorage.client.MoorageException;
import io.moorage.protocol.tasks.ExponentialBackoff;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Changes resources with optimistic locking: a change is computed from the resource as it was read, and Kubernetes rejects it (409)
 * if the resource has changed since. Then it is read and changed again, up to 6 times with jittered back-off. Thread-safe.
 */
final class ResourcePatcher {
    private static final int ATTEMPTS = 6;
    private static final int CONFLICT = 409;
    private static final int NOT_FOUND = 404;
    private static final ExponentialBackoff BACK_OFF = new ExponentialBackoff(20, 640);
    private static final KubernetesSerialization SERIALIZATION = new KubernetesSerialization();

    private final KubernetesErrors errors;

    ResourcePatcher(KubernetesErrors errors) {
        this.errors = errors;
    }

    /** A JSON patch (RFC 6902), which leaves alone what it does not name. Not thread-safe. */
    static final class JsonPatch {
        private final ArrayNode operations = JSON.createArrayNode();
        private final String resourceVersion;

        /**
         * @param read the resource as it was read
         * @throws MoorageException if it is unreadable: a change would be computed from defaults
         */
        JsonPatch(HasMetadata read) {
            UnreadableResources.requireReadable(read);
            this.resourceVersion = read.getMetadata().getResourceVersion();
        }

        /** Adds or replaces a field, whose parent must exist. */
        JsonPatch set(String path, Object value) {
            operations
                    .addObject()
                    .put("op", "add")
                    .put("path", path)
                    .set("value", SERIALIZATION.convertValue(value, JsonNode.class));
            return this;
        }

        /** Removes a field that exists. */
        JsonPatch remove(String path) {
            operations.addObject().put("op", "remove").put("path", path);
            return this;
        }

        /** Sets or removes the fields of an object in which two states of it differ. @param path of the object */
        JsonPatch change(String path, Object before, Object after) {
            JsonNode old = SERIALIZATION.convertValue(before, JsonNode.class);
            JsonNode changed = SERIALIZATION.convertValue(after, JsonNode.class);
            old.fieldNames().forEachRemaining(field -> {
                if (!changed.has(field)) {
                    remove(path + "/" + field);
                }
            });
            changed.properties().forEach(field -> {
                if (!field.getValue().equals(old.get(field.getKey()))) {
                    set(path + "/" + field.getKey(), field.getValue());
                }
            });
            return this;
        }

        boolean isEmpty() {
            return operations.isEmpty();
        }

        /** Kubernetes rejects a patch whose resourceVersion is not the present one. */
        private String text() {
            ArrayNode locked = operations.deepCopy();
            locked.addObject()
                    .put("op", "replace")
                    .put("path", "/metadata/resourceVersion")
                    .put("value", resourceVersion);
            try {
                return JSON.writeValueAsString(locked);
            } catch (JsonProcessingException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    /**
     * Patches a resource.
     *
     * @param action for messages, such as "patch volume 'photos'"
     * @param change computes the patch from the resource; may throw
     * @param notFound creates the exception if there is no such resource
     * @return the resource after the change
     */
    <T extends HasMetadata> T patch(
            Resource<T> resource, String action, Function<T, JsonPatch> change, Supplier<MoorageException> notFound) {
        return retry(resource, action, notFound, read -> {
            JsonPatch patch = change.apply(read);
            return patch.isEmpty() ? read : patchOnce(resource, patch);
        });
    }

    /** @throws KubernetesClientException as Kubernetes answers */
    <T extends HasMetadata> T patchOnce(Resource<T> resource, JsonPatch patch) {
        return resource.patch(PatchContext.of(PatchType.JSON), patch.text());
    }

    /** Like {@link #patchOnce}, for values of users: Kubernetes refuses unknown fields instead of dropping them. */
    <T extends HasMetadata> T patchStrictly(Resource<T> resource, JsonPatch patch) {
        return resource.patch(
                new PatchContext.Builder()
                        .withPatchType(PatchType.JSON)
                        .withFieldValidation("Strict")
                        .build(),
                patch.text());
    }

    /** Like {@link #patch}, for any attempt that Kubernetes rejects with 409 if the resource has changed since it was read. */
    <T extends HasMetadata, R> R retry(
            Resource<T> resource, String action, Supplier<MoorageException> notFound, Function<T, R> attempt) {
        KubernetesClientException last = null;
        for (int i = 0; i < ATTEMPTS; i++) {
            if (i > 0) {
                backOff(i);
            }
            try {
                T read = resource.get();
                if (read == null) {
                    throw notFound.get();
                }
                return attempt.apply(read);
            } catch (KubernetesClientException e) {
                if (e.getCode() == NOT_FOUND) {
                    throw notFound.get();
                }
                if (e.getCode() != CONFLICT) {
                    throw errors.of(e, action);
                }
                last = e;
            }
        }
        throw new MoorageException(
                ErrorCode.ERROR_CODE_CONFLICT,
                "could not " + action + ": it was changed by others at the same time, " + ATTEMPTS
                        + " times in a row; check its present state, and retry",
                0,
                false,
                Duration.ZERO,
                last);
    }

    private static void backOff(int attempt) {
        try {
            Thread.sleep(
                    ThreadLocalRandom.current().nextLong(BACK_OFF.delay(attempt).toMillis()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "interrupted");
        }
    }
}
