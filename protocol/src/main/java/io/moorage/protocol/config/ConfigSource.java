package io.moorage.protocol.config;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.text.DurationText;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;

/**
 * The settings of a program, from a YAML file and the environment, which wins. The key {@code network.service-port} is
 * {@code service-port} in the file's section {@code network}, or the variable {@code MOORAGE_NETWORK_SERVICE_PORT}.
 *
 * <p>A program asks for each key it knows, with default, unit, range and description, and then calls {@link #check},
 * which reports all problems at once: values that do not fit, and keys that the program did not ask for. The reference
 * of settings is generated from these calls. Not thread-safe.
 */
public final class ConfigSource {
    private static final String PREFIX = "MOORAGE_";

    /** What the value of a key is. Sizes count bytes, and durations milliseconds. */
    public enum Kind {
        TEXT,
        NUMBER,
        SIZE,
        DURATION
    }

    /**
     * A key as a program has asked for it. A text has no range.
     *
     * @param fallback may be null
     */
    public record Key(String name, Kind kind, String fallback, long min, long max, String description) {}

    private final Map<String, String> file = new TreeMap<>();
    private final Map<String, String> environment;
    /** Keys that the program asked for, by variable. */
    private final Map<String, String> known = new TreeMap<>();

    private final List<Key> keys = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    private ConfigSource(Map<String, String> environment) {
        this.environment = new TreeMap<>(environment);
    }

    /** @param file null: only the environment */
    public static ConfigSource read(Path file, Map<String, String> environment) throws ConfigException {
        ConfigSource settings = new ConfigSource(environment);
        if (file != null) {
            try {
                settings.flatten("", Documents.readYaml(UserText.read(file), file.toString()));
            } catch (Documents.InvalidException | UserText.NotTextException e) {
                throw new ConfigException(List.of("configuration file " + e.getMessage()));
            } catch (NoSuchFileException e) {
                throw new ConfigException(List.of("configuration file " + file + " cannot be read: it does not exist"));
            } catch (IOException e) {
                throw new ConfigException(List.of("configuration file " + file + " cannot be read: " + e.getMessage()));
            }
        }
        return settings;
    }

    private void flatten(String path, JsonNode node) {
        if (node.isObject()) {
            node.properties()
                    .forEach(field ->
                            flatten(path.isEmpty() ? field.getKey() : path + "." + field.getKey(), field.getValue()));
        } else if (node.isNull() || node.isMissingNode()) {
            return;
        } else if (path.isEmpty()) {
            problems.add("the configuration file must hold a mapping, not " + node.getNodeType());
        } else if (file.containsKey(path)) {
            problems.add("key '" + path + "' is in the configuration file twice; keep one");
        } else if (node.isArray()) {
            List<String> items = StreamSupport.stream(node.spliterator(), false)
                    .map(JsonNode::asText)
                    .toList();
            file.put(path, String.join(",", items));
        } else {
            file.put(path, node.asText());
        }
    }

    /** Adds a problem that the program found itself. */
    public void addProblem(String problem) {
        problems.add(problem);
    }

    /** @param refuseVariables whether variables of the program's sections that it did not ask for are problems, too */
    public void check(boolean refuseVariables) throws ConfigException {
        file.keySet().stream()
                .filter(key -> !known.containsValue(key))
                .forEach(key -> problems.add(
                        "key '" + key + "' is not known; the known ones are " + new TreeSet<>(known.values())));
        if (refuseVariables) {
            environment.keySet().stream()
                    .filter(variable -> !known.containsKey(variable) && isInKnownSection(variable))
                    .forEach(variable -> problems.add("environment variable " + variable
                            + " is not known; the known ones are " + known.keySet()));
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
    }

    /** Variables of other sections are for other programs. */
    private boolean isInKnownSection(String variable) {
        return known.values().stream()
                .anyMatch(key -> variable.startsWith(variable(key.substring(0, key.indexOf('.'))) + "_"));
    }

    /** Returns the environment variable of a key. */
    public static String variable(String key) {
        return PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    /** Returns the keys that the program has asked for. */
    public List<Key> keys() {
        return List.copyOf(keys);
    }

    /** @param fallback may be null */
    public String text(String key, String fallback, String description) {
        keys.add(new Key(key, Kind.TEXT, fallback, 0, 0, description));
        return value(key, fallback);
    }

    private String value(String key, String fallback) {
        known.put(variable(key), key);
        return environment.getOrDefault(variable(key), file.getOrDefault(key, fallback));
    }

    /** A file or directory, in which ~ is the home directory. @param fallback may be null */
    public String path(String key, String fallback, String description) {
        String text = text(key, fallback, description);
        return text != null && text.startsWith("~") ? UserText.path(text).toString() : text;
    }

    /** A YAML list, or text with commas. Empty if there is none. */
    public List<String> list(String key, String description) {
        return Pattern.compile(",")
                .splitAsStream(text(key, "", description))
                .map(String::trim)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    public boolean flag(String key, boolean fallback, String description) {
        String text = text(key, Boolean.toString(fallback), description).trim();
        if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
            problems.add(key + " '" + text + "' must be true or false");
        }
        return text.equalsIgnoreCase("true");
    }

    public long number(String key, long fallback, long min, long max, String description) {
        return number(key, fallback, min, max, description, "");
    }

    /** @param remedy is appended to the message about an invalid value */
    public long number(String key, long fallback, long min, long max, String description, String remedy) {
        keys.add(new Key(key, Kind.NUMBER, Long.toString(fallback), min, max, description));
        String text = value(key, "");
        if (text.isBlank()) {
            return fallback;
        }
        try {
            return WholeNumbers.parse(key, text, min, max);
        } catch (IllegalArgumentException e) {
            problems.add(key + " " + e.getMessage() + remedy);
            return fallback;
        }
    }

    /** In bytes; written as {@link ByteSize#parse} allows. */
    public long size(String key, long fallback, long min, long max, String description) {
        keys.add(new Key(key, Kind.SIZE, Long.toString(fallback), min, max, description));
        String text = value(key, "");
        if (text.isBlank()) {
            return fallback;
        }
        try {
            long bytes = ByteSize.parse(text);
            if (bytes >= min && bytes <= max) {
                return bytes;
            }
        } catch (NumberFormatException e) {
            problems.add(key + " " + e.getMessage());
            return fallback;
        } catch (ArithmeticException e) {
            // Reported below.
        }
        addOutOfRange(key, text, ByteSize.format(min), ByteSize.format(max));
        return fallback;
    }

    /** Written as {@link DurationText#parse(String)} allows. */
    public Duration duration(String key, Duration fallback, long minMs, long maxMs, String description) {
        keys.add(new Key(key, Kind.DURATION, Long.toString(fallback.toMillis()), minMs, maxMs, description));
        String text = value(key, "");
        if (text.isBlank()) {
            return fallback;
        }
        try {
            long ms = DurationText.parseSaturating(text).toMillis();
            if (ms >= minMs && ms <= maxMs) {
                return Duration.ofMillis(ms);
            }
            addOutOfRange(
                    key,
                    text,
                    DurationText.format(Duration.ofMillis(minMs)),
                    DurationText.format(Duration.ofMillis(maxMs)));
        } catch (IllegalArgumentException e) {
            problems.add(key + " " + e.getMessage());
        }
        return fallback;
    }

    private void addOutOfRange(String key, String text, String min, String max) {
        problems.add(key + " '" + text + "' is out of range: " + min + " to " + max);
    }
}
