package io.moorage.it.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.terminal.Console;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.Precondition;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Snapshots and the history window by the command line, REST and S3. Each test has a volume with a snapshot "s" and later changes. */
@ExtendWith(S3Fixture.class)
class SnapshotsTest {
    private static final AtomicInteger VOLUMES = new AtomicInteger();
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String LARGE = "large".repeat(20_000);

    private final String volume = "snapshots-" + VOLUMES.incrementAndGet();
    private final S3Client s3 = S3Clients.alice();
    private VolumeStore store;

    @TempDir
    Path directory;

    @BeforeEach
    void fill() throws Exception {
        new io.moorage.cli.rest.AccessKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret())
                .write(directory.resolve("key"));
        store = S3Fixture.volume(volume);
        put("docs/a", "old");
        put("docs/large", LARGE);
        put("secret", "hidden");
        store.history().createSnapshot("s", CallOptions.DEFAULT);
        put("docs/a", "new");
        put("docs/added", "added");
        s3.deleteObject(b -> b.bucket(volume).key("docs/large"));
    }

    @AfterEach
    void checkReferences() {
        s3.close();
        assertThat(VolumeCheck.run(S3Fixture.client(), store.volume(), false)
                        .references()
                        .getFaultsList())
                .isEmpty();
    }

    @Test
    void commandLineReadsComparesAndRestores() throws Exception {
        assertThat(moorage(0, "cat $V@s:docs/a $V:.snapshot/s/docs/a $V:docs/a"))
                .isEqualTo("oldoldnew");
        assertThat(moorage(0, "kv get $V@s:docs/a")).isEqualTo("old");
        assertThat(moorage(0, "kv ls $V@s:docs/a")).contains("old").doesNotContain("added");
        assertThat(moorage(0, "ls $V:.snapshot")).isEqualToIgnoringNewLines("s/");
        moorage(0, "get -r $V@s:docs " + directory + "/");
        assertThat(directory.resolve("docs/large")).hasContent(LARGE);
        assertThat(rest(TestUsers.ADMIN, "GET", "/snapshots/s")).contains("\"exclusiveBytes\":100003");

        moorage(0, "mv $V:secret $V:moved");
        assertThat(moorage(0, "diff $V@s").lines())
                .containsExactlyInAnyOrder(
                        "changed  docs/a", "added    docs/added", "removed  docs/large", "renamed  secret -> moved");
        moorage(0, "cp -r $V@s:docs $V:copy");
        assertThat(get("copy/a")).isEqualTo("old");
        assertThat(moorage(0, "snapshot restore $V@s:docs --undo-snapshot undo"))
                .contains("1 added, 1 changed, 1 removed");
        assertThat(moorage(0, "diff $V@s:docs")).isEmpty();
        assertThat(moorage(0, "diff $V@s:docs/a --to undo --json"))
                .contains("changed")
                .doesNotContain("added");
        moorage(0, "snapshot rm $V@s");
        assertThat(get("docs/large")).isEqualTo(LARGE);
        assertThat(moorage(3, "cat $V@s:docs/a")).contains("has no snapshot 's'");
        moorage(0, "snapshot restore $V@undo");
        assertThat(get("docs/a")).isEqualTo("new");
    }

    @Test
    void inputIsReadAsPeopleTypeIt() throws Exception {
        AccessKey admin = TestUsers.ADMIN;
        assertThat(rest(admin, "PATCH", "", "\uFEFF{\"quota\": \"10GB\", \"historyWindowSeconds\": \"1w\"}\r\n"))
                .contains("\"bytes\":10000000000", "\"historyWindowSeconds\":604800");
        assertThat(rest(admin, "PATCH", "", "{\"quota\": {\"bytes\": \"1.5Gi\"}}"))
                .contains("\"bytes\":1610612736");
        assertThat(rest(admin, "PATCH", "", "{\"quota\": 2000000}")).contains("\"bytes\":2000000");
        assertThat(rest(admin, "PATCH", "", "{\"quota\": 1.5}"))
                .startsWith("400")
                .contains("not a whole number");
        assertThat(rest(admin, "PATCH", "", "{\"quota\": \"1,500\"}"))
                .startsWith("400")
                .contains("'quota'", "ambiguous");
        assertThat(rest(admin, "PATCH", "", "{\"quota\": {\"entries\": 3.7}}"))
                .startsWith("400")
                .contains("quota.entries");

        Instant moment = Instant.now();
        await().until(() -> System.currentTimeMillis() > moment.toEpochMilli());
        put("docs/a", "newest");
        String inUtc = LocalDateTime.ofInstant(moment, ZoneOffset.UTC).toString();
        assertThat(rest(admin, "GET", "/files/docs/a?at=" + inUtc)).isEqualTo("200 new");
        assertThat(rest(
                        admin,
                        "GET",
                        "/files/docs/a?at=" + LocalDateTime.parse(inUtc).plusHours(1) + "+0100"))
                .isEqualTo("200 new");

        assertThat(moorage(3, "cat $V@2020-01-02:docs/a"))
                .contains("taking 2020-01-02 as 2020-01-02 00:00:00", "its history begins at");
        assertThat(rest(admin, "GET", "/difference?from=2020-01-02")).contains("its history begins at");
        moorage(0, "snapshot create $V@2020-01-02");
        assertThat(moorage(0, "cat $V@2020-01-02:docs/a")).isEqualTo("newest");
        assertThat(moorage(0, "diff $V@2020-01-02")).isEmpty();

        String policy =
                "{'Statement':{'Effect':'Deny','Principal':'*','Action':'s3:PutObject','Resource':'arn:aws:s3:::%s/x'}}"
                        .formatted(volume)
                        .replace('\'', '"');
        s3.putBucketPolicy(b -> b.bucket(volume).policy("\uFEFF" + policy));
        assertThat(s3.getBucketPolicy(b -> b.bucket(volume)).policy()).isEqualTo(policy);
    }

    @Test
    void clonesHaveTheirStateAndOutliveTheirSources() {
        assertThat(moorage(0, "volume clone $V@s $V-a")).contains("3 entries");
        assertThat(moorage(0, "volume clone $V@s $V-a")).contains("exists already");
        assertThat(moorage(4, "volume clone $V $V-a")).contains("no clone of that state");
        assertThat(moorage(3, "volume clone $V@missing $V-b")).contains("has no snapshot");
        assertThat(moorage(3, "volume clone $V@-1s $V-b")).contains("no history window");
        assertThat(moorage(3, "volume clone system $V-b")).contains("own records");
        s3.putObject(
                b -> b.bucket(volume + "-a").key("sealed").serverSideEncryption("AES256"),
                RequestBody.fromString(LARGE));
        moorage(0, "volume set $V-a --history-window 1h");
        Instant moment = Instant.now();
        await().until(() -> System.currentTimeMillis() > moment.toEpochMilli());
        moorage(0, "rm -r -f $V-a:");
        moorage(0, "volume clone $V-a@" + moment + " $V-b");
        moorage(0, "volume rm --force $V-a");
        moorage(0, "snapshot rm $V@s");

        assertThat(moorage(0, "cat $V:docs/a $V-b:docs/a $V-b:docs/large")).isEqualTo("newold" + LARGE);
        assertThat(s3.getObjectAsBytes(b -> b.bucket(volume + "-b").key("sealed"))
                        .asUtf8String())
                .isEqualTo(LARGE);
        assertThat(moorage(0, "volume show $V-b")).containsPattern("borrowed +195");
        moorage(0, "fsck $V-b");
        S3Fixture.resource(volume + "-b").delete();
        assertThat(moorage(4, "volume clone $V $V-b")).contains("its data is still stored");
        moorage(0, "volume rm --force $V-b");
    }

    @Test
    void cloningNeedsTheRightsToManageAndReadTheSource() throws Exception {
        AccessGrant target = new AccessGrant(volume + "-copy", "", AccessGrant.Access.ADMIN);
        AccessGrant whole = new AccessGrant(volume, "", AccessGrant.Access.ADMIN);
        assertThat(cloneAs(
                        "clone-reader",
                        ClusterRole.NONE,
                        target,
                        new AccessGrant(volume, "", AccessGrant.Access.READ_ONLY)))
                .isEqualTo(403);
        assertThat(cloneAs("clone-operator", ClusterRole.OPERATOR, target)).isEqualTo(403);
        assertThat(cloneAs("clone-no-target", ClusterRole.NONE, whole)).isEqualTo(403);
        assertThat(cloneAs("clone-owner", ClusterRole.NONE, target, whole)).isEqualTo(201);
        s3.putBucketPolicy(b -> b.bucket(volume).policy("""
                {"Version":"2012-10-17","Statement":[
                {"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::$V/secret"}]}
                """.replace("$V", volume)));
        assertThat(cloneAs("clone-denied", ClusterRole.NONE, target, whole)).isEqualTo(403);
    }

    private int cloneAs(String user, ClusterRole role, AccessGrant... grants) throws Exception {
        String body = "{\"name\":\"$V-copy\",\"cloneFrom\":{\"volume\":\"$V\"}}".replace("$V", volume);
        HttpRequest request = S3Fixture.apiRequest("/storage/volumes")
                .setHeader("Authorization", TestUsers.basic(S3Fixture.users().create(user, role, List.of(grants))))
                .setHeader("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }

    @Test
    void restoreOfMoreKeysThanOneCommandHoldsIsAtomic() {
        put("many/0", "x");
        Precondition always = Precondition.getDefaultInstance();
        for (int i = 1; i <= 11; i++) {
            store.copy("many/", "half/", always, always, "", null, CallOptions.DEFAULT);
            store.rename("half/", "many/" + i + "/", always, always, CallOptions.DEFAULT);
        }
        for (int i = 10; i < 22; i++) {
            store.copy("many/", "more/" + i + "/", always, always, "", null, CallOptions.DEFAULT);
        }
        CompletableFuture<String> restore = CompletableFuture.supplyAsync(
                () -> moorage(0, "snapshot restore $V@s --undo-snapshot undo"), Thread::startVirtualThread);
        Set<List<String>> seen = new HashSet<>();
        await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(10))
                .until(() -> {
                    boolean isDone = restore.isDone();
                    seen.add(store.list("", "/", "", 10, CallOptions.DEFAULT).getCommonPrefixesList());
                    return isDone;
                });

        assertThat(restore.join()).contains("26625 removed");
        assertThat(seen).containsExactlyInAnyOrder(List.of("docs/", "many/", "more/"), List.of("docs/"));
        assertThat(moorage(0, "diff $V@s")).isEmpty();
        assertThat(moorage(0, "cat $V@undo:more/21/0")).isEqualTo("x");
    }

    @Test
    void longDownloadPinsItsState() throws Exception {
        put("huge", LARGE);
        var snapshot = store.history().createSnapshot("t", CallOptions.DEFAULT);
        CallOptions asOf = CallOptions.DEFAULT.withAsOfVersion(snapshot.pin().getVersion());
        put("huge", "replaced");
        try (EntryReader reader = store.open("huge", asOf).orElseThrow()) {
            await().until(() -> store.history()
                            .exclusiveSpace(snapshot, CallOptions.DEFAULT)
                            .getBytes()
                    == 0);
            store.history().deleteSnapshot("t", CallOptions.DEFAULT);
            assertThat(store.stat("huge", asOf).orElseThrow().getVersion())
                    .isEqualTo(reader.entry().getVersion());
        }
        await().untilAsserted(() ->
                assertThatThrownBy(() -> store.stat("huge", asOf)).hasMessageContaining("no snapshot or pin keeps"));
    }

    @Test
    void historyWindowKeepsEveryMoment() throws Exception {
        assertThat(moorage(3, "cat $V@-0s:docs/a")).contains("no history window");
        moorage(0, "volume set $V --history-window 90m");
        assertThat(S3Fixture.resource(volume).get().getSpec().historyWindow()).isEqualTo("1h30m");
        Instant moment = Instant.now();
        await().until(() -> System.currentTimeMillis() > moment.toEpochMilli());
        moorage(0, "rm -r -f $V:");
        assertThat(moorage(0, "cat $V@" + moment + ":docs/a")).isEqualTo("new");
        assertThat(moorage(3, "ls $V@-1h")).contains("its history begins at");
        assertThat(moorage(2, "ls $V@2999-01-01T00:00Z")).contains("in the future");
        moorage(0, "snapshot restore $V@" + moment);
        assertThat(get("docs/added")).isEqualTo("added");

        AccessKey operator = S3Fixture.users().create("window-operator", ClusterRole.OPERATOR, List.of());
        assertThat(rest(operator, "PATCH", "", "{\"historyWindowSeconds\":0}")).startsWith("403");
        assertThat(rest(operator, "PATCH", "", "{}")).startsWith("200");
        moorage(0, "volume set $V --history-window 0");
        assertThat(S3Fixture.resource(volume).get().getSpec().historyWindow()).isEqualTo("0s");
    }

    @Test
    void s3ListsReadsAndCopiesFromSnapshots() {
        moorage(0, "snapshot create $V@t");
        assertThat(s3.listObjectsV2Paginator(b -> b.bucket(volume)
                                .prefix(".snapshot/")
                                .delimiter("/")
                                .maxKeys(1))
                        .commonPrefixes())
                .extracting(CommonPrefix::prefix)
                .containsExactly(".snapshot/s/", ".snapshot/t/");
        assertThat(s3.listObjectsV2Paginator(
                                b -> b.bucket(volume).prefix(".snapshot/s/").maxKeys(2))
                        .contents())
                .extracting(S3Object::key)
                .containsExactly(".snapshot/s/docs/a", ".snapshot/s/docs/large", ".snapshot/s/secret");
        assertThat(get(".snapshot/s/docs/large")).isEqualTo(LARGE);
        S3Fixture.volume(volume + "-other");
        for (String target : List.of(volume, volume + "-other")) {
            s3.copyObject(b -> b.sourceBucket(volume)
                    .sourceKey(".snapshot/s/docs/a")
                    .destinationBucket(target)
                    .destinationKey("docs/a"));
            assertThat(moorage(0, "cat " + target + ":docs/a")).isEqualTo("old");
        }
        String upload =
                s3.createMultipartUpload(b -> b.bucket(volume).key("parts")).uploadId();
        String etag = s3.uploadPartCopy(b -> b.sourceBucket(volume)
                        .sourceKey(".snapshot/s/docs/large")
                        .destinationBucket(volume)
                        .destinationKey("parts")
                        .uploadId(upload)
                        .partNumber(1))
                .copyPartResult()
                .eTag();
        s3.completeMultipartUpload(b -> b.bucket(volume)
                .key("parts")
                .uploadId(upload)
                .multipartUpload(m ->
                        m.parts(CompletedPart.builder().partNumber(1).eTag(etag).build())));
        assertThat(get("parts")).isEqualTo(LARGE);
    }

    @Test
    void writesToSnapshotsAreRefused() throws Exception {
        assertThatThrownBy(() -> put(".snapshot/other/a", "x")).hasMessageContaining("read-only");
        assertThatThrownBy(() -> s3.deleteObject(b -> b.bucket(volume).key(".snapshot/s/docs/a")))
                .hasMessageContaining("read-only");
        for (String method : List.of("PUT", "DELETE")) {
            assertThat(rest(TestUsers.ADMIN, method, "/files/docs/a?snapshot=s"))
                    .startsWith("400");
            assertThat(rest(TestUsers.ADMIN, method, "/files/.snapshot/s/docs/a"))
                    .startsWith("400");
        }
        assertThat(get("docs/a")).isEqualTo("new");
    }

    @Test
    void storedKeysInTheReservedDirectoryStayReachable() {
        moorage(0, "kv put $V:.snapshot/mine/a stored");
        assertThat(get(".snapshot/mine/a")).isEqualTo("stored");
        assertThat(moorage(0, "ls $V:.snapshot/").lines()).containsExactly("mine/", "s/");
        moorage(0, "mv $V:.snapshot $V:rescued");
        assertThat(get("rescued/mine/a")).isEqualTo("stored");

        String key = ".snapshot/s/docs/a";
        moorage(0, "kv put $V:" + key + " stored");
        assertThat(get(key)).isEqualTo("stored");
        assertThat(moorage(0, "cat $V:" + key + " $V@s:docs/a")).isEqualTo("storedold");
        s3.putBucketVersioning(b -> b.bucket(volume).versioningConfiguration(v -> v.status("Enabled")));
        String marker = s3.deleteObject(b -> b.bucket(volume).key(key)).versionId();
        assertThat(s3.getObjectAsBytes(b -> b.bucket(volume).key(key).versionId("null"))
                        .asUtf8String())
                .isEqualTo("stored");
        for (String version : List.of("null", marker)) {
            s3.deleteObject(b -> b.bucket(volume).key(key).versionId(version));
        }
        assertThat(get(key)).isEqualTo("old");
    }

    @Test
    void grantsApplyWithinSnapshotsAndPoliciesOnlyDeny() throws Exception {
        AccessKey user = S3Fixture.users()
                .create(
                        "snapshot-reader",
                        ClusterRole.NONE,
                        List.of(new AccessGrant(volume, "docs", AccessGrant.Access.READ_WRITE)));
        s3.putBucketPolicy(b -> b.bucket(volume).policy("""
                {"Version":"2012-10-17","Statement":[
                {"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::$V/*"},
                {"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::$V/docs/large"}]}
                """.replace("$V", volume)));
        await().until(() -> rest(user, "GET", "/files/secret").equals("200 hidden"));
        for (String path :
                List.of("/files/.snapshot/s/docs/a", "/files/docs/?snapshot=s", "/difference?from=s&path=docs/")) {
            assertThat(rest(user, "GET", path)).startsWith("200");
        }
        for (String path : List.of(
                "/files/.snapshot/s/secret",
                "/files/secret?snapshot=s",
                "/files/.snapshot/s/",
                "/files/.snapshot/s/docs/large",
                "/difference?from=s")) {
            assertThat(rest(user, "GET", path)).as(path).startsWith("403");
        }
        for (String path : List.of("/files/.snapshot/s/secret?op=copy&to=docs/b", "/snapshots", "/restore")) {
            assertThat(rest(user, "POST", path)).as(path).startsWith("403");
        }
        assertThat(rest(user, "DELETE", "/snapshots/s")).startsWith("403");

        assertThat(s3Status(user, "/.snapshot/s/docs/a")).isEqualTo(200);
        assertThat(s3Status(user, "?prefix=.snapshot/s/docs/")).isEqualTo(200);
        for (String path : List.of("/.snapshot/s/secret", "/.snapshot/s/docs/large", "?prefix=.snapshot/s/")) {
            assertThat(s3Status(user, path)).as(path).isEqualTo(403);
        }
        Map<String, String> copy = Map.of("x-amz-copy-source", volume + "/.snapshot/s/secret");
        assertThat(new SignedHttp(user, Duration.ZERO)
                        .send("PUT", "/" + volume + "/docs/b", new byte[0], copy)
                        .status())
                .isEqualTo(403);
        assertThat(s3Status(S3Fixture.bob(), "/secret")).isEqualTo(200);
        assertThat(s3Status(S3Fixture.bob(), "/.snapshot/s/secret")).isEqualTo(404);
    }

    @Test
    void denyingVersionsDeniesEarlierStates() throws Exception {
        AccessKey user = S3Fixture.users()
                .create(
                        "version-reader",
                        ClusterRole.NONE,
                        List.of(new AccessGrant(volume, "docs", AccessGrant.Access.READ_WRITE)));
        s3.putBucketPolicy(b -> b.bucket(volume).policy("""
                {"Version":"2012-10-17","Statement":[
                {"Effect":"Deny","Principal":"*","Action":"s3:GetObjectVersion","Resource":"arn:aws:s3:::$V/docs/a"},
                {"Effect":"Deny","Principal":"*","Action":"s3:ListBucketVersions","Resource":"arn:aws:s3:::$V"}]}
                """.replace("$V", volume)));
        await().until(() -> rest(user, "GET", "/files/docs/a?snapshot=s").startsWith("403"));
        for (String path : List.of(
                "/files/.snapshot/s/docs/a",
                "/files/docs/?snapshot=s",
                "/difference?from=s&path=docs/",
                "/difference?from=s&path=docs/a")) {
            assertThat(rest(user, "GET", path)).as(path).startsWith("403");
        }
        for (String path : List.of("/.snapshot/s/docs/a", "?prefix=.snapshot/s/docs/")) {
            assertThat(s3Status(user, path)).as(path).isEqualTo(403);
        }
        for (String path : List.of("/docs/a", "?prefix=docs/", "/.snapshot/s/docs/large")) {
            assertThat(s3Status(user, path)).as(path).isEqualTo(200);
        }
        Map<String, String> copy = Map.of("x-amz-copy-source", volume + "/.snapshot/s/docs/a");
        assertThat(new SignedHttp(user, Duration.ZERO)
                        .send("PUT", "/" + volume + "/docs/b", new byte[0], copy)
                        .status())
                .isEqualTo(403);
    }

    @Test
    void snapshotOfAResourceIsReadByNameAndNotDeleted() {
        CreatePin.Builder pin =
                CreatePin.newBuilder().setName("snapshot/nightly/uid").setKind(PinKind.PIN_KIND_SNAPSHOT);
        S3Fixture.client().calls().submit(store.volume(), Command.newBuilder().setCreatePin(pin), CallOptions.DEFAULT);
        assertThat(get(".snapshot/nightly/docs/a")).isEqualTo("new");
        assertThat(moorage(4, "snapshot rm $V@nightly")).contains("kubectl delete snapshot nightly");
        assertThat(moorage(4, "snapshot create $V@nightly")).contains("already has a snapshot");
        assertThat(moorage(2, "snapshot create $V@Nightly")).contains("lower-case");
    }

    @Test
    void snapshotOfAllVolumesContinuesAfterAFailure() throws Exception {
        S3Fixture.volume(volume + "-other");
        moorage(0, "snapshot create $V@all");
        String output = moorage(1, "snapshot create --all all --json");
        assertThat(output).contains("no snapshot of " + volume + ":");
        List<String> volumes = new ObjectMapper().readTree(output).path("items").findValuesAsText("volume");
        // Other tests share these volumes.
        for (String each : volumes) {
            HTTP.send(
                    S3Fixture.apiRequest("/storage/volumes/" + each + "/snapshots/all")
                            .DELETE()
                            .build(),
                    HttpResponse.BodyHandlers.discarding());
        }
        assertThat(volumes).contains(volume + "-other");
    }

    private void put(String key, String content) {
        s3.putObject(b -> b.bucket(volume).key(key), RequestBody.fromString(content));
    }

    private String get(String key) {
        return s3.getObjectAsBytes(b -> b.bucket(volume).key(key)).asUtf8String();
    }

    private int s3Status(AccessKey user, String path) throws IOException {
        return new SignedHttp(user, Duration.ZERO)
                .send("GET", "/" + volume + path, new byte[0], Map.of())
                .status();
    }

    /** Returns status and body. */
    private String rest(AccessKey user, String method, String path) throws Exception {
        return rest(user, method, path, "");
    }

    private String rest(AccessKey user, String method, String path, String json) throws Exception {
        HttpRequest request = S3Fixture.apiRequest("/storage/volumes/" + volume + path)
                .setHeader("Authorization", TestUsers.basic(user))
                .setHeader("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .build();
        HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    /** Runs a command in which $V is the volume. Returns its output, followed by its messages. */
    private String moorage(int exitCode, String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int actual = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), new PrintStream(out), new PrintStream(err), false),
                Map.of(
                        "MOORAGE_API",
                        S3Fixture.api().toString(),
                        "MOORAGE_CREDENTIALS",
                        directory.resolve("key").toString(),
                        "MOORAGE_DATA",
                        directory.toString()),
                command.replace("$V", volume).split(" "));
        assertThat(actual).as("%s: %s", command, err).isEqualTo(exitCode);
        return out.toString() + err;
    }
}
