package io.moorage.node.store.state;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Reads entries in key order, as of now or as of an older version. The present state is in HEAD. An older one is in HEAD and
 * HISTORY together: an entry that has not changed since the version is still in HEAD, and a pin keeps all others in HISTORY. Not
 * thread-safe.
 */
public final class EntryCursor implements AutoCloseable {
    /** A page must fit into one message. */
    public static final long MAX_PAGE_BYTES = 1 << 20;

    /** @param record the key of the entry's record in HEAD */
    public record Step(byte[] record, Entry entry) {}

    private final KeyValueReader reader;
    private final long asOf;
    private final long maxSkippedKeys;
    private long skippedKeys;
    private Cursor current;
    /** Null if the present state is read. */
    private Cursor history;

    /** @param asOf the version to read, which must be retained; 0: the present state */
    public EntryCursor(KeyValueReader reader, long asOf) {
        this(reader, asOf, Long.MAX_VALUE);
    }

    /** @param maxSkippedKeys keys of other states that the cursor passes before it refuses with TOO_LARGE */
    public EntryCursor(KeyValueReader reader, long asOf, long maxSkippedKeys) {
        this.maxSkippedKeys = maxSkippedKeys;
        this.reader = reader;
        this.asOf = asOf;
    }

    /** Returns the entry under a key, or null. */
    public Entry get(long volume, byte[] key) {
        byte[] value = reader.get(Family.HEAD, Keys.entry(volume, key));
        Entry entry = value == null ? null : EntryRecords.parse(value);
        if (asOf == 0 || entry != null && EntryRecords.currentSince(entry) <= asOf) {
            return entry;
        }
        // Newest first, beginning with the newest that is not too new.
        try (Cursor cursor =
                reader.range(Family.HISTORY, Keys.version(volume, key, asOf), Keys.version(volume, key, 0))) {
            return formerEntry(cursor, Keys.addition(volume, key), asOf);
        }
    }

    /**
     * Returns the entry that a key had at a version and that has been replaced since, or null.
     *
     * @param history at the key's newest record that is not newer than the version
     * @param end the first record after the key's versions
     */
    public static Entry formerEntry(Cursor history, byte[] end, long version) {
        for (; history.valid() && Arrays.compareUnsigned(history.key(), end) < 0; history.next()) {
            HistoryRecord record = HistoryRecord.parse(history.value());
            if (record.wasCurrent(Keys.versionOf(history.key()))) {
                return version < record.replacedAt() ? record.entry() : null;
            }
        }
        return null;
    }

    /** Moves to the first entry whose record is at or after {@code from} and before {@code end}. */
    public Optional<Step> seek(byte[] from, byte[] end) {
        open(from, end);
        return next();
    }

    /** As {@link #seek}, within the open range. That saves the cost of new cursors. */
    private Optional<Step> skipTo(byte[] from) {
        current.seek(from);
        if (history != null) {
            history.seek(from);
        }
        return next();
    }

    /** Moves before the first key of a range. */
    public void open(byte[] from, byte[] end) {
        close();
        current = reader.range(Family.HEAD, from, end);
        history = asOf == 0 ? null : reader.range(Family.HISTORY, from, end);
    }

    public Optional<Step> next() {
        while (hasNextKey()) {
            Step step = nextKey();
            if (step.entry != null) {
                return Optional.of(step);
            }
            if (++skippedKeys > maxSkippedKeys) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_TOO_LARGE,
                        "the directory has or had more than " + maxSkippedKeys + " keys that did not exist at version "
                                + asOf + "; name its subdirectories or files one by one");
            }
        }
        return Optional.empty();
    }

    public boolean hasNextKey() {
        return current.valid() || history != null && history.valid();
    }

    /** Moves past one key. Its entry is null if the key exists only in other states. */
    public Step nextKey() {
        byte[] currentKey = current.valid() ? current.key() : null;
        byte[] historyKey = history != null && history.valid() ? Keys.entryOfVersion(history.key()) : null;
        byte[] key = historyKey == null || currentKey != null && Arrays.compareUnsigned(currentKey, historyKey) <= 0
                ? currentKey
                : historyKey;
        Entry found = null;
        if (currentKey != null && Arrays.equals(currentKey, key)) {
            Entry entry = EntryRecords.parse(current.value());
            found = asOf == 0 || EntryRecords.currentSince(entry) <= asOf ? entry : null;
            current.next();
        }
        if (Arrays.equals(historyKey, key)) {
            // Seeks instead of steps, because a history window may keep millions of versions of one key.
            long volume = Keys.volumeOf(key);
            byte[] name = Keys.keyBytesOfEntry(key);
            if (found == null) {
                history.seek(Keys.version(volume, name, asOf));
                found = formerEntry(history, Keys.addition(volume, name), asOf);
            }
            history.seek(Keys.afterKey(volume, name));
        }
        return new Step(key, found);
    }

    /** Reads a page for {@code StoreView.list}, which has checked the arguments. */
    public EntryPage page(long volume, String prefix, String delimiter, String startAfter, int limit) {
        List<Entry> entries = new ArrayList<>();
        List<String> prefixes = new ArrayList<>();
        String last = "";
        long bytes = 0;
        byte[] prefixKey = Keys.entry(volume, Keys.utf8(prefix));
        byte[] begin = prefix.isEmpty() ? Keys.visibleFrom(volume) : prefixKey;
        byte[] end = prefix.isEmpty() ? Keys.to(volume) : Keys.after(prefixKey);
        Optional<Step> step = seek(continueAfter(begin, volume, prefix, delimiter, startAfter), end);
        while (step.isPresent()) {
            String key = Keys.keyOfEntry(step.get().record());
            if (key.equals(startAfter)) {
                step = next();
                continue;
            }
            if (entries.size() + prefixes.size() == limit || bytes > MAX_PAGE_BYTES) {
                return new EntryPage(entries, prefixes, true, last);
            }
            int cut = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
            if (cut >= 0) {
                last = key.substring(0, cut + delimiter.length());
                prefixes.add(last);
                step = skipTo(Keys.after(Keys.entry(volume, Keys.utf8(last))));
            } else {
                last = key;
                Entry entry = EntryRecords.describe(key, step.get().entry());
                bytes += entry.getSerializedSize();
                entries.add(entry);
                step = next();
            }
        }
        return new EntryPage(entries, prefixes, false, "");
    }

    /** Returns where a page begins. A {@code startAfter} that is a common prefix skips all keys below it. */
    private static byte[] continueAfter(byte[] begin, long volume, String prefix, String delimiter, String startAfter) {
        if (startAfter.isEmpty()) {
            return begin;
        }
        boolean isCommonPrefix = !delimiter.isEmpty()
                && startAfter.startsWith(prefix)
                && startAfter.length() > prefix.length()
                && startAfter.endsWith(delimiter);
        byte[] after = Keys.entry(volume, Keys.utf8(startAfter));
        byte[] from = isCommonPrefix ? Keys.after(after) : Arrays.copyOf(after, after.length + 1);
        return Arrays.compareUnsigned(from, begin) > 0 ? from : begin;
    }

    @Override
    public void close() {
        if (current != null) {
            current.close();
        }
        if (history != null) {
            history.close();
        }
        current = null;
        history = null;
    }

    /**
     * A page of a listing of keys.
     *
     * @param entries with keys, without extents
     * @param truncated whether more keys follow
     * @param next {@code startAfter} of the next page, if truncated
     */
    public record EntryPage(List<Entry> entries, List<String> commonPrefixes, boolean truncated, String next) {}

    public static void checkListing(String delimiter, int limit) {
        if (delimiter.length() > StoreLimits.MAX_KEY_BYTES) {
            throw Refusal.invalid("delimiter has " + delimiter.length() + " characters; at most "
                    + StoreLimits.MAX_KEY_BYTES + " are allowed");
        }
        if (limit < 1 || limit > 1000) {
            throw Refusal.invalid("limit is " + limit + "; it must be 1 to 1000");
        }
    }
}
