package io.moorage.node.replica;

import io.moorage.node.extent.ExtentKey;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.StoreView;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Slot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The parts of a replica that {@link ReplicaAudit} and {@link ExtentRepair} work on. Each supplier gives the present one.
 *
 * @param members the group's other members
 * @param isWorking false when the replica is closed or has failed: background work then ends
 */
@NullMarked
record ReplicaParts(
        UUID group,
        ReplicaResources resources,
        Supplier<Share> share,
        Supplier<StoredShares> extents,
        Supplier<List<Member>> members,
        Supplier<GroupStore> store,
        Supplier<Replica.Reading> readNow,
        BooleanSupplier isWorking) {

    boolean lacks(Share present, ExtentRef extent) throws IOException {
        return present.bytesOf(extent) > 0 && !extents.get().contains(present.keyOf(MissingExtents.key(extent)));
    }

    /** Returns an extent as the state has it. */
    Optional<ExtentRef> find(ExtentKey key) {
        try (Replica.Reading reading = readNow.get()) {
            return reading.view().storedExtent(key.volume(), key.high(), key.low());
        }
    }

    /** A shard of another slot is needed until the replica has that of its own slot, and while the owner of that slot is no member. */
    boolean isNeeded(StoreView view, ExtentKey stored) {
        Share present = share.get();
        ExtentKey extent = present.extentOf(stored);
        try {
            return view.isReferenced(extent.volume(), extent.high(), extent.low())
                    && (present.keyOf(extent).equals(stored)
                            || !extents.get().contains(present.keyOf(extent))
                            || isOfVacantSlot(present, stored));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isOfVacantSlot(Share present, ExtentKey shard) {
        List<String> others = members.get().stream().map(Member::getNodeId).toList();
        List<Slot> slots = store.get().redundancy().getSlotsList();
        return IntStream.range(0, slots.size())
                .anyMatch(slot -> new Share(present.code(), slot)
                                .keyOf(present.extentOf(shard))
                                .equals(shard)
                        && !others.contains(slots.get(slot).getOwner()));
    }
}
