package io.moorage.cli.commands;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that show what is in a volume: ls, stat, du. */
public final class BrowseCommands {
    /** A class of its own, so that only commands that print times load the time zones. */
    private static final class LocalTimes {
        static final DateTimeFormatter FORMAT =
                DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());
    }

    private BrowseCommands() {}

    /** Whether a directory exists only because there is something in it. */
    private static boolean isImplied(FileInfo entry) {
        return entry.isDirectory() && entry.version() == 0;
    }

    private static ObjectNode jsonOfImplied(FileInfo directory) {
        return JsonNodeFactory.instance.objectNode().put("key", directory.key()).put("kind", directory.kind());
    }

    /** Visits a file, or everything in a directory. @throws Failure if there is neither */
    private static void visit(
            Session session, RemoteFiles files, RemotePath path, boolean recursive, RemoteFiles.Visitor visitor)
            throws IOException {
        Optional<FileInfo> file = Optional.empty();
        Optional<ApiException> refusal = Optional.empty();
        try {
            file = path.isDirectory() ? file : files.find(path);
        } catch (ApiException e) {
            // The rights for a directory need not cover all keys that begin with its name.
            if (!e.code().equals("forbidden") || !path.mayBeDirectory()) {
                throw e;
            }
            refusal = Optional.of(e);
        }
        if (file.isPresent()) {
            visitor.visit(file.get());
            files.warnIfAlsoDirectory(path, session::warn);
            return;
        }
        boolean[] found = {false};
        boolean[] omitted = {false};
        RemoteFiles.Visitor below = entry -> {
            found[0] = true;
            // A directory that was created explicitly has an entry of its own.
            if (!entry.key().equals(path.directory().key())) {
                visitor.visit(entry);
            }
        };
        if (recursive) {
            files.forEach(path, true, below);
        } else {
            files.forEachVisible(path, () -> omitted[0] = true, below);
        }
        if (omitted[0]) {
            session.warn("some names in " + path.directory() + " are not shown, because a policy denies them");
        } else if (!found[0] && refusal.isPresent()) {
            throw refusal.get();
        } else if (!found[0] && !path.isVolume()) {
            throw RemoteFiles.notFound(path);
        }
    }

    @Command(name = "ls", aliases = "list", description = "Lists the volumes, or the files in a directory of a volume.")
    public static final class Ls extends CliCommand {

        @Parameters(
                arity = "0..1",
                paramLabel = "VOLUME[:PATH]",
                description = "volume, directory or file (default: all volumes)")
        private String place;

        @Option(names = "-l", description = "also show sizes and modification times")
        private boolean details;

        @Option(names = "-R", description = "also list subdirectories")
        private boolean recursive;

        @Override
        protected ExitCode run() throws IOException {
            if (place == null) {
                listVolumes();
                return ExitCode.DONE;
            }
            RemotePath path = RemotePath.parseVolumeOrPath(place, session);
            RemoteFiles files = new RemoteFiles(session.client());
            if (session.json()) {
                try (JsonGenerator json = session.jsonStream()) {
                    json.writeStartArray();
                    visit(
                            session,
                            files,
                            path,
                            recursive,
                            entry -> json.writePOJO(
                                    isImplied(entry) ? jsonOfImplied(entry).put("size", 0) : entry));
                    json.writeEndArray();
                }
                session.print("");
            } else {
                int prefixLength = recursive ? 0 : path.directory().key().length();
                visit(session, files, path, recursive, entry -> {
                    String key = entry.key();
                    print(entry, key.length() > prefixLength ? key.substring(prefixLength) : key);
                });
            }
            return ExitCode.DONE;
        }

        private void listVolumes() throws IOException {
            List<VolumeInfo> volumes = session.client().volumes().list();
            if (session.json()) {
                session.printJson(volumes);
                return;
            }
            volumes.forEach(volume -> session.print(volume.name() + ":"));
            if (volumes.isEmpty()) {
                session.info("No volumes yet. Create one: " + session.moorage() + " volume create NAME");
            }
        }

        private void print(FileInfo entry, String name) {
            if (!details) {
                session.print(name);
                return;
            }
            Instant modified = entry.modifiedAt();
            session.print(String.format(
                    "%10s  %-19s  %s",
                    entry.isDirectory() ? "-" : ByteSize.format(entry.size()),
                    modified == null ? "-" : LocalTimes.FORMAT.format(modified),
                    name));
        }
    }

    @Command(name = "stat", description = "Shows size, times, version, digests and metadata of a file or directory.")
    public static final class Stat extends CliCommand {
        @Parameters(paramLabel = "VOLUME:PATH", description = "file or directory")
        private String place;

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = RemotePath.parseSource(place, session);
            if (path.isVolume()) {
                throw Failure.usage(
                        path + " is a whole volume; see `" + session.moorage() + " volume show " + path.volume() + "`");
            }
            FileInfo entry = find(new RemoteFiles(session.client()), path);
            if (session.json()) {
                session.printJson(isImplied(entry) ? jsonOfImplied(entry) : entry);
                return ExitCode.DONE;
            }
            Table table = new Table().row("path", path.withKey(entry.key())).row("kind", entry.kind());
            if (!entry.isDirectory()) {
                long size = entry.size();
                table.row("size", size + " bytes" + (size < 1024 ? "" : " (" + ByteSize.format(size) + ")"))
                        .row("type", entry.contentType());
            }
            if (entry.version() != 0) {
                table.row("version", entry.version())
                        .row("created", entry.createdAt())
                        .row("modified", entry.modifiedAt());
            }
            entry.digests().entrySet().forEach(digest -> table.row(digest.getKey(), digest.getValue()));
            entry.metadata().entrySet().forEach(item -> table.row("metadata", item.getKey() + ": " + item.getValue()));
            session.print(table);
            return ExitCode.DONE;
        }

        private static FileInfo find(RemoteFiles files, RemotePath path) {
            return files.find(path).or(() -> files.find(path.directory())).orElseGet(() -> {
                if (!files.isDirectory(path)) {
                    throw RemoteFiles.notFound(path);
                }
                // The directory exists only because there is something in it.
                return FileInfo.ofImpliedDirectory(path.directory().key());
            });
        }
    }

    @Command(name = "du", description = "Shows the total size and number of the files in a directory.")
    public static final class Du extends CliCommand {
        @Parameters(paramLabel = "VOLUME[:PATH]", description = "volume, directory or file")
        private String place;

        private record Result(String path, long bytes, long files) {}

        @Override
        protected ExitCode run() throws IOException {
            RemotePath path = RemotePath.parseVolumeOrPath(place, session);
            long[] bytes = {0};
            long[] files = {0};
            visit(session, new RemoteFiles(session.client()), path, true, entry -> {
                bytes[0] += entry.size();
                files[0] += entry.isDirectory() ? 0 : 1;
            });
            if (session.json()) {
                session.printJson(new Result(path.toString(), bytes[0], files[0]));
            } else {
                session.print(ByteSize.format(bytes[0]) + " in " + Units.count(files[0], "file", "files"));
            }
            return ExitCode.DONE;
        }
    }
}
