package io.moorage.client.cluster;

import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.stripe.MemberShards;
import io.moorage.protocol.v1.Slot;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The slots of a striped group, and which of them have all their shards. A new group has no slots until it stores its redundancy. */
@NullMarked
public record GroupShards(GroupSnapshot group, ErasureCode code) {
    public List<Slot> slots() {
        return group.description().getRedundancy().getSlotsList();
    }

    /** Returns the service address of each slot; empty for one without a member. */
    public List<String> addresses() {
        return MemberShards.addresses(group.description().getRedundancy(), group.members());
    }

    /** Whether a member reports that it has all shards of a slot. */
    public boolean has(String nodeId, int slot) {
        return group.memberIds().contains(nodeId)
                && group.is(ReplicaHealth.HEALTHY, nodeId)
                && group.replica(nodeId)
                        .filter(replica -> replica.hasSlot() && replica.getSlot() == slot)
                        .isPresent();
    }

    /** Whether the owner or the successor of a slot has all its shards. */
    public boolean isComplete(int slot) {
        return slot < slots().size()
                && (has(slots().get(slot).getOwner(), slot)
                        || has(slots().get(slot).getSuccessor(), slot));
    }

    public int countComplete() {
        return (int) IntStream.range(0, code.width()).filter(this::isComplete).count();
    }

    public boolean areAllComplete() {
        return countComplete() == code.width();
    }

    /** Whether the complete slots alone give all bytes. */
    public boolean hasEnough() {
        return isEmpty() || countComplete() >= code.data();
    }

    /** Whether the group holds no extents. */
    public boolean isEmpty() {
        return group.leader().filter(leader -> leader.getExtentOwners() == 0).isPresent();
    }

    /** Whether all slots are complete, except perhaps one that this node owns or is to take over. */
    public boolean areCompleteBeside(String nodeId) {
        return IntStream.range(0, slots().size())
                .allMatch(i -> isComplete(i)
                        || slots().get(i).getOwner().equals(nodeId)
                        || slots().get(i).getSuccessor().equals(nodeId));
    }

    /** Whether a node owns a slot. It need not be a member. */
    public boolean isOwner(String nodeId) {
        return slots().stream().anyMatch(slot -> slot.getOwner().equals(nodeId));
    }

    /** Explains in a clause that the group's data lacks shards; empty if it has all, or if there is no data. */
    public Optional<String> problem() {
        return isEmpty() || areAllComplete()
                ? Optional.empty()
                : Optional.of(countComplete() + " of its " + code.width() + " shards are complete, and reads need "
                        + code.data());
    }
}
