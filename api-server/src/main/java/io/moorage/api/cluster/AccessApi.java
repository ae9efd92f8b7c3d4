package io.moorage.api.cluster;

import io.moorage.api.errors.Problem;
import io.moorage.api.history.SnapshotPath;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.AccessReview;
import io.moorage.api.security.Authorizer;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.User;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.sdk.model.UserInfo.Verdict;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Tells whether a user may do something, and by which rules. This class reads the question, and {@link AccessReview} answers it.
 *
 * @param conditions returns the condition keys of any request of a principal, given whether the request is an upload
 */
@NullMarked
public record AccessApi(
        Users users,
        Policies policies,
        VolumeAccess volumes,
        BiFunction<Principal, Boolean, Map<String, String>> conditions) {
    /** Stands for requests without credentials, unless a user has this name. */
    private static final String ANONYMOUS = "anonymous";

    public void show(HttpExchange exchange) throws IOException {
        String name = exchange.pathParam("user");
        Optional<User> user = users.byName(name);
        if (user.isEmpty() && !name.equals(ANONYMOUS)) {
            throw Problem.notFound("there is no user '" + name + "'");
        }
        String action = exchange.query("action");
        if (!List.of("read", "write", "admin").contains(action)) {
            throw Problem.invalid("action '" + action + "' must be read, write or admin");
        }
        String volume = exchange.query("volume");
        if (volume.isEmpty()) {
            throw Problem.invalid("the query parameter 'volume' is missing");
        }
        Principal principal =
                user.map(found -> new Principal(name, "", List.of(found))).orElse(Principal.ANONYMOUS);
        exchange.json(
                200,
                user.filter(User::suspended).isPresent()
                        ? no(user.get().isSuspendedByHand() ? "the user is suspended" : "the user has expired", volume)
                        : answer(principal, action, volume, exchange.query("key")));
    }

    private Verdict answer(Principal principal, String action, String volume, String key) {
        if (action.equals("write") && SnapshotPath.isReserved(key)) {
            return no(SnapshotPath.readOnlyMessage(key), volume);
        }
        Optional<SnapshotPath> snapshot = SnapshotPath.resolve(
                new Authorizer(principal, Map::of, policies),
                volume,
                () -> volumes.store(volume),
                key,
                CallOptions.DEFAULT);
        String path = withSlashOfDirectory(
                volume,
                snapshot.map(SnapshotPath::key).orElse(key),
                snapshot.map(SnapshotPath::call).orElse(CallOptions.DEFAULT));
        Map<String, String> ofUploads = conditions.apply(principal, true);
        Map<String, String> ofOthers = conditions.apply(principal, false);
        AccessReview review = new AccessReview(
                principal,
                policies,
                volume,
                permission -> permission.equals(Permission.WRITE) ? ofUploads : ofOthers,
                (snapshot.isPresent() || SnapshotPath.isReserved(key)) && action.equals("read"));
        return switch (action) {
            case "read" -> review.read(path);
            case "write" -> review.write(path);
            default -> review.administer(path);
        };
    }

    /** Adds a slash to a path that names a directory and no file, as the other commands understand it. */
    private String withSlashOfDirectory(String volume, String path, CallOptions call) {
        if (path.isEmpty() || path.endsWith("/") || policies.owner(volume).isEmpty()) {
            return path;
        }
        try {
            boolean isDirectory = volumes.store(volume).stat(path, call).isEmpty()
                    && volumes.store(volume).list(path + "/", "", "", 1, call).getEntriesCount() > 0;
            return isDirectory ? path + "/" : path;
        } catch (MoorageException | Problem e) {
            // The rules for the key itself are known while the volume does not answer.
            return path;
        }
    }

    private Verdict no(String rule, String volume) {
        return new Verdict(false, rule, policies.publicAccess(volume));
    }
}
