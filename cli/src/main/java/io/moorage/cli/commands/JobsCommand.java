package io.moorage.cli.commands;

import io.moorage.admin.jobs.JobKindLabels;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.model.JobInfo;
import io.moorage.sdk.model.ProblemDocument;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@NullMarked
@Command(
        name = "jobs",
        description = {
            "Lists the background work of the cluster: backups, restores, replication, moves of data, audits.",
            "",
            "Failing jobs come first. Below each job stand its reason, and its last error or what it waits" + " for.",
            "",
            "The lines of --watch have these fields, separated by tabs: time, id, volume, state, progress,"
                    + " what the job does, and its error or what it waits for. With --json, each line is a job as GET"
                    + " /storage/jobs describes it. A job that leaves the list gets the state gone. Progress alone is"
                    + " printed every 30 s."
        })
public final class JobsCommand extends CliCommand {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Option(
            names = "--watch",
            description = "run until Ctrl-C, also while the mover restarts: redraw the list on a terminal,"
                    + " otherwise print a line for each change")
    private boolean watch;

    @Option(names = "--all", description = "also idle jobs, which only wait for their next regular turn")
    private boolean all;

    @Option(names = "--volume", paramLabel = "NAME", description = "only the jobs of this volume")
    private @Nullable String volume;

    @Option(
            names = "--kind",
            paramLabel = "KIND",
            completionCandidates = Kinds.class,
            description = "only jobs of this kind: ${COMPLETION-CANDIDATES}")
    private @Nullable String kind;

    static final class Kinds implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return JobKindLabels.ALL.iterator();
        }
    }

    @Override
    protected ExitCode run() throws IOException, InterruptedException {
        checkFilter("volume", volume);
        checkFilter("kind", kind);
        if (watch) {
            watch(session.client().retryingFor(Duration.ZERO));
        } else if (session.json()) {
            session.printJson(read(session.client()));
        } else {
            lines(read(session.client())).forEach(session::printVerbatim);
        }
        return ExitCode.DONE;
    }

    private static void checkFilter(String name, @Nullable String value) {
        if ("".equals(value)) {
            throw Failure.usage("--" + name + " is empty; name a " + name + ", or omit the option");
        }
    }

    private JobInfo.Listing read(MoorageApi client) {
        try {
            return client.cluster().jobs(volume, kind, all);
        } catch (ApiException e) {
            throw e.code().equals(ProblemDocument.NO_ROUTE) || e.code().equals("not-found")
                    ? ApiErrors.withMessage(
                            e,
                            client.http().url()
                                    + " does not list jobs; name the cluster's port for administration with --api ("
                                    + e.getMessage() + ")")
                    : e;
        }
    }

    /** Ends only with an exception. */
    private void watch(MoorageApi client) throws IOException, InterruptedException {
        Optional<Console.Screen> screen = session.console().screen().filter(any -> !session.json());
        JobChanges changes = new JobChanges(session, InstantSource.system());
        for (boolean isFirst = true; ; isFirst = false) {
            try {
                JobInfo.Listing answer = read(client);
                if (screen.isPresent()) {
                    redraw(screen.get(), lines(answer));
                } else {
                    if (isFirst && answer.items().isEmpty()) {
                        session.info(emptyState());
                    }
                    changes.print(answer);
                }
            } catch (ApiException e) {
                // A first failure that no server has sent means a wrong address, which waiting does not mend.
                if (!(e instanceof ApiException.Unavailable)
                        || (isFirst && e.requestId().isEmpty())) {
                    throw e;
                }
                String outage = "still trying: " + e.getMessage();
                screen.ifPresentOrElse(
                        size -> redraw(size, List.of(TerminalText.escape(outage))), () -> changes.printOutage(outage));
            }
            session.console().bytes().flush();
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
    }

    /** Replaces the content of the screen by as many lines as fit, so that the first ones do not scroll away. */
    private void redraw(Console.Screen screen, List<String> lines) {
        StringBuilder frame = new StringBuilder("\033[H\033[J");
        // One row is for the note, and one for the cursor.
        int freeRows = screen.rows() - 2;
        for (String line : lines) {
            int room = Math.max(0, freeRows) * screen.columns();
            if (room == 0 || line.length() > room) {
                frame.append(line, 0, room).append(room == 0 ? "" : "\n").append("... more without --watch\n");
                break;
            }
            frame.append(line).append('\n');
            freeRows -= Math.max(0, line.length() - 1) / screen.columns() + 1;
        }
        session.console().out().print(frame);
    }

    /** Returns the list for people, escaped. */
    private List<String> lines(JobInfo.Listing answer) {
        List<ListedJob> jobs = ListedJob.allOf(answer);
        List<String> lines = new ArrayList<>(jobs.isEmpty() ? List.of(TerminalText.escape(emptyState())) : table(jobs));
        int omitted = answer.total() - jobs.size();
        if (omitted > 0) {
            lines.add("and " + omitted + " more; --volume or --kind shows them");
        }
        long budget = answer.budgetBytesPerSecond();
        lines.add("");
        lines.add(
                budget == 0
                        ? "Budget: spec.rebalancing.bytesPerSecond is 0, so no data is relocated, and other jobs are not paced."
                        : "Budget: " + ByteSize.format(budget) + "/s for all jobs together.");
        return lines;
    }

    private static List<String> table(List<ListedJob> jobs) {
        Table table = new Table().row("KIND", "VOLUME", "STATE", "PROGRESS", "WHAT");
        for (ListedJob job : jobs) {
            table.row(
                    job.json().kind(),
                    orDash(job.volume()),
                    job.json().state(),
                    orDash(job.progress()),
                    job.json().what());
        }
        Iterator<String> rows = table.toString().lines().iterator();
        List<String> lines = new ArrayList<>(List.of(rows.next()));
        for (ListedJob job : jobs) {
            lines.add(rows.next());
            if (!job.json().why().isEmpty()) {
                lines.add("  why: " + TerminalText.escape(job.json().why()));
            }
            job.obstacle().ifPresent(obstacle -> lines.add("  " + TerminalText.escape(obstacle)));
        }
        return lines;
    }

    private static String orDash(String cell) {
        return cell.isEmpty() ? "-" : cell;
    }

    private String emptyState() {
        String which = (kind == null ? "" : " of the kind " + kind) + (volume == null ? "" : " for volume " + volume);
        return all
                ? "The mover has no job" + which + "."
                : "No job" + which + " has work to do. --all also lists idle jobs.";
    }
}
