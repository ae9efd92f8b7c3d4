package io.moorage.backup.replication;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeStore;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Position;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeKind;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Difference;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Finds the keys that may differ between two states of a volume, in key order and with bounded memory.
 *
 * <p>The change feed is tried first, because it costs only what changed between the two states. If it was trimmed, is switched off or
 * has too many keys, the states are compared, which can cost all that changed since the volume's oldest snapshot. Both name every key that
 * differs, so a round can begin with one and resume with the other. Thread-safe; the iterators are not.
 */
final class ChangedKeys {
    /** Stands for the present state in the place of a version. */
    static final long PRESENT = 0;

    static final CallOptions READ = CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_QUORUM);

    private static final int PAGE = 1000;
    /** Memory for the keys from the feed, or for the former keys of renamed files. Files beyond it are sent again. */
    private static final long MAX_BYTES = 16 << 20;
    /** Estimated memory of a key in a map, without its characters. */
    private static final int BYTES_PER_KEY = 120;

    /**
     * @param size in the newer state; 0 if the key was deleted
     * @param origin the key of the older state that probably has the same content. Only a hint
     * @param successor the key of the newer state to which this key's file was probably renamed or copied; "" if there is none
     */
    record ChangedKey(String key, long size, String origin, String successor) {
        ChangedKey(String key, long size, String origin) {
            this(key, size, origin, "");
        }

        static ChangedKey of(Entry entry) {
            return new ChangedKey(entry.getKey(), entry.getSize(), entry.getKey());
        }

        private ChangedKey withSuccessor(Map<String, String> successors) {
            return new ChangedKey(key, size, origin, successors.getOrDefault(key, ""));
        }
    }

    /** @param next where the next page starts; "" if this is the last one */
    private record Page<T>(List<T> items, String next) {}

    private final VolumeStore store;
    private final Kv feed;

    ChangedKeys(VolumeStore store, Kv feed) {
        this.store = store;
        this.feed = feed;
    }

    /** Returns all keys of a state that follow a key. */
    Iterator<ChangedKey> all(long version, String startAfter) {
        return paged(startAfter, after -> {
            ListResponse page = store.list("", "", after, PAGE, READ.withAsOfVersion(version));
            return new Page<>(
                    page.getEntriesList().stream().map(ChangedKey::of).toList(),
                    page.getTruncated() ? page.getNextStartAfter() : "");
        });
    }

    /** Returns the changed keys that follow a key. This client must have seen both versions, because any replica serves the feed. */
    Iterator<ChangedKey> between(long from, long to, String startAfter) {
        Map<String, String> successors = new HashMap<>();
        try {
            Optional<NavigableMap<String, ChangedKey>> keys =
                    readFeed(from, to == PRESENT ? Long.MAX_VALUE : to, successors);
            if (keys.isPresent()) {
                return Iterators.transform(
                        keys.get().tailMap(startAfter, false).values().iterator(),
                        key -> key.withSuccessor(successors));
            }
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_COMPACTED) {
                throw e;
            }
        }
        // The present state is only measured, never sent.
        Map<Long, String> removed = to == PRESENT ? Map.of() : removedByContent(from, to);
        successors.clear();
        if (!removed.isEmpty()) {
            differences(from, to, "").forEachRemaining(each -> {
                if (each.hasTo() && removed.containsKey(each.getContentId())) {
                    successors.put(removed.get(each.getContentId()), each.getKey());
                }
            });
        }
        return Iterators.transform(
                differences(from, to, startAfter),
                each -> new ChangedKey(
                                each.getKey(),
                                each.getTo().getSize(),
                                removed.getOrDefault(each.getContentId(), each.getKey()))
                        .withSuccessor(successors));
    }

    /** Returns empty if the changes need too much memory. */
    private Optional<NavigableMap<String, ChangedKey>> readFeed(long from, long to, Map<String, String> successors) {
        NavigableMap<String, ChangedKey> keys = new TreeMap<>(StoreLimits.KEY_ORDER);
        Position position = Position.after(from);
        long bytes = 0;
        while (bytes < MAX_BYTES) {
            Kv.ChangeSet page = feed.changes(new Kv.ChangeQuery(Optional.of(position), "", PAGE, true), Duration.ZERO);
            for (Change change : page.changes()) {
                if (change.getVersion() > to) {
                    return Optional.of(keys);
                }
                boolean isFromOther = change.getKind() == ChangeKind.CHANGE_KIND_RENAMED_TO
                        || change.getKind() == ChangeKind.CHANGE_KIND_COPIED;
                String source = isFromOther ? change.getOtherKey() : change.getKey();
                ChangedKey earlier = keys.get(source);
                String origin = earlier == null ? source : earlier.origin;
                keys.put(change.getKey(), new ChangedKey(change.getKey(), change.getSize(), origin));
                if (isFromOther) {
                    successors.put(origin, change.getKey());
                }
                bytes += BYTES_PER_KEY + change.getKey().length() + source.length();
            }
            if (!page.more()) {
                return Optional.of(keys);
            }
            position = page.next();
        }
        return Optional.empty();
    }

    private Map<Long, String> removedByContent(long from, long to) {
        Map<Long, String> removed = new HashMap<>();
        long bytes = 0;
        for (Iterator<Difference> all = differences(from, to, ""); bytes < MAX_BYTES && all.hasNext(); ) {
            Difference each = all.next();
            if (!each.hasTo() && each.getContentId() != 0) {
                removed.put(each.getContentId(), each.getKey());
                bytes += BYTES_PER_KEY + each.getKey().length();
            }
        }
        return removed;
    }

    private Iterator<Difference> differences(long from, long to, String startAfter) {
        DifferenceQuery.Builder query = DifferenceQuery.newBuilder()
                .setFromVersion(from)
                .setToVersion(to)
                .setExact(true)
                .setLimit(PAGE);
        return paged(startAfter, after -> {
            DifferencePage page =
                    store.history().difference(query.setStartAfter(after).build(), READ);
            return new Page<>(page.getDifferencesList(), page.getNextStartAfter());
        });
    }

    private static <T> Iterator<T> paged(String startAfter, Function<String, Page<T>> read) {
        return Iterators.concat(new AbstractIterator<Iterator<T>>() {
            private Page<T> page;

            @Override
            protected Iterator<T> computeNext() {
                if (page != null && page.next.isEmpty()) {
                    return endOfData();
                }
                page = read.apply(page == null ? startAfter : page.next);
                return page.items.iterator();
            }
        });
    }
}
