package io.moorage.it.nemesis.health;

import io.moorage.it.nemesis.cluster.Fault;
import io.moorage.it.nemesis.health.Layout.Domain;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.testkit.DiskDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/**
 * The ways to damage a {@link SmallCluster}. Most hit the disks of one group: in half of the cases one more than its bytes survive. Faults
 * that overlap are injected in this order, so that those that need running nodes come first.
 */
enum HealthFault {
    ROT,
    ROTTEN_STATE,
    DELETED_EXTENTS,
    WIPED_DISKS,
    FULL_DISKS,
    DRAIN,
    DEAD_DISKS,
    DEAD_MACHINES,
    DEAD_ZONE;

    private static final int ROT_STRIDE_BYTES = 30_011;

    /**
     * A fault that has begun.
     *
     * @param nodes whose data is damaged or away
     * @param isPermanent whether their data stays damaged after the repair
     */
    record Injected(String text, List<Integer> nodes, boolean isPermanent, Fault.Repair repair) {}

    Injected inject(SmallCluster cluster, Random random) throws Exception {
        Layout layout = cluster.layout();
        int index = Math.min(random.nextInt(4), 2);
        GroupId group = cluster.groups().get(index);
        int tolerated = ErasureCode.of(group).map(ErasureCode::parity).orElse(2);
        int count = 1 + (random.nextBoolean() ? tolerated : random.nextInt(tolerated));
        List<Integer> nodes = switch (this) {
            case DEAD_ZONE -> layout.choose(Domain.ZONE, 1, layout.nodes(), random);
            case DEAD_MACHINES -> layout.choose(Domain.MACHINE, 1 + random.nextInt(2), layout.nodes(), random);
            case ROTTEN_STATE ->
                layout.choose(Domain.DISK, 1, cluster.membersOf(cluster.groups().get(0)), random);
            case DRAIN -> layout.choose(Domain.DISK, 1, layout.nodes(), random);
            default -> layout.choose(Domain.DISK, count, cluster.membersOf(group), random);
        };
        String text = this + " on nodes " + nodes;
        return switch (this) {
            case ROT -> {
                rot(cluster, group, nodes, random.nextDouble(), random.nextDouble());
                yield new Injected(text + " in group " + index, nodes, true, () -> {});
            }
            case ROTTEN_STATE -> {
                rotState(cluster, nodes);
                yield new Injected(text, nodes, true, () -> {});
            }
            case DELETED_EXTENTS -> {
                deleteExtents(cluster, group, nodes);
                yield new Injected(text + " in group " + index, nodes, true, () -> {});
            }
            case WIPED_DISKS -> {
                cluster.replaceDisks(nodes);
                yield new Injected(text, nodes, true, () -> {});
            }
            case FULL_DISKS -> fill(cluster, text, nodes, random.nextBoolean() ? 0 : 20 << 20);
            case DRAIN -> {
                cluster.draining().addAll(nodes);
                yield new Injected(text, List.of(), false, cluster.draining()::clear);
            }
            case DEAD_DISKS, DEAD_MACHINES, DEAD_ZONE -> {
                cluster.stop(nodes);
                yield this == DEAD_DISKS || random.nextBoolean()
                        ? new Injected(text + ", which will return", nodes, false, () -> cluster.start(nodes))
                        : new Injected(text + ", for good", nodes, true, () -> cluster.replaceDisks(nodes));
            }
        };
    }

    /** Damages the same part of each node's extent files, given in fractions of their data, and so mostly the same extents. */
    private static void rot(SmallCluster cluster, GroupId group, List<Integer> nodes, double one, double other)
            throws IOException {
        for (int node : nodes) {
            for (Path file : cluster.files(node, group, DiskDamage.EXTENTS)) {
                byte[] bytes = Files.readAllBytes(file);
                // Files grow ahead by holes.
                int end = bytes.length;
                while (end > 0 && bytes[end - 1] == 0) {
                    end--;
                }
                for (long at = (long) (Math.min(one, other) * end);
                        at < Math.max(one, other) * end;
                        at += ROT_STRIDE_BYTES) {
                    DiskDamage.flipBit(file, at);
                }
            }
        }
        // A node detects rot only when it reads the data.
        cluster.scrub(nodes);
    }

    /** Damages small files in the state of the home group. A stop flushes that state to files. */
    private static void rotState(SmallCluster cluster, List<Integer> nodes) throws Exception {
        cluster.stop(nodes);
        for (int node : nodes) {
            for (Path file : cluster.files(node, cluster.groups().get(0), name -> name.endsWith(".blob"))) {
                DiskDamage.flipBit(file, Files.size(file) / 2);
            }
        }
        cluster.start(nodes);
        cluster.scrub(nodes);
    }

    private static void deleteExtents(SmallCluster cluster, GroupId group, List<Integer> nodes) throws Exception {
        cluster.stop(nodes);
        for (int node : nodes) {
            for (Path file : cluster.files(node, group, DiskDamage.EXTENTS)) {
                Files.delete(file);
            }
        }
        cluster.start(nodes);
    }

    private static Injected fill(SmallCluster cluster, String text, List<Integer> nodes, long freeBytes)
            throws IOException {
        for (int node : nodes) {
            cluster.fill(node, freeBytes);
        }
        return new Injected(text + " up to " + freeBytes + " free bytes", nodes, false, () -> {
            for (int node : nodes) {
                cluster.removeBallast(node);
            }
        });
    }
}
