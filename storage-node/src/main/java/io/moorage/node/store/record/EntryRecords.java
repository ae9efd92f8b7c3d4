package io.moorage.node.store.record;

import io.moorage.protocol.v1.Entry;
import org.jspecify.annotations.NullMarked;

/** Reads the record of an entry. */
@NullMarked
public final class EntryRecords {
    private EntryRecords() {}

    public static Entry parse(byte[] value) {
        return Invariant.parse("an entry", Entry.parser(), value);
    }

    /** Returns the version since which a current entry has been what its key holds. */
    public static long currentSince(Entry entry) {
        return entry.getCurrentSince() == 0 ? entry.getVersion() : entry.getCurrentSince();
    }

    /** Returns an entry as responses show it: with its key, without its extents. */
    public static Entry describe(String key, Entry entry) {
        return entry.toBuilder().setKey(key).clearExtents().build();
    }
}
