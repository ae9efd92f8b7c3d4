package io.moorage.crds;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Names and addresses of a StorageCluster's storage nodes, shared by all modules that look for them. */
public final class StorageNodes {
    /** Label of every object that belongs to a cluster. The value is the name of the cluster. */
    public static final String CLUSTER_LABEL = "moorage.io/cluster";

    public static final String COMPONENT_LABEL = "app.kubernetes.io/component";
    /** Value of the component label of storage nodes. */
    public static final String COMPONENT = "storage-node";

    /**
     * Pod annotation: host:port of the storage node's gRPC services. Set only where pods have no IP addresses of their
     * own; otherwise clients use the pod's DNS name.
     */
    public static final String SERVICE_ADDRESS = "moorage.io/service-address";

    public static final int SERVICE_PORT = 9200;

    private StorageNodes() {}

    /** Name of the StatefulSet. Its pods have the suffixes "-0", "-1"... */
    public static String set(String cluster) {
        return cluster + "-node";
    }

    /** Name of the storage node with an ordinal, and of its pod. */
    public static String node(String cluster, int ordinal) {
        return set(cluster) + "-" + ordinal;
    }

    /** Name of the headless Service that gives the pods DNS names. */
    public static String service(String cluster) {
        return servicePrefix(cluster) + "-nodes";
    }

    /** Beginning of the names of a cluster's Services. Unlike other names, they must begin with a letter (RFC 1035). */
    public static String servicePrefix(String cluster) {
        return Character.isDigit(cluster.charAt(0)) ? "moorage-" + cluster : cluster;
    }

    /** DNS name of a storage node. */
    public static String host(String cluster, String namespace, String node) {
        return node + "." + service(cluster) + "." + namespace + ".svc";
    }

    /**
     * Returns the zone of each node that the spec asks for; "" for none. A node that has never answered counts as alone in a zone, if the
     * others have zones.
     */
    public static List<String> zones(StorageCluster cluster) {
        Map<String, String> known = knownZones(cluster);
        boolean hasZones = known.values().stream().anyMatch(zone -> !zone.isEmpty());
        return names(cluster)
                .map(name -> known.getOrDefault(name, hasZones ? "zone of " + name : ""))
                .toList();
    }

    /** Whether all nodes that the spec asks for have answered once. */
    public static boolean areZonesKnown(StorageCluster cluster) {
        return names(cluster).allMatch(knownZones(cluster)::containsKey);
    }

    private static Stream<String> names(StorageCluster cluster) {
        return IntStream.range(0, DesiredNodes.of(cluster))
                .mapToObj(ordinal -> node(cluster.getMetadata().getName(), ordinal));
    }

    /** Returns the zone of each node that has answered once, by its name; "" for none. */
    public static Map<String, String> knownZones(StorageCluster cluster) {
        Map<String, String> zones = new HashMap<>();
        Stream.ofNullable(cluster.getStatus())
                .flatMap(status -> status.nodes().stream())
                .filter(node -> node.id() != null)
                .forEach(node -> zones.put(node.name(), Objects.requireNonNullElse(node.zone(), "")));
        return zones;
    }
}
