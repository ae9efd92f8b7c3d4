package io.moorage.cli.commands;

import io.moorage.cli.files.EmptyInput;
import io.moorage.cli.files.FileUpload;
import io.moorage.cli.files.LostFiles;
import io.moorage.cli.files.OwnershipUpload;
import io.moorage.cli.files.PlanCheck;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.StreamUpload;
import io.moorage.cli.files.TargetChecks;
import io.moorage.cli.files.TransferRun;
import io.moorage.cli.files.TreeSync;
import io.moorage.cli.files.UploadSources;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "put",
        description = {
            "Stores files, directory trees, or standard input.",
            "",
            "If the target ends in '/', or is a whole volume (photos:), files are stored in it under their names;"
                    + " otherwise"
                    + " the target is the new name. DIR/. means everything in DIR, without DIR itself.",
            "Examples:",
            "  moorage put a.jpg photos:2026/",
            "  moorage put -r Pictures photos:",
            "  tar c . | moorage put - backups:home.tar"
        })
public final class PutCommand extends CliCommand {
    @Parameters(
            arity = "2..*",
            paramLabel = "SOURCE... VOLUME:PATH",
            hideParamSyntax = true,
            description = "files, directories (with -r), or - for standard input; then the target")
    private List<String> arguments;

    @Mixin
    private TransferOptions.OfPutAndGet options;

    @Option(
            names = "--follow-links",
            description = "store the files that symbolic links point to; otherwise a mountable volume stores the"
                    + " links, and for others they are reported and left out")
    private boolean followLinks;

    @Mixin
    private EmptyInput emptyInput;

    @Override
    protected ExitCode run() throws IOException {
        String last = arguments.get(arguments.size() - 1);
        List<String> sources = arguments.subList(0, arguments.size() - 1);
        RemotePath target = parseTarget(last, sources);
        boolean several = sources.size() > 1;
        if (several && !target.isDirectory()) {
            throw Failure.usage("several sources need a directory as the target; write " + target + "/");
        }
        TransferRun.Choices choices = options.choices(options.recursive);
        // Before anything is stored.
        if (!sources.contains("-")) {
            emptyInput.checkUnused();
        }
        for (String source : sources) {
            checkSource(source, target);
        }
        if (sources.contains("-")) {
            return putStandardInput(target, choices);
        }
        UploadSources collected = new UploadSources(target, choices.excludes());
        sources.forEach(collected::add);
        List<UploadSources.Placed> placed = collected.checked();
        try (TransferRun run = new TransferRun(session, "put", "stored", choices)) {
            Stream.concat(
                            Stream.of(target).filter(RemotePath::isDirectory),
                            placed.stream().map(UploadSources.Placed::target))
                    .distinct()
                    .forEach(new TargetChecks(run.api(), run::warn)::checkNamesake);
            OwnershipUpload owners =
                    new OwnershipUpload(run.api(), run.transfers(), target.volume(), choices.carriesOwners());
            FileUpload upload = new FileUpload(
                    run,
                    options.skipExisting
                            ? new LostFiles(
                                    run.api(),
                                    placed.stream()
                                            .map(UploadSources.Placed::target)
                                            .toList(),
                                    run::warn)
                            : null,
                    owners);
            collected.excluded().forEach(run::addExcluded);
            List<TreeSync> trees = new ArrayList<>();
            for (UploadSources.Placed each : placed) {
                if (each.target().isDirectory()) {
                    trees.add(TreeSync.ofPut(run, upload, each, followLinks));
                }
            }
            List<FileInfo> entries = new ArrayList<>();
            List<UploadSources.Placed> files =
                    placed.stream().filter(each -> !each.target().isDirectory()).toList();
            PlanCheck check = new PlanCheck(null);
            files.forEach(check::addStored);
            TreeSync.runAll(run, trees, check, () -> {
                for (UploadSources.Placed each : files) {
                    if (trees.isEmpty()) {
                        put(run, upload, each).ifPresent(entries::add);
                    } else {
                        // A file that fails must not keep the directories from being stored.
                        run.transfers().run(each.source().toString(), () -> put(run, upload, each));
                        run.transfers().checkNotEnded();
                    }
                }
            });
            return run.finish(Collections.singletonMap("entry", several || entries.isEmpty() ? null : entries.get(0)));
        }
    }

    private ExitCode putStandardInput(RemotePath target, TransferRun.Choices choices) throws IOException {
        options.checkForStream("standard input");
        if (!choices.excludes().isEmpty()) {
            throw Failure.usage("--exclude selects no part of standard input; omit it");
        }
        TargetChecks.checkName(target);
        try (TransferRun run = new TransferRun(session, "put", "stored", choices)) {
            StreamUpload upload = new StreamUpload(run, emptyInput);
            session.interruption().leaves(() -> {
                run.progress().close();
                return upload.cancel(target);
            });
            new TargetChecks(run.api(), run::warn).checkNamesake(target);
            if (choices.isDryRun()) {
                run.addPlanned("write", target);
                return run.finish(Map.of());
            }
            FileInfo entry = upload.put(session.console().in(), target);
            run.transfers().addDone(entry.size());
            return run.finish(Map.of("entry", entry));
        }
    }

    private static RemotePath parseTarget(String target, List<String> sources) {
        try {
            return RemotePath.parse(target);
        } catch (Failure e) {
            boolean reversed =
                    sources.size() == 1 && sources.get(0).contains(":") && !Files.exists(Path.of(sources.get(0)));
            throw reversed
                    ? Failure.usage("put stores files in a volume; to fetch one, use `moorage get " + sources.get(0)
                            + " " + target + "`")
                    : e;
        }
    }

    private void checkSource(String source, RemotePath target) {
        if (source.equals("-")) {
            if (target.isDirectory()) {
                throw Failure.usage("standard input has no name; write the whole target, as in " + target + "NAME");
            }
            return;
        }
        if (source.isEmpty()) {
            throw Failure.usage("a source is empty text; name a file, or write . for the working directory");
        }
        Path path = Path.of(source);
        if (!Files.exists(path)) {
            throw Failure.of(ExitCode.NOT_FOUND, "there is no file " + source);
        }
        if (Files.isDirectory(path)) {
            if (!options.recursive) {
                throw Failure.usage(source + " is a directory; add -r to store everything in it");
            }
        } else if (!Files.isRegularFile(path)) {
            throw Failure.usage(source + " is neither a file nor a directory; store its content with `moorage put - "
                    + target + " < " + source + "`");
        }
    }

    /** @return the stored entry, if the source is a single file that was not skipped */
    private Optional<FileInfo> put(TransferRun run, FileUpload upload, UploadSources.Placed placed) throws IOException {
        Path source = placed.source();
        RemotePath target = placed.target();
        if (run.choices().isDryRun()) {
            if (!upload.skips(source, target)) {
                run.addPlanned("write", target);
            }
            return Optional.empty();
        }
        run.progress().expect(Files.size(source));
        Optional<FileInfo> entry = upload.put(source, target);
        entry.ifPresentOrElse(stored -> run.transfers().addDone(stored.size()), run.transfers()::addSkipped);
        return entry;
    }
}
