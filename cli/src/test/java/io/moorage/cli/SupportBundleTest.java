package io.moorage.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.cli.terminal.Console;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.testkit.ScriptedServer;
import io.moorage.testkit.ScriptedServer.Response;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bundles of a scripted Kubernetes, in which every secret contains "hidden". ServeIT checks those of a real server. */
class SupportBundleTest {
    private static final String PODS = """
            {"items": [{
              "metadata": {"labels": {"password": "hidden"}, "tags": {"a": "hidden"}, "policy": "{\\"Condition\\": {\\"aws:Referer\\": \\"hidden\\"}}",
                "name": "main-node-0", "annotations": {"moorage.io/pause": "kept-annotation",
                "kubectl.kubernetes.io/last-applied-configuration": "hidden-1", "moorage.io/fingerprint": "hidden-2"}},
              "spec": {"containers": [{"image": "moorage:7", "args": ["hidden-3"],
                "env": [{"name": "A", "value": "hidden-4"}, {"name": "MY_TOKEN", "value": "hidden-5"}]}]},
              "status": {"containerStatuses": [{"name": "storage-node", "restartCount": 1}, {"name": "sidecar"}]}}]}""";
    private static final String EVENTS = """
            {"items": [{"involvedObject": {"name": "main-node-0"}, "message": "kept-event at https://ann:hidden@store.invalid"},
              {"involvedObject": {"name": "shop"}, "message": "hidden"}]}""";
    private static final String LOG = """
            Picked up JAVA_TOOL_OPTIONS: -Dx=hidden
            kept-line with hidden-5, https://hook.invalid/hidden, https://hook.invalid/api/hooks/hidden and https://store.invalid?sig=hidden
            http://id:hidden/hidden@store.invalid s3://bucket/p?sig=hidden https://hook.invalid:8443/h?to=a@b&sig=hidden
            https://ann:hidden@hook.invalid/h?to=a@b&sig=hidden https://hook.invalid?to=a@b&sig=hidden http://ann:hidden?hidden@store.invalid
            Authorization: Bearer hidden0123456789abc AccountKey=hidden {"secretAccessKey":"hidden"}
            """;

    @TempDir
    Path directory;

    private final ByteArrayOutputStream said = new ByteArrayOutputStream();

    private static Response answer(ScriptedServer.Request request) {
        return switch (request.path().replace("/api/v1/namespaces/storage", "")) {
            case "/pods" -> Response.of(200, PODS);
            case "/events" -> Response.of(200, EVENTS);
            case "/pods/main-node-0/log" ->
                Response.of(200, "sidecar".equals(request.query().get("container")) ? "hidden" : LOG);
            case "/api/v1/nodes" -> Response.of(403, "");
            default -> Response.of(200, "{}");
        };
    }

    @Test
    void hasTheEvidenceButNoSecretAndNamesWhatIsMissing() throws IOException {
        try (ScriptedServer kubernetes = new ScriptedServer()) {
            kubernetes.answers = SupportBundleTest::answer;
            assertThat(run(kubernetes, "--namespace=storage")).as("%s", said).isZero();
            assertThat(kubernetes.requests)
                    .allMatch(request ->
                            request.method().equals("GET") && !request.path().contains("secrets"));
        }
        Map<String, String> entries = entries();
        assertThat(entries).containsKeys("resources/volumes.json", "logs/main-node-0.storage-node.previous.log");
        assertThat(entries.toString())
                .contains("moorage:7", "kept-annotation", "kept-event", "kept-line")
                .doesNotContain("hidden");
        assertThat(List.of(entries.get("missing.txt"), said.toString(StandardCharsets.UTF_8)))
                .allSatisfy(text -> assertThat(text).contains("kubernetes/nodes", "moorage-system", "--api"));
    }

    @Test
    void survivesAnOutageAndRefusesBadInput() throws IOException {
        try (ScriptedServer kubernetes = new ScriptedServer()) {
            kubernetes.answers = request -> Response.of(503, "");
            assertThat(run(kubernetes, "--namespace=a/b")).isEqualTo(ExitCode.USAGE.number());
            assertThat(run(kubernetes, "--operator-namespace=a")).isEqualTo(ExitCode.USAGE.number());
            assertThat(run(kubernetes, "--json")).isEqualTo(ExitCode.NOT_FOUND.number());
            assertThat(run(kubernetes, "--namespace=storage")).isZero();
            assertThat(run(kubernetes, "--namespace=storage")).isEqualTo(ExitCode.CONFLICT.number());
            assertThat(kubernetes.requests).hasSize(1);
        }
        assertThat(entries().get("missing.txt")).contains("logs of Kubernetes");
    }

    private int run(ScriptedServer kubernetes, String option) throws IOException {
        Path kubeconfig = Files.writeString(directory.resolve("kubeconfig"), """
                current-context: a
                contexts: [{name: a, context: {cluster: a, user: a}}]
                clusters: [{name: a, cluster: {server: "%s"}}]
                users: [{name: a, user: {token: hidden}}]
                """.formatted(kubernetes.endpoint()));
        PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8);
        return MoorageCommand.run(
                new Console(InputStream.nullInputStream(), out, out, false),
                Map.of("KUBECONFIG", kubeconfig.toString(), "MOORAGE_DATA", directory.toString()),
                "support-bundle",
                option,
                directory.resolve("bundle.zip").toString());
    }

    private Map<String, String> entries() throws IOException {
        return TestFiles.unzip(directory.resolve("bundle.zip"));
    }
}
