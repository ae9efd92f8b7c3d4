package io.moorage.api.kubernetes;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.Secret;
import io.moorage.client.VolumeRef;
import io.moorage.client.transfer.ReadReporter;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.TierTypes;
import io.moorage.crds.TierTypes.ColdStore;
import io.moorage.objectstore.ColdTargets;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Addressing;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.v1.Extent;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Connects a client to the cold stores that the StorageCluster names, and reports reads while there are any. Thread-safe. */
final class KubernetesColdStores implements AutoCloseable {
    private final KubernetesConnection kubernetes;
    private final Supplier<Optional<StorageCluster>> cluster;
    private final ReadReporter reads;

    KubernetesColdStores(
            KubernetesConnection kubernetes, Supplier<Optional<StorageCluster>> cluster, MoorageClient client) {
        this.kubernetes = kubernetes;
        this.cluster = cluster;
        this.reads = new ReadReporter(client.calls());
        client.coldTier().connect(new ColdTargets(this::find, this::address));
        client.coldTier().onRead(this::report);
    }

    private void report(VolumeRef volume, List<Extent> extents) {
        if (cluster.get()
                .filter(known -> !known.getSpec().coldStores().isEmpty())
                .isPresent()) {
            reads.add(volume, extents);
        }
    }

    private static ByteString idOf(StorageCluster known, ColdStore store) {
        return ColdPlaces.id(store.name(), store.url(), TierTypes.keptId(known, store));
    }

    private String address(ByteString id) {
        return cluster.get()
                .flatMap(known -> TierTypes.storesOf(known).stream()
                        .filter(store -> idOf(known, store).equals(id))
                        .findFirst())
                .map(store -> store.url() + " " + store.endpoint())
                .orElse("");
    }

    private Optional<TargetLocation> find(ByteString id) throws IOException {
        StorageCluster known = cluster.get()
                .orElseThrow(() -> new IOException(
                        "the Kubernetes API, which knows where it is, has not answered since this server started"));
        for (ColdStore store : TierTypes.storesOf(known)) {
            if (idOf(known, store).equals(id)) {
                // A user who may name a cold store also controls this pod, by spec.api.podTemplate.
                return Optional.of(new TargetLocation(
                                store.url(),
                                Optional.ofNullable(store.endpoint()),
                                Optional.ofNullable(store.region()),
                                credentials(store.credentialsSecretRef()))
                        .withAddressing(Optional.ofNullable(store.addressingStyle())
                                .map(style -> Addressing.valueOf(style.name())))
                        .withIdentity(true));
            }
        }
        return Optional.empty();
    }

    private Map<Credential, String> credentials(Reference reference) throws IOException {
        if (reference == null) {
            return Map.of();
        }
        Secret secret = kubernetes
                .client()
                .secrets()
                .inNamespace(kubernetes.namespace())
                .withName(reference.name())
                .get();
        if (secret == null) {
            throw new IOException("Secret " + reference.name() + " does not exist; create it");
        }
        return TargetLocation.credentialsOf(secret.getData());
    }

    @Override
    public void close() {
        reads.close();
    }
}
