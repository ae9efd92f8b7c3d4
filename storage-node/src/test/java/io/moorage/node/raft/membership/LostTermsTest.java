package io.moorage.node.raft.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.protocol.v1.ClosedLog;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class LostTermsTest {
    private static final ReplicaInfo OWN = inTerm(5);

    @Test
    void theHighestTermOfAllMembersCounts() {
        ReplicaInfo ofEarlierRelease = ReplicaInfo.newBuilder()
                .setState(ReplicaState.REPLICA_STATE_DAMAGED)
                .setClosedLog(ClosedLog.newBuilder().setLastTerm(8))
                .build();
        assertThat(LostTerms.safeTerm(OWN, List.of(inTerm(3), inTerm(4)), 2)).hasValue(5);
        assertThat(LostTerms.safeTerm(OWN, List.of(inTerm(9), inTerm(4)), 2)).hasValue(9);
        assertThat(LostTerms.safeTerm(OWN, List.of(inTerm(3), ofEarlierRelease), 2))
                .hasValue(8);
    }

    @Test
    void aMemberThatReportsNoTermMayHaveTheLostVote() {
        ReplicaInfo locked = ReplicaInfo.newBuilder()
                .setState(ReplicaState.REPLICA_STATE_LOCKED)
                .build();
        assertThat(LostTerms.safeTerm(OWN, List.of(inTerm(9)), 2)).isEmpty();
        assertThat(LostTerms.safeTerm(OWN, List.of(inTerm(9), locked), 2)).isEmpty();
    }

    @Test
    void onlyALongerLogCanNameNewMembers() {
        assertThat(LostTerms.hasMissedMembers(OWN, List.of(inTerm(6)), Set.of("b")))
                .isTrue();
        assertThat(LostTerms.hasMissedMembers(OWN, List.of(inTerm(4)), Set.of("b")))
                .isFalse();
        assertThat(LostTerms.hasMissedMembers(OWN, List.of(inTerm(6)), Set.of("a")))
                .isFalse();
    }

    private static ReplicaInfo inTerm(long term) {
        return ReplicaInfo.newBuilder()
                .setRole(Role.ROLE_FOLLOWER)
                .setTerm(term)
                .setLastLogTerm(term)
                .addMembers(Member.newBuilder().setNodeId("a"))
                .build();
    }
}
