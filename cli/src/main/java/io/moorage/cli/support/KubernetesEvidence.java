package io.moorage.cli.support;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.moorage.crds.Moorage;
import io.moorage.sdk.http.ApiRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Collects Moorage's resources, events and logs from Kubernetes. It asks for no Secret or ConfigMap, and leaves other applications out. */
@NullMarked
public final class KubernetesEvidence {
    private static final int MAX_ITEMS = 5000;
    private static final int MAX_LOG_BYTES = 16 << 20;
    private static final String CORE = "/api/v1";
    private static final String OF_CLUSTERS = Moorage.GROUP + "/cluster";
    private static final String OF_CHART =
            "app.kubernetes.io/component in (operator,definitions,csi-controller,csi-plugin,csi-daemon)";
    private static final Set<String> CONTAINERS = Set.of(
            "storage-node",
            "api-server",
            "mover",
            "operator",
            "apply",
            "controller",
            "plugin",
            "daemon",
            "provisioner",
            "resizer",
            "snapshotter");
    private static final Map<String, String> API_BY_PLURAL = Map.of(
            "services", CORE,
            "persistentvolumeclaims", CORE,
            "statefulsets", "/apis/apps/v1",
            "deployments", "/apis/apps/v1",
            "daemonsets", "/apis/apps/v1",
            "poddisruptionbudgets", "/apis/policy/v1");

    private final KubernetesClient kubernetes;
    private final SupportBundle bundle;

    private KubernetesEvidence(KubernetesClient kubernetes, SupportBundle bundle) {
        this.kubernetes = kubernetes;
        this.bundle = bundle;
    }

    /** Throws if Kubernetes does not answer at all. */
    public static void collect(Config config, String namespace, String operatorNamespace, SupportBundle bundle)
            throws IOException {
        try (KubernetesClient client =
                Moorage.clientBuilder(false).withConfig(config).build()) {
            KubernetesEvidence evidence = new KubernetesEvidence(client, bundle);
            bundle.addJson("kubernetes/version", JSON.readTree(evidence.get("/version")));
            evidence.add("kubernetes", CORE, "nodes", "");
            List<JsonNode> resources = new ArrayList<>();
            for (Class<?> type : Moorage.resourcesBesideClusters()) {
                String api = "/apis/" + HasMetadata.getApiVersion(type) + "/namespaces/" + namespace;
                resources.addAll(evidence.add("resources", api, HasMetadata.getPlural(type), ""));
            }
            evidence.addWorkloads("resources", namespace, OF_CLUSTERS, resources);
            evidence.addWorkloads("operator", operatorNamespace, OF_CHART, List.of());
        }
    }

    private void addWorkloads(String folder, String namespace, String selector, List<JsonNode> owners) {
        String scope = "/namespaces/" + namespace;
        List<JsonNode> pods = add(folder, CORE + scope, "pods", selector);
        List<JsonNode> ours = new ArrayList<>(owners);
        ours.addAll(pods);
        API_BY_PLURAL.forEach((plural, api) -> ours.addAll(add(folder, api + scope, plural, selector)));
        bundle.attempt(
                folder + "/events",
                () -> bundle.addJson(
                        folder + "/events",
                        list(CORE + scope + "/events", "").stream()
                                .filter(event -> ours.stream().anyMatch(object -> concerns(event, object)))
                                .toList()));
        if (pods.isEmpty()) {
            bundle.noteMissing(
                    "logs in the namespace " + namespace, "no pod with the label " + selector + " was found");
        }
        pods.forEach(pod -> addLogs(CORE + scope, pod));
    }

    /** The events of a workload include those of its pods that are gone. */
    private static boolean concerns(JsonNode event, JsonNode object) {
        String involved = event.path("involvedObject").path("name").asText();
        String name = object.path("metadata").path("name").asText();
        return involved.equals(name) || (object.path("spec").has("template") && involved.startsWith(name + "-"));
    }

    private void addLogs(String api, JsonNode pod) {
        String podName = pod.at("/metadata/name").asText();
        if (pod.at("/status/containerStatuses").isEmpty()) {
            bundle.noteMissing("logs of " + podName, "the pod has not started");
        }
        for (JsonNode status : pod.at("/status/containerStatuses")) {
            String container = status.path("name").asText();
            if (CONTAINERS.contains(container)) {
                String path = api + "/pods/" + podName + "/log?container=" + container + "&tailLines="
                        + SupportBundle.LOG_LINES + "&limitBytes=" + MAX_LOG_BYTES;
                addLog(podName + "." + container + ".log", path);
                if (status.path("restartCount").asInt() > 0) {
                    addLog(podName + "." + container + ".previous.log", path + "&previous=true");
                }
            }
        }
    }

    private void addLog(String name, String path) {
        bundle.attempt(name, () -> bundle.addLog(name, get(path)));
    }

    private List<JsonNode> add(String folder, String api, String plural, String selector) {
        List<JsonNode> items = new ArrayList<>();
        bundle.attempt(folder + "/" + plural, () -> {
            items.addAll(list(api + "/" + plural, selector));
            bundle.addJson(folder + "/" + plural, items);
        });
        return items;
    }

    private List<JsonNode> list(String path, String selector) throws IOException {
        JsonNode page =
                JSON.readTree(get(path + "?limit=" + MAX_ITEMS + "&labelSelector=" + ApiRequest.encode(selector)));
        if (!page.at("/metadata/continue").asText().isEmpty()) {
            bundle.noteMissing("the rest of " + path, "there are more than " + MAX_ITEMS);
        }
        return page.path("items").valueStream().toList();
    }

    private String get(String path) throws IOException {
        return Optional.ofNullable(kubernetes.raw(path))
                .orElseThrow(() -> new IOException("Kubernetes has no " + path.replaceFirst("\\?.*", "")));
    }
}
