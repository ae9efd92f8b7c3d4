package io.moorage.api.findings;

import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ScrubInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Reads symptoms from what a storage node reports about its scrubs. */
@NullMarked
final class ScrubSymptoms {
    /** As for the alert MoorageDamagedData. */
    private static final Duration DAMAGE_SHOWN_FOR = Duration.ofHours(6);

    private ScrubSymptoms() {}

    static List<Symptom> of(ManagedNode node, Instant now) {
        NodeInfo info = node.view().info().orElse(NodeInfo.getDefaultInstance());
        ScrubInfo scrub = info.getScrub();
        String resource = "StorageNode/" + node.name();
        boolean isRunning = info.hasScrub() && scrub.getFinishedMs() == 0;
        List<Symptom> found = new ArrayList<>();
        if (info.getScrubOverdue()) {
            found.add(FindingKind.SCRUB_OVERDUE.of(
                    resource,
                    "some data has not been verified since "
                            + Instant.ofEpochMilli(info.getVerifiedMs()).truncatedTo(ChronoUnit.SECONDS)
                            + (isRunning ? ", and a scrub is still running" : ", and no scrub is running")));
        }
        if (scrub.getBad() > 0
                && (isRunning || now.toEpochMilli() - scrub.getFinishedMs() < DAMAGE_SHOWN_FOR.toMillis())) {
            found.add(FindingKind.SCRUB_FOUND_BAD.of(
                    resource, "the latest scrub has found damaged data, so the disk may be about to fail"));
        }
        return found;
    }
}
