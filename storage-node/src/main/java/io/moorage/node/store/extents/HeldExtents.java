package io.moorage.node.store.extents;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.ExtentRecord;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.ReleaseExtents;
import java.util.ArrayList;
import java.util.List;

/**
 * Extents that this group stores as a data group, for volumes whose home group is another one. They have records like those of the
 * group's own extents, under the owner's id. So replicas copy, verify and free them in the same way.
 */
public final class HeldExtents {
    private final ExtentContext context;

    public HeldExtents(ExtentContext context) {
        this.context = context;
    }

    public void hold(HoldExtents hold) {
        boolean referenced =
                hold.getReferencedInAnyFormat() || hold.getReferenced() && context.format() >= StoreFormat.CLOSING;
        if (!referenced && hold.getExtentsCount() > 0) {
            context.checkOpen();
        }
        StoredRedundancy.checkTakes(context.transaction(), hold);
        ExtentOwner claimed = hold.getOwner();
        ExtentOwner owner = owner(context.transaction(), claimed.getId());
        if (owner == null) {
            owner = claimed.toBuilder().clearExtents().clearStoredBytes().build();
        } else if (owner.getVolumeId() != claimed.getVolumeId()
                || !owner.getVolumeName().equals(claimed.getVolumeName())) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_CONFLICT,
                    "this group stores extents of volume '" + owner.getVolumeName()
                            + "' under the same owner id as those of '" + claimed.getVolumeName()
                            + "'; store them in another group");
        } else if (claimed.getMigrations() > owner.getMigrations()) {
            owner = owner.toBuilder()
                    .setHomeGroupId(claimed.getHomeGroupId())
                    .setMigrations(claimed.getMigrations())
                    .build();
        }
        for (int i = 0; i < hold.getExtentsCount(); i++) {
            Extent extent = hold.getExtents(i);
            byte[] key = Keys.extent(owner.getId(), extent.getIdHigh(), extent.getIdLow());
            byte[] known = context.transaction().get(Family.REFS, key);
            Invariant.check(
                    known == null || ExtentRecord.parse(known).describes(extent),
                    "extent %016x%016x is held again with another content",
                    extent.getIdHigh(),
                    extent.getIdLow());
            if (known == null) {
                long heldAtMs = referenced ? 0 : context.timeMs();
                ExtentRecord record = ExtentRecord.held(extent.getStoredLength(), extent.getCrc32C(), heldAtMs);
                context.transaction().put(Family.REFS, key, record.toBytes());
                owner = owner.toBuilder()
                        .setExtents(owner.getExtents() + 1)
                        .setStoredBytes(owner.getStoredBytes() + record.length())
                        .build();
            }
            ExtentRef ref = ref(owner.getId(), extent.getIdHigh(), extent.getIdLow(), extent);
            if (hold.hasSource()) {
                // Also if it is known: a replica that was restarted has forgotten where to copy it from.
                context.copies()
                        .add(new ExtentCopy(
                                ref,
                                hold.getSource().getGroupId(),
                                hold.getSource().getExtents(i),
                                hold.getSource().getAddressesList()));
            } else if (known == null) {
                context.referenced().add(ref);
            }
        }
        put(owner);
    }

    public void release(ReleaseExtents release) {
        ExtentOwner owner = owner(context.transaction(), release.getOwnerId());
        if (owner == null) {
            return;
        }
        if (release.getAll()) {
            context.transaction().deleteRange(Family.REFS, Keys.from(owner.getId()), Keys.to(owner.getId()));
            context.transaction().delete(Family.META, Keys.owner(owner.getId()));
            context.droppedVolumes().add(owner.getId());
            return;
        }
        ExtentOwner.Builder rest = owner.toBuilder();
        for (Extent extent : release.getExtentsList()) {
            byte[] key = Keys.extent(owner.getId(), extent.getIdHigh(), extent.getIdLow());
            byte[] value = context.transaction().get(Family.REFS, key);
            ExtentRecord record = value == null ? null : ExtentRecord.parse(value);
            boolean isDue =
                    record != null && (release.getHeldBeforeMs() == 0 || record.heldAtMs() < release.getHeldBeforeMs());
            if (isDue) {
                context.transaction().delete(Family.REFS, key);
                context.released()
                        .add(new ExtentRef(
                                owner.getId(),
                                extent.getIdHigh(),
                                extent.getIdLow(),
                                record.length(),
                                record.crc32c()));
                rest.setExtents(rest.getExtents() - 1).setStoredBytes(rest.getStoredBytes() - record.length());
            }
        }
        put(rest.build());
    }

    private void put(ExtentOwner owner) {
        Invariant.check(
                owner.getExtents() >= 0
                        && owner.getStoredBytes() >= 0
                        && (owner.getExtents() > 0 || owner.getStoredBytes() == 0),
                "volume %s owns %d extents with %d bytes in this group",
                owner.getVolumeName(),
                owner.getExtents(),
                owner.getStoredBytes());
        if (owner.getExtents() == 0) {
            context.transaction().delete(Family.META, Keys.owner(owner.getId()));
        } else {
            context.transaction().put(Family.META, Keys.owner(owner.getId()), owner.toByteArray());
        }
    }

    private static ExtentRef ref(long owner, long high, long low, Extent extent) {
        return new ExtentRef(owner, high, low, extent.getStoredLength(), extent.getCrc32C());
    }

    private static ExtentOwner owner(KeyValueReader reader, long id) {
        byte[] value = reader.get(Family.META, Keys.owner(id));
        return value == null ? null : parse(value);
    }

    private static ExtentOwner parse(byte[] value) {
        return Invariant.parse("an owner of extents", ExtentOwner.parser(), value);
    }

    public static List<ExtentOwner> owners(KeyValueReader reader) {
        List<ExtentOwner> owners = new ArrayList<>();
        try (Cursor cursor = reader.range(Family.META, Keys.OWNER_FROM, Keys.OWNER_TO)) {
            for (; cursor.valid(); cursor.next()) {
                owners.add(parse(cursor.value()));
            }
        }
        return owners;
    }

    /**
     * An extent that this group shall have, and another group has.
     *
     * @param source owner_id and id of the extent in the other group
     * @param addresses of the storage nodes that have it
     */
    public record ExtentCopy(ExtentRef extent, ByteString group, Extent source, List<String> addresses) {}
}
