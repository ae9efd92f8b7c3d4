package io.moorage.sdk;

import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.UserInfo;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Users and their rights. All but {@link #whoami} need the cluster role Admin, and changes need {@code spec.api.manageUsers}. Thread-safe. */
@NullMarked
public final class UsersClient {
    private static final String PATH = "/storage/users";

    private final RetryingClient http;

    UsersClient(RetryingClient http) {
        this.http = http;
    }

    private static ApiRequest request(String method, String name, String rest) {
        return ApiRequest.of(method, PATH + "/" + VolumeView.segment("user", name) + rest);
    }

    public UserInfo.Sender whoami() {
        return http.send(ApiRequest.of("GET", "/storage/whoami"), UserInfo.Sender.class);
    }

    public List<UserInfo> list() {
        return http.items(ApiRequest.of("GET", PATH), UserInfo.class);
    }

    /** Creates a user. Only this answer has the secret of its key. */
    public UserInfo create(UserInfo.Request user) {
        return http.send(ApiRequest.of("POST", PATH).json(user), UserInfo.class);
    }

    /** Fails with the code {@code unsafe} if a suspension or a Deny would stop binding a subject that the user loses. */
    public UserInfo update(String name, UserInfo.Changes changes) {
        return http.send(request("PATCH", name, "").json(changes).notIdempotent(), UserInfo.class);
    }

    /** With {@code force}, also removes a subject that a suspension or a Deny then stops binding. */
    public UserInfo update(String name, UserInfo.Changes changes, boolean force) {
        return http.send(
                request("PATCH", name, "").query("force", force).json(changes).notIdempotent(), UserInfo.class);
    }

    /** Gives a user a new key. The former one works for {@code spec.rotationGrace}, unless it is revoked. */
    public UserInfo rotateKey(String name, boolean revokes) {
        return http.send(request("POST", name, "/key").query("revoke", revokes).notIdempotent(), UserInfo.class);
    }

    /** Fails with the code {@code unsafe} if a suspension or a Deny would stop binding a subject of the user. */
    public void delete(String name) {
        http.deleteOnce(request("DELETE", name, ""), Void.class, request("GET", name, ""), "not-found");
    }

    /**
     * Without {@code force}, fails with the code {@code unsafe} if a suspension or a Deny would stop binding a subject of the user. A server
     * that lacks this check answers 400, and deletes nothing.
     */
    public void delete(String name, boolean force) {
        http.deleteOnce(
                request("DELETE", name, "").query("force", force), Void.class, request("GET", name, ""), "not-found");
    }

    /** Tells whether a user may read, write or admin a key, a directory, or with "" the whole volume. */
    public UserInfo.Verdict may(String name, String action, String volume, String key) {
        return http.send(
                request("GET", name, "/access")
                        .query("action", action)
                        .query("volume", volume)
                        .query("key", key),
                UserInfo.Verdict.class);
    }
}
