package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.moorage.api.config.ApiConfig;
import io.moorage.client.MoorageException;
import io.moorage.crds.Moorage;
import io.moorage.crds.ValidationRules;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.v1.ErrorCode;
import java.io.File;
import java.util.List;
import java.util.function.Function;

/**
 * A connection to the Kubernetes API, and the StorageCluster that this server belongs to.
 *
 * @param client has short timeouts and few retries, because HTTP requests wait for it
 * @param isOneProcess whether the cluster is that of {@code moorage serve}: it has no pods, and its node is in this process
 */
public record KubernetesConnection(KubernetesClient client, String namespace, String cluster, boolean isOneProcess) {
    private static final int REQUEST_TIMEOUT_MS = 3000;
    private static final int CONNECTION_TIMEOUT_MS = 2000;
    private static final int RETRIES = 1;
    private static final int MAX_NAME_LENGTH = 253;
    /** Back-off of watches: it doubles five times, so they resume at most 8 s after the Kubernetes API, instead of 32 s. */
    private static final int WATCH_RECONNECT_MS = 250;

    /** For a cluster of pods. */
    public KubernetesConnection(KubernetesClient client, String namespace, String cluster) {
        this(client, namespace, cluster, false);
    }

    /** Throws INVALID_ARGUMENT in {@code moorage serve}, for a request that needs several storage nodes. */
    void requireCluster(String refusal) {
        if (isOneProcess) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    refusal
                            + ", because `moorage serve` is one process with one storage node; for that, move into a cluster: docs/how-to/move-into-a-cluster.md");
        }
    }

    /** A resource of the namespace, whether it exists or not. */
    <T extends HasMetadata> Resource<T> resource(Class<T> type, String name) {
        return client.resources(type).inNamespace(namespace).withName(name);
    }

    /** Like {@link #resource}, for a name from a request. Fabric8 puts a name into the URL unencoded, so an invalid one must not reach it. */
    <T extends HasMetadata> Resource<T> requested(
            Class<T> type, String name, Function<String, MoorageException> notFound) {
        if (name.length() > MAX_NAME_LENGTH || !name.matches(ValidationRules.DNS_SUBDOMAIN)) {
            throw notFound.apply(name);
        }
        return resource(type, name);
    }

    /** @throws ConfigException if the namespace is neither configured nor known from the environment */
    public static KubernetesConnection open(ApiConfig.Kubernetes config) throws ConfigException {
        Config settings;
        if (config.server() != null) {
            // Not configured from the environment, whose credentials are for another server.
            settings = Config.empty();
            settings.setMasterUrl(config.server().endsWith("/") ? config.server() : config.server() + "/");
        } else if (config.kubeconfig() != null) {
            settings = Config.fromKubeconfig(new File(config.kubeconfig()));
        } else {
            settings = Config.autoConfigure(null);
        }
        settings.setRequestTimeout(REQUEST_TIMEOUT_MS);
        settings.setConnectionTimeout(CONNECTION_TIMEOUT_MS);
        settings.setRequestRetryBackoffLimit(RETRIES);
        settings.setWatchReconnectInterval(WATCH_RECONNECT_MS);
        String namespace = config.namespace() == null ? settings.getNamespace() : config.namespace();
        if (namespace == null || namespace.isBlank()) {
            throw new ConfigException(List.of("kubernetes.namespace is missing, and neither a service account nor a"
                    + " kubeconfig file says which it is: set it, or MOORAGE_KUBERNETES_NAMESPACE"));
        }
        return new KubernetesConnection(
                Moorage.clientBuilder().withConfig(settings).build(), namespace, config.cluster());
    }
}
