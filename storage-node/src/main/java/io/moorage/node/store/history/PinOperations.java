package io.moorage.node.store.history;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.extents.ExtentReferences;
import io.moorage.node.store.operations.VersionOperations;
import io.moorage.node.store.record.HistoryRecord;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.SnapshotNames;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.PinResult;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RenewPin;
import io.moorage.protocol.v1.SweepHistory;
import io.moorage.protocol.v1.SweepResult;
import java.util.ArrayList;
import java.util.List;

/**
 * Commands on pins, which keep a version of a volume readable: snapshots, running backups, readers. The leader regularly logs a
 * sweep, which removes expired pins and the history that no pin needs any more.
 */
public final class PinOperations {
    private final HistoryContext context;
    private final CurrentEntries entries;
    private final VersionOperations versions;

    public PinOperations(HistoryContext context, CurrentEntries entries, VersionOperations versions) {
        this.context = context;
        this.entries = entries;
        this.versions = versions;
    }

    public PinResult create(VolumeState volume, CreatePin create) {
        if (create.getAsOfVersion() == 0) {
            boolean isKept =
                    create.getKind() == PinKind.PIN_KIND_SNAPSHOT || create.getKind() == PinKind.PIN_KIND_BACKUP;
            return create(
                    volume,
                    create,
                    isKept ? ReplicationOperations.consistentVersion(context, volume) : context.presentState(volume));
        }
        context.requireEarlierState(volume, create.getAsOfVersion());
        if (create.getKind() == PinKind.PIN_KIND_READER && context.format() >= StoreFormat.UNCHAINED_READERS) {
            // Otherwise overlapping reads would keep a deleted snapshot readable for ever.
            volume.retained(context.leaseMs()).withoutReaders().require(create.getAsOfVersion());
        }
        return create(volume, create, create.getAsOfVersion());
    }

    /** Creates a snapshot of the state before the present command, which must not have changed anything yet. */
    void snapshotBeforeCommand(VolumeState volume, String name) {
        create(
                volume,
                CreatePin.newBuilder()
                        .setName(name)
                        .setKind(PinKind.PIN_KIND_SNAPSHOT)
                        .build(),
                context.version() - 1);
    }

    /** Pins the state that an unfinished clone copies. */
    void pinSourceOf(VolumeState clone) {
        VolumeState source = context.volumes().requireAny(clone.cloning.getSourceId());
        put(
                source,
                Pin.newBuilder()
                        .setName(pinName(clone))
                        .setKind(PinKind.PIN_KIND_CLONE)
                        .setVolumeId(source.id)
                        .setVersion(clone.cloning.getVersion())
                        .setCreatedAtMs(context.timeMs())
                        .build());
    }

    public void releaseSourceOf(VolumeState clone) {
        VolumeState source = context.volumes().byId(clone.cloning.getSourceId());
        // It is gone only if a client has released the pin.
        if (source != null) {
            release(source, ReleasePin.newBuilder().setName(pinName(clone)).build());
        }
    }

    private static String pinName(VolumeState clone) {
        return "clone/" + clone.id;
    }

    /** Pins a state for a {@link LargeRestore}. @param incompleteUntil see {@link Pin#getIncompleteUntil} */
    void pinForRestore(VolumeState volume, String name, long version, boolean tracksAdditions, long incompleteUntil) {
        put(
                volume,
                Pin.newBuilder()
                        .setName(name)
                        .setKind(PinKind.PIN_KIND_RESTORE)
                        .setVolumeId(volume.id)
                        .setVersion(version)
                        .setTracksAdditions(tracksAdditions)
                        .setIncompleteUntil(incompleteUntil)
                        .setCreatedAtMs(context.timeMs())
                        .build());
    }

    public void releaseAllButClones(VolumeState volume) {
        for (Pin pin : List.copyOf(volume.pins.values())) {
            if (pin.getKind() != PinKind.PIN_KIND_CLONE) {
                remove(volume, pin);
            }
        }
    }

    /** @throws Refusal ALREADY_EXISTS, or QUOTA_EXCEEDED if the volume has too many snapshots */
    void checkNew(VolumeState volume, String name, PinKind kind) {
        Pin existing = volume.pins.get(name);
        if (existing != null && VolumeState.isLive(existing, context.leaseMs())) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_ALREADY_EXISTS,
                    "pin '" + name + "' exists already in volume '" + volume.spec.getName() + "'");
        }
        if (context.format() >= StoreFormat.EARLIER_STATES && isLimited(kind, name)) {
            checkSnapshotCount(volume);
        }
    }

    private PinResult create(VolumeState volume, CreatePin create, long version) {
        checkNew(volume, create.getName(), create.getKind());
        PinResult.Builder result = PinResult.newBuilder();
        if (!create.getKey().isEmpty()) {
            byte[] key = KeyRules.any("key", create.getKey(), context.hidden());
            LargeRestore.checkSelectable(volume.spec, volume.restore, create.getKeyVersion());
            Entry entry = versions.require(volume, create.getKey(), key, create.getKeyVersion());
            result.setEntry(ExtentReferences.locate(context.reader(volume.id), volume.id, entry).toBuilder()
                    .setKey(create.getKey()));
        }
        // The additions since an earlier state are complete only if they have been tracked all along.
        boolean tracksAdditions = create.getAsOfVersion() != 0
                ? volume.retained(context.leaseMs()).tracksAdditionsOfAny(version, version + 1)
                : context.format() >= StoreFormat.EARLIER_STATES && create.getKind() != PinKind.PIN_KIND_READER;
        Pin.Builder pin = Pin.newBuilder()
                .setName(create.getName())
                .setKind(create.getKind())
                .setVolumeId(volume.id)
                .setVersion(version)
                .setTracksAdditions(tracksAdditions)
                .setCreatedAtMs(context.timeMs())
                .setExpiresAtMs(expiry(create.getTtlMs()));
        if (create.getKind() == PinKind.PIN_KIND_SNAPSHOT || create.getKind() == PinKind.PIN_KIND_BACKUP) {
            pin.setEntries(volume.entriesForClients()).setLogicalBytes(volume.bytesForClients());
        }
        put(volume, pin.build());
        return result.setPin(pin).build();
    }

    /** Snapshot resources do not count, so that snapshots made by hand cannot stop a schedule. */
    private static boolean isLimited(PinKind kind, String name) {
        return kind == PinKind.PIN_KIND_SNAPSHOT && !SnapshotNames.isOfResource(name);
    }

    private static void checkSnapshotCount(VolumeState volume) {
        long count = volume.pins.values().stream()
                .filter(pin -> isLimited(pin.getKind(), pin.getName()))
                .count();
        if (count >= StoreLimits.MAX_SNAPSHOTS) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_QUOTA_EXCEEDED,
                    "volume '" + volume.spec.getName() + "' has " + count + " of at most " + StoreLimits.MAX_SNAPSHOTS
                            + " snapshots; delete one first");
        }
    }

    static Refusal notFound(String pin, String volume) {
        return Refusal.of(
                ErrorCode.ERROR_CODE_NOT_FOUND,
                "there is no pin '" + pin + "' in volume '" + volume + "'; it was released, or expired");
    }

    public PinResult renew(VolumeState volume, RenewPin renew) {
        Pin pin = volume.pins.get(renew.getName());
        if (pin == null || !VolumeState.isLive(pin, context.leaseMs())) {
            throw notFound(renew.getName(), volume.spec.getName());
        }
        checkIsOfClient(volume, pin);
        Pin renewed = pin.toBuilder().setExpiresAtMs(expiry(renew.getTtlMs())).build();
        put(volume, renewed);
        return PinResult.newBuilder().setPin(renewed).build();
    }

    public PinResult releaseForClient(VolumeState volume, ReleasePin release) {
        checkIsOfClient(volume, volume.pins.getOrDefault(release.getName(), Pin.getDefaultInstance()));
        return release(volume, release);
    }

    /** Clones and restores would lose entries without their pins. */
    private void checkIsOfClient(VolumeState volume, Pin pin) {
        if (context.format() >= StoreFormat.USABLE_CLONES
                && (pin.getKind() == PinKind.PIN_KIND_CLONE || pin.getKind() == PinKind.PIN_KIND_RESTORE)) {
            throw Refusal.invalid("pin '" + pin.getName() + "' of volume '" + volume.spec.getName()
                    + "' belongs to a clone or a restore, and ends by itself");
        }
    }

    PinResult release(VolumeState volume, ReleasePin release) {
        Pin pin = volume.pins.get(release.getName());
        if (pin == null) {
            return PinResult.getDefaultInstance();
        }
        remove(volume, pin);
        return PinResult.newBuilder().setPin(pin).build();
    }

    /** Removes expired pins and what deleted volumes left behind, and looks at a bounded number of history records, from where the last sweep stopped. */
    public SweepResult sweep(SweepHistory sweep) {
        for (VolumeState volume : context.volumes().all()) {
            context.historyWindow().advance(volume);
            LargeRestore.forgetOutcome(volume, context.leaseMs());
            for (Pin pin : List.copyOf(volume.pins.values())) {
                if (!VolumeState.isLive(pin, context.leaseMs()) || LargeRestore.isObsolete(volume, pin)) {
                    remove(volume, pin);
                }
            }
        }
        byte[] next = context.transaction().get(Family.META, Keys.SWEEP);
        List<byte[]> doomed = new ArrayList<>();
        byte[] stoppedAt = null;
        int seen = 0;
        try (Cursor cursor = context.transaction().range(Family.HISTORY, next == null ? new byte[0] : next, Keys.END)) {
            for (; cursor.valid(); cursor.next()) {
                if (seen++ == sweep.getLimit()) {
                    stoppedAt = cursor.key();
                    break;
                }
                if (context.droppedVolumes().contains(Keys.volumeOf(cursor.key()))) {
                    // This log entry deleted the volume, and a transaction still reads the ranges that it has deleted.
                    continue;
                }
                if (context.volumes().isRedirected(Keys.volumeOf(cursor.key()))) {
                    // Another group decides about this history.
                    continue;
                }
                VolumeState volume = context.volumes().byId(Keys.volumeOf(cursor.key()));
                Invariant.check(volume != null, "history of a volume that is not there");
                HistoryRecord record = HistoryRecord.parse(cursor.value());
                if (!isNeeded(volume, Keys.versionOf(cursor.key()), record)) {
                    entries.references().releaseAll(volume, record.entry());
                    volume.historyEntries--;
                    volume.dirty = true;
                    doomed.add(cursor.key());
                }
            }
        }
        doomed.forEach(key -> context.transaction().delete(Family.HISTORY, key));
        if (stoppedAt == null) {
            context.transaction().delete(Family.META, Keys.SWEEP);
        } else {
            context.transaction().put(Family.META, Keys.SWEEP, stoppedAt);
        }
        boolean isPurging = context.sweepTombstones(sweep.getLimit());
        boolean hasLoans = context.format() >= StoreFormat.BUCKET_VOLUMES
                && entries.references().borrowed().giveBack(sweep.getLimit());
        return SweepResult.newBuilder()
                .setFreed(doomed.size())
                .setMore(stoppedAt != null || isPurging || hasLoans)
                .build();
    }

    private boolean isNeeded(VolumeState volume, long since, HistoryRecord record) {
        if (since == HistoryRecord.ADDITION) {
            return volume.needsAddition(record.replacedAt(), context.leaseMs());
        }
        return record.wasCurrent(since)
                ? volume.isPinned(since, record.replacedAt(), context.leaseMs())
                : volume.isRead(record.entry().getVersion(), record.replacedAt(), context.leaseMs());
    }

    /** Returns the lease time at which a pin expires; 0: never. */
    private long expiry(long ttlMs) {
        return ttlMs == 0 ? 0 : context.leaseMs() + ttlMs;
    }

    private void put(VolumeState volume, Pin pin) {
        volume.pins.put(pin.getName(), pin);
        context.transaction().put(Family.PINS, Keys.entry(volume.id, Keys.utf8(pin.getName())), pin.toByteArray());
    }

    private void remove(VolumeState volume, Pin pin) {
        volume.pins.remove(pin.getName());
        context.transaction().delete(Family.PINS, Keys.entry(volume.id, Keys.utf8(pin.getName())));
    }
}
