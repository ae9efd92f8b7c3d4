package io.moorage.mover.upkeep;

import io.moorage.admin.placement.MisplacedExtents;
import io.moorage.admin.placement.SpaceBalance;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.jobs.Job;
import io.moorage.mover.jobs.JobKind;
import io.moorage.protocol.GroupId;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** Finds the work on extents in groups: releases, audits, moves between groups, rewrites, compactions, and erasure coding. Also reports healing. */
@NullMarked
public final class ExtentWork implements SurveyJob.Finder {
    /** How long to skip a group in which a move found no extents. Other groups may have extents in it that nothing refers to. */
    private static final Duration EXHAUSTED_FOR = Duration.ofMinutes(10);

    private final AssignedCluster cluster;
    private final Map<GroupId, Instant> exhaustedSince = new ConcurrentHashMap<>();
    private Set<GroupId> formerGroups = Set.of();

    public ExtentWork(AssignedCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public void find(ClusterView view, SurveyJob.Found found) {
        ClusterSnapshot snapshot = view.snapshot();
        // A recovered group may have lost its latest changes, which concerns every other group.
        boolean isAuditDue = !formerGroups.equals(snapshot.successors().keySet());
        formerGroups = Set.copyOf(snapshot.successors().keySet());
        for (GroupId home : view.volumes().keySet()) {
            Job audit = new AuditJob(cluster, home);
            if (isAuditDue) {
                found.cancel(audit.id());
            }
            found.keep(audit);
            ReleaseJob.find(cluster, snapshot, home, JobKind.RELEASE).forEach(found::start);
        }
        view.forEachVolume((home, volume) -> {
            if (volume.getOutdatedExtents() > 0) {
                found.start(new RewriteJob(cluster, home, volume));
            }
            if (volume.getTree().getFragmentedFiles() > 0) {
                found.start(new CompactionJob(cluster, home, volume));
            }
            if (!volume.getSpec().getErasureCode().isEmpty() && volume.getOwnerId() != 0) {
                found.keep(new CodingJob(cluster, home, volume));
            }
        });
        if (HealingJob.isNeeded(snapshot)) {
            found.start(new HealingJob(cluster));
        }
        if (MoveJob.obstacle(cluster, snapshot).isPresent()) {
            return;
        }
        if (planRedundancy(view).isPresent()) {
            found.start(new MoveJob(cluster, JobKind.REDUNDANCY, ExtentWork::planRedundancy, group -> {}));
        } else if (planBalance(view).isPresent()) {
            found.start(new MoveJob(
                    cluster,
                    JobKind.BALANCE,
                    this::planBalance,
                    group -> exhaustedSince.put(group, cluster.clock().instant())));
        }
    }

    private static Optional<MoveJob.Plan> planRedundancy(ClusterView view) {
        long[] bytes = {0};
        view.forEachVolume((home, volume) -> bytes[0] += MisplacedExtents.bytes(
                view.snapshot(), view.snapshot().group(home).orElseThrow(), volume));
        return MisplacedExtents.plan(view.snapshot(), view.volumes()).map(move -> new MoveJob.Plan(move, bytes[0]));
    }

    private Optional<MoveJob.Plan> planBalance(ClusterView view) {
        Instant begin = cluster.clock().instant().minus(EXHAUSTED_FOR);
        exhaustedSince.values().removeIf(begin::isAfter);
        return SpaceBalance.plan(view.snapshot(), Set.copyOf(exhaustedSince.keySet()))
                .map(move -> new MoveJob.Plan(move, SpaceBalance.remainingBytes(view.snapshot())));
    }
}
