package io.moorage.cli.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class FullNamesTest {
    /** HOME stands for the working directory, and ROOT for its first name. The second column says whether patterns see the argument's name. */
    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                "HOME/work/secrets true HOME/work/secrets true",
                "HOME/work/secrets true HOME/work/secrets/ true",
                "HOME/work/secrets true HOME/work/s* true",
                "HOME/work/secrets true HOME/work/*/key true",
                "HOME/work/secrets true HOME/**/key true",
                "HOME/work/secrets true HOME/work/*.tmp false",
                "HOME/work/secrets true HOME/work/[^/]*.tmp false",
                "HOME/work/a.key false HOME/work/*.key true",
                "HOME/work/a.key false HOME/work/*.tmp false",
                "HOME/link true HOME/link true",
                "work/secrets true work/secrets true",
                "work false HOME/work/absent true",
                "work false ./work/*.key true",
                "work false work/secrets/* true",
                "work false work/a.key true",
                "work false work/absent/* false",
                "work false /*/cache false",
                "work false *.tmp false",
                "work true work/absent false",
                "work true ./work/*.tmp false",
                "work true work/secrets/*.tmp false",
                "work/link false work/link/key true",
                "work false work/*.tmp false",
                "work false work/**/key true",
                "work false work/** false",
                "work false HOME/** false",
                "work true HOME/* false",
                "work/secrets false work/**/key true",
                "work/secrets false work/*/key true",
                "work/secrets false work/*/*.o false",
                "work false ROOT/** false",
                "work true ROOT/**/*.key true",
                "work true ROOT/**/secrets true",
                "work true ROOT/**/*.o false",
                "app false app/*.pyc false",
                "app false app/local.conf true",
                ". false app/app/*.pyc false"
            })
    void localPatternIsAFullNameOrNot(
            String argument, boolean seesName, String glob, boolean isFullName, @TempDir Path temporary)
            throws IOException {
        Path home = temporary.toRealPath();
        for (String file : List.of("work/secrets/key", "work/a.key", "app/app/main.py", "app/local.conf")) {
            Files.createDirectories(home.resolve(file).getParent());
            Files.createFile(home.resolve(file));
        }
        Files.createSymbolicLink(home.resolve("link"), home.resolve("app"));
        Files.createSymbolicLink(home.resolve("work/link"), home.resolve("work/secrets"));
        Path named = Path.of(argument.replace("HOME", home.toString()));
        Excludes all =
                new Excludes(List.of(glob.replace("HOME", home.toString()).replace("ROOT", "/" + home.getName(0))));
        Excludes excludes = seesName ? all.within(String.valueOf(named.getFileName())) : all;
        Path top = home.resolve(named);
        FullNames.LocalTop names = FullNames.LocalTop.of(named, home);
        try (Stream<Path> files = Files.walk(top)) {
            for (Path file : files.toList()) {
                String path = file.equals(top) ? "" : top.relativize(file) + (Files.isDirectory(file) ? "/" : "");
                assertThat(excludes.covers(path)).as(path).isFalse();
                excludes.noteFullName(names, path);
            }
        }
        assertThat(FullNames.isLocal(excludes.idlePatterns().get(0), named, home, true))
                .isEqualTo(isFullName);
    }

    @Test
    void patternForAllOfOneArgumentIsAFullNameIfThereAreOthers(@TempDir Path temporary) throws IOException {
        Path secrets = Files.createDirectory(temporary.toRealPath().resolve("secrets"));
        Excludes.IdlePattern pattern = new Excludes(List.of(secrets + "/*"))
                .within("secrets")
                .idlePatterns()
                .get(0);
        assertThat(FullNames.isLocal(pattern, secrets, temporary, false)).isTrue();
        assertThat(FullNames.isLocal(pattern, secrets, temporary, true)).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ' ',
            value = {
                "v:d/a v:d/a/x true",
                "v:d/a d/a/x true",
                "v:d/a d/a true",
                "v:d/a a/x false",
                "v:d d/x false",
                "v:d/a /d/** false",
                "v:d/a d/a/* false"
            })
    void remotePatternIsAFullNameOrNot(String argument, String glob, boolean isFullName) {
        RemotePath top = RemotePath.parse(argument).directory();
        assertThat(FullNames.isRemote(
                        new Excludes(List.of(glob)).within(top).idlePatterns().get(0), top, true))
                .isEqualTo(isFullName);
    }
}
