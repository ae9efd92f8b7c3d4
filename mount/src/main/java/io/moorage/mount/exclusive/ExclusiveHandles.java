package io.moorage.mount.exclusive;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.moorage.mount.budget.DaemonBudget;
import io.moorage.mount.files.Caller;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.files.MountedTree;
import io.moorage.mount.files.ReadAhead;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.state.MountCounters.Value;
import io.moorage.mount.state.SlotFile;
import io.moorage.protocol.StoreLimits;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The open files of an exclusive mount, and the unlinked ones that the session keeps for them. Guarded by the mount's lock.
 *
 * <p>They are stored for the next daemon. The last slot of a kept file stays until its release is logged.
 */
@NullMarked
final class ExclusiveHandles {
    private static final int CAPACITY = 32_768;

    /** Fields of a slot. Its key is the handle, which is the id of the call that has opened it. */
    private static final int FILE_ID = 1;

    private static final int IS_CLOSED = 2;

    record Handle(long number, int slot, long fileId, ReadAhead readAhead) {}

    private final DaemonBudget budget;
    private final SlotFile slots;
    private final Map<Long, Handle> handles = new HashMap<>();
    private final Multiset<Long> openIds = HashMultiset.create();

    /** The files that may be unlinked. A new daemon assumes that of all. */
    private final Set<Long> kept = new HashSet<>();

    /** The slots of kept files that are no longer open, by file id. */
    private final Map<Long, Integer> closed = new LinkedHashMap<>();

    ExclusiveHandles(MountContext mount) throws IOException {
        this.budget = mount.budget();
        this.slots = new SlotFile(mount.directory().resolve("open-files"), 3 * Long.BYTES, CAPACITY);
        // Before the kernel has connected, all slots are those of a dead mount.
        boolean isConnected = mount.counters().get(Value.KERNEL_MINOR) != 0;
        for (int slot : slots.usedSlots()) {
            kept.add(slots.get(slot, FILE_ID));
            if (isConnected && slots.get(slot, IS_CLOSED) == 0) {
                load(slot);
            } else {
                slots.put(slot, IS_CLOSED, 1);
            }
        }
        for (int slot : slots.usedSlots()) {
            long fileId = slots.get(slot, FILE_ID);
            if (slots.get(slot, IS_CLOSED) != 0 && (isOpen(fileId) || closed.putIfAbsent(fileId, slot) != null)) {
                slots.free(slot);
            }
        }
    }

    private Handle load(int slot) {
        Handle handle = new Handle(
                slots.key(slot), slot, slots.get(slot, FILE_ID), new ReadAhead(budget.segments(), budget.clock()));
        handles.put(handle.number, handle);
        openIds.add(handle.fileId);
        budget.openFiles().incrementAndGet();
        return handle;
    }

    void requireRoom() {
        if (!hasRoom()) {
            throw new Errno(Errno.ENFILE);
        }
    }

    boolean hasRoom() {
        return !slots.isFull() && budget.hasRoomForOpenFile();
    }

    /** Returns the handle of a call, which a former daemon may have opened. */
    Handle open(Caller caller, long fileId) {
        Handle earlier = handles.get(caller.id());
        if (earlier != null) {
            return earlier;
        }
        return open(caller.id(), fileId, false);
    }

    /** Opens a file for this daemon alone: the next one takes the handle for closed. */
    Handle pin(long number, long fileId) {
        return open(number, fileId, true);
    }

    private Handle open(long number, long fileId, boolean isStoredAsClosed) {
        int slot = store(number, fileId, isStoredAsClosed);
        freeClosedSlot(fileId);
        return load(slot);
    }

    private int store(long number, long fileId, boolean isClosed) {
        requireRoom();
        int slot = slots.allocate();
        slots.put(slot, FILE_ID, fileId);
        slots.put(slot, IS_CLOSED, isClosed ? 1 : 0);
        slots.publish(slot, number);
        return slot;
    }

    /** Keeps a file without a name from before its creation on, so that the next daemon releases it if this one never opens it. */
    void keepNew(long number, long fileId, Runnable creation) {
        freeClosedSlot(fileId);
        closed.put(fileId, store(number, fileId, true));
        kept.add(fileId);
        try {
            creation.run();
        } catch (RuntimeException e) {
            stopKeeping(fileId);
            throw e;
        }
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

    List<Handle> all() {
        return List.copyOf(handles.values());
    }

    boolean isOpen(long fileId) {
        return openIds.contains(fileId);
    }

    void close(Handle handle) {
        handles.remove(handle.number);
        openIds.remove(handle.fileId);
        budget.openFiles().decrementAndGet();
        handle.readAhead.clear();
        if (kept.contains(handle.fileId) && !isOpen(handle.fileId)) {
            slots.put(handle.slot, IS_CLOSED, 1);
            closed.put(handle.fileId, handle.slot);
        } else {
            slots.free(handle.slot);
        }
    }

    void requireRoomToKeep() {
        if (kept.size() >= StoreLimits.MAX_LEASE_KEYS) {
            throw new Errno(
                    Errno.ENOSPC, "the mount has " + kept.size() + " files that are open and unlinked; close some");
        }
    }

    void keep(long fileId) {
        kept.add(fileId);
    }

    void stopKeeping(long fileId) {
        kept.remove(fileId);
        freeClosedSlot(fileId);
    }

    private void freeClosedSlot(long fileId) {
        Integer slot = closed.remove(fileId);
        if (slot != null) {
            slots.free(slot);
        }
    }

    /** Returns a kept file that is no longer open; 0 if there is none. */
    long nextToRelease() {
        return closed.isEmpty() ? 0 : closed.keySet().iterator().next();
    }
}
