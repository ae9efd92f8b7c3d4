package io.moorage.node.store.history;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.entries.ChangesPage;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.state.RetainedStates;
import io.moorage.node.store.trees.FileFields;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.ChangeFeed;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Extent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Finds the keys that differ between two retained states of a volume, in key order.
 *
 * <p>Only keys with a record in HISTORY can differ. If either state has an entry that is no longer current, HISTORY keeps that entry.
 * Otherwise the older state lacks the key and the newer one has the current entry; HISTORY then has an <em>addition record</em>.
 * So the comparison never reads keys that have not changed since the oldest retained state. If that state is much older than the
 * two, most of these keys are the same in both, and the change feed is the cheaper source of keys.
 *
 * <p>Pins from before store format 5 have no addition records. Comparing with one of them also reads all current entries.
 */
public final class StateComparison {
    /** Stands for the present state in the place of a version. */
    static final long PRESENT = Long.MAX_VALUE;

    /** The entries of a key in the two states, with their extents; null where the key does not exist. */
    record DifferingKey(byte[] key, Entry from, Entry to) {
        private long recordBytes() {
            return key.length + bytesOf(from) + bytesOf(to);
        }

        /** Restoring one name of a file rewrites all of them. */
        private static long bytesOf(Entry entry) {
            return entry == null ? 0 : entry.getSerializedSize() * (1L + HardLinks.otherNames(entry));
        }
    }

    /** Limits of one page: differing keys, the bytes of their records, and keys that are compared. */
    record PageLimits(int keys, long recordBytes, int comparedKeys) {}

    /** @param next {@code startAfter} of the next page; "" if this is the last one */
    record Page(List<DifferingKey> keys, String next) {}

    private final KeyValueReader reader;
    private final long volume;
    private final UnaryOperator<Entry> flat;
    private final long from;
    private final long to;
    private final BiPredicate<Entry, Entry> agree;
    private final boolean hasAdditionRecords;

    /**
     * @param flat returns an entry without {@code ExtentPages}
     * @param agree compares the fields that count besides content and metadata
     * @throws Refusal COMPACTED if one of the versions is not retained
     */
    StateComparison(
            KeyValueReader reader,
            long volume,
            UnaryOperator<Entry> flat,
            RetainedStates retained,
            long from,
            long to,
            BiPredicate<Entry, Entry> agree) {
        for (long version : new long[] {from, to}) {
            if (version != PRESENT) {
                retained.require(version);
            }
        }
        this.reader = reader;
        this.volume = volume;
        this.flat = flat;
        this.from = from;
        this.to = to;
        this.agree = agree;
        long older = Math.min(from, to);
        this.hasAdditionRecords = from == to || retained.tracksAdditionsOfAny(older, older + 1);
    }

    /**
     * Compares the next keys that HISTORY names. Hidden keys are left out.
     *
     * @param path a file, a directory that ends with "/", or "" for the whole volume
     * @throws Refusal INVALID_ARGUMENT
     */
    Page page(String path, String startAfter, PageLimits limits) {
        Keys.Range range = range(path, startAfter);
        if (Arrays.compareUnsigned(range.from(), range.to()) >= 0) {
            return new Page(List.of(), "");
        }
        try (Cursor history = reader.range(Family.HISTORY, range.from(), range.to());
                Cursor current = hasAdditionRecords ? null : reader.range(Family.HEAD, range.from(), range.to())) {
            return compare(() -> nextKey(history, current), history, current, limits);
        }
    }

    /**
     * Like {@link #page}, with the keys that the change feed names. The feed is in the order of versions, so each page reads all changes
     * between the two states. The range after {@code startAfter} must not be empty.
     *
     * @return empty if the feed lacks some of these changes, or has more than {@code maxChanges} of them
     */
    Optional<Page> pageFromFeed(ChangeFeed feed, int maxChanges, String path, String startAfter, PageLimits limits) {
        if (Math.min(from, to) < feed.getHorizon()) {
            return Optional.empty();
        }
        Keys.Range range = range(path, startAfter);
        NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        byte[] first = Keys.change(volume, Math.min(from, to), ChangesPage.WHOLE_VERSION);
        byte[] end = Keys.change(volume, Math.max(from, to), ChangesPage.WHOLE_VERSION);
        try (Cursor changes = reader.range(Family.CHANGES, first, end)) {
            for (int read = 0; changes.valid(); changes.next()) {
                if (read++ == maxChanges) {
                    return Optional.empty();
                }
                byte[] key = Invariant.parse("a change", Change.parser(), changes.value())
                        .getKeyBytes()
                        .toByteArray();
                // One key more than is compared shows that there is a next page.
                if (range.contains(Family.HEAD, Keys.entry(volume, key))
                        && keys.add(key)
                        && keys.size() > limits.comparedKeys + 1) {
                    keys.pollLast();
                }
            }
        }
        try (Cursor history = reader.range(Family.HISTORY, range.from(), range.to())) {
            return Optional.of(compare(keys::pollFirst, history, null, limits));
        }
    }

    /** Returns the records in HEAD that are below a path and after a key. */
    private Keys.Range range(String path, String startAfter) {
        byte[] pathKey = KeyRules.prefix("path", path);
        byte[] first = path.isEmpty() ? Keys.visibleFrom(volume) : Keys.entry(volume, pathKey);
        byte[] end = path.isEmpty() || path.endsWith("/")
                ? Keys.after(Keys.entry(volume, pathKey))
                : Keys.afterKey(volume, pathKey);
        byte[] resumed = Keys.afterKey(volume, KeyRules.prefix("start_after", startAfter));
        return new Keys.Range(Family.HEAD, Arrays.compareUnsigned(resumed, first) > 0 ? resumed : first, end);
    }

    /** @param keys supplies ascending keys, and then null. The cursors are moved past each of them */
    private Page compare(Supplier<byte[]> keys, Cursor history, Cursor current, PageLimits limits) {
        List<DifferingKey> found = new ArrayList<>();
        long bytes = 0;
        int compared = 0;
        byte[] last = null;
        for (byte[] key = keys.get(); key != null; key = keys.get()) {
            if (compared++ == limits.comparedKeys) {
                return new Page(found, Keys.text(last));
            }
            byte[] value = reader.get(Family.HEAD, Keys.entry(volume, key));
            Entry present = value == null ? null : EntryRecords.parse(value);
            // The records of a key are sorted from new to old, and the cursor only moves forward.
            Entry newer = entryAt(Math.max(from, to), key, present, history);
            Entry older = entryAt(Math.min(from, to), key, present, history);
            DifferingKey pair = from < to ? new DifferingKey(key, older, newer) : new DifferingKey(key, newer, older);
            if (!isSame(pair.from, pair.to)) {
                if (found.size() == limits.keys || bytes > limits.recordBytes) {
                    return new Page(found, Keys.text(last));
                }
                found.add(pair);
                bytes += pair.recordBytes();
            }
            last = key;
            advance(history, Keys.afterKey(volume, key));
            if (current != null && present != null) {
                current.next();
            }
        }
        return new Page(found, "");
    }

    /** Returns the smaller of the cursors' keys, or null at the end of both. */
    private static byte[] nextKey(Cursor history, Cursor current) {
        byte[] record = history.valid() ? Keys.entryOfVersion(history.key()) : null;
        if (current != null
                && current.valid()
                && (record == null || Arrays.compareUnsigned(current.key(), record) < 0)) {
            record = current.key();
        }
        return record == null ? null : Keys.keyBytesOfEntry(record);
    }

    private Entry entryAt(long version, byte[] key, Entry present, Cursor history) {
        if (version == PRESENT || present != null && EntryRecords.currentSince(present) <= version) {
            return present;
        }
        advance(history, Keys.version(volume, key, version));
        return EntryCursor.formerEntry(history, Keys.addition(volume, key), version);
    }

    /** Moves forward to the first record from the target on. Most keys have one record, and a step costs less than a seek. */
    private static void advance(Cursor history, byte[] target) {
        if (isBefore(history, target)) {
            history.next();
            if (isBefore(history, target)) {
                history.seek(target);
            }
        }
    }

    private static boolean isBefore(Cursor history, byte[] target) {
        return history.valid() && Arrays.compareUnsigned(history.key(), target) < 0;
    }

    /** Ignores versions, and usually ids, times and locks, so that a restored entry equals its original. Joining extents keeps the version. */
    private boolean isSame(Entry one, Entry other) {
        if (one == null || other == null) {
            return one == other;
        }
        return (one.getVersion() == other.getVersion() || hasSameExtents(one, other))
                && !sharesChunkButNotLease(one, other)
                && one.getContentType().equals(other.getContentType())
                && one.getMetadataList().equals(other.getMetadataList())
                && one.getAttributesList().equals(other.getAttributesList())
                && agree.test(one, other)
                && FileFields.isSame(one, other);
    }

    /** One of two equal lists may have got {@code ExtentPages} when the volume became mountable. */
    private boolean hasSameExtents(Entry one, Entry other) {
        return one.getExtentsList().equals(other.getExtentsList())
                || one.getSize() == other.getSize() && extentsOf(one).equals(extentsOf(other));
    }

    private List<Extent> extentsOf(Entry entry) {
        return flat.apply(entry).getExtentsList();
    }

    /** Deduplication gives a value that is written again the same extent, also if it gains or loses a lease. */
    private boolean sharesChunkButNotLease(Entry one, Entry other) {
        return one.getLeaseId() != other.getLeaseId() && extentsOf(one).stream().anyMatch(ExtentForms::isChunk);
    }
}
