package io.moorage.sdk.model;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A change of a file or a key.
 *
 * @param id its position in the feed
 * @param otherKey of a move or a copy
 * @param entry file or directory
 */
@NullMarked
public record ChangeEvent(
        String id,
        @AsText long version,
        String kind,
        String key,
        @Omitted @Nullable String otherKey,
        String entry,
        long size,
        @Omitted @Nullable Boolean deleteMarker,
        @Omitted @AsText @Nullable Long previousVersion,
        @Omitted @AsText @Nullable Long lease,
        Instant time,
        @Omitted @Nullable String value,
        @Omitted @Nullable String valueBase64)
        implements WithValue {
    /**
     * A page of changes in order.
     *
     * @param next the {@code since} of the next page
     * @param horizon changes up to this version are no longer retained
     * @param epoch when the volume was created, in ms since 1970
     */
    public record Page(
            List<ChangeEvent> items,
            String next,
            boolean more,
            @AsText long horizon,
            @Omitted @AsText @Nullable Long epoch) {
        public Page(List<ChangeEvent> items, String next, boolean more, long horizon) {
            this(items, next, more, horizon, null);
        }
    }
}
