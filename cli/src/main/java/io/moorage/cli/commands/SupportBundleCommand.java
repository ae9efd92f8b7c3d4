package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.Config;
import io.moorage.cli.cluster.ClusterDirectory;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.support.KubernetesEvidence;
import io.moorage.cli.support.LocalEvidence;
import io.moorage.cli.support.SupportBundle;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.BuildVersion;
import io.moorage.sdk.http.ApiRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@NullMarked
@Command(
        name = "support-bundle",
        description = {
            "Writes versions, findings, resources, events and recent logs into one archive for a bug report.",
            "The archive has no secrets and no content of files, but it has names of files, users and machines. The command also succeeds"
                    + " if the cluster is down, and says what it could not collect."
        })
public final class SupportBundleCommand extends CliCommand {
    private static final String FINDINGS = "findings of the API server";

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            description = "archive to create (default: moorage-support-TIME.zip)")
    private @Nullable Path file;

    @Option(
            names = "--namespace",
            paramLabel = "NAME",
            description =
                    "collect from this namespace of the Kubernetes that kubectl uses, instead of the local cluster")
    private @Nullable String namespace;

    @Option(
            names = "--operator-namespace",
            paramLabel = "NAME",
            description = "with --namespace: where the operator runs (default: moorage-system)")
    private @Nullable String operatorNamespace;

    @Override
    protected ExitCode run() throws IOException {
        checkSource();
        String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
        Path archive = file != null ? file : Path.of("moorage-support-" + now.replaceAll("[-:]", "") + ".zip");
        if (Files.exists(archive)) {
            throw Failure.of(ExitCode.CONFLICT, archive + " exists; delete it, or name another file");
        }
        Path parent = archive.toAbsolutePath().resolveSibling(".").normalize();
        if (!Files.isDirectory(parent) || !Files.isWritable(parent)) {
            throw Failure.usage(parent + " is not a directory that you can write to; name another file");
        }
        // Only its owner can read a temporary file.
        Path partial = Files.createTempFile(parent, ".moorage-support-", ".part");
        partial.toFile().deleteOnExit();
        SupportBundle bundle = new SupportBundle(Files.newOutputStream(partial));
        try (bundle) {
            bundle.addJson(
                    "command",
                    Map.of(
                            "time",
                            now,
                            "version",
                            BuildVersion.CURRENT,
                            "java",
                            Runtime.version().toString(),
                            "system",
                            Stream.of("os.name", "os.version", "os.arch")
                                    .map(System::getProperty)
                                    .toList()));
            addResourcesAndLogs(bundle);
            addReports(bundle);
        }
        Files.move(partial, archive);
        bundle.missing().forEach(part -> session.warn("not collected: " + part));
        session.printAnswer(
                Map.of("file", archive.toString(), "missing", bundle.missing()),
                "Wrote " + archive + ". It has names of files, users and machines, so read it before you publish it.");
        return ExitCode.DONE;
    }

    private void checkSource() throws IOException {
        checkName("--namespace", namespace);
        checkName("--operator-namespace", operatorNamespace);
        if (namespace == null && operatorNamespace != null) {
            throw Failure.usage(
                    "--operator-namespace needs --namespace, which names the namespace of the StorageCluster");
        }
        if (namespace != null && spec.findOption("--data").getValue() != null) {
            throw Failure.usage(
                    "--data names a cluster on this machine, and --namespace one on Kubernetes; omit one of them");
        }
        if (namespace == null && session.remoteApi().isEmpty() && !ClusterDirectory.existsIn(session.dataDirectory())) {
            throw Failure.of(
                    ExitCode.NOT_FOUND,
                    "there is no cluster in " + session.dataDirectory()
                            + "; name its directory with --data, or its namespace on Kubernetes with --namespace");
        }
    }

    private static void checkName(String option, @Nullable String name) {
        if (name != null && !name.matches("[a-z0-9][-a-z0-9]{0,62}")) {
            throw Failure.usage(option + " is '" + name + "'; name a namespace that `kubectl get namespaces` lists");
        }
    }

    private void addResourcesAndLogs(SupportBundle bundle) {
        if (namespace != null) {
            String ofCluster = namespace;
            String ofOperator = operatorNamespace == null ? "moorage-system" : operatorNamespace;
            bundle.attempt(
                    "resources, events and logs of Kubernetes",
                    () -> KubernetesEvidence.collect(kubernetes(), ofCluster, ofOperator, bundle));
        } else if (session.remoteApi().isEmpty() || spec.findOption("--data").getValue() != null) {
            LocalEvidence.collect(session.dataDirectory(), bundle);
        } else {
            bundle.noteMissing(
                    "resources, events and logs", "add --namespace for Kubernetes, or --data on the cluster's machine");
        }
    }

    private Config kubernetes() throws IOException {
        // Fabric8 itself merges a KUBECONFIG that lists several files.
        Config config = session.variable("KUBECONFIG")
                .map(Path::of)
                .filter(Files::isRegularFile)
                .map(path -> Config.fromKubeconfig(path.toFile()))
                .orElseGet(() -> Config.autoConfigure(null));
        if (config.getCurrentContext() == null
                && session.variable("KUBERNETES_SERVICE_HOST").isEmpty()) {
            throw new IOException("kubectl has no current context; choose one, or set KUBECONFIG");
        }
        config.setRequestTimeout((int) patience().toMillis());
        config.setRequestRetryBackoffLimit(0);
        return config;
    }

    /** Each part is asked for once, and may take --timeout, but at least 5 s and at most an hour. */
    private Duration patience() {
        return Duration.ofSeconds(Math.max(5, Math.min(timeout().toSeconds(), 3600)));
    }

    private void addReports(SupportBundle bundle) {
        if (namespace != null && session.remoteApi().isEmpty()) {
            bundle.noteMissing(FINDINGS, "add --api to ask it; the resources have the operator's findings");
            return;
        }
        if (!bundle.attempt(FINDINGS + ", and its other reports", () -> addReport("health", bundle))) {
            return;
        }
        for (String report : List.of("cluster", "nodes", "groups", "jobs", "tasks", "config")) {
            bundle.attempt("/storage/" + report, () -> addReport(report, bundle));
        }
    }

    private void addReport(String name, SupportBundle bundle) throws IOException {
        ApiRequest request = ApiRequest.of("GET", "/storage/" + name).maxSilence(patience());
        bundle.addJson(
                "api/" + name,
                session.client().http().retryingFor(Duration.ZERO).send(request, JsonNode.class));
    }
}
