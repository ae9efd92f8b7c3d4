package io.moorage.cli.commands;

import io.moorage.cli.files.LocalSide;
import io.moorage.cli.files.PlanCheck;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.SyncSide;
import io.moorage.cli.files.TargetChecks;
import io.moorage.cli.files.TransferRun;
import io.moorage.cli.files.TreeSync;
import io.moorage.cli.files.VolumeSide;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@NullMarked
@Command(
        name = "sync",
        description = {
            "Copies the new and changed files of a directory into another one.",
            "",
            "One of the two may be on this machine. The target gets the contents of the source, whether or not a name ends in '/'. Files that differ are replaced, even if the target's are newer.",
            "Examples:",
            "  moorage sync Pictures photos:2026",
            "  moorage sync --delete --dry-run photos:2026 Pictures",
            "  moorage sync --exclude '*.tmp' photos@monday: archive:photos"
        })
public final class SyncCommand extends CliCommand {
    @Parameters(index = "0", paramLabel = "DIR|VOLUME:FROM", description = "the source")
    private String source = "";

    @Parameters(index = "1", paramLabel = "DIR|VOLUME:TO", description = "the target; a missing directory is created")
    private String target = "";

    @Option(
            names = "--delete",
            description = "afterwards, unless a file has failed, delete from the target what the source does not have")
    private boolean delete;

    @Option(
            names = "--allow-empty-source",
            description = "let --delete remove the copy of a source without files, or of a disk that is not mounted")
    private boolean allowEmptySource;

    @Option(
            names = "--max-delete",
            paramLabel = "N",
            description = "change nothing if --delete would delete more than N files and directories")
    private @Nullable Long maxDelete;

    @Option(
            names = "--follow-links",
            description = "store the files that the symbolic links of a local source point to")
    private boolean followLinks;

    @Mixin
    private TransferOptions options = new TransferOptions();

    @Override
    protected ExitCode run() throws IOException {
        TransferRun.Choices choices = options.choices(true);
        if (!delete && (allowEmptySource || maxDelete != null)) {
            throw Failure.usage((allowEmptySource ? "--allow-empty-source" : "--max-delete")
                    + " applies to --delete; add that, or omit it");
        }
        TreeSync.Deletion deletion = new TreeSync.Deletion(delete, allowEmptySource);
        PlanCheck check = new PlanCheck(maxDelete);
        RemotePath from = isRemote(source) ? RemotePath.parseSource(source, session) : null;
        RemotePath to = isRemote(target) ? RemotePath.parse(target).directory() : null;
        if (from == null && to == null) {
            throw Failure.usage("neither '" + source + "' nor '" + target
                    + "' names a volume; write VOLUME:PATH, as in photos:2026");
        }
        if (from != null && followLinks) {
            throw Failure.usage("--follow-links needs a source on this machine; omit it");
        }
        if (from != null && to != null) {
            TargetChecks.checkApart(from, to);
        }
        try (TransferRun run = new TransferRun(session, "sync", "copied", choices)) {
            SyncSide sourceSide =
                    from == null ? new LocalSide(run, directory(source), followLinks) : remoteSource(run, from);
            TreeSync.ofSync(run, sourceSide, to == null ? localTarget(run) : remoteTarget(run, to), deletion, cache())
                    .run(check);
            return run.finish(Map.of("deleted", run.transfers().deleted(), "deletedPaths", run.deletedPaths()));
        }
    }

    /** A local name with a colon can be written as ./a:b. */
    private static boolean isRemote(String argument) {
        return argument.matches("(?s)[^/]*:.*");
    }

    private static Path directory(String name) {
        Path path = Path.of(name);
        // An unset variable of a script must not stand for the working directory.
        if (name.isEmpty() || name.equals("-") || (Files.exists(path) && !Files.isDirectory(path))) {
            throw notADirectory(name);
        }
        return path;
    }

    private static Failure notADirectory(Object name) {
        return Failure.usage("'" + name + "' is not a directory; name one, or copy a single file with put, get or cp");
    }

    private static SyncSide remoteSource(TransferRun run, RemotePath path) {
        RemoteFiles remote = new RemoteFiles(run.api());
        if (!remote.isDirectory(path) && !remote.requireDirectoryOrFile(path)) {
            throw notADirectory(path);
        }
        return new VolumeSide(run, path);
    }

    private static SyncSide remoteTarget(TransferRun run, RemotePath path) {
        TargetChecks.checkName(path);
        new TargetChecks(run.api(), run::warn).checkNamesake(path);
        return new VolumeSide(run, path);
    }

    private SyncSide localTarget(TransferRun run) throws IOException {
        Path path = directory(target);
        if (Files.exists(session.dataDirectory())) {
            Path top = LocalSide.realPath(path);
            Path data = session.dataDirectory().toRealPath();
            if (top.startsWith(data)) {
                throw Failure.usage(path + " is in Moorage's own directory " + data + "; choose another target");
            }
            if (delete && data.startsWith(top) && !run.choices().excludes().covers(top.relativize(data) + "/")) {
                throw Failure.usage(
                        path + " contains Moorage's own directory " + data + "; exclude it, or choose another target");
            }
        }
        return new LocalSide(run, path, false);
    }

    private Optional<Path> cache() {
        return session.variable("XDG_CACHE_HOME")
                .or(() -> session.variable("HOME").map(home -> home + "/.cache"))
                .map(directory -> Path.of(directory, "moorage", "sync"));
    }
}
