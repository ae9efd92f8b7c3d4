package io.moorage.api.history;

import io.moorage.admin.control.ManagedVolume;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.VolumeHistory;
import io.moorage.client.volume.VolumeHistory.NamedSnapshot;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExclusiveSpace;
import io.moorage.protocol.v1.Pin;
import io.moorage.sdk.model.Items;
import io.moorage.sdk.model.SnapshotInfo;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Creates, lists, shows and deletes snapshots: of one volume at /storage/volumes/{volume}/snapshots, of all at /storage/snapshot. */
public final class SnapshotsApi {
    private static final DateTimeFormatter NAME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final AuthorizedVolumes volumes;

    public SnapshotsApi(AuthorizedVolumes volumes) {
        this.volumes = volumes;
    }

    public void list(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        List<NamedSnapshot> snapshots = volumes.history(exchange, volume).snapshots(exchange.callOptions());
        exchange.json(
                200,
                new Items<>(snapshots.stream().map(each -> json(volume, each)).toList()));
    }

    public void show(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        VolumeHistory history = volumes.history(exchange, volume);
        NamedSnapshot snapshot = history.requireSnapshot(exchange.pathParam("name"), exchange.callOptions());
        ExclusiveSpace space = history.exclusiveSpace(snapshot, exchange.callOptions());
        exchange.json(200, json(volume, snapshot, space.getBytes(), space.getComplete()));
    }

    public void create(HttpExchange exchange) throws IOException {
        String volume = exchange.pathParam("volume");
        exchange.authorizer().checkManages(volume);
        NamedSnapshot snapshot =
                volumes.history(exchange, volume).createSnapshot(requestedName(exchange), exchange.callOptions());
        exchange.context().header("Location", "/storage/volumes/" + volume + "/snapshots/" + snapshot.name());
        exchange.json(201, json(volume, snapshot));
    }

    /** Creates a snapshot of each volume, one after the other. A volume that fails does not stop the others; the status is 207 then. */
    public void createOfAll(HttpExchange exchange) throws IOException {
        String name = requestedName(exchange);
        CallOptions call = exchange.callOptions();
        List<SnapshotInfo> created = new ArrayList<>();
        List<SnapshotInfo.Refusal> failed = new ArrayList<>();
        // A group that is down costs one deadline, not one for each of its volumes.
        Map<GroupId, String> unavailable = new HashMap<>();
        for (ManagedVolume each : volumes.volumes().plane().volumes()) {
            String volume = each.volume().getSpec().getName();
            String failure = each.group() == null ? each.reason() : unavailable.get(each.group());
            try {
                if (failure == null) {
                    created.add(json(volume, volumes.history(exchange, volume).createSnapshot(name, call)));
                }
            } catch (MoorageException | Problem e) {
                failure = e.getMessage();
                if (e instanceof MoorageException cause && cause.code() == ErrorCode.ERROR_CODE_UNAVAILABLE) {
                    unavailable.put(each.group(), failure);
                }
            }
            if (failure != null) {
                failed.add(new SnapshotInfo.Refusal(volume, failure));
            }
        }
        exchange.json(failed.isEmpty() ? 201 : 207, new SnapshotInfo.OfAll(name, created, failed));
    }

    public void delete(HttpExchange exchange) {
        String volume = exchange.pathParam("volume");
        // The cluster role Operator is not enough, because data may be lost.
        exchange.authorizer().check(Permission.MANAGE, Scope.below(volume, ""));
        volumes.history(exchange, volume).deleteSnapshot(exchange.pathParam("name"), exchange.callOptions());
        exchange.context().status(204);
    }

    private static String requestedName(HttpExchange exchange) throws IOException {
        String name = exchange.optionalBody(SnapshotInfo.Request.class)
                .map(SnapshotInfo.Request::name)
                .orElseGet(SnapshotsApi::nameOfNow);
        VolumeHistory.checkName(name);
        exchange.audit().setRequested(new SnapshotInfo.Request(name));
        return name;
    }

    /** Returns the present time in UTC as the name of a snapshot. */
    static String nameOfNow() {
        return NAME.format(Instant.now());
    }

    private static SnapshotInfo json(String volume, NamedSnapshot snapshot) {
        return json(volume, snapshot, null, null);
    }

    private static SnapshotInfo json(String volume, NamedSnapshot snapshot, Long exclusiveBytes, Boolean isComplete) {
        Pin pin = snapshot.pin();
        return new SnapshotInfo(
                snapshot.name(),
                volume,
                pin.getVersion(),
                Instant.ofEpochMilli(pin.getCreatedAtMs()),
                pin.getEntries(),
                pin.getLogicalBytes(),
                snapshot.hasResource(),
                exclusiveBytes,
                isComplete);
    }
}
