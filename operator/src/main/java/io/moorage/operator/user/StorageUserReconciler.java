package io.moorage.operator.user;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.GrantTimes;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUser.FormerKey;
import io.moorage.crds.StorageUser.StorageUserStatus;
import io.moorage.crds.StorageUserStatusBuilder;
import io.moorage.operator.common.ApiEndpoints;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.Origin;
import io.moorage.operator.common.ReferenceWatch;
import io.moorage.operator.common.RetryDelays;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.user.KeySecret.AccessKeyPair;
import io.moorage.operator.user.KeySecret.FormerPair;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.SubjectNames;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles StorageUsers: creates their access keys in a Secret, rotates them on request, and removes former keys when
 * their grace period ends. The Secret also has what a client needs to connect: the URLs of the APIs and the CA certificates.
 * Thread-safe.
 */
@ControllerConfiguration(
        name = "storageuser",
        fieldManager = Names.OPERATOR,
        // Otherwise the SDK may permanently ignore a deleted user's name: docs/development/upstream/operator-sdk.md.
        triggerReconcilerOnAllEvents = true,
        generationAwareEventProcessing = false,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
public final class StorageUserReconciler implements Reconciler<StorageUser> {
    /** A foreign Secret has no label that the informer selects by, so that its creation or deletion causes no event. */
    private static final Duration FOREIGN_SECRET_CHECK = Duration.ofSeconds(15);

    /** The watch of Roles skips a user whose cached status is out of date. */
    private static final Duration OBSTACLE_CHECK = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(StorageUserReconciler.class);

    private final boolean hasPods;
    private final EventRecorder events;
    private final InstantSource clock;
    private volatile KnownUsers known;

    /** @param hasPods false for {@link io.moorage.operator.common.OneProcess}, whose API server needs no Role */
    public StorageUserReconciler(EventRecorder events, InstantSource clock, boolean hasPods) {
        this.hasPods = hasPods;
        this.events = events;
        this.clock = clock;
    }

    @Override
    public List<EventSource<?, StorageUser>> prepareEventSources(EventSourceContext<StorageUser> context) {
        known = new KnownUsers(context.getClient(), events, clock);
        List<EventSource<?, StorageUser>> sources = new ArrayList<>(List.of(
                ReferenceWatch.create(
                        context,
                        StorageCluster.class,
                        StorageUser.class,
                        "clusters-of-users",
                        user -> user.getSpec().clusterRef().name(),
                        (now, previous) -> !ApiEndpoints.s3(now).equals(ApiEndpoints.s3(previous))
                                || !ApiEndpoints.rest(now).equals(ApiEndpoints.rest(previous))
                                || KeyAcceptance.awaitsApiServer(now) != KeyAcceptance.awaitsApiServer(previous),
                        cluster -> recordDeletion(cluster, () -> known.releaseIfDeleted(cluster))),
                ReferenceWatch.create(
                        context,
                        ConfigMap.class,
                        StorageUser.class,
                        "authorities-of-users",
                        Names::clientTrust,
                        (now, previous) -> !trusted(now).equals(trusted(previous)),
                        authority -> {}),
                new InformerEventSource<>(
                        InformerEventSourceConfiguration.from(Secret.class, StorageUser.class)
                                .withName("secrets-of-users")
                                .withLabelSelector(KeySecret.USER_LABEL)
                                .withSecondaryToPrimaryMapper(StorageUserReconciler::usersOf)
                                .build(),
                        context)));
        if (hasPods) {
            sources.add(KeyAcceptance.watchRoles(context));
        }
        return sources;
    }

    /** A restored Secret has only its label, and a label may have only the beginning of a long name. */
    private static Set<ResourceID> usersOf(Secret secret) {
        return Stream.concat(
                        secret.getMetadata().getOwnerReferences().stream().map(OwnerReference::getName),
                        Stream.ofNullable(CustomResources.labels(secret).get(KeySecret.USER_LABEL)))
                .map(name -> new ResourceID(name, secret.getMetadata().getNamespace()))
                .collect(Collectors.toSet());
    }

    @Override
    public UpdateControl<StorageUser> reconcile(StorageUser user, Context<StorageUser> context) {
        Optional<StorageCluster> cluster = context.getSecondaryResource(StorageCluster.class);
        if (context.isPrimaryResourceDeleted()) {
            cluster.ifPresent(present -> recordDeletion(user, () -> known.release(user, present)));
            return UpdateControl.noUpdate();
        }
        if (user.isMarkedForDeletion() || CustomResources.isPaused(user)) {
            return UpdateControl.noUpdate();
        }
        String namespace = user.getMetadata().getNamespace();
        if (cluster.isEmpty()) {
            return refuse(
                    user,
                    Reason.CLUSTER_NOT_FOUND,
                    "StorageCluster " + user.getSpec().clusterRef().name() + " does not exist in namespace "
                            + namespace);
        }
        Optional<Instant> reused = known.admit(user, cluster.get());
        // Reads from Kubernetes, not from the cache: the cache lacks foreign Secrets, and if it were out of date, the
        // keys would be created twice.
        String secretName = Names.secret(user);
        Secret actual = context.getClient()
                .secrets()
                .inNamespace(namespace)
                .withName(secretName)
                .get();
        if (actual != null && !KeySecret.belongsTo(actual, user)) {
            return refuse(
                    user,
                    Reason.SECRET_NOT_OURS,
                    "Secret " + secretName + " exists and does not belong to this StorageUser; delete the Secret, or"
                            + " create the StorageUser anew with another spec.secretName");
        }
        if (actual == null
                && (user.getStatus() == null || user.getStatus().currentKeyId() == null)
                && Origin.isRestoredWithin(Origin.SECRET_PATIENCE, user, clock.instant())) {
            return refuse(user, Reason.AWAITING_RESTORE, Origin.awaiting("Secret " + secretName));
        }
        KeySecret keys;
        try {
            keys = keys(user, actual, context.getClient(), clock.instant().truncatedTo(ChronoUnit.SECONDS));
        } catch (KeyImport.UnusableImportException e) {
            return refuse(user, Reason.KEY_NOT_IMPORTED, e.getMessage());
        }
        Secret desired = keys.toSecret(
                user,
                ApiEndpoints.s3(cluster.get()),
                ApiEndpoints.rest(cluster.get()),
                context.getSecondaryResource(ConfigMap.class)
                        .map(StorageUserReconciler::trusted)
                        .orElse(""));
        if (actual == null || !KeySecret.isApplied(actual, desired)) {
            context.getClient()
                    .resource(desired)
                    .patch(new PatchContext.Builder()
                            .withPatchType(PatchType.SERVER_SIDE_APPLY)
                            .withFieldManager(Names.OPERATOR)
                            .withForce(true)
                            .build());
        }
        warnOfIdleGrants(user);
        if (actual != null && !actual.hasOwnerReferenceFor(user)) {
            events.normal(
                    user, Reason.KEYS_ADOPTED, "adopted the access key " + keys.keys() + " in Secret " + secretName);
        }
        Origin.record(user, context.getClient(), events);
        Instant began = clock.instant();
        Optional<Explanation> obstacle = hasPods && !isSuspended(user)
                ? KeyAcceptance.findObstacle(user, cluster.get(), context.getSecondaryResource(Role.class))
                : Optional.empty();
        UpdateControl<StorageUser> control = write(
                user,
                StorageUserStatusBuilder.builder(status(user, keys, obstacle))
                        .nameReuseTime(reused.map(Instant::toString).orElse(null))
                        .build());
        if (obstacle.isPresent()) {
            return control.rescheduleAfter(OBSTACLE_CHECK);
        }
        Stream.concat(keys.nextEnd().stream(), user.getSpec().expiration().filter(began::isBefore).stream())
                .min(Instant::compareTo)
                .ifPresent(until -> control.rescheduleAfter(RetryDelays.timer(clock.instant(), until)));
        return control;
    }

    /** Gives up at a failure, as in a terminating namespace. The first round of a namesake makes up for it. */
    private static void recordDeletion(HasMetadata resource, Runnable release) {
        try {
            release.run();
        } catch (KubernetesClientException e) {
            LOG.info(
                    "{} {}: cannot record its deletion: {}",
                    resource.getKind(),
                    resource.getMetadata().getName(),
                    Reasons.of(e));
        }
    }

    private void warnOfIdleGrants(StorageUser user) {
        for (StorageUser.Grant grant : user.getSpec().grants()) {
            Optional.ofNullable(grant.prefix())
                    .flatMap(KeyPrefixes::findMistakeInGrant)
                    .ifPresent(mistake -> events.warning(
                            user,
                            Reason.GRANT_MATCHES_NOTHING,
                            "spec.grants: prefix '" + grant.prefix() + "' " + mistake));
        }
    }

    private static String trusted(ConfigMap authority) {
        return authority.getData() == null ? "" : authority.getData().getOrDefault(KeySecret.TRUSTED, "");
    }

    /** The keys that the Secret should hold: the present ones, or new ones at first, after a loss or on a rotation. */
    private KeySecret keys(StorageUser user, Secret actual, KubernetesClient kubernetes, Instant now)
            throws KeyImport.UnusableImportException {
        String rotation = CustomResources.annotations(user).get(Moorage.ROTATE_ANNOTATION);
        String secretName = Names.secret(user);
        Optional<KeySecret> present = Optional.ofNullable(actual).flatMap(KeySecret::read);
        if (present.isEmpty()) {
            Optional<AccessKeyPair> imported = KeyImport.read(user, kubernetes);
            if (imported.isPresent()) {
                events.normal(
                        user,
                        Reason.KEYS_IMPORTED,
                        "copied the access key " + imported.get() + " into Secret " + secretName);
            } else if (user.getStatus() != null && user.getStatus().currentKeyId() != null) {
                events.warning(
                        user,
                        Reason.KEYS_REPLACED,
                        "Secret " + secretName + " was " + (actual == null ? "deleted" : "changed")
                                + " and its access keys are lost; created new ones");
            } else {
                events.normal(user, Reason.KEYS_MADE, "created access keys in Secret " + secretName);
            }
            // The status keeps the last rotation, which prevents another import, also if the annotation was removed.
            String last = user.getStatus() == null ? null : user.getStatus().rotation();
            return new KeySecret(
                    imported.orElseGet(AccessKeyPair::random),
                    rotation == null ? Strings.nullToEmpty(last) : rotation,
                    now,
                    List.of(),
                    revocationTime(user, present, now));
        }
        KeySecret keys = withoutEndedKeys(user, present.get());
        if (!isRotationDue(user, keys)) {
            return keys;
        }
        String created = "created new access keys in Secret " + secretName;
        if (KeyImport.isRevoked(user)) {
            events.normal(user, Reason.KEYS_ROTATED, created + "; the former ones have ended");
            return new KeySecret(AccessKeyPair.random(), rotation, now, List.of(), revocationTime(user, present, now));
        }
        Duration grace = GoDuration.parse(user.getSpec().rotationGrace());
        List<FormerPair> former = new ArrayList<>(keys.former());
        if (!grace.isZero()) {
            former.add(0, new FormerPair(keys.keys(), now.plus(grace)));
        }
        if (former.size() > StorageUser.MAX_FORMER_KEYS) {
            return keys;
        }
        events.normal(
                user,
                Reason.KEYS_ROTATED,
                created + "; the former ones "
                        + (grace.isZero()
                                ? "have ended"
                                : "work for another " + user.getSpec().rotationGrace())
                        + (keys.former().isEmpty() ? "" : ", and earlier ones work until their own grace period ends"));
        return new KeySecret(AccessKeyPair.random(), rotation, now, former, keys.revoked());
    }

    private static boolean isRotationDue(StorageUser user, KeySecret keys) {
        String rotation = CustomResources.annotations(user).get(Moorage.ROTATE_ANNOTATION);
        return rotation != null && !rotation.equals(keys.rotation());
    }

    private KeySecret withoutEndedKeys(StorageUser user, KeySecret keys) {
        List<FormerPair> working = new ArrayList<>();
        for (FormerPair former : keys.former()) {
            if (former.until().isAfter(clock.instant())) {
                working.add(former);
            } else {
                events.normal(user, Reason.FORMER_KEYS_ENDED, "removed the former access key " + former.keys());
            }
        }
        return keys.withFormer(working);
    }

    /** Returns {@link KeySecret#revoked} for new keys. Each revocation gets a later time than the last, by which webhooks recognize it. */
    private static Instant revocationTime(StorageUser user, Optional<KeySecret> replaced, Instant now) {
        Instant last = replaced.map(KeySecret::revoked)
                .or(() -> Optional.ofNullable(user.getStatus())
                        .map(StorageUserStatus::revocationTime)
                        .map(Instant::parse))
                .orElse(Instant.EPOCH);
        if (!KeyImport.isRevoked(user)) {
            return last;
        }
        return now.isAfter(last) ? now : last.plusSeconds(1);
    }

    private boolean isSuspended(StorageUser user) {
        return Boolean.TRUE.equals(user.getSpec().suspended()) || user.getSpec().hasExpiredAt(clock.instant());
    }

    private StorageUserStatus status(StorageUser user, KeySecret keys, Optional<Explanation> obstacle) {
        String secretName = Names.secret(user);
        StatusConditions conditions = conditions(user);
        if (isSuspended(user)) {
            // A deployment must not time out, because its rollback would let the user in again.
            conditions.setUnreadyOnPurpose(
                    user,
                    new Explanation(
                            Reason.SUSPENDED,
                            (Boolean.TRUE.equals(user.getSpec().suspended())
                                            ? "spec.suspended is true"
                                            : "spec.expirationTime has passed")
                                    + "; the access keys stay in Secret " + secretName));
        } else {
            Explanation works = new Explanation(Reason.KEYS_IN_SECRET, "the access keys are in Secret " + secretName);
            conditions
                    .set(Moorage.READY, obstacle.isEmpty(), obstacle.orElse(works))
                    .summarizeReady(Set.of());
        }
        Optional<Explanation> trouble = user.getSpec().subjects().stream()
                .flatMap(subject -> SubjectNames.findWildcard(subject.name()).stream())
                .findFirst()
                .map(mistake -> new Explanation(Reason.SUBJECT_HAS_WILDCARD, mistake))
                .or(() -> findWaitingRotation(user, keys));
        conditions
                .set(Moorage.PROGRESSING, obstacle.isPresent(), obstacle.orElse(StatusConditions.IDLE))
                .set(
                        Moorage.DEGRADED,
                        trouble.isPresent(),
                        trouble.orElse(new Explanation(
                                Reason.AS_ASKED, "the API servers enforce spec.grants and spec.suspended")));
        StorageUserStatusBuilder status = builder(user);
        if (keys.revoked().isAfter(Instant.EPOCH)) {
            status.revocationTime(keys.revoked().toString());
        }
        List<FormerKey> former = keys.former().stream()
                .map(each -> new FormerKey(each.keys().id(), each.until().toString()))
                .toList();
        // API servers of the build fb9362f7 ignore these fields of the spec. They accept no key that only
        // restrictedKeys names.
        boolean isRestricted = user.getSpec().policy() != null
                || user.getSpec().permissionsBoundary() != null
                || user.getSpec().expirationTime() != null;
        List<FormerKey> unrestricted = isRestricted ? List.of() : former;
        Optional<FormerKey> newest = unrestricted.stream().findFirst();
        return status.accessKeyId(isRestricted ? null : keys.keys().id())
                .restrictedKeys(
                        isRestricted
                                ? new StorageUser.RestrictedKeys(keys.keys().id(), former)
                                : null)
                .secretRef(new Reference(secretName))
                .rotation(keys.rotation().isEmpty() ? null : keys.rotation())
                .rotationTime(keys.created().toString())
                .formerAccessKeyId(newest.map(FormerKey::accessKeyId).orElse(null))
                .formerExpirationTime(newest.map(FormerKey::expirationTime).orElse(null))
                .earlierKeys(unrestricted.stream().skip(1).toList())
                .conditions(conditions.list())
                .build();
    }

    private static Optional<Explanation> findWaitingRotation(StorageUser user, KeySecret keys) {
        return keys.nextEnd()
                .filter(end -> isRotationDue(user, keys))
                .map(end -> new Explanation(
                        Reason.TOO_MANY_FORMER_KEYS,
                        "the rotation waits until " + end + ", because " + StorageUser.MAX_FORMER_KEYS
                                + " former access keys still work; to end them all now, begin the annotation "
                                + Moorage.ROTATE_ANNOTATION + " with " + Moorage.REVOKE_PREFIX));
    }

    private UpdateControl<StorageUser> refuse(StorageUser user, Reason reason, String message) {
        StorageUserStatus status = builder(user)
                .conditions(conditions(user)
                        .set(Moorage.READY, false, reason, message)
                        .set(Moorage.PROGRESSING, false, reason, message)
                        .summarizeReady(Set.of())
                        .list())
                .build();
        if (!status.equals(user.getStatus())) {
            events.warning(user, reason, message);
        }
        return write(user, status).rescheduleAfter(FOREIGN_SECRET_CHECK);
    }

    private StatusConditions conditions(StorageUser user) {
        return new StatusConditions(
                user.getStatus() == null ? null : user.getStatus().conditions(),
                user.getMetadata().getGeneration(),
                clock.instant());
    }

    private StorageUserStatusBuilder builder(StorageUser user) {
        StorageUserStatusBuilder builder = user.getStatus() == null
                ? StorageUserStatusBuilder.builder()
                : StorageUserStatusBuilder.builder(user.getStatus());
        return builder.observedGeneration(user.getMetadata().getGeneration())
                .grantTimes(GrantTimes.of(user, clock.instant()));
    }

    private static UpdateControl<StorageUser> write(StorageUser user, StorageUserStatus status) {
        return status.equals(user.getStatus())
                ? UpdateControl.noUpdate()
                : UpdateControl.patchStatus(CustomResources.statusPatch(user, new StorageUser(), status));
    }
}
