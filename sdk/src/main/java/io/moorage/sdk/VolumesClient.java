package io.moorage.sdk;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.ExclusiveMountInfo;
import io.moorage.sdk.model.LogMembers;
import io.moorage.sdk.model.NewVolume;
import io.moorage.sdk.model.SnapshotInfo;
import io.moorage.sdk.model.UnlockedVersions;
import io.moorage.sdk.model.VolumeChanges;
import io.moorage.sdk.model.VolumeInfo;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Creates, changes and deletes volumes. The operator carries changes out, so a call may return before its change is in effect. Thread-safe. */
@NullMarked
public final class VolumesClient {
    private static final String PATH = "/storage/volumes";

    private final RetryingClient http;

    VolumesClient(RetryingClient http) {
        this.http = http;
    }

    private static ApiRequest request(String method, String name, String rest) {
        return VolumeView.of(name).request(method, rest);
    }

    /** Creates a volume with the default settings, unless it exists, and waits up to 30 s for it. */
    public VolumeInfo create(String name) {
        return create(NewVolume.named(name), Duration.ofSeconds(30)).body();
    }

    /** Creates a volume, and waits up to 60 s. The status is 200 if an equal volume exists. */
    public ApiClient.Answer<VolumeInfo> create(NewVolume volume, Duration wait) {
        return http.exchange(waiting(ApiRequest.of("POST", PATH), wait).json(volume), VolumeInfo.class);
    }

    /** Changes the settings that are not null, and waits up to 60 s. */
    public ApiClient.Answer<VolumeInfo> update(String name, VolumeChanges changes, Duration wait) {
        return http.exchange(
                waiting(request("PATCH", name, ""), wait).json(changes).notIdempotent(), VolumeInfo.class);
    }

    private static ApiRequest waiting(ApiRequest request, Duration wait) {
        return request.query("wait", wait).maxSilence(request.maxSilence().plus(wait));
    }

    public List<VolumeInfo> list() {
        return http.items(ApiRequest.of("GET", PATH), VolumeInfo.class);
    }

    /** Lists the volumes that were deleted, and whose data is still stored. */
    public List<VolumeInfo> listDeleted() {
        return http.items(ApiRequest.of("GET", PATH).query("deleted", true), VolumeInfo.class);
    }

    public VolumeInfo get(String name) {
        return http.send(request("GET", name, ""), VolumeInfo.class);
    }

    /** Shows a volume once it is neither being created nor deleted, or after up to 60 s. */
    public VolumeInfo await(String name, Duration wait) {
        return http.send(waiting(request("GET", name, ""), wait), VolumeInfo.class);
    }

    /** Deletes a volume and its data; one with entries only by force. Returns it if the deletion has not ended yet. */
    public Optional<VolumeInfo> delete(String name, boolean force) {
        return http.deleteOnce(
                request("DELETE", name, "").query("force", force),
                VolumeInfo.class,
                request("GET", name, ""),
                "volume-not-found");
    }

    /** Checks entries, reference counts and extents against each other. */
    public CheckReport check(String name, boolean repairs) {
        return check(name, repairs, progress -> {});
    }

    /** Like {@link #check(String, boolean)}, and reports the progress every few seconds. It takes as long as the volume needs. */
    public CheckReport check(String name, boolean repairs, Consumer<CheckReport.Progress> listener) {
        return new CheckParts(http, name, listener, System::nanoTime).check(repairs);
    }

    /**
     * Makes the storage nodes read a part of a volume's contents, so that {@link #check} knows of damaged ones. Start with "", and continue
     * with the answer's {@code next}.
     */
    public CheckReport.Contents checkContents(String name, String startAfter) {
        return http.send(CheckParts.request(name, "/check-contents", startAfter), CheckReport.Contents.class);
    }

    /** Makes the storage nodes read all contents of a volume, reports the progress, and returns the sum of the parts. */
    public CheckReport.Contents checkAllContents(String name, Consumer<CheckReport.Progress> listener) {
        return new CheckParts(http, name, listener, System::nanoTime).checkContents();
    }

    /** Searches a part of a volume for files that have lost bytes. Start with "", and continue with the page's {@code next}. */
    public CheckReport.Unreadable unreadable(String name, String startAfter) {
        return http.send(
                request("GET", name, "/unreadable").query("startAfter", startAfter), CheckReport.Unreadable.class);
    }

    /** Like {@link #unreadable(String, String)}, for the current files below a directory. */
    public CheckReport.Unreadable unreadable(String name, String directory, String startAfter) {
        return http.send(
                request("GET", name, "/unreadable")
                        .query("directory", directory)
                        .query("startAfter", startAfter),
                CheckReport.Unreadable.class);
    }

    /** Searches a part of a volume for versions without a retention. Start with "", and continue with the page's {@code next}. */
    public UnlockedVersions unlockedVersions(String name, String startAfter) {
        return http.send(request("GET", name, "/unlocked").query("startAfter", startAfter), UnlockedVersions.class);
    }

    public List<ExclusiveMountInfo> exclusiveMounts(String name) {
        return http.items(request("GET", name, "/mounts"), ExclusiveMountInfo.class);
    }

    /** Ends the lease of an exclusive mount. The volume never gets the changes that the mount has not sent. */
    public void endMount(String name, String lease) {
        http.delete(request("DELETE", name, "/mounts/" + VolumeView.segment("lease", lease)), Void.class);
    }

    /** Shows the replicas of a volume's home group. */
    public LogMembers members(String name) {
        return http.send(VolumeView.of(name).request("GET", "/log/", ""), LogMembers.class);
    }

    /** Creates a snapshot of the same name in every volume, one after the other. */
    public SnapshotInfo.OfAll snapshotAll(String name) {
        return http.send(
                ApiRequest.of("POST", "/storage/snapshot")
                        .json(new SnapshotInfo.Request(name))
                        .notIdempotent()
                        .maxSilence(SnapshotsClient.MAX_SILENCE),
                SnapshotInfo.OfAll.class);
    }
}
