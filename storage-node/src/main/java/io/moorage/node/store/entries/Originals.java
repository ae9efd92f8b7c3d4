package io.moorage.node.store.entries;

import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.versions.ObjectLocks;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Original;
import io.moorage.protocol.v1.Precondition;
import org.jspecify.annotations.NullMarked;

/**
 * A copy is no new write. An entry that arrives by replication, by the rollback of a site or from a backup keeps its times, from which
 * lifecycle rules and tiering count, and exactly its lock. The restore of a snapshot is a client's write, and obeys the volume's defaults.
 *
 * <p>Every kind of restore also notes its time in the entry. Otherwise the lifecycle rule that has deleted a file would delete it again.
 */
@NullMarked
public final class Originals {
    private Originals() {}

    /** Whether the entries that a command writes are copies. */
    public static boolean areKept(Command command, int format) {
        return format >= StoreFormat.TRUE_COPIES
                && (command.getFence() != 0
                        || command.getPut().getPrecondition().hasOriginal()
                        || command.getCompose().getPrecondition().hasOriginal()
                        || command.getMakeDirectory().getPrecondition().hasOriginal()
                        || (format >= StoreFormat.KEPT_IDS
                                && (command.getCopy().getTarget().hasOriginal()
                                        || command.getCopyAsOf()
                                                .getCopy()
                                                .getTarget()
                                                .hasOriginal())));
    }

    /** Gives a new entry the times of its original, if its command names one. */
    public static void keepTimes(CommandContext context, Precondition target, Entry.Builder entry) {
        Original original = target.getOriginal();
        if (context.keepsOriginals()) {
            copyTimes(original, entry);
        }
        if (target.getReproduces()) {
            markRestored(context, entry);
        } else if (target.hasOriginal() && context.format() >= StoreFormat.RESTORE_TIMES) {
            entry.setRestoredAtMs(original.getRestoredAtMs());
        }
    }

    static void copyTimes(Original original, Entry.Builder entry) {
        if (original.getModifiedAtMs() > 0) {
            entry.setModifiedAtMs(original.getModifiedAtMs())
                    .setCreatedAtMs(
                            original.getCreatedAtMs() > 0 ? original.getCreatedAtMs() : original.getModifiedAtMs());
        }
    }

    /** Refuses a retention that has ended with INVALID_ARGUMENT, unless it is that of an original. */
    public static void checkRetention(CommandContext context, Precondition target, ObjectLock lock) {
        if (!target.hasOriginal() || context.format() < StoreFormat.KEPT_IDS) {
            ObjectLocks.checkFuture(lock.getMode(), lock.getRetainUntilMs(), context.timeMs());
        }
    }

    /** Notes that the present command brings an entry back. */
    public static void markRestored(CommandContext context, Entry.Builder entry) {
        if (context.format() >= StoreFormat.RESTORE_TIMES) {
            entry.setRestoredAtMs(context.timeMs());
        }
    }

    /** Whether two entries agree in the fields that only a copy keeps in a store format. */
    public static boolean agree(Entry one, Entry other, int format) {
        return (format < StoreFormat.KEPT_IDS || VersionIds.of(one).equals(VersionIds.of(other)))
                && one.getModifiedAtMs() == other.getModifiedAtMs()
                && one.getCreatedAtMs() == other.getCreatedAtMs()
                && one.getRestoredAtMs() == other.getRestoredAtMs()
                && one.getLock().equals(other.getLock());
    }
}
