package io.moorage.api.history;

import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.VolumeHistory;
import io.moorage.protocol.v1.Difference;
import io.moorage.protocol.v1.DifferencePage;
import io.moorage.protocol.v1.DifferenceQuery;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.RestoreResult;
import java.io.IOException;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;

/** Compares two states of a volume, and restores an earlier one. A state is written as the name of a snapshot or as a time. */
public final class HistoryApi {
    private final AuthorizedVolumes volumes;

    /** The fields are those of {@link VolumeHistory.RestoreOptions}; only {@code from} is required. */
    record RestoreBody(String from, String path, String undoSnapshot, Boolean allowMissing) {}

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
        Map<String, Object> json = new LinkedHashMap<>();
        json.put(
                "items",
                page.getDifferencesList().stream().map(HistoryApi::json).toList());
        json.put("truncated", !page.getNextStartAfter().isEmpty());
        json.put("next", page.getNextStartAfter());
        exchange.json(200, json);
    }

    public void restore(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        // Even the restore of one file creates a snapshot of the whole volume.
        exchange.authorizer().check(Permission.MANAGE, Scope.below(volume, ""));
        RestoreBody body = exchange.body(RestoreBody.class);
        String path = body.path() == null ? "" : body.path();
        check(exchange, volume, path, Permission.READ, Permission.WRITE, Permission.DELETE);
        VolumeHistory.RestoreOptions options = new VolumeHistory.RestoreOptions(
                new StateSelector(volumes, exchange, volume).version("from", body.from()),
                path,
                body.undoSnapshot() == null ? "before-restore-" + SnapshotsApi.nameOfNow() : body.undoSnapshot(),
                Boolean.TRUE.equals(body.allowMissing()));
        RestoreResult result = volumes.history(exchange, volume).restore(options, exchange.callOptions());
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("added", result.getAdded());
        json.put("changed", result.getChanged());
        json.put("removed", result.getRemoved());
        json.put("undoSnapshot", result.getUndoSnapshot().isEmpty() ? null : result.getUndoSnapshot());
        exchange.json(200, json);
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

    private static Map<String, Object> json(Difference difference) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("key", difference.getKey());
        json.put("change", !difference.hasFrom() ? "added" : difference.hasTo() ? "changed" : "removed");
        if (difference.hasFrom()) {
            json.put("from", json(difference.getFrom()));
        }
        if (difference.hasTo()) {
            json.put("to", json(difference.getTo()));
        }
        if (difference.getContentId() != 0) {
            json.put("contentId", HexFormat.of().toHexDigits(difference.getContentId()));
        }
        return json;
    }

    private static Map<String, Object> json(Entry entry) {
        return Map.of("size", entry.getSize(), "version", Long.toString(entry.getVersion()));
    }
}
