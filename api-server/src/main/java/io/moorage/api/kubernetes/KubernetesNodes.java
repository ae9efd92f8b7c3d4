package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.client.dsl.Resource;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.api.kubernetes.ResourcePatcher.JsonPatch;
import io.moorage.client.MoorageException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec.Maintenance;
import io.moorage.crds.StorageClusterSpec.MaintenanceMode;
import io.moorage.crds.StorageNodes;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Shows, cordons, drains and scales storage nodes by changing the StorageCluster. Thread-safe.
 *
 * <p>Changes only spec.nodes, spec.maintenance and the annotation of {@link DesiredNodes}: the chart's admission policy refuses API servers any other field.
 */
final class KubernetesNodes {
    private static final String MAINTENANCE = "/spec/maintenance";

    private final KubernetesConnection kubernetes;
    private final ClusterWatch watch;
    private final LiveCluster live;
    private final ResourcePatcher patcher;
    private final Function<String, Optional<String>> nameOf;

    /** @param nameOf the name of the node at an address (host:port) */
    KubernetesNodes(
            KubernetesConnection kubernetes,
            ClusterWatch watch,
            LiveCluster live,
            KubernetesErrors errors,
            Function<String, Optional<String>> nameOf) {
        this.kubernetes = kubernetes;
        this.watch = watch;
        this.live = live;
        this.patcher = new ResourcePatcher(errors);
        this.nameOf = nameOf;
    }

    List<ManagedNode> all() {
        return all(watch.cluster());
    }

    private List<ManagedNode> all(Optional<StorageCluster> cluster) {
        return all(cluster, live.snapshot());
    }

    private List<ManagedNode> all(Optional<StorageCluster> cluster, ClusterSnapshot snapshot) {
        return snapshot.nodes().stream()
                .map(view -> status(cluster, view, snapshot))
                .toList();
    }

    /** Also finds a node that spec.nodes asks for, and that the operator has not reported yet. */
    Optional<ManagedNode> get(String node) {
        return get(watch.cluster(), node);
    }

    private Optional<ManagedNode> get(Optional<StorageCluster> cluster, String node) {
        return all(cluster).stream()
                .filter(status -> status.name().equals(node))
                .findFirst()
                .or(() -> cluster.filter(c -> exists(c, node)).map(c -> withoutPod(node, false)));
    }

    private static ManagedNode withoutPod(String node, boolean leaving) {
        return new ManagedNode(
                node,
                leaving,
                leaving ? "drained" : "none",
                new NodeReport("", Optional.empty(), List.of(), "the operator has not created its pod yet"),
                new ClusterSnapshot(List.of()));
    }

    /** Whether a node is reported or requested. */
    private static boolean exists(StorageCluster cluster, String node) {
        return ClusterWatch.nodes(cluster).contains(node)
                || IntStream.range(0, DesiredNodes.of(cluster))
                        .anyMatch(ordinal -> name(cluster, ordinal).equals(node));
    }

    private static String name(StorageCluster cluster, int ordinal) {
        return ClusterWatch.nodes(cluster).stream()
                .filter(node -> ordinal(node) == ordinal)
                .findFirst()
                .orElseGet(() -> StorageNodes.node(cluster.getMetadata().getName(), ordinal));
    }

    /** The number at the end of a pod's name. */
    private static int ordinal(String node) {
        return Integer.parseInt(node.substring(node.lastIndexOf('-') + 1));
    }

    private ManagedNode status(Optional<StorageCluster> cluster, NodeReport view, ClusterSnapshot snapshot) {
        String name = view.info()
                .map(info -> info.getName())
                .or(() -> nameOf.apply(view.address()))
                .orElse(view.address());
        Optional<MaintenanceMode> mode = cluster.flatMap(c -> maintenance(c, name));
        boolean leaving = cluster.filter(
                        c -> ClusterWatch.nodes(c).contains(name) && ordinal(name) >= DesiredNodes.of(c))
                .isPresent();
        String state = cluster.flatMap(c -> reported(c, name))
                .map(reported -> Objects.requireNonNullElse(reported.state(), ""))
                .orElse("");
        String maintenance = leaving || mode.equals(Optional.of(MaintenanceMode.DRAIN))
                ? state.equals("Drained") ? "drained" : "draining"
                : mode.isPresent() ? "cordoned" : "none";
        NodeReport shown = !view.reachable() && state.equals("Pending")
                ? new NodeReport(
                        view.address(), view.info(), view.replicas(), "its pod is not running yet: " + view.error())
                : view;
        return new ManagedNode(name, leaving || mode.isPresent(), maintenance, shown, snapshot);
    }

    private static Optional<MaintenanceMode> maintenance(StorageCluster cluster, String node) {
        return cluster.getSpec().maintenance().stream()
                .filter(entry -> entry.node().equals(node))
                .map(Maintenance::mode)
                .findFirst();
    }

    private static Optional<io.moorage.crds.StorageClusterStatus.NodeStatus> reported(
            StorageCluster cluster, String node) {
        return Optional.ofNullable(cluster.getStatus()).stream()
                .flatMap(status -> status.nodes().stream())
                .filter(reported -> reported.name().equals(node))
                .findFirst();
    }

    ManagedNode cordon(String node) {
        return maintain(node, cluster -> maintenance(cluster, node).or(() -> Optional.of(MaintenanceMode.CORDON)));
    }

    ManagedNode maintain(String node, ControlPlane.Maintenance maintenance) {
        return switch (maintenance) {
            case NONE -> maintain(node, cluster -> Optional.empty());
            case CORDON -> maintain(node, cluster -> Optional.of(MaintenanceMode.CORDON));
            case DRAIN -> drain(node);
        };
    }

    private ManagedNode drain(String node) {
        // Waiting for a silent node between the read and the patch would let the operator's writes win every attempt.
        ClusterSnapshot snapshot = live.snapshot();
        return maintain(node, cluster -> {
            checkOthersCanHoldReplicas(cluster, snapshot, "drained", Set.of(node));
            return Optional.of(MaintenanceMode.DRAIN);
        });
    }

    /**
     * @param cluster the version that will be patched, because the watched one may lack the latest drain
     * @param change past participle, for the message
     */
    private void checkOthersCanHoldReplicas(
            StorageCluster cluster, ClusterSnapshot snapshot, String change, Set<String> leaving) {
        List<ManagedNode> nodes = all(Optional.of(cluster), snapshot);
        // Counts by the members that other nodes report: a node may leave because it does not answer.
        int replicas = nodes.stream()
                .flatMap(status -> status.view().replicas().stream())
                .filter(replica -> replica.getMembersList().stream()
                        .anyMatch(member -> leaving.stream().anyMatch(node -> isOn(member, node))))
                .mapToInt(ReplicaInfo::getMembersCount)
                .max()
                .orElse(0);
        long others = nodes.stream()
                .filter(status -> !leaving.contains(status.name())
                        && !status.cordoned()
                        && status.view().reachable())
                .count();
        if (others < replicas) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNSAFE,
                    String.join(", ", leaving) + " cannot be " + change + ": groups there have " + replicas
                            + " replicas, and only " + others
                            + " other nodes can hold them; "
                            + (kubernetes.isOneProcess()
                                    ? "`moorage serve` always has one node"
                                    : "add nodes first (POST /storage/nodes, or " + scaleCommand("N")
                                            + "), and end the maintenance of others"));
        }
    }

    private static boolean isOn(Member member, String node) {
        return member.getNodeId().startsWith(node + ".");
    }

    private ManagedNode maintain(String node, Function<StorageCluster, Optional<MaintenanceMode>> change) {
        StorageCluster changed = patcher.patch(
                resource(),
                "patch storagecluster '" + kubernetes.cluster() + "' (spec.maintenance)",
                cluster -> {
                    if (!ClusterWatch.nodes(cluster).contains(node)) {
                        throw notFound(node);
                    }
                    Optional<MaintenanceMode> present = maintenance(cluster, node);
                    Optional<MaintenanceMode> desired = change.apply(cluster);
                    JsonPatch patch = new JsonPatch(cluster);
                    return desired.equals(present) ? patch : patch.set(MAINTENANCE, entries(cluster, node, desired));
                },
                this::noCluster);
        watch.awaitSeen(changed);
        return get(Optional.of(changed), node).orElseThrow(() -> notFound(node));
    }

    private static List<Maintenance> entries(StorageCluster cluster, String node, Optional<MaintenanceMode> desired) {
        List<Maintenance> entries = new ArrayList<>(cluster.getSpec().maintenance());
        entries.removeIf(entry -> entry.node().equals(node));
        desired.ifPresent(mode -> entries.add(new Maintenance(node, mode)));
        return entries;
    }

    ManagedNode scale(OptionalInt count) {
        if (count.isPresent() && count.getAsInt() < 1) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT, "count is " + count.getAsInt() + "; it must be 1 or more");
        }
        Scaling scaling = setNodes(cluster -> count.orElse(DesiredNodes.of(cluster) + 1));
        int after = DesiredNodes.of(scaling.cluster());
        // Answers with the last node to be added or removed.
        String last = name(scaling.cluster(), scaling.removes() ? after : after - 1);
        return get(Optional.of(scaling.cluster()), last).orElseGet(() -> withoutPod(last, scaling.removes()));
    }

    ManagedNode remove(String node) {
        Scaling scaling = setNodes(cluster -> {
            if (!exists(cluster, node)) {
                throw notFound(node);
            }
            int nodes = DesiredNodes.of(cluster);
            if (ordinal(node) < nodes - 1) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_UNSAFE,
                        "node " + node + " cannot be removed, because a StatefulSet removes its last pod only: remove "
                                + name(cluster, nodes - 1) + " instead, or drain " + node
                                + " to move its data to other nodes (POST /storage/nodes/" + node + "/drain)");
            }
            // A node beyond the present number is being removed already.
            return Math.min(nodes, ordinal(node));
        });
        return get(Optional.of(scaling.cluster()), node).orElseGet(() -> withoutPod(node, true));
    }

    /** @param cluster after the change */
    private record Scaling(StorageCluster cluster, boolean removes) {}

    /** Changes spec.nodes, and drops the choice of autoscaling, which would still count if spec.nodes kept its value. */
    private Scaling setNodes(ToIntFunction<StorageCluster> count) {
        int[] before = {0};
        ClusterSnapshot snapshot = live.snapshot();
        StorageCluster changed = patcher.patch(
                resource(),
                "patch storagecluster '" + kubernetes.cluster() + "' (spec.nodes)",
                cluster -> {
                    before[0] = DesiredNodes.of(cluster);
                    int after = count.applyAsInt(cluster);
                    if (after > before[0]) {
                        kubernetes.requireCluster("no node can be added");
                    }
                    if (after < before[0]) {
                        checkOthersCanHoldReplicas(
                                cluster,
                                snapshot,
                                "removed",
                                IntStream.range(after, before[0])
                                        .mapToObj(ordinal -> name(cluster, ordinal))
                                        .collect(Collectors.toCollection(LinkedHashSet::new)));
                    }
                    JsonPatch patch = new JsonPatch(cluster);
                    if (after != before[0] && DesiredNodes.annotation(cluster).isPresent()) {
                        patch.remove("/metadata/annotations/" + DesiredNodes.ANNOTATION.replace("/", "~1"));
                    }
                    return after == before[0] ? patch : patch.set("/spec/nodes", after);
                },
                this::noCluster);
        watch.awaitSeen(changed);
        return new Scaling(changed, DesiredNodes.of(changed) < before[0]);
    }

    private String scaleCommand(String count) {
        return "kubectl scale storagecluster/" + kubernetes.cluster() + " --replicas=" + count + " -n "
                + kubernetes.namespace();
    }

    /** Explains that the operator would revert manual changes of groups; empty if it is paused. */
    Optional<String> automation() {
        Optional<StorageCluster> cluster = watch.cluster();
        String remedy = "pause it first: kubectl annotate storagecluster/" + kubernetes.cluster() + " "
                + Moorage.PAUSE_ANNOTATION + "=true -n " + kubernetes.namespace();
        if (cluster.isEmpty()) {
            return Optional.of(
                    "the operator may revert this: whether it is paused is not known, because the Kubernetes API does not"
                            + " answer; " + remedy + ", or use --force");
        }
        Map<String, String> annotations = cluster.get().getMetadata().getAnnotations();
        boolean paused = cluster.get().getSpec().paused()
                || annotations != null && "true".equals(annotations.get(Moorage.PAUSE_ANNOTATION));
        return paused
                ? Optional.empty()
                : Optional.of("the operator manages the members of groups, and would revert this; " + remedy);
    }

    private Resource<StorageCluster> resource() {
        return kubernetes.resource(StorageCluster.class, kubernetes.cluster());
    }

    private MoorageException noCluster() {
        return new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "there is no StorageCluster '" + kubernetes.cluster() + "' in namespace '" + kubernetes.namespace()
                        + "'; create it, or correct kubernetes.cluster of this server");
    }

    private static MoorageException notFound(String node) {
        return new MoorageException(ErrorCode.ERROR_CODE_NOT_FOUND, "there is no storage node '" + node + "'");
    }
}
