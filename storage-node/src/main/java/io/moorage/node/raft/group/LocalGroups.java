package io.moorage.node.raft.group;

import com.google.protobuf.ByteString;
import io.moorage.node.config.NodeConfig;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.encryption.LogCipher;
import io.moorage.node.raft.log.OpenedDirectories;
import io.moorage.node.raft.ratis.RatisClient;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.ReplicaData;
import io.moorage.node.replica.ReplicaResources;
import io.moorage.node.rpc.CallException;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.tasks.Timers;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CurrentTermResponse;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Result;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The groups that this node takes part in, and the parts of each: replica, proposer, Ratis division. A group that is not here, or is
 * still opening, gives GROUP_NOT_FOUND. Stopped replicas are not here. Thread-safe.
 */
public final class LocalGroups implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalGroups.class);
    private static final long OWN_PROPOSAL_TIMEOUT_SECONDS = 10;

    private final NodeConfig config;
    private final StorageDirectory directory;
    private final ReplicaResources resources;
    private final Function<UUID, Set<UUID>> predecessors;
    private final Map<UUID, GroupStateMachine> machines = new ConcurrentHashMap<>();
    /** Closed here, because Ratis does not close a state machine that it has not initialized. */
    private final Map<UUID, ReplicaData> data = new ConcurrentHashMap<>();

    /** Passes the log index at which a replica has halted on to its salvage. */
    private final Map<UUID, Long> firstUnanswered = new ConcurrentHashMap<>();

    private final Set<UUID> dismissed = ConcurrentHashMap.newKeySet();

    private final ScheduledThreadPoolExecutor timer = Timers.named("proposer-timer");
    private volatile RatisClient client;

    /** @param predecessors groups that a group replaced after they had lost their majority */
    public LocalGroups(
            NodeConfig config,
            StorageDirectory directory,
            ReplicaResources resources,
            Function<UUID, Set<UUID>> predecessors) {
        this.config = config;
        this.directory = directory;
        this.resources = resources;
        this.predecessors = predecessors;
    }

    /** To be called before the server starts. The server is built with {@link #newStateMachine}, so it cannot come earlier. */
    public void connect(RatisClient ratis) {
        client = ratis;
    }

    /** Returns the data of a closed replica for a check. If the group is added next, it takes over what the check has left open. */
    public ReplicaData dataOf(UUID group) {
        return data.computeIfAbsent(group, id -> {
            ReplicaData opened = new ReplicaData(id, directory.group(id), resources);
            Optional.ofNullable(firstUnanswered.remove(id)).ifPresent(opened.damage()::setFirstUnanswered);
            return opened;
        });
    }

    /** Adds a group. Ratis calls this when it opens the group's log. */
    public StateMachine newStateMachine(RaftGroupId id) {
        UUID group = id.getUuid();
        dismissed.remove(group);

        Replica replica =
                new Replica(group, directory.group(group), resources, () -> otherMembers(group), dataOf(group));
        GroupStateMachine machine = new GroupStateMachine(this, replica, new LeaderLease(resources.clock()));
        machines.put(group, machine);
        return machine;
    }

    OpenedDirectories newOpenedDirectories(UUID group) {
        return new OpenedDirectories(directory, group);
    }

    /** @throws CallException GROUP_NOT_FOUND */
    public OpenedDirectories directories(UUID group) {
        return machine(group).directories();
    }

    void noteDismissed(UUID group) {
        dismissed.add(group);
    }

    /** Whether an election since the replica last opened has shown that this node is no member any more. The replica may be stopped. */
    public boolean isDismissed(UUID group) {
        return dismissed.contains(group);
    }

    Proposer newProposer(RaftGroupId group, LogCipher cipher) {
        return new Proposer(client, group, cipher, config.raft(), resources.clock(), resources.proposals(), timer);
    }

    SnapshotFlusher newSnapshotFlusher(Replica replica) {
        return new SnapshotFlusher(
                replica::tryFlush,
                e -> replica.fail("the state cannot be flushed: " + Reasons.of(e), e),
                config.raft(),
                resources.syncer(),
                () -> requestSnapshot(replica.group()));
    }

    LogRetention logRetention() {
        return new LogRetention(config.raft().preserveLogEntries());
    }

    /** Whether the disk stays clear of its reserve if a log is kept until the next snapshot. */
    boolean hasRoomToHoldLog() {
        try {
            return directory.freeBytes() / 2 > config.storage().reserveBytesOf(directory.capacityBytes());
        } catch (IOException e) {
            return false;
        }
    }

    private void requestSnapshot(UUID group) {
        client.takeSnapshot(group).whenComplete((reply, failure) -> {
            if (failure != null || !reply.isSuccess()) {
                Object cause = failure != null ? failure : reply.getException();
                LOG.warn(
                        "group {}: no snapshot was taken; the log is kept until the next one: {}",
                        group,
                        String.valueOf(cause));
            }
        });
    }

    ReadIndex newReadIndex(UUID group, LeaderLease lease) {
        ByteString groupId = GroupId.bytes(group);
        return new ReadIndex(
                RaftPeerId.valueOf(nodeId()),
                () -> division(group),
                member -> resources
                        .peers()
                        .currentTerm(
                                member.getId().toString(),
                                Optional.ofNullable(member.getClientAddress()).orElse(""),
                                groupId)
                        .thenApply(answer -> answer.map(CurrentTermResponse::getTerm)
                                .map(OptionalLong::of)
                                .orElse(OptionalLong.empty())),
                lease,
                resources.calls());
    }

    /** This node's member id. */
    public String nodeId() {
        return directory.identity().id();
    }

    /** This node as a member, with its present addresses. */
    public Member self() {
        NodeConfig.Network network = config.network();
        return Member.newBuilder()
                .setNodeId(nodeId())
                .setRaftAddress(network.host() + ":" + network.raftPort())
                .setServiceAddress(network.host() + ":" + network.servicePort())
                .setPriority(1)
                .build();
    }

    public Collection<UUID> ids() {
        return List.copyOf(machines.keySet());
    }

    public boolean contains(UUID group) {
        return machines.containsKey(group);
    }

    /** Forgets a group that Ratis has removed. */
    public void remove(UUID group) {
        machines.remove(group);
        closeData(group);
    }

    /** Stops taking part in a group. Its log, state and extents stay on disk. */
    public void stop(UUID group) throws IOException {
        GroupStateMachine machine = machines.remove(group);
        try {
            client.removeGroup(group, false);
        } finally {
            close(machine);
            closeData(group);
        }
    }

    /** Forgets a group that could not be opened. */
    public void discard(UUID group) {
        close(machines.remove(group));
        closeData(group);
    }

    private void closeData(UUID group) {
        Optional.ofNullable(data.remove(group)).ifPresent(closed -> {
            closed.close();
            if (closed.damage().firstUnanswered() != Long.MAX_VALUE) {
                firstUnanswered.put(group, closed.damage().firstUnanswered());
            }
        });
    }

    /** Ratis does not close the state machine of a division that failed. Closing it twice does no harm. */
    private static void close(GroupStateMachine machine) {
        if (machine != null) {
            machine.close();
        }
    }

    /** @throws CallException GROUP_NOT_FOUND */
    public Replica replica(UUID group) {
        return machine(group).replica();
    }

    /** @throws CallException GROUP_NOT_FOUND */
    public Proposer proposer(UUID group) {
        return machine(group).proposer();
    }

    /** See {@link ReplayGoal#isReached}. The replica's log must be open. @throws CallException GROUP_NOT_FOUND */
    public boolean hasReplayed(UUID group) {
        GroupStateMachine machine = machine(group);
        Versions.Position applied = machine.replica().store().position();
        return machine.replayGoal()
                .isReached(
                        TermIndex.valueOf(applied.term(), applied.index()),
                        () -> division(group).getRaftLog().getLastEntryTermIndex());
    }

    /** See {@link ReadIndex#get}. @throws CallException GROUP_NOT_FOUND */
    public CompletableFuture<Long> readIndex(UUID group) {
        return machine(group).readIndex().get();
    }

    /** See {@link ReadIndex#getUnderLease}. @throws CallException GROUP_NOT_FOUND */
    public CompletableFuture<Long> readIndexUnderLease(UUID group) {
        GroupStateMachine machine = machine(group);
        return machine.replica().store().format() >= StoreFormat.LEADER_LEASE
                ? machine.readIndex().getUnderLease()
                : machine.readIndex().get();
    }

    /** Proposes a command of this node's own. @throws CallException GROUP_NOT_FOUND */
    public CompletableFuture<Result> propose(UUID group, Command command) {
        return proposer(group)
                .propose(command, System.nanoTime() + TimeUnit.SECONDS.toNanos(OWN_PROPOSAL_TIMEOUT_SECONDS));
    }

    /** @throws CallException GROUP_NOT_FOUND */
    public RaftServer.Division division(UUID group) {
        machine(group);
        try {
            RaftServer.Division division = client.division(group);
            if (division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING) {
                // Ratis opens the log after the state machine, and this throws until it has done so.
                division.getInfo().getLastAppliedIndex();
            }
            return division;
        } catch (IOException | IllegalStateException e) {
            throw notFound(group);
        }
    }

    /** @throws CallException GROUP_NOT_FOUND */
    public ReplicaStatus status(UUID group) {
        return ReplicaStatus.of(division(group), machine(group).replica(), predecessors.apply(group));
    }

    /** Service addresses of the group's other members, the leader first if it is known. */
    public List<String> otherMemberAddresses(UUID group) {
        return otherMembers(group).stream().map(Member::getServiceAddress).toList();
    }

    /** A replica that waits to be added knows only its leader. */
    private List<Member> otherMembers(UUID group) {
        RaftServer.Division division = division(group);
        RaftProtos.RaftPeerProto leader = division.getInfo()
                .getRoleInfoProto()
                .getFollowerInfo()
                .getLeaderInfo()
                .getId();
        String leaderId = leader.getId().toStringUtf8();
        List<Member> others = division.getRaftConf().getCurrentPeers().stream()
                .map(RatisClient::member)
                .filter(member -> !member.getNodeId().equals(nodeId()))
                .sorted(Comparator.comparing(
                                (Member member) -> !member.getNodeId().equals(leaderId))
                        .thenComparing(Member::getNodeId))
                .toList();
        return others.isEmpty() && !leader.getClientAddress().isEmpty()
                ? List.of(Member.newBuilder()
                        .setNodeId(leaderId)
                        .setServiceAddress(leader.getClientAddress())
                        .build())
                : others;
    }

    private GroupStateMachine machine(UUID group) {
        GroupStateMachine machine = machines.get(group);
        if (machine == null || machine.proposer() == null) {
            throw notFound(group);
        }
        return machine;
    }

    private static CallException notFound(UUID group) {
        return CallException.refused(
                ErrorCode.ERROR_CODE_GROUP_NOT_FOUND, "there is no replica of group " + group + " on this node");
    }

    @Override
    public void close() {
        timer.shutdownNow();
        data.values().forEach(ReplicaData::close);
    }
}
