package io.moorage.node.store.trees;

import io.moorage.node.store.leases.Exclusions;
import io.moorage.node.store.state.CommandContext;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the tree of a mountable volume needs of the log entry that is being applied. */
@NullMarked
public interface TreeContext extends CommandContext {
    Set<FileTree.NameChange> changedNames();

    long deferredTimeMs();

    FileTree tree();

    HardLinks links();

    Exclusions exclusions();

    long fileTimeMs();

    Entry.Builder newEntry(EntryKind kind, @Nullable Entry old, long size, String contentType);
}
