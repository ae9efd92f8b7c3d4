package io.moorage.admin.membership;

import io.moorage.client.cluster.Members;
import io.moorage.client.rpc.ClusterAdmin;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Redundancy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** One step towards the members and the leader that a group should have. */
public sealed interface MembershipStep {
    Duration TRANSFER_TIMEOUT = Duration.ofSeconds(5);

    GroupId group();

    /** Describes the step as a clause without the group. */
    String what();

    /** Explains the step in one clause. */
    String reason();

    /**
     * Carries out the step and blocks until it is done; one that was interrupted can be repeated.
     *
     * @throws io.moorage.client.MoorageException if it failed; plan anew from the state of the cluster then
     */
    void execute(ClusterAdmin admin);

    /** Creates an empty replica without members on a node, so that the group can add it. */
    record Prepare(GroupId group, String nodeAddress, Set<GroupId> predecessors, String reason)
            implements MembershipStep {
        public Prepare(GroupId group, String nodeAddress, String reason) {
            this(group, nodeAddress, Set.of(), reason);
        }

        @Override
        public String what() {
            return "an empty replica is created on " + nodeAddress;
        }

        @Override
        public void execute(ClusterAdmin admin) {
            admin.prepareReplica(nodeAddress, group, predecessors);
        }
    }

    /**
     * Changes the members.
     *
     * @param expected node ids of the present members; the leader refuses the change if it has others
     */
    record Reconfigure(GroupId group, List<String> expected, List<Member> members, String reason)
            implements MembershipStep {

        /** Whether a member joins: it copies the group's state first, which may take minutes. */
        public boolean adds() {
            return !joining().isEmpty();
        }

        List<String> joining() {
            return Members.ids(members).stream()
                    .filter(id -> !expected.contains(id))
                    .toList();
        }

        @Override
        public String what() {
            List<String> leaving = new ArrayList<>(expected);
            leaving.removeAll(Members.ids(members));
            List<String> changes = new ArrayList<>();
            joining().forEach(id -> changes.add(id + " joins its members"));
            leaving.forEach(id -> changes.add(id + " leaves its members"));
            return String.join(" and ", changes);
        }

        @Override
        public void execute(ClusterAdmin admin) {
            admin.reconfigure(group, expected, members);
        }
    }

    /**
     * Deletes a replica that belongs to no member any more, and its data.
     *
     * @param members the present members as the group's leader reports them
     * @param ifEmpty the replica is the last member of the group, and is deleted only if the group has no volume
     */
    record Remove(GroupId group, String nodeAddress, List<Member> members, boolean ifEmpty, String reason)
            implements MembershipStep {
        @Override
        public String what() {
            return "the replica on " + nodeAddress + " is deleted";
        }

        @Override
        public void execute(ClusterAdmin admin) {
            admin.removeGroup(nodeAddress, group, members, ifEmpty);
        }
    }

    /**
     * Clears a former member's replica of a striped group for {@link Prepare}. Its shards stay.
     *
     * @param members the present members as the group's leader reports them
     */
    record DropLog(GroupId group, String nodeAddress, List<Member> members, String reason) implements MembershipStep {
        @Override
        public String what() {
            return "the replica on " + nodeAddress + " gives up its log and keeps its shards";
        }

        @Override
        public void execute(ClusterAdmin admin) {
            admin.dropLog(nodeAddress, group, members);
        }
    }

    /** Stores the number of copies of a group, or who has which slot of a striped one. */
    record StoreRedundancy(GroupId group, Redundancy expected, Redundancy next, String reason)
            implements MembershipStep {
        @Override
        public String what() {
            return next.getCopies() > 0
                    ? "it stores that it keeps " + next.getCopies() + " copies"
                    : "its slots are assigned";
        }

        @Override
        public void execute(ClusterAdmin admin) {
            admin.setRedundancy(group, expected, next);
        }
    }

    /** Transfers leadership to a member, which is the preferred leader from then on. */
    record MoveLeader(GroupId group, String toNodeId, String reason) implements MembershipStep {
        @Override
        public String what() {
            return "leadership moves to " + toNodeId;
        }

        @Override
        public void execute(ClusterAdmin admin) {
            admin.transferLeadership(group, Optional.of(toNodeId), TRANSFER_TIMEOUT);
        }
    }

    /** A step is needed, but would not be safe now, or no node can take a replica. */
    record Blocked(GroupId group, String reason) implements MembershipStep {
        @Override
        public String what() {
            return "nothing is done";
        }

        @Override
        public void execute(ClusterAdmin admin) {
            // Waits for the next plan.
        }
    }
}
