package io.moorage.protocol.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CodeChoiceTest {
    /** Each letter is a node in that zone. */
    private static CodeChoice choose(String setting, String zones) {
        return CodeChoice.of(
                setting, zones.chars().mapToObj(Character::toString).toList());
    }

    @ParameterizedTest
    @CsvSource({
        "aaaa, 2+2",
        "aaaaa, 3+2",
        "aaaaaa, 4+2",
        "aaaaaaaaa, 4+2",
        "aabbcc, 4+2",
        "aaabbc, 3+2",
        "aaaabc, 2+2",
        "aaabbb, 2+2",
        "abcdefg, 4+2"
    })
    void autoSurvivesTwoDisksAndOneOfSeveralZones(String zones, String code) {
        assertThat(choose("Auto", zones).code()).get().hasToString(code);
    }

    @ParameterizedTest
    @CsvSource({
        "Auto, aaa, needs 4 storage nodes",
        "Auto, aaaab, at most two count in each zone",
        "4+2, aaaaa, needs 6 storage nodes",
        "2+1, a, needs 3"
    })
    void aRefusalNamesTheNodesThatAreNeeded(String setting, String zones, String message) {
        assertThat(choose(setting, zones).code()).isEmpty();
        assertThat(choose(setting, zones).refusal()).get().asString().contains(message);
    }

    @Test
    void namedCodesAreObeyed() {
        assertThat(choose("2+1", "aaa").code()).contains(new ErasureCode(2, 1));
        assertThat(choose("Off", "a")).isEqualTo(new CodeChoice(Optional.empty(), Optional.empty()));
    }

    @Test
    void settingsAreReadAsPeopleTypeThem() {
        assertThat(Stream.of("auto", " OFF", "4 + 2\u00a0")
                        .map(text -> CodeChoice.normalize(text).orElseThrow()))
                .containsExactly("Auto", "Off", "4+2");
        assertThat(List.of("", "4+3", "1+1", "9+2", "4+0", "4", "4+2+1", "true"))
                .allMatch(text -> CodeChoice.normalize(text).isEmpty());
    }
}
