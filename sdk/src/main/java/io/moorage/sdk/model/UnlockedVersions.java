package io.moorage.sdk.model;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The versions in a part of a volume that have never had a retention, or whose retention was removed.
 *
 * @param next the {@code startAfter} of the next part, if {@code truncated}
 */
@NullMarked
public record UnlockedVersions(List<Item> items, boolean truncated, String next) {
    /**
     * A version of a file.
     *
     * @param versionId as S3 names it
     */
    public record Item(String key, String versionId, long size, Instant modified, boolean latest, boolean legalHold) {}
}
