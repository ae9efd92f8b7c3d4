package io.moorage.client.cluster;

import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.KeyNotes;
import io.moorage.protocol.v1.KeyRing;
import io.moorage.protocol.v1.NotedVolume;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.ReplicaKeys;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.WrappedKey;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The keys of a group as its replicas report them. Everything is empty for a group that was never encrypted. Immutable. */
public final class GroupKeys {
    private final GroupSnapshot group;
    private final List<ReplicaKeys> reported;

    GroupKeys(GroupSnapshot group) {
        this.group = group;
        this.reported = group.replicas().values().stream()
                .filter(ReplicaInfo::hasKeys)
                .map(ReplicaInfo::getKeys)
                .sorted(Comparator.comparingLong(keys -> -keys.getRing().getRevision()))
                .toList();
    }

    /** Whether the group is, was or will be encrypted. Such a group stores nothing of unrelated volumes. */
    public boolean exist() {
        return !reported.isEmpty();
    }

    /** The different rings of the replicas, the latest first. */
    public List<KeyRing> rings() {
        return reported.stream().map(ReplicaKeys::getRing).distinct().toList();
    }

    public KeyRing ring() {
        return exist() ? reported.get(0).getRing() : KeyRing.getDefaultInstance();
    }

    /** Generation of the key that encrypts new log entries; 0 if there is none. */
    public int activeGeneration() {
        return ring().getKeysList().stream()
                .filter(key -> key.getId() == ring().getActiveId())
                .mapToInt(WrappedKey::getGeneration)
                .findFirst()
                .orElse(0);
    }

    /** Merges the notes of all replicas: the result has every volume that any of them lists. */
    public KeyNotes notes() {
        KeyNotes.Builder all = KeyNotes.newBuilder();
        reported.forEach(keys -> all.mergeFrom(keys.getNotes()));
        Map<String, NotedVolume> volumes = new TreeMap<>();
        all.getVolumesList()
                .forEach(volume -> volumes.merge(
                        volume.getName(),
                        volume,
                        (one, other) -> one.toBuilder()
                                .mergeFrom(other)
                                .setExpires(one.getExpires() && other.getExpires())
                                .build()));
        List<Extent> coldOwners = all.getColdOwnersList().stream().distinct().toList();
        return all.clearColdOwners()
                .addAllColdOwners(coldOwners)
                .clearVolumes()
                .addAllVolumes(volumes.values())
                .build();
    }

    /** The volumes of the notes whose data has to be kept. */
    public List<NotedVolume> keptVolumes() {
        return notes().getVolumesList().stream()
                .filter(volume -> !volume.getAbandoned())
                .toList();
    }

    public boolean keeps(String volume) {
        return keptVolumes().stream().anyMatch(noted -> noted.getName().equals(volume));
    }

    /** Whether replicas wait for their keys, and none runs that could provide them. */
    public boolean isLocked() {
        return group.replicas().values().stream()
                        .anyMatch(replica -> replica.getState() == ReplicaState.REPLICA_STATE_LOCKED)
                && reported.stream().allMatch(keys -> keys.getUsedIdsCount() == 0);
    }

    /** Whether the group is locked, and the operator has failed to unlock it. */
    public boolean isKeyUnavailable() {
        return isLocked() && !notes().getProblem().isEmpty();
    }

    /** Explains why the group {@link #isLocked}. */
    public String lockReason() {
        String problem = notes().getProblem();
        return "the volume is encrypted and locked: "
                + (problem.isEmpty() ? "its storage nodes wait for the key; check that the operator runs" : problem);
    }
}
