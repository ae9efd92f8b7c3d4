package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Session;
import io.moorage.cli.Table;
import io.moorage.cli.Units;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.PercentCoding;
import io.moorage.protocol.PointInTime;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "snapshot",
        description = {
            "Creates, lists, shows, restores and deletes snapshots.",
            "",
            "Read a snapshot with ls, get, cat, cp and diff, as VOLUME@NAME:PATH."
        },
        subcommands = {
            SnapshotCommands.Create.class,
            SnapshotCommands.Ls.class,
            SnapshotCommands.Show.class,
            SnapshotCommands.Restore.class,
            SnapshotCommands.Rm.class
        })
public final class SnapshotCommands extends CliCommand.Group {
    /** The server answers when all volumes, or all steps, are done. */
    private static final Duration MAX_SILENCE = Duration.ofHours(2);

    /** Parses VOLUME@STATE[:PATH]. */
    static RemotePath parseEarlier(String text, Session session) {
        RemotePath path = RemotePath.parseVolumeOrPath(text, session);
        if (path.state().isEmpty()) {
            throw Failure.usage("'" + text
                    + "' does not name an earlier state; write VOLUME@SNAPSHOT or VOLUME@TIME, as in photos@-15m");
        }
        return path;
    }

    /** Parses VOLUME[@NAME]. */
    private static RemotePath parseSnapshot(String text, boolean needsName) {
        RemotePath path = RemotePath.parseVolumeOrPath(text);
        if (!path.isVolume()
                || PointInTime.isTime(path.state())
                || needsName && path.state().isEmpty()) {
            throw Failure.usage("'" + text + "' does not name a snapshot; write VOLUME@NAME, as in photos@monday");
        }
        return path;
    }

    private static String url(String snapshot) {
        RemotePath path = parseSnapshot(snapshot, true);
        return path.volumeUrl() + "/snapshots/" + PercentCoding.encode(path.state());
    }

    private static ApiRequest post(String url, Map<String, ?> body) {
        return ApiRequest.of("POST", url).json(body).notIdempotent().maxSilence(MAX_SILENCE);
    }

    private static String fullName(JsonNode snapshot) {
        return snapshot.path("volume").asText() + "@" + snapshot.path("name").asText();
    }

    @Command(name = "create", description = "Creates a snapshot. It takes no space until the volume changes.")
    static final class Create extends CliCommand {
        @Parameters(
                paramLabel = "VOLUME[@NAME]",
                description = "volume, and name of the snapshot (default: the time); with --all, only the name")
        private String place;

        @Option(names = "--all", description = "create a snapshot of this name in every volume, one after the other")
        private boolean all;

        @Override
        protected ExitCode run() throws IOException {
            if (all) {
                return createOfAll();
            }
            RemotePath path = parseSnapshot(place, false);
            Map<String, String> body = path.state().isEmpty() ? Map.of() : Map.of("name", path.state());
            JsonNode snapshot = session.client().send(post(path.volumeUrl() + "/snapshots", body));
            session.printAnswer(snapshot, "created snapshot " + fullName(snapshot));
            return ExitCode.DONE;
        }

        private ExitCode createOfAll() throws IOException {
            JsonNode answer = session.client().send(post("/storage/snapshot", Map.of("name", place)));
            for (JsonNode failed : answer.path("failed")) {
                session.warn("no snapshot of " + failed.path("volume").asText() + ": "
                        + failed.path("detail").asText());
            }
            session.printAnswer(
                    answer,
                    "created snapshot " + place + " of "
                            + Units.count(answer.path("items").size(), "volume", "volumes"));
            return answer.path("failed").isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
        }
    }

    @Command(name = "ls", description = "Lists the snapshots of a volume, oldest first.")
    static final class Ls extends CliCommand {
        @Parameters(paramLabel = "VOLUME", description = "name of the volume")
        private String volume;

        @Override
        protected ExitCode run() throws IOException {
            JsonNode snapshots = session.client()
                    .get(RemotePath.parseVolumeOrPath(volume).volumeUrl() + "/snapshots")
                    .path("items");
            Table table = new Table().row("NAME", "CREATED", "ENTRIES", "SIZE", "RESOURCE");
            snapshots.forEach(each -> table.row(
                    each.path("name").asText(),
                    each.path("createdAt").asText(),
                    each.path("entries").asLong(),
                    ByteSize.format(each.path("bytes").asLong()),
                    each.path("hasResource").asBoolean() ? "yes" : "no"));
            if (session.json()) {
                session.printJson(snapshots);
            } else {
                session.print(table);
            }
            return ExitCode.DONE;
        }
    }

    @Command(name = "show", description = "Shows a snapshot, and the space that deleting it would free.")
    static final class Show extends CliCommand {
        @Parameters(paramLabel = "VOLUME@NAME", description = "the snapshot")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            JsonNode snapshot = session.client().get(url(place));
            if (session.json()) {
                session.printJson(snapshot);
                return ExitCode.DONE;
            }
            String bound = snapshot.path("exclusiveBytesComplete").asBoolean() ? "" : "at least ";
            session.print(new Table()
                    .row("name", fullName(snapshot))
                    .row("created", snapshot.path("createdAt").asText())
                    .row("version", snapshot.path("version").asText())
                    .row("entries", snapshot.path("entries").asLong())
                    .row("size", ByteSize.format(snapshot.path("bytes").asLong()))
                    .row(
                            "exclusive",
                            bound
                                    + ByteSize.format(
                                            snapshot.path("exclusiveBytes").asLong()) + " on each replica"));
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "restore",
            description = {
                "Makes a volume, directory or file what it was in a snapshot or at a time, in one atomic step.",
                "",
                "Files that were added since are deleted. The state before the restore becomes a snapshot."
            })
    static final class Restore extends CliCommand {
        @Parameters(
                paramLabel = "VOLUME@STATE[:PATH]",
                description = "what to restore, such as photos@monday or photos@-15m:2026/")
        private String place;

        @Option(
                names = "--undo-snapshot",
                paramLabel = "NAME",
                description = "name for the snapshot of the present state (default: before-restore-TIME)")
        private String undoSnapshot;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = parseEarlier(place, session);
            ApiClient api = session.client();
            if (new RemoteFiles(api).requireDirectoryOrFile(path)) {
                path = path.directory();
            }
            Map<String, Object> body = new HashMap<>(Map.of("from", path.state(), "path", path.key()));
            body.put("undoSnapshot", undoSnapshot);
            JsonNode result = api.send(post(path.volumeUrl() + "/restore", body));
            session.printAnswer(
                    result,
                    result.hasNonNull("undoSnapshot")
                            ? "restored " + path + " (" + result.path("added") + " added, " + result.path("changed")
                                    + " changed, " + result.path("removed") + " removed); the former state is snapshot "
                                    + path.volume() + "@"
                                    + result.path("undoSnapshot").asText()
                            : "nothing to restore from " + path);
            return ExitCode.DONE;
        }
    }

    @Command(name = "rm", description = "Deletes a snapshot permanently.")
    static final class Rm extends CliCommand {
        @Parameters(paramLabel = "VOLUME@NAME", description = "the snapshot")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            session.client().delete(ApiRequest.of("DELETE", url(place)));
            session.printAnswer(Map.of("removed", place), "deleted snapshot " + place);
            return ExitCode.DONE;
        }
    }
}
