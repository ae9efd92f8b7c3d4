package io.moorage.sdk;

import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.SnapshotInfo;
import io.moorage.sdk.model.StateDifference;
import io.moorage.sdk.model.StateRestore;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The earlier states of one volume. A state is the name of a snapshot, or a time such as 2026-12-17T10:00Z or -15m. Thread-safe. */
@NullMarked
public final class SnapshotsClient {
    /** The server answers when a restore is complete. */
    static final Duration MAX_SILENCE = Duration.ofHours(2);

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Threads that name snapshots in the same millisecond get the following ones. */
    private static final AtomicLong LAST_NAMED_MS = new AtomicLong();

    private final RetryingClient http;
    private final VolumeView view;

    SnapshotsClient(RetryingClient http, VolumeView view) {
        this.http = http;
        this.view = view;
    }

    /** Creates a snapshot. Without a name, it is named by the time. */
    public SnapshotInfo create(@Nullable String name) {
        return http.send(
                post("/snapshots", new SnapshotInfo.Request(name == null ? nameOfNow() : name)), SnapshotInfo.class);
    }

    /** Lists the snapshots, oldest first. */
    public List<SnapshotInfo> list() {
        return http.items(view.request("GET", "/snapshots"), SnapshotInfo.class);
    }

    /** Shows a snapshot, and measures the space that deleting it would free. */
    public SnapshotInfo get(String name) {
        return http.send(named("GET", name), SnapshotInfo.class);
    }

    public void delete(String name) {
        http.deleteOnce(named("DELETE", name), Void.class, named("GET", name), "not-found");
    }

    /**
     * Lists the keys that differ between two states, in byte order.
     *
     * @param to "" for the present
     * @param path a file, a directory with "/" at its end, or "" for the whole volume
     */
    public Stream<StateDifference.Item> difference(String from, String to, String path) {
        ApiRequest request = view.request("GET", "/difference")
                .query("from", from)
                .query("to", to)
                .query("path", path);
        return Pages.stream(after -> {
            StateDifference page = http.send(request.query("startAfter", after), StateDifference.class);
            return new Pages.Page<>(page.items(), page.next());
        });
    }

    /** Restores atomically. The present state becomes a snapshot. */
    public StateRestore.Result restore(StateRestore restore) {
        String undo = restore.undoSnapshot() == null ? "before-restore-" + nameOfNow() : restore.undoSnapshot();
        return http.send(
                post("/restore", new StateRestore(restore.from(), restore.path(), undo, restore.allowMissing())),
                StateRestore.Result.class);
    }

    /** The server could choose the name too. With a name in the request, it refuses a second copy that a gateway sends. */
    private static String nameOfNow() {
        long now = System.currentTimeMillis();
        return TIME.format(Instant.ofEpochMilli(
                LAST_NAMED_MS.updateAndGet(last -> last >= now && last < now + 1000 ? last + 1 : now)));
    }

    private ApiRequest named(String method, String name) {
        return view.request(method, "/snapshots/" + VolumeView.segment("snapshot", name));
    }

    private ApiRequest post(String path, Object body) {
        return view.request("POST", path).json(body).notIdempotent().maxSilence(MAX_SILENCE);
    }
}
