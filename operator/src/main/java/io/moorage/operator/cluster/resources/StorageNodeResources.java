package io.moorage.operator.cluster.resources;

import com.google.common.primitives.Ints;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.ServicePortBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyIngressRule;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyIngressRuleBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeerBuilder;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.cluster.resources.ClusterResources.Evictions;
import io.moorage.operator.common.Names;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.format.StoreFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The objects of a cluster's storage nodes other than their StatefulSet: configuration, network, disruption budget. */
final class StorageNodeResources {
    static final String CONFIG_FILE = "node.yaml";
    static final String DATA_DIRECTORY = "/var/lib/moorage";

    /** Names of the ports, in the container and in the Service. */
    static final String GRPC = "grpc";

    static final String RAFT = "raft";
    static final String METRICS = "metrics";

    /** Label that Kubernetes sets on every namespace, with the namespace's name. */
    private static final String NAMESPACE_LABEL = "kubernetes.io/metadata.name";
    /** Component label of the operator's own pods. */
    private static final String OPERATOR = "operator";

    private StorageNodeResources() {}

    /** @throws UnappliableException spec.config cannot be written as a file, or has a store format that would not serve */
    static ConfigMap configMap(StorageCluster cluster) {
        return new ConfigMapBuilder()
                .withMetadata(ClusterResources.metadata(cluster, Names.STORAGE_NODE, Names.nodesService(cluster)))
                .withData(Map.of(CONFIG_FILE, configFile(cluster)))
                .build();
    }

    static String configFile(StorageCluster cluster) {
        Map<String, String> keys = new TreeMap<>(cluster.getSpec().config());
        Integer maxFormat =
                Ints.tryParse(keys.getOrDefault("storage.max-format", "").strip());
        if (maxFormat != null && maxFormat < StoreFormat.LAST_RELEASED) {
            // The nodes would refuse to start.
            throw new UnappliableException(
                    Reason.INVALID_CONFIG,
                    "spec.config: storage.max-format is " + maxFormat + ", but groups serve only from store format "
                            + StoreFormat.LAST_RELEASED + " on; remove the key, or set it to "
                            + StoreFormat.LAST_RELEASED
                            + ". Groups with a lower format do not serve during that update");
        }
        keys.put("storage.directory", DATA_DIRECTORY);
        keys.put("network.service-port", String.valueOf(Names.SERVICE_PORT));
        keys.put("network.raft-port", String.valueOf(Names.RAFT_PORT));
        keys.put("network.metrics-port", String.valueOf(Names.METRICS_PORT));
        keys.put("network.health-port", String.valueOf(Names.HEALTH_PORT));
        keys.put("tls.directory", PodTemplates.TLS_DIRECTORY);
        return PodTemplates.yaml(keys, "spec.config");
    }

    /** Gives each storage node a DNS name. */
    static Service headlessService(StorageCluster cluster) {
        return new ServiceBuilder()
                .withMetadata(ClusterResources.metadata(cluster, Names.STORAGE_NODE, Names.nodesService(cluster)))
                .withNewSpec()
                .withClusterIP("None")
                // A storage node becomes ready only after it has found its peers by name.
                .withPublishNotReadyAddresses(true)
                .withSelector(Names.selector(cluster, Names.STORAGE_NODE))
                .withPorts(port(GRPC, Names.SERVICE_PORT), port(RAFT, Names.RAFT_PORT))
                .endSpec()
                .build();
    }

    static ServicePort port(String name, int port) {
        return port(name, port, name.equals(GRPC) || name.equals(RAFT) ? "tls" : "https");
    }

    /** @param appProtocol without it, the Istio sidecar of a client takes a port with the name http or grpc for plain text */
    static ServicePort port(String name, int port, String appProtocol) {
        return new ServicePortBuilder()
                .withAppProtocol(appProtocol)
                .withName(name)
                .withPort(port)
                .withTargetPort(new IntOrString(name))
                .withProtocol("TCP")
                .build();
    }

    /**
     * Lets Kubernetes evict one storage node at a time, for example while machines are drained. The next one has to wait until all groups
     * can spare a member again: a pod is ready long before its replicas have caught up.
     */
    static PodDisruptionBudget disruptionBudget(StorageCluster cluster, Evictions evictions) {
        List<LabelSelectorRequirement> exemptions = evictions.exemptNodes().isEmpty()
                ? List.of()
                : List.of(new LabelSelectorRequirement(
                        "statefulset.kubernetes.io/pod-name", "NotIn", evictions.exemptNodes()));
        return new PodDisruptionBudgetBuilder()
                .withMetadata(ClusterResources.metadata(cluster, Names.STORAGE_NODE, Names.nodes(cluster)))
                .withNewSpec()
                .withMaxUnavailable(new IntOrString(evictions.allowsOne() ? 1 : 0))
                .withNewSelector()
                .withMatchExpressions(exemptions)
                .withMatchLabels(Names.selector(cluster, Names.STORAGE_NODE))
                .endSelector()
                .endSpec()
                .build();
    }

    /**
     * Restricts who may connect to storage nodes. Raft port: storage nodes. gRPC port: storage nodes, the cluster's API
     * servers and mover, the operator. Metrics port: everybody. Every network plugin admits the kubelet, which probes the pods.
     */
    static NetworkPolicy networkPolicy(StorageCluster cluster, String operatorNamespace) {
        NetworkPolicyPeer nodes = pods(cluster, Names.STORAGE_NODE);

        return new NetworkPolicyBuilder()
                .withMetadata(ClusterResources.metadata(cluster, Names.STORAGE_NODE, Names.nodes(cluster)))
                .withNewSpec()
                .withPolicyTypes("Ingress")
                .withNewPodSelector()
                .withMatchLabels(Names.selector(cluster, Names.STORAGE_NODE))
                .endPodSelector()
                .withIngress(
                        ingress(Names.RAFT_PORT, nodes),
                        ingress(
                                Names.SERVICE_PORT,
                                nodes,
                                pods(cluster, Names.API_SERVER),
                                pods(cluster, Names.MOVER),
                                operator(operatorNamespace)),
                        ingress(Names.METRICS_PORT))
                .endSpec()
                .build();
    }

    static NetworkPolicyPeer operator(String namespace) {
        return new NetworkPolicyPeerBuilder()
                .withNewNamespaceSelector()
                .withMatchLabels(Map.of(NAMESPACE_LABEL, namespace))
                .endNamespaceSelector()
                .withNewPodSelector()
                .withMatchLabels(Map.of(Names.COMPONENT_LABEL, OPERATOR))
                .endPodSelector()
                .build();
    }

    static NetworkPolicyPeer pods(StorageCluster cluster, String component) {
        return new NetworkPolicyPeerBuilder()
                .withNewPodSelector()
                .withMatchLabels(Names.selector(cluster, component))
                .endPodSelector()
                .build();
    }

    /** @param from empty: everybody */
    static NetworkPolicyIngressRule ingress(int port, NetworkPolicyPeer... from) {
        return new NetworkPolicyIngressRuleBuilder()
                .withFrom(from)
                .addNewPort()
                .withPort(new IntOrString(port))
                .withProtocol("TCP")
                .endPort()
                .build();
    }
}
