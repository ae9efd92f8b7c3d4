package io.moorage.localkubernetes.controllers;

import io.moorage.localkubernetes.server.ResourceRegistry;
import io.moorage.localkubernetes.server.ResourceStore.Change;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs all controllers, one after the other in a single thread, so that they need no locks and see each other's
 * changes.
 *
 * <p>Controllers are level-triggered: each round compares all resources with what should be. A round follows every
 * change, and happens every 30 s in any case. The pod runner also runs at its own interval,
 * because processes end without a change of a resource.
 */
public final class ControlLoop implements AutoCloseable {
    /** One pass over the resources that a controller is responsible for. Quick and idempotent. */
    @FunctionalInterface
    interface Controller {
        void reconcile();
    }

    private static final Logger LOG = LoggerFactory.getLogger(ControlLoop.class);
    private static final long ROUND_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long SCRUB_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** Changes often come in groups; one round serves all within this time. */
    private static final long BATCHING_MS = 20;

    private static final long STOP_TIMEOUT_MS = 5_000;

    private final ResourceRegistry resources;
    private final List<Controller> controllers;
    private final PodRunner pods;
    private final Semaphore changes = new Semaphore(1);
    private final Consumer<Change> listener = this::changed;
    private final Thread thread = new Thread(this::run, "controllers");
    private volatile boolean stopping;

    /** @param volumes directory in which each PersistentVolumeClaim gets a directory */
    public ControlLoop(ResourceRegistry resources, Path volumes, PodRunner.Factory runner, InstantSource clock) {
        this.resources = resources;
        VolumeClaims claims = new VolumeClaims(new ControllerClient(resources, "local-volumes", clock), volumes);
        pods = runner.create(new ControllerClient(resources, "kubelet", clock), claims, changes::release);
        ControllerClient manager = new ControllerClient(resources, "kube-controller-manager", clock);
        controllers = List.of(
                new StatefulSets(manager),
                new Deployments(manager),
                claims,
                pods::reconcile,
                new GarbageCollector(manager, resources, clock));
    }

    public void start() {
        resources.store().listen(resources.store().version(), listener);
        thread.setDaemon(true);
        thread.start();
    }

    private void changed(Change change) {
        if (!change.key().resource().equals("events")) {
            changes.release();
        }
    }

    private void run() {
        long lastRound = System.nanoTime();
        long lastScrub = lastRound;
        while (!stopping) {
            boolean changed;
            try {
                changed = changes.tryAcquire(pods.interval().toMillis(), TimeUnit.MILLISECONDS);
                if (changed) {
                    Thread.sleep(BATCHING_MS);
                    changes.drainPermits();
                }
            } catch (InterruptedException e) {
                return;
            }
            if (changed || System.nanoTime() - lastRound > ROUND_INTERVAL_NANOS) {
                lastRound = System.nanoTime();
                controllers.forEach(ControlLoop::run);
            } else {
                run(pods::poll);
            }
            if (!stopping && System.nanoTime() - lastScrub > SCRUB_INTERVAL_NANOS) {
                lastScrub = System.nanoTime();
                run(resources.store()::scrub);
            }
        }
    }

    private static void run(Controller controller) {
        try {
            controller.reconcile();
        } catch (RuntimeException | Error e) {
            // Also errors, such as a stack overflow: without this thread, no pod would be started again.
            LOG.error("A controller of the local Kubernetes failed; it runs again in the next round", e);
        }
    }

    /** Stops the controllers. The pods keep running. */
    @Override
    public void close() {
        stopping = true;
        resources.store().removeListener(listener);
        changes.release();
        try {
            thread.join(STOP_TIMEOUT_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        pods.close();
    }
}
