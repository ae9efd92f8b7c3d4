package io.moorage.node.store.volumes;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.BorrowedExtents;
import io.moorage.node.store.history.LargeRestore;
import io.moorage.node.store.history.PinOperations;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.CloneProgress;
import io.moorage.protocol.v1.DeleteVolume;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.RefusalReason;
import io.moorage.protocol.v1.UpdateVolume;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Creates, changes and deletes volumes. */
@NullMarked
public final class VolumeManagement {
    private VolumeManagement() {}

    /** Creates a volume, which begins as an unfinished clone unless {@code cloning} is null. */
    public static VolumeState create(VolumeContext context, VolumeSpec spec, @Nullable CloneProgress cloning) {
        VolumeState existing = context.volumes().byName(spec.getName());
        if (existing != null) {
            throw new Refusal(Failure.newBuilder()
                    .setCode(ErrorCode.ERROR_CODE_ALREADY_EXISTS)
                    .setMessage("volume '" + existing.spec.getName() + "' exists already")
                    .setCurrentVersion(existing.version)
                    .setVolume(existing.toProto())
                    .build());
        }
        checkVersioning(context, spec.getVersioning());
        VolumeImport.checkNone(context);
        VolumeState volume = new VolumeState(Volume.newBuilder()
                .setId(context.version())
                .setSpec(spec)
                .setCreatedAtMs(context.timeMs())
                .setVersion(context.version())
                .build());
        volume.cloning = cloning;
        volume.isUsableClone = cloning != null && context.format() >= StoreFormat.USABLE_CLONES;
        volume.dirty = true;
        if (context.format() >= StoreFormat.DATA_GROUPS) {
            volume.assignOwnerId();
        }
        context.historyWindow().applySpec(volume);
        volume.applyFormPolicy(FormPolicy.getDefaultInstance(), context.format());
        context.volumes().add(volume);
        context.treeBuild().applySpec(volume);
        // Written again by writeDirty; this makes the transaction count a change.
        context.transaction()
                .put(Family.META, Keys.volume(volume.id), volume.toProto().toByteArray());
        return volume;
    }

    public static Volume update(VolumeContext context, VolumeState volume, UpdateVolume update) {
        if (update.getExpectedVersion() != 0 && update.getExpectedVersion() != volume.version) {
            throw new Refusal(Failure.newBuilder()
                    .setCode(ErrorCode.ERROR_CODE_PRECONDITION_FAILED)
                    .setMessage("volume '" + volume.spec.getName() + "' was changed meanwhile; read it and try again")
                    .setCurrentVersion(volume.version)
                    .build());
        }
        if (!update.getSpec().getName().equals(volume.spec.getName())) {
            throw Refusal.invalid("a volume's name cannot change from '" + volume.spec.getName() + "' to '"
                    + update.getSpec().getName() + "'; make a new volume");
        }
        checkVersioning(context, update.getSpec().getVersioning());
        checkNoVersionsAreLost(context, volume, update.getSpec().getVersioning());
        checkImportBegins(context, volume, update.getSpec().getImportFence());
        if (volume.tree != null && !update.getSpec().getMountable()) {
            throw Refusal.invalid(
                    "volume '" + volume.spec.getName() + "' is mountable, which cannot be undone; set mountable,"
                            + " or clone it into a volume that is not");
        }
        FormPolicy before = volume.spec.getForm();
        volume.spec = update.getSpec();
        context.treeBuild().applySpec(volume);
        volume.applyFormPolicy(before, context.format());
        context.volumes().rekeyDeletedLenders(context, volume);
        context.historyWindow().applySpec(volume);
        if (volume.spec.getChanges().getOff()) {
            context.changeFeed().deleteAll(volume, context.version());
        }
        volume.version = context.version();
        volume.dirty = true;
        return volume.toProto();
    }

    /** An import deletes what its source lacks, so it must never get a volume that clients have written. */
    private static void checkImportBegins(VolumeContext context, VolumeState volume, long fence) {
        if (context.format() >= StoreFormat.IMPORTS
                && fence != 0
                && fence != volume.spec.getImportFence()
                && (volume.entries > 0 || volume.noncurrentVersions > 0 || volume.cloning != null)) {
            throw notEmpty("volume '" + volume.spec.getName()
                    + "' is not empty, so no import can begin to fill it; remove its annotation moorage.io/import");
        }
    }

    /** Stores of format 2 ignore the versioning in specs. */
    private static void checkVersioning(VolumeContext context, VersioningState state) {
        if (context.format() >= StoreFormat.BUCKET_VOLUMES && state == VersioningState.UNRECOGNIZED) {
            throw Refusal.invalid(
                    "spec.versioning is not known to this version; set UNVERSIONED, ENABLED or SUSPENDED");
        }
    }

    private static void checkNoVersionsAreLost(VolumeContext context, VolumeState volume, VersioningState next) {
        if (context.format() >= StoreFormat.BUCKET_VOLUMES
                && next == VersioningState.VERSIONING_STATE_UNVERSIONED
                && volume.spec.getVersioning() != next
                && volume.noncurrentVersions > 0) {
            throw notEmpty(
                    "volume '" + volume.spec.getName() + "' keeps " + volume.noncurrentVersions
                            + " versions of entries that were replaced or deleted; remove them first, or set versioning to SUSPENDED");
        }
    }

    /** Deletes a volume. Leaves one of the {@link Tombstones} if other volumes need it. */
    public static Volume delete(
            VolumeContext context,
            BorrowedExtents borrowed,
            PinOperations pins,
            VolumeState volume,
            DeleteVolume delete) {
        checkNotLocked(context, volume);
        if (volume.lentExtents > 0 && context.format() < StoreFormat.CLONES) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_LOCKED,
                    "volume '" + volume.spec.getName() + "' cannot be deleted: it still stores " + volume.lentExtents
                            + " extents of entries that were moved from it to other volumes, as buckets of earlier releases"
                            + " are. Keep it, or delete those volumes first");
        }
        if (!delete.getForce()) {
            if (volume.isUnusableClone()) {
                checkSourceExists(context, volume);
            } else {
                LargeRestore.checkNotRunning(volume);
                checkEmpty(context, volume);
            }
        }
        if (volume.cloning != null) {
            pins.releaseSourceOf(volume);
        }
        context.volumes().releaseName(volume);
        context.emigration().cancel(volume);
        if (volume.lentExtents > 0 || volume.isBeingCloned()) {
            pins.releaseAllButClones(volume);
            Tombstones.create(context, volume);
        } else {
            drop(context, borrowed, volume);
        }
        return volume.toProto();
    }

    /** Removes a volume by ranges of keys, in constant time. Replicas then delete its directory of extent files. */
    static void drop(VolumeContext context, BorrowedExtents borrowed, VolumeState volume) {
        for (Family family : List.of(
                Family.HEAD, Family.HISTORY, Family.DATA, Family.REFS, Family.PINS, Family.CHANGES, Family.VERSIONS)) {
            context.transaction().deleteRange(family, Keys.from(volume.id), Keys.to(volume.id));
        }
        context.leases().removeVolume(context.transaction(), volume.id);
        context.historyWindow().close(volume);
        context.changedVolumes().remove(volume.id);
        context.transaction()
                .deleteRange(Family.META, Keys.feedValues(volume.id, 0), Keys.feedValues(volume.id + 1, 0));
        context.transaction()
                .deleteRange(Family.META, Keys.versioning(volume.id, ""), Keys.versioning(volume.id + 1, ""));
        if (context.format() >= StoreFormat.FORMS) {
            context.transaction()
                    .deleteRange(
                            Family.META,
                            Keys.chunk(volume.id, ByteString.EMPTY),
                            Keys.chunk(volume.id + 1, ByteString.EMPTY));
        }
        context.transaction().delete(Family.META, Keys.volume(volume.id));
        context.volumes().remove(volume);
        context.referenced().removeIf(extent -> extent.volumeId() == volume.id);
        context.released().removeIf(extent -> extent.volumeId() == volume.id);
        context.droppedVolumes().add(volume.id);
        borrowed.borrowerDeleted(volume);
        volume.placements.groups().forEach(group -> context.outbox().releaseAll(group, volume.ownerId));
    }

    private static void checkSourceExists(VolumeContext context, VolumeState clone) {
        VolumeState source = context.volumes().byId(clone.cloning.getSourceId());
        if (source != null && source.tombstone != null) {
            throw notEmpty("volume '" + clone.spec.getName()
                    + "' is an unfinished clone, and all that is left of deleted volume '" + source.spec.getName()
                    + "'; let it finish, or force the deletion");
        }
    }

    private static void checkEmpty(VolumeContext context, VolumeState volume) {
        String name = "volume '" + volume.spec.getName() + "'";
        if (volume.entries > 0) {
            throw notEmpty(name + " holds " + volume.entries + " entries; delete them first, or force the deletion");
        }
        if (volume.noncurrentVersions > 0) {
            throw notEmpty(name + " keeps " + volume.noncurrentVersions
                    + " versions of entries that were replaced or deleted; remove them first, or force the deletion");
        }
        if (volume.historyEntries > 0 && volume.hasSnapshots(context.leaseMs())) {
            throw notEmpty("snapshots of " + name + " keep entries that were deleted or replaced;"
                    + " delete the snapshots first, or force the deletion");
        }
        if (volume.historyEntries > 0 && volume.horizon != null) {
            throw notEmpty("the history window of " + name + " keeps entries that were deleted;"
                    + " set the window to 0 first, or force the deletion");
        }
    }

    private static Refusal notEmpty(String message) {
        return Refusal.of(ErrorCode.ERROR_CODE_NOT_EMPTY, message);
    }

    private static void checkNotLocked(VolumeContext context, VolumeState volume) {
        if (volume.legalHolds > 0) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_LOCKED,
                    "volume '" + volume.spec.getName() + "' holds " + volume.legalHolds
                            + " versions under legal hold: end the holds first");
        }
        if (volume.complianceUntilMs > context.timeMs()) {
            throw Refusal.because(
                    RefusalReason.REFUSAL_REASON_VOLUME_RETAINED, volume.spec.getName(), volume.complianceUntilMs);
        }
    }
}
