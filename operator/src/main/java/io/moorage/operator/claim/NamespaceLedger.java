package io.moorage.operator.claim;

import com.google.common.math.LongMath;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.KeptBucket;
import io.moorage.crds.BucketClaim.NamespaceShare;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.operator.volume.StoredVolumes.StoredVolume;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.errors.Reason;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * What one namespace holds of one StorageCluster, and whether a further claim fits its limits.
 *
 * <p>A bucket with a Volume counts with its size, or with its data if that is more. The data of a deleted Volume counts until the storage
 * nodes have dropped it: otherwise a team could fill, delete and claim buckets without end. A limit refuses only what adds to the sum, so
 * a namespace above a lowered limit keeps its claims, and can claim a kept bucket to empty it.
 */
@NullMarked
final class NamespaceLedger {
    private static final int MAX_LISTED = 100;
    private static final int MAX_NAMED = 5;

    private record Bucket(long bytes, boolean isKept, boolean expires) {}

    private final ClaimPermit permit;
    private final List<StoredVolume> stored;

    /** By the name of the claim. */
    private final Map<String, Bucket> buckets = new TreeMap<>();

    /** Names of the admitted claims that have a source. */
    private final Set<String> accesses = new HashSet<>();

    /** The lists may also contain what belongs to others. */
    NamespaceLedger(ClaimPermit permit, List<Volume> volumes, List<StorageUser> users, List<StoredVolume> stored) {
        this.permit = permit;
        this.stored = stored;
        for (StoredVolume volume : stored) {
            ClaimMark.parse(volume.claimedBy())
                    .filter(permit::owns)
                    .ifPresent(
                            mark -> buckets.put(mark.name(), new Bucket(volume.heldBytes(), true, volume.expires())));
        }
        for (Volume volume : volumes) {
            ClaimMark.of(volume)
                    .filter(mark -> permit.owns(mark)
                            && permit.clusterRef().equals(volume.getSpec().clusterRef()))
                    .ifPresent(mark -> buckets.put(
                            mark.name(),
                            new Bucket(
                                    Math.max(
                                            bytes(mark.name()),
                                            PromisedSpace.bytes(volume.getSpec().size())),
                                    ClaimMark.claimUid(volume).isEmpty(),
                                    false)));
        }
        for (StorageUser user : users) {
            ClaimMark.of(user)
                    .filter(mark -> permit.owns(mark)
                            && permit.clusterRef().equals(user.getSpec().clusterRef())
                            && user.getSpec().grants().stream()
                                    .noneMatch(grant -> mark.bucketNames().contains(grant.volume())))
                    .ifPresent(mark -> accesses.add(mark.name()));
        }
    }

    /** Returns the name for a new Volume of the claim: the one under which data is stored, if there is any. */
    String bucketName(BucketClaim claim) {
        List<String> names = permit.mark(claim).bucketNames();
        return names.stream()
                .filter(name -> stored.stream().anyMatch(volume -> volume.name().equals(name)))
                .findFirst()
                .orElse(names.getFirst());
    }

    /** Whether a new Volume of this name would adopt data that is not the namespace's. */
    boolean hasForeignData(String bucket) {
        return stored.stream()
                .anyMatch(volume -> volume.name().equals(bucket)
                        && ClaimMark.parse(volume.claimedBy())
                                .filter(permit::owns)
                                .isEmpty());
    }

    /** @throws ClaimRefusedException LimitExceeded */
    void checkFits(BucketClaim claim) throws ClaimRefusedException {
        String name = claim.getMetadata().getName();
        boolean isCounted = claim.getSpec().source() == null ? buckets.containsKey(name) : accesses.contains(name);
        if (!isCounted && count() >= permit.rule().maxClaims()) {
            throw exceeded("namespace " + permit.namespace() + " has " + count()
                    + " claims and kept buckets, and may have " + permit.rule().maxClaims() + "; delete one");
        }
        long size = PromisedSpace.bytes(claim.getSpec().size());
        long others = totalBytes() - bytes(name);
        if (size > bytes(name) && size > maxBytes() - others) {
            throw exceeded("spec.size is " + ByteSize.formatQuantity(size) + ", but namespace " + permit.namespace()
                    + " may have " + ByteSize.formatQuantity(maxBytes()) + " in all, and its other buckets have "
                    + ByteSize.formatQuantity(others) + "; lower spec.size, delete a bucket");
        }
    }

    private ClaimRefusedException exceeded(String message) {
        String kept = kept().stream()
                .limit(MAX_NAMED)
                .map(bucket -> bucket.claim() + " (" + bucket.size() + ")")
                .collect(Collectors.joining(", "));
        return new ClaimRefusedException(
                Reason.LIMIT_EXCEEDED,
                message + ", or ask an administrator for a higher limit"
                        + (kept.isEmpty()
                                ? ""
                                : ". The buckets of these deleted claims still count: " + kept
                                        + ". To free one, claim it again with deletionPolicy Delete, empty it, and delete the claim"));
    }

    NamespaceShare share() {
        return new NamespaceShare(
                ByteSize.formatQuantity(totalBytes()),
                ByteSize.formatQuantity(maxBytes()),
                count(),
                permit.rule().maxClaims(),
                kept());
    }

    private List<KeptBucket> kept() {
        return buckets.entrySet().stream()
                .filter(bucket -> bucket.getValue().isKept())
                .limit(MAX_LISTED)
                .map(bucket -> new KeptBucket(
                        bucket.getKey(),
                        ByteSize.formatQuantity(bucket.getValue().bytes()),
                        bucket.getValue().expires()))
                .toList();
    }

    private int count() {
        return buckets.size() + accesses.size();
    }

    private long bytes(String claim) {
        return Optional.ofNullable(buckets.get(claim)).map(Bucket::bytes).orElse(0L);
    }

    private long totalBytes() {
        return buckets.values().stream().mapToLong(Bucket::bytes).reduce(0, LongMath::saturatedAdd);
    }

    private long maxBytes() {
        return PromisedSpace.bytes(permit.rule().maxSize());
    }
}
