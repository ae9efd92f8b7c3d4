package io.moorage.mover.upkeep;

import io.moorage.admin.placement.RelocationRules;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.transfer.FragmentPlan;
import io.moorage.client.volume.FileCompaction;
import io.moorage.mover.assignment.AssignedCluster;
import io.moorage.mover.jobs.Job.Next;
import io.moorage.mover.jobs.JobKind;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Compacts the files that a mountable volume lists as fragmented, one run in each step. It passes over the list until a pass copies nothing.
 * A file leaves the list when it has no run that is worth a copy, and was not written since that was found.
 */
@NullMarked
final class CompactionJob extends UpkeepJob {

    /** Of one file in one pass. Other files get their turn then, and the next plan knows that fewer extents are left. */
    private static final int MAX_RUNS = 16;

    private final GroupId home;
    private final Volume volume;
    private final Deque<Long> files = new ArrayDeque<>();
    private final Deque<FragmentPlan.Run> runs = new ArrayDeque<>();

    /** The file that was planned last; 0 before a pass. */
    private long fileId;

    private boolean hasCopied;

    CompactionJob(AssignedCluster cluster, GroupId home, Volume volume) {
        super(
                cluster,
                "compaction/" + ClusterView.label(home, volume),
                JobKind.COMPACTION,
                volume.getSpec().getName(),
                "joining the fragments of files",
                "mounts have overwritten parts of them");
        this.home = home;
        this.volume = volume;
    }

    /** Takes each file and run off its queue first, so that one that cannot be read does not stop the others. */
    @Override
    Next work(Pace pace) throws IOException, InterruptedException {
        if (cluster.batchBytes() == 0) {
            return Next.waiting(AssignedCluster.NO_BUDGET, SurveyJob.INTERVAL);
        }
        FileCompaction compaction =
                cluster.client().store(VolumeRef.of(home, volume)).mounts().compaction();
        if (!runs.isEmpty()) {
            FragmentPlan.Run run = runs.remove();
            pace.take(run.length());
            compaction.compact(fileId, run);
            advance(run.length());
            hasCopied = true;
        } else if (!files.isEmpty()) {
            fileId = files.remove();
            FileCompaction.Plan plan = compaction.plan(fileId, volume.getOwnerId());
            plan.runs().stream().limit(MAX_RUNS).forEach(runs::add);
            if (runs.isEmpty()) {
                compaction.unlist(plan);
            }
        } else {
            return listNext(compaction);
        }
        return Next.MORE;
    }

    private Next listNext(FileCompaction compaction) {
        ClusterSnapshot snapshot = cluster.describe();
        boolean isGroupGone = snapshot.isComplete() && snapshot.group(home).isEmpty();
        Volume present = isGroupGone
                ? null
                : ClusterView.read(cluster, home, volume.getId()).orElse(null);
        if (present == null || present.getTree().getFragmentedFiles() == 0) {
            return Next.DONE;
        }
        Optional<String> obstacle = RelocationRules.obstacle(snapshot, home, present);
        if (obstacle.isPresent()) {
            return Next.waiting(obstacle.get(), SurveyJob.INTERVAL);
        }
        files.addAll(compaction.listedFiles(fileId));
        if (files.isEmpty()) {
            if (!hasCopied) {
                return Next.DONE;
            }
            fileId = 0;
            hasCopied = false;
        }
        return Next.MORE;
    }
}
