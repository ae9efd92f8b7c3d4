package io.moorage.mount.files;

import io.moorage.mount.budget.DaemonBudget;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.state.SlotFile;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The open files of a mount, and the errors that each has yet to report. They are stored, so that the next daemon has both. Thread-safe;
 * its lock is taken after those of {@link WriteBack} and {@link FileLocks}.
 *
 * <p>When accepted bytes are lost, each handle of the file reports that to its next write, and also to its next fsync. Until then each
 * close reports it too: a child process that closes its copy of the descriptor must not use the error up.
 */
@NullMarked
final class HandleTable {
    private static final int CAPACITY = 32_768;
    private static final int SLOT_BITS = 16;

    /** Fields of a slot. Its key is the number of the handle. */
    private static final int FILE_ID = 1;

    private static final int FLAGS = 2;
    private static final int WRITE_ERROR = 3;
    private static final int SYNC_ERROR = 4;
    private static final long WRITABLE = 1;
    /** The lease under which the file was locked is lost. All further calls fail. */
    private static final long FENCED = 2;
    /** Opened with O_DIRECT. */
    private static final long DIRECT = 4;
    /** A write that may have bypassed the page cache has failed, and the kernel may be about to truncate the file. */
    private static final long WRITE_FAILED = 8;

    /** See {@link MountedTree.Access#isMappable}. A former release does not set it. */
    private static final long NOT_MAPPABLE = 16;

    /** An open file description. Its number consists of the id of the call that opened it, and its slot. */
    static final class Handle {
        final long number;
        final Inode inode;
        final boolean writable;
        final ReadAhead readAhead;
        /** A wait for its writes was interrupted, so its process may be exiting, when it gets no further signal. */
        volatile boolean impatient;

        private Handle(long number, Inode inode, boolean writable, ReadAhead readAhead) {
            this.number = number;
            this.inode = inode;
            this.writable = writable;
            this.readAhead = readAhead;
        }

        private int slot() {
            return (int) (number & ((1 << SLOT_BITS) - 1));
        }
    }

    final UntoldErrors untold;

    private final DaemonBudget budget;
    private final Inodes inodes;
    private final SlotFile slots;
    private final Map<Long, Handle> handles = new ConcurrentHashMap<>();

    HandleTable(MountContext mount, Inodes inodes) throws IOException {
        this.budget = mount.budget();
        this.untold = new UntoldErrors(mount.directory());
        this.inodes = inodes;
        this.slots = new SlotFile(mount.directory().resolve("handles"), 5 * Long.BYTES, CAPACITY);
        for (int slot : slots.usedSlots()) {
            Handle handle = load(slot);
            handle.inode.usage.mayBeKept();
            if (handle.writable && slots.get(slot, WRITE_ERROR) != 0) {
                untold.refusePublishing(handle.inode.id(), (int) slots.get(slot, WRITE_ERROR));
            }
        }
    }

    private Handle load(int slot) {
        Inode inode = inodes.pin(slots.get(slot, FILE_ID));
        boolean writable = (slots.get(slot, FLAGS) & WRITABLE) != 0;
        inode.usage.countOpens(1, isMappable(slot), writable);
        Handle handle = new Handle(slots.key(slot), inode, writable, new ReadAhead(budget.segments(), budget.clock()));
        handles.put(handle.number, handle);
        budget.openFiles().incrementAndGet();
        return handle;
    }

    private boolean isMappable(int slot) {
        return (slots.get(slot, FLAGS) & NOT_MAPPABLE) == 0;
    }

    void requireRoom() {
        if (slots.isFull() || !budget.hasRoomForOpenFile()) {
            throw new Errno(Errno.ENFILE);
        }
    }

    synchronized Handle open(Caller caller, long fileId, MountedTree.Access access) {
        long prefix = caller.id() << SLOT_BITS;
        if (caller.isResent()) {
            for (Handle handle : handles.values()) {
                if (handle.number - handle.slot() == prefix) {
                    return handle;
                }
            }
        }
        requireRoom();
        int slot = slots.allocate();
        slots.put(slot, FILE_ID, fileId);
        slots.put(
                slot,
                FLAGS,
                (access.writable() ? WRITABLE : 0)
                        | (access.direct() ? DIRECT : 0)
                        | (access.isMappable() ? 0 : NOT_MAPPABLE));
        slots.put(slot, WRITE_ERROR, 0);
        slots.put(slot, SYNC_ERROR, 0);
        slots.publish(slot, prefix | slot);
        return load(slot);
    }

    @Nullable
    Handle find(long number) {
        return handles.get(number);
    }

    Handle get(long number) {
        Handle handle = handles.get(number);
        if (handle == null) {
            throw MountedTree.unknownHandle();
        }
        return handle;
    }

    Collection<Handle> all() {
        return handles.values();
    }

    synchronized void close(Handle handle) {
        if (handles.remove(handle.number) != null) {
            handle.inode.usage.countOpens(-1, isMappable(handle.slot()), handle.writable);
            slots.free(handle.slot());
            handle.readAhead.clear();
            inodes.unpin(handle.inode);
            budget.openFiles().decrementAndGet();
        }
    }

    /** Notes that accepted bytes of a file are lost. */
    synchronized void fail(long fileId, int errno) {
        untold.refusePublishing(fileId, errno);
        for (Handle handle : handles.values()) {
            if (handle.inode.id() == fileId) {
                slots.put(handle.slot(), SYNC_ERROR, errno);
                slots.put(handle.slot(), WRITE_ERROR, errno);
            }
        }
    }

    synchronized void fence(Predicate<Handle> affected) {
        for (Handle handle : handles.values()) {
            if (affected.test(handle)) {
                slots.put(handle.slot(), FLAGS, slots.get(handle.slot(), FLAGS) | FENCED);
            }
        }
    }

    synchronized boolean isDirect(Handle handle) {
        return (slots.get(handle.slot(), FLAGS) & DIRECT) != 0;
    }

    /** Whether a direct write has failed since the last fsync or truncation. */
    synchronized boolean hasWriteFailed(Handle handle) {
        return (slots.get(handle.slot(), FLAGS) & WRITE_FAILED) != 0;
    }

    synchronized void setWriteFailed(Handle handle, boolean failed) {
        long flags = slots.get(handle.slot(), FLAGS);
        slots.put(handle.slot(), FLAGS, failed ? flags | WRITE_FAILED : flags & ~WRITE_FAILED);
    }

    synchronized void checkNotFenced(Handle handle) {
        if ((slots.get(handle.slot(), FLAGS) & FENCED) != 0) {
            throw new Errno(Errno.EIO);
        }
    }

    synchronized void reportToWrite(Handle handle) {
        report(handle, WRITE_ERROR, true);
    }

    synchronized void reportToClose(Handle handle) {
        report(handle, SYNC_ERROR, false);
    }

    synchronized void reportToSync(Handle handle) {
        slots.put(handle.slot(), WRITE_ERROR, 0);
        report(handle, SYNC_ERROR, true);
    }

    private void report(Handle handle, int field, boolean once) {
        int errno = (int) slots.get(handle.slot(), field);
        // A process that exits does not see the error of its close.
        if (errno != 0 && once) {
            untold.told(handle.inode.id());
        }
        checkNotFenced(handle);
        if (errno != 0) {
            slots.put(handle.slot(), field, once ? 0 : errno);
            throw new Errno(errno);
        }
    }
}
