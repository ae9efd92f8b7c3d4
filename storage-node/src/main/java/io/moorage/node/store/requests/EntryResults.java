package io.moorage.node.store.requests;

import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.memory.MemoryLimit;
import io.moorage.protocol.memory.ProcessSize;
import io.moorage.protocol.v1.Result;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Collects the results of one log entry. A thousand short transactions can each return 4 MiB, and an entry that exhausts the heap would do
 * so on every replica and after every restart.
 *
 * <p>So the values may take only {@link MemoryLimit#ENTRY_RESULTS}. Further transactions are answered without theirs, like a repeated request whose first
 * answer is no longer kept. The replicated state does not depend on that limit.
 */
@NullMarked
public final class EntryResults {
    private static final long MAX_BYTES = ProcessSize.current().bytes(MemoryLimit.ENTRY_RESULTS);

    private final List<Result> results = new ArrayList<>();
    private long bytesLeft;

    public EntryResults() {
        this(MAX_BYTES);
    }

    public EntryResults(long maxBytes) {
        this.bytesLeft = maxBytes;
    }

    public void add(Result result) {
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
    public List<Result> all() {
        return results;
    }
}
