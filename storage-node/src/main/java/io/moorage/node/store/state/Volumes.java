package io.moorage.node.store.state;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.Volume;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/** The volumes of a group, in memory and in the store. Used by the apply thread only. */
public final class Volumes {
    private final Map<Long, VolumeState> byId = new TreeMap<>();
    private final Map<String, VolumeState> byName = new TreeMap<>();

    /** Names of the usable clones that are unfinished, by id. Other threads read this map and the next, so changes replace them. */
    public volatile Map<Long, String> copying = Map.of();
    /** Names of the volumes with a running {@code LargeRestore}, by id. */
    public volatile Map<Long, String> restoring = Map.of();

    /** Names of the volumes in which a {@code TreeBuild} can continue, by id. Read by other threads too. */
    public volatile Map<Long, String> building = Map.of();

    /** Names of the volumes whose spec requires a {@code DefaultEncryption}, by id. Read by other threads too. */
    public volatile Map<Long, String> encrypting = Map.of();

    /** The group to ask about a volume that is sealed, has left, or has not fully arrived. Such a volume is not in {@link #byId}. */
    private final Map<Long, ByteString> redirects = new TreeMap<>();

    /** Targets of the volumes that have left. Other threads read this map, so changes replace it. */
    private volatile Map<Long, ByteString> emigrants = Map.of();

    public static Volumes load(KeyValueReader store) {
        Volumes volumes = new Volumes();
        try (Cursor cursor = store.range(Family.META, Keys.VOLUME_FROM, Keys.VOLUME_TO)) {
            for (; cursor.valid(); cursor.next()) {
                volumes.load(store, Invariant.parse("a volume", Volume.parser(), cursor.value()));
            }
        }
        return volumes;
    }

    /** Takes in a volume whose records are in the store. */
    public VolumeState load(KeyValueReader store, Volume record) {
        VolumeState volume = new VolumeState(record);
        add(volume);
        if (volume.isSealed()) {
            unload(volume);
        } else {
            loadPins(store, volume);
            volume.directories.load(store, volume.id);
        }
        return volume;
    }

    /** Takes sealed volumes out of reach of sweeps and lease expiry. For the end of a log entry. Their names stay taken. */
    public void unloadSealed(LongConsumer unloadLeases) {
        for (VolumeState volume :
                byId.values().stream().filter(VolumeState::isSealed).toList()) {
            unload(volume);
            unloadLeases.accept(volume.id);
        }
    }

    private void unload(VolumeState sealed) {
        byId.remove(sealed.id);
        redirect(sealed.id, sealed.migration.getTargetGroupId());
    }

    /** Forgets a volume that has migrated, and frees its name. */
    public void forget(VolumeState volume) {
        byId.remove(volume.id);
        building = with(building, volume, false);
        encrypting = with(encrypting, volume, false);
        addEmigrant(volume.id, volume.migration.getTargetGroupId());
        byName.remove(volume.spec.getName());
    }

    public void addEmigrant(long id, ByteString target) {
        redirect(id, target);
        Map<Long, ByteString> changed = new TreeMap<>(emigrants);
        changed.put(id, target);
        emigrants = changed;
    }

    /** @param group empty: this one, later */
    public void redirect(long id, ByteString group) {
        redirects.put(id, group);
    }

    public void endRedirect(long id) {
        redirects.remove(id);
    }

    /** Whether the store may have records of a volume that must stay as they are. */
    public boolean isRedirected(long id) {
        return redirects.containsKey(id);
    }

    /** Thread-safe. @throws Refusal UNAVAILABLE with the target, if the volume has migrated away */
    public void checkHasNotLeft(long id) {
        ByteString target = emigrants.get(id);
        if (target != null) {
            throw redirected(id, target);
        }
    }

    public boolean isEmpty() {
        return byId.isEmpty() && byName.isEmpty();
    }

    private static void loadPins(KeyValueReader store, VolumeState volume) {
        try (Cursor cursor = store.range(Family.PINS, Keys.from(volume.id), Keys.to(volume.id))) {
            for (; cursor.valid(); cursor.next()) {
                Pin pin = Invariant.parse("a pin", Pin.parser(), cursor.value());
                volume.pins.put(pin.getName(), pin);
            }
        }
    }

    public void add(VolumeState volume) {
        byId.put(volume.id, volume);
        if (volume.tombstone == null) {
            byName.put(volume.spec.getName(), volume);
        }
        publishWork(volume);
    }

    private void publishWork(VolumeState volume) {
        copying = with(copying, volume, volume.isUsableClone);
        restoring = with(restoring, volume, volume.isBeingRestored());
        building = with(building, volume, volume.canBuildTree() && !volume.isSealed());
        encrypting = with(encrypting, volume, EntryEncryption.isRequired(volume.spec) && !volume.isSealed());
    }

    private static Map<Long, String> with(Map<Long, String> names, VolumeState volume, boolean isIncluded) {
        if (names.containsKey(volume.id) == isIncluded) {
            return names;
        }
        Map<Long, String> changed = new TreeMap<>(names);
        changed.compute(volume.id, (id, name) -> isIncluded ? volume.spec.getName() : null);
        return changed;
    }

    /** Returns a volume or its tombstone, or null. */
    public VolumeState byId(long id) {
        return byId.get(id);
    }

    /** Returns a volume whose entries can be used. @throws Refusal VOLUME_NOT_FOUND; UNAVAILABLE for an unusable clone */
    public VolumeState require(long id) {
        VolumeState volume = requireUndeleted(id);
        if (volume.isUnusableClone()) {
            throw unfinished(volume.spec.getName());
        }
        return volume;
    }

    /** For the few operations that need all records of a volume. @throws Refusal UNAVAILABLE for an unfinished clone */
    public static void checkCopied(VolumeState volume) {
        if (volume.cloning != null) {
            throw stillCopying(volume.spec.getName());
        }
    }

    public static Refusal stillCopying(String name) {
        return Refusal.because(RefusalReason.REFUSAL_REASON_CLONE_COPYING, name);
    }

    /** Also returns an unfinished clone. @throws Refusal VOLUME_NOT_FOUND */
    public VolumeState requireUndeleted(long id) {
        VolumeState volume = requireAny(id);
        if (volume.tombstone != null) {
            throw notFound(id);
        }
        return volume;
    }

    /** Also returns an unfinished clone or a tombstone. @throws Refusal VOLUME_NOT_FOUND */
    public VolumeState requireAny(long id) {
        VolumeState volume = byId.get(id);
        if (volume == null) {
            throw isRedirected(id) ? redirected(id, redirects.get(id)) : notFound(id);
        }
        if (volume.isSealed()) {
            throw redirected(id, volume.migration.getTargetGroupId());
        }
        return volume;
    }

    public static Refusal redirected(long id, ByteString group) {
        return new Refusal(Failure.newBuilder()
                .setCode(ErrorCode.ERROR_CODE_UNAVAILABLE)
                .setMessage("volume " + id + " is changing its Raft group, which needs the operator; try again")
                .setAskGroupId(group)
                .build());
    }

    public static Refusal notFound(long id) {
        return Refusal.of(
                ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND,
                "there is no volume with id " + id + " in this group; it was deleted, or moved");
    }

    public static Refusal unfinished(String name) {
        return Refusal.because(RefusalReason.REFUSAL_REASON_CLONE_UNFINISHED, name);
    }

    public Iterable<VolumeState> all() {
        return byId.values();
    }

    /** Writes the records of the volumes that changed. */
    public void writeDirty(Transaction transaction) {
        for (VolumeState volume : byId.values()) {
            if (volume.dirty) {
                transaction.put(
                        Family.META, Keys.volume(volume.id), volume.toProto().toByteArray());
                volume.dirty = false;
                publishWork(volume);
            }
        }
    }

    /** Passes a new key generation on to tombstones, which have no Volume resource that could ask for it. */
    public void rekeyDeletedLenders(CommandContext context, VolumeState borrower) {
        for (long id : borrower.loans.keySet()) {
            VolumeState lender = requireAny(id);
            FormPolicy before = lender.spec.getForm();
            if (lender.tombstone != null
                    && before.getKeyGeneration() < borrower.spec.getForm().getKeyGeneration()) {
                lender.spec =
                        lender.spec.toBuilder().setForm(borrower.spec.getForm()).build();
                lender.applyFormPolicy(before, context.format());
            }
        }
    }

    /** Returns the volume with this name, or null. */
    public VolumeState byName(String name) {
        return byName.get(name);
    }

    public void releaseName(VolumeState volume) {
        byName.remove(volume.spec.getName());
    }

    public void remove(VolumeState volume) {
        byId.remove(volume.id);
        copying = with(copying, volume, false);
        restoring = with(restoring, volume, false);
        building = with(building, volume, false);
        encrypting = with(encrypting, volume, false);
    }
}
