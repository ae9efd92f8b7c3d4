package io.moorage.operator.cluster.resources;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.crds.StorageCluster;
import io.moorage.operator.cluster.resources.ClusterResources.Evictions;
import io.moorage.operator.cluster.resources.ClusterResources.Platform;
import io.moorage.operator.cluster.resources.ClusterResources.ResourceInputs;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Example StorageClusters with inputs for their objects. */
final class Examples {
    static final ResourceInputs LEAST = new ResourceInputs(
            "moorage:test",
            3,
            new Evictions(true, List.of()),
            new Platform(Optional.empty(), Optional.empty(), false),
            List.of());
    static final ResourceInputs MOST = new ResourceInputs(
            "moorage:test",
            5,
            new Evictions(true, List.of()),
            new Platform(Optional.of("moorage-system"), Optional.of(Map.of("release", "prometheus")), false),
            List.of("photo-app", "backup"));

    private Examples() {}

    static StorageCluster minimal() {
        return read("minimal");
    }

    static StorageCluster full() {
        return read("full");
    }

    private static StorageCluster read(String name) {
        try (InputStream yaml = Examples.class.getResourceAsStream("/cluster-resources/" + name + ".yaml")) {
            return Serialization.unmarshal(yaml, StorageCluster.class);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    static <R extends HasMetadata> R find(ClusterResources resources, Class<R> type) {
        return resources.desired().stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }
}
