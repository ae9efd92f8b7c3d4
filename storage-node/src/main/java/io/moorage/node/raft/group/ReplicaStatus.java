package io.moorage.node.raft.group;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.KeyValueStore.StoreIoException;
import io.moorage.node.raft.ratis.RatisClient;
import io.moorage.node.replica.Replica;
import io.moorage.node.store.command.Versions;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.ExtentOwner;
import io.moorage.protocol.v1.ExtentPlacement;
import io.moorage.protocol.v1.FollowerProgress;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.Redundancy;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Volume;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The status of this node's replica of a group at one moment.
 *
 * @param leader node id; empty if unknown
 * @param info the status as the protocol has it
 */
public record ReplicaStatus(boolean isLeader, String leader, List<Member> members, ReplicaInfo info) {

    /** @param predecessors groups that this group replaced, as far as this node has recorded it */
    static ReplicaStatus of(RaftServer.Division division, Replica replica, Set<UUID> predecessors) {
        DivisionInfo info = division.getInfo();
        List<Member> members = division.getRaftConf().getCurrentPeers().stream()
                .map(RatisClient::member)
                .sorted(Comparator.comparing(Member::getNodeId))
                .toList();
        String leader = info.getLeaderId() == null ? "" : info.getLeaderId().toString();
        // Read before the missing extents are counted, so that the count covers everything up to this index.
        long applied = Math.max(0, info.getLastAppliedIndex());
        OptionalInt slot = replica.slot();
        ReplicaInfo.Builder status = ReplicaInfo.newBuilder()
                .setGroupId(GroupId.bytes(replica.group()))
                .setRole(role(info))
                .setTerm(info.getCurrentTerm())
                .setLeaderNodeId(leader)
                .addAllMembers(members)
                .setMissingExtents(replica.missingExtents())
                .setMissingBytes(replica.missingBytes())
                .setUnavailableExtents(replica.unavailableExtents())
                .addAllUnavailableOwners(replica.unavailableOwners())
                .setDoubtfulExtents(replica.doubtfulExtents().size())
                .setReclaimableBytes(replica.reclaimableBytes());
        slot.ifPresent(status::setSlot);
        Redundancy redundancy = replica.store().redundancy();
        if (!redundancy.equals(Redundancy.getDefaultInstance())) {
            status.setRedundancy(redundancy);
        }
        replica.keys().ifPresent(status::setKeys);
        setState(status, division, replica, members);
        if (!info.isAlive() || replica.hasFailed()) {
            // The log is closed and cannot be read.
            status.setRole(Role.ROLE_FOLLOWER);
            return new ReplicaStatus(false, leader, members, status.build());
        }
        TermIndex last = lastEntry(division, replica);
        status.setCommitIndex(Math.max(0, division.getRaftLog().getLastCommittedIndex()))
                .setAppliedIndex(applied)
                .setSnapshotIndex(Math.max(0, division.getRaftLog().getSnapshotIndex()))
                .setLastLogIndex(last.getIndex())
                .setLastLogTerm(last.getTerm());
        addContent(status, replica, predecessors);
        // Followers read it as well, as reading updates the average: it is up to date when one of them becomes the
        // leader.
        double operationsPerSecond = replica.operationsPerSecond();
        if (info.isLeader()) {
            status.addAllFollowers(followers(division)).setOperationsPerSecond(operationsPerSecond);
        }
        return new ReplicaStatus(info.isLeader(), leader, members, status.build());
    }

    /** Adds totals over all volumes, and the groups that this one superseded. */
    private static void addContent(ReplicaInfo.Builder status, Replica replica, Set<UUID> predecessors) {
        long entries = 0;
        long bytes = 0;
        boolean hasSystemVolume = false;
        Optional<ErasureCode> code = ErasureCode.of(new GroupId(replica.group()));
        boolean isDedicated = status.hasKeys() || code.isPresent();
        int wantedReplicas = 0;
        try (Replica.Reading reading = replica.readNow()) {
            List<Volume> volumes = reading.view().volumes();
            for (Volume volume : volumes) {
                entries += volume.getUsage().getEntries();
                bytes += volume.getUsage().getStoredBytes();
                bytes -= volume.getPlacementsList().stream()
                        .mapToLong(ExtentPlacement::getStoredBytes)
                        .sum();
                isDedicated |= volume.getSpec().getDedicated();
                wantedReplicas = Math.max(wantedReplicas, volume.getSpec().getReplicas());
                hasSystemVolume |= volume.getSpec().getName().equals("system");
            }
            if (status.hasKeys()) {
                int generation = status.getKeys().getRing().getCompleteGeneration();
                status.getKeysBuilder()
                        .setOutdatedExtents(volumes.stream()
                                .mapToLong(volume -> volume.getSpec().getForm().getKeyGeneration() < generation
                                        ? volume.getUsage().getExtents()
                                        : volume.getOutdatedExtents())
                                .sum());
            }
            List<ExtentOwner> owners = reading.view().extentOwners();
            bytes += owners.stream().mapToLong(ExtentOwner::getStoredBytes).sum();
            Set<ByteString> superseded = new LinkedHashSet<>(reading.view().predecessors());
            predecessors.forEach(group -> superseded.add(GroupId.bytes(group)));
            volumes.stream()
                    .filter(Volume::hasMigration)
                    .forEach(volume -> status.addLeavingBuilder()
                            .setVolumeId(volume.getId())
                            .setOwnerId(volume.getOwnerId())
                            .setTargetGroupId(volume.getMigration().getTargetGroupId()));
            boolean isImporting = reading.view().importing().isPresent();
            status.setVolumes(volumes.size() + (isImporting ? 1 : 0))
                    .setImporting(isImporting)
                    .addAllColdLossVolumes(replica.lostCold().volumes(reading.view(), volumes))
                    .setImported(reading.view().hasImported())
                    .addAllEmigrants(reading.view().emigrants())
                    .setPurgedIndex(replica.purgedIndex())
                    .setEntries(entries)
                    .setStoredBytes(bytes / code.map(ErasureCode::data).orElse(1))
                    .setSystem(hasSystemVolume)
                    .setDedicated(isDedicated)
                    .setWantedReplicas(wantedReplicas)
                    .setExtentOwners(owners.size())
                    .setHasReleases(reading.view().hasReleases(false))
                    .setHasColdReleases(reading.view().hasReleases(true))
                    .setClosed(reading.view().isClosed())
                    .setStoreFormat(replica.store().format())
                    .addAllPredecessors(superseded);
        } catch (StoreIoException e) {
            // The other replicas of the node are still described.
            replica.stateDamage().note(e);
            status.setState(ReplicaState.REPLICA_STATE_FAILED).setReason("its state cannot be read: " + e.getMessage());
        }
    }

    private static void setState(
            ReplicaInfo.Builder status, RaftServer.Division division, Replica replica, List<Member> members) {
        if (!replica.failure().isEmpty()) {
            status.setState(ReplicaState.REPLICA_STATE_FAILED).setReason(replica.failure());
        } else if (!division.getInfo().isAlive()) {
            String nodeId = division.getId().toString();
            boolean isMember =
                    members.stream().anyMatch(each -> each.getNodeId().equals(nodeId));
            status.setState(ReplicaState.REPLICA_STATE_FAILED)
                    .setReason(
                            isMember
                                    ? "Raft has stopped"
                                    : "this node is no longer a member of the group; its replica is to be removed");
        } else if (members.isEmpty()) {
            status.setState(ReplicaState.REPLICA_STATE_JOINING).setReason("waits to be added to its group");
        } else {
            ReplicaState state = replica.reportedState();
            status.setState(state);
            if (state == ReplicaState.REPLICA_STATE_CATCHING_UP) {
                status.setReason(replica.describeMissing());
            }
        }
    }

    private static Role role(DivisionInfo info) {
        return switch (info.getCurrentRole()) {
            case LEADER -> Role.ROLE_LEADER;
            case CANDIDATE -> Role.ROLE_CANDIDATE;
            case LISTENER -> Role.ROLE_LISTENER;
            default -> Role.ROLE_FOLLOWER;
        };
    }

    /** The last entry of the log, or the applied position if the log begins after it. */
    private static TermIndex lastEntry(RaftServer.Division division, Replica replica) {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        Versions.Position applied = replica.store().position();
        return last != null && last.getIndex() >= applied.index()
                ? last
                : TermIndex.valueOf(applied.term(), Math.max(0, applied.index()));
    }

    private static List<FollowerProgress> followers(RaftServer.Division division) {
        long limitMs = 3L * division.properties().minRpcTimeoutMs();
        Map<String, Long> commitIndexes = new HashMap<>();
        division.getCommitInfos()
                .forEach(commit ->
                        commitIndexes.put(commit.getServer().getId().toStringUtf8(), commit.getCommitIndex()));
        List<FollowerProgress> followers = new ArrayList<>();
        for (RaftProtos.ServerRpcProto follower :
                division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList()) {
            String id = follower.getId().getId().toStringUtf8();
            followers.add(FollowerProgress.newBuilder()
                    .setNodeId(id)
                    .setMatchIndex(Math.max(0, commitIndexes.getOrDefault(id, 0L)))
                    .setSilent(follower.getLastRpcElapsedTimeMs() > limitMs)
                    .build());
        }
        return followers;
    }
}
