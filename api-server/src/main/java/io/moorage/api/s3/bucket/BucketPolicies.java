package io.moorage.api.s3.bucket;

import io.moorage.api.s3.auth.BucketPolicy;
import io.moorage.api.s3.auth.IdentityPolicy;
import io.moorage.api.s3.auth.PolicyOutline;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.security.Authorizer.Decision;
import io.moorage.api.security.Authorizer.ObjectAcls;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import io.moorage.api.security.UserPolicy;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.crds.BucketAccessTypes.AclPermission;
import io.moorage.crds.BucketAccessTypes.BucketAcls;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Applies the policies and access control lists of volumes to the requests of all front ends. A policy that cannot be read denies everything. Thread-safe. */
public final class BucketPolicies implements Policies {
    /** No policy can take these from the owner and from administrators, so that a wrong one cannot lock them out. */
    private static final Set<String> REPAIRS =
            Set.of("s3:GetBucketPolicy", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy");

    /** What the list of a bucket allows for the bucket (Amazon S3 user guide, "Mapping of ACL permissions and access policy permissions"). */
    private static final Map<String, AclPermission> ON_BUCKET = Map.of(
            "s3:ListBucket",
            AclPermission.READ,
            "s3:ListBucketVersions",
            AclPermission.READ,
            "s3:ListBucketMultipartUploads",
            AclPermission.READ,
            "s3:GetBucketAcl",
            AclPermission.READ_ACP,
            "s3:PutBucketAcl",
            AclPermission.WRITE_ACP);

    /** What WRITE in the list of a bucket allows for its objects. */
    private static final Set<String> WRITES =
            Set.of("s3:PutObject", "s3:DeleteObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts");

    /** What the list of an object allows, for any version that has it. */
    private static final Map<String, AclPermission> ON_OBJECT = Map.of(
            "s3:GetObject",
            AclPermission.READ,
            "s3:GetObjectAttributes",
            AclPermission.READ,
            "s3:GetObjectAcl",
            AclPermission.READ_ACP,
            "s3:PutObjectAcl",
            AclPermission.WRITE_ACP);

    private final BucketRegistry registry;
    private final Supplier<Optional<String>> hiddenClients;

    /** @param hiddenClients why requests may lack the addresses of their clients; empty if no cause is known */
    public BucketPolicies(BucketRegistry registry, Supplier<Optional<String>> hiddenClients) {
        this.registry = registry;
        this.hiddenClients = hiddenClients;
    }

    @Override
    public Optional<Decision> decide(
            Principal principal, Supplier<Map<String, String>> conditions, String action, Scope scope) {
        return registry.find(scope.volume()).filter(Bucket::hasPolicy).flatMap(bucket -> {
            PolicyRequest request = PolicyRequest.of(principal, conditions.get(), action, scope);
            boolean mayRepair = REPAIRS.contains(action)
                    && (principal.is(bucket.owner()) || principal.clusterRole() == ClusterRole.ADMIN);
            boolean isShutOut = principal.isAnonymous() && bucket.blocks(PublicAccessBlock::restrictPublicBuckets);
            Optional<String> prefix = Optional.of(scope.key()).filter(key -> scope.isPrefix() && !scope.isBucket());
            BiFunction<BucketPolicy, PolicyRequest, Optional<Boolean>> ask = (policy, asked) ->
                    prefix.isPresent() ? decideForAll(policy, asked, prefix.get()) : decideForOne(policy, asked);
            Predicate<BucketPolicy> deniesForLackOfGroups = policy -> principal
                    .withoutUnknownGroups()
                    .map(known -> PolicyRequest.of(known, request.context(), action, scope))
                    .filter(asked -> ask.apply(policy, asked).orElse(true))
                    .isPresent();
            return decide(
                            bucket,
                            policy -> ask.apply(policy, request),
                            (policy, isAllowed) -> !isAllowed && deniesForLackOfGroups.test(policy)
                                    ? List.of("the person's groups (the token lacks that claim)")
                                    : policy.undecidedKeys(request, prefix, isAllowed))
                    .filter(decision -> decision.allowed() ? !isShutOut : !mayRepair);
        });
    }

    /** Denies an operation on many objects if the policy denies it for some, and leaves it to the grants otherwise. */
    private static Optional<Boolean> decideForAll(BucketPolicy policy, PolicyRequest request, String prefix) {
        return policy.deniesSome(request, prefix) ? Optional.of(false) : Optional.empty();
    }

    /** Decides about one object, or about the bucket itself. */
    private static Optional<Boolean> decideForOne(BucketPolicy policy, PolicyRequest request) {
        return switch (policy.decide(request)) {
            case ALLOW -> Optional.of(true);
            case DENY -> Optional.of(false);
            case NONE -> Optional.empty();
        };
    }

    @Override
    public Optional<Decision> denyAll(
            Principal principal, Supplier<Map<String, String>> conditions, String action, Scope scope) {
        return registry.find(scope.volume())
                .flatMap(bucket -> decide(
                        bucket,
                        policy -> {
                            PolicyRequest request = PolicyRequest.of(principal, conditions.get(), action, scope);
                            boolean denies = scope.isPrefix()
                                    ? policy.deniesAll(request, scope.key())
                                    : policy.decide(request) == BucketPolicy.Decision.DENY;
                            return denies ? Optional.of(false) : Optional.empty();
                        },
                        (policy, isAllowed) -> List.of()));
    }

    @Override
    public List<String> namedPrefixes(Principal principal, String volume) {
        return outline(principal, volume).namedPrefixes();
    }

    @Override
    public List<String> sampleKeys(Principal principal, String volume, List<String> prefixes) {
        return outline(principal, volume).sampleKeys(prefixes);
    }

    private PolicyOutline outline(Principal principal, String volume) {
        Stream<BucketPolicy> ofUsers = principal.users().stream()
                .flatMap(user -> Stream.of(
                        user.restrictions().policy(), user.restrictions().permissionsBoundary()))
                .filter(json -> !json.isEmpty())
                .map(json -> IdentityPolicy.of(json).statements());
        return new PolicyOutline(
                BucketPolicy.join(Stream.concat(validPolicy(volume).stream(), ofUsers)), volume, principal);
    }

    private Optional<BucketPolicy> validPolicy(String volume) {
        try {
            return registry.find(volume).flatMap(Bucket::policy);
        } catch (S3Exception e) {
            // A policy that is not valid treats all keys alike.
            return Optional.empty();
        }
    }

    @Override
    public UserPolicy ofUser(String json) {
        return IdentityPolicy.of(json);
    }

    @Override
    public boolean escapesDeny(String volume, String named, String other, boolean hasGrant) {
        try {
            Optional<Bucket> bucket = registry.find(volume);
            return bucket.flatMap(Bucket::policy)
                    .filter(policy -> hasGrant || bucket.orElseThrow().acls().isPresent() || policy.mayAllow(other))
                    .filter(policy -> policy.deniesOnly(named, other))
                    .isPresent();
        } catch (S3Exception e) {
            // A policy that is not valid denies everything to all users.
            return false;
        }
    }

    @Override
    public List<String> volumesWithRules() {
        return registry.all().stream()
                .filter(bucket -> bucket.hasPolicy() || bucket.acls().isPresent())
                .map(Bucket::name)
                .toList();
    }

    @Override
    public ObjectAcls objectAcls(String volume) {
        return registry.find(volume)
                .filter(bucket -> bucket.acls().isPresent())
                .map(bucket -> hasPublicObjects(bucket) ? ObjectAcls.EVERYBODY : ObjectAcls.NAMED_USERS)
                .orElse(ObjectAcls.NOBODY);
    }

    @Override
    public Optional<Decision> decideByAcl(Principal principal, Permission permission, Scope scope) {
        return registry.find(scope.volume())
                .filter(bucket -> bucket.acls().isPresent())
                .flatMap(bucket -> grantees(bucket, permission, scope)
                        .filter(grantee -> Acl.includes(grantee, principal))
                        .findFirst())
                .map(grantee -> new Decision(true, "ACL for " + grantee + " in volume " + scope.volume()));
    }

    /** Returns those to whom a list gives a permission. */
    private static Stream<String> grantees(Bucket bucket, Permission permission, Scope scope) {
        String action = permission.action();
        if (scope.isPrefix()) {
            return scope.isBucket() && ON_BUCKET.containsKey(action)
                    ? inEffect(bucket).holders(ON_BUCKET.get(action))
                    : Stream.empty();
        }
        if (WRITES.contains(action)) {
            return inEffect(bucket).holders(AclPermission.WRITE);
        }
        AclPermission needed = ON_OBJECT.get(action.replace("ObjectVersion", "Object"));
        Optional<Entry> object = needed == null || scope.entry() == null
                ? Optional.empty()
                : scope.entry().get();
        if (object.isEmpty()) {
            return Stream.empty();
        }
        Acl stored = Acl.of(bucket, object.get());
        Acl acl = hasPublicObjects(bucket) ? stored : stored.withoutPublicGrants();
        if (permission.access() == Access.ADMIN) {
            // Owning an object is not enough to open it to others: uploading it was enough to own it.
            return acl.holders(needed).filter(grantee -> !grantee.equals(acl.owner()));
        }
        return needed == AclPermission.READ
                ? acl.holders(needed)
                : Stream.concat(Stream.of(acl.owner()), acl.holders(needed));
    }

    /** Returns the list of a bucket without what the public access block ignores. */
    static Acl inEffect(Bucket bucket) {
        return bucket.blocks(PublicAccessBlock::ignorePublicAcls)
                ? Acl.of(bucket).withoutPublicGrants()
                : Acl.of(bucket);
    }

    private static boolean hasPublicObjects(Bucket bucket) {
        return bucket.acls().filter(BucketAcls::publicObjects).isPresent()
                && !bucket.blocks(PublicAccessBlock::ignorePublicAcls);
    }

    @Override
    public Optional<String> owner(String volume) {
        return registry.find(volume).map(Bucket::owner);
    }

    @Override
    public boolean suspendsVersioning(String volume) {
        return registry.find(volume)
                .filter(bucket -> bucket.spec().versioning() == Versioning.SUSPENDED)
                .isPresent();
    }

    @Override
    public boolean isReadable(String volume) {
        try {
            registry.find(volume);
            return true;
        } catch (MoorageException e) {
            return e.code() == ErrorCode.ERROR_CODE_UNAVAILABLE;
        }
    }

    @Override
    public boolean hasDeletedData(String volume) {
        return registry.hasDeletedData(volume);
    }

    @Override
    public Optional<Entry> entry(String volume, String key) {
        return registry.find(volume)
                .flatMap(bucket ->
                        ObjectKeys.find(bucket, key, VersionedStore.newest()).entry());
    }

    @Override
    public List<String> warnings(String volume, List<String> users) {
        return registry.find(volume)
                .map(bucket -> IdleRules.of(bucket.name(), bucket.spec(), users, hiddenClients.get()))
                .orElse(List.of());
    }

    @Override
    public String publicAccess(String volume) {
        return registry.find(volume)
                .map(bucket -> {
                    List<String> causes = new ArrayList<>();
                    if (decide(bucket, policy -> Optional.of(policy.isPublic()), (policy, isAllowed) -> List.of())
                            .filter(Decision::allowed)
                            .isPresent()) {
                        causes.add("its policy");
                    }
                    if (inEffect(bucket).isPublic()) {
                        causes.add("its ACL");
                    }
                    if (hasPublicObjects(bucket)) {
                        causes.add("ACLs of objects");
                    }
                    return causes.isEmpty() ? "" : "by " + String.join(" and ", causes);
                })
                .orElse("");
    }

    /**
     * @param isAllowed empty if the policy says nothing
     * @param undecidedKeys given whether the policy allows
     */
    private static Optional<Decision> decide(
            Bucket bucket,
            Function<BucketPolicy, Optional<Boolean>> isAllowed,
            BiFunction<BucketPolicy, Boolean, List<String>> undecidedKeys) {
        String rule = "policy of volume " + bucket.name();
        try {
            return bucket.policy()
                    .flatMap(policy -> isAllowed.apply(policy).map(allowed -> {
                        List<String> keys = undecidedKeys.apply(policy, allowed);
                        return new Decision(
                                allowed,
                                keys.isEmpty()
                                        ? rule
                                        : rule + ", whose " + (allowed ? "Allow" : "Deny") + " depends on "
                                                + String.join(" and ", keys) + ", which cannot be known here");
                    }));
        } catch (S3Exception e) {
            String invalid = rule + ", which is not valid";
            return Optional.of(new Decision(false, invalid + ": " + e.getMessage(), invalid));
        }
    }
}
