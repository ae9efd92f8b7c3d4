package io.moorage.admin.membership;

import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.FailureDomain;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.NodeInfo;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Rates how the members of a group are spread over zones, machines and disks. Of two spreads the smaller one is safer: it survives the
 * loss of more zones, or else of more machines, or else of more disks. Among equals it has fewer pairs of members in one zone, then on one
 * machine, then on one disk. The pairs lead single moves to a safe placement that is several moves away.
 *
 * <p>A node whose machine is not known counts as alone on one, and a machine whose zone is not known as alone in one. Immutable.
 */
@NullMarked
public final class Spread implements Comparable<Spread> {
    private final int[] rank;

    private Spread(int[] rank) {
        this.rank = rank;
    }

    /**
     * Rates a group with these members, which need not be all.
     *
     * @param replicas how many members the group should have
     */
    public static Spread of(GroupId group, int replicas, Stream<NodeInfo> members) {
        List<NodeInfo> nodes = members.toList();
        int spare = ErasureCode.of(group).map(ErasureCode::parity).orElse((replicas - 1) / 2);
        FailureDomain[] domains = FailureDomain.values();
        int[] rank = new int[2 * domains.length];
        for (int i = 0; i < domains.length; i++) {
            FailureDomain domain = domains[i];
            Collection<Long> sizes = nodes.stream()
                    .collect(Collectors.groupingBy(node -> nameOf(domain, node), Collectors.counting()))
                    .values();
            rank[i] = -FailureDomain.tolerated(sizes, spare);
            rank[domains.length + i] = sizes.stream()
                    .mapToInt(size -> (int) (size * (size - 1) / 2))
                    .sum();
        }
        return new Spread(rank);
    }

    /** Rates a group with those of these nodes that answer. */
    static Spread of(MembershipPolicy policy, ClusterSnapshot cluster, GroupId group, Stream<String> nodeIds) {
        return of(
                group,
                policy.replicas().applyAsInt(group),
                nodeIds.flatMap(id -> cluster.node(id).flatMap(NodeReport::info).stream()));
    }

    /** Whether all nodes or none know their zones, and likewise their machines. Otherwise an unknown place would look safer than it is. */
    static boolean isComparableIn(ClusterSnapshot cluster) {
        return Stream.of(FailureDomain.values())
                .allMatch(domain -> cluster.nodes().stream()
                                .flatMap(node -> node.info().stream())
                                .map(node -> domain.of(node).isEmpty())
                                .distinct()
                                .count()
                        <= 1);
    }

    private static String nameOf(FailureDomain domain, NodeInfo node) {
        if (!domain.of(node).isEmpty()) {
            return domain + " " + domain.of(node);
        }
        return domain == FailureDomain.ZONE ? nameOf(FailureDomain.MACHINE, node) : node.getId();
    }

    /** Whether no two members share anything. */
    boolean isBest() {
        return Arrays.stream(rank).allMatch(value -> value <= 0);
    }

    boolean isSaferThan(Spread other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(Spread other) {
        return Arrays.compare(rank, other.rank);
    }
}
