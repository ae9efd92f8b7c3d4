package io.moorage.api.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.VolumeChange;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.admin.control.ControlPlane.VolumeUpdate;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.api.volumes.VolumeSettings.DescribedVolume;
import io.moorage.api.volumes.VolumeSettings.Effect;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.Remedies;
import io.moorage.crds.SiteTypes.SiteType;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.StorageClusterStatus.GroupStatus;
import io.moorage.crds.StorageNodes;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.CodeChoice;
import io.moorage.protocol.v1.ErrorCode;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows, creates and changes volumes as Volume resources; {@link VolumeDeletion} deletes them. Thread-safe. */
final class KubernetesVolumes implements VolumeSettings {
    private static final int CONFLICT = 409;

    private final KubernetesConnection kubernetes;
    private final ClusterWatch watch;
    private final LiveCluster live;
    private final KubernetesErrors errors;
    private final ResourcePatcher patcher;
    private final VolumeDeletion deletion;
    private final BucketCarryOver buckets;

    KubernetesVolumes(KubernetesConnection kubernetes, ClusterWatch watch, LiveCluster live, KubernetesErrors errors) {
        this.kubernetes = kubernetes;
        this.watch = watch;
        this.live = live;
        this.errors = errors;
        this.patcher = new ResourcePatcher(errors);
        this.deletion = new VolumeDeletion(kubernetes, watch, live, patcher, this::read);
        this.buckets = new BucketCarryOver(kubernetes, watch, live, errors, this::read);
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
                            || VolumeResources.isUsable(volume.get())
                                    && VolumeProgress.pending(volume.get()).isEmpty()
                                    && !VolumeResources.isBeingDeleted(volume.get());
                },
                wait);
        return get(name);
    }

    @Override
    public Optional<DescribedVolume> find(String name) {
        requireKnownVolumes();
        return watch.volume(name)
                .or(() -> VolumeResources.isName(name) ? watch.query(name) : Optional.empty())
                .filter(volume -> !VolumeResources.isBeingDeleted(volume))
                .map(UnreadableResources::requireReadable)
                .map(VolumeResources::describe);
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
    public List<ImportedRules> importedRules() {
        return watch.volumesKnown()
                ? watch.volumes().stream()
                        .flatMap(volume -> VolumeResources.importedRules(volume).stream())
                        .toList()
                : List.of();
    }

    @Override
    public void removeImportedRules(ImportedRules rules) {
        String name = rules.volume().name();
        patcher.patch(
                resource(name),
                "patch volume '" + name + "'",
                volume -> VolumeResources.patchWithout(rules, volume),
                () -> VolumeResources.notFound(name));
    }

    @Override
    public Set<Integer> replicationFactors() {
        return watch.cluster().stream()
                .filter(cluster -> cluster.getStatus() != null)
                .flatMap(cluster -> cluster.getStatus().groups().stream())
                .filter(group -> !Boolean.TRUE.equals(group.dedicated())
                        && group.erasureCode() == null
                        && group.replicas() != null)
                .map(GroupStatus::replicas)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public boolean mayBeEncrypted(String name) {
        return !watch.volumesKnown()
                || matching(name)
                        .anyMatch(volume -> volume.unreadable().isPresent()
                                || VolumeResources.encryption(volume).isPresent());
    }

    @Override
    public boolean isKnownToBePlain(String name) {
        return !mayBeEncrypted(name) && matching(name).findAny().isPresent();
    }

    private Stream<Volume> matching(String name) {
        if (!name.endsWith("*")) {
            return watch.volume(name).stream();
        }
        String start = name.substring(0, name.length() - 1);
        return watch.volumes().stream()
                .filter(volume -> volume.getMetadata().getName().startsWith(start));
    }

    @Override
    public boolean hasDeletedData(String name) {
        live.invalidate();
        if (live.snapshot().groups().stream()
                .anyMatch(group -> group.leader().isEmpty()
                        && group.code().isEmpty()
                        && !group.keys().isLocked())) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "whether the name '" + name + "' is free is not known while a group has no leader; retry");
        }
        return !live.requireStored(name, groupsWithVolumes()).isEmpty()
                || deleted().stream()
                        .anyMatch(volume -> volume.volume().getSpec().getName().equals(name));
    }

    @Override
    public boolean hasStoredEntries(String name) {
        return live.requireStored(name, groupsWithVolumes()).stream()
                .map(stored -> stored.getUsage())
                .anyMatch(usage -> usage.getEntries() + usage.getKeptVersions() > 0);
    }

    private List<GroupId> groupsWithVolumes() {
        return watch.cluster().stream()
                .filter(cluster -> cluster.getStatus() != null)
                .flatMap(cluster -> cluster.getStatus().groups().stream())
                .filter(group -> group.erasureCode() == null)
                .map(group -> GroupId.parse(group.id()))
                .toList();
    }

    @Override
    public void awaitDeletionSeen(String name, Duration wait) {
        watch.awaitDeletionSeen(name, wait);
    }

    @Override
    public boolean isBucketSite(String site) {
        return watch.cluster().stream()
                .flatMap(cluster -> cluster.getSpec().sites().stream())
                .anyMatch(each -> each.name().equals(site) && each.type() == SiteType.S3);
    }

    @Override
    public boolean isReplaced(DescribedVolume described) {
        return watch.hasOther(described.name(), described.uid());
    }

    @Override
    public RateLimits rateLimits(String name) {
        return RateLimitSpecs.limits(
                watch.volume(name).map(volume -> volume.getSpec().rateLimits()).orElse(null));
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
        Creation creation = create(request, UnaryOperator.identity(), Map.of(), wait);
        live.invalidate();
        return new VolumeChange(
                show(creation.volume),
                creation.existed,
                VolumeResources.isUsable(creation.volume)
                        && VolumeProgress.isInEffect(creation.volume, request.settings()),
                VolumeResources.leftOut(creation.volume));
    }

    @Override
    public boolean create(VolumeRequest request, UnaryOperator<VolumeSpec> settings) {
        Creation creation = create(
                request,
                settings,
                Map.of(VolumeMarks.INHERIT_SETTINGS, VolumeMarks.STORAGE_ONLY),
                ControlPlane.DEFAULT_WAIT);
        if (!VolumeResources.isUsable(creation.volume)
                || !creation.existed && !VolumeProgress.isInEffect(creation.volume, request.settings())) {
            throw notInEffect("volume '" + request.name() + "' is still being created", creation.volume);
        }
        return !creation.existed;
    }

    @Override
    public void awaitUsable(String name) {
        watch.await(() -> watch.volume(name).flatMap(VolumeResources::home).isPresent(), ControlPlane.DEFAULT_WAIT);
        Volume volume = watch.volume(name).orElseThrow(() -> VolumeResources.notFound(name));
        if (VolumeResources.home(volume).isEmpty()) {
            throw notInEffect("volume '" + name + "' is still being created", volume);
        }
    }

    @Override
    public boolean carryOver(String directory, VolumeSpec spec, String origin) {
        return buckets.carryOver(directory, spec, origin);
    }

    private Volume read(String name) {
        try {
            return resource(name).get();
        } catch (KubernetesClientException e) {
            throw errors.of(e, "get volume '" + name + "'");
        }
    }

    /** @param existed whether there was an equal volume */
    private record Creation(Volume volume, boolean existed) {}

    private Creation create(
            VolumeRequest request, UnaryOperator<VolumeSpec> settings, Map<String, String> annotations, Duration wait) {
        checkCode(request.settings());
        if (request.replicas() > 1) {
            kubernetes.requireCluster("a volume cannot have " + request.replicas() + " replicas");
        }
        Optional<io.moorage.protocol.v1.VolumeSpec> former = live.storedSpec(request.name());
        int replicas = request.cloneFrom()
                .flatMap(origin -> find(origin.volume()))
                .map(source -> source.spec().replicas())
                .or(() -> former.map(stored -> stored.getReplicas()).filter(count -> count > 0))
                .orElseGet(this::defaultReplicas);
        Volume desired = VolumeResources.of(request, kubernetes.namespace(), kubernetes.cluster(), replicas);
        if (request.cloneFrom().isPresent()) {
            checkAdoptsNothing(request.name());
        } else if (former.filter(
                        stored -> stored.getDedicated() && stored.getForm().getKeyGeneration() == 0)
                .isPresent()) {
            // The operator adds the other settings of a deleted volume, but this one cannot change later.
            desired.setSpec(VolumeSpecBuilder.builder(desired.getSpec())
                    .isolation(VolumeSpec.Isolation.DEDICATED)
                    .build());
        }
        desired.setSpec(settings.apply(desired.getSpec()));
        desired.setMetadata(
                desired.getMetadata().edit().addToAnnotations(annotations).build());
        Optional<MoorageException> refusal = refusalOfSize(desired, request.quotaBytes());
        // A repeated request, or one that brings back a deleted volume, is not checked against overcommitPercent.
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
        return new Creation(
                await(
                        there,
                        volume -> VolumeResources.isUsable(volume)
                                && VolumeProgress.isSettled(volume, request.settings()),
                        end),
                existed);
    }

    /** Checks spec.storage.overcommitPercent as the operator will, so that the caller gets an error instead of a Volume that waits. */
    private Optional<MoorageException> refusalOfSize(Volume volume, long sizeBytes) {
        String name = volume.getMetadata().getName();
        long othersBytes = PromisedSpace.totalBytes(
                watch.volumes().stream()
                        .filter(other -> !other.getMetadata().getName().equals(name)),
                PromisedSpace::grantedBytes);
        return watch.cluster()
                .flatMap(cluster -> PromisedSpace.refusal(
                        cluster,
                        othersBytes,
                        sizeBytes,
                        PromisedSpace.diskFactor(volume),
                        ByteSize::formatQuantity,
                        new Remedies(kubernetes.isOneProcess())))
                .map(why -> new MoorageException(ErrorCode.ERROR_CODE_QUOTA_EXCEEDED, "volume '" + name + "': " + why));
    }

    /** Checks the erasure code as the operator will, so that the caller gets an error instead of a degraded Volume. */
    private void checkCode(VolumeUpdate settings) {
        Optional<String> refusal = settings.reduction()
                .erasureCoding()
                .flatMap(setting -> watch.cluster()
                        .flatMap(cluster -> CodeChoice.of(setting, StorageNodes.zones(cluster))
                                .refusal()));
        if (refusal.isPresent()) {
            kubernetes.requireCluster("a volume cannot have erasure coding");
            throw new MoorageException(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, "erasure coding: " + refusal.get());
        }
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

    /** The operator would leave the Volume waiting, because it does not replace the data of a deleted one. */
    private void checkAdoptsNothing(String name) {
        if (!live.stored(name).isEmpty() && read(name) == null) {
            throw VolumeResources.conflict(
                    name,
                    "was deleted, but its data is still stored; choose another name for the clone, or delete that data with `moorage volume rm "
                            + name + " --force`");
        }
    }

    private Volume existing(VolumeRequest request) {
        Volume volume = read(request.name());
        if (volume == null || VolumeResources.isBeingDeleted(volume)) {
            throw VolumeResources.conflict(request.name(), "is being deleted; create it again when it is gone");
        }
        if (!watch.belongsToCluster(volume)) {
            throw VolumeResources.conflict(
                    request.name(), "exists already, in another StorageCluster of the namespace; choose another name");
        }
        UnreadableResources.requireReadable(volume);
        if (request.cloneFrom()
                .filter(origin -> !VolumeResources.isCloneOf(volume, origin))
                .isPresent()) {
            throw VolumeResources.conflict(
                    request.name(), "exists already, and is no clone of that state; choose another name");
        }
        if (!VolumeResources.matches(volume, request)) {
            throw VolumeResources.conflict(
                    request.name(),
                    "exists already, with other settings; change them with `moorage volume set` or PATCH, and the number of replicas in its spec.replicas");
        }
        return volume;
    }

    private int defaultReplicas() {
        return watch.cluster().map(DesiredNodes::defaultReplicas).orElse(3);
    }

    VolumeChange update(String name, VolumeUpdate update, Duration wait, Optional<Consumer<ManagedVolume>> check) {
        checkCode(update);
        long end = System.nanoTime() + wait.toNanos();
        Volume patched = patcher.patch(
                resource(name),
                "patch volume '" + name + "'",
                volume -> {
                    checkGrowth(require(name, volume), update);
                    check.ifPresent(condition -> condition.accept(show(volume)));
                    return VolumeResources.patch(volume, update);
                },
                () -> VolumeResources.notFound(name));
        Volume after = await(patched, volume -> VolumeProgress.isSettled(volume, update), end);
        live.invalidate();
        return new VolumeChange(show(after), true, VolumeProgress.isInEffect(after, update), List.of());
    }

    @Override
    public void update(String name, UnaryOperator<VolumeSpec> change, Effect effect) {
        long end = System.nanoTime() + ControlPlane.DEFAULT_WAIT.toNanos();
        Volume patched = patcher.patch(
                resource(name),
                "patch volume '" + name + "'",
                volume -> VolumeResources.patch(require(name, volume), change),
                () -> VolumeResources.notFound(name));
        Predicate<Volume> inEffect = effect == Effect.ON_API_SERVERS
                ? volume -> true
                : volume -> VolumeProgress.pending(volume).isEmpty();
        watch.await(() -> current(name, patched).filter(inEffect).isPresent(), ClusterWatch.timeLeft(end));
        Volume after = current(name, patched).orElse(patched);
        if (current(name, patched).filter(inEffect).isEmpty()) {
            throw notInEffect("the new settings of volume '" + name + "' are not in effect yet", after);
        }
    }

    /** The resource was written, but the operator has not reported the result within the wait. */
    private MoorageException notInEffect(String what, Volume volume) {
        return new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                what + ": " + VolumeProgress.pending(volume).orElse("the operator has not reported it"),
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
        List<ManagedVolume> reported = watch.cluster().stream()
                .filter(cluster -> cluster.getStatus() != null)
                .flatMap(cluster -> cluster.getStatus().deletedVolumes().stream())
                .map(ManagedVolumes::of)
                .toList();
        Stream<ManagedVolume> encrypted = live.snapshot().groups().stream()
                .flatMap(group -> group.keys().keptVolumes().stream()
                        .filter(noted -> watch.volumesKnown()
                                && watch.volume(noted.getName()).isEmpty())
                        .map(noted -> ManagedVolumes.of(noted, group.id())));
        Set<List<Object>> listed = new HashSet<>();
        Stream<ManagedVolume> known = Stream.concat(reported.stream(), encrypted)
                .filter(volume ->
                        live.mayStore(volume.group(), volume.volume().getSpec().getName()));
        boolean isStatusFull = reported.size() >= StorageClusterStatus.MAX_DELETED_VOLUMES;
        return Stream.concat(known, isStatusFull ? storedWithoutResource() : Stream.empty())
                .filter(volume -> listed.add(
                        List.of(volume.group(), volume.volume().getSpec().getName())))
                .map(volume -> volume.withEncryption(storedEncryption(volume)))
                .toList();
    }

    /** Finds the deleted volumes in the groups, for those that have no room in the cluster's status. */
    private Stream<ManagedVolume> storedWithoutResource() {
        requireKnownVolumes();
        return live.snapshot().ledGroups().stream()
                .flatMap(group -> live.volumes(group.id()).values().stream()
                        .filter(stored -> !stored.hasTombstone()
                                && !stored.getMigration().getSealed()
                                && !stored.getSpec().getName().equals(VolumeRef.SYSTEM)
                                && watch.volume(stored.getSpec().getName()).isEmpty())
                        .map(stored -> ManagedVolumes.ofUnreported(stored, group.id())));
    }

    Optional<ManagedVolume> delete(String name, boolean force, Duration wait) {
        return deletion.delete(name, force, wait).map(this::show);
    }

    /** Waits until the volume meets the condition, and returns its state then, or at the end of the wait. */
    private Volume await(Volume there, Predicate<Volume> condition, long end) {
        String name = there.getMetadata().getName();
        watch.awaitSeen(there);
        watch.await(() -> current(name, there).filter(condition).isPresent(), ClusterWatch.timeLeft(end));
        return current(name, there).orElse(there);
    }

    /** The watched volume, unless it is older than the state that this server has already seen. */
    private Optional<Volume> current(String name, Volume seen) {
        return watch.volume(name)
                .filter(volume -> VolumeResources.sameObject(volume, seen))
                .filter(volume -> generation(volume) >= generation(seen));
    }

    private Volume require(String name, Volume volume) {
        if (!watch.belongsToCluster(volume) || VolumeResources.isBeingDeleted(volume)) {
            throw VolumeResources.notFound(name);
        }
        watch.checkHasNoFormer(volume);
        return volume;
    }

    private ManagedVolume show(Volume volume) {
        ManagedVolume shown = ManagedVolumes.of(volume, live, watch.cluster())
                .withRateLimits(RateLimitSpecs.limits(volume.getSpec().rateLimits()))
                .withCoding(
                        VolumeResources.erasureCoding(volume.getSpec()),
                        live.snapshot()
                                .withZones(watch.cluster()
                                        .map(StorageNodes::knownZones)
                                        .orElse(Map.of())));
        return shown.withEncryption(VolumeResources.encryption(volume)
                .map(state -> new ManagedVolume.EncryptionState(
                        storedEncryption(shown).orElse(state).keySecret(),
                        state.keyGeneration(),
                        state.ready(),
                        state.reason(),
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
        return kubernetes.requested(Volume.class, name, VolumeResources::notFound);
    }
}
