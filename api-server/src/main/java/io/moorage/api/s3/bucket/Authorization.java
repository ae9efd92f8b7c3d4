package io.moorage.api.s3.bucket;

import io.moorage.api.errors.Problem;
import io.moorage.api.history.SnapshotPath;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.http.Owner;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.client.MoorageException;
import io.moorage.crds.BucketAccessTypes.AclPermission;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks the rights for S3 operations: asks the {@link Authorizer}, which all front ends share. What is particular to S3:
 *
 * <ol>
 *   <li>A request may name the owner that it expects.
 *   <li>A caller who may list a key learns that it is missing, even without the right to read it.
 *   <li>An action may differ for a version: s3:GetObjectVersion.
 *   <li>Locking a new version, and ignoring GOVERNANCE retention, need permissions of their own.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class Authorization {
    private static final Permission GET_OBJECT = new Permission("s3:GetObject[Version]", Access.READ_ONLY);
    private static final Permission DELETE_OBJECT = new Permission("s3:DeleteObject[Version]", Access.READ_WRITE);
    private static final Permission BYPASS_GOVERNANCE = new Permission("s3:BypassGovernanceRetention", Access.ADMIN);
    private static final String BYPASS_GOVERNANCE_HEADER = "x-amz-bypass-governance-retention";
    private static final Permission PUT_RETENTION = new Permission("s3:PutObjectRetention", Access.READ_WRITE);
    private static final Permission PUT_LEGAL_HOLD = new Permission("s3:PutObjectLegalHold", Access.READ_WRITE);
    private static final String EXPECTED_OWNER = "x-amz-expected-bucket-owner";
    private static final String HIDDEN = "no grant shows the volume";

    private final BucketRegistry registry;

    public Authorization(BucketRegistry registry) {
        this.registry = registry;
    }

    /**
     * Finds a bucket that a request names.
     *
     * @throws S3Exception NoSuchBucket; AccessDenied for callers who may not know whether the bucket exists
     */
    public Bucket require(S3Exchange exchange, String bucket) {
        return registry.find(bucket)
                .filter(found -> found.hasPolicy() || found.acls().isPresent() || isVisible(exchange, found))
                .orElseThrow(() -> missing(exchange, bucket));
    }

    private S3Exception missing(S3Exchange exchange, String bucket) {
        Authorizer authorizer = exchange.http().authorizer();
        return authorizer.knows(bucket)
                        || authorizer.mayOwn(bucket) && registry.find(bucket).isEmpty()
                ? new S3Exception(S3ErrorCode.NO_SUCH_BUCKET).with("BucketName", bucket)
                : denied(HIDDEN);
    }

    /** Like {@link #require}, for a request whose body is read before its keys are checked: the lists of objects do not count. */
    public Bucket requireForEachKey(S3Exchange exchange, String name) {
        Bucket bucket = require(exchange, name);
        if (!bucket.hasPolicy()
                && !isVisible(exchange, bucket)
                && BucketPolicies.inEffect(bucket)
                        .holders(AclPermission.WRITE)
                        .noneMatch(grantee -> Acl.includes(grantee, exchange.principal()))) {
            throw denied(HIDDEN);
        }
        return bucket;
    }

    /** Finds the bucket of a form, whose credentials are still unread. @throws S3Exception AccessDenied */
    public Bucket requireForForm(String bucket) {
        return registry.find(bucket).orElseThrow(() -> denied("the volume does not exist"));
    }

    /** Checks a request for what it addresses. @throws S3Exception AccessDenied */
    public void check(S3Exchange exchange, Bucket bucket, Permission permission) {
        checkOwner(exchange, bucket, EXPECTED_OWNER);
        check(exchange, bucket, exchange.key(), permission, exchange.versionId());
        if (permission.action().endsWith("Attributes")) {
            // As with AWS, checksums also need the right to read the object.
            check(exchange, bucket, exchange.key(), GET_OBJECT, exchange.versionId());
        }
        if (permission.equals(Permission.WRITE)) {
            if (exchange.headers().has("x-amz-object-lock-mode")) {
                check(exchange, bucket, exchange.key(), PUT_RETENTION, Optional.empty());
            }
            if (exchange.headers().has("x-amz-object-lock-legal-hold")) {
                check(exchange, bucket, exchange.key(), PUT_LEGAL_HOLD, Optional.empty());
            }
        }
        checkBypass(exchange, bucket, exchange.key());
    }

    /** Checks HeadBucket or GetBucketLocation. @throws S3Exception AccessDenied */
    public void checkFinds(S3Exchange exchange, Bucket bucket, Permission permission) {
        if (exchange.http().authorizer().admitsTeam(permission.action(), bucket.name())) {
            checkOwner(exchange, bucket, EXPECTED_OWNER);
            exchange.http().chargeVolume(bucket.name());
        } else {
            check(exchange, bucket, permission);
        }
    }

    /**
     * Checks that the rights for an object also hold for the entry that the request is about to use.
     *
     * @throws S3Exception AccessDenied
     */
    public static void confirm(S3Exchange exchange, Bucket bucket, String key, Entry entry) {
        if (!exchange.http().authorizer().confirms(bucket.name(), key, entry)) {
            throw denied("");
        }
    }

    private static void checkOwner(S3Exchange exchange, Bucket bucket, String header) {
        exchange.header(header).ifPresent(expected -> {
            if (!List.of(Owner.ACCOUNT, bucket.owner(), Owner.idOf(bucket.owner()))
                    .contains(expected)) {
                throw denied(header + " names another owner");
            }
        });
    }

    private void checkBypass(S3Exchange exchange, Bucket bucket, String key) {
        if (bypassesGovernance(exchange)) {
            exchange.http().audit().addOption("bypassGovernance");
            check(exchange, bucket, key, BYPASS_GOVERNANCE, Optional.empty());
        }
    }

    /**
     * Whether the request asks to ignore GOVERNANCE retention. {@link #check(S3Exchange, Bucket, Permission)} and
     * {@link #checkDelete} have verified that the caller may.
     */
    public static boolean bypassesGovernance(S3Exchange exchange) {
        return exchange.isTrue(BYPASS_GOVERNANCE_HEADER);
    }

    /** Checks the source of a copy. @throws S3Exception AccessDenied */
    public void checkGet(S3Exchange exchange, Bucket bucket, String key, Optional<String> version) {
        checkOwner(exchange, bucket, "x-amz-source-expected-bucket-owner");
        check(exchange, bucket, key, GET_OBJECT, version);
    }

    /** Checks one key of DeleteObjects, or the source of a rename. @throws S3Exception AccessDenied */
    public void checkDelete(S3Exchange exchange, Bucket bucket, String key, Optional<String> version) {
        checkOwner(exchange, bucket, EXPECTED_OWNER);
        check(exchange, bucket, key, DELETE_OBJECT, version);
        checkBypass(exchange, bucket, key);
    }

    /** @throws S3Exception AccessDenied if the request is not signed */
    public void checkSignedIn(S3Exchange exchange) {
        if (exchange.principal().isAnonymous()) {
            throw denied("the request is not signed");
        }
    }

    /** Checks that the caller may create a bucket. @return its owner; "" = none @throws S3Exception AccessDenied */
    String checkCreate(S3Exchange exchange, String name, boolean hasObjectLock) {
        String[] settings = Stream.concat(
                        AccessControlLists.actionsOfNewBucket(exchange),
                        hasObjectLock
                                ? Stream.of("s3:PutBucketObjectLockConfiguration", "s3:PutBucketVersioning")
                                : Stream.empty())
                .toArray(String[]::new);
        try {
            return exchange.http().authorizer().checkCreates(name, settings);
        } catch (Problem e) {
            // The name is taken, if only by the data of a deleted volume.
            Authorizer authorizer = exchange.http().authorizer();
            throw authorizer.mayOwn(name)
                            && authorizer.isTaken(name)
                            && exchange.principal().sessionPolicy().isEmpty()
                    ? new S3Exception(S3ErrorCode.BUCKET_ALREADY_EXISTS)
                            .with("BucketName", name)
                            .refusedBy("")
                    : denied("");
        }
    }

    /** @throws S3Exception AccessDenied if a session policy does not allow ListBuckets, or the user's own policies allow it for no bucket */
    void checkListBuckets(S3Exchange exchange) {
        if (!exchange.http().authorizer().isWithinSession("s3:ListAllMyBuckets", Scope.bucket("", ""))) {
            throw denied("session policy");
        }
        if (!exchange.http().authorizer().mayListNoBuckets()
                && registry.all().stream().noneMatch(bucket -> isListed(exchange, bucket))) {
            throw denied("policy of user " + exchange.principal().name());
        }
    }

    /** Whether ListBuckets shows a bucket. */
    boolean isListed(S3Exchange exchange, Bucket bucket) {
        return exchange.http().authorizer().showsAsBucket(bucket.name(), bucket.owner());
    }

    private static boolean isVisible(S3Exchange exchange, Bucket bucket) {
        return exchange.principal().is(bucket.owner())
                || exchange.http().authorizer().knows(bucket.name());
    }

    private void check(
            S3Exchange exchange, Bucket bucket, String key, Permission permission, Optional<String> version) {
        Authorizer authorizer = exchange.http().authorizer();
        // A listing needs a grant for the prefix that it lists.
        boolean isRead = permission.access() == Access.READ_ONLY;
        Scope scope = key.isEmpty()
                ? Scope.bucket(bucket.name(), isRead ? exchange.query("prefix").orElse("") : "")
                : Scope.object(bucket.name(), key, () -> lookUp(bucket, key, version));
        Permission needed = new Permission(permission.action(version.isPresent()), permission.access());
        // The rights for a lock or a bypass concern the same version as the request.
        if (permission.action().contains("[Version]") || version.isPresent()) {
            exchange.implyVersion(version);
        }
        Authorizer.Decision decision = authorizer.decide(needed, scope);
        if (!decision.allowed()) {
            boolean isMissing = isRead
                    && !key.isEmpty()
                    && version.isEmpty()
                    && !authorizer.isForbidden(needed, scope)
                    && authorizer.allows(Permission.LIST, Scope.bucket(bucket.name(), key))
                    && lookUp(bucket, key, version).isEmpty();
            S3Exception error = isMissing ? new S3Exception(S3ErrorCode.NO_SUCH_KEY).with("Key", key) : denied("");
            // The authorizer remembers only the first denial, and DeleteObjects may have many.
            throw error.refusedBy(decision.ruleWithoutKeys());
        }
        boolean changesSnapshot = permission.access() != Access.READ_ONLY
                && SnapshotPath.isReserved(key)
                && (permission.equals(Permission.WRITE)
                        || bucket.snapshotPath(exchange, key).isPresent());
        if (changesSnapshot) {
            throw S3Exception.denied("snapshots are read-only", "The key " + SnapshotPath.readOnlyMessage(key) + ".");
        }
        // The settings of a bucket can be changed while its limits are exhausted.
        if (permission.access() != Access.ADMIN) {
            exchange.http().chargeVolume(bucket.name());
        }
    }

    /** A malformed key or version id is reported only to callers who have the right without the object. */
    private static Optional<Entry> lookUp(Bucket bucket, String key, Optional<String> version) {
        try {
            return ObjectKeys.find(bucket, key, ObjectKeys.selector(version)).entry();
        } catch (S3Exception e) {
            return Optional.empty();
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_INVALID_ARGUMENT) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private static S3Exception denied(String rule) {
        return S3Exception.denied(rule, S3ErrorCode.ACCESS_DENIED.message());
    }
}
