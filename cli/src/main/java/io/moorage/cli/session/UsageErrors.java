package io.moorage.cli.session;

import io.moorage.protocol.errors.Reasons;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.OverwrittenOptionException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Describes a mistake in a command line. The messages of picocli speak of indexes, arities and Java types, so none of them is shown. */
@NullMarked
public final class UsageErrors {
    private final CommandSpec command;
    private final List<String> typed;

    private UsageErrors(CommandSpec command, List<String> typed) {
        this.command = command;
        this.typed = typed;
    }

    public static String describe(ParameterException mistake, List<String> typed) {
        CommandSpec command = mistake.getCommandLine().getCommandSpec();
        String text = new UsageErrors(command, typed).explain(mistake);
        return text + (text.endsWith("?") ? "" : ".") + " See `" + command.qualifiedName() + " --help`";
    }

    /** Returns the names of the subcommands, without their aliases. */
    static String subcommands(CommandSpec command) {
        return command.subcommands().values().stream()
                .map(below -> below.getCommandName())
                .distinct()
                .collect(Collectors.joining(", "));
    }

    private String explain(ParameterException mistake) {
        if (mistake instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            return unmatched(unmatched);
        }
        if (mistake instanceof OverwrittenOptionException repeated) {
            return name(repeated.getOverwritten()) + " is given more than once; give it once";
        }
        if (mistake instanceof MissingParameterException missing) {
            return missing(missing.getMissing());
        }
        if (mistake.getArgSpec() != null) {
            return badValue(mistake);
        }
        return command.argGroups().isEmpty() ? title() + " cannot use these arguments" : needsOneOfGroup();
    }

    private String unmatched(UnmatchedArgumentException mistake) {
        String word = mistake.getUnmatched().get(0);
        List<String> similar = (mistake.isUnknownOption() ? command.optionsMap() : command.subcommands())
                .keySet().stream().filter(name -> isMistyped(word, name)).toList();
        String question = similar.isEmpty() ? "" : "; did you mean " + String.join(" or ", similar) + "?";
        if (mistake.isUnknownOption()) {
            return title() + " has no option '" + word + "'" + question;
        }
        if (command.subcommands().isEmpty()) {
            return "'" + word + "' is one argument too many for " + title()
                    + (word.contains(" ") ? "" : "; put a name with spaces in quotes");
        }
        return title() + " has no command '" + word + "'"
                + (similar.isEmpty() ? "; choose one of " + subcommands(command) : question);
    }

    /** Whether a word is the beginning of a name, or differs from it by one wrong, missing, surplus or misplaced letter. */
    private static boolean isMistyped(String word, String name) {
        return word.length() > 2
                && (name.startsWith(word)
                        || (word.length() <= name.length() + 1
                                && shortened(word).anyMatch(shortened(name).toList()::contains)));
    }

    /** Returns a word, and the word without each of its letters. */
    private static Stream<String> shortened(String word) {
        return Stream.concat(
                Stream.of(word),
                IntStream.range(0, word.length()).mapToObj(at -> word.substring(0, at) + word.substring(at + 1)));
    }

    private String missing(List<ArgSpec> arguments) {
        ArgSpec first = arguments.get(0);
        if (first instanceof OptionSpec option
                && (!option.required() || Stream.of(option.names()).anyMatch(this::isTyped))) {
            return name(option) + " needs a value"
                    + (option.paramLabel().startsWith("<") ? "" : ": " + option.paramLabel());
        }
        if (first.group() != null) {
            return needsOneOfGroup();
        }
        return title() + " needs " + arguments.stream().map(this::name).collect(Collectors.joining(", and "));
    }

    /** The only groups that commands have are choices of exactly one option. */
    private String needsOneOfGroup() {
        return title() + " needs exactly one of "
                + command.argGroups().get(0).args().stream().map(this::name).collect(Collectors.joining(", "));
    }

    private String badValue(ParameterException mistake) {
        ArgSpec argument = mistake.getArgSpec();
        if (argument.typeInfo().isBoolean()) {
            return name(argument) + " is a switch; give it without a value";
        }
        if (mistake.getCause() instanceof TypeConversionException ofOurConverter) {
            return name(argument) + ": " + Reasons.of(ofOurConverter);
        }
        return name(argument) + " is '" + mistake.getValue() + "'; write " + argument.paramLabel();
    }

    /** Names an option as the user has typed it. */
    private String name(ArgSpec argument) {
        return argument instanceof OptionSpec option
                ? Stream.of(option.names())
                        .filter(this::isTyped)
                        .findFirst()
                        .orElse(String.join(" or ", option.names()))
                : argument.paramLabel();
    }

    private boolean isTyped(String option) {
        return typed.stream().anyMatch(word -> word.equals(option) || word.startsWith(option + "="));
    }

    private String title() {
        return "`" + command.qualifiedName() + "`";
    }
}
