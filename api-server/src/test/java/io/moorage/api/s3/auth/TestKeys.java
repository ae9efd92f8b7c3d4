package io.moorage.api.s3.auth;

import io.moorage.api.http.ClientConnection;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.security.token.SessionTokens;
import io.moorage.api.security.token.SignIns;
import io.moorage.api.security.token.UsersInMemory;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Access keys of a user "ann". */
public final class TestKeys {
    public static final SignedPaths NO_MOUNTS = new SignedPaths(List.of(), 8000, 9000, name -> false);

    private TestKeys() {}

    /** Returns a client without earlier failures. */
    static ClientConnection newClient() {
        return new ClientConnection(UUID.randomUUID().toString(), true);
    }

    static AccessKey key(String id, String secret, boolean suspended) {
        return new AccessKey(
                id, secret, new User("ann", id, suspended, ClusterRole.NONE, List.of(), List.of(), Instant.EPOCH));
    }

    /** Finds a key with this secret for every id. */
    public static Function<String, Optional<AccessKey>> withSecret(String secret) {
        return id -> Optional.of(key(id, secret, false));
    }

    /** Returns a verifier that knows no temporary credentials. */
    public static SignatureV4Verifier verifier(Function<String, Optional<AccessKey>> keys) {
        return new SignatureV4Verifier(
                keys, new FailedLogins(), new SessionTokens(null, new SignIns(new UsersInMemory(), List::of)));
    }
}
