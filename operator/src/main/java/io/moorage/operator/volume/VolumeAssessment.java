package io.moorage.operator.volume;

import io.moorage.admin.findings.FindingKind;
import io.moorage.admin.findings.Symptom;
import io.moorage.admin.findings.VolumeLimits;
import io.moorage.admin.placement.MisplacedExtents;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.Remedies;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.Volume;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.RetryDelays.NextRound;
import io.moorage.operator.tiering.TierPolicies;
import io.moorage.operator.volume.VolumeCatalog.GroupVolumes;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.text.Plurals;
import io.moorage.protocol.v1.RestoreProgress.Phase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The state of a volume as one round found it: the input of its status.
 *
 * @param group the group that holds the volume or will hold it; empty if unknown
 * @param volume as the storage nodes report it; empty if it does not exist yet or does not answer
 * @param ready whether it serves requests, explained by {@code readiness}
 * @param progressing what is being changed
 * @param degraded how the volume differs from its spec
 * @param next when to reconcile again
 */
record VolumeAssessment(
        Optional<GroupVolumes> group,
        Optional<io.moorage.protocol.v1.Volume> volume,
        boolean ready,
        Explanation readiness,
        Optional<Explanation> progressing,
        Optional<Explanation> degraded,
        NextRound next) {

    /** The volume cannot be found or created. */
    static VolumeAssessment unavailable(Explanation why) {
        return unavailable(why, Optional.empty());
    }

    /** @param group present if its members are known, although it cannot name its volumes */
    static VolumeAssessment unavailable(Explanation why, Optional<GroupVolumes> group) {
        return new VolumeAssessment(
                group, Optional.empty(), false, why, Optional.empty(), Optional.empty(), NextRound.AFTER_BACK_OFF);
    }

    static VolumeAssessment creating(GroupVolumes group, NextRound next, String message) {
        return creating(group, next, new Explanation(Reason.CREATING, message));
    }

    /** The storage nodes have the volume, but not all that a bucket of an earlier release had. */
    static VolumeAssessment carryingOver(GroupVolumes group, NextRound next, String message) {
        return creating(group, next, new Explanation(Reason.CARRYING_OVER, message));
    }

    /** The storage nodes have the volume, but not all that its backup has. */
    static VolumeAssessment restoring(GroupVolumes group, NextRound next, String message) {
        return creating(group, next, new Explanation(Reason.RESTORING, message));
    }

    static VolumeAssessment creating(GroupVolumes group, NextRound next, Explanation progress) {
        return new VolumeAssessment(
                Optional.of(group),
                Optional.empty(),
                false,
                new Explanation(Reason.CREATING, progress.message()),
                Optional.of(progress),
                Optional.empty(),
                next);
    }

    /** @param progressing why the volume's settings are not those of the spec yet */
    static VolumeAssessment existing(
            Volume resource,
            StorageCluster cluster,
            GroupVolumes group,
            io.moorage.protocol.v1.Volume volume,
            Optional<Explanation> progressing) {
        Optional<Explanation> notReady = notReady(group, volume);
        return new VolumeAssessment(
                Optional.of(group),
                Optional.of(volume),
                notReady.isEmpty(),
                notReady.orElse(new Explanation(Reason.AVAILABLE, describeService(group, volume))),
                progressing,
                degraded(resource, cluster, group, volume),
                progressing.isPresent() || notReady.isPresent() ? NextRound.AFTER_BACK_OFF : NextRound.ROUTINE);
    }

    private static String describeService(GroupVolumes group, io.moorage.protocol.v1.Volume volume) {
        Phase restore = volume.getRestore().getPhase();
        if (restore == Phase.PHASE_CHECKING || restore == Phase.PHASE_WRITING) {
            return "it serves reads; writes wait until it is restored to an earlier state";
        }
        VolumeLimits limits = new VolumeLimits(volume);
        Optional<String> obstacle = limits.readOnly(Instant.now())
                .or(() -> limits.space().filter(space -> space.kind() == FindingKind.VOLUME_FULL))
                .map(Symptom::message)
                .or(() -> Optional.of("only its import writes to it")
                        .filter(any -> volume.getSpec().getImportFence() != 0))
                .or(() -> Optional.of("a disk of its group is full")
                        .filter(any -> group.group().hasFullMember()));
        return "it serves reads"
                + obstacle.map(why -> ", but " + why)
                        .orElse(volume.getReplication().getFence() == 0 ? " and writes" : "")
                + (volume.hasCopying() ? ", while the records of its source are copied" : "")
                + describeTree(volume);
    }

    private static String describeTree(io.moorage.protocol.v1.Volume volume) {
        if (volume.getSpec().getMountable() && !volume.hasTree()) {
            return "; mounts wait for the upgrade of all storage nodes";
        }
        if (volume.getTree().getBuilding()) {
            return "; mounts wait until its keys are arranged as a tree";
        }
        return volume.getTree().getMisfits() == 0
                ? ""
                : "; " + volume.getTree().getMisfits()
                        + " keys did not fit into its tree, and `moorage fsck` lists those that mounts do not show";
    }

    /** Explains that the volume serves requests, but some of its files may be unreadable. */
    Optional<Explanation> possibleLoss() {
        return volume.filter(found -> ready)
                .flatMap(found -> group.flatMap(home -> home.cluster().possibleLoss(home.id(), found)))
                .map(why -> new Explanation(Reason.DATA_UNAVAILABLE, "it serves requests, but " + why));
    }

    /** Adds a setting that is not applied. Its reason comes first, because API servers tell by it whether a change is done. */
    VolumeAssessment orDegradedBy(Optional<Explanation> why) {
        Optional<Explanation> both = why.map(first -> new Explanation(
                first.reason(),
                first.message() + degraded.map(other -> "; " + other.message()).orElse("")));
        return new VolumeAssessment(group, volume, ready, readiness, progressing, both.or(() -> degraded), next);
    }

    private static Optional<Explanation> notReady(GroupVolumes group, io.moorage.protocol.v1.Volume volume) {
        if (volume.getMigration().getSealed()) {
            return Optional.of(
                    new Explanation(
                            Reason.MIGRATING,
                            "requests wait until group "
                                    + GroupId.of(volume.getMigration().getTargetGroupId())
                                    + " has taken it over; see status.groups of the StorageCluster if that takes more than seconds"));
        }
        return group.hasLeader() && group.volumesKnown()
                ? Optional.empty()
                : Optional.of(new Explanation(
                        Reason.NO_LEADER,
                        "its group " + group.id() + " has no leader with a majority; "
                                + describeMembers(group, group.members().size())
                                + group.recoveryAdvice()));
    }

    private static Optional<Explanation> degraded(
            Volume resource, StorageCluster cluster, GroupVolumes group, io.moorage.protocol.v1.Volume volume) {
        List<Explanation> all = new ArrayList<>();
        VolumeCoding.refusal(resource, cluster).ifPresent(all::add);
        VolumeEncryption.problem(resource, cluster, group, volume).ifPresent(all::add);
        GroupVolumes own = group.forVolume(volume);
        own.cluster()
                .problemOfData(volume)
                .ifPresent(problem -> all.add(new Explanation(Reason.DATA_NOT_READY, problem)));
        int desired = desiredMembers(cluster, group);
        otherNumberOfReplicas(resource, cluster, group, volume).ifPresent(all::add);
        if (own.readyMembers() < desired || own.readyMembers() < group.members().size()) {
            all.add(new Explanation(
                    Reason.REPLICAS_NOT_READY,
                    describeMembers(own, Math.max(desired, group.members().size()))));
        }
        TierPolicies.findProblem(resource, cluster, volume).ifPresent(all::add);
        if (group.group().hasFullMember()) {
            all.add(new Explanation(
                    Reason.DISK_FULL, "a storage node of its group refuses new data, because its disk is full"));
        }
        return VolumeStatusAssembler.join(all);
    }

    /** Why parts of the volume have another number of replicas than the spec says. */
    private static Optional<Explanation> otherNumberOfReplicas(
            Volume resource, StorageCluster cluster, GroupVolumes home, io.moorage.protocol.v1.Volume volume) {
        int replicas = Math.max(resource.getSpec().replicas(), volume.getBorrowerReplicas());
        int nodes = DesiredNodes.of(cluster);
        String clusterName = cluster.getMetadata().getName();
        if (replicas > nodes) {
            return Optional.of(new Explanation(
                    Reason.TOO_FEW_NODES,
                    "spec.replicas is " + replicas + ", but StorageCluster " + clusterName + " has "
                            + Plurals.count(nodes, "node") + "; "
                            + new Remedies(home.cluster().isOneProcess()).moreNodes() + ", or lower spec.replicas"));
        }
        long bytes = MisplacedExtents.copiedBytes(home.cluster(), home.group(), volume);
        if (bytes == 0) {
            return volume.getLenderGroupsList().stream()
                    .flatMap(id -> home.cluster().group(home.cluster().current(GroupId.of(id))).stream())
                    .filter(group -> group.code().isEmpty() && group.replicationFactor() < replicas)
                    .findFirst()
                    .map(group -> new Explanation(
                            Reason.REPLICAS_CHANGING,
                            "data that it shares with its source has to move out of group " + group.id()
                                    + ", which has fewer than " + replicas + " replicas"));
        }
        String which = ByteSize.formatQuantity(bytes) + " of its data are in groups with more or fewer than "
                + Plurals.count(replicas, "replica");
        if (home.group().replicationFactor() < replicas) {
            return Optional.of(new Explanation(Reason.REPLICAS_CHANGING, which + "; its group gets more members"));
        }
        boolean canMove =
                home.cluster().ledGroups().stream().anyMatch(group -> group.canStoreFor(home.group(), replicas));
        return Optional.of(
                canMove
                        ? new Explanation(Reason.REPLICAS_CHANGING, which + ", and move to others")
                        : new Explanation(
                                Reason.NO_SUCH_GROUP,
                                which + ", and no other group can take them; "
                                        + SharedGroupSelector.adviseToAddPool(cluster, replicas)));
    }

    /** How many members the group should have, by the cluster's status. */
    private static int desiredMembers(StorageCluster cluster, GroupVolumes group) {
        String id = group.id().toString();
        return Optional.ofNullable(cluster.getStatus()).stream()
                .flatMap(status -> status.groups().stream())
                .filter(status -> status.id().equals(id) && status.replicas() != null)
                .findFirst()
                .map(GroupStatus::replicas)
                .orElse(group.members().size());
    }

    private static String describeMembers(GroupVolumes group, int replicas) {
        List<String> notReady = group.members().stream()
                .filter(member -> !member.state().equals("Ready"))
                .map(member -> member.node() + " is " + member.state())
                .toList();
        return group.readyMembers() + " of " + replicas + " replicas are ready"
                + (notReady.isEmpty() ? "" : "; " + String.join(", ", notReady));
    }
}
