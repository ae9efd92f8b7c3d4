package io.moorage.api.security;

import com.google.common.base.Suppliers;
import io.moorage.api.errors.Problem;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.v1.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides what the sender of one request may do, for every front end. The default is to deny. The rules, in this order:
 *
 * <ol>
 *   <li>The policy and the permissions boundary of each user: a user counts in the other rules only if both allow the request.
 *   <li>The session policy, if the credentials have one: what it does not allow is denied. It gives nothing.
 *   <li>The policy of the volume: if it denies, no other rule counts; if it allows, none is needed.
 *   <li>The cluster role Admin allows everything.
 *   <li>A grant of one of the principal's users that covers the keys with the needed access. A policy without grants counts as one for everything.
 *   <li>For a user of a team, such a grant for a whole bucket also reads its settings, and changes those that the user's team may change.
 *   <li>The access control list of the object or of the bucket.
 * </ol>
 *
 * <p>A refusal does not reveal what exists. A decision that depends on an object's tags or ACL looks the object up, which a write may
 * replace before it is read; readers therefore ask {@link #confirms} with the entry that they got. Not thread-safe.
 */
public final class Authorizer {
    /**
     * What an operation on entries needs.
     *
     * @param action IAM action, for bucket policies
     * @param access that a grant must give if no policy allows the action
     */
    public record Permission(String action, Access access) {
        public static final Permission READ = new Permission("s3:GetObject", Access.READ_ONLY);
        public static final Permission LIST = new Permission("s3:ListBucket", Access.READ_ONLY);
        public static final Permission WRITE = new Permission("s3:PutObject", Access.READ_WRITE);
        public static final Permission DELETE = new Permission("s3:DeleteObject", Access.READ_WRITE);
        /** Creates, changes or deletes the volume itself. No IAM action stands for it, so that policies cannot allow it. */
        public static final Permission MANAGE = new Permission("", Access.ADMIN);

        /** The IAM action, of which "[Version]" counts only if the request names a version. */
        public String action(boolean ofVersion) {
            return action.replace("[Version]", ofVersion ? "Version" : "");
        }
    }

    /**
     * The entries of a volume that an operation is about: one key, or all keys that begin with a prefix.
     *
     * @param isBucket whether it is an operation of S3 on the bucket, whose resource in policies is the bucket
     * @param entry looks up the object; null if the caller cannot, so that its ACL gives nothing, and every denial by its tags applies
     * @param listingKeys the condition keys of the listing that the operation is a part of, unless the request itself has them
     */
    public record Scope(
            String volume,
            String key,
            boolean isPrefix,
            boolean isBucket,
            Supplier<Optional<Entry>> entry,
            Map<String, String> listingKeys) {
        public static Scope key(String volume, String key) {
            return new Scope(volume, key, false, false, null, Map.of());
        }

        /** One key, for a caller that asks {@link Authorizer#confirms} before it uses the entry. */
        public static Scope object(String volume, String key, Supplier<Optional<Entry>> entry) {
            return new Scope(volume, key, false, false, entry, Map.of());
        }

        /** @param prefix "" = the whole volume */
        public static Scope below(String volume, String prefix) {
            return new Scope(volume, prefix, true, false, null, Map.of());
        }

        /** @param prefix that a listing asks for; else "" */
        public static Scope bucket(String volume, String prefix) {
            return new Scope(volume, prefix, true, true, null, Map.of());
        }

        /** Returns this scope as a part of a listing, with the condition keys that ListObjects has for the same parameters. */
        Scope inListing(String prefix, String delimiter, int limit) {
            Map<String, String> keys =
                    new TreeMap<>(Map.of("s3:prefix", prefix, "s3:max-keys", Integer.toString(limit)));
            if (!delimiter.isEmpty()) {
                keys.put("s3:delimiter", delimiter);
            }
            return new Scope(volume, key, isPrefix, isBucket, entry, keys);
        }

        @Override
        public String toString() {
            return volume + ":" + key + (isPrefix ? "*" : "");
        }
    }

    /**
     * @param rule the rule that decided, for the audit log and for {@code moorage can}
     * @param ruleWithoutKeys the same without keys and their prefixes, for the log of an encrypted volume
     */
    public record Decision(boolean allowed, String rule, String ruleWithoutKeys) {
        /** For a rule that quotes no key. */
        public Decision(boolean allowed, String rule) {
            this(allowed, rule, rule);
        }

        private static Decision byGrant(AccessGrant grant, User user) {
            AccessGrant hidden =
                    grant.prefix().isEmpty() ? grant : new AccessGrant(grant.volume(), "...", grant.access());
            return new Decision(
                    true, "grant " + grant + " of " + user.name(), "grant " + hidden + " of " + user.name());
        }
    }

    /** Whom the access control lists of objects can admit. Only reading all objects would tell whether one does. */
    public enum ObjectAcls {
        NOBODY,
        NAMED_USERS,
        EVERYBODY
    }

    /** What the cluster's volumes say about access to them: policies, access control lists and owners. Thread-safe. */
    @FunctionalInterface
    public interface Policies {
        Policies NONE = (principal, conditions, action, scope) -> Optional.empty();

        /**
         * Returns empty if no statement applies.
         *
         * @param principal acts as one user at most
         * @param conditions values of the condition keys that the request has
         */
        Optional<Decision> decide(
                Principal principal, Supplier<Map<String, String>> conditions, String action, Scope scope);

        /** Reads a user's own policy or permissions boundary. Fails where no request about entries is expected. */
        default UserPolicy ofUser(String json) {
            throw forbidden("a user with its own policy cannot make this request");
        }

        /** Returns a denial if one statement denies the action for every key of the scope, and otherwise empty. */
        default Optional<Decision> denyAll(
                Principal principal, Supplier<Map<String, String>> conditions, String action, Scope scope) {
            return Optional.empty();
        }

        /** Returns the beginnings of the values that the policies of a volume and of the users compare s3:prefix with. They may allow or deny them. */
        default List<String> namedPrefixes(Principal principal, String volume) {
            return List.of();
        }

        /** Returns {@link SampleKeys} that begin with the prefixes, for each part that the policies of a volume and of the users may treat differently. */
        default List<String> sampleKeys(Principal principal, String volume, List<String> prefixes) {
            return List.of();
        }

        /**
         * Whether a volume has a Deny that names one user and not another one, who has access to the volume.
         *
         * @param hasGrant whether a grant or a role gives the other user access
         */
        default boolean escapesDeny(String volume, String named, String other, boolean hasGrant) {
            return false;
        }

        /** Returns the volumes that have a policy or access control lists, sorted by name. */
        default List<String> volumesWithRules() {
            return List.of();
        }

        /** Says whom the access control lists of a volume's objects can admit. */
        default ObjectAcls objectAcls(String volume) {
            return ObjectAcls.NOBODY;
        }

        /** Returns empty unless an access control list allows the request. */
        default Optional<Decision> decideByAcl(Principal principal, Permission permission, Scope scope) {
            return Optional.empty();
        }

        /** Returns the user who owns a volume, or "" for none; empty if there is no such volume. */
        default Optional<String> owner(String volume) {
            return Optional.empty();
        }

        /** Whether the settings of a volume can be read. If not, {@link #decide} fails, and deleting the volume is a way out. */
        default boolean isReadable(String volume) {
            return true;
        }

        /** Whether the versioning of a volume is suspended, without checking rights. */
        default boolean suspendsVersioning(String volume) {
            return false;
        }

        /** Whether a new volume of this name would get the data of a deleted one. */
        default boolean hasDeletedData(String volume) {
            return false;
        }

        /** Looks up the current entry of a key, without checking rights. */
        default Optional<Entry> entry(String volume, String key) {
            return Optional.empty();
        }

        /** Describes the rules in a volume's settings that match nothing. */
        default List<String> warnings(String volume, List<String> users) {
            return List.of();
        }

        /** Says what opens a volume to everybody; "" if nothing does. */
        default String publicAccess(String volume) {
            return "";
        }
    }

    /** A decision that has looked at an entry. */
    private record Provisional(Permission permission, Scope scope) {}

    /** For each IAM action that reads the present state, the action that reads versions. */
    private static final Map<String, String> VERSION_ACTIONS = Map.of(
            "s3:GetObject",
            "s3:GetObjectVersion",
            "s3:GetObjectAcl",
            "s3:GetObjectVersionAcl",
            "s3:GetObjectAttributes",
            "s3:GetObjectVersionAttributes",
            "s3:GetObjectTagging",
            "s3:GetObjectVersionTagging",
            "s3:ListBucket",
            "s3:ListBucketVersions");

    private static final String CREATE_BUCKET = "s3:CreateBucket";

    private static final List<String> ERASING_ACTIONS =
            List.of("s3:DeleteObject", "s3:DeleteObjectVersion", "s3:BypassGovernanceRetention");

    private static final List<String> DELETING_SETTINGS =
            List.of("s3:PutLifecycleConfiguration", "s3:PutBucketVersioning");

    private Principal principal;

    /** Null if the principal cannot be looked up again. */
    private Supplier<Principal> renewal;

    private final Supplier<Map<String, String>> conditions;
    private final Policies policies;
    private final List<Provisional> provisional = new ArrayList<>();
    private Decision last = new Decision(true, "");
    private String lastScope = "";
    /** Null until a decision about entries was made. */
    private Scope lastEntries;

    private boolean needsGrants;

    /** @param conditions see {@link Policies#decide}; called at most once for each decision */
    public Authorizer(Principal principal, Supplier<Map<String, String>> conditions, Policies policies) {
        this.principal = principal;
        this.conditions = conditions;
        this.policies = policies;
    }

    /** For requests without credentials that no policy can allow. */
    public static Authorizer anonymous() {
        return new Authorizer(Principal.ANONYMOUS, Map::of, Policies.NONE);
    }

    /** Returns an authorizer for one file of a request for many, whose decision the audit log shows separately. */
    public Authorizer withoutDecisions() {
        Authorizer fresh = new Authorizer(principal, conditions, policies);
        fresh.needsGrants = needsGrants;
        return fresh;
    }

    /** Returns an authorizer that decides about earlier states, for choosing what a response about the present one shows of them. */
    public Authorizer forEarlierStates() {
        Authorizer earlier = withoutDecisions();
        earlier.requireGrants();
        return earlier;
    }

    /** Sets how {@link #renew} finds the principal's present rights. The look-up throws if the credentials are no longer valid. */
    public Authorizer renewedBy(Supplier<Principal> lookUp) {
        renewal = lookUp;
        return this;
    }

    /** Decides by the principal's present rights from now on. A request that has waited calls this before it hands anything over. */
    public void renew() {
        if (renewal != null) {
            principal = renewal.get();
        }
    }

    public Principal principal() {
        return principal;
    }

    Policies policies() {
        return policies;
    }

    /** Returns an authorizer for the same request, as if it had no credentials. */
    Authorizer asAnonymous() {
        return new Authorizer(Principal.ANONYMOUS, conditions, policies);
    }

    /** Returns an authorizer for each user of a person who has several, and otherwise none. */
    Stream<Authorizer> asEachOfSeveralUsers() {
        return principal.users().stream()
                .filter(user -> principal.users().size() > 1)
                .map(user -> actingAs(List.of(user)));
    }

    private Authorizer actingAs(List<User> users) {
        Authorizer some = withoutDecisions();
        some.principal = principal.actingAs(users);
        return some;
    }

    private OwnPolicies ownPolicies(User user) {
        return new OwnPolicies(user, policies, conditions);
    }

    /** Returns the IAM actions that a policy of a user or a session must allow for one. An earlier state also needs that for versions. */
    private Stream<String> neededFor(String action) {
        return Stream.concat(Stream.of(action), Stream.ofNullable(needsGrants ? VERSION_ACTIONS.get(action) : null));
    }

    /** Whether a user's own policies, if it has some, allow an IAM action. */
    public boolean isWithinOwnPolicies(User user, String action, Scope scope) {
        return !user.restrictions().hasPolicies()
                || neededFor(action).allMatch(each -> ownPolicies(user).allow(each, scope));
    }

    /** Returns an authorizer that acts as the users whose own policies allow an IAM action; empty if these refuse it to all users. */
    private Optional<Authorizer> withinOwnPolicies(String action, Scope scope) {
        if (!principal.hasOwnPolicies()) {
            return Optional.of(this);
        }
        List<User> admitted = principal.users().stream()
                .filter(user -> isWithinOwnPolicies(user, action, scope))
                .toList();
        return admitted.isEmpty() ? Optional.empty() : Optional.of(actingAs(admitted));
    }

    private Decision refusalByOwnPolicies(String action, Scope scope) {
        return new Decision(
                false,
                principal.users().stream()
                        .flatMap(user -> neededFor(action)
                                .flatMap(each -> ownPolicies(user).findRefusal(each, scope).stream())
                                .limit(1))
                        .collect(Collectors.joining(" and the ")));
    }

    /** @throws Problem 403 if the own policies of the users refuse an action for which the route asks no grant */
    public void checkOwnPoliciesAllow(String action, Scope scope) {
        if (withinOwnPolicies(action, scope).isEmpty()) {
            throw denial(implied(action), scope, remember(refusalByOwnPolicies(action, scope), scope.toString()));
        }
    }

    /** The decision that the audit log shows: the denial, or else the last one. */
    public Decision lastDecision() {
        return last;
    }

    /** What {@link #lastDecision} was about; "" if nothing was decided. */
    public String lastScope() {
        return lastScope;
    }

    /** The key that the last decision about entries was about; null if that was about a prefix or another volume. */
    public String lastKey(String volume) {
        Scope scope = lastEntries;
        return scope == null || scope.isPrefix() || !scope.volume().equals(volume) ? null : scope.key();
    }

    /**
     * Lets policies only deny for the rest of this request, which reads an earlier state. Making a volume public must not publish what
     * was deleted from it.
     */
    public void requireGrants() {
        needsGrants = true;
    }

    /**
     * Returns the decision of a policy that binds this request. For an earlier state that is only a denial, either of the action or of
     * its counterpart for versions.
     *
     * @param policy decides about one IAM action
     */
    private Optional<Decision> askPolicy(String action, Function<String, Optional<Decision>> policy) {
        if (!needsGrants) {
            return policy.apply(action);
        }
        return Stream.concat(Stream.of(action), Stream.ofNullable(VERSION_ACTIONS.get(action)))
                .flatMap(each -> policy.apply(each).stream())
                .filter(decision -> !decision.allowed())
                .findFirst();
    }

    /** Decides about entries of a volume. */
    public Decision decide(Permission permission, Scope scope) {
        lastEntries = scope;
        return remember(evaluate(permission, watched(permission, scope)), scope.toString());
    }

    /** Returns a scope that looks its entry up at most once, and notes that the decision depends on it. */
    private Scope watched(Permission permission, Scope scope) {
        return scope.entry() == null
                ? scope
                : Scope.object(scope.volume(), scope.key(), Suppliers.memoize(() -> {
                    provisional.add(new Provisional(permission, scope));
                    return scope.entry().get();
                }));
    }

    /** Whether the decisions about a key also hold for this entry of it. Costs nothing unless one has looked at an entry. */
    public boolean confirms(String volume, String key, Entry entry) {
        for (Provisional earlier : provisional) {
            if (earlier.scope().volume().equals(volume) && earlier.scope().key().equals(key)) {
                Decision again = evaluate(earlier.permission(), Scope.object(volume, key, () -> Optional.of(entry)));
                if (!remember(again, earlier.scope().toString()).allowed()) {
                    return false;
                }
            }
        }
        return true;
    }

    Decision evaluate(Permission permission, Scope scope) {
        return withinOwnPolicies(permission.action(), scope)
                .map(admitted -> admitted.evaluateAdmitted(permission, scope))
                .orElseGet(() -> refusalByOwnPolicies(permission.action(), scope));
    }

    private Decision evaluateAdmitted(Permission permission, Scope scope) {
        return bySessionAndVolume(permission, scope)
                .or(() -> byRoleOrGrant(permission.access(), scope))
                .or(() -> byTeam(permission, scope))
                .or(() -> needsGrants ? Optional.empty() : policies.decideByAcl(principal, permission, scope))
                .orElseGet(() -> withoutGrant(permission, scope));
    }

    private Optional<Decision> byTeam(Permission permission, Scope scope) {
        if (!scope.isBucket() || permission.access() != Access.ADMIN) {
            return Optional.empty();
        }
        boolean isRead = permission.action().startsWith("s3:Get");
        Scope all = Scope.below(scope.volume(), "");
        return principal.users().stream()
                .filter(user -> isRead
                        ? user.team().exists()
                        : user.team().bucketActions().contains(permission.action()))
                .flatMap(user -> byRoleOrGrant(user, isRead ? Access.READ_ONLY : Access.READ_WRITE, all).stream())
                .findFirst()
                // An expiry rule, or the end of versioning, would delete what the policy protects.
                .filter(grant -> !DELETING_SETTINGS.contains(permission.action())
                        || !(isDenied("s3:DeleteObject", all) || isDenied("s3:DeleteObjectVersion", all)));
    }

    /**
     * Whether a user of a team has some part of a bucket, and no policy denies the action. That suffices for a request that tells only that
     * the bucket exists.
     */
    public boolean admitsTeam(String action, String volume) {
        Scope scope = Scope.bucket(volume, "");
        Optional<Decision> decision = principal.users().stream()
                .filter(user -> user.team().exists() && isWithinOwnPolicies(user, action, scope))
                .flatMap(user -> user.grants().stream()
                        .filter(grant -> grant.covers(volume))
                        .map(grant -> Decision.byGrant(grant, user)))
                .findFirst()
                .filter(grant -> !isForbidden(implied(action), scope));
        decision.ifPresent(grant -> remember(grant, scope.toString()));
        return decision.isPresent();
    }

    /** Returns the decision if no rule applies. */
    static Decision withoutGrant(Permission permission, Scope scope) {
        String lack = "no grant gives " + permission.access().title() + " for ";
        return new Decision(false, lack + scope, lack + scope.volume() + ":...");
    }

    private Optional<Decision> byPolicies(Permission permission, Scope scope) {
        return withinOwnPolicies(permission.action(), scope)
                .map(admitted -> admitted.bySessionAndVolume(permission, scope))
                .orElseGet(() -> Optional.of(refusalByOwnPolicies(permission.action(), scope)));
    }

    private Optional<Decision> bySessionAndVolume(Permission permission, Scope scope) {
        String action = permission.action();
        if (!isWithinSession(action, scope)) {
            return Optional.of(new Decision(false, "session policy"));
        }
        return action.isEmpty()
                ? Optional.empty()
                : askPolicy(action, each -> askForEachUser(policies, each, permission.access(), scope));
    }

    /** Whether the policy of the volume denies something for every key of a scope, and not just for some. */
    boolean isDeniedForAll(Permission permission, Scope scope) {
        // A user whose own policies refuse the listing must not exempt the person's other users from a Deny.
        Authorizer asked = withinOwnPolicies(permission.action(), Scope.bucket(scope.volume(), scope.key()))
                .orElse(this);
        return askPolicy(
                        permission.action(),
                        each -> asked.askForEachUser(policies::denyAll, each, permission.access(), scope))
                .filter(decision -> !decision.allowed())
                .isPresent();
    }

    /**
     * Asks the volume's policy about one user at a time. A Deny that names a user of the person denies to all of them. A Deny that only
     * exempts a user leaves the person the rights of that user, and of no other.
     */
    private Optional<Decision> askForEachUser(Policies asked, String action, Access needed, Scope scope) {
        if (principal.users().size() <= 1) {
            return asked.decide(principal, conditions, action, scope);
        }
        Supplier<Map<String, String>> shared = Suppliers.memoize(conditions::get);
        Map<Boolean, List<User>> byGrant = principal.users().stream()
                .collect(Collectors.partitioningBy(
                        user -> byRoleOrGrant(user, needed, scope).isPresent()));
        Optional<Decision> denial = Optional.empty();
        for (boolean hasGrant : List.of(true, false)) {
            for (User user : byGrant.get(hasGrant)) {
                Principal one = principal.actingAs(List.of(user));
                Optional<Decision> decision = asked.decide(one, shared, action, scope)
                        .or(() -> hasGrant || needsGrants
                                ? Optional.empty()
                                : policies.decideByAcl(one, new Permission(action, needed), scope));
                if (decision.isPresent() && !decision.get().allowed()) {
                    denial = decision;
                } else if (hasGrant || (decision.isPresent() && !needsGrants)) {
                    return decision;
                }
            }
        }
        return denial;
    }

    /** Whether the session policy, if there is one, allows an IAM action. An earlier state also needs the action for versions. */
    public boolean isWithinSession(String action, Scope scope) {
        Optional<Policies> session = principal.sessionPolicy();
        return session.isEmpty()
                || !action.isEmpty()
                        && neededFor(action)
                                .allMatch(each -> session.get()
                                        .decide(principal, conditions, each, scope)
                                        .filter(Decision::allowed)
                                        .isPresent());
    }

    /** Whether the users' own policies, the session policy or the policy of the volume deny something, so that no other rule can allow it. */
    public boolean isForbidden(Permission permission, Scope scope) {
        return byPolicies(permission, scope)
                .filter(decision -> !decision.allowed())
                .isPresent();
    }

    /** Whether a role or a grant gives a permission within its user's own policies, whatever the volume's policy and ACLs say. */
    public boolean hasGrant(Permission permission, Scope scope) {
        return withinOwnPolicies(permission.action(), scope)
                .flatMap(admitted -> admitted.byRoleOrGrant(permission.access(), scope))
                .isPresent();
    }

    private Optional<Decision> byRoleOrGrant(Access needed, Scope scope) {
        return principal.users().stream()
                .flatMap(user -> byRoleOrGrant(user, needed, scope).stream())
                .findFirst();
    }

    private Optional<Decision> byRoleOrGrant(User user, Access needed, Scope scope) {
        if (user.clusterRole() == ClusterRole.ADMIN) {
            return Optional.of(new Decision(true, "cluster role Admin of " + user.name()));
        }
        if (user.hasPolicyAsGrant()) {
            return Optional.of(new Decision(true, "policy of user " + user.name()));
        }
        for (AccessGrant grant : user.grants()) {
            boolean covers = scope.isPrefix()
                    ? grant.coversAll(scope.volume(), scope.key())
                    : grant.covers(scope.volume(), scope.key());
            if (covers && grant.access().compareTo(needed) >= 0 || owns(user, grant, scope.volume())) {
                return Optional.of(Decision.byGrant(grant, user));
            }
        }
        return Optional.empty();
    }

    /** Whether the grant is an Owner grant for the volume, and the user is the volume's present owner. */
    public boolean owns(User user, AccessGrant grant, String volume) {
        return grant.letsOwn(volume)
                && policies.owner(volume).filter(user.name()::equals).isPresent();
    }

    private Decision remember(Decision decision, String scope) {
        if (last.allowed()) {
            last = decision;
            lastScope = scope;
        }
        return decision;
    }

    /** Like {@link #decide(Permission, Scope)}, for choosing what a response shows: the audit log does not mention it. */
    public boolean allows(Permission permission, Scope scope) {
        return evaluate(permission, scope).allowed();
    }

    /** Whether a response may show a key that the request has not named. A policy that lets everyone read a key does not publish its name. */
    public boolean mayName(String volume, String key) {
        return withinOwnPolicies(Permission.LIST.action(), Scope.below(volume, key))
                        .filter(listing -> listing.hasGrant(Permission.READ, Scope.key(volume, key)))
                        .isPresent()
                && allows(Permission.READ, Scope.key(volume, key))
                && !isForbidden(Permission.LIST, Scope.below(volume, key));
    }

    /**
     * Checks an operation that hands over the names and the contents of all keys with a prefix.
     *
     * @throws Problem 403
     */
    public void checkReadsAll(String volume, String prefix) {
        check(Permission.READ, Scope.below(volume, prefix));
        check(Permission.LIST, Scope.below(volume, prefix));
    }

    /** @throws Problem 403, the same whether the entries exist or not */
    public void check(Permission permission, Scope scope) {
        Decision decision = decide(permission, scope);
        if (!decision.allowed()) {
            // Only a user who has the grant learns that the volume has a policy.
            throw hasGrant(permission, scope)
                            || withinOwnPolicies(permission.action(), scope).isEmpty()
                    ? denial(permission, scope, decision)
                    : forbidden("user '" + principal.name() + "' needs "
                            + permission.access().title() + " access to " + scope
                            + ": ask an administrator for a grant");
        }
    }

    /** For a request that a grant allows, and that does what an IAM action stands for. @throws Problem 403 if a policy denies that action */
    public void checkNotDenied(String action, Scope scope) {
        findDenial(action, scope).ifPresent(decision -> {
            throw denial(implied(action), scope, remember(decision, scope.toString()));
        });
    }

    private Optional<Decision> findDenial(String action, Scope scope) {
        // A person's user without a grant must not lift the policy of the user whose grant admits the request.
        boolean bindsGrantee = principal.users().stream()
                .anyMatch(user -> !isWithinOwnPolicies(user, action, scope)
                        && byRoleOrGrant(user, Access.READ_ONLY, scope).isPresent());
        return bindsGrantee && !hasGrant(implied(action), scope)
                ? Optional.of(refusalByOwnPolicies(action, scope))
                : byPolicies(implied(action), scope).filter(decision -> !decision.allowed());
    }

    private static Permission implied(String action) {
        return new Permission(action, action.startsWith(Permission.LIST.action()) ? Access.READ_ONLY : Access.ADMIN);
    }

    /** Whether {@link #checkNotDenied} would refuse. */
    public boolean isDenied(String action, Scope scope) {
        return findDenial(action, scope).isPresent();
    }

    /**
     * Checks that the principal may delete a volume. The cluster role Operator is not enough, because data may be lost.
     *
     * @param withEntries whether the volume may still have entries, which go with it
     */
    public void checkDeletes(String volume, boolean withEntries) {
        check(Permission.MANAGE, Scope.below(volume, ""));
        if (policies.isReadable(volume)) {
            checkNotDenied("s3:DeleteBucket", Scope.bucket(volume, ""));
            for (String action : withEntries ? ERASING_ACTIONS : List.<String>of()) {
                checkNotDenied(action, Scope.below(volume, ""));
            }
        }
    }

    private Problem denial(Permission permission, Scope scope, Decision decision) {
        return forbidden("user '" + principal.name() + "' is denied "
                + (permission.action().isEmpty()
                        ? "managing " + scope.volume()
                        : permission.action(false)
                                + (scope.isBucket()
                                        ? " for " + scope.volume()
                                        : (scope.isPrefix() ? " for some or all of " : " for ") + scope))
                + " by the " + decision.rule() + "; no grant overrules that: "
                + (scope.isPrefix() && !scope.isBucket() && permission.access() != Access.ADMIN
                        ? "choose a directory that it does not concern, or "
                        : "")
                + "have the policy changed");
    }

    /** Checks that the principal may order work that outlives its credentials, and so their session policy. @throws Problem 403 */
    public void checkHasNoSessionPolicy() {
        if (principal.sessionPolicy().isPresent()) {
            remember(new Decision(false, "session policy"), lastScope);
            throw forbidden(
                    "a webhook would outlive the session policy of these credentials; use credentials without one");
        }
    }

    /** @throws Problem 403 */
    public void check(ClusterRole needed) {
        ClusterRole role = principal.clusterRole();
        if (!remember(new Decision(role.includes(needed), "cluster role " + role.title()), "cluster")
                .allowed()) {
            throw forbidden("user '" + principal.name() + "' needs the cluster role " + needed.title()
                    + " for this, and has " + (role == ClusterRole.NONE ? "none" : role.title()));
        }
    }

    /** Checks that the principal may create or change a volume: by a role, or by an Admin grant for the whole volume. */
    public void checkManages(String volume) {
        if (!principal.clusterRole().includes(ClusterRole.OPERATOR)) {
            check(Permission.MANAGE, Scope.below(volume, ""));
        }
    }

    /** Like {@link #checkManages}, for choosing what a response shows. */
    public boolean manages(String volume) {
        return principal.clusterRole().includes(ClusterRole.OPERATOR)
                || allows(Permission.MANAGE, Scope.below(volume, ""));
    }

    /**
     * Checks that the principal may create a volume.
     *
     * @param settings the IAM actions for the settings that it gets, which the own policies of its creator must allow too
     * @return the user who becomes its owner; "" if only the cluster role Operator allows it, which gives no access to data
     * @throws Problem 403
     */
    public String checkCreates(String volume, String... settings) {
        Scope all = Scope.below(volume, "");
        if (!isWithinSession(CREATE_BUCKET, Scope.bucket(volume, ""))) {
            check(Permission.MANAGE, all);
        }
        List<String> actions =
                Stream.concat(Stream.of(CREATE_BUCKET), Stream.of(settings)).toList();
        Scope bucket = Scope.bucket(volume, "");
        List<User> creators = principal.users().stream()
                .filter(user -> actions.stream().allMatch(action -> isWithinOwnPolicies(user, action, bucket)))
                // The new volume would adopt that data, and no IAM action stands for bringing a volume back.
                .filter(user -> !user.restrictions().hasPolicies()
                        || policies.owner(volume).isPresent()
                        || !policies.hasDeletedData(volume))
                .toList();
        for (String action : actions) {
            if (withinOwnPolicies(action, bucket).isEmpty()) {
                check(implied(action), bucket);
            }
        }
        for (User user : creators) {
            Optional<Decision> decision = byRoleOrGrant(user, Access.ADMIN, all);
            if (decision.isPresent()) {
                remember(decision.get(), all.toString());
                return user.name();
            }
        }
        for (User user : creators) {
            for (AccessGrant grant : user.grants()) {
                if (grant.letsOwn(volume) && !isTaken(volume)) {
                    remember(Decision.byGrant(grant, user), all.toString());
                    return user.name();
                }
            }
        }
        checkManages(volume);
        return "";
    }

    /** Whether a volume or the data of a deleted one has a name, without checking rights. */
    public boolean isTaken(String volume) {
        return policies.owner(volume).isPresent() || policies.hasDeletedData(volume);
    }

    /** Whether the principal may create a volume of this name while it is free, and so may learn whether it is. */
    public boolean mayOwn(String volume) {
        return principal.users().stream()
                .anyMatch(user ->
                        (user.hasPolicyAsGrant() || user.grants().stream().anyMatch(grant -> grant.letsOwn(volume)))
                                && isWithinOwnPolicies(user, CREATE_BUCKET, Scope.bucket(volume, "")));
    }

    /** Checks that the principal may write some of a volume's keys. @throws Problem 403 */
    public void checkWritesAnywhere(String volume) {
        boolean allowed = principal.clusterRole() == ClusterRole.ADMIN
                || principal.sessionPolicy().isEmpty()
                        && principal.users().stream().anyMatch(user -> writesAnywhere(user, volume));
        if (!allowed) {
            check(Permission.WRITE, Scope.below(volume, ""));
        }
    }

    private boolean writesAnywhere(User user, String volume) {
        List<String> prefixes = user.grantsWithinPolicies().stream()
                .filter(grant -> grant.covers(volume) && grant.access().compareTo(Access.READ_WRITE) >= 0)
                .map(AccessGrant::keyPrefix)
                .toList();
        if (prefixes.isEmpty() || !user.restrictions().hasPolicies()) {
            return !prefixes.isEmpty();
        }
        return policies.sampleKeys(principal, volume, prefixes).stream()
                .anyMatch(key -> isWithinOwnPolicies(user, Permission.WRITE.action(), Scope.key(volume, key)));
    }

    /** Checks a write that creates its volume. A grant for writing is enough, unless its user has own policies. @throws Problem 403 */
    public void checkCreatesByWriting(String volume) {
        checkWritesAnywhere(volume);
        if (principal.hasOwnPolicies()
                && principal.users().stream()
                        .noneMatch(user -> !user.restrictions().hasPolicies() && writesAnywhere(user, volume))) {
            checkCreates(volume);
        }
    }

    /** Whether the principal may know that a volume exists, and its settings, usage and the names of its snapshots. */
    public boolean sees(String volume) {
        return showsToSomeUser(volume, own -> own.allowSomeListing(volume))
                && isWithinSession(Permission.LIST.action(), Scope.bucket(volume, ""));
    }

    /** Whether the principal's users may know that a volume exists, whatever the session policy says. */
    public boolean knows(String volume) {
        return showsToSomeUser(volume, own -> own.concern(volume));
    }

    /** Whether ListBuckets shows a volume, whatever the session policy says. */
    public boolean showsAsBucket(String volume, String owner) {
        return showsToSomeUser(volume, own -> own.showBucket(volume))
                || principal.users().stream()
                        .anyMatch(user ->
                                user.name().equals(owner) && ownPolicies(user).showBucket(volume));
    }

    /** Whether the own policies of some user, if it has some, allow a ListBuckets that shows nothing. */
    public boolean mayListNoBuckets() {
        return withinOwnPolicies(OwnPolicies.LIST_BUCKETS, Scope.bucket("", "")).isPresent();
    }

    private boolean showsToSomeUser(String volume, Predicate<OwnPolicies> isShown) {
        return principal.users().stream()
                .filter(user -> user.clusterRole().includes(ClusterRole.VIEWER)
                        || user.grantsWithinPolicies().stream()
                                .anyMatch(grant -> grant.covers(volume) || owns(user, grant, volume)))
                .anyMatch(user -> !user.restrictions().hasPolicies() || isShown.test(ownPolicies(user)));
    }

    private static Problem forbidden(String detail) {
        return new Problem(403, "forbidden", detail);
    }
}
