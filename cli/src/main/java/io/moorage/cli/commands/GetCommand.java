package io.moorage.cli.commands;

import io.moorage.cli.files.Download;
import io.moorage.cli.files.LocalOwners;
import io.moorage.cli.files.Progress;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.TransferRun;
import io.moorage.cli.files.TreeSync;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.sdk.internal.LocalFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "get",
        description = {
            "Fetches a file, or a directory tree with -r.",
            "",
            "If the target is '.', ends in '/', or (for a single file) is an existing directory, the file or"
                    + " directory is"
                    + " put into it; otherwise the target is the new name.",
            "Examples:",
            "  moorage get photos:2026/a.jpg",
            "  moorage get -r photos:2026 backup/"
        })
public final class GetCommand extends CliCommand {
    @Parameters(index = "0", paramLabel = "VOLUME:PATH", description = "file or directory to fetch")
    private String source;

    @Parameters(
            index = "1",
            paramLabel = "TARGET",
            arity = "0..1",
            defaultValue = ".",
            description = "file, directory, pipe, device, or - for standard output (default: ${DEFAULT-VALUE})")
    private String target;

    @Mixin
    private TransferOptions.OfPutAndGet options;

    @Override
    protected ExitCode run() throws IOException {
        RemotePath from = RemotePath.parseSource(source, session);
        TransferRun.Choices choices = options.choices(options.recursive);
        if (target.startsWith("s3://")) {
            throw Failure.usage("'" + target + "' is not a local path; to copy to a volume, use `moorage cp`");
        }
        if (target.equals("-") || target.equals("/dev/stdout")) {
            options.checkForStream("standard output");
            if (choices.isDryRun() || !choices.excludes().isEmpty()) {
                throw Failure.usage("standard output gets one whole file; omit --dry-run and --exclude");
            }
            print(session, List.of(from), choices.verifies());
            return ExitCode.DONE;
        }
        boolean intoTarget = target.endsWith("/") || target.equals(".") || target.equals("..") || target.endsWith("/.");
        Path to = Path.of(target);
        try (TransferRun run = new TransferRun(session, "get", "fetched", choices)) {
            Download download = new Download(run.api(), run.progress(), choices.verifies());
            LocalOwners owners = new LocalOwners(run.transfers(), choices.carriesOwners());
            RemoteFiles remote = new RemoteFiles(run.api());
            if (options.recursive && remote.requireDirectoryOrFile(from)) {
                Path directory = intoTarget ? Download.inDirectory(to, from) : to;
                if (choices.excludes().within(from).covers("")) {
                    run.addExcluded(from);
                } else {
                    TreeSync.ofGet(run, from, directory, options.skipExisting).run();
                }
            } else if (!choices.excludes().covers(from.name())) {
                if (options.recursive) {
                    remote.warnIfAlsoDirectory(from, run::warn);
                }
                getFile(run, download, owners, from, intoTarget || Files.isDirectory(to));
            }
            return run.finish(Map.of());
        }
    }

    private void getFile(TransferRun run, Download download, LocalOwners owners, RemotePath from, boolean intoTarget)
            throws IOException {
        RemoteFiles.Entry entry = download.find(from);
        Path to = intoTarget ? Download.inDirectory(Path.of(target), from) : Path.of(target);
        if (options.skipExisting && download.isFetched(to, entry)) {
            run.transfers().addSkipped();
            return;
        }
        if (run.choices().isDryRun()) {
            run.addPlanned("write", to);
            return;
        }
        run.progress().expect(entry.size());
        if (!intoTarget && LocalFiles.isStream(to)) {
            session.interruption().leaves(() -> to + " may have received only a part of " + from);
            try (OutputStream out = LocalFiles.openStream(to)) {
                download.toStream(from, entry, out);
            }
        } else {
            download.toFile(from, entry, to, owners);
        }
        run.transfers().addDone(entry.size());
    }

    private static void print(Session session, List<RemotePath> paths, boolean verify) throws IOException {
        session.interruption().leaves(() -> "the output is incomplete");
        Download download = new Download(session.client(), new Progress(session.console(), "get", false), verify);
        for (RemotePath path : paths) {
            download.toStream(path, download.find(path), session.console().bytes());
        }
    }

    @Command(name = "cat", description = "Prints files to standard output, one after the other.")
    public static final class Cat extends CliCommand {
        @Parameters(arity = "1..*", paramLabel = "VOLUME:PATH", description = "files to print")
        private List<String> sources;

        @Override
        protected ExitCode run() throws IOException {
            print(
                    session,
                    sources.stream()
                            .map(source -> RemotePath.parseSource(source, session))
                            .toList(),
                    true);
            return ExitCode.DONE;
        }
    }
}
