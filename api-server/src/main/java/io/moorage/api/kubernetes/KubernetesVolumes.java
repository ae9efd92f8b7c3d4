package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.moorage.api.cluster.VolumeSettings;
import io.moorage.api.kubernetes.ResourcePatcher.JsonPatch;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.control.ControlPlane;
import io.moorage.client.control.ControlPlane.VolumeChange;
import io.moorage.client.control.ControlPlane.VolumeRequest;
import io.moorage.client.control.ControlPlane.VolumeUpdate;
import io.moorage.client.control.ManagedVolume;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.Moorage;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpec;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.MetadataItem;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shows, creates, changes and deletes volumes as Volume resources. Thread-safe. */
final class KubernetesVolumes implements VolumeSettings {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesVolumes.class);
    private static final int CONFLICT = 409;
    /** Names to try for a volume that was a bucket. */
    private static final int MAX_CANDIDATES = 10;

    private final KubernetesConnection kubernetes;
    private final ClusterWatch watch;
    private final LiveCluster live;
    private final KubernetesErrors errors;
    private final ResourcePatcher patcher;

    KubernetesVolumes(KubernetesConnection kubernetes, ClusterWatch watch, LiveCluster live, KubernetesErrors errors) {
        this.kubernetes = kubernetes;
        this.watch = watch;
        this.live = live;
        this.errors = errors;
        this.patcher = new ResourcePatcher(errors);
    }

    List<ManagedVolume> all() {
        if (!watch.volumesKnown()) {
            return live.reportedVolumes();
        }
        return watch.volumes().stream()
                .sorted(Comparator.comparing(volume -> volume.getMetadata().getName()))
                .map(this::show)
                .toList();
    }

    Optional<ManagedVolume> get(String name) {
        if (name.equals(VolumeRef.SYSTEM)) {
            return live.system().flatMap(live::reportedVolume);
        }
        if (!watch.volumesKnown()) {
            return live.find(name).flatMap(live::reportedVolume);
        }
        return watch.volume(name).or(() -> watch.query(name)).map(this::show);
    }

    Optional<ManagedVolume> get(String name, Duration wait) {
        watch.await(
                () -> {
                    Optional<Volume> volume = watch.volume(name);
                    return volume.isEmpty()
                            || VolumeResources.isUsable(volume.get()) && !VolumeResources.isBeingDeleted(volume.get());
                },
                wait);
        return get(name);
    }

    @Override
    public Optional<DescribedVolume> find(String name) {
        requireKnownVolumes();
        return VolumeResources.isName(name)
                ? watch.volume(name)
                        .or(() -> watch.query(name))
                        .filter(volume -> !VolumeResources.isBeingDeleted(volume))
                        .map(VolumeResources::describe)
                : Optional.empty();
    }

    @Override
    public List<DescribedVolume> described() {
        requireKnownVolumes();
        return watch.volumes().stream()
                .filter(volume -> !VolumeResources.isBeingDeleted(volume))
                .sorted(Comparator.comparing(volume -> volume.getMetadata().getName()))
                .map(VolumeResources::describe)
                .toList();
    }

    @Override
    public Set<Integer> replicationFactors() {
        return watch.cluster().stream()
                .filter(cluster -> cluster.getStatus() != null)
                .flatMap(cluster -> cluster.getStatus().groups().stream())
                .filter(group -> !Boolean.TRUE.equals(group.dedicated()) && group.replicas() != null)
                .map(GroupStatus::replicas)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public boolean mayBeEncrypted(String name) {
        return !watch.volumesKnown()
                || watch.volume(name).flatMap(VolumeResources::encryption).isPresent();
    }

    private void requireKnownVolumes() {
        if (!watch.volumesKnown()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "the settings of volumes are not known yet: " + watch.trouble(),
                    0,
                    false,
                    Duration.ofSeconds(1),
                    null);
        }
    }

    VolumeChange create(VolumeRequest request, Duration wait) {
        Creation creation = create(request, UnaryOperator.identity(), wait);
        live.invalidate();
        return new VolumeChange(show(creation.volume), creation.existed, VolumeResources.isUsable(creation.volume));
    }

    @Override
    public boolean create(VolumeRequest request, UnaryOperator<VolumeSpec> settings) {
        Creation creation = create(request, settings, ControlPlane.DEFAULT_WAIT);
        if (!VolumeResources.isUsable(creation.volume)) {
            throw notInEffect("volume '" + request.name() + "' is still being created", creation.volume);
        }
        return !creation.existed;
    }

    @Override
    public boolean carryOver(String directory, VolumeSpec spec, String origin) {
        for (int number = 0; number < MAX_CANDIDATES; number++) {
            String name = candidate(directory, number);
            Optional<Volume> present = watch.volume(name).or(() -> Optional.ofNullable(read(name)));
            if (present.filter(volume -> takesOver(volume, origin)).isPresent()) {
                return VolumeResources.isUsable(present.get()) && !VolumeResources.isBeingDeleted(present.get());
            }
            if (present.isEmpty() && !name.equals(VolumeRef.SYSTEM) && !isRetained(name, origin)) {
                createFrom(origin, name, spec);
                if (number > 0) {
                    LOG.warn(
                            "the name of bucket {} belongs to another volume: its objects, which were in {}, are in the"
                                    + " new bucket {} from now on",
                            directory,
                            origin,
                            name);
                }
                return false;
            }
        }
        throw conflict(directory, "exists already, and so do " + MAX_CANDIDATES + " others that begin with it");
    }

    /** All API servers choose the same name, so that only one of them can create the volume. */
    private static String candidate(String directory, int number) {
        if (number == 0) {
            return directory;
        }
        String suffix = number == 1 ? "-bucket" : "-bucket-" + number;
        int length = Math.min(directory.length(), VolumeResources.MAX_NAME_LENGTH - suffix.length());
        return directory.substring(0, length).replaceAll("[-.]+$", "") + suffix;
    }

    private Volume read(String name) {
        try {
            return resource(name).get();
        } catch (KubernetesClientException e) {
            throw errors.of(e, "get volume '" + name + "'");
        }
    }

    private boolean takesOver(Volume volume, String origin) {
        Map<String, String> annotations = volume.getMetadata().getAnnotations();
        return watch.belongsToCluster(volume)
                && annotations != null
                && origin.equals(annotations.get(Moorage.CARRIED_OVER_FROM));
    }

    /** Whether the storage nodes keep the data of a deleted Volume of this name, which a new one would adopt. */
    private boolean isRetained(String name, String origin) {
        MetadataItem unfinished = MetadataItem.newBuilder()
                .setName(Moorage.CARRIED_OVER_FROM)
                .setValue(origin)
                .build();
        return live.reportedVolumes().stream()
                .map(volume -> volume.volume().getSpec())
                .anyMatch(spec ->
                        spec.getName().equals(name) && !spec.getLabelsList().contains(unfinished));
    }

    private void createFrom(String origin, String name, VolumeSpec spec) {
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withName(name)
                .withNamespace(kubernetes.namespace())
                .addToAnnotations(Moorage.CARRIED_OVER_FROM, origin)
                .build());
        volume.setSpec(spec);
        try {
            kubernetes.client().resource(volume).create();
        } catch (KubernetesClientException e) {
            // Another API server may have created it just now; the next call sees that.
            if (e.getCode() != CONFLICT) {
                throw errors.of(e, "create volume '" + name + "'");
            }
        }
        watch.forgetQuery(name);
    }

    /** @param existed whether there was an equal volume */
    private record Creation(Volume volume, boolean existed) {}

    private Creation create(VolumeRequest request, UnaryOperator<VolumeSpec> settings, Duration wait) {
        int replicas = request.cloneFrom()
                .flatMap(origin -> find(origin.volume()))
                .map(source -> source.spec().replicas())
                .orElseGet(this::defaultReplicas);
        Volume desired = VolumeResources.of(request, kubernetes.namespace(), kubernetes.cluster(), replicas);
        if (request.cloneFrom().isPresent()) {
            checkAdoptsNothing(request.name());
        }
        desired.setSpec(settings.apply(desired.getSpec()));
        Optional<MoorageException> refusal = refusalOfSize(desired, request.quotaBytes());
        // A repeated request, or one that brings back a deleted volume, needs no new promise.
        if (refusal.isPresent()
                && read(request.name()) == null
                && live.stored(request.name()).isEmpty()) {
            throw refusal.get();
        }
        long end = System.nanoTime() + wait.toNanos();
        Volume there;
        boolean existed = false;
        try {
            there = kubernetes.client().resource(desired).create();
        } catch (KubernetesClientException e) {
            if (e.getCode() != CONFLICT) {
                throw errors.of(e, "create volume '" + request.name() + "'");
            }
            there = existing(request);
            existed = true;
        }
        watch.forgetQuery(request.name());
        return new Creation(await(there, VolumeResources::isUsable, end), existed);
    }

    /** Anticipates the operator's decision, so that the caller gets an error instead of a Volume that waits. */
    private Optional<MoorageException> refusalOfSize(Volume volume, long sizeBytes) {
        String name = volume.getMetadata().getName();
        long othersBytes = PromisedSpace.totalBytes(
                watch.volumes().stream()
                        .filter(other -> !other.getMetadata().getName().equals(name)),
                PromisedSpace::grantedBytes);
        return watch.cluster()
                .flatMap(cluster -> PromisedSpace.refusal(
                        cluster, othersBytes, sizeBytes, volume.getSpec().replicas(), ByteSize::formatQuantity))
                .map(why -> new MoorageException(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED, "volume '" + name + "': " + why));
    }

    private void checkGrowth(Volume volume, VolumeUpdate update) {
        long sizeBytes = PromisedSpace.bytes(volume.getSpec().size());
        Optional<MoorageException> refusal = update.quotaBytes()
                .filter(wanted -> sizeBytes > 0 && wanted > sizeBytes)
                .flatMap(wanted -> refusalOfSize(volume, wanted));
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }

    /** The operator would give a new Volume the data of a deleted one of its name, instead of cloning. */
    private void checkAdoptsNothing(String name) {
        if (!live.stored(name).isEmpty() && read(name) == null) {
            throw conflict(
                    name,
                    "was deleted, but its data is still stored; choose another name for the clone, or delete that data with force");
        }
    }

    private Volume existing(VolumeRequest request) {
        Volume volume = read(request.name());
        if (volume == null || VolumeResources.isBeingDeleted(volume)) {
            throw conflict(request.name(), "is being deleted; create it again when it is gone");
        }
        if (!watch.belongsToCluster(volume)) {
            throw conflict(
                    request.name(), "exists already, in another StorageCluster of the namespace; choose another name");
        }
        if (request.cloneFrom()
                .filter(origin -> !VolumeResources.isCloneOf(volume, origin))
                .isPresent()) {
            throw conflict(request.name(), "exists already, and is no clone of that state; choose another name");
        }
        if (!VolumeResources.matches(volume, request)) {
            throw conflict(request.name(), "exists already, with other settings; change it with PATCH");
        }
        return volume;
    }

    private static MoorageException conflict(String name, String why) {
        return new MoorageException(ErrorCode.ERROR_CODE_ALREADY_EXISTS, "volume '" + name + "' " + why);
    }

    /** 3, or 1 on fewer than 3 nodes. If no group of the cluster has that many replicas, as many as the largest groups have. */
    private int defaultReplicas() {
        Optional<StorageCluster> cluster = watch.cluster();
        int nodes = cluster.map(c -> c.getSpec().nodes()).orElse(3);
        int usual = nodes >= 3 ? 3 : 1;
        List<Integer> offered = cluster.stream()
                .flatMap(c -> c.getSpec().groups().stream())
                .map(pool -> pool.replicas())
                .toList();
        return offered.isEmpty() || offered.contains(usual)
                ? usual
                : offered.stream().max(Comparator.naturalOrder()).orElse(usual);
    }

    VolumeChange update(String name, VolumeUpdate update, Duration wait) {
        long end = System.nanoTime() + wait.toNanos();
        Volume patched = patcher.patch(
                resource(name),
                "patch volume '" + name + "'",
                volume -> {
                    checkGrowth(require(name, volume), update);
                    return VolumeResources.patch(volume, update);
                },
                () -> notFound(name));
        long generation = generation(patched);
        Volume after =
                await(patched, volume -> generation(volume) >= generation && VolumeResources.isObserved(volume), end);
        live.invalidate();
        return new VolumeChange(show(after), true, VolumeResources.isObserved(after));
    }

    @Override
    public void update(String name, UnaryOperator<VolumeSpec> change, Effect effect) {
        long end = System.nanoTime() + ControlPlane.DEFAULT_WAIT.toNanos();
        Volume patched = patcher.patch(
                resource(name),
                "patch volume '" + name + "'",
                volume -> {
                    VolumeSpec before = require(name, volume).getSpec();
                    return new JsonPatch(volume).change("/spec", before, change.apply(before));
                },
                () -> notFound(name));
        Predicate<Volume> inEffect = effect == Effect.ON_API_SERVERS ? volume -> true : VolumeResources::isObserved;
        watch.await(() -> current(name, patched).filter(inEffect).isPresent(), left(end));
        Volume after = current(name, patched).orElse(patched);
        if (current(name, patched).filter(inEffect).isEmpty()) {
            throw notInEffect("the new settings of volume '" + name + "' are not in effect yet", after);
        }
    }

    /** The resource was written, but the operator has not reported the result within the wait. */
    private static MoorageException notInEffect(String what, Volume volume) {
        return new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                what + ": " + VolumeResources.progress(volume).orElse("the operator has not reported it"),
                0,
                true,
                Duration.ofSeconds(1),
                null);
    }

    private static long generation(Volume volume) {
        Long generation = volume.getMetadata().getGeneration();
        return generation == null ? 0 : generation;
    }

    /**
     * Deleted volumes whose data is still stored, as the operator last reported them. Encrypted ones are listed before it has, because
     * this list decides whether a key may be deleted.
     */
    List<ManagedVolume> deleted() {
        Stream<ManagedVolume> reported = watch.cluster().stream()
                .filter(cluster -> cluster.getStatus() != null)
                .flatMap(cluster -> cluster.getStatus().deletedVolumes().stream())
                .map(VolumeResources::show);
        Stream<ManagedVolume> encrypted = live.snapshot().groups().stream()
                .flatMap(group -> group.keys().keptVolumes().stream()
                        .filter(noted -> watch.volumesKnown()
                                && watch.volume(noted.getName()).isEmpty())
                        .map(noted -> VolumeResources.show(noted, group.id())));
        Set<List<Object>> listed = new HashSet<>();
        return Stream.concat(reported, encrypted)
                .filter(volume ->
                        live.mayStore(volume.group(), volume.volume().getSpec().getName()))
                .filter(volume -> listed.add(
                        List.of(volume.group(), volume.volume().getSpec().getName())))
                .map(volume -> volume.withEncryption(storedEncryption(volume)))
                .toList();
    }

    Optional<ManagedVolume> delete(String name, boolean force, Duration wait) {
        if (name.equals(VolumeRef.SYSTEM)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "volume 'system' belongs to the cluster and cannot be deleted");
        }
        long end = System.nanoTime() + wait.toNanos();
        if (read(name) == null) {
            deleteRemains(name, force);
            return Optional.empty();
        }
        Resource<Volume> resource = resource(name);
        Volume deleted = patcher.retry(resource, "delete volume '" + name + "'", () -> notFound(name), volume -> {
            if (!watch.belongsToCluster(volume)) {
                throw notFound(name);
            }
            // The data first: if the name were free before, a new volume could adopt the data and lose it.
            VolumeResources.home(volume)
                    .ifPresentOrElse(home -> deleteData(home, force), () -> deletePendingClone(volume, force));
            resource.lockResourceVersion(volume.getMetadata().getResourceVersion())
                    .delete();
            return volume;
        });
        watch.forgetQuery(name);
        Optional<Volume> left = awaitGone(name, deleted, end);
        live.invalidate();
        return left.map(this::show);
    }

    /** Deletes the data of a clone that the status does not name yet. Otherwise the next volume of its name could adopt it. */
    private void deletePendingClone(Volume volume, boolean force) {
        if (volume.getSpec().cloneFrom() == null) {
            return;
        }
        MetadataItem label = MetadataItem.newBuilder()
                .setName(Moorage.CLONED_FOR)
                .setValue(volume.getMetadata().getUid())
                .build();
        for (VolumeRef stored : live.stored(volume.getMetadata().getName())) {
            live.reportedVolume(stored)
                    .filter(clone -> clone.volume().getSpec().getLabelsList().contains(label))
                    .ifPresent(clone -> live.delete(stored, force));
        }
    }

    /** Deletes what the storage nodes have of a volume that was deleted before. */
    private void deleteRemains(String name, boolean force) {
        if (live.abandonIfLocked(name, group -> true, force)) {
            return;
        }
        List<VolumeRef> remains = live.stored(name);
        if (remains.isEmpty()) {
            throw notFound(name);
        }
        remains.forEach(volume -> deleteData(volume, force));
    }

    /** Deletes a volume on the storage nodes. Keeps an empty one that snapshots need; the operator deletes it after them. */
    private void deleteData(VolumeRef volume, boolean force) {
        if (live.abandonIfLocked(volume.name(), volume.group()::equals, force)) {
            return;
        }
        if (!force) {
            checkIsEmpty(volume);
        }
        try {
            live.delete(volume, force);
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_NOT_EMPTY) {
                checkIsEmpty(volume);
            } else if (e.code() != ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND) {
                throw e;
            }
        }
    }

    private void checkIsEmpty(VolumeRef volume) {
        long entries = live.entriesNow(volume.group(), volume.id());
        if (entries > 0) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_NOT_EMPTY,
                    "volume '" + volume.name() + "' holds " + entries
                            + (entries == 1 ? " entry" : " entries")
                            + "; delete them first, or use force, which deletes them all");
        }
    }

    /** Returns the volume if it still exists at the end of the wait. */
    private Optional<Volume> awaitGone(String name, Volume deleted, long end) {
        while (true) {
            watch.await(
                    () -> watch.volume(name)
                            .filter(volume -> VolumeResources.sameObject(volume, deleted))
                            .isEmpty(),
                    left(end));
            // Confirms with Kubernetes, because a new volume may not have arrived by the watch yet.
            Optional<Volume> there;
            try {
                there = Optional.ofNullable(resource(name).get())
                        .filter(volume -> VolumeResources.sameObject(volume, deleted));
            } catch (KubernetesClientException e) {
                throw errors.of(e, "get volume '" + name + "'");
            }
            if (there.isEmpty() || left(end).isZero()) {
                return there;
            }
            watch.await(() -> false, min(left(end), Duration.ofMillis(200)));
        }
    }

    /** Waits until the volume meets the condition, and returns its state then, or at the end of the wait. */
    private Volume await(Volume there, Predicate<Volume> condition, long end) {
        String name = there.getMetadata().getName();
        watch.await(() -> current(name, there).filter(condition).isPresent(), left(end));
        return current(name, there).orElse(there);
    }

    /** The watched volume, unless it is older than the state that this server has already seen. */
    private Optional<Volume> current(String name, Volume seen) {
        return watch.volume(name)
                .filter(volume -> VolumeResources.sameObject(volume, seen))
                .filter(volume -> generation(volume) >= generation(seen));
    }

    private static Duration left(long end) {
        return Duration.ofNanos(Math.max(0, end - System.nanoTime()));
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    private Volume require(String name, Volume volume) {
        if (!watch.belongsToCluster(volume) || VolumeResources.isBeingDeleted(volume)) {
            throw notFound(name);
        }
        return volume;
    }

    private ManagedVolume show(Volume volume) {
        ManagedVolume shown = VolumeResources.show(volume, live);
        return shown.withEncryption(VolumeResources.encryption(volume)
                .map(state -> new ManagedVolume.EncryptionState(
                        storedEncryption(shown).orElse(state).keySecret(),
                        state.keyGeneration(),
                        state.ready(),
                        state.message())));
    }

    /** The keys as the storage nodes report them. A spec may name a Secret that is not in use yet, and clones have none. */
    private Optional<ManagedVolume.EncryptionState> storedEncryption(ManagedVolume volume) {
        return Optional.ofNullable(volume.group())
                .flatMap(live.snapshot()::group)
                .map(GroupSnapshot::keys)
                .filter(keys -> keys.activeGeneration() > 0)
                .map(keys -> {
                    Reference secret = kubernetes
                            .client()
                            .getKubernetesSerialization()
                            .unmarshal(keys.ring().getSource(), VolumeSpec.Encryption.class)
                            .keySecretRef();
                    return new ManagedVolume.EncryptionState(
                            secret == null ? null : secret.name(),
                            keys.activeGeneration(),
                            !keys.isLocked(),
                            keys.notes().getProblem());
                });
    }

    private Resource<Volume> resource(String name) {
        return kubernetes.resource(Volume.class, name);
    }

    private static MoorageException notFound(String name) {
        return new MoorageException(ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND, "there is no volume '" + name + "'");
    }
}
