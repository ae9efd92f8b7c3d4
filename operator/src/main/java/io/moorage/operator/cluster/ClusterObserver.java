package io.moorage.operator.cluster;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.Members;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import io.moorage.operator.cluster.resources.ServerSideApply;
import io.moorage.operator.common.ClusterClients;
import io.moorage.operator.common.EventRecorder;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.v1.NodeInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Queries the storage nodes of a cluster and adds what only Kubernetes knows: the zone of each node's machine, and
 * since when a node has been silent. Thread-safe.
 */
final class ClusterObserver {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final ClusterClients clients;
    private final EventRecorder events;
    private final MachineZones zones;

    ClusterObserver(ClusterClients clients, KubernetesClient kubernetes, EventRecorder events) {
        this.clients = clients;
        this.events = events;
        this.zones = new MachineZones(kubernetes);
    }

    MoorageClient client(StorageCluster cluster, int nodes, Collection<Pod> pods) {
        return clients.get(cluster, ClusterClients.addresses(cluster, Math.max(1, nodes), pods));
    }

    /** The snapshot of a cluster whose storage nodes cannot be called. */
    static ClusterSnapshot withoutAnswers(StorageCluster cluster, int nodes, String reason) {
        return new ClusterSnapshot(ClusterClients.addresses(cluster, nodes, List.of()).stream()
                .map(address -> new NodeReport(address, Optional.empty(), List.of(), reason))
                .toList());
    }

    /** @param nodes how many storage nodes exist or should exist, including those that are being removed */
    ClusterSnapshot observe(StorageCluster cluster, int nodes, Collection<Pod> pods, Instant now) {
        if (nodes == 0) {
            return new ClusterSnapshot(List.of());
        }
        List<NodeReport> reports = new ArrayList<>();
        for (NodeReport report : client(cluster, nodes, pods).admin().describeAfterWarmUp(TIMEOUT)) {
            reports.add(report.info()
                    .map(info -> new NodeReport(
                            report.address(),
                            Optional.of(withZone(cluster, info, pods, now)),
                            report.replicas(),
                            report.error()))
                    .orElse(report));
        }
        return new ClusterSnapshot(reports, silentFor(cluster, new ClusterSnapshot(reports), now));
    }

    /** A storage node without a configured zone is in the zone of its machine. */
    private NodeInfo withZone(StorageCluster cluster, NodeInfo info, Collection<Pod> pods, Instant now) {
        if (!info.getZone().isEmpty()) {
            return info;
        }
        return pods.stream()
                .filter(pod -> pod.getMetadata().getName().equals(info.getName()))
                .map(pod -> pod.getSpec().getNodeName())
                .filter(machine -> machine != null && !machine.isEmpty())
                .findFirst()
                .flatMap(machine -> zones.get(
                        machine,
                        cluster.getSpec().placement().zoneKey(),
                        now,
                        why -> events.stopped(cluster, Reason.MACHINES_UNREADABLE, why)))
                .map(zone -> info.toBuilder().setZone(zone).build())
                .orElse(info);
    }

    /**
     * For each group member that does not answer, how long it has been silent. The status records since when, so that a
     * restart of the operator does not reset the clock.
     */
    static Map<String, Duration> silentFor(StorageCluster cluster, ClusterSnapshot snapshot, Instant now) {
        Map<String, String> silentSince = new HashMap<>();
        if (cluster.getStatus() != null) {
            for (NodeStatus node : cluster.getStatus().nodes()) {
                if (node.silentSince() != null) {
                    silentSince.put(node.name(), node.silentSince());
                }
            }
        }
        Map<String, Duration> silentFor = new HashMap<>();
        for (String member : snapshot.memberIds()) {
            if (snapshot.node(member).isEmpty()) {
                String since = silentSince.get(Members.nameOf(member));
                silentFor.put(member, since == null ? Duration.ZERO : Duration.between(Instant.parse(since), now));
            }
        }
        return silentFor;
    }

    /**
     * The zones of the machines on which Kubernetes runs pods, by a label of the machine. A known zone is kept for
     * good, because machines do not move. Thread-safe.
     */
    static final class MachineZones {
        /** When to ask again for a machine that had no zone. */
        private static final Duration RETRY_WITHOUT_ZONE = Duration.ofMinutes(5);
        /** When to ask again after an error. */
        private static final Duration RETRY_AFTER_ERROR = Duration.ofSeconds(10);

        /** @param retryAt when to ask again if there is no zone */
        private record MachineZone(Optional<String> name, Instant retryAt) {}

        private final KubernetesClient kubernetes;
        private final Map<String, MachineZone> zones = new ConcurrentHashMap<>();

        MachineZones(KubernetesClient kubernetes) {
            this.kubernetes = kubernetes;
        }

        /**
         * @param label that names the zone
         * @return empty if the machine has no such label, or Kubernetes does not answer
         */
        Optional<String> get(String machine, String label, Instant now, Consumer<String> onFailure) {
            String key = machine + "/" + label;
            MachineZone known = zones.get(key);
            if (known != null && (known.name().isPresent() || now.isBefore(known.retryAt()))) {
                return known.name();
            }
            Optional<String> zone = Optional.empty();
            Duration retry = RETRY_WITHOUT_ZONE;
            try {
                zone = Optional.ofNullable(kubernetes.nodes().withName(machine).get())
                        .map(node -> node.getMetadata().getLabels())
                        .map(labels -> labels.get(label));
            } catch (KubernetesClientException e) {
                onFailure.accept("replicas are placed without the zone of machine " + machine + ": "
                        + ServerSideApply.describe(e) + "; check that the operator may get Nodes");
                retry = RETRY_AFTER_ERROR;
            }
            zones.put(key, new MachineZone(zone, now.plus(retry)));
            return zone;
        }
    }
}
