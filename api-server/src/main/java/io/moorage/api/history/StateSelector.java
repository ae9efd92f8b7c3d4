package io.moorage.api.history;

import io.moorage.admin.control.ControlPlane.CloneOrigin;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.protocol.PointInTime;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ListResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Finds the state of a volume that a request of the JSON APIs names: by one of the query parameters {@code snapshot}, {@code at} and
 * {@code asOf}, or by a {@link SnapshotPath}. The caller still has to check the rights for each key.
 */
public record StateSelector(AuthorizedVolumes volumes, HttpExchange exchange, String volume) {
    /** How far the clock of a client may be ahead. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    /** A key, and the options that read it in the selected state. */
    public record SelectedKey(String key, CallOptions call) {}

    /** Returns the options that read the state which the query names; by default the present one. */
    public CallOptions callOptions() {
        Optional<String> parameter = exchange.stateParameter();
        if (parameter.isEmpty()) {
            return exchange.headerOptions();
        }
        exchange.authorizer().requireGrants();
        String value = exchange.query(parameter.get());
        long version = switch (parameter.get()) {
            case "snapshot" -> versionOfSelectedSnapshot(value);
            case "at" -> versionAt("at", value);
            default -> HttpExchange.number("asOf", value, 1, Long.MAX_VALUE);
        };
        return exchange.headerOptions().withAsOfVersion(version);
    }

    /** Selects the file or directory that a path and the query name. */
    public SelectedKey select(String path) {
        return snapshotPath(path)
                .map(found -> new SelectedKey(found.key(), found.call()))
                .orElseGet(() -> new SelectedKey(path, callOptions()));
    }

    /** Finds the snapshot that a path leads into. Within a state that the query names, all paths are ordinary keys. */
    public Optional<SnapshotPath> snapshotPath(String path) {
        return exchange.stateParameter().isPresent()
                ? Optional.empty()
                : SnapshotPath.resolve(
                        exchange.authorizer(),
                        volume,
                        () -> volumes.volumes().store(volume),
                        path,
                        exchange.headerOptions());
    }

    /** Lists a page of the selected state, after checking the rights for the prefix. */
    public ListResponse list(String prefix, String delimiter, String startAfter, int limit) {
        return list(volumes.store(exchange, volume)::list, prefix, delimiter, startAfter, limit);
    }

    /** Lists a page of the selected state through a lister that checks the rights. */
    public ListResponse list(SnapshotPath.Lister store, String prefix, String delimiter, String startAfter, int limit) {
        Optional<SnapshotPath> path = snapshotPath(prefix);
        if (path.isPresent()) {
            return path.get().list(store, delimiter, startAfter, limit);
        }
        CallOptions call = callOptions();
        ListResponse page = store.list(prefix, delimiter, startAfter, limit, call);
        return call.asOfVersion() == 0 && SnapshotPath.listsNames(prefix, delimiter)
                ? SnapshotPath.addNames(page, history().snapshots(call), startAfter, limit)
                : page;
    }

    /** Returns the version of a state that is written as the name of a snapshot or as a time. A snapshot wins. */
    public long version(String field, String state) {
        if (state == null || state.isEmpty()) {
            throw Problem.invalid("'" + field + "' is missing; give the name of a snapshot, or a time such as -15m");
        }
        boolean isTime = PointInTime.isTime(state)
                || PointInTime.isTimeOrName(state)
                        && history()
                                .findSnapshot(state, exchange.headerOptions())
                                .isEmpty();
        return isTime ? versionAt(field, state) : versionOfSnapshot(state);
    }

    /**
     * Checks that the sender may read the whole volume and take snapshots of it, and that it has the state.
     *
     * @param snapshot null, unless a snapshot is cloned
     * @param at null, unless a moment of the history window is cloned
     */
    public CloneOrigin cloneOrigin(String snapshot, String at) {
        if (snapshot != null && at != null) {
            throw Problem.invalid("cloneFrom has both 'snapshot' and 'at'; give at most one");
        }
        exchange.authorizer().requireGrants();
        // A clone pins a state of its source, loads its group, and keeps its bytes.
        exchange.authorizer().checkManages(volume);
        exchange.authorizer().check(Permission.LIST, Scope.below(volume, ""));
        volumes.find(exchange, volume, "");
        CloneOrigin origin = new CloneOrigin(
                volume,
                Optional.ofNullable(snapshot),
                Optional.ofNullable(at).map(text -> pastTime("cloneFrom.at", text)));
        origin.snapshot().ifPresent(this::versionOfSnapshot);
        origin.at().ifPresent(time -> history().versionAt(time, exchange.headerOptions()));
        return origin;
    }

    /** With the code not-found, a reader would conclude that its key does not exist. */
    private long versionOfSelectedSnapshot(String name) {
        try {
            return versionOfSnapshot(name);
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_NOT_FOUND) {
                throw new Problem(404, "snapshot-not-found", Reasons.of(e));
            }
            throw e;
        }
    }

    private long versionOfSnapshot(String name) {
        return history().requireSnapshot(name, exchange.headerOptions()).pin().getVersion();
    }

    private long versionAt(String field, String text) {
        return history().versionAt(pastTime(field, text), exchange.headerOptions());
    }

    private static Instant pastTime(String field, String text) {
        Instant now = Instant.now();
        Instant time;
        try {
            time = PointInTime.parse(text, now);
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(field + " " + e.getMessage());
        }
        if (time.isAfter(now.plus(MAX_CLOCK_SKEW))) {
            throw Problem.invalid(field + " '" + text + "' is in the future, as it is " + now
                    + " now; check the time zone, which is UTC unless the time names one");
        }
        return time;
    }

    private VolumeHistory history() {
        return volumes.history(exchange, volume);
    }
}
