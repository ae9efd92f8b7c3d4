package io.moorage.cli.commands;

import com.google.common.collect.Iterators;
import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Table;
import io.moorage.cli.Units;
import io.moorage.cli.files.RemoteFiles;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.cli.rest.SinkSubscriber;
import io.moorage.client.form.SavingsEstimate;
import io.moorage.protocol.ByteSize;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.channels.Channels;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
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
    private static final int RANGE_BYTES = 16 << 20;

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
    private ApiClient api;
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
            analyze(directory.withKey(file.key()), file.etag(), Math.min(file.size(), maxBytes - readBytes));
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

    private void analyze(RemotePath file, String etag, long length) throws IOException {
        Iterator<InputStream> ranges = LongStream.iterate(0, from -> from < length, from -> from + RANGE_BYTES)
                .mapToObj(from -> read(file, etag, from, Math.min(length, from + RANGE_BYTES)))
                .iterator();
        try {
            estimate.add(new SequenceInputStream(Iterators.asEnumeration(ranges)), length);
        } catch (Failure e) {
            if (!SKIPPED.contains(e.problem())) {
                throw e;
            }
        }
    }

    private InputStream read(RemotePath file, String etag, long from, long to) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream((int) (to - from));
        api.call(
                () -> ApiRequest.of("GET", file.url())
                        .header("If-Match", etag)
                        .header("Range", "bytes=" + from + "-" + (to - 1)),
                (response, activity) -> {
                    bytes.reset();
                    return new SinkSubscriber(Channels.newChannel(bytes)::write, activity);
                });
        readBytes += bytes.size();
        return new ByteArrayInputStream(bytes.toByteArray());
    }
}
