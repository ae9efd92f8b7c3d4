package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a check of a volume's entries, reference counts and extents has found.
 *
 * @param lostExtents extents that their group does not hold any more
 * @param leftOverExtents extents that other groups have held for more than a day, and that nothing refers to
 * @param unreadableKeys the first 100 files with bytes that no replica can provide
 * @param misfits number of keys that do not fit into the tree of a mountable volume
 * @param faults wrong reference counts and usage counters, unreadable earlier versions, and what could not be checked; at most 100 of each
 * @param next null for a whole check. For a part of one, where the next part starts; "" after the last
 * @param progress null unless another part follows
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
        List<String> faults,
        @Omitted @Nullable String next,
        @Omitted @Nullable Progress progress) {
    /** For a whole check. */
    public CheckReport(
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
        this(
                entries,
                noncurrentVersions,
                snapshotRecords,
                extents,
                extentsInOtherGroups,
                lostExtents,
                leftOverExtents,
                coldExtents,
                unreadableKeys,
                misfits,
                misfitKeys,
                faults,
                null,
                null);
    }

    /**
     * How far a check is. Its stages have very different rates, so both figures are of the present stage.
     *
     * @param stage such as "reading the contents"
     * @param percent null if that is not known
     * @param secondsLeft null if that is not known
     */
    public record Progress(
            String stage,
            @Nullable Integer percent,
            @Nullable Long secondsLeft) {}

    /**
     * The files in a part of a volume that have lost bytes on all replicas.
     *
     * @param silent replicas that did not answer, and may have the lost bytes
     * @param kept the same as {@code items} for snapshots, history, noncurrent versions and uploads; null from servers that do not search these
     */
    public record Unreadable(
            List<DamagedFile> items,
            boolean truncated,
            String next,
            List<String> silent,
            @Nullable List<DamagedVersion> kept) {
        public Unreadable(List<DamagedFile> items, boolean truncated, String next, List<String> silent) {
            this(items, truncated, next, silent, List.of());
        }
    }

    /**
     * An earlier or unfinished version of a file that has lost bytes. The current version may be intact.
     *
     * @param where such as "snapshot 'daily'"
     */
    public record DamagedVersion(DamagedFile file, String where) {}

    /**
     * What the storage nodes have found when they read a part of a volume's contents.
     *
     * @param badCopies copies and shards that are damaged or missing. The nodes repair them if they can
     * @param unverifiedExtents extents that may be unreadable, because nodes have not read their part
     * @param skipped nodes that have not read their part, and why
     * @param progress null after the last part
     */
    public record Contents(
            long bytes,
            long badCopies,
            long unverifiedExtents,
            List<String> skipped,
            boolean truncated,
            String next,
            @Omitted @Nullable Progress progress) {
        public Contents(
                long bytes,
                long badCopies,
                long unverifiedExtents,
                List<String> skipped,
                boolean truncated,
                String next) {
            this(bytes, badCopies, unverifiedExtents, skipped, truncated, next, null);
        }
    }

    /** A file that has lost bytes. */
    public record DamagedFile(String key, long size, @AsText long version, long lostBytes) {}
}
