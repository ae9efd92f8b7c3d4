package io.moorage.node.service;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.moorage.node.config.NodeConfig;
import io.moorage.node.disk.DiskSpace;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.raft.ratis.RatisSettings;
import io.moorage.node.scrub.Scrubber;
import io.moorage.node.store.command.Refusal;
import io.moorage.protocol.BuildVersion;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.tasks.TaskRunner;
import io.moorage.protocol.v1.AllowFormatRequest;
import io.moorage.protocol.v1.AllowFormatResponse;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreateGroupRequest;
import io.moorage.protocol.v1.CreateGroupResponse;
import io.moorage.protocol.v1.DescribeRequest;
import io.moorage.protocol.v1.DescribeResponse;
import io.moorage.protocol.v1.EraseReplicaRequest;
import io.moorage.protocol.v1.EraseReplicaResponse;
import io.moorage.protocol.v1.GetKeysRequest;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeServiceGrpc;
import io.moorage.protocol.v1.NodeState;
import io.moorage.protocol.v1.ReconfigureGroupRequest;
import io.moorage.protocol.v1.ReconfigureGroupResponse;
import io.moorage.protocol.v1.RecoverGroupRequest;
import io.moorage.protocol.v1.RecoverGroupResponse;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.RemoveGroupRequest;
import io.moorage.protocol.v1.RemoveGroupResponse;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.RewriteReplicaRequest;
import io.moorage.protocol.v1.RewriteReplicaResponse;
import io.moorage.protocol.v1.SetGroupRedundancyRequest;
import io.moorage.protocol.v1.SetGroupRedundancyResponse;
import io.moorage.protocol.v1.SetKeyNotesRequest;
import io.moorage.protocol.v1.SetKeyNotesResponse;
import io.moorage.protocol.v1.SetKeysRequest;
import io.moorage.protocol.v1.SetKeysResponse;
import io.moorage.protocol.v1.StartScrubRequest;
import io.moorage.protocol.v1.StartScrubResponse;
import io.moorage.protocol.v1.TakeSnapshotRequest;
import io.moorage.protocol.v1.TakeSnapshotResponse;
import io.moorage.protocol.v1.TaskStatus;
import io.moorage.protocol.v1.TransferLeadershipRequest;
import io.moorage.protocol.v1.TransferLeadershipResponse;
import io.moorage.protocol.v1.UnwrappedRing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Status of the node, and administration of its groups. For the operator, the command line and other nodes. */
public final class NodeServiceImpl extends NodeServiceGrpc.NodeServiceImplBase {
    private static final int TRANSFER_TIMEOUT_MS = 5000;

    private final NodeConfig config;
    private final StorageDirectory.Identity identity;
    private final RaftHost raft;
    private final DiskSpace space;
    private final Scrubber scrubber;
    private final Supplier<List<TaskStatus>> tasks;
    private final long startedAtMs;
    private final Executor executor;
    private volatile boolean stopping;

    /** @param executor may block: membership changes take seconds */
    public NodeServiceImpl(
            NodeConfig config,
            StorageDirectory.Identity identity,
            RaftHost raft,
            DiskSpace space,
            Scrubber scrubber,
            Supplier<List<TaskStatus>> tasks,
            long startedAtMs,
            Executor executor) {
        this.config = config;
        this.identity = identity;
        this.raft = raft;
        this.space = space;
        this.scrubber = scrubber;
        this.tasks = tasks;
        this.startedAtMs = startedAtMs;
        this.executor = executor;
    }

    /** Reports the node as STOPPING from now on. */
    public void announceStop() {
        stopping = true;
    }

    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            DescribeResponse.Builder response =
                    DescribeResponse.newBuilder().setNode(node(request.getClockMs(), request.getWithTasks()));
            // Stopped replicas are listed before and after, so that one that opens or stops meanwhile is not missed.
            Map<ByteString, ReplicaInfo> replicas = new LinkedHashMap<>();
            raft.describeStopped().forEach(stopped -> replicas.put(stopped.getGroupId(), stopped));
            raft.groups().forEach(group -> replicas.computeIfAbsent(GroupId.bytes(group), id -> replica(group)));
            raft.describeStopped().forEach(stopped -> replicas.put(stopped.getGroupId(), stopped));
            return response.addAllReplicas(replicas.values()).build();
        });
    }

    private NodeInfo node(long callersClockMs, boolean withTasks) {
        List<TaskStatus> all = tasks.get();
        NodeConfig.Network network = config.network();
        NodeInfo.Builder info = NodeInfo.newBuilder()
                .setAcceptsMover(true)
                .setId(identity.id())
                .setName(identity.name())
                .setIncarnation(identity.incarnation())
                .setVersion(BuildVersion.CURRENT)
                .setServiceAddress(network.host() + ":" + network.servicePort())
                .setRaftAddress(network.host() + ":" + network.raftPort())
                .setCapacityBytes(space.capacityBytes())
                .setFreeBytes(space.freeBytes())
                .setReserveBytes(space.reserveBytes())
                .setMaxReplicas(RatisSettings.maxReplicas())
                .setDiskId(space.diskId(network.host()))
                .setStartedAtMs(startedAtMs)
                .addAllStoppedTasks(TaskRunner.problems(all))
                .addAllTasks(withTasks ? all : List.of())
                .setZone(config.node().zone())
                .setMachine(config.node().machine())
                .setState(
                        stopping
                                ? NodeState.NODE_STATE_STOPPING
                                : space.isFull() ? NodeState.NODE_STATE_FULL : NodeState.NODE_STATE_READY);
        info.setSupportedFormat(raft.formatUpgrade().supportedFormat());
        raft.formatUpgrade().allowedFormat().ifPresent(info::setAllowedFormat);
        scrubber.info().ifPresent(info::setScrub);
        info.setVerifiedMs(scrubber.verifiedMs()).setScrubOverdue(scrubber.isOverdue());
        long aheadMs = raft.clock().millis() - callersClockMs;
        if (callersClockMs != 0 && Math.abs(aheadMs) > StoreLimits.MAX_CLOCK_SKEW.toMillis()) {
            info.setClockAheadMs(aheadMs);
        }
        return info.build();
    }

    /** A replica that cannot be described, as it is opening or closing, must not hide the others. */
    private ReplicaInfo replica(UUID group) {
        try {
            return raft.status(group).info();
        } catch (RuntimeException e) {
            return ReplicaInfo.newBuilder()
                    .setGroupId(GroupId.bytes(group))
                    .setState(ReplicaState.REPLICA_STATE_FAILED)
                    .setReason("its status is not available: " + Reasons.of(e))
                    .build();
        }
    }

    @Override
    public void createGroup(CreateGroupRequest request, StreamObserver<CreateGroupResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            UUID group = GrpcCalls.groupId(request.getGroupId());
            if (request.getPredecessorsCount() > 0) {
                raft.recovery()
                        .rejoin(
                                group,
                                request.getPredecessorsList().stream()
                                        .map(GrpcCalls::groupId)
                                        .toList());
            } else {
                raft.membership().createGroup(group, request.getMembersList());
            }
            return CreateGroupResponse.getDefaultInstance();
        });
    }

    @Override
    public void removeGroup(RemoveGroupRequest request, StreamObserver<RemoveGroupResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            UUID group = GrpcCalls.groupId(request.getGroupId());
            if (request.getKeepShards()) {
                raft.membership().dropLog(group, request.getMembersList());
            } else {
                raft.membership().removeGroup(group, request.getMembersList(), request.getIfEmpty());
            }
            return RemoveGroupResponse.getDefaultInstance();
        });
    }

    @Override
    public void reconfigureGroup(ReconfigureGroupRequest request, StreamObserver<ReconfigureGroupResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            raft.membership()
                    .reconfigure(
                            GrpcCalls.groupId(request.getGroupId()),
                            request.getExpectedList(),
                            request.getMembersList());
            return ReconfigureGroupResponse.getDefaultInstance();
        });
    }

    @Override
    public void setGroupRedundancy(
            SetGroupRedundancyRequest request, StreamObserver<SetGroupRedundancyResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            UUID group = GrpcCalls.groupId(request.getGroupId());
            Redundancy next = request.getChange().getNext();
            Optional<ErasureCode> code = ErasureCode.of(new GroupId(group));
            if (next.getDataShards() != code.map(ErasureCode::data).orElse(0)
                    || next.getParityShards() != code.map(ErasureCode::parity).orElse(0)) {
                throw Refusal.invalid("group " + group + " keeps "
                        + code.map(each -> "shards of " + each).orElse("copies") + ", as its id says");
            }
            Command command =
                    Command.newBuilder().setSetRedundancy(request.getChange()).build();
            Result result = raft.propose(group, command).join();
            if (result.hasFailure()) {
                throw Refusal.of(
                        result.getFailure().getCode(), result.getFailure().getMessage());
            }
            return SetGroupRedundancyResponse.getDefaultInstance();
        });
    }

    @Override
    public void allowFormat(AllowFormatRequest request, StreamObserver<AllowFormatResponse> observer) {
        GrpcCalls.answer(observer, () -> {
            raft.allowFormat(request.getFormat());
            return AllowFormatResponse.getDefaultInstance();
        });
    }

    @Override
    public void transferLeadership(
            TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            Optional<String> to = Optional.of(request.getNodeId()).filter(id -> !id.isEmpty());
            int timeout = request.getTimeoutMs() == 0 ? TRANSFER_TIMEOUT_MS : request.getTimeoutMs();
            raft.membership().transferLeadership(GrpcCalls.groupId(request.getGroupId()), to, timeout);
            return TransferLeadershipResponse.getDefaultInstance();
        });
    }

    @Override
    public void takeSnapshot(TakeSnapshotRequest request, StreamObserver<TakeSnapshotResponse> observer) {
        GrpcCalls.answer(
                executor,
                observer,
                () -> TakeSnapshotResponse.newBuilder()
                        .setIndex(raft.takeSnapshot(GrpcCalls.groupId(request.getGroupId())))
                        .build());
    }

    @Override
    public void startScrub(StartScrubRequest request, StreamObserver<StartScrubResponse> observer) {
        GrpcCalls.answer(
                executor,
                observer,
                () -> StartScrubResponse.newBuilder()
                        .setScrub(scrubber.start(request.getDueMs()))
                        .build());
    }

    @Override
    public void recoverGroup(RecoverGroupRequest request, StreamObserver<RecoverGroupResponse> observer) {
        GrpcCalls.answer(
                executor,
                observer,
                () -> RecoverGroupResponse.newBuilder()
                        .setGroupId(GroupId.bytes(raft.recovery()
                                .recover(GrpcCalls.groupId(request.getGroupId()), request.getExcludedList())))
                        .build());
    }

    @Override
    public void getKeys(GetKeysRequest request, StreamObserver<UnwrappedRing> observer) {
        GrpcCalls.answer(observer, () -> raft.encrypted().keys().unwrap(GrpcCalls.groupId(request.getGroupId())));
    }

    @Override
    public void setKeys(SetKeysRequest request, StreamObserver<SetKeysResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            raft.encrypted().setKeys(GrpcCalls.groupId(request.getGroupId()), request.getKeys());
            return SetKeysResponse.getDefaultInstance();
        });
    }

    @Override
    public void setKeyNotes(SetKeyNotesRequest request, StreamObserver<SetKeyNotesResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            raft.encrypted().setNotes(GrpcCalls.groupId(request.getGroupId()), request.getNotes());
            return SetKeyNotesResponse.getDefaultInstance();
        });
    }

    @Override
    public void rewriteReplica(RewriteReplicaRequest request, StreamObserver<RewriteReplicaResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            raft.encrypted().rewrite(GrpcCalls.groupId(request.getGroupId()), request.getMinIndex());
            return RewriteReplicaResponse.getDefaultInstance();
        });
    }

    @Override
    public void eraseReplica(EraseReplicaRequest request, StreamObserver<EraseReplicaResponse> observer) {
        GrpcCalls.answer(executor, observer, () -> {
            raft.encrypted().erase(GrpcCalls.groupId(request.getGroupId()));
            return EraseReplicaResponse.getDefaultInstance();
        });
    }
}
