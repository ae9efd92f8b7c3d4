package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Strings;
import io.moorage.cli.session.Session;
import io.moorage.sdk.internal.wire.Wire;
import io.moorage.sdk.model.JobInfo;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Prints a line for each job that has changed between two lists. Changes of numbers alone are printed seldom. */
@NullMarked
final class JobChanges {
    /** The state of a job that has left the list: it has ended, is idle, or its mover has restarted. */
    private static final String GONE = "gone";

    private record Printed(ListedJob job, Instant at) {}

    private final Session session;
    private final InstantSource clock;
    private Map<String, Printed> printed = Map.of();
    private String outage = "";

    JobChanges(Session session, InstantSource clock) {
        this.session = session;
        this.clock = clock;
    }

    /** Prints what differs from the former answers of GET /storage/jobs. */
    void print(JobInfo.Listing answer) {
        if (!outage.isEmpty()) {
            outage = "";
            session.warn("the mover answers again");
        }
        Instant now = clock.instant();
        Map<String, Printed> next = new LinkedHashMap<>();
        for (ListedJob job : ListedJob.allOf(answer)) {
            Printed last = printed.get(job.json().id());
            if (last == null || isDue(last, job, now)) {
                print(job, now);
                last = new Printed(job, now);
            }
            next.put(job.json().id(), last);
        }
        printed.forEach((id, last) -> {
            if (!next.containsKey(id)) {
                printGone(last.job(), now);
            }
        });
        printed = next;
    }

    private void printGone(ListedJob job, Instant now) {
        if (session.json()) {
            ObjectNode json = Wire.JSON.valueToTree(job.json());
            session.printVerbatim(
                    json.retain("id", "kind", "volume").put("state", GONE).toString());
        } else {
            session.printFields(List.of(
                    now.truncatedTo(ChronoUnit.SECONDS).toString(), job.json().id(), job.volume(), GONE, "", "", ""));
        }
    }

    private static boolean isDue(Printed last, ListedJob job, Instant now) {
        return !words(job).equals(words(last.job()))
                || (!job.equals(last.job()) && !now.isBefore(last.at().plus(ProgressLine.PIPE_INTERVAL)));
    }

    private static List<String> words(ListedJob job) {
        return Stream.of(
                        job.json().state(),
                        job.json().what(),
                        job.json().waitsFor(),
                        job.json().lastError())
                .map(Strings::nullToEmpty)
                .map(ProgressLine::withoutNumbers)
                .toList();
    }

    private void print(ListedJob job, Instant now) {
        if (session.json()) {
            session.printVerbatim(Wire.JSON.valueToTree(job.json()).toString());
        } else {
            session.printFields(List.of(
                    now.truncatedTo(ChronoUnit.SECONDS).toString(),
                    job.json().id(),
                    job.volume(),
                    job.json().state(),
                    job.progress(),
                    job.json().what(),
                    job.obstacle().orElse("")));
        }
    }

    /** Warns once for each cause that there is no list. */
    void printOutage(String message) {
        if (!message.equals(outage)) {
            outage = message;
            session.warn(message);
        }
    }
}
