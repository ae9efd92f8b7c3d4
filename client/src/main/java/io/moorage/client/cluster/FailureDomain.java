package io.moorage.client.cluster;

import io.moorage.protocol.v1.NodeInfo;
import java.util.Collection;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;

/** What storage nodes can lose together, from the largest to the smallest. */
@NullMarked
public enum FailureDomain {
    ZONE,
    MACHINE,
    DISK;

    /**
     * Returns the name of a node's domain; "" if it is not known. A node that does not know its machine has a disk of its own: in a local
     * cluster, each directory stands for one. Nodes of a machine that do not know their disks may share one.
     */
    public String of(NodeInfo node) {
        return switch (this) {
            case ZONE -> node.getZone();
            case MACHINE -> node.getMachine();
            case DISK ->
                node.getMachine().isEmpty()
                        ? node.getId()
                        : node.getDiskId().isEmpty() ? node.getMachine() : node.getDiskId();
        };
    }

    /**
     * Returns how many domains may be lost, whichever they are.
     *
     * @param sizes number of members in each domain
     * @param spare number of members that may be lost
     */
    public static int tolerated(Collection<Long> sizes, int spare) {
        int domains = 0;
        long lost = 0;
        for (long size : sizes.stream().sorted(Comparator.reverseOrder()).toList()) {
            lost += size;
            domains += lost <= spare ? 1 : 0;
        }
        return domains;
    }
}
