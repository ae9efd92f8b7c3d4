package io.moorage.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The metrics of the reference: those that the sources register, and those of libraries that docs/reference/metrics.md
 * lists. Each program's tests compare them with what it exports, and the chart's tests with what alerts and the
 * dashboard use, so that no alert waits for a metric that no program exports.
 *
 * <p>Many metrics exist only in a running cluster, so this class reads their registrations in the sources. Each has
 * the whole name and the description as literals. It is a builder of Micrometer with {@code description}, or a call
 * such as {@code gauge(registry, NAME, DESCRIPTION, ...)} of a method named gauge, sum, counter or timer.
 */
public final class DocumentedMetrics {
    private static final Path PAGE = Path.of("../docs/reference/metrics.md");
    private static final Pattern ROW = Pattern.compile("^\\| (`.*`) \\| ([a-zA-Z ]+) \\|.*$");
    private static final Pattern NAME = Pattern.compile("`([a-z_0-9]+)`");
    private static final String CLUSTER_LABEL = "moorage_io_cluster";
    /** Series that a timer has in addition to its name. */
    private static final String TIMER_SUFFIX = "_(count|sum|max)$";

    private static final Pattern REGISTRATION = Pattern.compile(
            "(?i)(gauge|sum|counter|timer|summary)(?:\\.builder)?\\(\\s*(?:\\w+,\\s*)?\"(moorage\\.[^\"]*)\"");
    /** Begins after the name. A text without a blank is a label. */
    private static final Pattern DESCRIPTION = Pattern.compile("(?:,|(?:(?!\"moorage\\.)[^;])*?\\.description\\()"
            + "\\s*\"([^\"]* [^\"]*)\"(?:\\)\\s*\\.baseUnit\\(\"(\\w+)\")?");

    private static final Map<String, String> PROCESS_OF_MODULE = Map.of(
            "storage-node", "storage node",
            "api-server", "API server",
            "client", "API server",
            "mount", "mount daemon");

    private static List<Metric> registered;

    /**
     * @param name as Prometheus gets it
     * @param description empty if the registration has none
     */
    public record Metric(String name, String type, String process, String description) {}

    private DocumentedMetrics() {}

    /** Returns the metrics that the main sources of all modules register, ordered by name. */
    public static synchronized List<Metric> registered() {
        if (registered == null) {
            List<Metric> metrics = new ArrayList<>();
            try (DirectoryStream<Path> modules = Files.newDirectoryStream(Path.of(".."))) {
                for (Path module : modules) {
                    readModule(module, metrics);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            metrics.sort(Comparator.comparing(Metric::name));
            registered = List.copyOf(metrics);
        }
        return registered;
    }

    private static void readModule(Path module, List<Metric> metrics) throws IOException {
        Path sources = module.resolve("src/main/java");
        if (!Files.isDirectory(sources)) {
            return;
        }
        String name = module.getFileName().toString();
        try (Stream<Path> files = Files.walk(sources)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String source = Files.readString(file);
                if (source.contains("import io.micrometer")) {
                    metrics.addAll(parse(source, PROCESS_OF_MODULE.getOrDefault(name, name)));
                }
            }
        }
    }

    /** Returns the metrics that the text of a Java file registers. */
    public static List<Metric> parse(String source, String process) {
        String code = source.replaceAll("\"\\s*\\+\\s*\"", "");
        List<Metric> metrics = new ArrayList<>();
        for (Matcher call = REGISTRATION.matcher(code); call.find(); ) {
            Matcher text = DESCRIPTION.matcher(code).region(call.end(), code.length());
            boolean isDescribed = text.lookingAt();
            String type = call.group(1).toLowerCase(Locale.ROOT).replaceFirst("^sum$", "gauge");
            String name = call.group(2).replace('.', '_')
                    + (isDescribed && text.group(2) != null ? "_" + text.group(2) : "")
                    + Map.of("counter", "_total", "timer", "_seconds").getOrDefault(type, "");
            metrics.add(new Metric(name, type, process, isDescribed ? text.group(1) : ""));
        }
        return metrics;
    }

    /** @param process "storage node", "API server", "mover", "operator", "mount daemon" or "all" */
    public static Set<String> of(String process) {
        return names(owner -> owner.equals(process));
    }

    public static Set<String> all() {
        return names(owner -> true);
    }

    private static Set<String> names(Predicate<String> owner) {
        try {
            Set<String> names = Files.readAllLines(PAGE).stream()
                    .map(ROW::matcher)
                    .filter(row -> row.matches() && owner.test(row.group(2)))
                    .flatMap(row -> NAME.matcher(row.group(1)).results())
                    .map(name -> name.group(1))
                    .collect(Collectors.toCollection(TreeSet::new));
            registered().stream()
                    .filter(metric -> owner.test(metric.process()))
                    .forEach(metric -> names.add(metric.name()));
            return names;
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
