package io.moorage.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.opentest4j.TestAbortedException;

/** Lets Prometheus' promtool evaluate the chart's alerts on answers of a server to GET /metrics. */
@NullMarked
public final class FiringAlerts {
    private static final Path RULES = Path.of("../charts/moorage/alerts/rules.yaml");

    private final StringBuilder tests = new StringBuilder();

    /** Expects an alert of a severity for a reason, if the findings of an answer last for 35 minutes. For info, it expects none. */
    public void expect(String metrics, String reason, String severity) {
        tests.append("- interval: 5m\n  input_series:\n");
        metrics.lines()
                .filter(line -> line.startsWith("moorage_finding{"))
                .forEach(line -> tests.append(
                        "  - {values: 1x8, series: '" + line.substring(0, line.lastIndexOf(' ')) + "'}\n"));
        tests.append("""
          promql_expr_test:
          - expr: group by (severity) (ALERTS{alertstate="firing", reason="%s"})
            eval_time: 35m
            exp_samples: [%s]
        """.formatted(
                reason, severity.equals("info") ? "" : "{value: 1, labels: '{severity=\"" + severity + "\"}'}"));
    }

    /** Checks all expectations. Skips the calling test if there is no promtool. */
    public void verify(Path scratch) throws IOException, InterruptedException {
        Path file = Files.writeString(
                scratch.resolve("alerts.yaml"),
                "rule_files: ['" + RULES.toAbsolutePath() + "']\nevaluation_interval: 5m\ntests:\n" + tests);
        Process promtool;
        try {
            promtool = new ProcessBuilder("promtool", "test", "rules", file.toString())
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException e) {
            throw new TestAbortedException("there is no promtool on the PATH", e);
        }
        String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (promtool.waitFor() != 0) {
            throw new AssertionError(output);
        }
    }
}
