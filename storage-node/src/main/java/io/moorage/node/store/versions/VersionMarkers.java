package io.moorage.node.store.versions;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.Volume;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds where a listing of versions continues after an id. Clients delete what they have listed, so the version with that id is often gone,
 * and a kept id does not tell its place. The latest changes in the feed then do. If they do not, the key is listed again from its newest
 * version: a listing may repeat versions, and must not skip one.
 */
@NullMarked
public final class VersionMarkers {
    /** Bounds the work for one page. */
    private static final int MAX_CHANGES = 50_000;

    private VersionMarkers() {}

    /** Returns the position below which the versions of a key follow the one with an id. The reader shows the version {@code applied}. */
    public static long resolve(KeyValueReader reader, Volume volume, long applied, String key, String id) {
        Optional<Entry> present =
                new VersionReader(reader, volume.getId()).find(Keys.utf8(key), VersionIds.selector(id));
        if (present.isPresent()) {
            return present.get().getVersion();
        }
        long position = VersionIds.position(id);
        return position > volume.getGreatestKeptId() ? position : findRemoval(reader, volume, applied, key, id);
    }

    /** Cursors only move forward, so this reads ever longer and older spans of the feed. */
    private static long findRemoval(KeyValueReader reader, Volume volume, long applied, String key, String id) {
        long first = Math.max(volume.getId(), volume.getFeed().getHorizon() + 1);
        int read = 0;
        for (long end = applied + 1, span = Versions.MAX_BATCH; end > first && read < MAX_CHANGES; span *= 2) {
            long start = Math.max(first, end - span);
            try (Cursor changes = reader.range(
                    Family.CHANGES, Keys.change(volume.getId(), start, 0), Keys.change(volume.getId(), end, 0))) {
                for (; changes.valid() && read++ < MAX_CHANGES; changes.next()) {
                    Change change = Invariant.parse("a change", Change.parser(), changes.value());
                    long removed = Math.max(change.getRemovedVersion(), change.getRemovedNullVersion());
                    if (removed > 0
                            && change.getKey().equals(key)
                            && VersionIds.removedBy(change).equals(id)) {
                        return removed;
                    }
                }
            }
            end = start;
        }
        return Long.MAX_VALUE;
    }
}
