package io.moorage.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class KeyPrefixesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            /2026/                | write '2026/'
            ./2026*               | write '2026*'
            /                     | leave it out
            s3://photos/2026      | empty
            a/../b                | '..'
            *.jpg                 | no wildcard
            home/${aws:username}/ | variable
            " docs"               | blank
            .snapshot/daily/      | snapshots
            """)
    void mistakesAreNamed(String prefix, String advice) {
        assertThat(KeyPrefixes.findMistakeInGrant(prefix).orElseThrow()).contains(advice);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "*", "2026", "2026/", "2026/*", ".git/", "a/..b", "my photos/", "12:00"})
    void ordinaryPrefixesPass(String prefix) {
        assertThat(KeyPrefixes.findMistakeInGrant(prefix)).isEmpty();
    }
}
