package io.moorage.node.store.requests;

import io.moorage.protocol.v1.Result;
import java.lang.ref.SoftReference;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The latest results that {@link Sessions} stores without their large parts, so that a retry gets its first answer. Used by the apply
 * thread only.
 *
 * <p>They are not replicated state: storing them would write each replaced value to disk again. Each replica collects them as it applies
 * the log, so they outlive a change of leader. A replica that lacks one answers with the stored result, and the client reports the loss.
 */
@NullMarked
public final class WholeResults {
    /** Of one group. The references are soft, because the number of groups on a node has no fixed bound. */
    public static final long MAX_BYTES = 32 << 20;

    /** Counted for each result besides its serialized size. */
    private static final int OVERHEAD_BYTES = 1024;

    private record Kept(SoftReference<Result> result, long bytes) {}

    /** By version, oldest first. */
    private final Map<Long, Kept> results = new LinkedHashMap<>();

    private long bytes;

    void add(Result result) {
        Kept kept = new Kept(new SoftReference<>(result), (long) result.getSerializedSize() + OVERHEAD_BYTES);
        results.put(result.getVersion(), kept);
        bytes += kept.bytes();
        while (bytes > MAX_BYTES) {
            remove(results.keySet().iterator().next());
        }
    }

    @Nullable
    Result get(long version) {
        Kept kept = results.get(version);
        return kept == null ? null : kept.result().get();
    }

    void remove(long version) {
        Kept kept = results.remove(version);
        bytes -= kept == null ? 0 : kept.bytes();
    }

    void clear() {
        results.clear();
        bytes = 0;
    }
}
