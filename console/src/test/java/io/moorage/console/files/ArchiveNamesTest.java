package io.moorage.console.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ArchiveNamesTest {
    @Test
    void ordinaryNamesStay() {
        List<String> names = List.of("a.txt", ".git/", ".git/HEAD", "12:30 🦀 100%", "a..b");
        assertThat(ArchiveNames.of(names)).isEqualTo(names);
    }

    @Test
    void anAlteredNameNeverTakesThatOfAnotherFile() {
        assertThat(ArchiveNames.of(List.of("n/a:b.txt", "n/a\\b.txt", "n/a_b.txt", "d.e/\t", "d.e/_")))
                .containsExactly("n/a_b~2.txt", "n/a_b~3.txt", "n/a_b.txt", "d.e/_~4", "d.e/_");
    }

    @Test
    void noNameLeavesTheDirectory() {
        assertThat(ArchiveNames.of(List.of("../a", "/etc/b", "..\\c", "C:/d", "e/.. /./f", "g\n")))
                .containsExactly("_/a", "_/etc/b", ".._c", "C_/d", "e/_/_/f", "g_");
    }

    @Test
    void noNameCollidesWithAFileOrADirectory() {
        assertThat(ArchiveNames.of(List.of("a", "a/b", "a~2", "x\t", "x\n", "./", "../")))
                .containsExactly("a~3", "a/b", "a~2", "x_", "x_~4", "_/", "_~5/");
    }
}
