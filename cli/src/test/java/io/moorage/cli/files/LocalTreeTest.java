package io.moorage.cli.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.cli.terminal.ExitCode;
import io.moorage.protocol.StoreLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.text.Normalizer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalTreeTest {
    private static final String DECOMPOSED = Normalizer.normalize("é", Normalizer.Form.NFD);
    private static final Instant TIME = Instant.parse("2001-02-03T04:05:06Z");

    @TempDir
    Path directory;

    private final List<String> warnings = new ArrayList<>();

    /** Places the keys, and returns the paths of the files. Directories have the mode 750. */
    private Map<String, Path> place(Path target, UnaryOperator<String> spelling, Collection<String> keys)
            throws IOException {
        warnings.clear();
        Map<String, Path> paths = new TreeMap<>();
        Map<String, String> metadata = Map.of("mode", "0750", "mtime", TIME.toString());
        try (Transfers transfers = new Transfers(1, warnings::add);
                LocalTree tree = new LocalTree(
                        new RemotePath("v", "top/"), target, transfers, new LocalOwners(transfers, true), spelling)) {
            for (String key : keys.stream().sorted(StoreLimits.KEY_ORDER).toList()) {
                tree.place(new RemoteFiles.Entry("top/" + key, key.endsWith("/"), 0, "", metadata, Optional.empty()))
                        .ifPresent(path -> paths.put(key, path));
            }
            tree.finish();
            assertThat(transfers.exitCode()).isEqualTo(warnings.isEmpty() ? ExitCode.DONE : ExitCode.FAILED);
        }
        return paths;
    }

    @Test
    void everyKeyGetsItsOwnPathOrAWarning() throws IOException {
        List<String> parts = List.of("a", "A", "a.", "b", "é", DECOMPOSED, "", ".", "..", "\0", "x".repeat(300));
        Random random = new Random(3);
        for (int round = 0; round < 40; round++) {
            Set<String> keys = new TreeSet<>();
            while (keys.size() < 30) {
                List<String> key = random.ints(1 + random.nextInt(3), 0, parts.size())
                        .mapToObj(parts::get)
                        .toList();
                if (!key.get(key.size() - 1).isEmpty()) {
                    keys.add(String.join("/", key));
                }
            }
            Path target = directory.toRealPath().resolve("round-" + round);
            Map<String, Path> paths = place(target, LocalTreeTest::foldAsApfs, keys);
            assertThat(paths.size() + warnings.size()).isEqualTo(keys.size());
            // On macOS, Java 17 normalizes the Unicode of paths.
            paths.forEach((key, path) ->
                    assertThat(path.normalize().toString()).isEqualToNormalizingUnicode(target + "/" + key));
            List<String> folded =
                    paths.keySet().stream().map(LocalTreeTest::foldAsApfs).toList();
            assertThat(folded).doesNotHaveDuplicates();
            folded.forEach(file -> assertThat(folded).noneMatch(other -> other.startsWith(file + "/")));
            try (Stream<Path> files = Files.walk(target)) {
                assertThat(files).noneMatch(file -> file.toString().contains(".moorage-"));
            }
        }
    }

    @Test
    void onlyNamesThatTheFileSystemConfusesAreLeftOut() throws IOException {
        List<String> keys = List.of("Readme", "readme", "readme.", DECOMPOSED + "/a", "é/b");
        assertThat(place(directory.resolve("folding"), LocalTreeTest::foldAsApfs, keys))
                .containsOnlyKeys("Readme", "readme.", DECOMPOSED + "/a");
        assertThat(warnings.get(0))
                .isEqualTo("v:top/readme: left out, because this file system takes 'readme' for 'Readme';"
                        + " choose another name with `moorage get 'v:top/readme' FILE`");
        assertThat(warnings.get(1)).startsWith("v:top/é/b: ").endsWith("`moorage get -r 'v:top/é/' DIRECTORY`");

        assertThat(place(directory.resolve("exact"), name -> "n" + name.hashCode(), keys))
                .containsOnlyKeys(keys);
    }

    @Test
    void whatTheTargetHasIsNeitherFollowedNorRemoved() throws IOException {
        Path outside = Files.createDirectory(directory.resolve("outside"));
        Path target = Files.createDirectories(directory.resolve("target/both")).getParent();
        Files.createSymbolicLink(target.resolve("link"), outside);
        Files.writeString(target.resolve("file"), "kept");
        assertThat(place(target, LocalTreeTest::foldAsApfs, List.of("both", "both/a", "file/a", "link/", "link/sub/a")))
                .containsOnlyKeys("both/a");
        assertThat(warnings).hasSize(4).last().asString().contains("is a symbolic link");
        assertThat(outside).isEmptyDirectory();
        assertThat(Files.getLastModifiedTime(outside)).isNotEqualTo(FileTime.from(TIME));
        assertThat(target.resolve("file")).hasContent("kept");
    }

    @Test
    void manyDirectoriesGetTheirTimes() throws IOException {
        List<String> keys = IntStream.range(0, 600)
                .boxed()
                .flatMap(i -> Stream.of(i + "/", i + "/sub/"))
                .toList();
        place(directory, LocalTreeTest::foldAsApfs, keys);
        for (String key : keys) {
            assertThat(LocalFile.of(directory.resolve(key)).mtime()).isEqualTo(TIME);
        }
    }

    @Test
    void aDirectoryInOtherUseKeepsItsMode() throws IOException {
        Files.createFile(directory.resolve("other"));
        Files.setAttribute(directory, "unix:mode", 01777);
        place(directory, LocalTreeTest::foldAsApfs, List.of(""));
        assertThat(LocalFile.of(directory).mode()).isEqualTo(01777);
    }

    private static String foldAsApfs(String name) {
        return Normalizer.normalize(name, Normalizer.Form.NFD).toLowerCase(Locale.ROOT);
    }
}
