package io.moorage.node.store.mounts;

import io.moorage.node.store.history.CloneOperations;
import io.moorage.node.store.leases.LeaseContext;
import io.moorage.node.store.trees.FileTree;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the calls of mounts need of the log entry that is being applied. */
@NullMarked
public interface MountCallContext extends LeaseContext {
    long deferredTimeMs();

    List<String> mountedKeys();

    CloneOperations clones();

    FileTree tree();

    HardLinks links();

    @Override
    RangeLocks locks();

    long fileTimeMs();

    void checkUploadAge(long openedAtMs);

    Entry.Builder newEntry(EntryKind kind, @Nullable Entry old, long size, String contentType);

    /** Sets the time at which an exclusive mount made the present step; 0 for other calls. */
    void setDeferredTimeMs(long timeMs);
}
