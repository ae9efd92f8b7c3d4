package io.moorage.cli.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.moorage.cli.process.ManagedProcess;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.rest.Clients;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.console.web.ShellLine;
import io.moorage.crds.DesiredNodes;
import io.moorage.crds.ValidationRules;
import io.moorage.protocol.errors.Reason;
import io.moorage.sdk.ClusterClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.ClientSettings;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.HealthReport;
import io.moorage.sdk.model.NodeStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Asks a local cluster for its state, and waits until it is ready. Kubernetes tells what is planned and what the
 * supervisor sees; the API server tells whether storage nodes really answer, because Kubernetes' view may be older than
 * the last crash.
 */
public final class LocalClusterClient {
    private static final String CLUSTERS = "/apis/moorage.io/v1beta1/namespaces/default/storageclusters";
    private static final String CLUSTER = CLUSTERS + "/" + LocalCluster.NAME;
    private static final String ADMIN = "admin";
    private static final String USER = "/apis/moorage.io/v1beta1/namespaces/default/storageusers/" + ADMIN;
    private static final String PODS =
            "/api/v1/namespaces/default/pods?labelSelector=moorage.io%2Fcluster%3D" + LocalCluster.NAME;
    private static final Duration KUBERNETES_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
    private static final long POLL_INTERVAL_MS = 100;
    /** For steps of a start that take seconds and are not its last one. Each poll takes CPU from the processes that start. */
    private static final long SLOW_POLL_INTERVAL_MS = 700;

    private static final long RESTART_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** Listing the pods is expensive, and would slow down the backup or restore that the command waits for. */
    private static final int POLLS_PER_PROCESS_CHECK = 50;
    /** Restarts during a wait after which it fails; the supervisor continues to restart the process. */
    private static final int MAX_RESTARTS = 2;

    private final LocalCluster cluster;
    private final Duration maxSilence;
    private final CachedClient kubernetes;
    private final CachedClient api = new CachedClient("see `moorage logs api`");
    private final Map<String, Integer> initialRestarts = new HashMap<>();
    private long nextRestartCheckNanos = System.nanoTime();

    /**
     * A pod of the StorageCluster.
     *
     * @param restarts how often its process was started again
     * @param waiting reason why the process is not running, such as CrashLoopBackOff; "" if it is running
     * @param message the reason in a sentence
     */
    private record Pod(String name, boolean ready, int restarts, String waiting, String message) {
        static Pod of(JsonNode pod) {
            JsonNode container = pod.at("/status/containerStatuses/0");
            JsonNode waiting = container.at("/state/waiting");
            return new Pod(
                    pod.at("/metadata/name").asText(),
                    container.path("ready").asBoolean(),
                    container.path("restartCount").asInt(),
                    waiting.path("reason").asText(),
                    waiting.path("message").asText());
        }
    }

    /** Credentials appear, and may change, while a cluster starts. */
    private static final class CachedClient {
        private final String remedy;
        private Endpoint server;
        private RetryingClient client;

        CachedClient(String remedy) {
            this.remedy = remedy;
        }

        RetryingClient of(Endpoint present) {
            if (!present.equals(server)) {
                server = present;
                client = Clients.http(present, Duration.ZERO, remedy, ClientSettings.DEFAULT.guard());
            }
            return client;
        }
    }

    /** For callers that repeat their requests, or that can do without an answer. */
    public LocalClusterClient(LocalCluster cluster) {
        this(cluster, KUBERNETES_TIMEOUT);
    }

    /** @param timeout how long to wait for each answer of the supervisor; it gets at least 10 s */
    public LocalClusterClient(LocalCluster cluster, Duration timeout) {
        this.maxSilence = timeout.compareTo(KUBERNETES_TIMEOUT) > 0 ? timeout : KUBERNETES_TIMEOUT;
        this.cluster = cluster;
        this.kubernetes = new CachedClient("see `moorage logs supervisor`, or " + cluster.restartAdvice());
    }

    private JsonNode kubernetes(ApiRequest request) throws IOException {
        try {
            return kubernetes.of(cluster.kubernetes()).sendToOther(request.maxSilence(maxSilence), JsonNode.class);
        } catch (Failure | ApiException caught) {
            Failure e = Failure.from(caught);
            boolean hasEnded = e.exitCode() == ExitCode.UNAVAILABLE
                    && !cluster.isOneProcess()
                    && !cluster.supervisor().isRunning();
            String moorage = ShellLine.of("moorage --data", cluster.directory().toString());
            throw hasEnded ? e.withMessage(SupervisorCheck.describe(moorage)) : e;
        }
    }

    private <T> T probe(Duration timeout, Function<ClusterClient, T> call) throws IOException {
        try {
            return call.apply(new MoorageApi(api.of(cluster.api())).cluster().probing(timeout));
        } catch (ApiException e) {
            throw Failure.of(e);
        }
    }

    private JsonNode get(String path) throws IOException {
        return kubernetes(ApiRequest.of("GET", path));
    }

    private static String path(JsonNode resource) {
        String name = resource.at("/metadata/name").asText();
        if (!name.matches(ValidationRules.DNS_SUBDOMAIN)) {
            throw Failure.usage(
                    "'" + name + "' cannot be the name of a "
                            + resource.path("kind").asText()
                            + "; use lower case letters, digits, hyphens and dots, with a letter or digit at both ends and beside each dot");
        }
        String version = resource.path("apiVersion").asText();
        return (version.contains("/") ? "/apis/" : "/api/") + version + "/namespaces/default/"
                + resource.path("kind").asText().toLowerCase(Locale.ROOT) + "s/" + name;
    }

    /** Returns the cluster's resource of the same kind and name; empty if there is none. */
    public Optional<JsonNode> find(JsonNode resource) throws IOException {
        return find(path(resource));
    }

    /** Returns all of the cluster's resources that have the kind of this one. */
    public List<JsonNode> listKind(JsonNode resource) throws IOException {
        String path = path(resource);
        return get(path.substring(0, path.lastIndexOf('/')))
                .path("items")
                .valueStream()
                .toList();
    }

    private Optional<JsonNode> find(String path) throws IOException {
        try {
            return Optional.of(get(path));
        } catch (Failure e) {
            if (e.exitCode() == ExitCode.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Creates a resource. @throws Failure with {@link ExitCode#CONFLICT} if it exists */
    public void create(JsonNode resource) throws IOException {
        String path = path(resource);
        kubernetes(ApiRequest.of("POST", path.substring(0, path.lastIndexOf('/')) + "?fieldManager=moorage")
                .json(resource));
    }

    /** Creates or changes a resource. */
    public void apply(JsonNode resource) throws IOException {
        apply(path(resource), resource);
    }

    /** Creates a resource, or changes some of its fields. */
    public void apply(String path, Object resource) throws IOException {
        kubernetes(ApiRequest.of("PATCH", path + "?fieldManager=moorage&force=true")
                .json(resource)
                .header("Content-Type", "application/apply-patch+yaml"));
    }

    public void removeFromSpec(JsonNode resource, String field) throws IOException {
        kubernetes(ApiRequest.of("PATCH", path(resource))
                .json(List.of(Map.of("op", "remove", "path", "/spec/" + field)))
                .header("Content-Type", "application/json-patch+json"));
    }

    public void delete(JsonNode resource) throws IOException {
        kubernetes(ApiRequest.of("DELETE", path(resource)));
    }

    /**
     * Waits until a resource is ready or has failed, however long that takes, and returns it with its status.
     *
     * @param failures reasons of any condition that end the wait
     * @param meanwhile gets the resource at each look before the end
     */
    public JsonNode awaitOutcome(JsonNode resource, List<Reason> failures, Consumer<JsonNode> meanwhile)
            throws IOException {
        return awaitOutcome(resource, failures, present -> true, meanwhile);
    }

    /** Like the other {@code awaitOutcome}, but it ignores the conditions of a resource until that passes a test. */
    public JsonNode awaitOutcome(
            JsonNode resource, List<Reason> failures, Predicate<JsonNode> isCurrent, Consumer<JsonNode> meanwhile)
            throws IOException {
        for (long polls = 1; ; polls++) {
            JsonNode present = get(path(resource));
            if (isCurrent.test(present)
                    && (isTrue(present, "Ready")
                            || present.at("/status/conditions").findValuesAsText("reason").stream()
                                    .map(Reason::of)
                                    .anyMatch(failures::contains))) {
                return present;
            }
            meanwhile.accept(present);
            if (polls % POLLS_PER_PROCESS_CHECK == 0) {
                checkProcesses();
            }
            pause(POLL_INTERVAL_MS);
        }
    }

    /** Returns a condition of a resource; a missing node if it has none of this type. */
    public static JsonNode condition(JsonNode resource, String type) {
        for (JsonNode condition : resource.at("/status/conditions")) {
            if (condition.path("type").asText().equals(type)) {
                return condition;
            }
        }
        return MissingNode.getInstance();
    }

    public static boolean isTrue(JsonNode resource, String conditionType) {
        return condition(resource, conditionType).path("status").asText().equals("True");
    }

    /** Returns the reason of a condition; UNKNOWN if the resource lacks the condition. */
    public static Reason reason(JsonNode resource, String type) {
        return Reason.of(condition(resource, type).path("reason").asText());
    }

    public static String message(JsonNode resource, String conditionType) {
        return condition(resource, conditionType).path("message").asText();
    }

    private List<Pod> pods() throws IOException {
        List<Pod> pods = new ArrayList<>();
        get(PODS).path("items").forEach(pod -> pods.add(Pod.of(pod)));
        return pods;
    }

    /** Returns the number of storage nodes that the StorageCluster specifies; empty if there is no StorageCluster. */
    public Optional<Integer> nodes() throws IOException {
        return find(CLUSTER)
                .map(found -> DesiredNodes.of(
                        found.at("/spec/nodes").asInt(),
                        Optional.ofNullable(found.at("/metadata/annotations")
                                .path(DesiredNodes.ANNOTATION)
                                .textValue())));
    }

    /** Returns the number of API servers that the StorageCluster specifies; 1 while the supervisor does not answer. */
    public int apiServers() throws IOException {
        try {
            return get(CLUSTER).at("/spec/api/replicas").asInt(1);
        } catch (Failure e) {
            return 1;
        }
    }

    public void createStorageCluster(int nodes, List<String> s3Domains) throws IOException {
        kubernetes(ApiRequest.of("POST", CLUSTERS)
                .json(Map.of(
                        "apiVersion",
                        "moorage.io/v1beta1",
                        "kind",
                        "StorageCluster",
                        "metadata",
                        Map.of("name", LocalCluster.NAME),
                        "spec",
                        Map.of("nodes", nodes, "api", Map.of("replicas", 1, "s3", Map.of("domains", s3Domains))))));
    }

    /** Returns the spec of the StorageCluster; a missing node if there is none. */
    public JsonNode clusterSpec() throws IOException {
        return find(CLUSTER).orElse(MissingNode.getInstance()).path("spec");
    }

    /** Returns an annotation of the StorageCluster. */
    public Optional<String> clusterAnnotation(String name) throws IOException {
        return Optional.ofNullable(
                get(CLUSTER).at("/metadata/annotations").path(name).textValue());
    }

    public void annotateCluster(String name, String value) throws IOException {
        kubernetes(ApiRequest.of("PATCH", CLUSTER)
                .json(Map.of("metadata", Map.of("annotations", Map.of(name, value))))
                .header("Content-Type", "application/merge-patch+json"));
    }

    /** Returns spec.api.s3.domains of the StorageCluster. */
    public List<String> s3Domains() throws IOException {
        return texts(get(CLUSTER).at("/spec/api/s3/domains"));
    }

    /** Changes spec.api.s3.domains, and waits until the API server has restarted with them. */
    public void changeS3Domains(List<String> domains, Duration timeout) throws IOException {
        kubernetes(ApiRequest.of("PATCH", CLUSTER)
                .json(Map.of("spec", Map.of("api", Map.of("s3", Map.of("domains", domains)))))
                .header("Content-Type", "application/merge-patch+json"));
        await(timeout, SLOW_POLL_INTERVAL_MS, () -> {
            return domains.equals(probe(PROBE_TIMEOUT, ClusterClient::settings)
                            .values()
                            .get("s3.domains"))
                    ? problem()
                    : "the API server has not restarted yet";
        });
        awaitApiServer(timeout);
    }

    private static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    /** Waits until {@link #writeCredentials} has succeeded. */
    public void awaitCredentials(Duration timeout) throws IOException {
        await(timeout, SLOW_POLL_INTERVAL_MS, this::writeCredentials);
    }

    /**
     * Creates the user admin, if it is missing, and writes the files with its access key.
     *
     * @return what is missing for that; "" if the files are written
     */
    public String writeCredentials() throws IOException {
        JsonNode user = kubernetes(ApiRequest.of("PATCH", USER + "?fieldManager=moorage-up&force=true")
                .json(Map.of(
                        "apiVersion",
                        "moorage.io/v1beta1",
                        "kind",
                        "StorageUser",
                        "metadata",
                        Map.of("name", ADMIN),
                        "spec",
                        Map.of("clusterRef", Map.of("name", LocalCluster.NAME), "clusterRole", "Admin")))
                .header("Content-Type", "application/apply-patch+yaml"));
        String secret = user.at("/status/secretRef/name").asText();
        if (secret.isEmpty()) {
            return "the operator has not created the access key of the user " + ADMIN + " yet";
        }
        JsonNode data = get("/api/v1/namespaces/default/secrets/" + secret).path("data");
        String ca = get("/api/v1/namespaces/default/configmaps/" + LocalCluster.NAME + "-ca")
                .at("/data/ca.crt")
                .asText();
        cluster.writeCredentials(new AccessKey(text(data, "accessKeyId"), text(data, "secretAccessKey")), ca);
        return "";
    }

    private static String text(JsonNode data, String entry) throws IOException {
        return new String(data.path(entry).binaryValue(), StandardCharsets.UTF_8);
    }

    /** Returns why the StorageCluster is not ready; "" if it is. */
    private String problem() throws IOException {
        JsonNode resource = get(CLUSTER);
        if (condition(resource, "Ready").isMissingNode()) {
            return "the operator has not processed the StorageCluster yet";
        }
        boolean current = resource.at("/status/observedGeneration").asLong()
                == resource.at("/metadata/generation").asLong();
        boolean isServing = isTrue(resource, "Ready") || reason(resource, "Ready") == Reason.DATA_UNAVAILABLE;
        if (isServing && current) {
            return "";
        }
        String message = message(resource, "Ready");
        return message.isEmpty() ? "the StorageCluster is not ready" : message;
    }

    /** Whether Kubernetes, the API server and all storage nodes answer, and the StorageCluster is ready. */
    public boolean isReady() throws IOException {
        try {
            probeAll();
            return problem().isEmpty();
        } catch (Failure e) {
            return false;
        }
    }

    /** Waits until the supervisor serves the Kubernetes API. */
    public void awaitKubernetes(Duration timeout) throws IOException {
        await(timeout, () -> {
            get("/version");
            return "";
        });
    }

    /** Waits until so many storage nodes are ready. */
    public void awaitNodes(int nodes, Duration timeout) throws IOException {
        await(timeout, SLOW_POLL_INTERVAL_MS, () -> {
            long ready = pods().stream()
                    .filter(pod -> pod.name().contains("-node-") && pod.ready())
                    .count();
            return ready >= nodes ? "" : ready + " of " + nodes + " storage nodes are ready";
        });
    }

    /** Waits until the operator reports the StorageCluster ready. */
    public void awaitStorageCluster(Duration timeout) throws IOException {
        await(timeout, 2 * POLL_INTERVAL_MS, this::problem);
    }

    /** Waits until the API server reaches a leader, all storage nodes and Kubernetes. */
    public void awaitApiServer(Duration timeout) throws IOException {
        await(timeout, () -> {
            probeAll();
            // An API server that outlived its supervisor would not see changes until its watches have reconnected.
            HealthReport health = probe(KUBERNETES_TIMEOUT, ClusterClient::health);
            return health.kubernetesUnreachable() ? health.reason() : "";
        });
    }

    /** Waits until a pod is ready. */
    public void awaitPod(String name, Duration timeout) throws IOException {
        ManagedProcess process = cluster.process(name);
        await(timeout, () -> {
            boolean ready = process.isRunning()
                    && pods().stream().anyMatch(pod -> pod.name().equals(name) && pod.ready());
            if (ready
                    && !name.equals(cluster.apiServer().name())
                    && cluster.apiServer().isRunning()) {
                probeNode(name);
            }
            return ready ? "" : name + " is not ready";
        });
    }

    private void probeAll() throws IOException {
        probe(PROBE_TIMEOUT, client -> {
            client.awaitReady();
            return true;
        });
        for (ManagedProcess node : cluster.nodes()) {
            probeNode(node.name());
        }
    }

    private void probeNode(String name) throws IOException {
        NodeStatus node = probe(PROBE_TIMEOUT, client -> client.node(name));
        String state = node.state();
        if (state.equals("Unreachable") || state.equals("Stopping")) {
            String error = node.error();
            throw Failure.of(
                    ExitCode.UNAVAILABLE,
                    name + (state.equals("Stopping") ? " is stopping" : " does not answer")
                            + (error.isEmpty() ? "" : ": " + error)
                            + "; if it stays so, end it with `moorage node stop "
                            + name + " --signal KILL`");
        }
    }

    @FunctionalInterface
    private interface Check {
        /** Returns what is missing; "" if nothing is. A Failure means the same as its message. */
        String missing() throws IOException;
    }

    private void await(Duration timeout, Check check) throws IOException {
        await(timeout, POLL_INTERVAL_MS, check);
    }

    /** @throws Failure when the timeout has passed, or earlier if a process ends again and again */
    private void await(Duration timeout, long intervalMs, Check check) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            Failure cause = null;
            String missing;
            try {
                missing = check.missing();
                if (missing.isEmpty()) {
                    return;
                }
            } catch (Failure e) {
                cause = e;
                missing = e.getMessage();
            }
            checkProcesses();
            if (System.nanoTime() > deadline) {
                throw unavailable(missing + describeWaitingPods(), cause);
            }
            pause(intervalMs);
        }
    }

    private static void pause(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Failure.of(ExitCode.FAILED, "interrupted", e);
        }
    }

    private void checkProcesses() throws IOException {
        if (!cluster.supervisor().isRunning()) {
            throw unavailable(LocalCluster.describeEnded(cluster.supervisor()), null);
        }
        if (System.nanoTime() - nextRestartCheckNanos < 0) {
            return;
        }
        nextRestartCheckNanos = System.nanoTime() + RESTART_CHECK_INTERVAL_NANOS;
        for (Pod pod : podsIfAvailable()) {
            int restarts = pod.restarts() - initialRestarts.computeIfAbsent(pod.name(), name -> pod.restarts());
            if (pod.waiting().equals("CrashLoopBackOff") && restarts >= MAX_RESTARTS) {
                throw unavailable(
                        "a process ended " + restarts + " times: "
                                + LocalCluster.describeEnded(cluster.process(pod.name())),
                        null);
            }
        }
    }

    /** @param report may quote logs on lines of their own */
    private static Failure unavailable(String report, Throwable cause) {
        return Failure.ofLines(ExitCode.UNAVAILABLE, report.lines().toList(), cause);
    }

    private String describeWaitingPods() throws IOException {
        StringBuilder text = new StringBuilder();
        for (Pod pod : podsIfAvailable()) {
            if (!pod.waiting().isEmpty()) {
                text.append("\n  ").append(pod.name()).append(": ").append(pod.message());
            }
        }
        return text.toString();
    }

    private List<Pod> podsIfAvailable() throws IOException {
        try {
            return pods();
        } catch (Failure e) {
            return List.of();
        }
    }
}
