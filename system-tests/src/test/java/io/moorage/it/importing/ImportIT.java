package io.moorage.it.importing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.moorage.it.access.MinioProcess;
import io.moorage.it.access.RightsProbe;
import io.moorage.it.importing.UnreliableSource.SourceFault;
import io.moorage.it.serve.ServeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Imports from a real MinIO into {@code moorage serve}. The oracle changes the source, breaks its answers and kills the server during the
 * copy. Afterwards both stores must answer alike. {@code -Dmoorage.test.seed=N} chooses another run.
 */
@NullMarked
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ImportIT {
    private static final long SEED = Long.getLong("moorage.test.seed", 1);
    private static final int BLOCKED = 4;
    private static final List<String> KEYS = List.of("reader", "writer", "leaver", "narrow");

    private Path directory;
    private MinioProcess minio;
    private UnreliableSource source;
    private ServeProcess server;
    private RightsProbe old;
    private RightsProbe admin;
    private DrawnChanges changes;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        minio = new MinioProcess(Files.createDirectory(directory.resolve("minio")));
        source = new UnreliableSource(minio.port);
        server = new ServeProcess(directory).withKey("the-admin", "secret-of-the-admin");
        server.start();
        old = minio.root();
        admin = new RightsProbe(URI.create("http://127.0.0.1:" + server.s3Port), "the-admin", "secret-of-the-admin");
    }

    @BeforeEach
    void mendSource() {
        source.faults = line -> SourceFault.NONE;
        source.listings = listing -> listing;
        changes = new DrawnChanges(old, new SplittableRandom(SEED));
    }

    @AfterAll
    void stop() throws IOException {
        if (server != null) {
            server.close();
            source.close();
            minio.close();
            assertThat(source.methods)
                    .as("an import never writes to its source")
                    .isSubsetOf("GET", "HEAD");
        }
    }

    private String run(int exitCode, String name, String options) {
        Map<String, String> variables = Map.of(
                "MOORAGE_DATA",
                server.data.toString(),
                "AWS_ACCESS_KEY_ID",
                old.keyId(),
                "AWS_SECRET_ACCESS_KEY",
                old.secret());
        return ServeProcess.moorage(
                variables,
                exitCode,
                ("import " + source.url() + " --name " + name + " " + options)
                        .strip()
                        .split(" ", -1));
    }

    /** Imports one bucket without the users. */
    private String runFor(int exitCode, String bucket, String options) {
        return run(exitCode, bucket, "--bucket " + bucket + " --skip user:* " + options);
    }

    @Test
    void bothStoresAnswerAlikeAfterAnImportAndAfterARestore() throws Exception {
        fill();
        String buckets = "--bucket " + String.join(" --bucket ", DrawnChanges.BUCKETS);
        assertThat(run(BLOCKED, "all", buckets)).contains("obstacle  bucket:system");
        assertThat(admin.send("HEAD", "/plain").statusCode())
                .as("a blocked import creates nothing")
                .isEqualTo(404);
        assertThat(run(0, "all", "--plan --rename system=former-system")).contains("6 buckets", "4 users");

        copyThroughFaultsAndAKill();
        assertThat(admin.send("PUT", "/plain/early", "x", Map.of()).body()).contains("an import fills it");
        assertThat(anonymousStatus("/plain/public/first")).isEqualTo(403);
        assertThat(key(admin, "reader").send("GET", "/plain/public/first").statusCode())
                .isEqualTo(403);

        change(100);
        assertThat(run(0, "all", "--finish")).contains("imported 6 buckets");
        StoreComparison comparison = new StoreComparison(old, admin);
        for (String bucket : DrawnChanges.BUCKETS) {
            assertThat(comparison.compare(bucket, volumeOf(bucket))).isPositive();
        }
        assertThat(anonymousStatus("/plain/public/first")).isEqualTo(200);
        assertThat(admin.send("GET", "/history?lifecycle").body()).contains("<NoncurrentDays>30<");
        assertThat(admin.send("GET", "/plain?tagging").body()).contains("sales");
        assertThat(storedFilesWith("a text that is sealed")).isEmpty();
        compareKeys();

        String repository = directory.resolve("backups").toString();
        for (String bucket : List.of("toggled", "locked", "sealed")) {
            server.moorage(0, "backup", "create", bucket, "--to", repository);
            server.moorage(0, "restore", "--from", repository, "--volume", bucket, "--as", bucket + "-restored");
            comparison.compare(bucket, bucket + "-restored");
        }

        assertThat(admin.send("PUT", "/plain/later", "x", Map.of()).statusCode())
                .isEqualTo(200);
        assertThat(run(BLOCKED, "all", "--finish")).contains("never changes its volumes again");
        assertThat(run(BLOCKED, "again", "--bucket plain --skip user:* --finish"))
                .contains("a volume plain exists already");
        assertThat(admin.send("GET", "/plain/later").body()).isEqualTo("x");
    }

    private void fill() throws Exception {
        for (String bucket : DrawnChanges.BUCKETS) {
            old.send(
                    "PUT",
                    "/" + bucket,
                    "",
                    bucket.equals("locked") ? Map.of("x-amz-bucket-object-lock-enabled", "true") : Map.of());
        }
        changes.put("/toggled/a", 5);
        for (String bucket : List.of("history", "toggled", "sealed")) {
            changes.setVersioning(bucket, "Enabled");
        }
        Files.writeString(minio.home.resolve("narrow.json"), """
                {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::system/dir/*"]}]}""");
        for (String command : List.of(
                "encrypt set sse-s3 old/sealed",
                "anonymous set download old/plain/public",
                "tag set old/plain owner=sales",
                "ilm rule add old/history --noncurrent-expire-days 30",
                "retention set --default governance 1d old/locked",
                "admin user add old reader secret-of-reader",
                "admin policy attach old readonly --user reader",
                "admin user add old writer secret-of-writer",
                "admin policy attach old readwrite --user writer",
                "admin user add old leaver secret-of-leaver",
                "admin policy attach old readwrite --user leaver",
                "admin user disable old leaver",
                "admin user svcacct add old writer --access-key narrow --secret-key secret-of-narrow --policy narrow.json")) {
            minio.mc(command);
        }
        old.send("PUT", "/plain/public/first", "x", Map.of());
        old.send("PUT", "/sealed/secret", "a text that is sealed", Map.of());
        // The versions of one key span two pages of a listing.
        putMany("history", 1100, i -> i < 950 ? "many/" + i : "many/last");
        changes.putParts("/plain/film", 4);
        changes.putParts("/sealed/film", 2);
        changes.putParts("/locked/film", 1);
        change(250);
    }

    private void putMany(String bucket, int count, IntFunction<String> keys) {
        IntStream.range(0, count).parallel().forEach(i -> {
            try {
                assertThat(old.send("PUT", "/" + bucket + "/" + keys.apply(i), "" + i, Map.of())
                                .statusCode())
                        .isEqualTo(200);
            } catch (IOException | InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private void change(int count) throws Exception {
        for (int i = 0; i < count; i++) {
            changes.change();
        }
    }

    private void copyThroughFaultsAndAKill() throws Exception {
        Random random = new Random(SEED);
        AtomicInteger downloads = new AtomicInteger();
        int killAt = 20 + random.nextInt(1000);
        source.faults = line -> {
            int number = UnreliableSource.isDownload(line) ? downloads.incrementAndGet() : 0;
            return switch (number == killAt ? -1 : random.nextInt(60)) {
                case -1 -> SourceFault.HANG;
                case 0 -> SourceFault.ERROR;
                case 1 -> SourceFault.CUT;
                // Two damaged answers in a row would rightly count as a damaged object.
                default -> number == 7 || number == 15 || number % 400 == 399 ? SourceFault.DAMAGE : SourceFault.NONE;
            };
        };
        CompletableFuture<String> killed = CompletableFuture.supplyAsync(() -> run(0, "all", ""));
        await().atMost(Duration.ofMinutes(4))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    changes.change();
                    return downloads.get() >= killAt || killed.isDone();
                });
        assertThat(killed).isNotDone();
        server.close();
        await().atMost(Duration.ofMinutes(2)).until(killed::isDone);
        server.start();
        CompletableFuture<String> resumed = CompletableFuture.supplyAsync(() -> run(0, "all", ""));
        change(150);
        assertThat(resumed.join()).contains("is not finished");
    }

    private void compareKeys() throws Exception {
        for (int i = 0; i < 200; i++) {
            String id = changes.pick(KEYS);
            String bucket = changes.pick(DrawnChanges.BUCKETS);
            String target = changes.pick(List.of(
                    "/B",
                    "/B?versions&max-keys=1",
                    DrawnChanges.target("B", changes.pick(DrawnChanges.KEYS)),
                    "/B/dir/x"));
            assertThat(key(admin, id)
                                    .send("GET", target.replace("/B", "/" + volumeOf(bucket)))
                                    .statusCode()
                            == 403)
                    .as("whether %s is refused %s in %s", id, target, bucket)
                    .isEqualTo(key(old, id)
                                    .send("GET", target.replace("/B", "/" + bucket))
                                    .statusCode()
                            == 403);
        }
    }

    private static RightsProbe key(RightsProbe store, String id) {
        return new RightsProbe(store.endpoint(), id, "secret-of-" + id);
    }

    private static String volumeOf(String bucket) {
        return bucket.equals("system") ? "former-system" : bucket;
    }

    private int anonymousStatus(String target) throws IOException, InterruptedException {
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(
                            HttpRequest.newBuilder(admin.endpoint().resolve(target))
                                    .build(),
                            HttpResponse.BodyHandlers.discarding())
                    .statusCode();
        }
    }

    private List<Path> storedFilesWith(String text) throws IOException {
        try (Stream<Path> files = Files.walk(server.data)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> {
                        try {
                            return Files.readString(file, ISO_8859_1).contains(text);
                        } catch (IOException e) {
                            // The server has deleted the file meanwhile.
                            return false;
                        }
                    })
                    .toList();
        }
    }

    @Test
    void aListingThatFailsOrLiesDeletesNothing() throws Exception {
        old.send("PUT", "/listed");
        putMany("listed", 1001, i -> "many/" + (1000 + i));
        runFor(0, "listed", "");
        old.send("DELETE", "/listed/many/1000");

        source.listings = listing ->
                listing.replaceAll("<(/?)Contents>(?=<Key>many/1500|<Contents><Key>many/1501)", "<$1Contentz>");
        putMany("listed", 2, i -> "many/z" + i);
        source.faults = line -> line.contains("continuation-token") ? SourceFault.ERROR : SourceFault.NONE;
        assertThat(runFor(1, "listed", "--finish")).contains("it answers 500");
        assertThat(admin.send("HEAD", "/listed/many/1000").statusCode()).isEqualTo(200);

        source.faults = line -> SourceFault.NONE;
        assertThat(runFor(BLOCKED, "listed", "--finish")).contains("unreadable:listed/many/1500");
        assertThat(admin.send("HEAD", "/listed/many/1500").statusCode()).isEqualTo(200);
        assertThat(admin.send("HEAD", "/listed/many/1000").statusCode()).isEqualTo(404);

        source.listings = listing -> listing;
        minio.mc("rm --recursive --force old/listed");
        assertThat(runFor(BLOCKED, "listed", "--finish")).contains("deletion:listed");
        assertThat(admin.send("HEAD", "/listed/many/1001").statusCode()).isEqualTo(200);
        runFor(0, "listed", "--finish --allow-mass-deletion");
        assertThat(StoreComparison.list(admin, "listed")).isEmpty();
    }

    @Test
    void whatCannotBeCarriedOverMustBeSkippedOrRenamed() throws Exception {
        old.send("PUT", "/odd");
        changes.setVersioning("odd", "Enabled");
        for (String key : List.of(".snapshot/a", "rotten", "sound")) {
            changes.put("/odd/" + key, 5);
        }
        String rotten = old.send("PUT", "/odd/rotten", "newest", Map.of())
                .headers()
                .firstValue("x-amz-version-id")
                .orElseThrow();
        source.faults = line ->
                UnreliableSource.isDownload(line) && line.contains(rotten) ? SourceFault.DAMAGE : SourceFault.NONE;

        assertThat(runFor(BLOCKED, "odd", "--finish")).contains("obstacle  object:odd/.snapshot/a");
        assertThat(runFor(BLOCKED, "odd", "--finish --rename odd/.snapshot/=odd/old/"))
                .contains("obstacle  object:odd/rotten", "damaged at the source");
        assertThat(runFor(0, "odd", "--finish --skip object:odd/*"))
                .contains("skipped   object:odd/rotten")
                .doesNotContain("odd/sound");

        assertThat(admin.send("GET", "/odd/old/a").body())
                .isEqualTo(old.send("GET", "/odd/.snapshot/a").body());
        assertThat(admin.send("GET", "/odd/sound").statusCode()).isEqualTo(200);
        assertThat(admin.send("GET", "/odd/rotten").statusCode())
                .as("no older version passes for the skipped one")
                .isEqualTo(404);
        assertThat(StoreComparison.list(admin, "odd")).hasSize(4);
    }

    @Test
    void aCopyThatCannotBeReadAgainStaysAndLaterVersionsArrive() throws Exception {
        old.send("PUT", "/archive");
        changes.setVersioning("archive", "Enabled");
        String first = old.send("PUT", "/archive/a", "first", Map.of())
                .headers()
                .firstValue("x-amz-version-id")
                .orElseThrow();
        runFor(0, "archive", "");
        minio.mc("tag set old/archive/a k=v");
        old.send("PUT", "/archive/a", "second", Map.of());
        old.send("PUT", "/archive/b", "b", Map.of());
        source.faults = line -> line.contains(first) && !line.contains("tagging")
                ? SourceFault.ERROR
                : line.startsWith("GET /archive/b?versionId") ? SourceFault.DAMAGE : SourceFault.NONE;

        assertThat(runFor(0, "archive", "--finish --skip unreadable:archive/a --skip etag:archive/b"))
                .contains("skipped   unreadable:archive/a");
        assertThat(admin.send("GET", "/archive/a?versionId=" + first).body()).isEqualTo("first");
        assertThat(admin.send("GET", "/archive/a").body()).isEqualTo("second");
        assertThat(admin.send("GET", "/archive/b").body())
                .as("the bytes as they arrived twice")
                .isEqualTo("c");
    }

    @Test
    void aNoncurrentVersionDoesNotBecomeCurrent() throws Exception {
        old.send("PUT", "/halfway");
        changes.setVersioning("halfway", "Enabled");
        old.send("PUT", "/halfway/served", "x", Map.of());
        old.send("PUT", "/halfway/hidden", "x", Map.of());
        old.send("DELETE", "/halfway/hidden");
        Instant beforeImport = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        // No key has a latest version in this listing, as in a Moorage whose restore has ended early.
        source.listings = listing ->
                listing.replace("DeleteMarker>", "DeleteMarkez>").replace("<IsLatest>true", "<IsLatest>none");

        assertThat(runFor(0, "halfway", "--finish")).contains("with 1 object (");
        assertThat(admin.send("GET", "/halfway/served").body()).isEqualTo("x");
        assertThat(admin.send("GET", "/halfway/hidden").statusCode()).isEqualTo(404);
        // An earlier time would let lifecycle rules delete the hidden version too soon.
        String marker = StoreComparison.list(admin, "halfway").getFirst().description();
        assertThat(Instant.parse(marker.substring(0, marker.indexOf(' ')))).isBetween(beforeImport, Instant.now());
        String id = StoreComparison.list(old, "halfway").get(1).id();
        assertThat(admin.send("GET", "/halfway/hidden?versionId=" + id).body()).isEqualTo("x");
    }

    @Test
    void anImportDoesNotFinishWhileApplicationsWrite() throws Exception {
        old.send("PUT", "/busy");
        AtomicInteger written = new AtomicInteger();
        source.faults = line -> {
            if (UnreliableSource.isListing(line)) {
                putMany("busy", 1, i -> "key" + written.incrementAndGet());
            }
            return SourceFault.NONE;
        };
        assertThat(runFor(1, "busy", "--finish")).contains("stop all applications");
        assertThat(admin.send("PUT", "/busy/early", "x", Map.of()).statusCode()).isEqualTo(409);
        assertThat(server.moorage(0, "status")).contains("Volume busy: only the import busy writes to it");
        assertThat(server.moorage(0, "volume", "ls")).contains("Volume busy: only");
        assertThat(run(0, "busy", "--cancel")).contains("is stopped");

        source.faults = line -> SourceFault.NONE;
        runFor(0, "busy", "--finish");
        assertThat(server.moorage(0, "status")).doesNotContain("Volume busy: only");
        assertThat(new StoreComparison(old, admin).compare("busy", "busy")).isEqualTo(written.get());
    }
}
