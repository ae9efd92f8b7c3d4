package io.moorage.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.VersionedStore;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A version that a backup copies: a current entry of the pinned state, or a noncurrent version, which no pin protects. Thread-safe. */
@NullMarked
final class ListedVersion {
    private final Entry entry;
    private final boolean isCurrent;
    private volatile boolean isDeleted;

    ListedVersion(Entry entry, boolean isCurrent) {
        this.entry = entry;
        this.isCurrent = isCurrent;
    }

    Entry entry() {
        return entry;
    }

    boolean isCurrent() {
        return isCurrent;
    }

    /** Whether {@link #open} has found that the version was deleted permanently. */
    boolean isDeleted() {
        return isDeleted;
    }

    /** Returns the path of the version in its tree. */
    String path() {
        return isCurrent ? entry.getKey() : VersionNames.position(entry);
    }

    /** Names the version for people. */
    String describe() {
        return isCurrent ? entry.getKey() : VersionNames.describe(entry.getKey(), VersionIds.of(entry));
    }

    /** Opens the version; empty if it is a noncurrent one that was deleted. */
    Optional<EntryReader> open(VolumeStore store, CallOptions pinned) throws IOException {
        String key = entry.getKey();
        if (isCurrent) {
            return Optional.of(store.open(key, pinned)
                    .orElseThrow(() -> new IOException("'" + key + "' is listed and does not exist")));
        }
        Optional<EntryReader> reader =
                store.versions().open(key, VersionedStore.version(entry.getVersion()), pinned.withAsOfVersion(0));
        if (reader.isEmpty()) {
            isDeleted = true;
        }
        return reader;
    }
}
