package io.moorage.api.cluster;

import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.api.errors.Problem;
import io.moorage.api.findings.Availability;
import io.moorage.api.findings.HealthSurvey;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.sdk.model.HealthReport;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Liveness and readiness of this server, and the health of the whole cluster, at /storage/health. */
public final class HealthApi {
    private static final long MIN_SHOWN_BYTES = 1 << 20;
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

    /** Readiness needs no credentials, so the cluster's answer is cached for this time. */
    private static final long PROBE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ControlPlane plane;
    private final Policies policies;
    private final Supplier<List<String>> runningChecks;
    private final ReentrantLock probing = new ReentrantLock();
    private volatile Probe last;

    /** @param failure null if the cluster has answered */
    private record Probe(long nanos, String failure) {}

    public HealthApi(ControlPlane plane, Policies policies, Supplier<List<String>> runningChecks) {
        this.runningChecks = runningChecks;
        this.policies = policies;
        this.plane = plane;
    }

    public void live(HttpExchange exchange) throws IOException {
        exchange.json(200, new HealthReport.Probe("live", null));
    }

    /** Ready means that a leader of the cluster answers this server. The Kubernetes API is not needed. */
    public void ready(HttpExchange exchange) throws IOException {
        String failure = probe().failure();
        if (failure == null) {
            exchange.json(200, new HealthReport.Probe("ready", null));
        } else {
            exchange.context().header("Retry-After", "2");
            exchange.json(503, new HealthReport.Probe("not ready", failure));
        }
    }

    private Probe probe() {
        Probe known = last;
        if (known != null && (System.nanoTime() - known.nanos() < PROBE_INTERVAL_NANOS || probing.isLocked())) {
            return known;
        }
        probing.lock();
        try {
            if (last == known) {
                last = new Probe(System.nanoTime(), ask());
            }
            return last;
        } finally {
            probing.unlock();
        }
    }

    private String ask() {
        try {
            plane.probe(PROBE_TIMEOUT);
            return null;
        } catch (MoorageException e) {
            return e.getMessage();
        }
    }

    /** Answers with the findings, and with the volumes and nodes. */
    public void report(HttpExchange exchange, HealthSurvey survey) throws IOException {
        String resource = exchange.query("resource");
        if (!resource.isEmpty() && !resource.matches("[A-Z]\\w*/.+")) {
            throw Problem.invalid("resource '" + resource + "' must be KIND/NAME, such as Volume/photos");
        }
        Availability seen = Availability.of(plane);
        ClusterSnapshot cluster = seen.cluster();
        HealthSurvey.Result found =
                survey.survey(seen, exchange.authorizer().principal().clusterRole(), resource);
        exchange.json(
                200,
                new HealthReport(
                        seen.status(),
                        seen.reason(),
                        plane.rebalancing(),
                        plane.healing(),
                        spaceWarning(cluster),
                        publicVolumes(seen.volumes()),
                        found.doubts(),
                        seen.volumes().stream().map(VolumeJson::of).toList(),
                        NodesApi.json(seen.nodes()),
                        freeing(cluster),
                        seen.isUnavailable() ? List.of() : runningChecks.get(),
                        plane.isUnreachable(),
                        found.findings()));
    }

    /**
     * Says how much deleted data is still on the disks, from the nodes' counters; "" if there is next to none. The outboxes of home groups
     * do not know the sizes of the extents that they release.
     */
    static String freeing(ClusterSnapshot cluster) {
        long bytes =
                cluster.nodes().stream().mapToLong(NodeReport::reclaimableBytes).sum();
        boolean hasMore = cluster.nodes().stream()
                .flatMap(node -> node.replicas().stream())
                .anyMatch(ReplicaInfo::getHasReleases);
        if (bytes < MIN_SHOWN_BYTES) {
            return hasMore ? "deleted data waits to be freed; its size is not known yet" : "";
        }
        return (hasMore || !cluster.isComplete() ? "at least " : "") + ByteSize.format(bytes)
                + " of deleted data waits to be freed" + (cluster.nodes().size() > 1 ? ", counting all copies" : "");
    }

    /** The operator cannot record its warning if the resources are on the full disk too, as in a local cluster. */
    private String spaceWarning(ClusterSnapshot cluster) {
        String recorded = plane.spaceWarning();
        return !recorded.isEmpty() || cluster.fullNodes().isEmpty()
                ? recorded
                : "the disk of " + String.join(", ", cluster.fullNodes())
                        + " is full, and takes no new data; delete data or other files from it, or enlarge it";
    }

    private Map<String, String> publicVolumes(List<ManagedVolume> volumes) {
        Map<String, String> byName = new LinkedHashMap<>();
        for (ManagedVolume volume : volumes) {
            String why = VolumesApi.publicAccess(policies, volume);
            if (!why.isEmpty()) {
                byName.put(volume.volume().getSpec().getName(), why);
            }
        }
        return byName;
    }
}
