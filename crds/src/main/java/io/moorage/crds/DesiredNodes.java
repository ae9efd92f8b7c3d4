package io.moorage.crds;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * How many storage nodes a cluster should have: spec.nodes, unless autoscaling has chosen another number.
 *
 * <p>spec.nodes belongs to the user's manifest, so autoscaling records its choice in an annotation, such as "nodes=4,spec.nodes=3". The choice
 * counts only while spec.nodes has the second number, so scaling by hand overrides it. Unlike the status, an annotation survives the
 * restore of a backup of Kubernetes. The choice also outlasts spec.autoscaling, so that turning autoscaling off removes no node.
 */
@NullMarked
public final class DesiredNodes {
    public static final String ANNOTATION = "moorage.io/autoscaled-nodes";

    /** The first number has the range of spec.nodes. */
    private static final Pattern CHOICE = Pattern.compile("nodes=([1-9][0-9]?|100),spec\\.nodes=([0-9]{1,3})");

    private DesiredNodes() {}

    /** Returns the replicas of a new bucket: 3, or 1 on fewer than 3 nodes. If no group has that many, as many as the largest groups have. */
    public static int defaultReplicas(StorageCluster cluster) {
        int usual = of(cluster) >= 3 ? 3 : 1;
        List<Integer> offered =
                cluster.getSpec().groups().stream().map(pool -> pool.replicas()).toList();
        return offered.isEmpty() || offered.contains(usual) ? usual : Collections.max(offered);
    }

    public static int of(StorageCluster cluster) {
        return of(cluster.getSpec().nodes(), annotation(cluster));
    }

    /** As {@link #of(StorageCluster)}, for a program that reads the resource as plain JSON. */
    public static int of(int inSpec, Optional<String> annotation) {
        return annotation
                .map(CHOICE::matcher)
                .filter(Matcher::matches)
                .filter(choice -> Integer.parseInt(choice.group(2)) == inSpec)
                .map(choice -> Integer.parseInt(choice.group(1)))
                .orElse(inSpec);
    }

    /** Returns the present value of the annotation, even if it no longer counts. */
    public static Optional<String> annotation(StorageCluster cluster) {
        return Optional.ofNullable(cluster.getMetadata().getAnnotations()).map(all -> all.get(ANNOTATION));
    }

    /** Returns the value of the annotation that asks for a number of nodes; empty if spec.nodes has that number. */
    public static Optional<String> annotationFor(StorageCluster cluster, int nodes) {
        int inSpec = cluster.getSpec().nodes();
        return nodes == inSpec ? Optional.empty() : Optional.of("nodes=" + nodes + ",spec.nodes=" + inSpec);
    }
}
