package io.moorage.it.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replays the inputs that {@code bench/fuzz.sh} starts from. */
@NullMarked
class FuzzInputsTest {

    static Set<String> targets() {
        return Fuzzer.TARGETS.keySet();
    }

    /** A fuzzer whose seeds are refused tests only the first check of its parser. */
    @ParameterizedTest
    @MethodSource("targets")
    void seedsAreAccepted(String name) throws Exception {
        FuzzTarget target = Fuzzer.TARGETS.get(name).call();

        assertThat(target.seeds()).isNotEmpty();
        for (byte[] seed : target.seeds()) {
            assertThat(target.check(seed))
                    .as("%s", new String(seed, StandardCharsets.UTF_8))
                    .isTrue();
        }
    }

    static List<Path> findings() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src/test/resources/fuzz"))) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("findings")
    void findingStaysMended(Path input) throws Exception {
        FuzzTarget target =
                Fuzzer.TARGETS.get(input.getParent().getFileName().toString()).call();

        assertThatCode(() -> Fuzzer.checkWithinBounds(target, Files.readAllBytes(input)))
                .doesNotThrowAnyException();
    }
}
