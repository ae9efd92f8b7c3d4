package io.moorage.console.web;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Writes the commands that the console shows, so that a POSIX shell reads each word as it is. */
@NullMarked
public final class ShellLine {
    private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");

    private ShellLine() {}

    /** Returns a program with its subcommands and options, which are not quoted, followed by quoted arguments. */
    public static String of(String program, String... arguments) {
        return of(program, List.of(arguments));
    }

    public static String of(String program, List<String> arguments) {
        return Stream.concat(Stream.of(program), arguments.stream().map(ShellLine::quote))
                .collect(Collectors.joining(" "));
    }

    private static String quote(String word) {
        return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
    }

    /**
     * Returns the argument by which the moorage command selects a key. The command ignores one slash after the colon, so a key that begins
     * with a slash needs another form.
     *
     * @param state the name of a snapshot, or a time; "" for the present
     */
    public static String path(String volume, String state, String key) {
        if (state.isEmpty()) {
            return key.startsWith("/") ? "s3://" + volume + "/" + key : volume + ":" + key;
        }
        return volume + "@" + state + (key.startsWith("/") ? ":/" : ":") + key;
    }
}
