package io.moorage.api.security.token;

import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.User;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/** Users in memory. The secret of each access key is {@code secret}. */
public final class UsersInMemory implements Users {
    private final Map<String, User> byName = new ConcurrentSkipListMap<>();

    public void put(User user) {
        byName.put(user.name(), user);
    }

    @Override
    public Optional<AccessKey> find(String accessKeyId) {
        return byName.values().stream()
                .filter(user -> user.accessKeyId().equals(accessKeyId))
                .map(user -> new AccessKey(accessKeyId, "secret", user))
                .findFirst();
    }

    @Override
    public List<User> all() {
        return List.copyOf(byName.values());
    }

    @Override
    public Optional<User> byName(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    @Override
    public List<User> of(List<Subject> subjects) {
        return byName.values().stream()
                .filter(user -> !Collections.disjoint(user.subjects(), subjects))
                .toList();
    }

    @Override
    public void onSuspension(Consumer<Suspension> listener) {}

    @Override
    public AccessKey create(
            String name, ClusterRole role, List<AccessGrant> grants, RateLimits limits, UserRestrictions restrictions) {
        throw new UnsupportedOperationException();
    }

    @Override
    public AccessKey rotateKey(String name, boolean revokesFormer) {
        throw new UnsupportedOperationException();
    }

    @Override
    public User update(String name, UserChange change) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean delete(String name) {
        return byName.remove(name) != null;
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
        throw new UnsupportedOperationException();
    }
}
