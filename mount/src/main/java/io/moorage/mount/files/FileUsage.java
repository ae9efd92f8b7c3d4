package io.moorage.mount.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.moorage.mount.remote.Waiter;
import org.jspecify.annotations.NullMarked;

/** Counts the users of one file on this mount, and decides how long the cluster keeps the file after it has lost its name. Thread-safe. */
@NullMarked
final class FileUsage {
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

    @GuardedBy("this")
    private int writableOpens;

    @GuardedBy("this")
    private int mappableOpens;

    @GuardedBy("this")
    private int removalsInFlight;

    /** When the last removal ended. */
    @GuardedBy("this")
    private long removedAt = Long.MIN_VALUE;

    synchronized void countOpens(int change, boolean isMappable, boolean isWritable) {
        opens += change;
        writableOpens += isWritable ? change : 0;
        mappableOpens += isMappable && isWritable ? change : 0;
    }

    /** Whether a program may be writing to the file's pages through a mapping. */
    synchronized boolean mayBeMapped() {
        return mappableOpens > 0;
    }

    synchronized boolean isOpenForWriting() {
        return writableOpens > 0;
    }

    synchronized boolean isOpen() {
        return opens > 0;
    }

    synchronized boolean isOpenOnce() {
        return opens == 1;
    }

    /** Begins an unlink. Returns whether the file is in use, so that the cluster must keep it. Later opens wait for the outcome. */
    synchronized boolean beginRemoval() {
        removalsInFlight++;
        state = isOpen() || mayNeedRelease() ? State.KEPT : State.REMOVED;
        return isOpen();
    }

    synchronized void endRemoval(long time) {
        removedAt = time;
        removalsInFlight--;
        notifyAll();
    }

    /** Returns when this mount last ended a removal of one of the file's names. */
    @SuppressWarnings("GuardedBy") // The waiter evaluates the condition under this lock.
    synchronized long awaitRemovals(Waiter waiter) {
        waiter.waitsFor("the removal of the file");
        waiter.await(this, () -> removalsInFlight == 0);
        return removedAt;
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
        if (!mayNeedRelease() || isOpen() || removalsInFlight > 0) {
            return false;
        }
        state = state == State.KEPT ? State.REMOVED : State.NAMED;
        return true;
    }

    @GuardedBy("this")
    private boolean mayNeedRelease() {
        return state == State.KEPT || state == State.MAY_BE_KEPT;
    }
}
