package io.moorage.operator.common;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.common.ClusterMemories.Part;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.tls.TlsIdentity;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * One {@link MoorageClient} for each storage cluster. The StorageCluster reconciler keeps the addresses of the storage
 * nodes up to date; the other reconcilers reuse the client. Thread-safe.
 */
public final class ClusterClients {
    private static final int MAX_UPLOADS = 4;

    private final Part<MoorageClient> clients;
    private final Function<StorageCluster, TlsIdentity> identities;
    private final boolean isInProcess;

    /** @param identities the operator's certificate for a cluster; null for storage nodes without TLS */
    public ClusterClients(ClusterMemories memories, Function<StorageCluster, TlsIdentity> identities) {
        this(memories, identities, false);
    }

    private ClusterClients(
            ClusterMemories memories, Function<StorageCluster, TlsIdentity> identities, boolean isInProcess) {
        this.clients = memories.newPart(MoorageClient::close);
        this.identities = identities;
        this.isInProcess = isInProcess;
    }

    /** For an operator of {@link OneProcess}, whatever addresses its callers name. */
    public static ClusterClients inProcess(ClusterMemories memories) {
        return new ClusterClients(memories, cluster -> null, true);
    }

    /** The client of a cluster, with the storage nodes' current addresses. @param ofPods host:port; at least one */
    public MoorageClient get(StorageCluster cluster, List<String> ofPods) {
        List<String> addresses = isInProcess ? List.of(InProcess.NODE) : ofPods;
        MoorageClient client = clients.get(cluster, () -> {
            MoorageClient created = new MoorageClient(addresses, MAX_UPLOADS, identities.apply(cluster));
            created.expectFewCalls();
            return created;
        });
        if (!client.admin().addresses().equals(addresses)) {
            client.admin().setAddresses(addresses);
        }
        return client;
    }

    /** The client of a cluster. Looks up the storage nodes' pods in Kubernetes if there is no client yet. */
    public MoorageClient get(StorageCluster cluster, KubernetesClient kubernetes) {
        MoorageClient client = clients.find(cluster).orElse(null);
        if (client != null) {
            return client;
        }
        List<Pod> pods = isInProcess
                ? List.of()
                : kubernetes
                        .pods()
                        .inNamespace(cluster.getMetadata().getNamespace())
                        .withLabels(Names.selector(cluster, Names.STORAGE_NODE))
                        .list()
                        .getItems();
        int nodes = Math.max(
                DesiredNodes.of(cluster),
                cluster.getStatus() == null ? 0 : cluster.getStatus().nodes().size());
        return get(cluster, addresses(cluster, nodes, pods));
    }

    /**
     * The gRPC addresses (host:port) of the first storage nodes, in the order of their ordinals.
     *
     * @param pods of the cluster; a node without a pod gets the address that its next pod will have
     */
    public static List<String> addresses(StorageCluster cluster, int nodes, Collection<Pod> pods) {
        return IntStream.range(0, nodes)
                .mapToObj(ordinal -> address(cluster, Names.node(cluster, ordinal), pods))
                .toList();
    }

    private static String address(StorageCluster cluster, String node, Collection<Pod> pods) {
        return pods.stream()
                .filter(pod -> pod.getMetadata().getName().equals(node))
                .flatMap(pod ->
                        Optional.ofNullable(CustomResources.annotations(pod).get(Names.SERVICE_ADDRESS)).stream())
                .findFirst()
                .orElse(Names.host(cluster, node) + ":" + Names.SERVICE_PORT);
    }
}
