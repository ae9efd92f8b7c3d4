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

    /** The time of a stand-in. It lies in the year 9999, so no rule is expected to expire the version below it. */
    private static final long NO_TIME_MS = 253_370_764_800_000L;

    /** Returns a delete marker that the source lacks. Its copy gets the time at which it is written. */
    static SourceVersion standIn(String key, String id) {
        return new SourceVersion(key, id, true, true, NO_TIME_MS, "", 0, Optional.empty());
    }

    boolean isStandIn() {
        return isMarker && modifiedMs == NO_TIME_MS;
    }

    boolean isNull() {
        return id.equals(VersionIds.NULL);
    }

    static String unquoted(String etag) {
        return etag.replace("\"", "");
    }
}
