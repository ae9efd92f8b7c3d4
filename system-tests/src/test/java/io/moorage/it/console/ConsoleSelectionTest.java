package io.moorage.it.console;

import static io.moorage.it.console.ConsoleAccessTest.send;
import static io.moorage.protocol.PercentCoding.encode;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import software.amazon.awssdk.core.sync.RequestBody;

/** Downloading, deleting and restoring the ticked rows of a listing. {@code WayOut} compares what they reveal with the plain reads. */
@NullMarked
@ExtendWith(S3Fixture.class)
class ConsoleSelectionTest {
    private static final String LAST_CHUNK = "\r\n0\r\n\r\n";
    private static final String END_OF_ZIP = "PK\5\6";

    /** Returns the fields that a browser sends after "Select all". */
    private static List<String> boxes(String page) {
        return Pattern.compile("form=\"selection\" name=\"(\\w+)\" value=\"([^\"]*)")
                .matcher(page)
                .results()
                .map(box -> box.group(1) + "=" + encode(box.group(2)))
                .toList();
    }

    private static String selectAll(ConsoleScene scene, String query) throws Exception {
        return query + "&confirm=delete&" + String.join("&", boxes(scene.page("files", query)));
    }

    private static Map<String, String> download(ConsoleScene scene, String form) throws Exception {
        Path file = Files.createTempFile(S3Fixture.directory(), "archive", ".zip");
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(S3Fixture.api() + "/console/selection-download?volume=" + scene.volume))
                .header("Cookie", scene.login.cookie())
                .POST(HttpRequest.BodyPublishers.ofString(form + "&csrf=" + scene.login.csrfToken()))
                .build();
        assertThat(RestClient.HTTP
                        .send(request, HttpResponse.BodyHandlers.ofFile(file))
                        .statusCode())
                .as(Files.readString(file, StandardCharsets.ISO_8859_1))
                .isEqualTo(200);
        Map<String, String> contents = new TreeMap<>();
        try (ZipFile zip = new ZipFile(file.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                contents.put(
                        entry.getName(), new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return contents;
    }

    @Test
    void oddNamesAreDownloadedDeletedAndRestored() throws Exception {
        try (ConsoleScene scene = new ConsoleScene("ticked-odd", "d/", Access.READ_WRITE)) {
            String[] keys = {
                "d/ ", "d/..", "d/<b>\"🦀\" & 100%25 #1?+", "d/a\nb", "d/a\r\nb", "d/a\\b", "d/x?versionId=1"
            };
            scene.enableVersioning();
            scene.put(keys);
            scene.put("d//x", "d/../up", "other");
            String form = selectAll(scene, "path=d/");
            assertThat(download(scene, form).values()).hasSize(keys.length + 2).contains(keys);

            assertThat(scene.post("selection-delete", form, 200))
                    .contains("Deleted 2 folders and 7 files.")
                    .doesNotContain("<b>");
            assertThat(scene.keys()).containsExactly("other");
            assertThat(scene.page("files", "path=d/&deleted=true"))
                    .contains("entry folder deleted")
                    .doesNotContain("<b>");
            assertThat(scene.post("selection-restore", selectAll(scene, "path=d/&deleted=true"), 200))
                    .contains("Restored 9 files.");
            assertThat(download(scene, selectAll(scene, "path=d/")).values())
                    .hasSize(9)
                    .contains(keys);
        }
    }

    @Test
    void aDeletedFolderIsRestoredWithItsEmptyFoldersAndWithoutItsNeighbours() throws Exception {
        try (ConsoleScene scene = new ConsoleScene("ticked-folder", "", Access.READ_WRITE)) {
            scene.enableVersioning();
            scene.post("folder-create", "name=d", 200);
            scene.post("folder-create", "name=d/empty", 200);
            scene.put("d/a", "d/again", "d/deep/b");
            List<String> keys = scene.keys();
            scene.put("d2");
            scene.post("selection-delete", "item=d/&item=d2&confirm=delete", 200);
            scene.put("d/again");
            assertThat(scene.post("selection-restore", "deletedItem=d/", 200)).contains("2 files.", "outcome good");
            assertThat(scene.keys()).isEqualTo(keys);
            scene.post("selection-restore", "deletedItem=absent/", 404);
        }
    }

    @Test
    void anArchiveHasEveryKindOfFileOrIsRefused() throws Exception {
        try (ConsoleScene scene = new ConsoleScene("ticked-kinds", "d/", Access.READ_ONLY)) {
            scene.put("d/a", "d/full/", "other");
            scene.administer("POST", "/storage/volumes/ticked-kinds/snapshots", "{'name': 's'}");
            scene.s3.putObject(
                    b -> b.bucket(scene.volume).key("d/a").serverSideEncryption("AES256"),
                    RequestBody.fromString("sealed"));
            for (String key : List.of("d/empty", "d/folder/")) {
                scene.s3.putObject(b -> b.bucket(scene.volume).key(key), RequestBody.empty());
            }
            assertThat(download(scene, "item=d/"))
                    .isEqualTo(Map.of("d/a", "sealed", "d/empty", "", "d/folder/", "", "d/full/_", "d/full/"));
            assertThat(download(scene, "item=d/folder/")).containsOnlyKeys("d/folder/");
            assertThat(download(scene, "item=d/&state=s"))
                    .containsEntry("d/a", "d/a")
                    .hasSize(2);

            assertThat(scene.post("selection-download", "item=d/&item=other", 403))
                    .contains("may not read this file");
            scene.post("selection-download", "item=d/a&item=d/gone/", 404);
            scene.deny("GetObject", "/d/empty");
            assertThat(scene.post("selection-download", "item=d/", 403))
                    .contains("d/empty")
                    .doesNotContain("sealed");
            scene.post("selection-delete", "item=d/a&confirm=delete", 403);
            assertThat(send(
                                    "POST",
                                    "/console/selection-download",
                                    "volume=ticked-kinds&item=d/a&csrf=x",
                                    "Cookie",
                                    scene.login.cookie())
                            .statusCode())
                    .isEqualTo(403);
        }
    }

    @Test
    void eachRowGetsItsOwnDecision() throws Exception {
        try (ConsoleScene scene = new ConsoleScene("ticked-rights", "d/", Access.READ_WRITE)) {
            scene.enableVersioning();
            scene.put("d/a", "d/b", "d/kept/x", "other");
            scene.deny("DeleteObject", "/d/kept/x");
            for (String bad : List.of(
                    "item=a",
                    "item=&confirm=delete",
                    "confirm=delete",
                    "item=a&state=s&confirm=delete",
                    "item=%25&confirm=delete")) {
                scene.post("selection-delete", "path=d/&" + bad, 400);
            }
            assertThat(scene.post("selection-delete", "item=other&item=d/a&item=d/kept/&item=d/b&confirm=delete", 200))
                    .contains("Deleted 2 of 4 items.", "outcome warn", "'other': ", "'d/kept/': ");
            assertThat(scene.keys()).containsExactly("d/kept/x", "other");

            for (String action : List.of("PutObject", "GetObjectVersion")) {
                scene.deny(action, "/d/a");
                scene.post("selection-restore", "deletedItem=d/a", 403);
            }
            assertThat(scene.post("selection-restore", "deletedItem=d/kept/x", 412))
                    .contains("exists again");
            scene.administer("PATCH", "/storage/volumes/ticked-rights", "{'quota': {'entries': 2}}");
            assertThat(send(scene.login, "POST", "selection-restore?volume=ticked-rights", "deletedItem=d/b")
                            .body())
                    .containsIgnoringCase("quota")
                    .contains("without deleting this file");
            scene.post("selection-delete", "item=d/gone/&confirm=delete", 404);
            assertThat(scene.keys()).containsExactly("d/kept/x", "other");
        }
    }

    @Test
    void actionsWaitForARateLimit() throws Exception {
        try (ConsoleScene scene = new ConsoleScene("ticked-slowly", "", Access.READ_WRITE)) {
            IntStream.range(0, 15).forEach(i -> scene.put("f" + i));
            String form = selectAll(scene, "");
            scene.administer("PATCH", "/storage/volumes/ticked-slowly", "{'rateLimits': {'requestsPerSecond': 10}}");
            assertThat(download(scene, form)).hasSize(15);
            assertThat(scene.post("selection-delete", form, 200)).contains("Deleted 15 files.");
        }
    }

    @Test
    void pagesWithDeletedFilesShowEachKeyOnce() throws Exception {
        try (ConsoleScene scene = new ConsoleScene("ticked-pages", "", Access.READ_WRITE)) {
            scene.enableVersioning();
            List<String> expected = new ArrayList<>();
            for (int i = 100; i < 205; i++) {
                String key = "f" + i;
                scene.put(key);
                if (i % 9 == 0) {
                    scene.s3.deleteObject(b -> b.bucket(scene.volume).key(key));
                }
                expected.add((i % 9 == 0 ? "deletedItem=" : "item=") + key);
            }
            String first = scene.page("files", "deleted=true");
            assertThat(first).contains("deleted=true&amp;after=f199\" rel=\"next\"");
            assertThat(boxes(first + scene.page("files", "deleted=true&after=f199")))
                    .isEqualTo(expected);
        }
    }

    @Test
    void aDownloadThatFailsLateIsNeitherAWholeResponseNorAnArchive() throws Exception {
        try (ConsoleScene scene = new ConsoleScene("ticked-late", "", Access.READ_ONLY)) {
            scene.s3.putObject(b -> b.bucket(scene.volume).key("d/a"), RequestBody.fromBytes(new byte[12 << 20]));
            scene.put("d/b", "d/c");
            List<Socket> slow = new ArrayList<>();
            try (Socket whole = begin(scene);
                    Socket deleted = begin(scene);
                    Socket revoked = begin(scene);
                    Socket denied = begin(scene)) {
                for (int more = 0; more < 8; more++) {
                    slow.add(begin(scene));
                }
                for (Socket socket : slow) {
                    try (socket) {
                        assertThat(tail(socket)).contains(END_OF_ZIP).endsWith(LAST_CHUNK);
                    }
                }
                assertThat(tail(whole)).contains(END_OF_ZIP).endsWith(LAST_CHUNK);
                scene.deny("GetObject", "/d/b");
                assertThat(tail(denied)).doesNotContain(END_OF_ZIP, LAST_CHUNK);
                scene.s3.deleteBucketPolicy(b -> b.bucket(scene.volume));
                scene.s3.deleteObject(b -> b.bucket(scene.volume).key("d/c"));
                assertThat(tail(deleted)).doesNotContain(END_OF_ZIP, LAST_CHUNK);
                scene.put("d/c");
                S3Fixture.users().delete(scene.volume);
                assertThat(tail(revoked)).doesNotContain(END_OF_ZIP, LAST_CHUNK);
            }
        }
    }

    /** Asks as nginx does, and stops reading within the first file, which is larger than the buffers of the sockets. */
    private static Socket begin(ConsoleScene scene) throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(128 << 10);
        socket.setSoTimeout(60_000);
        socket.connect(
                new InetSocketAddress(S3Fixture.api().getHost(), S3Fixture.api().getPort()));
        String head = String.join(
                "\r\n",
                "POST /console/selection-download?item=d/&volume=" + scene.volume + " HTTP/1.1",
                "Host: " + S3Fixture.api().getAuthority(),
                "Cookie: " + scene.login.cookie(),
                "X-CSRF-Token: " + scene.login.csrfToken(),
                "Content-Length: 0",
                "Connection: close",
                "\r\n");
        socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
        assertThat(new String(socket.getInputStream().readNBytes(2000), StandardCharsets.ISO_8859_1))
                .startsWith("HTTP/1.1 200")
                .contains("Transfer-Encoding: chunked");
        return socket;
    }

    private static String tail(Socket socket) throws IOException {
        byte[] all = socket.getInputStream().readAllBytes();
        return new String(all, all.length - 100, 100, StandardCharsets.ISO_8859_1);
    }
}
