package io.moorage.operator.cluster.groups;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageClient;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.ReplicaHealth;
import io.moorage.client.placement.FormRewrite;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites the outdated extents of one cluster's volumes by turns, at the pace of spec.rebalancing. The volumes count what is left, so a
 * restarted operator only repeats listings. For one thread at a time.
 */
final class RewriteTask {
    private static final Logger LOG = LoggerFactory.getLogger(RewriteTask.class);

    /** After this time a run ends, so that the next one sees the present state of the cluster. */
    private static final Duration RUN_TIME = Duration.ofSeconds(20);

    private static final Duration IDLE_TIME = Duration.ofSeconds(10);

    private record Subject(MoorageClient client, GroupId home, String name, long id, int revision, FormPolicy policy) {}

    private final InstantSource clock;

    /** Unfinished passes; the first one makes the next step. */
    private final Map<Subject, FormRewrite> passes = new LinkedHashMap<>();

    private volatile Instant notBefore = Instant.MIN;

    RewriteTask(InstantSource clock) {
        this.clock = clock;
    }

    boolean isDue() {
        return !clock.instant().isBefore(notBefore);
    }

    /** @param bytesPerSecond may change at any time; 0 ends the run */
    void run(MoorageClient client, ClusterSnapshot cluster, LongSupplier bytesPerSecond) {
        Instant end = clock.instant().plus(RUN_TIME);
        Deque<Subject> turns = findWork(client, cluster);
        while (!turns.isEmpty()
                && bytesPerSecond.getAsLong() > 0
                && clock.instant().isBefore(end)) {
            Subject subject = turns.remove();
            FormRewrite pass = passes.remove(subject);
            boolean hasSucceeded = step(subject, pass, cluster, bytesPerSecond.getAsLong());
            if (!pass.isDone()) {
                passes.put(subject, pass);
                if (hasSucceeded) {
                    turns.add(subject);
                }
            }
        }
        notBefore = turns.isEmpty() ? clock.instant().plus(IDLE_TIME) : Instant.MIN;
    }

    private Deque<Subject> findWork(MoorageClient client, ClusterSnapshot cluster) {
        Set<Subject> outdated = new HashSet<>();
        for (GroupSnapshot home : cluster.ledGroups()) {
            // Only the home group knows the new form. If it were recovered from a replica that lags, the extent would
            // be lost.
            if (home.areAll(ReplicaHealth.UP_TO_DATE)) {
                for (Volume volume : client.calls()
                        .listVolumes(home.id(), ListVolumesRequest.newBuilder(), CallOptions.DEFAULT)
                        .getVolumesList()) {
                    if (volume.getOutdatedExtents() > 0) {
                        Subject subject = new Subject(
                                client,
                                home.id(),
                                volume.getSpec().getName(),
                                volume.getId(),
                                volume.getFormRevision(),
                                volume.getSpec().getForm());
                        outdated.add(subject);
                        passes.computeIfAbsent(subject, each -> client.rewrite(home.id(), volume));
                    }
                }
            }
        }
        passes.keySet().retainAll(outdated);
        return new ArrayDeque<>(passes.keySet());
    }

    private static boolean step(Subject subject, FormRewrite pass, ClusterSnapshot cluster, long bytesPerSecond) {
        long start = System.nanoTime();
        try {
            long bytes = pass.step(cluster);
            TimeUnit.NANOSECONDS.sleep(
                    (long) (bytes * 1e9 / Math.max(bytesPerSecond, 1 << 20)) - (System.nanoTime() - start));
            return true;
        } catch (MoorageException | IOException e) {
            LOG.warn("Volume {}: cannot rewrite some of its data now: {}", subject.name(), e.getMessage());
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, "interrupted");
        }
    }
}
