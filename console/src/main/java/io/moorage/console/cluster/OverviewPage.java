package io.moorage.console.cluster;

import io.moorage.api.cluster.ResourceAccess.ClusterState;
import io.moorage.api.cluster.TrafficHistory;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.console.volumes.ListedVolume;
import io.moorage.console.web.ApiCalls;
import io.moorage.console.web.Visit;
import io.moorage.protocol.Reasons;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Whether the cluster is well, its traffic and its jobs.
 *
 * @param jobsProblem why the jobs are not known; "" if they are
 */
@NullMarked
public record OverviewPage(
        Health health, ClusterState cluster, TrafficHistory.Overview traffic, List<JobRow> jobs, String jobsProblem) {
    /** The answer of GET /storage/health. */
    public record Health(
            String status,
            String reason,
            String rebalancing,
            String healing,
            List<ListedVolume> volumes,
            List<ListedNode> nodes) {}

    /** A job as the REST API shows it. */
    public record JobRow(
            String id,
            String state,
            String what,
            @Nullable String waitsFor,
            long doneBytes,
            @Nullable Long leftBytes,
            long bytesPerSecond,
            @Nullable Long secondsLeft,
            @Nullable String lastError,
            long failures) {}

    public static void show(Visit visit) throws IOException {
        if (!visit.offers("GET /storage/health")) {
            visit.redirect("files");
            return;
        }
        ApiCalls api = visit.api();
        List<JobRow> jobs = List.of();
        String jobsProblem = "";
        try {
            jobs = api.items("/storage/jobs", JobRow.class);
        } catch (Problem e) {
            jobsProblem = Reasons.of(e);
        }
        visit.render(
                "overview",
                new OverviewPage(
                        api.get("/storage/health", Health.class),
                        api.get("/storage/cluster", ClusterState.class),
                        api.get("/storage/traffic", TrafficHistory.Overview.class),
                        jobs,
                        jobsProblem));
    }

    public List<Finding> findings() {
        return Stream.concat(Finding.of(health, cluster.conditions(), jobs).stream(), forecast().finding().stream())
                .toList();
    }

    public long storedBytes() {
        return health.volumes().stream()
                .mapToLong(volume -> volume.usage().bytes())
                .sum();
    }

    public long entries() {
        return health.volumes().stream()
                .mapToLong(volume -> volume.usage().entries())
                .sum();
    }

    public long readyNodes() {
        return health.nodes().stream()
                .filter(node -> node.state().equals("Ready"))
                .count();
    }

    public Forecast forecast() {
        return new Forecast(
                cluster,
                traffic.growth(),
                health.nodes().stream().anyMatch(node -> node.state().equals("Full")));
    }

    /** Whether several nodes store on the same disk. */
    public boolean hasSharedDisk() {
        List<String> disks = health.nodes().stream()
                .map(ListedNode::diskId)
                .filter(id -> !id.isEmpty())
                .toList();
        return Set.copyOf(disks).size() < disks.size();
    }

    /** Returns the points of the plots, for the script. */
    public String minutesJson() {
        return HttpExchange.JSON.valueToTree(traffic.minutes()).toString();
    }
}
