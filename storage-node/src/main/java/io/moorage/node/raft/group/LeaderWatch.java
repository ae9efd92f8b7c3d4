package io.moorage.node.raft.group;

import io.moorage.node.raft.ratis.ReplayGuard;
import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient.PreVote;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.PreVoteRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces lost leaders sooner than Ratis does, and by the member that can serve first
 * ({@code docs/development/design/recovery.md}, {@code docs/development/upstream/ratis.md#slow-failover}).
 *
 * <p><b>Detection.</b> A follower has lost its leader when it got no message from it for the election timeout, or when the leader's node
 * has refused connections for {@value #DOWN_RUNS} runs, as it does when its process has died. Time is counted in runs of this node's own
 * timer: a busy machine or a garbage collection, which delays the leader's messages, delays the timer as well.
 *
 * <p><b>Idle groups.</b> While {@link #run} finds nothing, it may be called less often. Such a run counts as several.
 *
 * <p><b>Agreement.</b> The follower asks the other members for their pre-votes. A member grants its own if it has lost the leader, too,
 * and would not be the better candidate. Candidates rank first by the length of their log, as Raft demands. Then comes how much of it they
 * still have to replay ({@link ReplayGuard}), as a leader serves nothing until it has applied its log; then being the preferred leader;
 * then the exact applied index.
 *
 * <p><b>Election.</b> If a majority grants its pre-votes and no member refuses, Ratis starts a normal election, whose votes alone decide.
 * A majority alone is not enough: of three members without a leader, the worst would agree to both others, which then split the vote. If
 * no leader is elected, Ratis' own timers start another election. Thread-safe.
 */
public final class LeaderWatch {
    /** Interval in which {@link #run} must be called. */
    public static final int PERIOD_MS = 100;

    private static final int DOWN_RUNS = 4;

    private static final Logger LOG = LoggerFactory.getLogger(LeaderWatch.class);

    private static final Comparator<PreVoteRequest> BETTER_CANDIDATE = Comparator.comparingLong(
                    PreVoteRequest::getLastLogTerm)
            .thenComparingLong(PreVoteRequest::getLastLogIndex)
            .thenComparingLong(member -> -ReplayGuard.backlogSteps(member.getLastLogIndex(), member.getAppliedIndex()))
            .thenComparingInt(PreVoteRequest::getPriority)
            .thenComparingLong(PreVoteRequest::getAppliedIndex)
            .thenComparing(PreVoteRequest::getNodeId);

    /** The other members' nodes. */
    public interface Members {
        /** Whether connections to a member fail. Does not block. */
        boolean isDown(RaftPeer member);

        /** Asks a member for its pre-vote. Never fails. */
        CompletableFuture<PreVote> preVote(RaftPeer member, PreVoteRequest candidate);
    }

    /** Starts an election with this node as the candidate. */
    public interface Elections {
        /** @see io.moorage.node.raft.ratis.RatisClient#startElection */
        boolean start(UUID group, long term, RaftPeerId lostLeader) throws IOException;
    }

    private final Supplier<Collection<UUID>> groups;
    private final Function<UUID, RaftServer.Division> divisions;
    private final Members members;
    private final Elections elections;
    private final Executor executor;
    private final LongSupplier nanoClock;
    private final int silentRuns;
    private final Map<UUID, Silence> silences = new ConcurrentHashMap<>();

    /**
     * @param divisions throws {@link CallException} for a group that is not open
     * @param executor runs elections, which may block
     */
    public LeaderWatch(
            Supplier<Collection<UUID>> groups,
            Function<UUID, RaftServer.Division> divisions,
            Members members,
            Elections elections,
            Executor executor,
            LongSupplier nanoClock,
            Duration electionTimeout) {
        this.nanoClock = nanoClock;
        this.groups = groups;
        this.divisions = divisions;
        this.members = members;
        this.elections = elections;
        this.executor = executor;
        this.silentRuns = (int) Math.max(1, electionTimeout.toMillis() / PERIOD_MS);
    }

    /** The longest interval for {@link #run} while it returns false. */
    public int idlePeriodMs() {
        return Math.max(1, silentRuns / 3) * PERIOD_MS;
    }

    /**
     * Looks at the leaders of all groups on this node, and starts elections where one is lost.
     *
     * @param periodMs the pause that was planned before this run
     * @return whether the next run is due after {@link #PERIOD_MS}: a log has grown, or a leader is in doubt
     */
    public boolean run(int periodMs) {
        boolean isActive = false;
        Collection<UUID> present = groups.get();
        silences.keySet().retainAll(present);
        for (UUID group : present) {
            try {
                RaftServer.Division division = divisions.apply(group);
                Silence silence = silences.computeIfAbsent(group, added -> new Silence());
                silence.count(division, periodMs);
                isActive |= silence.isActive(division);
                if (silence.isLeaderLost() && division.getInfo().isFollower()) {
                    askForPreVotes(group, division);
                }
            } catch (CallException | IllegalStateException e) {
                // Ratis throws the second for a division that has not started yet.
                LOG.debug("group {} is being opened or removed", group);
                isActive = true;
            }
        }
        return isActive;
    }

    private void askForPreVotes(UUID group, RaftServer.Division division) {
        RaftPeerId self = division.getId();
        RaftPeerId leader = division.getInfo().getLeaderId();
        PreVoteRequest candidate = candidacy(group, division);
        Majority majority = new Majority(division.getRaftConf());
        majority.add(self);
        CompletableFuture<Boolean> refused = CompletableFuture.completedFuture(false);
        for (RaftPeer member : majority.members()) {
            if (!member.getId().equals(self) && !member.getId().equals(leader)) {
                refused = refused.thenCombine(members.preVote(member, candidate), (byOthers, vote) -> {
                    if (vote == PreVote.GRANTED) {
                        majority.add(member.getId());
                    }
                    return byOthers || vote == PreVote.REFUSED;
                });
            }
        }
        refused.thenAccept(isRefused -> {
            if (!isRefused && majority.reached().isDone()) {
                executor.execute(() -> startElection(group, candidate, leader));
            }
        });
    }

    private void startElection(UUID group, PreVoteRequest candidate, RaftPeerId lostLeader) {
        try {
            if (elections.start(group, candidate.getTerm(), lostLeader)) {
                LOG.info(
                        "group {}: this node starts an election, because {}",
                        group,
                        lostLeader == null ? "there is no leader" : "leader " + lostLeader + " is lost");
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("group {}: no election was started to replace {}: {}", group, lostLeader, e.toString());
        }
    }

    /** Whether this member would vote for a candidate. */
    public boolean grants(UUID group, PreVoteRequest candidate) {
        RaftServer.Division division = divisions.apply(group);
        DivisionInfo info = division.getInfo();
        Silence silence = silences.get(group);
        boolean hasLeader = info.isLeader()
                || info.isFollower() && info.getCurrentTerm() > 0 && (silence == null || !silence.isLeaderLost());
        return !hasLeader
                && info.getCurrentTerm() <= candidate.getTerm()
                && BETTER_CANDIDATE.compare(candidacy(group, division), candidate) <= 0;
    }

    private static PreVoteRequest candidacy(UUID group, RaftServer.Division division) {
        PreVoteRequest.Builder candidacy = PreVoteRequest.newBuilder()
                .setGroupId(GroupId.bytes(group))
                .setNodeId(division.getId().toString())
                .setTerm(division.getInfo().getCurrentTerm())
                .setPriority(division.getPeer().getPriority())
                .setAppliedIndex(Math.max(0, division.getInfo().getLastAppliedIndex()));
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        if (last != null) {
            candidacy.setLastLogTerm(last.getTerm()).setLastLogIndex(last.getIndex());
        }
        return candidacy.build();
    }

    /** For how many runs a follower got no message from its leader. */
    private final class Silence {
        private long term = -1;
        private long lastRunNanos = nanoClock.getAsLong();
        private int runs;
        /** Of these, the last ones in which the leader's node refused connections. */
        private int downRuns;

        /** Changes with each entry that is appended or applied. */
        private long progress;

        synchronized void count(RaftServer.Division division, int periodMs) {
            DivisionInfo info = division.getInfo();
            long now = nanoClock.getAsLong();
            long sinceLastRunMs = TimeUnit.NANOSECONDS.toMillis(now - lastRunNanos) + 1;
            lastRunNanos = now;
            int weight = (int) Math.max(1, Math.min(periodMs, sinceLastRunMs) / PERIOD_MS);
            RaftPeerId leader = info.getLeaderId();
            // A leader's role describes all its followers, which is expensive.
            FollowerInfoProto follower = info.isFollower()
                    ? info.getRoleInfoProto().getFollowerInfo()
                    : FollowerInfoProto.getDefaultInstance();
            boolean isHeard = leader != null
                    && (follower.getOutstandingOp() > 0
                            || follower.getLeaderInfo().getLastRpcElapsedTimeMs() <= sinceLastRunMs);
            // In a new term this member has just voted, and the leader of that term gets its time.
            if (isHeard || !info.isFollower() || info.getCurrentTerm() != term) {
                // A member that has just restarted asks at once, and so does the preferred leader of a new group.
                // If the group has a leader, the others refuse.
                boolean isEager =
                        info.getCurrentTerm() > 0 || division.getPeer().getPriority() > 0;
                long sinceHeard = isHeard ? follower.getLeaderInfo().getLastRpcElapsedTimeMs() / PERIOD_MS : 0;
                runs = term < 0 && leader == null && isEager ? silentRuns : (int) Math.min(weight - 1, sinceHeard);
                term = info.getCurrentTerm();
                downRuns = 0;
                return;
            }
            runs += weight;
            RaftPeer peer = leader == null ? null : division.getRaftConf().getPeer(leader);
            downRuns = peer != null && members.isDown(peer) ? downRuns + 1 : 0;
        }

        /** Heartbeats come after half of the election timeout. */
        synchronized boolean isActive(RaftServer.Division division) {
            long former = progress;
            progress = division.getRaftLog().getNextIndex() + division.getInfo().getLastAppliedIndex();
            return progress != former
                    || division.getInfo().getLeaderId() == null
                    || downRuns > 0
                    || runs >= silentRuns * 2 / 3;
        }

        synchronized boolean isLeaderLost() {
            return runs >= silentRuns || downRuns >= DOWN_RUNS;
        }
    }
}
