package io.moorage.node.raft.group;

import com.google.common.base.Strings;
import com.google.common.collect.Maps;
import io.moorage.node.rpc.PeerClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Barrier;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CurrentTermResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.NullMarked;

/** A replica on this node and its peers, as {@link TimeCorrection} and {@link FormatUpgrade} see them. Its methods throw GROUP_NOT_FOUND. */
@NullMarked
public record LedGroup(LocalGroups groups, PeerClient peers, UUID id) implements TimeCorrection.Group {
    @Override
    public long timeMs() {
        return groups.replica(id).store().position().timeMs();
    }

    @Override
    public boolean hasPeakTime() {
        return groups.replica(id).store().hasPeakTime();
    }

    @Override
    public CompletableFuture<List<Long>> otherClocksMs() {
        return askOthers()
                .thenApply(answers -> answers.values().stream()
                        .map(answer ->
                                answer.map(CurrentTermResponse::getClockMs).orElse(0L))
                        .toList());
    }

    /** Returns the answers of the other members by their ids; empty for one that is silent for a second. Never fails. */
    CompletableFuture<Map<String, Optional<CurrentTermResponse>>> askOthers() {
        Map<String, CompletableFuture<Optional<CurrentTermResponse>>> answers = new TreeMap<>();
        for (RaftPeer member : groups.division(id).getRaftConf().getAllPeers()) {
            String nodeId = member.getId().toString();
            if (!nodeId.equals(groups.nodeId())) {
                answers.put(
                        nodeId,
                        peers.currentTerm(nodeId, Strings.nullToEmpty(member.getClientAddress()), GroupId.bytes(id)));
            }
        }
        return CompletableFuture.allOf(answers.values().toArray(CompletableFuture[]::new))
                .thenApply(all -> Maps.transformValues(answers, CompletableFuture::join));
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The next run proposes it again.
    public void propose(Barrier barrier) {
        groups.propose(id, Command.newBuilder().setBarrier(barrier).build());
    }
}
