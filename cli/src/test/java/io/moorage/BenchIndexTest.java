package io.moorage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The index of the directory bench names all its scripts, and says truly which of them run each night. */
@NullMarked
class BenchIndexTest {
    private static final Path INDEX = Path.of("../bench/README.md");
    private static final String SCRIPT = "([-\\w]+\\.(?:sh|py))";

    @Test
    void theIndexNamesExactlyTheScripts() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("../bench"))) {
            assertThat(find("`" + SCRIPT + "`", Files.readString(INDEX)))
                    .containsExactlyInAnyOrderElementsOf(
                            files.map(file -> file.getFileName().toString())
                                    .filter(name -> name.matches(SCRIPT))
                                    .toList());
        }
    }

    @Test
    void theWorkflowRunsExactlyTheNightlyDrills() throws IOException {
        String nightly =
                find("(?s)## Nightly drills(.*?)\n## ", Files.readString(INDEX)).get(0);
        String workflow = Files.readString(Path.of("../.github/workflows/seeds.yml"));

        assertThat(find("(?m)^ *- [^#\n]*run: [^#\n]*bench/" + SCRIPT, workflow))
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(find("`" + SCRIPT + "`", nightly));
    }

    private static List<String> find(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .distinct()
                .toList();
    }
}
