package io.moorage.api.s3.bucket;

import com.google.common.base.Suppliers;
import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.errors.Problem;
import io.moorage.api.history.SnapshotPath;
import io.moorage.api.s3.auth.BucketPolicy;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.encryption.ObjectEncryption.BucketDefault;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.lifecycle.LifecycleConfiguration;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.api.volumes.VolumeSettings.DescribedVolume;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.BucketAccessTypes.BucketAcls;
import io.moorage.crds.BucketAccessTypes.BucketWebsite;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.Moorage;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.SiteTypes.ReplicateTo;
import io.moorage.crds.VolumeSpec;
import io.moorage.protocol.v1.ExpiryRule;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A volume as S3 sees it: an object is the entry of the same key. Has the settings of one moment. Thread-safe. */
public final class Bucket {
    private static final S3Settings NONE = S3SettingsBuilder.builder().build();

    /** Serves one operation on a bucket or on an object in it. */
    public interface Handler {
        void handle(S3Exchange exchange, Bucket bucket) throws IOException;
    }

    private final DescribedVolume volume;
    private final VolumeAccess volumes;
    private final Predicate<DescribedVolume> isReplaced;
    private final Predicate<String> isBucketSite;
    private final Function<String, Instant> nameReusedAt;
    private final CallOptions options;
    private final ApiConfig.S3 config;
    private final Supplier<List<ExpiryRule>> expiryRules;
    private final Supplier<Optional<BucketPolicy>> policy;

    Bucket(
            DescribedVolume volume,
            VolumeAccess volumes,
            Predicate<DescribedVolume> isReplaced,
            Predicate<String> isBucketSite,
            Function<String, Instant> nameReusedAt,
            ApiConfig.S3 config) {
        this.nameReusedAt = nameReusedAt;
        this.volume = volume;
        this.volumes = volumes;
        this.isReplaced = isReplaced;
        this.isBucketSite = isBucketSite;
        this.options = CallOptions.DEFAULT;
        this.config = config;
        this.expiryRules =
                Suppliers.memoize(() -> new LifecycleConfiguration(volume.spec().lifecycle()).expiryRules());
        this.policy = Suppliers.memoize(() -> Optional.ofNullable(spec().policy())
                .map(json -> BucketPolicy.parse(json, name()))
                .map(parsed ->
                        blocks(PublicAccessBlock::restrictPublicBuckets) ? parsed.withoutPublicStatements() : parsed));
    }

    private Bucket(Bucket original, CallOptions options) {
        this.volume = original.volume;
        this.volumes = original.volumes;
        this.isReplaced = original.isReplaced;
        this.isBucketSite = original.isBucketSite;
        this.nameReusedAt = original.nameReusedAt;
        this.options = options;
        this.config = original.config;
        this.expiryRules = original.expiryRules;
        this.policy = original.policy;
    }

    /** Returns this bucket with the consistency and deadline of a request. */
    public Bucket with(CallOptions requested) {
        return requested.equals(options) ? this : new Bucket(this, requested);
    }

    /** Consistency and deadline of calls to the storage nodes. */
    public CallOptions options() {
        return options;
    }

    public String name() {
        return volume.name();
    }

    public boolean isMountable() {
        return Boolean.TRUE.equals(spec().mountable());
    }

    Instant created() {
        return volume.created();
    }

    /** The version of the Volume resource; it changes whenever a setting does. */
    String resourceVersion() {
        return volume.resourceVersion();
    }

    VolumeSpec spec() {
        return volume.spec();
    }

    /** The settings that only S3 knows. */
    static S3Settings s3(VolumeSpec spec) {
        return spec.s3() == null ? NONE : spec.s3();
    }

    /** User who owns the volume; "" if it has no owner. */
    public String owner() {
        String owner = s3(spec()).owner();
        return owner == null ? "" : owner;
    }

    /** Opens the volume. @throws S3Exception NoSuchBucket if it was deleted in the meantime */
    public VolumeStore store() {
        VolumeStore store;
        try {
            store = volumes.store(name());
        } catch (Problem e) {
            throw missing();
        }
        // The request was authorized by these settings, which say nothing about a later volume of the same name.
        if (isReplaced.test(volume)) {
            throw missing();
        }
        return store;
    }

    private S3Exception missing() {
        return new S3Exception(S3ErrorCode.NO_SUCH_BUCKET).with("BucketName", name());
    }

    /** Finds the snapshot that a key or prefix leads into; see {@link SnapshotPath#resolve}. */
    public Optional<SnapshotPath> snapshotPath(S3Exchange exchange, String path) {
        return SnapshotPath.resolve(exchange.http().authorizer(), name(), this::store, path, options);
    }

    /** Opens records of the cluster's volume {@code system}. */
    public <T> SystemRecords<T> systemRecords(String prefix, Class<T> type) {
        return new SystemRecords<>(volumes, prefix, type);
    }

    public BucketDefault defaultEncryption() {
        return new BucketDefault(s3(spec()).encryption(), volume.isEncrypted());
    }

    /**
     * Refuses a copy that would inherit an encryption, if this volume is replicated to a bucket. That replication skips encrypted objects, and
     * neither the request nor a default of the volume has asked for one.
     *
     * @throws S3Exception InvalidRequest
     */
    public void checkMayInheritEncryption() {
        ReplicateTo target = spec().replicateTo();
        if (target != null && defaultEncryption().setting() == null && isBucketSite.test(target.site())) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST,
                    "The copy of an encrypted file is encrypted too, but spec.replicateTo of volume '" + name()
                            + "' names the S3 site '" + target.site()
                            + "', which gets no encrypted objects. Copy the file to another volume. To let that site have it"
                            + " in plain text, download and upload it, or annotate this Volume with "
                            + Moorage.ALLOW_UNENCRYPTED_COPY + "=true and run `moorage volume encrypt " + name()
                            + "`.");
        }
    }

    /** Whether responses name version ids: versioning is or was enabled. */
    public boolean isVersioned() {
        return spec().versioning() != Versioning.DISABLED;
    }

    public boolean hasPolicy() {
        return spec().policy() != null;
    }

    /**
     * The statements of the policy that the public access block leaves in effect. Parses them once.
     *
     * @throws S3Exception MalformedPolicy if an administrator wrote an invalid policy
     */
    Optional<BucketPolicy> policy() {
        return policy.get();
    }

    /** Whether a part of the public access block is on, for this bucket or for the cluster. */
    boolean blocks(Predicate<PublicAccessBlock> part) {
        return config.blockPublicAccess() || publicAccessBlock().filter(part).isPresent();
    }

    /** Empty if access control lists are off. */
    Optional<BucketAcls> acls() {
        return Optional.ofNullable(s3(spec()).acls());
    }

    /** Returns the time in ms from which on the lists of objects count for a grantee; 0 if they all do. */
    long aclsSinceMs(String grantee) {
        return Math.max(
                volume.aclsSince().toEpochMilli(), nameReusedAt.apply(grantee).toEpochMilli());
    }

    public boolean hasChangeFeed() {
        return spec().changes() == null
                || !Long.valueOf(0).equals(spec().changes().maxCount());
    }

    public Optional<BucketWebsite> website() {
        return Optional.ofNullable(s3(spec()).website());
    }

    Optional<CorsConfiguration> cors() {
        return spec().cors().isEmpty() ? Optional.empty() : Optional.of(new CorsConfiguration(spec().cors()));
    }

    /** Returns the lifecycle rules for evaluation; empty if there are none. Converts them once. */
    public Optional<LifecycleEvaluation> lifecycleEvaluation() {
        return Optional.of(expiryRules.get())
                .filter(rules -> !rules.isEmpty())
                .map(rules -> new LifecycleEvaluation(rules, Duration.ofSeconds(config.daySeconds())));
    }

    Optional<LifecycleConfiguration> lifecycle() {
        return spec().lifecycle().isEmpty()
                ? Optional.empty()
                : Optional.of(new LifecycleConfiguration(spec().lifecycle()));
    }

    /** Empty if versions cannot be locked. */
    Optional<ObjectLocking> objectLock() {
        return Optional.ofNullable(spec().objectLock()).filter(ObjectLocking::enabled);
    }

    Optional<PublicAccessBlock> publicAccessBlock() {
        return Optional.ofNullable(s3(spec()).publicAccessBlock());
    }
}
