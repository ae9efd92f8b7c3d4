package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group, as the storage nodes report it.
 *
 * @param majority false if the group has lost it
 * @param formerIds the ids that it had before a recovery
 */
@NullMarked
public record GroupInfo(
        String id,
        @Nullable String leader,
        long term,
        boolean majority,
        long volumes,
        long entries,
        long storedBytes,
        boolean system,
        List<String> formerIds,
        List<Member> members) {
    /** A member, or a replica that is no member. The numbers are null if it does not answer. */
    public record Member(
            String id,
            String node,
            boolean member,
            String state,
            String role,
            @Nullable Long lastLogIndex,
            @Nullable Long appliedIndex,
            @Nullable Long missingExtents,
            String reason) {}

    /** Names a storage node, or gives its id. */
    public record NodeChoice(@Omitted @Nullable String node) {}

    /** Names all members that are lost permanently. Without accepting the loss of data, it only asks for the plan. */
    public record Recovery(@Omitted @Nullable List<String> lost, boolean acceptDataLoss) {}

    /** What a recovery loses, and the group's new id if it has been recovered. */
    public record RecoveryPlan(
            String group,
            String survivor,
            List<String> lost,
            List<String> behind,
            long lastLogTerm,
            long lastLogIndex,
            long commitIndex,
            long missingExtents,
            long volumes,
            List<String> losses,
            @Nullable String recoveredAs) {}
}
