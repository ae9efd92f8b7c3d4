package io.moorage.api.s3.bucket;

import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.bucket.BucketDocuments.CreateBucket;
import io.moorage.api.s3.http.Owner;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.client.MoorageException;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** CreateBucket, DeleteBucket, HeadBucket, ListBuckets and GetBucketLocation. Thread-safe. */
public final class BucketOperations {
    private static final int MAX_DOCUMENT_BYTES = 64 * 1024;
    private static final String FIRST_REGION = "us-east-1";
    private static final int MAX_LISTED_BUCKETS = 10_000;
    private static final int MAX_LOCATION_LENGTH = 63;

    private static final Pattern REPLICAS = Pattern.compile("replicas-([135])");

    private final ApiConfig.S3 config;
    private final ControlPlane plane;
    private final VolumeSettings settings;
    private final BucketRegistry registry;
    private final Authorization authorization;
    private final AccessControlLists acls;
    private final Consumer<String> forgetWebhooks;

    /** @param forgetWebhooks deletes the webhooks of the deleted volumes with a name */
    public BucketOperations(
            ApiConfig.S3 config,
            ControlPlane plane,
            VolumeSettings settings,
            BucketRegistry registry,
            Authorization authorization,
            AccessControlLists acls,
            Consumer<String> forgetWebhooks) {
        this.forgetWebhooks = forgetWebhooks;
        this.acls = acls;
        this.config = config;
        this.plane = plane;
        this.settings = settings;
        this.registry = registry;
        this.authorization = authorization;
    }

    /** Serves CreateBucket: creates a Volume resource, and responds when the volume can be used. */
    public void create(S3Exchange exchange) throws IOException {
        String name = exchange.target().bucket();
        if (!BucketRegistry.isValidName(name)) {
            throw new S3Exception(
                            S3ErrorCode.INVALID_BUCKET_NAME,
                            "The specified bucket is not valid: its name must have 3 to 63 of a-z, 0-9, '-' and '.', with a"
                                    + " letter or digit at both ends and beside each '.', and not look like an IP address.")
                    .with("BucketName", name);
        }

        byte[] body = exchange.document(MAX_DOCUMENT_BYTES);
        CreateBucket request =
                body.length == 0 ? CreateBucket.DEFAULT : BucketDocuments.createBucket(new ByteArrayInputStream(body));
        settings.awaitDeletionSeen(name, ControlPlane.DEFAULT_WAIT);
        boolean lock = exchange.isTrue("x-amz-bucket-object-lock-enabled");
        Optional<Bucket> ofTeam =
                registry.find(name).filter(found -> exchange.http().authorizer().admitsTeam("s3:CreateBucket", name));
        if (ofTeam.isPresent()) {
            checkRepeats(exchange, ofTeam.get(), true, request, lock);
        } else {
            create(exchange, name, request, lock);
        }
        exchange.setHeader("Location", "/" + name);
        exchange.respond(200);
    }

    private void create(S3Exchange exchange, String name, CreateBucket request, boolean lock) throws IOException {
        String owner = authorization.checkCreate(exchange, name, lock);
        int replicas = replicas(request.location());
        boolean exists = registry.find(name).isPresent();
        // The second look-up finds a bucket that another request has created and filled meanwhile.
        if (!exists && settings.hasStoredEntries(name) && registry.find(name).isEmpty()) {
            throw new S3Exception(
                            S3ErrorCode.BUCKET_ALREADY_EXISTS,
                            "The cluster keeps the data of a deleted volume '" + name
                                    + "'. Bring it back with `moorage volume create "
                                    + name + "`, discard its data with `moorage volume rm " + name
                                    + " --force`, or choose another name.")
                    .with("BucketName", name);
        }
        S3Settings s3 = acls.ofNewBucket(
                exchange,
                S3SettingsBuilder.builder()
                        .owner(owner.isEmpty() ? null : owner)
                        .locationConstraint(request.location().isEmpty() ? null : request.location())
                        .tags(request.tags().tags())
                        .build(),
                owner,
                config);
        if (exists || !create(name, replicas, s3, lock)) {
            Bucket bucket = registry.find(name).orElseThrow(() -> new S3Exception(S3ErrorCode.OPERATION_ABORTED));
            checkRepeats(
                    exchange,
                    bucket,
                    exchange.principal().is(bucket.owner()) || bucket.owner().isEmpty(),
                    request,
                    lock);
        } else {
            exchange.http().audit().setRequested(Map.of("s3", s3, "objectLock", Map.of("enabled", lock)));
        }
    }

    /** Returns false if another request has created the bucket meanwhile. */
    private boolean create(String name, int replicas, S3Settings s3, boolean lock) {
        forgetWebhooks.accept(name);
        try {
            return settings.create(
                    new VolumeRequest(
                            name,
                            replicas,
                            0,
                            0,
                            Consistency.CONSISTENCY_UNSPECIFIED,
                            Map.of(),
                            Objects.requireNonNullElse(s3.owner(), "")),
                    spec -> configure(spec, s3, lock));
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_ALREADY_EXISTS) {
                throw e;
            }
            if (registry.find(name).isEmpty()) {
                throw new S3Exception(S3ErrorCode.BUCKET_ALREADY_EXISTS, e.getMessage());
            }
            return false;
        }
    }

    private static VolumeSpec configure(VolumeSpec spec, S3Settings s3, boolean lock) {
        VolumeSpecBuilder configured = VolumeSpecBuilder.builder(spec).s3(s3);
        return lock
                ? configured
                        .versioning(Versioning.ENABLED)
                        .objectLock(new ObjectLocking(true, null))
                        .build()
                : configured.build();
    }

    /**
     * Returns if a request may succeed although its bucket exists. In us-east-1, AWS lets the owner repeat it. That changes nothing here, so
     * the bucket must have all that the request asks for.
     *
     * @throws S3Exception BucketAlreadyExists, BucketAlreadyOwnedByYou
     */
    private void checkRepeats(S3Exchange exchange, Bucket bucket, boolean isOwn, CreateBucket request, boolean lock) {
        Optional<Acl> otherAcl = acls.ofNewBucket(exchange, bucket.owner()).filter(acl -> !acl.equals(Acl.of(bucket)));
        if (!isOwn || otherAcl.filter(acl -> !acl.equals(Acl.PRIVATE)).isPresent()) {
            throw new S3Exception(S3ErrorCode.BUCKET_ALREADY_EXISTS).with("BucketName", bucket.name());
        }
        boolean differs = otherAcl.isPresent()
                || lock && bucket.objectLock().isEmpty()
                || AccessControlLists.asksForOtherOwnership(exchange, bucket)
                || !Bucket.s3(bucket.spec())
                        .tags()
                        .entrySet()
                        .containsAll(request.tags().tags().entrySet());
        if (differs
                || !config.region().equals(FIRST_REGION)
                || !request.location().isEmpty() && !request.location().equals(FIRST_REGION)) {
            throw new S3Exception(S3ErrorCode.BUCKET_ALREADY_OWNED_BY_YOU).with("BucketName", bucket.name());
        }
        settings.awaitUsable(bucket.name());
    }

    /**
     * The replication factor that a LocationConstraint names; 0 for a region: the cluster's default.
     *
     * @throws S3Exception InvalidLocationConstraint
     */
    private int replicas(String location) {
        if (!location.startsWith("replicas-") && location.length() <= MAX_LOCATION_LENGTH) {
            return 0;
        }
        Matcher matcher = REPLICAS.matcher(location);
        if (!matcher.matches()) {
            throw invalidLocation(
                    location,
                    "it must be a region of at most 63 characters, or replicas-1, replicas-3 or replicas-5 for the number of"
                            + " storage nodes that store the data.");
        }
        int replicas = Integer.parseInt(matcher.group(1));
        Set<Integer> offered = settings.replicationFactors();
        if (!offered.isEmpty() && !offered.contains(replicas)) {
            throw invalidLocation(
                    location,
                    "the cluster stores data on this many storage nodes: " + offered + "; choose one of them.");
        }
        return replicas;
    }

    private static S3Exception invalidLocation(String location, String remedy) {
        return new S3Exception(
                        S3ErrorCode.INVALID_LOCATION_CONSTRAINT,
                        "The specified location-constraint is not valid: " + remedy)
                .with("LocationConstraint", location);
    }

    /**
     * Serves DeleteBucket. Noncurrent versions and delete markers count as content, incomplete uploads do not. When an object is
     * written at the same time, either the write or the deletion fails.
     */
    public void delete(S3Exchange exchange, Bucket bucket) {
        try {
            plane.deleteVolume(bucket.name(), false);
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_LOCKED) {
                throw S3Exception.denied(RequestOutcome.OBJECT_LOCK, "Access Denied because " + e.getMessage());
            }
            throw e.code() == ErrorCode.ERROR_CODE_NOT_EMPTY
                    ? new S3Exception(S3ErrorCode.BUCKET_NOT_EMPTY).with("BucketName", bucket.name())
                    : e;
        }
        exchange.respond(204);
    }

    public void head(S3Exchange exchange, Bucket bucket) {
        exchange.setHeader("x-amz-bucket-region", config.region());
        exchange.respond(200);
    }

    public void location(S3Exchange exchange, Bucket bucket) {
        String location = Bucket.s3(bucket.spec()).locationConstraint();
        exchange.respond(
                200, BucketDocuments.location(location == null || location.equals(FIRST_REGION) ? "" : location));
    }

    /** Serves ListBuckets with the buckets that the caller may see. */
    public void list(S3Exchange exchange) {
        authorization.checkListBuckets(exchange);
        Optional<String> region = exchange.query("bucket-region");
        int max = exchange.head()
                .query()
                .integer("max-buckets", 1, MAX_LISTED_BUCKETS)
                .orElse(MAX_LISTED_BUCKETS);
        String prefix = exchange.query("prefix").orElse("");
        String after = exchange.query("continuation-token").orElse("");
        List<Bucket> page = registry.all().stream()
                .filter(bucket ->
                        bucket.name().startsWith(prefix) && bucket.name().compareTo(after) > 0)
                .filter(bucket -> authorization.isListed(exchange, bucket))
                .filter(bucket -> region.isEmpty()
                        || region.get()
                                .equals(Objects.requireNonNullElse(
                                        Bucket.s3(bucket.spec()).locationConstraint(), config.region())))
                .limit(max + 1L)
                .toList();
        boolean more = page.size() > max;
        List<Bucket> listed = more ? page.subList(0, max) : page;
        Optional<String> next = more ? Optional.of(listed.get(max - 1).name()) : Optional.empty();
        exchange.respond(
                200, BucketDocuments.buckets(Owner.of(exchange.principal().name()), listed, prefix, next));
    }
}
