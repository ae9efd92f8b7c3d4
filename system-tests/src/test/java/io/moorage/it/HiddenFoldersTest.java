package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.it.console.ConsoleAccessTest;
import io.moorage.it.console.ConsoleAccessTest.Login;
import io.moorage.it.s3.S3Clients;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.services.s3.S3Client;

/** Commands and pages for a user from whom a policy hides a folder, or whom only a policy admits. */
@NullMarked
@ExtendWith(S3Fixture.class)
class HiddenFoldersTest {
    private static final AtomicInteger COUNT = new AtomicInteger();

    private final String volume = "hidden-" + COUNT.incrementAndGet();
    private final String user = volume;
    private final String url = S3Fixture.api().toString();
    private final Path home;
    private final CommandPlaces admin;

    HiddenFoldersTest(@TempDir Path home) throws Exception {
        this.home = home;
        admin = new CommandPlaces(Files.createDirectory(home.resolve("admin")), url);
        S3Fixture.volume(volume);
    }

    @AfterEach
    void close() {
        admin.close();
        S3Fixture.users().delete(user);
    }

    private AccessKey addUser(String grantedVolume) {
        return S3Fixture.users()
                .add(
                        user,
                        ClusterRole.NONE,
                        List.of(new AccessGrant(grantedVolume, "", AccessGrant.Access.READ_WRITE)),
                        List.of());
    }

    private String statement(String effect, String action, String resource, String condition) {
        return "{'Effect': '%s', 'Principal': {'AWS': '%s'}, 'Action': 's3:%s', 'Resource': 'arn:aws:s3:::%s', 'Condition': {%s}}"
                .formatted(effect, user, action, volume + resource, condition);
    }

    private void setPolicy(String... statements) {
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.putBucketPolicy(put -> put.bucket(volume)
                    .policy(("{'Statement': [" + String.join(", ", statements) + "]}").replace('\'', '"')));
        }
    }

    @Test
    void onlyLsLeavesAFolderOut() throws Exception {
        String team = volume + ":team/";
        admin.write(team + "hr/pay", "secret");
        admin.write(team + "menu", "soup");
        admin.write(home + "/mirror/hr/pay", "an earlier copy");
        admin.write(home + "/new/menu", "soup");
        S3Fixture.volume(volume + "-other");
        Map<String, String> stored = admin.read(team);
        try (CommandPlaces member = new CommandPlaces(home, url, addUser(volume + "*"))) {
            setPolicy(statement("Deny", "*", "/team/hr/*", ""));
            for (String directory : List.of(team, volume + ":team")) {
                assertThat(member.expect(0, "ls", directory))
                        .contains("menu", "not shown")
                        .doesNotContain("hr");
            }
            for (List<String> command : List.of(
                    List.of("ls", team + "hr/"),
                    List.of("ls", "-R", team),
                    List.of("du", team),
                    List.of("get", "-r", team, home + "/fetched"),
                    List.of("sync", "--delete", team, home + "/mirror/"),
                    List.of("sync", "--delete", home + "/new/", team),
                    List.of("cp", "-r", team, volume + "-other:copied/"),
                    List.of("mv", team, volume + ":renamed/"),
                    List.of("rm", "-rf", team))) {
                CommandPlaces.Said said = member.run(command);
                assertThat(said.exitCode()).as(said.text()).isNotZero();
                assertThat(said.text()).contains("is denied").doesNotContain("pay");
            }
        }
        assertThat(admin.read(team)).isEqualTo(stored);
        assertThat(admin.read(home + "/mirror/")).containsEntry("hr/pay", "an earlier copy");
        assertThat(admin.expect(4, "can", user, "read", volume + ":team")).contains("partly: reading " + team + "hr/*");
    }

    @Test
    void manyDeniedNamesAreSkippedAtOnceOrRefused() throws Exception {
        String path = "/storage/volumes/" + volume;
        for (int batch = 0; batch < 40; batch++) {
            String files = IntStream.range(batch * 256, (batch + 1) * 256)
                    .mapToObj(i -> "{\"key\": \"big/log-" + i + ".key\", \"content\": \"\"}")
                    .collect(Collectors.joining(", "));
            RestClient.assertStatus(
                    new RestClient(url).send("POST", path + "/batch", "{\"files\": [" + files + "]}"), 200);
        }
        admin.write(volume + ":big/visible", "x");
        AccessKey key = addUser(volume);
        RestClient member = new RestClient(url, TestUsers.basic(key));
        String listing = path + "/files?omitDenied=true&limit=10&prefix=";
        enableVersioning();

        setPolicy(statement("Deny", "*", "/big/*", ""));
        assertThat(RestClient.text(member.send("GET", listing, null)))
                .contains("\"omitted\":true", "\"truncated\":false")
                .doesNotContain("big");
        setPolicy(statement("Deny", "*", "/big/log-*", ""));
        assertThat(RestClient.text(member.send("GET", listing + "big/", null)))
                .contains("big/visible", "\"truncated\":false")
                .doesNotContain("log-");
        assertThat(page(ConsoleAccessTest.signIn(key), "GET", "files", "big/&deleted=true", "")
                        .body())
                .contains("big/visible")
                .doesNotContain("log-");
        setPolicy(statement("Deny", "*", "/*.key", ""));
        assertThat(RestClient.text(member.send("GET", listing + "big/", null)))
                .contains("list a longer prefix")
                .doesNotContain("log-");
        RestClient.assertStatus(member.send("GET", listing + "&recursive=true", null), 400);
    }

    private void enableVersioning() {
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.putBucketVersioning(put -> put.bucket(volume).versioningConfiguration(state -> state.status("Enabled")));
        }
    }

    @Test
    void noAnswerAboutVersionsNamesADeniedFile() throws Exception {
        enableVersioning();
        String path = "/storage/volumes/" + volume;
        for (String file : List.of("team/hr/pay", "team/open/menu")) {
            admin.write(volume + ":" + file, "x");
            new RestClient(url).send("DELETE", path + "/files/" + file, null);
        }
        AccessKey key = S3Fixture.users()
                .add(user, ClusterRole.NONE, List.of(new AccessGrant(volume, "", AccessGrant.Access.ADMIN)), List.of());
        Login login = ConsoleAccessTest.signIn(key);
        RestClient member = new RestClient(url, TestUsers.basic(key));
        RestClient.assertStatus(member.send("GET", path + "/unlocked", null), 200);
        setPolicy(statement("Deny", "*", "/team/hr/*", ""));

        RestClient.assertStatus(member.send("GET", path + "/unlocked", null), 403);
        assertThat(page(login, "POST", "selection-restore", "", "deletedItem=team/")
                        .body())
                .contains("nothing was restored")
                .doesNotContain("hr/pay");
        assertThat(page(login, "POST", "selection-restore", "team/", "deletedItem=open/")
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void aDenyOfTheRootsListingHoldsForAGrant() throws Exception {
        admin.write(volume + ":team/menu", "soup");
        RestClient member = new RestClient(url, TestUsers.basic(addUser(volume)));
        String listing = "/storage/volumes/" + volume + "/files?prefix=";
        setPolicy(statement("Deny", "ListBucket", "", "'StringEquals': {'s3:prefix': ''}"));

        RestClient.assertStatus(member.send("GET", listing, null), 403);
        RestClient.assertStatus(member.send("GET", listing + "&recursive=true", null), 403);
        RestClient.assertStatus(member.send("GET", listing + "team/", null), 200);
    }

    @Test
    void homeByPolicyWorksWithoutAGrant() throws Exception {
        String own = user + "/";
        admin.write(volume + ":" + own + "letters/invoice", "mine");
        admin.write(volume + ":ann/diary", "hers");
        AccessKey key = addUser("absent");
        Login login = ConsoleAccessTest.signIn(key);
        setPolicy(
                statement("Allow", "ListBucket", "", "'StringLike': {'s3:prefix': '${aws:username}/*'}"),
                statement("Allow", "*", "/${aws:username}/*", ""));

        assertThat(ConsoleAccessTest.send(login, "GET", "files", "").headers().firstValue("Location"))
                .contains("files?volume=" + volume);
        assertThat(page(login, "GET", "files", "", "").body())
                .contains("path=" + own)
                .doesNotContain("ann/", "Upload files");
        assertThat(page(login, "GET", "files", own, "").body())
                .contains("letters/", "Upload files")
                .doesNotContain("Earlier states", "Delete folder");
        assertThat(List.of(
                        page(login, "GET", "file", own + "letters/invoice", ""),
                        page(login, "PUT", "upload", own + "note", "text"),
                        page(login, "POST", "folder-create", own, "name=photos"),
                        page(login, "POST", "rename", own + "note", "to=" + own + "memo"),
                        page(login, "POST", "selection-download", own, "item=letters/"),
                        page(login, "POST", "delete", own + "memo", "confirm=memo")))
                .allSatisfy(answer -> assertThat(answer.statusCode())
                        .as(answer + answer.body())
                        .isEqualTo(200));
        assertThat(List.of(
                        page(login, "GET", "files", "ann/", ""),
                        page(login, "GET", "file", "ann/diary", ""),
                        page(login, "GET", "files", own + "&state=-1s", ""),
                        page(login, "GET", "time", own, "")))
                .allSatisfy(answer -> assertThat(answer.statusCode())
                        .as(answer + answer.body())
                        .isEqualTo(403));

        try (CommandPlaces member = new CommandPlaces(home, url, key)) {
            assertThat(member.expect(0, "ls", volume + ":" + user)).contains("letters/", "photos/");
            member.expect(0, "get", "-r", volume + ":" + own, home + "/fetched/");
        }
        assertThat(admin.read(home + "/fetched/")).containsValue("mine");
    }

    @Test
    void listingByPolicyShowsNoMoreThanS3() throws Exception {
        String files = "/storage/volumes/" + volume + "/files";
        new RestClient(url).send("PUT", files + "/pay", "x", "Content-Type", "text/csv", "X-Moorage-Meta-Note", "late");
        RestClient member = new RestClient(url, TestUsers.basic(addUser("absent")));
        setPolicy(statement("Allow", "ListBucket", "", ""));
        assertThat(RestClient.text(member.send("GET", files + "?recursive=true&contents=true", null)))
                .contains("pay")
                .doesNotContain("text/csv", "late", "\"content\"");
        for (String target : List.of(files + "?asOf=1", "/changes/" + volume + "?keysOnly=true")) {
            RestClient.assertStatus(member.send("GET", target, null), 403);
        }
    }

    private HttpResponse<String> page(Login login, String method, String route, String path, String form)
            throws Exception {
        return ConsoleAccessTest.send(login, method, route + "?volume=" + volume + "&path=" + path, form);
    }
}
