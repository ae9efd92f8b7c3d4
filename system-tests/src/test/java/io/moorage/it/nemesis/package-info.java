/**
 * Jepsen-style tests: real processes, real faults, and a check that everything clients saw is possible.
 *
 * <p>{@link io.moorage.it.nemesis.NemesisTest} starts a {@link io.moorage.it.nemesis.cluster.NodeCluster}, lets the
 * clients of ten {@link io.moorage.it.nemesis.Workload}s read and write, and injects
 * {@link io.moorage.it.nemesis.cluster.Fault}s meanwhile: killed, paused and restarted processes, partitions, packet
 * loss, failing and wiped disks, wrong clocks. One seed determines the faults, so a failed run can be repeated. At the
 * end every workload checks its {@link io.moorage.it.nemesis.history.History}: keys and files must be
 * {@link io.moorage.it.nemesis.history.Linearizability linearizable}, appended lines and set members must not get lost,
 * money must not appear or vanish, a watch must deliver every change once and in order, and a lock must have one
 * holder.
 *
 * <p>Two further tests aim at one moment each: {@link io.moorage.it.nemesis.LeaderKilledAtEachStepTest} and
 * {@link io.moorage.it.nemesis.ReplacedLeaderReadsTest}. {@code bench/nemesis.sh} runs NemesisTest for hours;
 * docs/development/testing.md has results. The method is Jepsen's (Kingsbury, https://jepsen.io).
 */
package io.moorage.it.nemesis;
