package io.moorage.node.raft.membership;

import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Verifies with the other members that a group works without this node, before this node deletes its replica. Neither the members that
 * this node remembers nor those that a caller names can be trusted, as both may be outdated. So the members are asked: a majority
 * must follow, in one term, a leader that reports exactly the named members. A deposed leader has no such majority
 * ({@code docs/development/design/recovery.md}). Thread-safe.
 */
public final class MajorityCheck {
    private final PeerClient peers;

    public MajorityCheck(PeerClient peers) {
        this.peers = peers;
    }

    /**
     * @param members the group's members, as the caller knows them
     * @param nodeId this node
     * @throws CallException UNSAFE if this node is a member, or a majority does not confirm that it is not
     */
    void requireMajorityWithout(UUID group, List<Member> members, String nodeId) {
        Set<String> ids = ids(members);
        if (ids.isEmpty()) {
            throw unsafe(group, "the request does not name the group's members; set `members`");
        }
        if (ids.contains(nodeId)) {
            throw unsafe(group, nodeId + " is one of its members " + ids + "; remove it from the group first");
        }
        Map<String, ReplicaInfo> replicas = peers.describeReplicas(group, members);
        ReplicaInfo leader = replicas.entrySet().stream()
                .filter(replica -> replica.getValue().getRole() == Role.ROLE_LEADER
                        && replica.getValue().getLeaderNodeId().equals(replica.getKey()))
                .map(Map.Entry::getValue)
                .max(Comparator.comparingLong(ReplicaInfo::getTerm))
                .orElseThrow(() -> unsafe(group, "none of its members " + ids + " is the leader; try again later"));
        if (!ids(leader.getMembersList()).equals(ids)) {
            throw unsafe(
                    group,
                    "its leader " + leader.getLeaderNodeId() + " reports the members " + ids(leader.getMembersList())
                            + ", not " + ids + "; look again");
        }
        long followers = replicas.values().stream()
                .filter(replica -> replica.getTerm() == leader.getTerm()
                        && replica.getLeaderNodeId().equals(leader.getLeaderNodeId()))
                .count();
        if (followers <= ids.size() / 2) {
            throw unsafe(
                    group,
                    "only " + followers + " of its " + ids.size() + " members follow the leader "
                            + leader.getLeaderNodeId() + "; try again later");
        }
    }

    private static Set<String> ids(List<Member> members) {
        return members.stream().map(Member::getNodeId).collect(Collectors.toSet());
    }

    /** Whether the members other than this node are a majority, and all of them are ready and complete. */
    boolean areOthersHealthy(UUID group, List<Member> members, String nodeId) {
        List<Member> others = members.stream()
                .filter(member -> !member.getNodeId().equals(nodeId))
                .toList();
        Map<String, ReplicaInfo> replicas = peers.describeReplicas(group, others);
        return others.size() > members.size() / 2
                && others.stream().allMatch(member -> {
                    ReplicaInfo replica = replicas.get(member.getNodeId());
                    return replica != null
                            && replica.getState() == ReplicaState.REPLICA_STATE_READY
                            && replica.getMissingExtents() == 0;
                });
    }

    private static CallException unsafe(UUID group, String why) {
        return CallException.refused(
                ErrorCode.ERROR_CODE_UNSAFE, "this node keeps its leftover replica of group " + group + ": " + why);
    }
}
