package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.DeploymentStatus;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.GroupMemberBuilder;
import io.moorage.crds.GroupStatusBuilder;
import io.moorage.crds.NodeStatusBuilder;
import io.moorage.crds.PodTemplate;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.ApiStatus;
import io.moorage.crds.StorageClusterStatus.DeletedVolume;
import io.moorage.crds.StorageClusterStatus.GroupMember;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.crds.StorageClusterStatus.RebalancingStatus;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeStatus;
import io.moorage.operator.cluster.groups.GroupPlan;
import io.moorage.operator.cluster.groups.GroupPlan.DesiredGroup;
import io.moorage.operator.cluster.groups.GroupTasks;
import io.moorage.operator.cluster.outside.ApiExposure;
import io.moorage.operator.common.ApiEndpoints;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.GroupMembers;
import io.moorage.operator.common.Names;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReplicaInfo;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the status of a StorageCluster from what a round observed.
 *
 * <p>Numbers that change with every write (free space, stored bytes, lag) are rounded, so that the status is not
 * rewritten all the time. What no node reports at the moment is kept from the previous status.
 */
final class ClusterStatusAssembler {
    private final StorageCluster cluster;
    private final ClusterSnapshot snapshot;
    private final Collection<Pod> pods;
    private final Instant now;

    /** @param pods of the storage nodes */
    ClusterStatusAssembler(StorageCluster cluster, ClusterSnapshot snapshot, Collection<Pod> pods, Instant now) {
        this.cluster = cluster;
        this.snapshot = snapshot;
        this.pods = pods;
        this.now = now;
    }

    static StorageClusterStatus status(
            ClusterRound round,
            GroupTasks groupTasks,
            RebalancingStatus rebalancing,
            List<Volume> volumes,
            List<DeletedVolume> deletedVolumes,
            Optional<Deployment> api,
            List<Service> services,
            boolean paused) {
        StorageCluster cluster = round.cluster;
        ClusterStatusAssembler assembler =
                new ClusterStatusAssembler(cluster, round.snapshot, round.nodePods, round.now);
        List<NodeStatus> nodes = assembler.nodes(round.draining);
        int ready = (int) nodes.stream()
                .filter(node -> node.state().equals("Ready") || node.state().equals("Cordoned"))
                .count();
        List<NodeStatus> disks = round.snapshot.onePerDisk().stream()
                .map(report -> nodes.get(round.snapshot.nodes().indexOf(report)))
                .toList();
        long capacity = sum(disks, NodeStatus::capacityBytes);
        long used = capacity - sum(disks, NodeStatus::freeBytes);
        return StorageClusterStatusBuilder.builder()
                .observedGeneration(cluster.getMetadata().getGeneration())
                .conditions(ClusterConditions.conditions(round, nodes, api, paused))
                .furtherProblems(ClusterProblems.of(round, nodes).stream()
                        .skip(1)
                        .map(problem -> new StorageClusterStatus.FurtherProblem(
                                problem.reason().toString(), problem.message()))
                        .toList())
                .readyNodes(ready)
                .selector(selector(cluster))
                .image(common(round.nodePods.stream()
                        .flatMap(pod -> pod.getSpec().getContainers().stream())
                        .filter(container -> PodTemplate.STORAGE_NODE.equals(container.getName()))
                        .map(Container::getImage)))
                .version(common(nodes.stream().map(NodeStatus::version).filter(Objects::nonNull)))
                .volumes(volumes.size())
                .logicalBytes(logicalBytes(volumes))
                .capacityBytes(capacity)
                .usedBytes(used)
                .usedPercent(capacity == 0 ? 0 : (int) (100 * used / capacity))
                .promisedBytes(cluster.getSpec().storage().overcommitPercent() == null ? null : round.promisedBytes)
                .api(round.oneProcess
                        .map(process -> new ApiStatus(1, 1, process.restUrl(), process.s3Url(), null, null, null))
                        .orElseGet(() -> api(round, api, services)))
                .storageClassEditable(round.isStorageClassEditable ? true : null)
                .tls(round.tls)
                .nodes(nodes)
                .groups(assembler.groups(
                        round.plan,
                        group -> groupTasks
                                .running(cluster, group)
                                .or(() -> Optional.ofNullable(round.groupWaits.get(group))
                                        .map(why -> "waiting: " + why))))
                .update(round.update.flatMap(RollingUpdate::status).orElse(null))
                .release(round.turn.release())
                .updatingTo(round.turn.updatingTo())
                .rebalancing(rebalancing)
                .deletedVolumes(deletedVolumes)
                .lastScaleTime(lastScaleTime(cluster))
                .lastScrubTime(ScrubSchedule.lastFinished(nodes).orElse(null))
                .verifiedTime(
                        ScrubSchedule.verified(cluster, round.snapshot.nodes()).orElse(null))
                .build();
    }

    /** Adds up what the Volumes last reported, so that the sum stays while a group does not answer. */
    static long logicalBytes(List<Volume> volumes) {
        return volumes.stream()
                .map(Volume::getStatus)
                .filter(Objects::nonNull)
                .map(VolumeStatus::logicalBytes)
                .filter(Objects::nonNull)
                .mapToLong(Long::longValue)
                .sum();
    }

    private static long sum(List<NodeStatus> nodes, Function<NodeStatus, Long> bytes) {
        return nodes.stream()
                .map(bytes)
                .filter(Objects::nonNull)
                .mapToLong(Long::longValue)
                .sum();
    }

    /** The value that all have in common; null if they differ or there is none. */
    private static String common(Stream<String> values) {
        Set<String> distinct = values.collect(Collectors.toSet());
        return distinct.size() == 1 ? distinct.iterator().next() : null;
    }

    private static String selector(StorageCluster cluster) {
        return new TreeMap<>(Names.selector(cluster, Names.STORAGE_NODE))
                .entrySet().stream()
                        .map(label -> label.getKey() + "=" + label.getValue())
                        .collect(Collectors.joining(","));
    }

    private static String lastScaleTime(StorageCluster cluster) {
        String annotation = CustomResources.annotations(cluster).get(Names.AUTOSCALED_AT);
        try {
            if (annotation != null) {
                return Instant.parse(annotation).toString();
            }
        } catch (DateTimeParseException e) {
            // A user edited the annotation: keep the time in the status.
        }
        return cluster.getStatus() == null ? null : cluster.getStatus().lastScaleTime();
    }

    /** @param draining names of nodes that move their replicas away */
    List<NodeStatus> nodes(Set<String> draining) {
        List<NodeStatus> statuses = new ArrayList<>();
        Map<String, Integer> ledGroups = new HashMap<>();
        snapshot.ledGroups().forEach(group -> ledGroups.merge(group.leaderId().orElseThrow(), 1, Integer::sum));
        for (int ordinal = 0; ordinal < snapshot.nodes().size(); ordinal++) {
            NodeReport report = snapshot.nodes().get(ordinal);
            String name = Names.node(cluster, ordinal);
            Optional<NodeInfo> info = report.info();
            Optional<NodeStatus> previous = previous(name);
            String id = info.map(NodeInfo::getId)
                    .orElse(previous.map(NodeStatus::id).orElse(null));
            statuses.add(new NodeStatus(
                    name,
                    id,
                    info.map(NodeInfo::getZone)
                            .or(() -> previous.map(NodeStatus::zone))
                            .filter(zone -> !zone.isEmpty())
                            .orElse(null),
                    machine(name),
                    state(name, report, draining),
                    info.map(NodeInfo::getVersion).orElse(null),
                    report.replicas().size(),
                    ledGroups.getOrDefault(id, 0),
                    info.map(i -> rounded(i.getCapacityBytes())).orElse(null),
                    info.map(i -> freeBytes(i, previous)).orElse(null),
                    report.reachable() || lacksCertificate(name) ? null : silentSince(previous),
                    info.filter(NodeInfo::hasScrub)
                            .map(i -> ScrubSchedule.status(i.getScrub()))
                            .or(() -> previous.map(NodeStatus::scrub))
                            .orElse(null)));
        }
        snapshot.memberIds().stream()
                .map(Members::nameOf)
                .distinct()
                .filter(name -> statuses.stream().noneMatch(node -> node.name().equals(name)))
                .sorted()
                .forEach(name -> statuses.add(missing(name)));
        return statuses;
    }

    /** The operator cannot call such a node. That time must not count towards spec.selfHealing.replaceAfter. */
    private boolean lacksCertificate(String name) {
        return pods.stream()
                .anyMatch(pod -> pod.getMetadata().getName().equals(name) && RollingUpdate.lacksCertificate(pod));
    }

    /** A group member whose pod does not exist. It stays in the status, which records since when it has been silent. */
    private NodeStatus missing(String name) {
        Optional<NodeStatus> previous = previous(name);
        return NodeStatusBuilder.builder()
                .name(name)
                .id(previous.map(NodeStatus::id).orElse(null))
                .state("Unreachable")
                .silentSince(silentSince(previous))
                .scrub(previous.map(NodeStatus::scrub).orElse(null))
                .build();
    }

    /** Rounds down to a multiple of 16 MiB. */
    private static long rounded(long bytes) {
        long unit = 16L << 20;
        return bytes / unit * unit;
    }

    /** Keeps the previous value until free space has changed by half a percent of the disk. */
    private static long freeBytes(NodeInfo info, Optional<NodeStatus> previous) {
        return previous.map(NodeStatus::freeBytes)
                .filter(bytes -> Math.abs(info.getFreeBytes() - bytes) < info.getCapacityBytes() / 200)
                .orElse(rounded(info.getFreeBytes()));
    }

    private String silentSince(Optional<NodeStatus> previous) {
        return previous.map(NodeStatus::silentSince)
                .orElse(now.truncatedTo(ChronoUnit.SECONDS).toString());
    }

    private Optional<NodeStatus> previous(String name) {
        return cluster.getStatus() == null
                ? Optional.empty()
                : cluster.getStatus().nodes().stream()
                        .filter(node -> node.name().equals(name))
                        .findFirst();
    }

    private String machine(String name) {
        return pods.stream()
                .filter(pod -> pod.getMetadata().getName().equals(name))
                .map(pod -> pod.getSpec().getNodeName())
                .filter(machine -> machine != null && !machine.isEmpty())
                .findFirst()
                .orElse(null);
    }

    private String state(String name, NodeReport report, Set<String> draining) {
        if (!report.reachable()) {
            boolean running = pods.stream()
                    .anyMatch(pod -> pod.getMetadata().getName().equals(name)
                            && pod.getStatus() != null
                            && "Running".equals(pod.getStatus().getPhase()));
            return running ? "Unreachable" : "Pending";
        }
        if (draining.contains(name)) {
            return report.replicas().isEmpty() ? "Drained" : "Draining";
        }
        if (cluster.getSpec().maintenance().stream()
                .anyMatch(each -> each.node().equals(name))) {
            return "Cordoned";
        }
        return switch (report.info().orElseThrow().getState()) {
            case NODE_STATE_FULL -> "Full";
            case NODE_STATE_STOPPING -> "Stopping";
            default -> "Ready";
        };
    }

    List<GroupStatus> groups(GroupPlan plan, Function<GroupId, Optional<String>> changes) {
        Map<String, GroupStatus> statuses = new TreeMap<>();
        if (cluster.getStatus() != null) {
            // A group that no node reports at the moment still exists. Its entry stays, without the members' states.
            cluster.getStatus().groups().stream()
                    .filter(group -> !plan.isRemoved(GroupId.parse(group.id()), snapshot)
                            && !plan.isFormer(GroupId.parse(group.id())))
                    .forEach(group -> statuses.put(group.id(), unreported(group)));
        }
        snapshot.groups().stream()
                .filter(group -> !group.members().isEmpty())
                .forEach(group -> statuses.put(group.id().toString(), group(group, plan, changes.apply(group.id()))));
        return List.copyOf(statuses.values());
    }

    private static GroupStatus unreported(GroupStatus previous) {
        return GroupStatusBuilder.builder(previous)
                .readyReplicas(0)
                .leader(null)
                .change(null)
                .members(previous.members().stream()
                        .map(GroupMembers::unreachable)
                        .toList())
                .build();
    }

    private GroupStatus group(GroupSnapshot group, GroupPlan plan, Optional<String> change) {
        ReplicaInfo description = group.description();
        List<GroupMember> members = GroupMembers.of(group).stream()
                .map(member -> member.role().equals("Leader")
                        ? GroupMemberBuilder.builder(member).lag(null).build()
                        : member)
                .toList();
        // After a kill, the state of a replica is outdated or empty until the group has a leader.
        Optional<GroupStatus> previous = Stream.ofNullable(cluster.getStatus())
                .flatMap(status -> status.groups().stream())
                .filter(known -> plan.current(GroupId.parse(known.id())).equals(group.id()))
                .findFirst();
        Optional<GroupStatus> kept = previous.filter(any -> group.leader().isEmpty());
        return new GroupStatus(
                group.id().toString(),
                plan.replicas(group.id(), description),
                GroupMembers.countReady(members),
                group.leaderId().map(Members::nameOf).orElse(null),
                description.getSystem()
                        ? Boolean.TRUE
                        : previous.map(GroupStatus::system).orElse(null),
                group.keys().exist() || isDedicated(group.id(), plan) ? Boolean.TRUE : null,
                group.code().map(ErasureCode::toString).orElse(null),
                kept.map(GroupStatus::volumes).orElse((int) description.getVolumes()),
                kept.map(GroupStatus::storedBytes).orElse(rounded(description.getStoredBytes())),
                change.orElse(null),
                members,
                formerIds(group));
    }

    /** The ids that the group had before recoveries: those that its replicas report now, and those in the status. */
    private List<String> formerIds(GroupSnapshot group) {
        TreeSet<String> ids = new TreeSet<>();
        if (cluster.getStatus() != null) {
            for (GroupStatus previous : cluster.getStatus().groups()) {
                GroupId id = GroupId.parse(previous.id());
                if (id.equals(group.id()) || group.predecessors().contains(id)) {
                    ids.addAll(previous.formerIds());
                }
            }
        }
        group.predecessors().forEach(id -> ids.add(id.toString()));
        return List.copyOf(ids);
    }

    /** A dedicated group stays dedicated after its volume was deleted, so that no other volume is placed in it. */
    private boolean isDedicated(GroupId id, GroupPlan plan) {
        return plan.desired(id)
                .map(DesiredGroup::dedicated)
                .orElseGet(() -> cluster.getStatus() != null
                        && cluster.getStatus().groups().stream()
                                .anyMatch(group ->
                                        plan.current(GroupId.parse(group.id())).equals(id)
                                                && Boolean.TRUE.equals(group.dedicated())));
    }

    private static ApiStatus api(ClusterRound round, Optional<Deployment> deployment, List<Service> services) {
        StorageCluster cluster = round.cluster;
        int restPort = cluster.getSpec().api().service().port();
        Integer ready = deployment
                .map(Deployment::getStatus)
                .map(DeploymentStatus::getReadyReplicas)
                .orElse(0);
        Integer desired = deployment
                .map(d -> d.getSpec().getReplicas())
                .orElse(cluster.getSpec().api().replicas());
        return new ApiStatus(
                desired,
                ready,
                ApiEndpoints.currentRest(cluster, round.apiPods),
                ApiEndpoints.currentS3(cluster, round.apiPods),
                round.outside
                        .restUrl()
                        .or(() -> ApiEndpoints.external(cluster, services, restPort))
                        .orElse(null),
                round.outside
                        .s3Url()
                        .or(() -> ApiEndpoints.external(cluster, services, Names.S3_PORT))
                        .orElse(null),
                new ApiExposure(cluster, services).findHiddenClients().orElse(null));
    }
}
