package io.moorage.it.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.it.nemesis.cluster.Fault;
import io.moorage.it.nemesis.history.Interruptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Injects random faults into a cluster and checks that all answers to clients were possible. The build runs one short
 * round; {@code bench/nemesis.sh} runs many long ones, by these system properties:
 *
 * <ul>
 *   <li>nemesis.seed: of the first round; each further round adds 1. Default 1
 *   <li>nemesis.rounds: each with a new cluster. Default 1
 *   <li>nemesis.seconds: with faults, per round. Default 15
 *   <li>nemesis.nodes: 3, or more for several groups. Default 4
 *   <li>nemesis.encrypted: whether the volume is encrypted, compressed and deduplicated. Default false
 *   <li>nemesis.cold: whether extents are offloaded and recalled; needs more than 3 nodes. Default false
 *   <li>nemesis.coded: whether extents are erasure-coded, recoded and copied again; needs 6 nodes. Default false
 *   <li>nemesis.faults: names of {@link Fault}s, separated by commas. Default: all
 *   <li>nemesis.workloads: names of {@link Workload}s, separated by commas. Default: all; "mounts" only as root with FUSE
 * </ul>
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs all addresses of 127.0.0.0/8, and POSIX signals")
class NemesisTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void clientsSeeNoAnomalyUnderRandomFaults() throws Exception {
        long seed = Long.getLong("nemesis.seed", 1);
        Duration length = Duration.ofSeconds(Long.getLong("nemesis.seconds", 15));
        int nodes = Integer.getInteger("nemesis.nodes", 4);
        String faults = System.getProperty("nemesis.faults", "");
        Set<String> workloads = Set.of(
                        System.getProperty("nemesis.workloads", "").split(","))
                .stream()
                .filter(name -> !name.isEmpty())
                .collect(Collectors.toCollection(TreeSet::new));
        Interruptions interruptions = new Interruptions();
        try {
            for (int round = 0; round < Integer.getInteger("nemesis.rounds", 1); round++) {
                Path work = Files.createDirectories(directory.resolve("round-" + round));
                Nemesis.Report report = new Nemesis(
                                work, seed + round, length, nodes, Fault.named(faults), workloads, interruptions)
                        .run();
                System.out.println(report);
                assertThat(report.anomalies()).as("%s", report).isEmpty();
                assertThat(report.injections()).isPositive();
                assertThat(report.operations().values())
                        .as("every workload has answered operations")
                        .allMatch(counts -> counts.answered() > 0);
            }
        } finally {
            System.out.println(interruptions);
        }
    }
}
