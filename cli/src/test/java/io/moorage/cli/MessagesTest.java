package io.moorage.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.Console;
import io.moorage.crds.Remedies;
import io.moorage.crds.StorageClusterSpecBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/** Reads the main sources, and checks that the advice of messages can be followed, and that they show nothing meant for programmers. */
class MessagesTest {
    private static final Path ROOT = Path.of("").toAbsolutePath().getParent();
    private static final String LITERAL = "\"(?:[^\"\\\\\\n]++|\\\\.)*+\"";

    /** Literals come first, so that "/*" in a text begins no comment. */
    private static final Pattern TOKEN = Pattern.compile("'\\\\?\"'|" + LITERAL + "|//[^\\n]*|(?s:/\\*.*?\\*/)");

    private static final Pattern LOG_CALL = Pattern.compile("LOG\\.\\w+\\((?:" + LITERAL + "|[^;\"]++)*+;");

    /** By file name: the code without comments and log calls, and with adjacent literals joined. */
    private static final Map<String, String> CODE = new TreeMap<>();

    @BeforeAll
    static void readSources() throws IOException {
        for (String module : List.of("operator", "api-server", "cli")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(module + "/src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    String code = TOKEN.matcher(Files.readString(file))
                            .replaceAll(token -> token.group().startsWith("\"") ? "$0" : "");
                    CODE.put(
                            ROOT.relativize(file).toString(),
                            LOG_CALL.matcher(code).replaceAll("").replaceAll("\"\\s*\\+\\s*\"", ""));
                }
            }
        }
    }

    @Test
    void exceptionsAreDescribedByReasons() {
        String exception = "\\b(?:e|thrown|cause)";
        assertThat(find(
                        exception + "\\.toString\\(\\)|\" *\\s\\+ (?:e|thrown)[,;)]|" + exception
                                + "\\.getClass\\(\\)\\.get\\w*Name\\(\\)|ms since the epoch",
                        match -> true))
                .as("describe exceptions with Reasons.of, and times as dates")
                .isEmpty();
    }

    @Test
    void fieldsThatMessagesNameExist() throws IOException {
        Set<String> fields = new HashSet<>();
        try (Stream<Path> definitions = Files.list(ROOT.resolve("charts/moorage/crds"))) {
            for (Path file : definitions.toList()) {
                collectFields(
                        "",
                        new YAMLMapper().readTree(file.toFile()).at("/spec/versions/0/schema/openAPIV3Schema"),
                        fields);
            }
        }
        Pattern field = Pattern.compile("(?<![\\w.$])(?:spec|status)(?:\\.[a-z]\\w*)+");
        List<String> unknown = find(
                LITERAL,
                literal -> literal.group().contains(" ")
                        && field.matcher(literal.group()).results().anyMatch(name -> !fields.contains(name.group())));
        assertThat(fields).contains("spec.storage.size");
        assertThat(unknown).isEmpty();
    }

    @Test
    void serveIsNotAdvisedToRaiseWhatItCannotChange() {
        Pattern refused = Pattern.compile("raise [^;]*spec\\.(nodes|resources|storage\\.(size|maxSize))");

        // NodeCount advises only a cluster that shrinks.
        assertThat(find(LITERAL, text -> refused.matcher(text.group()).find()))
                .as("take this advice from Remedies")
                .singleElement()
                .asString()
                .contains("NodeCount.java");
        Remedies serve = new Remedies(true);
        assertThat(List.of(
                        serve.moreSpace(StorageClusterSpecBuilder.builder().build()),
                        serve.moreToPromise(),
                        serve.moreMemory(),
                        serve.moreNodes()))
                .noneMatch(refused.asPredicate());
    }

    @Test
    void commandsAndOptionsThatMessagesNameExist() {
        CommandSpec root = MoorageCommand.commandLine(new Session(
                        new Console(InputStream.nullInputStream(), System.out, System.err, false), Map.of()))
                .getCommandSpec();
        List<String> unknown = find(
                "`(?:moorage|\" \\+ session\\.moorage\\(\\)\\s+\\+ \") ([^`]*)`",
                match -> !exists(root, match.group(1)));
        assertThat(exists(root, "volume rm a --force")).isTrue();
        assertThat(exists(root, "volume remove")).isFalse();
        assertThat(exists(root, "volume rm --all")).isFalse();
        assertThat(unknown).isEmpty();
    }

    private static boolean exists(CommandSpec root, String line) {
        CommandSpec command = root;
        // Between quotes there are Java expressions, not words of the command.
        for (String word : line.replaceAll("(?s)\".*\"", " ").split("\\s+", -1)) {
            if (command.subcommands().containsKey(word)) {
                command = command.subcommands().get(word).getCommandSpec();
            } else if (word.matches("--[a-z-]+")) {
                if (command.findOption(word) == null) {
                    return false;
                }
            } else if (word.matches("[a-z-]+")
                    && command.positionalParameters().isEmpty()
                    && !command.subcommands().isEmpty()) {
                return false;
            }
        }
        return true;
    }

    private static void collectFields(String prefix, JsonNode schema, Set<String> fields) {
        for (Map.Entry<String, JsonNode> field : schema.path("properties").properties()) {
            fields.add(prefix + field.getKey());
            collectFields(prefix + field.getKey() + ".", field.getValue(), fields);
            collectFields(prefix + field.getKey() + ".", field.getValue().path("items"), fields);
        }
    }

    private static List<String> find(String regex, Predicate<MatchResult> isWrong) {
        Pattern pattern = Pattern.compile(regex);
        List<String> found = new ArrayList<>();
        CODE.forEach((file, code) -> pattern.matcher(code)
                .results()
                .filter(isWrong)
                .forEach(match -> found.add(file + ": " + match.group())));
        return found;
    }
}
