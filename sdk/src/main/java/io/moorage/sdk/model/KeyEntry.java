package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A key with its version. Its value is in {@code value} if that is UTF-8, else in {@code valueBase64}; {@link #bytes} reads either.
 *
 * @param encrypted whether only S3 can read the value
 * @param valueOmitted whether the entry is a large file, or the answer has 4 MiB of values already
 */
@NullMarked
public record KeyEntry(
        String key,
        @AsText long version,
        long size,
        @Omitted @AsText @Nullable Long lease,
        @Omitted @Nullable String contentType,
        @Omitted @Nullable Boolean encrypted,
        @Omitted @Nullable Boolean valueOmitted,
        @Omitted @Nullable String value,
        @Omitted @Nullable String valueBase64)
        implements WithValue {
    /** A page of keys in byte order, as of one moment. */
    public record Page(List<KeyEntry> items, boolean truncated, String next) {}

    /** The result of a put or a deletion. A deletion has no version. */
    public record Written(
            String key,
            @Omitted @AsText @Nullable Long version,
            boolean existed,
            @Omitted @Nullable KeyEntry previous) {}

    /** The result of a compare-and-swap. If it has failed, {@code current} is what the key holds. */
    public record Swapped(
            boolean swapped,
            @AsText long version,
            @Omitted @Nullable KeyEntry current) {}

    /** The number that a key holds after an increment. */
    public record Incremented(
            String key, long number, @AsText long version) {}
}
