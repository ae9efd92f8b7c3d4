package io.moorage.api.s3.bucket;

import io.moorage.api.config.ApiConfig;
import io.moorage.api.s3.auth.S3Exchange;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.api.users.Users.User;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.api.volumes.VolumeSettings.Effect;
import io.moorage.crds.BucketAccessTypes.AclGrant;
import io.moorage.crds.BucketAccessTypes.AclPermission;
import io.moorage.crds.BucketAccessTypes.BucketAcls;
import io.moorage.crds.BucketAccessTypes.WriterOwnership;
import io.moorage.crds.BucketAclsBuilder;
import io.moorage.crds.BucketTypes.ObjectOwnership;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.protocol.v1.Entry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Decides which access control list a request may set, and serves the list and the ownership controls of a bucket. A list that gives
 * something to others needs an Admin grant or s3:PutObjectAcl by a policy, unless those others may write to the bucket anyway.
 * Thread-safe.
 */
public final class AccessControlLists {
    private static final int MAX_DOCUMENT_BYTES = 64 * 1024;
    private static final String OWNERSHIP = "x-amz-object-ownership";
    private static final String ENFORCED = "BucketOwnerEnforced";
    private static final String PREFERRED = "BucketOwnerPreferred";
    private static final String WRITER = "ObjectWriter";
    private static final Permission OPEN_OBJECT = new Permission("s3:PutObject[Version]Acl", Access.ADMIN);

    private final Users users;
    private final VolumeSettings volumes;

    public AccessControlLists(Users users, VolumeSettings volumes) {
        this.users = users;
        this.volumes = volumes;
    }

    private AclParser parser(String owner, String bucketOwner) {
        return new AclParser(
                owner, bucketOwner, () -> users.all().stream().map(User::name).toList());
    }

    /** Returns the IAM actions that AWS demands for the headers of a CreateBucket that open the bucket to others. */
    static Stream<String> actionsOfNewBucket(S3Exchange exchange) {
        boolean setsList = exchange.header(AclParser.CANNED)
                        .filter(acl -> !acl.equals("private"))
                        .isPresent()
                || exchange.headers().names().stream()
                        .anyMatch(name -> name.toLowerCase(Locale.ROOT).startsWith("x-amz-grant-"));
        return Stream.concat(
                Stream.of("s3:PutBucketAcl").filter(action -> setsList),
                exchange.header("x-amz-object-ownership").map(ownership -> "s3:PutBucketOwnershipControls").stream());
    }

    /** Whether the sender is what another account is at AWS: a policy or a list lets it in, not a grant. */
    private static boolean isGuest(S3Exchange exchange, Bucket bucket) {
        return !exchange.principal().is(bucket.owner())
                && !exchange.http().authorizer().hasGrant(Permission.WRITE, Scope.key(bucket.name(), exchange.key()));
    }

    /**
     * Returns the owner and the list of the object that a request creates.
     *
     * @throws S3Exception AccessControlListNotSupported, AccessDenied, InvalidArgument
     */
    public Acl ofNewObject(S3Exchange exchange, Bucket bucket) {
        boolean yields = exchange.header(AclParser.CANNED)
                .filter(AclParser.OWNER_FULL_CONTROL::equals)
                .isPresent();
        boolean writerOwns = bucket.acls()
                .filter(acls -> !yields || acls.objectOwnership() != WriterOwnership.BUCKET_OWNER_PREFERRED)
                .isPresent();
        String owner = writerOwns && !exchange.principal().isAnonymous() && isGuest(exchange, bucket)
                ? exchange.principal().users().get(0).name()
                : Acl.BUCKET_OWNER;
        Optional<Acl> asked = parser(owner, bucket.owner()).ofHeaders(exchange.headers());
        asked.ifPresent(acl -> admit(exchange, bucket, acl, Optional.empty()));
        return asked.orElseGet(() -> Acl.privateOf(owner));
    }

    /** Returns the list that PutObjectAcl sets. @throws S3Exception as {@link #ofNewObject}; MalformedACLError */
    public Acl ofRequest(S3Exchange exchange, Bucket bucket, Entry object) throws IOException {
        Acl acl = read(exchange, parser(Acl.of(bucket, object).owner(), bucket.owner()));
        admit(exchange, bucket, acl, Optional.of(object));
        return acl;
    }

    private static Acl read(S3Exchange exchange, AclParser parser) throws IOException {
        byte[] body = exchange.document(MAX_DOCUMENT_BYTES);
        Optional<Acl> inHeaders = parser.ofHeaders(exchange.headers());
        if (inHeaders.isPresent() && body.length > 0) {
            throw new S3Exception(
                    S3ErrorCode.INVALID_REQUEST, "The ACL is both in the headers and in the body; send it once.");
        }
        return inHeaders.isPresent() ? inHeaders.get() : parser.ofDocument(new ByteArrayInputStream(body));
    }

    /** @param object empty: the request creates it */
    private void admit(S3Exchange exchange, Bucket bucket, Acl acl, Optional<Entry> object) {
        exchange.http()
                .audit()
                .addOption(acl.isPublic() ? "aclPublic" : acl.others().isEmpty() ? "aclPrivate" : "aclShared");
        checkSettings(exchange, bucket, acl);
        if (acl.others().isEmpty()) {
            return;
        }
        Authorizer authorizer = exchange.http().authorizer();
        Permission open = new Permission(
                OPEN_OBJECT.action(object.isPresent() && exchange.versionId().isPresent()), Access.ADMIN);
        Scope scope = Scope.object(bucket.name(), exchange.key(), () -> object);
        List<String> writers =
                BucketPolicies.inEffect(bucket).holders(AclPermission.WRITE).toList();
        boolean opensNothing = (writers.contains(Acl.ALL_USERS) || writers.containsAll(acl.others()))
                && !authorizer.isForbidden(open, scope);
        if (!opensNothing && !authorizer.decide(open, scope).allowed()) {
            throw new S3Exception(
                    S3ErrorCode.ACCESS_DENIED,
                    "An ACL that gives access to " + acl.others()
                            + " needs an Admin grant, or a bucket policy that allows " + open.action() + ".");
        }
        if (acl.isPublic() && !bucket.acls().orElseThrow().publicObjects()) {
            changeAcls(exchange, bucket, acls -> acls.publicObjects(true));
            exchange.http().audit().setSideEffect();
        }
    }

    private static void checkSettings(S3Exchange exchange, Bucket bucket, Acl acl) {
        if (bucket.acls().isEmpty()) {
            boolean keepsFromOwner = Bucket.s3(bucket.spec()).objectOwnership() != null
                    && exchange.header(AclParser.CANNED)
                            .filter("private"::equals)
                            .isPresent()
                    && isGuest(exchange, bucket);
            if (keepsFromOwner || !acl.equals(Acl.PRIVATE)) {
                throw new S3Exception(
                        S3ErrorCode.ACCESS_CONTROL_LIST_NOT_SUPPORTED,
                        "The bucket does not allow ACLs; turn them on with PutBucketOwnershipControls, or use a bucket policy.");
            }
        }
        if (acl.isPublic() && bucket.blocks(PublicAccessBlock::blockPublicAcls)) {
            throw S3Exception.denied(
                    "BlockPublicAcls",
                    "The ACL is public, which BlockPublicAcls of the bucket or of the cluster forbids.");
        }
    }

    private void changeAcls(S3Exchange exchange, Bucket bucket, Consumer<BucketAclsBuilder> change) {
        change(exchange, bucket, s3 -> {
            if (s3.acls() == null) {
                throw new S3Exception(S3ErrorCode.ACCESS_CONTROL_LIST_NOT_SUPPORTED);
            }
            BucketAclsBuilder acls = BucketAclsBuilder.builder(s3.acls());
            change.accept(acls);
            return S3SettingsBuilder.builder(s3).acls(acls.build()).build();
        });
    }

    private void change(S3Exchange exchange, Bucket bucket, UnaryOperator<S3Settings> change) {
        volumes.update(
                bucket.name(),
                spec -> {
                    VolumeSpec changed = VolumeSpecBuilder.builder(spec)
                            .s3(change.apply(Bucket.s3(spec)))
                            .build();
                    exchange.http().audit().setChanges(spec, changed);
                    return changed;
                },
                Effect.ON_API_SERVERS);
    }

    public void getOfBucket(S3Exchange exchange, Bucket bucket) {
        exchange.respond(200, Acl.of(bucket).document(bucket));
    }

    public void putOfBucket(S3Exchange exchange, Bucket bucket) throws IOException {
        Acl acl = read(exchange, parser(Acl.BUCKET_OWNER, bucket.owner()));
        checkSettings(exchange, bucket, acl);
        if (bucket.acls().isPresent()) {
            changeAcls(exchange, bucket, acls -> acls.grants(storedGrants(acl)));
        }
        exchange.respond(200);
    }

    /** Null for the usual list. */
    private static List<AclGrant> storedGrants(Acl acl) {
        return acl.equals(Acl.PRIVATE) ? null : acl.grants();
    }

    /** Returns the list that CreateBucket asks for; empty if it has none. */
    Optional<Acl> ofNewBucket(S3Exchange exchange, String owner) {
        return parser(Acl.BUCKET_OWNER, owner).ofHeaders(exchange.headers());
    }

    /**
     * Adds the ownership, the list and the public access block of CreateBucket to the settings of the bucket.
     *
     * @throws S3Exception InvalidBucketAclWithObjectOwnership, InvalidBucketAclWithBlockPublicAccessError, InvalidArgument
     */
    S3Settings ofNewBucket(S3Exchange exchange, S3Settings s3, String owner, ApiConfig.S3 config) {
        Acl acl = ofNewBucket(exchange, owner).orElse(Acl.PRIVATE);
        String ownership = exchange.header(OWNERSHIP).orElse(config.strictBuckets() ? ENFORCED : WRITER);
        if (!List.of(ENFORCED, PREFERRED, WRITER).contains(ownership)) {
            throw S3Exception.invalidArgument(
                    OWNERSHIP + " must be " + ENFORCED + ", " + PREFERRED + " or " + WRITER, OWNERSHIP, ownership);
        }
        S3SettingsBuilder withAcl = S3SettingsBuilder.builder(s3).acls(new BucketAcls(null, storedGrants(acl), false));
        if (config.strictBuckets()) {
            withAcl.publicAccessBlock(new PublicAccessBlock(true, true, true, true));
        }
        S3Settings settings = withOwnership(withAcl.build(), ownership);
        if (acl.isPublic() && (config.strictBuckets() || config.blockPublicAccess())) {
            throw new S3Exception(S3ErrorCode.INVALID_BUCKET_ACL_WITH_BLOCK);
        }
        return settings;
    }

    /** Whether CreateBucket asks for an ownership that a bucket does not have. */
    static boolean asksForOtherOwnership(S3Exchange exchange, Bucket bucket) {
        return exchange.header(OWNERSHIP)
                .filter(asked -> !asked.equals(ownership(bucket).orElse(WRITER)))
                .isPresent();
    }

    /** Empty if the ownership controls were deleted. */
    private static Optional<String> ownership(Bucket bucket) {
        return bucket.acls().isEmpty()
                ? Optional.of(ENFORCED)
                : bucket.acls()
                        .map(BucketAcls::objectOwnership)
                        .map(mode -> mode == WriterOwnership.OBJECT_WRITER ? WRITER : PREFERRED);
    }

    /** @param ownership "" deletes the controls */
    private static S3Settings withOwnership(S3Settings s3, String ownership) {
        BucketAcls acls = s3.acls() == null ? new BucketAcls(null, null, false) : s3.acls();
        if (ownership.equals(ENFORCED)) {
            if (acls.grants() != null
                    && !new Acl(Acl.BUCKET_OWNER, acls.grants()).others().isEmpty()) {
                throw new S3Exception(S3ErrorCode.INVALID_BUCKET_ACL_WITH_OWNERSHIP);
            }
            return S3SettingsBuilder.builder(s3)
                    .acls(null)
                    .objectOwnership(ObjectOwnership.BUCKET_OWNER_ENFORCED)
                    .build();
        }
        WriterOwnership mode = ownership.isEmpty()
                ? null
                : ownership.equals(WRITER) ? WriterOwnership.OBJECT_WRITER : WriterOwnership.BUCKET_OWNER_PREFERRED;
        return S3SettingsBuilder.builder(s3)
                .acls(BucketAclsBuilder.builder(acls).objectOwnership(mode).build())
                .objectOwnership(null)
                .build();
    }

    public void getOwnership(S3Exchange exchange, Bucket bucket) {
        exchange.respond(
                200,
                BucketDocuments.ownership(ownership(bucket)
                        .orElseThrow(() -> new S3Exception(S3ErrorCode.OWNERSHIP_CONTROLS_NOT_FOUND)
                                .with("BucketName", bucket.name()))));
    }

    public void putOwnership(S3Exchange exchange, Bucket bucket) throws IOException {
        String ownership = BucketDocuments.ownership(new ByteArrayInputStream(exchange.document(MAX_DOCUMENT_BYTES)));
        change(exchange, bucket, s3 -> withOwnership(s3, ownership));
        exchange.respond(200);
    }

    /** As with AWS, a bucket without ownership controls accepts ACLs. */
    public void deleteOwnership(S3Exchange exchange, Bucket bucket) {
        change(exchange, bucket, s3 -> withOwnership(s3, ""));
        exchange.respond(204);
    }
}
