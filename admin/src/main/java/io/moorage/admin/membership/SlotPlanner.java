package io.moorage.admin.membership;

import io.moorage.admin.membership.MembershipStep.StoreRedundancy;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupShards;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.Slot;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Gives the slots of a striped group to its members. {@link MembershipPlanner} adds and removes these. Pure.
 *
 * <pre>
 *   lost member:     it leaves -> a new one joins -> becomes the successor -> rebuilds the shards from k others -> owns the slot
 *   planned move:    a new one joins -> becomes the successor -> copies the shards -> the owner leaves -> the successor owns the slot
 * </pre>
 *
 * <p>An owner keeps its slot until its successor has all shards, also if it has left the group. So its disk can come back at any time.
 */
@NullMarked
record SlotPlanner(GroupShards shards, ClusterSnapshot cluster) {
    /** Returns a node that answers, and has left the group with its slot: after a silence, a recovery, or with a damaged log. */
    Optional<NodeReport> returningOwner() {
        return slotsWhere(slot -> !shards.isEmpty() && !isMember(slot.getOwner()))
                .flatMap(i -> cluster.node(ownerOf(i)).stream())
                .findFirst();
    }

    /** Empty unless too few owners are members to rebuild the shards of the others. */
    Optional<MembershipStep> waitForOwners() {
        long owners = slotsWhere(slot -> isMember(slot.getOwner())).count();
        return shards.isEmpty() || owners >= shards.code().data()
                ? Optional.empty()
                : Optional.of(new MembershipStep.Blocked(
                        shards.group().id(),
                        owners + " members have their shards, too few to decode its data; bring back the disks of other"
                                + " members, or delete the files that `moorage fsck` names"));
    }

    private boolean isMember(String nodeId) {
        return shards.group().memberIds().contains(nodeId);
    }

    /**
     * Returns the next change of the slots; empty if every member has the right one.
     *
     * @param leavesFirst orders the owners by which of them should give its slot to a surplus member
     */
    Optional<MembershipStep> next(Comparator<String> leavesFirst) {
        if (shards.slots().isEmpty()) {
            return first();
        }
        for (int i = 0; i < shards.slots().size(); i++) {
            Slot slot = shards.slots().get(i);
            String successor = slot.getSuccessor();
            if (!successor.isEmpty() && !isMember(successor)) {
                return assign(i, slot.getOwner(), "", successor + " has left before it took over slot " + i);
            }
            if (shards.has(successor, i) && !isMember(slot.getOwner())) {
                return assign(i, successor, "", successor + " takes over slot " + i + " from " + slot.getOwner());
            }
        }
        Optional<String> spare = shards.group().memberIds().stream()
                .filter(id -> !shards.isOwner(id) && !standsInForOwner(id))
                .min(Comparator.comparing(this::isSuccessor));
        if (spare.isEmpty()) {
            return Optional.empty();
        }
        // An owner that answers may join again with its shards.
        Optional<Integer> vacant = slotsWhere(slot ->
                        !isMember(slot.getOwner()) && slot.getSuccessor().isEmpty())
                .min(Comparator.comparing(i -> cluster.node(ownerOf(i)).isPresent()));
        if (vacant.isPresent()) {
            return assign(
                    vacant.get(),
                    ownerOf(vacant.get()),
                    spare.get(),
                    spare.get() + " is to rebuild slot " + vacant.get() + " of " + ownerOf(vacant.get()));
        }
        if (slotsWhere(slot -> !slot.getSuccessor().isEmpty()).findAny().isPresent()) {
            return Optional.empty();
        }
        int leaving = slotsWhere(slot -> true)
                .min(Comparator.comparing(this::ownerOf, leavesFirst))
                .orElseThrow();
        return assign(
                leaving,
                ownerOf(leaving),
                spare.get(),
                spare.get() + " is to take over slot " + leaving + " from " + ownerOf(leaving));
    }

    private Optional<MembershipStep> first() {
        GroupSnapshot group = shards.group();
        ErasureCode code = shards.code();
        if (group.members().size() < code.width() || !group.hasServedFormat()) {
            return Optional.empty();
        }
        Redundancy.Builder next =
                Redundancy.newBuilder().setDataShards(code.data()).setParityShards(code.parity());
        group.memberIds().stream()
                .limit(code.width())
                .forEach(id -> next.addSlotsBuilder().setOwner(id));
        return Optional.of(new StoreRedundancy(
                group.id(),
                Redundancy.getDefaultInstance(),
                next.build(),
                "it is a new group of the erasure code " + code));
    }

    /** Returns an owner that may leave, because its successor has all its shards. If it works, no other shard may be missing. */
    Optional<String> replacedOwner() {
        return IntStream.range(0, shards.slots().size())
                .filter(i -> shards.has(shards.slots().get(i).getSuccessor(), i))
                .filter(i -> shards.areAllComplete() || !shards.has(ownerOf(i), i))
                .mapToObj(this::ownerOf)
                .filter(this::isMember)
                .findFirst();
    }

    /** Whether a member is the successor of an owner that lacks shards, so that it may have the only ones. */
    private boolean standsInForOwner(String nodeId) {
        return slotsWhere(slot -> slot.getSuccessor().equals(nodeId)).anyMatch(i -> !shards.has(ownerOf(i), i));
    }

    private boolean isSuccessor(String nodeId) {
        return shards.slots().stream().anyMatch(slot -> slot.getSuccessor().equals(nodeId));
    }

    private String ownerOf(int slot) {
        return shards.slots().get(slot).getOwner();
    }

    private Stream<Integer> slotsWhere(Predicate<Slot> condition) {
        return IntStream.range(0, shards.slots().size())
                .filter(i -> condition.test(shards.slots().get(i)))
                .boxed();
    }

    /** A successor that gets another slot gives up its first. */
    private Optional<MembershipStep> assign(int slot, String owner, String successor, String why) {
        Redundancy present = shards.group().description().getRedundancy();
        Redundancy.Builder next = present.toBuilder();
        next.getSlotsBuilderList().stream()
                .filter(each -> each.getSuccessor().equals(successor))
                .forEach(Slot.Builder::clearSuccessor);
        next.setSlots(slot, Slot.newBuilder().setOwner(owner).setSuccessor(successor));
        return Optional.of(new StoreRedundancy(shards.group().id(), present, next.build(), why));
    }
}
