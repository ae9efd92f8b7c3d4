package io.moorage.node.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.node.rpc.PeerClient.PreVote;
import io.moorage.protocol.v1.PreVoteRequest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;

/** Members a, b and c of one group, led by c. Each run of their watches is a tenth of the election timeout. */
class LeaderWatchTest {
    private static final UUID GROUP = UUID.randomUUID();
    private static final int TIMEOUT_RUNS = 10;
    private static final long TERM = 5;

    private final Map<String, Member> members = new TreeMap<>();
    private final List<String> elections = new ArrayList<>();
    private boolean leaderIsSilent = true;
    private boolean leaderIsDown;
    private long nowMs;
    private long lastHeartbeatMs = Long.MIN_VALUE / 2;

    /** What Ratis knows on one node. */
    private final class Member implements LeaderWatch.Members {
        final String id;
        long term = TERM;
        long lastIndex = 100;
        long applied = 100;
        int priority;
        boolean answers = true;
        boolean hearsLeader;

        final LeaderWatch watch;

        Member(String id) {
            this.id = id;
            this.watch = new LeaderWatch(
                    () -> List.of(GROUP),
                    group -> division(),
                    this,
                    (group, lostTerm, lostLeader) -> elections.add(id + " replaces " + lostLeader),
                    Runnable::run,
                    () -> Duration.ofMillis(nowMs).toNanos(),
                    Duration.ofMillis(TIMEOUT_RUNS * LeaderWatch.PERIOD_MS));
        }

        @Override
        public boolean isDown(RaftPeer member) {
            return leaderIsDown;
        }

        @Override
        public CompletableFuture<PreVote> preVote(RaftPeer member, PreVoteRequest candidate) {
            Member asked = members.get(member.getId().toString());
            PreVote vote = asked.watch.grants(GROUP, candidate) ? PreVote.GRANTED : PreVote.REFUSED;
            return CompletableFuture.completedFuture(asked.answers ? vote : PreVote.UNANSWERED);
        }

        private RaftServer.Division division() {
            DivisionInfo info = fake(
                    DivisionInfo.class,
                    Map.of(
                            "isFollower",
                            true,
                            "isLeader",
                            false,
                            "isCandidate",
                            false,
                            "getLeaderId",
                            RaftPeerId.valueOf("c"),
                            "getCurrentTerm",
                            term,
                            "getLastAppliedIndex",
                            applied,
                            "getRoleInfoProto",
                            role()));
            RaftConfiguration configuration = fake(
                    RaftConfiguration.class,
                    Map.of(
                            "getCurrentPeers", peers(),
                            "getPreviousPeers", List.of(),
                            "getPeer", peer("c", 0)));
            RaftLog log = fake(
                    RaftLog.class,
                    Map.of("getLastEntryTermIndex", TermIndex.valueOf(TERM, lastIndex), "getNextIndex", lastIndex + 1));
            return fake(
                    RaftServer.Division.class,
                    Map.of(
                            "getId", RaftPeerId.valueOf(id),
                            "getPeer", peer(id, priority),
                            "getInfo", info,
                            "getRaftConf", configuration,
                            "getRaftLog", log));
        }

        private RoleInfoProto role() {
            long silentMs = leaderIsSilent && !hearsLeader ? nowMs - lastHeartbeatMs : 0;
            return RoleInfoProto.newBuilder()
                    .setFollowerInfo(FollowerInfoProto.newBuilder()
                            .setLeaderInfo(ServerRpcProto.newBuilder().setLastRpcElapsedTimeMs(silentMs)))
                    .build();
        }
    }

    private final Member a = new Member("a");
    private final Member b = new Member("b");

    LeaderWatchTest() {
        members.put("a", a);
        members.put("b", b);
    }

    @Test
    void aMemberOfANewGroupGrantsItsPreVoteAtOnce() {
        PreVoteRequest candidate = PreVoteRequest.newBuilder()
                .setLastLogTerm(TERM + 1)
                .setTerm(TERM)
                .build();
        assertThat(a.watch.grants(GROUP, candidate)).isFalse();
        a.term = 0;
        assertThat(a.watch.grants(GROUP, candidate)).isTrue();
    }

    private Collection<RaftPeer> peers() {
        return Stream.concat(members.keySet().stream(), Stream.of("c"))
                .map(id -> peer(id, 0))
                .toList();
    }

    private static RaftPeer peer(String id, int priority) {
        return RaftPeer.newBuilder()
                .setId(id)
                .setAddress(id + ":1")
                .setPriority(priority)
                .build();
    }

    private static <T> T fake(Class<T> type, Map<String, Object> answers) {
        InvocationHandler handler = (proxy, method, arguments) -> answers.get(method.getName());
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private void run(int times) {
        for (int i = 0; i < times; i++) {
            members.values().forEach(member -> member.watch.run(LeaderWatch.PERIOD_MS));
        }
    }

    @Test
    void anIdleWatchNoticesASilentLeaderAsSoonAsAnActiveOne() {
        long timeoutMs = TIMEOUT_RUNS * LeaderWatch.PERIOD_MS;
        int idleMs = b.watch.idlePeriodMs();
        for (int offsetMs = 0; offsetMs < idleMs; offsetMs += 10) {
            for (int i = 0; i < 3; i++) {
                nowMs += idleMs;
                lastHeartbeatMs = nowMs - offsetMs;
                a.watch.run(idleMs);
                b.watch.run(idleMs);
            }
            elections.clear();
            int periodMs = idleMs;
            while (elections.isEmpty()) {
                nowMs += periodMs;
                a.watch.run(periodMs);
                periodMs = b.watch.run(periodMs) ? LeaderWatch.PERIOD_MS : idleMs;
            }
            assertThat(nowMs - lastHeartbeatMs).isBetween(timeoutMs, timeoutMs + 2 * LeaderWatch.PERIOD_MS);
        }
    }

    @Test
    void aGroupIsActiveWhileItsLogGrowsOrItsLeaderIsDown() {
        leaderIsSilent = false;
        run(1);
        assertThat(a.watch.run(LeaderWatch.PERIOD_MS)).isFalse();
        a.lastIndex++;
        assertThat(a.watch.run(LeaderWatch.PERIOD_MS)).isTrue();
        assertThat(a.watch.run(LeaderWatch.PERIOD_MS)).isFalse();
        leaderIsSilent = true;
        leaderIsDown = true;
        assertThat(a.watch.run(LeaderWatch.PERIOD_MS)).isTrue();
    }

    @Test
    void oneMemberReplacesASilentLeaderAfterTheElectionTimeout() {
        run(TIMEOUT_RUNS);
        assertThat(elections).isEmpty();
        run(2);
        assertThat(elections).isNotEmpty().containsOnly("b replaces c");
    }

    @Test
    void secondBestMemberDoesNotSplitTheVote() {
        members.put("d", new Member("d"));
        members.put("e", new Member("e"));
        run(2 * TIMEOUT_RUNS);
        assertThat(elections).containsOnly("e replaces c");

        members.get("e").answers = false;
        run(1);
        assertThat(elections).as("a silent member does not stop the others").contains("d replaces c");
    }

    @Test
    void leaderThatIsHeardStays() {
        leaderIsSilent = false;
        leaderIsDown = true;
        run(3 * TIMEOUT_RUNS);
        assertThat(elections).isEmpty();
    }

    @Test
    void leaderWhoseNodeRefusesConnectionsIsReplacedSooner() {
        leaderIsDown = true;
        run(TIMEOUT_RUNS / 2 + 1);
        assertThat(elections).isNotEmpty().containsOnly("b replaces c");
    }

    @Test
    void leaderThatOneMemberStillHearsStays() {
        a.hearsLeader = true;
        run(3 * TIMEOUT_RUNS);
        assertThat(elections).isEmpty();
    }

    @Test
    void memberThatHasNoMajorityStartsNoElection() {
        a.answers = false;
        run(3 * TIMEOUT_RUNS);
        assertThat(elections).isEmpty();
    }

    @Test
    void memberThatStillReplaysItsLogLetsTheOtherOneLead() {
        b.applied = 40;
        run(2 * TIMEOUT_RUNS);
        assertThat(elections).isNotEmpty().containsOnly("a replaces c");
    }

    @Test
    void longerLogCountsMoreThanAppliedEntries() {
        b.applied = 40;
        b.lastIndex = 101;
        run(2 * TIMEOUT_RUNS);
        assertThat(elections).isNotEmpty().containsOnly("b replaces c");
    }

    @Test
    void preferredLeaderComesFirst() {
        a.priority = 1;
        run(2 * TIMEOUT_RUNS);
        assertThat(elections).isNotEmpty().containsOnly("a replaces c");
    }

    @Test
    void preferredLeaderThatStillReplaysLetsTheOtherOneLead() {
        b.priority = 1;
        a.lastIndex = b.lastIndex = a.applied = 2000;
        run(2 * TIMEOUT_RUNS);
        assertThat(elections).isNotEmpty().containsOnly("a replaces c");
    }

    @Test
    void ofMembersThatAllReplayTheFurthestOneLeads() {
        b.priority = 1;
        a.lastIndex = b.lastIndex = 2000;
        a.applied = 1000;
        run(2 * TIMEOUT_RUNS);
        assertThat(elections).isNotEmpty().containsOnly("a replaces c");
    }

    @Test
    void replayingMemberWithTheOnlyCompleteLogLeads() {
        a.priority = 1;
        b.lastIndex = 2000;
        run(2 * TIMEOUT_RUNS);
        assertThat(elections).isNotEmpty().containsOnly("b replaces c");
    }

    @Test
    void newTermBeginsWithAllItsTime() {
        run(TIMEOUT_RUNS);
        a.term = TERM + 1;
        b.term = TERM + 1;
        run(TIMEOUT_RUNS);
        assertThat(elections).isEmpty();
    }
}
