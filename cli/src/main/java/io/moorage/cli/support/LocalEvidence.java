package io.moorage.cli.support;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.process.ProcessFiles;
import io.moorage.crds.Moorage;
import io.moorage.localkubernetes.LocalKubernetes;
import io.moorage.localkubernetes.server.ResourceStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Collects resources, events and logs of {@code moorage up} or {@code moorage serve} from their files, so no process needs to run. */
@NullMarked
public final class LocalEvidence {
    private static final Set<String> KINDS =
            Set.of("Event", "Pod", "StatefulSet", "Deployment", "PersistentVolumeClaim");

    /** Leaves out the audit log, and foreign files in a directory of logs that the user has chosen. */
    private static final Pattern LOG = Pattern.compile("(serve|supervisor|.+-(node|api)-\\d+)\\.(log|log\\.1|out)");

    private LocalEvidence() {}

    public static void collect(Path directory, SupportBundle bundle) {
        bundle.attempt("resources and events", () -> addResources(directory, bundle));
        Path[] logs = {directory.resolve("run")};
        bundle.attempt("processes", () -> {
            LocalCluster cluster = LocalCluster.find(directory).orElseThrow();
            logs[0] = cluster.logs();
            Map<String, ManagedProcess.State> states = new TreeMap<>();
            for (ManagedProcess process : cluster.essentialProcesses()) {
                states.put(process.name(), process.state());
            }
            bundle.addJson(
                    "processes",
                    Map.of("states", states, "freeBytes", directory.toFile().getUsableSpace()));
        });
        bundle.attempt("logs", () -> addLogs(logs[0], bundle));
    }

    private static void addResources(Path directory, SupportBundle bundle) throws IOException {
        Map<String, List<JsonNode>> byKind = new TreeMap<>();
        for (JsonNode resource : ResourceStore.peek(
                LocalKubernetes.logFile(directory),
                LocalKubernetes.logCopy(directory),
                damage -> bundle.noteMissing("perhaps some resources", damage))) {
            String kind = resource.path("kind").asText();
            if (kind.equals("Secret")) {
                bundle.hide(resource);
            } else if (KINDS.contains(kind)
                    || resource.path("apiVersion").asText().startsWith(Moorage.GROUP + "/")) {
                byKind.computeIfAbsent(kind, none -> new ArrayList<>()).add(resource);
            }
        }
        if (byKind.isEmpty()) {
            throw new IOException(directory + " has none");
        }
        byKind.forEach((kind, resources) -> bundle.addJson("resources/" + kind, resources));
    }

    private static void addLogs(Path directory, SupportBundle bundle) throws IOException {
        List<String> names = ProcessFiles.namesWithSuffix(directory, "").stream()
                .filter(LOG.asMatchPredicate())
                .toList();
        if (names.isEmpty()) {
            throw new IOException(directory + " has none");
        }
        for (String name : names) {
            bundle.attempt(
                    name,
                    () -> bundle.addLog(
                            name,
                            String.join(
                                    "\n", ProcessFiles.lastLines(directory.resolve(name), SupportBundle.LOG_LINES))));
        }
    }
}
