package io.moorage.api.users;

import com.google.common.base.CaseFormat;
import io.moorage.admin.control.RateLimits;
import io.moorage.client.MoorageException;
import io.moorage.protocol.KeyPrefixes;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The cluster's users, their access keys and rights. Methods throw {@link MoorageException}. Thread-safe. */
public interface Users {
    /**
     * @param accessKeyId the newest of the user's access keys
     * @param suspended whether an administrator has suspended the user; the accessor also counts an expiry
     * @param subjects whose tokens sign in as this user
     * @param incarnation a short id that differs from that of every other user, also of an earlier one with this name
     * @param keysRevoked when the user's access keys were last revoked, in whole seconds; the epoch if never
     * @param grantTimes since when the user has had each grant; the cluster role Admin is {@link AccessGrant#EVERYTHING}
     */
    record User(
            String name,
            String accessKeyId,
            boolean suspended,
            ClusterRole clusterRole,
            List<AccessGrant> grants,
            List<Subject> subjects,
            Instant created,
            RateLimits rateLimits,
            String incarnation,
            Instant keysRevoked,
            Map<AccessGrant, Instant> grantTimes,
            Team team,
            UserRestrictions restrictions) {
        public User {
            // No policy could restrict what a role allows. Kubernetes refuses the combination.
            clusterRole = restrictions.hasPolicies() ? ClusterRole.NONE : clusterRole;
            grants = List.copyOf(grants);
            subjects = List.copyOf(subjects);
            grantTimes = Map.copyOf(grantTimes);
        }

        /** A user who has always had its grants. */
        public User(
                String name,
                String accessKeyId,
                boolean suspended,
                ClusterRole clusterRole,
                List<AccessGrant> grants,
                List<Subject> subjects,
                Instant created,
                RateLimits rateLimits,
                String incarnation,
                Instant keysRevoked) {
            this(
                    name,
                    accessKeyId,
                    suspended,
                    clusterRole,
                    grants,
                    subjects,
                    created,
                    rateLimits,
                    incarnation,
                    keysRevoked,
                    Map.of(),
                    Team.NONE,
                    UserRestrictions.NONE);
        }

        /** Whether all requests of the user are refused, because it is suspended or has expired. */
        @Override
        public boolean suspended() {
            return suspended || restrictions.hasExpired();
        }

        /** Whether the user is suspended regardless of its expiry. */
        public boolean isSuspendedByHand() {
            return suspended;
        }

        /** Whether the user's policy stands in for grants, as if it narrowed {@link AccessGrant#EVERYTHING}. */
        public boolean hasPolicyAsGrant() {
            return grants.isEmpty() && !restrictions.policy().isEmpty();
        }

        /** Returns the grants that count as far as the user's own policies allow. Only the Authorizer can tell how far that is. */
        public List<AccessGrant> grantsWithinPolicies() {
            return hasPolicyAsGrant() ? List.of(AccessGrant.EVERYTHING) : grants;
        }

        /** Returns the name under which the user's requests count towards limits. No user can have the name of a team. */
        public String share() {
            return team.exists() ? team.name() + " (team)" : name;
        }

        /** Returns the rate limits of the user's {@link #share}. */
        public RateLimits sharedLimits() {
            return rateLimits.strictest(team.rateLimits());
        }

        /** Returns all that gives the user access to data, with the time since which it has done so. */
        public Map<AccessGrant, Instant> datedGrants() {
            return Stream.concat(
                            grantsWithinPolicies().stream(),
                            clusterRole == ClusterRole.ADMIN ? Stream.of(AccessGrant.EVERYTHING) : Stream.empty())
                    .distinct()
                    .collect(Collectors.toMap(grant -> grant, grant -> grantTimes.getOrDefault(grant, Instant.EPOCH)));
        }

        /** Returns the names of the people whom the user lists by name. Its suspension stops them, whatever groups they have. */
        public List<String> people() {
            return subjects.stream()
                    .filter(subject -> subject.kind() == Subject.Kind.USER)
                    .map(Subject::name)
                    .toList();
        }

        /** Returns a suspension for each of the {@link #people} if the user is suspended. */
        public List<Suspension> suspensions(String uid, long generation, boolean isOver) {
            return people().stream()
                    .filter(person -> suspended())
                    .map(person -> new Suspension(person, incarnation, uid, 2 * generation + (isOver ? 1 : 0)))
                    .toList();
        }

        /** The first user of its name, without rate limits. */
        public User(
                String name,
                String accessKeyId,
                boolean suspended,
                ClusterRole clusterRole,
                List<AccessGrant> grants,
                List<Subject> subjects,
                Instant created) {
            this(
                    name,
                    accessKeyId,
                    suspended,
                    clusterRole,
                    grants,
                    subjects,
                    created,
                    RateLimits.NONE,
                    name,
                    Instant.EPOCH);
        }
    }

    /**
     * A state of a user in which it was suspended and listed a person. It is stored as JSON, so fields keep their names.
     *
     * @param incarnation of the user
     * @param uid of the user's resource. Unlike the incarnation, it changes with a restore, after which the steps begin anew
     * @param step grows when such a state of the resource begins, and when it ends
     */
    record Suspension(String person, String incarnation, String uid, long step) {}

    /** Rights for the cluster itself. Each role includes the ones before it. */
    enum ClusterRole {
        NONE,
        /** Reads metrics. */
        METRICS,
        /** Reads the state of nodes, groups, volumes and the configuration, but no data. */
        VIEWER,
        /** Manages nodes, groups, volumes and the configuration, but reads no data and deletes none. */
        OPERATOR,
        /** May do everything. */
        ADMIN;

        public boolean includes(ClusterRole needed) {
            return compareTo(needed) >= 0;
        }

        /** The name in resources and in the REST API: None, Metrics, Viewer, Operator or Admin. */
        public String title() {
            return name().charAt(0) + name().substring(1).toLowerCase(Locale.ROOT);
        }
    }

    /** An identity that an issuer of tokens vouches for. @param name of a service account: NAMESPACE/NAME */
    record Subject(Kind kind, String name) {
        /** The kind of identity. */
        public enum Kind {
            /** A ServiceAccount of the Kubernetes cluster. */
            SERVICE_ACCOUNT,
            /** The user of an OpenID Connect issuer. */
            USER,
            /** A group of an OpenID Connect issuer. */
            GROUP;

            /** The name in resources and in the REST API: ServiceAccount, User or Group. */
            public String title() {
                return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, name());
            }
        }
    }

    /** A key that requests are signed with. */
    record AccessKey(String id, String secret, User user) {
        /** Leaves out the secret, because logs may contain this. */
        @Override
        public String toString() {
            return "AccessKey[" + id + " of " + user.name() + "]";
        }
    }

    /**
     * Allows a user to access a volume, or a part of its keys.
     *
     * @param volume name of a volume; {@code photo-*} = all volumes whose names begin with photo-
     * @param prefix "" = all keys; {@code docs} = the key docs and all below {@code docs/}; {@code docs/} = all below it;
     *     {@code docs*} = all keys that begin with docs
     */
    record AccessGrant(String volume, String prefix, Access access) {
        public static final AccessGrant EVERYTHING = new AccessGrant("*", "", Access.ADMIN);

        /** Each level up to ADMIN includes the ones before it. */
        public enum Access {
            /** Reading and listing. */
            READ_ONLY,
            /** Writing and deleting as well. */
            READ_WRITE,
            /** Creating and deleting the volume, and changing its settings, as well. */
            ADMIN,
            /** Creating volumes, and ADMIN for one's own. Such a grant covers nothing by itself; the Authorizer knows the owners. */
            OWNER;

            /** The name in resources and in the REST API: ReadOnly, ReadWrite, Admin or Owner. */
            public String title() {
                return switch (this) {
                    case READ_ONLY -> "ReadOnly";
                    case READ_WRITE -> "ReadWrite";
                    case ADMIN -> "Admin";
                    case OWNER -> "Owner";
                };
            }
        }

        public AccessGrant {
            prefix = prefix == null ? "" : prefix;
        }

        /** Whether the grant covers a key. */
        public boolean covers(String volumeName, String key) {
            return covers(volumeName) && (key.equals(prefix) || key.startsWith(keyPrefix()));
        }

        /** Whether the grant covers every key that begins with {@code keys}. */
        public boolean coversAll(String volumeName, String keys) {
            return covers(volumeName) && keys.startsWith(keyPrefix());
        }

        /** Whether the grant is about the volume. */
        public boolean covers(String volumeName) {
            return access != Access.OWNER && names(volumeName);
        }

        /** Whether the grant lets its user create the volume, and administer it while the user owns it. */
        public boolean letsOwn(String volumeName) {
            return access == Access.OWNER && names(volumeName);
        }

        private boolean names(String volumeName) {
            return volume.endsWith("*")
                    ? volumeName.startsWith(volume.substring(0, volume.length() - 1))
                    : volume.equals(volumeName);
        }

        /** Returns the beginning that the covered keys share. */
        public String keyPrefix() {
            return KeyPrefixes.beginning(prefix);
        }

        @Override
        public String toString() {
            return volume + (prefix.isEmpty() ? "" : "/" + prefix) + ":" + access.title();
        }
    }

    /** Finds an access key. Called for every signed request, so it is cached for a few seconds. */
    Optional<AccessKey> find(String accessKeyId);

    /** All users, sorted by name. */
    List<User> all();

    /** Finds a user by name. Cheap: called for every request with a session, and for every delivery of a webhook. */
    Optional<User> byName(String name);

    /** Returns when a user took the name of a deleted one; the epoch if none has. */
    default Instant nameReusedAt(String name) {
        return Instant.EPOCH;
    }

    /** The users that list one of the subjects, including suspended ones, sorted by name. */
    List<User> of(List<Subject> subjects);

    /** Like {@link #of}, for the subjects that pass a test. */
    default List<User> listing(Predicate<Subject> isWanted) {
        return all().stream()
                .filter(user -> user.subjects().stream().anyMatch(isWanted))
                .toList();
    }

    /** Passes the present suspensions to a listener, and then each one that begins or ends. The listener must not block. */
    void onSuspension(Consumer<Suspension> listener);

    /**
     * Creates a user with one access key. Only the returned key shows the secret.
     *
     * @param name DNS label
     * @throws MoorageException ALREADY_EXISTS
     */
    AccessKey create(
            String name, ClusterRole role, List<AccessGrant> grants, RateLimits limits, UserRestrictions restrictions);

    /**
     * Creates a user with an access key from another store.
     *
     * @throws MoorageException ALREADY_EXISTS; INVALID_ARGUMENT if the key is malformed, or another user has its id
     */
    AccessKey createWithKey(
            String name,
            ClusterRole role,
            List<AccessGrant> grants,
            RateLimits limits,
            UserRestrictions restrictions,
            String accessKeyId,
            String secret);

    /** Creates a user without rate limits and restrictions. */
    default AccessKey create(String name, ClusterRole role, List<AccessGrant> grants) {
        return create(name, role, grants, RateLimits.NONE, UserRestrictions.NONE);
    }

    /**
     * Changes the rate limits of a user.
     *
     * @throws MoorageException NOT_FOUND
     */
    default User update(String name, RateLimits.Update limits) {
        return update(
                name,
                new UserChange(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        limits,
                        UnaryOperator.identity(),
                        user -> {}));
    }

    /** A change of a user; empty fields stay as they are. The check sees the state that is replaced, and throws to prevent the change. */
    record UserChange(
            Optional<ClusterRole> clusterRole,
            Optional<List<AccessGrant>> grants,
            Optional<List<Subject>> subjects,
            Optional<Boolean> suspended,
            RateLimits.Update rateLimits,
            UnaryOperator<UserRestrictions> restrictions,
            Consumer<User> check) {}

    /**
     * Changes a user.
     *
     * @throws MoorageException NOT_FOUND
     */
    User update(String name, UserChange change);

    /**
     * Gives a user a new access key. The former one works for the user's grace period, and earlier ones for the rest of theirs, unless
     * they are revoked.
     *
     * @throws MoorageException NOT_FOUND; CONFLICT if too many former keys still work
     */
    AccessKey rotateKey(String name, boolean revokesFormer);

    /** Deletes a user and its access keys. @return whether there was such a user */
    boolean delete(String name);
}
