package io.moorage.node.store.command;

import java.nio.ByteBuffer;

/**
 * A version is the position of a command in the group's Raft log: log index * 4096 + ordinal within the log entry. Versions
 * therefore grow with every command. A group to which a volume has migrated adds a constant to its log indexes, see
 * {@code Versions.Position}.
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

    /**
     * The log entry applied last, and what depends on it.
     *
     * @param timeMs group time: the greatest timestamp of any log entry so far, in ms since the epoch. Only {@code GroupTime} sets it back
     * @param leaseMs lease time: the sum of the times that leaders measured with monotonic clocks. Leases and pins end by it, so
     *     that a wall clock that jumps cannot end them early
     * @param hash the state hash, equal on all replicas at the same index
     * @param indexOffset added to log indexes to make {@link Versions}. 0 unless a volume has migrated here, whose versions must
     *     keep growing
     */
    public record Position(long term, long index, long timeMs, long leaseMs, long hash, long indexOffset) {
        /** Returns the greatest version that the state at this position can contain. */
        public long version() {
            return Versions.lastOf(index + indexOffset);
        }

        public static Position parse(byte[] value) {
            if (value == null) {
                return new Position(0, -1, 0, 0, 0, 0);
            }
            ByteBuffer buffer = ByteBuffer.wrap(value);
            long term = buffer.getLong();
            long index = buffer.getLong();
            long timeMs = buffer.getLong();
            long hash = buffer.getLong();
            long leaseMs = buffer.getLong();
            return new Position(term, index, timeMs, leaseMs, hash, buffer.hasRemaining() ? buffer.getLong() : 0);
        }

        public byte[] toBytes() {
            ByteBuffer buffer = ByteBuffer.allocate(indexOffset == 0 ? 40 : 48)
                    .putLong(term)
                    .putLong(index)
                    .putLong(timeMs)
                    .putLong(hash)
                    .putLong(leaseMs);
            return (indexOffset == 0 ? buffer : buffer.putLong(indexOffset)).array();
        }
    }
}
