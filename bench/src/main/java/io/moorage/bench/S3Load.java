package io.moorage.bench;

import io.moorage.protocol.ByteSize;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures an S3 service under load: prints the rate and latencies, and the CPU time and peak memory of the server
 * processes. Like {@link LoadGenerator}, but with multipart uploads, listings and deletions. Compare only numbers of
 * one run on one machine.
 */
@Command(name = "s3-load", mixinStandardHelpOptions = true, sortOptions = false)
public final class S3Load implements Callable<Integer> {
    private static final int PART = 8 << 20;
    private static final int PAGE = 1000;
    private static final int ATTEMPTS = 100;
    private static final Pattern UPLOAD = Pattern.compile("<UploadId>([^<]+)</UploadId>");
    private static final Pattern NEXT = Pattern.compile("<NextContinuationToken>([^<]+)</NextContinuationToken>");
    private static final Pattern KEY = Pattern.compile("<Key>");

    enum Operation {
        /** Puts new keys until the time is over. */
        PUT,
        /** Reads random keys, which are put before the measurement. */
        GET,
        /** Uploads new keys in parts of 8 MiB. */
        MULTIPART,
        /** Puts exactly --keys new keys. */
        FILL,
        /** Lists all keys of FILL once, by pages of 1000. */
        LIST,
        /** Deletes all keys of FILL one by one. */
        DELETE
    }

    @Option(names = "--name", required = true, description = "name of the target in the output")
    private String name;

    @Option(
            names = "--url",
            required = true,
            description = "URL of a bucket without a '/' at its end; created if it does not exist")
    private String url;

    @Option(names = "--operation", defaultValue = "PUT", description = "${COMPLETION-CANDIDATES}")
    private Operation operation;

    @Mixin
    private LoadOptions load;

    private final S3Signer signer = S3Signer.of(System.getenv());
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(5))
            .build();
    private final AtomicLong sequence = new AtomicLong();
    private final AtomicLong retries = new AtomicLong();
    private volatile boolean counting;
    private volatile boolean ended;

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new S3Load())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(arguments));
    }

    private record Answer(String etag, byte[] body) {
        String text() {
            return new String(body, StandardCharsets.UTF_8);
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        byte[] body = new byte[Math.toIntExact(ByteSize.parse(load.size))];
        new SplittableRandom(System.nanoTime()).nextBytes(body);
        createBucket();
        if (operation == Operation.GET) {
            for (int i = 0; i < load.keys; i++) {
                send("PUT", "/read/" + body.length + "-" + i, "", HttpTarget.body(body, 0, body.length), false);
            }
        }
        boolean fixedCount =
                operation == Operation.FILL || operation == Operation.LIST || operation == Operation.DELETE;
        ExecutorService executor = Executors.newFixedThreadPool(load.clients);
        List<Future<Samples>> running = new ArrayList<>();
        counting = fixedCount;
        List<ProcessUsage> usages = fixedCount ? ProcessUsage.startAll(load.processes) : new ArrayList<>();
        long start = System.nanoTime();
        for (int i = 0; i < (operation == Operation.LIST ? 1 : load.clients); i++) {
            int client = i;
            running.add(executor.submit(() -> work(client, body)));
        }
        if (!fixedCount) {
            Thread.sleep(load.warmup * 1000L);
            usages = ProcessUsage.startAll(load.processes);
            counting = true;
            start = System.nanoTime();
            Thread.sleep(load.seconds * 1000L);
            ended = true;
        }
        List<Samples> all = new ArrayList<>();
        double elapsed = (System.nanoTime() - start) / 1e9;
        if (!fixedCount) {
            ProcessUsage.stopAll(usages);
        }
        for (Future<Samples> future : running) {
            all.add(future.get());
        }
        if (fixedCount) {
            elapsed = (System.nanoTime() - start) / 1e9;
            ProcessUsage.stopAll(usages);
        }
        executor.shutdown();
        Samples.Summary summary = Samples.Summary.of(all);
        print(summary, elapsed, body.length, usages);
        return summary.errors() == 0 ? 0 : 1;
    }

    private void createBucket() {
        try {
            send("PUT", "", "", BodyPublishers.noBody(), false);
        } catch (RefusedException e) {
            if (e.status != HttpURLConnection.HTTP_CONFLICT) {
                throw e;
            }
        }
    }

    private Samples work(int client, byte[] body) {
        Samples samples = new Samples();
        SplittableRandom random = new SplittableRandom(client);
        String[] token = {""};
        while (!ended) {
            long start = System.nanoTime();
            try {
                if (!step(random, body, token)) {
                    break;
                }
                if (counting && !ended) {
                    samples.add(System.nanoTime() - start);
                }
            } catch (IllegalStateException e) {
                samples.failed(e.getMessage());
                if (samples.errors() > 100) {
                    break;
                }
            }
        }
        return samples;
    }

    /** Runs the next operation; returns false if all are done. */
    private boolean step(SplittableRandom random, byte[] body, String[] token) {
        long number = sequence.getAndIncrement();
        switch (operation) {
            case PUT ->
                send("PUT", "/write/" + System.nanoTime() + number, "", HttpTarget.body(body, 0, body.length), false);
            case GET ->
                send(
                        "GET",
                        "/read/" + body.length + "-" + random.nextInt(load.keys),
                        "",
                        BodyPublishers.noBody(),
                        false);
            case MULTIPART -> multipart("/parts/" + System.nanoTime() + number, body);
            case FILL -> {
                if (number >= load.keys) {
                    return false;
                }
                send("PUT", filled(number), "", HttpTarget.body(body, 0, body.length), false);
            }
            case DELETE -> {
                if (number >= load.keys) {
                    return false;
                }
                send("DELETE", filled(number), "", BodyPublishers.noBody(), false);
            }
            case LIST -> {
                return list(token);
            }
        }
        return true;
    }

    private static String filled(long number) {
        return String.format(Locale.ROOT, "/filled/%03d/%06d", number / 1000, number);
    }

    private boolean list(String[] token) {
        if (token[0] == null) {
            return false;
        }
        String query = (token[0].isEmpty() ? "" : "continuation-token=" + encoded(token[0]) + "&")
                + "list-type=2&max-keys=" + PAGE + "&prefix=filled%2F";
        String page = send("GET", "", query, BodyPublishers.noBody(), true).text();
        long found = KEY.matcher(page).results().count();
        Matcher next = NEXT.matcher(page);
        token[0] = next.find() ? next.group(1) : null;
        if (found == 0) {
            throw new IllegalStateException("a page of the listing is empty");
        }
        return true;
    }

    private static String encoded(String text) {
        return PercentCoding.encode(text.replace("&#43;", "+"));
    }

    private void multipart(String key, byte[] body) {
        Matcher upload = UPLOAD.matcher(
                send("POST", key, "uploads=", BodyPublishers.noBody(), true).text());
        if (!upload.find()) {
            throw new IllegalStateException("the answer has no upload id");
        }
        String id = encoded(upload.group(1));
        StringBuilder parts = new StringBuilder("<CompleteMultipartUpload>");
        for (int offset = 0, number = 1; offset < body.length; offset += PART, number++) {
            Answer part = send(
                    "PUT",
                    key,
                    "partNumber=" + number + "&uploadId=" + id,
                    HttpTarget.body(body, offset, Math.min(PART, body.length - offset)),
                    false);
            parts.append("<Part><PartNumber>")
                    .append(number)
                    .append("</PartNumber><ETag>")
                    .append(part.etag())
                    .append("</ETag></Part>");
        }
        parts.append("</CompleteMultipartUpload>");
        send("POST", key, "uploadId=" + id, BodyPublishers.ofString(parts.toString()), false);
    }

    /** Retries after 503 and lost connections, up to 100 times, as SDKs do. */
    private Answer send(String method, String key, String query, BodyPublisher body, boolean keep) {
        for (int attempt = 1; ; attempt++) {
            try {
                return once(method, key, query, body, keep);
            } catch (IOException e) {
                if (attempt == ATTEMPTS) {
                    throw new IllegalStateException(e.toString(), e);
                }
                retries.incrementAndGet();
                pause(attempt);
            }
        }
    }

    private static void pause(int attempt) {
        try {
            Thread.sleep((long) (ThreadLocalRandom.current().nextDouble(0.5, 1) * Math.min(5000, 200L << attempt)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private Answer once(String method, String key, String query, BodyPublisher body, boolean keep) throws IOException {
        try {
            HttpResponse<InputStream> response = http.send(
                    signer.sign(method, url + key, query, body).build(), HttpResponse.BodyHandlers.ofInputStream());
            try (InputStream in = response.body()) {
                if (response.statusCode() == 503) {
                    throw new IOException("HTTP 503 " + new String(in.readNBytes(300), StandardCharsets.UTF_8));
                }
                if (response.statusCode() >= 300) {
                    throw new RefusedException(
                            response.statusCode(), new String(in.readNBytes(300), StandardCharsets.UTF_8));
                }
                byte[] kept = keep ? in.readAllBytes() : new byte[0];
                // Read to the end, so that the connection can be reused.
                in.transferTo(OutputStream.nullOutputStream());
                return new Answer(response.headers().firstValue("ETag").orElse(""), kept);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private void print(Samples.Summary summary, double elapsed, int bytes, List<ProcessUsage> usages) {
        double rate = summary.operations() / elapsed;
        boolean transfersBodies =
                operation == Operation.PUT || operation == Operation.GET || operation == Operation.MULTIPART;
        double cpu = usages.stream().mapToDouble(ProcessUsage::cpuSeconds).sum();
        System.out.printf(
                "%-10s %-9s %8s x%-3d %8.0f ops/s %8.1f MB/s  p50 %8.2f ms  p99 %8.2f ms  %8.2f ms CPU/op  %6.1f s"
                        + "  errors %d, retries %d%n",
                name,
                operation,
                transfersBodies ? load.size : "",
                load.clients,
                rate,
                transfersBodies ? rate * bytes / 1e6 : 0,
                summary.percentile(0.50),
                summary.percentile(0.99),
                cpu * 1e3 / Math.max(1, summary.operations()),
                elapsed,
                summary.errors(),
                retries.get());
        summary.printError();
        for (ProcessUsage usage : usages) {
            System.out.printf(
                    "  %-14s %6.2f ms CPU/op  peak %5d MiB%n",
                    usage.name(), usage.cpuSeconds() * 1e3 / Math.max(1, summary.operations()), usage.peakMiB());
        }
    }

    /** An error response that a retry would not change. */
    private static final class RefusedException extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        private final int status;

        RefusedException(int status, String body) {
            super("HTTP " + status + " " + body);
            this.status = status;
        }
    }
}
