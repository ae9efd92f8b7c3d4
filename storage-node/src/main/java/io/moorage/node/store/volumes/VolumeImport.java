package io.moorage.node.store.volumes;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.v1.Activation;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ImportProgress;
import io.moorage.protocol.v1.ImportRecords;
import io.moorage.protocol.v1.RecordChange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The target's side of an {@link Emigration}: stores the records as they come, and serves the volume after the last command. Until then the
 * volume has no record of its own here, so that nothing else interprets or changes its records.
 *
 * <p>The target has no other volumes. The volume can therefore keep its id, and the group can take over the source's versions and clocks.
 */
public final class VolumeImport {
    private VolumeImport() {}

    public static Optional<ImportProgress> progress(KeyValueReader reader) {
        return Optional.ofNullable(reader.get(Family.META, Keys.IMPORT))
                .map(record -> Invariant.parse("the progress of an import", ImportProgress.parser(), record));
    }

    public static boolean isComplete(KeyValueReader reader) {
        return reader.get(Family.META, Keys.IMPORTED) != null;
    }

    /** @throws Refusal UNAVAILABLE during an import */
    static void checkNone(VolumeContext context) {
        if (progress(context.transaction()).isPresent()) {
            throw Refusal.of(ErrorCode.ERROR_CODE_UNAVAILABLE, "a volume is migrating to this group; use another one");
        }
    }

    public static void apply(VolumeContext context, ImportRecords command) {
        check(context, command);
        Transaction transaction = context.transaction();
        if (!command.hasNext()) {
            discard(context, command.getExpected().getVolumeId());
            return;
        }
        // Not only at the activation: sessions are evicted in the order of their versions.
        context.continueAfter(command.getSourceVersion());
        boolean hasSessions = false;
        for (RecordChange change : command.getChangesList()) {
            Family family = Family.values()[change.getFamily()];
            byte[] key = change.getKey().toByteArray();
            switch (change.getChangeCase()) {
                case VALUE -> transaction.put(family, key, change.getValue().toByteArray());
                case DELETE_TO ->
                    transaction.deleteRange(family, key, change.getDeleteTo().toByteArray());
                case CHANGE_NOT_SET -> transaction.delete(family, key);
            }
            hasSessions |= family == Family.SESSIONS;
        }
        if (hasSessions) {
            context.sessions().reload(transaction);
        }
        if (command.hasActivation()) {
            activate(context, command.getActivation());
        } else {
            transaction.put(Family.META, Keys.IMPORT, command.getNext().toByteArray());
            context.volumes().redirect(command.getNext().getVolumeId(), ByteString.EMPTY);
        }
    }

    private static void check(VolumeContext context, ImportRecords command) {
        Optional<ImportProgress> expected =
                command.hasExpected() ? Optional.of(command.getExpected()) : Optional.empty();
        if (!context.volumes().isEmpty()) {
            throw conflict("it has volumes");
        }
        if (isComplete(context.transaction())) {
            // The volume was deleted here. The sealed copy must not come back, because its extents are freed.
            throw conflict("it has served the volume before");
        }
        if (!progress(context.transaction()).equals(expected)) {
            throw conflict("another command has continued its import");
        }
        if (command.hasExpected()
                && command.hasNext()
                && command.getExpected().getVolumeId() != command.getNext().getVolumeId()) {
            throw conflict("it still has records of another one");
        }
        if (command.hasActivation() && command.getActivation().getStoreFormat() != context.format()) {
            throw conflict("it has store format " + context.format() + ", and the source has "
                    + command.getActivation().getStoreFormat() + "; finish the upgrade of all storage nodes");
        }
        List<Keys.Range> ranges =
                new ArrayList<>(Keys.rangesOf(command.getNext().getVolumeId()));
        ranges.add(VolumeExport.SESSIONS);
        for (RecordChange change : command.getChangesList()) {
            boolean isOfVolume = ranges.stream()
                    .anyMatch(range -> range.family().ordinal() == change.getFamily()
                            && range.contains(range.family(), change.getKey().toByteArray())
                            && Arrays.compareUnsigned(change.getDeleteTo().toByteArray(), range.to()) <= 0);
            if (!isOfVolume) {
                throw Refusal.invalid("changes has a record that is not of volume "
                        + command.getNext().getVolumeId());
            }
        }
    }

    private static void discard(VolumeContext context, long volume) {
        Keys.rangesOf(volume)
                .forEach(range -> context.transaction().deleteRange(range.family(), range.from(), range.to()));
        end(context, volume);
    }

    private static void activate(VolumeContext context, Activation activation) {
        context.setTimeMs(Math.max(context.timeMs(), activation.getTimeMs()));
        context.setLeaseMs(activation.getLeaseMs());
        VolumeState volume = context.volumes().load(context.transaction(), activation.getVolume());
        volume.spec = volume.spec.toBuilder().setDedicated(true).build();
        volume.dirty = true;
        context.leases().load(context.transaction(), volume.id);
        // The source may have raised its format after the seal.
        context.treeBuild().applySpec(volume);
        context.transaction().put(Family.META, Keys.IMPORTED, new byte[0]);
        end(context, volume.id);
    }

    private static void end(VolumeContext context, long volume) {
        context.transaction().delete(Family.META, Keys.IMPORT);
        context.volumes().endRedirect(volume);
    }

    private static Refusal conflict(String why) {
        return Refusal.of(ErrorCode.ERROR_CODE_CONFLICT, "this group cannot take the volume: " + why);
    }
}
