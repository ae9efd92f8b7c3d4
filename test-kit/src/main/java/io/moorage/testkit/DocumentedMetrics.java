package io.moorage.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The names of metrics in docs/reference/metrics.md. Each program's tests compare them with what it exports, and
 * the chart's tests with what alerts and the dashboard use, so that no alert waits for a metric that no program exports.
 */
public final class DocumentedMetrics {
    private static final Path PAGE = Path.of("../docs/reference/metrics.md");
    private static final Pattern ROW = Pattern.compile("^\\| (`.*`) \\| ([a-zA-Z ]+) \\|.*$");
    private static final Pattern NAME = Pattern.compile("`([a-z_0-9]+)`");
    private static final String CLUSTER_LABEL = "moorage_io_cluster";
    /** Series that a timer has in addition to its name. */
    private static final String TIMER_SUFFIX = "_(count|sum|max)$";

    private DocumentedMetrics() {}

    /** @param process "storage node", "API server", "mover" or "operator" */
    public static Set<String> of(String process) {
        return names(owner -> owner.equals(process));
    }

    public static Set<String> all() {
        return names(owner -> true);
    }

    private static Set<String> names(Predicate<String> owner) {
        try {
            return Files.readAllLines(PAGE).stream()
                    .map(ROW::matcher)
                    .filter(row -> row.matches() && owner.test(row.group(2)))
                    .flatMap(row -> NAME.matcher(row.group(1)).results())
                    .map(name -> name.group(1))
                    .collect(Collectors.toCollection(TreeSet::new));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the names in a program's answer to GET /metrics. */
    public static Set<String> exported(String answer) {
        return Pattern.compile("(?m)^([a-z_0-9]+)[ {]")
                .matcher(answer)
                .results()
                .map(DocumentedMetrics::base)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the names in PromQL expressions, without the functions and labels. */
    public static Set<String> used(String expressions) {
        return Pattern.compile("\\b((moorage|operator_sdk|jvm|process)_[a-z_0-9]+)")
                .matcher(expressions)
                .results()
                .map(DocumentedMetrics::base)
                .filter(name -> !name.equals(CLUSTER_LABEL))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String base(MatchResult name) {
        return name.group(1).replaceFirst(TIMER_SUFFIX, "");
    }
}
