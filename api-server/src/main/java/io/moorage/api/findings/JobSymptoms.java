package io.moorage.api.findings;

import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.protocol.DurationText;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.JobStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Reads symptoms from the mover's list of jobs. That list also tells whether the operator works, because each round calls the mover. */
@NullMarked
final class JobSymptoms {
    /** Shorter failures are usual while a node restarts. */
    private static final Duration JOB_PATIENCE = Duration.ofMinutes(1);

    /** Rounds are at most 30 s apart, and another operator takes over within a minute. */
    private static final Duration OPERATOR_PATIENCE = Duration.ofMinutes(2);

    private JobSymptoms() {}

    static List<Symptom> of(JobList jobs, Instant now) {
        List<Symptom> found = new ArrayList<>();
        if (jobs.getSecondsSinceAssignment() > OPERATOR_PATIENCE.toSeconds()) {
            found.add(FindingKind.OPERATOR_SILENT.of("the operator has not looked after this cluster for "
                    + DurationText.roundedUp(jobs.getSecondsSinceAssignment())
                    + ", so nothing heals, and all conditions may be outdated"));
        }
        for (JobStatus job : jobs.getJobsList()) {
            Instant since = Instant.ofEpochMilli(job.getFailingSinceMs());
            if (job.getFailingSinceMs() != 0
                    && !job.getError().isEmpty()
                    && since.plus(JOB_PATIENCE).isBefore(now)) {
                found.add(FindingKind.JOB_KEEPS_FAILING.of(
                        "Job/" + job.getId(),
                        job.getKind() + (job.getVolume().isEmpty() ? "" : " of " + job.getVolume())
                                + " has failed since " + since.truncatedTo(ChronoUnit.SECONDS) + ": "
                                + job.getError()));
            }
        }
        return found;
    }
}
