package io.moorage.operator.claim;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeSpec;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.moorage.crds.ApiSpec;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.BucketClaim.ClaimSource;
import io.moorage.crds.BucketClaim.SourceKind;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds or creates the Volume of a claim, and keeps it in step with the claim. Every method can be repeated. Thread-safe. */
@NullMarked
final class ClaimedBuckets {
    /** The size does not count names and metadata, of which an entry may have 25 KiB. This is also the default inode ratio of ext4. */
    private static final long BYTES_PER_ENTRY = 16 * 1024;

    private static final long MIN_ENTRIES = 1000;

    private final KubernetesClient kubernetes;
    private final ClaimCaches caches;
    private final ClaimAdmission admission;
    private final ClaimRelease release;
    private final EventRecorder events;

    ClaimedBuckets(
            KubernetesClient kubernetes,
            ClaimCaches caches,
            ClaimAdmission admission,
            ClaimRelease release,
            EventRecorder events) {
        this.kubernetes = kubernetes;
        this.caches = caches;
        this.admission = admission;
        this.release = release;
        this.events = events;
    }

    /** @param unmet receives the wishes that are refused although the claim has its bucket */
    Volume provide(BucketClaim claim, ClaimPermit permit, List<Explanation> unmet) throws ClaimRefusedException {
        ClaimSource source = claim.getSpec().source();
        if (source != null) {
            return findSource(source, permit);
        }
        Optional<Volume> cached = choose(permit.mark(claim).bucketNames(), name -> caches.volume(permit, name));
        if (cached.isPresent()) {
            checkOwns(cached.get(), claim, permit);
        }
        Volume volume = cached.isEmpty()
                ? admission.admit(claim, permit, ledger -> create(claim, permit, ledger))
                : cached.get();
        if (!ClaimMark.claimUid(volume).equals(claim.getMetadata().getUid())) {
            volume = admission.confirm(claim, permit, () -> bindKept(claim, permit));
        }
        volume = follow(volume, claim, permit, unmet);
        volume = ClaimedSettings.follow(volume, claim, permit, release, unmet);
        if (bytes(claim) <= PromisedSpace.bytes(volume.getSpec().size())) {
            return volume;
        }
        Volume smaller = volume;
        try {
            return admission.admit(claim, permit, ledger -> enlarge(smaller, claim));
        } catch (ClaimRefusedException e) {
            unmet.add(e.why());
            return smaller;
        }
    }

    /** Returns the Volume with the first of a bucket's names that has one. */
    private static Optional<Volume> choose(List<String> names, Function<String, Optional<Volume>> lookUp) {
        return names.stream().flatMap(name -> lookUp.apply(name).stream()).findFirst();
    }

    private Volume findSource(ClaimSource source, ClaimPermit permit) throws ClaimRefusedException {
        boolean isBucket = source.kind() == SourceKind.BUCKET_CLAIM;
        Optional<Volume> found = isBucket
                ? choose(ClaimMark.bucketNames(permit.namespace(), source.name()), name -> caches.volume(permit, name))
                        .filter(volume -> !ClaimMark.claimUid(volume).isEmpty())
                        .filter(volume -> ClaimMark.of(volume)
                                .filter(mark -> permit.owns(mark) && mark.name().equals(source.name()))
                                .isPresent())
                : caches.volumesMountedBy(permit.namespace(), source.name()).stream()
                        .filter(volume -> isProvisionedFor(volume, source.name(), permit))
                        .findFirst();
        return found.filter(volume -> isInCluster(volume, permit))
                .orElseThrow(
                        () -> new ClaimRefusedException(
                                Reason.SOURCE_NOT_BOUND,
                                "spec.source names " + (isBucket ? "BucketClaim " : "PersistentVolumeClaim ")
                                        + source.name() + " of namespace " + permit.namespace()
                                        + ", which does not exist, or has no volume of its own in this StorageCluster; create it, or name another claim"));
    }

    /** A PersistentVolume that an administrator has written may give only a directory, a snapshot, or the right to read. */
    private boolean isProvisionedFor(Volume volume, String claim, ClaimPermit permit) {
        String name = volume.getMetadata().getName();
        PersistentVolume persistent = CustomResources.labels(volume).containsKey(VolumeMarks.CSI_DRIVER)
                ? kubernetes.persistentVolumes().withName(name).get()
                : null;
        if (persistent == null || persistent.getStatus() == null) {
            return false;
        }
        PersistentVolumeSpec spec = persistent.getSpec();
        return "Bound".equals(persistent.getStatus().getPhase())
                && spec.getClaimRef() != null
                && permit.namespace().equals(spec.getClaimRef().getNamespace())
                && claim.equals(spec.getClaimRef().getName())
                && spec.getCsi() != null
                && (permit.clusterNamespace() + "/" + name).equals(spec.getCsi().getVolumeHandle())
                && !Boolean.TRUE.equals(spec.getCsi().getReadOnly());
    }

    private static boolean isInCluster(Volume volume, ClaimPermit permit) {
        return permit.clusterNamespace().equals(volume.getMetadata().getNamespace())
                && permit.clusterRef().equals(volume.getSpec().clusterRef());
    }

    private static void checkOwns(Volume volume, BucketClaim claim, ClaimPermit permit) throws ClaimRefusedException {
        if (!isInCluster(volume, permit)
                || ClaimMark.of(volume)
                        .filter(mark -> permit.owns(mark) && mark.names(claim))
                        .isEmpty()) {
            throw ClaimAdmission.nameTaken(volume.getMetadata().getName());
        }
    }

    private @Nullable Volume read(BucketClaim claim, ClaimPermit permit) throws ClaimRefusedException {
        var volumes = kubernetes.resources(Volume.class).inNamespace(permit.clusterNamespace());
        Volume volume = choose(
                        permit.mark(claim).bucketNames(),
                        name -> Optional.ofNullable(volumes.withName(name).get()))
                .orElse(null);
        if (volume != null) {
            checkOwns(volume, claim, permit);
        }
        return volume;
    }

    private Volume create(BucketClaim claim, ClaimPermit permit, NamespaceLedger ledger) throws ClaimRefusedException {
        Volume present = read(claim, permit);
        if (present != null) {
            return present;
        }
        String name = ledger.bucketName(claim);
        if (ledger.hasForeignData(name)) {
            throw ClaimAdmission.nameTaken(name);
        }
        VolumeSpecBuilder spec;
        try {
            spec = permit.volumeSpec();
        } catch (IOException e) {
            throw invalidRule(permit, e);
        }
        ClaimMark mark = permit.mark(claim);
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withNamespace(permit.clusterNamespace())
                .withName(name)
                .addToLabels(mark.labels())
                .addToAnnotations(mark.annotations(claim))
                .addToAnnotations(VolumeMarks.CHOSEN_SETTINGS, "deletionPolicy")
                .build());
        volume.setSpec(spec.size(claim.getSpec().size())
                .maxEntries(Objects.requireNonNullElse(spec.maxEntries(), maxEntries(bytes(claim))))
                .deletionPolicy(claim.getSpec().deletionPolicy())
                .build());
        try {
            return kubernetes.resource(volume).create();
        } catch (KubernetesClientException e) {
            if (e.getCode() == ClaimSecret.HTTP_INVALID) {
                throw invalidRule(permit, e);
            }
            throw e;
        }
    }

    private ClaimRefusedException invalidRule(ClaimPermit permit, Exception cause) {
        events.warning(permit.cluster(), Reason.INVALID_VOLUME_SPEC, Reasons.of(cause));
        return new ClaimRefusedException(
                Reason.INVALID_VOLUME_SPEC,
                "the StorageCluster has a mistake in the volumeSpec for this namespace; ask an administrator,"
                        + " who finds it in the events of the StorageCluster");
    }

    private Volume bindKept(BucketClaim claim, ClaimPermit permit) throws ClaimRefusedException {
        Volume volume = read(claim, permit);
        if (volume == null) {
            throw ClaimAdmission.postponed();
        }
        ObjectNode patch = JSON.createObjectNode();
        permit.mark(claim).annotations(claim).forEach(patch.withObject("/metadata/annotations")::put);
        permit.mark(claim).labels().forEach(patch.withObject("/metadata/labels")::put);
        patch.withObject("/spec")
                .set("deletionPolicy", JSON.valueToTree(claim.getSpec().deletionPolicy()));
        return release.patch(volume, patch);
    }

    /** Applies everything but the size. It keeps the statements that an administrator has written into the policy. */
    private Volume follow(Volume volume, BucketClaim claim, ClaimPermit permit, List<Explanation> unmet) {
        boolean isPublic = claim.getSpec().publicRead() && mayBePublic(volume, permit);
        if (claim.getSpec().publicRead() && !isPublic) {
            unmet.add(
                    new Explanation(
                            Reason.PUBLIC_NOT_ALLOWED,
                            "spec.publicRead is true, but the StorageCluster does not allow that for this bucket; set it to"
                                    + " false, or ask an administrator for allowPublicRead, and for a policy of the bucket without another Allow"));
        }
        Map<String, @Nullable Object> spec = new HashMap<>();
        if (isPublic != PublicPolicy.isIn(volume)) {
            spec.put("policy", isPublic ? PublicPolicy.with(volume) : PublicPolicy.without(volume));
        }
        if (volume.getSpec().deletionPolicy() != claim.getSpec().deletionPolicy()) {
            spec.put("deletionPolicy", claim.getSpec().deletionPolicy());
        }
        if (spec.isEmpty() && !ClaimMark.isWithdrawn(volume)) {
            return volume;
        }
        ObjectNode patch = JSON.createObjectNode().set("spec", JSON.valueToTree(spec));
        patch.withObject("/metadata/annotations").putNull(ClaimMark.WITHDRAWN);
        return release.patch(volume, patch);
    }

    private static boolean mayBePublic(Volume volume, ClaimPermit permit) {
        boolean isBlocked = Optional.ofNullable(permit.cluster().getSpec().api().s3())
                        .map(ApiSpec.ApiS3::blockPublicAccess)
                        .orElse(false)
                || Optional.ofNullable(volume.getSpec().s3())
                        .map(S3Settings::publicAccessBlock)
                        .filter(block -> block.restrictPublicBuckets() || block.blockPublicPolicy())
                        .isPresent();
        return Boolean.TRUE.equals(permit.rule().allowPublicRead())
                && !isBlocked
                && (PublicPolicy.isIn(volume) || PublicPolicy.mayBeAddedTo(volume));
    }

    private Volume enlarge(Volume volume, BucketClaim claim) {
        ObjectNode patch = JSON.createObjectNode();
        patch.withObject("/spec").put("size", String.valueOf(claim.getSpec().size()));
        Long derived = maxEntries(PromisedSpace.bytes(volume.getSpec().size()));
        if (derived.equals(volume.getSpec().maxEntries())) {
            patch.withObject("/spec").put("maxEntries", maxEntries(bytes(claim)));
        }
        return release.patch(volume, patch);
    }

    private static long maxEntries(long bytes) {
        return Math.max(MIN_ENTRIES, bytes / BYTES_PER_ENTRY);
    }

    private static long bytes(BucketClaim claim) {
        return PromisedSpace.bytes(claim.getSpec().size());
    }
}
