package io.moorage.mover.upkeep;

import io.moorage.admin.audit.ExtentAudit;
import io.moorage.admin.audit.ExtentAudit.Findings;
import io.moorage.client.volume.MoorageClient;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobKind;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link ExtentAudit} of a home group every 6 hours, with a step for each volume. */
@NullMarked
final class AuditJob extends UpkeepJob {
    private static final Logger LOG = LoggerFactory.getLogger(AuditJob.class);
    private static final Duration INTERVAL = Duration.ofHours(6);

    private final GroupId home;
    private final Deque<Supplier<Findings>> steps = new ArrayDeque<>();
    private Findings findings = Findings.NONE;

    AuditJob(AssignedCluster cluster, GroupId home) {
        super(
                cluster,
                "audit/" + home,
                JobKind.AUDIT,
                "",
                "comparing the extents of group " + home + " with what other groups hold",
                "interrupted uploads and recoveries leave differences");
        this.home = home;
    }

    @Override
    Next work(Pace pace) {
        if (steps.isEmpty()) {
            MoorageClient client = cluster.client();
            findings = Findings.NONE;
            steps.addAll(new ExtentAudit(client, ExtentAudit.DEFAULT_GRACE, true).begin(cluster.describe(), home));
        } else {
            findings = findings.plus(steps.remove().get());
        }
        if (!steps.isEmpty()) {
            return Next.MORE;
        }
        if (findings.lost() + findings.leftOver() > 0) {
            LOG.warn(
                    "Group {}: of {} extents in other groups, {} were not held there and are held again; {} were left over and are freed",
                    home,
                    findings.extents(),
                    findings.lost(),
                    findings.leftOver());
        }
        return Next.idle(INTERVAL);
    }

    @Override
    public void close() {
        steps.clear();
    }
}
