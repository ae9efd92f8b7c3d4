package io.moorage.client.volume;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import com.google.protobuf.ByteString;
import io.moorage.client.VolumeRef;
import io.moorage.client.transfer.ExtentRanges;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FileRef;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.ReadTreeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Caches what {@link VolumeMounts} would otherwise ask the home group before each read and write, in about 10 MiB. Thread-safe.
 *
 * <p><b>Extents.</b> The bytes of a version never change, so the extents that one read has found serve later reads of that version. They
 * are cached for the holder whom the home group has answered, and for much less time than released extents stay on their disks.
 *
 * <p><b>Names of keys.</b> The home group refuses a write that names another key than the file's, so an outdated name costs a retry.
 */
@NullMarked
final class RecentFiles {
    private static final Duration LIFETIME = Duration.ofSeconds(30);
    private static final int MAX_EXTENTS = 16_384;
    private static final int MAX_EXTENTS_OF_FILE = MAX_EXTENTS / 4;
    private static final int MAX_KEY_NAMES = 4096;

    /** A version of a file costs as much memory as so many extents, if it is named by a long key. */
    private static final int VERSION_WEIGHT = 8;

    private record FileVersion(VolumeRef volume, ByteString holder, long stateVersion, FileRef file, long version) {
        FileVersion(VolumeRef volume, ByteString holder, MountRequest call, long version) {
            this(volume, holder, call.getStateVersion(), call.getRead().getFile(), version);
        }
    }

    private record FileId(VolumeRef volume, long id) {}

    /** Each value has extents by their positions in the file. */
    private final Cache<FileVersion, NavigableMap<Long, Extent>> layouts = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfter(Expiry.creating((FileVersion file, NavigableMap<Long, Extent> layout) -> LIFETIME))
            .maximumWeight(MAX_EXTENTS)
            .weigher((file, layout) -> VERSION_WEIGHT + layout.size())
            .build();

    private final Cache<FileId, String> keyNames = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(LIFETIME)
            .maximumSize(MAX_KEY_NAMES)
            .build();

    /** Returns the part of a cached extent that has all bytes of a read, in the version that the read names. */
    @Nullable
    Extent findRange(VolumeRef volume, ByteString holder, MountRequest call) {
        long offset = call.getRead().getOffset();
        int length = call.getRead().getLength();
        NavigableMap<Long, Extent> layout = layouts.getIfPresent(
                new FileVersion(volume, holder, call, call.getRead().getKnownVersion()));
        Map.Entry<Long, Extent> found = layout == null ? null : layout.floorEntry(offset);
        return found == null
                        || length <= 0
                        || offset - found.getKey() > found.getValue().getLength() - length
                ? null
                : ExtentRanges.part(found.getValue(), (int) (offset - found.getKey()), length);
    }

    /** Caches the extent in which a read has ended. Inline bytes need no second call, and go as soon as they are overwritten. */
    void rememberExtent(VolumeRef volume, ByteString holder, MountRequest call, ReadTreeResponse answer) {
        List<Extent> range = answer.getEntry().getExtentsList();
        Extent last = range.isEmpty() ? null : range.get(range.size() - 1);
        if (last == null || last.getInline() || last.getHole()) {
            return;
        }
        int before = range.size() == 1 ? answer.getExtentBytesBefore() : 0;
        long position = call.getRead().getOffset() + answer.getEntry().getSize() - last.getLength() - before;
        Extent whole = last.toBuilder()
                .setOffset(last.getOffset() - before)
                .setLength(before + last.getLength() + answer.getExtentBytesAfter())
                .build();
        long version = answer.getResponse().getFile().getVersion();
        layouts.asMap().compute(new FileVersion(volume, holder, call, version), (file, known) -> {
            NavigableMap<Long, Extent> layout = known == null ? new ConcurrentSkipListMap<>() : known;
            if (layout.size() < MAX_EXTENTS_OF_FILE) {
                layout.put(position, whole);
            }
            return layout;
        });
    }

    void forgetExtents(VolumeRef volume, ByteString holder, MountRequest call) {
        layouts.invalidate(new FileVersion(volume, holder, call, call.getRead().getKnownVersion()));
    }

    /** Returns the cluster's key that protects a file; empty if none does, null if that is not cached. */
    @Nullable
    String findKeyName(VolumeRef volume, long fileId) {
        return keyNames.getIfPresent(new FileId(volume, fileId));
    }

    void rememberKeyName(VolumeRef volume, long fileId, String keyName) {
        keyNames.put(new FileId(volume, fileId), keyName);
    }

    void forgetKeyName(VolumeRef volume, long fileId) {
        keyNames.invalidate(new FileId(volume, fileId));
    }
}
