package io.moorage.node.store.extents;

import io.moorage.node.store.extents.HeldExtents.ExtentCopy;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.state.CommandContext;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What the bookkeeping of extents needs of the log entry that is being applied. */
@NullMarked
public interface ExtentContext extends CommandContext {
    List<ExtentRef> referenced();

    List<ExtentRef> released();

    List<ExtentCopy> copies();

    List<Long> droppedVolumes();

    ExtentOutbox outbox();

    void checkOpen();

    void checkUploadAge(long openedAtMs);
}
