package io.moorage.operator;

import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.crds.StorageCluster;
import java.net.HttpURLConnection;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which of the configured namespaces the operator may read. Deleting a namespace also deletes the operator's RoleBinding in it.
 * If the operator still required that namespace, it could not start, and would not manage the clusters in the others. So it watches only
 * the readable namespaces, and restarts when that set changes.
 */
final class WatchedNamespaces {
    private static final Logger LOG = LoggerFactory.getLogger(WatchedNamespaces.class);

    private final KubernetesClient kubernetes;
    private final Set<String> configured;
    private final long intervalMs;

    /** @param configured empty: all, which needs no check */
    WatchedNamespaces(KubernetesClient kubernetes, Set<String> configured, long intervalMs) {
        this.kubernetes = kubernetes;
        this.configured = Set.copyOf(configured);
        this.intervalMs = intervalMs;
    }

    /** Waits until at least one namespace is readable. An empty set would mean all namespaces. */
    Set<String> awaitReadable() throws InterruptedException {
        Set<String> readable = readable(Set.of());
        while (readable.isEmpty() && !configured.isEmpty()) {
            LOG.warn(
                    "The operator may not read StorageClusters in any of the namespaces {}: create them, and install the chart"
                            + " again, which grants the rights",
                    configured);
            TimeUnit.MILLISECONDS.sleep(intervalMs);
            readable = readable(Set.of());
        }
        return readable;
    }

    /** Blocks until the set of readable namespaces differs from the given one. */
    void awaitChange(Set<String> watched) throws InterruptedException {
        Set<String> readable = watched;
        while (readable.equals(watched)) {
            TimeUnit.MILLISECONDS.sleep(intervalMs);
            readable = readable(watched);
        }
        LOG.warn("The operator may read the namespaces {} now, instead of {}", readable, watched);
    }

    /** @param otherwise decides about a namespace for which Kubernetes gives no answer */
    private Set<String> readable(Set<String> otherwise) {
        Set<String> readable = new TreeSet<>();
        for (String namespace : configured) {
            try {
                kubernetes
                        .resources(StorageCluster.class)
                        .inNamespace(namespace)
                        .list(new ListOptionsBuilder().withLimit(1L).build());
                readable.add(namespace);
            } catch (KubernetesClientException e) {
                if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN && otherwise.contains(namespace)) {
                    readable.add(namespace);
                }
            }
        }
        return readable;
    }
}
