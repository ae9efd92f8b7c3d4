package io.moorage.cli.commands;

import io.moorage.cli.files.PlanCheck;
import io.moorage.cli.files.RemoteCopy;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.TargetChecks;
import io.moorage.cli.files.TransferRun;
import io.moorage.cli.files.TreeSync;
import io.moorage.cli.files.VolumeSide;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands that change files in volumes: rm, mv, cp. */
public final class ChangeCommands {
    private ChangeCommands() {}

    @Command(name = "rm", aliases = "delete", description = "Removes files, or directories with -r.")
    public static final class Rm extends CliCommand {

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

        @Option(
                names = "--max-delete",
                paramLabel = "N",
                description = "change nothing if more than N files and directories would be removed")
        private Long maxDelete;

        @Mixin
        private SelectionOptions selection;

        @Override
        protected ExitCode run() throws IOException {
            List<RemotePath> paths =
                    new ArrayList<>(places.stream().map(RemotePath::parse).toList());
            // Before anything is removed.
            paths.forEach(this::check);
            TransferRun.Choices choices = selection.choices(recursive);
            PlanCheck check = new PlanCheck(maxDelete);
            MoorageApi api = session.client();
            boolean isSelective = choices.isDryRun() || !choices.excludes().isEmpty() || maxDelete != null;
            boolean checksFirst = isSelective || paths.size() > 1;
            if (checksFirst) {
                // A name that cannot be listed will probably be refused, so it goes first.
                List<RemotePath> hidden = paths.stream()
                        .filter(path -> !checkExists(new RemoteFiles(api), path))
                        .toList();
                paths.removeAll(Set.copyOf(hidden));
                paths.addAll(0, hidden);
            }
            if (isSelective) {
                return removeSelected(paths, choices, check);
            }
            long removed = 0;
            for (RemotePath path : paths) {
                session.interruption()
                        .leaves(() -> path + " may be removed" + (recursive ? ", wholly or in part" : "")
                                + (paths.size() > 1
                                        ? ". Already removed: " + paths.subList(0, paths.indexOf(path))
                                                + ". The other names are unchanged"
                                        : ""));
                removed += remove(api, path);
            }
            if (removed == 0 && !checksFirst) {
                explainMissing(new RemoteFiles(api), paths.get(0));
            }
            printRemoved(removed);
            return ExitCode.DONE;
        }

        private void printRemoved(long count) {
            if (session.json()) {
                session.printJson(Map.of("removed", count));
            }
        }

        /** Returns false if the name cannot be listed. */
        private boolean checkExists(RemoteFiles remote, RemotePath path) {
            return TargetChecks.holds(() -> {
                if (remote.find(path).isEmpty() && !(recursive && remote.isDirectory(path))) {
                    explainMissing(remote, path);
                }
                return true;
            });
        }

        private void explainMissing(RemoteFiles remote, RemotePath path) {
            if (!recursive && TargetChecks.holds(() -> remote.isDirectory(path))) {
                if (!force) {
                    throw isDirectory(path);
                }
                // No file has this name, and scripts rely on -f to ignore that.
                session.warn(path + " is a directory and stays; add -r to remove it with everything in it");
            }
            if (!force) {
                throw RemoteFiles.notFound(path);
            }
        }

        private ExitCode removeSelected(List<RemotePath> paths, TransferRun.Choices choices, PlanCheck check)
                throws IOException {
            try (TransferRun run = new TransferRun(session, "rm", "removed", choices)) {
                session.interruption()
                        .leaves(() -> "removed "
                                + (choices.isDryRun()
                                        ? "nothing"
                                        : "at least "
                                                + Units.count(run.transfers().deleted(), "entry", "entries")));
                List<RemotePath> tops = new ArrayList<>();
                for (RemotePath path : paths) {
                    if (choices.excludes().within(path).covers("")) {
                        if (new RemoteFiles(run.api()).isDirectory(path)) {
                            run.addExcluded(path);
                        }
                    } else if (recursive
                            && path.mayBeDirectory()
                            && tops.stream().noneMatch(top -> isIn(path.directory(), top))) {
                        // All plans are made first, so an entry must be in only one of them.
                        tops.removeIf(top -> isIn(top, path.directory()));
                        tops.add(path.directory());
                    }
                }
                List<RemotePath> files = paths.stream()
                        .filter(path -> !path.isDirectory()
                                && !choices.excludes().covers(path.name())
                                && !isExcluded(path, paths, choices))
                        .filter(path -> tops.stream().noneMatch(top -> isIn(path, top)))
                        .filter(path -> maxDelete == null || mayExist(run, path))
                        .distinct()
                        .toList();
                List<TreeSync> trees = tops.stream()
                        .map(top -> TreeSync.ofRemoval(run, top, below -> isExcluded(top.child(below), paths, choices)))
                        .toList();
                files.forEach(check::addRemoved);
                TreeSync.runAll(run, trees, check, () -> files.forEach(file -> removeFile(run, file)));
                if (choices.isDryRun()) {
                    return run.finish(Map.of("removed", 0));
                }
                printRemoved(run.transfers().deleted());
                return run.transfers().exitCode();
            }
        }

        private static boolean mayExist(TransferRun run, RemotePath file) {
            return !TargetChecks.holds(
                    () -> new RemoteFiles(run.api()).find(file).isEmpty());
        }

        private static boolean isIn(RemotePath entry, RemotePath directory) {
            return directory.volume().equals(entry.volume()) && entry.key().startsWith(directory.key());
        }

        /** Where the named directories contain each other, an entry stays if it is excluded in any of them. */
        private static boolean isExcluded(RemotePath entry, List<RemotePath> tops, TransferRun.Choices choices) {
            return tops.stream()
                    .map(RemotePath::directory)
                    .anyMatch(top -> top.volume().equals(entry.volume())
                            && entry.key().startsWith(top.key())
                            && choices.excludes()
                                    .within(top)
                                    .covers(entry.key().substring(top.key().length())));
        }

        private static void removeFile(TransferRun run, RemotePath path) {
            FilesClient files = path.files(run.api());
            if (run.choices().isDryRun()) {
                files.find(path.key()).ifPresent(file -> run.addPlanned("delete", path));
            } else if (files.delete(path.key())) {
                run.transfers().addDeleted();
            }
        }

        private void check(RemotePath path) {
            if (path.isDirectory() && !recursive) {
                throw isDirectory(path);
            }
            if (path.isVolume() && !force) {
                throw Failure.usage(path + " is the whole content of volume " + path.volume()
                        + "; add -f to remove it, or delete the volume with `" + session.moorage() + " volume rm "
                        + path.volume() + "`");
            }
        }

        private static Failure isDirectory(RemotePath path) {
            return Failure.usage(path + " is a directory; add -r to remove it with everything in it");
        }

        /** @return the number of removed entries */
        private long remove(MoorageApi api, RemotePath path) {
            long removed = !path.isDirectory() && path.files(api).delete(path.key()) ? 1 : 0;
            if (recursive && path.mayBeDirectory()) {
                removed += path.isVolume()
                        ? path.files(api).deleteAll()
                        : path.files(api).deleteTree(path.directory().key());
            }
            return removed;
        }
    }

    @Command(name = "mv", description = "Moves or renames a file or directory inside a volume, in one atomic step.")
    public static final class Mv extends Operation {
        @Override
        protected ExitCode run() throws IOException {
            RemotePath source = RemotePath.parse(from);
            RemotePath target = RemotePath.parse(to);
            if (!source.volume().equals(target.volume())) {
                throw Failure.usage("source and target are in different volumes; use `moorage cp -r " + source + " "
                        + target + "` and then `moorage rm`. That copy lacks earlier versions");
            }
            MoorageApi api = session.client();
            Ends ends = resolve(api, source, target, true);
            return send(ends, () -> source.files(api).move(ends.source.key(), ends.target.key(), force));
        }
    }

    @Command(
            name = "cp",
            description = {
                "Copies a file, or a directory with -r, inside a volume or to another one.",
                "",
                "Inside a volume, the copy is one atomic step, and takes no space for the content. To another volume, or with --exclude, each file is a step of its own."
            })
    public static final class Cp extends Operation {
        @Option(
                names = {"-r", "--recursive"},
                description = "copy directories with everything in them")
        private boolean recursive;

        @Mixin
        private SelectionOptions selection;

        @Override
        protected ExitCode run() throws IOException {
            TransferRun.Choices choices = selection.choices(recursive);
            RemotePath source = RemotePath.parseSource(from, session);
            RemotePath target = RemotePath.parse(to);
            MoorageApi api = session.client();
            Ends ends = resolve(api, source, target, recursive);
            boolean isAtomic = source.volume().equals(target.volume())
                    && choices.excludes().isEmpty();
            if (isAtomic && !choices.isDryRun()) {
                return send(ends, () -> source.files(api).copy(ends.source.key(), ends.target.key(), force));
            }
            try (TransferRun run = new TransferRun(session, "cp", "copied", choices)) {
                if (ends.source.isDirectory()) {
                    copyTree(run, ends, isAtomic);
                } else if (!choices.excludes().covers(source.name())) {
                    copyFile(run, ends);
                }
                return run.finish(Map.of("entries", run.transfers().files()));
            }
        }

        private void copyTree(TransferRun run, Ends ends, boolean isAtomic) throws IOException {
            if (run.choices().excludes().within(ends.source).covers("")) {
                run.addExcluded(ends.source);
                return;
            }
            TargetChecks.checkApart(ends.source, ends.target);
            if ((isAtomic || !force) && new TargetChecks(run.api(), run::warn).isInUse(ends.target)) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        ends.target
                                + " exists and is not empty; choose another name, or update it with `moorage sync`");
            }
            TreeSync.ofCopy(run, ends.source, ends.target, force).run();
        }

        private void copyFile(TransferRun run, Ends ends) {
            RemoteFiles remote = new RemoteFiles(run.api());
            FileInfo file = remote.find(ends.source).orElseThrow(() -> RemoteFiles.notFound(ends.source));
            if (!force && TargetChecks.holds(() -> remote.find(ends.target).isPresent())) {
                throw Failure.of(ExitCode.CONFLICT, ends.describeTaken());
            }
            if (run.choices().isDryRun()) {
                run.addPlanned("write", ends.target);
            } else {
                run.progress().expect(file.size());
                new RemoteCopy(run, new VolumeSide(run, ends.target)).copy(ends.source, file, ends.target, force);
            }
        }
    }

    /** The full names of a source and its target. Directories are written as such. */
    private record Ends(RemotePath source, RemotePath target) {
        String describeTaken() {
            return target + " exists; add -f to replace it";
        }
    }

    abstract static class Operation extends CliCommand {
        @Parameters(index = "0", paramLabel = "VOLUME:FROM", description = "file or directory")
        String from;

        @Parameters(
                index = "1",
                paramLabel = "VOLUME:TO",
                description = "the new name; or, if it ends in '/', the directory to put it into")
        String to;

        @Option(
                names = {"-f", "--force"},
                description = "replace an existing file")
        boolean force;

        final Ends resolve(MoorageApi api, RemotePath source, RemotePath typed, boolean allowsDirectories) {
            if (source.isVolume() && source.volume().equals(typed.volume())) {
                throw Failure.usage(source + " is a whole volume; name a file or directory in it");
            }
            RemotePath target = typed.isDirectory() && !source.isVolume() ? typed.child(source.name()) : typed;
            RemoteFiles remote = new RemoteFiles(api);
            boolean isDirectory = remote.requireDirectoryOrFile(source);
            if (isDirectory && !allowsDirectories) {
                throw Failure.usage(source + " is a directory; add -r to copy it with everything in it");
            }
            if (!isDirectory && allowsDirectories) {
                remote.warnIfAlsoDirectory(source, session::warn);
            }
            Ends ends = isDirectory ? new Ends(source.directory(), target.directory()) : new Ends(source, target);
            TargetChecks.checkName(ends.target);
            new TargetChecks(api, session::warn).checkNamesake(ends.target);
            return ends;
        }

        final ExitCode send(Ends ends, LongSupplier request) {
            try {
                FileListing.Transferred answer = new FileListing.Transferred(request.getAsLong());
                if (session.json()) {
                    session.printJson(answer);
                }
                return ExitCode.DONE;
            } catch (ApiException.ConditionFailed e) {
                throw ApiErrors.withMessage(e, ends.describeTaken());
            }
        }
    }
}
