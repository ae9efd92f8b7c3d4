package io.moorage.it.nemesis.cluster;

import static io.moorage.it.nemesis.cluster.Fault.chooseNode;

import io.moorage.client.MoorageException;
import io.moorage.client.cluster.Members;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Member;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** Faults of processes and clocks, and what an administrator does to a cluster under load. */
final class ProcessFaults {
    private static final long MAX_CLOCK_SKEW_MS = Duration.ofHours(1).toMillis();
    private static final Duration DRAIN_LIMIT = Duration.ofSeconds(25);
    private static final Duration RESTART_LIMIT = Duration.ofSeconds(20);

    static final List<Fault> ALL = List.of(
            new Fault("kill", false, ProcessFaults::kill),
            new Fault("kill-leader", true, ProcessFaults::killLeader),
            new Fault("kill-all", false, ProcessFaults::killAll),
            new Fault("pause", false, ProcessFaults::pause),
            new Fault("pause-leader", true, ProcessFaults::pauseLeader),
            new Fault("crash-leader", true, ProcessFaults::crashLeader),
            new Fault("restart", false, ProcessFaults::restart),
            new Fault("transfer", false, ProcessFaults::transferLeadership),
            new Fault("drain", false, ProcessFaults::drain),
            new Fault("clock", false, ProcessFaults::setClocks),
            new Fault("outage", false, ProcessFaults::stopTwoForAnHour),
            new Fault("mover", false, ProcessFaults::restartMover));

    private ProcessFaults() {}

    private static Fault.Repair kill(NodeCluster cluster, SplittableRandom random) throws Exception {
        return kill(cluster, chooseNode(cluster, random));
    }

    private static Fault.Repair killLeader(NodeCluster cluster, SplittableRandom random) throws Exception {
        Optional<NodeHandle> leader = cluster.leader();
        return leader.isEmpty() ? Fault.NOTHING_TO_REPAIR : kill(cluster, leader.get());
    }

    private static Fault.Repair kill(NodeCluster cluster, NodeHandle node) throws Exception {
        cluster.log("kill -9 " + node.name());
        node.kill();
        return cluster::startAll;
    }

    private static Fault.Repair killAll(NodeCluster cluster, SplittableRandom random) throws Exception {
        cluster.log("kill -9 all nodes");
        for (NodeHandle node : cluster.nodes()) {
            node.kill();
        }
        cluster.startAll();
        return Fault.NOTHING_TO_REPAIR;
    }

    private static Fault.Repair pause(NodeCluster cluster, SplittableRandom random) throws Exception {
        return pause(cluster, chooseNode(cluster, random));
    }

    private static Fault.Repair pauseLeader(NodeCluster cluster, SplittableRandom random) throws Exception {
        Optional<NodeHandle> leader = cluster.leader();
        return leader.isEmpty() ? Fault.NOTHING_TO_REPAIR : pause(cluster, leader.get());
    }

    private static Fault.Repair pause(NodeCluster cluster, NodeHandle node) throws Exception {
        cluster.log("pause " + node.name() + " (SIGSTOP)");
        if (node.isRunning()) {
            node.pause();
        }
        return node::resume;
    }

    /**
     * Lets the home group's leader look dead to everybody else: it hangs, and its connections are reset and refused. It
     * needs no restart, so that many crashes can be measured in a short time.
     */
    private static Fault.Repair crashLeader(NodeCluster cluster, SplittableRandom random) throws Exception {
        Optional<NodeHandle> leader = cluster.leader();
        if (leader.isEmpty()) {
            return Fault.NOTHING_TO_REPAIR;
        }
        Fault.Repair resume = pause(cluster, leader.get());
        cluster.log("refuse connections to " + leader.get().name());
        cluster.network().refuse(leader.get().number());
        return () -> {
            cluster.network().heal();
            resume.run();
        };
    }

    /** Restarts one node, or all nodes one after the other, as an upgrade does. */
    private static Fault.Repair restart(NodeCluster cluster, SplittableRandom random) throws Exception {
        boolean all = random.nextBoolean();
        List<NodeHandle> nodes = all ? cluster.nodes() : List.of(chooseNode(cluster, random));
        for (NodeHandle node : nodes) {
            if (node.isRunning()) {
                cluster.log("restart " + node.name());
                node.stop();
                node.start();
            }
            if (all) {
                awaitReachable(cluster, node);
            }
        }
        return Fault.NOTHING_TO_REPAIR;
    }

    /** Gives up after 20 s: other faults may keep the node from answering. */
    private static void awaitReachable(NodeCluster cluster, NodeHandle node) throws InterruptedException {
        long deadline = System.nanoTime() + RESTART_LIMIT.toNanos();
        while (System.nanoTime() < deadline
                && !cluster.admin()
                        .describe(Duration.ofSeconds(1))
                        .get(node.number())
                        .reachable()) {
            Thread.sleep(200);
        }
    }

    private static GroupId anyGroup(NodeCluster cluster, SplittableRandom random) {
        return cluster.groups().get(random.nextInt(cluster.groups().size()));
    }

    private static Fault.Repair transferLeadership(NodeCluster cluster, SplittableRandom random) {
        GroupId group = anyGroup(cluster, random);
        for (int i = 0; i < 3; i++) {
            List<Member> members = cluster.members(group);
            int choice = random.nextInt(3);
            if (!members.isEmpty()) {
                String to = members.get(choice % members.size()).getNodeId();
                cluster.log("transfer leadership of group " + group + " to " + to);
                try {
                    cluster.admin().transferLeadership(group, Optional.of(to), Duration.ofSeconds(3));
                } catch (MoorageException e) {
                    cluster.log("no leadership transfer: " + e.getMessage());
                }
            }
        }
        return Fault.NOTHING_TO_REPAIR;
    }

    /** Moves a replica to another node. */
    private static Fault.Repair drain(NodeCluster cluster, SplittableRandom random) throws InterruptedException {
        int choice = random.nextInt(3);
        GroupId group = anyGroup(cluster, random);
        List<Member> members = cluster.members(group);
        if (!members.isEmpty()) {
            String id = members.get(choice % members.size()).getNodeId();
            cluster.log("drain " + id);
            cluster.healer().drain(Set.of(Members.nameOf(id)));
            long deadline = System.nanoTime() + DRAIN_LIMIT.toNanos();
            while (System.nanoTime() < deadline
                    && cluster.members(group).stream()
                            .anyMatch(member -> member.getNodeId().equals(id))) {
                Thread.sleep(300);
            }
        }
        return () -> cluster.healer().drain(Set.of());
    }

    /** Kills two nodes, so that some groups have no majority, and lets an hour pass by the clocks of the others. */
    private static Fault.Repair stopTwoForAnHour(NodeCluster cluster, SplittableRandom random) throws Exception {
        int first = random.nextInt(cluster.nodes().size());
        List<NodeHandle> down = List.of(
                cluster.nodes().get(first),
                cluster.nodes().get((first + 1) % cluster.nodes().size()));
        cluster.log("kill -9 " + down.get(0).name() + " and " + down.get(1).name() + " for an hour");
        for (NodeHandle node : cluster.nodes()) {
            if (down.contains(node)) {
                node.kill();
            } else if (node.isRunning()) {
                node.send("clock " + MAX_CLOCK_SKEW_MS);
            }
        }
        return cluster::startAll;
    }

    /** Ends the jobs of the mover at whatever step they are. A new mover begins without its memory. */
    private static Fault.Repair restartMover(NodeCluster cluster, SplittableRandom random) {
        cluster.log("restart the mover");
        cluster.extentWorker().mover().close();
        return Fault.NOTHING_TO_REPAIR;
    }

    /** Sets every clock wrong by up to an hour. The clocks stay wrong. */
    private static Fault.Repair setClocks(NodeCluster cluster, SplittableRandom random) throws IOException {
        for (NodeHandle node : cluster.nodes()) {
            long aheadMs = random.nextLong(-MAX_CLOCK_SKEW_MS, MAX_CLOCK_SKEW_MS);
            if (node.isRunning()) {
                cluster.log("set the clock of " + node.name() + " " + aheadMs + " ms ahead");
                node.send("clock " + aheadMs);
            }
        }
        return Fault.NOTHING_TO_REPAIR;
    }
}
