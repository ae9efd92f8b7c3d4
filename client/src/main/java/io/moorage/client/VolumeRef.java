package io.moorage.client;

import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Volume;

/**
 * Location of a volume, and what the data path needs to know about it. Immutable.
 *
 * @param name unique in the cluster
 * @param group home group
 * @param id of the volume within its home group
 * @param consistency default of calls that do not specify one; never UNSPECIFIED
 */
public record VolumeRef(String name, GroupId group, long id, Consistency consistency) {
    /** Name of the volume with the cluster's own records; it is in the first group. */
    public static final String SYSTEM = "system";

    /** Refers to a volume with quorum reads, whatever its own default is. For background work. */
    public static VolumeRef of(GroupId home, Volume volume) {
        return new VolumeRef(volume.getSpec().getName(), home, volume.getId(), Consistency.CONSISTENCY_QUORUM);
    }
}
