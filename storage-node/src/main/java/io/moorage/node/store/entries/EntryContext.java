package io.moorage.node.store.entries;

import io.moorage.node.kv.Transaction;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.HistoryWindow;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.v1.Change;
import io.moorage.protocol.v1.Entry;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the replacement of an entry needs of the log entry that is being applied. */
@NullMarked
public interface EntryContext extends CommandContext {
    LeasedKeys leases();

    Set<Long> changedVolumes();

    ExtentPages pages();

    HistoryWindow historyWindow();

    Clones clones();

    Tree tree();

    /** The tree of a mountable volume, which follows each change of an entry. {@code FileTree} describes the methods. */
    interface Tree {
        boolean defersRemoval(VolumeState volume, byte[] keyBytes, @Nullable Entry old, Cause cause);

        Entry adopt(VolumeState volume, byte[] keyBytes, @Nullable Entry old, Entry now, Cause cause);

        void changed(VolumeState volume, byte[] keyBytes, @Nullable Entry old, @Nullable Entry now);

        void describe(VolumeState volume, @Nullable Entry old, @Nullable Entry now, Change.Builder change);
    }

    /** The keys that are attached to leases. {@code Leases} describes the methods. */
    interface LeasedKeys {
        void moveKey(Transaction transaction, long volume, byte[] key, long before, long now);

        int unnamedFiles(CommandContext context, VolumeState volume);
    }

    /** Lets an unfinished clone copy an entry from its source before the entry changes. */
    interface Clones {
        void take(VolumeState volume, byte[] key);
    }
}
