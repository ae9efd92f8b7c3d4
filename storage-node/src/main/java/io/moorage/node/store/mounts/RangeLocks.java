package io.moorage.node.store.mounts;

import com.google.protobuf.UnknownFieldSet;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.leases.DormantSessions;
import io.moorage.node.store.leases.LeaseContext;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileIndex;
import io.moorage.node.store.trees.MountRefusal;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tree.MountErrors;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.MountError;
import io.moorage.protocol.v1.RangeLock;
import io.moorage.protocol.v1.RangeLock.Mode;
import io.moorage.protocol.v1.RangeLockList;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The advisory locks of mounts, as fcntl(2) describes them. All locks of a file are one record. They belong to sessions, and end with them.
 * They outlast their file, whose id is never used again.
 */
@NullMarked
public final class RangeLocks implements LeaseContext.Locks {

    private static final int MAX_LOCKS_OF_FILE = 1024;

    /** The end of a session frees them in one log entry. */
    private static final int MAX_FILES_OF_SESSION = 10_000;

    private final MountCallContext context;

    public RangeLocks(MountCallContext context) {
        this.context = context;
    }

    public static List<RangeLock> of(KeyValueReader reader, long volume, long fileId) {
        byte[] record = reader.get(Family.DATA, Keys.locks(volume, fileId));
        return record == null
                ? List.of()
                : Invariant.parse("a list of locks", RangeLockList.parser(), record)
                        .getLocksList();
    }

    /** Returns a lock that forbids another one, which must name its session. */
    static Optional<RangeLock> conflict(List<RangeLock> locks, RangeLock wanted) {
        return locks.stream()
                .filter(held -> wanted.getMode() != Mode.MODE_UNSPECIFIED
                        && held.getFlock() == wanted.getFlock()
                        && !hasSameOwner(held, wanted)
                        && held.getFirst() <= wanted.getLast()
                        && wanted.getFirst() <= held.getLast()
                        && (held.getMode() == Mode.MODE_EXCLUSIVE || wanted.getMode() == Mode.MODE_EXCLUSIVE))
                .findFirst();
    }

    private static boolean hasSameOwner(RangeLock one, RangeLock other) {
        return one.getSession() == other.getSession()
                && one.getOwner() == other.getOwner()
                && one.getFlock() == other.getFlock();
    }

    /** Locks or unlocks a range. Returns the lock that is in the way, if there is one; nothing has changed then. */
    Optional<RangeLock> set(VolumeState volume, Lease session, long fileId, RangeLock lock) {
        RangeLock wanted = lock.toBuilder()
                .setSession(session.getId())
                .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                .build();
        List<RangeLock> before = of(context.transaction(), volume.id, fileId);
        Predicate<RangeLock> isActive =
                held -> DormantSessions.isActive(context.leases().find(volume.id, held.getSession()));
        Optional<RangeLock> conflict = conflict(before.stream().filter(isActive).toList(), wanted);
        if (conflict.isPresent()) {
            return conflict;
        }
        List<RangeLock> after = apply(before, wanted);
        boolean isFull = after.size() > MAX_LOCKS_OF_FILE;
        for (RangeLock held : before) {
            if (!isActive.test(held)
                    && (isFull || conflict(List.of(held), wanted).isPresent())) {
                context.dormant().note(volume.id, held.getSession(), session.getId());
                after.remove(held);
            }
        }
        int moreFiles = countSession(after, session) - countSession(before, session);
        if (after.size() > MAX_LOCKS_OF_FILE || session.getLockedFiles() + moreFiles > MAX_FILES_OF_SESSION) {
            throw new MountRefusal(
                    MountError.MOUNT_ERROR_TOO_MANY_LOCKS,
                    "a file has at most " + MAX_LOCKS_OF_FILE + " locks, and a mount has locks in at most "
                            + MAX_FILES_OF_SESSION + " files; release some");
        }
        if (!after.equals(before)) {
            put(volume, fileId, after);
        }
        if (moreFiles != 0) {
            context.leases().countLockedFiles(context, volume, session, moreFiles);
        }
        if (moreFiles > 0) {
            context.transaction().put(Family.DATA, Keys.lockedFile(volume.id, session.getId(), fileId), new byte[0]);
        } else if (moreFiles < 0) {
            context.transaction().delete(Family.DATA, Keys.lockedFile(volume.id, session.getId(), fileId));
        }
        return Optional.empty();
    }

    /** Returns 1 if the session has one of the locks, else 0. */
    private static int countSession(List<RangeLock> locks, Lease session) {
        return locks.stream().anyMatch(lock -> lock.getSession() == session.getId()) ? 1 : 0;
    }

    /** The new range replaces what its owner has there, and absorbs the owner's neighbours of the same mode. */
    private static List<RangeLock> apply(List<RangeLock> locks, RangeLock wanted) {
        List<RangeLock> next = new ArrayList<>();
        RangeLock.Builder joined = wanted.toBuilder();
        for (RangeLock held : locks) {
            if (!hasSameOwner(held, wanted)
                    || held.getLast() < wanted.getFirst() - 1
                    || wanted.getLast() < held.getFirst() - 1) {
                next.add(held);
            } else if (held.getMode() == wanted.getMode()) {
                joined.setFirst(Math.min(joined.getFirst(), held.getFirst()))
                        .setLast(Math.max(joined.getLast(), held.getLast()));
            } else {
                if (held.getFirst() < wanted.getFirst()) {
                    next.add(held.toBuilder().setLast(wanted.getFirst() - 1).build());
                }
                if (held.getLast() > wanted.getLast()) {
                    next.add(held.toBuilder().setFirst(wanted.getLast() + 1).build());
                }
            }
        }
        if (wanted.getMode() != Mode.MODE_UNSPECIFIED) {
            next.add(joined.build());
        }
        return next;
    }

    /**
     * Forfeits the sessions with a lock on a file of a directory that an exclusive mount takes, because that mount's writes wait for no lock.
     * Refusing the mount instead would let a reader keep it out for ever. The work is one look-up for each locked file of the volume.
     */
    void forfeitHoldersBelow(VolumeState volume, String root) {
        if (context.format() < StoreFormat.EXCLUDED_LOCKS) {
            return;
        }
        List<Lease> holders = new ArrayList<>();
        try (Cursor cursor = context.transaction()
                .range(Family.DATA, Keys.lockedFile(volume.id, 0, 0), Keys.lockedFile(volume.id, -1, 0))) {
            while (cursor.valid()) {
                Lease session = context.leases().find(volume.id, Keys.sessionOfLockedFile(cursor.key()));
                if (!session.hasExclusion()
                        && namesOfFile(volume, Keys.fileIdOf(cursor.key())).anyMatch(key -> key.startsWith(root))) {
                    holders.add(session);
                    cursor.seek(Keys.lockedFile(volume.id, Keys.sessionOfLockedFile(cursor.key()) + 1, 0));
                } else {
                    cursor.next();
                }
            }
        }
        holders.stream()
                .filter(session -> session.getId() != 0)
                .forEachOrdered(session -> context.dormant().forfeit(volume.id, session));
    }

    /** Refuses a lock on a file of another, exclusive mount. That mount may have begun after the API server's check. */
    void checkNotExcluded(VolumeState volume, Lease session, long fileId) {
        if (context.format() < StoreFormat.EXCLUDED_LOCKS
                || context.leases().exclusive(volume.id).isEmpty()) {
            return;
        }
        for (String key : namesOfFile(volume, fileId).toList()) {
            Lease holder = context.exclusions().holderOfName(volume, key);
            if (holder != null && holder.getId() != session.getId()) {
                throw new MountRefusal(MountError.MOUNT_ERROR_DENIED, MountErrors.describeUselessLock(holder));
            }
        }
    }

    /** Returns none for a directory, whose locks only keep the mounts of other machines out. */
    private Stream<String> namesOfFile(VolumeState volume, long fileId) {
        return FileIndex.keysOf(context.transaction(), volume.id, fileId).stream()
                .filter(key -> !TreePaths.isDirectory(key) && !KeyRules.isHidden(key));
    }

    /** Frees the locks of a session that ends. */
    @Override
    public void releaseAll(VolumeState volume, Lease session) {
        if (session.getLockedFiles() == 0) {
            return;
        }
        try (Cursor cursor = context.transaction()
                .range(
                        Family.DATA,
                        Keys.lockedFile(volume.id, session.getId(), 0),
                        Keys.lockedFile(volume.id, session.getId() + 1, 0))) {
            for (; cursor.valid(); cursor.next()) {
                long fileId = Keys.fileIdOf(cursor.key());
                put(
                        volume,
                        fileId,
                        of(context.transaction(), volume.id, fileId).stream()
                                .filter(lock -> lock.getSession() != session.getId())
                                .toList());
                context.transaction().delete(Family.DATA, cursor.key());
            }
        }
    }

    private void put(VolumeState volume, long fileId, List<RangeLock> locks) {
        if (locks.isEmpty()) {
            context.transaction().delete(Family.DATA, Keys.locks(volume.id, fileId));
        } else {
            context.transaction()
                    .put(
                            Family.DATA,
                            Keys.locks(volume.id, fileId),
                            RangeLockList.newBuilder()
                                    .addAllLocks(locks)
                                    .build()
                                    .toByteArray());
        }
    }
}
