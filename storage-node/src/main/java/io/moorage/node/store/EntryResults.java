package io.moorage.node.store;

import io.moorage.protocol.StoreFormat;
import io.moorage.protocol.v1.Result;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Collects the results of one log entry. A thousand short transactions can each return 4 MiB, and an entry that exhausts the heap would do
 * so on every replica and after every restart.
 *
 * <p>So the values may take an eighth of the heap. Further transactions are answered without theirs, like a repeated request whose first
 * answer is no longer kept. The replicated state does not depend on that limit.
 */
@NullMarked
final class EntryResults {
    private final List<Result> results = new ArrayList<>();
    private long bytesLeft;

    EntryResults(long heapBytes) {
        this.bytesLeft = heapBytes / 8;
    }

    void add(Result result) {
        if (result.hasTransact() && result.getSerializedSize() > bytesLeft) {
            Result slim = Sessions.withoutLargeParts(result, StoreFormat.NEWEST);
            results.add(
                    slim.equals(result)
                            ? result
                            : slim.toBuilder().setReplayed(true).setWhole(false).build());
        } else {
            bytesLeft -= result.hasTransact() ? result.getSerializedSize() : 0;
            results.add(result);
        }
    }

    /** Returns one result for each command, in their order. */
    List<Result> all() {
        return results;
    }
}
