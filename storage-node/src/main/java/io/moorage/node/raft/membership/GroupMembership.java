package io.moorage.node.raft.membership;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.raft.group.LocalGroups;
import io.moorage.node.raft.group.ReplicaStatus;
import io.moorage.node.raft.log.LogDirectory;
import io.moorage.node.raft.log.LogFloors;
import io.moorage.node.raft.ratis.RatisClient;
import io.moorage.node.raft.ratis.ReplayGuard;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.ReplicaResources;
import io.moorage.node.replica.StateDamage;
import io.moorage.node.replica.StateDirectory;
import io.moorage.node.rpc.CallException;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.tree.SystemFiles;
import io.moorage.protocol.v1.ClosedLog;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.FollowerProgress;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.NodeServiceGrpc;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.RewriteReplicaRequest;
import io.moorage.protocol.v1.SetKeysRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.TransferLeadershipException;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, removes and reconfigures this node's groups. The rules that keep data safe are enforced here, whatever a caller asks for:
 *
 * <ul>
 *   <li>A node never becomes a member of a group again with less than it has acknowledged.
 *   <li>Members change one at a time, and only if the present ones are those that the caller expects.
 *   <li>Data is deleted only if the group has no voting member here, or is empty.
 * </ul>
 *
 * Methods block as long as the groups take. Creating, removing and recovering a group hold the monitor of this object. Thread-safe.
 */
public final class GroupMembership {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMembership.class);
    private static final long TRANSFER_TIMEOUT_MS = 3000;
    private static final long TRANSFER_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final LocalGroups groups;
    private final StoppedReplicas stopped;
    private final StorageDirectory directory;
    private final ReplicaResources resources;
    private final RatisClient client;
    private final MajorityCheck majority;
    private final Predicate<UUID> isSuperseded;

    /** @param isSuperseded whether a group of this node was replaced after it had lost its majority */
    public GroupMembership(
            LocalGroups groups,
            StoppedReplicas stopped,
            StorageDirectory directory,
            ReplicaResources resources,
            RatisClient client,
            MajorityCheck majority,
            Predicate<UUID> isSuperseded) {
        this.groups = groups;
        this.stopped = stopped;
        this.directory = directory;
        this.resources = resources;
        this.client = client;
        this.majority = majority;
        this.isSuperseded = isSuperseded;
    }

    /**
     * Creates an empty replica. Idempotent.
     *
     * @param members of a new group; empty for a replica that will be added to an existing group
     */
    public void createGroup(UUID group, List<Member> members) throws IOException {
        createGroup(group, members, () -> {});
    }

    /** @param addFiles runs before a new replica opens, and after the files of a former one were deleted */
    public synchronized void createGroup(UUID group, List<Member> members, Runnable addFiles) throws IOException {
        if (groups.contains(group) || stopped.containsUndamaged(group)) {
            return;
        }
        if (isSuperseded.test(group)) {
            // This node would return as a member that forgot what it acknowledged.
            throw unsafe("group " + group + " lost its majority and was replaced; use the group that replaced it");
        }
        if (!members.isEmpty() && !contains(members, groups.nodeId())) {
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "this node is " + groups.nodeId() + ", which is not among the members of group " + group);
        }
        if (stopped.is(group, StoppedReplicas.Cause.TERM_LOST)) {
            stopped.stopDamaged(group, "it has lost its term, and is being replaced");
        }
        // The new replica must not inherit what a check has noted about the former one.
        groups.discard(group);
        deleteFormerFiles(group);
        addFiles.run();
        Path log = LogDirectory.create(directory, group, members);
        RaftClientReply reply = client.addGroup(RaftGroup.valueOf(
                RaftGroupId.valueOf(group),
                members.stream().map(RatisClient::peer).toList()));
        if (!reply.isSuccess()) {
            groups.remove(group);
            DurableFiles.deleteTree(log);
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_INTERNAL,
                    "cannot create group " + group + ": " + Reasons.of(reply.getException()));
        }
        stopped.replaced(group);
        LOG.info("group {}: created a replica; the group has {} members", group, members.size());
    }

    /** An earlier attempt or a damaged replica may have left files. Shards stay: they have checksums, and no other member has them. */
    private void deleteFormerFiles(UUID group) throws IOException {
        Path data = directory.group(group);
        if (ErasureCode.of(new GroupId(group)).isEmpty() || !Files.isDirectory(data)) {
            DurableFiles.deleteTree(data);
            return;
        }
        for (Path part : SystemFiles.listOthers(data)) {
            if (!part.endsWith(Replica.EXTENTS)) {
                DurableFiles.deleteTree(part);
            }
        }
    }

    private static boolean contains(List<Member> members, String nodeId) {
        return members.stream().anyMatch(member -> member.getNodeId().equals(nodeId));
    }

    /**
     * Deletes this node's replica, running or stopped, with its data.
     *
     * @param members the group's members as its leader reports them; needed for a stopped replica, or one that has missed its removal
     * @param ifEmpty remove the last member of an unused group, and so the group
     * @throws CallException UNSAFE if this node may be a voting member beside others, or the group is in use
     */
    public synchronized void removeGroup(UUID group, List<Member> members, boolean ifEmpty) throws IOException {
        if (!groups.contains(group)) {
            if (stopped.contains(group)) {
                majority.requireMajorityWithout(group, members, groups.nodeId());
                stopped.delete(group, directory.group(group));
            }
            return;
        }
        if (ifEmpty) {
            removeLastMember(group);
            return;
        }
        List<Member> current = groups.status(group).members();
        boolean isAlive = groups.division(group).getInfo().isAlive();
        if (isAlive && current.size() > 1 && contains(current, groups.nodeId())) {
            if (members.isEmpty() || contains(members, groups.nodeId())) {
                throw unsafe("this node is a voting member of group " + group + "; remove it from the members first");
            }
            // A member that was removed while it was away may never learn of that.
            majority.requireMajorityWithout(group, members, groups.nodeId());
        }
        LogFloors.forget(directory, group);
        RaftClientReply reply = client.removeGroup(group, true);
        if (!reply.isSuccess()) {
            throw CallException.refused(
                    ErrorCode.ERROR_CODE_INTERNAL,
                    "cannot remove group " + group + ": " + Reasons.of(reply.getException()));
        }
        groups.remove(group);
        DurableFiles.deleteTree(directory.group(group));
        LOG.info("group {}: deleted this node's replica", group);
    }

    /** Like {@link #removeGroup}, but leaves a damaged replica, which {@link #createGroup} replaces without deleting its shards. */
    public synchronized void dropLog(UUID group, List<Member> members) throws IOException {
        if (groups.contains(group) || stopped.containsUndamaged(group)) {
            majority.requireMajorityWithout(group, members, groups.nodeId());
            stopped.dropLog(group);
        }
    }

    private void removeLastMember(UUID group) throws IOException {
        ReplicaStatus status = groups.status(group);
        if (!status.isLeader() || status.members().size() != 1) {
            throw unsafe("this node is not the only member of group " + group + ": its members are "
                    + status.members().stream().map(Member::getNodeId).toList() + "; remove the others first");
        }
        if (!groups.division(group).getInfo().isLeaderReady()) {
            throw unsafe("group " + group + " is replaying its log, which may create volumes; try again");
        }
        ReplicaInfo info = status.info();
        requireUnused(
                group,
                info.getVolumes()
                        + info.getExtentOwners()
                        + (info.getHasReleases() || info.getHasColdReleases() ? 1 : 0));
        // A volume could be created after the check, so it is repeated on the closed replica.
        stopped.stop(group, "the group is being removed");
        try {
            requireUnused(group, new StateDirectory(directory.group(group), resources).uses());
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            stopped.open(group);
            throw e;
        }
        stopped.delete(group, directory.group(group));
    }

    private static void requireUnused(UUID group, long uses) {
        if (uses > 0) {
            throw unsafe(
                    "group " + group + " holds volumes, stores extents for volumes of other groups, or has to tell"
                            + " other groups which extents they can free; delete the volumes and wait until the extents have moved");
        }
    }

    /**
     * Stops a replica whose state is damaged, so that it is rebuilt from the other members. Does nothing unless all of them are
     * healthy; the replica then remembers the damage, and this is called again.
     */
    public void stopDamaged(UUID group, String reason) throws IOException {
        if (majority.areOthersHealthy(group, groups.status(group).members(), groups.nodeId())) {
            LOG.error("group {}: the state of this replica is damaged, and will be rebuilt: {}", group, reason);
            stopped.stopDamaged(group, reason);
        } else {
            groups.replica(group)
                    .stateDamage()
                    .raise(
                            groups.status(group).members().size() == 1
                                    ? StateDamage.Level.RECORDS
                                    : StateDamage.Level.CONTENTS);
            groups.replica(group).stateDamage().strand();
        }
    }

    /** Gives up the replicas that have stopped for a damaged state, if the other members are healthy by now. They may only have been slow. */
    public void replaceStranded() throws IOException {
        for (UUID group : stopped.status().keySet()) {
            if (stopped.is(group, StoppedReplicas.Cause.STRANDED)) {
                List<Member> members =
                        stopped.closedLog(group).map(ClosedLog::getMembersList).orElse(List.of());
                if (majority.areOthersHealthy(group, members, groups.nodeId())) {
                    replaceStranded(group);
                }
            }
        }
    }

    /** A recovery or a removal may have taken the replica meanwhile. */
    private synchronized void replaceStranded(UUID group) throws IOException {
        if (stopped.is(group, StoppedReplicas.Cause.STRANDED)) {
            LOG.error("group {}: the other members are healthy, so this node's damaged replica will be rebuilt", group);
            stopped.stopDamaged(group, "records of its state cannot be read");
        }
    }

    /**
     * Changes the members of a group that this node leads; at most one is replaced, added or removed.
     *
     * @param expected ids of the present members
     * @throws CallException UNSAFE if the members are others or the change is too large; NOT_LEADER also if this node is to leave: it
     *     has then transferred leadership, and the new leader has to be asked
     */
    public void reconfigure(UUID group, List<String> expected, List<Member> members) throws IOException {
        RaftServer.Division division = groups.division(group);
        Collection<RaftPeer> current = division.getRaftConf().getCurrentPeers();
        Set<String> currentIds = new HashSet<>();
        current.forEach(peer -> currentIds.add(peer.getId().toString()));
        if (!currentIds.equals(new HashSet<>(expected))) {
            throw unsafe("the members of group " + group + " are " + currentIds + ", not " + expected + "; look again");
        }
        Set<String> nextIds = new HashSet<>();
        members.forEach(member -> nextIds.add(member.getNodeId()));
        long added = nextIds.stream().filter(id -> !currentIds.contains(id)).count();
        long removed = currentIds.stream().filter(id -> !nextIds.contains(id)).count();
        if (added > 1 || removed > 1 || nextIds.isEmpty()) {
            throw unsafe("members change one at a time; this would add " + added + " and remove " + removed);
        }
        if (!nextIds.contains(groups.nodeId()) && division.getInfo().isLeader()) {
            transferBeforeLeaving(group, nextIds);
        }
        members.stream()
                .filter(member -> !currentIds.contains(member.getNodeId()))
                .forEach(member -> shareKeys(group, member));
        RaftClientReply reply = client.setConfiguration(
                group,
                SetConfigurationRequest.Arguments.newBuilder()
                        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                        .setServersInCurrentConf(new ArrayList<>(current))
                        .setServersInNewConf(
                                members.stream().map(RatisClient::peer).toList())
                        .build());
        RatisClient.check(group, reply);
        LOG.info("group {}: the members are now {}", group, nextIds);
    }

    /** Encrypts the empty replica of a new member before it gets any data. */
    private void shareKeys(UUID group, Member member) {
        if (!resources.keys().contains(group)) {
            return;
        }
        ByteString id = GroupId.bytes(group);
        var node = NodeServiceGrpc.newBlockingStub(resources.peers().channel(member.getServiceAddress()))
                .withDeadlineAfter(1, TimeUnit.MINUTES);
        try {
            node.setKeys(SetKeysRequest.newBuilder()
                    .setGroupId(id)
                    .setKeys(resources.keys().unwrap(group))
                    .build());
            node.rewriteReplica(
                    RewriteReplicaRequest.newBuilder().setGroupId(id).build());
        } catch (StatusRuntimeException e) {
            throw unsafe("group " + group + " is encrypted, and " + member.getNodeId() + " does not take its keys: "
                    + Reasons.of(e));
        }
    }

    /**
     * Transfers leadership to the most advanced remaining member, and fails with NOT_LEADER. A Ratis 3.3 leader that removes itself
     * can deadlock with a write: {@code docs/development/upstream/ratis.md#leader-removal}.
     */
    private void transferBeforeLeaving(UUID group, Set<String> remaining) throws IOException {
        String next = groups.status(group).info().getFollowersList().stream()
                .filter(follower -> remaining.contains(follower.getNodeId()))
                .max(Comparator.comparingLong(FollowerProgress::getMatchIndex))
                .map(FollowerProgress::getNodeId)
                .orElseThrow(() -> unsafe("this node leads group " + group + " and cannot leave it: none of "
                        + remaining + " is a member yet that could become the leader"));
        transferLeadership(group, Optional.of(next), TRANSFER_TIMEOUT_MS);
        throw CallException.notLeader(next, true);
    }

    /** Transfers the leadership to the most advanced member that answers, if there is one, and makes that the preferred leader. */
    public void handOver(UUID group) throws IOException {
        Optional<String> next = groups.status(group).info().getFollowersList().stream()
                .filter(follower -> !follower.getSilent())
                .max(Comparator.comparingLong(FollowerProgress::getMatchIndex))
                .map(FollowerProgress::getNodeId);
        if (next.isPresent()) {
            transferLeadership(group, next, TRANSFER_TIMEOUT_MS);
        }
    }

    /** @param to empty: Ratis chooses a member */
    public void transferLeadership(UUID group, Optional<String> to, long timeoutMs) throws IOException {
        if (to.isPresent()) {
            prefer(group, to.get());
        }
        RaftPeerId target = to.map(RaftPeerId::valueOf).orElse(null);
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        RaftClientReply reply = client.transferLeadership(group, target, timeoutMs);
        // Between the attempts this leader accepts writes.
        while (ReplayGuard.isRefusal(reply) && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(TRANSFER_RETRY_NANOS);
            reply = client.transferLeadership(group, target, timeoutMs);
        }
        if (reply.getException() instanceof TransferLeadershipException failure) {
            // Its message may have a stack trace.
            LOG.info("group {}: {}", group, failure.getMessage());
            String why = ReplayGuard.isRefusal(reply)
                    ? "it is still replaying its log; try again when it has no lag"
                    : "it did not take over; try again when it is ready and the members do not change";
            throw CallException.uncertain(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "group " + group + ": leadership was not transferred to " + to.orElse("another member") + ": "
                            + why,
                    null);
        }
        RatisClient.check(group, reply);
    }

    /** Gives a member the highest priority: Ratis transfers leadership to no other. */
    private void prefer(UUID group, String nodeId) throws IOException {
        List<Member> members = groups.status(group).members();
        List<Member> next = members.stream()
                .map(m -> m.toBuilder()
                        .setPriority(m.getNodeId().equals(nodeId) ? 1 : 0)
                        .build())
                .toList();
        if (!next.equals(members)) {
            reconfigure(group, members.stream().map(Member::getNodeId).toList(), next);
        }
    }

    private static CallException unsafe(String message) {
        return CallException.refused(ErrorCode.ERROR_CODE_UNSAFE, message);
    }
}
