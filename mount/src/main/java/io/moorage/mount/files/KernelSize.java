package io.moorage.mount.files;

import io.moorage.mount.remote.MountClock;
import org.jspecify.annotations.NullMarked;

/**
 * Follows the size that the kernel has cached for a regular file, for {@link SizeProbes} and {@link FileChanges#truncate}. Thread-safe.
 *
 * <p>The kernel ignores a reply that an expiry, a write or another reply has overtaken. The size is then <i>in doubt</i>, until a later reply.
 */
@NullMarked
final class KernelSize {
    private static final long UNKNOWN = -1;

    private final MountClock clock;
    private long size = UNKNOWN;
    private boolean inDoubt;
    /** The kernel's size is at least this, whatever it has ignored. */
    private long floor;

    private long shownAt;
    private long resizedAt;
    private long overtakenAt;
    private long probedUntil;
    private boolean lastReplyWasProbed;

    KernelSize(MountClock clock) {
        this.clock = clock;
        resizedAt = clock.nanos() - Inode.OVERTAKING_NANOS;
        shownAt = resizedAt;
        overtakenAt = resizedAt;
        probedUntil = resizedAt;
    }

    /** Notes the size in a reply. Returns whether the kernel may cache that reply. */
    synchronized boolean shown(long shownSize) {
        long now = clock.nanos();
        boolean isProbed = now < probedUntil;
        boolean isResized = size != UNKNOWN && size != shownSize;
        if (isResized) {
            resizedAt = now;
            overtakenAt = Math.max(overtakenAt, shownAt);
            probedUntil = isProbed ? now + SizeProbes.RETRY_NANOS : probedUntil;
        }
        inDoubt = (inDoubt || isResized) && now - overtakenAt < Inode.OVERTAKING_NANOS;
        size = shownSize;
        shownAt = now;
        floor = Math.min(floor, size);
        lastReplyWasProbed &= isProbed;
        return !isProbed;
    }

    /** For the reply to a SETATTR, which the kernel never ignores. */
    synchronized void set(long newSize) {
        size = newSize;
        floor = newSize;
        inDoubt = false;
        resizedAt = clock.nanos() - Inode.OVERTAKING_NANOS;
    }

    /** Notes that the kernel will ignore the replies that are under way. */
    synchronized void overtaken() {
        overtakenAt = clock.nanos();
        inDoubt |= overtakenAt - resizedAt < Inode.OVERTAKING_NANOS;
    }

    synchronized void written(long end) {
        overtaken();
        size = size == UNKNOWN ? UNKNOWN : Math.max(size, end);
    }

    /** The kernel keeps its size after a failed direct write, even if some of its requests were accepted. */
    synchronized void writeFailed() {
        inDoubt = true;
    }

    /** The kernel takes the end of a short read for the size. */
    synchronized void readEnded(long end) {
        inDoubt |= end < size;
        floor = Math.min(floor, end);
    }

    /** For an fsync, which waits until the kernel has finished all writes. */
    synchronized void synced() {
        floor = inDoubt ? floor : Math.max(floor, size);
    }

    synchronized boolean isLastKnown(long candidate) {
        return candidate == size;
    }

    /** Whether the kernel's size is certainly not below another. */
    synchronized boolean covers(long other) {
        return other <= (inDoubt ? floor : Math.max(floor, size));
    }

    synchronized boolean mayBe(long candidate) {
        return candidate >= floor;
    }

    /** Returns the size, for {@link #suffices}. */
    synchronized long current() {
        return size;
    }

    /**
     * Whether an open may succeed without another look at the file.
     *
     * @param before the {@link #current} size before {@code actual} was computed; writes may have come between
     */
    synchronized boolean suffices(long before, long actual) {
        return lastReplyWasProbed || size == UNKNOWN || (!inDoubt && before <= actual && actual <= size);
    }

    synchronized void probeUntil(long time) {
        probedUntil = Math.max(probedUntil, time);
    }

    synchronized boolean isProbed() {
        return clock.nanos() < probedUntil;
    }

    /** Notes that the next reply comes from the cluster. */
    synchronized void probed() {
        lastReplyWasProbed = true;
    }
}
