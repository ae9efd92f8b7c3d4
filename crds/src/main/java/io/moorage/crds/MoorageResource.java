package io.moorage.crds;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.CustomResource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A custom resource of Moorage, which may be unreadable: Kubernetes can hold values that the types of this release cannot, for example
 * after a rollback.
 *
 * <p>The clients of {@link Moorage#clientBuilder} return such a resource like any other, so that lists and watches continue and nobody
 * takes it for deleted. Its spec and status lack the top-level fields that could not be read, and have defaults in their place. <b>Check
 * {@link #unreadable} before acting on a spec.</b> It is always written as it was read, whatever was set since.
 */
@NullMarked
public abstract class MoorageResource<S, T> extends CustomResource<S, T> {
    private static final long serialVersionUID = 1L;

    /**
     * The first field of a resource that could not be read.
     *
     * @param field its path, such as spec.cors[0].maxAgeSeconds
     * @param message names resource, field, value and remedy
     * @param document the whole resource as Kubernetes has it
     */
    public record Unreadable(String field, String message, JsonNode document) {}

    /** Annotation with {@code NAME/UID} of a resource as it was first created. Restores from a backup of Kubernetes keep it. */
    public static final String ORIGIN_ANNOTATION = "moorage.io/origin";

    private transient @Nullable Unreadable unreadable;

    /** Returns why the resource could not be read completely; empty if it could. */
    public Optional<Unreadable> unreadable() {
        return Optional.ofNullable(unreadable);
    }

    /** Returns whether an object is one of our resources, and could not be read completely. */
    public static boolean isUnreadable(HasMetadata object) {
        return object instanceof MoorageResource<?, ?> resource && resource.unreadable != null;
    }

    /** Returns whether the operator has reported that the StorageCluster of this resource does not exist. */
    public boolean lacksCluster() {
        List<Condition> conditions = List.of();
        if (getStatus() instanceof VolumeStatus volume) {
            conditions = volume.conditions();
        } else if (getStatus() instanceof Snapshot.SnapshotStatus snapshot) {
            conditions = snapshot.conditions();
        } else if (getStatus() instanceof StorageUser.StorageUserStatus user) {
            conditions = user.conditions();
        }
        return conditions.stream().anyMatch(each -> Moorage.CLUSTER_NOT_FOUND.equals(each.getReason()));
    }

    /** Returns the UID in {@link #ORIGIN_ANNOTATION}; empty if there is none for this name. */
    public static Optional<String> recordedUid(HasMetadata resource) {
        String prefix = resource.getMetadata().getName() + "/";
        return Optional.ofNullable(resource.getMetadata().getAnnotations())
                .map(annotations -> annotations.get(ORIGIN_ANNOTATION))
                .filter(value -> value.startsWith(prefix))
                .map(value -> value.substring(prefix.length()));
    }

    void markUnreadable(Unreadable why) {
        unreadable = why;
    }
}
