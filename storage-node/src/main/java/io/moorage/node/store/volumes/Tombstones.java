package io.moorage.node.store.volumes;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.versions.VersionRecords;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.RestoreProgress;
import io.moorage.protocol.v1.Tombstone;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.ArrayList;
import java.util.List;

/**
 * Deleted volumes that still store {@code BorrowedExtents} for others. Extent files and data groups know an extent by its volume, so it
 * cannot change hands. A tombstone therefore keeps the volume's ids and extent records, and repair, audits and relocation treat it as any
 * volume. For clients it does not exist, and its name is free.
 *
 * <p>Sweeps take a tombstone through three states:
 *
 * <ol>
 *   <li>While an unfinished clone reads it, its entries stay.
 *   <li>Then its entries and versions are removed in portions. That frees every extent that no volume borrows.
 *   <li>As soon as it lends nothing, it is dropped like any deleted volume.
 * </ol>
 *
 * <p>An instance carries out one sweep.
 */
public final class Tombstones {
    private final VolumeContext context;
    private final ExtentReferences references;

    /** Records and extents that this sweep may still remove. */
    private int left;

    public Tombstones(VolumeContext context, ExtentReferences references, int limit) {
        this.context = context;
        this.references = references;
        this.left = limit;
    }

    /** Turns a volume into a tombstone. */
    static void create(VolumeContext context, VolumeState volume) {
        context.leases().removeVolume(context.transaction(), volume.id);
        context.historyWindow().close(volume);
        context.changeFeed().discard(volume);
        // Data groups compare the name when they take extents. The borrowers decide the number of replicas.
        VolumeSpec.Builder spec =
                VolumeSpec.newBuilder().setName(volume.spec.getName()).setDedicated(volume.spec.getDedicated());
        if (volume.formRevision > 0) {
            spec.setForm(volume.spec.getForm());
        }
        volume.spec = spec.build();
        volume.tombstone = Tombstone.getDefaultInstance();
        volume.restore = RestoreProgress.getDefaultInstance();
        volume.tree = null;
        volume.dirty = true;
    }

    /** Returns whether the limit was reached, so that more may be left. */
    public boolean sweep() {
        List<VolumeState> due = new ArrayList<>();
        for (VolumeState volume : context.volumes().all()) {
            if (volume.tombstone != null && !volume.isBeingCloned()) {
                due.add(volume);
            }
        }
        for (int i = 0; i < due.size() && left > 0; i++) {
            VolumeState volume = due.get(i);
            if (volume.lentExtents == 0) {
                VolumeManagement.drop(context, references.borrowed(), volume);
                left--;
            } else if (!volume.tombstone.getPurged()) {
                purge(volume);
            }
        }
        return left <= 0;
    }

    /** Leaves HISTORY to the ordinary sweep, which finds no pin that needs it. */
    private void purge(VolumeState volume) {
        if (volume.entries + volume.hiddenEntries > 0) {
            removeRecords(volume, Family.HEAD);
        } else if (volume.noncurrentVersions > 0) {
            removeRecords(volume, Family.VERSIONS);
        } else if (volume.historyEntries == 0) {
            // Values that the change feed kept, and the last notes on versions.
            context.transaction().deleteRange(Family.DATA, Keys.from(volume.id), Keys.to(volume.id));
            context.transaction().deleteRange(Family.VERSIONS, Keys.from(volume.id), Keys.to(volume.id));
            volume.tombstone = Tombstone.newBuilder().setPurged(true).build();
        }
        volume.dirty = true;
    }

    private void removeRecords(VolumeState volume, Family family) {
        byte[] next = volume.tombstone.getNextRecord().toByteArray();
        try (Cursor cursor = context.transaction()
                .range(family, next.length == 0 ? Keys.from(volume.id) : next, Keys.to(volume.id))) {
            for (; cursor.valid() && left > 0; cursor.next()) {
                if (family == Family.HEAD) {
                    CurrentEntries.count(
                            volume, Keys.keyBytesOfEntry(cursor.key()), -1, -release(volume, family, cursor.value()));
                } else if (VersionRecords.isVersion(cursor.key())) {
                    volume.noncurrentBytes -= release(volume, family, cursor.value());
                    volume.noncurrentVersions--;
                }
                context.transaction().delete(family, cursor.key());
            }
            volume.tombstone = Tombstone.newBuilder()
                    .setNextRecord(cursor.valid() ? ByteString.copyFrom(cursor.key()) : ByteString.EMPTY)
                    .build();
        }
    }

    /** Releases the extents of an entry, and returns its size. */
    private long release(VolumeState volume, Family family, byte[] record) {
        Entry entry = VersionRecords.entryOf(family, record);
        references.releaseAll(volume, entry);
        left -= 1 + ExtentLists.count(entry.getExtentsList());
        return entry.getSize();
    }
}
