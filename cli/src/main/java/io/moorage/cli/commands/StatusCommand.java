package io.moorage.cli.commands;

import io.moorage.cli.cluster.SupervisorCheck;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.Finding;
import io.moorage.sdk.model.JobInfo;
import io.moorage.sdk.model.NodeStatus;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "status",
        description = {
            "Shows the state of a cluster: its findings, nodes, disks and volumes, deleted data that waits to be freed,"
                    + " and the progress of healing, fsck, backups and restores.",
            "",
            "LEADS: Raft groups that the node leads, of those that it replicates. LAG: committed log entries that it"
                    + " has not"
                    + " applied yet. MISSING: extents (runs of a file's bytes) that it has yet to copy."
                    + " UNVERIFIED: days for which its oldest data may not have been read and verified.",
            "The exit code is 5 if the cluster is stopped or unavailable."
        })
public final class StatusCommand extends CliCommand {
    private static final long POLL_INTERVAL_MS = 500;
    private static final Duration JOBS_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_NAMED_JOBS = 5;
    private static final Set<String> COPY_KINDS = Set.of("backup", "restore");

    /** Shorter failures are usual while a node restarts. */
    private static final Duration JOB_PATIENCE = Duration.ofMinutes(1);

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            description = "wait at most so long until every process runs and every replica is complete")
    private Duration wait = Duration.ZERO;

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + wait.toNanos();
        if (!wait.isZero() && session.remoteApi().isEmpty()) {
            new SupervisorCheck(session.cluster(), session.moorage(), session::warn).warnIfEnded();
        }
        ClusterReport report = report();
        while (!report.isComplete() && System.nanoTime() < deadline) {
            Thread.sleep(POLL_INTERVAL_MS);
            report = report();
        }
        Jobs jobs = jobs(report);
        if (session.json()) {
            Map<String, Object> json = report.json();
            json.put("jobProblems", jobs.problems());
            json.put("runningJobs", jobs.running());
            session.printJson(json);
        } else {
            print(report, jobs);
        }
        if (!wait.isZero() && !report.isComplete()) {
            throw Failure.of(
                    ExitCode.UNAVAILABLE,
                    "after " + Units.duration(wait) + " a process is not running, or a replica is not complete"
                            + (report.reason().isEmpty() ? "" : ": " + report.reason()));
        }
        return report.isAvailable() ? ExitCode.DONE : ExitCode.UNAVAILABLE;
    }

    private ClusterReport report() throws IOException {
        return session.remoteApi().isPresent()
                ? ClusterReport.of(session.client())
                : ClusterReport.of(session.cluster(), session.moorage());
    }

    /**
     * What the status says about the mover's jobs.
     *
     * @param running the progress of backups and restores
     * @param problems names the jobs that keep failing, or says that the mover does not answer
     */
    record Jobs(List<String> running, List<String> problems) {
        static final Jobs NONE = new Jobs(List.of(), List.of());
    }

    private Jobs jobs(ClusterReport report) throws IOException {
        // The mover of a local cluster runs in its supervisor, whose end the report names.
        if (!report.isAvailable()
                || (report.supervisor() != null && report.supervisor().pid() == null)) {
            return Jobs.NONE;
        }
        JobInfo.Listing answer;
        try {
            answer = session.client().cluster().probing(JOBS_TIMEOUT).jobs(null, null, false);
        } catch (Failure | ApiException caught) {
            Failure e = Failure.from(caught);
            if (e.exitCode() != ExitCode.UNAVAILABLE) {
                // The user lacks the right, or this port does not list jobs.
                return Jobs.NONE;
            }
            return new Jobs(
                    List.of(),
                    List.of(
                            e.requestId().isEmpty()
                                    ? "no list came in time; `" + session.moorage() + " jobs` waits longer"
                                    : e.getMessage()));
        }
        Instant limit = Instant.now().minus(JOB_PATIENCE);
        List<String> failing = ListedJob.allOf(answer).stream()
                .filter(job -> job.json().state().equals("retrying")
                        && job.failingSince().filter(limit::isAfter).isPresent())
                .map(job -> job.title() + " " + job.obstacle().orElse(""))
                .toList();
        return new Jobs(first(running(answer), "run"), first(failing, "keep failing"));
    }

    /** Describes the backups and restores that run, as in "backup of photos: 1.0 GiB of 4.0 GiB, 50.0 MiB/s, 2 min left". */
    static List<String> running(JobInfo.Listing jobs) {
        return ListedJob.allOf(jobs).stream()
                .filter(job -> job.json().state().equals("running")
                        && COPY_KINDS.contains(job.json().kind()))
                .map(job -> job.title() + (job.progress().isEmpty() ? "" : ": " + job.progress()))
                .toList();
    }

    /** @param verb what the jobs do that are left out */
    private List<String> first(List<String> jobs, String verb) {
        return jobs.size() <= MAX_NAMED_JOBS
                ? jobs
                : Stream.concat(
                                jobs.stream().limit(MAX_NAMED_JOBS),
                                Stream.of((jobs.size() - MAX_NAMED_JOBS) + " more " + verb + "; see `"
                                        + session.moorage() + " jobs`"))
                        .toList();
    }

    private void print(ClusterReport report, Jobs jobs) {
        session.print((report.directory() == null ? "Cluster" : "Cluster in " + report.directory()) + ", API "
                + report.api() + ": " + report.status()
                + (report.reason().isEmpty() ? "" : " (" + report.reason() + ")")
                + (report.findings() == null || report.findings().isEmpty()
                        ? ""
                        : ", with " + Units.count(report.findings().size(), "finding", "findings")));
        if (report.nodes().size() == 1) {
            session.print(
                    "There is one copy of the data: only a backup or a second site survives the loss of its disk.");
        }

        if (!report.freeing().isEmpty()) {
            session.print("Freeing: " + report.freeing());
        }
        if (!report.healing().isEmpty()) {
            session.print("Healing: " + report.healing());
        }
        if (!report.rebalancing().isEmpty()) {
            session.print("Rebalancing: " + report.rebalancing());
        }
        Stream.concat(report.checks().stream(), jobs.running().stream())
                .forEach(work -> session.print("Running: " + work));
        report.publicVolumes().forEach((volume, why) -> session.print("Public: " + volume + ", " + why));
        report.ruleWarnings().forEach(warning -> session.print("Check " + warning));
        if (report.findings() == null) {
            jobs.problems().forEach(problem -> session.print("Jobs: " + problem));
        } else {
            printFindings(session, report.findings());
        }
        session.print("");
        session.print(nodes(report));
        if (!report.volumes().isEmpty()) {
            session.print("");
            session.print(volumes(report.volumes()));
            printRestrictions(session, report.volumes());
        } else if (report.isAvailable()) {
            session.print("");
            session.print("No volumes yet. Create one: " + session.moorage() + " volume create NAME");
        }
    }

    /** Says what the phase Ready leaves out. Findings explain the other phases. */
    static void printRestrictions(Session session, List<VolumeInfo> volumes) {
        volumes.stream()
                .filter(volume -> volume.status().phase().equals("Ready")
                        && !volume.status().reason().isEmpty())
                .forEach(volume -> session.info(
                        "Volume " + volume.name() + ": " + volume.status().reason()));
    }

    static void printFindings(Session session, List<Finding> findings) {
        for (Finding finding : findings) {
            session.print("");
            session.print(capitalize(finding.severity()) + ": " + finding.resource() + ", " + finding.reason());
            Stream.of(capitalize(finding.message()), finding.remedy(), finding.runbook())
                    .forEach(line -> session.print("  " + line));
        }
    }

    /** Leaves a first word alone that may be a name or a field. */
    private static String capitalize(String text) {
        return text.matches("(?s)[a-z]+( .*)?") ? Character.toUpperCase(text.charAt(0)) + text.substring(1) : text;
    }

    private static Table nodes(ClusterReport report) {
        Table table = new Table()
                .row("NODE", "PID", "STATE", "ADDRESS", "LEADS", "LAG", "MISSING", "STORED", "FREE", "UNVERIFIED");
        List<ClusterReport.ProcessReport> processes = new ArrayList<>(report.nodes());
        processes.addAll(report.otherProcesses());
        for (ClusterReport.ProcessReport process : processes) {
            NodeStatus node = process.node();
            boolean known = process.hasReport();
            table.row(
                    process.name(),
                    process.pid() == null ? "-" : process.pid(),
                    process.state() + (node != null && node.cordoned() ? ", cordoned" : ""),
                    process.address(),
                    known ? process.leads() + " of " + process.groups() : "-",
                    known ? process.lag() : "-",
                    known ? process.missingExtents() : "-",
                    process.knowsStoredBytes() ? ByteSize.format(process.storedBytes()) : "-",
                    known ? ByteSize.format(node.freeBytes()) + " of " + ByteSize.format(node.capacityBytes()) : "-",
                    known && node.verifiedAt() != null
                            ? Math.max(
                                            0,
                                            Duration.between(node.verifiedAt(), Instant.now())
                                                    .toDays()) + " d"
                            : "-");
        }
        return table;
    }

    private static Table volumes(List<VolumeInfo> volumes) {
        Table table = new Table().row("VOLUME", "STATUS", "ENTRIES", "SIZE", "REPLICAS");
        for (VolumeInfo volume : volumes) {
            List<String> replicas = new ArrayList<>();
            volume.status().replicas().forEach(replica -> replicas.add(describeReplica(replica)));
            boolean known =
                    volume.usage().entries() > 0 || !volume.status().phase().equals("Unavailable");
            table.row(
                    volume.name(),
                    volume.status().phase(),
                    known ? volume.usage().entries() : "-",
                    known ? ByteSize.format(volume.usage().bytes()) : "-",
                    String.join(", ", replicas));
        }
        return table;
    }

    /** Describes a replica, as in "node-1 leader" or "node-2 follower (catching-up, 17 behind)". */
    static String describeReplica(VolumeInfo.Replica replica) {
        List<String> remarks = new ArrayList<>();
        String state = replica.state();
        if (!state.equals("ready")) {
            remarks.add(state);
        }
        if (replica.lag() > 0) {
            remarks.add(replica.lag() + " behind");
        }
        if (replica.missingExtents() > 0) {
            remarks.add(replica.missingExtents() + " extents missing");
        }
        return replica.node()
                + (state.equals("unreachable") ? "" : " " + replica.role())
                + (remarks.isEmpty() ? "" : " (" + String.join(", ", remarks) + ")");
    }
}
