package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A page of a directory, in byte order of the keys.
 *
 * @param commonPrefixes the subdirectories, unless the listing is recursive
 * @param next the {@code startAfter} of the next page
 */
@NullMarked
public record FileListing(
        String prefix,
        String delimiter,
        List<FileInfo> items,
        List<String> commonPrefixes,
        boolean truncated,
        String next) {
    /** The number of entries that were moved or copied. */
    public record Transferred(long entries) {}

    /** The number of entries that were deleted. */
    public record Deleted(long deleted) {}
}
