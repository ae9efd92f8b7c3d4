package io.moorage.admin.control;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupKeys;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.LossTolerance;
import io.moorage.client.cluster.Members;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.CodeChoice;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Volume;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A volume, its phase and its replicas.
 *
 * @param volume spec and usage as its home group reports them
 * @param group home group; null while the volume is being created
 * @param replicas how many copies there should be
 * @param reason why the phase is not READY, or why a setting is not in effect; else ""
 * @param members the replicas of its home group
 * @param encryption empty if it is not encrypted
 */
public record ManagedVolume(
        Volume volume,
        GroupId group,
        int replicas,
        Phase phase,
        String reason,
        List<ReplicaStatus> members,
        Optional<EncryptionState> encryption,
        RateLimits rateLimits,
        Coding coding,
        boolean mayHaveUnreadableFiles) {
    public ManagedVolume(
            Volume volume, GroupId group, int replicas, Phase phase, String reason, List<ReplicaStatus> members) {
        this(volume, group, replicas, phase, reason, members, Optional.empty(), RateLimits.NONE, Coding.UNKNOWN, false);
    }

    /**
     * Erasure coding, and the losses that the volume survives with or without it.
     *
     * @param setting Auto, Off or k+m
     */
    public record Coding(String setting, LossTolerance bytes, LossTolerance names) {
        static final Coding UNKNOWN =
                new Coding(CodeChoice.OFF, new LossTolerance(0, 0, 0), new LossTolerance(0, 0, 0));
    }

    public ManagedVolume withCoding(String setting, ClusterSnapshot cluster) {
        Coding next = group == null
                ? new Coding(setting, coding.bytes, coding.names)
                : new Coding(
                        setting, LossTolerance.ofBytes(cluster, group, volume), LossTolerance.ofNames(cluster, group));
        return new ManagedVolume(
                volume, group, replicas, phase, reason, members, encryption, rateLimits, next, mayHaveUnreadableFiles);
    }

    /**
     * How a volume is encrypted.
     *
     * @param keySecret the Secret with its wrapping key; null if that is in Vault
     * @param keyGeneration of the data key that it has or is to get
     * @param ready whether all data has that key, and the wrapping key can be used
     * @param reason of the condition EncryptionReady, such as Rewriting or KeyUnavailable; "" if there is none
     */
    public record EncryptionState(String keySecret, int keyGeneration, boolean ready, String reason, String message) {
        public EncryptionState(String keySecret, int keyGeneration, boolean ready, String message) {
            this(keySecret, keyGeneration, ready, "", message);
        }
    }

    public ManagedVolume withEncryption(Optional<EncryptionState> state) {
        return new ManagedVolume(
                volume, group, replicas, phase, reason, members, state, rateLimits, coding, mayHaveUnreadableFiles);
    }

    public ManagedVolume withUnreadableFiles(boolean isPossible) {
        return new ManagedVolume(
                volume, group, replicas, phase, reason, members, encryption, rateLimits, coding, isPossible);
    }

    public ManagedVolume withRateLimits(RateLimits limits) {
        return new ManagedVolume(
                volume, group, replicas, phase, reason, members, encryption, limits, coding, mayHaveUnreadableFiles);
    }

    /** PENDING -> READY <-> DEGRADED <-> UNAVAILABLE; DELETING and DELETED follow a deletion. */
    public enum Phase {
        /** It is being created. */
        PENDING,
        /** Every replica of the home group and of the groups that store its data is ready. */
        READY,
        /** It works, but with fewer good replicas, or fewer features, than requested. */
        DEGRADED,
        /** Its home group has no leader. */
        UNAVAILABLE,
        /** Something other than Moorage delays the deletion of its resource. */
        DELETING,
        /** It does not exist any more, but the storage nodes have its data, which a new volume of this name adopts. */
        DELETED
    }

    /**
     * One replica of the home group.
     *
     * @param node name of the storage node
     * @param role leader, follower, candidate, listener or unknown
     * @param lag committed log entries that it has to apply yet; -1 = unknown
     * @param missingExtents extents that it has to fetch yet; -1 = unknown
     * @param state ready, catching-up, failed, joining, damaged, locked, rewriting or unreachable
     */
    public record ReplicaStatus(String node, String nodeId, String role, long lag, long missingExtents, String state) {}

    /**
     * Derives phase and replicas from a snapshot.
     *
     * @param replicas how many there should be; 0 = as many as there are members
     */
    public static ManagedVolume of(Volume volume, GroupId groupId, int replicas, ClusterSnapshot whole) {
        ClusterSnapshot cluster = whole.forVolume(groupId, volume);
        Optional<GroupSnapshot> group = cluster.group(groupId);
        List<ReplicaStatus> statuses = group.stream()
                .flatMap(found -> found.members().stream().map(member -> status(member, found)))
                .toList();
        long ready = statuses.stream()
                .filter(status -> status.state().equals("ready"))
                .count();
        String readyOfAll = ready + " of " + statuses.size() + " replicas ";
        if (!cluster.hasLeader(groupId)) {
            return new ManagedVolume(
                    volume,
                    groupId,
                    replicas,
                    Phase.UNAVAILABLE,
                    group.map(GroupSnapshot::keys)
                            .filter(GroupKeys::isLocked)
                            .map(GroupKeys::lockReason)
                            .or(() -> group.flatMap(GroupSnapshot::fullDisk))
                            .orElse("its group has no leader: " + readyOfAll + "answer"),
                    statuses);
        }
        Optional<String> loss = cluster.possibleLoss(groupId, volume);
        Optional<String> problem = loss.or(() -> ready < statuses.size()
                ? Optional.of(readyOfAll + "are ready")
                : cluster.missingMembers(groupId, replicas).or(() -> cluster.problemOfData(volume)));
        return new ManagedVolume(
                        volume,
                        groupId,
                        replicas == 0 ? statuses.size() : replicas,
                        problem.isEmpty() ? Phase.READY : Phase.DEGRADED,
                        problem.orElse(""),
                        statuses)
                .withUnreadableFiles(loss.isPresent())
                .withCoding(
                        volume.getSpec().getErasureCode().isEmpty()
                                ? CodeChoice.OFF
                                : volume.getSpec().getErasureCode(),
                        cluster);
    }

    private static ReplicaStatus status(Member member, GroupSnapshot group) {
        String id = member.getNodeId();
        ReplicaInfo replica = group.replica(id).orElse(null);
        return replica == null
                ? new ReplicaStatus(Members.nameOf(id), id, "unknown", -1, -1, "unreachable")
                : new ReplicaStatus(
                        Members.nameOf(id),
                        id,
                        replica.getRole() == Role.ROLE_UNSPECIFIED
                                ? "unknown"
                                : replica.getRole()
                                        .name()
                                        .substring("ROLE_".length())
                                        .toLowerCase(Locale.ROOT),
                        group.leader().isPresent() ? group.lag(replica) : -1,
                        replica.getMissingExtents(),
                        name(replica.getState()));
    }

    private static String name(ReplicaState state) {
        return switch (state) {
            case REPLICA_STATE_READY -> "ready";
            case REPLICA_STATE_CATCHING_UP -> "catching-up";
            case REPLICA_STATE_JOINING -> "joining";
            case REPLICA_STATE_DAMAGED -> "damaged";
            case REPLICA_STATE_LOCKED -> "locked";
            case REPLICA_STATE_REWRITING -> "rewriting";
            default -> "failed";
        };
    }
}
