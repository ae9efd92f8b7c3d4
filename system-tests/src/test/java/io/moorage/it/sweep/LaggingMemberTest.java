package io.moorage.it.sweep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.moorage.it.sweep.ThreeMembers.Harm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 2 has missed writes, and the replicas of the others do not open. {@link RecoveryRound} tries random cases. */
@NullMarked
class LaggingMemberTest {
    private final ThreeMembers members;

    /** The volume is encrypted, which the sweep does not try. */
    LaggingMemberTest(@TempDir Path directory) throws Exception {
        members = new ThreeMembers(directory, true);
        members.writeEverywhere();
        members.cluster.stop(2);
        members.writeEverywhere();
        members.stopAll();
    }

    @AfterEach
    void close() {
        members.close();
    }

    @ParameterizedTest
    @CsvSource({
        "EMPTY_TERM, EMPTY_TERM_AND_MEMBERS, false",
        "NO_TERM, NO_TERM_AND_EXTENTS, true",
        "FLIPPED_LOG, FLIPPED_LOG, true"
    })
    void theAdviceKeepsAllWrites(Harm first, Harm second, boolean needsRecovery) throws Exception {
        members.inflict(0, first);
        members.inflict(1, second);
        members.startAll();
        if (needsRecovery) {
            await().atMost(ThreeMembers.LIMIT)
                    .until(() -> !Files.exists(members.log(0)) && !Files.exists(members.log(1)));
            members.stopAll();
            members.startAll();
        }

        members.followAdvice();
        assertThat(members.wasRecovered()).isEqualTo(needsRecovery);
    }

    @Test
    void aReplicaWithoutItsTermWaitsForAllMembersOrARecovery() throws Exception {
        members.inflict(0, Harm.EMPTY_TERM);
        members.cluster.start(0);
        members.cluster.start(2);
        await().atMost(ThreeMembers.LIMIT)
                .ignoreExceptions()
                .until(() -> members.look().replicas().values().stream()
                                .filter(replica -> replica.getLastLogIndex() > 0)
                                .count()
                        == 2);
        await().during(Duration.ofSeconds(3))
                .untilAsserted(
                        () -> assertThat(members.log(0).resolve("raft-meta")).isEmptyFile());

        List<String> others = members.look().memberIds().subList(0, 2);
        String lagging = members.cluster.serviceAddresses().get(2);
        assertThatThrownBy(() -> members.cluster.client().admin().recoverGroup(lagging, members.group(), others))
                .hasMessageContaining("has a longer log");
        members.recover(Set.of("node-1"));
        members.checkWrites();
    }
}
