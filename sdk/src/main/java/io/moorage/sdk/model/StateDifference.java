package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A page of the keys that differ between two states. It may be short or empty although more follow. */
@NullMarked
public record StateDifference(List<Item> items, boolean truncated, String next) {
    /**
     * A key that differs.
     *
     * @param change added, changed or removed
     * @param contentId a removed and an added file with the same id are a rename
     */
    public record Item(
            String key,
            String change,
            @Omitted @Nullable Side from,
            @Omitted @Nullable Side to,
            @Omitted @Nullable String contentId) {}

    /** A file in one of the two states. */
    public record Side(long size, @AsText long version) {}
}
