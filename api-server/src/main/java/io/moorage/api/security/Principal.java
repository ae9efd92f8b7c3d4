package io.moorage.api.security;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.memory.SharedLimit;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Who sent a request. All front ends (REST, keys, feeds, S3) use it. Immutable.
 *
 * @param name of the user; if a token belongs to several, their names, separated by commas; "" if there are no credentials
 * @param credential how the request was authenticated, for the audit log; never a secret
 * @param users whose rights the principal has together; one, unless a token belongs to several. Their order is that of
 *     their names
 * @param sessionPolicy of temporary credentials: the principal may do only what it allows too, and has no cluster role
 * @param signIn what everything that is derived from this request carries
 * @param boundUsers a Deny that names one of these binds the principal. Beside {@code users}, they are the person's users that give no
 *     rights here: suspended ones, those that a session has not assumed, and those of the person's {@link OtherGroups}
 */
public record Principal(
        String name,
        String credential,
        List<User> users,
        Optional<Authorizer.Policies> sessionPolicy,
        SignIn signIn,
        List<User> boundUsers) {
    public static final Principal ANONYMOUS = new Principal("", "none", List.of());

    /** Begins the credential of a user who has signed in to the console. */
    public static final String CONSOLE = "console";

    /** Begins the credential of the author of a link that the console has made. */
    public static final String SHARED_LINK = "shared link";

    public Principal {
        users = List.copyOf(users);
    }

    /** A principal with all rights of its users. */
    public Principal(String name, String credential, List<User> users) {
        this(name, credential, users, Optional.empty(), SignIn.NONE, users);
    }

    public static Principal of(SignIn signIn, String credential, List<User> users, List<User> boundUsers) {
        return new Principal(nameOf(users), credential, users, Optional.empty(), signIn, boundUsers);
    }

    private static String nameOf(List<User> users) {
        return users.size() == 1
                ? users.get(0).name()
                : users.stream().map(User::name).collect(Collectors.joining(","));
    }

    /** Returns the same person with the rights of only some of the users. */
    public Principal actingAs(List<User> some) {
        return new Principal(nameOf(some), credential, some, sessionPolicy, signIn, boundUsers);
    }

    /** Returns this principal as it would be if the issuer had named no groups on purpose; empty if its groups are known. */
    public Optional<Principal> withoutUnknownGroups() {
        if (!signIn.otherGroups().equals(OtherGroups.ANY)) {
            return Optional.empty();
        }
        List<User> known = boundUsers.stream()
                .filter(user -> users.contains(user) || user.people().contains(signIn.name()))
                .toList();
        return Optional.of(new Principal(name, credential, users, sessionPolicy, signIn, known));
    }

    public Principal withCredential(String other) {
        return new Principal(name, other, users, sessionPolicy, signIn, boundUsers);
    }

    public Principal restrictedBy(Authorizer.Policies policy) {
        return new Principal(
                name, credential + " with a session policy", users, Optional.of(policy), signIn, boundUsers);
    }

    /** A user who authenticated with an access key. */
    public static Principal ofKey(User user, String accessKeyId) {
        List<User> only = List.of(user);
        return of(SignIn.ofKeyId(accessKeyId, List.of(user.incarnation())), "access key " + accessKeyId, only, only);
    }

    /** Returns a text that differs between the members of a group, and stays the same when a person's groups change. */
    public String personId() {
        return signIn.usedToken() ? signIn.issuer() + " " + signIn.name() : name;
    }

    /** Returns the name under which a request counts towards the limits that clients share. The volume is "" while it is unknown. */
    public String share(String volume) {
        if (isAnonymous()) {
            return volume.isEmpty() ? "" : volume + SharedLimit.ANONYMOUS;
        }
        for (User user : users) {
            if (user.team().exists()) {
                return user.share();
            }
        }
        return name;
    }

    /** Returns the users that pay rate limits: one for each team, and each user without a team. */
    public Collection<User> payers() {
        return users.size() <= 1
                ? users
                : users.stream()
                        .collect(Collectors.toMap(User::share, user -> user, (first, _) -> first, TreeMap::new))
                        .values();
    }

    public boolean isAnonymous() {
        return users.isEmpty();
    }

    /** The highest role of the users. */
    public ClusterRole clusterRole() {
        return users.stream()
                .filter(user -> sessionPolicy.isEmpty())
                .map(User::clusterRole)
                .max(Comparator.naturalOrder())
                .orElse(ClusterRole.NONE);
    }

    /** Whether one of the users has a policy or a permissions boundary. */
    public boolean hasOwnPolicies() {
        for (User user : users) {
            if (user.restrictions().hasPolicies()) {
                return true;
            }
        }
        return false;
    }

    public Stream<AccessGrant> grants() {
        return users.stream().flatMap(user -> user.grants().stream());
    }

    /** Whether a policy or a record that names a user means this principal. */
    public boolean is(String user) {
        return users.stream().anyMatch(own -> own.name().equals(user));
    }
}
