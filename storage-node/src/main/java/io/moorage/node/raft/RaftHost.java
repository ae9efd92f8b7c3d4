package io.moorage.node.raft;

import io.moorage.node.config.NodeConfig;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.extent.Disk;
import io.moorage.node.raft.group.FormatUpgrade;
import io.moorage.node.raft.group.LeaderWatch;
import io.moorage.node.raft.group.LedGroup;
import io.moorage.node.raft.group.LocalGroups;
import io.moorage.node.raft.group.Proposer;
import io.moorage.node.raft.group.ReplicaStatus;
import io.moorage.node.raft.group.TimeCorrection;
import io.moorage.node.raft.log.ExpectedFiles;
import io.moorage.node.raft.log.LockedLogs;
import io.moorage.node.raft.log.LogDirectory;
import io.moorage.node.raft.log.LogFloors;
import io.moorage.node.raft.log.LogInspection;
import io.moorage.node.raft.log.LogReader;
import io.moorage.node.raft.membership.EncryptedReplicas;
import io.moorage.node.raft.membership.GroupMembership;
import io.moorage.node.raft.membership.LostTerms;
import io.moorage.node.raft.membership.MajorityCheck;
import io.moorage.node.raft.membership.StoppedReplicas;
import io.moorage.node.raft.ratis.OpenSegment;
import io.moorage.node.raft.ratis.PeerAddressWatch;
import io.moorage.node.raft.ratis.RatisClient;
import io.moorage.node.raft.ratis.RatisSettings;
import io.moorage.node.raft.recovery.QuorumLossRecovery;
import io.moorage.node.raft.recovery.SupersededGroups;
import io.moorage.node.raft.recovery.SupersessionCheck;
import io.moorage.node.replica.Replica;
import io.moorage.node.replica.ReplicaResources;
import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.rpc.PeerClient.PreVote;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.PreVoteRequest;
import io.moorage.protocol.v1.ReadLogRequest;
import io.moorage.protocol.v1.ReadLogResponse;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Result;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's Ratis server and the groups on it. It puts the sub-packages together, and is what the rest of the node sees of Raft.
 *
 * <p><b>Requests.</b> Clients never speak to Ratis. Their commands arrive by the node's own services and enter Ratis in this process; its
 * port serves other members only ({@code docs/development/design/raft.md}).
 *
 * <p><b>Start.</b> The order matters: finish moves of superseded groups, ask other members for successors of the rest, check the logs, and
 * only then let Ratis open them. A group that was superseded while this node was away must not send a single message.
 *
 * <p><b>Threads.</b> Ratis has about six threads per group. Of these, the updater applies entries ({@code GroupStateMachine}) and the log
 * worker writes and syncs the log; neither may wait for the other. Methods with a {@code group} parameter throw GROUP_NOT_FOUND if
 * this node takes no part in it. Thread-safe.
 */
public final class RaftHost implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

    private final StorageDirectory directory;
    private final RaftServer server;
    private final RatisClient client;
    private final LocalGroups groups;
    private final LogInspection inspection;
    private final LogFloors floors;
    private final StoppedReplicas stopped;
    private final GroupMembership membership;
    private final LostTerms lostTerms;
    private final EncryptedReplicas encrypted;
    private final SupersededGroups superseded;
    private final QuorumLossRecovery recovery;
    private final SupersessionCheck supersession;
    private final FormatUpgrade formatUpgrade;
    private final TimeCorrection timeCorrection;
    private final PeerClient peers;
    private final InstantSource clock;
    private final LeaderWatch leaderWatch;
    private final PeerAddressWatch peerAddresses;
    private final boolean isInProcess;
    private volatile Runnable onActivity = () -> {};

    /** @param identity certificate of this node; null without TLS */
    public RaftHost(NodeConfig config, StorageDirectory directory, ReplicaResources resources, TlsIdentity identity)
            throws IOException {
        LockedLogs lockedLogs = new LockedLogs(directory);
        lockedLogs.restore();
        this.directory = directory;
        this.isInProcess = config.network().isInProcess();
        this.superseded = new SupersededGroups(directory);
        this.groups = new LocalGroups(config, directory, resources, superseded::predecessors);
        superseded.finishMoves(groups.self());
        this.supersession = new SupersessionCheck(resources.peers(), superseded);
        supersession.beforeStart(directory.raft(), groups.self());
        this.inspection = new LogInspection(directory, groups::dataOf, groups.self(), isInProcess);
        this.floors = new LogFloors(directory);
        Map<UUID, LogInspection.Problem> problems = new TreeMap<>(inspection.findMissingLogs());
        List<UUID> locked = new ArrayList<>(lockedLogs.hide(resources.keys()));
        locked.removeAll(problems.keySet());
        try {
            problems.putAll(inspection.run());
            keepClosed(problems, lockedLogs);
            this.server = RaftServer.newBuilder()
                    .setServerId(RaftPeerId.valueOf(groups.nodeId()))
                    .setProperties(RatisSettings.of(config, directory.raft(), directory.removed()))
                    .setParameters(RatisSettings.parameters(identity))
                    .setStateMachineRegistry(groups::newStateMachine)
                    .setOption(RaftStorage.StartupOption.RECOVER)
                    .build();
        } catch (IOException | RuntimeException e) {
            groups.close();
            throw e;
        }
        lockedLogs.restore();
        this.client = new RatisClient(server);
        this.peerAddresses = new PeerAddressWatch(server);
        groups.connect(client);
        this.stopped = new StoppedReplicas(client, groups, inspection, problems);
        this.membership = new GroupMembership(
                groups,
                stopped,
                directory,
                resources,
                client,
                new MajorityCheck(resources.peers()),
                superseded::contains);
        this.lostTerms = new LostTerms(stopped, membership, resources.peers(), groups.nodeId());
        this.encrypted = new EncryptedReplicas(
                groups,
                stopped,
                membership,
                directory,
                resources,
                LogDirectory::readMembers,
                config.storage().reserveBytes());
        for (UUID group : locked) {
            encrypted.lock(group);
        }
        this.formatUpgrade = new FormatUpgrade(groups, resources.peers(), config.storage());
        this.peers = resources.peers();
        this.clock = resources.clock();
        this.timeCorrection = new TimeCorrection(clock, System::nanoTime);
        this.leaderWatch = new LeaderWatch(
                groups::ids,
                groups::division,
                new PeerMembers(resources.peers()),
                client::startElection,
                resources.proposals(),
                System::nanoTime,
                config.raft().electionTimeout());
        this.recovery = new QuorumLossRecovery(
                groups, stopped, membership, encrypted, resources.peers(), supersession, superseded);
    }

    /** A node that is the whole store refuses to start. A node of a cluster starts, because other groups depend on it. */
    private void keepClosed(Map<UUID, LogInspection.Problem> problems, LockedLogs lockedLogs) throws IOException {
        List<String> refusals = new ArrayList<>();
        for (Map.Entry<UUID, LogInspection.Problem> problem : problems.entrySet()) {
            if (problem.getValue().isOnlyCopy()) {
                refusals.add(
                        "group " + problem.getKey() + ": " + problem.getValue().reason());
            }
            if (!problem.getValue().needsQuarantine()) {
                lockedLogs.hide(problem.getKey());
            }
        }
        if (isInProcess && !refusals.isEmpty()) {
            lockedLogs.restore();
            throw new IOException(String.join("; ", refusals));
        }
        refusals.forEach(refusal -> LOG.error("{}", refusal));
    }

    /** Records how far each log reaches, so that the next start notices missing files. To be called every second or so. */
    public void recordFloors() throws IOException {
        // The floor of a replica must not reach a new one of the same group.
        synchronized (membership) {
            for (UUID group : groups.ids()) {
                try {
                    floors.record(group, groups.division(group));
                } catch (CallException | IllegalStateException | IllegalArgumentException | NoSuchFileException e) {
                    LOG.debug("group {} is being opened, closed or moved", group);
                } catch (IOException e) {
                    // A full disk is reported elsewhere.
                    if (!Disk.isFull(e)) {
                        throw e;
                    }
                }
            }
        }
    }

    /** Whether this node is the only member of a group. */
    public boolean isOnlyMember(UUID group) {
        return LogFloors.isOnlyMember(groups.division(group));
    }

    /** Whether Ratis has closed a group's division although this node is a member, as it does after an error on one of its threads. */
    public boolean isClosedMember(UUID group) {
        RaftServer.Division division = groups.division(group);
        return !division.getInfo().isAlive()
                && division.getRaftConf().getCurrentPeers().stream()
                        .anyMatch(peer -> peer.getId().equals(division.getId()));
    }

    /** See {@link OpenSegment#findDeleted}. */
    public Optional<Path> findDeletedSegment(UUID group) {
        return OpenSegment.findDeleted(groups.division(group).getRaftLog(), ExpectedFiles.segmentsOf(directory, group));
    }

    /** See {@link GroupMembership#replaceStranded}. Unlike {@link #membership}, this counts as no activity. */
    public void replaceStranded() throws IOException {
        membership.replaceStranded();
    }

    public void start() throws IOException {
        server.start();
    }

    /** @param listener is called before each command that this node proposes, and each change of its replicas or keys */
    public void onActivity(Runnable listener) {
        onActivity = listener;
    }

    /** This node's member id. */
    public String nodeId() {
        return groups.nodeId();
    }

    /** The groups that this node takes part in. */
    public Collection<UUID> groups() {
        return groups.ids();
    }

    /** Replicas on this node that take no part in their groups. */
    public StoppedReplicas stopped() {
        return stopped;
    }

    /** Describes the replicas that take no part in their groups. */
    public List<ReplicaInfo> describeStopped() {
        List<ReplicaInfo> all = new ArrayList<>(recovery.describeInterrupted());
        stopped.status().forEach((group, status) -> {
            ReplicaInfo.Builder info = stopped.describeLog(group).toBuilder()
                    .setGroupId(GroupId.bytes(group))
                    .setState(status.state())
                    .setReason(status.reason());
            superseded.predecessors(group).forEach(former -> info.addPredecessors(GroupId.bytes(former)));
            encrypted.describe(group, info);
            all.add(info.build());
        });
        return all;
    }

    public EncryptedReplicas encrypted() {
        onActivity.run();
        return encrypted;
    }

    public GroupMembership membership() {
        onActivity.run();
        return membership;
    }

    public LostTerms lostTerms() {
        return lostTerms;
    }

    public QuorumLossRecovery recovery() {
        return recovery;
    }

    /** Reconnects to the members that have a new IP address. Blocks; for one thread at a time. */
    public void checkPeerAddresses() {
        Set<RaftPeer> peers = new HashSet<>();
        for (UUID group : groups.ids()) {
            try {
                peers.addAll(groups.division(group).getRaftConf().getAllPeers());
            } catch (CallException e) {
                LOG.debug("group {} is being opened or removed", group);
            }
        }
        peers.remove(server.getPeer());
        peerAddresses.run(peers);
    }

    public LeaderWatch leaderWatch() {
        return leaderWatch;
    }

    /** This node's wall clock. */
    public InstantSource clock() {
        return clock;
    }

    /** See {@link TimeCorrection#run}. For a group that this node leads, and one thread at a time. */
    public void correctTime(UUID group) {
        if (formatUpgrade.isServing(group)) {
            timeCorrection.run(new LedGroup(groups, peers, group));
        }
    }

    /** See {@link FormatUpgrade#allow}. */
    public void allowFormat(int format) {
        formatUpgrade.allow(format);
        onActivity.run();
    }

    public FormatUpgrade formatUpgrade() {
        return formatUpgrade;
    }

    /** Moves away replicas of groups that were superseded by others. To be called every few seconds. */
    public void checkSupersession() throws IOException {
        supersession.run(groups, stopped, encrypted);
    }

    /** See {@link StoppedReplicas#reopen}. */
    public void reopenStopped() {
        stopped.reopen(group -> supersession.beforeReopening(directory.raft(), group, groups, stopped));
    }

    public Replica replica(UUID group) {
        return groups.replica(group);
    }

    public Proposer proposer(UUID group) {
        onActivity.run();
        return groups.proposer(group);
    }

    /** Proposes a command of this node's own, with a deadline of 10 s. */
    public CompletableFuture<Result> propose(UUID group, Command command) {
        onActivity.run();
        return groups.propose(group, command);
    }

    public ReplicaStatus status(UUID group) {
        return groups.status(group);
    }

    public boolean isLeader(UUID group) {
        return groups.division(group).getInfo().isLeader();
    }

    /**
     * Whether the group has a leader, and this node's state has reached that leader's term and replayed the log with which it opened.
     * Otherwise the state may lack acknowledged writes for any length of time, although its log has them.
     */
    public boolean isStateCurrent(UUID group) {
        DivisionInfo info = groups.division(group).getInfo();
        return info.isAlive()
                && info.getLeaderId() != null
                && groups.hasReplayed(group)
                && groups.replica(group).store().position().term() == info.getCurrentTerm();
    }

    public long term(UUID group) {
        return groups.division(group).getInfo().getCurrentTerm();
    }

    /** Returns committed commands of a volume from this replica's log. */
    public ReadLogResponse readLog(UUID group, ReadLogRequest request) {
        Versions.Position applied = groups.replica(group).store().position();
        return LogReader.read(
                groups.division(group).getRaftLog(), groups.replica(group).logCipher(), applied, request);
    }

    /**
     * Returns a log index: a replica that has applied it shows every write that was acknowledged before this call. Fails unless this
     * node leads the group and a majority confirms it.
     */
    public CompletableFuture<Long> readIndex(UUID group) {
        return groups.readIndex(group);
    }

    /** As {@link #readIndex}, but asks no other member while the leader's lease lasts. */
    public CompletableFuture<Long> readIndexUnderLease(UUID group) {
        return groups.readIndexUnderLease(group);
    }

    /** Takes a snapshot, which may purge the log. Returns its log index. */
    public long takeSnapshot(UUID group) {
        RaftClientReply reply = client.takeSnapshot(group)
                .exceptionally(failure -> {
                    throw RatisClient.unavailable(group, failure);
                })
                .join();
        RatisClient.check(group, reply);
        SnapshotInfo snapshot = groups.division(group).getStateMachine().getLatestSnapshot();
        return snapshot == null ? 0 : snapshot.getIndex();
    }

    /** Transfers leadership of all groups that this node leads, so that they need no election when it stops. */
    public void transferAllLeadership(long timeoutMs) {
        List<CompletableFuture<?>> transfers = new ArrayList<>();
        for (UUID group : groups.ids()) {
            try {
                ReplicaStatus status = groups.status(group);
                if (status.isLeader() && status.members().size() > 1) {
                    transfers.add(client.stepDown(group, timeoutMs));
                }
            } catch (IOException | RuntimeException e) {
                LOG.warn("group {}: leadership is not transferred: {}", group, e.toString());
            }
        }
        try {
            CompletableFuture.allOf(transfers.toArray(CompletableFuture[]::new)).get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("leadership was not transferred within {} ms: {}", timeoutMs, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() throws IOException {
        groups.close();
        server.close();
        // Ratis does not close a replica whose start has failed.
        groups.ids().forEach(groups::discard);
        inspection.recordEnds();
    }

    private record PeerMembers(PeerClient peers) implements LeaderWatch.Members {
        @Override
        public boolean isDown(RaftPeer member) {
            return member.getClientAddress() != null && peers.isDown(member.getClientAddress());
        }

        @Override
        public CompletableFuture<PreVote> preVote(RaftPeer member, PreVoteRequest candidate) {
            return member.getClientAddress() == null
                    ? CompletableFuture.completedFuture(PreVote.UNANSWERED)
                    : peers.preVote(member.getId().toString(), member.getClientAddress(), candidate);
        }
    }
}
