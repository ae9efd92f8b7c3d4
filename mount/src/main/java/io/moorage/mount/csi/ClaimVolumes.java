package io.moorage.mount.csi;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.moorage.crds.ClaimUsers;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.Remedies;
import io.moorage.crds.Snapshot;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageNodes;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatus;
import io.moorage.mount.csi.v1.CapacityRange;
import io.moorage.mount.csi.v1.VolumeContentSource;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.stripe.CodeChoice;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Creates, enlarges and deletes the Volumes of claims. Each has a StorageUser of the same name with a grant for this volume alone. The
 * kubelet reads that user's Secret for the pods of the claim. Every method can be repeated. Thread-safe.
 */
@NullMarked
final class ClaimVolumes {
    /** The smallest spec.size of a Volume. */
    private static final long MIN_BYTES = 1 << 20;

    private static final int MAX_NAMED_SNAPSHOTS = 5;

    private final DriverResources resources;

    /** Makes checking a size and writing it one step. */
    private final Object promising = new Object();

    ClaimVolumes(DriverResources resources) {
        this.resources = resources;
    }

    /** Returns when the volume can be mounted. */
    Volume create(String name, CapacityRange capacity, ClassParameters parameters, VolumeContentSource source) {
        ResourceHandle handle = ResourceHandle.forName(parameters.namespace(), name);
        long bytes = bytes(capacity);
        Volume volume;
        synchronized (promising) {
            volume = resources.getOrCreate(Volume.class, handle, () -> newVolume(handle, bytes, parameters, source));
        }
        long actual = PromisedSpace.bytes(volume.getSpec().size());
        if (actual < bytes
                || (capacity.getLimitBytes() > 0 && actual > capacity.getLimitBytes())
                || !volume.getSpec().clusterRef().equals(parameters.spec().clusterRef())
                || !isCloneOf(volume, source)) {
            throw CsiCalls.failure(
                    Status.ALREADY_EXISTS, "Volume " + handle + " exists with another size, cluster or source");
        }
        Volume ready;
        boolean hasUser = false;
        try {
            resources.getOrCreate(StorageUser.class, handle, () -> ClaimUsers.of(volume, resources.driver()));
            hasUser = true;
            ready = awaitSize(handle, bytes);
        } catch (StatusRuntimeException | KubernetesClientException e) {
            // The provisioner forgets a claim after a final error. No pod has written to a volume without a user or a
            // size.
            if (CsiCalls.isFinal(e) && (!hasUser || Status.fromThrowable(e).getCode() == Status.Code.OUT_OF_RANGE)) {
                resources.at(Volume.class, handle).delete();
            }
            throw e;
        }
        resources.await(
                StorageUser.class,
                handle,
                user -> DriverResources.unlessReady(
                        user.getStatus() == null ? null : user.getStatus().conditions()));
        return ready;
    }

    /** Returns the size in bytes once it is in effect. */
    long expand(String id, CapacityRange capacity) {
        long bytes = bytes(capacity);
        Volume volume = resources.get(Volume.class, id);
        ResourceHandle handle = ResourceHandle.of(volume);
        if (volume.getSpec().size() != null
                && PromisedSpace.bytes(volume.getSpec().size()) < bytes) {
            synchronized (promising) {
                checkSize(volume, bytes);
                patchSpec(volume, "size", quantity(bytes));
            }
        }
        Volume grown = awaitSize(handle, bytes);
        return sizeRefusal(grown).isPresent()
                ? bytes
                : Math.max(bytes, PromisedSpace.bytes(grown.getSpec().size()));
    }

    /** Fails if the Volume has changed since it was read. The sidecar then repeats its call. */
    private void patchSpec(Volume volume, String field, String value) {
        String patch = """
                {"metadata":{"resourceVersion":"%s"},"spec":{"%s":"%s"}}""".formatted(volume.getMetadata().getResourceVersion(), field, value);
        resources.at(Volume.class, ResourceHandle.of(volume)).patch(PatchContext.of(PatchType.JSON_MERGE), patch);
    }

    /** Refuses while VolumeSnapshots need the volume. Kubernetes deletes the StorageUser and its Secret with the Volume. */
    void delete(String id) {
        resources.find(Volume.class, id).ifPresent(volume -> {
            ResourceHandle handle = ResourceHandle.of(volume);
            List<String> snapshots = resources.list(Snapshot.class, handle.namespace()).stream()
                    .filter(snapshot -> snapshot.getSpec().volumeRef() != null
                            && snapshot.getSpec().volumeRef().name().equals(handle.name()))
                    .map(snapshot -> snapshot.getMetadata().getName())
                    .limit(MAX_NAMED_SNAPSHOTS)
                    .toList();
            if (!snapshots.isEmpty()) {
                throw CsiCalls.failure(
                        Status.FAILED_PRECONDITION,
                        "Volume " + handle
                                + " stays until its VolumeSnapshots are deleted, such as those of the Snapshots "
                                + String.join(", ", snapshots));
            }
            if (volume.getMetadata().getAnnotations().containsKey(VolumeMarks.RETAINED_FOR)) {
                // The reclaim policy was Retain, and is Delete now.
                patchSpec(volume, "deletionPolicy", "Delete");
            }
            resources.at(Volume.class, handle).delete();
        });
    }

    private Volume newVolume(
            ResourceHandle handle, long bytes, ClassParameters parameters, VolumeContentSource source) {
        ResourceHandle cluster = new ResourceHandle(
                handle.namespace(), parameters.spec().clusterRef().name());
        StorageCluster found = resources.at(StorageCluster.class, cluster).get();
        if (found == null) {
            throw CsiCalls.invalid(
                    "StorageCluster " + cluster + " does not exist; create it, or correct the StorageClass");
        }
        Optional.ofNullable(parameters.spec().erasureCoding())
                .flatMap(setting ->
                        CodeChoice.of(setting, StorageNodes.zones(found)).refusal())
                .ifPresent(why -> {
                    throw CsiCalls.invalid("erasureCoding of the StorageClass: " + why);
                });
        VolumeSpecBuilder spec =
                VolumeSpecBuilder.builder(parameters.spec()).size(bytes == 0 ? null : new Quantity(quantity(bytes)));
        if (source.hasSnapshot()) {
            Snapshot snapshot =
                    resources.get(Snapshot.class, source.getSnapshot().getSnapshotId());
            String volume = snapshot.getMetadata().getNamespace() + "/"
                    + snapshot.getSpec().volumeRef().name();
            cloneFrom(
                    spec,
                    cluster,
                    resources.get(Volume.class, volume),
                    snapshot.getMetadata().getName());
        } else if (source.hasVolume()) {
            cloneFrom(
                    spec,
                    cluster,
                    resources.get(Volume.class, source.getVolume().getVolumeId()),
                    null);
        }
        Volume volume = new Volume();
        volume.setMetadata(resources
                .metadata(handle)
                .withAnnotations(parameters
                        .claim()
                        .map(claim -> Map.of(VolumeMarks.CLAIM, claim))
                        .orElse(Map.of()))
                .build());
        volume.setSpec(spec.build());
        checkSize(volume, bytes);
        return volume;
    }

    /** A clone is in the Raft group of its source, and has its key. */
    private static void cloneFrom(
            VolumeSpecBuilder spec, ResourceHandle cluster, Volume source, @Nullable String snapshot) {
        ResourceHandle sourceCluster = new ResourceHandle(
                source.getMetadata().getNamespace(),
                source.getSpec().clusterRef().name());
        if (!sourceCluster.equals(cluster)) {
            throw CsiCalls.invalid("the source is in StorageCluster " + sourceCluster + ", but the StorageClass names "
                    + cluster + "; use the class of the source");
        }
        if (spec.replicas() > source.getSpec().replicas()) {
            throw CsiCalls.invalid("the StorageClass asks for " + spec.replicas() + " replicas, but the source has "
                    + source.getSpec().replicas() + "; use the class of the source");
        }
        spec.cloneFrom(new CloneSource(source.getMetadata().getName(), snapshot, null))
                .isolation(VolumeSpec.Isolation.SHARED);
        if (source.getStatus() != null && source.getStatus().keyGeneration() != null) {
            spec.encryption(null);
        }
    }

    private static boolean isCloneOf(Volume volume, VolumeContentSource source) {
        CloneSource from = volume.getSpec().cloneFrom();
        if (from == null) {
            return !source.hasSnapshot() && !source.hasVolume();
        }
        String prefix = volume.getMetadata().getNamespace() + "/";
        return from.snapshot() == null
                ? source.getVolume().getVolumeId().equals(prefix + from.volume())
                : source.getSnapshot().getSnapshotId().equals(prefix + from.snapshot());
    }

    /**
     * Throws OUT_OF_RANGE if the cluster cannot promise a size. After that code alone, the resizer accepts a lower request. It is checked before
     * anything is written, because spec.size cannot shrink.
     */
    private void checkSize(Volume volume, long bytes) {
        ResourceHandle handle = ResourceHandle.of(volume);
        StorageCluster cluster = resources
                .at(
                        StorageCluster.class,
                        new ResourceHandle(
                                handle.namespace(),
                                volume.getSpec().clusterRef().name()))
                .get();
        if (cluster == null
                || cluster.getSpec() == null
                || cluster.getSpec().storage().overcommitPercent() == null) {
            return;
        }
        long othersBytes = PromisedSpace.totalBytes(
                resources.allVolumes(handle.namespace()).stream()
                        .filter(other -> !ResourceHandle.of(other).equals(handle))
                        .filter(other -> volume.getSpec()
                                .clusterRef()
                                .equals(other.getSpec().clusterRef())),
                // The operator is about to grant the sizes that it has not seen yet.
                other -> isObserved(other)
                        ? PromisedSpace.grantedBytes(other)
                        : PromisedSpace.bytes(other.getSpec().size()));
        PromisedSpace.refusal(
                        cluster,
                        othersBytes,
                        bytes,
                        PromisedSpace.diskFactor(volume),
                        ByteSize::formatQuantity,
                        Remedies.ON_KUBERNETES)
                .ifPresent(why -> {
                    throw CsiCalls.failure(Status.OUT_OF_RANGE, why);
                });
    }

    private static boolean isObserved(Volume volume) {
        return volume.getStatus() != null
                && Objects.equals(
                        volume.getStatus().observedGeneration(),
                        volume.getMetadata().getGeneration());
    }

    /** Returns why the operator has refused the present spec.size. */
    private static Optional<String> sizeRefusal(Volume volume) {
        return !isObserved(volume)
                ? Optional.empty()
                : volume.getStatus().conditions().stream()
                        .filter(condition -> Reason.OVERCOMMITTED.is(condition.getReason()))
                        .map(Condition::getMessage)
                        .findFirst();
    }

    /** Waits until the volume serves with a size. Throws OUT_OF_RANGE if the operator refuses it, as after a race with another volume. */
    private Volume awaitSize(ResourceHandle handle, long bytes) {
        Volume volume = resources.await(
                Volume.class, handle, now -> sizeRefusal(now).isPresent() ? Optional.empty() : obstacle(now));
        Optional<String> refusal = sizeRefusal(volume);
        if (refusal.isPresent() && PromisedSpace.grantedBytes(volume) < bytes) {
            throw CsiCalls.failure(Status.OUT_OF_RANGE, refusal.get());
        }
        return volume;
    }

    /** Says why the volume does not serve with its whole size yet. */
    private static Optional<String> obstacle(Volume volume) {
        VolumeStatus status = volume.getStatus();
        if (!isObserved(volume)) {
            return DriverResources.unlessReady(null);
        }
        return DriverResources.unlessReady(status.conditions())
                .or(() -> Optional.ofNullable(status.sizeBytes())
                        .filter(granted ->
                                granted < PromisedSpace.bytes(volume.getSpec().size()))
                        .map(granted -> "the StorageCluster grants only " + ByteSize.formatQuantity(granted)
                                + "; add disks, or raise its spec.storage.overcommitPercent"));
    }

    /** Returns the size of a volume within the range; 0 if the range is open. */
    private static long bytes(CapacityRange range) {
        long required = range.getRequiredBytes();
        long limit = range.getLimitBytes();
        if (required < 0 || limit < 0) {
            throw CsiCalls.invalid("capacity_range must not be negative");
        }
        if (required == 0 && limit == 0) {
            return 0;
        }
        long bytes = Math.max(required == 0 ? limit : required, MIN_BYTES);
        if (limit > 0 && bytes > limit) {
            throw CsiCalls.failure(
                    Status.OUT_OF_RANGE,
                    "the limit is " + limit + " bytes, but the volume needs " + bytes + "; raise it");
        }
        return bytes;
    }

    /** Returns a readable quantity if it is exact. */
    private static String quantity(long bytes) {
        String readable = ByteSize.formatQuantity(bytes);
        return PromisedSpace.bytes(new Quantity(readable)) == bytes ? readable : Long.toString(bytes);
    }
}
