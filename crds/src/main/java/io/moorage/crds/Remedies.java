package io.moorage.crds;

import org.jspecify.annotations.NullMarked;

/**
 * The advice for a cluster that lacks something.
 *
 * @param isOneProcess whether the cluster is that of {@code moorage serve}, which refuses changes of nodes, claims and pods
 */
@NullMarked
public record Remedies(boolean isOneProcess) {
    public static final Remedies ON_KUBERNETES = new Remedies(false);

    public String moreSpace(StorageClusterSpec spec) {
        String size = spec.storage().maxSize() == null ? "spec.storage.size" : "spec.storage.maxSize";
        return isOneProcess ? "make room on the disk of the data directory" : "raise " + size + " or spec.nodes";
    }

    /** Follows a sentence that names spec.storage.overcommitPercent. */
    public String moreToPromise() {
        return "raise that field, " + (isOneProcess ? "enlarge the disk" : "spec.storage.size or spec.nodes")
                + ", or delete volumes";
    }

    public String moreMemory() {
        return isOneProcess
                ? "give `moorage serve` more memory"
                : "raise the memory in spec.resources of the StorageCluster (1Gi for 17 replicas of a node, 2Gi for 50) or its spec.nodes";
    }

    /** Follows a sentence that names the StorageCluster. */
    public String moreNodes() {
        return isOneProcess ? "move into a cluster with more nodes" : "raise its spec.nodes";
    }

    public String warningThreshold(int percent) {
        return isOneProcess ? "this warning begins at " + percent + "%" : "spec.storage.warnUsedPercent is " + percent;
    }
}
