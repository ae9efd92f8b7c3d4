package io.moorage.node.store;

import com.google.protobuf.ByteString;
import io.moorage.node.store.command.Refusal;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.CloneProgress;
import io.moorage.protocol.v1.ContinueClone;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.List;

/**
 * Clones a state of a volume into a new volume of the same group (decision 41).
 *
 * <p>{@link #start} creates the clone and pins the state. {@link #copyNext} copies its entries in portions, and releases the pin with the
 * last one. Until then the clone is <em>unfinished</em>: it can be configured and deleted, but its entries cannot be read or written.
 * Afterwards it is an ordinary volume with {@link BorrowedExtents}.
 *
 * <p>Entries keep their versions, times, metadata and attributes, and lose their locks. Noncurrent versions and hidden keys are not
 * copied. Neither are keys with a lease, which would never end in the clone.
 */
final class CloneOperations {
    /** Bounds the records and inline content of one command. The last record or extent may exceed it. */
    private static final int MAX_PORTION_BYTES = 4 << 20;

    private final ApplyContext context;
    private final CurrentEntries entries;
    private final PinOperations pins;

    /** A range of an entry's extents. A portion may end within an entry, because appends can leave gigabytes of inline content. */
    private record EntryPart(byte[] key, Entry entry, int fromExtent, int toExtent) {
        boolean isLast() {
            return toExtent == entry.getExtentsCount();
        }
    }

    /** @param next null if this is the last portion */
    private record Portion(List<EntryPart> parts, CloneProgress next) {}

    CloneOperations(ApplyContext context, CurrentEntries entries, PinOperations pins) {
        this.context = context;
        this.entries = entries;
        this.pins = pins;
    }

    Volume start(VolumeState source, StartClone start) {
        if (start.getVersion() != 0) {
            context.requireEarlierState(source, start.getVersion());
        }
        if (source.loans.size() >= StoreLimits.MAX_LENDERS) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    "volume '" + source.spec.getName() + "' shares data with " + source.loans.size()
                            + " volumes from which it descends, and a clone may have at most " + StoreLimits.MAX_LENDERS
                            + "; copy its files into a new volume instead");
        }
        CloneProgress progress = CloneProgress.newBuilder()
                .setSourceId(source.id)
                .setVersion(
                        start.getVersion() == 0
                                ? ReplicationOperations.consistentVersion(context, source)
                                : start.getVersion())
                .build();
        VolumeState clone = context.volumes.create(context, start.getSpec(), progress);
        pins.pinSourceOf(clone);
        return clone.toProto();
    }

    Volume copyNext(VolumeState clone, ContinueClone step) {
        if (clone.cloning == null) {
            return clone.toProto();
        }
        VolumeState source = context.volumes.requireAny(clone.cloning.getSourceId());
        context.requireEarlierState(source, clone.cloning.getVersion());
        Portion portion = nextPortion(clone.cloning, step.getLimit());
        clone.checkQuota(
                portion.parts.size(),
                portion.parts.stream().mapToLong(part -> part.entry.getSize()).sum());

        for (EntryPart part : portion.parts) {
            for (Extent extent : part.entry.getExtentsList().subList(part.fromExtent, part.toExtent)) {
                entries.references().addCloned(clone, source, extent);
            }
            if (part.isLast()) {
                entries.addCloned(clone, part.key, part.entry);
            }
        }
        if (portion.next == null) {
            finish(clone);
        } else {
            clone.cloning = portion.next;
        }
        clone.dirty = true;
        return clone.toProto();
    }

    private void finish(VolumeState clone) {
        pins.releaseSourceOf(clone);
        clone.cloning = null;
        context.historyWindow.applySpec(clone);
        // The feed lacks the copied entries. Its horizon tells followers to list them first.
        context.changeFeed.deleteAll(clone, context.version);
    }

    private Portion nextPortion(CloneProgress progress, int limit) {
        long source = progress.getSourceId();
        List<EntryPart> parts = new ArrayList<>();
        int from = progress.getNextExtent();
        int work = 0;
        long bytes = 0;
        try (EntryCursor cursor = new EntryCursor(context.transaction, progress.getVersion())) {
            byte[] first = progress.getNextKey().toByteArray();
            cursor.open(first.length == 0 ? Keys.visibleFrom(source) : Keys.entry(source, first), Keys.to(source));
            for (; cursor.hasNextKey(); work++) {
                EntryCursor.Step step = cursor.nextKey();
                byte[] key = Keys.keyBytesOfEntry(step.record());
                Entry entry = step.entry();
                if (work >= limit || bytes >= MAX_PORTION_BYTES) {
                    return new Portion(parts, continueAt(progress, key, 0));
                }
                if (entry == null || entry.getLeaseId() != 0) {
                    continue;
                }
                int to = from;
                for (; to < entry.getExtentsCount() && work < limit && bytes < MAX_PORTION_BYTES; to++, work++) {
                    bytes += entry.getExtents(to).getInline()
                            ? entry.getExtents(to).getStoredLength()
                            : 0;
                }
                parts.add(new EntryPart(key, entry, from, to));
                if (to < entry.getExtentsCount()) {
                    return new Portion(parts, continueAt(progress, key, to));
                }
                bytes += key.length + entry.getSerializedSize();
                from = 0;
            }
        }
        return new Portion(parts, null);
    }

    private static CloneProgress continueAt(CloneProgress progress, byte[] key, int extent) {
        return progress.toBuilder()
                .setNextKey(ByteString.copyFrom(key))
                .setNextExtent(extent)
                .build();
    }
}
