package io.moorage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Searches the main sources for code that decides by the words of a message, and for copies of shared mechanisms. */
class SourceRulesTest {
    private static final String SEARCH =
            "\\.(?:contains|startsWith|endsWith|matches|indexOf|replace|replaceFirst|replaceAll)\\(\\s*+";

    /** A search within a message, or for a phrase. Masking control characters is neither. */
    private static final Pattern READS_WORDS = Pattern.compile(
            "(?:essage|etail|eason|escription|roblem|ailure|Error|getException|Reasons\\.of)(?:\\(\\w*\\))?\\)?\\s*+"
                    + SEARCH + "(?!\"\\\\\\\\p\\{Cntrl)"
                    + "|\\.matcher\\((?:message|detail|reason|\\w+\\.getMessage)"
                    + "|(?:" + SEARCH + "|\\.equals\\(|\\.compile\\(\\s*+)\"[^\"\\n]*[a-z]{2} [a-z]{2}");

    /** These read the texts of earlier releases: a failure in a stored status, and the names of stored leases. */
    private static final Set<String> OF_EARLIER_RELEASES = Set.of("FormerTexts", "ClaimHolder");

    /** This class hides the names of files in a message, and decides nothing by it. */
    private static final String MASKS_NAMES = "EncryptionWatch";

    /** These read the texts of libraries, services or the operating system, which have no codes. */
    private static final Set<String> OF_OTHERS = Set.of(
            "AuditFileSymptoms",
            "BucketRefusals",
            "ClaimSecret",
            "CsiCalls",
            "Disk",
            "DocumentedMetrics",
            "Documents",
            "FileSync",
            "GoogleTarget",
            "HttpExchange",
            "IssuerClient",
            "KubernetesErrors",
            "ManagedProcess",
            "PodRefusals",
            "Reasons",
            "ReplayGuard",
            "RocksKeyValueStore",
            "SchemaRefusals",
            "SchemaValidator",
            "ServerSideApply",
            "SourceObjects",
            "VaultKey");

    private static final Map<Path, String> SOURCES = new HashMap<>();

    @BeforeAll
    static void readSources() throws IOException {
        try (DirectoryStream<Path> modules =
                Files.newDirectoryStream(Path.of(".."), module -> Files.isDirectory(module.resolve("src/main/java")))) {
            for (Path module : modules) {
                try (Stream<Path> files = Files.walk(module.resolve("src/main/java"))) {
                    for (Path file : files.filter(path -> path.toString().endsWith(".java"))
                            .toList()) {
                        SOURCES.put(file, Files.readString(file));
                    }
                }
            }
        }
    }

    @Test
    void noCodeDecidesByOurOwnWords() {
        assertThat(List.of("Reasons.of(e).contains(BUSY)", "text.replace(\"the body\", it)", "BUSY.matcher(message)"))
                .allMatch(READS_WORDS.asPredicate());
        assertThat(classesWith(READS_WORDS))
                .contains("FormerTexts")
                .filteredOn(name -> !OF_EARLIER_RELEASES.contains(name) && !OF_OTHERS.contains(name))
                .filteredOn(name -> !name.equals(MASKS_NAMES))
                .as(
                        "decide by a code, a RefusalReason or a field; list here only classes that read the texts of others")
                .isEmpty();
    }

    @Test
    void pythonClientReadsNoWords() throws IOException {
        Pattern search = Pattern.compile(" in (detail|str\\()|(search|match|sub)\\(.*(detail|str\\()|detail\\.\\w+\\(");
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of("../clients/python/src/moorage"), "*.py")) {
            for (Path file : files) {
                assertThat(Files.readAllLines(file)).noneMatch(search.asPredicate());
            }
        }
    }

    @Test
    void yamlOfUsersHasOneReader() {
        assertThat(classesWith(Pattern.compile(
                        "(?:YAML|yaml|YAMLMapper\\(\\))\\s*+\\.(?:read|createParser|enable)|\\.snakeyaml")))
                .as(
                        "read YAML with Documents; the local Kubernetes cannot import it, and parses only its own files itself")
                .contains("Documents")
                .isSubsetOf("Documents", "Bootstrap", "Kubeconfig");
    }

    @Test
    void queryStringsHaveOneParser() {
        assertThat(classesWith(Pattern.compile("(?:split|on)\\([\"']&[\"']")))
                .as("use QueryParameter, except in tools for tests")
                .containsOnly("QueryParameter", "RetainingStore", "ScriptedServer", "TestCodeFlow");
    }

    @Test
    void backOffsPluralsAndDurationsHaveOneImplementation() {
        String delay = "(?:back_?off|pause|delay)\\w*";
        assertThat(classesWith(Pattern.compile("(?i)<< \\(?(?:Math.min\\()?[\\w.]*(?:attempt|fail)|2 \\* " + delay + "|"
                        + delay + "(?: <<| \\*=? 2\\b|\\.multipliedBy\\(2\\))")))
                .as("use ExponentialBackoff; the SDK cannot import it, and S3Load imitates other clients")
                .containsOnly("RetryBudget", "S3Load");
        assertThat(classesWith(Pattern.compile("== 1\\s+\\? \"([ a-z]*)y?[ (]*\"\\s+: \"\\1(?:ie)?s\\b")))
                .as("use Plurals, except in modules that cannot import it, and in results of the Raft log")
                .containsOnly("VolumeInfo", "ManagedFields", "KeptEntries");
        assertThat(classesWith(Pattern.compile("\\+ \" (?:min|h) ?\"")))
                .as("use DurationText; only the command line shows two units")
                .containsOnly("DurationText", "Units");
    }

    @Test
    void periodicTasksSurviveTheirFailures() {
        assertThat(classesWith(Pattern.compile("new ScheduledThreadPoolExecutor\\(|Executors\\.new\\w*Scheduled")))
                .as("use Timers, except in tools for tests and in modules that cannot import it")
                .containsOnly("Timers", "Healer", "TestKeyHolder", "WatchedPool", "WatchStreams");
    }

    private static List<String> classesWith(Pattern code) {
        return SOURCES.entrySet().stream()
                .filter(source -> code.matcher(source.getValue()).find())
                .map(source -> source.getKey().getFileName().toString().replace(".java", ""))
                .toList();
    }
}
