package io.moorage.backup.replication;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import com.google.common.collect.ListMultimap;
import com.google.common.hash.Hashing;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Position;
import io.moorage.client.volume.VolumeStore;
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
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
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
    /** Memory for the keys from the feed, or for the former keys of renamed files. More of those take several passes. */
    private static final long MAX_BYTES = 16 << 20;
    /** Estimated memory of a key in a map, without its characters. */
    private static final int BYTES_PER_KEY = 120;

    /**
     * @param size in the newer state; 0 if the key was deleted
     * @param origin the key of the older state that probably has the same content. Only a hint
     * @param successors by key of the older state, the key to which its file was probably renamed or copied
     */
    record ChangedKey(String key, long size, String origin, Map<String, String> successors) {
        ChangedKey(String key, long size, String origin) {
            this(key, size, origin, Map.of());
        }

        /** Returns "" if there is none. */
        String successor() {
            return successors.getOrDefault(key, "");
        }

        static ChangedKey of(Entry entry) {
            return new ChangedKey(entry.getKey(), entry.getSize(), entry.getKey());
        }
    }

    /** @param next where the next page starts; "" if this is the last one */
    private record Page<T>(List<T> items, String next) {}

    private final VolumeStore store;
    private final Kv feed;
    private final long maxBytes;

    ChangedKeys(VolumeStore store, Kv feed) {
        this(store, feed, MAX_BYTES);
    }

    ChangedKeys(VolumeStore store, Kv feed, long maxBytes) {
        this.maxBytes = maxBytes;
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
        try {
            Optional<NavigableMap<String, ChangedKey>> keys = readFeed(from, to == PRESENT ? Long.MAX_VALUE : to);
            if (keys.isPresent()) {
                return keys.get().tailMap(startAfter, false).values().iterator();
            }
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_COMPACTED) {
                throw e;
            }
        }
        // The present state is only measured, never sent.
        return to == PRESENT
                ? Iterators.transform(
                        differences(from, to, startAfter),
                        each -> new ChangedKey(each.getKey(), each.getTo().getSize(), each.getKey()))
                : Iterators.concat(paged(startAfter, after -> withHints(from, to, after)));
    }

    /** Returns the next changed keys, as far as the hints about their former files fit into memory. */
    private Page<Iterator<ChangedKey>> withHints(long from, long to, String startAfter) {
        ListMultimap<Long, String> removed = ArrayListMultimap.create();
        Map<Long, String> replaced = new HashMap<>();
        Iterator<Difference> rest = differences(from, to, startAfter);
        String last = "";
        int count = 0;
        for (long bytes = 0; bytes < maxBytes && count < Integer.MAX_VALUE && rest.hasNext(); count++) {
            Difference each = rest.next();
            last = each.getKey();
            if (each.getFrom().getSize() > 0) {
                if (!each.hasTo()) {
                    removed.put(each.getContentId(), last);
                }
                replaced.put(fingerprint(each.getFrom()), last);
                bytes += BYTES_PER_KEY + last.length();
            }
        }
        Map<String, String> successors = new HashMap<>();
        if (!replaced.isEmpty()) {
            Iterators.filter(differences(from, to, ""), Difference::hasTo).forEachRemaining(each -> {
                List<String> names = removed.get(each.getContentId());
                if (!names.isEmpty()) {
                    // Copies have the same content, and each new name takes one former name.
                    successors.put(names.size() > 1 ? names.remove(names.size() - 1) : names.get(0), each.getKey());
                }
                String former = replaced.get(fingerprint(each.getTo()));
                if (former != null && !former.equals(each.getKey())) {
                    successors.putIfAbsent(former, each.getKey());
                }
            });
        }
        Iterator<ChangedKey> keys = Iterators.transform(
                Iterators.limit(differences(from, to, startAfter), count),
                each -> new ChangedKey(
                        each.getKey(),
                        each.getTo().getSize(),
                        Iterables.getFirst(
                                removed.get(each.getContentId()),
                                replaced.getOrDefault(fingerprint(each.getTo()), each.getKey())),
                        successors));
        return new Page<>(List.of(keys), rest.hasNext() ? last : "");
    }

    /** Hashes fields that a rename keeps. A key that both states have gets no content id. */
    private static long fingerprint(Entry entry) {
        return Hashing.farmHashFingerprint64()
                .newHasher()
                .putLong(entry.getSize())
                .putLong(entry.getModifiedAtMs())
                .putInt(entry.getDigestsList().hashCode())
                .hash()
                .asLong();
    }

    /** Returns empty if the changes need too much memory. */
    private Optional<NavigableMap<String, ChangedKey>> readFeed(long from, long to) {
        Map<String, String> successors = new HashMap<>();
        NavigableMap<String, ChangedKey> keys = new TreeMap<>(StoreLimits.KEY_ORDER);
        Set<String> moved = new HashSet<>();
        Position position = Position.after(from);
        long bytes = 0;
        while (bytes < maxBytes) {
            Kv.ChangeSet page = feed.changes(new Kv.ChangeQuery(Optional.of(position), "", PAGE, true), Duration.ZERO);
            for (Change change : page.changes()) {
                if (change.getVersion() > to) {
                    return Optional.of(keys);
                }
                if (bytes >= maxBytes) {
                    return Optional.empty();
                }
                boolean isFromOther = change.getKind() == ChangeKind.CHANGE_KIND_RENAMED_TO
                        || change.getKind() == ChangeKind.CHANGE_KIND_COPIED;
                String source = isFromOther ? change.getOtherKey() : change.getKey();
                ChangedKey earlier = keys.get(source);
                String origin = earlier == null ? source : earlier.origin;
                keys.put(change.getKey(), new ChangedKey(change.getKey(), change.getSize(), origin, successors));
                // A later file of the same name must not take the place of the one that the target has.
                String known = successors.get(origin);
                boolean isRename = change.getKind() == ChangeKind.CHANGE_KIND_RENAMED_TO;
                if (isFromOther && (!moved.contains(origin) || source.equals(known))) {
                    if (isRename) {
                        moved.add(origin);
                    }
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
