package io.moorage.protocol.stripe;

import io.moorage.protocol.bulk.BulkRead;
import io.moorage.protocol.v1.Extent;
import org.jspecify.annotations.NullMarked;

/** The members of a striped group, as a {@link StripeRead} sees them. */
@NullMarked
public interface Shards {
    /** What to expect of a slot, from the best to the worst. */
    enum Outlook {
        GOOD,
        /** It has been slow, or lacks some shards. */
        DOUBTFUL,
        /** It has no connection now. */
        AWAY,
        /** It must not be asked, for example because it has no member. */
        EXCLUDED
    }

    Outlook outlook(int slot);

    /** Requests a range of a shard. {@code range} has the shard's id, see {@link ErasureCode#shardIdLow}. */
    BulkRead read(int slot, Extent range);

    /** Tells that a slot has been too slow, so that the next reads can avoid it. */
    default void noteSlow(int slot) {}
}
