package io.moorage.mover.importing;

import io.moorage.protocol.VersionIds;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A version or a delete marker, as the listing of its bucket shows it.
 *
 * @param id {@link VersionIds#NULL} in a bucket without versioning
 * @param etag without quotes
 * @param details only from MinIO
 */
@NullMarked
record SourceVersion(
        String key,
        String id,
        boolean isMarker,
        boolean isLatest,
        long modifiedMs,
        String etag,
        long size,
        Optional<ListedDetails> details) {
    /** @param headers most of those of HeadObject, by their names in any case. Expires and checksums are not among them */
    record ListedDetails(Map<String, String> headers, Map<String, String> tags) {}

    boolean isNull() {
        return id.equals(VersionIds.NULL);
    }

    static String unquoted(String etag) {
        return etag.replace("\"", "");
    }
}
