package io.moorage.node.store.history;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.EntryContext;
import io.moorage.node.store.extents.ExtentPages;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.EntryCursor;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.state.Volumes;
import io.moorage.node.store.versions.ObjectLocks;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.CloneProgress;
import io.moorage.protocol.v1.ContinueClone;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.StartClone;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Clones a state of a volume into a new volume of the same group (docs/development/design/history.md).
 *
 * <p>{@link #start} creates the clone and pins the state. {@link #copyNext} copies its entries in key order and in portions, and releases the
 * pin with the last one. Until then the clone is <em>unfinished</em>. Afterwards it is an ordinary volume with {@code BorrowedExtents}.
 *
 * <p>An unfinished clone is usable (docs/development/design/history.md), unless it began before store format 8. Each key is in one of three
 * states:
 *
 * <ul>
 *   <li><em>Copied</em>: it is before the {@code next_key} of the progress. The clone's records say everything about it.
 *   <li><em>Taken</em>: a command has changed the key or shared its extents, and has called {@link #take} first. That copies the entry and
 *       its references, so that history, versions and counters need no special case. Inline bytes follow when the copy passes the key.
 *   <li>Otherwise the clone has nothing of it, and an {@link EntryOverlay} shows the source's entry.
 * </ul>
 *
 * <p>Entries keep their versions, times, metadata and attributes, and trade their locks for the clone's default retention.
 * Noncurrent versions and hidden keys are not
 * copied. Neither are keys with a lease, which would never end in the clone.
 */
public final class CloneOperations implements EntryContext.Clones {
    /** Bounds the records and inline content of one command. The last record or extent may exceed it. */
    private static final int MAX_PORTION_BYTES = 4 << 20;

    private final HistoryContext context;
    private final CurrentEntries entries;
    private final PinOperations pins;

    /** A range of an entry's extents. A portion may end within an entry, because appends can leave gigabytes of inline content. */
    private record EntryPart(byte[] key, Entry entry, List<Extent> extents, boolean isLast) {}

    /** @param nextKey null if this is the last portion */
    private record Portion(List<EntryPart> parts, byte[] nextKey, int nextExtent) {}

    public CloneOperations(HistoryContext context, CurrentEntries entries, PinOperations pins) {
        this.context = context;
        this.entries = entries;
        this.pins = pins;
    }

    public Volume start(VolumeState source, StartClone start) {
        Volumes.checkCopied(source);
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
        CloneProgress.Builder progress = CloneProgress.newBuilder()
                .setSourceId(source.id)
                .setVersion(
                        start.getVersion() == 0
                                ? ReplicationOperations.consistentVersion(context, source)
                                : start.getVersion());
        if (context.format() >= StoreFormat.USABLE_CLONES) {
            estimateUsage(source, progress);
            new VolumeState(Volume.newBuilder().setSpec(start.getSpec()).build())
                    .checkQuota(progress.getEntriesLeft(), progress.getBytesLeft());
            progress.setVersioned(start.getSpec().getVersioning() == VersioningState.VERSIONING_STATE_ENABLED);
        }
        ObjectLock lock = ObjectLocks.defaultLock(start.getSpec(), context);
        if (lock.getRetainUntilMs() != 0) {
            progress.setLock(lock);
        }
        VolumeState clone = context.createVolume(start.getSpec(), progress.build());
        pins.pinSourceOf(clone);
        if (source.entriesForClients() > 0 || start.getVersion() != 0) {
            clone.addLock(lock);
        }
        context.treeBuild().inherit(clone, source);
        if (clone.isUsableClone) {
            clone.entries = progress.getEntriesLeft();
            clone.logicalBytes = progress.getBytesLeft();
            beginFeed(clone);
        }
        return clone.toProto();
    }

    /** Only snapshots record their usage. For a moment of the history window, the present usage stands in. */
    private static void estimateUsage(VolumeState source, CloneProgress.Builder progress) {
        Optional<Pin> snapshot = source.pins.values().stream()
                .filter(pin -> pin.getKind() == PinKind.PIN_KIND_SNAPSHOT && pin.getVersion() == progress.getVersion())
                .findFirst();
        progress.setEntriesLeft(Math.max(1, snapshot.map(Pin::getEntries).orElse(source.entriesForClients())))
                .setBytesLeft(snapshot.map(Pin::getLogicalBytes).orElse(source.bytesForClients()));
    }

    /** The feed lacks the cloned entries. Its horizon tells followers to list them first. */
    private void beginFeed(VolumeState clone) {
        context.changeFeed().deleteAll(clone, context.version());
    }

    /** Copies the entry of a key from the source, unless the clone has it already. Does nothing in other volumes, and cannot fail. */
    @Override
    public void take(VolumeState volume, byte[] key) {
        if (!volume.isUsableClone) {
            return;
        }
        CloneProgress progress = volume.cloning;
        Entry entry = EntryOverlay.ofClone(context.transaction(), volume.id, progress, Long.MAX_VALUE)
                .inherited(key);
        if (entry == null) {
            return;
        }
        VolumeState source = context.volumes().requireAny(progress.getSourceId());
        int referenced = Arrays.equals(key, progress.getNextKey().toByteArray()) ? progress.getNextExtent() : 0;
        List<Extent> extents = extentsOf(source.id, entry);
        for (Extent extent : extents.subList(referenced, extents.size())) {
            entries.references().addCloned(volume, source, extent);
        }
        add(volume, key, entry);
        context.transaction().put(Family.HEAD, Keys.taken(volume.id, key), new byte[0]);
    }

    /** Returns what a clone must get references to, in the order in which its progress counts them. */
    private List<Extent> extentsOf(long source, Entry entry) {
        return ExtentPages.withItems(context.transaction(), source, entry.getExtentsList());
    }

    public Volume copyNext(VolumeState clone, ContinueClone step) {
        if (clone.cloning == null) {
            return clone.toProto();
        }
        VolumeState source = context.volumes().requireAny(clone.cloning.getSourceId());
        context.requireEarlierState(source, clone.cloning.getVersion());
        Portion portion = nextPortion(clone.cloning, step.getLimit());
        if (!clone.isUsableClone) {
            clone.checkQuota(
                    portion.parts.size(),
                    portion.parts.stream()
                            .mapToLong(part -> part.entry.getSize())
                            .sum());
        }
        portion.parts.forEach(part -> copy(clone, source, part));
        if (portion.nextKey == null) {
            finish(clone);
        } else {
            clone.cloning = clone.cloning.toBuilder()
                    .setNextKey(ByteString.copyFrom(portion.nextKey))
                    .setNextExtent(portion.nextExtent)
                    .build();
        }
        clone.dirty = true;
        return clone.toProto();
    }

    private void copy(VolumeState clone, VolumeState source, EntryPart part) {
        byte[] mark = Keys.taken(clone.id, part.key);
        boolean isTaken = context.transaction().get(Family.HEAD, mark) != null;
        for (Extent extent : part.extents) {
            if (!isTaken) {
                entries.references().addCloned(clone, source, extent);
            }
            if (extent.getInline()) {
                entries.references().copyInline(clone, source, extent);
            }
        }
        if (part.isLast() && isTaken) {
            context.transaction().delete(Family.HEAD, mark);
        } else if (part.isLast()) {
            boolean versioned = clone.isUsableClone
                    ? clone.cloning.getVersioned()
                    : clone.versioning(part.key, context.format()) == VersioningState.VERSIONING_STATE_ENABLED;
            add(clone, part.key, cloned(part.entry, versioned, clone.cloning.getLock()));
        }
    }

    /** Returns what an entry of the source is in a clone. */
    static Entry cloned(Entry original, boolean versioned, ObjectLock lock) {
        return ObjectLocks.orDefault(
                VersionRecords.assignId(original.toBuilder(), versioned)
                        .clearCurrentSince()
                        .clearLock()
                        .build(),
                lock);
    }

    /** Writes no change record and no history, because the entry has been in the clone from its start. */
    private void add(VolumeState clone, byte[] key, Entry entry) {
        entries.put(clone, key, entry);
        if (clone.isUsableClone) {
            reduceEstimate(
                    clone,
                    Math.min(1, clone.cloning.getEntriesLeft() - 1),
                    Math.min(entry.getSize(), clone.cloning.getBytesLeft()));
        }
    }

    private static void reduceEstimate(VolumeState clone, long entries, long bytes) {
        clone.entries -= entries;
        clone.logicalBytes -= bytes;
        clone.cloning = clone.cloning.toBuilder()
                .setEntriesLeft(clone.cloning.getEntriesLeft() - entries)
                .setBytesLeft(clone.cloning.getBytesLeft() - bytes)
                .build();
    }

    private void finish(VolumeState clone) {
        pins.releaseSourceOf(clone);
        reduceEstimate(clone, clone.cloning.getEntriesLeft(), clone.cloning.getBytesLeft());
        clone.cloning = null;
        if (clone.isUsableClone) {
            // Its key may have changed before it borrowed from them.
            context.volumes().rekeyDeletedLenders(context, clone);
        } else {
            context.historyWindow().applySpec(clone);
            beginFeed(clone);
        }
        clone.isUsableClone = false;
    }

    private Portion nextPortion(CloneProgress progress, int limit) {
        long source = progress.getSourceId();
        List<EntryPart> parts = new ArrayList<>();
        int from = progress.getNextExtent();
        int work = 0;
        long bytes = 0;
        try (EntryCursor cursor = new EntryCursor(context.transaction(), progress.getVersion())) {
            byte[] first = progress.getNextKey().toByteArray();
            cursor.open(first.length == 0 ? Keys.visibleFrom(source) : Keys.entry(source, first), Keys.to(source));
            for (; cursor.hasNextKey(); work++) {
                EntryCursor.Step step = cursor.nextKey();
                byte[] key = Keys.keyBytesOfEntry(step.record());
                Entry entry = step.entry();
                if (work >= limit || bytes >= MAX_PORTION_BYTES) {
                    return new Portion(parts, key, 0);
                }
                if (entry == null || entry.getLeaseId() != 0) {
                    continue;
                }
                List<Extent> extents = extentsOf(source, entry);
                int to = from;
                for (; to < extents.size() && work < limit && bytes < MAX_PORTION_BYTES; to++, work++) {
                    bytes += extents.get(to).getInline() ? extents.get(to).getStoredLength() : 0;
                }
                parts.add(new EntryPart(key, entry, extents.subList(from, to), to == extents.size()));
                if (to < extents.size()) {
                    return new Portion(parts, key, to);
                }
                bytes += key.length + entry.getSerializedSize();
                from = 0;
            }
        }
        return new Portion(parts, null, 0);
    }
}
