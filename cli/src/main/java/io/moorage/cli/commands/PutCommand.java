package io.moorage.cli.commands;

import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.files.FileUpload;
import io.moorage.cli.files.OwnershipUpload;
import io.moorage.cli.files.Progress;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.StreamUpload;
import io.moorage.cli.files.Transfers;
import io.moorage.cli.files.TreeUpload;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    /** Options of put and get. */
    static final class TransferOptions {
        private static final int MAX_JOBS = 64;

        @Option(
                names = {"-r", "--recursive"},
                description = "transfer directories with everything in them")
        boolean recursive;

        @Option(
                names = "--jobs",
                paramLabel = "N",
                defaultValue = "4",
                description = "number of files, or batches of small ones, to transfer at a time: 1 to 64, of which"
                        + " at most 8 are batches (default: ${DEFAULT-VALUE})")
        int jobs;

        @Option(
                names = "--skip-existing",
                description = "skip files that the target has with the same size, time and SHA-256; resumes an"
                        + " interrupted transfer")
        boolean skipExisting;

        @Option(
                names = "--verify",
                negatable = true,
                defaultValue = "true",
                fallbackValue = "true",
                description = "compare the SHA-256 of each file, or do not (default: compare)")
        boolean verify = true;

        @Option(
                names = "--no-owners",
                description = "with -r, leave out the owners and extended attributes, which mountable volumes store")
        boolean noOwners;

        boolean carriesOwners() {
            return recursive && !noOwners;
        }

        void check() {
            if (jobs < 1 || jobs > MAX_JOBS) {
                throw Failure.usage("--jobs is " + jobs + "; it must be 1 to " + MAX_JOBS);
            }
        }
    }

    @Parameters(
            arity = "2..*",
            paramLabel = "SOURCE... VOLUME:PATH",
            hideParamSyntax = true,
            description = "files, directories (with -r), or - for standard input; then the target")
    private List<String> arguments;

    @Mixin
    private TransferOptions options;

    @Option(
            names = "--follow-links",
            description = "store the files that symbolic links point to; otherwise a mountable volume stores the"
                    + " links, and for others they are reported and left out")
    private boolean followLinks;

    @Override
    protected ExitCode run() throws IOException {
        String last = arguments.get(arguments.size() - 1);
        List<String> sources = arguments.subList(0, arguments.size() - 1);
        RemotePath target = parseTarget(last, sources);
        boolean several = sources.size() > 1;
        if (several && !target.isDirectory()) {
            throw Failure.usage("several sources need a directory as the target; write " + target + "/");
        }
        options.check();
        // Before anything is stored.
        for (String source : sources) {
            checkSource(source, target);
        }
        MoorageApi api = session.client();
        FileInfo entry = null;
        try (Progress progress = new Progress(session.console(), "put", !session.json());
                Transfers transfers =
                        new Transfers(options.jobs, line -> progress.printBetween(() -> session.warn(line)))) {
            OwnershipUpload owners = new OwnershipUpload(api, transfers, target.volume(), options.carriesOwners());
            for (String source : sources) {
                entry = put(api, progress, transfers, owners, source, target).orElse(null);
            }
            Duration elapsed = progress.elapsed();
            // Clears the progress line.
            progress.close();
            transfers.warnOfNotCarried();
            if (session.json()) {
                Map<String, Object> json = transfers.json(elapsed);
                json.put("entry", several ? null : entry);
                session.printJson(json);
            } else {
                session.info(transfers.summary("stored", elapsed));
            }
            return transfers.exitCode();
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
    private Optional<FileInfo> put(
            MoorageApi api,
            Progress progress,
            Transfers transfers,
            OwnershipUpload owners,
            String source,
            RemotePath target)
            throws IOException {
        if (source.equals("-")) {
            FileInfo entry = new StreamUpload(api, progress, options.verify)
                    .put(session.console().in(), target);
            transfers.addDone(entry.size());
            return Optional.of(entry);
        }
        FileUpload upload = new FileUpload(api, progress, options.verify, options.skipExisting, owners);
        Path path = Path.of(source);
        if (Files.isDirectory(path)) {
            boolean contentsOnly = source.equals(".") || source.endsWith("/.");
            RemotePath root = contentsOnly || !target.isDirectory() ? target : target.child(fileName(path));
            new TreeUpload(api, upload, progress, transfers, followLinks).put(path, root);
            return Optional.empty();
        }
        progress.expect(Files.size(path));
        Optional<FileInfo> entry = upload.put(path, target.isDirectory() ? target.child(fileName(path)) : target);
        entry.ifPresentOrElse(stored -> transfers.addDone(stored.size()), transfers::addSkipped);
        return entry;
    }

    private static String fileName(Path path) {
        Path name = path.toAbsolutePath().normalize().getFileName();
        if (name == null) {
            throw Failure.usage("'" + path + "' has no name; write the whole target");
        }
        return name.toString();
    }
}
