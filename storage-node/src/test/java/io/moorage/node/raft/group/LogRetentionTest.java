package io.moorage.node.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRetentionTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "all members are up to date,                 4000, 9990, 9000",
        "a member that is behind keeps its last one, 4000, 7000, 6999",
        "a member is too far behind,                 4000, 5000, 6000",
        "nothing is known of a member,               4000,   -1, 6000",
        "never beyond the snapshot,                     0, 9990, 9500"
    })
    void purgesWhatNoMemberNeeds(String situation, long preserve, long committedByAll, long expected) {
        assertThat(new LogRetention(preserve).purgeIndex(10_000, 9500, 9000, committedByAll, Long.MAX_VALUE))
                .isEqualTo(expected);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({"the copy runs, -1, 1999", "the member catches up, 3000, 2999", "the member has caught up, 9990, 9000"})
    void keepsTheLogSinceACheckpoint(String situation, long committedByAll, long expected) {
        assertThat(new LogRetention(4000).purgeIndex(10_000, 9500, 9000, committedByAll, 2000))
                .isEqualTo(expected);
    }
}
