package io.moorage.operator.common;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec.Isolation;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Ids of Raft groups. An id follows from the purpose of the group, so that creating a group twice creates one group.
 *
 * <p>A group that lost its majority can be recovered from a remaining replica; it then continues under another id.
 * Instances of this class map former ids to present ones, for volumes and plans that still name a former one. Instances
 * are immutable.
 */
public final class GroupIds {
    /** Well above the largest count in spec.groups. */
    private static final int MAX_POOL_ORDINAL = 512;

    private final Map<GroupId, GroupId> successors;

    private GroupIds(Map<GroupId, GroupId> successors) {
        this.successors = Map.copyOf(successors);
    }

    /**
     * The group with this ordinal among the cluster's groups of a replication factor. A cluster that is created again
     * under its name, over its old disks, finds the groups on them by this id.
     */
    public static GroupId ofPool(HasMetadata cluster, int replicas, int ordinal) {
        return named("group/" + cluster.getMetadata().getNamespace() + "/"
                + cluster.getMetadata().getName() + "/" + replicas + "/" + ordinal);
    }

    /**
     * A new striped group. The cluster's status lists the existing ones, so their ids need not be derived again.
     *
     * @param epoch changes when a code is turned off and on, so that the id of a removed group is not used again
     */
    public static GroupId ofStripe(HasMetadata cluster, ErasureCode code, long epoch, int ordinal) {
        return code.groupId(named("stripe/" + cluster.getMetadata().getUid() + "/" + code + "/" + epoch + "/" + ordinal)
                .uuid());
    }

    /** Whether a group is one of those that the cluster's volumes share. */
    public boolean isOfPool(HasMetadata cluster, GroupId group) {
        return IntStream.of(1, 3, 5, 7)
                .anyMatch(replicas -> IntStream.range(0, MAX_POOL_ORDINAL)
                        .anyMatch(ordinal ->
                                current(ofPool(cluster, replicas, ordinal)).equals(group)));
    }

    /** Whether a volume needs a group of its own. Encryption implies that, unless the volume is in another group already. */
    public static boolean isDedicated(Volume volume) {
        return volume.getSpec().isolation() == Isolation.DEDICATED
                || volume.getSpec().encryption() != null && ofDedicated(volume).equals(ofUid(volume));
    }

    /** The group to which a volume has to migrate, because it is to be encrypted and shares its group. Empty for all others. */
    public Optional<GroupId> migrationTarget(HasMetadata cluster, Volume volume) {
        boolean migrates = volume.getSpec().encryption() != null
                && volume.getStatus() != null
                && volume.getStatus().volumeId() != null
                && volume.getStatus().keyGeneration() == null
                && isShared(cluster, volume, current(ofDedicated(volume)));
        return migrates ? Optional.of(current(ofUid(volume))) : Optional.empty();
    }

    /** Whether a group may hold other volumes than this one and its clones: one of the pool, or the dedicated one of a clone's source. */
    public boolean isShared(HasMetadata cluster, Volume volume, GroupId group) {
        return !group.equals(current(ofUid(volume)))
                && (volume.getSpec().isolation() != Isolation.DEDICATED || isOfPool(cluster, group));
    }

    /** The group that is created for a volume if it needs one of its own. */
    public static GroupId ofUid(Volume volume) {
        return named("volume/" + volume.getMetadata().getUid());
    }

    /**
     * The group that a volume with isolation Dedicated has for itself. Derived from the volume's uid, unless the volume
     * adopted data that was in another group already.
     */
    public static GroupId ofDedicated(Volume volume) {
        return volume.getStatus() != null && volume.getStatus().group() != null
                ? GroupId.parse(volume.getStatus().group())
                : ofUid(volume);
    }

    private static GroupId named(String name) {
        return new GroupId(UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
    }

    /** Knows the recoveries that the cluster's status records. */
    public static GroupIds recovered(StorageCluster cluster) {
        return recovered(cluster, Map.of());
    }

    /** @param reported further recoveries, as storage nodes report them: former id to present id */
    public static GroupIds recovered(StorageCluster cluster, Map<GroupId, GroupId> reported) {
        Map<GroupId, GroupId> successors = new HashMap<>();
        if (cluster.getStatus() != null) {
            cluster.getStatus()
                    .groups()
                    .forEach(group -> group.formerIds()
                            .forEach(former -> successors.put(GroupId.parse(former), GroupId.parse(group.id()))));
        }
        successors.putAll(reported);
        return new GroupIds(successors);
    }

    /** The present id of a group; the same id if the group was never recovered. */
    public GroupId current(GroupId id) {
        GroupId current = id;
        // Bounded, so that a cycle, which should not exist, cannot block a reconciler.
        for (int steps = 0; successors.containsKey(current) && steps <= successors.size(); steps++) {
            current = successors.get(current);
        }
        return current;
    }

    public boolean isFormer(GroupId id) {
        return successors.containsKey(id);
    }
}
