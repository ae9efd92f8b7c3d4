package io.moorage.operator.common;

import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.List;

/** How the members of Raft groups appear in the statuses of StorageClusters and Volumes. */
public final class GroupMembers {
    private static final String UNREACHABLE = "Unreachable";
    private static final String DISK_LOST = "DiskLost";

    /** A smaller lag comes and goes with every write; a status that showed it would be rewritten all the time. */
    private static final long MIN_LAG = ReplicaHealth.UP_TO_DATE.maxLag();

    private GroupMembers() {}

    /** The members of a group, ordered by node id. A lag below 1000 log entries is shown as 0. */
    public static List<GroupMember> of(GroupSnapshot group) {
        return group.memberIds().stream()
                .sorted()
                .map(id -> group.replica(id)
                        .map(replica -> new GroupMember(
                                Members.nameOf(id),
                                id,
                                role(replica),
                                state(replica),
                                group.leader().isEmpty() ? null : lag(group, replica),
                                replica.getMissingExtents()))
                        .orElseGet(
                                () -> absent(Members.nameOf(id), id, group.hasLostDisk(id) ? DISK_LOST : UNREACHABLE)))
                .toList();
    }

    /** A member about which nothing is known but its name. */
    public static GroupMember unreachable(GroupMember member) {
        return absent(member.node(), member.nodeId(), UNREACHABLE);
    }

    private static GroupMember absent(String name, String nodeId, String state) {
        return new GroupMember(name, nodeId, "Unknown", state, null, null);
    }

    /** Returns the label of a member's state in metrics. Alerts know only Unreachable for a replica that is away. */
    public static String stateLabel(GroupMember member) {
        return member.state().equals(DISK_LOST) ? UNREACHABLE : member.state();
    }

    public static int countReady(List<GroupMember> members) {
        return (int) members.stream()
                .filter(member -> member.state().equals("Ready"))
                .count();
    }

    private static long lag(GroupSnapshot group, ReplicaInfo replica) {
        long lag = group.lag(replica);
        return lag < MIN_LAG ? 0 : lag;
    }

    private static String role(ReplicaInfo replica) {
        return switch (replica.getRole()) {
            case ROLE_LEADER -> "Leader";
            case ROLE_FOLLOWER -> "Follower";
            case ROLE_CANDIDATE -> "Candidate";
            case ROLE_LISTENER -> "Listener";
            default -> "Unknown";
        };
    }

    private static String state(ReplicaInfo replica) {
        return switch (replica.getState()) {
            case REPLICA_STATE_READY -> "Ready";
            case REPLICA_STATE_CATCHING_UP -> "CatchingUp";
            case REPLICA_STATE_JOINING -> "Joining";
            case REPLICA_STATE_LOCKED -> "Locked";
            case REPLICA_STATE_REWRITING -> "Rewriting";
            default -> "Failed";
        };
    }
}
