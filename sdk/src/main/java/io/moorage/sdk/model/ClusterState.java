package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The StorageCluster, as the operator last reported it.
 *
 * @param managesUsers whether this server may create, change and delete StorageUsers
 */
@NullMarked
public record ClusterState(
        String name,
        String namespace,
        List<ClusterCondition> conditions,
        long capacityBytes,
        long usedBytes,
        boolean hasConsole,
        boolean managesUsers) {
    /** A condition of the StorageCluster. Its status is True, False or Unknown. */
    public record ClusterCondition(String type, String status, String reason, String message) {}
}
