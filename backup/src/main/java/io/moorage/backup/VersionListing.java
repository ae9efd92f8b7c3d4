package io.moorage.backup;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.moorage.client.CallOptions;
import io.moorage.client.VersionedStore;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.ListVersionsResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Lists the present versions and delete markers of a volume: keys in byte order, and the versions of each key oldest first.
 *
 * <p>The store lists a key's versions newest first. If they fill more than a page, this class walks to the last page, remembers only
 * where each page begins, and then reads the pages again in reverse. So it holds one page, and one number for each further page of the
 * present key. Not thread-safe.
 */
@NullMarked
final class VersionListing {
    private static final int PAGE = 1000;
    private static final Comparator<Entry> OLDEST_FIRST =
            Comparator.comparing(Entry::getKey, StoreLimits.KEY_ORDER).thenComparingLong(Entry::getVersion);

    private final VolumeStore store;
    private final String prefix;
    private final CallOptions call;
    private final int pageSize;
    private final Deque<Entry> ready = new ArrayDeque<>();

    /** The last key that is in {@link #ready} or in {@link #unreadPages}. */
    private String lastKey = "";

    /** The version markers of the pages of {@link #lastKey} that are still to be returned. The page with the oldest versions is on top. */
    private final Deque<Long> unreadPages = new ArrayDeque<>();

    /** All versions of {@link #lastKey} below this number have been in {@link #ready}. */
    private long readBelow;

    private boolean hasBegun;
    private boolean hasMoreKeys = true;

    /** @param prefix only the keys that it {@linkplain KeyPrefixes#covers covers} are listed */
    VersionListing(VolumeStore store, String prefix, CallOptions call) {
        this(store, prefix, call, PAGE);
    }

    VersionListing(VolumeStore store, String prefix, CallOptions call, int pageSize) {
        this.store = store;
        this.prefix = prefix;
        this.call = call;
        this.pageSize = pageSize;
    }

    /** Reads pages until the next version or the end is known. Returns false if the step has reached its limit first. */
    boolean prepare(StepLimit limit) {
        if (!hasBegun) {
            hasBegun = true;
            KeyPrefixes.exactKey(prefix).ifPresent(this::beginKey);
        }
        while (ready.isEmpty() && mayHaveMore()) {
            if (limit.isReached()) {
                return false;
            }
            if (unreadPages.isEmpty()) {
                readKeys();
            } else {
                readOldestPage(limit);
            }
        }
        return true;
    }

    /** Returns the present version; empty after the last one. Call {@link #prepare} first. */
    Optional<Entry> peek() {
        return Optional.ofNullable(ready.peek());
    }

    void advance() {
        ready.remove();
    }

    boolean mayHaveMore() {
        return !ready.isEmpty() || hasMoreKeys || !unreadPages.isEmpty();
    }

    private void beginKey(String key) {
        lastKey = key;
        readBelow = 0;
        unreadPages.push(Long.MAX_VALUE);
    }

    private void readKeys() {
        ListVersionsResponse page = list(KeyPrefixes.beginning(prefix), 0);
        List<Entry> entries = new ArrayList<>(Lists.transform(page.getVersionsList(), EntryVersion::getEntry));
        hasMoreKeys = page.getTruncated();
        if (hasMoreKeys) {
            // The last key may continue. The next page begins with it, unless it fills this page.
            entries.removeIf(entry -> entry.getKey().equals(page.getNextKeyMarker()));
            if (entries.isEmpty()) {
                beginKey(page.getNextKeyMarker());
            } else {
                lastKey = Objects.requireNonNull(Iterables.getLast(entries)).getKey();
            }
        }
        entries.sort(OLDEST_FIRST);
        ready.addAll(entries);
    }

    /** Takes the versions of the top page if they are the oldest remaining ones, and otherwise notes the page that follows it. */
    private void readOldestPage(StepLimit limit) {
        long marker = unreadPages.element();
        ListVersionsResponse page = list(lastKey, marker);
        List<Entry> entries = page.getVersionsList().stream()
                .map(EntryVersion::getEntry)
                .filter(entry -> entry.getKey().equals(lastKey) && entry.getVersion() >= readBelow)
                .toList();
        if (page.getTruncated()
                && entries.size() == page.getVersionsCount()
                && page.getNextVersionMarker() > readBelow) {
            unreadPages.push(page.getNextVersionMarker());
            entries.forEach(entry -> limit.count(0));
        } else {
            unreadPages.pop();
            ready.addAll(entries.reversed());
            readBelow = marker;
        }
    }

    private ListVersionsResponse list(String beginning, long versionMarker) {
        return store.versions()
                .listVersions(new VersionedStore.VersionListing(beginning, "", lastKey, versionMarker, pageSize), call);
    }
}
