package io.moorage.crds;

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
}
