package io.moorage.mount.files;

import io.moorage.mount.remote.MountClock;
import org.jspecify.annotations.NullMarked;

/**
 * Follows the kernel's page cache of one file, and makes the kernel drop pages that are outdated. Its {@link Inode} guards it.
 *
 * <p>The daemon cannot drop the pages (see {@code FuseConnection.expireAttributes}). The kernel drops them itself when a file is opened,
 * unless the daemon objects, and when the modification time changes, which it checks before each read. For bytes that change under the same
 * time, readers are shown a time that is shifted by some nanoseconds, differently for each version.
 *
 * <p>The kernel ignores a reply that an expiry has overtaken, and then reads its old pages. So readers are shown the shifted time until a
 * second after an expiry.
 */
@NullMarked
final class KernelPages {
    /** Shifts change only the lowest nine bits, which keeps the nanoseconds below a second. */
    private static final int SHIFTS = 511;

    private static final long NO_VERSION = -1;

    /** Dropped writes lead to {@link #TAINTED} from each state. An open that drops the pages leads to {@link #SETTLED}. */
    private enum State {
        /** No reply with a shifted time is under way. One to a reader leads to {@link #SHIFTING}. */
        SETTLED,
        /** An expiry may overtake the reply with the shifted time. A reader that gets the true time leads to {@link #SETTLED}. */
        SHIFTING,
        /**
         * The pages may have bytes that the cluster has refused. All callers get the shifted time, because their replies may overtake the
         * one to a reader. Leads to {@link #SHIFTING} once the kernel has dropped the pages.
         */
        TAINTED
    }

    private final MountClock clock;
    private State state = State.SETTLED;

    /** The kernel has no pages from before this version. */
    private long version = NO_VERSION;

    /** The version for which {@link #shift} was chosen. */
    private long shiftedVersion = NO_VERSION;

    private int shift;
    private long expiredAt;

    KernelPages(MountClock clock) {
        this.clock = clock;
        // The kernel may still have a shifted time of the former daemon.
        this.shift = Math.floorMod(clock.nanos(), SHIFTS);
        this.expiredAt = clock.nanos() - Inode.OVERTAKING_NANOS;
    }

    /** Whether the kernel has no pages from before a version. */
    boolean areOf(long fileVersion) {
        return version == fileVersion;
    }

    /** Returns the attributes for a reply: with a shifted time if the kernel must drop its pages. */
    Stat show(Stat stat, boolean mayBeOld, boolean toReader) {
        if (state == State.TAINTED && !mayBeOld) {
            state = State.SHIFTING;
        }
        if (state != State.TAINTED && toReader) {
            state = mayBeOld ? State.SHIFTING : State.SETTLED;
        }
        return mayBeOld && (toReader || state == State.TAINTED) ? shifted(stat) : stat;
    }

    private Stat shifted(Stat stat) {
        if (shiftedVersion != stat.version()) {
            shiftedVersion = stat.version();
            shift = shift % SHIFTS + 1;
        }
        if (clock.nanos() - expiredAt >= Inode.OVERTAKING_NANOS) {
            version = stat.version();
        }
        return stat.with(stat.modifiedNanos() ^ shift, stat.unlinked());
    }

    /** Notes that the kernel will ignore the replies that are under way. */
    void overtaken() {
        expiredAt = clock.nanos();
        if (state != State.SETTLED) {
            version = NO_VERSION;
        }
    }

    void writesDropped() {
        state = State.TAINTED;
        version = NO_VERSION;
        shiftedVersion = NO_VERSION;
    }

    /** For an open: returns whether the kernel may keep its pages. If not, it drops them. */
    boolean opened(long fileVersion) {
        boolean areCurrent = areOf(fileVersion);
        version = fileVersion;
        if (!areCurrent) {
            state = State.SETTLED;
        }
        return areCurrent;
    }
}
