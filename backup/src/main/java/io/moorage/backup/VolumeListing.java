package io.moorage.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.VolumeStore;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ListResponse;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;

/** Lists a volume page by page, in the order in which {@link TreeReader} reads a backup. Not thread-safe. */
final class VolumeListing {
    private static final int PAGE = 1000;

    private final VolumeStore store;
    private final String prefix;
    private final CallOptions call;
    private Iterator<Entry> page = Collections.emptyIterator();
    private String after = "";
    private boolean hasMorePages = true;
    private Entry current;

    VolumeListing(VolumeStore store, String prefix, CallOptions call) {
        this.store = store;
        this.prefix = prefix;
        this.call = call;
    }

    /** Advances by one entry, and returns it; empty after the last one. */
    Optional<Entry> next() {
        while (!page.hasNext() && hasMorePages) {
            ListResponse response = store.list(prefix, "", after, PAGE, call);
            page = response.getEntriesList().iterator();
            hasMorePages = response.getTruncated();
            after = response.getNextStartAfter();
        }
        current = page.hasNext() ? page.next() : null;
        return Optional.ofNullable(current);
    }

    /** Advances to a key, and returns its entry. Keys must be asked for in ascending order. */
    Optional<Entry> seek(String key) {
        while (current == null || StoreLimits.KEY_ORDER.compare(current.getKey(), key) < 0) {
            if (next().isEmpty()) {
                return Optional.empty();
            }
        }
        return Optional.of(current).filter(entry -> entry.getKey().equals(key));
    }
}
