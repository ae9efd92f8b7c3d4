package io.moorage.node.store.repair;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CommandBatch;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.Extent;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the log during a salvage, by one rule: a command has its original effect, or what it touches is reported as lost. The replay stops
 * at the first entry that is missing or needs a lost record, because any later command may depend on that entry. The position still
 * advances, so that no version is given out twice. Not thread-safe.
 */
@NullMarked
public final class SalvageReplay {
    private static final Logger LOG = LoggerFactory.getLogger(SalvageReplay.class);

    private final KeyValueStore records;
    private final LostAndFound losses;
    private final long firstUnanswered;
    private @Nullable GroupStore store;
    private boolean hasStopped;

    /**
     * Continues a state.
     *
     * @param records from {@link StateRepair#begin}
     * @param firstUnanswered no command from this log index on was ever applied, so that omitting it loses nothing
     */
    public SalvageReplay(KeyValueStore records, LostAndFound losses, long firstUnanswered) {
        this.records = records;
        this.losses = losses;
        this.firstUnanswered = firstUnanswered;
        try {
            store = new GroupStore(records);
        } catch (CertainRecords.Unknown e) {
            LOG.debug("no command can be replayed: {}", e.getMessage());
        }
    }

    public Versions.Position position() {
        return Versions.Position.parse(records.get(Family.META, Keys.APPLIED));
    }

    /** Takes an entry after the position. The batch is null for an entry without commands. */
    public void apply(long term, long index, @Nullable CommandBatch batch) {
        if (index > position().index() + 1) {
            stopAt(position().index() + 1, "it is missing");
        }
        if (batch != null && !hasStopped) {
            replay(term, index, batch);
        }
        if (batch != null && hasStopped && index < firstUnanswered) {
            batch.getCommandsList().forEach(command -> TouchedNames.report(records, command, losses));
        }
        Versions.Position at = position();
        records.put(
                Family.META,
                Keys.APPLIED,
                new Versions.Position(term, index, at.timeMs(), at.leaseMs(), at.hash(), at.indexOffset()).toBytes());
    }

    /** Reports the entries after the position as lost. The log had at least those up to {@code end}. */
    public void loseRest(long end) {
        Versions.Position at = position();
        stopAt(at.index() + 1, "it is missing");
        if (at.index() >= 0 && at.index() < end) {
            apply(at.term(), end, null);
        }
    }

    private void replay(long term, long index, CommandBatch batch) {
        if (store == null) {
            stopAt(index, "records that all commands need are damaged");
            return;
        }
        try {
            for (Command command : batch.getCommandsList()) {
                command.getTransact().getCompareList().stream()
                        .filter(Compare::hasValue)
                        .forEach(compare -> recoverValue(command.getVolumeId(), compare));
            }
            store.apply(term, index, batch);
        } catch (CertainRecords.Unknown | Invariant.Violation e) {
            stopAt(index, e.getMessage());
        }
    }

    /** Any bytes with the length and checksum of a lost value replace it, and a successful compare-and-swap brings such bytes along. */
    private void recoverValue(long volume, Compare compare) {
        byte[] entry = records.get(Family.HEAD, Keys.entry(volume, Keys.utf8(compare.getKey())));
        List<Extent> extents =
                entry == null ? List.of() : EntryRecords.parse(entry).getExtentsList();
        if (extents.size() == 1
                && extents.get(0).getInline()
                && extents.get(0).getStoredLength() == compare.getValue().size()
                && extents.get(0).getCrc32C() == Crc32c.of(compare.getValue())) {
            byte[] key = ReferenceRepair.key(volume, extents.get(0));
            try {
                records.get(Family.DATA, key);
            } catch (CertainRecords.Unknown e) {
                records.put(Family.DATA, key, compare.getValue().toByteArray());
            }
        }
    }

    private void stopAt(long index, @Nullable String reason) {
        if (!hasStopped) {
            hasStopped = true;
            LOG.warn("the salvage cannot replay log entry {}: {}", index, reason);
            if (index < firstUnanswered) {
                losses.addLostLogEntry(index);
            }
        }
    }
}
