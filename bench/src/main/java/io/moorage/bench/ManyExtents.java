package io.moorage.bench;

import io.moorage.client.CallOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.rpc.CommandBatches;
import io.moorage.client.transfer.ContentUpload;
import io.moorage.client.transfer.ContentWriter;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.InProcess;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.Put;
import io.moorage.protocol.v1.Volume;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * Fills a volume with files that are stored as files above 64 KiB are, but in short extents, so that millions fit on one disk. The nodes
 * get the same uploads and commands as from an API server, many at a time. The file with the number 1234567 is {@code d01234/567}.
 */
@NullMarked
@CommandLine.Command(name = "many-extents", mixinStandardHelpOptions = true, sortOptions = false)
public final class ManyExtents implements Callable<Integer> {
    private static final int FILES_PER_DIRECTORY = 1000;
    private static final int FILES_PER_UPLOAD = 250;
    private static final int CLIENTS = 4;
    private static final CallOptions CALL = CallOptions.DEFAULT.withDeadline(Duration.ofMinutes(5));

    @Option(names = "--nodes", split = ",", description = "host:port of storage nodes")
    private List<String> nodes = List.of(InProcess.NODE);

    @Option(names = "--tls", description = "directory with a certificate for the nodes")
    private @Nullable Path tls;

    @Option(
            names = "--serve",
            description = "runs `moorage serve` on this directory in this process, because its node has no port;"
                    + " fills after a line on standard input, and then serves until a signal")
    private @Nullable String served;

    @Option(names = "--volume", required = true)
    private String volume = "";

    @Option(names = "--from", description = "number of the first file")
    private int from;

    @Option(names = "--to", required = true, description = "number after the last file")
    private int to;

    @Option(names = "--extent-bytes", description = "length of each file, which has one extent")
    private int extentBytes = 64;

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ManyExtents()).execute(arguments));
    }

    @Override
    public Integer call() throws ConfigException, InterruptedException, ExecutionException, IOException {
        Thread server = new Thread(this::serve, "serve");
        if (served != null) {
            server.start();
            if (new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine() == null) {
                return 1;
            }
        }
        ExecutorService executor = Executors.newFixedThreadPool(CLIENTS);
        try (TlsIdentity identity = tls == null ? null : TlsIdentity.open(tls)) {
            AtomicInteger next = new AtomicInteger(from);
            Callable<Boolean> worker = () -> {
                try (MoorageClient client = new MoorageClient(nodes, 1, identity)) {
                    VolumeRef found = MoorageKv.findVolume(client, volume);
                    for (int first; (first = next.getAndAdd(FILES_PER_UPLOAD)) < to; ) {
                        store(client, found, first, Math.min(to, first + FILES_PER_UPLOAD));
                    }
                }
                return true;
            };
            for (Future<Boolean> result : executor.invokeAll(Collections.nCopies(CLIENTS, worker))) {
                result.get();
            }
        } finally {
            executor.shutdownNow();
        }
        System.out.println("filled");
        server.join();
        return 0;
    }

    /** The command is on the class path when the benchmark runs, but this module does not depend on it. */
    private void serve() {
        try {
            Class.forName("io.moorage.cli.MoorageCommand")
                    .getMethod("main", String[].class)
                    .invoke(null, (Object) new String[] {"serve", served});
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot run `moorage serve`", e);
        }
    }

    private void store(MoorageClient client, VolumeRef into, int first, int end) throws IOException {
        ContentWriter writer = client.contentWriter();
        Volume state = writer.describe(into, CALL);
        try (ContentUpload upload = writer.begin(into, state.getSpec().getForm(), state.getFormRevision(), CALL)) {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            List<ExtentList.Builder> contents = new ArrayList<>();
            for (int file = first; file < end; file++) {
                byte[] bytes = new byte[extentBytes];
                random.nextBytes(bytes);
                BodyBuffer body = new BodyBuffer(new ByteArrayInputStream(bytes), bytes.length);
                contents.add(
                        ExtentList.newBuilder().addExtents(upload.write(body, bytes.length, "", random.nextLong())));
                body.release();
            }
            long openedAtMs = upload.finish();
            List<Command.Builder> puts = new ArrayList<>();
            for (int file = first; file < end; file++) {
                String key = String.format(
                        Locale.ROOT, "d%05d/%03d", file / FILES_PER_DIRECTORY, file % FILES_PER_DIRECTORY);
                Content.Builder content = Content.newBuilder()
                        .setStored(contents.get(file - first).setOpenedAtMs(openedAtMs));
                puts.add(
                        Command.newBuilder().setPut(Put.newBuilder().setKey(key).setContent(content)));
            }
            upload.keep();
            new CommandBatches(client.calls()).submit(into, puts, CALL, (failure, index) -> {
                throw failure;
            });
        }
    }
}
