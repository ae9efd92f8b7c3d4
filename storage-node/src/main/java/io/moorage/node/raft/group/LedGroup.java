package io.moorage.node.raft.group;

import com.google.common.base.Strings;
import io.moorage.node.replica.Replica;
import io.moorage.node.rpc.PeerClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Barrier;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CurrentTermResponse;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** A replica on this node and its peers, as {@link TimeCorrection} sees them. Its methods throw GROUP_NOT_FOUND. */
@NullMarked
public record LedGroup(LocalGroups groups, PeerClient peers, UUID id) implements TimeCorrection.Group {
    @Override
    public long timeMs() {
        return groups.replica(id).store().position().timeMs();
    }

    @Override
    public boolean hasPeakTime() {
        try (Replica.Reading reading = groups.replica(id).readNow()) {
            return reading.view().hasPeakTime();
        }
    }

    @Override
    public CompletableFuture<List<Long>> otherClocksMs() {
        List<CompletableFuture<Long>> clocks = groups.division(id).getRaftConf().getAllPeers().stream()
                .filter(member -> !member.getId().toString().equals(groups.nodeId()))
                .map(member -> peers.currentTerm(
                                member.getId().toString(),
                                Strings.nullToEmpty(member.getClientAddress()),
                                GroupId.bytes(id))
                        .thenApply(answer ->
                                answer.map(CurrentTermResponse::getClockMs).orElse(0L)))
                .toList();
        return CompletableFuture.allOf(clocks.toArray(CompletableFuture[]::new))
                .thenApply(all -> clocks.stream().map(CompletableFuture::join).toList());
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The next run proposes it again.
    public void propose(Barrier barrier) {
        groups.propose(id, Command.newBuilder().setBarrier(barrier).build());
    }
}
