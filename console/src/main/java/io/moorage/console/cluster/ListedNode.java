package io.moorage.console.cluster;

import org.jspecify.annotations.NullMarked;

/**
 * A storage node as the REST API shows it.
 *
 * @param maintenance none, cordoned, draining or drained
 * @param diskId equal for nodes that share a disk; "" if it is not known
 */
@NullMarked
public record ListedNode(
        String name,
        String state,
        String maintenance,
        String zone,
        String version,
        long capacityBytes,
        long freeBytes,
        String diskId) {
    public boolean answers() {
        return !state.equals("Unreachable");
    }

    public long usedBytes() {
        return capacityBytes - freeBytes;
    }
}
