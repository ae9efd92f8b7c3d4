package io.moorage.console.web;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class TypedNamesTest {
    @Test
    void aNameIsConfirmedAsItLooks() {
        Map<String, String> typedByName = Map.of(
                "Mu\u0308ller.txt",
                "Müller.txt",
                "Müller.txt",
                "Mu\u0308ller.txt",
                "9.41\u202fAM.png",
                "9.41 AM.png",
                "Ann’s – copy",
                "Ann's - copy",
                "„a“ ‚b‘",
                "\"a\" 'b'",
                "葛" + Character.toString(0xE0100),
                "葛",
                " a\u200b  b ",
                "a b",
                "a\nb",
                Words.name("a\nb"),
                " ",
                " ");
        assertThat(typedByName)
                .allSatisfy((name, typed) ->
                        assertThat(Words.looksLike(typed, name)).isTrue());
    }

    @Test
    void aNameThatLooksDifferentIsRefused() {
        assertThat(Map.of("Müller", "Muller", "Ann", "ann", "a b", "ab", "a\u202eb", "ab", " ", ""))
                .allSatisfy((name, typed) ->
                        assertThat(Words.looksLike(typed, name)).isFalse());
    }
}
