package io.moorage.operator.install;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.function.Predicate;

/** Models of what platforms admit. Each method returns the names of the workloads whose pods would not run. */
final class Platforms {
    private Platforms() {}

    /** GKE's admission has {@code limitedResources} for the system's priority classes: a quota with that scope must cover the pod. */
    static List<String> refusedByGke(Release release) {
        return refused(release, pod -> {
            String priority = pod.path("priorityClassName").asText();
            return priority.startsWith("system-")
                    && release.all("ResourceQuota")
                            .filter(quota -> quota.at("/spec/hard").has("pods"))
                            .flatMap(quota -> quota.at("/spec/scopeSelector/matchExpressions")
                                    .valueStream())
                            .noneMatch(scope -> scope.path("scopeName").asText().equals("PriorityClass")
                                    && scope.path("operator").asText().equals("In")
                                    && has(scope.path("values"), priority));
        });
    }

    /** Autopilot has no privileged containers, and no writable directories of the machine. */
    static List<String> refusedByAutopilot(Release release) {
        return refused(release, pod -> isPrivileged(pod) || hasHostPath(pod));
    }

    /** A pod fits the SCC {@code restricted-v2}, or its ServiceAccount may use the SCC {@code privileged}. */
    static List<String> refusedByOpenShift(Release release) {
        return refused(release, pod -> {
            boolean isRestricted = !isPrivileged(pod)
                    && !hasHostPath(pod)
                    && pod.findValue("runAsUser") == null
                    && pod.findValue("seLinuxOptions") == null;
            return !isRestricted
                    && !mayUsePrivileged(release, pod.path("serviceAccountName").asText("default"));
        });
    }

    /** The kubelet's directory has the type {@code container_var_lib_t}, which {@code container_t} cannot write. */
    static List<String> stoppedBySeLinux(Release release) {
        return refused(
                release,
                pod -> hasHostPath(pod)
                        && !isPrivileged(pod)
                        && pod.findValues("seLinuxOptions").stream()
                                .noneMatch(
                                        options -> options.path("type").asText().equals("spc_t")));
    }

    private static boolean mayUsePrivileged(Release release, String account) {
        List<String> roles = release.all("Role")
                .filter(role -> role.path("rules")
                        .valueStream()
                        .anyMatch(rule -> has(rule.path("apiGroups"), "security.openshift.io")
                                && has(rule.path("resources"), "securitycontextconstraints")
                                && has(rule.path("resourceNames"), "privileged")
                                && has(rule.path("verbs"), "use")))
                .map(Release::name)
                .toList();
        return release.all("ServiceAccount").map(Release::name).anyMatch(account::equals)
                && release.all("RoleBinding")
                        .filter(binding ->
                                roles.contains(binding.at("/roleRef/name").asText()))
                        .anyMatch(binding -> binding.path("subjects")
                                .findValuesAsText("name")
                                .contains(account));
    }

    private static boolean isPrivileged(JsonNode pod) {
        return pod.findValuesAsText("privileged").contains("true");
    }

    private static boolean hasHostPath(JsonNode pod) {
        return pod.findValue("hostPath") != null;
    }

    private static boolean has(JsonNode array, String text) {
        return array.valueStream().anyMatch(item -> item.asText().equals(text));
    }

    private static List<String> refused(Release release, Predicate<JsonNode> podSpec) {
        return release.workloads()
                .filter(workload -> podSpec.test(Release.pod(workload).path("spec")))
                .map(Release::name)
                .toList();
    }
}
