package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What a check of a volume's entries, reference counts and extents has found.
 *
 * @param lostExtents extents that their group does not hold any more
 * @param leftOverExtents extents that other groups have held for more than a day, and that nothing refers to
 * @param unreadableKeys the first 100 files with bytes that no replica can provide
 * @param misfits number of keys that do not fit into the tree of a mountable volume
 * @param faults wrong reference counts and usage counters; at most 100
 */
@NullMarked
public record CheckReport(
        long entries,
        long noncurrentVersions,
        long snapshotRecords,
        long extents,
        long extentsInOtherGroups,
        long lostExtents,
        long leftOverExtents,
        long coldExtents,
        List<String> unreadableKeys,
        long misfits,
        List<String> misfitKeys,
        List<String> faults) {
    /**
     * The files in a part of a volume that have lost bytes on all replicas.
     *
     * @param silent replicas that did not answer, and may have the lost bytes
     */
    public record Unreadable(List<DamagedFile> items, boolean truncated, String next, List<String> silent) {}

    /** A file that has lost bytes. */
    public record DamagedFile(String key, long size, @AsText long version, long lostBytes) {}
}
