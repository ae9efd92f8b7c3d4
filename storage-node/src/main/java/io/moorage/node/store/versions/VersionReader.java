package io.moorage.node.store.versions;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.VersionSelector;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Reads the versions of a volume's keys, current and noncurrent ones, from a snapshot. Not thread-safe. */
public final class VersionReader {
    private final KeyValueReader reader;
    private final long volume;

    public VersionReader(KeyValueReader reader, long volume) {
        this.reader = reader;
        this.volume = volume;
    }

    /** Finds a version of a key, delete markers included; without a selector the current entry. */
    public Optional<Entry> find(byte[] key, VersionSelector selector) {
        byte[] value = reader.get(Family.HEAD, Keys.entry(volume, key));
        Entry current = value == null ? null : EntryRecords.parse(value);
        return Optional.ofNullable(NoncurrentVersions.select(reader, volume, key, current, selector));
    }

    /** Finds the delete marker that hides a key without a current entry. */
    public Optional<Entry> deleteMarker(String key) {
        return Optional.ofNullable(NoncurrentVersions.newest(reader, volume, Keys.utf8(key)))
                .filter(newest -> newest.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER);
    }

    /**
     * A page of versions: keys in byte order, and the versions of each newest first.
     *
     * @param nextKey key marker of the next page, if truncated
     * @param nextVersion version marker of the next page, if truncated
     */
    public record VersionPage(
            List<EntryVersion> versions,
            List<String> commonPrefixes,
            boolean truncated,
            String nextKey,
            long nextVersion) {}

    /** Reads a page for {@code StoreView.versions}, which has checked the arguments. */
    public VersionPage list(byte[] prefix, String delimiter, String keyMarker, long versionMarker, int limit) {
        byte[] start = Keys.entry(volume, prefix);
        byte[] end = prefix.length == 0 ? Keys.to(volume) : Keys.after(start);
        byte[] position = prefix.length == 0 ? Keys.visibleFrom(volume) : start;
        if (!keyMarker.isEmpty()) {
            byte[] from = continueAfter(start, delimiter, keyMarker, versionMarker);
            position = Arrays.compareUnsigned(from, position) > 0 ? from : position;
        }
        PageBuilder page = new PageBuilder(limit);
        if (Arrays.compareUnsigned(position, end) >= 0) {
            return page.build(false);
        }
        int prefixLength = Keys.text(prefix).length();
        try (Cursor current = reader.range(Family.HEAD, position, end);
                Cursor noncurrent = reader.range(Family.VERSIONS, position, end)) {
            for (byte[] at = smaller(current, noncurrent); at != null; at = smaller(current, noncurrent)) {
                String key = Keys.keyOfEntry(at);
                int cut = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefixLength);
                if (cut >= 0) {
                    if (page.isFull()) {
                        return page.build(true);
                    }
                    String commonPrefix = key.substring(0, cut + delimiter.length());
                    page.add(commonPrefix);
                    byte[] after = Keys.after(Keys.entry(volume, Keys.utf8(commonPrefix)));
                    current.seek(after);
                    noncurrent.seek(after);
                } else {
                    long before = key.equals(keyMarker) && versionMarker != 0 ? versionMarker : Long.MAX_VALUE;
                    if (!addVersions(page, key, at, before, current, noncurrent)) {
                        return page.build(true);
                    }
                }
            }
        }
        return page.build(false);
    }

    /** Returns where a page begins: within the versions of the marker's key, or after them. */
    private byte[] continueAfter(byte[] start, String delimiter, String keyMarker, long versionMarker) {
        byte[] marker = Keys.entry(volume, Keys.utf8(keyMarker));
        if (versionMarker != 0) {
            return marker;
        }
        boolean isCommonPrefix = !delimiter.isEmpty()
                && keyMarker.endsWith(delimiter)
                && marker.length > start.length
                && Arrays.equals(marker, 0, start.length, start, 0, start.length);
        if (isCommonPrefix) {
            return Keys.after(marker);
        }
        // The versions of a key continue with a zero byte, and the next possible key with 1.
        byte[] next = Arrays.copyOf(marker, marker.length + 1);
        next[marker.length] = 1;
        return next;
    }

    /**
     * Adds the versions of a key that are older than {@code before}, and moves both cursors past the key.
     *
     * @return false if the page is full
     */
    private boolean addVersions(
            PageBuilder page, String key, byte[] at, long before, Cursor current, Cursor noncurrent) {
        boolean latest = true;
        if (current.valid() && Arrays.equals(current.key(), at)) {
            Entry entry = EntryRecords.parse(current.value());
            if (entry.getVersion() < before && !page.add(key, entry, true)) {
                return false;
            }
            latest = false;
            current.next();
        }
        if (isOf(noncurrent, at) && VersionIndex.isRecord(noncurrent.key())) {
            noncurrent.seek(Keys.version(volume, Keys.keyBytesOfEntry(at), Long.MAX_VALUE));
        }
        if (isOf(noncurrent, at) && before != Long.MAX_VALUE && Keys.versionOf(noncurrent.key()) >= before) {
            latest = false;
            noncurrent.seek(Keys.version(volume, Keys.keyBytesOfEntry(at), before - 1));
        }
        for (; isOf(noncurrent, at); noncurrent.next()) {
            // The record of version 0 is the note on the null version.
            if (VersionRecords.isVersion(noncurrent.key())) {
                Entry entry = EntryRecords.parse(noncurrent.value());
                if (!page.add(key, entry, latest && entry.getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER)) {
                    return false;
                }
                latest = false;
            }
        }
        return true;
    }

    private static boolean isOf(Cursor noncurrent, byte[] record) {
        return noncurrent.valid() && Arrays.equals(Keys.entryOfVersion(noncurrent.key()), record);
    }

    /** Returns the smaller key of both cursors, as a record in HEAD, or null at their end. */
    private static byte[] smaller(Cursor current, Cursor noncurrent) {
        byte[] one = current.valid() ? current.key() : null;
        byte[] other = noncurrent.valid() ? Keys.entryOfVersion(noncurrent.key()) : null;
        return other == null || one != null && Arrays.compareUnsigned(one, other) <= 0 ? one : other;
    }

    private static final class PageBuilder {
        private final int limit;
        private final List<EntryVersion> versions = new ArrayList<>();
        private final List<String> commonPrefixes = new ArrayList<>();
        private long bytes;
        private String lastKey = "";
        private long lastVersion;

        PageBuilder(int limit) {
            this.limit = limit;
        }

        boolean isFull() {
            return versions.size() + commonPrefixes.size() >= limit || bytes > EntryCursor.MAX_PAGE_BYTES;
        }

        void add(String commonPrefix) {
            commonPrefixes.add(commonPrefix);
            lastKey = commonPrefix;
            lastVersion = 0;
        }

        /** Returns false if the page is full. */
        boolean add(String key, Entry entry, boolean latest) {
            if (isFull()) {
                return false;
            }
            Entry described = EntryRecords.describe(key, entry);
            bytes += described.getSerializedSize();
            versions.add(EntryVersion.newBuilder()
                    .setEntry(described)
                    .setLatest(latest)
                    .build());
            lastKey = key;
            lastVersion = entry.getVersion();
            return true;
        }

        VersionPage build(boolean truncated) {
            return new VersionPage(
                    versions, commonPrefixes, truncated, truncated ? lastKey : "", truncated ? lastVersion : 0);
        }
    }
}
