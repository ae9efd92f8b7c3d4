package io.moorage.node.store.volumes;

import io.moorage.node.store.command.Versions;
import io.moorage.node.store.entries.ChangeFeedWriter;
import io.moorage.node.store.extents.ExtentOutbox;
import io.moorage.node.store.leases.Leases;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.requests.Sessions;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.HistoryWindow;
import io.moorage.node.store.trees.TreeBuild;
import io.moorage.protocol.v1.Entry;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** What the commands on whole volumes need of the log entry that is being applied. */
@NullMarked
public interface VolumeContext extends CommandContext {
    Leases leases();

    Sessions sessions();

    List<ExtentRef> referenced();

    List<ExtentRef> released();

    List<Long> droppedVolumes();

    Set<Long> changedVolumes();

    ChangeFeedWriter changeFeed();

    ExtentOutbox outbox();

    HistoryWindow historyWindow();

    Emigration emigration();

    TreeBuild treeBuild();

    Versions.Position position();

    void continueAfter(long otherVersion);

    Entry flat(long volume, Entry entry);

    void setTimeMs(long timeMs);

    void setLeaseMs(long leaseMs);
}
