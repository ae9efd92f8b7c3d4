package io.moorage.cli.commands;

import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.client.form.SavingsEstimate;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "analyze",
        description = {
            "Says how much space compression and deduplication would save in a volume.",
            "",
            "It downloads the files in the order of their names and encodes them here. It changes nothing."
        })
final class AnalyzeCommand extends CliCommand {

    /** Files that S3 has encrypted, and files that change meanwhile. */
    private static final Set<String> SKIPPED = Set.of("encrypted", "not-found", "precondition-failed");

    @Parameters(paramLabel = "VOLUME[:DIRECTORY]", description = "the files to analyze")
    private String source;

    @Option(
            names = "--limit",
            paramLabel = "SIZE",
            defaultValue = "10GiB",
            description = "read at most so much (default: ${DEFAULT-VALUE})")
    private String limit;

    private final SavingsEstimate estimate = new SavingsEstimate();
    private MoorageApi api;
    private long totalBytes;
    private long readBytes;

    private record Result(long totalBytes, long readBytes, List<SavingsEstimate.Row> estimates) {}

    @Override
    protected ExitCode run() throws IOException {
        RemotePath directory = RemotePath.parseVolumeOrPath(source, session);
        long maxBytes = Units.parseSize("--limit", limit);
        api = session.client();
        new RemoteFiles(api).forEach(directory, true, json -> {
            RemoteFiles.Entry file = RemoteFiles.Entry.of(json);
            totalBytes += file.size();
            analyze(directory, file, Math.min(file.size(), maxBytes - readBytes));
        });
        if (session.json()) {
            session.printJson(new Result(totalBytes, readBytes, estimate.rows()));
        } else if (readBytes == 0) {
            session.info(source + " has no data to analyze");
        } else {
            Table table = new Table().row("COMPRESSION", "STORED", "WITH DEDUPLICATION");
            estimate.rows()
                    .forEach(row -> table.row(row.compression(), share(row.bytes()), share(row.deduplicatedBytes())));
            session.print(table);
            session.info("Read " + ByteSize.format(readBytes) + " of " + ByteSize.format(totalBytes) + ". To choose: "
                    + session.moorage() + " volume set " + directory.volume()
                    + " --compression CODEC [--deduplication]");
        }
        return ExitCode.DONE;
    }

    private String share(long bytes) {
        return ByteSize.format(bytes) + " (" + Math.round(100.0 * bytes / readBytes) + "%)";
    }

    private void analyze(RemotePath directory, RemoteFiles.Entry file, long length) throws IOException {
        if (length == 0) {
            return;
        }
        try (InputStream in = file.open(directory.files(api), length)) {
            estimate.add(in, length);
            readBytes += length;
        } catch (ApiException e) {
            if (!SKIPPED.contains(e.code())) {
                throw e;
            }
        }
    }
}
