package io.moorage.it.nemesis.cluster;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * One way to break a cluster.
 *
 * @param needsHealth whether the fault needs a healthy cluster and no other fault beside it: because it destroys one copy
 *     of acknowledged data and two of three must stay, or because its effect is measured
 */
public record Fault(String name, boolean needsHealth, Injection injection) {
    /** Ends a fault. */
    public interface Repair {
        void run() throws Exception;
    }

    /** Starts a fault. */
    public interface Injection {
        /** @param random makes all choices, so that a seed repeats them */
        Repair inject(NodeCluster cluster, SplittableRandom random) throws Exception;
    }

    static final Repair NOTHING_TO_REPAIR = () -> {};

    /** @param names separated by commas; empty for all faults. "operator" is another name of "mover" */
    public static List<Fault> named(String names) {
        List<Fault> all = Stream.of(ProcessFaults.ALL, NetworkFaults.ALL, DiskFaults.ALL)
                .flatMap(List::stream)
                .toList();
        if (names.isBlank()) {
            return all;
        }
        List<String> chosen = Arrays.asList(names.replace("operator", "mover").split(","));
        List<String> known = all.stream().map(Fault::name).toList();
        if (!known.containsAll(chosen)) {
            throw new IllegalArgumentException("unknown fault in " + chosen + "; known are " + known);
        }
        return all.stream().filter(fault -> chosen.contains(fault.name())).toList();
    }

    /** Chooses a victim: the leader in half of the cases, otherwise any node. */
    static NodeHandle chooseNode(NodeCluster cluster, SplittableRandom random) {
        NodeHandle any = cluster.nodes().get(random.nextInt(cluster.nodes().size()));
        boolean preferLeader = random.nextBoolean();
        return preferLeader ? cluster.leader().orElse(any) : any;
    }

    @Override
    public String toString() {
        return name;
    }
}
