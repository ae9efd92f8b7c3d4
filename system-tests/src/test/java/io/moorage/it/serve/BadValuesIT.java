package io.moorage.it.serve;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.cli.MoorageCommand;
import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Gives each argument and option of each command bad values, one at a time, against {@code moorage serve}. A value may be accepted. A refusal
 * must speak of the command line, and have an exit code that tells its kind. All answers are written to target/bad-values.txt.
 */
@NullMarked
class BadValuesIT {
    private static final String NONSENSE = "No [such] %value";
    private static final List<String> VALUES = List.of(NONSENSE, "Capital_", "", "-1", "+3", "+99999");

    private static final Pattern JARGON = Pattern.compile(
            "(?i)index \\d|regex|pattern|\\[[^]]*(a-z|0-9|!-~)"
                    + "|\\b(spec|metadata)\\.[a-z](?!.*or run `moorage)|invalid value|exception|stack trace|\\bjava\\.| null\\b|no route");

    /** With a value that they accept, these would run until they are stopped, stop the server, or change the machine's mounts. */
    private static final Set<String> NOT_RUN =
            Set.of("serve", "server", "down", "mount", "unmount", "kv watch", "kv lock");

    @TempDir
    Path directory = Path.of("");

    private PrintStream log = System.out;
    private final List<String> answers = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();

    @Test
    void everyRefusalSpeaksOfTheCommandLine() throws IOException {
        try (ServeProcess server = new ServeProcess(directory);
                PrintStream file = new PrintStream("target/bad-values.txt", UTF_8)) {
            log = file;
            server.start("--bucket", "photos,changed");
            Files.writeString(directory.resolve("file"), "{}");
            server.moorage(0, "put", local("file"), "s3://photos/a");
            server.moorage(0, "snapshot", "create", "photos@monday");
            server.moorage(0, "user", "create", "changed", "--grant", "photos:ReadOnly");
            server.moorage(0, "backup", "create", "photos", "--to", local("My Disk 100%"));
            assertThat(server.output()).contains("export MOORAGE_DATA=" + server.data);
            assertThat(directory.resolve("My Disk 100%/config")).exists();

            server.moorage(3, "user", "delete", "changed?a");
            server.moorage(3, "volume", "delete", "changed?a");
            assertThat(server.moorage(0, "volume", "show", "changed")).containsPattern("object lock +off");

            MoorageCommand.commandTypes().forEach(type -> walk(new CommandLine(type).getCommandSpec()));
        }
        assertThat(answers).hasSizeGreaterThan(500);
        assertThat(faults).isEmpty();
    }

    private void walk(CommandSpec command) {
        command.subcommands().values().stream().distinct().forEach(below -> walk(below.getCommandSpec()));
        if (NOT_RUN.contains(command.qualifiedName())) {
            return;
        }
        for (ArgSpec argument : command.args()) {
            if (!argument.typeInfo().isBoolean()) {
                badValues(argument).distinct().forEach(value -> run(line(command, argument, value)));
            }
        }
    }

    /** No value names a host, or a local file outside the test's directory. */
    private Stream<String> badValues(ArgSpec argument) {
        String label = argument.paramLabel();
        if (label.startsWith("URL")) {
            return Stream.of("", "s3://" + NONSENSE, "s3:", "ftp://" + NONSENSE, "file://" + NONSENSE);
        }
        if (label.startsWith("DIR|")) {
            return Stream.of("", local("file"), local("file/below"), NONSENSE + ":", "changed:../a");
        }
        if (Set.of("FILE", "TARGET", "DIR").contains(label)) {
            return Stream.of(local("absent/" + NONSENSE), local("file/below"), local(""));
        }
        String form = label.replaceAll("[\\[\\]]|.* ", "").replace("ACCESS", "readonly");
        return VALUES.stream()
                .flatMap(value -> Stream.of(
                        value,
                        form.replaceAll("[A-Z]+", value),
                        form.replaceFirst("VOLUME(?=.)", "changed").replaceAll("[A-Z]+", value)))
                .map(value -> value.replace("readonly", "ReadOnly"));
    }

    /** Returns a command line in which only one argument is bad. */
    private List<String> line(CommandSpec command, ArgSpec bad, String value) {
        List<String> words = command.parent() == null ? new ArrayList<>() : line(command.parent(), bad, value);
        words.add(command.name());
        for (ArgSpec parameter : command.positionalParameters()) {
            if (parameter.paramLabel().startsWith("SOURCE")) {
                words.add(local("file"));
            }
            words.add(parameter.equals(bad) ? value : goodValue(command, parameter));
        }
        for (OptionSpec option : command.options()) {
            if (option.equals(bad) || (option.required() && option.group() == null)) {
                words.addAll(List.of(option.longestName(), option.equals(bad) ? value : goodValue(command, option)));
            }
        }
        // Without these options, the command would end before it looks at the bad value.
        Map<String, String> needed = switch (command.qualifiedName()) {
            case "user create" -> Map.of("--grant", "photos:ReadOnly");
            case "user set", "volume set" -> Map.of("--requests-per-second", "0");
            case "restore" -> Map.of("--volume", "photos");
            case "kv cas" -> bad.isPositional() ? Map.of("--expect", "a") : Map.of();
            default -> Map.of();
        };
        needed.forEach((option, good) -> words.addAll(words.contains(option) ? List.of() : List.of(option, good)));
        return words;
    }

    private String goodValue(CommandSpec command, ArgSpec argument) {
        String label = argument.paramLabel().replaceAll("\\[.*]|.* |\\|.*", "");
        return switch (label) {
            case "NAME" -> Set.of("create", "clone").contains(command.name()) ? "new-" + answers.size() : "changed";
            case "URL" -> local("My Disk 100%");
            case "FILE" -> local("file");
            case "TARGET" -> local("fetched-" + answers.size());
            case "DIR" -> "photos:";
            case "NODE" -> "node-0";
            case "USER" -> "admin";
            case "ACTION" -> "read";
            default ->
                label.replace("VOLUME", "photos")
                        .replaceAll("@[A-Z]+", "@monday")
                        .replaceAll("[A-Z]+", "a");
        };
    }

    private String local(String name) {
        return directory.resolve(name).toString();
    }

    private void run(List<String> words) {
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        long start = System.nanoTime();
        int exitCode = MoorageCommand.run(
                new Console(
                        InputStream.nullInputStream(),
                        new PrintStream(new ByteArrayOutputStream(), true, UTF_8),
                        new PrintStream(messages, true, UTF_8),
                        false),
                Map.of("MOORAGE_DATA", local("data")),
                Stream.concat(words.stream(), Stream.of("--timeout=5s")).toArray(String[]::new));
        String message = messages.toString(UTF_8).strip().replace('\n', ' ');
        String answer = words + " exits with " + exitCode + " after " + (System.nanoTime() - start) / 1_000_000
                + " ms: " + message;
        answers.add(answer);
        log.println(answer);
        // Only an error of a local file, which the message names, has no exit code of its own.
        if ((exitCode == ExitCode.FAILED.number() && !message.contains(local("")))
                || (exitCode != 0
                        && (message.isEmpty() || JARGON.matcher(message).find()))) {
            faults.add(answer);
        }
    }
}
