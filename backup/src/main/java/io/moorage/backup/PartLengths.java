package io.moorage.backup;

import com.google.common.math.LongMath;
import io.moorage.protocol.StoreLimits;
import java.math.RoundingMode;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses how long the parts of restored files are. Thread-safe.
 *
 * <p>A stopped restore loses its unfinished parts, so a part should take little time. But short parts have short extents, which make the
 * record of the file large. So the length follows the measured rate, and a part takes about 15 s.
 */
@NullMarked
final class PartLengths {
    static final long MIN_BYTES = 8 << 20;

    private static final long MAX_BYTES = 1 << 30;
    private static final long TARGET_NANOS = Duration.ofSeconds(15).toNanos();

    /** A put cuts a body into this many extents, unless they would be longer than the limit. */
    private static final int EXTENTS_PER_PART = 4;

    /** No extent of a sparse file is shorter, except the last one of a part. */
    private static final int MIN_SPARSE_EXTENT_BYTES = 512 << 10;

    private long presentBytes = MIN_BYTES;

    /** Returns the length of the next part of a file. It is a multiple of 8 MiB, and long enough for the limit of 10,000 parts. */
    synchronized long next(long fileBytes) {
        return Math.max(presentBytes, shortest(fileBytes));
    }

    /** Like the other {@code next}, but no longer than {@code mostBytes} if the limits of parts allow that. */
    long next(long fileBytes, long mostBytes) {
        return Math.max(Math.min(next(fileBytes), mostBytes / MIN_BYTES * MIN_BYTES), shortest(fileBytes));
    }

    private static long shortest(long fileBytes) {
        return LongMath.divide(fileBytes, MIN_BYTES * StoreLimits.MAX_PARTS, RoundingMode.CEILING) * MIN_BYTES;
    }

    /** Learns from a finished put. The length at most doubles, because a pace lets the first bytes pass without waiting. */
    synchronized void measured(long bytes, long nanos) {
        long fitting = (long) Math.min(2.0 * presentBytes, (double) bytes * TARGET_NANOS / Math.max(1, nanos));
        presentBytes = Math.clamp(fitting / MIN_BYTES * MIN_BYTES, MIN_BYTES, MAX_BYTES);
    }

    /**
     * Whether the zeros of a part may become holes. Each hole is an extent, and the rest of the file must still fit into the limit of extents.
     *
     * @param extents the number of extents in the parts before this one
     * @param restBytes the length of the file after this part
     */
    static boolean hasRoomForHoles(long fileBytes, long extents, long partBytes, long restBytes) {
        long restParts = restBytes / shortest(fileBytes) + 1;
        long restExtents = Math.max(EXTENTS_PER_PART * restParts, restBytes / StoreLimits.MAX_EXTENT_BYTES + restParts);
        return extents + partBytes / MIN_SPARSE_EXTENT_BYTES + 1 + restExtents <= StoreLimits.MAX_EXTENTS;
    }
}
