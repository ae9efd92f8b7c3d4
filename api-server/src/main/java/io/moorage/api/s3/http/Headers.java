package io.moorage.api.s3.http;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Header fields by case-insensitive name; several values of one name keep their order. Immutable. */
public final class Headers {
    private final Map<String, List<String>> fields;

    /** Names, in lower case, of the fields whose bytes were not UTF-8. */
    private final Set<String> latin1;

    private Headers(Map<String, List<String>> fields, Set<String> latin1) {
        this.fields = fields;
        this.latin1 = latin1;
    }

    public Headers withLatin1(Set<String> names) {
        return new Headers(fields, Set.copyOf(names));
    }

    /** Whether a field arrived in bytes that are not UTF-8, so that each character of its value stands for one byte. */
    public boolean isLatin1(String name) {
        return latin1.contains(name.toLowerCase(Locale.ROOT));
    }

    /** Returns these fields with some added or replaced. */
    public Headers with(Map<String, String> others) {
        Map<String, List<String>> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        all.putAll(fields);
        others.forEach((name, value) -> all.put(name, List.of(value)));
        return new Headers(all, latin1);
    }

    /** Checks that an option from a query or a form could be a header, which it may become in a response. @throws S3Exception InvalidArgument */
    public static void checkField(String name, String value) {
        if (!name.matches("[-!#$%&'*+.^_`|~0-9A-Za-z]+")
                || value.chars().anyMatch(c -> c < 0x20 && c != '\t' || c == 0x7f)) {
            throw new S3Exception(
                            S3ErrorCode.INVALID_ARGUMENT,
                            "The option '" + name
                                    + "' cannot be a header: its name must be an HTTP token, and its value have no control characters.")
                    .with("ArgumentName", name);
        }
    }

    public static Headers of(Map<String, ? extends Collection<String>> fields) {
        Map<String, List<String>> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        fields.forEach((name, values) ->
                copy.computeIfAbsent(name, ignored -> new ArrayList<>()).addAll(values));
        return new Headers(copy, Set.of());
    }

    /** @param namesAndValues name, value, name, value, … */
    public static Headers of(String... namesAndValues) {
        Map<String, List<String>> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (int i = 0; i < namesAndValues.length; i += 2) {
            copy.computeIfAbsent(namesAndValues[i], ignored -> new ArrayList<>())
                    .add(namesAndValues[i + 1]);
        }
        return new Headers(copy, Set.of());
    }

    /** The fields whose names do not match. */
    public Headers without(Predicate<String> names) {
        Map<String, List<String>> rest = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        rest.putAll(fields);
        rest.keySet().removeIf(names);
        return new Headers(rest, latin1);
    }

    /** The first value, trimmed. */
    public Optional<String> first(String name) {
        List<String> values = fields.get(name);
        return values == null || values.isEmpty()
                ? Optional.empty()
                : Optional.of(values.get(0).trim());
    }

    /** All values, not trimmed. */
    public List<String> all(String name) {
        return fields.getOrDefault(name, List.of());
    }

    public boolean has(String name) {
        return fields.containsKey(name);
    }

    /** Names, spelled as the client sent them. */
    public Set<String> names() {
        return fields.keySet();
    }
}
