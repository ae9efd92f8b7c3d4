package io.moorage.mount.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.mount.remote.Waiter;
import org.jspecify.annotations.NullMarked;

/** Counts the users of one file on this mount, and decides how long the cluster keeps the file after it has lost its name. Thread-safe. */
@NullMarked
final class FileUsage {
    private static final long NEVER = Long.MIN_VALUE;

    /** {@link #keepsAName} leads back to {@link #NAMED} from each state. */
    private enum State {
        /** This daemon has not removed the file. A removal leads to {@link #KEPT} if the file is in use, and else to {@link #REMOVED}. */
        NAMED,
        /** The file was created without a name, or a former daemon may have unlinked it. Leads to {@link #NAMED} by its release. */
        MAY_BE_KEPT,
        /** This daemon has removed the file, and the cluster keeps it for the mount. Leads to {@link #REMOVED} by its release. */
        KEPT,
        /** This daemon has removed the file, and nothing is left to release. */
        REMOVED
    }

    @GuardedBy("this")
    private State state = State.NAMED;

    @GuardedBy("this")
    private int opens;

    /** Counts the renames that have replaced the file while an open of it may be under way. */
    @GuardedBy("this")
    private int holds;

    @GuardedBy("this")
    private int removalsInFlight;

    /** When the last open succeeded; {@link #NEVER} after a lock. */
    @GuardedBy("this")
    private long openedAt = NEVER;

    synchronized void countOpens(int change) {
        opens += change;
    }

    synchronized void countHolds(int change) {
        holds += change;
    }

    synchronized boolean isOpen() {
        return opens > 0;
    }

    synchronized boolean isOpenOnce() {
        return opens == 1;
    }

    synchronized void opened(long time) {
        openedAt = time;
    }

    /** The holder of a lock must see all earlier writes, so the state of the last open no longer suffices. */
    synchronized void locked() {
        openedAt = NEVER;
    }

    /** Whether the file is open, and has been opened after a time and not locked since. */
    synchronized boolean isOpenedSince(long time) {
        return opens > 0 && openedAt > time;
    }

    /** Begins an unlink. Returns whether the file is in use, so that the cluster must keep it. Later opens wait for the outcome. */
    synchronized boolean beginRemoval() {
        removalsInFlight++;
        state = isInUse() || mayNeedRelease() ? State.KEPT : State.REMOVED;
        return isInUse();
    }

    synchronized void endRemoval() {
        removalsInFlight--;
        notifyAll();
    }

    @SuppressWarnings("GuardedBy") // The waiter evaluates the condition under this lock.
    synchronized void awaitRemovals(Waiter waiter) {
        waiter.waitsFor("the removal of the file");
        waiter.await(this, () -> removalsInFlight == 0);
    }

    /** Whether this mount has removed the file, and no program has it open. */
    synchronized boolean isAbandoned() {
        return opens == 0 && (state == State.KEPT || state == State.REMOVED);
    }

    /** Notes that the file has a name after a change by this mount, so that nothing is to be released. */
    synchronized void keepsAName() {
        if (removalsInFlight <= 1) {
            state = State.NAMED;
        }
    }

    /** For a file that was created without a name, or that an earlier daemon has opened and perhaps unlinked. */
    synchronized void mayBeKept() {
        if (state == State.NAMED) {
            state = State.MAY_BE_KEPT;
        }
    }

    /** Returns true, once, when the cluster need not keep the unlinked file any longer. */
    synchronized boolean takeRelease() {
        if (!mayNeedRelease() || isInUse() || removalsInFlight > 0) {
            return false;
        }
        state = state == State.KEPT ? State.REMOVED : State.NAMED;
        return true;
    }

    @GuardedBy("this")
    private boolean isInUse() {
        return opens > 0 || holds > 0;
    }

    @GuardedBy("this")
    private boolean mayNeedRelease() {
        return state == State.KEPT || state == State.MAY_BE_KEPT;
    }
}
