package io.moorage.it;

import com.google.common.collect.Maps;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.Team;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.User;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** Users in memory, instead of StorageUser resources and the Secrets that the operator writes. {@link #ADMIN} always exists. */
public final class TestUsers implements Users {
    /** May do everything. */
    public static final AccessKey ADMIN = key("admin", ClusterRole.ADMIN, List.of(), List.of());

    private final Map<String, AccessKey> keys = new ConcurrentHashMap<>(Map.of(ADMIN.id(), ADMIN));
    private final Map<String, Integer> deletions = new ConcurrentHashMap<>();
    private final Map<String, Long> generations = new ConcurrentHashMap<>();
    private final List<Consumer<Suspension>> listeners = new CopyOnWriteArrayList<>();

    /** Returns the header Authorization for a key. */
    public static String basic(AccessKey key) {
        return "Basic "
                + Base64.getEncoder().encodeToString((key.id() + ":" + key.secret()).getBytes(StandardCharsets.UTF_8));
    }

    private static AccessKey key(String name, ClusterRole role, List<AccessGrant> grants, List<Subject> subjects) {
        String id = ("MOOR" + name.toUpperCase(java.util.Locale.ROOT).replaceAll("[^A-Z0-9]", "X")
                        + "KEYKEYKEYKEYKEYKEY")
                .substring(0, 20);
        User user = new User(name, id, false, role, grants, subjects, Instant.EPOCH);
        return new AccessKey(id, "secret-of-" + name + "-0123456789012345678901234", user);
    }

    @Override
    public Optional<AccessKey> find(String accessKeyId) {
        return Optional.ofNullable(keys.get(accessKeyId));
    }

    @Override
    public List<User> all() {
        return keys.values().stream()
                .map(AccessKey::user)
                .sorted(Comparator.comparing(User::name))
                .toList();
    }

    @Override
    public Optional<User> byName(String name) {
        return all().stream().filter(user -> user.name().equals(name)).findFirst();
    }

    @Override
    public List<User> of(List<Subject> subjects) {
        return all().stream()
                .filter(user -> !Collections.disjoint(user.subjects(), subjects))
                .toList();
    }

    @Override
    public AccessKey create(
            String name, ClusterRole role, List<AccessGrant> grants, RateLimits limits, UserRestrictions restrictions) {
        limit(add(name, role, grants, List.of()), limits);
        return restrict(name, restrictions);
    }

    public AccessKey create(String name, ClusterRole role, List<AccessGrant> grants, RateLimits limits) {
        return create(name, role, grants, limits, UserRestrictions.NONE);
    }

    /** Each rotation gives the same secret, so that tests can compare two calls. */
    @Override
    public AccessKey rotateKey(String name, boolean revokesFormer) {
        return keys.compute(
                byName(name).orElseThrow().accessKeyId(),
                (id, key) -> new AccessKey(id, "next-secret-of-" + name, key.user()));
    }

    @Override
    public User update(String name, UserChange change) {
        User user = byName(name)
                .orElseThrow(
                        () -> new MoorageException(ErrorCode.ERROR_CODE_NOT_FOUND, "there is no user '" + name + "'"));
        change.check().accept(user);
        User changed = changed(user, change);
        keys.compute(user.accessKeyId(), (id, key) -> new AccessKey(id, key.secret(), changed));
        suspensions(user, true).forEach(this::report);
        generations.merge(user.incarnation(), 1L, Long::sum);
        suspensions(changed, false).forEach(this::report);
        return changed;
    }

    @Override
    public void onSuspension(Consumer<Suspension> listener) {
        listeners.add(listener);
        all().forEach(user -> suspensions(user, false).forEach(listener));
    }

    private List<Suspension> suspensions(User user, boolean isOver) {
        return user.suspensions(user.incarnation(), generations.getOrDefault(user.incarnation(), 0L), isOver);
    }

    private void report(Suspension suspension) {
        listeners.forEach(listener -> listener.accept(suspension));
    }

    private static User changed(User user, UserChange change) {
        return new User(
                user.name(),
                user.accessKeyId(),
                change.suspended().orElse(user.isSuspendedByHand()),
                change.clusterRole().orElse(user.clusterRole()),
                change.grants().orElse(user.grants()),
                change.subjects().orElse(user.subjects()),
                user.created(),
                change.rateLimits().applyTo(user.rateLimits()),
                user.incarnation(),
                user.keysRevoked(),
                Map.of(),
                Team.NONE,
                change.restrictions().apply(user.restrictions()));
    }

    /** Gives a user policies or an expiry, and returns its key. */
    public AccessKey restrict(String name, UserRestrictions restrictions) {
        User user = byName(name).orElseThrow();
        User restricted = changed(
                user,
                new UserChange(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        RateLimits.Update.NOTHING,
                        former -> restrictions,
                        former -> {}));
        return keys.compute(user.accessKeyId(), (id, key) -> new AccessKey(id, key.secret(), restricted));
    }

    private AccessKey limit(AccessKey key, RateLimits limits) {
        return store(key, limits, Instant.EPOCH);
    }

    /** Gives a user a key with another id, and ends the former key at once. */
    public void replaceKey(String name, boolean isRevocation) {
        User user = byName(name).orElseThrow();
        keys.remove(user.accessKeyId());
        store(
                new AccessKey(user.accessKeyId() + "X", "replaced", user),
                user.rateLimits(),
                isRevocation ? Instant.now() : user.keysRevoked());
    }

    private AccessKey store(AccessKey key, RateLimits limits, Instant keysRevoked) {
        User user = key.user();
        AccessKey limited = new AccessKey(
                key.id(),
                key.secret(),
                new User(
                        user.name(),
                        key.id(),
                        user.suspended(),
                        user.clusterRole(),
                        user.grants(),
                        user.subjects(),
                        user.created(),
                        limits,
                        user.name() + "/" + deletions.getOrDefault(user.name(), 0),
                        keysRevoked,
                        Map.of(),
                        Team.NONE,
                        user.restrictions()));
        keys.put(key.id(), limited);
        return limited;
    }

    /** Creates or replaces a user whom tokens with these subjects sign in as. */
    public AccessKey add(String name, ClusterRole role, List<AccessGrant> grants, List<Subject> subjects) {
        return limit(key(name, role, grants, subjects), RateLimits.NONE);
    }

    /** Lets the grants of a user begin now. Otherwise they are older than all changes. */
    public void dateGrants(String name) {
        dateGrants(name, byName(name).orElseThrow().datedGrants().keySet());
    }

    /** Lets some grants of a user begin now, and makes the others older than all changes. */
    public void dateGrants(String name, Iterable<AccessGrant> grants) {
        User user = byName(name).orElseThrow();
        Instant now = Instant.now();
        User dated = new User(
                user.name(),
                user.accessKeyId(),
                user.suspended(),
                user.clusterRole(),
                user.grants(),
                user.subjects(),
                user.created(),
                user.rateLimits(),
                user.incarnation(),
                user.keysRevoked(),
                Maps.toMap(grants, grant -> now),
                user.team(),
                user.restrictions());
        keys.compute(user.accessKeyId(), (id, key) -> new AccessKey(id, key.secret(), dated));
    }

    @Override
    public boolean delete(String name) {
        byName(name).ifPresent(user -> suspensions(user, true).forEach(this::report));
        deletions.merge(name, 1, Integer::sum);
        return keys.values().removeIf(key -> key.user().name().equals(name));
    }

    @Override
    public AccessKey createWithKey(
            String name,
            ClusterRole role,
            List<AccessGrant> grants,
            RateLimits limits,
            UserRestrictions restrictions,
            String accessKeyId,
            String secret) {
        limit(
                new AccessKey(
                        accessKeyId, secret, key(name, role, grants, List.of()).user()),
                limits);
        return restrict(name, restrictions);
    }
}
