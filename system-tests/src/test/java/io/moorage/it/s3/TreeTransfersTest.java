package io.moorage.it.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.admin.lifecycle.ObjectRecords;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.SiteTypes.Site;
import io.moorage.crds.SiteTypes.SiteType;
import io.moorage.crds.StorageClusterSpecBuilder;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.mounts.MountCalls;
import io.moorage.mount.linux.PosixAcls;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CopyObjectRequest;
import software.amazon.awssdk.services.s3.model.Tag;

/** Runs {@code put -r} and {@code get -r} against a cluster. */
@ExtendWith(S3Fixture.class)
class TreeTransfersTest {
    @TempDir
    Path directory;

    private URI api = S3Fixture.api();

    @Test
    void directoriesKeepTheirModesAndTimes() throws Exception {
        S3Fixture.volume("tree-modes");
        Path source = directory.resolve("source");
        Map<String, Integer> modes = Map.of("", 0750, "private", 0700, "read-only", 0555, "read-only/empty", 03775);
        Files.createDirectories(source.resolve("read-only/empty"));
        Files.createDirectories(source.resolve("private"));
        Files.writeString(source.resolve("private/a"), "a");
        Files.setAttribute(Files.writeString(source.resolve("read-only/b"), "b"), "unix:mode", 0400);
        for (Map.Entry<String, Integer> each : modes.entrySet()) {
            Path path = source.resolve(each.getKey());
            Files.setLastModifiedTime(
                    path, FileTime.from(Instant.ofEpochSecond(1_000_000L * each.getValue(), 123_456_000)));
            Files.setAttribute(path, "unix:mode", each.getValue());
        }
        moorage(0, "put", "-r", source.toString(), "tree-modes:");
        Path copy = directory.resolve("copy");
        for (int i = 0; i < 2; i++) {
            moorage(0, "get", "-r", "tree-modes:source", copy.toString());
            assertThat(describe(copy)).isEqualTo(describe(source));
        }
    }

    @Test
    void mountableVolumesKeepLinksAndTheFieldsThatMountsSee() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-fields");
        moorage(0, "volume", "set", "tree-fields", "--mountable");
        new TestTree(S3Fixture.client(), volume).withSamples();
        Path copy = directory.resolve("copy");
        assertThat(moorage(0, "get", "-r", "tree-fields:d", copy.toString())).contains("fifo", "left out");
        assertThat(Files.readSymbolicLink(copy.resolve("link"))).hasToString("../elsewhere");
        assertThat(Files.getAttribute(copy.resolve("sparse"), "unix:mode")).isEqualTo(FileModes.REGULAR | 0600);

        moorage(0, "put", "-r", copy.toString(), "tree-fields:");
        for (String name : List.of("", "empty/", "link", "sparse")) {
            PosixFields fields = volume.stat("copy/" + name, CallOptions.DEFAULT)
                    .orElseThrow()
                    .getPosix();
            assertThat(fields.getMode())
                    .as(name)
                    .isEqualTo(volume.stat("d/" + name, CallOptions.DEFAULT)
                            .orElseThrow()
                            .getPosix()
                            .getMode());
            assertThat(FileModes.instant(fields.getModified()))
                    .as(name)
                    .isCloseTo(TestTree.TIME, within(1, ChronoUnit.MICROS));
        }
        assertThat(TestFiles.get(volume, "copy/link", CallOptions.DEFAULT))
                .asString(UTF_8)
                .isEqualTo("../elsewhere");
    }

    @Test
    void keysWithoutAPathOfTheirOwnAreReportedAndCanBeFetchedAsAdvised() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-names");
        List<String> leftOut = List.of("/ok.txt", "a/b", "d//e", "x/../ok.txt", "x/./y", "n".repeat(256));
        for (String key : Stream.concat(leftOut.stream(), Stream.of("a", "d/e", "ok.txt", "x/y"))
                .toList()) {
            byte[] content = key.getBytes(UTF_8);
            volume.put(
                    new PutOptions(key, "", List.of(), Precondition.getDefaultInstance(), List::of),
                    new ByteArrayInputStream(content),
                    content.length,
                    CallOptions.DEFAULT);
        }
        Path copy = directory.resolve("copy");
        String said = moorage(1, "get", "-r", "tree-names:", copy.toString());
        assertThat(said).contains("fetched 4 files", "6 FAILED");
        assertThat(describe(copy)).containsOnlyKeys("", "a", "d", "d/e", "ok.txt", "x", "x/y");
        assertThat(copy.resolve("ok.txt")).hasContent("ok.txt");

        List<String> advice =
                said.lines().filter(line -> line.contains("left out")).toList();
        assertThat(advice).hasSameSizeAs(leftOut);
        for (String line : advice) {
            String place = line.substring(line.lastIndexOf(" '") + 2, line.lastIndexOf('\''));
            Path other = directory.resolve("other-" + advice.indexOf(line));
            moorage(0, "get", "-r", place, other.toString());
            try (Stream<Path> files = Files.walk(other)) {
                assertThat(Files.readString(
                                files.filter(Files::isRegularFile).findAny().orElseThrow()))
                        .isIn(leftOut);
            }
        }
        assertThat(moorage(2, "get", "-r", "tree-names:x/../", copy + "/")).contains("can be named '..'");
        assertThat(directory.resolve("ok.txt")).doesNotExist();
    }

    @Test
    void smallFilesTravelInBatches() throws Exception {
        S3Fixture.volume("tree-batches");
        Path source = smallFiles(300);
        Files.write(source.resolve("0/large"), TestFiles.content(65_537));
        Path copy = directory.resolve("copy");
        try (Proxy proxy = new Proxy(false)) {
            assertThat(moorage(0, "put", "-r", source.toString(), "tree-batches:"))
                    .contains("stored 301 files");
            assertThat(moorage(0, "get", "-r", "tree-batches:source", copy.toString()))
                    .contains("fetched 301 files");
            assertThat(proxy.requests).hasSizeLessThan(15);
        }
        assertSameTree(copy, source);

        Files.writeString(source.resolve("0/0"), "changed");
        Files.writeString(source.resolve("1/new"), "new");
        try (Proxy proxy = new Proxy(false)) {
            assertThat(moorage(0, "put", "-r", "--skip-existing", source.toString(), "tree-batches:"))
                    .contains("stored 2 files,", "300 were there already");
            assertThat(proxy.requests).hasSizeLessThan(25);
        }
        assertThat(moorage(0, "get", "-r", "--skip-existing", "tree-batches:source", copy.toString()))
                .contains("fetched 2 files,", "300 were there already");
        assertSameTree(copy, source);
    }

    @Test
    void onlyAPureAppendIsStoredAsTheFormerPrefix() throws Exception {
        S3Fixture.volume("tree-growing");
        Path log = Files.createDirectory(directory.resolve("source")).resolve("log");
        Path copy = directory.resolve("copy");
        for (boolean changesInPlace : List.of(false, true)) {
            Files.writeString(log, "a".repeat(100_000));
            AtomicBoolean isFirst = new AtomicBoolean(true);
            try (Proxy proxy = new Proxy(false)) {
                proxy.hook = request -> {
                    if (request.matches("PUT .*/log") && isFirst.getAndSet(false)) {
                        Files.writeString(log, "more", StandardOpenOption.APPEND);
                        Files.writeString(log, changesInPlace ? "b" : "", StandardOpenOption.WRITE);
                    }
                };
                String said = moorage(0, "put", "-r", directory + "/source", "tree-growing:");
                assertThat(said.contains("log grew during the upload, so only its first 100000 bytes"))
                        .as(said)
                        .isEqualTo(!changesInPlace);
            }
            assertThat(isFirst).isFalse();
            moorage(0, "get", "tree-growing:source/log", copy.toString());
            assertThat(copy).hasContent(changesInPlace ? Files.readString(log) : "a".repeat(100_000));
        }
    }

    @Test
    void aLinkThatAppearsAfterThePlanIsNotFollowed() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-swapped");
        Path source = Files.createDirectories(directory.resolve("source"));
        Path secrets = Files.createDirectory(directory.resolve("secrets"));
        Files.writeString(secrets.resolve("a"), "secret");
        Files.writeString(source.resolve("a"), "public");
        Files.writeString(Files.createDirectory(source.resolve("d")).resolve("a"), "public");
        try (Proxy proxy = new Proxy(false)) {
            proxy.hook = request -> {
                if (request.endsWith("/batch") && !Files.isSymbolicLink(source.resolve("a"))) {
                    for (String name : List.of("a", "d")) {
                        Files.move(source.resolve(name), directory.resolve(name));
                        Files.createSymbolicLink(
                                source.resolve(name), name.equals("d") ? secrets : secrets.resolve("a"));
                    }
                }
            };
            assertThat(moorage(1, "put", "-r", source.toString(), "tree-swapped:"))
                    .contains("replaced by a symbolic link");
        }
        assertThat(volume.stat("source/a", CallOptions.DEFAULT)).isEmpty();
        assertThat(volume.stat("source/d/a", CallOptions.DEFAULT)).isEmpty();
    }

    @Test
    void vanishedFilesAreLeftOutButAVanishedSourceDeletesNothing() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-vanishing");
        Path source = smallFiles(4);
        Files.write(source.resolve("large"), TestFiles.content(100_000));
        try (Proxy proxy = new Proxy(false)) {
            proxy.hook = request -> {
                if (request.endsWith("/batch") && Files.deleteIfExists(source.resolve("large"))) {
                    for (String name : List.of("0/0", "1/1", "1", "2/2")) {
                        Files.delete(source.resolve(name));
                    }
                    Files.createFile(source.resolve("1"));
                    Files.createDirectory(source.resolve("2/2"));
                }
            };
            assertThat(moorage(0, "put", "-r", source + "/.", "tree-vanishing:"))
                    .contains("stored 1 file,", "large has vanished", "0/0 has", "1/1 has", "2/2 has");
        }
        moorage(0, "sync", "--delete", source.toString(), "tree-vanishing:");
        Files.move(source.resolve("3/3"), source.resolve("3/renamed"));
        try (Proxy proxy = new Proxy(false)) {
            proxy.hook = request -> {
                if (request.endsWith("/batch") && Files.exists(source.resolve("3"))) {
                    Files.move(source, directory.resolve("unmounted"));
                    Files.createDirectory(source);
                }
            };
            assertThat(moorage(1, "sync", "--delete", source.toString(), "tree-vanishing:"))
                    .contains("nothing was deleted");
        }
        assertThat(volume.stat("3/3", CallOptions.DEFAULT)).isPresent();
    }

    @Test
    void filesThatVanishFromAVolumeAreLeftOut() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-living");
        S3Fixture.volume("tree-mirror");
        for (String target : List.of(directory + "/copy", "tree-mirror:", "tree-living:copy")) {
            for (String key : List.of("d/gone", "d/kept")) {
                TestFiles.put(volume, key, TestFiles.content(100_000), CallOptions.DEFAULT);
            }
            try (Proxy proxy = new Proxy(false)) {
                proxy.hook = request -> {
                    if (request.matches("(GET|POST) [^?]*/gone.*")) {
                        volume.delete("d/gone", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
                    }
                };
                assertThat(moorage(0, "sync", "tree-living:d", target)).contains("copied 1 file,", "gone has vanished");
            }
        }
    }

    @Test
    void aSourceThatVanishesFromAVolumeDeletesNothing() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-moved");
        Path former = Files.createFile(
                Files.createDirectory(directory.resolve("copy")).resolve("former-name"));
        // The source vanishes before its file is read, or at the end of its listing.
        for (String moment : List.of("GET [^?]*/d/file.*", "GET .*limit=1(&.*)?")) {
            TestFiles.put(volume, "d/file", TestFiles.content(100_000), CallOptions.DEFAULT);
            try (Proxy proxy = new Proxy(false)) {
                AtomicBoolean isListed = new AtomicBoolean();
                AtomicBoolean isGone = new AtomicBoolean();
                proxy.hook = request -> {
                    if (request.contains("limit=1000")) {
                        isListed.set(true);
                    } else if (isListed.get() && request.matches(moment) && !isGone.getAndSet(true)) {
                        volume.delete("d/file", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
                    }
                };
                assertThat(moorage(1, "sync", "--delete", "tree-moved:d", directory + "/copy"))
                        .contains("all of tree-moved:d/ has vanished");
            }
            assertThat(former).exists();
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aReplacedFileGainsNoAclAndGetsItsStoredGroup() throws Exception {
        S3Fixture.volume("tree-default-acl");
        moorage(0, "volume", "set", "tree-default-acl", "--mountable");
        Path file = Files.writeString(
                Files.createDirectory(directory.resolve("shared")).resolve("file"), "a");
        Files.setAttribute(file, "unix:mode", 0640);
        moorage(0, "put", "-r", directory + "/shared/.", "tree-default-acl:");
        setAcl(file.getParent(), "default", "777770");
        moorage(0, "get", "-r", "tree-default-acl:", directory + "/shared");
        assertThat(PosixAcls.safeBits(file)).isEmpty();
        assertThat(Files.getAttribute(file, "unix:mode")).isEqualTo(FileModes.REGULAR | 0640);

        assumeTrue(Files.getAttribute(file, "unix:uid").equals(0), "only root may choose any group");
        Object group = Files.getAttribute(file, "unix:gid");
        Files.setAttribute(file, "unix:gid", 4321);
        setAcl(file, "access", "664040");
        moorage(0, "get", "-r", "tree-default-acl:", directory + "/shared");
        assertThat(PosixAcls.safeBits(file)).isPresent();
        assertThat(Files.getAttribute(file, "unix:gid")).isEqualTo(group);
    }

    @Test
    void downloadsWithoutAModeExposeNothing() throws Exception {
        S3Fixture.volume("tree-private");
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.putObject(request -> request.bucket("tree-private").key("token"), RequestBody.fromString("secret"));
        }
        Path local = Files.createDirectory(directory.resolve("local"));
        Path token = Files.setAttribute(Files.writeString(local.resolve("token"), "old"), "unix:mode", 0600);
        List<Object> temporaryModes = new CopyOnWriteArrayList<>();
        try (Proxy proxy = new Proxy(false)) {
            proxy.hook = request -> {
                try (DirectoryStream<Path> parts = Files.newDirectoryStream(local, "*.part")) {
                    for (Path part : parts) {
                        temporaryModes.add(Files.getAttribute(part, "unix:mode"));
                    }
                }
            };
            moorage(0, "get", "tree-private:token", token.toString());
            moorage(0, "get", "tree-private:token", local + "/new");
        }
        assertThat(temporaryModes).containsOnly(FileModes.REGULAR | 0600);
        assertThat(Files.getAttribute(token, "unix:mode")).isEqualTo(FileModes.REGULAR | 0600);
        assertThat(Files.getPosixFilePermissions(local.resolve("new")))
                .isEqualTo(Files.getPosixFilePermissions(Files.createFile(local.resolve("usual"))));
    }

    /** Each ACL has the rights of the owner, a named user, the group, a named group, the mask and the others. */
    @ParameterizedTest
    @CsvSource({"660060, 600", "604444, 600", "664044, 640", "664464, 644", "666644, 644", "777751, 751"})
    @EnabledOnOs(OS.LINUX)
    void aFileWithAnAclNeverComesBackMoreOpen(String acl, String safeMode) throws Exception {
        String volume = "tree-acl-" + acl;
        S3Fixture.volume(volume);
        Path source = Files.createDirectory(directory.resolve("source"));
        Path small = Files.write(source.resolve("small"), TestFiles.content(10));
        Files.write(source.resolve("large"), TestFiles.content(100_000));
        Files.createDirectory(source.resolve("d"));
        List<String> names = List.of("small", "large", "d");
        // The first copies have the mask as the rights of the group, as earlier releases stored them.
        for (String name : names) {
            Files.setAttribute(
                    source.resolve(name), "unix:mode", Integer.parseInt("" + acl.charAt(0) + acl.substring(4), 8));
        }
        moorage(0, "sync", source.toString(), volume + ":");
        for (String name : names) {
            setAcl(source.resolve(name), "access", acl);
        }
        OptionalInt before = PosixAcls.safeBits(small);
        moorage(0, "get", volume + ":small", small.toString());
        assertThat(PosixAcls.safeBits(small)).isPresent().isEqualTo(before);

        moorage(0, "sync", source.toString(), volume + ":");
        assertThat(moorage(0, "sync", "--dry-run", source.toString(), volume + ":"))
                .contains("found 0 changes");
        assertThat(moorage(0, "put", small.toString(), volume + ":single")).contains("ACLs were not carried");
        Path copy = directory.resolve("copy");
        moorage(0, "get", "-r", volume + ":", copy.toString());
        for (String name : List.of("small", "large", "d", "single")) {
            assertThat(Integer.toOctalString((int) Files.getAttribute(copy.resolve(name), "unix:mode") & 0777))
                    .as(name)
                    .isEqualTo(safeMode);
        }
    }

    private static void setAcl(Path file, String kind, String rights) throws Exception {
        String script = """
                import os, struct, sys
                entries = zip([1, 2, 4, 8, 16, 32], map(int, sys.argv[2]))
                acl = b"".join(struct.pack("<HHi", tag, bits, 1234 if tag in (2, 8) else -1) for tag, bits in entries)
                os.setxattr(sys.argv[1], "system.posix_acl_" + sys.argv[3], struct.pack("<I", 2) + acl)
                """;
        assumeTrue(
                new ProcessBuilder("python3", "-c", script, file.toString(), rights, kind)
                                .start()
                                .waitFor()
                        == 0,
                "the file system has no ACLs");
    }

    @Test
    void aCopyInheritsNoEncryptionThatKeepsItOutOfAReplicaBucket() throws Exception {
        S3Fixture.volume("tree-secret");
        VolumeStore export = S3Fixture.volume("tree-export");
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.putObject(
                    put -> put.bucket("tree-secret").key("a").serverSideEncryption("AES256"),
                    RequestBody.fromString("a"));
            s3.putObject(put -> put.bucket("tree-secret").key("plain"), RequestBody.fromString("b"));
            Consumer<CopyObjectRequest.Builder> copy = request -> request.sourceBucket("tree-secret")
                    .sourceKey("a")
                    .destinationBucket("tree-export")
                    .destinationKey("a");
            declareSites(SiteType.S3);
            S3Fixture.resource("tree-export")
                    .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\":{\"replicateTo\":{\"site\":\"far\"}}}");
            await().ignoreExceptions().until(() -> s3.getBucketReplication(get -> get.bucket("tree-export")) != null);

            String remedy = "allow-unencrypted-copy";
            assertThatThrownBy(() -> s3.copyObject(copy)).hasMessageContainingAll("spec.replicateTo", "far", remedy);
            String id = s3.createMultipartUpload(
                            create -> create.bucket("tree-export").key("a"))
                    .uploadId();
            assertThatThrownBy(() -> s3.uploadPartCopy(part -> part.sourceBucket("tree-secret")
                            .sourceKey("a")
                            .destinationBucket("tree-export")
                            .destinationKey("a")
                            .uploadId(id)
                            .partNumber(1)))
                    .hasMessageContaining(remedy);
            assertThat(moorage(2, "sync", "tree-secret:", "tree-export:")).contains(remedy);
            assertThat(export.stat("a", CallOptions.DEFAULT)).isEmpty();
            moorage(0, "cp", "tree-secret:plain", "tree-export:other");

            // An encryption that was asked for is obeyed, and its object can be copied within the volume.
            s3.copyObject(copy.andThen(request -> request.serverSideEncryption("AES256")));
            s3.copyObject(
                    copy.andThen(request -> request.sourceBucket("tree-export").destinationKey("b")));

            // A standby gets encrypted objects.
            declareSites(SiteType.MOORAGE);
            await().ignoreExceptions().until(() -> s3.copyObject(copy) != null);
            moorage(0, "sync", "tree-secret:", "tree-export:");
        } finally {
            declareSites();
        }
    }

    private static void declareSites(SiteType... types) {
        List<Site> sites = Stream.of(types)
                .map(type -> new Site("far", type, S3Fixture.endpoint().toString(), null, new Reference("far"), null))
                .toList();
        S3Fixture.cluster().edit(cluster -> {
            cluster.setSpec(StorageClusterSpecBuilder.builder(cluster.getSpec())
                    .sites(sites)
                    .build());
            return cluster;
        });
    }

    @Test
    void aCopyKeepsItsEncryptionAndSaysThatItLacksOverlongTags() throws Exception {
        S3Fixture.volume("tree-sealed");
        S3Fixture.volume("tree-open");
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.putObject(
                    put -> put.bucket("tree-sealed").key("a").serverSideEncryption("AES256"),
                    RequestBody.fromString("secret"));
            List<Tag> tags = IntStream.range(0, 10)
                    .mapToObj(i -> Tag.builder()
                            .key("k" + i)
                            .value("\u6f22".repeat(170))
                            .build())
                    .toList();
            s3.putObjectTagging(put -> put.bucket("tree-sealed").key("a").tagging(set -> set.tagSet(tags)));
        }
        assertThat(moorage(0, "sync", "tree-sealed:", "tree-open:")).contains("they are too long");
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            assertThat(s3.headObject(head -> head.bucket("tree-open").key("a")).serverSideEncryptionAsString())
                    .isEqualTo("AES256");
        }
    }

    @Test
    void syncKeepsTagsThatOnlyTheTargetHas() throws Exception {
        S3Fixture.volume("tree-untagged");
        VolumeStore target = S3Fixture.volume("tree-tagged");
        moorage(0, "put", "-", "tree-untagged:a");
        moorage(0, "sync", "tree-untagged:", "tree-tagged:");
        try (S3Client s3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build()) {
            s3.putObjectTagging(request -> request.bucket("tree-tagged")
                    .key("a")
                    .tagging(tags ->
                            tags.tagSet(Tag.builder().key("keep").value("yes").build())));
        }
        moorage(0, "sync", "--delete", "tree-untagged:", "tree-tagged:");
        assertThat(ObjectRecords.tags(target.stat("a", CallOptions.DEFAULT).orElseThrow()))
                .containsEntry("keep", "yes");
    }

    @Test
    void getListsContentsForAFewFilesAndNeedsNoMajority() throws Exception {
        S3Fixture.volume("tree-few");
        Path source = smallFiles(200);
        moorage(0, "put", "-r", source.toString(), "tree-few:");
        Path copy = directory.resolve("copy");
        try (Proxy proxy = new Proxy(false)) {
            assertThat(moorage(0, "get", "-r", "--exclude=/[1-9]/", "tree-few:source", copy.toString()))
                    .contains("fetched 20 files");
            assertThat(proxy.requests).hasSizeLessThan(10);
            assertThat(proxy.strongRequests).isEmpty();
            moorage(0, "sync", "--dry-run", "tree-few:source", copy.toString());
            assertThat(proxy.strongRequests).isNotEmpty();
        }
        Path link = Files.createSymbolicLink(directory.resolve("link"), copy);
        assertThat(moorage(0, "get", "-r", "--dry-run", "tree-few:source", link.toString()))
                .contains("would write " + link + "/1/1\n");
    }

    @Test
    void aSingleGetOntoAFullDiskEndsWithItsOwnStatus() throws Exception {
        assumeTrue(Files.exists(Path.of("/dev/full")));
        TestFiles.put(S3Fixture.volume("tree-full"), "a", TestFiles.content(10), CallOptions.DEFAULT);
        assertThat(moorage(ExitCode.NO_SPACE.number(), "get", "tree-full:a", "/dev/full"))
                .contains("make room");
    }

    @Test
    void aFailedDeletionDoesNotStopTheOthers() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-deletions");
        for (String key : List.of("a", "b", "c")) {
            TestFiles.put(volume, key, TestFiles.content(1), CallOptions.DEFAULT);
        }
        try (Proxy proxy = new Proxy(false)) {
            proxy.hook = request -> {
                if (request.matches("DELETE .*/a")) {
                    TestFiles.put(volume, "a", TestFiles.content(2), CallOptions.DEFAULT);
                }
            };
            assertThat(moorage(
                            ExitCode.CONFLICT.number(),
                            "sync",
                            "--delete",
                            "--jobs=1",
                            smallFiles(1).toString(),
                            "tree-deletions:"))
                    .contains("2 deleted", "1 FAILED");
        }
        assertThat(Stream.of("a", "b", "c")
                        .filter(key -> volume.stat(key, CallOptions.DEFAULT).isPresent()))
                .containsExactly("a");
    }

    @Test
    void putReadsALargeDirectoryInParts() throws Exception {
        S3Fixture.volume("tree-flat");
        Path source = Files.createDirectory(directory.resolve("source"));
        for (int i = 0; i < 10_050; i++) {
            Files.createFile(source.resolve("" + i));
        }
        assertThat(moorage(0, "put", "-r", "--dry-run", source + "/.", "tree-flat:")
                        .lines()
                        .filter(line -> line.startsWith("would write"))
                        .toList())
                .hasSize(10_050)
                .doesNotHaveDuplicates();
    }

    @Test
    void serversWithoutBatchesGetSingleCalls() throws Exception {
        S3Fixture.volume("tree-former");
        Path source = smallFiles(12);
        Path copy = directory.resolve("copy");
        try (Proxy proxy = new Proxy(true)) {
            moorage(0, "put", "-r", source.toString(), "tree-former:");
            moorage(0, "get", "-r", "tree-former:source", copy.toString());
            assertThat(proxy.requests).containsOnlyOnce("POST /storage/volumes/tree-former/batch");
        }
        assertSameTree(copy, source);
    }

    @Test
    void aRefusedFileDoesNotStopItsBatch() throws Exception {
        S3Fixture.volume("tree-refused");
        Path source = smallFiles(3);
        Files.writeString(source.resolve("a\tb"), "");
        assertThat(moorage(2, "put", "-r", source.toString(), "tree-refused:"))
                .contains("control character", "stored 3 files", "1 FAILED");
    }

    @Test
    void filesThatAnExclusiveMountOrAQuotaRefusesAreReported() throws Exception {
        VolumeStore volume = S3Fixture.volume("tree-held");
        moorage(0, "volume", "set", "tree-held", "--mountable");
        volume.makeDirectory("source/1/", Precondition.getDefaultInstance(), CallOptions.DEFAULT);
        new MountCalls(api, TestUsers.ADMIN, "tree-held", "source/1/").openExclusive("pod shop/db-0");
        Path source = smallFiles(12);
        assertThat(moorage(ExitCode.CONFLICT.number(), "put", "-r", source.toString(), "tree-held:"))
                .contains(source + "/1/1: ", source + "/1/11: ", "pod shop/db-0", "stored 10 files", "3 FAILED");

        S3Fixture.volume("tree-quota");
        moorage(0, "volume", "set", "tree-quota", "--quota-entries", "5");
        assertThat(moorage(ExitCode.NO_SPACE.number(), "put", "-r", source.toString(), "tree-quota:"))
                .contains("quota");
    }

    @Test
    void ownersAndAttributesGoUpAndComeBack() throws Exception {
        assumeTrue(Files.getAttribute(directory, "unix:uid").equals(0), "only root may give files away");
        assumeTrue(Files.getFileStore(directory).supportsFileAttributeView("user"));
        Path source = smallFiles(1);
        Files.write(source.resolve("large"), TestFiles.content(100_000));
        Files.createSymbolicLink(source.resolve("link"), Path.of("large"));
        List<String> names = List.of("", "0/", "0/0", "large", "link");
        for (String name : names) {
            Path path = source.resolve(name);
            Files.setAttribute(path, "unix:uid", 1000 + names.indexOf(name), NOFOLLOW_LINKS);
            Files.setAttribute(path, "unix:gid", -2, NOFOLLOW_LINKS);
            if (!name.equals("link")) {
                Files.setAttribute(path, "user:by 100%", new byte[] {0, -1, (byte) name.length()});
            }
        }
        VolumeStore volume = S3Fixture.volume("tree-owners");
        assertThat(moorage(0, "put", "-r", source.toString(), "tree-owners:plain", "--json"))
                .contains(
                        "owners were not carried",
                        "extended attributes were not carried",
                        "not mountable",
                        "firstPath");
        assertThat(moorage(0, "put", "-r", "--no-owners", source.toString(), "tree-owners:plain"))
                .doesNotContain("carried");

        moorage(0, "volume", "set", "tree-owners", "--mountable");
        assertThat(moorage(0, "put", "-r", source.toString(), "tree-owners:")).doesNotContain("carried");
        Path copy = directory.resolve("copy");
        assertThat(moorage(0, "get", "-r", "tree-owners:source", copy.toString()))
                .doesNotContain("carried");
        for (String name : names) {
            PosixFields fields = volume.stat("source/" + name, CallOptions.DEFAULT)
                    .orElseThrow()
                    .getPosix();
            assertThat(fields.getUid()).isEqualTo(1000 + names.indexOf(name));
            assertThat(Files.readAttributes(copy.resolve(name), "unix:uid,gid,mode", NOFOLLOW_LINKS))
                    .isEqualTo(Map.of("uid", fields.getUid(), "gid", -2, "mode", fields.getMode()))
                    .isEqualTo(Files.readAttributes(source.resolve(name), "unix:uid,gid,mode", NOFOLLOW_LINKS));
            if (!name.equals("link")) {
                assertThat(fields.getAttributes(0).getName()).isEqualTo("user.by 100%");
                assertThat(Files.getAttribute(copy.resolve(name), "user:by 100%"))
                        .isEqualTo(new byte[] {0, -1, (byte) name.length()});
            }
        }
        assertSameTree(copy, source);

        moorage(0, "get", "-r", "tree-owners:source", directory.toString());
        assertThat(Files.getAttribute(directory, "unix:uid"))
                .as("a target that is in use")
                .isEqualTo(0);
        moorage(0, "get", "-r", "--no-owners", "tree-owners:source", directory + "/mine");
        assertThat(Files.getAttribute(directory.resolve("mine/large"), "unix:uid"))
                .isEqualTo(0);
    }

    /** Creates files of 0, 1, 2... bytes in up to ten directories. */
    private Path smallFiles(int count) throws IOException {
        Path source = directory.resolve("source");
        for (int i = 0; i < count; i++) {
            Files.write(Files.createDirectories(source.resolve("" + i % 10)).resolve("" + i), TestFiles.content(i));
        }
        return source;
    }

    private static void assertSameTree(Path copy, Path source) throws IOException {
        assertThat(describe(copy)).isEqualTo(describe(source));
        for (String name : describe(source).keySet()) {
            if (Files.isRegularFile(source.resolve(name))) {
                assertThat(copy.resolve(name)).hasSameBinaryContentAs(source.resolve(name));
            }
        }
    }

    @FunctionalInterface
    private interface Hook {
        void before(String request) throws IOException;
    }

    /** Stands between the commands and the API server until it is closed, and records the requests. */
    private final class Proxy implements AutoCloseable {
        private final List<String> requests = new CopyOnWriteArrayList<>();
        private final List<String> strongRequests = new CopyOnWriteArrayList<>();
        private final HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        private final HttpServer server;
        private volatile Hook hook = request -> {};

        /** @param hidesBatches whether to behave like a server that knows neither batches nor listings with contents */
        Proxy(boolean hidesBatches) throws IOException {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.createContext("/", exchange -> {
                String target = exchange.getRequestURI().toString();
                requests.add(exchange.getRequestMethod() + " " + target);
                if ("strong".equals(exchange.getRequestHeaders().getFirst("X-Consistency"))) {
                    strongRequests.add(target);
                }
                hook.before(exchange.getRequestMethod() + " " + target);
                forward(
                        exchange,
                        hidesBatches ? target.replace("/batch", "/none").replace("contents=", "none=") : target);
            });
            server.start();
            api = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        }

        private void forward(HttpExchange exchange, String target) throws IOException {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(S3Fixture.api() + target))
                    .method(
                            exchange.getRequestMethod(),
                            HttpRequest.BodyPublishers.ofByteArray(
                                    exchange.getRequestBody().readAllBytes()));
            exchange.getRequestHeaders().forEach((name, values) -> {
                if (name.matches("(?i)authorization|content-type|x-.*|repr-digest|if-match")) {
                    request.header(name, values.get(0));
                }
            });
            HttpResponse<byte[]> response = client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                    .join();
            response.headers().map().forEach((name, values) -> {
                if (name.matches("(?i)x-.*|content-range")) {
                    exchange.getResponseHeaders().put(name, values);
                }
            });
            exchange.sendResponseHeaders(response.statusCode(), 0);
            exchange.getResponseBody().write(response.body());
            exchange.close();
        }

        @Override
        public void close() {
            api = S3Fixture.api();
            server.stop(0);
        }
    }

    /** Returns the modes and times of a tree, by path. */
    private static Map<String, Object> describe(Path top) throws IOException {
        Map<String, Object> found = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(top)) {
            for (Path path : paths.toList()) {
                found.put(top.relativize(path).toString(), Files.readAttributes(path, "unix:mode,lastModifiedTime"));
            }
        }
        return found;
    }

    /** Runs a command, and returns all that it printed. */
    private String moorage(int exitCode, String... arguments) throws IOException {
        Path key = directory.resolve("key");
        new AccessKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret()).write(key);
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(output, true, UTF_8);
        Map<String, String> environment = Map.of("MOORAGE_API", api.toString(), "MOORAGE_CREDENTIALS", key.toString());
        int actual = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), printer, printer, false), environment, arguments);
        assertThat(actual).as(output.toString(UTF_8)).isEqualTo(exitCode);
        return output.toString(UTF_8);
    }
}
