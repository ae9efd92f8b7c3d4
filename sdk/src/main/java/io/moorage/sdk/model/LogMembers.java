package io.moorage.sdk.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The replicas of the Raft log that a volume's commands are in. The leader is null during an election. */
@NullMarked
public record LogMembers(
        String volume,
        String group,
        @Nullable String leader,
        @Nullable String leaderAddress,
        long term,
        List<Member> members) {
    /**
     * One replica. Its lag counts the committed entries that it has not applied. If the group has no leader, the lag counts the entries by
     * which its log is shorter than the longest one.
     */
    public record Member(
            String node,
            String id,
            String address,
            @JsonProperty("isLeader") boolean isLeader,
            String role,
            long term,
            long lastLogIndex,
            long commitIndex,
            long appliedIndex,
            long snapshotIndex,
            String reason,
            long lag) {}
}
