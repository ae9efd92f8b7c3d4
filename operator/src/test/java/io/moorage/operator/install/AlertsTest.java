package io.moorage.operator.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.moorage.admin.findings.FindingKind;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The alerts in charts/moorage/alerts, and the queries of the dashboard. {@code promtool} tests them if it is on the PATH.
 */
class AlertsTest {
    private static final Path ALERTS = ChartTest.CHART.resolve("alerts");
    private static final String TESTS = "rules-test.yaml";

    @Test
    void everyAlertIsTestedAndLinksToWhatToDo() throws IOException {
        String tests = Files.readString(ALERTS.resolve(TESTS));
        List<String> sections = Files.readAllLines(ChartTest.ROOT.resolve("docs/how-to/answer-alerts.md")).stream()
                .filter(line -> line.startsWith("## "))
                .map(line -> "#" + line.substring(3).toLowerCase(Locale.ROOT))
                .toList();
        List<JsonNode> alerts = new ArrayList<>();
        new YAMLMapper()
                .readTree(ALERTS.resolve("rules.yaml").toFile())
                .path("groups")
                .forEach(group -> group.path("rules").forEach(alerts::add));
        assertThat(alerts).isNotEmpty().allSatisfy(alert -> {
            assertThat(tests).contains("alertname=\"" + alert.path("alert").asText() + "\"");
            assertThat(alert.at("/labels/severity").asText()).isIn("critical", "warning");
            String runbook = alert.at("/annotations/runbook_url").asText();
            if (!runbook.endsWith("#{{ $labels.runbook | toLower }}")) {
                assertThat(runbook.substring(runbook.indexOf('#'))).isIn(sections);
            }
        });
        assertThat(FindingKind.values())
                .allSatisfy(kind -> assertThat("#" + URI.create(kind.runbook()).getFragment())
                        .isIn(sections));
    }

    @Test
    void noPanelShowsMissingDataAsGoodNews() throws IOException {
        JsonNode dashboard = new ObjectMapper()
                .readTree(ChartTest.CHART.resolve("dashboards/moorage.json").toFile());
        assertThat(dashboard.findValuesAsText("expr")).noneMatch(query -> query.contains("vector("));
        assertThat(dashboard.findValuesAsText("noValue")).allMatch(text -> text.matches("(?i).*no data"));
    }

    @Test
    void alertsFireWhenTheyShouldAndOnlyThen() throws Exception {
        assumeTrue(promtool("--version").startsWith("0|"), "there is no promtool on the PATH");
        assertThat(promtool("check", "rules", "rules.yaml")).startsWith("0|");
        assertThat(promtool("test", "rules", TESTS)).startsWith("0|");
    }

    @Test
    void queriesOfTheDashboardAreValid(@TempDir Path directory) throws Exception {
        assumeTrue(promtool("--version").startsWith("0|"), "there is no promtool on the PATH");
        List<Map<String, String>> rules = new ArrayList<>();
        new ObjectMapper()
                .readTree(ChartTest.CHART.resolve("dashboards/moorage.json").toFile())
                .findValuesAsText("expr")
                .forEach(query -> rules.add(
                        Map.of("record", "query_" + rules.size(), "expr", query.replace("$__rate_interval", "5m"))));
        assertThat(rules).isNotEmpty();
        Path file = directory.resolve("queries.yaml");
        new YAMLMapper()
                .writeValue(file.toFile(), Map.of("groups", List.of(Map.of("name", "dashboard", "rules", rules))));
        assertThat(promtool("check", "rules", file.toString())).startsWith("0|");
    }

    private static String promtool(String... arguments) throws InterruptedException {
        List<String> command = new ArrayList<>(List.of("promtool"));
        command.addAll(List.of(arguments));
        try {
            Process process = new ProcessBuilder(command)
                    .directory(ALERTS.toFile())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return process.waitFor() + "|" + output;
        } catch (IOException e) {
            return "-1|" + e.getMessage();
        }
    }
}
