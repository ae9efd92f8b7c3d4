package io.moorage.mover.relocation;

import io.moorage.admin.audit.ExtentAudit;
import io.moorage.admin.placement.RelocationRules;
import io.moorage.client.CallOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.tasks.Pace;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Emigrant;
import io.moorage.protocol.v1.Emigrate;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.ExportResponse;
import io.moorage.protocol.v1.ImportProgress;
import io.moorage.protocol.v1.ImportRecords;
import io.moorage.protocol.v1.ListVolumesRequest;
import io.moorage.protocol.v1.ListVolumesResponse;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Takes a volume from its home group to an empty one while it is in use (docs/development/design/encryption.md).
 *
 * <pre>
 *   1. the source begins a journal of the records that change                           {@link #copy}
 *   2. records and journal are copied; loans end; extents get a place that names their group
 *   3. the source seals the volume, and the target gets the rest and serves it          requests wait for this step only
 *   4. the source deletes its records, and data groups learn the new home               {@link #finish}
 *   5. the source's replicas rewrite their files, one after the other                   {@link #purgeNext}
 * </pre>
 *
 * <p>The two groups keep all progress, so this process may end at any point. Thread-safe; calls block and throw {@link MoorageException}.
 */
public final class VolumeMigration {
    /** {@link #copy} returns after this long, unless the volume is sealed. */
    private static final Duration TURN = Duration.ofSeconds(20);

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(5);

    private final MoorageClient client;
    private final ClusterSnapshot cluster;
    private final GroupSnapshot source;

    public VolumeMigration(MoorageClient client, ClusterSnapshot cluster, GroupSnapshot source) {
        this.client = client;
        this.cluster = cluster;
        this.source = source;
    }

    /** Returns the volumes of a group, and those that have left or are arriving. Linearizable. */
    public ListVolumesResponse list(GroupId group) {
        return client.calls()
                .listVolumes(
                        group,
                        ListVolumesRequest.newBuilder(),
                        CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG));
    }

    /** Whether a target has taken its volume over. */
    public boolean hasArrived(GroupId target) {
        return list(target).getImported();
    }

    private static Volume find(List<Volume> volumes, Volume volume) {
        return volumes.stream()
                .filter(each -> each.getId() == volume.getId())
                .findFirst()
                .orElse(volume);
    }

    /**
     * Begins or continues a migration, for about 20 s at most.
     *
     * @param batchBytes of extents that are copied before the journal is read again; 0: none may be copied
     * @param mayHandOver false while uploads may be running that do not know of the migration. The hand-over would fail them
     * @return whether the target serves the volume now
     */
    public boolean copy(Volume volume, GroupSnapshot target, Pace pace, long batchBytes, boolean mayHandOver)
            throws IOException, InterruptedException {
        long end = System.nanoTime() + TURN.toNanos();
        if (!volume.hasMigration()) {
            // Each record that an unfinished clone gets would pass through the journal.
            if (RelocationRules.isUnfinishedClone(volume)) {
                return false;
            }
            emigrate(volume.getId(), Emigrate.newBuilder().setStart(target.id().toBytes()));
        }
        boolean isSealed = volume.getMigration().getSealed();
        VolumeSeparation separation = new VolumeSeparation(client, cluster, source, pace, batchBytes);
        // The seal then waits for the next turn, whose snapshot shows that all members of the source know the copies.
        boolean hasEndedLoans = false;
        ListVolumesResponse arrived = list(target.id());
        Optional<ImportProgress> progress = Optional.of(arrived.getImporting()).filter(any -> arrived.hasImporting());
        while (isSealed || System.nanoTime() - end < 0) {
            ExportRequest.Builder request = ExportRequest.newBuilder().setVolumeId(volume.getId());
            progress.ifPresent(request::setProgress);
            ExportResponse page = client.calls().export(source.id(), request);
            ImportRecords records = page.getCommand();
            submit(target.id(), Command.newBuilder().setImportRecords(records));
            if (records.hasActivation()) {
                return true;
            }
            progress = Optional.of(records.getNext());
            if (isSealed) {
                continue;
            }
            emigrate(volume.getId(), Emigrate.newBuilder().setTrim(progress.get()));
            if (page.getCaughtUp()) {
                List<Volume> volumes = list(source.id()).getVolumesList();
                Volume present = find(volumes, volume);
                if (RelocationRules.sharesData(present)
                        || RelocationRules.unfinishedClone(present, volumes).isPresent()) {
                    if (batchBytes == 0 || !separation.step(present, volumes)) {
                        return false;
                    }
                    hasEndedLoans = true;
                } else if (RelocationRules.extentsAtHome(present) > 0 && batchBytes > 0) {
                    // Under the volume's owner id they stay valid when it has left the group.
                    new Relocation(client, cluster, source.id(), present, pace)
                            .copyInPlace(ExtentScan.fromRandom(ExtentScan.owned(client, source.id(), present))
                                    .nextNonEmpty(extent -> !extent.hasPlace(), batchBytes));
                } else if (RelocationRules.extentsAtHome(present) == 0
                        && mayHandOver
                        && !hasEndedLoans
                        && maySeal(volume, target)) {
                    emigrate(volume.getId(), Emigrate.newBuilder().setSeal(true));
                    isSealed = true;
                } else {
                    return false;
                }
            }
        }
        return false;
    }

    /**
     * A hand-over between whole groups is short. And if the source is ever recovered from a single replica, that one knows that the volume
     * may have left.
     */
    private boolean maySeal(Volume volume, GroupSnapshot target) {
        return isWhole(
                        source,
                        replica -> replica.getLeavingList().stream()
                                .anyMatch(leaving -> leaving.getVolumeId() == volume.getId()))
                && isWhole(target, ReplicaInfo::getImporting)
                && source.description().getStoreFormat() == target.description().getStoreFormat();
    }

    /** Whether a group has a leader, and all its members are up to date and meet a condition. */
    private static boolean isWhole(GroupSnapshot group, Predicate<ReplicaInfo> condition) {
        return group.problem(group.replicationFactor()).isEmpty()
                && !group.isChangingMembers()
                && group.memberIds().stream().map(group.replicas()::get).allMatch(condition);
    }

    /** Whether every member of a target has the whole volume, so that the source's copy is of no use. */
    public static boolean isSettled(GroupSnapshot target) {
        return isWhole(target, ReplicaInfo::getImported);
    }

    /** Deletes the source's records of a volume. */
    public void finish(Volume volume) {
        emigrate(volume.getId(), Emigrate.newBuilder().setFinish(true));
        // Tells the data groups. If this fails, the next routine audit does.
        new ExtentAudit(client, ExtentAudit.DEFAULT_GRACE, true).audit(cluster, source.id());
    }

    /** Ends the migration of a volume that is not sealed. */
    public void cancel(Volume volume) {
        emigrate(volume.getId(), Emigrate.newBuilder().setCancel(true));
    }

    /** Deletes what a target has imported from the source, if the source has ended that migration. */
    public void discardIfCancelled(GroupId target, ImportProgress progress) {
        ListVolumesResponse state = list(source.id());
        boolean isNeeded = state.getVolumesList().stream()
                        .anyMatch(volume -> volume.getId() == progress.getVolumeId() && volume.hasMigration())
                || state.getEmigrantsList().stream().anyMatch(left -> left.getVolumeId() == progress.getVolumeId());
        if (!isNeeded) {
            submit(
                    target,
                    Command.newBuilder()
                            .setImportRecords(ImportRecords.newBuilder().setExpected(progress)));
        }
    }

    /** Makes one step towards replicas whose files have no trace of an emigrant. Does nothing while a member is away. */
    public void purgeNext(Emigrant emigrant) {
        if (!isWhole(source, replica -> replica.getAppliedIndex() >= emigrant.getLogIndex())) {
            return;
        }
        ReplicaInfo leader = source.leader().orElseThrow();
        Optional<Member> next = source.members().stream()
                .filter(member -> source.replicas().get(member.getNodeId()).getPurgedIndex() < emigrant.getLogIndex())
                .min(Comparator.comparing(member -> member.getNodeId().equals(leader.getLeaderNodeId())));
        if (next.isEmpty()) {
            emigrate(emigrant.getVolumeId(), Emigrate.newBuilder().setPurged(true));
        } else if (leader.getLastLogTerm() == emigrant.getLogTerm()
                && source.members().size() > 1) {
            // A new term closes the log segment with the volume's last commands. A single member gets one by its
            // restart.
            client.admin().transferLeadership(source.id(), Optional.empty(), TRANSFER_TIMEOUT);
        } else {
            client.admin().rewriteReplica(next.get().getServiceAddress(), source.id(), leader.getLastLogIndex());
        }
    }

    private void emigrate(long volume, Emigrate.Builder step) {
        submit(source.id(), Command.newBuilder().setVolumeId(volume).setEmigrate(step));
    }

    private void submit(GroupId group, Command.Builder command) {
        client.submit(group, command.build(), CallOptions.DEFAULT);
    }
}
