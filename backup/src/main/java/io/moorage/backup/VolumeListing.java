package io.moorage.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Lists a volume page by page, in the order in which {@link TreeReader} reads a backup. Not thread-safe. */
final class VolumeListing {
    private static final int PAGE = 1000;

    private final VolumeStore store;
    private final String prefix;
    private final CallOptions call;
    private final Deque<Entry> page = new ArrayDeque<>();
    private String after = "";
    private boolean hasMorePages = true;

    /** @param prefix only the entries that it {@linkplain KeyPrefixes#covers covers} are listed */
    VolumeListing(VolumeStore store, String prefix, CallOptions call) {
        this.store = store;
        this.prefix = prefix;
        this.call = call;
    }

    /** Returns the present entry; empty after the last one. */
    Optional<Entry> peek() {
        while (page.isEmpty() && hasMorePages) {
            ListResponse response = store.list(KeyPrefixes.beginning(prefix), "", after, PAGE, call);
            if (after.isEmpty()) {
                KeyPrefixes.exactKey(prefix).flatMap(this::find).ifPresent(page::add);
            }
            page.addAll(response.getEntriesList());
            hasMorePages = response.getTruncated();
            after = response.getNextStartAfter();
        }
        return Optional.ofNullable(page.peek());
    }

    private Optional<Entry> find(String key) {
        return store.list(key, "", "", 1, call).getEntriesList().stream()
                .filter(first -> first.getKey().equals(key))
                .findFirst();
    }

    /** Returns the present entry and advances; empty after the last one. */
    Optional<Entry> next() {
        return peek().map(entry -> page.remove());
    }

    /** Skips the entries before a key. Returns false if the step has reached its limit first. */
    boolean skipTo(String key, StepLimit limit) {
        while (peek().filter(entry -> StoreLimits.KEY_ORDER.compare(entry.getKey(), key) < 0)
                .isPresent()) {
            if (limit.isReached()) {
                return false;
            }
            limit.count(0);
            page.remove();
        }
        return true;
    }

    /** Returns the present entry and advances, if that has the key. */
    Optional<Entry> take(String key) {
        return peek().filter(entry -> entry.getKey().equals(key)).map(entry -> page.remove());
    }
}
