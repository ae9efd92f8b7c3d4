package io.moorage.operator.claim;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.BucketClaimStatus;
import io.moorage.crds.BucketClaim.NamespaceShare;
import io.moorage.crds.Moorage;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.StatusConditions;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.errors.Reason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Collects what one round has found, and turns it into the claim's status. Of the conditions of the Volume and the StorageUser it passes
 * on only the reasons: their messages can name the volumes and the usage of other teams. Not thread-safe.
 */
@NullMarked
final class ClaimReport {
    /** The refusals that waiting does not resolve. */
    static final Set<Reason> FINAL_REASONS = Set.of(
            Reason.NAMESPACE_NOT_ALLOWED,
            Reason.LIMIT_EXCEEDED,
            Reason.BUCKET_NAME_TAKEN,
            Reason.PUBLIC_NOT_ALLOWED,
            Reason.SETTING_NOT_ALLOWED,
            Reason.INVALID_VOLUME_SPEC,
            Reason.SECRET_NOT_OURS,
            Reason.DATA_LOST,
            Reason.GROUP_LOST);

    private static final Explanation CREATING =
            new Explanation(Reason.CREATING, "the bucket and its key are being created");

    private final BucketClaim claim;

    /** Wishes that are refused although the claim has its bucket. */
    final List<Explanation> unmet = new ArrayList<>();

    @Nullable
    Explanation refusal;

    @Nullable
    Volume volume;

    @Nullable
    StorageUser user;

    @Nullable
    NamespaceShare share;

    @Nullable
    String secretUid;

    /** Whether this round has written the Secret. */
    boolean hasSecret;

    ClaimReport(BucketClaim claim) {
        this.claim = claim;
        this.secretUid = claim.getStatus() == null ? null : claim.getStatus().secretUid();
    }

    /** Returns why the key of the claim does not work for its bucket; empty if it does. */
    Optional<Explanation> findObstacle() {
        if (refusal != null) {
            return Optional.of(refusal);
        }
        if (volume == null || volume.getStatus() == null || user == null || user.getStatus() == null) {
            return Optional.of(CREATING);
        }
        List<Condition> ofUser = user.getStatus().conditions();
        return unlessReady(volume.getStatus().conditions(), "bucket").or(() -> unlessReady(ofUser, "key"));
    }

    private static Optional<Explanation> unlessReady(List<Condition> conditions, String part) {
        return StatusConditions.isTrue(conditions, Moorage.READY)
                ? Optional.empty()
                : StatusConditions.find(conditions, Moorage.READY)
                        // The Secret of a former user of this name waits for the garbage collector.
                        .filter(ready -> !Reason.SECRET_NOT_OURS.is(ready.getReason()))
                        .map(ready -> passOn(ready, "the " + part + " is not ready"))
                        .or(() -> Optional.of(CREATING));
    }

    private static Explanation passOn(Condition condition, String state) {
        Reason reason = Reason.of(condition.getReason());
        return new Explanation(reason, state + ". " + reason.description() + " If this lasts, ask an administrator");
    }

    BucketClaimStatus status(Instant now) {
        Optional<Explanation> obstacle =
                findObstacle().or(() -> Optional.of(CREATING).filter(any -> !hasSecret));
        Explanation works = new Explanation(
                Reason.KEYS_IN_SECRET, "Secret " + claim.getMetadata().getName() + " gives access to the bucket");
        StatusConditions conditions = new StatusConditions(
                        claim.getStatus() == null ? null : claim.getStatus().conditions(),
                        claim.getMetadata().getGeneration(),
                        now)
                .set(Moorage.READY, obstacle.isEmpty(), obstacle.orElse(works));
        Optional<Explanation> pending = Optional.ofNullable(refusal)
                .or(() -> unmet.stream().findFirst())
                .or(() -> obstacle)
                .or(this::findChange);
        conditions.summarize(pending, FINAL_REASONS);
        if (pending.isEmpty()) {
            findRemark().ifPresent(conditions::setSettled);
        }
        Optional<Volume> bucket = Optional.ofNullable(volume);
        return new BucketClaimStatus(
                claim.getMetadata().getGeneration(),
                conditions.list(),
                bucket.map(each -> each.getMetadata().getName()).orElse(null),
                bucket.map(PromisedSpace::grantedBytes)
                        .filter(bytes -> bytes > 0)
                        .map(ByteSize::formatQuantity)
                        .orElse(null),
                bucket.map(Volume::getStatus)
                        .filter(status -> status.logicalBytes() != null)
                        .map(status -> status.logicalBytes() + Objects.requireNonNullElse(status.noncurrentBytes(), 0L))
                        .map(ByteSize::formatQuantity)
                        .orElse(null),
                secretUid,
                share);
    }

    /** Returns a change of a working claim that is not in effect yet. */
    private Optional<Explanation> findChange() {
        Volume bucket = Objects.requireNonNull(volume);
        StorageUser key = Objects.requireNonNull(user);
        if (!isObserved(bucket, bucket.getStatus().observedGeneration())
                || !isObserved(key, key.getStatus().observedGeneration())) {
            return Optional.of(
                    new Explanation(Reason.UPDATING, "the settings of the bucket or its key are being changed"));
        }
        return bucket.getStatus().conditions().stream()
                .filter(condition ->
                        Set.of(Moorage.RECONCILING, Moorage.STALLED).contains(condition.getType())
                                && "True".equals(condition.getStatus()))
                .findFirst()
                .map(condition -> passOn(condition, "the settings of the bucket are not in effect"));
    }

    private static boolean isObserved(HasMetadata resource, Long observedGeneration) {
        return Objects.equals(resource.getMetadata().getGeneration(), observedGeneration);
    }

    /** Returns what the team should know about a claim for which deployment tools must neither wait nor fail. */
    private Optional<Explanation> findRemark() {
        Volume bucket = Objects.requireNonNull(volume);
        long size = PromisedSpace.bytes(bucket.getSpec().size());
        return StatusConditions.find(bucket.getStatus().conditions(), Moorage.SPACE_LOW)
                .filter(low -> "True".equals(low.getStatus()))
                .map(low -> Reason.of(low.getReason()))
                .map(reason -> new Explanation(
                        reason, reason.description() + " Delete objects, or raise the size in the bucket's claim"))
                .or(() -> StatusConditions.find(
                                Objects.requireNonNull(user).getStatus().conditions(), Moorage.DEGRADED)
                        .filter(degraded -> "True".equals(degraded.getStatus()))
                        .map(degraded -> passOn(degraded, "the key works, but differs from the claim")))
                .or(() -> Optional.ofNullable(claim.getSpec().size())
                        .filter(asked -> PromisedSpace.bytes(asked) < size)
                        .map(asked -> new Explanation(
                                Reason.SIZE_KEPT,
                                "spec.size is " + asked + ", but the bucket cannot shrink, and counts with "
                                        + ByteSize.formatQuantity(size) + "; set spec.size to that value")))
                .or(() -> Optional.ofNullable(claim.getSpec().source())
                        .map(BucketClaim.ClaimSource::prefix)
                        .flatMap(KeyPrefixes::findMistakeInGrant)
                        .map(mistake ->
                                new Explanation(Reason.GRANT_MATCHES_NOTHING, "spec.source.prefix " + mistake)));
    }
}
