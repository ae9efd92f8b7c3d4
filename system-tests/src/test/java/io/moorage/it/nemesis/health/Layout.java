package io.moorage.it.nemesis.health;

import io.moorage.client.cluster.LossTolerance;
import io.moorage.protocol.stripe.ErasureCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Where the nodes of a cluster are, and its erasure code.
 *
 * @param places one for each node: a letter for its zone, a digit for its machine in that zone, and a letter for its disk in that machine
 */
record Layout(ErasureCode code, List<String> places) {
    static final List<Layout> ALL = List.of(
            of(4, 2, "a1x a2x b1x b2x c1x c2x"),
            of(2, 1, "a1x b1x c1x c2x"),
            of(2, 2, "a1x a1y b1x b1y c1x"),
            of(3, 2, "a1x a1y a2x a2y a3x a3y"),
            of(2, 2, "a1x a1x b1x b2x c1x"),
            of(2, 1, "a1x b1x c1x"),
            of(4, 2, "a1x a2x a3x b1x b2x c1x c2x"));

    /** What fails as a whole. */
    enum Domain {
        ZONE(1),
        MACHINE(2),
        DISK(3);

        private final int letters;

        Domain(int letters) {
            this.letters = letters;
        }

        int in(LossTolerance tolerance) {
            return switch (this) {
                case ZONE -> tolerance.zones();
                case MACHINE -> tolerance.machines();
                case DISK -> tolerance.disks();
            };
        }
    }

    private static Layout of(int data, int parity, String places) {
        return new Layout(new ErasureCode(data, parity), List.of(places.split(" ")));
    }

    List<Integer> nodes() {
        return IntStream.range(0, places.size()).boxed().toList();
    }

    String nameOf(Domain domain, int node) {
        return places.get(node).substring(0, domain.letters);
    }

    /** Returns the domains that have one of these nodes, sorted. */
    List<String> domainsOf(Domain domain, Collection<Integer> nodes) {
        return nodes.stream()
                .map(node -> nameOf(domain, node))
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns all nodes in a seeded choice of the domains that have one of the candidates. */
    List<Integer> choose(Domain domain, int count, Collection<Integer> candidates, Random random) {
        List<String> domains = new ArrayList<>(domainsOf(domain, candidates));
        Collections.shuffle(domains, random);
        List<String> chosen = domains.subList(0, Math.min(count, domains.size()));
        return nodes().stream()
                .filter(node -> chosen.contains(nameOf(domain, node)))
                .toList();
    }

    /** Whether a tolerance promises that all these nodes may be lost. */
    boolean isWithin(LossTolerance tolerance, Collection<Integer> lost) {
        return Stream.of(Domain.values())
                .anyMatch(domain -> domainsOf(domain, lost).size() <= domain.in(tolerance));
    }
}
