package io.moorage.protocol.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Text, JSON and YAML as people save them. */
class SavedFilesTest {
    record Body(Long by, Integer replicas, Long bytes, Long ttlMs, Long windowSeconds, Boolean on, List<Body> all) {}

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsEveryEncoding(Charset charset, @TempDir Path directory) throws Exception {
        for (String mark : charset.equals(StandardCharsets.UTF_8) ? List.of("", "\uFEFF") : List.of("\uFEFF")) {
            assertThat(UserText.value((mark + "s3crät \r\n").getBytes(charset))).isEqualTo("s3crät");
            assertThat(Documents.readJson((mark + "{\"by\": 2}\r\n").getBytes(charset), Body.class, "the body"))
                    .extracting(Body::by)
                    .isEqualTo(2L);
            Path file = directory.resolve("node.yaml");
            Files.writeString(
                    file, mark + "---\r\na:\r\n  keep: 1w\r\n  size: 1.5Gi\r\n  dir: ~/x\r\n---\r\n", charset);
            ConfigSource source = ConfigSource.read(file, Map.of());
            assertThat(source.duration("a.keep", Duration.ZERO, 0, Long.MAX_VALUE, "A duration."))
                    .hasDays(7);
            assertThat(source.size("a.size", 0, 0, Long.MAX_VALUE, "A size.")).isEqualTo(3L << 29);
            assertThat(Path.of(source.path("a.dir", "", "A path.")))
                    .isAbsolute()
                    .hasFileName("x");
            source.check(true);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
    void namesUtf16WithoutAMark(Charset charset, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("key"), "secret\r\n", charset);
        assertThatThrownBy(() -> UserText.read(file)).hasMessageContaining("UTF-16 without a byte order mark");
        assertThatThrownBy(() -> UserText.readLeniently(file)).hasMessageContaining("UTF-16 without a byte order mark");
        assertThat(Documents.readJson("{\"by\": 2}".getBytes(charset), Body.class, "the body"))
                .extracting(Body::by)
                .isEqualTo(2L);
    }

    @Test
    void namesTheLineThatIsNotUtf8() {
        assertThatThrownBy(() -> UserText.decode("a\r\nMüller".getBytes(StandardCharsets.ISO_8859_1), "f"))
                .hasMessage("f, line 2, is not UTF-8 text; save it as UTF-8");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a: 1;---;b: 2  | f has a second YAML document in line 3
            a: 1;b: 2;a: 3 | f has the key 'a' twice in line 3
            a: &x 1;b: *x  | f has the alias *x in line 2
            a: @           | f is not YAML
            """)
    void dropsNothingOfYaml(String lines, String message) {
        assertThatThrownBy(() -> Documents.readYaml(lines.replace(';', '\n'), "f"))
                .hasMessageStartingWith(message);
    }

    @Test
    void fieldsWithAUnitTakeText() throws IOException {
        assertThat(json("{'by': '-7', 'replicas': 3.0, 'bytes': '10GB', 'ttlMs': '90 min', 'windowSeconds': '7d'}"))
                .isEqualTo(new Body(-7L, 3, 10_000_000_000L, 5_400_000L, 604_800L, null, null));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'by': 1.9}                  | field 'by': '1.9' is not a whole number
            {'by': '1.9'}                | field 'by': '1.9' is not a whole number
            {'by': 1.0000000000000000001} | is not a whole number
            {'by': 1e-999999999}         | is not a whole number
            {'by': 1e999999999}          | out of range
            {'by': '7d'}                 | is not a whole number
            {'by': true}                 | 'true' is not a whole number
            {'all': [{'replicas': 3.7}]} | field 'all[0].replicas': '3.7' is not a whole number
            {'replicas': 4294967299}     | out of range
            {'by': 9223372036854775808}  | out of range
            {'windowSeconds': '1500ms'}  | not a whole number of seconds
            {'bytes': '1,500'}           | ambiguous
            {'on': 'maybe'}              | field 'on' must be true or false
            {'all': 1}                   | field 'all' must be a list
            []                           | the body must be an object
            {'by': 1, 'by': 2}           | has the key 'by' twice
            {'by': 1} {'by': 2}          | second JSON value
            {'by': NaN}                  | is not JSON
            {'all': [                    | is not JSON
            {/* c */}                    | is not JSON
            """)
    void dropsAndRoundsNothingOfJson(String body, String message) {
        assertThatThrownBy(() -> json(body))
                .isInstanceOf(Documents.InvalidException.class)
                .hasMessageContaining(message)
                .message()
                .doesNotContain("java.", "Feature", "`");
    }

    private static Body json(String text) throws IOException {
        return Documents.readJson(text.replace('\'', '"').getBytes(StandardCharsets.UTF_8), Body.class, "the body");
    }
}
