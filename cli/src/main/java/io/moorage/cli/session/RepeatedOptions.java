package io.moorage.cli.session;

import io.moorage.cli.terminal.Failure;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Refuses the repetitions of which picocli would keep only the last value. */
@NullMarked
final class RepeatedOptions {
    private RepeatedOptions() {}

    static void check(ParseResult commandLine) {
        // An inherited option can stand before and after the name of each subcommand.
        Map<String, String> values = new HashMap<>();
        for (ParseResult level = commandLine; level != null; level = level.subcommand()) {
            for (OptionSpec option : level.matchedOptionsSet()) {
                boolean isMap = option.typeInfo().isMap();
                if (isMap || !option.isMultiValue()) {
                    for (String value : option.originalStringValues()) {
                        add(values, option.longestName() + (isMap ? " " + value.split("=", 2)[0] : ""), value);
                    }
                }
            }
        }
    }

    private static void add(Map<String, String> values, String name, String value) {
        String former = values.put(name, value);
        if (former != null && !former.equals(value)) {
            throw Failure.usage(
                    name + " is given more than once, as '" + former + "' and '" + value + "'; give it once");
        }
    }
}
