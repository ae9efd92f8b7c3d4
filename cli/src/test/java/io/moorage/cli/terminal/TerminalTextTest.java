package io.moorage.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class TerminalTextTest {
    private static final Pattern UNSAFE = Pattern.compile(
            "[\\p{Cc}\\p{Cs}\\x{61c}\\x{200e}\\x{200f}\\x{2028}-\\x{202e}\\x{2066}-\\x{2069}\\x{feff}]");

    @Test
    void everyTextIsSafeAndCanBeReadBack() throws IOException {
        ObjectMapper json = new ObjectMapper();
        Random random = new Random(1);
        for (int first = 0; first <= Character.MAX_CODE_POINT; first += 64) {
            StringBuilder text = new StringBuilder();
            for (int c = first; c < first + 64; c++) {
                text.appendCodePoint(c).append("\\nu0\t".charAt(random.nextInt(5)));
            }
            String shown = TerminalText.escape(text.toString());
            assertThat(UNSAFE.matcher(shown).find()).as(shown).isFalse();
            assertThat(json.readValue('"' + shown.replace("\"", "\\\"") + '"', String.class))
                    .isEqualTo(text.toString());
        }
    }

    @Test
    void ordinaryNamesStayAsTheyAre() {
        String joiner = Character.toString(0x200d);
        for (String name : List.of("a b/\"100%\".txt", "Müller", "写真", "שלום", "👩" + joiner + "💻")) {
            assertThat(TerminalText.escape(name)).isEqualTo(name);
        }
        assertThat(TerminalText.escape("a" + joiner + "b")).isEqualTo("a\\u200db");
    }

    @Test
    void logLinesKeepTheirBackslashesAndTabs() {
        assertThat(TerminalText.escapeControls("\t{\"a\":\"\\\"\033[2J\"}")).isEqualTo("\t{\"a\":\"\\\"\\u001b[2J\"}");
    }

    @Test
    void tablesAlignEscapedCellsAndKeepTheirSpaces() {
        assertThat(new Table().row("a\nb", "c ", "").row("", "d").toString()).isEqualTo("a\\nb  c \n      d\n");
    }

    @Test
    void onlyTheLinesOfAFailureAreLineBreaks() {
        assertThat(Failure.usage("a\nb").lines()).containsExactly("a\nb");
        assertThat(Failure.ofLines(ExitCode.FAILED, List.of("a", "b"), null).lines())
                .containsExactly("a", "b");
    }
}
