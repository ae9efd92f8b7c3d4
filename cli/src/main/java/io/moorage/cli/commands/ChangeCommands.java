package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that change files inside a volume: rm, mv, cp. */
public final class ChangeCommands {
    private ChangeCommands() {}

    @Command(name = "rm", description = "Removes files, or directories with -r.")
    public static final class Rm extends CliCommand {
        /** The server answers when the whole directory is removed. */
        private static final Duration MAX_SILENCE = Duration.ofMinutes(30);

        @Parameters(arity = "1..*", paramLabel = "VOLUME:PATH", description = "files or directories to remove")
        private List<String> places;

        @Option(
                names = {"-r", "--recursive"},
                description = "remove directories with everything in them")
        private boolean recursive;

        @Option(
                names = {"-f", "--force"},
                description = "ignore names that do not exist; allow to empty a whole volume")
        private boolean force;

        @Override
        protected ExitCode run() throws IOException {
            List<RemotePath> paths = places.stream().map(RemotePath::parse).toList();
            // Before anything is removed.
            paths.forEach(this::check);
            ApiClient api = session.client();
            long removed = 0;
            for (RemotePath path : paths) {
                removed += remove(api, path);
            }
            if (session.json()) {
                session.printJson(Map.of("removed", removed));
            }
            return ExitCode.DONE;
        }

        private void check(RemotePath path) {
            if (path.isDirectory() && !recursive) {
                throw isDirectory(path);
            }
            if (path.isVolume() && !force) {
                throw Failure.usage(path + " is the whole content of volume " + path.volume()
                        + "; add -f to remove it, or delete the volume with `moorage volume rm " + path.volume() + "`");
            }
        }

        private static Failure isDirectory(RemotePath path) {
            return Failure.usage(path + " is a directory; add -r to remove it with everything in it");
        }

        /** @return the number of removed entries */
        private long remove(ApiClient api, RemotePath path) {
            long removed = path.isDirectory() ? 0 : removeFile(api, path);
            if (recursive && path.mayBeDirectory()) {
                removed += api.delete(ApiRequest.of("DELETE", path.directory().url("recursive=true"))
                                .maxSilence(MAX_SILENCE))
                        .path("deleted")
                        .asLong();
            }
            if (removed == 0 && !force) {
                boolean directory = !recursive && new RemoteFiles(api).isDirectory(path);
                throw directory ? isDirectory(path) : RemoteFiles.notFound(path);
            }
            return removed;
        }

        private static long removeFile(ApiClient api, RemotePath path) {
            try {
                api.delete(ApiRequest.of("DELETE", path.url()));
                return 1;
            } catch (Failure e) {
                if (e.problem().equals("not-found")) {
                    return 0;
                }
                throw e;
            }
        }
    }

    @Command(name = "mv", description = "Moves or renames a file or directory inside a volume, in one atomic step.")
    public static final class Mv extends Operation {
        Mv() {
            super("move");
        }

        @Override
        boolean allowsDirectories() {
            return true;
        }
    }

    @Command(
            name = "cp",
            description =
                    "Copies a file, or a directory with -r, inside a volume, in one atomic step. The copy takes no"
                            + " space for the content.")
    public static final class Cp extends Operation {
        @Option(
                names = {"-r", "--recursive"},
                description = "copy directories with everything in them")
        private boolean recursive;

        Cp() {
            super("copy");
        }

        @Override
        boolean allowsDirectories() {
            return recursive;
        }
    }

    abstract static class Operation extends CliCommand {
        private final String operation;

        @Parameters(index = "0", paramLabel = "VOLUME:FROM", description = "file or directory")
        private String from;

        @Parameters(
                index = "1",
                paramLabel = "VOLUME:TO",
                description = "the new name; or, if it ends in '/', the directory to put it into")
        private String to;

        @Option(
                names = {"-f", "--force"},
                description = "replace an existing file")
        private boolean force;

        Operation(String operation) {
            this.operation = operation;
        }

        abstract boolean allowsDirectories();

        @Override
        protected ExitCode run() throws IOException {
            RemotePath source =
                    operation.equals("copy") ? RemotePath.parseSource(from, session) : RemotePath.parse(from);
            RemotePath target = RemotePath.parse(to);
            if (!source.volume().equals(target.volume())) {
                throw Failure.usage("source and target are in different volumes; use `moorage get -r " + source
                        + " DIR` and then `moorage put`");
            }
            if (source.isVolume()) {
                throw Failure.usage(source + " is a whole volume; name a file or directory in it");
            }
            ApiClient api = session.client();
            if (target.isDirectory()) {
                target = target.child(source.name());
            }
            if (new RemoteFiles(api).requireDirectoryOrFile(source)) {
                if (!allowsDirectories()) {
                    throw Failure.usage(source + " is a directory; add -r to copy it with everything in it");
                }
                source = source.directory();
                target = target.directory();
            }
            JsonNode answer = send(api, source, target);
            if (session.json()) {
                session.printJson(answer);
            }
            return ExitCode.DONE;
        }

        private JsonNode send(ApiClient api, RemotePath source, RemotePath target) {
            try {
                return api.send(ApiRequest.of(
                                "POST",
                                source.url(
                                        "op=" + operation,
                                        "overwrite=" + force,
                                        "to=" + PercentCoding.encode(target.key())))
                        .notIdempotent());
            } catch (Failure e) {
                throw e.problem().equals("precondition-failed")
                        ? e.withMessage(target + " exists; add -f to replace it")
                        : e;
            }
        }
    }
}
