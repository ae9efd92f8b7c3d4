package io.moorage.api.security;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Who sent a request. All front ends (REST, keys, feeds, S3) use it. Immutable.
 *
 * @param name of the user; if a token belongs to several, their names, separated by commas; "" if there are no credentials
 * @param credential how the request was authenticated, for the audit log; never a secret
 * @param users whose rights the principal has together; one, unless a token belongs to several. Their order is that of
 *     their names
 * @param sessionPolicy of temporary credentials: the principal may do only what it allows too, and has no cluster role
 */
public record Principal(String name, String credential, List<User> users, Optional<Authorizer.Policies> sessionPolicy) {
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
        this(name, credential, users, Optional.empty());
    }

    public Principal restrictedBy(Authorizer.Policies policy) {
        return new Principal(name, credential + " with a session policy", users, Optional.of(policy));
    }

    /** A user who authenticated with an access key. */
    public static Principal ofKey(User user, String accessKeyId) {
        return new Principal(user.name(), "access key " + accessKeyId, List.of(user));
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

    public Stream<AccessGrant> grants() {
        return users.stream().flatMap(user -> user.grants().stream());
    }

    /** Whether a policy or a record that names a user means this principal. */
    public boolean is(String user) {
        return users.stream().anyMatch(own -> own.name().equals(user));
    }
}
