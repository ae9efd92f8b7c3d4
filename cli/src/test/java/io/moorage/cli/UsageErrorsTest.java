package io.moorage.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Makes each mistake that the parser can find, in every command and with every option. No command runs. */
@NullMarked
class UsageErrorsTest {
    private static final String JARGON =
            "(?i)index|positional|parameter|unmatched|\\d\\.\\.|<\\w+>|boolean|exception|java\\.|error:|[ ']null\\b";

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final CommandLine root =
            MoorageCommand.commandLine(TestSession.writingTo(output, false)).setExecutionStrategy(parsed -> 0);

    private static Stream<CommandSpec> withSubcommands(CommandLine command) {
        return Stream.concat(
                Stream.of(command.getCommandSpec()),
                command.getSubcommands().values().stream().distinct().flatMap(UsageErrorsTest::withSubcommands));
    }

    /** Returns the shortest line that the parser accepts. */
    private static List<String> line(CommandSpec command) {
        if (command.parent() == null) {
            return new ArrayList<>();
        }
        List<String> words = line(command.parent());
        words.add(command.name());
        command.positionalParameters().stream()
                .filter(each -> each.required())
                .forEach(each -> words.addAll(Collections.nCopies(each.arity().min(), "a")));
        command.options().stream()
                .filter(OptionSpec::required)
                .limit(1)
                .forEach(option -> words.add(option.longestName() + "=a"));
        return words;
    }

    /** Returns "" if the parser accepts the line. */
    private String refusal(List<String> words, String... more) {
        output.reset();
        String[] line = Stream.concat(words.stream(), Stream.of(more)).toArray(String[]::new);
        int exitCode = root.execute(line);
        String message = output.toString(UTF_8);
        assertThat(message).as(String.join(" ", line)).doesNotContainPattern(JARGON);
        assertThat(exitCode).as(message).isEqualTo(message.isEmpty() ? 0 : 2);
        return message;
    }

    @Test
    void missingAndSurplusWordsAreNamed() {
        withSubcommands(root).forEach(command -> {
            List<String> words = line(command);
            assertThat(refusal(words)).isEmpty();
            assertThat(refusal(words, "--nonsense")).contains("--nonsense", command.qualifiedName() + " --help");
            assertThat(refusal(words, "extra", "extra", "extra")).matches("(?s)|.*'extra'.*");
            for (int end = words.indexOf(command.name()) + 1; end < words.size(); end++) {
                assertThat(refusal(words.subList(0, end)))
                        .as("%s", words.subList(0, end))
                        .contains("needs");
            }
        });
    }

    @Test
    void aMistakeInAnOptionNamesTheOption() {
        withSubcommands(root)
                .forEach(command -> command.options().stream()
                        .filter(option -> !option.inherited() && !option.usageHelp() && !option.versionHelp())
                        .map(OptionSpec::longestName)
                        .forEach(name -> Stream.of("#", "# #", "# --debug", "#=", "#=wrong", "#=\0", "#=1 #=1")
                                .map(mistake -> mistake.replace("#", name).split(" "))
                                .forEach(mistake -> assertThat(refusal(line(command), mistake))
                                        .matches("(?s)|.*" + name + ".*"))));
    }

    @Test
    void theUsualWordsForListingAndDeletingWorkEverywhere() {
        withSubcommands(root).forEach(command -> {
            if (command.name().equals("ls")) {
                assertThat(command.names()).contains("list");
            } else if (List.of("rm", "del", "remove").contains(command.name())) {
                assertThat(command.names()).contains("rm", "delete");
            }
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            put a | `moorage put` needs SOURCE... VOLUME:PATH.
            mv v:a | `moorage mv` needs VOLUME:TO.
            backup ls | `moorage backup ls` needs --from or --to.
            backup ls --from | --from needs a value
            volume craete a | `moorage volume` has no command 'craete'; did you mean create
            volume show a b | 'b' is one argument too many
            volume set a --quota | --quota needs a value: SIZE.
            volume set a --qouta 1 | `moorage volume set` has no option '--qouta'
            volume set a --quota 1 --quota 2 | --quota is given more than once
            volume set a --label b | --label is 'b'; write NAME=VALUE.
            volume set a --mountable=perhaps | --mountable is a switch
            volume set a --quota-entries x | --quota-entries: 'x' is not
            kv cas v:k 1 | needs exactly one of --expect, --expect-version, --absent.
            kv cas v:k 1 --absent --expect 2 | needs exactly one of --expect, --expect-version, --absent.
            """)
    void usualMistakesGetARemedy(String line, String message) {
        assertThat(refusal(List.of(line.split(" ")))).contains(message);
    }
}
