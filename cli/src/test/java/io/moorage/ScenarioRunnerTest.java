package io.moorage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs deploy/e2e.sh and the real common.sh in a mock checkout, whose scenarios, kubectl and Helm are stand-ins. */
@NullMarked
class ScenarioRunnerTest {
    /** Each listing of the namespaces takes one line from the file "namespaces". */
    private static final String KUBECTL = """
            echo "kubectl $*" >>"$ROOT/calls"
            case $* in
              "get namespaces "*)
                echo "default Active"; head -n 1 "$ROOT/namespaces"
                rest=$(sed 1d "$ROOT/namespaces"); printf '%s' "$rest" >"$ROOT/namespaces" ;;
              *" get pods --output name") echo pod/main-node-0 ;;
              *" logs "*) echo "a line of the log" ;;
              *" get events "*) echo "an event" ;;
              *yaml) echo "kind: List" ;;
            esac
            """;

    private static final String WITH_COMMON = "home=$ROOT; . \"$home/deploy/e2e/common.sh\"\n";

    private final Map<String, String> environment = new HashMap<>();
    private Path root;

    private record Result(int status, String output) {}

    @BeforeEach
    void createCheckout(@TempDir Path temporary) throws IOException {
        root = temporary.toRealPath().resolve("a checkout");
        for (String file : List.of("deploy/e2e.sh", "deploy/e2e/common.sh")) {
            write(file, Files.readString(Path.of("..", file)));
        }
        write("calls", "");
        write("namespaces", "");
        write("bin/kubectl", "#!/bin/sh\n" + KUBECTL);
        write("bin/helm", "#!/bin/sh\n");
        write("deploy/local.sh", "#!/bin/sh\necho \"local.sh $*\" >>\"$ROOT/calls\"; exit ${REFUSES:-0}\n");
        environment.put("PATH", root.resolve("bin") + ":/usr/bin:/bin");
        environment.put("ROOT", root.toString());
        environment.put("E2E_IMAGE", "given:1");
    }

    @Test
    void everyScriptOfThisCheckoutSaysWhetherItIsAScenario() throws Exception {
        Result list = execute(Path.of("../deploy/e2e.sh"), "--list");

        assertThat(list.status()).as(list.output()).isZero();
        assertThat(list.output()).contains("lifecycle", "upgrade", " yes ").doesNotContain("common");
    }

    @Test
    void scenariosAreChosenByNameOrAsTheSmokeSet() throws Exception {
        scenario("long", "# Needs: sh\n# Minutes: 90", "true");
        scenario("quick", "# Needs:\n# Smoke: yes", "true");

        assertThat(run("--list").output()).containsPattern("long +90  sh\nquick +yes +60");
        assertThat(run("--smoke").output()).containsPattern("quick +passed").doesNotContain("long ");
        assertThat(run("long").output()).containsPattern("long +passed").doesNotContain("quick ");
        assertThat(run("common")).isEqualTo(new Result(64, "there is no scenario 'common'; choose from: long quick\n"));
        assertThat(run("--smoke", "long").status()).isEqualTo(64);
        scenario("unmarked", "", "true");
        assertThat(run("--list").output()).contains("unmarked.sh has neither");
        scenario("typo", "# Needs:\n# Smoke: true", "true");
        assertThat(run("--list").output()).contains("is 'true'; write yes");
        scenario("a copy", "# Needs:", "true");
        assertThat(run("--list").output()).contains("only small letters");
    }

    @Test
    void aSkipHasAReasonAndIsNoSuccess() throws Exception {
        scenario("a", "# Needs: sh no-such-program E2E_IMAGE E2E_POWER", "exit 1");
        scenario("b", "# Needs:", WITH_COMMON + "skip needs Helm 4");
        scenario("helm", "# Needs:", "exit 1");
        environment.put("E2E_HELM", "false");

        assertThat(run().status()).isEqualTo(77);
        assertThat(report("//testcase[@name='a']/skipped/@message")).isEqualTo("needs no-such-program E2E_POWER");
        assertThat(report("//testcase[@name='b']/skipped/@message")).isEqualTo("needs Helm 4");
        assertThat(report("//testcase[@name='helm']/skipped/@message")).isEqualTo("E2E_HELM is false");
    }

    @Test
    void aFailureKeepsItsEvidenceAndTheOthersRun() throws Exception {
        scenario("a", "# Needs:", WITH_COMMON + "id=a namespace=a; step 'x & y'; printf '\\033\\377\\n'; die '<\"]]>'");
        scenario("b", "# Needs:", "exit 77");
        scenario("c", "# Needs:", "echo '   SKIPPED: snapshots'");

        Result result = run();

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.output()).contains("left out: snapshots", "1 passed, 2 failed, 0 skipped");
        assertThat(report("concat(/testsuite/@tests, /testsuite/@failures)")).isEqualTo("32");
        assertThat(report("//testcase[@name='a']/failure/@message")).isEqualTo("in \"x & y\": <\"]]>");
        assertThat(report("//testcase[@name='b']/failure/@message")).isEqualTo("exit status 77");
        Path kept = root.resolve("target/e2e/a/a");
        assertThat(kept.resolve("main-node-0.log")).hasContent("a line of the log");
        assertThat(kept.resolve("events.txt")).hasContent("an event");
        assertThat(kept.resolve("resources.yaml")).hasContent("kind: List");
        assertThat(calls()).doesNotContainPattern("secret.*(yaml|json)");
        assertThat(calls()).containsSubsequence("logs pod/main-node-0", "delete namespace a ");
    }

    @Test
    void aScenarioIsStoppedAtItsTimeLimitAndCleansUp() throws Exception {
        scenario("a", "# Needs:", WITH_COMMON + "sleep 600");
        environment.put("E2E_TIME_LIMIT", "2");

        Result result = run();

        assertThat(result.status()).isEqualTo(1);
        assertThat(result.output()).contains("exceeded its time limit of 2 s").doesNotContain("all steps passed");
        assertThat(calls()).containsSubsequence("logs pod/main-node-0", "delete namespace a-");
    }

    @Test
    void neitherASignalNorAFailedHookEndsTheCleanUp() throws Exception {
        scenario("a", "# Needs:", WITH_COMMON + "before_finish() { kill $$; }; delete_more() { die hook; }; die cause");

        assertThat(run().status()).isEqualTo(1);
        assertThat(report("//failure/@message")).isEqualTo("cause");
        assertThat(calls()).contains("delete namespace a-");
    }

    @Test
    void aScenarioBeginsOnlyWhenTheFormerNamespacesAreGone() throws Exception {
        scenario("a", "# Needs:", "printf 'storage Terminating\\nforeign Active\\n' >\"$ROOT/namespaces\"");
        scenario("b", "# Needs:", "[ $(grep -c 'get namespaces' \"$ROOT/calls\") = 4 ]");
        assertThat(run().status()).isZero();

        scenario("a", "# Needs:", "yes 'a-1 Active' | head -n 50 >\"$ROOT/namespaces\" || true");
        environment.put("E2E_PATIENCE", "1");
        assertThat(run().status()).isEqualTo(1);
        assertThat(report("//testcase[@name='b']/skipped/@message"))
                .isEqualTo("not begun: namespaces of a remain after 1 s: a-1");
    }

    @Test
    void withoutAnImageOneIsBuiltForALocalCluster() throws Exception {
        scenario("a", "# Needs:", WITH_COMMON + "echo \"$image $pull $other_pull\"");
        assertThat(run().output()).contains("given:1 IfNotPresent IfNotPresent");
        assertThat(calls()).doesNotContain("local.sh");

        environment.remove("E2E_IMAGE");
        assertThat(run("a", "a").output()).contains("localhost/moorage:e2e Never IfNotPresent");
        assertThat(calls()).containsOnlyOnce("local.sh --image localhost/moorage:e2e");

        environment.put("REFUSES", "1");
        Result refused = run();
        assertThat(refused.status()).isEqualTo(1);
        assertThat(refused.output()).contains("set E2E_IMAGE").doesNotContain("####");
    }

    private void scenario(String name, String header, String body) throws IOException {
        write("deploy/e2e/" + name + ".sh", header + "\nset -euo pipefail\n" + body + "\n");
    }

    private void write(String name, String text) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.resolveSibling(""));
        Files.writeString(file, text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private String calls() throws IOException {
        return Files.readString(root.resolve("calls"));
    }

    private String report(String path) throws Exception {
        var report = DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(root.resolve("target/e2e/junit.xml").toFile());
        return XPathFactory.newInstance().newXPath().evaluate(path, report);
    }

    private Result run(String... arguments) throws Exception {
        return execute(root.resolve("deploy/e2e.sh"), arguments);
    }

    private Result execute(Path runner, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(runner.toString()));
        command.addAll(List.of(arguments));
        Path output = root.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process = builder.start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES))
                    .as("the runner has ended")
                    .isTrue();
        } finally {
            process.destroy();
        }
        return new Result(process.exitValue(), Files.readString(output, ISO_8859_1));
    }
}
