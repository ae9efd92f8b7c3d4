package io.moorage.backup.replication;

import io.moorage.client.EntryReader;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.BeginRound;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.ReplicationRound;
import io.moorage.protocol.v1.ReplicationState;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;

/** The copy of a volume at the other site. {@link #put} and {@link #delete} are called by several threads. */
public interface ReplicationTarget extends AutoCloseable {
    /** The first bytes of a file, which the target has under a key of the base checkpoint. */
    record SharedPrefix(String baseKey, long length) {
        static final SharedPrefix NONE = new SharedPrefix("", 0);
    }

    /** The target will not store or delete this one key, and may take the others. */
    final class KeyRefusedException extends IOException {
        private static final long serialVersionUID = 1;

        public KeyRefusedException(String message) {
            super(message);
        }
    }

    /** Tells the target the sender's state, and returns the target's. Its copy id is 0 if it cannot be promoted. */
    ReplicationState greet(ReplicationState sender) throws IOException;

    /**
     * Begins or resumes a round.
     *
     * @return the target's state, which the other methods take as {@code session}. Its incoming round says where to continue
     */
    ReplicationState begin(BeginRound begin) throws IOException;

    /** Whether the target can store an entry. Depends on the entry alone. */
    boolean canStore(Entry entry);

    void put(ReplicationState session, EntryReader reader, SharedPrefix shared) throws IOException;

    /** Discards the parts of a failed {@link #put} that will not be repeated. A standby does that when it commits. */
    default void abandon(Entry entry) {}

    void delete(ReplicationState session, String key) throws IOException;

    /** Like the other {@code delete}. A target that keeps version ids asks for the delete marker that the key has in the checkpoint. */
    default void delete(ReplicationState session, String key, Supplier<Optional<Entry>> marker) throws IOException {
        delete(session, key);
    }

    /** Stores the fields of the root directory of a mountable volume. A bucket has no place for them. */
    default void putRoot(ReplicationState session, PosixFields fields) throws IOException {}

    /** Records how far the round is. */
    void advance(ReplicationState session, ReplicationRound round) throws IOException;

    /** Like {@link #advance}, but the target may skip the record: the round continues at once. */
    default void passBatch(ReplicationState session, ReplicationRound round) throws IOException {
        advance(session, round);
    }

    /** Returns why some objects lack their tags; "" if none does. Valid after {@link #greet}. */
    default String tagsRefusal() {
        return "";
    }

    /** Records that the target equals the round's checkpoint. */
    void commit(ReplicationState session, ReplicationRound round) throws IOException;

    @Override
    void close();

    /** Returns the length of the parts in which a file is sent: 8 MiB, or more if there would be too many. */
    static long partBytes(long fileBytes) {
        return (1 + fileBytes / ((StoreLimits.MAX_PARTS - 1L) << 23)) << 23;
    }
}
