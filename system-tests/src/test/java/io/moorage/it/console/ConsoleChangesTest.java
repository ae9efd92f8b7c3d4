package io.moorage.it.console;

import static io.moorage.it.console.ConsoleAccessTest.find;
import static io.moorage.it.console.ConsoleAccessTest.send;
import static io.moorage.it.console.ConsoleAccessTest.signIn;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.console.ConsoleAccessTest.Login;
import io.moorage.it.s3.S3Clients;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ExtendedAttribute;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import java.io.ByteArrayInputStream;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;

/** What the console's changes of files keep, drop and undo. */
@ExtendWith(S3Fixture.class)
class ConsoleChangesTest {
    private static Login admin;
    private static Login writer;
    private static S3Client s3;

    @BeforeAll
    static void start() throws Exception {
        admin = signIn(TestUsers.ADMIN);
        writer = signIn(S3Fixture.users()
                .create(
                        "console-writer",
                        ClusterRole.NONE,
                        List.of(new AccessGrant("edited-*", "", AccessGrant.Access.READ_WRITE))));
        s3 = S3Clients.of(S3Fixture.alice(), S3Fixture.endpoint()).build();
    }

    @AfterAll
    static void stop() {
        s3.close();
        S3Fixture.users().delete("console-writer");
    }

    private static HttpResponse<String> succeeded(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isLessThan(300);
        return response;
    }

    private static HttpResponse<String> rest(String method, String path, String body) throws Exception {
        return send(method, "/storage/volumes" + path, body, "Authorization", TestUsers.basic(TestUsers.ADMIN));
    }

    private static Entry stat(String volume, String key) {
        return store(volume).stat(key, CallOptions.DEFAULT).orElseThrow();
    }

    private static VolumeStore store(String volume) {
        return S3Fixture.client().store(S3Fixture.plane().resolve(volume).orElseThrow());
    }

    private static void save(String action, String volume, String key, String form) throws Exception {
        succeeded(send(
                writer,
                "POST",
                action + "?volume=" + volume + "&path=" + key + "&version="
                        + stat(volume, key).getVersion(),
                form));
    }

    @Test
    void aSaveKeepsEverythingButWhatDescribedTheFormerBytes() throws Exception {
        String volume = "edited-objects";
        Instant until = Instant.now().plus(1, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
        s3.createBucket(b -> b.bucket(volume).objectLockEnabledForBucket(true));
        assertThat(send(admin, "GET", "volume?volume=" + volume, "").body()).doesNotContain(">Public<");
        String first = s3.putObject(
                        b -> b.bucket(volume)
                                .key("a")
                                .acl("public-read")
                                .tagging("stage=live")
                                .storageClass("REDUCED_REDUNDANCY")
                                .serverSideEncryption("AES256")
                                .cacheControl("max-age=5")
                                .contentType("text/x-ini")
                                .objectLockMode("GOVERNANCE")
                                .objectLockRetainUntilDate(until)
                                .objectLockLegalHoldStatus("ON")
                                .checksumAlgorithm("SHA256")
                                .metadata(Map.of(
                                        "owner",
                                        "zoe",
                                        "mtime",
                                        "1500000000.5",
                                        "md5chksum",
                                        "old",
                                        "s3cmd-attrs",
                                        "md5:0")),
                        RequestBody.fromString("one"))
                .versionId();

        save("file-text", volume, "a", "text=two");
        HeadObjectResponse edited = assertKept(volume, until, "two");
        assertThat(edited.contentType()).isEqualTo("text/x-ini");
        assertThat(edited.metadata()).isEqualTo(Map.of("owner", "zoe"));
        assertThat(edited.checksumSHA256()).isEqualTo("P8TM/nRYcOLA2Z9x8w/wZWyN7dQcwdfT03aw2+aF4vM=");

        save("file-metadata", volume, "a", "type=text/plain&name=owner&value=ann");
        assertThat(assertKept(volume, until, "two").metadata()).isEqualTo(Map.of("owner", "ann"));

        String restore = "file-version?volume=" + volume + "&path=a&version=" + first;
        succeeded(send(writer, "POST", restore, ""));
        assertThat(assertKept(volume, until, "one").metadata()).containsEntry("md5chksum", "old");

        assertThat(send(writer, "GET", "volumes", "").body()).contains("Public by ACLs of objects");
        assertThat(send(writer, "GET", "volume?volume=" + volume, "").body())
                .contains(">Public<", "This volume is public by");

        s3.putObjectAcl(b -> b.bucket(volume).key("a").acl("private"));
        succeeded(send(writer, "POST", restore, ""));
        assertThat(anonymousGet(volume).statusCode())
                .as("an old version opens nothing again")
                .isEqualTo(403);
    }

    private static HttpResponse<String> anonymousGet(String volume) throws Exception {
        return send("GET", "/s3/" + volume + "/a", "");
    }

    private static HeadObjectResponse assertKept(String volume, Instant until, String text) throws Exception {
        assertThat(anonymousGet(volume).body()).isEqualTo(text);
        HeadObjectResponse head = s3.headObject(b -> b.bucket(volume).key("a").checksumMode("ENABLED"));
        assertThat(List.of(
                        head.storageClassAsString(),
                        head.serverSideEncryptionAsString(),
                        head.cacheControl(),
                        head.objectLockModeAsString(),
                        head.objectLockLegalHoldStatusAsString()))
                .containsExactly("REDUCED_REDUNDANCY", "AES256", "max-age=5", "GOVERNANCE", "ON");
        assertThat(head.objectLockRetainUntilDate()).isEqualTo(until);
        assertThat(s3.getObjectTagging(b -> b.bucket(volume).key("a")).tagSet()).hasSize(1);
        return head;
    }

    @Test
    void aMountSeesTheSameFileWithANewTime() throws Exception {
        String volume = "edited-tree";
        succeeded(rest("POST", "", "{\"name\": \"" + volume + "\", \"mountable\": true}"));
        Instant old = Instant.parse("2020-01-01T00:00:00Z");
        for (int mode : List.of(FileModes.REGULAR | 0640, FileModes.LINK | 0777)) {
            String key = "file" + mode;
            PosixFields.Builder fields = PosixFields.newBuilder()
                    .setMode(mode)
                    .setUid(7)
                    .setGid(8)
                    .setModified(FileModes.timestamp(old))
                    .addAttributes(ExtendedAttribute.newBuilder().setName("user.a"));
            PutOptions options = new PutOptions(key, "", List.of(), Precondition.getDefaultInstance(), List::of);
            store(volume)
                    .put(
                            options.withPosix(fields.build()),
                            new ByteArrayInputStream(new byte[] {'a'}),
                            1,
                            CallOptions.DEFAULT);
            PosixFields before = stat(volume, key).getPosix();
            assertThat(before.getMode()).isEqualTo(mode);

            save("file-metadata", volume, key, "type=text/plain&name=mtime&value=" + old);
            assertThat(FileModes.portable(stat(volume, key).getPosix())).isEqualTo(FileModes.portable(before));
            save("file-text", volume, key, "text=b");
            PosixFields after = stat(volume, key).getPosix();
            assertThat(FileModes.instant(after.getModified())).isAfter(old.plusSeconds(1));
            assertThat(FileModes.portable(after).toBuilder()
                            .setModified(before.getModified())
                            .build())
                    .isEqualTo(FileModes.portable(before));
        }
    }

    @Test
    void whatOnlyOneStateHasIsRestoredRemovedAndUndone() throws Exception {
        String volume = "edited-past";
        S3Fixture.volume(volume);
        for (String key : List.of("deleted", "gone/a")) {
            succeeded(rest("PUT", "/" + volume + "/files/" + key, "x"));
        }
        succeeded(rest("POST", "/" + volume + "/snapshots", "{\"name\": \"then\"}"));
        for (String path : List.of("deleted", "gone/?recursive=true")) {
            succeeded(rest("DELETE", "/" + volume + "/files/" + path, ""));
        }
        for (String key : List.of("added", "new/a")) {
            succeeded(rest("PUT", "/" + volume + "/files/" + key, "x"));
        }
        assertThat(rest("POST", "/" + volume + "/restore", "{\"from\": \"then\", \"path\": \"added\"}")
                        .statusCode())
                .as("the REST API removes a path only if asked to")
                .isEqualTo(404);

        for (String path : List.of("deleted", "gone/", "added", "new/")) {
            String key = path.endsWith("/") ? path + "a" : path;
            boolean existed = store(volume).stat(key, CallOptions.DEFAULT).isPresent();
            HttpResponse<String> done = succeeded(
                    send(admin, "POST", "restore?volume=" + volume + "&state=then&from=then&only=" + path, ""));
            assertThat(done.body()).contains(existed ? "moorage rm " : "moorage snapshot restore ");
            assertThat(store(volume).stat(key, CallOptions.DEFAULT).isPresent())
                    .as(path)
                    .isEqualTo(!existed);
            succeeded(send(
                    admin,
                    "POST",
                    find(done, "hx-post=\"(restore[^\"]*before-restore[^\"]*)").replace("&amp;", "&"),
                    ""));
            assertThat(store(volume).stat(key, CallOptions.DEFAULT).isPresent())
                    .as(path)
                    .isEqualTo(existed);
        }

        succeeded(rest("PUT", "/" + volume + "/files/gone/b", "x"));
        assertThat(send(admin, "POST", "restore?volume=" + volume + "&from=then&only=gone/", "")
                        .body())
                .contains("1 removed", "moorage snapshot restore ")
                .doesNotContain("moorage rm ");
    }
}
