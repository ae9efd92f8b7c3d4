package io.moorage.operator.claim;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.common.collect.Streams;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.Secret;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.ClaimSource;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.DeletedVolume;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.StatusConditions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Watches what the rounds of claims read, and starts the rounds that a change concerns. Claims are in all namespaces, and everything else
 * only in those of the clusters. Thread-safe.
 */
@NullMarked
final class ClaimCaches {
    /** The one index of the claims. A key is a kind and a name. */
    private static final String CONCERNS = "concerns";

    /** Indexes of Volumes and StorageUsers. */
    private static final String BY_TEAM = "team";

    private static final String BY_CLAIM = "claim";

    private static final String BY_MOUNTED_CLAIM = "mounted-claim";

    /** Indexes of the few StorageUsers that an administrator, or the operator, has suspended. The key is their team. */
    private static final String SUSPENDING = "suspending";

    private static final String WITHDRAWN = "withdrawn";

    private final EventSourceContext<BucketClaim> context;
    private final Set<String> watched;
    private final IndexerResourceCache<BucketClaim> claims;
    private final InformerEventSource<Namespace, BucketClaim> namespaces;
    private final InformerEventSource<StorageCluster, BucketClaim> clusters;
    private final InformerEventSource<StorageCluster, BucketClaim> deletedData;
    private final InformerEventSource<Volume, BucketClaim> volumes;
    private final InformerEventSource<StorageUser, BucketClaim> users;
    private final InformerEventSource<Secret, BucketClaim> secrets;

    /** @param watched the namespaces of the clusters; empty for all */
    ClaimCaches(EventSourceContext<BucketClaim> context, Set<String> watched) {
        this.context = context;
        this.watched = watched;
        claims = context.getPrimaryCache();
        // At each look-up, the SDK indexes all recently written claims again.
        LoadingCache<BucketClaim, List<String>> concerns =
                Caffeine.newBuilder().executor(Runnable::run).weakKeys().build(ClaimCaches::concerns);
        claims.addIndexer(CONCERNS, concerns::get);
        namespaces = source(
                watch(Namespace.class, team -> Stream.of("team " + name(team))).withWatchAllNamespaces());
        clusters = source(watch(StorageCluster.class, cluster -> Stream.of("cluster " + path(cluster)))
                .withOnUpdateFilter((now, previous) -> CustomResources.isChangedByUser(now, previous)
                        || !ClaimSecret.outsideAddress(now).equals(ClaimSecret.outsideAddress(previous))));
        deletedData = source(watch(StorageCluster.class, cluster -> Stream.of("waiting for " + path(cluster)))
                .withName("deleted-data-of-bucket-claims")
                .withOnUpdateFilter((now, previous) -> !deletedVolumes(now).equals(deletedVolumes(previous))));
        volumes = source(watch(Volume.class, this::concernedBy));
        users = source(watch(StorageUser.class, this::concernedBy).withLabelSelector(ClaimMark.NAMESPACE_LABEL));
        secrets = source(
                watch(Secret.class, secret -> Stream.of("user " + name(secret))).withLabelSelector(Names.USER_LABEL));
        volumes.addIndexers(Map.of(
                BY_TEAM, ClaimCaches::team, BY_CLAIM, ClaimCaches::claim, BY_MOUNTED_CLAIM, ClaimCaches::mountedClaim));
        users.addIndexers(Map.of(
                BY_TEAM,
                ClaimCaches::labelledTeam,
                BY_CLAIM,
                ClaimCaches::claim,
                SUSPENDING,
                ClaimCaches::suspendedTeam,
                WITHDRAWN,
                ClaimCaches::withdrawnTeam));
    }

    private <R extends HasMetadata> InformerEventSourceConfiguration.Builder<R> watch(
            Class<R> type, Function<R, Stream<String>> concerned) {
        InformerEventSourceConfiguration.Builder<R> watch = InformerEventSourceConfiguration.from(
                        type, BucketClaim.class)
                .withName(HasMetadata.getPlural(type) + "-of-bucket-claims")
                .withFollowControllerNamespacesChanges(false)
                .withPrimaryToSecondaryMapper(claim -> Set.of())
                .withSecondaryToPrimaryMapper(changed -> concerned
                        .apply(changed)
                        .flatMap(key -> claims.byIndex(CONCERNS, key).stream())
                        .map(ResourceID::fromResource)
                        .collect(Collectors.toSet()));
        return watched.isEmpty() ? watch.withWatchAllNamespaces() : watch.withNamespaces(watched);
    }

    private <R extends HasMetadata> InformerEventSource<R, BucketClaim> source(
            InformerEventSourceConfiguration.Builder<R> watch) {
        return new InformerEventSource<>(watch.build(), context);
    }

    private static List<String> concerns(BucketClaim claim) {
        String team = claim.getMetadata().getNamespace();
        ClaimSource source = claim.getSpec().source();
        Stream<String> buckets = ClaimMark.bucketNames(team, source == null ? name(claim) : source.name()).stream();
        String cluster = claim.getSpec().clusterRef().namespace() + "/"
                + claim.getSpec().clusterRef().name();
        Stream<String> waits =
                isSettled(claim) ? Stream.of() : Stream.of("waiting in " + team, "waiting for " + cluster);
        Stream<String> others = Stream.of(
                "team " + team,
                "cluster " + cluster,
                "user " + ClaimMark.userName(claim),
                "volume " + (claim.getStatus() == null ? "" : claim.getStatus().bucket()),
                "mounted " + team + "/" + (source == null ? "" : source.name()));
        return Streams.concat(buckets.map(bucket -> "volume " + bucket), waits, others)
                .toList();
    }

    /** Whether a claim has all that it asks for, so that it gains nothing from room that others free. */
    static boolean isSettled(BucketClaim claim) {
        BucketClaim.BucketClaimStatus status = claim.getStatus();
        return status != null
                && Objects.equals(
                        status.observedGeneration(), claim.getMetadata().getGeneration())
                && StatusConditions.isTrue(status.conditions(), Moorage.READY)
                && !StatusConditions.isTrue(status.conditions(), Moorage.RECONCILING)
                && !StatusConditions.isTrue(status.conditions(), Moorage.STALLED);
    }

    /** A bucket that is kept or deleted concerns the claims that may wait for room. The others show it after their next routine round. */
    private Stream<String> concernedBy(Volume volume) {
        boolean isReleased = ClaimMark.claimUid(volume).isEmpty()
                || volumes.get(ResourceID.fromResource(volume)).isEmpty();
        return Stream.of(
                        Stream.of("volume " + name(volume)),
                        mountedClaim(volume).stream().map(claim -> "mounted " + claim),
                        team(volume).stream().filter(team -> isReleased).map(team -> "waiting in " + team))
                .flatMap(Function.identity());
    }

    /** The suspension of one user concerns its whole team, and its end concerns the users that were suspended with it. */
    private Stream<String> concernedBy(StorageUser user) {
        if (ClaimMark.isSuspendedByAdministrator(user)) {
            return labelledTeam(user).stream().map(team -> "team " + team);
        }
        Stream<StorageUser> waiting = labelledTeam(user).stream()
                .filter(team -> !ClaimMark.isWithdrawn(user))
                .flatMap(team -> users.byIndex(WITHDRAWN, team).stream());
        boolean isDeleted = users.get(ResourceID.fromResource(user)).isEmpty();
        return Stream.concat(
                Stream.concat(Stream.of(user), waiting).map(each -> "user " + name(each)),
                labelledTeam(user).stream().filter(team -> isDeleted).map(team -> "waiting in " + team));
    }

    private static List<String> labelledTeam(StorageUser user) {
        return Stream.ofNullable(CustomResources.labels(user).get(ClaimMark.NAMESPACE_LABEL))
                .toList();
    }

    private static List<String> suspendedTeam(StorageUser user) {
        return ClaimMark.isSuspendedByAdministrator(user) ? labelledTeam(user) : List.of();
    }

    private static List<String> withdrawnTeam(StorageUser user) {
        return ClaimMark.isWithdrawn(user) ? labelledTeam(user) : List.of();
    }

    private static List<String> team(HasMetadata object) {
        return ClaimMark.of(object).map(ClaimMark::namespace).stream().toList();
    }

    private static List<String> claim(HasMetadata object) {
        return ClaimMark.of(object).map(mark -> mark.namespace() + "/" + mark.name()).stream()
                .toList();
    }

    private static List<String> mountedClaim(Volume volume) {
        return Stream.ofNullable(CustomResources.annotations(volume).get(VolumeMarks.BOUND_CLAIM))
                .toList();
    }

    private static List<String> deletedVolumes(StorageCluster cluster) {
        return Stream.ofNullable(cluster.getStatus())
                .flatMap(status -> status.deletedVolumes().stream())
                .map(DeletedVolume::name)
                .toList();
    }

    private static String name(HasMetadata object) {
        return object.getMetadata().getName();
    }

    private static String path(HasMetadata object) {
        return object.getMetadata().getNamespace() + "/" + name(object);
    }

    List<EventSource<?, BucketClaim>> sources() {
        return List.of(namespaces, clusters, deletedData, volumes, users, secrets);
    }

    /** Whether the operator has its full rights in a namespace. */
    boolean isWatched(String namespace) {
        return watched.isEmpty() || watched.contains(namespace);
    }

    Optional<Namespace> namespace(BucketClaim claim) {
        return namespaces.get(new ResourceID(claim.getMetadata().getNamespace()));
    }

    Optional<StorageCluster> cluster(BucketClaim claim) {
        return Optional.ofNullable(claim.getSpec().clusterRef().namespace())
                .filter(this::isWatched)
                .flatMap(namespace ->
                        clusters.get(new ResourceID(claim.getSpec().clusterRef().name(), namespace)));
    }

    Optional<Volume> volume(ClaimPermit permit, String name) {
        return volumes.get(new ResourceID(name, permit.clusterNamespace()));
    }

    Optional<StorageUser> user(ClaimPermit permit, String name) {
        return users.get(new ResourceID(name, permit.clusterNamespace()));
    }

    Optional<Secret> secret(StorageUser user) {
        return secrets.get(ResourceID.fromResource(user)).filter(secret -> secret.hasOwnerReferenceFor(user));
    }

    /** Returns the Volumes that claims of a namespace have created, in all clusters. */
    List<Volume> volumesOf(String team) {
        return volumes.byIndex(BY_TEAM, team);
    }

    /** Returns the StorageUsers of the claims of a namespace, in all clusters. */
    List<StorageUser> usersOf(String team) {
        return users.byIndex(BY_TEAM, team);
    }

    Stream<HasMetadata> objectsOf(String team) {
        return Stream.concat(usersOf(team).stream(), volumesOf(team).stream());
    }

    /** Returns the users and then the Volumes of a claim, and of deleted claims of its name. */
    Stream<HasMetadata> objectsOf(BucketClaim claim) {
        return Stream.concat(
                users.byIndex(BY_CLAIM, path(claim)).stream(), volumes.byIndex(BY_CLAIM, path(claim)).stream());
    }

    /** Returns the name of a user by which an administrator has suspended a namespace in a cluster. */
    Optional<String> findSuspension(ClaimPermit permit) {
        return users.byIndex(SUSPENDING, permit.namespace()).stream()
                .filter(user ->
                        permit.clusterNamespace().equals(user.getMetadata().getNamespace())
                                && permit.clusterRef().equals(user.getSpec().clusterRef()))
                .map(ClaimCaches::name)
                .min(Comparator.naturalOrder());
    }

    /** Returns the Volumes that a PersistentVolumeClaim may be bound to. */
    List<Volume> volumesMountedBy(String team, String claim) {
        return volumes.byIndex(BY_MOUNTED_CLAIM, team + "/" + claim);
    }
}
