package io.moorage.api.history;

import com.google.common.base.Strings;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.protocol.v1.Difference;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.RestoreResult;
import io.moorage.sdk.model.StateDifference;
import io.moorage.sdk.model.StateRestore;
import java.io.IOException;
import java.util.HexFormat;

/** Compares two states of a volume, and restores an earlier one. A state is written as the name of a snapshot or as a time. */
public final class HistoryApi {
    private final AuthorizedVolumes volumes;

    public HistoryApi(AuthorizedVolumes volumes) {
        this.volumes = volumes;
    }

    public void difference(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        String path = exchange.query("path");
        check(exchange, volume, path, Permission.LIST);
        if (!path.isEmpty() && !path.endsWith("/")) {
            // Statements about listing do not apply to a single key. Its difference reveals as much as HEAD does.
            check(exchange, volume, path, Permission.READ);
        }
        StateSelector states = new StateSelector(volumes, exchange, volume);
        String to = exchange.query("to");
        DifferenceQuery query = DifferenceQuery.newBuilder()
                .setFromVersion(states.version("from", exchange.query("from")))
                .setToVersion(to.isEmpty() ? 0 : states.version("to", to))
                .setPath(path)
                .setStartAfter(exchange.query("startAfter"))
                .setLimit(exchange.queryNumber("limit", 1000, 1, 1000))
                .build();
        DifferencePage page = volumes.history(exchange, volume).difference(query, exchange.callOptions());
        exchange.json(
                200,
                new StateDifference(
                        page.getDifferencesList().stream().map(HistoryApi::json).toList(),
                        !page.getNextStartAfter().isEmpty(),
                        page.getNextStartAfter()));
    }

    public void restore(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        // Even the restore of one file creates a snapshot of the whole volume.
        exchange.authorizer().check(Permission.MANAGE, Scope.below(volume, ""));
        StateRestore body = exchange.body(StateRestore.class);
        String path = body.path() == null ? "" : body.path();
        check(exchange, volume, path, Permission.READ, Permission.WRITE, Permission.DELETE);
        if (path.isEmpty() || path.endsWith("/")) {
            // Deleted names return too.
            check(exchange, volume, path, Permission.LIST);
        }
        VolumeHistory.RestoreOptions options = new VolumeHistory.RestoreOptions(
                new StateSelector(volumes, exchange, volume).version("from", body.from()),
                path,
                body.undoSnapshot() == null ? "before-restore-" + SnapshotsApi.nameOfNow() : body.undoSnapshot(),
                Boolean.TRUE.equals(body.allowMissing()));
        RestoreResult result = volumes.history(exchange, volume).restore(options, exchange.callOptions());
        exchange.json(
                200,
                new StateRestore.Result(
                        result.getAdded(),
                        result.getChanged(),
                        result.getRemoved(),
                        Strings.emptyToNull(result.getUndoSnapshot())));
    }

    private static void check(HttpExchange exchange, String volume, String path, Permission... permissions) {
        exchange.authorizer().requireGrants();
        for (Permission permission : permissions) {
            exchange.authorizer()
                    .check(
                            permission,
                            path.isEmpty() || path.endsWith("/") ? Scope.below(volume, path) : Scope.key(volume, path));
        }
    }

    private static StateDifference.Item json(Difference difference) {
        return new StateDifference.Item(
                difference.getKey(),
                !difference.hasFrom() ? "added" : difference.hasTo() ? "changed" : "removed",
                difference.hasFrom() ? json(difference.getFrom()) : null,
                difference.hasTo() ? json(difference.getTo()) : null,
                difference.getContentId() == 0 ? null : HexFormat.of().toHexDigits(difference.getContentId()));
    }

    private static StateDifference.Side json(Entry entry) {
        return new StateDifference.Side(entry.getSize(), entry.getVersion());
    }
}
