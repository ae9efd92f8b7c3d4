package io.moorage.node.store.volumes;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.KeyValueStore;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.node.store.state.Volumes;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Emigrant;
import io.moorage.protocol.v1.Emigrate;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.ImportProgress;
import io.moorage.protocol.v1.Migration;
import io.moorage.protocol.v1.RecordChange;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The source's side of migrating a volume to another group (docs/development/design/encryption.md). {@link VolumeExport} reads the records,
 * and {@link VolumeImport} writes them in the target.
 *
 * <pre>
 *   start ──▶ copying ── seal ──▶ sealed ── finish ──▶ emigrant
 *                │ cancel, or the journal is full
 *                ▼
 *             no migration
 * </pre>
 *
 * <p>While the volume is copied it serves as usual, and a <em>journal</em> lists the keys of its records that change. The seal cannot be
 * undone, and the target is activated only after it. So at no time do both groups serve the volume.
 */
public final class Emigration {
    /** Bounds the journal if the mover is away, or copies more slowly than clients write. The migration then starts anew. */
    static final int MAX_JOURNAL_RECORDS = 2_000_000;

    private final VolumeContext context;

    public Emigration(VolumeContext context) {
        this.context = context;
    }

    public void apply(long id, Emigrate step) {
        switch (step.getStepCase()) {
            case START -> start(context.volumes().require(id), step.getStart());
            case TRIM -> trim(context.volumes().require(id), step.getTrim());
            case CANCEL -> cancel(context.volumes().require(id));
            case SEAL -> {
                if (!context.volumes().isRedirected(id)) {
                    seal(context.volumes().require(id));
                }
            }
            case FINISH -> finish(id);
            case PURGED ->
                emigrant(context.transaction(), id)
                        .ifPresent(left -> put(left.toBuilder().setPurged(true)));
            case STEP_NOT_SET -> throw Refusal.invalid("emigrate names no step that this version knows");
        }
    }

    private void start(VolumeState volume, ByteString target) {
        if (context.format() < StoreFormat.SEPARATION) {
            checkSharesNothing(volume);
        }
        if (volume.migration != null && volume.migration.getTargetGroupId().equals(target)) {
            return;
        }
        cancel(volume);
        set(
                volume,
                Migration.newBuilder()
                        .setId(context.version())
                        .setTargetGroupId(target)
                        .setStartedAtMs(context.timeMs()));
    }

    /** Reference counts of shared extents must be in one log. */
    private static void checkSharesNothing(VolumeState volume) {
        if (volume.lentExtents > 0 || volume.borrowedExtents > 0 || volume.cloning != null || volume.isBeingCloned()) {
            throw conflict(volume, "shares data with other volumes of its group");
        }
    }

    private void trim(VolumeState volume, ImportProgress copied) {
        Migration migration = volume.migration;
        if (migration != null && VolumeExport.continues(migration, copied)) {
            deleteJournal(volume, copied.getJournalNext());
            set(volume, migration.toBuilder().setJournalFirst(copied.getJournalNext()));
        }
    }

    /** Ends the migration of a volume that is not sealed, if there is one. */
    void cancel(VolumeState volume) {
        if (volume.migration != null) {
            deleteJournal(volume, volume.migration.getJournalNext());
            volume.migration = null;
            volume.dirty = true;
        }
    }

    private void seal(VolumeState volume) {
        if (volume.migration == null) {
            throw conflict(volume, "is not migrating");
        }
        checkSharesNothing(volume);
        if (volume.isBeingRestored()) {
            throw conflict(volume, "is being restored");
        }
        long placed = volume.placements.toProto().stream()
                .mapToLong(ExtentPlacement::getExtents)
                .sum();
        if (volume.extents > placed) {
            // The target would take them for its own.
            throw conflict(volume, "has " + (volume.extents - placed) + " extents that no data group holds");
        }
        set(volume, volume.migration.toBuilder().setSealed(true).setSealedLeaseMs(context.leaseMs()));
        // Wakes the readers of its change feed.
        context.changedVolumes().add(volume.id);
    }

    /**
     * Deletes the records without releasing their extents, which the target refers to. Also takes a volume that is not sealed, because a
     * group that was recovered from an old replica may have forgotten the seal.
     */
    private void finish(long id) {
        VolumeState volume = context.volumes().byId(id);
        if (volume == null) {
            byte[] record = context.transaction().get(Family.META, Keys.volume(id));
            if (record == null) {
                return;
            }
            volume = new VolumeState(Invariant.parse("a volume", Volume.parser(), record));
        }
        if (volume.migration == null) {
            throw conflict(volume, "is not migrating");
        }
        checkSharesNothing(volume);
        ByteString target = volume.migration.getTargetGroupId();
        deleteJournal(volume, volume.migration.getJournalNext());
        Keys.rangesOf(id).forEach(range -> context.transaction().deleteRange(range.family(), range.from(), range.to()));
        context.transaction().delete(Family.META, Keys.volume(id));
        context.leases().unload(id);
        context.volumes().forget(volume);
        context.sessions()
                .redact(
                        context.transaction(),
                        id,
                        Volumes.redirected(id, target).failure());
        put(Emigrant.newBuilder()
                .setVolumeId(id)
                .setOwnerId(volume.ownerId)
                .setTargetGroupId(target)
                .setMigrations(volume.migrations + 1)
                .setLogTerm(context.position().term())
                .setLogIndex(context.position().index()));
    }

    /** Adds the changes of this log entry to the journals. Must follow all other changes of the volumes' records. */
    public void writeJournals() {
        for (VolumeState volume : context.volumes().all()) {
            if (volume.migration != null) {
                writeJournal(volume);
            }
        }
    }

    private void writeJournal(VolumeState volume) {
        List<Keys.Range> ranges = Keys.rangesOf(volume.id);
        List<RecordChange> changes = new ArrayList<>();
        // In the order in which the store applies them.
        for (KeyValueStore.RangeDelete delete : context.transaction().rangeDeletes()) {
            if (ranges.stream().anyMatch(range -> range.contains(delete.family(), delete.from()))) {
                changes.add(VolumeExport.deletion(delete.family(), delete.from(), delete.to()));
            }
        }
        for (KeyValueStore.Mutation mutation : context.transaction().mutations()) {
            if (ranges.stream().anyMatch(range -> range.contains(mutation.family(), mutation.key()))) {
                changes.add(VolumeExport.change(mutation.family(), mutation.key(), null));
            }
        }
        long next = volume.migration.getJournalNext();
        if (next + changes.size() - volume.migration.getJournalFirst() > MAX_JOURNAL_RECORDS && !volume.isSealed()) {
            cancel(volume);
        } else if (!changes.isEmpty()) {
            for (RecordChange change : changes) {
                context.transaction().put(Family.META, Keys.journal(volume.id, next++), change.toByteArray());
            }
            set(volume, volume.migration.toBuilder().setJournalNext(next));
        }
    }

    private void deleteJournal(VolumeState volume, long end) {
        long first = volume.migration.getJournalFirst();
        if (first < end) {
            context.transaction()
                    .deleteRange(Family.META, Keys.journal(volume.id, first), Keys.journal(volume.id, end));
        }
    }

    private static void set(VolumeState volume, Migration.Builder migration) {
        volume.migration = migration.build();
        volume.dirty = true;
    }

    private void put(Emigrant.Builder emigrant) {
        context.transaction()
                .put(
                        Family.META,
                        Keys.emigrant(emigrant.getVolumeId()),
                        emigrant.build().toByteArray());
    }

    private static Refusal conflict(VolumeState volume, String why) {
        return Refusal.of(
                ErrorCode.ERROR_CODE_CONFLICT,
                "volume '" + volume.spec.getName() + "' cannot change its group: it " + why);
    }

    /**
     * Redirects a reader of a volume that is sealed, has left, or has not fully arrived.
     *
     * @param record of the volume in this group
     * @throws Refusal UNAVAILABLE with the group to ask
     */
    public static void checkServed(KeyValueReader reader, long id, Optional<Volume> record) {
        Optional<ByteString> other = record.isPresent()
                ? record.map(Volume::getMigration).filter(Migration::getSealed).map(Migration::getTargetGroupId)
                : emigrant(reader, id)
                        .map(Emigrant::getTargetGroupId)
                        .or(() -> VolumeImport.progress(reader)
                                .filter(arriving -> arriving.getVolumeId() == id)
                                .map(arriving -> ByteString.EMPTY));
        if (other.isPresent()) {
            throw Volumes.redirected(id, other.get());
        }
    }

    private static Optional<Emigrant> emigrant(KeyValueReader reader, long id) {
        return Optional.ofNullable(reader.get(Family.META, Keys.emigrant(id))).map(Emigration::parse);
    }

    public static List<Emigrant> emigrants(KeyValueReader reader) {
        List<Emigrant> emigrants = new ArrayList<>();
        try (Cursor cursor = reader.range(Family.META, Keys.EMIGRANT_FROM, Keys.EMIGRANT_TO)) {
            for (; cursor.valid(); cursor.next()) {
                emigrants.add(parse(cursor.value()));
            }
        }
        return emigrants;
    }

    private static Emigrant parse(byte[] record) {
        return Invariant.parse("an emigrant", Emigrant.parser(), record);
    }

    /** Loads the volumes of a group, with redirects for those that have left it or are arriving. */
    public static Volumes loadVolumes(KeyValueReader store) {
        Volumes volumes = Volumes.load(store);
        emigrants(store).forEach(left -> volumes.addEmigrant(left.getVolumeId(), left.getTargetGroupId()));
        VolumeImport.progress(store).ifPresent(arriving -> volumes.redirect(arriving.getVolumeId(), ByteString.EMPTY));
        return volumes;
    }
}
