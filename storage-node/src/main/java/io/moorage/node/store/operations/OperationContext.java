package io.moorage.node.store.operations;

import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.leases.Leases;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileTree;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the commands on keys need of the log entry that is being applied. */
@NullMarked
public interface OperationContext extends CommandContext {
    Leases leases();

    FileTree tree();

    HardLinks links();

    void checkUploadAge(long openedAtMs);

    void requireEarlierState(VolumeState volume, long earlier);

    KeyValueReader boundedReader(VolumeState volume);

    Entry flat(long volume, Entry entry);

    Entry.Builder newEntry(EntryKind kind, @Nullable Entry old, long size, String contentType);
}
