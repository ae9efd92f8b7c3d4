package io.moorage.mount.csi;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientTimeoutException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.grpc.Status;
import io.moorage.crds.Moorage;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The custom resources that one driver has created. They have its name in a label, and the driver changes no others. The admission policy
 * of the chart enforces the same. Thread-safe.
 */
@NullMarked
final class DriverResources {
    private final KubernetesClient kubernetes;
    private final String driver;
    private final Duration patience;

    /** The patience limits each wait for the operator. It must be well below the timeout of the sidecars, or they show no reason. */
    DriverResources(KubernetesClient kubernetes, String driver, Duration patience) {
        this.kubernetes = kubernetes;
        this.driver = driver;
        this.patience = patience;
    }

    <R extends HasMetadata> Resource<R> at(Class<R> type, ResourceHandle handle) {
        return kubernetes.resources(type).inNamespace(handle.namespace()).withName(handle.name());
    }

    /** Returns the resource with this CSI id; empty if there is none, or if the driver has not created it. */
    <R extends HasMetadata> Optional<R> find(Class<R> type, String id) {
        return ResourceHandle.parse(id).map(handle -> at(type, handle).get()).filter(this::isOwn);
    }

    /** As {@link #find}, but throws NOT_FOUND. */
    <R extends HasMetadata> R get(Class<R> type, String id) {
        String kind = HasMetadata.getKind(type);
        return find(type, id)
                .orElseThrow(() -> CsiCalls.failure(
                        Status.NOT_FOUND,
                        "'" + id + "' is no " + kind + " that " + driver
                                + " has created. To enlarge, copy or take a snapshot of another volume,"
                                + " use the resources Volume and Snapshot"));
    }

    <R extends HasMetadata> List<R> list(Class<R> type, String namespace) {
        return kubernetes
                .resources(type)
                .inNamespace(namespace)
                .withLabel(VolumeMarks.CSI_DRIVER, driver)
                .list()
                .getItems();
    }

    /** Returns all Volumes of a namespace, also those that the driver has not created. */
    List<Volume> allVolumes(String namespace) {
        return kubernetes.resources(Volume.class).inNamespace(namespace).list().getItems();
    }

    String driver() {
        return driver;
    }

    /** Returns the metadata of a new resource. */
    ObjectMetaBuilder metadata(ResourceHandle handle) {
        return new ObjectMetaBuilder()
                .withNamespace(handle.namespace())
                .withName(handle.name())
                .addToLabels(VolumeMarks.CSI_DRIVER, driver);
    }

    /** Returns the resource that an earlier call has created, or creates it. Throws ALREADY_EXISTS if another one has the name. */
    <R extends HasMetadata> R getOrCreate(Class<R> type, ResourceHandle handle, Supplier<R> desired) {
        R existing = at(type, handle).get();
        if (existing == null) {
            return kubernetes.resource(desired.get()).create();
        }
        if (!isOwn(existing)) {
            throw CsiCalls.failure(
                    Status.ALREADY_EXISTS,
                    existing.getKind() + " " + handle + " exists, but " + driver + " has not created it; delete it");
        }
        return existing;
    }

    /**
     * Waits until the operator has done its part. Throws UNAVAILABLE with the last obstacle if that takes too long.
     *
     * @param obstacle says what a resource still waits for; empty if nothing
     */
    <R extends HasMetadata> R await(Class<R> type, ResourceHandle handle, Function<R, Optional<String>> obstacle) {
        R last;
        try {
            last = at(type, handle)
                    .waitUntilCondition(
                            now -> now == null || obstacle.apply(now).isEmpty(),
                            patience.toMillis(),
                            TimeUnit.MILLISECONDS);
        } catch (KubernetesClientTimeoutException e) {
            last = at(type, handle).get();
        }
        String name = HasMetadata.getKind(type) + " " + handle;
        if (last == null) {
            throw CsiCalls.failure(Status.ABORTED, name + " was deleted just now");
        }
        Optional<String> why = obstacle.apply(last);
        if (why.isPresent()) {
            throw CsiCalls.failure(Status.UNAVAILABLE, name + " is not ready yet: " + why.get());
        }
        return last;
    }

    /** Returns the message of the condition Ready unless requests are served. */
    static Optional<String> unlessReady(@Nullable List<Condition> conditions) {
        Optional<Condition> ready = Stream.ofNullable(conditions)
                .flatMap(List::stream)
                .filter(condition -> condition.getType().equals(Moorage.READY))
                .findFirst();
        if (ready.isEmpty()) {
            return Optional.of("the operator has not seen it; check that the operator runs");
        }
        return ready.filter(condition -> !Moorage.isServing(condition))
                .map(condition -> condition.getReason() + ": " + condition.getMessage());
    }

    private boolean isOwn(HasMetadata resource) {
        return driver.equals(resource.getMetadata().getLabels().get(VolumeMarks.CSI_DRIVER));
    }
}
