package io.moorage.operator.claim;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.BucketClaimStatus;
import io.moorage.crds.CommonTypes.DeletionPolicy;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.CustomResources.UserChangeFilter;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.StatusConditions;
import io.moorage.operator.volume.StoredVolumes;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.tasks.TimeScale;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the BucketClaims of all namespaces. A round first ends the access that has to end. Then it provides the Volume ({@link
 * ClaimedBuckets}), the StorageUser ({@link ClaimedUsers}) and the Secret ({@link ClaimSecret}), and writes the status ({@link
 * ClaimReport}).
 *
 * <p>The annotation moorage.io/pause has no effect on a claim: with it, a team could keep a key that it has to lose. Thread-safe.
 */
@ControllerConfiguration(
        name = "bucketclaim",
        fieldManager = Names.OPERATOR,
        triggerReconcilerOnAllEvents = true,
        generationAwareEventProcessing = false,
        informer = @Informer(onUpdateFilter = UserChangeFilter.class))
@GradualRetry(maxAttempts = -1, initialInterval = 1000, intervalMultiplier = 2, maxInterval = 60_000)
@NullMarked
public final class BucketClaimReconciler implements Reconciler<BucketClaim> {
    /** The operator cannot watch the Secrets of teams, so a deleted or changed one returns within this time. */
    private static final Duration INTERVAL = TimeScale.pause(Duration.ofMinutes(1));

    private static final Duration POSTPONED = TimeScale.pause(Duration.ofSeconds(2));

    /** How long the operator of a cluster that this one does not watch has for its first answer to a claim. */
    private static final Duration HEAD_START = TimeScale.pause(Duration.ofSeconds(10));

    /** Reasons that need no warning. */
    private static final Set<Reason> ROUTINE =
            Set.of(Reason.CREATING, Reason.UPDATING, Reason.KEY_NOT_ACTIVE, Reason.CLUSTER_NOT_READY);

    private record Parts(ClaimCaches caches, ClaimAdmission admission, ClaimedBuckets buckets, ClaimedUsers users) {}

    private final KubernetesClient kubernetes;
    private final Set<String> watched;
    private final StoredVolumes stored;
    private final ClaimRelease release;
    private final EventRecorder events;
    private final InstantSource clock;
    private final TeamQueues queues = new TeamQueues();
    private volatile @Nullable Parts prepared;

    /** @param watched the namespaces of the clusters; empty for all */
    public BucketClaimReconciler(
            KubernetesClient kubernetes,
            Set<String> watched,
            StoredVolumes stored,
            ClaimRelease release,
            EventRecorder events,
            InstantSource clock) {
        this.kubernetes = kubernetes;
        this.watched = watched;
        this.stored = stored;
        this.release = release;
        this.events = events;
        this.clock = clock;
    }

    @Override
    public List<EventSource<?, BucketClaim>> prepareEventSources(EventSourceContext<BucketClaim> context) {
        ClaimCaches caches = new ClaimCaches(context, watched);
        ClaimAdmission admission = new ClaimAdmission(kubernetes, caches, stored, release);
        prepared = new Parts(
                caches,
                admission,
                new ClaimedBuckets(kubernetes, caches, admission, release, events),
                new ClaimedUsers(kubernetes, caches, admission, release));
        return Stream.concat(caches.sources().stream(), Stream.of(queues)).toList();
    }

    private Parts parts() {
        return Objects.requireNonNull(prepared);
    }

    @Override
    public UpdateControl<BucketClaim> reconcile(BucketClaim claim, Context<BucketClaim> context) {
        try {
            return step(claim, context);
        } finally {
            queues.wakeNext(claim.getMetadata().getNamespace());
        }
    }

    private UpdateControl<BucketClaim> step(BucketClaim claim, Context<BucketClaim> context) {
        Optional<Namespace> namespace = parts().caches().namespace(claim);
        Optional<StorageCluster> cluster = parts().caches().cluster(claim);
        if (context.isPrimaryResourceDeleted()
                || claim.isMarkedForDeletion()
                || namespace.filter(HasMetadata::isMarkedForDeletion).isPresent()) {
            queues.forget(claim);
            boolean isWithdrawn =
                    namespace.isPresent() && cluster.isPresent() && !isAdmitted(cluster.get(), namespace.get());
            releaseDeleted(claim, isWithdrawn || context.isPrimaryResourceFinalStateUnknown());
            release.stopFollowing(claim);
            return UpdateControl.noUpdate();
        }
        release.follow(claim);
        release.keepAll(objectsOf(claim).filter(object -> !isUsedBy(object, claim)));
        if (namespace.isEmpty()) {
            return UpdateControl.<BucketClaim>noUpdate().rescheduleAfter(POSTPONED);
        }
        // An unreadable cluster may have lost its rules only in our copy.
        Optional<StorageCluster> readable =
                cluster.filter(found -> found.unreadable().isEmpty());
        Optional<ClaimPermit> byRule = readable.flatMap(found -> ClaimPermit.find(found, namespace.get()));
        Optional<String> suspension = byRule.flatMap(parts().caches()::findSuspension);
        Optional<ClaimPermit> permit = byRule.filter(any -> suspension.isEmpty());
        if (readable.isPresent() && permit.isEmpty()) {
            release.withdrawAll(claim, objectsOf(claim).filter(object -> isUsedBy(object, claim)));
        }
        if (claim.unreadable().isPresent() || isOfAnotherOperator(claim)) {
            return UpdateControl.noUpdate();
        }
        if (!isWatched(claim)
                && claim.getStatus() == null
                && Instant.parse(claim.getMetadata().getCreationTimestamp())
                        .plus(HEAD_START)
                        .isAfter(clock.instant())) {
            return UpdateControl.<BucketClaim>noUpdate().rescheduleAfter(HEAD_START);
        }
        Supplier<UpdateControl<BucketClaim>> answer = () -> {
            ClaimReport report = new ClaimReport(claim);
            permit.ifPresentOrElse(
                    found -> provide(claim, found, report),
                    () -> report.refusal = suspension
                            .map(BucketClaimReconciler::suspended)
                            .orElseGet(() -> withoutRule(claim, cluster.isPresent() && readable.isEmpty())));
            return write(claim, report);
        };
        // The round of a claim that has something may end a key or a public policy, which must not wait.
        // The SDK would take a queued retry for a success.
        if (context.getRetryInfo().isPresent() || objectsOf(claim).anyMatch(object -> isUsedBy(object, claim))) {
            queues.forget(claim);
            return answer.get();
        }
        return queues.runOrQueue(claim, answer)
                .orElseGet(() -> UpdateControl.<BucketClaim>noUpdate().rescheduleAfter(INTERVAL));
    }

    private boolean isAdmitted(StorageCluster cluster, Namespace namespace) {
        return ClaimPermit.find(cluster, namespace)
                .filter(permit -> parts().caches().findSuspension(permit).isEmpty())
                .isPresent();
    }

    /** Returns the namespace in which a round for the claim acts; empty if this operator knows no such cluster. */
    public Optional<String> clusterNamespace(BucketClaim claim) {
        return parts().caches()
                .cluster(claim)
                .map(cluster -> cluster.getMetadata().getNamespace());
    }

    private boolean isWatched(BucketClaim claim) {
        return parts().caches()
                .isWatched(Strings.nullToEmpty(claim.getSpec().clusterRef().namespace()));
    }

    /** Whether another operator has answered a claim on a cluster that this one does not watch. */
    private boolean isOfAnotherOperator(BucketClaim claim) {
        return !isWatched(claim)
                && claim.getStatus() != null
                && StatusConditions.find(claim.getStatus().conditions(), Moorage.READY)
                        .filter(ready -> Reason.NAMESPACE_NOT_ALLOWED.is(ready.getReason()))
                        .isEmpty();
    }

    /** With {@code keepsData}, the claim's deletionPolicy has no effect. */
    private void releaseDeleted(BucketClaim claim, boolean keepsData) {
        boolean takesEvents = parts().caches()
                .namespace(claim)
                .filter(namespace -> !namespace.isMarkedForDeletion())
                .isPresent();
        List<HasMetadata> cached = objectsOf(claim).toList();
        Set<String> names = cached.stream()
                .filter(object -> isUsedBy(object, claim))
                .map(object -> object.getMetadata().getName())
                .collect(Collectors.toSet());
        Stream.concat(
                        cached.stream(),
                        release.readRecent(claim, names).stream().filter(object -> isNamedAfter(object, claim)))
                .forEach(object -> {
                    DeletionPolicy last = isUsedBy(object, claim) && !keepsData
                            ? claim.getSpec().deletionPolicy()
                            : DeletionPolicy.RETAIN;
                    if (release.release(object, last) && takesEvents) {
                        events.normal(
                                claim,
                                Reason.BUCKET_KEPT,
                                "bucket " + object.getMetadata().getName() + " is kept, and counts towards the limit"
                                        + " of the namespace; a new claim of the same name gets it");
                    }
                });
    }

    private Stream<HasMetadata> objectsOf(BucketClaim claim) {
        return parts().caches().objectsOf(claim);
    }

    private static boolean isNamedAfter(HasMetadata object, BucketClaim claim) {
        return ClaimMark.of(object).filter(mark -> mark.names(claim)).isPresent();
    }

    private static boolean isUsedBy(HasMetadata object, BucketClaim claim) {
        return ClaimMark.claimUid(object).equals(claim.getMetadata().getUid());
    }

    private Explanation withoutRule(BucketClaim claim, boolean isClusterUnreadable) {
        return isClusterUnreadable && objectsOf(claim).findAny().isPresent()
                ? ClaimAdmission.postponed().why()
                : notAllowed(claim);
    }

    /** A team cannot tell a cluster that refuses it from one that does not exist. */
    private static Explanation notAllowed(BucketClaim claim) {
        return new Explanation(
                Reason.NAMESPACE_NOT_ALLOWED,
                "there is no StorageCluster " + claim.getSpec().clusterRef().name() + " in namespace "
                        + claim.getSpec().clusterRef().namespace() + " that admits claims of namespace "
                        + claim.getMetadata().getNamespace()
                        + "; check spec.clusterRef, or ask an administrator for a rule in its spec.bucketClaims."
                        + " A suspended key of the claim works again with such a rule");
    }

    private static Explanation suspended(String user) {
        return new Explanation(
                Reason.SUSPENDED,
                "an administrator has suspended StorageUser " + user
                        + ", and with it all claims of this namespace; ask an administrator");
    }

    private void provide(BucketClaim claim, ClaimPermit permit, ClaimReport report) {
        try {
            Volume volume = parts().buckets().provide(claim, permit, report.unmet);
            report.user = parts().users().provide(claim, permit, volume);
            report.volume = volume;
        } catch (ClaimRefusedException e) {
            report.refusal = e.why();
        }
        StorageUser user = report.user;
        release.keepAll(objectsOf(claim)
                .filter(object -> object instanceof StorageUser
                        && (user == null || !object.getMetadata().getName().equals(ClaimMark.userName(claim)))));
        Optional<Secret> ofUser = Optional.ofNullable(user).flatMap(parts().caches()::secret);
        // Pods start when the Secret appears, so the first one waits until its key works.
        if (user != null
                && ofUser.isPresent()
                && (report.secretUid != null || report.findObstacle().isEmpty())) {
            try {
                report.secretUid = new ClaimSecret(kubernetes, claim, permit.cluster(), user, ofUser.get())
                        .write(
                                Optional.ofNullable(report.secretUid),
                                parts().caches().isWatched(permit.namespace()));
                report.hasSecret = true;
            } catch (ClaimRefusedException e) {
                report.refusal = e.why();
            }
        }
        report.share = parts().admission()
                .recentShare(permit, ClaimCaches.isSettled(claim))
                .orElse(null);
    }

    private UpdateControl<BucketClaim> write(BucketClaim claim, ClaimReport report) {
        BucketClaimStatus previous = claim.getStatus();
        BucketClaimStatus status = report.status(clock.instant());
        StatusConditions.findChanged(
                        previous == null ? null : previous.conditions(), status.conditions(), Moorage.RECONCILING)
                .ifPresent(changed -> {
                    Reason reason = Reason.of(changed.getReason());
                    String message = StatusConditions.find(status.conditions(), Moorage.STALLED)
                            .filter(stalled -> "True".equals(stalled.getStatus()))
                            .orElse(changed)
                            .getMessage();
                    if (reason == Reason.APPLIED) {
                        events.normal(claim, reason, "bucket " + status.bucket() + " is ready");
                    } else if (!ROUTINE.contains(reason)) {
                        events.warning(claim, reason, message);
                    }
                });
        boolean isPostponed = Stream.concat(Stream.ofNullable(report.refusal), report.unmet.stream())
                .anyMatch(why -> why.reason() == Reason.CLUSTER_NOT_READY);
        BucketClaim patch = CustomResources.statusPatch(claim, new BucketClaim(), status);
        if (!isWatched(claim)) {
            // The cluster's own operator may have answered since, and its answer must stand.
            patch.getMetadata().setResourceVersion(claim.getMetadata().getResourceVersion());
        }
        UpdateControl<BucketClaim> control =
                status.equals(previous) ? UpdateControl.noUpdate() : UpdateControl.patchStatus(patch);
        return control.rescheduleAfter(isPostponed ? POSTPONED : INTERVAL);
    }
}
