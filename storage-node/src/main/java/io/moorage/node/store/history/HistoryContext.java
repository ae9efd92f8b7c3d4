package io.moorage.node.store.history;

import io.moorage.node.store.entries.ChangeFeedWriter;
import io.moorage.node.store.leases.DormantSessions;
import io.moorage.node.store.state.CommandContext;
import io.moorage.node.store.state.HistoryWindow;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.trees.FileTree;
import io.moorage.node.store.trees.HardLinks;
import io.moorage.node.store.trees.TreeBuild;
import io.moorage.protocol.v1.CloneProgress;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** What pins, clones and restores need of the log entry that is being applied. */
@NullMarked
public interface HistoryContext extends CommandContext {
    List<Long> droppedVolumes();

    Set<Long> changedVolumes();

    ChangeFeedWriter changeFeed();

    HistoryWindow historyWindow();

    FileTree tree();

    HardLinks links();

    TreeBuild treeBuild();

    DormantSessions dormant();

    void requireEarlierState(VolumeState volume, long earlier);

    long presentState(VolumeState volume);

    Entry flat(long volume, Entry entry);

    /** Creates the volume of an unfinished clone. */
    VolumeState createVolume(VolumeSpec spec, CloneProgress cloning);

    /** Frees up to so many records of deleted volumes, and returns whether more may be left. */
    boolean sweepTombstones(int limit);
}
