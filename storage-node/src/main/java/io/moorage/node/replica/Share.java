package io.moorage.node.replica;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.Slot;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a replica stores of each extent of its group: a copy, or the shard of its slot.
 *
 * @param code null in a group of copies
 * @param slot -1 in a group of copies, and for a member of a striped group that has none
 */
@NullMarked
record Share(@Nullable ErasureCode code, int slot) {
    static Share of(UUID group, String nodeId, Redundancy redundancy) {
        ErasureCode code = ErasureCode.of(new GroupId(group)).orElse(null);
        for (int i = 0; code != null && i < redundancy.getSlotsCount(); i++) {
            Slot slot = redundancy.getSlots(i);
            if (slot.getOwner().equals(nodeId) || slot.getSuccessor().equals(nodeId)) {
                return new Share(code, i);
            }
        }
        return new Share(code, -1);
    }

    boolean isNothing() {
        return code != null && slot < 0;
    }

    /** Returns the key under which the extent store has this share of an extent. */
    ExtentKey keyOf(ExtentKey extent) {
        return code == null
                ? extent
                : new ExtentKey(extent.volume(), extent.high(), ErasureCode.shardIdLow(extent.low(), slot));
    }

    /** Returns the extent to which a key of the extent store belongs, also if it is a shard of another slot. */
    ExtentKey extentOf(ExtentKey stored) {
        return code == null
                ? stored
                : new ExtentKey(stored.volume(), stored.high(), ErasureCode.extentIdLow(stored.low()));
    }

    /** Returns the length of this share of an extent. A short extent has no bytes for some data shards. */
    int bytesOf(ExtentRef extent) {
        if (code == null) {
            return extent.storedLength();
        }
        return slot < 0 ? 0 : code.shardBytes(code.shardIn(slot, extent.idHigh()), extent.storedLength());
    }
}
