package io.moorage.it.scripts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs .ci/promised-tests in a small repository. */
@NullMarked
class PromisedTestsTest {
    private static final String REPORT = "store/target/surefire-reports/TEST-io.ShortTest.xml";

    private final Path root;

    PromisedTestsTest(@TempDir Path root) throws IOException {
        this.root = root;
        write(".ci/promised-tests", Files.readString(Path.of("../.ci/promised-tests")));
        write("pom.xml", "<test.drills>**/ShortTest.java</test.drills>\n");
        for (String name : List.of("ShortTest", "LongIT", "TLSTest")) {
            write("store/src/test/java/io/" + name + ".java", "void drill() {}\n");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            `LongIT`, `ShortTest`;  LongIT takes an hour;        0; each of the 2 promises
            `LongIT` (`fsync`);     ShortTest#drill is long;     1; "first" has no test
            `LongIT`;               LongIT takes an hour;        1; "second" has no test
            `LongIT`;               LongIT#drill takes an hour;  1; "second" has no test
            `TLSTest#drill`;        LongIT takes an hour;        0; each of the 2 promises
            `ShortTest`, `Volume`;  LongIT takes an hour;        0; each of the 2 promises
            `ShortTest`;            TLSTest is slow;             1; TLSTest, which is no drill
            `ShortTest`;            ' LongIT takes an hour';     1; Begin the line with the name
            a person;               LongIT takes an hour;        1; "second" has no test
            `ShortTest`, `OldTest`; LongIT takes an hour;        1; names OldTest, which does not exist
            `ShortTest`;            OldIT takes an hour;         1; names OldIT, which does not exist
            `ShortTest`;            LongIT#old takes an hour;    1; names LongIT#old, which does not exist
            `ShortTest`;            LongIT;                      1; does not say why LongIT waits
            """)
    void eachPromiseNeedsAClassThatRunsWholeForEachPush(String tests, String night, int exitCode, String message)
            throws Exception {
        describe(tests, night);
        assertThat(check(exitCode)).contains(message);
    }

    @Test
    void onlyAReportOfThisRunWithATestCounts() throws Exception {
        describe("`ShortTest`", "");
        Path started = write("started", "");
        Files.setLastModifiedTime(started, FileTime.fromMillis(1_000_000));
        write(REPORT, "<testsuite tests=\"0\"/>\n");
        assertThat(check(1, "started")).contains("\"first\" has no test");

        write(REPORT, "  <testcase name=\"drill\">\n    <skipped/>\n");
        assertThat(check(1, "started")).contains("\"first\" has no test");

        Path report = write(REPORT, "  <testcase name=\"drill\"/>\n");
        assertThat(check(0, "started")).contains("each of the 2 promises");

        Files.setLastModifiedTime(report, FileTime.fromMillis(0));
        assertThat(check(1, "started")).contains("\"first\" has no test");
    }

    private void describe(String testsOfSecond, String night) throws IOException {
        write(".ci/night-tests", "# A comment.\n" + night + "\n");
        write("docs/development/testing.md", """
                ## Promises and their tests

                | promise | test |
                |---|---|
                | first | `ShortTest` |

                 | second | %s |

                ## Further tests

                | another table | without tests |
                """.formatted(testsOfSecond));
    }

    private Path write(String name, String text) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    private String check(int exitCode, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("bash", ".ci/promised-tests"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }
}
