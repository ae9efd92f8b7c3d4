package io.moorage.node.raft.recovery;

import com.google.common.collect.Iterables;
import io.moorage.node.raft.group.LocalGroups;
import io.moorage.node.raft.membership.EncryptedReplicas;
import io.moorage.node.raft.membership.GroupMembership;
import io.moorage.node.raft.membership.StoppedReplicas;
import io.moorage.node.raft.ratis.RatisClient;
import io.moorage.node.raft.recovery.SupersededGroups.Succession;
import io.moorage.node.replica.Replica;
import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.LogEnd;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ClosedLog;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.SucceedGroup;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns this node's replica of a group without a majority into a new group with this node as its only member. Everything in this node's
 * log counts as committed. The new group has another id, so that messages of returning members of the old one cannot reach it; etcd's
 * snapshot restore makes a new cluster id for the same reason. Thread-safe.
 */
public final class QuorumLossRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumLossRecovery.class);

    private final LocalGroups groups;
    private final StoppedReplicas stopped;
    private final GroupMembership membership;
    private final EncryptedReplicas encrypted;
    private final PeerClient peers;
    private final SupersessionCheck supersession;
    private final SupersededGroups superseded;

    public QuorumLossRecovery(
            LocalGroups groups,
            StoppedReplicas stopped,
            GroupMembership membership,
            EncryptedReplicas encrypted,
            PeerClient peers,
            SupersessionCheck supersession,
            SupersededGroups superseded) {
        this.groups = groups;
        this.stopped = stopped;
        this.membership = membership;
        this.encrypted = encrypted;
        this.peers = peers;
        this.supersession = supersession;
        this.superseded = superseded;
    }

    /**
     * Recovers a group. Idempotent.
     *
     * @param excluded ids of all other members, which confirms that the caller gives them up
     * @return the id of the new group
     * @throws CallException UNSAFE if a majority can be reached, another member has a longer log, or the other members are not
     *     {@code excluded}
     */
    public UUID recover(UUID group, Collection<String> excluded) throws IOException {
        UUID successor;
        // No group may be created or removed meanwhile.
        synchronized (membership) {
            Optional<ClosedLog> damaged = stopped.closedLog(group);
            if (damaged.isEmpty() || superseded.contains(group)) {
                return recoverRunning(group, excluded);
            }
            successor = supersedeDamaged(group, damaged.get(), excluded);
        }
        stopped.salvageRecovered(successor);
        return successor;
    }

    /** Moves the files of a replica that has stopped for damage to the new group. A salvage needs a group with one member. */
    private UUID supersedeDamaged(UUID group, ClosedLog log, Collection<String> excluded) throws IOException {
        ReplicaInfo own = ReplicaInfo.newBuilder()
                .setState(ReplicaState.REPLICA_STATE_DAMAGED)
                .setClosedLog(log)
                .build();
        List<RaftPeer> members =
                log.getMembersList().stream().map(RatisClient::peer).toList();
        requireNoMajority(group, members, List.of(), own, excluded);
        UUID successor = SupersededGroups.successorId(group, groups.nodeId());
        LOG.warn("group {}: superseding it by group {}, which salvages this node's damaged replica", group, successor);
        Succession succession = new Succession(group, successor, log.getLastIndex() + 1);
        superseded.record(succession);
        superseded.moveFiles(succession, groups.self());
        stopped.movedAway(group);
        stopped.awaitSalvage(successor);
        stopped.acceptLoss(successor);
        encrypted.keys().load(successor);
        if (encrypted.keys().isLocked(successor)) {
            // The node has restarted since the damage. The salvage begins when the keys arrive.
            encrypted.lock(successor);
        }
        return successor;
    }

    private UUID recoverRunning(UUID group, Collection<String> excluded) throws IOException {
        UUID successor = SupersededGroups.successorId(group, groups.nodeId());
        Optional<Succession> earlier = superseded.successionOf(group);
        if (earlier.isPresent()) {
            if (!earlier.get().isLocal()) {
                throw unsafe(
                        group, "it was superseded by group " + earlier.get().successor() + ", from another member");
            }
            openSuccessor(earlier.get());
            return successor;
        }
        RaftServer.Division division = groups.division(group);
        Replica replica = groups.replica(group);
        requireWorking(group, division, replica);
        RaftConfiguration members = division.getRaftConf();
        requireNoMajority(
                group,
                members.getCurrentPeers(),
                members.getPreviousPeers(),
                groups.status(group).info(),
                excluded);
        long index = nextIndex(division, replica);
        LOG.warn("group {}: superseding it by group {}, with this node as the only member", group, successor);
        stopped.stop(group, "it becomes group " + successor);
        Succession succession = new Succession(group, successor, index);
        try {
            superseded.record(succession);
        } catch (IOException e) {
            stopped.open(group);
            throw e;
        }
        openSuccessor(succession);
        return successor;
    }

    /**
     * Creates an empty replica of a group that was recovered, with the shards or extents that this node has under its former ids. No other
     * member has these shards, and the survivor may lack some of the extents.
     */
    public void rejoin(UUID group, List<UUID> predecessors) throws IOException {
        boolean isStriped = ErasureCode.of(new GroupId(group)).isPresent();
        synchronized (membership) {
            Map<UUID, StoppedReplicas.Status> others = stopped.status();
            for (UUID former : predecessors) {
                if (groups.contains(former) || others.containsKey(former)) {
                    supersession.setAside(former, group, groups, stopped);
                }
                if (isStriped && !groups.contains(group) && !others.containsKey(group)) {
                    superseded.handOverExtents(former, group);
                }
            }
            membership.createGroup(
                    group, List.of(), () -> superseded.linkExtents(isStriped ? List.of() : predecessors, group));
        }
    }

    private void openSuccessor(Succession succession) throws IOException {
        superseded.moveFiles(succession, groups.self());
        stopped.movedAway(succession.group());
        if (!groups.contains(succession.successor()) && !stopped.isBeingSalvaged(succession.successor())) {
            stopped.open(succession.successor());
        }
    }

    private static void requireWorking(UUID group, RaftServer.Division division, Replica replica) {
        if (!replica.failure().isEmpty() || !division.getInfo().isAlive()) {
            throw unsafe(group, "this node's replica has failed: " + replica.failure() + "; restart the node first");
        }
        if (nextIndex(division, replica) == 0) {
            throw unsafe(group, "this node's replica is empty");
        }
    }

    /** After a kill, the state may be far behind the log, or empty: it catches up only when the group has a leader. */
    private static long nextIndex(RaftServer.Division division, Replica replica) {
        return Math.max(
                division.getRaftLog().getNextIndex(), replica.store().position().index() + 1);
    }

    private void requireNoMajority(
            UUID group,
            Collection<RaftPeer> current,
            Collection<RaftPeer> previous,
            ReplicaInfo own,
            Collection<String> excluded) {
        Map<String, Member> members = new TreeMap<>();
        Iterables.concat(previous, current)
                .forEach(peer -> members.put(peer.getId().toString(), RatisClient.member(peer)));
        if (!members.containsKey(groups.nodeId())) {
            throw unsafe(group, "this node is not one of its members " + members.keySet());
        }
        Set<String> others = new TreeSet<>(members.keySet());
        others.remove(groups.nodeId());
        if (!others.equals(new TreeSet<>(excluded))) {
            throw unsafe(group, "its other members are " + others + ", not " + excluded + "; look again");
        }
        List<String> addresses =
                others.stream().map(id -> members.get(id).getServiceAddress()).toList();
        supersession.successors(Map.of(group, addresses)).values().forEach(successor -> {
            throw unsafe(group, "it was superseded by group " + successor + ", from another member");
        });
        Map<String, ReplicaInfo> reachable =
                peers.describeReplicas(group, others.stream().map(members::get).toList());
        // Replicas that have stopped for damage do not vote, unless they are about to learn their lost terms.
        Map<String, ReplicaInfo> answers = new TreeMap<>(reachable);
        answers.put(groups.nodeId(), own);
        Set<String> voters = new TreeSet<>(answers.keySet());
        voters.removeIf(
                member -> answers.get(member).hasClosedLog() && !LogEnd.isReturning(answers.get(member), answers));
        if (isMajority(current, voters) && (previous.isEmpty() || isMajority(previous, voters))) {
            throw unsafe(group, "a majority of its members can be reached, " + voters + ", and will elect a leader");
        }
        reachable.forEach((member, replica) -> {
            if (replica.getRole() == Role.ROLE_LEADER) {
                throw unsafe(group, member + " is its leader; the group works");
            }
            if (replica.getState() == ReplicaState.REPLICA_STATE_LOCKED
                    || replica.getState() == ReplicaState.REPLICA_STATE_REWRITING
                    || LogEnd.mustRunFirst(replica, own)) {
                throw unsafe(
                        group, member + " may have a longer log, but " + replica.getReason() + "; wait until it runs");
            }
            if (LogEnd.canContinue(new GroupId(group), member, replica) && LogEnd.keepsMore(replica, own)) {
                throw unsafe(group, member + " has a longer log than this node; recover the group there");
            }
        });
    }

    private static boolean isMajority(Collection<RaftPeer> members, Set<String> reachable) {
        long present = members.stream()
                .map(peer -> peer.getId().toString())
                .filter(reachable::contains)
                .count();
        return present > members.size() / 2;
    }

    /**
     * Records in the state of a group that this node leads which groups it superseded, so that all its members can tell. To be called
     * every few seconds.
     */
    public void replicatePredecessors(UUID group) {
        Set<UUID> missing = superseded.predecessors(group);
        if (missing.isEmpty()) {
            return;
        }
        try (Replica.Reading reading = groups.replica(group).readNow()) {
            reading.view().predecessors().forEach(known -> missing.remove(GroupId.uuid(known)));
        }
        missing.forEach(predecessor -> groups.propose(
                group,
                Command.newBuilder()
                        .setSucceedGroup(SucceedGroup.newBuilder().setGroupId(GroupId.bytes(predecessor)))
                        .build()));
    }

    private static CallException unsafe(UUID group, String why) {
        return CallException.refused(ErrorCode.ERROR_CODE_UNSAFE, "group " + group + " is not recovered: " + why);
    }
}
