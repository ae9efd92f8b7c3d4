package io.moorage.cli.commands;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonGenerator;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.StateNames;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.TerminalText;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.model.StateDifference;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "diff",
        description = {
            "Lists the files that were added, changed, removed or renamed since a snapshot or a time.",
            "",
            "A rename appears as removed and added if the file is empty, or if more than 50,000 removed or"
                    + " added files lie between its names.",
            "",
            "Examples:",
            "  moorage diff photos@monday",
            "  moorage diff photos@-2h:2026/ --to=-1h"
        })
public final class DiffCommand extends CliCommand {
    /** Bounds the memory. If more additions and removals lie between the two keys of a rename, they are listed separately. */
    private static final int MAX_UNPAIRED = 50_000;

    @Parameters(
            paramLabel = "VOLUME@STATE[:PATH]",
            description = "the first state, and the directory or file to compare")
    private String place;

    @Option(
            names = "--to",
            paramLabel = "STATE",
            description = "the second state: a snapshot or a time (default: the present)")
    private String to = "";

    /** Added and removed files that may turn out to be half of a rename, by content id, oldest first. */
    private final Map<String, Line> unpaired = new LinkedHashMap<>();

    /** @param from the former key of a renamed file; otherwise null */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    private record Line(String change, String key, String from) {}

    private interface Output {
        void print(Line line) throws IOException;
    }

    @Override
    protected ExitCode run() throws IOException {
        RemotePath first = SnapshotCommands.parseEarlier(place, session);
        RemotePath second =
                new RemotePath(first.volume(), StateNames.of(session).resolve(first.volume(), to), first.key());
        MoorageApi api = session.client();
        RemoteFiles files = new RemoteFiles(api);
        boolean isFile = !first.isDirectory()
                && files.find(first).or(() -> files.find(second)).isPresent();
        if (!isFile && !files.isDirectory(first) && !files.isDirectory(second)) {
            throw RemoteFiles.notFound(first);
        }
        Stream<StateDifference.Item> items = api.snapshots(first.volume())
                .difference(first.state(), second.state(), (isFile ? first : first.directory()).key());
        if (session.json()) {
            try (JsonGenerator json = session.jsonStream()) {
                json.writeStartArray();
                compare(items.iterator(), json::writePOJO);
                json.writeEndArray();
            }
            session.print("");
        } else {
            compare(items.iterator(), line -> session.printVerbatim(format(line)));
        }
        return ExitCode.DONE;
    }

    private static String format(Line line) {
        String keys = line.from == null
                ? TerminalText.escape(line.key)
                : withoutArrows(line.from) + " -> " + withoutArrows(line.key);
        return String.format("%-8s %s", TerminalText.escape(line.change), keys);
    }

    /** Escapes a key of a rename, so that the only arrow of the line is the one between the keys. */
    private static String withoutArrows(String key) {
        return TerminalText.escape(key).replace("->", "-\\u003e");
    }

    private void compare(Iterator<StateDifference.Item> items, Output output) throws IOException {
        while (items.hasNext()) {
            StateDifference.Item item = items.next();
            Line line = new Line(item.change(), item.key(), null);
            Line complete = item.contentId() == null ? line : pair(item.contentId(), line);
            if (complete != null) {
                output.print(complete);
            }
        }
        for (Line line : unpaired.values()) {
            output.print(line);
        }
    }

    /** Joins an added and a removed file with the same content into a rename. Returns a line that is ready to print, or null. */
    private Line pair(String contentId, Line line) {
        Line other = unpaired.putIfAbsent(contentId, line);
        if (other == null) {
            return unpaired.size() > MAX_UNPAIRED
                    ? unpaired.remove(unpaired.keySet().iterator().next())
                    : null;
        }
        if (other.change.equals(line.change)) {
            return line;
        }
        unpaired.remove(contentId);
        return line.change.equals("added")
                ? new Line("renamed", line.key, other.key)
                : new Line("renamed", other.key, line.key);
    }
}
