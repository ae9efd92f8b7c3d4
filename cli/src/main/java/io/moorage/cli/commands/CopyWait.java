package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Suppliers;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.Failure;
import io.moorage.crds.Moorage;
import io.moorage.protocol.errors.Reason;
import io.moorage.sdk.ClusterClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.JobInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Waits for a backup or a restore. Shows the figures of its job while that runs, and otherwise why the resource is not ready. */
@NullMarked
final class CopyWait {
    private static final Duration JOB_INTERVAL = Duration.ofSeconds(1);
    private static final Duration JOB_TIMEOUT = Duration.ofSeconds(2);

    private final Session session;
    private final ProgressLine line;
    private @Nullable ClusterClient client;
    private boolean mayListJobs;

    /** The resource's message when its job was last seen running. It is out of date once the job has ended. */
    private String superseded = "";

    CopyWait(Session session, ProgressLine line) {
        this.session = session;
        this.line = line;
        // MOORAGE_API may name another cluster than the local one, which makes the copy.
        this.mayListJobs = !session.json() && session.remoteApi().isEmpty();
    }

    /** Runs {@link LocalClusterClient#awaitOutcome}, and meanwhile shows the progress. */
    static JsonNode awaitOutcome(Session session, LocalClusterClient cluster, JsonNode resource, List<Reason> failures)
            throws IOException {
        try (ProgressLine line = new ProgressLine(session)) {
            CopyWait wait = new CopyWait(session, line);
            String kind = resource.path("kind").asText().equals("Backup") ? "backup" : "restore";
            Supplier<List<ListedJob>> jobs = Suppliers.memoizeWithExpiration(() -> wait.listJobs(kind), JOB_INTERVAL);
            return cluster.awaitOutcome(resource, failures, present -> wait.show(present, jobs.get()));
        }
    }

    void show(JsonNode resource, List<ListedJob> jobs) {
        String message = LocalClusterClient.message(resource, Moorage.READY);
        JobInfo.Owner owner = new JobInfo.Owner(
                resource.path("kind").asText(), resource.at("/metadata/name").asText());
        for (ListedJob job : jobs) {
            if (owner.equals(job.json().owner()) && job.json().state().equals("running")) {
                line.show(job.title(), job.progress());
                superseded = message;
                return;
            }
        }
        if (!message.equals(superseded)) {
            line.show(message, "");
        }
    }

    /** The jobs only add figures to the output, so no failure to read them ends the wait. */
    private List<ListedJob> listJobs(String kind) {
        if (!mayListJobs) {
            return List.of();
        }
        try {
            if (client == null) {
                client = session.client().cluster().probing(JOB_TIMEOUT);
            }
            return ListedJob.allOf(client.jobs(null, kind, false));
        } catch (IOException | Failure | ApiException e) {
            mayListJobs = e instanceof ApiException.Unavailable;
            return List.of();
        }
    }
}
