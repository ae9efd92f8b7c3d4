package io.moorage.api;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.http.RequestQueue;
import io.moorage.api.kubernetes.KubernetesConnection;
import io.moorage.api.kubernetes.KubernetesControlPlane;
import io.moorage.api.kubernetes.KubernetesUsers;
import io.moorage.client.MoorageException;
import io.moorage.client.cache.ExtentCache;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.TlsIdentity;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An {@link ApiServer} with its connections to Kubernetes and to the storage nodes. It listens only after {@link #start}. */
@NullMarked
public final class ClusterApiServer implements AutoCloseable {
    private final MoorageClient client;
    private final KubernetesControlPlane plane;
    private final KubernetesUsers users;
    private final ApiServer server;

    /**
     * Begins to watch Kubernetes.
     *
     * @param kubernetes and {@code client}: are closed together with this object
     * @param identity certificate for calls to the mover, which the caller closes; null for a mover without TLS
     * @throws ConfigException if the files with the certificates cannot be used
     */
    public ClusterApiServer(
            ApiConfig config, KubernetesConnection kubernetes, MoorageClient client, @Nullable TlsIdentity identity)
            throws ConfigException {
        this.client = client;
        if (config.cache().isEnabled()) {
            client.setExtentCache(ExtentCache.start(config.cache()));
        }
        users = new KubernetesUsers(kubernetes);
        users.start();
        plane = new KubernetesControlPlane(kubernetes, client, identity);
        plane.start();
        server = new ApiServer(
                config,
                plane,
                plane.settings(),
                plane.resources(config.kubernetes()),
                client::store,
                client::kv,
                users,
                plane.tokenVerifier());
        client.extentCache().ifPresent(server::export);
        server.setClusterKeys(client::clusterKeys);
        server.export(client.callCounts());
        server.export(RequestQueue.gauge("upload-memory", client.contentWriter()::waitingUploads));
        server.export(RequestQueue.gauge(
                "download-memory", () -> (long) client.waitingDownloads() + server.waitingDownloads()));
    }

    /** Whether this server knows an access key, and the home groups of some volumes. */
    public boolean knows(String accessKeyId, Collection<String> volumes) {
        try {
            return users.find(accessKeyId).isPresent()
                    && volumes.stream().allMatch(name -> plane.resolve(name).isPresent());
        } catch (MoorageException e) {
            return false;
        }
    }

    /** Returns the certificates that this server presents. */
    public List<TlsIdentity> certificates() {
        return server.certificates();
    }

    /** Adds metrics to those of this server. */
    public void export(MeterBinder metrics) {
        server.export(metrics);
    }

    public void start() {
        server.start();
    }

    /** The port of the JSON APIs. */
    public int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
        users.close();
        plane.close();
        client.close();
    }
}
