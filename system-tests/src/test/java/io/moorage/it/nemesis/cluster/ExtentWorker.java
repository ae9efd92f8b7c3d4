package io.moorage.it.nemesis.cluster;

import static org.awaitility.Awaitility.await;

import io.moorage.admin.audit.ExtentAudit;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.placement.SpaceBalance;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.it.Outboxes;
import io.moorage.mover.relocation.GroupMove;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a mover at work through a {@link MoverDriver}, and compares the groups meanwhile and afterwards. Starts no mover in a cluster with
 * one group. Thread-safe.
 */
public final class ExtentWorker implements AutoCloseable {
    private static final long MAX_MOVE_BYTES = 12L << 20;
    private static final long STOP_LIMIT_MS = 90_000;
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final long PAUSE_MS = 200;
    /** More than {@link ExtentAudit#DEFAULT_GRACE} and the largest error of a clock. */
    private static final Duration DAY = Duration.ofHours(26);

    private final NodeCluster cluster;
    private final MoorageClient client;

    private final MoverDriver mover;
    private final List<String> differences = new CopyOnWriteArrayList<>();
    private final Thread thread = new Thread(this::work, "extent-worker");
    private volatile boolean stopped;

    ExtentWorker(NodeCluster cluster, MoorageClient client, Path work) throws IOException {
        this.cluster = cluster;
        this.client = client;

        this.mover = new MoverDriver(
                cluster,
                client,
                Optional.of(work.resolve("cold")).filter(directory -> Boolean.getBoolean("nemesis.cold")));
        thread.setDaemon(true);
        if (cluster.groups().size() > 1) {
            thread.start();
        }
    }

    /** Waits until extents have moved, which they do only while the cluster is healthy. */
    public void awaitFirstMove() {
        if (cluster.groups().size() > 1) {
            await().atMost(LIMIT).until(mover::hasMoved);
        }
    }

    public MoverDriver mover() {
        return mover;
    }

    private void work() {
        SplittableRandom random = new SplittableRandom();
        while (!stopped) {
            try {
                ClusterSnapshot snapshot = cluster.snapshot();
                mover.round(snapshot);
                if (random.nextInt(4) == 0) {
                    auditWhileClientsWrite(snapshot);
                }

                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            } catch (MoorageException e) {
                // A fault. The next round does what is left.
                Thread.interrupted();
            } catch (InterruptedException e) {
                // By close().
            } catch (IOException | RuntimeException e) {
                differences.add("work on extents failed: " + e);
                cluster.log("work on extents failed: " + e);
            }
        }
    }

    private long move(ClusterSnapshot snapshot, GroupId from, GroupId to) throws IOException, InterruptedException {
        return new GroupMove(client, snapshot, new SpaceBalance.Move(from, to, MAX_MOVE_BYTES, "of the test"))
                .run(Pace.UNLIMITED);
    }

    /** Moves everything from one group to another without a mover, for tests of single steps. The worker must be closed. */
    public void moveAll(GroupId from, GroupId to) {
        patiently(() -> {
            while (move(cluster.snapshot(), from, to) > 0) {
                // There may be more.
            }
            return true;
        });
    }

    private ExtentAudit.Findings audit(ClusterSnapshot snapshot, Duration grace, boolean mends) {
        ExtentAudit audit = new ExtentAudit(client, grace, mends);
        ExtentAudit.Findings findings = new ExtentAudit.Findings(0, 0, 0);
        for (GroupId home : cluster.groups()) {
            findings = findings.plus(audit.audit(snapshot, snapshot.current(home)));
        }
        return findings;
    }

    private void auditWhileClientsWrite(ClusterSnapshot snapshot) {
        ExtentAudit audit = new ExtentAudit(client, ExtentAudit.DEFAULT_GRACE, true);
        report("while clients write", audit.audit(snapshot, cluster.volume()));
        // Extents of a volume that was just deleted are left over until its release is delivered.
        ExtentAudit.Findings all = audit(snapshot, ExtentAudit.DEFAULT_GRACE, true);
        report("while clients write", new ExtentAudit.Findings(all.extents(), all.lost(), 0));
    }

    private void report(String when, ExtentAudit.Findings findings) {
        if (findings.lost() + findings.leftOver() > 0) {
            differences.add(when + ": " + findings);
            cluster.log("audit of extents " + when + ": " + findings);
        }
    }

    /**
     * Stops the worker, lets a day pass by the clocks of all nodes, and has everything freed that nothing refers to. Then
     * the groups must hold exactly the extents that the volume refers to. Clients must have stopped before.
     *
     * @return differences between groups, also those that were found while clients wrote
     */
    public List<String> finish() throws IOException {
        close();
        patiently(() -> {
            mover.reopen();
            return true;
        });
        for (NodeHandle node : cluster.nodes()) {
            node.send("clock " + DAY.toMillis());
        }
        ExtentAudit.Findings leftOver = patiently(() -> audit(deliverAll(), ExtentAudit.DEFAULT_GRACE, true));
        cluster.log("a day later: " + leftOver);
        report("a day later", new ExtentAudit.Findings(leftOver.extents(), leftOver.lost(), 0));
        report("after everything was freed", patiently(() -> audit(deliverAll(), Duration.ZERO, false)));
        VolumeCheck check = patiently(() -> VolumeCheck.run(client, cluster.volume(), false));
        check.references().getFaultsList().forEach(fault -> differences.add("home group: " + fault));
        differences.addAll(check.coldFaults());
        return List.copyOf(differences);
    }

    /** Repeats an action while leaders change, which they do on a busy machine without any fault. */
    private static <T> T patiently(Callable<T> action) {
        return await().atMost(LIMIT).ignoreException(MoorageException.class).until(action, result -> true);
    }

    /** Delivers all releases, and repeats that until it succeeds. The worker must be closed. */
    public void releaseAll() {
        patiently(this::deliverAll);
    }

    private ClusterSnapshot deliverAll() throws IOException {
        while (true) {
            mover.deleteReleased();
            ClusterSnapshot snapshot = cluster.snapshot();
            if (Outboxes.deliver(client, snapshot) == 0
                    && snapshot.ledGroups().size() == cluster.groups().size()
                    && snapshot.ledGroups().stream()
                            .noneMatch(group -> group.leader().orElseThrow().getHasReleases())) {
                return snapshot;
            }
        }
    }

    @Override
    public void close() {
        stopped = true;
        thread.interrupt();
        try {
            thread.join(STOP_LIMIT_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        mover.close();
        if (thread.isAlive()) {
            throw new IllegalStateException("the work on extents does not end: " + List.of(thread.getStackTrace()));
        }
    }
}
