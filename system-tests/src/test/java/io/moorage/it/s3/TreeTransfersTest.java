package io.moorage.it.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.moorage.cli.Console;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.rest.AccessKey;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.protocol.FileModes;
import io.moorage.protocol.v1.PosixFields;
import io.moorage.protocol.v1.Precondition;
import io.moorage.testkit.TestFiles;
import io.moorage.testkit.TestTree;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code put -r} and {@code get -r} against a cluster. */
@ExtendWith(S3Fixture.class)
class TreeTransfersTest {
    @TempDir
    Path directory;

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
            String place = line.substring(line.lastIndexOf(" 'tree-names:") + 2, line.lastIndexOf('\''));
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
        Map<String, String> environment =
                Map.of("MOORAGE_API", S3Fixture.api().toString(), "MOORAGE_CREDENTIALS", key.toString());
        int actual = MoorageCommand.run(
                new Console(InputStream.nullInputStream(), printer, printer, false), environment, arguments);
        assertThat(actual).as(output.toString(UTF_8)).isEqualTo(exitCode);
        return output.toString(UTF_8);
    }
}
