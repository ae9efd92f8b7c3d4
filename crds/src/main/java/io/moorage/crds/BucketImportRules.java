package io.moorage.crds;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Turns the settings of another store's bucket into those of a Volume. The API server provides this service, so that an import accepts
 * exactly what S3 requests could set. The operator finds it with {@link java.util.ServiceLoader}. It is a pure function.
 */
@NullMarked
public interface BucketImportRules {
    /**
     * A bucket of the source.
     *
     * @param documents the answers to GET /BUCKET?NAME by that name, such as lifecycle, and MinIO's JSON under the name quota. A setting
     *     that the bucket lacks is absent
     */
    record SourceBucket(String name, boolean isMinio, Map<String, String> documents) {}

    /**
     * Where the bucket goes.
     *
     * @param volume the name that the bucket gets
     * @param defaults the spec that a new bucket of this cluster has
     * @param keyNames of the cluster's keys for server-side encryption
     * @param notificationTargets the names of those that are registered
     */
    record Destination(String volume, VolumeSpec defaults, Set<String> keyNames, Set<String> notificationTargets) {}

    /**
     * Neither spec has what the obstacles name.
     *
     * @param whileCopying protects the objects, but opens nothing, deletes nothing and has no quota
     * @param annotations that the Volume gets together with the spec {@code finished}
     * @param notes sentences about what behaves differently afterwards, and needs no decision
     */
    record ImportedBucket(
            VolumeSpec whileCopying,
            VolumeSpec finished,
            Map<String, String> annotations,
            List<ImportObstacle> obstacles,
            List<String> notes) {}

    /** Reports a setting that it cannot read or keep as an obstacle, and does not throw. */
    ImportedBucket translate(SourceBucket bucket, Destination destination);
}
