package io.moorage.node.raft.ratis;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps Ratis from electing a member that is still replaying its log, as after a restart: a leader serves nothing until it has
 * applied its whole log ({@code docs/development/design/recovery.md}). Ratis looks only at logs and priorities.
 *
 * <table>
 * <caption>How a replaying member would become the leader</caption>
 * <tr><th>Ratis</th><th>here</th></tr>
 * <tr><td>a leader transfers its leadership, also by itself to the preferred member</td><td>the member refuses, and the leader
 *     stays</td></tr>
 * <tr><td>the member's election timer fires first</td><td>it asks for no pre-votes for {@value #DEFERRED_TIMEOUTS} election
 *     timeouts</td></tr>
 * <tr><td>the preferred member refuses its vote to all others with the same log</td><td>it votes for them</td></tr>
 * </table>
 *
 * <p>Without a leader nothing is committed, so a replay may need a leader to end. Therefore the deferral is bounded, and does not apply
 * to the elections of {@code LeaderWatch}, which chooses a replaying member if there is no better one. Thread-safe.
 */
@NullMarked
public final class ReplayGuard implements InvocationHandler {
    /** A cold JVM applies so many log entries in about 0.1 s. */
    private static final int ENTRIES_PER_STEP = 128;

    private static final int DEFERRED_TIMEOUTS = 4;
    private static final String REPLAYING = " is still replaying its log";

    private final RaftServer server;

    private ReplayGuard(RaftServer server) {
        this.server = server;
    }

    /** Returns a proxy of the server for Ratis' transport. */
    static RaftServer guard(RaftServer server) {
        return (RaftServer) Proxy.newProxyInstance(
                ReplayGuard.class.getClassLoader(), new Class<?>[] {RaftServer.class}, new ReplayGuard(server));
    }

    /** Returns how much of its log a member has yet to apply, in steps of {@value #ENTRIES_PER_STEP} entries; 0 unless it is replaying. */
    public static long backlogSteps(long lastLogIndex, long appliedIndex) {
        return Math.max(0, lastLogIndex - appliedIndex) / ENTRIES_PER_STEP;
    }

    /** Whether a leadership transfer failed because its target is replaying. Ratis reports the cause only as text. */
    public static boolean isRefusal(RaftClientReply transfer) {
        return !transfer.isSuccess() && String.valueOf(transfer.getException()).contains(REPLAYING);
    }

    private static boolean isReplaying(RaftServer.Division division) {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        return last != null && backlogSteps(last.getIndex(), division.getInfo().getLastAppliedIndex()) > 0;
    }

    /** Throws if this member, a candidate, should leave the election to the others for now. */
    static void checkPreVote(RaftServer.Division division) throws IOException {
        long leaderlessMs =
                division.getInfo().getRoleInfoProto().getCandidateInfo().getLastLeaderElapsedTimeMs();
        if (isReplaying(division)
                && leaderlessMs
                        < (long) DEFERRED_TIMEOUTS * division.properties().minRpcTimeoutMs()) {
            throw new IOException(division.getId() + REPLAYING + ", and leaves the election to the other members");
        }
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("requestVote")) {
            return vote((RequestVoteRequestProto) arguments[0]);
        }
        if (method.getName().equals("startLeaderElection")) {
            RaftServer.Division division =
                    division(((StartLeaderElectionRequestProto) arguments[0]).getServerRequest());
            if (isReplaying(division)) {
                // An error ends the transfer at once (FailedTransfers). After a negative reply the leader would refuse
                // writes until the transfer times out.
                throw new IOException(division.getId() + REPLAYING);
            }
        }
        try {
            return method.invoke(server, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    /**
     * Votes by Raft's rule alone (§5.4.1) where Ratis would refuse because of this member's priority. That holds for pre-votes while
     * this member replays, and for all real votes: the replay may have ended since it agreed to the election.
     */
    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        RaftServer.Division division = division(request.getServerRequest());
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        RaftPeer candidate = division.getRaftConf()
                .getPeer(RaftPeerId.valueOf(request.getServerRequest().getRequestorId()));
        boolean concedes = last != null
                && last.equals(TermIndex.valueOf(request.getCandidateLastEntry()))
                && candidate != null
                && candidate.getPriority() < division.getPeer().getPriority()
                && (!request.getPreVote() || isReplaying(division));
        if (!concedes) {
            return server.requestVote(request);
        }
        // Ratis compares priorities only if the logs are equal.
        RequestVoteRequestProto.Builder longer = request.toBuilder();
        longer.getCandidateLastEntryBuilder()
                .setIndex(request.getCandidateLastEntry().getIndex() + 1);
        RequestVoteReplyProto reply = server.requestVote(longer.build());
        // The vote must not count if an entry arrived meanwhile, which the candidate lacks. Entries that arrive after
        // the vote are not acknowledged (FollowerAppends).
        if (!TermIndex.valueOf(request.getCandidateLastEntry())
                .equals(division.getRaftLog().getLastEntryTermIndex())) {
            throw new IOException(division.getId() + " received log entries while it voted");
        }
        return reply;
    }

    private RaftServer.Division division(RaftRpcRequestProto request) throws IOException {
        RaftServer.Division division =
                server.getDivision(RaftGroupId.valueOf(request.getRaftGroupId().getId()));
        if (division.getInfo().getCurrentRole() == null || !division.getInfo().isAlive()) {
            throw new IOException(division.getMemberId() + " is not running");
        }
        return division;
    }
}
