package io.moorage.node.store.state;

import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.Transaction;
import io.moorage.protocol.v1.Entry;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What every part of the store may know of the command that is being applied. A package that needs more has an interface of its own, which
 * extends this one. {@code ApplyContext} implements them all, so the compiler keeps each package to its own view.
 */
@NullMarked
public interface CommandContext {
    Transaction transaction();

    Volumes volumes();

    /** Returns the store format that the present command must write. */
    int format();

    /** Returns the version of the command that is being applied. */
    long version();

    /** Returns the group time, see {@code Versions.Position}. */
    long timeMs();

    /** Returns the lease time, see {@code Versions.Position}. */
    long leaseMs();

    /** Whether this command may name hidden keys. */
    boolean hidden();

    /** Whether this command writes copies, see {@code Originals}. */
    boolean keepsOriginals();

    /** Returns the records of a volume as clients see them: those of the transaction, unless they need an {@code EntryOverlay}. */
    KeyValueReader reader(long volume);

    /** Returns the current entry under a key, or null if there is none. */
    @Nullable
    Entry currentEntry(long volume, byte[] key);
}
