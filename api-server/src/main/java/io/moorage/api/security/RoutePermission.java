package io.moorage.api.security;

import io.moorage.api.users.Users.ClusterRole;

/** What a route of the JSON APIs demands of its caller before its handler is called. */
public enum RoutePermission {
    /** Nothing, not even credentials: liveness and readiness. */
    PROBE(ClusterRole.NONE, false),
    /** Credentials. */
    SIGNED_IN(ClusterRole.NONE, false),
    /** Credentials. {@link AuthorizedVolumes} checks the rights for each key that is read. */
    READS_ENTRIES(ClusterRole.NONE, false),
    /** Credentials. {@link AuthorizedVolumes} checks the rights for each key that is read or written. */
    WRITES_ENTRIES(ClusterRole.NONE, false),
    /** Credentials. The handler checks the rights for the mounted directory, and applies the sender's rate limits. */
    MOUNTS(ClusterRole.NONE, false),
    /** Credentials. The handler checks the rights for the volume ({@link Authorizer#checkManages}). */
    MANAGES_VOLUMES(ClusterRole.NONE, true),
    METRICS(ClusterRole.METRICS, true),
    VIEWER(ClusterRole.VIEWER, true),
    OPERATOR(ClusterRole.OPERATOR, true),
    ADMIN(ClusterRole.ADMIN, true);

    private final ClusterRole role;
    private final boolean isAdministration;

    RoutePermission(ClusterRole role, boolean isAdministration) {
        this.role = role;
        this.isAdministration = isAdministration;
    }

    /** Whether the route is served on {@code administration.port} only, if there is one. */
    public boolean isAdministration() {
        return isAdministration;
    }

    /** Whether a principal has the cluster role that the route demands. */
    public boolean admits(Principal principal) {
        return principal.clusterRole().includes(role);
    }

    /** @throws io.moorage.api.errors.Problem 403 if the caller, who has credentials, lacks the cluster role */
    public void check(Authorizer authorizer) {
        if (role != ClusterRole.NONE) {
            authorizer.check(role);
        }
    }
}
