package io.moorage.protocol.stripe;

import io.moorage.protocol.bulk.BulkChannel;
import io.moorage.protocol.bulk.BulkRead;
import io.moorage.protocol.stripe.Shards.Outlook;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReadExtentsRequest;
import io.moorage.protocol.v1.Redundancy;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Reaches the shards of one owner in a striped group over bulk connections.
 *
 * @param request group_id, volume_id and background
 * @param addresses by slot; empty for a slot that must not be asked
 * @param isIncomplete whether the member of a slot is known to lack shards
 */
@NullMarked
public record MemberShards(
        ReadExtentsRequest request,
        List<String> addresses,
        Function<String, BulkChannel> channels,
        IntPredicate isIncomplete)
        implements Shards {
    /** Returns the address of each slot: that of its owner, or else of its successor. It is empty if neither is among the members. */
    public static List<String> addresses(Redundancy redundancy, List<Member> members) {
        return redundancy.getSlotsList().stream()
                .map(slot -> Stream.of(slot.getOwner(), slot.getSuccessor())
                        .flatMap(id -> members.stream()
                                .filter(member ->
                                        !id.isEmpty() && member.getNodeId().equals(id)))
                        .map(Member::getServiceAddress)
                        .findFirst()
                        .orElse(""))
                .toList();
    }

    @Override
    public Outlook outlook(int slot) {
        if (slot >= addresses.size() || addresses.get(slot).isEmpty()) {
            return Outlook.EXCLUDED;
        }
        BulkChannel channel = channels.apply(addresses.get(slot));
        if (!channel.isConnected()) {
            return Outlook.AWAY;
        }
        return channel.wasSlowLately() || isIncomplete.test(slot) ? Outlook.DOUBTFUL : Outlook.GOOD;
    }

    @Override
    public BulkRead read(int slot, Extent range) {
        return new BulkRead(
                channels.apply(addresses.get(slot)),
                request.toBuilder().addRanges(range).build());
    }

    @Override
    public void noteSlow(int slot) {
        channels.apply(addresses.get(slot)).noteSlow();
    }
}
