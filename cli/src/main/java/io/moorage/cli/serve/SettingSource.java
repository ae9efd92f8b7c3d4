package io.moorage.cli.serve;

import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
            // The list form of a Compose file passes quotes on.
            return Pattern.compile("[,\\s]+")
                    .splitAsStream(text.replaceFirst("^([\"'])(.*)\\1$", "$2"))
                    .filter(item -> !item.isEmpty())
                    .toList();
        }

        /** Returns the file that this setting names. A relative name may be that of one of Docker's secrets. */
        Path file() {
            Path path = UserText.path(text);
            return Files.notExists(path) && Files.exists(secrets().resolve(path))
                    ? secrets().resolve(path)
                    : path;
        }

        /** Returns the text in {@link #file}, without the blanks and line ends around it. */
        String readFile() {
            try {
                return UserText.value(UserText.readLeniently(file()));
            } catch (IOException e) {
                throw refuse("that file cannot be read: " + Reasons.of(e));
            }
        }
    }

    private final Map<String, String> options;
    private final Map<String, String> environment;
    private final Set<String> read = new HashSet<>();

    /** @param options by their names, with the dashes */
    SettingSource(Map<String, String> options, Map<String, String> environment) {
        this.options = options;
        this.environment = new TreeMap<>(environment);
        // Kubernetes sets MOORAGE_PORT to tcp://ADDRESS:PORT if the namespace has a Service that is named moorage.
        this.environment
                .entrySet()
                .removeIf(variable -> variable.getValue().isBlank()
                        || (variable.getKey().contains("_PORT")
                                && variable.getValue().startsWith("tcp://")));
    }

    /** Where Docker and Podman mount secrets. The property is for tests. */
    static Path secrets() {
        return Path.of(System.getProperty("moorage.secrets", "/run/secrets"));
    }

    /** Whether the value of a variable was asked for, and has counted. */
    boolean wasRead(String variable) {
        return read.contains(variable);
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
                        .filter(environment::containsKey)
                        .findFirst()
                        .map(this::read));
    }

    private Setting read(String variable) {
        read.add(variable);
        // The operator strips the same blanks from a key that it imports.
        return new Setting(variable, UserText.value(environment.getOrDefault(variable, "")));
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
