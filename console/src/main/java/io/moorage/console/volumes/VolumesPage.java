package io.moorage.console.volumes;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.api.errors.Problem;
import io.moorage.console.web.Href;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.Slice;
import io.moorage.console.web.Visit;
import io.moorage.protocol.PointInTime;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The list of volumes: create, clone, delete, bring back. */
@NullMarked
public record VolumesPage(Slice<ListedVolume> volumes, List<ListedVolume> deleted) {
    public static void show(Visit visit) throws IOException {
        visit.render(
                "volumes",
                new VolumesPage(
                        Slice.of(visit, ListedVolume.all(visit), ListedVolume::name),
                        visit.api().items("/storage/volumes?deleted=true", ListedVolume.class)));
    }

    public static Outcome create(Visit visit) throws IOException {
        String name = visit.required("name").strip();
        VolumeSetting.Changes settings = VolumeSetting.changes(visit.fields());
        JsonNode volume =
                visit.api().send("POST", "/storage/volumes", settings.body().put("name", name));
        return created(
                volume, "is created", ShellLine.of(ShellLine.of("moorage volume create", name), settings.options()));
    }

    public static Outcome createClone(Visit visit) throws IOException {
        String name = visit.required("name").strip();
        String source = visit.required("volume");
        String state = visit.param("state");
        Map<String, String> origin = state.isEmpty()
                ? Map.of("volume", source)
                : Map.of("volume", source, PointInTime.isTime(state) ? "at" : "snapshot", state);
        JsonNode volume = visit.api().send("POST", "/storage/volumes", Map.of("name", name, "cloneFrom", origin));
        return created(
                volume,
                "is a clone of " + source,
                ShellLine.of("moorage volume clone", state.isEmpty() ? source : source + "@" + state, name));
    }

    /** A new volume of the same name adopts the data of a deleted one. */
    public static Outcome bringBack(Visit visit) throws IOException {
        String name = visit.required("volume");
        String key = visit.param("keySecret");
        Map<String, Object> body =
                key.isEmpty() ? Map.of("name", name) : Map.of("name", name, "encryption", Map.of("keySecret", key));
        return created(
                visit.api().send("POST", "/storage/volumes", body),
                "is back with its files; check its policy and its other settings",
                ShellLine.of(
                        "moorage volume create", key.isEmpty() ? List.of(name) : List.of(name, "--key-secret", key)));
    }

    private static Outcome created(JsonNode volume, String result, String command) {
        String name = volume.path("name").asText();
        boolean isPending = volume.at("/status/phase").asText().equals("Pending");
        return Outcome.done(
                Href.to("volume", "volume", name),
                "Volume " + name + " "
                        + (isPending
                                ? "is being created: "
                                        + volume.at("/status/reason").asText()
                                : result) + ".",
                command);
    }

    /** Deletes only the resource, so that the volume can be brought back. */
    public static Outcome delete(Visit visit) throws IOException {
        String name = visit.required("volume");
        visit.confirm(name);
        visit.api().send("DELETE", Href.volume(name) + "/resource");
        return Outcome.done(
                "volumes",
                "Volume " + name + " is deleted. While its data is stored, it is listed under Deleted volumes.",
                ShellLine.of("kubectl delete volume", name));
    }

    public static Outcome erase(Visit visit) throws IOException {
        String name = visit.required("volume");
        visit.confirm(name);
        // The same request would delete a volume that was brought back since the page was shown.
        if (visit.api().find(visit.api().request("GET", Href.volume(name))).isPresent()) {
            throw new Problem(
                    409, "conflict", "nothing was deleted: volume '" + name + "' exists again; reload the page");
        }
        visit.api().send("DELETE", Href.volume(name) + "?force=true");
        return Outcome.done(
                "volumes", "The data of " + name + " is deleted.", ShellLine.of("moorage volume rm --force", name));
    }
}
