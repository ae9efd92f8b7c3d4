package io.moorage.console.cluster;

import io.moorage.api.cluster.ResourceAccess.ClusterState;
import io.moorage.api.cluster.TrafficHistory;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.console.volumes.ListedVolume;
import io.moorage.console.web.ApiCalls;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import io.moorage.protocol.Reasons;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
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
    /** Beyond this, the forecast says no more than "a long time". */
    private static final long MAX_DAYS = 365;

    /** The answer of GET /storage/health. */
    public record Health(
            String status, String reason, String rebalancing, List<ListedVolume> volumes, List<ListedNode> nodes) {}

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
        return Finding.of(health, cluster.conditions(), jobs);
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

    /** Returns how long the free space lasts at the present growth. */
    public String untilFull() {
        TrafficHistory.Growth growth = traffic.growth();
        if (growth == null) {
            return "Measuring";
        }
        if (growth.bytesPerDay() <= 0) {
            return "Not growing";
        }
        double days = (cluster.capacityBytes() - cluster.usedBytes()) / (double) growth.bytesPerDay();
        return days > MAX_DAYS
                ? "Over a year"
                : Words.span(Math.round(days * Duration.ofDays(1).toSeconds()));
    }

    /** Returns the points of the plots, for the script. */
    public String minutesJson() {
        return HttpExchange.JSON.valueToTree(traffic.minutes()).toString();
    }
}
