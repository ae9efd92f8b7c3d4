package io.moorage.api.s3.bucket;

import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.s3.auth.BucketPolicy;
import io.moorage.api.s3.auth.ImpliedVersionActions;
import io.moorage.api.s3.auth.PolicyReview;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.Bucket.Handler;
import io.moorage.api.s3.encryption.ObjectEncryption;
import io.moorage.api.s3.encryption.ObjectEncryption.BucketDefault;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlDocument;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.lifecycle.LifecycleConfiguration;
import io.moorage.api.s3.lifecycle.LifecycleDocument;
import io.moorage.api.s3.lifecycle.LifecycleEdits;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.api.volumes.VolumeSettings.Effect;
import io.moorage.crds.BucketAccessTypes.BucketWebsite;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.SiteTypes.ReplicateTo;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.tree.MountErrors;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Configuration sub-resources of buckets. Each is a field of the volume's spec, which administrators see in Kubernetes, and
 * an XML or JSON document for S3 clients. Thread-safe.
 */
public final class BucketSettings {
    private static final int MAX_DOCUMENT_BYTES = 256 * 1024;

    /** A setting that can be missing. */
    public enum Setting {
        CORS(
                S3ErrorCode.NO_SUCH_CORS_CONFIGURATION,
                bucket -> bucket.cors().map(CorsConfiguration::document),
                spec -> spec.cors(List.of())),
        ENCRYPTION(
                S3ErrorCode.SERVER_SIDE_ENCRYPTION_CONFIGURATION_NOT_FOUND,
                bucket -> Optional.ofNullable(bucket.defaultEncryption().setting())
                        .map(BucketDocuments::encryption),
                changeS3(s3 -> s3.encryption(null))),
        LIFECYCLE(
                S3ErrorCode.NO_SUCH_LIFECYCLE_CONFIGURATION,
                bucket -> bucket.lifecycle().map(LifecycleDocument::of),
                spec -> spec.lifecycle(List.of())),
        WEBSITE(
                S3ErrorCode.NO_SUCH_WEBSITE_CONFIGURATION,
                bucket -> bucket.website().map(WebsiteDocument::of),
                changeS3(s3 -> s3.website(null))),
        PUBLIC_ACCESS_BLOCK(
                S3ErrorCode.NO_SUCH_PUBLIC_ACCESS_BLOCK,
                bucket -> bucket.publicAccessBlock().map(BucketDocuments::publicAccessBlock),
                changeS3(s3 -> s3.publicAccessBlock(null))),
        TAGGING(
                S3ErrorCode.NO_SUCH_TAG_SET,
                bucket -> Optional.of(new Tags(Bucket.s3(bucket.spec()).tags()))
                        .filter(tags -> tags.size() > 0)
                        .map(Tags::document),
                changeS3(s3 -> s3.tags(Map.of())));

        private final S3ErrorCode missing;
        private final Function<Bucket, Optional<XmlDocument>> reader;
        private final Consumer<VolumeSpecBuilder> remover;

        /** @param missing error if the setting is read and there is none */
        Setting(
                S3ErrorCode missing,
                Function<Bucket, Optional<XmlDocument>> reader,
                Consumer<VolumeSpecBuilder> remover) {
            this.missing = missing;
            this.reader = reader;
            this.remover = remover;
        }
    }

    private final VolumeSettings volumes;
    private final ObjectEncryption encryption;

    public BucketSettings(VolumeSettings volumes, ObjectEncryption encryption) {
        this.volumes = volumes;
        this.encryption = encryption;
    }

    /** Returns the document of a setting, or its error if there is none. */
    public Handler get(Setting setting) {
        return (exchange, bucket) -> exchange.respond(
                200,
                setting.reader
                        .apply(bucket)
                        .orElseThrow(() -> new S3Exception(setting.missing).with("BucketName", bucket.name())));
    }

    /** Removes a setting. Removing a missing one is no error. */
    public Handler delete(Setting setting) {
        return (exchange, bucket) -> {
            change(
                    exchange,
                    bucket,
                    setting == Setting.LIFECYCLE && InternalRequest.isEdit(exchange.http())
                            ? spec -> spec.lifecycle(LifecycleEdits.withoutNamedRule(exchange, spec.lifecycle()))
                            : setting.remover,
                    setting == Setting.ENCRYPTION ? Effect.ON_STORAGE_NODES : Effect.ON_API_SERVERS);
            exchange.respond(204);
        };
    }

    /** Responds with a configuration in which nothing is set. @param root name of its root element */
    public static Handler unset(String root) {
        return (exchange, bucket) -> exchange.respond(200, BucketDocuments.empty(root));
    }

    /**
     * Accepts a configuration that asks for what every bucket does, and refuses any other. Tools that manage all settings send these.
     *
     * @param root name of its root element
     * @param defaults the only children that it may have, with their texts
     */
    public static Handler putDefault(String root, Map<String, String> defaults) {
        return (exchange, bucket) -> {
            XmlReader.read(body(exchange), root, xml -> {
                xml.children(name -> {
                    if (!defaults.containsKey(name)
                            || !defaults.get(name).equals(xml.text().trim())) {
                        throw S3Exception.notImplemented(name + " of " + root + " is not implemented; omit it.");
                    }
                });
                return root;
            });
            exchange.respond(200);
        };
    }

    private void change(S3Exchange exchange, Bucket bucket, Consumer<VolumeSpecBuilder> change) {
        change(exchange, bucket, change, Effect.ON_API_SERVERS);
    }

    private void change(S3Exchange exchange, Bucket bucket, Consumer<VolumeSpecBuilder> change, Effect effect) {
        update(exchange, bucket, spec -> changed(spec, change), effect);
    }

    private void update(S3Exchange exchange, Bucket bucket, UnaryOperator<VolumeSpec> change, Effect effect) {
        volumes.update(
                bucket.name(),
                spec -> {
                    InternalRequest.conditionOf(exchange.http(), VolumeSpec.class)
                            .ifPresent(check -> check.accept(spec));
                    VolumeSpec changed = change.apply(spec);
                    exchange.http().audit().setChanges(spec, changed);
                    return changed;
                },
                effect);
    }

    private static VolumeSpec changed(VolumeSpec spec, Consumer<VolumeSpecBuilder> change) {
        VolumeSpecBuilder changed = VolumeSpecBuilder.builder(spec);
        change.accept(changed);
        return changed.build();
    }

    private static Consumer<VolumeSpecBuilder> changeS3(Consumer<S3SettingsBuilder> change) {
        return spec -> {
            S3SettingsBuilder s3 =
                    spec.s3() == null ? S3SettingsBuilder.builder() : S3SettingsBuilder.builder(spec.s3());
            change.accept(s3);
            spec.s3(s3.build());
        };
    }

    public void getVersioning(S3Exchange exchange, Bucket bucket) {
        exchange.respond(200, BucketDocuments.versioning(bucket.spec().versioning()));
    }

    /** Responds when the storage nodes keep versions as requested. */
    public void putVersioning(S3Exchange exchange, Bucket bucket) throws IOException {
        boolean enabled = BucketDocuments.versioningEnabled(body(exchange));
        if (bucket.isMountable()) {
            // The storage nodes would refuse the setting, but the Volume would keep it until the mount ends.
            bucket.store().mounts().exclusive().findHolder("").ifPresent(holder -> {
                throw new S3Exception(
                        S3ErrorCode.INVALID_BUCKET_STATE,
                        "Versioning makes mounts read-only, and " + MountErrors.describeHolder(holder));
            });
        }
        update(
                exchange,
                bucket,
                spec -> {
                    if (!enabled
                            && spec.objectLock() != null
                            && spec.objectLock().enabled()) {
                        throw new S3Exception(
                                S3ErrorCode.INVALID_BUCKET_STATE,
                                "An Object Lock configuration is present on this bucket, so the versioning state cannot be"
                                        + " changed.");
                    }
                    return VolumeSpecBuilder.builder(spec)
                            .versioning(enabled ? Versioning.ENABLED : Versioning.SUSPENDED)
                            .build();
                },
                Effect.ON_STORAGE_NODES);
        exchange.respond(200);
    }

    public void putTagging(S3Exchange exchange, Bucket bucket) throws IOException {
        Tags tags = Tags.read(body(exchange), Tags.MAX_OF_BUCKET);
        change(exchange, bucket, changeS3(s3 -> s3.tags(tags.tags())));
        exchange.respond(204);
    }

    public void putCors(S3Exchange exchange, Bucket bucket) throws IOException {
        CorsConfiguration cors = CorsConfiguration.read(body(exchange));
        change(exchange, bucket, spec -> spec.cors(cors.rules()));
        exchange.respond(200);
    }

    public void putLifecycle(S3Exchange exchange, Bucket bucket) throws IOException {
        String minimum =
                exchange.header(LifecycleConfiguration.MINIMUM_SIZE).orElse(LifecycleEvaluation.MINIMUM_FOR_ALL);
        LifecycleConfiguration lifecycle =
                LifecycleDocument.read(body(exchange)).withMinimumSize(minimum);
        change(
                exchange,
                bucket,
                spec -> spec.lifecycle(LifecycleEdits.afterPut(exchange, spec.lifecycle(), lifecycle.rules())));
        exchange.setHeader(LifecycleConfiguration.MINIMUM_SIZE, minimum).respond(200);
    }

    public void getLifecycle(S3Exchange exchange, Bucket bucket) throws IOException {
        get(Setting.LIFECYCLE).handle(exchange, bucket);
        bucket.lifecycle()
                .flatMap(LifecycleConfiguration::minimumSize)
                .ifPresent(minimum -> exchange.setHeader(LifecycleConfiguration.MINIMUM_SIZE, minimum));
    }

    public void putWebsite(S3Exchange exchange, Bucket bucket) throws IOException {
        BucketWebsite website = WebsiteDocument.read(body(exchange));
        change(exchange, bucket, changeS3(s3 -> s3.website(website)));
        exchange.respond(200);
    }

    public void putPublicAccessBlock(S3Exchange exchange, Bucket bucket) throws IOException {
        PublicAccessBlock block = BucketDocuments.publicAccessBlock(body(exchange));
        change(exchange, bucket, changeS3(s3 -> s3.publicAccessBlock(block)));
        exchange.respond(200);
    }

    public void getObjectLock(S3Exchange exchange, Bucket bucket) {
        ObjectLocking lock =
                bucket.objectLock().orElseThrow(() -> new S3Exception(S3ErrorCode.OBJECT_LOCK_CONFIGURATION_NOT_FOUND));
        exchange.respond(200, ObjectLockConfiguration.document(lock));
    }

    public void putObjectLock(S3Exchange exchange, Bucket bucket) throws IOException {
        ObjectLocking lock = ObjectLockConfiguration.read(body(exchange));
        update(
                exchange,
                bucket,
                spec -> {
                    if (spec.versioning() != Versioning.ENABLED) {
                        throw new S3Exception(
                                S3ErrorCode.INVALID_BUCKET_STATE,
                                "Versioning must be 'Enabled' on the bucket to apply Object Lock");
                    }
                    return VolumeSpecBuilder.builder(spec).objectLock(lock).build();
                },
                Effect.ON_STORAGE_NODES);
        exchange.respond(200);
    }

    public void putEncryption(S3Exchange exchange, Bucket bucket) throws IOException {
        DefaultEncryption setting = BucketDocuments.encryption(body(exchange));
        encryption.checkKey(
                new BucketDefault(setting, bucket.defaultEncryption().isVolumeEncrypted()));
        change(exchange, bucket, changeS3(s3 -> s3.encryption(setting)), Effect.ON_STORAGE_NODES);
        exchange.respond(200);
    }

    public void getReplication(S3Exchange exchange, Bucket bucket) {
        ReplicateTo target = bucket.spec().replicateTo();
        if (target == null) {
            throw new S3Exception(S3ErrorCode.REPLICATION_CONFIGURATION_NOT_FOUND).with("BucketName", bucket.name());
        }
        exchange.respond(200, ReplicationDocument.of(target, bucket.name()));
    }

    public void putReplication(S3Exchange exchange, Bucket bucket) throws IOException {
        checkMayUseSites(exchange);
        try {
            exchange.http().authorizer().checkReadsAll(bucket.name(), "");
        } catch (Problem e) {
            throw new S3Exception(S3ErrorCode.ACCESS_DENIED, e.getMessage());
        }
        ReplicateTo target = ReplicationDocument.read(body(exchange));
        change(exchange, bucket, spec -> {
            // S3's document lacks the other fields.
            ReplicateTo former = Objects.requireNonNullElse(spec.replicateTo(), target);
            spec.replicateTo(
                    new ReplicateTo(target.site(), target.volume(), former.allowMassDeletion(), former.maxLag()));
        });
        exchange.respond(200);
    }

    public void deleteReplication(S3Exchange exchange, Bucket bucket) {
        checkMayUseSites(exchange);
        change(exchange, bucket, spec -> spec.replicateTo(null));
        exchange.respond(204);
    }

    /** Replication writes with the credentials of a site, which reach beyond this bucket. AWS demands iam:PassRole for that. */
    private static void checkMayUseSites(S3Exchange exchange) {
        try {
            exchange.http().authorizer().check(ClusterRole.ADMIN);
        } catch (Problem e) {
            throw new S3Exception(S3ErrorCode.ACCESS_DENIED, e.getMessage());
        }
    }

    public void getRequestPayment(S3Exchange exchange, Bucket bucket) {
        exchange.respond(200, BucketDocuments.requestPayment());
    }

    public void getPolicy(S3Exchange exchange, Bucket bucket) {
        if (!bucket.hasPolicy()) {
            throw noPolicy(bucket);
        }
        exchange.respond(200, "application/json", bucket.spec().policy());
    }

    private static S3Exception noPolicy(Bucket bucket) {
        return new S3Exception(S3ErrorCode.NO_SUCH_BUCKET_POLICY).with("BucketName", bucket.name());
    }

    public void putPolicy(S3Exchange exchange, Bucket bucket) throws IOException {
        String json;
        try {
            json = UserText.decode(exchange.document(BucketPolicy.MAX_BYTES), "The policy");
        } catch (UserText.NotTextException e) {
            throw new S3Exception(S3ErrorCode.MALFORMED_POLICY, e.getMessage());
        }
        BucketPolicy policy = BucketPolicy.parse(json, bucket.name());
        PolicyReview.checkCanMatch(policy);
        if (policy.isPublic() && bucket.blocks(PublicAccessBlock::blockPublicPolicy)) {
            throw S3Exception.denied(
                    "BlockPublicPolicy",
                    "The policy allows public access, which BlockPublicPolicy of the bucket or of the cluster forbids.");
        }
        Optional<String> stored = ImpliedVersionActions.withoutOrphans(json);
        change(exchange, bucket, spec -> spec.policy(stored.orElse(null)));
        exchange.respond(204);
    }

    public void deletePolicy(S3Exchange exchange, Bucket bucket) {
        change(exchange, bucket, spec -> spec.policy(null));
        exchange.respond(204);
    }

    public void getPolicyStatus(S3Exchange exchange, Bucket bucket) {
        boolean isPublic = Acl.of(bucket).isPublic()
                || bucket.hasPolicy()
                        && BucketPolicy.parse(bucket.spec().policy(), bucket.name())
                                .isPublic();
        exchange.respond(200, BucketDocuments.policyStatus(isPublic));
    }

    private static InputStream body(S3Exchange exchange) throws IOException {
        return new ByteArrayInputStream(exchange.document(MAX_DOCUMENT_BYTES));
    }
}
