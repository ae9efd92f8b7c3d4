package io.moorage.localkubernetes;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.moorage.localkubernetes.controllers.Bootstrap;
import io.moorage.localkubernetes.schema.ResourceCatalog;
import io.moorage.localkubernetes.server.KubernetesApi;
import io.moorage.localkubernetes.server.KubernetesServer;
import io.moorage.localkubernetes.server.ResourceRegistry;
import io.moorage.localkubernetes.server.ResourceStore;
import io.moorage.localkubernetes.server.ServerIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;

/** An API server without controllers, and a client of it. */
final class ApiServerFixture implements AutoCloseable {
    final ResourceStore store;
    final ResourceRegistry resources;
    final KubernetesApi api;
    final KubernetesServer server;
    final KubernetesClient client;

    ApiServerFixture(Path directory) throws IOException {
        store = ResourceStore.open(directory.resolve("objects.log"), directory.resolve("objects.copy"));
        resources = new ResourceRegistry(store, ResourceCatalog.load(), InstantSource.system());
        new Bootstrap(resources).run();
        new Bootstrap(resources).installDefinitions();
        ServerIdentity identity = ServerIdentity.open(directory);
        api = new KubernetesApi(resources, InstantSource.system());
        server = KubernetesServer.start(api, identity, 0, new YAMLMapper()::readTree);
        Path kubeconfig = directory.resolve("kubeconfig");
        new Kubeconfig(server.url(), identity.certificateAuthority(), identity.token()).write(kubeconfig);
        client = client(kubeconfig);
    }

    static KubernetesClient client(Path kubeconfig) {
        Config config = new ConfigBuilder(Config.fromKubeconfig(kubeconfig.toFile()))
                .withRequestRetryBackoffLimit(0)
                .build();
        return new KubernetesClientBuilder().withConfig(config).build();
    }

    @Override
    public void close() throws IOException {
        client.close();
        api.close();
        server.close();
        store.close();
    }
}
