package io.moorage.operator.volume;

import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.MoveTree;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeSpec;
import java.time.Duration;
import java.util.List;

/**
 * The calls about volumes and snapshots to the storage nodes of one cluster. Thread-safe. Calls block for at most 3 s
 * and throw {@link MoorageException}, with code UNAVAILABLE if no majority of the group answers.
 */
public interface VolumeOperations {

    /** Asks every configured storage node for its state and its replicas. Does not throw. */
    List<NodeReport> describe();

    /**
     * All volumes of a group.
     *
     * @param consistency STRONG: the present ones for certain; EVENTUAL: those that any replica knows
     */
    List<Volume> volumes(GroupId group, Consistency consistency);

    /** All volumes of a group with their snapshots, as its leader knows them. Older storage nodes name no snapshots. */
    ListVolumesResponse volumesWithSnapshots(GroupId group);

    /** Creates a volume. Returns the existing one if the group holds a volume of that name. */
    Volume create(GroupId group, VolumeSpec spec);

    /** Creates an unfinished clone in the group of its source. Throws NOT_FOUND or COMPACTED if the source lacks the state. */
    Volume startClone(VolumeRef source, CloneSource state, VolumeSpec spec);

    /** Copies the next entries into a clone, and returns it. */
    Volume continueClone(GroupId group, long volume);

    /** Throws PRECONDITION_FAILED if the volume's version is not the expected one. */
    Volume update(GroupId group, long volume, VolumeSpec spec, long expectedVersion);

    /** Throws NOT_EMPTY if the volume holds entries and force is false, VOLUME_NOT_FOUND if it does not exist. */
    void delete(GroupId group, long volume, boolean force);

    /**
     * Moves one portion of a directory into another volume of the group.
     *
     * @param move names the directory, which may be hidden, and the other volume
     * @return whether more is left
     */
    boolean moveTree(GroupId group, long volume, MoveTree move);

    /**
     * Pins the present state of a volume. Returns the existing pin if there is one of that name. Throws
     * VOLUME_NOT_FOUND if the volume does not exist.
     */
    Pin pin(GroupId group, long volume, String name);

    /**
     * Releases a pin after some time, which the group measures. Does nothing if the pin or its volume does not exist.
     *
     * @param delay zero = never, unless it is released
     */
    void releaseAfter(GroupId group, long volume, String name, Duration delay);

    /** Releases a pin. Does nothing if the pin or its volume does not exist. */
    void release(GroupId group, long volume, String name);

    /** The sessions of a volume's exclusive mounts. */
    List<Lease> exclusiveMounts(VolumeRef volume);

    /** Ends the session of an exclusive mount, as {@code moorage volume end-mount} does. Does nothing if it has ended. */
    void endMount(VolumeRef volume, long lease);
}
