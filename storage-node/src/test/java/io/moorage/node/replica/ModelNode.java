package io.moorage.node.replica;

import io.moorage.client.cluster.NodeReport;
import io.moorage.node.extent.ExtentStore;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.NodeState;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A storage node of a {@link ModelCluster}. Its name is also its address. */
@NullMarked
final class ModelNode {
    /** Larger than any extent, so that a download never overfills a disk. */
    static final long RESERVE_BYTES = 10 << 20;

    /** Two nodes of a machine may share one. */
    static final class Disk {
        final String id;
        final List<ModelNode> nodes = new ArrayList<>();
        long capacityBytes;

        /** Files of other programs. */
        long foreignBytes;

        Disk(String id, long capacityBytes) {
            this.id = id;
            this.capacityBytes = capacityBytes;
        }

        long freeBytes() {
            return capacityBytes
                    - foreignBytes
                    - replicas().mapToLong(ModelReplica::usedBytes).sum();
        }

        Stream<ModelReplica> replicas() {
            return nodes.stream().flatMap(node -> node.replicas.values().stream());
        }

        boolean isFull() {
            return freeBytes() < RESERVE_BYTES;
        }
    }

    final String name;
    final String zone;
    final String machine;
    final Disk disk;
    final Map<ModelGroup, ModelReplica> replicas = new LinkedHashMap<>();
    private final ModelCluster cluster;

    /** What the node's thread pools would run. */
    private final Deque<Runnable> tasks = new ArrayDeque<>();

    private String id;
    private int incarnation;
    private boolean isUp = true;
    private long stoppedMs;
    private ReplicaResources resources;

    /** Downloads that may still succeed in this round. */
    int downloadBudget;

    /** No download advances before this time. */
    long stalledUntilMs;

    ModelNode(ModelCluster cluster, String name, String zone, String machine, Disk disk) {
        this.cluster = cluster;
        this.name = name;
        this.zone = zone;
        this.machine = machine;
        this.disk = disk;
        this.id = name + ".0";
        disk.nodes.add(this);
        resources = newResources();
    }

    private ReplicaResources newResources() {
        DownloadPool downloads =
                new DownloadPool(tasks::add, () -> downloadBudget > 0 && !disk.isFull(), cluster::nanoTime);
        return resources(() -> Instant.ofEpochMilli(cluster.nowMs), tasks::add, downloads, id);
    }

    /** Has only what an {@link ExtentReconciler} uses. */
    static ReplicaResources resources(InstantSource clock, Executor maintenance, DownloadPool downloads, String id) {
        return new ReplicaResources(
                null,
                null,
                ExtentStore.Options.DEFAULT,
                clock,
                null,
                null,
                null,
                null,
                maintenance,
                null,
                null,
                null,
                downloads,
                id);
    }

    ReplicaResources resources() {
        return resources;
    }

    String id() {
        return id;
    }

    boolean isUp() {
        return isUp;
    }

    Duration silence() {
        return Duration.ofMillis(cluster.nowMs - stoppedMs);
    }

    void kill() {
        if (isUp) {
            isUp = false;
            stoppedMs = cluster.nowMs;
            tasks.clear();
        }
    }

    void start() {
        if (!isUp) {
            isUp = true;
            resources = newResources();
            replicas.values().forEach(ModelReplica::open);
        }
    }

    /** Restarts with an empty disk, and therefore with another id. */
    void wipe() {
        kill();
        replicas.clear();
        id = name + "." + ++incarnation;
        start();
    }

    /** Does the background work of one round. */
    void work(int downloads, boolean isAuditDue) {
        downloadBudget = cluster.nowMs < stalledUntilMs ? 0 : downloads;
        runTasks();
        replicas.values().stream().filter(ModelReplica::votes).forEach(replica -> replica.maintain(isAuditDue));
        runTasks();
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    NodeInfo info() {
        return NodeInfo.newBuilder()
                .setId(id)
                .setName(name)
                .setServiceAddress(name)
                .setZone(zone)
                .setMachine(machine)
                .setDiskId(disk.id)
                .setCapacityBytes(disk.capacityBytes)
                .setFreeBytes(disk.freeBytes())
                .setReserveBytes(RESERVE_BYTES)
                .setState(disk.isFull() ? NodeState.NODE_STATE_FULL : NodeState.NODE_STATE_READY)
                .build();
    }

    NodeReport report() {
        return isUp
                ? new NodeReport(
                        name,
                        Optional.of(info()),
                        replicas.values().stream().map(ModelReplica::info).toList(),
                        "")
                : new NodeReport(name, Optional.empty(), List.of(), "down");
    }

    @Override
    public String toString() {
        return id + " (" + zone + " " + machine + " " + disk.id + ", " + (disk.freeBytes() >> 20) + " MiB free"
                + (isUp ? ")" : ", down)");
    }
}
