package io.moorage.node.store.command;

/**
 * A version is the position of a command in the group's Raft log: log index * 4096 + ordinal within the log entry. Versions
 * therefore grow with every command. A group to which a volume has migrated adds a constant to its log indexes, see
 * {@code GroupStore.Position}.
 */
public final class Versions {
    /** Most commands in one log entry. */
    public static final int MAX_BATCH = 4096;

    private Versions() {}

    public static long of(long index, int ordinal) {
        return index * MAX_BATCH + ordinal;
    }

    /** Returns the greatest version that the log entry at this index can write. */
    public static long lastOf(long index) {
        return of(index, MAX_BATCH - 1);
    }

    public static long indexOf(long version) {
        return version / MAX_BATCH;
    }
}
