package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A page of a directory, in byte order of the keys.
 *
 * @param commonPrefixes the subdirectories, unless the listing is recursive
 * @param next the {@code startAfter} of the next page
 * @param omitted whether names were left out because a policy denies them; null unless the request has {@code omitDenied}
 */
@NullMarked
public record FileListing(
        String prefix,
        String delimiter,
        List<FileInfo> items,
        List<String> commonPrefixes,
        boolean truncated,
        String next,
        @Omitted @Nullable Boolean omitted) {
    /** For a page that has every name. */
    public FileListing(
            String prefix,
            String delimiter,
            List<FileInfo> items,
            List<String> commonPrefixes,
            boolean truncated,
            String next) {
        this(prefix, delimiter, items, commonPrefixes, truncated, next, null);
    }

    /** The number of entries that were moved or copied. */
    public record Transferred(long entries) {}

    /** The number of entries that were deleted. */
    public record Deleted(long deleted) {}
}
