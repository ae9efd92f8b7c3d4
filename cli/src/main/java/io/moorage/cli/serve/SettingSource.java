package io.moorage.cli.serve;

import io.moorage.cli.Failure;
import io.moorage.protocol.Reasons;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds a setting of {@code moorage serve}: as an option such as --s3-port, or else as a variable such as MOORAGE_S3_PORT. */
final class SettingSource {
    /** @param name of the option or variable that gave the value, for messages */
    record Setting(String name, String text) {
        Failure refuse(String remedy) {
            return Failure.usage(name + " is '" + text + "'; " + remedy);
        }

        List<String> items() {
            return Pattern.compile("[,\\s]+")
                    .splitAsStream(text)
                    .filter(item -> !item.isEmpty())
                    .toList();
        }

        /** Returns the text in the file that this setting names, without the blanks and line ends around it. */
        String readFile() {
            try {
                return UserText.value(UserText.readBytes(UserText.path(text)));
            } catch (IOException e) {
                throw refuse("that file cannot be read: " + Reasons.of(e));
            }
        }
    }

    private final Map<String, String> options;
    private final Map<String, String> environment;

    /** @param options by their names, with the dashes */
    SettingSource(Map<String, String> options, Map<String, String> environment) {
        this.options = options;
        this.environment = new TreeMap<>(environment);
        // Kubernetes sets MOORAGE_PORT to tcp://ADDRESS:PORT if the namespace has a Service that is named moorage.
        this.environment.values().removeIf(value -> value.isBlank() || value.startsWith("tcp://"));
    }

    /** The variables that have a value. */
    Map<String, String> environment() {
        return environment;
    }

    /** @param variables the first one that is set counts */
    Optional<Setting> find(String option, String... variables) {
        return Optional.ofNullable(options.get(option))
                .map(text -> new Setting(option, text.strip()))
                .or(() -> Stream.of(variables)
                        .flatMap(name ->
                                Stream.ofNullable(environment.get(name)).map(text -> new Setting(name, text.strip())))
                        .findFirst());
    }

    /** Like {@link #find}, for a value that may also be in a file: that of OPTION-file or VARIABLE_FILE. */
    Optional<Setting> findSecret(String option, String... variables) {
        return Stream.concat(
                        Stream.of(either(find(option), find(option + "-file"))),
                        Stream.of(variables).map(name -> either(find("", name), find("", name + "_FILE"))))
                .flatMap(Optional::stream)
                .findFirst();
    }

    private static Optional<Setting> either(Optional<Setting> value, Optional<Setting> file) {
        if (value.isPresent() && file.isPresent()) {
            throw Failure.usage(value.get().name() + " and " + file.get().name() + " are both set; remove one");
        }
        return value.or(() -> file.map(path -> new Setting("the file of " + path.name(), path.readFile())));
    }

    boolean isOn(String option, String variable) {
        return find(option, variable)
                .map(setting -> switch (setting.text().toLowerCase(Locale.ROOT)) {
                    case "true", "1", "yes", "on" -> true;
                    case "false", "0", "no", "off" -> false;
                    default -> throw setting.refuse("it must be true or false");
                })
                .orElse(false);
    }
}
