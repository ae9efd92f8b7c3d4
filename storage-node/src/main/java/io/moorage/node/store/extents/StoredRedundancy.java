package io.moorage.node.store.extents;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.HoldExtents;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.SetRedundancy;
import io.moorage.protocol.v1.Slot;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The record that says how a group keeps bytes, and the rules that follow from it for a striped group. */
@NullMarked
public final class StoredRedundancy {
    private StoredRedundancy() {}

    /** Returns the default instance if the group has stored none. */
    public static Redundancy read(KeyValueReader reader) {
        byte[] value = reader.get(Family.META, Keys.REDUNDANCY);
        return value == null
                ? Redundancy.getDefaultInstance()
                : Invariant.parse("the redundancy", Redundancy.parser(), value);
    }

    public static void set(ExtentContext context, SetRedundancy command) {
        Redundancy present = read(context.transaction());
        Redundancy next = command.getNext();
        checkShape(next);
        if (!present.equals(command.getExpected())) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_PRECONDITION_FAILED, "the redundancy of the group has changed; look again");
        }
        boolean isSameKind =
                present.getDataShards() == next.getDataShards() && present.getParityShards() == next.getParityShards();
        if (!isSameKind && !present.equals(Redundancy.getDefaultInstance())) {
            throw Refusal.invalid("the erasure code of a group cannot change; move the extents to another group");
        }
        if (!isSameKind
                && (context.volumes().all().iterator().hasNext()
                        || !HeldExtents.owners(context.transaction()).isEmpty())) {
            throw Refusal.of(ErrorCode.ERROR_CODE_NOT_EMPTY, "only an empty group can become striped");
        }
        context.transaction().put(Family.META, Keys.REDUNDANCY, next.toByteArray());
    }

    private static void checkShape(Redundancy next) {
        int width = next.getDataShards() + next.getParityShards();
        boolean isValid = next.getCopies() > 0
                ? next.getDataShards() == 0 && next.getParityShards() == 0
                : next.getCopies() == 0 && ErasureCode.isValid(next.getDataShards(), next.getParityShards());
        if (!isValid || next.getSlotsCount() != width) {
            throw Refusal.invalid("a redundancy needs copies, or an erasure code with a slot for each shard");
        }
        Set<String> nodes = new HashSet<>();
        for (Slot slot : next.getSlotsList()) {
            if (slot.getOwner().isEmpty()
                    || !nodes.add(slot.getOwner())
                    || (!slot.getSuccessor().isEmpty() && !nodes.add(slot.getSuccessor()))) {
                throw Refusal.invalid("each slot needs an owner, and no node may have two slots");
            }
        }
    }

    public static void checkTakesVolumes(KeyValueReader reader) {
        if (read(reader).getDataShards() > 0) {
            throw Refusal.invalid("the group is striped and holds no volumes; use a group of copies");
        }
    }

    /** A striped group takes only extents that another group has, or that it had itself. */
    static void checkTakes(KeyValueReader reader, HoldExtents hold) {
        if (hold.getExtentsCount() == 0 || read(reader).getDataShards() == 0) {
            return;
        }
        if (!hold.hasSource() && !hold.getReferenced()) {
            throw Refusal.invalid("the group is striped and takes no uploads; use a group of copies");
        }
        for (Extent extent : hold.getExtentsList()) {
            if (extent.getIdLow() != ErasureCode.extentIdLow(extent.getIdLow())
                    || extent.getStoredLength() < ErasureCode.MIN_EXTENT_BYTES) {
                throw Refusal.invalid("an extent in a striped group needs an id that ends with four zero bits, and "
                        + ErasureCode.MIN_EXTENT_BYTES + " bytes or more");
            }
        }
    }
}
