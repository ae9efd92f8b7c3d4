package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A named position among the changes of a volume.
 *
 * @param position null before the oldest change
 */
@NullMarked
public record CursorInfo(String name, @Nullable String position, String prefix) {
    /** Asks for a cursor at oldest, now (the default) or a position. */
    public record Request(
            @Omitted @Nullable String since,
            @Omitted @Nullable String prefix) {}

    /** Moves a cursor to a position; with {@code from}, only if it is still there. */
    public record Move(
            @Omitted @Nullable String position,
            @Omitted @Nullable String from) {}

    /** The changes behind a cursor, and its position. */
    public record Page(
            List<ChangeEvent> items,
            String next,
            boolean more,
            @AsText long horizon,
            @Nullable String position) {}
}
