package io.moorage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The lists of files that the checkers skip name single files that exist, and only get shorter. */
@NullMarked
class ExemptFilesTest {

    /** Lower these with the lists. Never raise them: a new file must pass the checkers. */
    private static final int JAVA_FILES = 1147;

    private static final int SCRIPTS = 40;

    private static final Path ROOT = Path.of("").toAbsolutePath().getParent();

    /** A directory with the names of some of its classes. Nothing else of a regular expression is allowed, so none matches a new file. */
    private static final Pattern DIRECTORY = Pattern.compile("\\G([-\\w/]+/)\\((\\w[-\\w|]*)\\)(?:\\|(?=.)|$)");

    private static String list(String key) throws IOException {
        Properties lists = new Properties();
        try (Reader text = Files.newBufferedReader(ROOT.resolve(".mvn/exempt-files.properties"))) {
            lists.load(text);
        }
        return lists.getProperty(key);
    }

    @Test
    void javaFilesExistAndDoNotGetMore() throws IOException {
        String list = list("exempt.java");
        List<String> files = new ArrayList<>();
        int end = 0;
        for (Matcher directory = DIRECTORY.matcher(list); directory.find(); end = directory.end()) {
            for (String name : directory.group(2).split("\\|", -1)) {
                files.add(directory.group(1) + name + ".java");
            }
        }

        assertThat(list.substring(end))
                .as("the part of the list that is not like DIRECTORY/(Name|Name)")
                .isEmpty();
        assertExistAndAre(JAVA_FILES, files);
        List<String> marked = new ArrayList<>();
        for (String file : files) {
            if (Files.readString(ROOT.resolve(file)).contains("@NullMarked")) {
                marked.add(file);
            }
        }
        assertThat(marked)
                .as("exempt files that were written for the checkers; remove them from the list")
                .isEmpty();
    }

    @Test
    void scriptsExistAndDoNotGetMore() throws IOException {
        assertExistAndAre(SCRIPTS, List.of(list("exempt.scripts").split("\\|", -1)));
    }

    private static void assertExistAndAre(int count, List<String> files) {
        assertThat(files.stream().filter(file -> !Files.isRegularFile(ROOT.resolve(file))))
                .as(
                        "exempt files that do not exist; correct the path of one that has moved, and remove one that was deleted")
                .isEmpty();
        assertThat(files.size())
                .as("the number of exempt files, which may not grow")
                .isLessThanOrEqualTo(count);
        assertThat(files.size())
                .as("the number of exempt files; lower it in this test")
                .isEqualTo(count);
        assertThat(files).doesNotHaveDuplicates();
    }
}
