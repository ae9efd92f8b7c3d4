package io.moorage.sdk.model;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The StorageCluster, as the operator last reported it.
 *
 * @param managesUsers whether this server may create, change and delete StorageUsers
 * @param oneProcess whether the cluster is that of {@code moorage serve}, which has one node and one copy of the data
 * @param s3Endpoint URL of S3 inside of the Kubernetes cluster, or on the machine of a local one; null if it is not known
 */
@NullMarked
public record ClusterState(
        String name,
        String namespace,
        List<ClusterCondition> conditions,
        long capacityBytes,
        long usedBytes,
        boolean hasConsole,
        boolean managesUsers,
        boolean oneProcess,
        @Nullable String s3Endpoint) {
    /** A cluster of pods, without its address. */
    public ClusterState(
            String name,
            String namespace,
            List<ClusterCondition> conditions,
            long capacityBytes,
            long usedBytes,
            boolean hasConsole,
            boolean managesUsers) {
        this(name, namespace, conditions, capacityBytes, usedBytes, hasConsole, managesUsers, false, null);
    }

    /** A condition of the StorageCluster. Its status is True, False or Unknown. */
    public record ClusterCondition(String type, String status, String reason, String message) {}
}
